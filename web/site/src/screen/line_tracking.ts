/** Follows a line of a program through the student's edits. */

/** How many lines above and below a line are compared, to tell equal lines apart. */
const MAX_CONTEXT_LINES = 30;

/**
 * Return the number that a line of `oldText` has in `newText`. Of several equal lines, the one
 * whose surroundings match best wins. The result is null if the line is gone, or if there is a tie.
 */
export function trackLine(lineNumber: number, oldText: string, newText: string): number | null {
  const oldLines = oldText.split("\n");
  const oldIndex = lineNumber - 1;
  if (oldLines[oldIndex] === undefined) return null;
  if (oldText === newText) return lineNumber;

  const newLines = newText.split("\n");
  const candidates = [];
  for (const [newIndex, line] of newLines.entries()) {
    if (line === oldLines[oldIndex]) {
      const score = countMatchingNeighbours(oldLines, oldIndex, newLines, newIndex);
      candidates.push({ lineNumber: newIndex + 1, score });
    }
  }
  const [best, runnerUp] = candidates.sort((a, b) => b.score - a.score);
  if (!best || best.score === runnerUp?.score) return null;
  return best.lineNumber;
}

/** Count the lines directly above and below two lines that are the same in both texts. */
function countMatchingNeighbours(
  oldLines: string[],
  oldIndex: number,
  newLines: string[],
  newIndex: number,
): number {
  let count = 0;
  for (const direction of [-1, 1]) {
    for (let distance = 1; distance <= MAX_CONTEXT_LINES; distance++) {
      const offset = direction * distance;
      if (oldLines[oldIndex + offset] !== newLines[newIndex + offset]) break;
      count++;
    }
  }
  return count;
}
