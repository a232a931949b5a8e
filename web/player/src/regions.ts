/**
 * Draws the regions of a partition: a tinted area for each group, and the borders between them.
 *
 * Each point belongs to the nearest device, as in a Voronoi diagram, so the borders are right wherever the devices
 * stand. The Python counterpart is `emulators/views/visualization/network/regions.py`.
 */

import { sortNumbers } from "./collections";
import { NOBODY } from "./description";
import { drawPartitionBorder, getDeviceColor, type Shape } from "./drawing";
import { type Box, interpolate, type Point } from "./geometry";
import { areSeparated, findGroup } from "./partitions";

/** Among more devices than this, a partition has only its name. */
const MAX_DEVICES = 64;
const ROUNDING_TOLERANCE = 1e-6;

/** A corner of a device's cell. */
interface Corner {
  point: Point;
  /** The device on the other side of the edge that starts at this corner. `NOBODY` stands for the edge of the frame. */
  neighbor: number;
}

export interface Regions {
  areas: Shape[];
  borders: Shape[];
}

export function drawRegions(groups: number[][], centers: Point[], frame: Box): Regions {
  const areas: Shape[] = [];
  const borders: Shape[] = [];
  if (centers.length > MAX_DEVICES) return { areas, borders };
  for (const device of sortNumbers(groups.flat())) {
    const cell = computeCell(device, centers, frame);
    const fill = getDeviceColor(findGroup(groups, device));
    areas.push({ kind: "polygon", at: cell.flatMap((corner) => corner.point), fill, opacity: 0.07 });
    for (const [index, { point, neighbor }] of cell.entries()) {
      // Two cells share each edge. The one of the lower device draws it.
      if (neighbor > device && areSeparated(groups, device, neighbor)) {
        borders.push(drawPartitionBorder(point, getNextCorner(cell, index).point));
      }
    }
  }
  return { areas, borders };
}

function getNextCorner(cell: Corner[], index: number): Corner {
  return cell[(index + 1) % cell.length]!;
}

/** Return the polygon of all points in a frame that are nearer to a device than to any other. */
function computeCell(device: number, centers: Point[], [left, top, width, height]: Box): Corner[] {
  const right = left + width;
  const bottom = top + height;
  const frameCorners: Point[] = [[left, top], [right, top], [right, bottom], [left, bottom]];
  let cell = frameCorners.map((point) => ({ point, neighbor: NOBODY }));
  for (const [rival, rivalCenter] of centers.entries()) {
    if (rival !== device) cell = clipCell(cell, centers[device]!, rivalCenter, rival);
  }
  return cell;
}

/** Cut off the part of the cell around `center` that is nearer to the device `rival`, which stands at `rivalCenter`. */
function clipCell(cell: Corner[], center: Point, rivalCenter: Point, rival: number): Corner[] {
  const [centerX, centerY] = center;
  const [rivalX, rivalY] = rivalCenter;
  const [middleX, middleY] = interpolate(center, rivalCenter, 0.5);
  // This is proportional to how far a point lies beyond the bisector of the two devices, and negative on our side.
  const measureExcess = ([x, y]: Point) =>
    (x - middleX) * (rivalX - centerX) + (y - middleY) * (rivalY - centerY) - ROUNDING_TOLERANCE;

  const clippedCell: Corner[] = [];
  for (const [index, corner] of cell.entries()) {
    const nextPoint = getNextCorner(cell, index).point;
    const excess = measureExcess(corner.point);
    const nextExcess = measureExcess(nextPoint);
    const isInside = excess <= 0;
    const isNextInside = nextExcess <= 0;
    if (isInside) clippedCell.push(corner);
    if (isInside !== isNextInside) {
      const crossing = interpolate(corner.point, nextPoint, excess / (excess - nextExcess));
      clippedCell.push({ point: crossing, neighbor: isInside ? rival : corner.neighbor });
    }
  }
  return clippedCell;
}
