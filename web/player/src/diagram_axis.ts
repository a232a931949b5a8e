/**
 * The horizontal axis of the space-time diagram. It converts the positions of events, in columns, to x coordinates.
 * The Python counterpart is `emulators/views/visualization/diagram/axis.py`.
 */

import { countBelow, deduplicate, pairwise, range, sortNumbers, sum } from "./collections";
import type { Span } from "./description";
import { type EventIndex, positionToColumn } from "./diagram_event_index";
import { BOLD, measureText } from "./text_layout";

/** With narrower columns, only emphasized messages get a label. */
export const MIN_LABELED_COLUMN_WIDTH = 3;
const USUAL_COLUMN_WIDTH = 8.5;
/** Margins, in columns. The one after the last column holds the messages in transit. */
const COLUMNS_BEFORE = 0.4;
const COLUMNS_AFTER = 0.99;
/** The columns that fit at the usual zoom, however narrow the diagram is: four message delays. */
const MIN_COLUMNS_IN_VIEW = 5;
/** The first column is as wide as it will be once its messages arrive, so that they do not move. */
const MIN_STRETCHED_COLUMNS = 2;
/** What a whole run needs besides its columns. The last of them is its own trailing margin. */
const SPARE_COLUMNS = 0.5;
/** With more events in view or narrower columns, the diagram summarizes its arrows. */
const MAX_DETAILED_ROWS = 1500;
const MAX_COLUMN_ROWS_PER_DEVICE_OF_CROWD = 5;
const MIN_CROWD_SIZE = 13;
const MIN_DETAILED_COLUMN_WIDTH = 0.4;

/** The distances on a fitted axis before it is stretched: between points of one column, and between columns. */
const POINT_GAP = 1;
const COLUMN_GAP = 4;
const MAX_STRETCH = 3.5;
const LEFT_MARGIN = 2.5;
const RIGHT_MARGIN = 4;
/** How much longer than its text the bar of an operation should be. */
const OPERATION_PADDING = 2.4;

export interface ScrollingAxisOptions {
  /** The number of events so far. */
  rowCount: number;
  left: number;
  right: number;
  zoom: number;
  /** The first column in view. With null, the axis shows the newest columns. */
  firstColumn: number | null;
  /** While the axis shows the newest columns, it never scrolls past this row. */
  currentRow?: number;
}

/** An axis with columns of equal width, of which only some are in view. While all fit, they share the whole width. */
export class ScrollingAxis {
  readonly rowCount: number;
  /** The number of columns so far, whether in view or not. */
  readonly columnCount: number;
  readonly columnWidth: number;
  readonly visibleColumns: number[];
  /** Empty if the axis is dense. */
  readonly visibleRows: number[] = [];
  /** Whether there are too many events in view to draw each of them. */
  readonly isDense: boolean;
  private readonly left: number;
  private readonly right: number;
  private readonly firstColumn: number;
  private readonly widthInColumns: number;
  private readonly runInColumns: number;

  constructor(private readonly eventIndex: EventIndex, options: ScrollingAxisOptions) {
    const { rowCount, left, right, zoom, firstColumn, currentRow = -1 } = options;
    this.rowCount = rowCount;
    this.left = left;
    this.right = right;
    const width = Math.max(1, right - left);
    this.columnCount = countBelow(eventIndex.firstRows, rowCount);
    this.runInColumns = Math.max(MIN_STRETCHED_COLUMNS, this.columnCount) + SPARE_COLUMNS;
    const capacity = Math.max(MIN_COLUMNS_IN_VIEW, Math.round(width / USUAL_COLUMN_WIDTH));
    this.columnWidth = zoom * width / Math.min(capacity + SPARE_COLUMNS, this.runInColumns);
    this.widthInColumns = width / this.columnWidth;
    this.firstColumn = firstColumn ?? this.chooseFirstColumn(currentRow);

    const startColumn = positionToColumn(this.xToPosition(left));
    const endColumn = Math.min(this.columnCount, Math.floor(this.xToPosition(right)) + 1);
    this.visibleColumns = range(startColumn, endColumn);
    this.isDense = this.visibleColumns.length > 0 && this.hasTooManyRows();
    if (!this.isDense) {
      const rows = this.visibleColumns.flatMap((column) => this.listRowsInColumn(column));
      this.visibleRows = sortNumbers(rows.filter((row) => this.showsRow(row)));
    }
  }

