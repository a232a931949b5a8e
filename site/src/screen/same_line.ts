/** Where a line of a program is after an edit. */

const AROUND = 30;

/** Return the number that a line of one text has in another, or null if it is gone or cannot be told from its like. */
export function sameLine(line: number, before: string, after: string): number | null {
  const [old, now] = [before.split("\n"), after.split("\n")];
  const index = line - 1;
  if (old[index] === undefined) return null;
  if (before === after) return line;
  const agreement = (place: number, direction: 1 | -1) => {
    let distance = 1;
    while (distance <= AROUND && old[index + direction * distance] === now[place + direction * distance]) distance++;
    return distance;
  };
  const [best, second] = now.flatMap((text, place) => text === old[index] ? [{ place, equal: agreement(place, -1) + agreement(place, 1) }] : [])
    .sort((first, other) => other.equal - first.equal);
  return best && best.equal !== second?.equal ? best.place + 1 : null;
}
