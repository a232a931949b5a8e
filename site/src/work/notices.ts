/** Short notices above the editor, at most one on each subject. */

import { get, make } from "../elements.js";

/** Buttons: what each does, by its label. */
export type Choices = Record<string, () => void>;

export const buttons = (choices: Choices): HTMLButtonElement[] =>
  Object.entries(choices).map(([label, choose]) => make("button", { type: "button", onclick: () => choose() }, label));

export class Notices {
  readonly #place = make("div", { ariaLive: "polite" });
  readonly #shown = new Map<string, { sentence: string; element: HTMLElement }>();

  /** `home` gets the focus when a notice goes that had it. */
  constructor(private readonly home: HTMLElement) {
    get("notices").append(this.#place);
  }

  /** Say something that the student can close. */
  say(subject: string, sentence: string, choices: Choices = {}): void {
    this.hide(subject);
    this.#show(subject, sentence, choices, true);
  }

  /** Say how things are, if that is news. Without a sentence the notice goes. */
  state(subject: string, sentence: string, choices: Choices, canClose: boolean): void {
    if (this.#shown.get(subject)?.sentence === sentence) return;
    this.hide(subject);
    if (sentence) this.#show(subject, sentence, choices, canClose);
  }

  hide(subject: string): void {
    this.#remove(this.#shown.get(subject)?.element);
    this.#shown.delete(subject);
  }

  #show(subject: string, sentence: string, choices: Choices, canClose: boolean): void {
    const element = make("div", { className: "work-notice" }, make("p", {}, sentence), ...buttons(choices));
    element.dataset.subject = subject;
    if (canClose) element.append(make("button", { type: "button", className: "work-close", ariaLabel: "Close this notice", onclick: () => this.#remove(element) }, "×"));
    this.#shown.set(subject, { sentence, element });
    this.#place.append(element);
  }

  #remove(element?: HTMLElement): void {
    if (element?.contains(document.activeElement)) this.home.focus();
    element?.remove();
  }
}
