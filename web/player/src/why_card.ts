/** The Why card. It lists the steps that led to a failure or a value, with their code and output, and links to them. */

import { insertBreakOpportunities } from "./code_breaks";
import { type Content, createButton, createElement, getElement, setAriaState } from "./elements";
import type { Run } from "./run";
import { getLastRevealedStep } from "./spoilers";
import { buildTimeline, isEmptyAnswer, measureRelativeIndent, type Why, type WhyLine, type WhyStep } from "./why";

const INSTRUCTIONS = "Click an annotation, a message or a value in a device's state to see what caused it.";

export interface Answer {
  question: string;
  why: Why;
  /** The number of the step at which the question was asked. */
  askedAt: number;
}

export interface WhyListener {
  goToStep(stepNumber: number): void;
  goToLine(line: WhyLine): void;
  /** Return a button that asks why a message was sent, or null if the page cannot answer questions. */
  createFollowUpButton(message: number, label: string): HTMLElement | null;
}

export class WhyCard {
  isOpen = false;
  /** The answers so far. The last one is shown, and Back returns to the one before. */
  private readonly answers: Answer[] = [];
  /** The explanation of the failure comes with the page, and is never removed. */
  private readonly permanentAnswerCount: number;
  private needsRendering = true;
  private readonly card = getElement("#why");
  private readonly body = getElement("#answer");

  constructor(private readonly run: Run, private readonly listener: WhyListener, failureExplanation: Why | null) {
    if (failureExplanation) {
      this.answers.push({ question: "Why does the run fail?", why: failureExplanation, askedAt: run.story.start });
      const hasContent = !isEmptyAnswer(failureExplanation) || failureExplanation.problem !== "";
      this.isOpen = hasContent && !run.story.steps.at(-1)?.failure?.follows_user_fault;
    }
    this.permanentAnswerCount = this.answers.length;
  }

  get currentAnswer(): Answer | undefined {
    return this.answers.at(-1);
  }

  /** Whether the card is closed, and would show the explanation of the failure. */
  get hidesFailureExplanation(): boolean {
    return !this.isOpen && this.currentAnswer !== undefined && !this.canGoBack;
  }

  private get canGoBack(): boolean {
    return this.answers.length > this.permanentAnswerCount;
  }

  /**
   * Return the serial number of the message that the open answer suggests asking about next, or null if there is none.
   * The suggestion applies only at the step where the question was asked and at the step that the answer names as the
   * cause.
   */
  findFollowUpMessage(stepNumber: number): number | null {
    if (!this.isOpen || !this.currentAnswer?.why.message) return null;
    const { why, askedAt } = this.currentAnswer;
    return stepNumber === askedAt || stepNumber === why.step ? why.message : null;
  }

  /** Show a new answer. The player stays at the step that it is at. */
  addAnswer(answer: Answer, currentStepNumber: number): void {
    this.answers.push(answer);
    this.openAt(currentStepNumber);
  }

  /** Discard the current answer, and return to the step at which it was asked for. */
  goBack(): void {
    if (!this.canGoBack) return;
    const discardedAnswer = this.answers.pop()!;
    this.openAt(discardedAnswer.askedAt);
  }

  /** Open the card with the current answer, and move the player to a step. That makes the player call `show`. */
  private openAt(stepNumber: number): void {
    this.isOpen = true;
    this.needsRendering = true;
    this.listener.goToStep(stepNumber);
    this.body.scrollTop = 0;
    if (document.hasFocus()) this.body.focus({ preventScroll: true });
  }

  /**
   * Update the card for the step that the player is at. It is hidden while it would spoil a question of the captions.
   */
  show(stepNumber: number): void {
    if (this.needsRendering) this.renderCurrentAnswer();
    const askedAt = this.currentAnswer?.askedAt ?? stepNumber;
    const isSpoiler = askedAt > getLastRevealedStep(this.run.story, stepNumber);
    this.card.hidden = !this.isOpen || isSpoiler;
    const toggleButton = getElement("#show-why");
    toggleButton.style.visibility = isSpoiler ? "hidden" : "";
    setAriaState(toggleButton, "aria-expanded", this.isOpen);
    this.showReturnButton(askedAt, stepNumber);
    for (const row of this.body.querySelectorAll<HTMLElement>("ol > li > [data-step]")) {
      if (row.dataset.step === String(stepNumber)) row.setAttribute("aria-current", "step");
      else row.removeAttribute("aria-current");
    }
  }

  /** Offer the way back to the step of the user's question, once the player has left that step. */
  private showReturnButton(askedAt: number, currentStepNumber: number): void {
    const button = getElement("#why-return");
    const hadFocus = document.activeElement === button;
    const stepName = this.run.formatStepName(askedAt);
    button.hidden = askedAt === currentStepNumber || !this.canGoBack;
    button.textContent = `↩ ${stepName}`;
    button.title = `Return to ${stepName}, where you asked`;
    button.ariaLabel = button.title;
    button.onclick = () => this.listener.goToStep(askedAt);
    if (hadFocus && button.hidden) this.body.focus({ preventScroll: true });
  }

