/** Python in a worker: loads it once, then does one command after another. */

import { XzReadableStream } from "xz-decompress";
import greenlet from "./greenlet.py";
import start from "./start.py";
import type { Answer, Example, Job } from "./messages.js";

interface Python {
  FS: {
    mkdirTree(path: string): void;
    writeFile(path: string, text: string): void;
    readFile(path: string, how: { encoding: "utf8" }): string;
    unlink(path: string): void;
    analyzePath(path: string): { exists: boolean };
  };
  globals: { get(name: string): { callPromising(...given: unknown[]): Promise<number> } };
  runPythonAsync(source: string): Promise<unknown>;
  unpackArchive(bytes: ArrayBuffer, format: string, options: { extractDir: string }): void;
  toPy(value: unknown): unknown;
}

const COURSE = "/course";
const PAGE = "/run.html";
const VERDICT = "/verdict.json";
let input: string[] = [];
const began = performance.now();
const say = (answer: Answer) => postMessage(answer);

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
  const course: Promise<{ example: Example | null }> = fetch(`${here}course.json`).then((response) => response.json());
  const { loadPyodide } = await import(`${here}pyodide.mjs`);
  const python: Python = await loadPyodide({ indexURL: here, stdout: print, stderr: print, stdin: () => input.shift() ?? null,
    env: { HOME: COURSE, PYTHONHASHSEED: "0", TEACHING_FRAMEWORK_VERDICT: VERDICT } });
  python.FS.mkdirTree(COURSE);
  python.unpackArchive(await framework, "zip", { extractDir: COURSE });
  python.FS.writeFile(`${COURSE}/greenlet.py`, greenlet);
  await python.runPythonAsync(start);
  const main = python.globals.get("main");
  // The modules of a run are imported before somebody waits for them.
  const { example } = await course;
  const options = Object.entries(example ?? {}).flatMap(([name, value]) => [`--${name}`, String(value)]);
  if (example) await main.callPromising(python.toPy([...options, "--html", PAGE]));

  return async ({ commands, input: typed, files }) => {
    const started = performance.now();
    for (const [path, text] of Object.entries(files)) python.FS.writeFile(`${COURSE}/${path}`, text);
    for (const path of [PAGE, VERDICT]) if (python.FS.analyzePath(path).exists) python.FS.unlink(path);
    input = typed;
    silent = false;
    let status = 0;
    for (const given of commands) // a run that fails (1) is exported too, one that is refused (2) is not
      if (status < 2) status = Math.max(status, await main.callPromising(python.toPy(given)));
    flush();
    silent = true;
    const read = (path: string) => python.FS.analyzePath(path).exists ? python.FS.readFile(path, { encoding: "utf8" }) : null;
    say({ kind: "done", status, milliseconds: performance.now() - started, page: read(PAGE), verdict: JSON.parse(read(VERDICT) ?? "null") });
  };
}

const broken = (error: unknown) => {
  flush();
  say({ kind: "broken", reason: String(error) });
};
const loaded = load();
loaded.then(() => say({ kind: "ready", milliseconds: performance.now() - began }), broken);
onmessage = async ({ data }: MessageEvent<Job>) => {
  try {
    await (await loaded)(data);
  } catch (error) {
    broken(error);
  }
};
