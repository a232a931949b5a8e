/** Loads Python for browsers, with the course, into a worker. */

import { XzReadableStream } from "xz-decompress";
import { ROOT } from "../offline/address.js";
import { fetchFile } from "../offline/files.js";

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
async function unpacked(file: Promise<Response>, type = ""): Promise<Response> {
  return new Response(new XzReadableStream((await file).body!), { headers: { "content-type": type } });
}

/** Import a module, whatever type the server gives it. */
async function imported(file: Promise<Response>) {
  const address = URL.createObjectURL(new Blob([await (await file).arrayBuffer()], { type: "text/javascript" }));
  return import(address).finally(() => URL.revokeObjectURL(address));
}

/** Load Python with options for `loadPyodide`, and unpack the course in `COURSE`. */
export async function loadPython(options: object): Promise<Pyodide> {
  // The large files come in the order in which they are needed, so that each is at work while the next is on its way.
  const machine = fetchFile("pyodide.asm.wasm.xz");
  const library = machine.then(() => fetchFile("python_stdlib.zip.xz"));
  const framework = library.then(() => fetchFile("framework.zip.xz"));
  const [python, course] = await Promise.all([
    started(options, { "pyodide.asm.wasm": unpacked(machine, "application/wasm"), "python_stdlib.zip": unpacked(library) }),
    unpacked(framework).then((response) => response.arrayBuffer()),
  ]);
  python.FS.mkdirTree(COURSE);
  python.unpackArchive(course, "zip", { extractDir: COURSE });
  return python;
}

/** Start Pyodide, and answer its requests for some files. */
async function started(options: object, files: Record<string, Promise<Response>>): Promise<Pyodide> {
  const fetchPlain = self.fetch;
  self.fetch = (input, how) => files[String(input).replace(ROOT, "")] ?? fetchPlain(input, how);
  const python = Promise.all([
    imported(fetchFile("pyodide.mjs")),
    imported(fetchFile("pyodide.asm.mjs")),
    fetchFile("pyodide-lock.json").then((response) => response.json()),
  ]).then(([{ loadPyodide }, { default: createPyodideModule }, lockFileContents]) =>
    loadPyodide({ ...options, indexURL: ROOT, createPyodideModule, lockFileContents }));
  // Pyodide would wait for ever for a file that does not come.
  return (await Promise.all([python, ...Object.values(files)]))[0];
}
