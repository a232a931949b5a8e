/**
 * Draws the events of the space-time diagram: their markers, the bars of operations, and the cuts of snapshots.
 * The Python counterpart is `emulators/views/visualization/diagram/events.py`.
 */

import { appendTo, clamp, pairwise } from "./collections";
import type { EventRow, Span } from "./description";
import { CROSS_STROKE_WIDTH } from "./diagram_arrow_shapes";
import { getPointOnArrow, type PlacedArrow } from "./diagram_arrows";
import { type Grid, HEADING_HEIGHT } from "./diagram_grid";
import type { LabelPlacer } from "./diagram_labels";
import type { VisibleEvents } from "./diagram_visible";
import { drawCross, getDeviceColor, type Shape } from "./drawing";
import {
  type Box, createBoxAround, createSquareAround, findPointAtX, measureDistance, type Point, type Segment,
} from "./geometry";

/** Events whose marker is a short stroke across the lane. */
const TICK_KINDS = ["ask", "enter", "leave", "end"];
const OPERATION_KINDS = ["invoke", "respond"];

/** The y of events that belong to no lane. */
const LANELESS_EVENT_Y = HEADING_HEIGHT + 1;
const RED_CROSS_STYLE = { ink: "bad", width: CROSS_STROKE_WIDTH };

/** The events that are drawn at one point. */
export interface EventCluster {
  point: Point;
  rows: number[];
}

interface Marker {
  shapes: Shape[];
  /** How far the shapes reach from the event's point. */
  radius: number;
}

const NO_MARKER: Marker = { shapes: [], radius: 0 };

/** An operation of a client, as it is drawn on its lane. */
export interface OperationBar {
  span: Span;
  box: Box;
  /** The row of its call, and that of its response once it has finished. */
  rows: number[];
  isFinished: boolean;
  /** Whether the operation completes the failure. */
  isWrong: boolean;
  isFilled: boolean;
  color: string;
}

// Markers

/** Return the point of each event in view, by its row. Several events may share a point. */
export function locateEvents(visible: VisibleEvents, arrows: PlacedArrow[]): Map<number, Point> {
  const arrowsByMessage = new Map(arrows.map((placedArrow) => [placedArrow.arrow.message, placedArrow]));
  const points = new Map<number, Point>();
  for (const row of visible.rows) {
    const event = visible.eventIndex.getEvent(row);
    const point = locateEvent(visible, event, arrowsByMessage.get(event.message));
    if (point) points.set(row, point);
  }
  return points;
}

/**
 * Return the point at which an event is drawn, or null if it is not drawn. `arrow` is the arrow of the event's message,
 * or undefined if the diagram has no such arrow.
 */
function locateEvent(visible: VisibleEvents, event: EventRow, arrow: PlacedArrow | undefined): Point | null {
  const { grid } = visible;
  const { row, kind, device, source, destination } = event;
  if (kind === "lose") return arrow?.tip ?? null;
  if (visible.kinds.on_arrow.includes(kind)) {
    return arrow ? locateOnArrow(arrow, grid.getEventX(row)) : visible.locateOnLane(row, source, destination);
  }
  if (visible.kinds.network_changes.includes(kind)) {
    const span = visible.partitions.find(({ start, end }) => row === start || row === end);
    return [grid.getEventX(row), span ? grid.getPartitionLabelY(span.partition) : LANELESS_EVENT_Y];
  }
  if (device === null) return event.begins_step ? [grid.getEventX(row), LANELESS_EVENT_Y] : null;
  const peer = kind === "receive" ? source : destination;
  return visible.locateOnLane(row, device, peer);
}

/** Return the point of an arrow that is nearest to an x, but 1 em clear of the arrow's ends. */
function locateOnArrow(arrow: PlacedArrow, x: number): Point {
  const margin = 1 / Math.max(measureDistance(arrow.tail, arrow.tip), 2);
  const [tailX] = arrow.tail;
  const [tipX] = arrow.tip;
  const share = tipX > tailX ? (x - tailX) / (tipX - tailX) : 0;
  return getPointOnArrow(arrow, clamp(share, margin, 1 - margin));
}

/** Group the events that share a point. */
export function clusterEvents(pointsByRow: Map<number, Point>): EventCluster[] {
  const rowsByCoordinates = new Map<string, number[]>();
  for (const [row, point] of pointsByRow) appendTo(rowsByCoordinates, point.join(), row);
  return Array.from(rowsByCoordinates.values(), (rows) => ({ point: pointsByRow.get(rows[0]!)!, rows }));
}

/**
 * Draw the marker of the events at a point, and keep labels off it.
 * It gets a ring if an event is the selected one or contributes to the failure.
 */
