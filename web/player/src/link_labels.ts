/**
 * Finds places for the labels of links and for the pills that show the content of messages, and draws them.
 * The Python counterpart is `emulators/views/visualization/network/link_labels.py`.
 */

import type { Link, Pill, PillVariant } from "./board";
import { range } from "./collections";
import { approximateCurve, type Curve, getPointOnCurve, isBent } from "./curves";
import type { Shape } from "./drawing";
import {
  type Box, createBoxAround, crosses, findNearestPoint, growBox, interpolate, measureDistance, moveInto, type Point,
  type Segment, type Size,
} from "./geometry";
import type { Sheet } from "./sheet";

/** Among freely placed devices, wider pills are a last resort. */
const MAX_PILL_WIDTH = 16.5;
const SECOND_LINE_HEIGHT = 1.2;
/** The space below the annotations in a pill. */
const PILL_BOTTOM_PADDING = 0.25;

/** The distance between a box and its curve, or `on` for a box that lies on the curve. */
type Gap = number | "on";

const LINK_LABEL_GAPS: Gap[] = [0.2, 0.8, "on"];
const CURRENT_PILL_GAPS: Gap[] = ["on", 0.3, 0.9];
const IN_TRANSIT_PILL_GAPS: Gap[] = [1.2];

/** The vertical offsets that are tried for a pill with a leader line, the smallest first. */
const FAR_SHIFTS = range(0, 60).flatMap((step) => [-0.7 * step, 0.7 * step]);
const NEAR_SHIFTS = FAR_SHIFTS.slice(0, 18);

/** A message that has been drawn, and needs a pill. */
export interface DrawnMessage {
  row: number;
  pill: Pill;
  color: string;
  curve: Curve;
  /** The share of the curve near which the pill should stand. */
  share: number;
}

/** Where a pill may stand that is joined to its message by a leader line. */
interface LeaderSearch {
  shifts: number[];
  avoidedLines: Segment[];
}

export class LinkLabeler {
  /** The discs and cards, which leader lines must not cross. */
  private readonly obstacles: Box[];
  private readonly writtenLabels = new Set<string>();

  constructor(private readonly sheet: Sheet, private readonly isTable: boolean) {
    this.obstacles = sheet.occupiedBoxes.map((box) => growBox(box, -0.3));
  }

  /** Write the label of a link along its curve, unless there is no space or the same text has been written already. */
  labelLink({ label, reach }: Link, curve: Curve, avoidedLines: Segment[]): void {
    if (!label) return;
    const text = label.shapes.map((shape) => shape.text).join("");
    if (this.writtenLabels.has(text)) return;
    // These are the fractions of the curve to try. If the arrowhead is partway along, the label starts beside it.
    const shares = reach < 1 ? [reach, 0.78, 0.4] : [0.5, 0.35, 0.65];
    const box = this.findBoxAlongCurve(curve, shares, LINK_LABEL_GAPS, [label.width, label.height], avoidedLines);
    if (!box) return;
    this.writtenLabels.add(text);
    this.sheet.stackTiles([label], box);
  }

  /** Put a pill beside a message in transit, whose symbol is at `position`, if there is space for it. */
  labelMessageInTransit(message: DrawnMessage, position: Point, avoidedLines: Segment[]): void {
    const { pill, curve, share, color } = message;
    for (const variant of pill.sayings) {
      if (variant.width > MAX_PILL_WIDTH) continue;
      const box = this.findBoxAlongCurve(curve, [share], IN_TRANSIT_PILL_GAPS, measurePill(variant), avoidedLines);
      if (box) {
        this.drawLeader(position, box, color);
        this.putPill(message, drawPill(variant, color, { isCurrent: false }), box);
        return;
      }
    }
  }

  /** Put the pill of a message of the current step: near its curve, else farther away, else in a corner. */
  labelCurrentMessage(message: DrawnMessage, avoidedLines: Segment[]): void {
    const variants = message.pill.sayings.filter(({ width }) => this.isTable || width <= MAX_PILL_WIDTH);
    // A complete text that is far away is better than a shortened one nearby.
    const completeVariants = variants.filter(({ text }) => !text.endsWith("…"));
    const otherVariants = variants.filter((variant) => !completeVariants.includes(variant));
    if (this.placeCurrentPill(message, completeVariants, avoidedLines)) return;
    if (this.placeCurrentPill(message, otherVariants, avoidedLines)) return;
    this.placePillInCorner(message);
  }

