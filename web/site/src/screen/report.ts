/** The report above the player: the latest verdict with its advice, and Python's progress. */

import { SIGNS } from "../../../player/src/names.js";
import { createElement, getElement } from "../elements.js";
import { toSentence } from "../phrases.js";
import type { LineSearchResult, Tone } from "../python/messages.js";

/** A part of the advice below a verdict. An empty string is left out. */
export type Advice = string | Node;

interface MessageOptions {
  /** Gives the text a colour and a sign. */
  tone?: Tone;
  /** Is shown below the text. */
  advice?: Advice[];
  /** Follows the text in grey. */
  remark?: string;
}

/** Show a verdict or another message, in place of the previous one and of its follow-up button. */
export function showMessage(text: string, options: MessageOptions = {}): void {
  const { tone, advice = [], remark = "" } = options;
  const headline = getElement("verdict");
  headline.replaceChildren(createElement("b", {}, text), " ", createElement("span", {}, remark));
  headline.dataset.tone = tone ?? "";
  headline.style.setProperty("--sign", tone ? `"${SIGNS[tone]} "` : null);

  const adviceElement = getElement("advice");
  adviceElement.replaceChildren();
  for (const part of advice) {
    if (part) adviceElement.append(part, " ");
  }
  hideFollowUp();
  getElement("said").scrollTop = 0;
}

/** Show a button beside the message, which suggests what to do next. */
export function offerFollowUp(label: string, action: () => void): void {
  const button = getElement("next-task");
  button.hidden = false;
  button.textContent = label;
  button.onclick = action;
}

export function hideFollowUp(): void {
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
