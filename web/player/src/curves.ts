/** The quadratic Bézier curves along which links and messages run in the network picture. */

import { pairwise } from "./collections";
import { interpolate, measureDistance, moveTowards, type Point, type Segment } from "./geometry";

/** The angle between the axis of an arrowhead and each of its sides, in radians. */
const HEAD_ANGLE = 0.42;

export interface Curve {
  start: Point;
  control: Point;
  end: Point;
}

/**
 * Return the point at a share of the way along a curve, moved `offset` to the right of the direction of travel.
 * A share above 1 extrapolates.
 */
export function getPointOnCurve({ start, control, end }: Curve, share: number, offset = 0): Point {
  // In De Casteljau's construction, the point lies on the tangent between these two.
  const tangentStart = interpolate(start, control, share);
  const tangentEnd = interpolate(control, end, share);
  const [x, y] = interpolate(tangentStart, tangentEnd, share);
  const [startX, startY] = tangentStart;
  const [endX, endY] = tangentEnd;
  const scale = offset / (measureDistance(tangentStart, tangentEnd) || 1);
  return [x - scale * (endY - startY), y + scale * (endX - startX)];
}

/** Return the coordinates of a curve as a `Shape` needs them. */
export function flattenCurve({ start, control, end }: Curve): number[] {
  return [...start, ...control, ...end];
}

/** Return whether a curve differs visibly from a straight line. */
export function isBent({ start, control, end }: Curve): boolean {
  return measureDistance(control, interpolate(start, end, 0.5)) > 0.1;
}

/** Approximate a curve by four straight segments. */
export function approximateCurve(curve: Curve): Segment[] {
  return pairwise([0, 0.25, 0.5, 0.75, 1].map((share) => getPointOnCurve(curve, share)));
}

/**
 * Return the two rear corners of an arrowhead at `tip` that points away from `tail`. `size` is the length of a side.
 */
export function computeArrowheadCorners([tipX, tipY]: Point, [tailX, tailY]: Point, size: number): [Point, Point] {
  const backwardAngle = Math.atan2(tipY - tailY, tipX - tailX) + Math.PI;
  const getCorner = (angle: number): Point => [tipX + size * Math.cos(angle), tipY + size * Math.sin(angle)];
  return [getCorner(backwardAngle - HEAD_ANGLE), getCorner(backwardAngle + HEAD_ANGLE)];
}

export interface TriangleSize {
  /** The distance from the middle of the triangle to its tip. */
  tipDistance: number;
  sideLength: number;
}

/**
 * Return the coordinates of a triangle that travels along a curve. It is at `getPointOnCurve(curve, share, offset)`.
 */
export function computeTravelingTriangle(curve: Curve, share: number, offset: number, size: TriangleSize): number[] {
  const position = getPointOnCurve(curve, share, offset);
  const ahead = getPointOnCurve(curve, share + 0.02, offset);
  const tip = moveTowards(position, ahead, size.tipDistance);
  return [tip, ...computeArrowheadCorners(tip, position, size.sideLength)].flat();
}
