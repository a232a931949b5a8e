/** Service worker: keeps all files of the site, so that it works without a network. */

interface WorkerEvent {
  waitUntil(work: Promise<unknown>): void;
  request: Request;
  respondWith(response: Promise<Response>): void;
}

const worker = self as unknown as {
  location: Location;
  addEventListener(kind: string, handler: (event: WorkerEvent) => void): void;
  skipWaiting(): Promise<void>;
  clients: { claim(): Promise<void> };
};

/** The address that registers this worker names the version of the site. */
const version = new URL(worker.location.href).search;

worker.addEventListener("install", (event) => event.waitUntil((async () => {
  const files: string[] = await (await fetch("files.json", { cache: "no-cache" })).json();
  await (await caches.open(version)).addAll(files);
  await worker.skipWaiting();
})()));

worker.addEventListener("activate", (event) => event.waitUntil((async () => {
  for (const name of await caches.keys()) if (name !== version) await caches.delete(name);
  await worker.clients.claim();
})()));

worker.addEventListener("fetch", (event) => {
  if (event.request.method !== "GET" || new URL(event.request.url).origin !== worker.location.origin) return;
  event.respondWith((async () => {
    const stored = await caches.match(event.request, { ignoreSearch: true });
    if (stored && !event.request.url.endsWith("/course.json")) return stored;
    // The course says which version there is; without a network it is the one that is stored.
    return fetch(event.request).catch((error) => stored ?? Promise.reject(error));
  })());
});

export {};
