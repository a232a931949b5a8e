/**
 * Proposes positions for the labels of the space-time diagram. diagram_labels.ts picks the cheapest free one.
 * The Python counterpart is `emulators/visualization/diagram/label_places.py`.
 */

import { type Box, createBoxAround, type Point } from "./geometry";

/** A possible center of a label. The less desirable it is, the higher its cost. */
export interface LabelPosition {
  center: Point;
  cost: number;
}

/** Proposes positions for a label of a given size. */
export type PositionSource = (width: number, height: number) => Iterable<LabelPosition>;

/** The shares of an arrow's length at which a label may stand. */
const SHARES_ALONG_ARROW = [0.5, 0.35, 0.65, 0.2, 0.8];
const COST_PER_WIDER_GAP = 0.6;
const COST_OF_SIDEWAYS_SHIFT = 0.25;
const COST_PER_EM_OF_DISTANCE = 0.5;

/** Propose positions on both sides of an arrow, and on it if it is long enough to stay recognizable. */
export function proposeAlongArrow([tailX, tailY]: Point, [tipX, tipY]: Point, baseCost = 0): PositionSource {
  const dx = tipX - tailX;
  const dy = tipY - tailY;
  const drop = Math.abs(dy);
  const length = Math.hypot(dx, dy) || 1;
  const isSteep = drop > dx / 2;
  return function* (width, height) {
    // A label clears a steep arrow by moving sideways, and a flat one by moving up or down.
    const offsetX = isSteep ? width / 2 + 0.3 + height / 2 * dx / drop : 0;
    const offsetY = isSteep ? 0 : -(height / 2 + 0.2 + Math.min(width, dx) / 2 * drop / length);
    const canCoverArrow = drop > height + 3 || dx > width + 4;
    const sides = canCoverArrow ? [1, -1, 0] : [1, -1];
    for (const share of SHARES_ALONG_ARROW) {
      for (const side of sides) {
        const center: Point = [tailX + share * dx + side * offsetX, tailY + share * dy + side * offsetY];
        yield { center, cost: baseCost + Math.abs(share - 0.5) };
      }
    }
  };
}

/** Propose positions above and below a box, centered or shifted sideways. Earlier `gaps` to the box are preferred. */
export function proposeAroundBox([left, top, boxWidth, boxHeight]: Box, gaps: number[], baseCost = 0): PositionSource {
  return function* (width, height) {
    const maxShift = Math.max(0, width / 2 - 0.3);
    for (const [gapIndex, gap] of gaps.entries()) {
      for (const side of [0, 1, -1]) {
        const x = left + boxWidth / 2 + side * maxShift;
        const cost = baseCost + COST_PER_WIDER_GAP * gapIndex + COST_OF_SIDEWAYS_SHIFT * Math.abs(side);
        yield { center: [x, top - gap - height / 2], cost };
        yield { center: [x, top + boxHeight + gap + height / 2], cost };
      }
    }
  };
}

/** Propose positions above and below a point that keep at least `clearance` from it. */
export function proposeAroundPoint(point: Point, clearance: number, baseCost = 0): PositionSource {
  const gaps = [0.12, 0.75];
  return proposeAroundBox(createBoxAround(point, 0, 2 * clearance), gaps, baseCost);
}

/**
 * Propose positions at height `y` between `left` and `right`, if the label fits there.
 * An alignment of 0 puts it at the left end, and one of 1 at the right end.
 */
export function proposeBetween(left: number, right: number, y: number, alignments: number[]): PositionSource {
  return function* (width) {
    const slack = right - left - width;
    if (slack < 0) return;
    for (const alignment of alignments) yield { center: [left + width / 2 + alignment * slack, y], cost: 0 };
  };
}

/** Propose a wide grid of positions around a point, between the top and bottom of an area. This is the last resort. */
export function proposeGridAround([x, y]: Point, [, areaTop, , areaHeight]: Box, maxDy = Infinity): PositionSource {
  const maxColumn = 4;
  const maxRow = 12;
  const rowHeight = 0.7;
  return function* (width) {
    const columnWidth = width / 4 + 0.4;
    for (let column = -maxColumn; column <= maxColumn; column++) {
      for (let row = -maxRow; row <= maxRow; row++) {
        const dx = column * columnWidth;
        const dy = row * rowHeight;
        if (Math.abs(dy) > maxDy || y + dy < areaTop || y + dy > areaTop + areaHeight) continue;
        yield { center: [x + dx, y + dy], cost: COST_PER_EM_OF_DISTANCE * Math.hypot(dx, dy) };
      }
    }
  };
}

/** Propose the positions of several sources, one after the other. */
export function combinePositions(...sources: PositionSource[]): PositionSource {
  return function* (width, height) {
    for (const source of sources) yield* source(width, height);
  };
}
