/**
 * Reads a program from a file, in whichever encoding an editor has saved it, and saves it as one.
 */

import { createElement } from "../elements.js";
import { MAX_PROGRAM_BYTES, normalizeNewlines, UnusableProgramError } from "./program_text.js";

export interface FileContent {
  text: string;
  /** Whether the encoding was guessed, because the file is not Unicode and declares no encoding. */
  isGuessed: boolean;
}

/** Matches a Python file up to the end of its encoding declaration (PEP 263). */
const ENCODING_DECLARATION =
  /^(?<prefix>(?:[ \t\f]*(?:#.*)?\n)??[ \t\f]*#.*?coding[:=][ \t]*)(?<encoding>[-\w.]+)/;
/** The encodings that browsers know by another name than Python does. */
const BROWSER_ENCODING_NAMES: Record<string, string> = {
  latin: "latin1",
  latin9: "l9",
  macroman: "macintosh",
  cp932: "sjis",
  cp936: "gbk",
  cp949: "euc-kr",
  cp950: "big5",
};
/** Matches control characters that occur only in binary files. */
const BINARY_CHARACTER = /[\0-\x06\x0e-\x19]/;
/** Some old editors end a file with Ctrl+Z. */
const END_OF_FILE_MARK = /\x1a$/;
/** Safari reads a download only after it has asked the user, so its URL has to stay valid. */
const DOWNLOAD_URL_LIFETIME_MS = 60_000;

/** Read a program from a file, or throw an `UnusableProgramError` that says what is wrong. */
export async function readProgramFile(file: File): Promise<FileContent> {
  const bytes = await readBytes(file);
  const { text, isGuessed } = decodeProgram(bytes, file.name);
  if (!text.trim()) throw new UnusableProgramError(`${file.name} is empty, so it was not opened.`);
  return { text: declareUtf8(text).replace(END_OF_FILE_MARK, ""), isGuessed };
}

/** Return whether `name` is that of a lecture's `file`, or of a copy such as `demo (1).py`. */
export function isNamedAfter(name: string, file: string): boolean {
  const stem = file.replace(/\.\w+$/, "").toLowerCase();
  if (stem === "" || !name.toLowerCase().startsWith(stem)) return false;
  // `exercise12.py` is not a copy of `exercise1.py`.
  const continuesStem = /^[a-z\d]/i.test(name.slice(stem.length));
  return !continuesStem;
}

/** Let the browser save a program as a file. */
export function downloadProgram(fileName: string, text: string): void {
  const url = URL.createObjectURL(new Blob([text], { type: "text/x-python" }));
  createElement("a", { href: url, download: fileName }).click();
  setTimeout(() => URL.revokeObjectURL(url), DOWNLOAD_URL_LIFETIME_MS);
}

/** Return the content of a file, unless it is unreadable or too large to be a program. */
async function readBytes(file: File): Promise<Uint8Array> {
  if (file.size > MAX_PROGRAM_BYTES) {
    const limit = `${MAX_PROGRAM_BYTES / 1000} kB`;
    throw new UnusableProgramError(
      `${file.name} is too large for a program (over ${limit}): choose your .py file.`,
    );
  }
  try {
    return new Uint8Array(await file.arrayBuffer());
  } catch {
    throw new UnusableProgramError(`${file.name} cannot be read: save a copy and open that.`);
  }
}

/**
 * Decode a program as Unicode, or else in the encoding it declares, or else as Western European.
 */
function decodeProgram(bytes: Uint8Array, fileName: string): FileContent {
  const unicodeText = tryDecode(bytes, detectUnicodeEncoding(bytes));
  const westernText = tryDecode(bytes, "windows-1252")!; // this encoding accepts every byte
  if (BINARY_CHARACTER.test(unicodeText ?? westernText)) {
    throw new UnusableProgramError(`${fileName} is not a text file: choose your .py file.`);
  }
  if (unicodeText !== null) return { text: unicodeText, isGuessed: false };

  const encoding = ENCODING_DECLARATION.exec(westernText)?.groups?.encoding;
  if (!encoding) return { text: westernText, isGuessed: true };

  const text = tryDecodeAsPythonEncoding(bytes, encoding);
  if (text === null) {
    throw new UnusableProgramError(
      `${fileName} cannot be read as ${encoding}: save it as UTF-8 and open it again.`,
    );
  }
  return { text, isGuessed: false };
}

/** Tell UTF-16 from UTF-8 by a byte order mark, or by the zero byte of a first ASCII character. */
function detectUnicodeEncoding(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if ((first === 0xff && second === 0xfe) || second === 0) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || first === 0) return "utf-16be";
  return "utf-8";
}

/** Like `tryDecode`, but for an encoding that is spelled as in Python, such as `iso8859_2`. */
function tryDecodeAsPythonEncoding(bytes: Uint8Array, encoding: string): string | null {
  const hyphenatedName = encoding.replaceAll("_", "-");
  const compactName = encoding.toLowerCase().replace(/[-_]/g, "");
  const fallbackName = BROWSER_ENCODING_NAMES[compactName] ?? compactName;
  return tryDecode(bytes, hyphenatedName) ?? tryDecode(bytes, fallbackName);
}

/** Decode bytes into a text with `\n` as its newline. Return null if the encoding does not fit. */
function tryDecode(bytes: Uint8Array, encoding: string): string | null {
  try {
    return normalizeNewlines(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch {
    return null;
  }
}

/**
 * Correct a program's encoding declaration, since it will be run and saved as UTF-8 from now on.
 */
function declareUtf8(text: string): string {
  const encoding = ENCODING_DECLARATION.exec(text)?.groups?.encoding;
  if (!encoding || /^utf[-_]?8$/i.test(encoding)) return text;
  return text.replace(ENCODING_DECLARATION, "$<prefix>utf-8");
}
