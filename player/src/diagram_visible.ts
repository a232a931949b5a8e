/** What the space-time diagram has in view. The twin of `emulators/visualization/diagram/visible.py`, which explains it. */

import type { Focus, Span, Step } from "./description";
import type { Grid } from "./diagram_grid";
import { columnOf, type History, range } from "./diagram_history";
import type { Point } from "./diagram_labels";

export const MIN_LABELLED_COLUMN = 3;
const DETAILED_ROWS = 40;
const NO_FOCUS: Focus = { rows: [], lanes: [], guilty: [], decisive: -1, folded: "", notes: [] };

export interface Choices { device: number; together: boolean; relation: ((row: number) => string) | null }

export function inkOf(device: number | null): string {
  return device === null || device < 0 ? "muted" : `device ${device}`;
}

export class VisibleEvents {
  readonly history: History;
  readonly focus: Focus;
  readonly current: number;
  readonly newestColumn: number;
  readonly radius: number;
  readonly rows: number[];
  readonly spans: Span[];
  readonly partitions: Span[];
  readonly operations: Span[];

  constructor(readonly step: Step, readonly grid: Grid, readonly choices: Choices) {
    const { axis, history } = grid;
    this.history = history;
    this.focus = step.failure?.focus ?? NO_FOCUS;
    this.current = grid.isFitted ? this.focus.decisive : step.event;
    this.newestColumn = axis.columns.at(-1) ?? 0;
    this.radius = Math.max(0.11, Math.min(0.3, 0.1 * axis.column, 0.2 * grid.spacing));
    this.rows = axis.isDense ? this.rowsInDetail() : axis.rows;

    const first = axis.isDense ? history.firstRows[axis.columns[0]!]! : axis.rows[0] ?? 0;
    const last = axis.isDense ? axis.count - 1 : axis.rows.at(-1) ?? -1;
    this.spans = history.spansBetween(first, last).filter((span) => this.shows(span));
    this.partitions = history.story.partitions.filter((span) => span.start <= last && this.shows(span));
    this.operations = axis.isDense ? [] : this.spans.filter(({ kind }) => kind === "operation");
  }

  private rowsInDetail(): number[] {
    const { axis } = this.grid;
    const latest = axis.column >= MIN_LABELLED_COLUMN ? range(axis.count - DETAILED_ROWS, axis.count) : [];
    return [...new Set([this.focus.decisive, ...latest])].filter((row) => axis.has(row)).sort((a, b) => a - b);
  }

  private shows(span: Span): boolean {
    const { grid } = this;
    if (span.device !== null && !grid.lanes.includes(span.device)) return false;
    if (grid.isFitted && span.kind === "operation") return grid.axis.has(span.start) || grid.axis.has(span.end);
    const [left, right] = grid.extent(span);
    return left < grid.width && right > grid.left;
  }

  column(row: number): number {
    return columnOf(this.history.position(row));
  }

  relation(row: number): string {
    return this.choices.relation?.(row) ?? "";
  }

  halfHeight(operation: Span): number {
    const { axis, spacing, isFitted } = this.grid;
    const usual = Math.min(1.1, 0.3 * spacing);
    const end = axis.endOf(operation);
    const isInstant = end === operation.start + 1 && end < axis.count;
    return isInstant && !isFitted ? Math.min(usual, 0.45) : usual;
  }

  spot(row: number, device: number | null, other: number | null): Point | null {
    const { grid } = this;
    const y = grid.y(device);
    if (y === null || device === null || !this.step.devices[device]) return null;
    const operation = this.operations.find((span) => span.device === device && span.start < row && row < grid.axis.endOf(span));
    if (!operation) return [grid.x(row), y];
    const half = this.halfHeight(operation);
    return [grid.x(row), (grid.y(other) ?? 0) > y ? y + half : y - half];
  }
}
