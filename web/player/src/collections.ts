/** General helpers for numbers and arrays that the standard library lacks. */

/** Limit a value to a range. If the range is empty, `low` wins. */
export function clamp(value: number, low: number, high: number): number {
  return Math.max(low, Math.min(value, high));
}

export function sum(numbers: number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/** Return the integers from `start` up to but not including `end`. */
export function range(start: number, end: number): number[] {
  return Array.from({ length: Math.max(0, end - start) }, (_, offset) => start + offset);
}

/** Return a copy of the numbers in ascending order. */
export function sortNumbers(numbers: Iterable<number>): number[] {
  return [...numbers].sort((a, b) => a - b);
}

/** Compare two Booleans for `Array.sort`, so that `true` comes before `false`. */
export function compareTrueFirst(a: boolean, b: boolean): number {
  if (a === b) return 0;
  return a ? -1 : 1;
}

/** Return the items without duplicates, in the order of their first occurrence. */
export function deduplicate<T>(items: T[]): T[] {
  return [...new Set(items)];
}

/** Return each item paired with its successor: `[a, b, c]` gives `[[a, b], [b, c]]`. */
export function pairwise<T>(items: T[]): [T, T][] {
  return items.slice(1).map((item, index) => [items[index]!, item]);
}

/** Append a value to the list that a map holds for a key. A missing list is created. */
export function appendTo<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key);
  if (list) list.push(value);
  else lists.set(key, [value]);
}

/** Return the first item with the lowest score, or undefined if there are no items. */
export function minBy<T>(items: T[], getScore: (item: T) => number): T | undefined {
  const scores = items.map(getScore);
  return items[scores.indexOf(Math.min(...scores))];
}

/**
 * Count the items at the start of an array that satisfy a predicate, by binary search.
 * All items that satisfy it must come before all that do not.
 */
export function countLeading<T>(items: T[], predicate: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (predicate(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Count the numbers of a sorted array that are less than a limit. */
export function countBelow(sortedNumbers: number[], limit: number): number {
  return countLeading(sortedNumbers, (number) => number < limit);
}