export function drawCluster(visible: VisibleEvents, cluster: EventCluster, labelPlacer: LabelPlacer): Shape[] {
  const { focus, eventIndex } = visible;
  const { point, rows } = cluster;
  // A wrong operation is marked by its bar instead.
  const blamableRows = rows.filter((row) => !OPERATION_KINDS.includes(eventIndex.getEvent(row).kind));
  let marker = blamableRows.includes(focus.decisive) ? drawFailureMarker(point) : drawMarker(visible, cluster);

  const isSelected = rows.some((row) => visible.getRelation(row) === "selected");
  const isInvolved = !rows.includes(focus.decisive) && blamableRows.some((row) => focus.guilty.includes(row));
  if (isSelected || isInvolved) {
    const ringRadius = visible.markerRadius + 0.28;
    const ring: Shape = { kind: "disc", at: [...point, ringRadius], ink: isSelected ? "text" : "bad", width: 0.13 };
    marker = { shapes: [...marker.shapes, ring], radius: Math.max(marker.radius, ringRadius + 0.07) };
  }
  if (marker.shapes.length > 0) labelPlacer.occupyBox(createSquareAround(point, marker.radius));
  return marker.shapes;
}

/** Draw the circled cross of the event that completes a failure. */
function drawFailureMarker(point: Point): Marker {
  const circle: Shape = { kind: "disc", at: [...point, 0.6], fill: "surface", ...RED_CROSS_STYLE };
  return { shapes: [circle, ...drawCross(point, 0.25, RED_CROSS_STYLE)], radius: 0.68 };
}

/** Draw the marker of the most significant event at a point. */
function drawMarker(visible: VisibleEvents, { point, rows }: EventCluster): Marker {
  const { markerRadius, eventIndex, kinds } = visible;
  const events = rows.map((row) => eventIndex.getEvent(row)).filter(({ kind }) => !kinds.without_marker.includes(kind));
  if (events.length === 0) return NO_MARKER;
  if (events.some(({ kind }) => kind === "crash")) {
    const radius = 1.4 * markerRadius;
    return { shapes: drawCross(point, radius, RED_CROSS_STYLE), radius };
  }
  if (events.every(({ kind }) => kind === "idle")) {
    // The pause sign makes sense only together with the headline of its own step.
    return rows.includes(visible.currentRow) ? drawPauseMarker(point) : NO_MARKER;
  }
  // The ring of a user's action would read as "concurrent" while causality is shown.
  const isUserAction = (event: EventRow) => event.by_person && kinds.device_actions.includes(event.kind);
  if (!visible.options.getRelation && events.some(isUserAction)) {
    const disc: Shape = { kind: "disc", at: [...point, markerRadius + 0.1], ink: "text", fill: "lit", width: 0.15 };
    return { shapes: [disc], radius: markerRadius + 0.18 };
  }
  return drawRelationMarker(visible, point, events) ?? drawKindMarker(visible, point, events);
}

function drawPauseMarker([x, y]: Point): Marker {
  const drawStroke = (strokeX: number): Shape => (
    { kind: "line", at: [strokeX, y - 0.3, strokeX, y + 0.3], ink: "muted", width: 0.14 }
  );
  return { shapes: [drawStroke(x - 0.14), drawStroke(x + 0.14)], radius: 0.35 };
}

function areAllInTransit({ kinds }: VisibleEvents, events: EventRow[]): boolean {
  return events.every(({ kind }) => kinds.on_arrow.includes(kind));
}

function chooseMarkerColor(visible: VisibleEvents, events: EventRow[]): string {
  if (events.some(({ kind }) => visible.kinds.errors.includes(kind))) return "bad";
  const { source, device } = events[0]!;
  return getDeviceColor(areAllInTransit(visible, events) ? source : device);
}

/**
 * Draw how events are related to the selected one: a triangle that points left for its past, one that points right for
 * its future, and a faint circle for concurrent events. Return null if there is no such relation to show.
 */
function drawRelationMarker(visible: VisibleEvents, [x, y]: Point, events: EventRow[]): Marker | null {
  const relations = new Set(events.map(({ row }) => visible.getRelation(row)));
  if (relations.has("selected")) return null;
  const color = chooseMarkerColor(visible, events);
  if (relations.has("past") || relations.has("future")) {
    const radius = 1.4 * visible.markerRadius;
    const offset = relations.has("past") ? -radius : radius;
    const corners = [x + offset, y, x - offset, y - offset, x - offset, y + offset];
    return { shapes: [{ kind: "polygon", at: corners, fill: color }], radius };
  }
  if (relations.has("concurrent")) {
    const radius = 0.8 * visible.markerRadius;
    return { shapes: [{ kind: "disc", at: [x, y, radius], ink: color, fill: "surface", opacity: 0.5 }], radius };
  }
  return null;
}

/** Draw a diamond for events on an arrow, a tick for a change of phase, and a dot for anything else. */
function drawKindMarker(visible: VisibleEvents, [x, y]: Point, events: EventRow[]): Marker {
  const color = chooseMarkerColor(visible, events);
  if (areAllInTransit(visible, events)) {
    const radius = visible.markerRadius;
    const corners = [x, y - radius, x + radius, y, x, y + radius, x - radius, y];
    return { shapes: [{ kind: "polygon", at: corners, ink: color, fill: color }], radius };
  }
  if (events.every(({ kind }) => TICK_KINDS.includes(kind))) {
    const radius = 1.5 * visible.markerRadius;
    return { shapes: [{ kind: "line", at: [x, y - radius, x, y + radius], ink: color }], radius };
  }
  const radius = chooseDotRadius(visible, events);
  return { shapes: [{ kind: "disc", at: [x, y, radius], fill: color }], radius };
}

