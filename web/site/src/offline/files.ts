/** Provides the files of this page's edition, from the course's cache or else from the server. */

import { getFileUrl, getOwnEdition, SITE_ROOT } from "./edition.js";
import { download } from "./server.js";

/** The name of the course's cache. Its keys are URLs, so editions share their unchanged files. */
export const CACHE_NAME = `course at ${SITE_ROOT}`;

/** The page of the player, without a run. */
export const PLAYER_FILE = "player.html";

/** The text of each prefetched file, or undefined if its download has failed. */
type PrefetchedTexts = Map<string, Promise<string | undefined>>;

// The early script has its own copy of this module, so the two share the map through a global.
const globals = globalThis as { PREFETCHED_TEXTS?: PrefetchedTexts };
globals.PREFETCHED_TEXTS ??= new Map();
const prefetchedTexts = globals.PREFETCHED_TEXTS;

/** Return what the course's cache holds for a URL, if anything. */
export async function readCache(url: string): Promise<Response | undefined> {
  try {
    return await caches.match(url, { cacheName: CACHE_NAME });
  } catch {
    return undefined; // the browser has no caches, or forbids them here
  }
}

/** Put a response into the course's cache, if the browser allows it. */
async function writeCache(url: string, response: Response): Promise<void> {
  try {
    const cache = await caches.open(CACHE_NAME);
    await cache.put(url, response);
  } catch {
    // The file will be downloaded again when it is needed.
  }
}

/** Return a file of this edition and cache it, or reject with a message for the student. */
export async function fetchFile(file: string): Promise<Response> {
  const hasDigest = Boolean(getOwnEdition().files[file]);
  if (!hasDigest) return download(file);

  const url = getFileUrl(file);
  const cachedResponse = await readCache(url);
  if (cachedResponse) return cachedResponse;

  const response = await download(file);
  void writeCache(url, response.clone());
  return response;
}

/** Start to download a file that `fetchText` will soon be asked for. */
export function prefetchText(file: string): void {
  const text = download(file)
    .then((response) => response.text())
    .catch(() => undefined);
  prefetchedTexts.set(file, text);
}

/** Return the text of a file of this edition. A prefetched one needs no trip to the cache. */
export async function fetchText(file: string): Promise<string> {
  const prefetchedText = await prefetchedTexts.get(file);
  if (prefetchedText !== undefined) return prefetchedText;
  const response = await fetchFile(file);
  return response.text();
}
