/**
 * The page's interface to Python, which runs in a worker and does one job at a time. The only way
 * to stop a job is to terminate its worker, so this module also replaces workers.
 */

import { getWorkerUrl } from "../offline/edition.js";
import { formatLocation } from "../paths.js";
import type {
  Job,
  JobUpdate,
  Outcome,
  SourceLocation,
  Verdict,
  WorkerMessage,
} from "./messages.js";
import { LineBuffer } from "./printing.js";

export type PythonState = "loading" | "ready" | "broken";

/** A job that has no outcome yet. */
interface PendingJob {
  job: Job;
  onUpdate(update: JobUpdate): void;
  resolve(outcome: Outcome): void;
  output: LineBuffer;
  /** The verdict that Python wants shown if the student stops the job now. */
  verdictIfStopped: Verdict | null;
  /** The job's real verdict, which Python sends ahead of the run that belongs to it. */
  finalVerdict: Verdict | null;
  /** The line at which the student's program was last seen. */
  lastLocation: SourceLocation | null;
}

/** When a job has taken this long, a spare worker starts to load, so nobody waits after Stop. */
const SPARE_WORKER_DELAY_MS = 6000;
/** The heartbeat pauses while a C function runs. A longer pause than this is no ordinary call. */
const MAX_SILENCE_MS = 3000;

/** Return whether this browser can suspend WebAssembly, which the devices of a run rely on. */
export function canRunPython(): boolean {
  return "Suspending" in WebAssembly;
}

export class PythonClient {
  /** This is null if Python could not be loaded. The next job then tries again. */
  #worker: Worker | null;
  #spareWorker: Worker | null = null;
  readonly #readyWorkers = new WeakSet<Worker>();
  /** The files, as JSON, of a program that may have changed the worker's Python. */
  #taintingFiles: string | null = null;
  #pendingJob: PendingJob | null = null;
  #spareWorkerTimer: number | undefined;
  #lastMessageTime = 0;

  /** Start to load Python. `onStateChange` also gets a sentence about the state for the student. */
  constructor(private readonly onStateChange: (state: PythonState, description: string) => void) {
    this.#worker = this.#startWorker();
    queueMicrotask(() => this.#proceed());
  }

  /** Run a job as soon as Python has loaded. An earlier job that is still pending is stopped. */
  run(job: Job, onUpdate?: (update: JobUpdate) => void): Promise<Outcome> {
    this.stop();
    return new Promise((resolve) => {
      this.#pendingJob = {
        job,
        onUpdate: (update) => onUpdate?.(update),
        resolve,
        output: new LineBuffer((lines) => onUpdate?.({ kind: "output", lines })),
        verdictIfStopped: null,
        finalVerdict: null,
        lastLocation: null,
      };
      if (!this.#worker || this.#isTaintedFor(job)) {
        this.#replaceWorker();
      } else if (this.#isReady) {
        this.#postJob(job);
      }
    });
  }