/**
 * Return the radius of a dot: large for the current event, medium for a broadcast or the selected event, else small.
 */
function chooseDotRadius(visible: VisibleEvents, events: EventRow[]): number {
  const { markerRadius } = visible;
  if (events.some(({ row }) => row === visible.currentRow)) return 1.15 * markerRadius;
  const isBroadcast = events.filter(({ kind }) => kind === "send").length > 1;
  const isSelected = events.some(({ row }) => visible.getRelation(row) === "selected");
  return isBroadcast || isSelected ? markerRadius : 0.6 * markerRadius;
}

// Operations

export function layOutBar(visible: VisibleEvents, span: Span): OperationBar {
  const { grid, eventIndex, focus, currentRow } = visible;
  const [left, right] = grid.getExtent(span);
  const halfHeight = visible.getBarHalfHeight(span);
  const box: Box = [left, grid.getLaneY(span.device) - halfHeight, Math.max(0.2, right - left), 2 * halfHeight];
  const result = eventIndex.findResult(span, grid.axis.rowCount);
  const isFinished = result !== null;
  const rows = isFinished ? [span.start, span.end!] : [span.start];
  const isWrong = rows.includes(focus.decisive);
  const standsOut = visible.isProminent(span) || currentRow === span.start || currentRow === span.end;
  // An operation with a result to show, or a wrong one, keeps a plain background.
  const isFilled = standsOut && !result && !isWrong;
  return { span, box, rows, isFinished, isWrong, isFilled, color: isWrong ? "bad" : getDeviceColor(span.device) };
}

/** Draw the bar of an operation. Its right end is pointed until the operation has finished. */
export function drawBar({ box, isFinished, isWrong, isFilled, color }: OperationBar): Shape {
  const style = { ink: color, fill: isFilled ? color : "surface", width: isWrong ? 0.25 : 0.13 };
  if (isFinished) return { kind: "box", at: [...box, 0.3], ...style };
  const [left, top, width, height] = box;
  const right = left + width;
  const bottom = top + height;
  const shoulder = Math.max(left, right - height / 2);
  const corners = [[left, top], [shoulder, top], [right, (top + bottom) / 2], [shoulder, bottom], [left, bottom]];
  return { kind: "polygon", at: corners.flat(), ...style };
}

// Snapshots

/** Return the points at which devices record their states, from top to bottom, by the name of the snapshot. */
export function locateSnapshotCuts({ grid, eventIndex }: VisibleEvents): Map<string, Point[]> {
  const { axis } = grid;
  const cuts = new Map<string, Point[]>();
  if (axis.isDense) return cuts;
  for (const { start, device, text } of eventIndex.snapshotSpans) {
    const isShown = grid.isFitted ? axis.showsRow(start) : start < axis.rowCount;
    if (isShown && grid.hasLane(device!)) appendTo(cuts, text, [grid.getEventX(start), grid.getLaneY(device)]);
  }
  for (const points of cuts.values()) points.sort(([, y1], [, y2]) => y1 - y2);
  return cuts;
}

/** Draw the cut of a snapshot: a tick through each of its points, and dashed lines that join the ticks. */
export function drawSnapshotCut(grid: Grid, points: Point[], labelPlacer: LabelPlacer): Shape[] {
  const tickRadius = Math.min(0.9, 0.3 * grid.laneSpacing);
  const tickWidth = 0.25;
  const shapes: Shape[] = [];
  for (const [[upperX, upperY], [lowerX, lowerY]] of pairwise(points)) {
    const upperEnd: Point = [upperX, upperY + tickRadius];
    const lowerEnd: Point = [lowerX, lowerY - tickRadius];
    const joint = clipAtLeftEdge(grid, upperX <= lowerX ? [upperEnd, lowerEnd] : [lowerEnd, upperEnd]);
    if (!joint) continue;
    shapes.push({ kind: "line", at: joint.flat(), ink: "inside", width: 0.14, dash: "dashed" });
    labelPlacer.addObstacle(joint);
  }
  for (const [x, y] of points) {
    if (x < grid.left || x > grid.width) continue;
    shapes.push({ kind: "line", at: [x, y - tickRadius, x, y + tickRadius], ink: "inside", width: tickWidth });
    labelPlacer.occupyBox(createBoxAround([x, y], tickWidth, 2 * tickRadius));
  }
  return shapes;
}

/**
 * Cut off the part of a left-to-right segment that would cover the lane names. Return null if none of it is in view.
 */
function clipAtLeftEdge(grid: Grid, [start, end]: Segment): Segment | null {
  const [startX] = start;
  const [endX] = end;
  if (endX <= grid.left || startX >= grid.width) return null;
  return [startX < grid.left ? findPointAtX(start, end, grid.left) : start, end];
}
