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
import { fetchUncached } from "./server.js";

// TypeScript's types for workers conflict with those for the DOM, so we declare what we use.
interface ServiceWorkerEvent extends MessageEvent<string> {
  request: Request;
  waitUntil(work: Promise<unknown>): void;
  respondWith(response: Promise<Response>): void;
}

interface WindowClient {
  url: string;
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
async function findOpenPages(): Promise<WindowClient[]> {
  const clients = await scope.clients.matchAll({ includeUncontrolled: true });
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
  await updateStore();
  await scope.skipWaiting();
}

/**
 * Update the store for a page that has sent the name of its edition, and reply with the stored
 * version. Other editions are removed once no open page can need them.
 */
async function handleMessage(event: ServiceWorkerEvent): Promise<void> {
  const version = await updateStore(async ({ edition }) => {
    const pages = await findOpenPages();
    if (pages.length === 1 && event.data === edition.name) await removeOtherEditions(edition);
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
    // As a last resort, let the server respond as it likes: with a login form, for example.
    return storedPage ?? fetch(request);
  }
}

/** Return a file from the caches, or else from the network. */
async function serveFile(request: Request, file: string): Promise<Response> {
  // A URL with a digest identifies its content, whichever edition it belongs to.
  const hasDigest = new URL(request.url).search !== "";
  const cachedResponse = hasDigest ? await readCache(request.url) : await readByName(file);
  return cachedResponse ?? fetch(request);
}

/** Look up a file in the stored edition. */
async function readByName(file: string): Promise<Response | undefined> {
  const stored = await readStoredEdition();
  return stored ? readCache(getFileUrl(file, stored.edition)) : undefined;
}

scope.addEventListener("install", (event) => event.waitUntil(install()));
scope.addEventListener("activate", (event) => event.waitUntil(scope.clients.claim()));
scope.addEventListener("message", (event) => event.waitUntil(handleMessage(event)));
scope.addEventListener("fetch", handleFetch);
