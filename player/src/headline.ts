/** The words above the pictures: the headline of a step, and below it an aside, its failure, its caption and the key moment. */

import type { Caption, Failure, Sentence, Step } from "./description";
import { coloured, find, make } from "./elements";
import { nameOf } from "./run";

/** The sizes that a long line tries, before it takes more room. The style sheet has the least. */
const SCALES = [1, 0.85, 0.78, 0.7, 0.6, 0.5];

const textOf = (sentence: Sentence) => sentence.map(({ text }) => text).join("");

/** Show the sentences of a step; `together`, those of its whole broadcast. A failure has its strip after its own step. */
export function showHeadline(step: Step, together: boolean): void {
  const sentence = together && step.broadcast ? step.broadcast.sentence : step.sentence;
  find("#sentence").replaceChildren(...coloured(sentence));
  find("#sentence").className = step.tone;
  find("#headline").className = step.is_end || step.tone === "bad" ? "end" : "";
  find("#detail").textContent = step.detail;
  // The aside has no colours, so that only the headline stands out.
  find("#above").textContent = textOf(step.above).replace(/:\s*$/, "");
  showFailure(step);
  showPrinted(step);
  fit(find("#headline"));
  fit(find("#aside"));
}

function showFailure(step: Step): void {
  const strip = find("#failure");
  const failure = step.failure?.step === step.number ? null : step.failure;
  strip.hidden = !failure;
  strip.replaceChildren();
  if (!failure) return;
  strip.append(make("b", "bad", headingOf(step, failure)), ...coloured(failure.sentence));
  if (failure.beyond && !step.detail.includes(failure.beyond)) strip.append(" ", make("small", "soft", failure.beyond));
}

/** Keep the latest key moment in sight, except beside a failure. At its own step it is the headline, which the strip does not repeat. */
export function showKeyMoment({ key_moment: moment, number, failure }: Step): void {
  const strip = find("#key-moment");
  let text = "";
  if (moment && failure?.step !== number) text = moment.step === number ? "This is a key moment." : `Step ${moment.step}: ${textOf(moment.sentence)}`;
  if (strip.textContent !== text) strip.textContent = text; // else a screen reader would repeat it at every step
}

/** Show what was last printed before a failure. The twin of `label_printed_lines` in `emulators/visualization/failure/wording.py`. */
function showPrinted({ failure, is_focused, devices, number }: Step): void {
  const printed = is_focused ? failure?.printed ?? [] : [];
  find("#printed").hidden = !printed.length;
  find("#printed").replaceChildren(...printed.map(({ step, device, text }) => {
    const view = devices[device];
    const name = view ? nameOf(view) : `device ${device}`;
    const verb = step === number ? "prints" : `printed in step ${step}`;
    const label = `${name.charAt(0).toUpperCase()}${name.slice(1)} ${verb}: `;
    return make("p", "", ...coloured([{ text: label, device, is_message: false }]), make("samp", "", text));
  }));
}

/** The twin of `format_failure_heading` in `emulators/visualization/failure/wording.py`. */
function headingOf({ lights }: Step, { title, heading }: Failure): string {
  const violated = lights.filter(({ holds }) => holds === false);
  return title === "error" || (violated.length === 1 && violated[0]!.title === title) ? "✗ " : `✗ ${heading || title}: `;
}

/** Keep a line at its usual height, so that the pictures below it stand still. */
function fit(line: HTMLElement): void {
  const usual = parseFloat(getComputedStyle(line).minHeight);
  for (const scale of usual ? SCALES : []) {
    line.style.setProperty("--scale", String(scale));
    if (line.offsetHeight <= usual + 1) return;
  }
}

/** Show the caption of a step in the place of its aside. A question has its answer once it `isAnswered`. */
export function showCaption(caption: Caption | undefined, isAnswered: boolean): void {
  const strip = find("#caption");
  if (!caption) {
    strip.className = "";
    strip.replaceChildren(make("p", "soft", find("#above").textContent!));
  } else if (!caption.answer) {
    strip.className = "told";
    strip.replaceChildren(make("p", "", caption.text));
  } else if (isAnswered) {
    strip.className = "told";
    strip.replaceChildren(make("p", "", make("small", "", caption.text), make("b", "", "Answer: "), caption.answer));
  } else {
    strip.className = "question";
    strip.replaceChildren(make("p", "", make("b", "", "Guess first: "), caption.text));
  }
  fit(strip);
}
