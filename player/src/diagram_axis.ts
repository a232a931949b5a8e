/** The horizontal axis of the space-time diagram. The twin of `emulators/visualization/diagram/axis.py`, which explains it. */

import type { Span } from "./description";
import { columnOf, countBelow, type History, range } from "./diagram_history";
import { textWidth } from "./drawing";

const WIDEST_COLUMN = 8.5;
const BEFORE = 0.4;
const AFTER = 0.99;
const MIN_COLUMNS = 5.4;
const MAX_ROWS = 1500;
const MIN_COLUMN = 0.4;
const POINT_GAP = 1;
const COLUMN_GAP = 4;
const MAX_STRETCH = 3.5;
const LEFT_MARGIN = 2.5;
const RIGHT_MARGIN = 4;

const ascending = (a: number, b: number) => a - b;
const sum = (numbers: number[]) => numbers.reduce((total, number) => total + number, 0);

export class ScrollingAxis {
  readonly column: number;
  readonly total: number;
  readonly first: number;
  readonly columns: number[];
  readonly isDense: boolean;
  readonly rows: number[];
  private readonly inView: number;

  constructor(
    private readonly history: History, readonly count: number, readonly left: number, readonly right: number,
    zoom: number, first: number | null, current = -1,
  ) {
    const width = Math.max(1, right - left);
    this.column = zoom * Math.min(WIDEST_COLUMN, width / MIN_COLUMNS);
    this.inView = width / this.column;
    this.total = countBelow(history.firstRows, count);
    const maxFirst = Math.max(0, this.total - 1 - Math.floor(this.inView - BEFORE - AFTER));
    this.first = first ?? (current >= 0 ? Math.min(maxFirst, columnOf(history.position(current))) : maxFirst);

    const end = Math.min(this.total, Math.floor(this.position(right)) + 1);
    this.columns = range(columnOf(this.position(left)), end);
    this.isDense = this.columns.length > 0 && this.hasTooManyRows();
    this.rows = this.isDense ? [] : this.columns.flatMap((column) => this.rowsIn(column)).filter((row) => this.has(row)).sort(ascending);
  }

  private hasTooManyRows(): boolean {
    if (this.column < MIN_COLUMN) return true;
    return sum(this.columns.map((column) => countBelow(this.history.columns[column]!, this.count))) > MAX_ROWS;
  }

  rowsIn(column: number): number[] {
    const rows = this.history.columns[column]!;
    return rows.slice(0, countBelow(rows, this.count));
  }

  x(position: number): number {
    return this.left + (position - this.first + BEFORE) * this.column;
  }

  position(x: number): number {
    return (x - this.left) / this.column + this.first - BEFORE;
  }

  has(row: number | null): boolean {
    if (row === null || row < 0 || row >= this.count) return false;
    const x = this.x(this.history.position(row));
    return this.left <= x && x <= this.right;
  }

  endOf(span: Span): number {
    return Math.min(span.end ?? this.count, this.count);
  }

  present(): number {
    if (!this.total) return 0;
    return this.rowsIn(this.total - 1).reduce((furthest, row) => Math.max(furthest, this.history.position(row)), -Infinity);
  }

  zoomToFit(): number {
    return this.inView / (this.total + BEFORE + AFTER);
  }
}

export class FittedAxis {
  readonly isDense = false;
  readonly first = 0;
  readonly count: number;
  readonly column: number;
  readonly columns: number[];
  private readonly rowSet: Set<number | null>;
  private readonly positions: number[];
  private readonly xs: number[];

  constructor(private readonly history: History, readonly rows: number[], readonly left: number, right: number) {
    this.rowSet = new Set(rows);
    this.count = rows.at(-1)! + 1;
    this.positions = [...new Set(rows.map((row) => history.position(row)))].sort(ascending);
    this.columns = [...new Set(this.positions.map(columnOf))];

    const gaps = this.gaps();
    const width = Math.max(1, right - left - (LEFT_MARGIN + RIGHT_MARGIN));
    const stretch = Math.min(MAX_STRETCH, width / Math.max(1, sum(gaps)));
    this.column = stretch * COLUMN_GAP;
    this.xs = gaps.map((_, index) => left + LEFT_MARGIN + stretch * sum(gaps.slice(0, index + 1)));
  }

  private gaps(): number[] {
    const { history, positions } = this;
    const gaps: number[] = positions.map((position, index) => {
      if (!index) return 0;
      return columnOf(positions[index - 1]!) === columnOf(position) ? POINT_GAP : COLUMN_GAP;
    });
    for (const span of history.story.spans) {
      if (span.kind !== "operation" || !(this.has(span.start) || this.has(span.end))) continue;
      const start = countBelow(positions, history.position(span.start));
      const end = this.endOf(span) < this.count ? countBelow(positions, history.position(this.endOf(span))) : gaps.length - 1;
      if (start >= end) continue;
      const wanted = textWidth(history.operationText(span, this.count), true) + 2.4;
      gaps[end]! += Math.max(0, wanted - sum(gaps.slice(start + 1, end + 1)));
    }
    return gaps;
  }

  x(position: number): number {
    const { positions, xs } = this;
    const after = countBelow(positions, position);
    if (after === positions.length) return xs.at(-1)! + Math.min(1, position - positions.at(-1)!) * (RIGHT_MARGIN - 0.5);
    if (after === 0) return xs[0]! - (positions[0]! - position) * this.column;
    const share = (positions[after]! - position) / (positions[after]! - positions[after - 1]!);
    return xs[after]! - share * (xs[after]! - xs[after - 1]!);
  }

  has(row: number | null): boolean {
    return this.rowSet.has(row);
  }

  endOf(span: Span): number {
    const end = Math.min(span.end ?? this.count, this.count);
    if (span.kind !== "operation" || end === this.count) return end;
    return this.rows.find((row) => row >= end && this.history.event(row).device === span.device) ?? this.count;
  }

  present(): number {
    return this.positions.at(-1)!;
  }
}