  /**
   * Draw the pill (the rounded label) of a current message, using the first of its `variants` that finds a free place.
   * Each round searches farther from the message, and the last round allows covering lines. Return false if no variant
   * fits.
   */
  private placeCurrentPill(message: DrawnMessage, variants: PillVariant[], avoidedLines: Segment[]): boolean {
    const { curve, share } = message;
    const shares = this.isTable ? [] : [share, share - 0.15, share + 0.15];
    const preferredShifts = this.isTable ? [NEAR_SHIFTS, FAR_SHIFTS] : [NEAR_SHIFTS];
    const searches: LeaderSearch[] = preferredShifts.map((shifts) => ({ shifts, avoidedLines }));
    searches.push({ shifts: FAR_SHIFTS, avoidedLines: [] });
    for (const search of searches) {
      for (const variant of variants) {
        const size = measurePill(variant);
        const box =
          this.findBoxAlongCurve(curve, shares, CURRENT_PILL_GAPS, size, search.avoidedLines) ??
          this.connectToDistantBox(message, size, search);
        if (box) {
          this.putCurrentPill(message, variant, box);
          return true;
        }
      }
    }
    return false;
  }

  /** Put the longest variant of a pill that fits into the lower right corner of the picture, if any does. */
  private placePillInCorner(message: DrawnMessage): void {
    const { bounds } = this.sheet;
    const [left, top, maxWidth, maxHeight] = bounds;
    for (const variant of message.pill.sayings) {
      const [width, height] = measurePill(variant);
      const box = moveInto([left + maxWidth, top + maxHeight, width, height], bounds);
      if (width > maxWidth || this.sheet.isOccupied(box)) continue;
      this.drawLeader(getPointOnCurve(message.curve, message.share), box, message.color);
      this.putCurrentPill(message, variant, box);
      return;
    }
  }

  /**
   * Return a free box of a given size next to a curve, or null if there is none. `shares` are the fractions of the
   * curve's length to try, and `gaps` the distances from the curve. The gap "on" puts the box on the curve itself.
   */
  private findBoxAlongCurve(
    curve: Curve,
    shares: number[],
    gaps: Gap[],
    size: Size,
    avoidedLines: Segment[],
  ): Box | null {
    const linesOfOtherCurves = excludeOwnSegments(avoidedLines, curve);
    for (const gap of gaps) {
      for (const center of shares.flatMap((share) => listCentersAlongCurve(curve, share, gap, size))) {
        const box = moveInto(createBoxAround(center, ...size), this.sheet.frame);
        if (this.sheet.isFree(box, gap === "on" ? linesOfOtherCurves : avoidedLines)) return box;
      }
    }
    return null;
  }

  /** Find a free box that a leader line can reach from a message, and draw that line. Return null if there is none. */
  private connectToDistantBox({ curve, share, color }: DrawnMessage, size: Size, search: LeaderSearch): Box | null {
    // A card may block the line from the first point, so a second one starts farther back.
    const shares = this.isTable ? [share] : [share, share / 2];
    for (const anchor of shares.map((anchorShare) => getPointOnCurve(curve, anchorShare))) {
      for (const box of this.listBoxesAround(anchor, size, search.shifts)) {
        if (this.sheet.isFree(box, search.avoidedLines) && this.isUnobstructed(createLeader(anchor, box))) {
          this.drawLeader(anchor, box, color);
          return box;
        }
      }
    }
    return null;
  }

  /** Yield boxes that are shifted vertically from a point, and to its sides where there is space for that. */
  private *listBoxesAround([x, y]: Point, [width, height]: Size, verticalShifts: number[]): Generator<Box> {
    const aside = width / 2 + 1;
    const horizontalShifts = this.isTable ? [-aside, 0] : [0, aside, -aside];
    for (const dy of verticalShifts) {
      for (const dx of horizontalShifts) {
        yield moveInto(createBoxAround([x + dx, y + dy], width, height), this.sheet.frame);
      }
    }
  }

  private isUnobstructed(line: Segment): boolean {
    return !this.obstacles.some((box) => crosses(line, box));
  }

  /** Draw a thin line from a point to a box, unless it would cross a disc or a card. */
  private drawLeader(anchor: Point, box: Box, color: string): void {
    const line = createLeader(anchor, box);
    if (!this.isUnobstructed(line)) return;
    this.sheet.addToBackground({ kind: "line", at: line.flat(), ink: color, width: 0.07 });
  }

  /** Put the pill of a current message. It slides in from the direction of its sender. */
  private putCurrentPill(message: DrawnMessage, variant: PillVariant, box: Box): void {
    const [left, top, width, height] = box;
    const [senderX, senderY] = message.curve.start;
    const cornerAtSender: Point = [senderX - width / 2, senderY - height / 2];
    const slideStart = interpolate([left, top], cornerAtSender, 0.7);
    this.putPill(message, drawPill(variant, message.color, { isCurrent: true }), box, slideStart);
  }

