/** Network partitions, as `emulators/views/visualization/partitions.py` describes them. */

import { getDeviceColor, type Shape } from "./drawing";

const MAX_BAND_HEIGHT = 4;

export interface Partition {
  /** The groups between which no message passes. A device that is in no group reaches all others. */
  groups: number[][];
  /** Single links that are cut in addition. */
  cuts: [number, number][];
}

/** Return the index of a device's group, or -1 if it is in none. */
export function findGroup(groups: number[][], device: number): number {
  return groups.findIndex((group) => group.includes(device));
}

export function isInAnyGroup(groups: number[][], device: number): boolean {
  return findGroup(groups, device) >= 0;
}

/** Return whether two devices are in different groups. */
export function areSeparated(groups: number[][], device: number, otherDevice: number): boolean {
  const group = findGroup(groups, device);
  const otherGroup = findGroup(groups, otherDevice);
  return group >= 0 && otherGroup >= 0 && group !== otherGroup;
}

/** Tint a row or a lane in the color of its group, whose members need not be neighbors. */
export function drawGroupBand(group: number, [left, right]: [number, number], y: number, pitch: number): Shape {
  const height = Math.min(pitch, MAX_BAND_HEIGHT);
  const at = [left, y - height / 2, right - left, height, 0];
  return { kind: "box", at, fill: getDeviceColor(group), opacity: 0.11 };
}