  private renderCurrentAnswer(): void {
    const { body, currentAnswer } = this;
    this.needsRendering = false;
    getElement("#question").textContent = currentAnswer?.question ?? "Why?";
    getElement("#why-back").hidden = !this.canGoBack;
    body.replaceChildren();
    if (!currentAnswer) {
      body.append(createElement("p", "soft", INSTRUCTIONS));
      return;
    }
    const { why } = currentAnswer;
    if (why.sentence) body.append(createElement("p", "said", why.sentence));
    body.append(...this.renderTimeline(why));
    for (const note of why.notes) body.append(createElement("p", "", note));
    if (why.problem) body.append(createElement("p", "open", why.problem));
    else if (isEmptyAnswer(why)) body.append(createElement("p", "soft", "No step or line was found for this."));
    this.appendLinkToCause(currentAnswer);
    const isMessageListed = why.steps.some((step) => step.message === why.message);
    if (!isMessageListed) this.appendFollowUpButton(body, why.message, "Why was its message sent?");
  }

  /** Add a button that leads to the step that is the cause, unless a row of the answer already leads there. */
  private appendLinkToCause({ why, askedAt }: Answer): void {
    const causeStep = why.step;
    if (causeStep === null || causeStep === askedAt || !this.run.hasStep(causeStep)) return;
    if (why.steps.some(({ step }) => step === causeStep)) return;
    const label = `Go to ${this.run.formatStepName(causeStep)}`;
    this.body.append(createButton("ask", label, () => this.listener.goToStep(causeStep)));
  }

  /** Add a button that asks why a message was sent, if there is a message (not 0) and the page can answer. */
  private appendFollowUpButton(parent: HTMLElement, message: number, label: string): void {
    if (!message) return;
    const button = this.listener.createFollowUpButton(message, label);
    if (button) parent.append(button);
  }

  /** Return the numbered list of steps, and before or after it the code that belongs to no step. */
  private renderTimeline(why: Why): HTMLElement[] {
    const showsFileNames = new Set(why.lines.map(({ file }) => file)).size > 1;
    const stepList = createElement("ol");
    const blocks: HTMLElement[] = [];
    for (const { step, lines } of buildTimeline(why)) {
      const code = this.renderCode(lines, step?.printed ?? [], showsFileNames);
      if (!step) {
        blocks.push(code);
        continue;
      }
      if (!blocks.includes(stepList)) blocks.push(stepList);
      const item = this.renderStep(step, stepList.children.length + 1);
      if (code.hasChildNodes()) item.append(code);
      stepList.append(item);
    }
    return blocks;
  }

  /** Return the list item of a step. `ordinal` is its position in the list, counted from 1. */
  private renderStep({ text, effect, step, message, is_fault: isFault }: WhyStep, ordinal: number): HTMLElement {
    const summary = createElement("span", isFault ? "bad" : "", text);
    const absence = this.run.hasStep(step) ? "" : ", not played";
    const stepName = createElement("small", "soft", this.run.formatStepName(step) + absence);
    const content = createElement("span", "", summary, " ", stepName);
    if (effect) content.append(" ", createElement("span", "values", effect));
    const row = this.renderRow(step, `${ordinal}.`, content, () => this.listener.goToStep(step));
    const item = createElement("li", "", row);
    this.appendFollowUpButton(item, message, "Why?");
    return item;
  }

  /** Return a list of lines of code, followed by what the program printed. */
  private renderCode(lines: WhyLine[], printedTexts: string[], showsFileNames: boolean): HTMLElement {
    const list = createElement("ul");
    for (const line of lines) list.append(this.renderLine(line, measureRelativeIndent(line, lines), showsFileNames));
    for (const text of printedTexts) {
      const label = createElement("span", "soft", "prints: ");
      list.append(createElement("li", "printed", label, createElement("samp", "", text)));
    }
    return list;
  }

  private renderLine(line: WhyLine, indent: number, showsFileName: boolean): HTMLElement {
    const content = createElement("span");
    if (showsFileName) {
      const fileName = line.file.split("/").at(-1)!;
      content.append(createElement("small", "soft", fileName), " ");
    }
    content.append(createElement("code", "", ...insertBreakOpportunities(line.code.trim())));
    if (line.values) content.append(" ", createElement("span", "values", ...insertBreakOpportunities(line.values)));
    content.style.marginLeft = `min(${indent / 2}ch, 50%)`;
    const label = line.is_marked ? `▸${line.line}` : String(line.line);
    const row = this.renderRow(line.step, label, content, () => this.listener.goToLine(line));
    return createElement("li", line.is_marked ? "marked" : "", row);
  }

  /** Return a labeled row that leads to a step. If the page lacks that step of a long run, the row is plain text. */
  private renderRow(stepNumber: number, label: string, content: Content, onClick: () => void): HTMLElement {
    const labelElement = createElement("span", "number", label);
    if (!this.run.hasStep(stepNumber)) {
      const row = createElement("div", "row", labelElement, content);
      row.title = `The picture leaves out step ${stepNumber} of this long run`;
      return row;
    }
    const button = createElement("button", "row", labelElement, " ", content);
    button.title = `Go there: ${this.run.formatStepName(stepNumber)}`;
    button.dataset.step = String(stepNumber);
    button.onclick = onClick;
    return button;
  }
}
