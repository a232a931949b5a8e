/**
 * A stroke that the user draws across the network, and the two groups of devices that it separates. Lengths are in
 * pixels. The Python counterpart is `emulators/views/visualization/network/partition_gesture.py`.
 */

import { pairwise, sum } from "../../../player/src/collections.js";
import {
  measureDistance,
  measureDistanceToSegment,
  moveTowards,
  type Point,
  type Segment,
} from "../../../player/src/geometry.js";

/** A shorter stroke is a slip of the hand. */
const MIN_LENGTH = 45;
/** A distance that reaches beyond any picture. */
const FAR_AWAY = 5000;
/** A stroke is a loop if the distance between its ends is less than this share of its length. */
const MAX_LOOP_GAP_SHARE = 0.4;
/** The direction at an end of a stroke is measured over this share of its length, so that jitter does not matter. */
const DIRECTION_SHARE = 0.35;

/** The devices that a stroke divides. */
export interface StrokeTargets {
  centers: Point[];
  radius: number;
  clients: number[];
}

/** A loop around some devices, or a line between them that continues beyond its ends. */
export class Stroke {
  private readonly length: number;
  private readonly isLoop: boolean;

  constructor(private readonly points: Point[]) {
    this.length = sum(pairwise(points).map(([start, end]) => measureDistance(start, end)));
    this.isLoop = measureDistance(points[0]!, points.at(-1)!) < MAX_LOOP_GAP_SHARE * this.length;
  }

  /**
   * The closed loop, or the line with both ends extended beyond the picture. It is empty if the stroke is too short.
   */
  get completedPath(): Point[] {
    const { points } = this;
    if (this.length < MIN_LENGTH) return [];
    if (this.isLoop) return [...points, points[0]!];
    const reversedPoints = [...points].reverse();
    return [this.extendBeforeStart(points), ...points, this.extendBeforeStart(reversedPoints)];
  }

  /** Return a faraway point on the straight continuation of a path before its first point. */
  private extendBeforeStart(path: Point[]): Point {
    const start = path[0]!;
    const minDistance = DIRECTION_SHARE * this.length;
    const innerPoint = path.find((point) => measureDistance(start, point) >= minDistance) ?? path.at(-1)!;
    return moveTowards(innerPoint, start, FAR_AWAY);
  }

  /**
   * Return the devices on either side, the smaller group first. Return no groups if one side is empty.
   * A client whose disc the stroke passes through is on neither side, so it can still reach both.
   */
  divideDevices({ centers, radius, clients }: StrokeTargets): number[][] {
    const segments = pairwise(this.completedPath);
    const isOnStroke = (center: Point) =>
      segments.some((segment) => measureDistanceToSegment(center, segment) <= radius);
    const nearSide: number[] = [];
    const farSide: number[] = [];
    for (const [device, center] of centers.entries()) {
      if (clients.includes(device) && isOnStroke(center)) continue;
      if (this.isOnFarSide(center, centers[0]!, segments)) farSide.push(device);
      else nearSide.push(device);
    }
    if (nearSide.length === 0 || farSide.length === 0) return [];
    return [nearSide, farSide].sort((a, b) => a.length - b.length || a[0]! - b[0]!);
  }

  /** Return whether a point is inside the loop, or across the line from a reference point. */
  private isOnFarSide(point: Point, reference: Point, segments: Segment[]): boolean {
    const countCrossings = (end: Point) => sum(segments.map((segment) => getCrossingSign([point, end], segment)));
    if (!this.isLoop) return countCrossings(reference) % 2 !== 0;
    // This is the winding number, which is right even if the hand has gone around more than once.
    const [, y] = point;
    return countCrossings([FAR_AWAY, y]) !== 0;
  }
}

/** Return 1 or -1 for the direction in which a segment crosses a ray, or 0 if the two do not cross. */
function getCrossingSign(ray: Segment, segment: Segment): number {
  const [rayStart, rayEnd] = ray;
  const [segmentStart, segmentEnd] = segment;
  if (isLeftOf(rayStart, segment) === isLeftOf(rayEnd, segment)) return 0;
  const startsLeft = isLeftOf(segmentStart, ray);
  if (startsLeft === isLeftOf(segmentEnd, ray)) return 0;
  return startsLeft ? 1 : -1;
}

/** Return whether a point lies to the left of the line through a segment, seen from its start. */
function isLeftOf([x, y]: Point, [[startX, startY], [endX, endY]]: Segment): boolean {
  return (endX - startX) * (y - startY) < (endY - startY) * (x - startX);
}
