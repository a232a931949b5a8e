/** The stage holds the frame in which the player shows a run, and exchanges messages with it. */

import { createButton, createElement } from "../elements.js";
import { fetchText, PLAYER_FILE } from "../offline/files.js";
import type { FromPlayer, LineMark, Opening, ToPlayer } from "../player/messages.js";
import type { Action, Answer, Run } from "../python/messages.js";

/** How long the previous run stays on top, if a loaded player never reports that it has drawn. */
const DRAW_TIMEOUT_MS = 1000;
/** On a phone, the stage is taller for a run with more devices than this. */
const MAX_UNCROWDED_DEVICES = 4;

export interface StageListener {
  /**
   * The player's current step is about these lines, the most important one first. `isChosen` says
   * that the student has clicked on that line in the player.
   */
  onMove(marks: LineMark[], isChosen: boolean): void;
  /** The student asks why something is the case at a step. */
  onAsk(step: number, question: string): Promise<Answer>;
  /** The student does something to the network after a number of steps. */
  onAct(step: number, action: Action): Promise<void>;
}

export class Stage {
  #frame: HTMLIFrameElement | null = null;
  /** The player's page without a run, once it has been fetched. */
  #playerPage: string | null = null;
  #canAct = false;
  #isBusy = false;
  /** Counts the requests to show a run, so that a slow download cannot replace a later run. */
  #requestCount = 0;
  /** The player's view at the student's pending action. The next run's player restores it. */
  #savedView = "";

  constructor(
    private readonly container: HTMLElement,
    private readonly listener: StageListener,
  ) {
    container.classList.add("stage");
    addEventListener("message", (event) => {
      const isFromPlayer = event.source !== null && event.source === this.#frame?.contentWindow;
      if (isFromPlayer) this.#handleMessage(event.data);
    });
  }

