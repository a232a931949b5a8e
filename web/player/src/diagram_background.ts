/**
 * Draws the background of the space-time diagram: the headings, the lanes with their names, partitions and the banner.
 * The Python counterpart is `emulators/views/visualization/diagram/background.py`.
 */

import { clamp, pairwise } from "./collections";
import type { Span } from "./description";
import type { ScrollingAxis } from "./diagram_axis";
import { type Grid, HEADING_HEIGHT, SHARED_LANE } from "./diagram_grid";
import { LINE_HEIGHT } from "./diagram_labels";
import type { VisibleEvents } from "./diagram_visible";
import { getDeviceColor, type Shape } from "./drawing";
import { createSquareAround, type Point, type Segment } from "./geometry";
import { measureText } from "./text_layout";

const HEADING_Y = HEADING_HEIGHT / 2;
const HEADING_GAP = 0.5;
/** Columns that are narrower than this do not all get a heading. */
const MIN_HEADING_SPACING = 2;
const CLOCK_MARGIN = 0.5;
const HALO_RADIUS = 1.2;
const ELLIPSIS_WIDTH = 1.05;
const LANE_WIDTH = 0.12;
const SHARED_LANE_WIDTH = 0.45;
/** The minimum width over which a dense diagram counts events. */
const MIN_BUCKET_WIDTH = 0.25;

interface Heading {
  text: string;
  column: number;
  centerX: number;
  halfWidth: number;
  isCurrent: boolean;
}

/** The number of events on each lane around an x coordinate. */
interface DensitySample {
  x: number;
  countsByLane: number[];
}

/**
 * Draw the band behind the current round, or else a halo around the current event. A band says that its events happen
 * at the same time, which is true only of a round. In a fitted diagram, it is only as wide as the decisive event.
 */
export function drawHighlight(visible: VisibleEvents, eventPoints: Map<number, Point>): Shape[] {
  const { grid, eventIndex, currentRow, rows } = visible;
  if (!grid.axis.showsRow(currentRow)) return [];
  const currentColumn = eventIndex.getColumn(currentRow);
  if (findRound(visible, currentColumn) !== eventIndex.story.times[currentRow]) {
    const point = eventPoints.get(currentRow);
    return point ? [{ kind: "box", at: [...createSquareAround(point, HALO_RADIUS), HALO_RADIUS], fill: "lit" }] : [];
  }
  const isOnLaneInCurrentColumn = (row: number) => {
    const { device, kind } = eventIndex.getEvent(row);
    return device !== null && kind !== "lose" && eventIndex.getColumn(row) === currentColumn;
  };
  const neighborRows = grid.isFitted ? [] : rows.filter(isOnLaneInCurrentColumn);
  const xs = [currentRow, ...neighborRows].map((row) => grid.getEventX(row));
  const margin = clamp(0.2 * grid.axis.columnWidth, 0.2, 1.8);
  const left = Math.max(grid.left, Math.min(...xs) - margin);
  const right = Math.min(grid.width, Math.max(...xs) + margin);
  return [{ kind: "box", at: [left, HEADING_HEIGHT, right - left, grid.bottom - HEADING_HEIGHT, 0.45], fill: "lit" }];
}

// Headings

/**
 * Write the round above each column, as far as there is space, and the clock of an asynchronous run. Its columns show
 * only an order, so no time would be true of all their events.
 */
