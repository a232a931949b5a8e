/** Points, boxes and line segments in the plane. The y axis points down. */

import { clamp } from "./collections";

export type Point = [x: number, y: number];
export type Size = [width: number, height: number];
export type Box = [left: number, top: number, width: number, height: number];
export type Segment = [start: Point, end: Point];

export function measureDistance([x1, y1]: Point, [x2, y2]: Point): number {
  return Math.hypot(x2 - x1, y2 - y1);
}

/** Return the point that lies a share of the way from one point (0) to another (1). */
export function interpolate([x1, y1]: Point, [x2, y2]: Point, share: number): Point {
  return [x1 + (x2 - x1) * share, y1 + (y2 - y1) * share];
}

/** Return the point at a distance from `start` in the direction of `target`. It may lie beyond the target. */
export function moveTowards(start: Point, target: Point, distance: number): Point {
  const length = measureDistance(start, target);
  return length === 0 ? start : interpolate(start, target, distance / length);
}

/** Return the point with a given x on the line through two points, which must not be vertical. */
export function findPointAtX([x1, y1]: Point, [x2, y2]: Point, x: number): Point {
  return [x, y1 + (y2 - y1) * (x - x1) / (x2 - x1)];
}

export function measureDistanceToSegment(point: Point, [start, end]: Segment): number {
  const length = measureDistance(start, end);
  if (length === 0) return measureDistance(point, start);
  const [x, y] = point;
  const [startX, startY] = start;
  const [endX, endY] = end;
  const dotProduct = (x - startX) * (endX - startX) + (y - startY) * (endY - startY);
  const nearestPoint = interpolate(start, end, clamp(dotProduct / length ** 2, 0, 1));
  return measureDistance(point, nearestPoint);
}

export function createBoxAround([centerX, centerY]: Point, width: number, height: number): Box {
  return [centerX - width / 2, centerY - height / 2, width, height];
}

/** Return the square that just contains a circle. */
export function createSquareAround(center: Point, radius: number): Box {
  return createBoxAround(center, 2 * radius, 2 * radius);
}

/** Return the smallest box that contains all the points. */
export function computeBoundingBox(points: Point[]): Box {
  const xs = points.map(([x]) => x);
  const ys = points.map(([, y]) => y);
  const left = Math.min(...xs);
  const top = Math.min(...ys);
  return [left, top, Math.max(...xs) - left, Math.max(...ys) - top];
}

export function getCenter([left, top, width, height]: Box): Point {
  return [left + width / 2, top + height / 2];
}

/** Return a box with a margin added on all sides. A negative margin shrinks it. */
export function growBox([left, top, width, height]: Box, margin: number): Box {
  return [left - margin, top - margin, width + 2 * margin, height + 2 * margin];
}

/** Return a box moved by the shortest distance that puts it inside a frame. */
export function moveInto([left, top, width, height]: Box, [frameLeft, frameTop, frameWidth, frameHeight]: Box): Box {
  const x = clamp(left, frameLeft, frameLeft + frameWidth - width);
  const y = clamp(top, frameTop, frameTop + frameHeight - height);
  return [x, y, width, height];
}

/** Return the point of a box that is nearest to a given point. */
export function findNearestPoint([left, top, width, height]: Box, [x, y]: Point): Point {
  return [clamp(x, left, left + width), clamp(y, top, top + height)];
}

export function overlaps([left, top, width, height]: Box, other: Box): boolean {
  const [otherLeft, otherTop, otherWidth, otherHeight] = other;
  const overlapsHorizontally = left < otherLeft + otherWidth && otherLeft < left + width;
  return overlapsHorizontally && top < otherTop + otherHeight && otherTop < top + height;
}

export function isInside([left, top, width, height]: Box, frame: Box): boolean {
  const [frameLeft, frameTop, frameWidth, frameHeight] = frame;
  const fitsHorizontally = frameLeft <= left && left + width <= frameLeft + frameWidth;
  return fitsHorizontally && frameTop <= top && top + height <= frameTop + frameHeight;
}

export function containsPoint(box: Box, point: Point): boolean {
  return isInside([...point, 0, 0], box);
}

/** Return whether a segment passes through a box. */
export function crosses([[x1, y1], [x2, y2]]: Segment, [left, top, width, height]: Box): boolean {
  if (Math.min(x1, x2) > left + width || Math.max(x1, x2) < left) return false;
  if (Math.min(y1, y2) > top + height || Math.max(y1, y2) < top) return false;
  // Measured at right angles to the segment, the center of the box must be nearer to it than half the box's extent.
  const dx = x2 - x1;
  const dy = y2 - y1;
  const centerOffset = Math.abs(dx * (top + height / 2 - y1) - dy * (left + width / 2 - x1));
  const boxExtent = Math.abs(dx) * height + Math.abs(dy) * width;
  return 2 * centerOffset < boxExtent;
}
