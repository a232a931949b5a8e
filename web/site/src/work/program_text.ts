/** Helpers for the text of a student's program. */

/** The size of the largest program that a file or a link may contain. */
export const MAX_PROGRAM_BYTES = 500_000;

const FNV_OFFSET_BASIS = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** A file or a link cannot be used. The message tells the student why. */
export class UnusableProgramError extends Error {}

/** The smallest single replacement that turns one text into another. */
export interface TextChange {
  /** The offset at which the texts begin to differ. */
  start: number;
  removed: string;
  inserted: string;
}

/** Convert all line endings to `\n`, as the editor does. */
export function normalizeNewlines(text: string): string {
  return text.replace(/\r\n?/g, "\n");
}

/** Return the 32-bit FNV-1a hash of a text, in base 36. */
export function hashText(text: string): string {
  let hash = FNV_OFFSET_BASIS;
  for (let index = 0; index < text.length; index++) {
    hash = Math.imul(hash ^ text.charCodeAt(index), FNV_PRIME);
  }
  const unsignedHash = hash >>> 0;
  return unsignedHash.toString(36);
}

/**
 * Return a short string that identifies a text. Browsers and links store it, so it must not change.
 */
export function computeFingerprint(text: string): string {
  return `${text.length.toString(36)}-${hashText(text)}`;
}

/** Compare two texts by leaving out their common prefix and their common suffix. */
export function findChange(before: string, after: string): TextChange {
  const maxCommonLength = Math.min(before.length, after.length);
  let prefixLength = 0;
  while (prefixLength < maxCommonLength && before[prefixLength] === after[prefixLength]) {
    prefixLength++;
  }
  let suffixLength = 0;
  while (
    prefixLength + suffixLength < maxCommonLength &&
    before.at(-1 - suffixLength) === after.at(-1 - suffixLength)
  ) {
    suffixLength++;
  }
  return {
    start: prefixLength,
    removed: before.slice(prefixLength, before.length - suffixLength),
    inserted: after.slice(prefixLength, after.length - suffixLength),
  };
}
