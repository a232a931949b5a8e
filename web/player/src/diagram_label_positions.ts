/**
 * Proposes positions for the labels of the space-time diagram. diagram_labels.ts picks the one that hides the least.
 * The Python counterpart is `emulators/views/visualization/diagram/label_places.py`.
 */

import { getPointOnArrow, type PlacedArrow } from "./diagram_arrows";
import { type Box, createBoxAround, type Point } from "./geometry";

/** Proposes the possible centers for a label of a given size, the best first. */
export type PositionSource = (width: number, height: number) => Iterable<Point>;

/** The shares of an arrow's length at which a label may stand. */
const SHARES_ALONG_ARROW = [0.5, 0.35, 0.65, 0.2, 0.8];
/** How much of an arrow has to stay visible for a label to be centered on it. */
const MIN_UNCOVERED_LENGTH = 2.5;
/** How far a label that is not centered on an arrow still reaches across it. */
const OVERLAP = 0.15;
/** How far a label that is shifted to one side still reaches across the middle of its box. */
const SHIFTED_LABEL_OVERLAP = 0.3;
const GAP_TO_TAIL = 0.45;

/** Propose positions at which an arrow runs through the center, an edge or a corner of a label. */
export function proposeOnArrow(arrow: PlacedArrow): PositionSource {
  const { tail: [tailX, tailY], tip: [tipX, tipY] } = arrow;
  const dx = tipX - tailX;
  const dy = Math.abs(tipY - tailY);
  const points = SHARES_ALONG_ARROW.map((share) => getPointOnArrow(arrow, share));
  return function* (width, height) {
    if (dy > height + MIN_UNCOVERED_LENGTH || dx > width + MIN_UNCOVERED_LENGTH) yield* points;
    const shiftX = width / 2 - OVERLAP;
    const shiftY = height / 2 - OVERLAP;
    for (const [x, y] of points) {
      if (dy > dx / 2) {
        yield [x + shiftX, y];
        yield [x - shiftX, y];
      }
      yield [x, y - shiftY];
      yield [x, y + shiftY];
    }
    // The outermost of some close arrows only has room for a label's corner.
    const cornerShiftY = tipY > tailY ? shiftY : -shiftY;
    for (const [x, y] of points) {
      yield [x + shiftX, y - cornerShiftY];
      yield [x - shiftX, y + cornerShiftY];
    }
  };
}

/**
 * Propose positions at the common tail of some arrows, first on a side where none of them runs.
 * No position is nearer to another of the `tails` on that lane, to which it would seem to belong.
 */
export function proposeAtTail(arrows: PlacedArrow[], tails: Point[] = []): PositionSource {
  const [x, y] = arrows[0]!.tail;
  const tailsOnLane = tails.filter(([, tailY]) => tailY === y);
  const goesUp = arrows.some(({ tip: [, tipY] }) => tipY < y);
  const goesDown = arrows.some(({ tip: [, tipY] }) => tipY > y);
  const sidesY = goesUp && !goesDown ? [1, -1] : [-1, 1];
  const sidesX = goesUp && goesDown ? [-1, 0, 1] : [0, -1, 1];
  return function* (width, height) {
    const shift = Math.max(0, width / 2 - SHIFTED_LABEL_OVERLAP);
    for (const sideX of sidesX) {
      const centerX = x + sideX * shift;
      if (tailsOnLane.some(([otherX]) => Math.abs(centerX - otherX) < Math.abs(centerX - x))) continue;
      for (const sideY of sidesY) yield [centerX, y + sideY * (height / 2 + GAP_TO_TAIL)];
    }
  };
}

/** Propose positions above and below a box, centered or shifted sideways. Earlier `gaps` to the box are preferred. */
export function proposeAroundBox([left, top, boxWidth, boxHeight]: Box, gaps: number[]): PositionSource {
  return function* (width, height) {
    const shift = Math.max(0, width / 2 - SHIFTED_LABEL_OVERLAP);
    for (const gap of gaps) {
      for (const side of [0, 1, -1]) {
        const x = left + boxWidth / 2 + side * shift;
        yield [x, top - gap - height / 2];
        yield [x, top + boxHeight + gap + height / 2];
      }
    }
  };
}

/** Propose positions above and below a point that keep at least `clearance` from it. */
export function proposeAroundPoint(point: Point, clearance: number): PositionSource {
  const gaps = [0.12, 0.75];
  return proposeAroundBox(createBoxAround(point, 0, 2 * clearance), gaps);
}

/**
 * Propose positions at height `y` between `left` and `right`, if the label fits there.
 * An alignment of 0 puts it at the left end, and one of 1 at the right end.
 */
export function proposeBetween(left: number, right: number, y: number, alignments: number[]): PositionSource {
  return function* (width) {
    const slack = right - left - width;
    if (slack < 0) return;
    for (const alignment of alignments) yield [left + width / 2 + alignment * slack, y];
  };
}

/** Propose the positions of several sources, one after the other. */
export function combinePositions(...sources: PositionSource[]): PositionSource {
  return function* (width, height) {
    for (const source of sources) yield* source(width, height);
  };
}
