/** The addresses of the files of an edition. */

/** An edition, as `emulators/handout/site_edition.py` writes it: its name, and the digest of each file.
 * A file without a digest has the name of the edition in its text. A page has its digest there, because some servers add to pages. */
export interface Edition { name: string; files: Record<string, string> }

/** The folder of the site. */
export const ROOT = new URL("./", import.meta.url).href;

/** The edition that this page or worker belongs to. */
export const ownEdition = (): Edition => (globalThis as unknown as { EDITION: Edition }).EDITION;

/** Return the address of a file. It changes with the content, so no cache answers with that of another edition. */
export function addressOf(file: string, edition = ownEdition()): string {
  const address = ROOT + file.split("/").map(encodeURIComponent).join("/");
  return Object.hasOwn(edition.files, file) ? `${address}?${(edition.files[file] || edition.name).slice(0, 16)}` : address;
}

/** Return the address at which to start a module as a worker. A frame without an origin can only import it. */
export function workerAddress(file: string): string {
  const address = addressOf(file);
  return origin === "null" ? `data:text/javascript,${encodeURIComponent(`import ${JSON.stringify(address)}`)}` : address;
}

/** Return whether a file is one that the browser fetches by itself, so that the page cannot check it first. */
export const isCode = (file: string): boolean => /^[^/]+\.(js|css)$/.test(file);

/** Return whether this course's service worker answers the page, and not none or that of a folder above. */
export function hasServiceWorker(): boolean {
  try {
    return navigator.serviceWorker.controller!.scriptURL.startsWith(`${ROOT}offline.js`);
  } catch {
    return false;
  }
}
