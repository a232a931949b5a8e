/** Loads Pyodide and the course into a worker. `emulators/teaching/handout/site_python.py` packs them. */

import { XzReadableStream } from "xz-decompress";
import { getOwnEdition, SITE_ROOT } from "../offline/edition.js";
import { fetchFile } from "../offline/files.js";
import { OFFLINE_OR_CHANGED } from "../offline/server.js";

/** Receives what Python writes to stdout or stderr. `write` returns how many bytes it has taken. */
export interface OutputStream {
  write(bytes: Uint8Array): number;
}

/** The part of Pyodide's API that the site uses. */
export interface Pyodide {
  FS: { mkdirTree(path: string): void };
  globals: { get(name: string): any; set(name: string, value: unknown): void };
  runPythonAsync(source: string): Promise<unknown>;
  unpackArchive(bytes: ArrayBuffer, format: string, options: { extractDir: string }): void;
  setStdout(stream: OutputStream): void;
  setStderr(stream: OutputStream): void;
  setInterruptBuffer(buffer: { 0: number }): void;
  _api: { on_fatal?: (error: unknown) => void };
}

/** Where the course lies in Python's file system. */
export const COURSE_FOLDER = "/course";

/** Start Python, passing `options` to `loadPyodide`, and unpack the course into `COURSE_FOLDER`. */
export async function loadPython(options: object): Promise<Pyodide> {
  checkEditionOfWorker();
  // The large files are downloaded one after another. Each can then be processed while the next is
  // on its way, and the page keeps a share of the bandwidth.
  const interpreter = fetchFile("pyodide.asm.wasm.xz");
  const library = interpreter.then(() => fetchFile("python_stdlib.zip.xz"));
  const framework = library.then(() => fetchFile("framework.zip.xz"));
  const [python, frameworkZip] = await Promise.all([
    startPyodide(options, interpreter.then(decompress), library.then(decompress)),
    framework.then(decompress),
  ]);
  python.FS.mkdirTree(COURSE_FOLDER);
  python.unpackArchive(frameworkZip, "zip", { extractDir: COURSE_FOLDER });
  return python;
}

/**
 * Throw if this worker belongs to another edition than its page. The worker's URL names the page's
 * edition, but a server ignores the query and sends the worker that it has now.
 */
function checkEditionOfWorker(): void {
  const query = new URL(import.meta.url).search;
  if (query !== "" && query !== `?${getOwnEdition().name}`) throw new Error(OFFLINE_OR_CHANGED);
}

/** Return the content of an xz file. We unpack it ourselves, so that any web server will do. */
function decompress(response: Response): Promise<ArrayBuffer> {
  return new Response(new XzReadableStream(response.body!)).arrayBuffer();
}

/** Import a JavaScript module from an xz file of the site. */
async function importCompressed(file: string): Promise<any> {
  const source = await decompress(await fetchFile(file));
  const url = URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
  try {
    return await import(url);
  } finally {
    URL.revokeObjectURL(url);
  }
}

/**
 * Start Pyodide with its WebAssembly `interpreter` and its standard `library`, once they arrive.
 */
async function startPyodide(
  options: object,
  interpreter: Promise<ArrayBuffer>,
  library: Promise<ArrayBuffer>,
): Promise<Pyodide> {
  interceptDownloads(interpreter, library);
  // Pyodide would wait forever for a file that fails to arrive, so await both files here as well.
  const [python] = await Promise.all([importAndLoadPyodide(options), interpreter, library]);
  return python;
}

/** Patch `fetch` to answer Pyodide's requests for two files that the site has only compressed. */
function interceptDownloads(
  interpreter: Promise<ArrayBuffer>,
  library: Promise<ArrayBuffer>,
): void {
  const originalFetch = self.fetch;
  self.fetch = async (input, init) => {
    switch (String(input)) {
      case `${SITE_ROOT}pyodide.asm.wasm`:
        return new Response(await interpreter, { headers: { "content-type": "application/wasm" } });
      case `${SITE_ROOT}python_stdlib.zip`:
        return new Response(await library);
      default:
        return originalFetch(input, init);
    }
  };
}

/** Fetch Pyodide's JavaScript and its lock file, and call `loadPyodide` with them. */
async function importAndLoadPyodide(options: object): Promise<Pyodide> {
  const [loaderModule, runtimeModule, lockFileContents] = await Promise.all([
    importCompressed("pyodide.js.xz"),
    importCompressed("pyodide.asm.js.xz"),
    fetchFile("pyodide-lock.json").then((response) => response.json()),
  ]);
  return loaderModule.loadPyodide({
    ...options,
    indexURL: SITE_ROOT,
    createPyodideModule: runtimeModule.default,
    lockFileContents,
  });
}
