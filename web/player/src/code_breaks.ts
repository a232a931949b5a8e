/**
 * Finds the places, other than spaces, at which a line of Python may wrap, so that it does not wrap inside a name.
 * Both the player and the site's editor use it.
 */

/** A longer dotted name may not fit into a narrow card. It should then wrap at a dot rather than just anywhere. */
const MAX_UNBROKEN_NAME_LENGTH = 26;

/**
 * A character after which a line may wrap: the opening bracket of a call or an index, a comma or `=` that a name
 * follows directly, or a closing bracket that an attribute follows.
 */
const BREAK_AFTER = /(?<=\S)[([{](?![)\]}])|[,=](?=[\p{L}_])|[)\]](?=\.[\p{L}_])/gu;
const DOTTED_NAME = /[\p{L}_][\p{L}\p{N}_]*(?:\.[\p{L}_][\p{L}\p{N}_]*)+/gu;

/** Return the offsets before which a line may wrap, in ascending order. */
export function findBreakOffsets(line: string): number[] {
  const offsets = Array.from(line.matchAll(BREAK_AFTER), (match) => match.index + 1);
  for (const match of line.matchAll(DOTTED_NAME)) {
    const [name] = match;
    const lastDot = name.lastIndexOf(".");
    const owner = name.slice(0, lastDot);
    if (name.length > MAX_UNBROKEN_NAME_LENGTH && owner !== "self") offsets.push(match.index + lastDot);
  }
  return offsets.sort((a, b) => a - b);
}

/** Return a line as the children of an element, with a `<wbr>` wherever it may wrap. */
export function insertBreakOpportunities(line: string): (Node | string)[] {
  const children: (Node | string)[] = [];
  let start = 0;
  for (const offset of findBreakOffsets(line)) {
    children.push(line.slice(start, offset), document.createElement("wbr"));
    start = offset;
  }
  children.push(line.slice(start));
  return children;
}
