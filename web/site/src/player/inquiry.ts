/** Asking why on the course's website: the menus of questions, and the question that is waiting for Python's answer. */

import { type DeviceView, type EventRow, NOBODY, type Sentence } from "../../../player/src/description.js";
import {
  type Content,
  createButton,
  getElement,
  getSiblingIndex,
  renderSentence,
} from "../../../player/src/elements.js";
import type { PopupMenu } from "../../../player/src/menu.js";
import type { ActionTarget } from "../../../player/src/network.js";
import type { Player } from "../../../player/src/player.js";
import { createMessagePart, formatDeviceName } from "../../../player/src/sentences.js";
import {
  createMessageQuestion, listDeviceQuestions, listMessageQuestions, type Question, type QuestionOption,
} from "./questions.js";

export interface InquiryHost {
  /** Send a question about the current step to Python. Return false if Python is busy. */
  sendQuestion(question: Question): boolean;
  /** Open the state of a device, where the user can ask about its values. */
  openStateOfDevice(device: number): void;
}

export class Inquiry {
  /** The number of the step at which the pending question was asked, or null if none is pending. */
  private pendingStep: number | null = null;

  constructor(private readonly player: Player & InquiryHost, private readonly menu: PopupMenu) {}

  /** Ask a question about the current step, unless another one is pending or Python is busy. */
  ask(question: Question): void {
    const { player } = this;
    if (this.pendingStep !== null) return;
    const isSent = player.sendQuestion(question);
    if (!isSent) return;
    player.pause();
    this.setPendingStep(player.step.number);
  }

  /**
   * Mark the pending question as answered. Return the number of the step at which the question was asked, or null if no
   * question was pending.
   */
  finishQuestion(): number | null {
    const askedAt = this.pendingStep;
    this.setPendingStep(null);
    return askedAt;
  }

  private setPendingStep(stepNumber: number | null): void {
    this.pendingStep = stepNumber;
    const isPending = stepNumber !== null;
    document.body.classList.toggle("asking", isPending);
    getElement("#show-why").textContent = isPending ? "Why …" : "Why";
  }

  createQuestionButton({ label, question }: QuestionOption): HTMLElement {
    return createButton("offer ask", label, () => this.ask(question));
  }

  /** Return the menu items for the questions about something in the network. There are none about a link. */
  createItems(target: ActionTarget): HTMLElement[] {
    if (target.kind === "device") return this.createDeviceItems(this.player.step.devices[target.device]!);
    if (target.kind === "flying") return this.createMessageItems(target.arrow.message);
    return [];
  }

  /** Return the menu items for the questions about a message, given its serial number. */
  private createMessageItems(message: number): HTMLElement[] {
    return listMessageQuestions(message).map((option) => this.createQuestionButton(option));
  }

  /** Return the menu items for the questions about a device, and one that opens its state if that was recorded. */
  private createDeviceItems(device: DeviceView): HTMLElement[] {
    const { player } = this;
    const items = listDeviceQuestions(device).map((option) => this.createQuestionButton(option));
    if (player.hasStates && !player.step.left_out) {
      items.push(createButton("", "Show its state", () => player.openStateOfDevice(device.index)));
    }
    return items;
  }

  /** Open the menu of all subjects at the current step: its message and the devices. Each leads to its questions. */
  openSubjectMenu(anchor: DOMRect): void {
    const { run, step } = this.player;
    const createSubmenuItem = (label: string, title: Content[], createItems: () => HTMLElement[]) =>
      createButton("", `${label} …`, () => this.menu.open(anchor, title, createItems()));
    const items = step.devices.map((device) => {
      const name = formatDeviceName(device);
      return createSubmenuItem(name, [name], () => this.createDeviceItems(device));
    });
    const event = run.story.rows[step.event];
    if (event?.message) {
      const title = renderMessageName(event);
      items.unshift(createSubmenuItem("the message of this step", title, () => this.createMessageItems(event.message)));
    }
    this.menu.open(anchor, ["Ask why about"], items);
  }

  /**
   * Let a click on the step's message in the rendered `headline` ask about it. Other messages there stay plain text.
   */
  makeHeadlineMessageClickable(headline: Sentence): void {
    const { run, step } = this.player;
    const event = run.story.rows[step.event];
    if (!event?.message) return;
    for (const element of document.querySelectorAll<HTMLElement>("#sentence .message")) {
      const part = headline[getSiblingIndex(element)];
      if (part?.text !== event.text || part.device !== event.source) continue;
      element.classList.add("arrived");
      element.title = "Why?";
      element.onclick = () => this.ask(createMessageQuestion(run, step, event.message));
    }
  }
}

function renderMessageName({ text, source }: EventRow): HTMLElement[] {
  return renderSentence([createMessagePart(text, source ?? NOBODY)]);
}
