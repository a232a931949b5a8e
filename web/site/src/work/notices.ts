/** Short notices above the editor. There is at most one on each subject. */

import { createButton, createElement, getElement } from "../elements.js";

/** Some buttons, as the action of each by its label. */
export type ButtonTable = Record<string, () => void>;

/** An `answer` is the response to something that the student has just done. */
type NoticeSubject = "answer" | "incident" | "storage" | "template";

interface NoticeOptions {
  buttons?: ButtonTable;
  isClosable?: boolean;
}

export function createButtons(buttons: ButtonTable): HTMLButtonElement[] {
  return Object.entries(buttons).map(([label, action]) => createButton(label, action));
}

export class NoticeArea {
  readonly #container = createElement("div", { ariaLive: "polite" });
  /** The latest notice on each subject. It stays listed after the student has closed it. */
  readonly #notices = new Map<NoticeSubject, { text: string; element: HTMLElement }>();

  /** `fallbackFocus` gets the focus when a notice that has it is removed. */
  constructor(private readonly fallbackFocus: HTMLElement) {
    getElement("notices").append(this.#container);
  }

  /** Show a notice, in place of any earlier one on the same subject. */
  show(subject: NoticeSubject, text: string, options: NoticeOptions = {}): void {
    const { buttons = {}, isClosable = true } = options;
    this.hide(subject);
    const element = createElement("div", { className: "work-notice" });
    element.dataset.subject = subject;
    element.append(createElement("p", {}, text), ...createButtons(buttons));
    if (isClosable) element.append(this.#createCloseButton(element));
    this.#notices.set(subject, { text, element });
    this.#container.append(element);
  }

  /** Show a notice about a lasting condition. The same text is not repeated, even once closed. */
  showIfNew(subject: NoticeSubject, text: string, options: NoticeOptions): void {
    if (this.#notices.get(subject)?.text !== text) this.show(subject, text, options);
  }

  hide(subject: NoticeSubject): void {
    const notice = this.#notices.get(subject);
    if (notice) this.#removeElement(notice.element);
    this.#notices.delete(subject);
  }

  #createCloseButton(notice: HTMLElement): HTMLButtonElement {
    const button = createButton("×", () => this.#removeElement(notice));
    button.className = "work-close";
    button.ariaLabel = "Close this notice";
    return button;
  }

  #removeElement(notice: HTMLElement): void {
    if (notice.contains(document.activeElement)) this.fallbackFocus.focus();
    notice.remove();
  }
}