  /**
   * Return the column at the left edge when the view is scrolled to the newest columns. If that would push `currentRow`
   * out of view, return the column of that row instead. A negative `currentRow` means that there is no current event.
   */
  private chooseFirstColumn(currentRow: number): number {
    const olderColumnsInView = Math.floor(this.widthInColumns - COLUMNS_BEFORE - COLUMNS_AFTER);
    const firstColumn = Math.max(0, this.columnCount - 1 - olderColumnsInView);
    if (currentRow < 0) return firstColumn;
    return Math.min(firstColumn, this.eventIndex.getColumn(currentRow));
  }

  private hasTooManyRows(): boolean {
    if (this.columnWidth < MIN_DETAILED_COLUMN_WIDTH) return true;
    const { rowsByColumn, story } = this.eventIndex;
    const rowCounts = this.visibleColumns.map((column) => countBelow(rowsByColumn[column]!, this.rowCount));
    const deviceCount = story.steps.at(-1)!.devices.length;
    const isBusy = Math.max(...rowCounts) > MAX_COLUMN_ROWS_PER_DEVICE_OF_CROWD * deviceCount;
    return sum(rowCounts) > MAX_DETAILED_ROWS || (isBusy && deviceCount >= MIN_CROWD_SIZE);
  }

  /** Return the rows that a column has so far. */
  listRowsInColumn(column: number): number[] {
    const rows = this.eventIndex.rowsByColumn[column]!;
    return rows.slice(0, countBelow(rows, this.rowCount));
  }

  positionToX(position: number): number {
    return this.left + (position - this.firstColumn + COLUMNS_BEFORE) * this.columnWidth;
  }

  xToPosition(x: number): number {
    return (x - this.left) / this.columnWidth + this.firstColumn - COLUMNS_BEFORE;
  }

  showsRow(row: number | null): boolean {
    if (row === null || row < 0 || row >= this.rowCount) return false;
    const x = this.positionToX(this.eventIndex.getPosition(row));
    return this.left <= x && x <= this.right;
  }

  /** Return the row in which a span ends, or `rowCount` if it has not ended yet. */
  getEndRow(span: Span): number {
    return Math.min(span.end ?? Infinity, this.rowCount);
  }

  /** Return the position of the rightmost event so far. */
  getLatestPosition(): number {
    if (this.columnCount === 0) return 0;
    const positions = this.listRowsInColumn(this.columnCount - 1).map((row) => this.eventIndex.getPosition(row));
    // A column can have more rows than a call of Math.max can have arguments.
    return positions.reduce((a, b) => Math.max(a, b));
  }

  /** Return the factor by which to zoom so that some columns, or all of them, just fit into view. */
  computeZoomToFit(columns?: number): number {
    if (columns === undefined) return this.widthInColumns / this.runInColumns;
    return this.widthInColumns / (columns + COLUMNS_BEFORE + COLUMNS_AFTER);
  }
}

/** An axis that spreads selected rows, such as those of a failure, over the whole width. Other rows take no space. */
export class FittedAxis {
  readonly isDense = false;
  readonly rowCount: number;
  readonly columnWidth: number;
  readonly visibleColumns: number[];
  private readonly rowSet: Set<number | null>;
  /** The distinct positions of the rows in ascending order, and the x coordinate of each. */
  private readonly positions: number[];
  private readonly xs: number[];

