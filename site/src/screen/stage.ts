/** The stage: the frame in which the player shows a run, and what the two say to each other. */

import { type FromPlayer, type LineMark, type Opening, FRAME_NAME_PREFIX, type ToPlayer } from "../../../player/src/site_messages.js";
import { make } from "../elements.js";
import { fetchText } from "../offline/files.js";
import type { Action, Answer, Run } from "../python/messages.js";
import "./stage.css";

export type { LineMark };

/** Milliseconds for which the run before stays, if a loaded page does not say that it is drawn. */
const PATIENCE = 1000;

export interface StageListener {
  /** The step at hand is about these lines. The first is the one to look at; it `isChosen` if the student has clicked on it. */
  moved(marks: LineMark[], isChosen: boolean): void;
  /** The student asks why something is as it is at a step. */
  ask(step: number, question: string): Promise<Answer>;
  /** The student wants something done to the network after so many steps. */
  act(step: number, action: Action): Promise<void>;
}

export class Stage {
  private frame: HTMLIFrameElement | null = null;
  private canAct = false;
  private isBusy = false;
  /** Counts what was asked for, so that a slow page does not replace a later one. */
  private turn = 0;
  /** How the player looked when the student acted in it. */
  private view = "";

  constructor(private readonly place: HTMLElement, private readonly listener: StageListener) {
    place.classList.add("stage");
    addEventListener("message", ({ data, source }) => {
      if (source && source === this.frame?.contentWindow) this.hear(data);
    });
  }

  /** Show a run. `verdictLine` is the line that its verdict names; if that `verdictShowsFailure`, the player does not repeat it. */
  show({ page, step, handle }: Run, verdictLine: LineMark | null, verdictShowsFailure: boolean): void {
    this.turn++;
    this.open(page, { step, verdictLine, verdictShowsFailure, canAct: handle !== "", autoplay: false, view: step === null ? "" : this.view });
  }

  /** Show a page of the site. With `autoplay`, it moves by itself. */
  async watch(address: string, autoplay: boolean): Promise<void> {
    const turn = ++this.turn;
    const page = await fetchText(address).catch(() => null);
    if (turn !== this.turn) return;
    if (page !== null) return this.open(page, { step: null, verdictLine: null, verdictShowsFailure: false, canAct: false, autoplay, view: "" });
    this.frame = null;
    this.listener.moved([], false);
    this.place.replaceChildren(make("p", { role: "status" }, "The run cannot be loaded. Check your connection. ",
      make("button", { type: "button", onclick: () => this.watch(address, autoplay) }, "Try again")));
  }

  /** While the next run is made, the picture stays and nobody can act in it. */
  set busy(isBusy: boolean) {
    this.isBusy = isBusy;
    this.tell({ kind: "busy", isBusy });
  }

  /** Let the player say what has gone wrong in its run: the verdict no longer does. */
  forgetVerdict(): void {
    this.tell({ kind: "verdict gone" });
  }

  focus(): void {
    this.frame?.focus();
    this.tell({ kind: "focus" });
  }

  /** Load a page behind the one before, which stays until it is drawn. So nothing flickers, and both share
   * a process of the browser, which takes longer to start than a run. */
  private open(page: string, opening: Opening): void {
    const frame = make("iframe", { title: "The run, step by step", name: FRAME_NAME_PREFIX + JSON.stringify(opening) });
    frame.setAttribute("sandbox", "allow-scripts");
    frame.srcdoc = page;
    frame.onload = () => {
      this.busy = this.isBusy;
      setTimeout(() => { if (frame === this.frame) this.uncover(); }, PATIENCE);
    };
    this.frame?.removeAttribute("id");
    frame.id = "player";
    [this.frame, this.canAct, this.view] = [frame, opening.canAct, ""];
    this.place.prepend(frame);
  }

  /** Take away what lies on the newest frame, which inherits the focus. */
  private uncover(): void {
    const others = [...this.place.children].filter((other) => other !== this.frame);
    if (others.some((other) => other.contains(document.activeElement))) this.focus();
    for (const other of others) other.remove();
  }

  private tell(message: ToPlayer): void {
    this.frame?.contentWindow?.postMessage(message, "*");
  }

  /** Take a message of the frame. Its page is made where a student's program runs, so nothing is taken on trust. */
  private hear(message: FromPlayer | null): void {
    if (message?.kind === "drawn") {
      this.place.classList.toggle("crowded", message.devices > 4);
      this.uncover();
    } else if (message?.kind === "moved" && Array.isArray(message.marks) && message.marks.every(isMark))
      this.listener.moved(message.marks, message.isChosen === true);
    else if (message?.kind === "explaining") this.place.classList.toggle("explaining", message.isOn === true);
    else if (message?.kind === "ask" && this.canAct && isCount(message.step) && typeof message.question === "string")
      void this.answer(message.step, message.question);
    else if (message?.kind === "enter" && document.activeElement === this.frame)
      dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", ctrlKey: true, shiftKey: message.shiftKey === true, cancelable: true }));
    else if (message?.kind === "act" && this.canAct && !this.isBusy && isCount(message.step) && isAction(message.action)) {
      this.view = typeof message.view === "string" ? message.view : "";
      void this.listener.act(message.step, { kind: message.action.kind, subjects: message.action.subjects, text: message.action.text ?? "" })
        .then(() => { this.view = ""; });
    }
  }

  private async answer(step: number, question: string): Promise<void> {
    const { frame } = this;
    const answer = await this.listener.ask(step, question);
    if (frame === this.frame) this.tell({ kind: "answer", ...answer });
  }
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;

function isMark(mark: LineMark | undefined): boolean {
  return typeof mark?.place?.file === "string" && isCount(mark.place.line) && typeof mark.note === "string" && typeof mark.isFailure === "boolean";
}

function isAction(action: Action | undefined): boolean {
  return typeof action?.kind === "string" && typeof (action.text ?? "") === "string" &&
    Array.isArray(action.subjects) && action.subjects.every(isCount);
}
