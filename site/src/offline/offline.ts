/** Service worker: answers from the stored edition, so that the site works without a network. */

import { addressOf, ROOT } from "./address.js";
import { kept } from "./files.js";
import { isReleaseAtWork, noteReplaced, releasedFile, removeReleased } from "./released.js";
import { detour, fetchAnew } from "./server.js";
import { isOutOfDate, keepOnly, type Stored, stored, storeNewest } from "./store.js";

interface WorkerEvent extends MessageEvent<string> {
  waitUntil(work: Promise<unknown>): void;
  request: Request;
  respondWith(response: Promise<Response>): void;
}

interface Client { url: string; navigate(address: string): Promise<unknown> }

const worker = self as unknown as {
  addEventListener(kind: string, handler: (event: WorkerEvent) => void): void;
  skipWaiting(): Promise<void>;
  clients: { claim(): Promise<void>; matchAll(options: { includeUncontrolled: boolean }): Promise<Client[]> };
};

const PAGE = "index.html";

/** Return the file that an address names, if it is in the folder of the site. */
function fileAt(address: string): string | null {
  const path = address.split(/[?#]/)[0]!;
  return path.startsWith(ROOT) ? path.slice(ROOT.length) || PAGE : null;
}

/** Return the open pages of this course. */
async function pages(includeUncontrolled: boolean): Promise<Client[]> {
  return (await worker.clients.matchAll({ includeUncontrolled })).filter(({ url }) => fileAt(url) === PAGE);
}

/** Load the pages of the release anew: they take `course.json` from the server, cannot read it, and stay empty. */
async function replaceReleased(): Promise<void> {
  await noteReplaced().catch(() => undefined);
  for (const client of await pages(false)) client.navigate(detour(client.url)).catch(() => undefined); // it ends after the activation
}

/** Store the newest edition, if it can be had whole, and then go on. Two service workers take turns. */
async function store<Result>(then: (newest: Stored) => Promise<Result>): Promise<Result | null> {
  return await navigator.locks.request(ROOT, () => storeNewest().then(then)).catch(() => null);
}

/** Return the page of the stored edition, or else the server's. */
async function page(request: Request): Promise<Response> {
  const state = await stored();
  const own = state && await kept(addressOf(PAGE, state.edition));
  if (own && !isOutOfDate(state)) return own;
  // The last try lets the server answer as it likes, with a login for example.
  return fetchAnew(PAGE).catch(async () => own ?? await releasedFile(ROOT) ?? fetch(request));
}

/** Return a file: of any edition that is kept, if the address names one, or else of the stored edition. */
async function file(request: Request, name: string): Promise<Response> {
  if (new URL(request.url).search) return await kept(request.url) ?? fetch(request);
  const state = await stored();
  return await releasedFile(request.url) ?? (state && await kept(addressOf(name, state.edition))) ?? fetch(request);
}

worker.addEventListener("install", (event) => event.waitUntil((async () => {
  if (!await isReleaseAtWork()) await store(async () => null);
  await worker.skipWaiting();
})()));

worker.addEventListener("activate", (event) => event.waitUntil((async () => {
  if (await isReleaseAtWork()) await replaceReleased();
  await worker.clients.claim();
})()));

// A page tells the name of its edition. Earlier editions go when no page can need them.
worker.addEventListener("message", (event) => event.waitUntil(store(async ({ version, edition }) => {
  if ((await pages(true)).length === 1 && event.data === edition.name) await Promise.all([keepOnly(edition), removeReleased()]);
  return version;
}).then((version) => event.ports[0]?.postMessage(version))));

worker.addEventListener("fetch", (event) => {
  const { request } = event;
  const name = fileAt(request.url);
  if (request.method !== "GET" || name === null || request.cache === "no-store") return;
  event.respondWith(name === PAGE && request.mode === "navigate" ? page(request) : file(request, name));
});
