/**
 * Renders what can be done to a message, a device or a link. Both its menu and the list "Play the network" use this.
 */

import type { RequestView } from "../../../player/src/description.js";
import { type Content, createButton, createElement, renderSentence, setRefusal } from "../../../player/src/elements.js";
import { formatSentence } from "../../../player/src/sentences.js";
import type { ActionOption, Choice, StepChoices } from "./choices.js";
import type { Action } from "./messages.js";

/** Carries out what the user chooses. */
export interface ActionHandler {
  /** What is possible at the current step. */
  readonly choices: StepChoices;
  performAction(action: Action): void;
  /** Ask for the values of a request, in a form beside `anchor`. */
  openRequestForm(request: RequestView, anchor: DOMRect): void;
}

/** Return the name of a choice, followed by its status if it has one. */
export function renderChoiceTitle({ name, status }: Choice): Content[] {
  const title: Content[] = renderSentence(name);
  if (status) title.push(" ", createElement("span", "soft", `(${status})`));
  return title;
}

/**
 * Return a control for each option of a choice. Where a new group of options starts, its first control gets the class
 * `group-start`, which the style sheet shows as a separator.
 */
export function renderChoiceButtons({ name, options }: Choice, handler: ActionHandler): HTMLElement[] {
  const subject = formatSentence(name);
  return options.map((option, index) => {
    const control = renderOption(option, subject, handler);
    const startsGroup = index > 0 && option.group !== options[index - 1]!.group;
    control.classList.toggle("group-start", startsGroup);
    return control;
  });
}

/**
 * Return the button of an option. A request with fields gets a second button, which asks for other values.
 * The accessible names include the `subject`, for users who cannot see what the buttons stand beside.
 */
function renderOption(option: ActionOption, subject: string, handler: ActionHandler): HTMLElement {
  const { label, action, request, refusal = "", needsValues } = option;
  const openForm = () => handler.openRequestForm(request!, button.getBoundingClientRect());
  const button = createButton("offer", label, () => {
    if (needsValues) openForm();
    else if (!refusal) handler.performAction(action);
  });
  button.dataset.kind = action.kind;
  setRefusal(button, refusal);
  if (refusal) button.append(" ", createElement("small", "reason", `(${refusal})`));
  button.setAttribute("aria-label", `${button.textContent}: ${subject}`);
  if (!request || request.fields.length === 0 || needsValues) return button;

  const formButton = createButton("offer", "…", openForm);
  formButton.title = `With a different ${request.fields.join(" or ")}`;
  formButton.setAttribute("aria-label", `${formButton.title}: ${request.name}, ${subject}`);
  return createElement("div", "request", button, formButton);
}
