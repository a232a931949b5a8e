/** A story, with what is looked up in it. No DOM here, and nothing that Python has not decided. */

import type { Arrow, Step, Story } from "./description";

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

export class Run {
  constructor(readonly story: Story) {}

  /** Return the place in the story of the step with a number, or of the closest one. */
  placeOf(number: number): number {
    return Math.max(0, lastUpTo(this.story.steps, number, (step) => step.number));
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
