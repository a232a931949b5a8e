/** The store of the service worker: one whole edition, which gives way to the next when that is whole too. */

import { addressOf, type Edition, ROOT } from "./address.js";
import { CACHE, kept } from "./files.js";
import { download, editionNamed, fetchAnew, isByHand, published } from "./server.js";

/** The edition that visits get. `behindSince` is when the server first had another one that could not be stored. */
export interface Stored { version: string; edition: Edition; behindSince?: number }

/** Where the cache has `Stored`. To write it is to change the edition, in one step. */
const RECORD = `${ROOT}?stored`;
const DOWNLOADS_AT_ONCE = 4;
/** An upload takes less. After that, a quota or a server that alters files must not keep a student behind. */
const MILLISECONDS_BEHIND = 60 * 60 * 1000;

export const stored = async (): Promise<Stored | undefined> => (await kept(RECORD))?.json();
export const isOutOfDate = ({ behindSince }: Stored): boolean => Date.now() - (behindSince ?? Infinity) > MILLISECONDS_BEHIND;

/** Store the server's edition, or what is missing of it. Fails if it cannot be had whole. */
export async function storeNewest(): Promise<Stored> {
  const [cache, before, { version, edition: name }] = await Promise.all([caches.open(CACHE), stored(), published()]);
  const record = (state: Stored) => cache.put(RECORD, Response.json(state));
  const isNew = before?.version !== version || before.edition.name !== name;
  if (before && isNew) await record({ behindSince: Date.now(), ...before });
  const newest = { version, edition: before?.edition.name === name ? before.edition : await editionNamed(name) };
  // A file that was changed by hand has the address of the original.
  const isDoubtful = isNew && [before, newest].some((state) => state && isByHand(state.version, state.edition));
  const present = new Set((await cache.keys()).map((request) => request.url));
  const lacking = Object.keys(newest.edition.files).filter((file) => isDoubtful || !present.has(addressOf(file, newest.edition))).values();
  await Promise.all(Array.from({ length: DOWNLOADS_AT_ONCE }, async () => {
    for (const file of lacking)
      await cache.put(addressOf(file, newest.edition), await (isByHand(version, newest.edition) ? fetchAnew(file) : download(file, newest.edition)));
  }));
  await record(newest);
  return newest;
}

/** Remove the files that only other editions have. */
export async function keepOnly(edition: Edition): Promise<void> {
  const cache = await caches.open(CACHE);
  const needed = new Set([RECORD, ...Object.keys(edition.files).map((file) => addressOf(file, edition))]);
  for (const request of await cache.keys()) if (!needed.has(request.url)) await cache.delete(request);
}