  /** End the pending job, whatever it is doing. If it has begun, its worker is replaced. */
  stop(): void {
    if (!this.#pendingJob) return;
    const isSilent = performance.now() - this.#lastMessageTime > MAX_SILENCE_MS;
    const verdict = describeStop(this.#pendingJob, isSilent);
    this.#finishJob({ verdict, run: null, table: null, isStopped: true });
    if (this.#isReady) this.#replaceWorker();
  }

  get #isReady(): boolean {
    return this.#worker !== null && this.#readyWorkers.has(this.#worker);
  }

  /**
   * Return whether a job needs a fresh worker. That is the case if an earlier program may have
   * modified the worker's Python itself, and the job has different files.
   */
  #isTaintedFor(job: Job): boolean {
    return this.#taintingFiles !== null && this.#taintingFiles !== JSON.stringify(job.files);
  }

  #postJob(job: Job): void {
    this.#worker?.postMessage(job);
    this.#lastMessageTime = performance.now();
    this.#spareWorkerTimer = window.setTimeout(
      () => this.#ensureSpareWorker(),
      SPARE_WORKER_DELAY_MS,
    );
  }

  #finishJob(outcome: Outcome): void {
    window.clearTimeout(this.#spareWorkerTimer);
    this.#pendingJob?.output.flush();
    this.#pendingJob?.resolve(outcome);
    this.#pendingJob = null;
  }

  #ensureSpareWorker(): void {
    this.#spareWorker ??= this.#startWorker();
  }

  #replaceWorker(): void {
    this.#worker?.terminate();
    this.#worker = this.#spareWorker ?? this.#startWorker();
    this.#spareWorker = null;
    this.#taintingFiles = null;
    this.#proceed();
  }

  /** Report the state of the current worker. If it is ready, give it the job that has waited. */
  #proceed(): void {
    if (!this.#isReady) {
      this.onStateChange("loading", "Python is loading …");
      return;
    }
    if (this.#pendingJob) this.#postJob(this.#pendingJob.job);
    this.onStateChange("ready", "Python is ready");
  }

  #startWorker(): Worker {
    const worker = new Worker(getWorkerUrl("worker.js"), { type: "module" });
    worker.onmessage = (event: MessageEvent<WorkerMessage>) => this.#dispatch(worker, event.data);
    worker.onerror = (event) => {
      event.preventDefault();
      const text = `Python stopped: ${event.message || "its files cannot be fetched"}`;
      const verdict: Verdict = { text, tone: "bad", hint: "", place: null };
      this.#dispatch(worker, { kind: "ended", verdict });
    };
    return worker;
  }

  /** Handle a message from any worker: the current one, the spare one, or a replaced one. */
  #dispatch(sender: Worker, message: WorkerMessage): void {
    if (message.kind === "ready") this.#readyWorkers.add(sender);
    if (sender === this.#worker) {
      this.#lastMessageTime = performance.now();
      this.#handleMessage(message);
    } else if (sender === this.#spareWorker && message.kind === "ended") {
      sender.terminate();
      this.#spareWorker = null;
    }
  }

  /** Handle a message from the current worker. */
  #handleMessage(message: WorkerMessage): void {
    switch (message.kind) {
      case "ready":
        this.#proceed();
        break;
      case "ended":
        this.#handleCrash(message.verdict);
        break;
      case "tainted":
        this.#taintingFiles = this.#pendingJob ? JSON.stringify(this.#pendingJob.job.files) : null;
        this.#ensureSpareWorker();
        break;
      case "done":
        this.#finishJob(message.outcome);
        if (message.needsReplacement) this.#replaceWorker();
        break;
      default:
        if (this.#pendingJob) updateJob(this.#pendingJob, message);
    }
  }

  /**
   * Handle the death of the current worker, and fail the pending job with `verdict`. If the worker
   * died while running a job, start another. Otherwise, as when Python fails to load, report it as
   * broken; the next job then tries again.
   */
  #handleCrash(verdict: Verdict): void {
    const wasRunningJob = this.#isReady && this.#pendingJob !== null;
    const lastLocation = this.#pendingJob?.lastLocation ?? null;
    this.#finishJob({ verdict: addLastLocation(verdict, lastLocation), run: null, table: null });
    if (wasRunningJob) {
      this.#replaceWorker();
    } else {
      this.#worker?.terminate();
      this.#worker = null;
      this.onStateChange("broken", verdict.text);
    }
  }
}

/** Apply a message about the progress of a job. */
function updateJob(pendingJob: PendingJob, message: WorkerMessage): void {
  switch (message.kind) {
    case "printed":
      pendingJob.output.add(message.text);
      break;
    case "command":
    case "progress":
    case "imports":
    case "case":
      pendingJob.onUpdate(message);
      break;
    case "if stopped":
      pendingJob.verdictIfStopped = message.verdict;
      break;
    case "judged":
      pendingJob.finalVerdict = message.verdict;
      break;
    case "seen":
      pendingJob.lastLocation = message.place;
      break;
  }
}

/** If a verdict names no line, add the one at which the program was last seen. */
function addLastLocation(verdict: Verdict, lastLocation: SourceLocation | null): Verdict {
  if (verdict.place || !lastLocation) return verdict;
  const text = `${verdict.text}; the program was last seen in ${formatLocation(lastLocation)}`;
  return { ...verdict, text, place: lastLocation };
}

/** Return the verdict on a stopped job. `isSilent` says that its heartbeat had paused for long. */
function describeStop(pendingJob: PendingJob, isSilent: boolean): Verdict {
  const { finalVerdict, verdictIfStopped, lastLocation } = pendingJob;
  if (finalVerdict) {
    const note = "you pressed Stop before the run was drawn; run it again to see it";
    const hint = finalVerdict.hint ? `${finalVerdict.hint}; ${note}` : note;
    return { ...finalVerdict, hint };
  }
  if (isSilent && lastLocation) {
    const line = formatLocation(lastLocation);
    return {
      text: `Stopped in a single long-running operation, in or after ${line}`,
      tone: "bad",
      hint: "look for a huge number in a call or a power, as in sum(range(10**13))",
      place: lastLocation,
    };
  }
  if (verdictIfStopped) return verdictIfStopped;
  return addLastLocation({ text: "Stopped", tone: "open", hint: "", place: null }, lastLocation);
}
