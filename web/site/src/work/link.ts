/**
 * Shares a program as a link. The parameter `program` holds its text, deflated and in URL-safe
 * Base64. `sum` holds its fingerprint, to detect a damaged link; links of earlier releases lack it.
 */

import {
  computeFingerprint,
  MAX_PROGRAM_BYTES,
  normalizeNewlines,
  UnusableProgramError,
} from "./program_text.js";

/** The length of the longest link that the site creates. */
const MAX_LINK_LENGTH = 32_000;
/** The length of the longest `program` parameter that the site accepts. */
const MAX_ENCODED_LENGTH = 200_000;
/** Deflate compresses a thousandfold at most, so one chunk inflates to no more than a megabyte. */
const CHUNK_BYTES = 1000;
/** Matches punctuation that has been copied along from the sentence around a link. */
const TRAILING_PUNCTUATION = /[.,;:!?)\]>"']{1,4}$/;

const TOO_LONG_TO_SHARE = "This program is too long for a link: use “Save as file” to share it.";
const TOO_LONG_TO_OPEN = "The program in this link is too long to be opened: ask for the file.";
const DAMAGED_LINK =
  "This link is damaged or cut off, so its program was not opened: " +
  "ask for the whole link or the file.";

/**
 * Return a link to a page with some parameters and, unless it is null, a program. Throws an
 * `UnusableProgramError` if the program is too long.
 */
export async function createLink(
  pageUrl: string,
  parameters: URLSearchParams,
  program: string | null,
): Promise<string> {
  const linkParameters = new URLSearchParams(parameters);
  if (program !== null) {
    const utf8 = new Blob([program]);
    if (utf8.size > MAX_PROGRAM_BYTES) throw new UnusableProgramError(TOO_LONG_TO_SHARE);
    // Encoding replaces lone surrogates, so take the fingerprint of the text that will arrive.
    linkParameters.set("sum", computeFingerprint(await utf8.text()));
    linkParameters.set("program", encodeBase64Url(await deflate(utf8)));
  }
  const [urlWithoutHash] = pageUrl.split("#");
  const link = `${urlWithoutHash}#${linkParameters}`;
  if (link.length > MAX_LINK_LENGTH) throw new UnusableProgramError(TOO_LONG_TO_SHARE);
  return link;
}

/**
 * Return the program in a link's parameters, or null if there is none. Throws an
 * `UnusableProgramError` if it is damaged or too long.
 */
export async function readProgramFromLink(parameters: URLSearchParams): Promise<string | null> {
  const expectedFingerprint = parameters.get("sum");
  if (!parameters.has("program") && expectedFingerprint === null) return null;
  const text = await decodeProgram(parameters.get("program") ?? "");
  if (expectedFingerprint !== null && expectedFingerprint !== computeFingerprint(text)) {
    throw new UnusableProgramError(DAMAGED_LINK);
  }
  return normalizeNewlines(text);
}

/** Decode the `program` parameter of a link. Any failure becomes an `UnusableProgramError`. */
async function decodeProgram(encodedProgram: string): Promise<string> {
  if (encodedProgram.length > MAX_ENCODED_LENGTH) throw new UnusableProgramError(TOO_LONG_TO_OPEN);
  try {
    return await inflate(decodeBase64Url(encodedProgram.replace(TRAILING_PUNCTUATION, "")));
  } catch (error) {
    if (error instanceof UnusableProgramError) throw error;
    throw new UnusableProgramError(DAMAGED_LINK);
  }
}

function encodeBase64Url(bytes: Uint8Array): string {
  const binaryString = Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  return btoa(binaryString).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}

function decodeBase64Url(text: string): Uint8Array {
  const binaryString = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  return Uint8Array.from(binaryString, (character) => character.charCodeAt(0));
}

async function deflate(content: Blob): Promise<Uint8Array> {
  const stream = content.stream().pipeThrough(new CompressionStream("deflate-raw"));
  return new Uint8Array(await new Response(stream).arrayBuffer());
}

/** Inflate a UTF-8 text bit by bit, and give up as soon as it is too large to be a program. */
async function inflate(bytes: Uint8Array): Promise<string> {
  const reader = streamInChunks(bytes)
    .pipeThrough(new DecompressionStream("deflate-raw"))
    .getReader();
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let text = "";
  let totalBytes = 0;
  while (true) {
    const { done, value: chunk } = await reader.read();
    if (done) return text + decoder.decode();
    totalBytes += chunk.length;
    if (totalBytes > MAX_PROGRAM_BYTES) {
      await reader.cancel().catch(() => undefined);
      throw new UnusableProgramError(TOO_LONG_TO_OPEN);
    }
    text += decoder.decode(chunk, { stream: true });
  }
}

/** Return a stream that delivers some bytes in small chunks, each only when it is asked for. */
function streamInChunks(bytes: Uint8Array): ReadableStream<BufferSource> {
  let offset = 0;
  return new ReadableStream({
    pull(controller) {
      if (offset >= bytes.length) {
        controller.close();
        return;
      }
      controller.enqueue(bytes.slice(offset, offset + CHUNK_BYTES));
      offset += CHUNK_BYTES;
    },
  });
}
