/** Events in the space-time diagram. The twin of `emulators/visualization/diagram/events.py`, which explains them. */

import type { Span } from "./description";
import { cross, type Line, pointAt } from "./diagram_arrows";
import { TOP } from "./diagram_grid";
import { type Box, boxAround, type Labels, type Point, towards } from "./diagram_labels";
import { inkOf, type VisibleEvents } from "./diagram_visible";
import type { Shape } from "./drawing";

const ON_ARROW = ["pick", "delay", "duplicate", "corrupt"];
const UNMARKED = ["lose", "pick", "partition", "heal", "invoke", "respond", "cut"];
const OF_DEVICE = ["request", "timeout", "restart", "pause", "resume"];
const BAD = ["fail", "undeliverable", "corrupt"];
const STROKES = ["ask", "enter", "leave", "end"];

export interface Bar { span: Span; box: Box; answer: string | null; isWrong: boolean; rows: number[]; ink: string; isFilled: boolean }

export function spotsOf(visible: VisibleEvents, lines: Line[]): Map<number, Point> {
  const lineOf = new Map(lines.map((line) => [line.arrow.message, line]));
  const spots = new Map<number, Point>();
  for (const row of visible.rows) {
    const spot = spotOf(visible, row, lineOf.get(visible.history.event(row).message));
    if (spot) spots.set(row, spot);
  }
  return spots;
}

function spotOf(visible: VisibleEvents, row: number, line: Line | undefined): Point | null {
  const { grid } = visible;
  const event = visible.history.event(row);
  if (event.kind === "lose") return line?.tip ?? null;
  if (ON_ARROW.includes(event.kind)) return line ? towards(line.tail, line.tip, 1) : visible.spot(row, event.source, event.destination);
  if (event.kind === "partition" || event.kind === "heal") {
    const span = visible.partitions.find(({ start, end }) => row === start || row === end);
    return [grid.x(row), span ? grid.heightOf(span.partition) : TOP + 0.3];
  }
  if (event.device === null) return event.begins_step ? [grid.x(row), TOP + 0.3] : null;
  return visible.spot(row, event.device, event.kind === "receive" ? event.source : event.destination);
}

export function rowsByPoint(spots: Map<number, Point>): [Point, number[]][] {
  const points = new Map<string, [Point, number[]]>();
  for (const [row, spot] of spots) {
    const key = spot.join();
    if (!points.has(key)) points.set(key, [spot, []]);
    points.get(key)![1].push(row);
  }
  return [...points.values()];
}

export function drawPoint(visible: VisibleEvents, at: Point, rows: number[], labels: Labels): Shape[] {
  const { focus, history } = visible;
  const blamable = rows.filter((row) => !["invoke", "respond"].includes(history.event(row).kind));
  let [shapes, reach] = markOf(visible, at, rows);
  if (blamable.includes(focus.decisive)) {
    shapes = [{ kind: "disc", at: [...at, 0.6], ink: "bad", fill: "surface", width: 0.17 }, ...cross(at, 0.25, "bad")];
    reach = 0.68;
  }
  const isSelected = rows.some((row) => visible.relation(row) === "selected");
  const isGuilty = !rows.includes(focus.decisive) && blamable.some((row) => focus.guilty.includes(row));
  if (isSelected || isGuilty) {
    const ring = visible.radius + 0.28;
    shapes.push({ kind: "disc", at: [...at, ring], ink: isSelected ? "text" : "bad", width: 0.13 });
    reach = Math.max(reach, ring + 0.07);
  }
  if (shapes.length) labels.taken.push(boxAround(at, 2 * reach, 2 * reach));
  return shapes;
}

