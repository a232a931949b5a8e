/**
 * Places the labels of the space-time diagram. Each label takes its cheapest free position, or is left out.
 *
 * A label never covers another label, an arrowhead or the marker of an event. It may cover lines at a cost, which is
 * about 1 for a recent arrow.
 * The Python counterparts are `labels.py` and `line_breaking.py` in `emulators/visualization/diagram`.
 */

import { minBy, sum } from "./collections";
import { type LabelPosition, type PositionSource, proposeGridAround } from "./diagram_label_positions";
import type { Shape } from "./drawing";
import {
  type Box, createBoxAround, findNearestPoint, isInside, measureDistance, moveInto, moveTowards, type Point,
} from "./geometry";
import { type FontStyle, measureText, splitWords, wrapText } from "./text_layout";

export const LINE_HEIGHT = 1.2;
export const MAX_LABEL_WIDTH = 20;
const NARROW_LABEL_WIDTH = 8;
/** Each em by which a label is wider than this adds to its cost. */
const COMFORTABLE_WIDTH = 11;
const PADDING = 0.2;
/** The minimum distance between a label and an occupied box. */
const CLEARANCE = 0.06;
/** A label that is farther than this from its anchor gets a leader line. */
const MAX_DISTANCE_WITHOUT_LEADER = 1.3;
/** A space after a comma or before a bracket, where a line break reads best, unless it is inside a vector. */
const PHRASE_BREAK = /(?<=[,;]) (?![-\d, ]+\])| (?=[([{])/g;
/** A break between phrases is worthwhile if neither line has more than this share of the text. */
const MAX_PHRASE_SHARE = 0.8;

/** Values for `Label.maxCost`: for a label that is merely nice to have, and for one that matters. */
export const LOW_COST_LIMIT = 3;
export const HIGH_COST_LIMIT = 6;
const COST_PER_EXTRA_EM = 0.12;
const COST_PER_EXTRA_LINE = 0.7;
const COST_PER_EM_MOVED = 0.3;
const MAX_COST_OF_FAINT_LINES = 3.2;
/** The cost of leaving out a whole text. Leaving out a part of it costs a share of this. */
const TRUNCATION_COST = 2;
/** The extra cost of truncating a text that could be written in full. */
const NEEDLESS_TRUNCATION_COST = 12;
/** Costs that differ by less than this count as equal, so that rounding never decides between two positions. */
const COST_TOLERANCE = 0.001;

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
  /** Positions that cost this much or more are rejected. */
  maxCost?: number;
  /** Positions at which covering lines costs more than this are rejected. */
  maxCoveringCost?: number;
  /** If given, the label goes anywhere rather than being left out, with a leader line to this point. */
  anchor?: Point;
  /** How far above or below its anchor the center of a distant label may be. */
  maxDy?: number;
  /** An occupied box that the label has to lie inside. */
  container?: Box;
}

/** A line that costs something to cover. It runs from left to right. */
interface Obstacle {
  start: Point;
  end: Point;
  cost: number;
}

/** One way to break a text into lines, with the size of its box. */
interface TextLayout {
  lines: string[];
  width: number;
  height: number;
  cost: number;
}

interface Placement {
  box: Box;
  lines: string[];
  cost: number;
  coversLines: boolean;
}

export class LabelPlacer {
  private readonly labelShapes: Shape[] = [];
  private readonly leaderLines: Shape[] = [];
  private readonly occupiedBoxes: Box[] = [];
  private readonly obstacles: Obstacle[] = [];

  constructor(readonly area: Box) {}

  /** The shapes of all labels so far. Leader lines come first, so that they lie behind the labels. */
  get shapes(): Shape[] {
    return [...this.leaderLines, ...this.labelShapes];
  }

  /** Keep all further labels out of a box. */
  occupyBox(box: Box): void {
    this.occupiedBoxes.push(box);
  }

  /** Make further labels pay for covering a line, which must run from left to right. */
  addObstacle(start: Point, end: Point, cost: number): void {
    this.obstacles.push({ start, end, cost });
  }

  /** Draw a label at its cheapest position. Return false if it has no acceptable one. */
  placeLabel(label: Label): boolean {
    const { anchor, style } = label;
    let placement = this.findCheapestPlacement(label);
    const nearbyCost = placement?.cost ?? Infinity;
    // If a label with an anchor has no position nearby, or fits there only when truncated, search a wider area.
    if (anchor && nearbyCost >= NEEDLESS_TRUNCATION_COST) {
      const positions = proposeGridAround(anchor, this.area, label.maxDy);
      const distantLabel = { ...label, positions, maxCost: nearbyCost, maxCoveringCost: Infinity };
      const distantPlacement = this.findCheapestPlacement(distantLabel);
      if (distantPlacement) {
        placement = distantPlacement;
        this.drawLeader(placement.box, anchor, style.outline ?? style.color);
      }
    }
    if (!placement) return false;
    this.occupyBox(placement.box);
    this.drawLabel(placement, style);
    return true;
  }

  private drawLabel({ box, lines, coversLines }: Placement, style: LabelStyle): void {
    const { color, fill = "surface", outline, bold } = style;
    // A plain label needs its background only to hide the lines behind it.
    const isPlain = fill === "surface" && !outline;
    if (fill && (coversLines || !isPlain)) {
      this.labelShapes.push({ kind: "box", at: [...box, 0.3], ink: outline, fill, opacity: isPlain ? 0.9 : 1 });
    }
    const [left, top, width] = box;
    for (const [index, text] of lines.entries()) {
      const y = top + LINE_HEIGHT * (index + 0.5) + 0.05;
      this.labelShapes.push({ kind: "text", at: [left + width / 2, y], ink: color, text, bold, anchor: "middle" });
    }
  }

  /** Draw a dotted line from a label's box to just short of its anchor, unless the two are close together. */
  private drawLeader(box: Box, anchor: Point, color: string): void {
    const start = findNearestPoint(box, anchor);
    if (measureDistance(anchor, start) <= MAX_DISTANCE_WITHOUT_LEADER) return;
    const end = moveTowards(anchor, start, 0.4);
    this.leaderLines.push({ kind: "line", at: [...start, ...end], ink: color, width: 0.08, dash: "dotted" });
  }

  /** Try each way to wrap a label at each of its positions. Return null if none is acceptable. */
  private findCheapestPlacement(label: Label): Placement | null {
    const { text, style, positions, maxCost = Infinity } = label;
    const [, , areaWidth, areaHeight] = this.area;
    const allLayouts = listTextLayouts(text, areaWidth - 2 * PADDING, style);
    const layouts = style.isOneLine ? allLayouts.slice(0, 1) : allLayouts;
    let cheapest: Placement | null = null;
    let costLimit = maxCost;
    for (const layout of layouts) {
      if (layout.height > areaHeight) continue;
      for (const position of positions(layout.width, layout.height)) {
        const placement = this.tryPosition(label, layout, position, costLimit - COST_TOLERANCE);
        if (placement) {
          cheapest = placement;
          costLimit = placement.cost;
        }
      }
    }
    return cheapest;
  }

  /** Return the placement of a label at a position, or null if that is blocked or does not cost less than the limit. */
  private tryPosition(label: Label, layout: TextLayout, position: LabelPosition, costLimit: number): Placement | null {
    const { container, maxCoveringCost = Infinity } = label;
    const proposedBox = createBoxAround(position.center, layout.width, layout.height);
    const box = moveInto(proposedBox, this.area);
    const baseCost = layout.cost + position.cost + COST_PER_EM_MOVED * measureShift(proposedBox, box);
    // This is the hot path of a frame, so the cheap checks come first.
    if (baseCost >= costLimit) return null;
    if (container && !isInside(box, container)) return null;
    if (this.occupiedBoxes.some((other) => other !== container && isTooClose(other, box))) return null;

    const coveredLines = this.obstacles.filter((obstacle) => touchesBox(obstacle, box));
    const coveringCost = computeCoveringCost(coveredLines);
    const cost = baseCost + coveringCost;
    if (cost >= costLimit || coveringCost > maxCoveringCost + COST_TOLERANCE) return null;
    return { box, lines: layout.lines, cost, coversLines: coveredLines.length > 0 };
  }
}

/** Return how far a box was moved, as the sum of the horizontal and the vertical distance. */
function measureShift([oldLeft, oldTop]: Box, [newLeft, newTop]: Box): number {
  return Math.abs(newLeft - oldLeft) + Math.abs(newTop - oldTop);
}

/** Return the cost of covering some lines. Faint lines have a cap, because a few more of a mesh do not matter. */
function computeCoveringCost(lines: Obstacle[]): number {
  const costs = lines.map((line) => line.cost);
  const faintCost = sum(costs.filter((cost) => cost < 1));
  const strongCost = sum(costs.filter((cost) => cost >= 1));
  return Math.min(faintCost, MAX_COST_OF_FAINT_LINES) + strongCost;
}

function isTooClose([left, top, width, height]: Box, [otherLeft, otherTop, otherWidth, otherHeight]: Box): boolean {
  const isCloseHorizontally = left < otherLeft + otherWidth + CLEARANCE && left + width > otherLeft - CLEARANCE;
  return isCloseHorizontally && top < otherTop + otherHeight + CLEARANCE && top + height > otherTop - CLEARANCE;
}

/** Return whether a line that runs from left to right touches a box. */
function touchesBox({ start, end }: Obstacle, [left, top, width, height]: Box): boolean {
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

/** Return the ways to lay out a text within a width, each with its cost. */
function listTextLayouts(rawText: string, maxWidth: number, font: FontStyle): TextLayout[] {
  const text = splitWords(rawText).join(" ");
  const wrappings = listWrappings(text, Math.min(MAX_LABEL_WIDTH, maxWidth), font);
  const canBeComplete = wrappings.some((lines) => lines.join(" ") === text);
  const layouts: TextLayout[] = [];
  for (const lines of wrappings) {
    const width = measureWidestLine(lines, font);
    if (lines.length === 0 || width > maxWidth) continue;
    let cost = COST_PER_EXTRA_LINE * (lines.length - 1) + COST_PER_EXTRA_EM * Math.max(0, width - COMFORTABLE_WIDTH);
    const visibleText = lines.join(" ");
    if (visibleText !== text) {
      const visibleShare = [...visibleText].length / [...text].length;
      cost += TRUNCATION_COST * Math.max(0, 1 - visibleShare);
      if (canBeComplete) cost += NEEDLESS_TRUNCATION_COST;
    }
    layouts.push({ lines, width: width + 2 * PADDING, height: LINE_HEIGHT * lines.length + 0.1, cost });
  }
  return layouts;
}

/** Return a text wrapped in four ways: in one wide line, in two lines, in three lines, and in one narrow line. */
function listWrappings(text: string, maxWidth: number, font: FontStyle): string[][] {
  const fullWidth = measureText(text, font);
  const formats = [
    { width: MAX_LABEL_WIDTH, maxLines: 1 },
    { width: fullWidth / 2 + 2, maxLines: 2 },
    { width: fullWidth / 3 + 2.5, maxLines: 3 },
    { width: NARROW_LABEL_WIDTH, maxLines: 1 },
  ];
  const phrases = splitIntoTwoPhrases(text, Math.min(maxWidth, MAX_PHRASE_SHARE * fullWidth), font);
  // Where a wrapping has two lines, a break between phrases reads better than one at an arbitrary space.
  return formats.map(({ width, maxLines }) => {
    const lines = wrapText(text, Math.min(width, maxWidth), maxLines, font);
    return phrases && lines.length === 2 ? phrases : lines;
  });
}

/** Split a text into two lines at the phrase break that balances them best. Return undefined if they do not fit. */
function splitIntoTwoPhrases(text: string, maxWidth: number, font: FontStyle): string[] | undefined {
  const splits = Array.from(text.matchAll(PHRASE_BREAK), ({ index }) => [text.slice(0, index), text.slice(index + 1)]);
  const fittingSplits = splits.filter((lines) => measureWidestLine(lines, font) <= maxWidth);
  return minBy(fittingSplits, (lines) => measureWidestLine(lines, font));
}

function measureWidestLine(lines: string[], font: FontStyle): number {
  return Math.max(...lines.map((line) => measureText(line, font)));
}
