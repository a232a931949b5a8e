/** The files of this page's edition, from the cache of this course or from the server. */

import { addressOf, ownEdition, ROOT } from "./address.js";
import { download } from "./server.js";

/** The cache of this course. It has each file under its address, so editions share what is the same in them. */
export const CACHE = `course at ${ROOT}`;

/** Return what the cache has at an address. A browser may have or allow no caches. */
export const kept = (address: string): Promise<Response | undefined> => (async () => caches.match(address, { cacheName: CACHE }))().catch(() => undefined);

const keep = async (address: string, response: Response): Promise<void> => (await caches.open(CACHE)).put(address, response);

/** Fetch a file, never one of another edition, or fail with a sentence for the student. What has come is kept. */
export async function fetchFile(file: string): Promise<Response> {
  if (!ownEdition().files[file]) return download(file);
  const address = addressOf(file);
  const earlier = await kept(address);
  if (earlier) return earlier;
  const response = await download(file);
  keep(address, response.clone()).catch(() => undefined);
  return response;
}

/** The texts that the first script of the page has asked for. That script has its own copy of this module. */
const ahead = (globalThis as { AHEAD?: Map<string, Promise<string | undefined>> }).AHEAD ??= new Map<string, Promise<string | undefined>>();

/** Begin to fetch a text that will soon be asked for. */
export function fetchAhead(file: string): void {
  ahead.set(file, download(file).then((response) => response.text()).catch(() => undefined));
}

/** Return the text of a file, as `fetchFile` has it. One that was fetched ahead waits for no other task of the page. */
export const fetchText = async (file: string): Promise<string> => await ahead.get(file) ?? (await fetchFile(file)).text();
