/** The addresses of the files of an edition. */

/** An edition, as `emulators/handout/site_edition.py` writes it: its name, and the digest of each file. */
export interface Edition { name: string; files: Record<string, string> }

/** The folder of the site. */
export const ROOT = new URL("./", import.meta.url).href;

/** The edition that this page or worker belongs to. */
export const ownEdition = (): Edition => (globalThis as { EDITION?: Edition }).EDITION ?? { name: "", files: {} };

/** Return the address of a file. It changes with the content, so no cache answers with that of another edition. */
export function addressOf(file: string, edition = ownEdition()): string {
  const address = ROOT + file.split("/").map(encodeURIComponent).join("/");
  return Object.hasOwn(edition.files, file) ? `${address}?${edition.files[file]!.slice(0, 12)}` : address;
}

/** Return the address at which to start a module as a worker. A frame without an origin can only import it. */
export function workerAddress(file: string): string {
  const address = addressOf(file);
  return origin === "null" ? `data:text/javascript,${encodeURIComponent(`import ${JSON.stringify(address)}`)}` : address;
}
