/**
 * Estimates the width of text, and wraps it. Widths are in em.
 *
 * The estimates are those of `emulators/views/visualization/drawing.py`. They do not depend on the browser's fonts, so
 * the page and the window lay out a picture in the same way.
 */

import { minBy, range, sum } from "./collections";

/** Characters by their width in hundredths of an em. The widths are those of a wide font, so text fits in any. */
const CHARACTERS_BY_WIDTH = {
  28: "'ijl",
  32: " ,.IJ·",
  36: "/:;\\f|",
  40: "()-[]t",
  44: "!r",
  48: '"',
  52: "*_`–",
  56: "?Lcsz",
  60: "Fkvxy",
  64: "$0123456789EPSTYabdeghnopqu{}",
  68: "K",
  72: "ABCRVXZ",
  76: "HNU",
  80: "&DGOQ",
  84: "#+<=>^w~→✓✗×",
  88: "M",
  96: "%",
  100: "@Wm…",
};
const DEFAULT_WIDTH = 0.75;
const EAST_ASIAN_WIDTH = 1.1;
const FIRST_EAST_ASIAN_CHARACTER = "\u2e80";
const BOLD_FACTOR = 1.14;
/** A word, or a short vector such as `[1, 5, 0]`. */
const UNBREAKABLE = /(?:\[[-\d, ]{1,20}\]|\S)+/g;
const MAX_LABEL_WIDTH = 20;
const MAX_LABEL_LINES = 3;

const characterWidths = new Map<string, number>();
for (const [hundredths, characters] of Object.entries(CHARACTERS_BY_WIDTH)) {
  for (const character of characters) characterWidths.set(character, Number(hundredths) / 100);
}

export interface FontStyle {
  bold?: boolean;
}

export const BOLD: FontStyle = { bold: true };

function measureCharacter(character: string): number {
  if (character >= FIRST_EAST_ASIAN_CHARACTER) return EAST_ASIAN_WIDTH;
  return characterWidths.get(character) ?? DEFAULT_WIDTH;
}

/** Return an upper bound for the width of a text. */
export function measureText(text: string, { bold }: FontStyle = {}): number {
  const width = sum([...text].map(measureCharacter));
  return bold ? width * BOLD_FACTOR : width;
}

export function splitWords(text: string): string[] {
  return text.match(/\S+/g) ?? [];
}

/** Return the width of the widest line. */
export function measureLines(lines: string[], font: FontStyle): number {
  return Math.max(...lines.map((line) => measureText(line, font)));
}

/** Return the ways to write a label: in as few lines as possible, and in two narrow ones. */
export function listWrappings(text: string, availableWidth: number, font: FontStyle, isOneLine: boolean): string[][] {
  const maxWidth = Math.min(MAX_LABEL_WIDTH, availableWidth);
  const lines = wrapText(text, maxWidth, isOneLine ? 1 : MAX_LABEL_LINES, font);
  if (lines.length === 0) return [];
  const words = text.match(UNBREAKABLE)!;
  if (isOneLine || words.length === 1) return [lines];

  // A break after a comma or before a bracket reads better than any other.
  const allBreaks = range(1, words.length);
  const goodBreaks = allBreaks.filter((at) => /[,;]$/.test(words[at - 1]!) || /^[([{]/.test(words[at]!));
  const breaks = goodBreaks.length > 0 ? goodBreaks : allBreaks;
  const splits = breaks.map((at) => [words.slice(0, at).join(" "), words.slice(at).join(" ")]);
  const halves = minBy(splits, (split) => Math.round(1000 * measureLines(split, font)))!;
  if (measureLines(halves, font) > maxWidth) return [lines];
  return lines.length === 1 ? [lines, halves] : [halves];
}

/** Wrap a text into at most `maxLines` lines. An ellipsis replaces whatever does not fit. */
export function wrapText(text: string, maxWidth: number, maxLines: number, font: FontStyle = {}): string[] {
  const fits = (line: string) => measureText(line, font) <= maxWidth;
  const lines: string[] = [];
  for (const word of text.match(UNBREAKABLE) ?? []) {
    const lastLine = lines.at(-1) ?? "";
    if (lastLine && fits(`${lastLine} ${word}`)) {
      lines[lines.length - 1] = `${lastLine} ${word}`;
    } else if (lines.length < maxLines && !lastLine.endsWith("…")) {
      lines.push(fits(word) ? word : truncate(word, fits));
    } else {
      // The lines are used up, or the last line is already truncated. End it with an ellipsis and drop the rest.
      const withoutEllipsis = lastLine.replace(/…$/, "");
      lines[lines.length - 1] = truncate(`${withoutEllipsis} `, fits);
      break;
    }
  }
  return lines;
}

/** Shorten a text until it fits with an ellipsis: first word by word, then character by character. */
function truncate(text: string, fits: (line: string) => boolean): string {
  let prefix = text;
  while (prefix && !fits(`${prefix}…`)) {
    const lastSpace = prefix.trimEnd().lastIndexOf(" ");
    prefix = lastSpace >= 0 ? prefix.slice(0, lastSpace + 1) : prefix.replace(/.$/su, "");
  }
  return `${prefix}…`;
}
