/** The files of an edition, checked against their digests and kept in the cache of this course. */

import { addressOf, ownEdition, ROOT } from "./address.js";

/** Open the cache of this course, if the browser allows one. */
export async function openCache(): Promise<Cache | undefined> {
  try {
    return await caches.open(`course at ${ROOT}`);
  } catch {
    return undefined;
  }
}

/** Fetch a file as the server has it now: no cache on the way knows the address. */
export async function fetchAnew(file: string, options: RequestInit = {}): Promise<Response> {
  const address = new URL(addressOf(file));
  address.search = `now=${Math.random().toString(36).slice(2)}`;
  const response = await fetch(address, { ...options, cache: "no-store" });
  if (!response.ok) throw new Error(`The server does not give ${file} (${response.status}).`);
  return response;
}

/** Return a digest in the form in which `fetch` checks it. */
export const integrityOf = (digest: string): string => `sha256-${digest.replaceAll("-", "+").replaceAll("_", "/")}`;

/** Download a file of an edition, and never that of another one. */
export async function download(file: string, edition = ownEdition()): Promise<Response> {
  const digest = edition.files[file];
  if (!digest) return fetchAnew(file);
  const integrity = integrityOf(digest);
  return fetch(addressOf(file, edition), { integrity, cache: "force-cache" })
    .catch(() => fetchAnew(file, { integrity }))
    .catch(() => {
      throw new Error(`${file} cannot be fetched: there is no network, or the site has changed. Reload the page.`);
    });
}

/** Return a response as it can be stored, and given again for any request. */
export async function storable(response: Response): Promise<Response> {
  const headers = new Headers(response.headers);
  for (const name of ["vary", "content-encoding", "content-length"]) headers.delete(name);
  return new Response(await response.arrayBuffer(), { headers });
}

/** Fetch a file of this page's edition, or fail with a sentence for the student. What has come once is kept. */
export async function fetchFile(file: string): Promise<Response> {
  const address = addressOf(file);
  const cache = ownEdition().files[file] ? await openCache() : undefined;
  const kept = await cache?.match(address).catch(() => undefined);
  if (kept) return kept;
  const response = await storable(await download(file));
  cache?.put(address, response.clone()).catch(() => undefined);
  return response;
}