export function drawHeadings(visible: VisibleEvents): Shape[] {
  const { grid } = visible;
  const { lines: bannerLines, box: [, bannerTop] } = grid.banner;
  const isCoveredByBanner = bannerLines.length > 0 && bannerTop < HEADING_HEIGHT;
  if (isCoveredByBanner) return [];
  const shapes: Shape[] = [];
  let right = grid.width;
  const clock = formatClock(visible);
  if (clock) {
    const x = grid.width - CLOCK_MARGIN;
    right = x - measureText(clock, { bold: true }) - HEADING_GAP;
    shapes.push({ kind: "text", at: [x, HEADING_Y], ink: "text", text: clock, bold: true, anchor: "end" });
  }
  const headings = selectHeadings(visible, right);
  for (const { text, centerX, isCurrent } of headings) {
    const ink = isCurrent ? "text" : "muted";
    shapes.push({ kind: "text", at: [centerX, HEADING_Y], ink, text, bold: isCurrent, anchor: "middle" });
  }
  return [...shapes, ...drawSkippedRounds(headings)];
}

/** Return the time of the step's last event, or null if the run goes in rounds. */
function formatClock({ step, eventIndex, grid }: VisibleEvents): string | null {
  const time = eventIndex.story.times[step.rows - 1];
  if (!time || time.startsWith("round")) return null;
  // While later events are out of view, the clock must not seem to head the column below it.
  const isBehind = (grid.axis.visibleColumns.at(-1) ?? 0) < eventIndex.getColumn(step.rows - 1);
  return `${step.is_end ? "end" : "now"}: ${time}${isBehind ? " →" : ""}`;
}

/** Return a text such as `round 7` for a column, or undefined if it is not that of a round. */
function findRound({ eventIndex, grid }: VisibleEvents, column: number): string | undefined {
  // Only events of the network, such as a partition, can precede a round in its column. A swap of the network before
  // the first step takes the first round back.
  let text: string | undefined;
  for (const row of eventIndex.rowsByColumn[column]!) {
    const { kind, device } = eventIndex.getEvent(row);
    if (row >= grid.axis.rowCount || device !== null) break;
    if (kind === "round") text = eventIndex.story.times[row];
    else if (kind === "swap" && column === 0) text = undefined;
  }
  return text;
}

/**
 * Return the column headings to draw up to the x `right`. A heading is dropped if it overlaps an earlier choice. The
 * heading of the current column is chosen first, so it takes precedence.
 */
function selectHeadings(visible: VisibleEvents, right: number): Heading[] {
  const { grid, eventIndex, currentRow } = visible;
  const stride = grid.isFitted ? 1 : Math.ceil(MIN_HEADING_SPACING / grid.axis.columnWidth);
  const columns = grid.axis.visibleColumns.filter((_, index) => index % stride === 0);
  const currentColumn = grid.axis.showsRow(currentRow) ? eventIndex.getColumn(currentRow) : null;
  if (currentColumn !== null) columns.unshift(currentColumn);

  const headings: Heading[] = [];
  for (const column of columns) {
    const text = findRound(visible, column);
    if (!text) continue;
    const isCurrent = column === currentColumn && text === eventIndex.story.times[currentRow];
    const halfWidth = measureText(text, { bold: isCurrent }) / 2;
    const columnX = getColumnX(grid, column);
    const isScrolledAway = columnX < grid.left && column !== currentColumn;
    if (isScrolledAway || columnX > right || 2 * halfWidth > right) continue;
    const centerX = clamp(columnX, halfWidth + 0.1, right - halfWidth - 0.1);
    const isClearOf = (other: Heading) => Math.abs(other.centerX - centerX) > other.halfWidth + halfWidth + HEADING_GAP;
    if (headings.every(isClearOf)) headings.push({ text, column, centerX, halfWidth, isCurrent });
  }
  return headings;
}

/** Return the x at which a column starts. In a fitted diagram, that is the x of its leftmost visible event. */
function getColumnX(grid: Grid, column: number): number {
  if (!grid.isFitted) return grid.axis.positionToX(column);
  const rows = grid.eventIndex.rowsByColumn[column]!.filter((row) => grid.axis.showsRow(row));
  return Math.min(...rows.map((row) => grid.getEventX(row)));
}

