/** Regions of a partition. The twin of `emulators/visualization/network/regions.py`, which explains it. */

import type { Shape } from "./drawing";
import { type Box, partWay, type Point } from "./sheet";

const [MOST_SITES, EDGE] = [64, -1];
type Corner = [Point, neighbor: number];

export function regionsOf(groups: number[][], centers: Point[], frame: Box): Shape[] {
  const sides = new Map(groups.flatMap((group, at) => group.map((device) => [device, at] as const)));
  const [grounds, borders]: [Shape[], Shape[]] = [[], []];
  for (const device of centers.length <= MOST_SITES ? [...sides.keys()].sort((a, b) => a - b) : []) {
    const [cell, own] = [cellOf(device, centers, frame), sides.get(device)];
    grounds.push({ kind: "polygon", at: cell.flatMap(([corner]) => corner), fill: `device ${own}`, opacity: 0.07 });
    cell.forEach(([start, other], at) => {
      if (other > device && (sides.get(other) ?? own) !== own)
        borders.push({ kind: "line", at: [...start, ...cell[(at + 1) % cell.length]![0]], ink: "bad", width: 0.13, dash: "dashed" });
    });
  }
  return [...grounds, ...borders];
}

function cellOf(device: number, centers: Point[], [left, top, width, height]: Box): Corner[] {
  const [own, right, bottom] = [centers[device]!, left + width, top + height];
  const corners: Point[] = [[left, top], [right, top], [right, bottom], [left, bottom]];
  return centers.reduce((cell, center, other) => {
    const [middle, across, down] = [partWay(own, center, 0.5), center[0] - own[0], center[1] - own[1]];
    const beyond = cell.map(([[x, y]]) => (x - middle[0]) * across + (y - middle[1]) * down - 1e-6);
    return cell.flatMap(([start, neighbor], at) => {
      const following = (at + 1) % cell.length, [here, there] = [beyond[at]!, beyond[following]!];
      const clipped: Corner[] = here <= 0 ? [[start, neighbor]] : [];
      if (here <= 0 !== there <= 0) clipped.push([partWay(start, cell[following]![0], here / (here - there)), here <= 0 ? other : neighbor]);
      return clipped;
    });
  }, corners.map((corner): Corner => [corner, EDGE]));
}
