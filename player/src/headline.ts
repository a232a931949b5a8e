/** The words above the pictures: the sentences of a step, its failure and its caption. */

import type { Caption, Failure, Step } from "./description";
import { coloured, find, make } from "./elements";
import { nameOf } from "./run";

/** The sizes that a long line tries, before it takes more room. The style sheet has the least. */
const SCALES = [1, 0.85, 0.78, 0.7, 0.6, 0.5];

/** Show the sentences of a step; `together`, those of its whole broadcast. A failure has its strip after its own step. */
export function showHeadline(step: Step, together: boolean): void {
  const { above, broadcast } = step, failure = step.failure?.step === step.number ? null : step.failure;
  find("#above").replaceChildren(...coloured(above));
  find("#before").hidden = !above.length;
  find("#above").className = step.is_rule ? "soft" : "";
  find("#sentence").replaceChildren(...coloured(together && broadcast ? broadcast.sentence : step.sentence));
  find("#sentence").className = step.tone;
  find("#headline").className = step.is_end || step.tone === "bad" ? "end" : "";
  find("#detail").textContent = step.detail;
  find("#failure").hidden = !failure;
  find("#failure").replaceChildren(...failure ? [make("b", "bad", headingOf(step, failure)), ...coloured(failure.sentence),
    ...failure.beyond && !step.detail.includes(failure.beyond) ? [" ", make("small", "soft", failure.beyond)] : []] : []);
  showPrinted(step);
  fit(find("#before"));
  fit(find("#headline"));
}

/** Show what was last printed before a failure. The twin of `printed_before_failure` in `emulators/visualization/failure/wording.py`. */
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

/** The twin of `heading_of` in `emulators/visualization/failure/wording.py`. */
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

/** Show the caption of a step, if it has one; a question has its answer once it `isAnswered`. Without one, say what the keys do. */
export function showCaption(caption: Caption | undefined, isAnswered: boolean, isLast: boolean): void {
  const strip = find("#caption");
  strip.className = !caption ? "" : caption.answer && !isAnswered ? "question" : "told";
  const hint = isLast ? "This is the end; B goes back to the last caption." : "Space goes to the next caption; → and ← move one step.";
  const words = !caption ? [make("small", "soft", hint)] :
    !caption.answer ? [caption.text] :
    isAnswered ? [make("small", "", caption.text), make("b", "", "Answer: "), caption.answer] :
    [make("b", "", "Guess first: "), caption.text];
  strip.replaceChildren(make("p", "", ...words));
  fit(strip);
}
