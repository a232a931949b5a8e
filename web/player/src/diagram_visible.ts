/**
 * Selects what the space-time diagram has in view at a step, and locates events on their lanes.
 * The Python counterpart is `emulators/views/visualization/diagram/visible.py`.
 */

import { clamp, sortNumbers } from "./collections";
import type { EventKinds, Focus, Span, Step } from "./description";
import { MIN_LABELED_COLUMN_WIDTH } from "./diagram_axis";
import type { EventIndex } from "./diagram_event_index";
import type { Grid } from "./diagram_grid";
import type { Point } from "./geometry";
import type { CausalRelation } from "./run";

/** How many events of the acting device a dense diagram draws. */
const DETAILED_ROW_COUNT = 64;
const MIN_MARKER_RADIUS = 0.11;
const MAX_MARKER_RADIUS = 0.3;
const MAX_BAR_HALF_HEIGHT = 1.1;
const INSTANT_BAR_HALF_HEIGHT = 0.45;
const NO_FOCUS: Focus = { rows: [], lanes: [], guilty: [], decisive: -1, folded: "", notes: [] };

/** What the user has chosen to see. */
export interface DiagramOptions {
  selectedDevice: number;
  /** Whether a broadcast counts as a single step. */
  mergesBroadcasts: boolean;
  /** If given, the diagram shows how each event is causally related to the current one. */
  getRelation?: (row: number) => CausalRelation;
}

export class VisibleEvents {
  readonly eventIndex: EventIndex;
  readonly kinds: EventKinds;
  readonly focus: Focus;
  /** The rows of the focus, at the steps that concentrate on the failure. */
  readonly causes: number[];
  /** The row that is highlighted, or -1. */
  readonly currentRow: number;
  /** The x of the rightmost event so far. */
  readonly latestX: number;
  /** The radius of an event's marker. */
  readonly markerRadius: number;
  /** The rows that are drawn individually. */
  readonly rows: number[];
  readonly spans: Span[];
  readonly partitions: Span[];
  readonly operations: Span[];

  constructor(readonly step: Step, readonly grid: Grid, readonly options: DiagramOptions) {
    const { axis, eventIndex } = grid;
    this.eventIndex = eventIndex;
    this.kinds = eventIndex.story.kinds;
    this.focus = step.failure?.focus ?? NO_FOCUS;
    this.causes = step.is_focused ? this.focus.rows : [];
    this.currentRow = grid.isFitted ? this.focus.decisive : this.findCurrentRow();
    this.latestX = axis.positionToX(axis.getLatestPosition());
    const fittingRadius = Math.min(0.1 * axis.columnWidth, 0.2 * grid.laneSpacing);
    this.markerRadius = clamp(fittingRadius, MIN_MARKER_RADIUS, MAX_MARKER_RADIUS);
    this.rows = axis.isDense ? this.selectRowsOfDenseDiagram() : axis.visibleRows;

    const [firstRow, lastRow] = this.getRowRange();
    this.spans = eventIndex.findSpansBetween(firstRow, lastRow).filter((span) => this.showsSpan(span));
    this.partitions = eventIndex.story.partitions.filter((span) => span.start <= lastRow && this.showsSpan(span));
    this.operations = axis.isDense ? [] : this.spans.filter((span) => span.kind === "operation");
  }

  /** Return the step's event, or a fault that has followed it. That of a message counts only if the user caused it. */
  private findCurrentRow(): number {
    const { step, kinds } = this;
    if (step.event < 0) return step.event;
    for (let row = step.rows - 1; row > step.event; row--) {
      const { kind, by_person } = this.eventIndex.getEvent(row);
      if (kinds.structural_faults.includes(kind) || (by_person && kind in kinds.action_labels)) return row;
    }
    return step.event;
  }

  /** Return the few rows that a dense diagram still draws: what the acting device has just done. */
  private selectRowsOfDenseDiagram(): number[] {
    const { axis } = this.grid;
    const { eventIndex, currentRow } = this;
    const rows = new Set([this.focus.decisive]);
    if (axis.columnWidth >= MIN_LABELED_COLUMN_WIDTH && axis.showsRow(currentRow)) {
      const columnRows = eventIndex.rowsByColumn[eventIndex.getColumn(currentRow)]!;
      for (const row of columnRows.filter((other) => other <= currentRow).slice(-DETAILED_ROW_COUNT)) {
        if (eventIndex.getEvent(row).device === eventIndex.getEvent(currentRow).device) rows.add(row);
      }
    }
    return sortNumbers(rows).filter((row) => axis.showsRow(row));
  }

  /** Return the first and the last row in view. If there are none, the last is less than the first. */
  private getRowRange(): [firstRow: number, lastRow: number] {
    const { axis } = this.grid;
    if (axis.isDense) {
      const firstColumn = axis.visibleColumns[0]!;
      return [this.eventIndex.firstRows[firstColumn]!, axis.rowCount - 1];
    }
    return [axis.visibleRows[0] ?? 0, axis.visibleRows.at(-1) ?? -1];
  }

  private showsSpan(span: Span): boolean {
    const { grid } = this;
    if (span.device !== null && !grid.hasLane(span.device)) return false;
    if (this.eventIndex.getEvent(span.start).is_quiet && !this.isProminent(span)) return false;
    if (grid.isFitted && span.kind === "operation") {
      return grid.axis.showsRow(span.start) || grid.axis.showsRow(span.end);
    }
    const [left, right] = grid.getExtent(span);
    return left < grid.width && right > grid.left;
  }

  /** Return how an event is causally related to the current one, or an empty string if causes are not shown. */
  getRelation(row: number): CausalRelation {
    return this.options.getRelation?.(row) ?? "";
  }

  /** Return whether an operation is drawn in full: as a cause, or in a fitted diagram. */
  isProminent({ start, end }: Span): boolean {
    return this.grid.isFitted || this.causes.some((row) => row === start || row === end);
  }

  /** Return half the height of an operation's bar. An operation that finishes at once gets a low bar. */
  getBarHalfHeight(operation: Span): number {
    const { grid } = this;
    const halfHeight = Math.min(MAX_BAR_HALF_HEIGHT, 0.3 * grid.laneSpacing);
    const isInstant = grid.hasEnded(operation) && grid.axis.getEndRow(operation) === operation.start + 1;
    return isInstant && !this.isProminent(operation) ? Math.min(halfHeight, INSTANT_BAR_HALF_HEIGHT) : halfHeight;
  }

  /**
   * Return the point of an event on a device's lane, or null if the device is not shown.
   * During an operation, the point lies on the edge of the operation's bar that faces the lane of `peer`.
   */
  locateOnLane(row: number, device: number | null, peer: number | null): Point | null {
    const { grid } = this;
    const y = grid.findLaneY(device);
    if (y === null || device === null || !this.step.devices[device]) return null;
    const x = grid.getEventX(row);
    const operation = this.operations.find(
      (span) => span.device === device && span.start < row && row < grid.axis.getEndRow(span),
    );
    if (!operation) return [x, y];
    const halfHeight = this.getBarHalfHeight(operation);
    const isPeerBelow = (grid.findLaneY(peer) ?? 0) > y;
    return [x, isPeerBelow ? y + halfHeight : y - halfHeight];
  }
}
