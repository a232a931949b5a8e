/**
 * An edition is one consistent set of the site's files. Each file's URL contains its digest, so no
 * cache can mix two editions. `emulators/teaching/handout/site_edition.py` writes them.
 */

export interface Edition {
  name: string;
  /**
   * The digest of each file. It is empty for the files that contain the edition's name instead. An
   * HTML file also contains its digest, because some servers inject code, which changes its hash.
   */
  files: Record<string, string>;
}

/** The URL of the site's folder, with a trailing slash. */
export const SITE_ROOT = new URL("./", import.meta.url).href;

/** How many characters of a digest go into a URL. */
const SHORT_DIGEST_LENGTH = 16;

/** Return the edition that this page or worker belongs to. */
export function getOwnEdition(): Edition {
  return (globalThis as unknown as { EDITION: Edition }).EDITION;
}

/** Return the URL of a file of an edition. It changes whenever the file's content does. */
export function getFileUrl(file: string, edition = getOwnEdition()): string {
  const url = SITE_ROOT + file.split("/").map(encodeURIComponent).join("/");
  if (!Object.hasOwn(edition.files, file)) return url;
  const digest = edition.files[file] || edition.name;
  return `${url}?${digest.slice(0, SHORT_DIGEST_LENGTH)}`;
}

/** Return the URL from which to start a module as a worker. */
export function getWorkerUrl(file: string): string {
  const url = getFileUrl(file);
  if (origin !== "null") return url;
  // A sandboxed frame has no origin. It cannot start a worker from the site, but can import from
  // it.
  const script = `import ${JSON.stringify(url)}`;
  return `data:text/javascript,${encodeURIComponent(script)}`;
}

/** Return whether this course's service worker controls the page, and not a parent folder's. */
export function hasServiceWorker(): boolean {
  try {
    const { controller } = navigator.serviceWorker;
    return controller !== null && controller.scriptURL.startsWith(`${SITE_ROOT}offline.js`);
  } catch {
    return false; // the browser has no service workers, or forbids them here
  }
}
