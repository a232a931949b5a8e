/** What the space-time diagram looks up in a story. `emulators/visualization/history.py` keeps the same for the window. */

import type { Arrow, EventRow, Span, Story } from "./description";
import { lastUpTo } from "./run";

/** Return the column of a position. What precedes the first column belongs to it. */
export function columnOf(position: number): number {
  return Math.max(0, Math.floor(position));
}

/** Return how many of some sorted numbers are less than a limit. */
export function countBelow(sorted: number[], limit: number): number {
  let index = lastUpTo(sorted, limit, (value) => value);
  while (index >= 0 && sorted[index] === limit) index--;
  return index + 1;
}

/** Return the whole numbers from `start` up to, but without, `end`. */
export function range(start: number, end: number): number[] {
  return Array.from({ length: Math.max(0, end - start) }, (_, index) => start + index);
}

const histories = new WeakMap<Story, History>();

export class History {
  /** The rows in each column, and the first row of each. */
  readonly columns: number[][] = [];
  readonly firstRows: number[];
  readonly cuts: Span[];
  private readonly arrows: Map<number, Arrow>;

  private constructor(readonly story: Story) {
    story.positions.forEach((position, row) => (this.columns[columnOf(position)] ??= []).push(row));
    this.firstRows = this.columns.map((rows) => rows[0]!);
    this.cuts = story.spans.filter(({ kind }) => kind === "cut");
    this.arrows = new Map(story.arrows.map((arrow) => [arrow.message, arrow]));
  }

  /** Return the history of a story, which is built only once. */
  static of(story: Story): History {
    if (!histories.has(story)) histories.set(story, new History(story));
    return histories.get(story)!;
  }

  event(row: number): EventRow {
    return this.story.rows[row]!;
  }

  position(row: number): number {
    return this.story.positions[row]!;
  }

  /** Return the arrow of the message that an event is about, if that is sent within the first `count` rows. */
  arrowOf(row: number, count: number): Arrow | undefined {
    const arrow = this.arrows.get(this.event(row).message);
    return arrow && arrow.start < count ? arrow : undefined;
  }

  /** Return the spans that last at some time from one row to another. */
  spansBetween(first: number, last: number): Span[] {
    return this.story.spans.filter(({ start, end }) => start <= last && (end ?? first) >= first);
  }

  /** Return the arrows that are in transit after the first `count` rows, the newest first. */
  arrowsInTransit(count: number): Arrow[] {
    return this.story.arrows.filter(({ start, end, fate }) => start < count && (fate === "flying" || (end ?? 0) >= count)).reverse();
  }

  /** Return the result of an operation, or null if it is not finished within `count` rows. */
  answerOf({ end }: Span, count: number): string | null {
    return end !== null && end < count && this.event(end).kind === "respond" ? this.event(end).text : null;
  }

  operationText(span: Span, count: number): string {
    const answer = this.answerOf(span, count);
    if (!answer) return span.text;
    return span.text.includes(" ") ? `${span.text} → ${answer}` : `${span.text} ${answer}`;
  }
}
