/** Partitions as a picture has them. `emulators/visualization/partitions.py` explains them. */

export interface Partition { groups: number[][]; cuts: number[][] }

/** Return the number of the group of a device, or -1 if it is in none. */
export const sideOf = (groups: number[][], device: number): number => groups.findIndex((group) => group.includes(device));

/** Return whether two devices are in different groups. */
export function areApart(groups: number[][], one: number, other: number): boolean {
  const sides = [sideOf(groups, one), sideOf(groups, other)];
  return !sides.includes(-1) && sides[0] !== sides[1];
}
