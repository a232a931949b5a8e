/** The text of a program: its limit, its ends of lines, and a short name for it. */

/** The most that a file or a link may bring. */
export const MOST_BYTES = 500_000;

/** Why a file or a link cannot be used, in a sentence for the student. */
export class Refusal extends Error {}

/** Return a text with the ends of lines that the editor gives it. */
export const withNewlines = (text: string): string => text.replace(/\r\n?/g, "\n");

/** Return a few characters that tell a text from others: its length and its FNV-1a hash. */
export function fingerprint(text: string): string {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  return `${text.length.toString(36)}-${(hash >>> 0).toString(36)}`;
}

export const randomName = (): string => Math.random().toString(36).slice(2, 10);
