/** A story, with what is looked up in it. No DOM here, and nothing that Python has not decided. */

import type { Arrow, DeviceView, Step, Story } from "./description";
import { type StepFilter, stopsAt } from "./step_filter";

/** Return the place of the last item whose key is at most `limit`, or -1. */
export function lastUpTo<T>(sorted: T[], limit: number, key: (item: T) => number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (key(sorted[middle]!) <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

export function nameOf({ name, index }: DeviceView): string {
  return name || `device ${index}`;
}

export class Run {
  constructor(readonly story: Story) {}

  /** Return the place in the story of the step with a number, or of the closest one. */
  placeOf(number: number): number {
    return Math.max(0, lastUpTo(this.story.steps, number, (step) => step.number));
  }

  /** Return whether the story has the step with a number: that of a long run may begin late, or end early. */
  has(number: number): boolean {
    return this.story.steps[this.placeOf(number)]!.number === number;
  }

  /** Return what a step is called: "step 7", or "end". */
  nameOfStep(number: number): string {
    return this.has(number) && this.story.steps[this.placeOf(number)]!.is_end ? "end" : `step ${number}`;
  }

  /** Return the place of the step with an event. Events are counted from 0, without rounds and picks. */
  placeOfEvent(event: number): number {
    const events = this.story.rows.filter(({ kind }) => kind !== "round" && kind !== "pick");
    return this.placeOf(events[Math.max(0, event)]?.step ?? Infinity);
  }

  /** Return the next place in a direction at which a filter stops; at the latest, the first or last one. */
  nextStop(from: number, direction: 1 | -1, filter: StepFilter): number {
    const { steps, rows } = this.story;
    let place = from + direction;
    while (steps[place] && !stopsAt(filter, steps[place]!, rows[steps[place]!.event])) place += direction;
    return Math.max(0, Math.min(steps.length - 1, place));
  }

  /** Return the next place whose headline or events contain a text, going round at the ends; -1 for none. */
  search(text: string, from: number, direction: 1 | -1): number {
    const { steps, words } = this.story;
    const wanted = text.trim().toLowerCase();
    for (let distance = 1; wanted && distance <= steps.length; distance++) {
      const place = (from + direction * distance + steps.length) % steps.length;
      const { sentence, rows } = steps[place]!;
      const said = [sentence.map((part) => part.text).join(""), ...words.slice(steps[place - 1]?.rows ?? 0, rows)];
      if (said.some((line) => line.toLowerCase().includes(wanted))) return place;
    }
    return -1;
  }

  /** Return the messages that are on their way at a step, oldest first. */
  inTransit({ rows }: Step): Arrow[] {
    return this.story.arrows.filter(({ start, end, fate }) => start < rows && fate !== "nobody" && (end ?? rows) >= rows);
  }

  /** Return whether the event in one row happened before that in another. */
  isBefore(earlier: number, later: number): boolean {
    const { rows, pasts } = this.story;
    if (!pasts[earlier]?.length || !pasts[later]?.length) return false;
    const device = rows[earlier]!.device!;
    return device === rows[later]!.device ? earlier < later : pasts[later]![device]! >= earlier;
  }
}
