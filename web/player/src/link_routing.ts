/**
 * Chooses the curve along which a link or a message runs from one device to another.
 * The Python counterpart is `emulators/views/visualization/network/curves.py`.
 */

import { minBy } from "./collections";
import { approximateCurve, type Curve, getPointOnCurve } from "./curves";
import {
  createBoxAround, crosses, getCenter, interpolate, isInside, measureDistance, measureDistanceToSegment, moveTowards,
  type Point,
} from "./geometry";
import { areSeparated } from "./partitions";
import { MAX_AVOIDED_DISCS } from "./placement";
import type { DeviceDiscs, Sheet } from "./sheet";

/** The sideways offsets that are tried for the control point of a curve. */
const DETOUR_OFFSETS = [0, 2.4, -2.4, 4.5, -4.5, 7, -7];
/** Discs that are farther than this from the straight line cannot be in the way of a detour. */
const DETOUR_RANGE = 5;
const COST_OF_CROSSING_TEXT = 2;
const COST_OF_OVERLAPPING_ARROW = 1;
/** The gap between a disc and the end of a curve. */
const END_GAP = 0.25;
/** How close a curve may pass by another disc. */
const DISC_CLEARANCE = 0.15;
const LOOP_LENGTH = 3.6;
const STUB_LENGTH = 2.8;
/** A curve is searched for the border of a partition in this many steps. */
const BORDER_SEARCH_STEPS = 40;

export interface RouteOptions {
  /**
   * For an arrow, the control points of the earlier arrows between the same devices. An arrow keeps away from those and
   * from texts. A plain line, for which this is left out, avoids only discs.
   */
  earlierControls?: Point[];
  /** Whether a curve between freely placed devices may bend around other discs. That takes time. */
  allowsDetour?: boolean;
}

export class LinkRouter {
  /** The radius that a device takes up. In a tight column, its disc is drawn smaller than that. */
  readonly radius: number;
  private readonly centers: Point[];

  /** `groups` are those of the partition that is in force. */
  constructor(
    private readonly sheet: Sheet,
    discs: DeviceDiscs,
    readonly isTable: boolean,
    private readonly groups: number[][],
  ) {
    this.centers = discs.centers;
    this.radius = discs.radius;
  }

  hasDevice(device: number): boolean {
    return device in this.centers;
  }

  /** Return the curve from one disc to another. It is a loop if they are the same, and a stub if there is no other. */
  findRoute(source: number, destination: number, options: RouteOptions = {}): Curve {
    const start = this.centers[source]!;
    const end = this.centers[destination];
    if (!end) return this.createStub(start);
    if (source === destination) return this.createLoop(start);
    const control = this.chooseControlPoint(start, end, options);
    const endDistance = this.radius + END_GAP;
    return { start: moveTowards(start, control, endDistance), control, end: moveTowards(end, control, endDistance) };
  }

  /** Return the share of its route at which a message reaches the border of a partition, or null if it crosses none. */
  findPartitionBorder(source: number, destination: number): number | null {
    const { centers, groups } = this;
    if (!areSeparated(groups, source, destination)) return null;
    const curve = this.findRoute(source, destination, { earlierControls: [] });
    // The search skips the first steps, so that the arrow has a visible length.
    for (let step = 2; step < BORDER_SEARCH_STEPS; step++) {
      const point = getPointOnCurve(curve, (step + 0.5) / BORDER_SEARCH_STEPS);
      const nearestDevice = minBy([...centers.keys()], (device) => measureDistance(point, centers[device]!))!;
      if (areSeparated(groups, source, nearestDevice)) return step / BORDER_SEARCH_STEPS;
    }
    return null;
  }

  /** Return the short line of a message whose destination does not exist. */
  private createStub(center: Point): Curve {
    const ray = this.createRayIntoOpenSpace(center);
    const startDistance = this.radius + END_GAP;
    return {
      start: getPointOnCurve(ray, startDistance),
      control: getPointOnCurve(ray, startDistance + STUB_LENGTH / 2),
      end: getPointOnCurve(ray, startDistance + STUB_LENGTH),
    };
  }

