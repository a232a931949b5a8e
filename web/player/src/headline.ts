/**
 * Shows the text above the pictures: the headline of a step, its aside, the failure, the caption and the key moment.
 * The wording of failures follows `emulators/views/visualization/failure/wording.py`.
 */

import type { Caption, PrintedLine, Step } from "./description";
import { type Content, createElement, getElement, renderSentence } from "./elements";
import { createTextPart, formatDeviceName, formatSentence } from "./sentences";

/** The factors by which a long text is scaled down before it gets more space. The style sheet sets a minimum size. */
const TEXT_SCALES = [1, 0.85, 0.78, 0.7, 0.6, 0.5];

/** Show the headline of a step and what goes with it. With `mergesBroadcasts`, it describes the whole broadcast. */
export function showHeadline(step: Step, mergesBroadcasts: boolean): void {
  const sentence = mergesBroadcasts && step.broadcast ? step.broadcast.sentence : step.sentence;
  getElement("#sentence").replaceChildren(...renderSentence(sentence));
  // A result has no color, since only the indicator judges it.
  getElement("#sentence").className = step.tone === "bad" ? "bad" : "";
  getElement("#headline").classList.toggle("end", step.is_end || step.tone === "bad");
  getElement("#detail").textContent = step.detail;
  // The aside has no colors, so that only the headline stands out.
  getElement("#above").textContent = formatSentence(step.above).replace(/:\s*$/, "");
  showEarlierFailure(step);
  showOutputBeforeFailure(step);
  shrinkToFit(getElement("#headline"));
  shrinkToFit(getElement("#aside"));
}

/** Show a reminder of the failure at the steps after it. At its own step, the failure is the headline. */
function showEarlierFailure({ failure, number, detail }: Step): void {
  const banner = getElement("#failure");
  banner.replaceChildren();
  if (!failure || failure.step === number) {
    banner.hidden = true;
    return;
  }
  banner.hidden = false;
  banner.append(createElement("b", "bad", "✗ "), ...renderSentence(failure.sentence));
  if (failure.beyond && !detail.toLowerCase().includes(failure.beyond.toLowerCase())) {
    banner.append(" ", createElement("small", "soft", failure.beyond));
  }
}

/** Show what the program printed last before a failure, at the steps that concentrate on that failure. */
function showOutputBeforeFailure(step: Step): void {
  const printedLines = step.is_focused ? step.failure?.printed ?? [] : [];
  const output = getElement("#printed");
  output.hidden = printedLines.length === 0;
  output.replaceChildren(...printedLines.map((line) => renderPrintedLine(line, step)));
}

function renderPrintedLine({ step: printStep, device, text }: PrintedLine, currentStep: Step): HTMLElement {
  const view = currentStep.devices[device];
  const name = view ? formatDeviceName(view) : `device ${device}`;
  const capitalizedName = name.charAt(0).toUpperCase() + name.slice(1);
  const verb = printStep === currentStep.number ? "prints" : `printed in step ${printStep}`;
  const label = renderSentence([createTextPart(`${capitalizedName} ${verb}: `, device)]);
  return createElement("p", "", ...label, createElement("samp", "", text));
}

/** Keep the latest key moment in sight. */
export function showKeyMoment(step: Step): void {
  const banner = getElement("#key-moment");
  const text = formatKeyMoment(step);
  // Setting the same text again would make a screen reader repeat it at every step.
  if (banner.textContent !== text) banner.textContent = text;
}

/** Return the reminder of the latest key moment. It is empty where it would distract from a failure or a result. */
function formatKeyMoment({ key_moment: keyMoment, number, failure, sentence, is_end: isEnd }: Step): string {
  if (!keyMoment || failure?.step === number) return "";
  if ((isEnd || failure) && keyMoment.step < number) return "";
  const text = formatSentence(keyMoment.sentence);
  if (keyMoment.step === number && text === formatSentence(sentence)) return "This is a key moment.";
  // At its own step, a key moment that an action has displaced is in the aside.
  return keyMoment.step < number || isEnd ? `Step ${keyMoment.step}: ${text}` : "";
}

/** Show the caption of a step, or else its aside. A question is shown with its answer only if `showsAnswer` is set. */
export function showCaption(caption: Caption | undefined, showsAnswer: boolean): void {
  const banner = getElement("#caption");
  const fill = (className: string, ...content: Content[]) => {
    banner.className = className;
    banner.replaceChildren(createElement("p", caption ? "" : "soft", ...content));
  };
  if (!caption) {
    fill("", getElement("#above").textContent!);
  } else if (!caption.answer) {
    fill("told", caption.text);
  } else if (showsAnswer) {
    fill("told", createElement("small", "", caption.text), createElement("b", "", "Answer: "), caption.answer);
  } else {
    fill("question", createElement("b", "", "Guess first: "), caption.text);
  }
  shrinkToFit(banner);
}

/** Scale the text of an element down until it fits into its `min-height`, so that the pictures below do not move. */
function shrinkToFit(element: HTMLElement): void {
  const usualHeight = parseFloat(getComputedStyle(element).minHeight);
  if (!usualHeight) return;
  for (const scale of TEXT_SCALES) {
    element.style.setProperty("--scale", String(scale));
    // The offset height is rounded to whole pixels.
    if (element.offsetHeight <= usualHeight + 1) return;
  }
}
