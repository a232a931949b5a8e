/** Places devices that stand freely, and their cards. `emulators/picture/network/placing.py` explains it. */

import type { Stage } from "./board";
import { around, type Box, centerOf, distance, grown, LINE, max, min, movedInto, overlaps, partWay, type Point, towards } from "./sheet";

export const RIM = 0.35;
export const MOST_DISCS = 100;
const MARGIN = 0.24;
const SIDES: Point[] = [[2, 0], [-2, 0], [0, 2], [0, -2], [1, 2], [-1, 2], [1, -2], [-1, -2], [2, 1], [-2, 1], [2, -1], [-2, -1]];

export function arranged(stage: Stage, frame: Box): [centers: Point[], radius: number, ring: number[]] {
  const [left, top, width, height] = frame;
  const { places, radius, room: [wide = 0, high = 0] } = stage;
  const rim = radius + RIM + 0.1;
  const aside = min(0.29 * width, rim + 7.4);
  let across = max(1, width - 2 * (wide ? max(rim, aside) : rim));
  let down = max(1, height - 2 * max(rim, min(MARGIN * height, rim + high)));
  [across, down] = [min(across, 1.7 * down), min(down, 1.5 * across)];
  const [u, v] = centerOf(frame);
  const gap = wide || stage.ring.length === places.length ? 0 : 2 * rim;
  const size = max(1, min(across - gap, down));
  const ring = stage.ring.length ? [u + gap / 2, v, size / 2] : [];
  const centers = places.map(([x, y], index): Point => !ring.length ? [u + x * across, v + y * down] :
    stage.ring.includes(index) ? [ring[0]! + (x - 0.5) * size, v + (y - 0.5) * size] : [left + rim, top + rim + y * (height - 2 * rim)]);
  const moved = centers.length <= MOST_DISCS && apart(centers, radius, grown(frame, -rim));
  return moved ? [moved, radius, ring] : [centers, max(0.1, min(0.5, (across + down) / (2 * centers.length || 1))), ring];
}

function apart(centers: Point[], radius: number, room: Box): Point[] | null {
  const points = [...centers];
  const least = 2 * radius + 0.2;
  for (let round = 0; round < 60; round++) {
    let isCalm = true;
    for (let a = 0; a < points.length; a++) for (let b = a + 1; b < points.length; b++) {
      if (distance(points[a]!, points[b]!) >= least) continue;
      isCalm = false;
      const other: Point = [points[b]![0] + 0.01, points[b]![1] + 0.003 * (b % 5)];
      const middle = partWay(points[a]!, other, 0.5);
      const pushed = (point: Point) => centerOf(movedInto([...towards(middle, point, 0.53 * least), 0, 0], room));
      [points[a], points[b]] = [pushed(points[a]!), pushed(other)];
    }
    if (isCalm) return points;
  }
  return null;
}

export function beside([x, y]: Point, radius: number, side: Point, [width, height]: Point, frame: Box): Box {
  const offset = (steps: number, length: number) =>
    steps % 2 ? steps * max(0, length / 2 - 0.6 * radius) : (steps / 2) * (radius + RIM + 0.1 + length / 2);
  return movedInto(around([x + offset(side[0], width), y + offset(side[1], height)], width, height), frame);
}

export function sidesOf({ radius, room: [wide = 5, high = LINE] }: Stage, centers: Point[], frame: Box): Point[][] {
  const taken = centers.map((center) => grown([...center, 0, 0], radius + RIM));
  return centers.map((center) => {
    const box = (side: Point) => beside(center, radius, side, [wide, max(LINE, min(high, MARGIN * frame[3] - radius - RIM - 0.2))], frame);
    const costs = new Map(SIDES.map((side) => {
      const probe = towards(center, [center[0] + side[0], center[1] + side[1]], 2);
      const crowd = centers.reduce((sum, other) => sum + 1 / (1 + distance(probe, other)), 0);
      return [side, Math.floor(1000 * (crowd + (side[0] && side[1] ? 0.005 : 0)))];
    }));
    const sides = [...SIDES].sort((a, b) => costs.get(a)! - costs.get(b)!);
    const own = sides.find((side) => !taken.some((other) => overlaps(box(side), other))) ?? sides[0]!;
    taken.push(box(own));
    return [...new Set([own, ...sides])];
  });
}
