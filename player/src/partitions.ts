/** Network partitions, as `emulators/visualization/partitions.py` describes them. */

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
