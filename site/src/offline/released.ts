/** What the first release of the site has stored for this course: caches named `?VERSION`, with the files under their plain names. */

import { ROOT } from "./address.js";

async function cacheNames(): Promise<string[]> {
  const names = (await caches.keys()).filter((name) => name.startsWith("?"));
  const marks = await Promise.all(names.map((cacheName) => caches.match(`${ROOT}course.json`, { cacheName })));
  return names.filter((_, place) => marks[place]);
}

/** Return a file for a page of the release that is still open. */
export async function releasedFile(address: string): Promise<Response | undefined> {
  const cacheName = (await cacheNames().catch(() => [])).at(-1);
  return cacheName ? caches.match(address, { cacheName }) : undefined;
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