/** Draw an ellipsis between two headings if rounds without a column lie between them. */
function drawSkippedRounds(headings: Heading[]): Shape[] {
  const parseRound = ({ text }: Heading) => Number(text.slice("round ".length));
  const rounds = [...headings].sort((a, b) => a.centerX - b.centerX);
  const shapes: Shape[] = [];
  for (const [earlier, later] of pairwise(rounds)) {
    const skipsRounds = parseRound(later) - parseRound(earlier) > later.column - earlier.column;
    const gapLeft = earlier.centerX + earlier.halfWidth;
    const gapRight = later.centerX - later.halfWidth;
    if (skipsRounds && gapRight - gapLeft > ELLIPSIS_WIDTH) {
      const x = (gapLeft + gapRight) / 2;
      shapes.push({ kind: "text", at: [x, HEADING_Y], ink: "muted", text: "…", anchor: "middle" });
    }
  }
  return shapes;
}

// Lanes

/** Draw a device's lane with its critical sections and pauses. It is dotted while the device has crashed or ended. */
export function drawLane({ grid, spans, options }: VisibleEvents, device: number): Shape[] {
  const y = grid.getLaneY(device);
  const isSelected = device === options.selectedDevice && device !== SHARED_LANE;
  const ink = isSelected ? getDeviceColor(device) : "lane";
  const drawLine = (left: number, right: number): Shape => (
    { kind: "line", at: [left, y, right, y], ink, width: device === SHARED_LANE ? SHARED_LANE_WIDTH : LANE_WIDTH }
  );
  const shapes: Shape[] = [];
  let drawnUpTo = grid.left;
  for (const span of spans) {
    if (span.device !== device) continue;
    const [left, right] = grid.getExtent(span);
    if (span.kind === "inside") {
      shapes.push({ ...drawBand(left, right, y, Math.min(0.9, grid.laneSpacing / 2)), fill: "inside", opacity: 0.45 });
    } else if (span.kind === "paused") {
      shapes.push({ ...drawBand(left, right, y, Math.min(1.6, 0.75 * grid.laneSpacing)), fill: "muted", opacity: 0.2 });
    } else if (span.kind === "crashed" || span.kind === "ended") {
      shapes.push(drawLine(drawnUpTo, Math.max(drawnUpTo, left)));
      shapes.push({ ...drawLine(left, right), ink: span.kind === "crashed" ? "bad" : ink, dash: "dotted" });
      drawnUpTo = Math.max(drawnUpTo, right);
    }
  }
  if (drawnUpTo < grid.width) shapes.push(drawLine(drawnUpTo, grid.width));
  return shapes;
}

function drawBand(left: number, right: number, laneY: number, height: number): Shape {
  return { kind: "box", at: [left, laneY - height / 2, Math.max(0.1, right - left), height, 0.35] };
}

/** Write the names of the lanes, and frame that of the selected device. Names that would overlap are skipped. */
export function drawLaneNames(grid: Grid, selectedDevice: number): Shape[] {
  const stride = Math.ceil(LINE_HEIGHT / grid.laneSpacing);
  const shapes: Shape[] = [];
  for (let index = 0; index < grid.laneNames.length; index += stride) {
    const device = grid.lanes[index]!;
    const y = grid.getLaneY(device);
    const isShared = device === SHARED_LANE;
    if (device === selectedDevice && !isShared) {
      shapes.push({ kind: "box", at: [0.2, y - 0.75, grid.left - 0.6, 1.5, 0.3], ink: "text" });
    }
    shapes.push({
      kind: "text",
      at: [grid.left - 0.7, y],
      ink: isShared ? "muted" : "text",
      text: grid.laneNames[index],
      bold: !isShared,
      anchor: "end",
      size: grid.nameSize,
    });
  }
  return shapes;
}

