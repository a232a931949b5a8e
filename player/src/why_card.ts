/** The card "Why": the steps that have led to a failure or a value, each with its lines and its output. A row leads to its step. */

import { breakable } from "./code_breaks";
import { button, find, make } from "./elements";
import type { Run } from "./run";
import { lastVisibleStep } from "./spoilers";
import { indentsOf, isEmpty, timelineOf, type Why, type WhyLine, type WhyStep } from "./why";

/** An answer with its question. It is about the step with the number `home`, at which it was asked. */
export interface Answer { question: string; why: Why; home: number }

export interface WhyClicks {
  goToStep(number: number): void;
  goToLine(line: WhyLine): void;
  /** Return the button that asks why a message was sent, or none where nobody can answer. */
  askAgain(message: number, words?: string): HTMLElement[];
}

export class WhyCard {
  isOpen = false;
  /** The answers that have led to the one at hand, which is the last. */
  private readonly answers: Answer[] = [];
  private isWritten = false;
  private readonly card = find("#why");
  private readonly body = find("#answer");

  /** `ofFailure` is what the page carries. */
  constructor(private readonly run: Run, private readonly clicks: WhyClicks, private readonly ofFailure: Why | null) {
    const { start } = run.story;
    if (ofFailure) this.answers.push({ question: "Why does the run fail?", why: ofFailure, home: start });
    this.isOpen = ofFailure !== null && (!isEmpty(ofFailure) || ofFailure.problem !== "");
  }

  get answer(): Answer | undefined {
    return this.answers.at(-1);
  }

  get canGoBack(): boolean {
    return this.answers.length > Number(this.ofFailure !== null);
  }

  /** Show a further answer to a question that was asked at the step `home`. The run stays where it is. */
  add(question: string, why: Why, home: number, position: number): void {
    this.answers.push({ question, why, home });
    this.turnTo(position);
  }

  /** Go back to the answer before, and to the step at which the last one was asked. */
  back(): void {
    if (this.canGoBack) this.turnTo(this.answers.pop()!.home);
  }

  private turnTo(step: number): void {
    [this.isOpen, this.isWritten] = [true, false];
    this.clicks.goToStep(step);
    this.body.scrollTop = 0;
    if (document.hasFocus()) this.body.focus({ preventScroll: true });
  }

  /** Show or hide the card, with what belongs to the step at hand lit. */
  show(step: number): void {
    if (!this.isWritten) this.write();
    const home = this.answer?.home ?? step;
    const isSpoiler = home > lastVisibleStep(this.run.story, step);
    this.card.hidden = !this.isOpen || isSpoiler;
    find("#show-why").style.visibility = isSpoiler ? "hidden" : "";
    this.offerReturn(home, step);
    find("#show-why").setAttribute("aria-expanded", String(this.isOpen));
    for (const row of this.body.querySelectorAll<HTMLElement>("ol > li > [data-step]"))
      if (row.dataset.step === String(step)) row.setAttribute("aria-current", "step");
      else row.removeAttribute("aria-current");
  }

  /** Offer the way back to the step of a question, once the reader has left it. */
  private offerReturn(home: number, step: number): void {
    const offer = find("#why-return");
    const hadFocus = document.activeElement === offer;
    offer.hidden = home === step || !this.canGoBack;
    offer.textContent = `↩ ${this.run.nameOfStep(home)}`;
    offer.title = offer.ariaLabel = `Return to ${this.run.nameOfStep(home)}, where you asked`;
    offer.onclick = () => this.clicks.goToStep(home);
    if (hadFocus && offer.hidden) this.body.focus({ preventScroll: true });
  }

  /** Return a button that leads to the step that has made it so, unless a row of the answer leads there. */
  private linkToCause({ why, home }: Answer): HTMLElement[] {
    const { step } = why;
    if (step === null || step === home || !this.run.has(step) || why.steps.some((listed) => listed.step === step)) return [];
    return [button("ask", `Go to ${this.run.nameOfStep(step)}`, () => this.clicks.goToStep(step))];
  }

  private write(): void {
    const { answer } = this;
    this.isWritten = true;
    find("#question").textContent = answer?.question ?? "Why?";
    find("#why-back").hidden = !this.canGoBack;
    if (!answer) return this.body.replaceChildren(make("p", "soft", "Click an annotation, a message or a value in a device's state to see what caused it."));
    const { sentence, steps, notes, message, problem } = answer.why;
    this.body.replaceChildren(
      ...sentence ? [make("p", "said", sentence)] : [],
      ...this.timeline(answer.why),
      ...notes.map((note) => make("p", "", note)),
      ...problem ? [make("p", "open", problem)] : isEmpty(answer.why) ? [make("p", "soft", "No step or line was found for this.")] : [],
      ...this.linkToCause(answer),
      ...message && !steps.some((step) => step.message === message) ? this.clicks.askAgain(message, "Why was its message sent?") : []);
  }

  private timeline(why: Why): HTMLElement[] {
    const namesFiles = new Set(why.lines.map(({ file }) => file)).size > 1;
    const list = make("ol");
    const parts: HTMLElement[] = [];
    for (const { step, lines } of timelineOf(why)) {
      if (!step) {
        parts.push(this.codeOf(lines, [], namesFiles));
        continue;
      }
      if (!list.children.length) parts.push(list);
      const item = this.stepOf(step, list.children.length + 1);
      if (lines.length || step.printed?.length) item.append(this.codeOf(lines, step.printed ?? [], namesFiles));
      list.append(item);
    }
    return parts;
  }

  private stepOf({ text, effect, step, message, is_fault }: WhyStep, number: number): HTMLElement {
    const row = this.rowOf(step, () => this.clicks.goToStep(step), make("span", "number", `${number}.`),
      make("span", "", make("span", is_fault ? "bad" : "", text), " ", make("small", "soft", this.run.nameOfStep(step)),
        ...effect ? [" ", make("span", "values", effect)] : []));
    return make("li", "", row, ...message ? this.clicks.askAgain(message) : []);
  }

  private codeOf(lines: WhyLine[], printed: string[], namesFiles: boolean): HTMLElement {
    const indents = indentsOf(lines);
    const code = lines.map((line, index) => this.lineOf(line, indents[index]!, namesFiles));
    const output = printed.map((text) => make("li", "printed", make("span", "soft", "prints: "), make("samp", "", text)));
    return make("ul", "", ...code, ...output);
  }

  private lineOf(line: WhyLine, indent: number, namesFile: boolean): HTMLElement {
    const words = make("span", "", make("code", "", ...breakable(line.code.trim())));
    if (namesFile) words.prepend(make("small", "soft", line.file.split("/").pop()!), " ");
    if (line.values) words.append(" ", make("span", "values", ...breakable(line.values)));
    words.style.marginLeft = `min(${indent / 2}ch, 25%)`;
    const number = make("span", "number", `${line.is_marked ? "▸" : ""}${line.line}`);
    return make("li", line.is_marked ? "marked" : "", this.rowOf(line.step, () => this.clicks.goToLine(line), number, words));
  }

  /** Return a row that leads to a step. One that the page leaves out, as at the beginning of a long run, is only text. */
  private rowOf(step: number, go: () => void, ...parts: HTMLElement[]): HTMLElement {
    if (!this.run.has(step)) return Object.assign(make("div", "row", ...parts), { title: `The picture leaves out step ${step} of this long run` });
    const row = button("row", "", go);
    row.append(parts[0]!, " ", ...parts.slice(1));
    row.title = `Go there: ${this.run.nameOfStep(step)}`;
    row.dataset.step = String(step);
    return row;
  }
}
