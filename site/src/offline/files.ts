/** The files of this page's edition, from the cache of this course or from the server. */

import { addressOf, ownEdition, ROOT } from "./address.js";
import { download } from "./server.js";

/** The cache of this course. It has each file under its address, so editions share what is the same in them. */
export const CACHE = `course at ${ROOT}`;

/** Return what the cache has at an address. A browser may have or allow no caches. */
export const kept = (address: string): Promise<Response | undefined> => (async () => caches.match(address, { cacheName: CACHE }))().catch(() => undefined);

const keep = async (address: string, response: Response): Promise<void> => (await caches.open(CACHE)).put(address, response);

/** Fetch a file, never one of another edition, or fail with a sentence for the student. What has come is kept. */
export async function fetchFile(file: string): Promise<Response> {
  if (!ownEdition().files[file]) return download(file);
  const address = addressOf(file);
  const earlier = await kept(address);
  if (earlier) return earlier;
  const response = await download(file);
  keep(address, response.clone()).catch(() => undefined);
  return response;
}
