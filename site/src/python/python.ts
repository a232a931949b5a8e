/** Python, as the page sees it: one job at a time, which can be stopped. */

import { fileName } from "../file_name.js";
import { workerAddress } from "../offline/address.js";
import { Lines } from "./printing.js";
import type { Job, News, Outcome, Place, Report, Verdict } from "./messages.js";

export type State = "loading" | "ready" | "broken";

/** A job that has no outcome yet, with the line at which its program was last `seen`. */
interface Work {
  job: Job; hear(news: News): void; end(outcome: Outcome): void;
  lines: Lines; ifStopped: Verdict | null; judged: Verdict | null; seen: Place | null;
}

/** A job that takes so many milliseconds gets a successor for its worker, so that nobody waits after Stop. */
const LONG = 6000;
/** Python's heartbeat stops while a function in C works. So many milliseconds without it are no ordinary work. */
const SILENT = 3000;

export const isSupported = (): boolean => "Suspending" in WebAssembly;

const only = (verdict: Verdict): Outcome => ({ verdict, run: null, table: null });

const named = ({ file, line }: Place) => `line ${line} of ${fileName(file)}`;

/** Return the verdict on a job that is stopped. */
function stopped({ seen: place, ifStopped, judged }: Work, isSilent: boolean): Verdict {
  if (judged) return { ...judged, hint: [judged.hint, "you pressed Stop before the run was drawn; run it again to see it"].filter(Boolean).join("; ") };
  if (!place) return ifStopped ?? { text: "Stopped", tone: "open", hint: "", place };
  if (isSilent) return { text: `Stopped in a single long-running operation, in or after ${named(place)}`, tone: "bad",
    hint: "look for a huge number in a call or a power, as in sum(range(10**13))", place };
  return ifStopped ?? { text: `Stopped; the program was last seen in ${named(place)}`, tone: "open", hint: "", place };
}

export class Python {
  /** It is null if Python could not be loaded: the next job tries again. */
  #worker: Worker | null;
  #spare: Worker | null = null;
  #ready = new WeakSet<Worker>();
  /** The files, as JSON, whose program may have changed the Python of the worker. */
  #taintedBy: string | null = null;
  #work: Work | null = null;
  #timer = 0;
  #lastHeard = 0;

  constructor(private readonly changed: (state: State, words: string) => void) {
    this.#worker = this.#start();
    queueMicrotask(() => this.#goOn());
  }

  get isBusy(): boolean {
    return this.#work !== null;
  }

  /** Do a job as soon as Python is loaded. An earlier job that still goes on is stopped. */
  ask(job: Job, hear: (news: News) => void): Promise<Outcome> {
    this.stop();
    return new Promise((end) => {
      this.#work = { job, hear, end, lines: new Lines((lines) => hear({ kind: "output", lines })), ifStopped: null, judged: null, seen: null };
      if (!this.#worker || (this.#taintedBy && this.#taintedBy !== JSON.stringify(job.files))) this.#replaceWorker();
      else if (this.#isReady) this.#begin(this.#work);
    });
  }

  /** End the job, whatever it does. If it has begun, its worker ends with it. */
  stop(): void {
    if (!this.#work) return;
    const verdict = stopped(this.#work, performance.now() - this.#lastHeard > SILENT);
    this.#end({ ...only(verdict), isStopped: true });
    if (this.#isReady) this.#replaceWorker();
  }

  get #isReady(): boolean {
    return this.#worker !== null && this.#ready.has(this.#worker);
  }

  #begin(work: Work): void {
    this.#worker?.postMessage(work.job);
    this.#lastHeard = performance.now();
    this.#timer = window.setTimeout(() => (this.#spare ??= this.#start()), LONG);
  }

  #end(outcome: Outcome): void {
    window.clearTimeout(this.#timer);
    this.#work?.lines.end();
    this.#work?.end(outcome);
    this.#work = null;
  }

  #replaceWorker(): void {
    this.#worker?.terminate();
    this.#worker = this.#spare ?? this.#start();
    this.#spare = this.#taintedBy = null;
    this.#goOn();
  }

  /** Say how far the worker is, and give it the job that has waited for it. */
  #goOn(): void {
    if (!this.#isReady) return this.changed("loading", "Python is loading …");
    if (this.#work) this.#begin(this.#work);
    this.changed("ready", "Python is ready");
  }

  #start(): Worker {
    const worker = new Worker(workerAddress("worker.js"), { type: "module" });
    worker.onmessage = ({ data }: MessageEvent<Report>) => this.#hear(worker, data);
    worker.onerror = (event) => {
      event.preventDefault();
      const text = `Python stopped: ${event.message || "its files cannot be fetched"}`;
      this.#hear(worker, { kind: "ended", verdict: { text, tone: "bad", hint: "", place: null } });
    };
    return worker;
  }

  #hear(worker: Worker, report: Report): void {
    if (report.kind === "ready") this.#ready.add(worker);
    if (report.kind === "ended" && worker === this.#spare) {
      worker.terminate();
      this.#spare = null;
    }
    if (worker !== this.#worker) return;
    this.#lastHeard = performance.now();
    switch (report.kind) {
      case "ready": return this.#goOn();
      case "ended": return this.#lose(report.verdict);
      case "printed": return this.#work?.lines.add(report.text);
      case "command":
      case "progress":
      case "case": return this.#work?.hear(report);
      case "if stopped":
        if (this.#work) this.#work.ifStopped = report.verdict;
        return;
      case "judged":
        if (this.#work) this.#work.judged = report.verdict;
        return;
      case "seen":
        if (this.#work) this.#work.seen = report.place;
        return;
      case "tainted":
        this.#taintedBy = JSON.stringify(this.#work?.job.files);
        this.#spare ??= this.#start();
        return;
      case "done":
        this.#end(report.outcome);
        if (report.isSpent) this.#replaceWorker();
    }
  }

  /** Go on without a worker that has ended: with a new one, unless it could not even be loaded. */
  #lose(verdict: Verdict): void {
    const wasAtWork = this.#isReady && this.isBusy;
    const place = verdict.place ? null : this.#work?.seen;
    this.#end(only(place ? { ...verdict, text: `${verdict.text}; the program was last seen in ${named(place)}`, place } : verdict));
    if (wasAtWork) return this.#replaceWorker();
    this.#worker?.terminate();
    this.#worker = null;
    this.changed("broken", verdict.text);
  }
}
