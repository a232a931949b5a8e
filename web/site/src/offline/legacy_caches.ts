/**
 * The caches that the site's first release has left in a browser. They are named `?VERSION`, and
 * hold each file under a URL without a digest.
 */

import { SITE_ROOT } from "./edition.js";

/** An entry that we add to a legacy cache once we have reloaded this course's legacy pages. */
const REPLACED_MARKER = `${SITE_ROOT}?replaced`;

/** Return the names of the legacy caches that hold this course, the oldest first. */
async function findLegacyCaches(): Promise<string[]> {
  const cacheNames = [];
  for (const cacheName of await caches.keys()) {
    if (!cacheName.startsWith("?")) continue;
    const courseFile = await caches.match(`${SITE_ROOT}course.json`, { cacheName });
    if (courseFile) cacheNames.push(cacheName);
  }
  return cacheNames;
}

/** Look up a URL in the newest legacy cache, which serves offline until an edition is stored. */
export async function readLegacyCache(url: string): Promise<Response | undefined> {
  const cacheNames = await findLegacyCaches().catch(() => []);
  const cacheName = cacheNames.at(-1);
  return cacheName ? caches.match(url, { cacheName }) : undefined;
}

/** Return whether the first release's service worker has served this course until now. */
export async function isLegacySiteActive(): Promise<boolean> {
  const legacyPage = await readLegacyCache(SITE_ROOT);
  if (!legacyPage) return false;
  const marker = await readLegacyCache(REPLACED_MARKER);
  return !marker;
}

export async function markLegacySiteReplaced(): Promise<void> {
  for (const cacheName of await findLegacyCaches()) {
    const cache = await caches.open(cacheName);
    await cache.put(REPLACED_MARKER, new Response());
  }
}

/** Remove this course's files from the legacy caches, which courses of the same version share. */
export async function removeLegacyFiles(): Promise<void> {
  for (const cacheName of await findLegacyCaches()) {
    const cache = await caches.open(cacheName);
    const requests = await cache.keys();
    const urls = requests.map((request) => request.url);
    const ownUrls = selectOwnUrls(urls);
    if (ownUrls.length === urls.length) {
      await caches.delete(cacheName);
    } else {
      await Promise.all(ownUrls.map((url) => cache.delete(url)));
    }
  }
}

/** Select the URLs in this course's folder, except those of other courses in its subfolders. */
function selectOwnUrls(urls: string[]): string[] {
  const nestedRoots = urls
    .filter((url) => url.endsWith("/course.json"))
    .map((url) => url.slice(0, -"course.json".length))
    .filter((root) => root.length > SITE_ROOT.length);
  const isInNestedCourse = (url: string) => nestedRoots.some((root) => url.startsWith(root));
  return urls.filter((url) => url.startsWith(SITE_ROOT) && !isInNestedCourse(url));
}
