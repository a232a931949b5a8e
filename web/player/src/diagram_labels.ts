/**
 * Places the labels of the space-time diagram. Each label takes the position where it hides the least.
 *
 * A label stays at what it is about, or is left out. It never covers another label. Anything else that it covers has a
 * cost. The Python counterpart is `emulators/views/visualization/diagram/labels.py`.
 */

import { sum } from "./collections";
import type { PositionSource } from "./diagram_label_positions";
import type { Shape } from "./drawing";
import { type Box, createBoxAround, isInside, moveInto, type Segment } from "./geometry";
import { type FontStyle, listWrappings, measureLines, splitWords } from "./text_layout";

export const LINE_HEIGHT = 1.2;
const PADDING = 0.2;
const VERTICAL_PADDING = 0.05;
/** The minimum distance between a label and a marker or another label. */
const CLEARANCE = 0.06;

// What it costs to cover something. A label uses one of these as its `costLimit`.
/** A lane, the border of a partition, or the cut of a snapshot. */
export const LINE_COST = 1;
export const ARROW_COST = 4;
export const BOLD_ARROW_COST = 20;
/** An arrowhead, the marker of an event, or the bar of an operation. */
export const MARKER_COST = 1000;
export const ESSENTIAL = Infinity;

export interface LabelStyle extends FontStyle {
  color: string;
  /** The background color, by default that of the diagram. An empty string means no background. */
  fill?: string;
  outline?: string;
  isOneLine?: boolean;
}

export interface Label {
  text: string;
  style: LabelStyle;
  positions: PositionSource;
  /** The label is left out unless it has a position that costs less than this. By default, it covers no marker. */
  costLimit?: number;
  /** An occupied box that the label has to lie inside. */
  container?: Box;
}

/** A line that costs something to cover. It runs from left to right. */
interface Obstacle {
  line: Segment;
  cost: number;
  /** The message, if the line is an arrow. A label with that text covers it for free. */
  text?: string;
}

export class LabelPlacer {
  readonly shapes: Shape[] = [];
  private readonly labelBoxes: Box[] = [];
  private readonly occupiedBoxes: Box[] = [];
  private readonly obstacles: Obstacle[] = [];

  constructor(readonly area: Box) {}

  /** Keep further labels off the box of a marker. */
  occupyBox(box: Box): void {
    this.occupiedBoxes.push(box);
  }

  /** Make further labels pay for covering a line, which must run from left to right. */
  addObstacle(line: Segment, cost = LINE_COST, text?: string): void {
    this.obstacles.push({ line, cost, text });
  }

  /**
   * Draw a label at the first of its cheapest positions. Return false if it has no acceptable one.
   * Only an essential label is drawn if its text is too long to be shown in full.
   */
  placeLabel(label: Label): boolean {
    const { text, style } = label;
    const [, , areaWidth] = this.area;
    let best: { box: Box; lines: string[] } | undefined;
    let costLimit = label.costLimit ?? MARKER_COST;
    for (const lines of listWrappings(text, areaWidth - 2 * PADDING, style, style.isOneLine ?? false)) {
      const isComplete = splitWords(lines.join(" ")).join(" ") === splitWords(text).join(" ");
      if (!isComplete && label.costLimit !== ESSENTIAL) continue;
      for (const box of this.listBoxes(label, lines)) {
        if (costLimit === 0) break;
        const cost = this.computeCost(label, box);
        if (cost < costLimit) {
          best = { box, lines };
          costLimit = cost;
        }
      }
    }
    if (!best) return false;
    this.labelBoxes.push(best.box);
    this.drawLabel(best.box, best.lines, style);
    return true;
  }

  /** Return the proposed boxes for some lines of text, moved to lie within the area. */
  private listBoxes({ style, positions, container }: Label, lines: string[]): Box[] {
    const width = measureLines(lines, style) + 2 * PADDING;
    const height = LINE_HEIGHT * lines.length + 2 * VERTICAL_PADDING;
    const [, , , areaHeight] = this.area;
    if (height > areaHeight) return [];
    const centers = [...positions(width, height)];
    const boxes = centers.map((center) => moveInto(createBoxAround(center, width, height), this.area));
    return boxes.filter((box) => !container || isInside(box, container));
  }

  private computeCost({ text, container }: Label, box: Box): number {
    if (this.labelBoxes.some((other) => isTooClose(other, box))) return Infinity;
    const markers = this.occupiedBoxes.filter((other) => other !== container && isTooClose(other, box));
    const obstacles = this.obstacles.filter((obstacle) => obstacle.text !== text && touchesBox(obstacle, box));
    return MARKER_COST * markers.length + sum(obstacles.map((obstacle) => obstacle.cost));
  }

  private drawLabel(box: Box, lines: string[], style: LabelStyle): void {
    const { color, fill = "surface", outline, bold } = style;
    // A plain label needs its background only to hide the lines behind it.
    const isPlain = fill === "surface" && !outline;
    if (fill && (!isPlain || this.obstacles.some((obstacle) => touchesBox(obstacle, box)))) {
      this.shapes.push({ kind: "box", at: [...box, 0.3], ink: outline, fill, width: 0.07 });
    }
    const [left, top, width] = box;
    for (const [index, text] of lines.entries()) {
      const y = top + LINE_HEIGHT * (index + 0.5) + VERTICAL_PADDING;
      this.shapes.push({ kind: "text", at: [left + width / 2, y], ink: color, text, bold, anchor: "middle" });
    }
  }
}

function isTooClose([left, top, width, height]: Box, [otherLeft, otherTop, otherWidth, otherHeight]: Box): boolean {
  const isCloseHorizontally = left < otherLeft + otherWidth + CLEARANCE && left + width > otherLeft - CLEARANCE;
  return isCloseHorizontally && top < otherTop + otherHeight + CLEARANCE && top + height > otherTop - CLEARANCE;
}

/** Return whether a line that runs from left to right touches a box. */
function touchesBox({ line: [start, end] }: Obstacle, [left, top, width, height]: Box): boolean {
  const [startX, startY] = start;
  const [endX, endY] = end;
  const right = left + width;
  if (startX > right || endX < left) return false;
  // Clip the line to the horizontal extent of the box, and then compare the vertical extents.
  let entryY = startY;
  let exitY = endY;
  if (endX > startX) {
    const slope = (endY - startY) / (endX - startX);
    if (startX < left) entryY = startY + slope * (left - startX);
    if (endX > right) exitY = startY + slope * (right - startX);
  }
  return Math.min(entryY, exitY) <= top + height && Math.max(entryY, exitY) >= top;
}
