/** Python in a worker: loads it once, then does one job after another. */

import greenlet from "./greenlet.py";
import { COURSE, loadPython } from "./loading.js";
import { isBloated, limitMemory, releaseReserve } from "./memory.js";
import type { Job, Place, Report, Verdict } from "./messages.js";
import { Printer } from "./printing.js";
import start from "./start.py";

/** The signal that Python gets every so many milliseconds; its handler is in `emulators/website/heartbeat.py`. */
const SIGALRM = 14;
const HEARTBEAT = 250;

const say = (report: Report) => postMessage(report);
const bad = (text: string, hint = "", place: Place | null = null): Verdict => ({ text, tone: "bad", hint, place });

/** The job that is being done. */
let present: { job: Job; printer: Printer; nextHeartbeat: number } | null = null;
/** The call stack that Python writes when it dies, the innermost call first. It is null before. */
let lastWords: string | null = null;

/** Python reads element 0 between its instructions, and takes a number other than 0 for a signal. */
const signals = {
  get 0(): number {
    releaseReserve();
    if (!present || Date.now() < present.nextHeartbeat) return 0;
    present.nextHeartbeat = Date.now() + HEARTBEAT;
    present.printer.flush();
    say({ kind: "alive" });
    return SIGALRM;
  },
  set 0(_: number) {},
};

function stream(): { write(bytes: Uint8Array): number } {
  const decoder = new TextDecoder();
  return {
    write(bytes) {
      const text = decoder.decode(bytes, { stream: true });
      if (lastWords === null) present?.printer.write(text);
      else lastWords += text;
      return bytes.length;
    },
  };
}

/** Return the innermost line of a program in Python's last words. */
function lastPlace(): Place | null {
  const places = Array.from((lastWords ?? "").matchAll(/File "(.*)", line (\d+)/g),
    ([, file, line]) => ({ file: file!.replace(`${COURSE}/`, ""), line: Number(line) }));
  return places.find(({ file }) => file.startsWith("exercises/") || file in (present?.job.files ?? {})) ?? null;
}

/** Return what to say about an error that has ended Python in a job. */
function verdictOf(error: unknown): Verdict {
  const place = lastPlace();
  const where = place ? ` in line ${place.line} of ${place.file.split("/").pop()}` : "";
  const isOverflow = error instanceof RangeError || (error instanceof Error && error.name === "InternalError");
  return isOverflow
    ? bad(`Python stopped${where}: the recursion is too deep for the browser`, "make the recursion shallower, or use a loop", place)
    : bad(`Python stopped${where}: ${String(error).trim().split("\n").pop()}`, "", place);
}

function end(verdict: Verdict): void {
  present?.printer.end();
  say({ kind: "ended", verdict });
}

async function load(): Promise<(job: Job) => Promise<void>> {
  limitMemory();
  const python = await loadPython({ stdin: () => null, env: { HOME: COURSE, PYTHONHASHSEED: "0" } });
  python.setStdout(stream());
  python.setStderr(stream());
  python.globals.set("GREENLET_SOURCE", greenlet);
  await python.runPythonAsync(start);
  const [work, importMore] = ["work", "preload_next_module"].map((name) => python.globals.get(name));
  python.setInterruptBuffer(signals);
  // Pyodide reports a fatal error on the console, then writes the call stack, then calls this. No promise may ever tell.
  const complain = console.error;
  console.error = (...words: unknown[]) => {
    if (String(words[0]).includes("fatal error")) lastWords ??= "";
    complain(...words);
  };
  python._api.on_fatal = (error) => end(verdictOf(error));
  const warmUp = () => (present || importMore()) && setTimeout(warmUp, present ? HEARTBEAT : 10);
  setTimeout(warmUp, HEARTBEAT);

  return async (job) => {
    const printer = new Printer((text) => say({ kind: "printed", text }));
    present = { job, printer, nextHeartbeat: Date.now() + HEARTBEAT };
    const tell = (news: string) => say(JSON.parse(news));
    const outcome = await work.callPromising(JSON.stringify(job.request), JSON.stringify(job.files), tell);
    printer.end();
    present = null;
    say({ kind: "done", outcome: JSON.parse(outcome), isSpent: isBloated() });
  };
}

const loaded = load();
loaded.then(() => say({ kind: "ready" }), (error) => end(bad(`Python cannot be loaded: ${error.message ?? error}`, "check your connection and try again")));
onmessage = ({ data }: MessageEvent<Job>) => loaded.then((work) => work(data)).catch((error) => end(verdictOf(error)));
