/**
 * The service worker's offline copy of the site. It serves one complete edition, and switches to
 * the next only when that is complete too.
 */

import { type Edition, getFileUrl, SITE_ROOT } from "./edition.js";
import { CACHE_NAME, readCache } from "./files.js";
import {
  download,
  fetchEdition,
  fetchPublishedVersion,
  fetchUncached,
  isEditedByHand,
} from "./server.js";

/** The edition that a visit gets. It is stored in the cache as JSON. */
export interface StoredEdition {
  version: string;
  edition: Edition;
  /** When the server was first seen with another edition, which is not completely stored yet. */
  behindSince?: number;
}

/** The cache key of the `StoredEdition`. Writing this one entry switches editions atomically. */
const RECORD_URL = `${SITE_ROOT}?stored`;
const PARALLEL_DOWNLOADS = 4;
/**
 * Any upload is done sooner than this. If an edition still cannot be stored, the cause is a quota
 * or a server that alters files, and neither may keep a student on the old edition.
 */
const MAX_DELAY_MS = 60 * 60 * 1000;

export async function readStoredEdition(): Promise<StoredEdition | undefined> {
  const response = await readCache(RECORD_URL);
  return response?.json();
}

/** Return whether the stored edition has lagged behind the server's for too long to be served. */
export function isOverdue({ behindSince }: StoredEdition): boolean {
  return behindSince !== undefined && Date.now() - behindSince > MAX_DELAY_MS;
}

/** Store what is missing of the server's edition, and switch to it. Rejects if any file fails. */
export async function storeNewestEdition(): Promise<StoredEdition> {
  const [cache, previous, published] = await Promise.all([
    caches.open(CACHE_NAME),
    readStoredEdition(),
    fetchPublishedVersion(),
  ]);
  const isSameEdition = previous !== undefined && previous.edition.name === published.edition;
  const isUpdate = !isSameEdition || previous.version !== published.version;
  if (previous && isUpdate) {
    // Record the lag before downloading, so that `isOverdue` can notice if the update keeps
    // failing.
    const behindSince = previous.behindSince ?? Date.now();
    await cache.put(RECORD_URL, Response.json({ ...previous, behindSince }));
  }

  const edition = isSameEdition ? previous.edition : await fetchEdition(published.edition);
  const newest = { version: published.version, edition };
  // A file that was edited by hand keeps its URL, so its presence in the cache proves nothing.
  const needsAllFiles = isUpdate && (hasManualEdits(previous) || hasManualEdits(newest));
  const files = needsAllFiles ? Object.keys(edition.files) : await findMissingFiles(cache, edition);
  await storeFiles(cache, files, newest);
  await cache.put(RECORD_URL, Response.json(newest));
  return newest;
}

/** Remove all files from the cache that the given edition does not need. */
export async function removeOtherEditions(edition: Edition): Promise<void> {
  const cache = await caches.open(CACHE_NAME);
  const neededUrls = new Set(Object.keys(edition.files).map((file) => getFileUrl(file, edition)));
  neededUrls.add(RECORD_URL);
  for (const request of await cache.keys()) {
    if (!neededUrls.has(request.url)) await cache.delete(request);
  }
}

function hasManualEdits(stored: StoredEdition | undefined): boolean {
  return stored !== undefined && isEditedByHand(stored.version, stored.edition);
}

/** Return the files of an edition that a cache does not hold. */
async function findMissingFiles(cache: Cache, edition: Edition): Promise<string[]> {
  const requests = await cache.keys();
  const cachedUrls = new Set(requests.map((request) => request.url));
  return Object.keys(edition.files).filter((file) => !cachedUrls.has(getFileUrl(file, edition)));
}

/** Download some files of the `target` edition into a cache, a few at a time. */
async function storeFiles(cache: Cache, files: string[], target: StoredEdition): Promise<void> {
  const { edition } = target;
  const queue = files.values(); // the downloaders share this iterator, so each file is taken once
  async function runDownloader(): Promise<void> {
    for (const file of queue) {
      const response = hasManualEdits(target)
        ? await fetchUncached(file)
        : await download(file, edition);
      await cache.put(getFileUrl(file, edition), response);
    }
  }
  await Promise.all(Array.from({ length: PARALLEL_DOWNLOADS }, runDownloader));
}
