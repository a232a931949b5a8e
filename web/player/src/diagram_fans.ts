/**
 * Summarizes the messages of a dense diagram: a fan for each broadcast, and a count for each column.
 * The Python counterpart is `emulators/views/visualization/diagram/fans.py`.
 */

import { appendTo, deduplicate, sum } from "./collections";
import type { Arrow } from "./description";
import { MIN_LABELED_COLUMN_WIDTH, ScrollingAxis } from "./diagram_axis";
import { SHARED_LANE } from "./diagram_grid";
import type { Label } from "./diagram_labels";
import type { VisibleEvents } from "./diagram_visible";
import { getDeviceColor, type Shape } from "./drawing";
import type { Point } from "./geometry";

const MAX_ROWS = 8000;
/** If a column has more single messages than this, they are only counted. */
const MAX_SINGLE_LINES = 100;
/** The fans of a column share this, so that they are no darker where they overlap. */
const OPACITY = 0.25;
const MIN_OPACITY = 0.012;
/** How far below the middle of its column a count is tried. */
const LABEL_OFFSETS = [0, -1.6, 1.6, -3.2, 3.2, -4.8, 4.8];

/** Return the messages that each column sends, or nothing if the diagram has no fans. */
export function collectArrowsByColumn({ grid, eventIndex }: VisibleEvents): Map<number, Arrow[]> {
  const { axis } = grid;
  const arrowsByColumn = new Map<number, Arrow[]>();
  const hasRoom = axis.columnWidth >= MIN_LABELED_COLUMN_WIDTH && !grid.hasLane(SHARED_LANE);
  if (!(axis instanceof ScrollingAxis && axis.isDense && hasRoom)) return arrowsByColumn;
  const columns = axis.visibleColumns.filter((column) => axis.positionToX(column) >= grid.left);
  if (sum(columns.map((column) => axis.listRowsInColumn(column).length)) > MAX_ROWS) return arrowsByColumn;
  for (const column of columns) {
    const sends = axis.listRowsInColumn(column).filter((row) => eventIndex.getEvent(row).kind === "send");
    for (const row of sends) appendTo(arrowsByColumn, column, eventIndex.findArrow(row, axis.rowCount)!);
  }
  return arrowsByColumn;
}

/** Draw a triangle for each broadcast of a column, and a line for each other receipt. */
export function drawFans({ grid, markerRadius }: VisibleEvents, column: number, arrows: Arrow[]): Shape[] {
  const groups = new Map<number, Arrow[]>();
  for (const arrow of arrows) appendTo(groups, arrow.group, arrow);
  const fanCount = [...groups.values()].filter((group) => group.length > 1).length;
  const showsSingles = groups.size - fanCount <= MAX_SINGLE_LINES;
  const right = grid.axis.positionToX(column + 1);
  const shapes: Shape[] = [];
  for (const group of groups.values()) {
    const first = group[0]!;
    const color = getDeviceColor(first.source);
    const tail = [grid.getEventX(first.start), grid.getLaneY(first.source)];
    const ys = group.map((arrow) => grid.getLaneY(arrow.destination));
    if (group.length > 1) {
      const corners = [...tail, right, Math.min(...ys), right, Math.max(...ys)];
      shapes.push({ kind: "polygon", at: corners, fill: color, opacity: Math.max(MIN_OPACITY, OPACITY / fanCount) });
      shapes.push({ kind: "disc", at: [...tail, markerRadius], fill: color });
    } else if (showsSingles && first.fate === "received" && grid.axis.showsRow(first.end)) {
      const ends = [...tail, grid.getEventX(first.end!), ys[0]!];
      shapes.push({ kind: "line", at: ends, ink: color, width: 0.05, opacity: OPACITY });
    }
  }
  return shapes;
}

/** Return a label such as "400 Prepare" for the messages that a column sends. */
export function buildCountLabel({ grid, eventIndex }: VisibleEvents, column: number, arrows: Arrow[]): Label {
  const words = deduplicate(arrows.map((arrow) => eventIndex.getEvent(arrow.start).text.split(" ")[0]!));
  const name = words.length === 1 ? words[0]!.replace(/[,:;]+$/, "") : "messages";
  const x = grid.axis.positionToX(column + 0.5);
  const positions = () => LABEL_OFFSETS.map((offset): Point => [x, grid.bottom / 2 + offset]);
  return { text: `${arrows.length} ${name}`, style: { color: "text", outline: "muted" }, positions };
}
