/** What the first release of the site has stored for this course: caches named `?VERSION`, with the files under their plain names. */

import { ROOT } from "./address.js";

/** In a cache of the release, it says that this course's pages of the release have been replaced. */
const REPLACED = `${ROOT}?replaced`;

async function cacheNames(): Promise<string[]> {
  const names = (await caches.keys()).filter((name) => name.startsWith("?"));
  const marks = await Promise.all(names.map((cacheName) => caches.match(`${ROOT}course.json`, { cacheName })));
  return names.filter((_, place) => marks[place]);
}

/** Return a file of the release, which serves a student without a network until an edition is stored. */
export async function releasedFile(address: string): Promise<Response | undefined> {
  const cacheName = (await cacheNames().catch(() => [])).at(-1);
  return cacheName ? caches.match(address, { cacheName }) : undefined;
}

/** Return whether the service worker of the release has answered this course's pages until now. */
export const isReleaseAtWork = async (): Promise<boolean> => Boolean(await releasedFile(ROOT)) && !await releasedFile(REPLACED);

export async function noteReplaced(): Promise<void> {
  for (const name of await cacheNames()) await (await caches.open(name)).put(REPLACED, new Response());
}

/** Remove the files of this course. Two courses of the same version share a cache. */
export async function removeReleased(): Promise<void> {
  for (const name of await cacheNames()) {
    const cache = await caches.open(name);
    const addresses = (await cache.keys()).map((request) => request.url);
    const inner = addresses.flatMap((address) => /^(.*\/)course\.json$/.exec(address)?.[1] ?? []).filter((root) => root.length > ROOT.length);
    const own = addresses.filter((address) => address.startsWith(ROOT) && !inner.some((root) => address.startsWith(root)));
    if (own.length === addresses.length) await caches.delete(name);
    else await Promise.all(own.map((address) => cache.delete(address)));
  }
}