  /**
   * Show a run of the student's program. `verdictLine` is the line that its verdict is about. If
   * the verdict already describes the run's failure, the player does not repeat it.
   */
  showRun(
    run: Run,
    verdictLine: LineMark | null,
    verdictText: string,
    verdictShowsFailure: boolean,
  ): void {
    void this.#loadAndOpen(async () => run.data, {
      step: run.step,
      verdictLine,
      verdictText,
      verdictShowsFailure,
      canAct: run.handle !== "",
      autoplay: false,
      view: run.step === null ? "" : this.#savedView,
    });
  }

  /** Fetch an example run from the site's files, and play it. */
  async showExample(file: string): Promise<void> {
    await this.#loadAndOpen(() => fetchText(file), {
      step: null,
      verdictLine: null,
      verdictText: "",
      verdictShowsFailure: false,
      canAct: false,
      autoplay: true,
      view: "",
    });
  }

  /** While Python is busy, the current run stays visible, but the student cannot act in it. */
  setBusy(isBusy: boolean): void {
    this.#isBusy = isBusy;
    this.#send({ kind: "busy", isBusy });
  }

  /**
   * Tell the player that the report no longer shows the verdict on its run. The player then
   * describes the run's failure itself.
   */
  detachVerdict(): void {
    this.#send({ kind: "verdict gone" });
  }

  /** Open the player once both its page and a run's data are there. */
  async #loadAndOpen(loadData: () => Promise<string>, opening: Opening): Promise<void> {
    this.#requestCount++;
    const requestNumber = this.#requestCount;
    const parts = await Promise.all([this.#loadPlayerPage(), loadData()]).catch(() => null);
    if (requestNumber !== this.#requestCount) return;
    if (parts === null) {
      this.#showLoadFailure(() => this.#loadAndOpen(loadData, opening));
      return;
    }
    const [page, data] = parts;
    // The replacement is a function, because `$` would have a special meaning in a string.
    const html = page.replace(">DATA<", () => `>${data}<`);
    this.#openPlayer(html, opening);
  }

  async #loadPlayerPage(): Promise<string> {
    this.#playerPage ??= await fetchText(PLAYER_FILE);
    return this.#playerPage;
  }

  #showLoadFailure(retry: () => void): void {
    this.#frame = null;
    this.listener.onMove([], false);
    const text = "The run cannot be loaded. Check your connection. ";
    const retryButton = createButton("Try again", retry);
    this.container.replaceChildren(createElement("p", { role: "status" }, text, retryButton));
  }

  /**
   * Load a player's HTML into a new frame. The previous frame stays on top until the new player has
   * drawn. This avoids flicker, and lets the new frame reuse the old frame's browser process, which
   * is slow to start.
   */
  #openPlayer(html: string, opening: Opening): void {
    const frame = createElement("iframe", {
      title: "The run, step by step",
      name: JSON.stringify(opening),
    });
    frame.setAttribute("sandbox", "allow-scripts");
    frame.srcdoc = html;
    frame.onload = () => {
      this.#send({ kind: "busy", isBusy: this.#isBusy });
      setTimeout(() => {
        if (frame === this.#frame) this.#removeOlderContent();
      }, DRAW_TIMEOUT_MS);
    };
    this.#frame?.removeAttribute("id");
    frame.id = "player";
    this.#frame = frame;
    this.#canAct = opening.canAct;
    this.#savedView = "";
    this.container.prepend(frame);
  }

  /**
   * Remove the older frames and messages that cover the newest player. If one of them had the
   * focus, move the focus to that player.
   */
  #removeOlderContent(): void {
    const olderElements = Array.from(this.container.children).filter(
      (child) => child !== this.#frame,
    );
    if (olderElements.some((element) => element.contains(document.activeElement))) {
      this.#frame?.focus();
      this.#send({ kind: "focus" });
    }
    for (const element of olderElements) {
      element.remove();
    }
  }

  #send(message: ToPlayer): void {
    this.#frame?.contentWindow?.postMessage(message, "*");
  }

  /**
   * Handle a message from the player. Its data were generated next to a student's program, which may
   * have come from a link, so every field is validated despite its type.
   */
  #handleMessage(message: FromPlayer | null): void {
    switch (message?.kind) {
      case "drawn":
        this.container.classList.toggle("crowded", message.devices > MAX_UNCROWDED_DEVICES);
        this.#removeOlderContent();
        break;
      case "moved":
        if (Array.isArray(message.marks) && message.marks.every(isValidMark)) {
          this.listener.onMove(message.marks, message.isChosen === true);
        }
        break;
      case "explaining":
        this.container.classList.toggle("explaining", message.isOn === true);
        break;
      case "ask":
        if (this.#canAct && isNaturalNumber(message.step) && typeof message.question === "string") {
          void this.#answerQuestion(message.step, message.question);
        }
        break;
      case "act":
        if (isNaturalNumber(message.step) && isValidAction(message.action)) {
          const view = typeof message.view === "string" ? message.view : "";
          void this.#forwardAction(message.step, message.action, view);
        }
        break;
      case "enter":
        this.#forwardControlEnter(message.shiftKey === true);
        break;
    }
  }

  /**
   * Get the answer to a player's question, and send it back unless that player has been replaced.
   */
  async #answerQuestion(step: number, question: string): Promise<void> {
    const askingFrame = this.#frame;
    const answer = await this.listener.onAsk(step, question);
    if (askingFrame === this.#frame) this.#send({ kind: "answer", ...answer });
  }

  /**
   * Pass on an action if one is allowed now, and keep the player's `view` for the resulting run.
   */
  async #forwardAction(step: number, action: Action, view: string): Promise<void> {
    if (!this.#canAct || this.#isBusy) return;
    const { kind, subjects } = action; // copy only the fields that were validated
    this.#savedView = view;
    await this.listener.onAct(step, { kind, subjects, text: action.text ?? "" });
    this.#savedView = "";
  }

  /** Replay a Ctrl+Enter from the player on the page, since key events do not leave a frame. */
  #forwardControlEnter(shiftKey: boolean): void {
    if (document.activeElement !== this.#frame) return;
    dispatchEvent(
      new KeyboardEvent("keydown", { key: "Enter", ctrlKey: true, shiftKey, cancelable: true }),
    );
  }
}

function isNaturalNumber(value: unknown): boolean {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

function isValidMark(mark: LineMark | undefined): boolean {
  return (
    typeof mark?.place?.file === "string" &&
    isNaturalNumber(mark.place.line) &&
    typeof mark.note === "string" &&
    typeof mark.isFailure === "boolean"
  );
}

function isValidAction(action: Action | undefined): boolean {
  return (
    typeof action?.kind === "string" &&
    typeof (action.text ?? "") === "string" &&
    Array.isArray(action.subjects) &&
    action.subjects.every(isNaturalNumber)
  );
}
