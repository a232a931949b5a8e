/** What a student has written: kept in this browser, as a file, or in a link. */

const PREFIX = "program:";

export const kept = (file: string): string | null => {
  try {
    return localStorage.getItem(PREFIX + file);
  } catch {
    return null;
  }
};

/** Keep a program, or forget it if it is the given one; return whether that worked. */
export const keep = (file: string, text: string, given: string): boolean => {
  try {
    if (text === given) localStorage.removeItem(PREFIX + file);
    else localStorage.setItem(PREFIX + file, text);
    return true;
  } catch {
    return false; // private mode, or no space
  }
};

const through = async (bytes: BlobPart, stream: CompressionStream | DecompressionStream): Promise<Uint8Array> =>
  new Uint8Array(await new Response(new Blob([bytes]).stream().pipeThrough(stream)).arrayBuffer());

/** Text as characters that a link may have. */
export const packed = async (text: string): Promise<string> => {
  const bytes = await through(text, new CompressionStream("deflate-raw"));
  let binary = "";
  for (const byte of bytes) binary += String.fromCharCode(byte);
  return btoa(binary).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
};

export const unpacked = async (code: string): Promise<string> => {
  const binary = atob(code.replaceAll("-", "+").replaceAll("_", "/"));
  const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0));
  return new TextDecoder().decode(await through(bytes, new DecompressionStream("deflate-raw")));
};

export const download = (name: string, text: string): void => {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/x-python" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
};
