/**
 * The service worker, which is built as `offline.js`. It serves the stored edition, so that the
 * site works without a network.
 */

import { getFileUrl, SITE_ROOT } from "./edition.js";
import {
  isOverdue,
  readStoredEdition,
  removeOtherEditions,
  type StoredEdition,
  storeNewestEdition,
} from "./edition_store.js";
import { readCache } from "./files.js";
import {
  isLegacySiteActive,
  markLegacySiteReplaced,
  readLegacyCache,
  removeLegacyFiles,
} from "./legacy_caches.js";
import { bypassCaches, fetchUncached } from "./server.js";

// TypeScript's types for workers conflict with those for the DOM, so we declare what we use.
interface ServiceWorkerEvent extends MessageEvent<string> {
  request: Request;
  waitUntil(work: Promise<unknown>): void;
  respondWith(response: Promise<Response>): void;
}

interface WindowClient {
  url: string;
  navigate(url: string): Promise<unknown>;
}

interface ServiceWorkerScope {
  addEventListener(type: string, listener: (event: ServiceWorkerEvent) => void): void;
  skipWaiting(): Promise<void>;
  clients: {
    claim(): Promise<void>;
    matchAll(options: { includeUncontrolled: boolean }): Promise<WindowClient[]>;
  };
}

const scope = self as unknown as ServiceWorkerScope;

const INDEX_FILE = "index.html";

/** Return the file of the site that a URL refers to, or null if it is outside the site's folder. */
function getFileAt(url: string): string | null {
  const urlWithoutQuery = url.split(/[?#]/)[0]!;
  if (!urlWithoutQuery.startsWith(SITE_ROOT)) return null;
  return urlWithoutQuery.slice(SITE_ROOT.length) || INDEX_FILE;
}

/** Return the tabs and frames in which this course is open. */
async function findOpenPages(options: { includeUncontrolled: boolean }): Promise<WindowClient[]> {
  const clients = await scope.clients.matchAll(options);
  return clients.filter((client) => getFileAt(client.url) === INDEX_FILE);
}

/**
 * Store the server's edition for offline use. Return its version, or null if it cannot be stored
 * completely. A lock keeps an old and a new service worker from doing this at the same time.
 * `afterward` is called with the stored edition while the lock is still held.
 */
async function updateStore(
  afterward?: (stored: StoredEdition) => Promise<void>,
): Promise<string | null> {
  try {
    return await navigator.locks.request(SITE_ROOT, async () => {
      const stored = await storeNewestEdition();
      await afterward?.(stored);
      return stored.version;
    });
  } catch {
    return null;
  }
}

/** Store the site, and then take over from any earlier service worker. */
async function install(): Promise<void> {
  // A page of the first release stays empty until we take over, so it must not wait for downloads.
  const isUrgent = await isLegacySiteActive();
  if (!isUrgent) await updateStore();
  await scope.skipWaiting();
}

async function activate(): Promise<void> {
  if (await isLegacySiteActive()) await reloadLegacyPages();
  await scope.clients.claim();
}

/** Reload the open pages of the first release, which cannot read the current `course.json`. */
async function reloadLegacyPages(): Promise<void> {
  await markLegacySiteReplaced().catch(() => undefined);
  for (const page of await findOpenPages({ includeUncontrolled: false })) {
    // Awaiting this would deadlock, because a navigation finishes only after the activation.
    page.navigate(bypassCaches(page.url)).catch(() => undefined);
  }
}

/**
 * Update the store for a page that has sent the name of its edition, and reply with the stored
 * version. Other editions are removed once no open page can need them.
 */
async function handleMessage(event: ServiceWorkerEvent): Promise<void> {
  const version = await updateStore(async ({ edition }) => {
    const pages = await findOpenPages({ includeUncontrolled: true });
    if (pages.length === 1 && event.data === edition.name) {
      await Promise.all([removeOtherEditions(edition), removeLegacyFiles()]);
    }
  });
  event.ports[0]?.postMessage(version);
}

/** Answer a request for a file of this site. All other requests are left to the browser. */
function handleFetch(event: ServiceWorkerEvent): void {
  const { request } = event;
  const file = getFileAt(request.url);
  if (request.method !== "GET" || file === null || request.cache === "no-store") return;
  const isPageLoad = file === INDEX_FILE && request.mode === "navigate";
  event.respondWith(isPageLoad ? servePage(request) : serveFile(request, file));
}

/** Return the page of the stored edition, or the server's if that is missing or long outdated. */
async function servePage(request: Request): Promise<Response> {
  const stored = await readStoredEdition();
  let storedPage: Response | undefined;
  if (stored) {
    storedPage = await readCache(getFileUrl(INDEX_FILE, stored.edition));
    if (storedPage && !isOverdue(stored)) return storedPage;
  }
  try {
    return await fetchUncached(INDEX_FILE);
  } catch {
    const fallbackPage = storedPage ?? (await readLegacyCache(SITE_ROOT));
    // As a last resort, let the server respond as it likes: with a login form, for example.
    return fallbackPage ?? fetch(request);
  }
}

/** Return a file from the caches, or else from the network. */
async function serveFile(request: Request, file: string): Promise<Response> {
  // A URL with a digest identifies its content, whichever edition it belongs to.
  const hasDigest = new URL(request.url).search !== "";
  const cachedResponse = hasDigest
    ? await readCache(request.url)
    : await readByName(request.url, file);
  return cachedResponse ?? fetch(request);
}

/** Look up a URL without a digest: in the first release's cache, and then in the stored edition. */
async function readByName(url: string, file: string): Promise<Response | undefined> {
  const stored = await readStoredEdition();
  const legacyResponse = await readLegacyCache(url);
  if (legacyResponse) return legacyResponse;
  return stored ? readCache(getFileUrl(file, stored.edition)) : undefined;
}

scope.addEventListener("install", (event) => event.waitUntil(install()));
scope.addEventListener("activate", (event) => event.waitUntil(activate()));
scope.addEventListener("message", (event) => event.waitUntil(handleMessage(event)));
scope.addEventListener("fetch", handleFetch);
