/** Python, as the page sees it: one command at a time, which can be stopped. */

import type { Answer, Job, Verdict } from "./messages.js";

export interface Listener {
  output(lines: string[]): void;
  done(status: number, milliseconds: number, page: string | null, verdict: Verdict | null): void;
  /** The command was stopped, or Python is broken. */
  ended(reason: string): void;
}

/** A command that works for so long gets a successor for its worker, so that Stop needs no wait. */
const LONG = 4000;

export const isSupported = () => "Suspending" in WebAssembly;

export class Python {
  #worker: Worker;
  #spare: Worker | null = null;
  #listener: Listener | null = null;
  #timer = 0;

  constructor(private readonly ready: (problem: string) => void) {
    this.#worker = this.#start();
  }

  get isBusy(): boolean {
    return this.#listener !== null;
  }

  run(job: Job, listener: Listener): void {
    this.#listener = listener;
    this.#worker.postMessage(job);
    this.#timer = window.setTimeout(() => (this.#spare ??= this.#start()), LONG);
  }

  /** End the command, whatever it does: its worker ends with it. */
  stop(reason = "Stopped"): void {
    this.#worker.terminate();
    this.#worker = this.#spare ?? this.#start();
    this.#spare = null;
    this.#end()?.ended(reason);
  }

  #end(): Listener | null {
    window.clearTimeout(this.#timer);
    const listener = this.#listener;
    this.#listener = null;
    return listener;
  }

  #start(): Worker {
    const worker = new Worker("worker.js", { type: "module" });
    worker.onerror = (event) => this.#failed(worker, event.message || "its files could not be loaded");
    worker.onmessage = ({ data }: MessageEvent<Answer>) => {
      if (data.kind === "ready") this.ready("");
      else if (data.kind === "broken") this.#failed(worker, data.reason);
      else if (worker !== this.#worker) return;
      else if (data.kind === "output") this.#listener?.output(data.lines);
      else this.#end()?.done(data.status, data.milliseconds, data.page, data.verdict);
    };
    return worker;
  }

  #failed(worker: Worker, reason: string): void {
    if (worker === this.#spare) this.#spare = null;
    else if (this.isBusy) this.stop(`Python ended: ${reason}`);
    else this.ready(reason);
  }
}
