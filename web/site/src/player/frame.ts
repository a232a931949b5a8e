/**
 * Adapts the page to a frame of the course's website: adds the parts that only the site has, and fits texts into it.
 */

import type { Caption, Step } from "../../../player/src/description.js";
import { createButton, createElement, getElement } from "../../../player/src/elements.js";
import { createTextPart, formatSentence } from "../../../player/src/sentences.js";

/** The factors by which the texts above the pictures are scaled down. The style sheet sets a minimum size. */
const TEXT_SCALES = [1, 0.9, 0.8, 0.7, 0.6];

/** The cards that take the place of a picture, each with the item of the More menu that toggles it. */
const CLOSABLE_CARDS = [
  { card: "#choices", name: "Play the network", toggle: "#act" },
  { card: "#state", name: "the state", toggle: "#unfold" },
  { card: "#events", name: "the events", toggle: "#list" },
];

/** Insert the elements that only the site has, and hide those that the site provides itself. */
export function adaptPageToSite(): void {
  const template = getElement<HTMLTemplateElement>("template#site").content;
  const takeFromTemplate = (selector: string) => template.querySelector(selector)!;
  document.documentElement.classList.add("site");
  getElement("h1").after(takeFromTemplate("#switch"));
  getElement("h1").title = document.title;
  getElement("main").append(takeFromTemplate("#choices"), getElement("#events"));
  getElement("#why-bar").append(takeFromTemplate("#ask"));
  getElement("#more").before(takeFromTemplate("#undo"));
  getElement("#tools").prepend(takeFromTemplate("#actions"));
  getElement("#unfold").textContent = "State";
  for (const selector of ["#code", "#theme", "#tip"]) getElement(selector).hidden = true;
  addCloseButtons();
}

function addCloseButtons(): void {
  for (const { card, name, toggle } of CLOSABLE_CARDS) {
    const button = createButton("close", "×", () => {
      getElement(toggle).click();
      getElement("#more").focus();
    });
    button.title = `Close ${name}`;
    button.ariaLabel = button.title;
    getElement(card).prepend(button);
  }
}

/**
 * Show as much of a run's comma-separated subtitle as fits into the header.
 * The first parts are dropped first, because the site shows the title of the lecture itself.
 */
export function fitSubtitle(subtitle: string): void {
  const heading = getElement("h1");
  const parts = subtitle.split(", ");
  for (let droppedCount = 0; droppedCount <= parts.length; droppedCount++) {
    getElement("#about").textContent = parts.slice(droppedCount).join(", ");
    if (heading.scrollWidth <= heading.clientWidth) return;
  }
}

/**
 * Scale the texts of a step down to their usual space, so that the pictures do not move.
 * If that fails, enlarge the space.
 */
export function fitStepTexts(): void {
  const section = getElement("#step");
  const overflows = () => section.scrollHeight > section.clientHeight;
  section.classList.remove("long");
  for (const scale of TEXT_SCALES) {
    section.style.setProperty("--scale", String(scale));
    hideWrappedDetail();
    if (!overflows()) break;
  }
  section.classList.toggle("long", overflows());
  section.scrollTop = 0;
  // If even the enlarged space overflows, the keyboard must be able to scroll it.
  section.tabIndex = overflows() ? 0 : -1;
}

/** Hide the time beside a headline if it would need a line of its own. The diagram shows it too. */
function hideWrappedDetail(): void {
  const detail = getElement("#detail");
  const headline = getElement("#headline");
  // It has to be visible to be measured.
  detail.hidden = false;
  const startsLine = detail.offsetLeft <= headline.offsetLeft;
  // At the end and at a failure, the detail says more than the time.
  detail.hidden = startsLine && !headline.classList.contains("end");
}

/** At a step without a caption, keep the latest earlier one in sight. */
export function showPreviousCaption(captions: Caption[], stepNumber: number): void {
  const caption = captions.findLast(({ step }) => step <= stepNumber);
  if (!caption) return;
  const prefix = caption.step > 0 ? `At step ${caption.step}: ` : "";
  getElement("#caption").replaceChildren(createElement("p", "soft", prefix, caption.answer || caption.text));
}

/**
 * Return a copy of a failing step whose headline gives the cause of the failure rather than the failure itself. This is
 * used while the site's verdict already describes the failure.
 *
 * `failureStep` is the same step with the failure as its headline. Its aside (`above`) has the form "cause · more
 * details". The cause becomes the new headline, and the details become the new aside.
 */
export function rewordWithoutFailure(step: Step, failureStep: Step): Step {
  const aside = failureStep.above;
  if (step.is_end || aside === step.sentence) return step;
  const separatorIndex = aside.findIndex(({ text }) => text.trim() === "·");
  const cause = separatorIndex < 0 ? aside : aside.slice(0, separatorIndex);
  const sentence = cause.length > 0 ? cause : [createTextPart("The run goes wrong here")];
  return { ...step, sentence, above: aside.slice(cause.length + 1), broadcast: null };
}

/** Return a copy of a run's last step without the texts that the site's verdict already has. */
export function rewordWithoutVerdict(step: Step, verdict: string): Step {
  const isRepeated = (text: string) => verdict.toLowerCase().includes(text.toLowerCase());
  const detail = isRepeated(step.detail) ? "" : step.detail;
  if (!isRepeated(formatSentence(step.sentence))) return { ...step, detail };
  return { ...step, detail, sentence: [createTextPart("The run ends here")], tone: "" };
}