  private putPill({ row }: DrawnMessage, shapes: Shape[], box: Box, slideStart?: Point): void {
    const [left, top] = box;
    this.sheet.foreground.push({ shapes, at: [left, top], box, row, start: slideStart });
    this.sheet.occupiedBoxes.push(growBox(box, 0.2));
  }
}

/** Return the segments that are not part of a curve's approximation. */
function excludeOwnSegments(segments: Segment[], curve: Curve): Segment[] {
  const ownCoordinates = new Set(approximateCurve(curve).map((segment) => segment.join()));
  return segments.filter((segment) => !ownCoordinates.has(segment.join()));
}

/**
 * Return the possible centers of a box at a fraction (`share`) of a curve's length. With a numeric gap, there is a
 * center on each side of the curve, the outer side first. With the gap "on", the center lies on the curve, provided
 * that the curve is straight and long enough to remain visible.
 */
function listCentersAlongCurve(curve: Curve, share: number, gap: Gap, [width, height]: Size): Point[] {
  const [x, y] = getPointOnCurve(curve, share);
  // The point at distance 1 to the side gives the curve's unit normal.
  const [sideX, sideY] = getPointOnCurve(curve, share, 1);
  const normalX = Math.abs(sideX - x);
  const normalY = Math.abs(sideY - y);
  if (gap === "on") {
    const coveredLength = normalY * width + normalX * height;
    const maxCoveredLength = 1.8 * share * measureDistance(curve.start, curve.end) - 3.5;
    return isBent(curve) || coveredLength > maxCoveredLength ? [] : [[x, y]];
  }
  const halfThickness = (normalX * width + normalY * height) / 2;
  const offset = findOuterSide(curve) * (halfThickness + gap);
  return [getPointOnCurve(curve, share, offset), getPointOnCurve(curve, share, -offset)];
}

/** Return -1 if a curve bulges to the left of its direction of travel, and otherwise 1. */
function findOuterSide(curve: Curve): number {
  const chordMiddle = interpolate(curve.start, curve.end, 0.5);
  const rightDistance = measureDistance(getPointOnCurve(curve, 0.5, 1), chordMiddle);
  const leftDistance = measureDistance(getPointOnCurve(curve, 0.5, -1), chordMiddle);
  return rightDistance < leftDistance - 0.1 ? -1 : 1;
}

/** Return a line from a point to a box. It ends a little inside the box, so that it also meets a rounded corner. */
function createLeader(anchor: Point, box: Box): Segment {
  return [anchor, findNearestPoint(growBox(box, -0.4), anchor)];
}

function measurePill({ text, second, width, marks }: PillVariant): Size {
  const firstLineHeight = text ? 1.55 : 0.25;
  const annotationsHeight = marks.shapes.length > 0 ? marks.height + PILL_BOTTOM_PADDING : 0.05;
  const secondLineHeight = second ? SECOND_LINE_HEIGHT : 0;
  return [Math.max(width, marks.width) + 0.7, firstLineHeight + annotationsHeight + secondLineHeight];
}

/**
 * Draw the rounded label of a message, with its upper left corner at the origin. The label of a current message is
 * bold, and is filled with the message's color unless it contains annotations.
 */
function drawPill(variant: PillVariant, color: string, { isCurrent }: { isCurrent: boolean }): Shape[] {
  const { text, second, marks } = variant;
  const [width, height] = measurePill(variant);
  const isFilled = isCurrent && marks.shapes.length === 0;
  const fill = isFilled ? color : "surface";
  const outline: Shape = { kind: "box", at: [0, 0, width, height, 0.4], ink: color, fill };
  const lines = second ? [text, second] : [text];
  const texts = lines.map((line, index): Shape => ({
    kind: "text",
    at: [width / 2, 0.8 + index * SECOND_LINE_HEIGHT],
    ink: isFilled ? "on_color" : "text",
    text: line,
    bold: isCurrent,
    anchor: "middle",
  }));
  const annotationsCorner: Point = [(width - marks.width) / 2, height - marks.height - PILL_BOTTOM_PADDING];
  const annotations = marks.shapes.map((shape) => translateShape(shape, annotationsCorner));
  return [outline, ...texts, ...annotations];
}

function translateShape(shape: Shape, [dx, dy]: Point): Shape {
  // After its first point, a box or a disc has only sizes. All numbers of other shapes are coordinates.
  const coordinateCount = shape.kind === "box" || shape.kind === "disc" ? 2 : shape.at.length;
  const at = shape.at.map((number, index) => {
    if (index >= coordinateCount) return number;
    return index % 2 === 0 ? number + dx : number + dy;
  });
  return { ...shape, at };
}
