/** Where a line of Python may wrap besides at its spaces, so that it does not wrap inside a name. For the player and the site's editor. */

/** A dotted name of more characters may not fit into a narrow card, and then it had better wrap at a dot than anywhere. */
const LONG_NAME = 26;

/** After the opening bracket of a call or an index, after a comma or `=` without a space, and between a call and its attribute. */
const BETWEEN_NAMES = /(?<=\S)[([{](?![)\]}])|[,=](?=[\p{L}_])|[)\]](?=\.[\p{L}_])/gu;
const DOTTED_NAME = /[\p{L}_][\p{L}\p{N}_]*(?:\.[\p{L}_][\p{L}\p{N}_]*)+/gu;

/** Return the offsets before which a line may wrap, in ascending order. */
export function findBreakOffsets(line: string): number[] {
  const offsets = Array.from(line.matchAll(BETWEEN_NAMES), ({ index }) => index + 1);
  for (const { 0: name, index } of line.matchAll(DOTTED_NAME)) {
    const lastDot = name.lastIndexOf(".");
    if (name.length > LONG_NAME && name.slice(0, lastDot) !== "self") offsets.push(index + lastDot);
  }
  return offsets.sort((a, b) => a - b);
}

/** Return a line as the content of an element. */
export function breakable(line: string): (Node | string)[] {
  const parts: (Node | string)[] = [];
  let start = 0;
  for (const offset of findBreakOffsets(line)) {
    parts.push(line.slice(start, offset), document.createElement("wbr"));
    start = offset;
  }
  return [...parts, line.slice(start)];
}
