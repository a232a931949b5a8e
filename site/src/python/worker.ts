/** Python in a worker: loads it once, then does one command after another. */

import { XzReadableStream } from "xz-decompress";
import greenlet from "./greenlet.py";
import start from "./start.py";
import type { Job, Report } from "./messages.js";

interface Python {
  FS: {
    mkdirTree(path: string): void;
    writeFile(path: string, text: string): void;
    readFile(path: string, how: { encoding: "utf8" }): string;
    unlink(path: string): void;
    analyzePath(path: string): { exists: boolean };
  };
  globals: { get(name: string): { callPromising(...given: unknown[]): Promise<string> } };
  runPythonAsync(source: string): Promise<unknown>;
  unpackArchive(bytes: ArrayBuffer, format: string, options: { extractDir: string }): void;
  toPy(value: unknown): unknown;
}

const COURSE = "/course";
const say = (report: Report) => postMessage(report);

/** Fetch what is stored compressed, so that any web server will do. */
const fetchPlain = self.fetch;
self.fetch = async (input, options) => {
  const url = input instanceof Request ? input.url : String(input);
  const type = url.endsWith(".wasm") ? "application/wasm" : url.endsWith(".zip") ? "application/zip" : "";
  if (!type) return fetchPlain(input, options);
  const response = await fetchPlain(`${url}.xz`, options);
  if (!response.ok || !response.body) throw new Error(`${url} is missing (${response.status})`);
  return new Response(new XzReadableStream(response.body), { headers: { "content-type": type } });
};

let lines: string[] = [];
let said = 0;
let silent = true;
const flush = () => {
  if (lines.length) say({ kind: "output", lines });
  lines = [];
  said = performance.now();
};
const print = (line: string) => {
  if (silent) return;
  lines.push(line);
  if (lines.length > 500 || performance.now() - said > 50) flush();
};

async function load(): Promise<(job: Job) => Promise<void>> {
  const here = new URL("./", import.meta.url).href;
  const framework = fetch(`${here}framework.zip`).then((response) => response.arrayBuffer());
  const { loadPyodide } = await import(`${here}pyodide.mjs`);
  const python: Python = await loadPyodide({ indexURL: here, stdout: print, stderr: print, stdin: () => null,
    env: { HOME: COURSE, PYTHONHASHSEED: "0" } });
  python.FS.mkdirTree(COURSE);
  python.unpackArchive(await framework, "zip", { extractDir: COURSE });
  python.FS.writeFile(`${COURSE}/greenlet.py`, greenlet);
  await python.runPythonAsync(start);
  const main = python.globals.get("main");
  return async ({ request, files }) => {
    silent = false;
    const outcome = await main.callPromising(JSON.stringify(request), JSON.stringify(files), (news: string) => say(JSON.parse(news)));
    flush();
    say({ kind: "done", outcome: JSON.parse(outcome) });
  };
}

const ended = (error: unknown) => {
  flush();
  say({ kind: "ended", verdict: { text: `Python has ended: ${error}`, tone: "bad", hint: "", place: null } });
};
const loaded = load();
loaded.then(() => say({ kind: "ready" }), ended);
onmessage = ({ data }: MessageEvent<Job>) => loaded.then((work) => work(data)).catch(ended);