function markOf(visible: VisibleEvents, at: Point, rows: number[]): [shapes: Shape[], reach: number] {
  const events = rows.map((row) => visible.history.event(row)).filter(({ kind }) => !UNMARKED.includes(kind));
  if (!events.length) return [[], 0];
  const [x, y] = at;
  let size = visible.radius;
  const kinds = events.map(({ kind }) => kind);
  if (kinds.includes("crash")) return [cross(at, 1.4 * size, "bad"), 1.4 * size];
  if (kinds.every((kind) => kind === "idle")) {
    if (!rows.includes(visible.current)) return [[], 0];
    return [[-0.14, 0.14].map((side) => ({ kind: "line", at: [x + side, y - 0.3, x + side, y + 0.3], ink: "muted", width: 0.14 })), 0.35];
  }
  if (events.some(({ by_person, kind }) => by_person && OF_DEVICE.includes(kind))) {
    return [[{ kind: "disc", at: [x, y, size + 0.1], ink: "text", fill: "lit", width: 0.15 }], size + 0.18];
  }

  const isOnArrow = kinds.every((kind) => ON_ARROW.includes(kind));
  const ink = kinds.some((kind) => BAD.includes(kind)) ? "bad" : inkOf(isOnArrow ? events[0]!.source : events[0]!.device);
  const relations = new Set(events.map(({ row }) => visible.relation(row)));
  const isSelected = relations.has("selected");
  if (!isSelected && (relations.has("past") || relations.has("future"))) {
    const way = relations.has("past") ? -1.4 * size : 1.4 * size;
    return [[{ kind: "polygon", at: [x + way, y, x - way, y - way, x - way, y + way], fill: ink }], 1.4 * size];
  }
  if (!isSelected && relations.has("concurrent")) {
    return [[{ kind: "disc", at: [x, y, 0.8 * size], ink, fill: "surface", opacity: 0.5 }], 0.8 * size];
  }
  if (isOnArrow) return [[{ kind: "polygon", at: [x, y - size, x + size, y, x, y + size, x - size, y], ink, fill: ink }], size];
  if (kinds.every((kind) => STROKES.includes(kind))) return [[{ kind: "line", at: [x, y - 1.5 * size, x, y + 1.5 * size], ink }], 1.5 * size];
  const isBroadcast = kinds.filter((kind) => kind === "send").length > 1;
  if (events.some(({ row }) => row === visible.current)) size *= 1.15;
  else if (!isBroadcast && !isSelected) size *= 0.6;
  return [[{ kind: "disc", at: [x, y, size], fill: ink }], size];
}

export function barsOf(visible: VisibleEvents): Bar[] {
  const { grid, history, focus } = visible;
  return visible.operations.map((span) => {
    const [left, right] = grid.extent(span);
    const half = visible.halfHeight(span);
    const box: Box = [left, grid.y(span.device)! - half, Math.max(0.2, right - left), 2 * half];
    const answer = history.answerOf(span, grid.axis.count);
    const rows = answer === null ? [span.start] : [span.start, span.end!];
    const isWrong = rows.includes(focus.decisive);
    const isFilled = (grid.isFitted || [span.start, span.end].includes(visible.current)) && !answer && !isWrong;
    return { span, box, answer, isWrong, rows, ink: isWrong ? "bad" : inkOf(span.device), isFilled };
  });
}

export function drawBar({ box, answer, isWrong, ink, isFilled }: Bar): Shape {
  const look = { ink, fill: isFilled ? ink : "surface", width: isWrong ? 0.25 : 0.13 };
  if (answer !== null) return { kind: "box", at: [...box, 0.3], ...look };
  const [left, top, width, height] = box;
  const [right, bottom] = [left + width, top + height];
  const neck = Math.max(left, right - height / 2);
  return { kind: "polygon", at: [left, top, neck, top, right, (top + bottom) / 2, neck, bottom, left, bottom], ...look };
}

export function cutsOf({ grid, history }: VisibleEvents): Map<string, Point[]> {
  const cuts = new Map<string, Point[]>();
  for (const { start, device, text } of history.cuts) {
    const isShown = grid.isFitted ? grid.axis.has(start) : start < grid.axis.count;
    if (!isShown || !grid.lanes.includes(device!) || grid.axis.isDense) continue;
    cuts.set(text, [...cuts.get(text) ?? [], [grid.x(start), grid.y(device)!]]);
  }
  for (const points of cuts.values()) points.sort((a, b) => a[1] - b[1]);
  return cuts;
}

export function drawCut({ grid }: VisibleEvents, points: Point[], labels: Labels): Shape[] {
  const over = Math.min(0.9, 0.3 * grid.spacing);
  const shapes: Shape[] = [];
  points.slice(1).forEach(([x, y], index) => {
    const upper: Point = [points[index]![0], points[index]![1] + over];
    const lower: Point = [x, y - over];
    const [left, right] = upper[0] <= x ? [upper, lower] : [lower, upper];
    if (right[0] <= grid.left || left[0] >= grid.width) return;
    const start = left[0] < grid.left ? pointAt(left, right, grid.left) : left;
    shapes.push({ kind: "line", at: [...start, ...right], ink: "inside", width: 0.14, dash: "dashed" });
    labels.obstacles.push({ tail: start, tip: right, cost: 1 });
  });
  for (const [x, y] of points) {
    if (x < grid.left || x > grid.width) continue;
    shapes.push({ kind: "line", at: [x, y - over, x, y + over], ink: "inside", width: 0.25 });
    labels.taken.push(boxAround([x, y], 0.25, 2 * over));
  }
  return shapes;
}
