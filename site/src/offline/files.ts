/** The files of this page's edition, from the cache of this course or from the server. */

import { addressOf, ownEdition, ROOT } from "./address.js";
import { download } from "./server.js";

/** The cache of this course. It has each file under its address, so editions share what is the same in them. */
export const CACHE = `course at ${ROOT}`;

/** Fetch a file, never one of another edition, or fail with a sentence for the student. What has come is kept. */
export async function fetchFile(file: string): Promise<Response> {
  if (!ownEdition().files[file]) return download(file);
  const address = addressOf(file);
  const cache = await (async () => caches.open(CACHE))().catch(() => undefined); // a browser may have or allow none
  const kept = await cache?.match(address).catch(() => undefined);
  if (kept) return kept;
  const response = await download(file);
  cache?.put(address, response.clone()).catch(() => undefined);
  return response;
}