/** Return the lines of a partition: a horizontal one between its groups, and a vertical one where each link is cut. */
export function listPartitionLines(grid: Grid, span: Span): Segment[] {
  const [left, right] = grid.getExtent(span);
  const lines = grid.findPartitionBorders(span.partition).map((y): Segment => [[left, y], [right, y]]);
  const startsInView = left > grid.left;
  for (const [device, otherDevice] of span.partition.cuts) {
    if (startsInView && grid.hasLane(device) && grid.hasLane(otherDevice)) {
      lines.push([[left, grid.getLaneY(device)], [left, grid.getLaneY(otherDevice)]]);
    }
  }
  return lines;
}

// Dense diagrams

/** Draw a band along each lane whose thickness shows how many events happen there. */
export function drawDensities(grid: Grid, axis: ScrollingAxis): Shape[] {
  const samples = sampleDensities(grid, axis);
  const maxCount = Math.max(1, ...samples.flatMap((sample) => sample.countsByLane));
  const maxHalfHeight = Math.min(1.2, 0.36 * grid.laneSpacing);
  return grid.lanes.map((device, laneIndex) => {
    const y = grid.getLaneY(device);
    const getHalfHeight = (sample: DensitySample) => maxHalfHeight * sample.countsByLane[laneIndex]! / maxCount;
    const upperEdge = samples.map((sample) => [sample.x, y - getHalfHeight(sample)]);
    const lowerEdge = samples.map((sample) => [sample.x, y + getHalfHeight(sample)]);
    const outline = [...upperEdge, ...lowerEdge.reverse()];
    return { kind: "polygon", at: outline.flat(), fill: getDeviceColor(device), opacity: 0.4 };
  });
}

/** Divide the columns in view into buckets, and count the events on each lane in each bucket. */
function sampleDensities(grid: Grid, axis: ScrollingAxis): DensitySample[] {
  const { firstRows } = grid.eventIndex;
  const bucketSize = Math.ceil(MIN_BUCKET_WIDTH / axis.columnWidth);
  // Buckets start at multiples of their size, so they stay the same while the diagram scrolls.
  const firstColumn = Math.floor(axis.visibleColumns[0]! / bucketSize) * bucketSize;
  const endColumn = axis.visibleColumns.at(-1)! + 1;
  const samples: DensitySample[] = [];
  for (let start = firstColumn; start < endColumn; start += bucketSize) {
    const end = Math.min(endColumn, start + bucketSize);
    // Counting a range of rows is fast, and is off only by the few events that have joined an older column.
    const endRow = end < axis.columnCount ? firstRows[end]! : axis.rowCount;
    const countsByLane = countEventsByLane(grid, firstRows[start]!, endRow);
    // A bucket of a single column is wide enough to be drawn as a plateau.
    const positions = bucketSize === 1 ? [start, end - 0.4] : [(start + end) / 2];
    for (const position of positions) {
      samples.push({ x: clamp(axis.positionToX(position), grid.left, grid.width), countsByLane });
    }
  }
  return samples;
}

/** Count the events from `startRow` up to but not including `endRow` on each lane, from top to bottom. */
function countEventsByLane(grid: Grid, startRow: number, endRow: number): number[] {
  const counts = grid.lanes.map(() => 0);
  for (const { device } of grid.eventIndex.story.rows.slice(startRow, endRow)) {
    if (device === null) continue;
    const laneIndex = grid.lanes.indexOf(grid.hasLane(device) ? device : SHARED_LANE);
    if (laneIndex >= 0) counts[laneIndex]!++;
  }
  return counts;
}

// The banner

/** Draw the banner that folds or unfolds a failure, if there is one. */
export function drawBanner({ banner: { lines, box } }: Grid): Shape[] {
  if (lines.length === 0) return [];
  const [left, top] = box;
  const background: Shape = { kind: "box", at: [...box, 0.35], fill: "line", opacity: 0.55 };
  const texts = lines.map((text, index): Shape => {
    const y = top + 0.2 + LINE_HEIGHT * (index + 0.5);
    return { kind: "text", at: [left + 0.6, y], ink: "text", text };
  });
  return [background, ...texts];
}
