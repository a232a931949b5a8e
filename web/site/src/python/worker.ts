/** The worker that runs Python. It loads Python once, and then does one job after another. */

import { EXERCISES_FOLDER, formatLocation } from "../paths.js";
import greenletSource from "./greenlet.py";
import { COURSE_FOLDER, loadPython, type OutputStream, type Pyodide } from "./loading.js";
import { isUsingTooMuchMemory, limitMemory, releaseReserve } from "./memory.js";
import type { Job, SourceLocation, Verdict, WorkerMessage } from "./messages.js";
import { OutputThrottle } from "./printing.js";
import startupSource from "./start.py";

/** Python gets this signal as a heartbeat. Its handler is in `emulators/ui/website/heartbeat.py`. */
const SIGALRM = 14;
const NO_SIGNAL = 0;
const HEARTBEAT_INTERVAL_MS = 250;
/** The pause between two preloaded modules, in which a job can arrive. */
const PRELOAD_PAUSE_MS = 10;
const TRACEBACK_ENTRY = /File "(.*)", line (\d+)/g;

/** The Python function that does a job. Its request, files, updates and outcome are all JSON. */
interface JobFunction {
  callPromising(
    request: string,
    files: string,
    onUpdate: (update: string) => void,
  ): Promise<string>;
}

let runningJob: { job: Job; output: OutputThrottle; nextHeartbeatTime: number } | null = null;
/** The traceback that Python writes as it crashes, innermost call first. It is null until then. */
let crashTraceback: string | null = null;

/**
 * Python polls element 0 of this buffer between instructions, and treats its value as a signal. A
 * getter lets us run code at those times, although Python never returns to the event loop.
 */
const interruptBuffer = {
  get 0(): number {
    releaseReserve();
    if (!runningJob || Date.now() < runningJob.nextHeartbeatTime) return NO_SIGNAL;
    runningJob.nextHeartbeatTime = Date.now() + HEARTBEAT_INTERVAL_MS;
    runningJob.output.flush();
    sendToPage({ kind: "alive" });
    return SIGALRM;
  },
  set 0(_signal: number) {
    // Python clears the signal after reading it, but there is nothing to clear.
  },
};

function sendToPage(message: WorkerMessage): void {
  postMessage(message);
}

/** Create a stream for stdout or stderr, which feeds the job's output until Python crashes. */
function createOutputStream(): OutputStream {
  const decoder = new TextDecoder();
  return {
    write(bytes) {
      const text = decoder.decode(bytes, { stream: true });
      if (crashTraceback === null) {
        runningJob?.output.write(text);
      } else {
        crashTraceback += text;
      }
      return bytes.length;
    },
  };
}

/** Return the innermost line of the student's code in the traceback of a crash, if it has one. */
function findCrashLocation(): SourceLocation | null {
  if (crashTraceback === null) return null;
  const jobFiles = runningJob?.job.files ?? {};
  for (const [, path, line] of crashTraceback.matchAll(TRACEBACK_ENTRY)) {
    const file = path!.replace(`${COURSE_FOLDER}/`, "");
    if (file.startsWith(EXERCISES_FOLDER) || file in jobFiles) return { file, line: Number(line) };
  }
  return null;
}

/** Return the verdict on an error that has killed Python during a job. */
function describeCrash(error: unknown): Verdict {
  const place = findCrashLocation();
  const opening = place ? `Python stopped in ${formatLocation(place)}` : "Python stopped";
  // A stack overflow is an InternalError in Firefox, and a RangeError in other browsers.
  const isStackOverflow =
    error instanceof RangeError || (error instanceof Error && error.name === "InternalError");
  if (isStackOverflow) {
    const text = `${opening}: the recursion is too deep for the browser`;
    return { text, tone: "bad", hint: "make the recursion shallower, or use a loop", place };
  }
  const lastLine = String(error).trim().split("\n").at(-1);
  return { text: `${opening}: ${lastLine}`, tone: "bad", hint: "", place };
}

/** Tell the page that this worker can do no more, after sending it the remaining output. */
function reportEnd(verdict: Verdict): void {
  runningJob?.output.finish();
  sendToPage({ kind: "ended", verdict });
}

/**
 * Report fatal errors to the page, since the job's promise may never settle after one. Pyodide
 * first logs such an error, then writes Python's traceback, and finally calls `on_fatal`.
 */
function watchForCrashes(python: Pyodide): void {
  const originalLogError = console.error;
  console.error = (...values: unknown[]) => {
    if (String(values[0]).includes("fatal error")) crashTraceback ??= "";
    originalLogError(...values);
  };
  python._api.on_fatal = (error) => reportEnd(describeCrash(error));
}

/** Call `preloadNextModule` whenever no job is running, until it says that no modules are left. */
function preloadWhileIdle(preloadNextModule: () => boolean): void {
  function step(): void {
    if (runningJob) {
      setTimeout(step, HEARTBEAT_INTERVAL_MS);
      return;
    }
    const hasMoreModules = preloadNextModule();
    if (hasMoreModules) setTimeout(step, PRELOAD_PAUSE_MS);
  }
  setTimeout(step, HEARTBEAT_INTERVAL_MS);
}

/** Load and set up Python, and return its function that does a job. */
async function startPython(): Promise<JobFunction> {
  limitMemory();
  const python = await loadPython({
    stdin: () => null,
    env: { HOME: COURSE_FOLDER, PYTHONHASHSEED: "0" },
  });
  python.setStdout(createOutputStream());
  python.setStderr(createOutputStream());
  python.globals.set("GREENLET_SOURCE", greenletSource);
  await python.runPythonAsync(startupSource);
  const jobFunction = python.globals.get("work");
  const preloadNextModule = python.globals.get("preload_next_module");
  python.setInterruptBuffer(interruptBuffer);
  watchForCrashes(python);
  preloadWhileIdle(preloadNextModule);
  return jobFunction;
}

/** Have Python do a job, and send its updates, its output and its outcome to the page. */
async function runJob(jobFunction: JobFunction, job: Job): Promise<void> {
  const output = new OutputThrottle((text) => sendToPage({ kind: "printed", text }));
  runningJob = { job, output, nextHeartbeatTime: Date.now() + HEARTBEAT_INTERVAL_MS };
  const outcomeJson = await jobFunction.callPromising(
    JSON.stringify(job.request),
    JSON.stringify(job.files),
    (updateJson) => sendToPage(JSON.parse(updateJson)),
  );
  output.finish();
  runningJob = null;
  sendToPage({
    kind: "done",
    outcome: JSON.parse(outcomeJson),
    needsReplacement: isUsingTooMuchMemory(),
  });
}

function reportLoadFailure(error: Error): void {
  reportEnd({
    text: `Python cannot be loaded: ${error.message ?? error}`,
    tone: "bad",
    hint: "check your connection and try again",
    place: null,
  });
}

const startup = startPython();
startup.then(() => sendToPage({ kind: "ready" }), reportLoadFailure);

onmessage = async (event: MessageEvent<Job>) => {
  try {
    await runJob(await startup, event.data);
  } catch (error) {
    reportEnd(describeCrash(error));
  }
};