  /** `visibleRows` must be in ascending order, and not empty. */
  constructor(private readonly eventIndex: EventIndex, readonly visibleRows: number[], left: number, right: number) {
    this.rowSet = new Set(visibleRows);
    this.rowCount = visibleRows.at(-1)! + 1;
    this.positions = sortNumbers(new Set(visibleRows.map((row) => eventIndex.getPosition(row))));
    this.visibleColumns = deduplicate(this.positions.map(positionToColumn));

    const gaps = this.computeGaps();
    const width = Math.max(1, right - left - (LEFT_MARGIN + RIGHT_MARGIN));
    const stretch = Math.min(MAX_STRETCH, width / Math.max(1, sum(gaps)));
    this.columnWidth = stretch * COLUMN_GAP;
    const offsets = gaps.map((_, index) => sum(gaps.slice(0, index + 1)));
    this.xs = offsets.map((offset) => left + LEFT_MARGIN + stretch * offset);
  }

  /** Return the distance that each position needs from the previous one. */
  private computeGaps(): number[] {
    const gaps = [0];
    for (const [previous, position] of pairwise(this.positions)) {
      const isSameColumn = positionToColumn(previous) === positionToColumn(position);
      gaps.push(isSameColumn ? POINT_GAP : COLUMN_GAP);
    }
    for (const span of this.eventIndex.story.spans) {
      const isVisible = this.showsRow(span.start) || this.showsRow(span.end);
      if (span.kind === "operation" && isVisible) this.widenForOperation(gaps, span);
    }
    return gaps;
  }

  /**
   * Make an operation's bar long enough for its text, by enlarging the gap before its end. `gaps[i]` is the distance
   * between positions `i - 1` and `i`, and is changed in place.
   */
  private widenForOperation(gaps: number[], operation: Span): void {
    const findPositionIndex = (row: number) => countBelow(this.positions, this.eventIndex.getPosition(row));
    const endRow = this.getEndRow(operation);
    const startIndex = findPositionIndex(operation.start);
    const endIndex = endRow < this.rowCount ? findPositionIndex(endRow) : gaps.length - 1;
    if (startIndex >= endIndex) return;
    const text = this.eventIndex.formatOperation(operation, this.rowCount);
    const neededWidth = measureText(text, BOLD) + OPERATION_PADDING;
    const currentWidth = sum(gaps.slice(startIndex + 1, endIndex + 1));
    gaps[endIndex]! += Math.max(0, neededWidth - currentWidth);
  }

  /** Return the x of a position. Positions that no visible row has are interpolated, or else extrapolated. */
  positionToX(position: number): number {
    const { positions, xs } = this;
    const nextIndex = countBelow(positions, position);
    if (nextIndex === positions.length) {
      const columnsBeyond = Math.min(1, position - positions.at(-1)!);
      return xs.at(-1)! + columnsBeyond * (RIGHT_MARGIN - 0.5);
    }
    const columnsBeforeNext = positions[nextIndex]! - position;
    if (nextIndex === 0) return xs[0]! - columnsBeforeNext * this.columnWidth;
    const share = columnsBeforeNext / (positions[nextIndex]! - positions[nextIndex - 1]!);
    return xs[nextIndex]! - share * (xs[nextIndex]! - xs[nextIndex - 1]!);
  }

  showsRow(row: number | null): boolean {
    return this.rowSet.has(row);
  }

  /**
   * Return the row in which a span ends, or `rowCount` if it has not ended yet.
   * An operation that ends in a hidden row lasts until the next visible row of its device.
   */
  getEndRow(span: Span): number {
    const endRow = Math.min(span.end ?? Infinity, this.rowCount);
    if (span.kind !== "operation" || endRow === this.rowCount) return endRow;
    const isOnSameDevice = (row: number) => this.eventIndex.getEvent(row).device === span.device;
    return this.visibleRows.find((row) => row >= endRow && isOnSameDevice(row)) ?? this.rowCount;
  }

  /** Return the position of the rightmost visible event. */
  getLatestPosition(): number {
    return this.positions.at(-1)!;
  }
}