  /** Return the loop of a message that a device sends to itself. */
  private createLoop(center: Point): Curve {
    const ray = this.createRayIntoOpenSpace(center);
    const endDistance = this.radius + END_GAP;
    // As 0.8² + 0.6² = 1, both ends are at `endDistance` from the center.
    return {
      start: getPointOnCurve(ray, 0.8 * endDistance, 0.6 * endDistance),
      control: getPointOnCurve(ray, endDistance + LOOP_LENGTH),
      end: getPointOnCurve(ray, 0.8 * endDistance, -0.6 * endDistance),
    };
  }

  /**
   * Return a straight line from a disc's center toward the free part of the picture. The line has length 1, so
   * `getPointOnCurve(ray, d)` is the point at distance `d` in that direction.
   */
  private createRayIntoOpenSpace(center: Point): Curve {
    const [, y] = center;
    const [left] = this.sheet.frame;
    const [middleX, middleY] = getCenter(this.sheet.frame);
    // The offset gives a direction to a device that stands exactly in the middle.
    const target: Point = this.isTable ? [left, y] : [middleX + 0.01, middleY + 0.02];
    return { start: center, control: moveTowards(center, target, 0.5), end: moveTowards(center, target, 1) };
  }

  private chooseControlPoint(start: Point, end: Point, options: RouteOptions): Point {
    const { earlierControls, allowsDetour = true } = options;
    if (this.isTable) return this.chooseArcControlPoint(start, end, earlierControls?.length ?? 0);
    return allowsDetour ? this.findDetour(start, end, earlierControls) : interpolate(start, end, 0.5);
  }

  /** Return the control point of an arc to the left of a table. A longer arc bulges farther, if the frame allows. */
  private chooseArcControlPoint(start: Point, end: Point, earlierArrowCount: number): Point {
    const [startX] = start;
    const [, middleY] = interpolate(start, end, 0.5);
    const [frameLeft] = this.sheet.frame;
    const bulge = Math.min(2 * (startX - frameLeft) - 2, 3.5 + 0.5 * measureDistance(start, end));
    return [startX - bulge / (1 + 0.4 * earlierArrowCount), middleY];
  }

  /** Return the control point of the best curve that touches no other disc. If there is none, the curve is straight. */
  private findDetour(start: Point, end: Point, earlierControls: Point[] | undefined): Point {
    const straightLine = { start, control: interpolate(start, end, 0.5), end };
    const nearbyCenters = this.listCentersNear(start, end);
    let bestControl = straightLine.control;
    let bestCost = Infinity;
    for (const offset of DETOUR_OFFSETS) {
      const control = getPointOnCurve(straightLine, 0.5, offset);
      const curve = { start, control, end };
      if (this.isBlocked(curve, nearbyCenters)) continue;
      const cost = earlierControls ? this.computeArrowCost(curve, earlierControls) : 0;
      if (cost === 0) return control;
      if (cost < bestCost) {
        bestControl = control;
        bestCost = cost;
      }
    }
    return bestControl;
  }

  /** Return the centers of the other discs that could be in the way between two. */
  private listCentersNear(start: Point, end: Point): Point[] {
    if (this.centers.length > MAX_AVOIDED_DISCS) return [];
    const otherCenters = this.centers.filter((center) => center !== start && center !== end);
    return otherCenters.filter((center) => measureDistanceToSegment(center, [start, end]) < DETOUR_RANGE);
  }

  /** Return whether a curve bulges out of the frame, or touches a disc at one of the given centers. */
  private isBlocked(curve: Curve, discCenters: Point[]): boolean {
    const apexBox = createBoxAround(getPointOnCurve(curve, 0.5), 0.4, 0.4);
    if (!isInside(apexBox, this.sheet.frame)) return true;
    const segments = approximateCurve(curve);
    const touchesCurve = (center: Point) =>
      segments.some((segment) => measureDistanceToSegment(center, segment) <= this.radius + DISC_CLEARANCE);
    return discCenters.some(touchesCurve);
  }

  /** Return a penalty for an arrow that crosses a text or runs along an earlier arrow. It is 0 if it does neither. */
  private computeArrowCost(curve: Curve, earlierControls: Point[]): number {
    const segments = approximateCurve(curve);
    const crossesText = this.sheet.textBoxes.some((box) => segments.some((segment) => crosses(segment, box)));
    const overlapsArrow = earlierControls.some((control) => measureDistance(curve.control, control) < 1);
    let cost = 0;
    if (crossesText) cost += COST_OF_CROSSING_TEXT;
    if (overlapsArrow) cost += COST_OF_OVERLAPPING_ARROW;
    return cost;
  }
}
