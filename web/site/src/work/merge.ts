/** Merges a student's changes into a newer template. */

import { diff3Merge } from "node-diff3";

export interface MergeResult {
  text: string;
  /** The line of `text` at which each conflict begins. There it has the student's version. */
  conflictLines: number[];
}

/** A template that has lost this many lines was rewritten, and not just corrected. */
const MIN_REWRITTEN_LINES = 20;

/** Return whether a template has changed so much that even a clean merge could break a program. */
export function isRewritten(oldTemplate: string, newTemplate: string): boolean {
  const newLines = new Set(newTemplate.split("\n"));
  const lostLines = oldTemplate.split("\n").filter((line) => !newLines.has(line));
  return lostLines.length >= MIN_REWRITTEN_LINES;
}

/** Do a three-way merge of lines. In a conflict, the student's program wins. */
export function mergeWithTemplate(
  program: string,
  oldTemplate: string,
  newTemplate: string,
): MergeResult {
  const regions = diff3Merge<string>(
    program.split("\n"),
    oldTemplate.split("\n"),
    newTemplate.split("\n"),
  );
  let lines: string[] = [];
  const conflictLines: number[] = [];
  for (const { ok: mergedLines, conflict } of regions) {
    if (conflict) {
      conflictLines.push(lines.length + 1);
      lines = lines.concat(conflict.a); // `a` is the first of the three texts
    } else {
      lines = lines.concat(mergedLines);
    }
  }
  return { text: lines.join("\n"), conflictLines };
}
