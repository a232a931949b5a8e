/**
 * Indexes the events of a story for the space-time diagram, as `emulators/views/visualization/history.py` does for the
 * window.
 *
 * The diagram of a step must not reveal later events, so most queries take the `rowCount` of events so far.
 */

import type { Arrow, EventRow, Span, Story } from "./description";

const indexCache = new WeakMap<Story, EventIndex>();

/** Return the column that contains a position. Positions before the first column belong to that column. */
export function positionToColumn(position: number): number {
  return Math.max(0, Math.floor(position));
}

/** Return the index of a story's events, which is built only once. */
export function getEventIndex(story: Story): EventIndex {
  if (!indexCache.has(story)) indexCache.set(story, new EventIndex(story));
  return indexCache.get(story)!;
}

export class EventIndex {
  readonly rowsByColumn: number[][] = [];
  /** The first row of each column. These are in ascending order. */
  readonly firstRows: number[];
  /** The points at which devices record their states for a snapshot. */
  readonly snapshotSpans: Span[];
  private readonly arrowsByMessage: Map<number, Arrow>;

  constructor(readonly story: Story) {
    for (const row of story.positions.keys()) {
      const column = this.getColumn(row);
      this.rowsByColumn[column] ??= [];
      this.rowsByColumn[column].push(row);
    }
    this.firstRows = this.rowsByColumn.map((rows) => rows[0]!);
    this.snapshotSpans = story.spans.filter((span) => span.kind === "cut");
    this.arrowsByMessage = new Map(story.arrows.map((arrow) => [arrow.message, arrow]));
  }

  getEvent(row: number): EventRow {
    return this.story.rows[row]!;
  }

  /** Return the horizontal position of an event, in columns. */
  getPosition(row: number): number {
    return this.story.positions[row]!;
  }

  getColumn(row: number): number {
    return positionToColumn(this.getPosition(row));
  }

  /** Return the arrow of the message that an event is about, if it starts within the first `rowCount` rows. */
  findArrow(row: number, rowCount: number): Arrow | undefined {
    const arrow = this.arrowsByMessage.get(this.getEvent(row).message);
    return arrow && arrow.start < rowCount ? arrow : undefined;
  }

  /** Return the spans that overlap a range of rows, both ends included. */
  findSpansBetween(firstRow: number, lastRow: number): Span[] {
    return this.story.spans.filter(({ start, end }) => start <= lastRow && (end === null || end >= firstRow));
  }

  /** Return the arrows that are in transit after the first `rowCount` rows, the newest first. */
  findArrowsInTransit(rowCount: number): Arrow[] {
    const arrows = this.story.arrows.filter(({ start, end, fate }) => {
      const endsLater = end !== null && end >= rowCount;
      return start < rowCount && (fate === "flying" || endsLater);
    });
    return arrows.reverse();
  }

  /** Return the result of an operation, or null if it does not finish within the first `rowCount` rows. */
  findResult(operation: Span, rowCount: number): string | null {
    if (operation.end === null || operation.end >= rowCount) return null;
    const lastEvent = this.getEvent(operation.end);
    return lastEvent.kind === "respond" ? lastEvent.text : null;
  }

  /** Return the text of an operation, with its result if it has one within the first `rowCount` rows. */
  formatOperation(operation: Span, rowCount: number): string {
    const result = this.findResult(operation, rowCount);
    if (!result) return operation.text;
    const hasArgument = operation.text.includes(" ");
    const separator = hasArgument && result !== "refused" ? " returns " : " ";
    return operation.text + separator + result;
  }
}
