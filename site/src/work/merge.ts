/** A student's changes, carried over to a newer template. */

import { diff3Merge } from "node-diff3";

/** `clashes` are the lines of `text` at which both had changed the same place; there it has the student's lines. */
export interface Merged { text: string; clashes: number[] }

/** A template that has lost this many lines was rewritten, and not just corrected. */
const REWRITTEN_LINES = 20;

/** Return whether a template has changed so much that a merge of lines could break a program, even without a clash. */
export function isRewritten(origin: string, template: string): boolean {
  const remaining = new Set(template.split("\n"));
  return origin.split("\n").filter((line) => !remaining.has(line)).length >= REWRITTEN_LINES;
}

export function merged(own: string, origin: string, template: string): Merged {
  const lines: string[][] = [];
  const clashes: number[] = [];
  let line = 1;
  for (const { ok, conflict } of diff3Merge<string>(own.split("\n"), origin.split("\n"), template.split("\n"))) {
    if (conflict) clashes.push(line);
    lines.push(conflict ? conflict.a : ok);
    line += lines.at(-1)!.length;
  }
  return { text: lines.flat().join("\n"), clashes };
}
