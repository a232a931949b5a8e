/** Loads Python for browsers, with the course, into a worker. */

import { XzReadableStream } from "xz-decompress";
import { ownEdition, ROOT } from "../offline/address.js";
import { fetchFile } from "../offline/files.js";
import { CHANGED } from "../offline/server.js";

/** What the site uses of Pyodide. */
export interface Pyodide {
  FS: {
    mkdirTree(path: string): void;
    writeFile(path: string, content: string | Uint8Array): void;
    readFile(path: string, how: { encoding: "utf8" }): string;
    unlink(path: string): void;
    analyzePath(path: string): { exists: boolean };
  };
  globals: { get(name: string): any; set(name: string, value: unknown): void };
  runPython(source: string): any;
  runPythonAsync(source: string): Promise<any>;
  unpackArchive(bytes: ArrayBuffer, format: string, options: { extractDir: string }): void;
  setStdout(stream: { write(bytes: Uint8Array): number }): void;
  setStderr(stream: { write(bytes: Uint8Array): number }): void;
  setInterruptBuffer(signals: { 0: number }): void;
  _api: { on_fatal?: (error: unknown) => void };
}

export const COURSE = "/course";

/** Return the content of a file that is stored compressed, so that any web server will do. */
async function unpacked(file: Promise<Response>): Promise<ArrayBuffer> {
  return new Response(new XzReadableStream((await file).body!)).arrayBuffer();
}

/** Import a compressed module. */
async function imported(file: string) {
  const address = URL.createObjectURL(new Blob([await unpacked(fetchFile(file))], { type: "text/javascript" }));
  return import(address).finally(() => URL.revokeObjectURL(address));
}

/** Load Python with options for `loadPyodide`, and unpack the course in `COURSE`. */
export async function loadPython(options: object): Promise<Pyodide> {
  // The address of this worker names the edition of its page, but a server gives the worker that it has.
  if (![`?${ownEdition().name}`, ""].includes(new URL(import.meta.url).search)) throw new Error(CHANGED);
  // The large files come one by one: each is at work while the next is on its way, and the page has its share of the network.
  const machine = fetchFile("pyodide.asm.wasm.xz");
  const library = machine.then(() => fetchFile("python_stdlib.zip.xz"));
  const framework = library.then(() => fetchFile("framework.zip.xz"));
  const [python, course] = await Promise.all([started(options, unpacked(machine), unpacked(library)), unpacked(framework)]);
  python.FS.mkdirTree(COURSE);
  python.unpackArchive(course, "zip", { extractDir: COURSE });
  return python;
}

/** Start Pyodide, and answer its requests for the machine and the standard library. */
async function started(options: object, machine: Promise<ArrayBuffer>, library: Promise<ArrayBuffer>): Promise<Pyodide> {
  const fetchPlain = self.fetch;
  self.fetch = async (input, how) => {
    if (String(input) === `${ROOT}pyodide.asm.wasm`) return new Response(await machine, { headers: { "content-type": "application/wasm" } });
    return String(input) === `${ROOT}python_stdlib.zip` ? new Response(await library) : fetchPlain(input, how);
  };
  const python = Promise.all([
    imported("pyodide.js.xz"),
    imported("pyodide.asm.js.xz"),
    fetchFile("pyodide-lock.json").then((response) => response.json()),
  ]).then(([{ loadPyodide }, { default: createPyodideModule }, lockFileContents]) =>
    loadPyodide({ ...options, indexURL: ROOT, createPyodideModule, lockFileContents }));
  // Pyodide would wait for ever for a file that does not come.
  return (await Promise.all([python, machine, library]))[0];
}
