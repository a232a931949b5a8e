/** Downloads files from the server, verifies them, and gets past caches that hold stale copies. */

import { type Edition, getFileUrl, getOwnEdition, SITE_ROOT } from "./edition.js";

/** The fields of `course.json` that identify what the server has. */
export interface PublishedVersion {
  /** The same as `edition`, unless an instructor has edited the site by hand. */
  version: string;
  edition: string;
}

export const OFFLINE_OR_CHANGED = "You are offline, or the site has changed. Reload the page.";

/** The query parameter with which a page bypasses the caches. The early script removes it again. */
export const CACHE_BYPASS_PARAMETER = "edition";

/** Matches the scripts and the style sheet, which the browser loads without the page's checks. */
const CODE_FILE = /^[^/]+\.(js|css)$/;
const EDITION_IN_PAGE = /EDITION=(\{.*?\});/;

/** Return whether an instructor has changed the version, to say that the digests do not apply. */
export function isEditedByHand(version: string, edition: Edition): boolean {
  return version !== edition.name;
}

/** Return a URL for the same page that no cache has seen. */
export function bypassCaches(pageUrl: string): string {
  const url = new URL(pageUrl);
  url.searchParams.set(CACHE_BYPASS_PARAMETER, createNonce());
  return url.href;
}

/** Fetch a file as the server has it now, without verifying it. */
export function fetchUncached(file: string): Promise<Response> {
  return fetchCacheable(`${SITE_ROOT}${file}?now=${createNonce()}`, { cache: "no-store" });
}

export async function fetchPublishedVersion(): Promise<PublishedVersion> {
  const response = await fetchUncached("course.json");
  return response.json();
}

/**
 * Return the edition that the server's `index.html` belongs to. Reject if its name is not
 * `expectedName`, which happens while an upload of the site is only half done.
 */
export async function fetchEdition(expectedName: string): Promise<Edition> {
  const response = await fetchUncached("index.html");
  const html = await response.text();
  const [, json] = EDITION_IN_PAGE.exec(html)!;
  const edition: Edition = JSON.parse(json!);
  if (edition.name !== expectedName) {
    throw new Error("index.html and course.json belong to different versions of the site");
  }
  return edition;
}

/** Download a file of an edition, or reject with a message for the student. */
export async function download(file: string, edition = getOwnEdition()): Promise<Response> {
  const url = getFileUrl(file, edition);
  const [urlWithoutQuery] = url.split("?");
  const attempts = [
    () => fetchVerified(url, "force-cache", file, edition),
    // A cache may have picked up the wrong content during an upload.
    () => fetchVerified(`${urlWithoutQuery}?now=${createNonce()}`, "no-store", file, edition),
    () => fetchIfEditedByHand(file, edition),
  ];
  for (const attempt of attempts) {
    try {
      return await attempt();
    } catch {
      continue;
    }
  }
  throw new Error(`${file} cannot be fetched. ${OFFLINE_OR_CHANGED}`);
}

/** Refresh any script or style sheet for which the HTTP cache holds another edition's content. */
export async function repairCachedCode(): Promise<void> {
  const edition = getOwnEdition();
  const codeFiles = Object.keys(edition.files).filter((file) => CODE_FILE.test(file));
  const repairs = codeFiles.map(async (file) => {
    const url = getFileUrl(file);
    try {
      await fetchVerified(url, "force-cache", file, edition);
    } catch {
      await fetchCacheable(url, { cache: "reload" });
    }
  });
  await Promise.allSettled(repairs);
}

function createNonce(): string {
  return Math.random().toString(36).slice(2);
}

/** Fetch a URL completely, and return a response that can be cached and served to any request. */
async function fetchCacheable(url: string, options: RequestInit): Promise<Response> {
  const response = await fetch(url, options);
  if (!response.ok) throw new Error(`${url} returned ${response.status}`);
  const headers = new Headers(response.headers);
  for (const name of ["vary", "content-encoding", "content-length"]) {
    headers.delete(name);
  }
  return new Response(await response.arrayBuffer(), { headers });
}

/** Fetch a URL, and reject unless its content is that of `file` in the given edition. */
async function fetchVerified(
  url: string,
  cache: RequestCache,
  file: string,
  edition: Edition,
): Promise<Response> {
  const digest = edition.files[file];
  if (digest && !file.endsWith(".html")) {
    const standardBase64 = digest.replaceAll("-", "+").replaceAll("_", "/");
    return fetchCacheable(url, { cache, integrity: `sha256-${standardBase64}` });
  }
  // The other files cannot be hashed, but they contain their digest or the edition's name.
  const response = await fetchCacheable(url, { cache });
  const text = await response.clone().text();
  if (!text.includes(digest || edition.name)) {
    throw new Error(`${file} belongs to a different version of the site`);
  }
  return response;
}

/** Fetch a file unverified, provided that the server has this edition and it was edited by hand. */
async function fetchIfEditedByHand(file: string, edition: Edition): Promise<Response> {
  const published = await fetchPublishedVersion();
  if (published.edition !== edition.name || !isEditedByHand(published.version, edition)) {
    throw new Error(`${file} belongs to a different version of the site`);
  }
  return fetchUncached(file);
}
