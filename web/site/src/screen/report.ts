/** The report above the player: the latest verdict with its advice, and Python's progress. */

import { SIGNS } from "../../../player/src/names.js";
import { createElement, getElement } from "../elements.js";
import { toSentence } from "../phrases.js";
import type { LineSearchResult, Tone } from "../python/messages.js";
import type { ProgramSnapshot } from "../work/program_snapshot.js";

/** A part of the advice below a verdict. An empty string is left out. */
export type Advice = string | Node;

interface MessageOptions {
  /** Gives the text a colour and a sign. */
  tone?: Tone;
  /** Is shown below the text. */
  advice?: Advice[];
  /** Follows the text in grey. */
  remark?: string;
  /** The program that the text is about. Once it is an earlier one, the report says so. */
  program?: ProgramSnapshot;
  /** Ends the advice, but only as long as `program` is the present one. */
  nextStep?: string;
}

interface ShownMessage extends MessageOptions {
  text: string;
  isEarlier: boolean;
  hasFollowUp: boolean;
}

let shownMessage: ShownMessage = { text: "", isEarlier: false, hasFollowUp: false };

/** Show a verdict or another message, in place of the previous one and of its follow-up button. */
export function showMessage(text: string, options: MessageOptions = {}): void {
  const isEarlier = options.program?.isCurrent === false;
  shownMessage = { ...options, text, isEarlier, hasFollowUp: false };
  renderMessage();
}

/** Label the message if its program has become an earlier one, or take that back. */
export function updateMessageAge(): void {
  const isEarlier = shownMessage.program?.isCurrent === false;
  if (isEarlier === shownMessage.isEarlier) return; // or a screen reader would repeat the message
  shownMessage.isEarlier = isEarlier;
  renderMessage();
}

function renderMessage(): void {
  const { text, advice = [], remark = "", isEarlier, hasFollowUp } = shownMessage;
  const tone = isEarlier ? undefined : shownMessage.tone;
  const nextStep = isEarlier ? undefined : shownMessage.nextStep;
  const headline = getElement("verdict");
  headline.replaceChildren(createElement("b", {}, text), " ", createElement("span", {}, remark));
  if (isEarlier) headline.prepend(createElement("mark", {}, "From an earlier program:"), " ");
  headline.dataset.tone = tone ?? "";
  headline.style.setProperty("--sign", tone ? `"${SIGNS[tone]} "` : null);

  const adviceElement = getElement("advice");
  adviceElement.replaceChildren();
  for (const part of [...advice, nextStep]) {
    if (part) adviceElement.append(part, " ");
  }
  getElement("next-task").hidden = isEarlier || !hasFollowUp;
  getElement("said").scrollTop = 0;
}

/** Show a button beside the message, which suggests what to do next with its program. */
export function offerFollowUp(label: string, action: () => void): void {
  const button = getElement("next-task");
  shownMessage.hasFollowUp = true;
  button.hidden = shownMessage.isEarlier;
  button.textContent = label;
  button.onclick = action;
}

export function hideFollowUp(): void {
  shownMessage.hasFollowUp = false;
  getElement("next-task").hidden = true;
}

/** Render the parts of a text that are between backticks as code. No other Markdown applies. */
export function renderBackticks(text: string): Advice {
  if (!text) return "";
  // Because the pattern has a group, the parts alternate between plain text and code.
  const parts = text.split(/`([^`\n]+)`/);
  const children = parts.map((part, index) =>
    index % 2 === 0 ? part : createElement("code", {}, part),
  );
  return createElement("span", {}, ...children);
}

/** Render a hint about a failure. An empty hint stays empty. */
export function renderHint(hint: string): Advice {
  if (!hint) return "";
  return renderAside(renderBackticks(`Hint: ${toSentence(hint)}`));
}

/** Render a less important part of the advice, in grey. */
export function renderAside(content: Advice): Advice {
  return createElement("span", { className: "aside" }, content);
}

export function renderLineSearchResult({ text, listing }: LineSearchResult): Advice {
  const element = createElement("span", { id: "located" }, text);
  if (listing) element.append(createElement("code", {}, listing));
  return element;
}

/** Show what Python is doing. `share` is the fraction that is done, or null if that is unknown. */
export function showProgress(text: string, share: number | null = null): void {
  setWorking(true);
  updateProgressBar(text, share);
}

export function hideProgress(): void {
  setWorking(false);
  updateProgressBar("", null);
}

/**
 * While Python works, show the progress bar, and let Stop take the main button's place and focus.
 */
function setWorking(isWorking: boolean): void {
  const mainButton = getElement("main");
  const stopButton = getElement("stop");
  const hadFocus = document.activeElement === mainButton || document.activeElement === stopButton;
  getElement("working").hidden = !isWorking;
  stopButton.hidden = !isWorking;
  mainButton.hidden = isWorking;
  const visibleButton = isWorking ? stopButton : mainButton;
  if (hadFocus) visibleButton.focus({ preventScroll: true });
}

function updateProgressBar(text: string, share: number | null): void {
  getElement("doing").textContent = text;
  const bar = getElement<HTMLProgressElement>("share");
  if (share === null) {
    bar.removeAttribute("value"); // this makes the bar indeterminate
  } else {
    bar.value = share;
  }
}
