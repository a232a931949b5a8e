/** Places devices that stand freely, and their cards. `emulators/visualization/network/placement.py` explains it. */

import type { Stage } from "./board";
import { abs, around, type Box, centerOf, crosses, distance, grown, type Line, LINE, max, min, movedInto, overlaps, partWay, type Point, towards } from "./sheet";

export const RIM = 0.35;
export const MOST_DISCS = 100;
const [MARGIN, ASKEW, ON_LINE, NO_ROOM] = [0.24, 0.75, 0.55, 0.35];
const [ASIDES, ABOVE] = [[1, 3.5, 5.5, 7.7], [0.3, 0.7, 1]];
const SIDES: Point[] = [[2, 0], [-2, 0], [0, 2], [0, -2], [1, 2], [-1, 2], [1, -2], [-1, -2], [2, 1], [-2, 1], [2, -1], [-2, -1],
  [3, 2], [-3, 2], [3, -2], [-3, -2]];
type Arrangement = [centers: Point[], radius: number, ring: number[]];

export function arranged(stage: Stage, frame: Box): Arrangement {
  const rim = stage.radius + RIM + 0.1;
  const [across, down] = [frame[2] - 2 * rim, frame[3] - 2 * rim];
  if (!stage.room.length) return spread(stage, frame, [across, down]);
  let [best, most]: [Arrangement, number] = [[[], 0, []], -1];
  for (const aside of ASIDES) for (const above of ABOVE) {
    const size = inProportion([min(across, max(0.42 * frame[2], across - 2 * aside)), down - 2 * above * cardSize(stage, frame)[1] - 0.6]);
    let worth = stage.ring.length ? min(...size) ** 2 : size[0] * size[1];
    if (worth <= most + 0.01) continue;
    const found = spread(stage, frame, size);
    worth *= found[1] === stage.radius ? sidesOf(stage, found[0], frame, found[2])[1] : 0;
    if (worth > most * 1.001) [best, most] = [found, worth];
  }
  return best;
}

function inProportion(size: Point): Point {
  const [across, down] = [max(1, size[0]), max(1, size[1])];
  return [min(across, 1.5 * down), min(down, 1.4 * across)];
}

function spread(stage: Stage, frame: Box, room: Point): Arrangement {
  const [[left, top, , height], { places, radius }, [across, down]] = [frame, stage, inProportion(room)];
  const rim = radius + RIM + 0.1;
  const [u, v] = centerOf(frame);
  const gap = stage.room.length || places.length - stage.ring.length <= 2 ? 0 : 2 * rim;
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
    Math.sign(steps) * [0, max(0, length / 2 - 0.6 * radius), radius + RIM + 0.3 + length / 2, 0.5 + length / 2][abs(steps)]!;
  return movedInto(around([x + offset(side[0], width), y + offset(side[1], height)], width, height), frame);
}

function cardSize({ radius, room: [wide = 5, high = LINE] }: Stage, frame: Box): Point {
  return [wide, max(LINE, min(high, MARGIN * frame[3] - radius - RIM - 0.2))];
}

/** Return the channels, and the ways on which a device without any may send to the others. */
function channelLines({ channels, room, groups }: Stage, centers: Point[]): Line[] {
  const pairs = (room.length ? channels : []).map(({ source, destination }) => [source, destination]);
  const linked = new Set(pairs.flat());
  const unlinked = groups.length ? [] : [...centers.keys()].filter((device) => !linked.has(device));
  for (const device of unlinked) pairs.push(...[...linked].map((other) => [device, other]));
  return pairs.map(([source, destination]) => [centers[source!]!, centers[destination!]!]);
}

export function linesOf(stage: Stage, centers: Point[], [x = 0, y = 0, radius]: number[]): Line[] {
  if (!radius) return channelLines(stage, centers);
  const edge = Array.from({ length: 19 }, (_, turn): Point => [x + radius * Math.sin(turn / 3), y + radius * Math.cos(turn / 3)]);
  return [...edge, ...centers.filter((_, index) => !stage.ring.includes(index))].map((end) => [[x, y], end]);
}

export function sidesOf(stage: Stage, centers: Point[], frame: Box, ring: number[]): [sides: Point[][], worth: number] {
  const taken = centers.map((center) => grown([...center, 0, 0], stage.radius + RIM));
  const [size, lines] = [cardSize(stage, frame), linesOf(stage, centers, ring)];
  let worth = 1;
  const found = centers.map((center) => {
    const sides = SIDES.map((side) => {
      const [box, probe] = [beside(center, stage.radius, side, size, frame), towards(center, [center[0] + side[0], center[1] + side[1]], 2)];
      const crowd = centers.reduce((sum, other) => sum + 1 / (1 + distance(probe, other)), 0);
      const share = lines.some((line) => crosses(line, box)) ? ON_LINE : abs(side[0]) === 3 ? ASKEW : 1;
      return { side, box, share, cost: Math.floor(1000 * (crowd + (side[0] && side[1] ? 0.005 : 0))) };
    }).sort((a, b) => b.share - a.share || a.cost - b.cost);
    const own = sides.find(({ box }) => !taken.some((other) => overlaps(box, other)));
    worth *= own?.share ?? NO_ROOM;
    taken.push((own ?? sides[0]!).box);
    return [...new Set([own ?? sides[0]!, ...sides])].map(({ side }) => side);
  });
  return [found, worth];
}
