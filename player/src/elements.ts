/** Makes HTML elements. Texts are always set as text, never as markup. */

import type { Sentence } from "./description";

export function make<K extends keyof HTMLElementTagNameMap>(tag: K, className = "",
  ...inside: (Node | string)[]): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...inside);
  return element;
}

export function button(className: string, text: string, onclick: () => void): HTMLButtonElement {
  return Object.assign(make("button", className, text), { onclick });
}

/** Disable a button for a reason, or enable it with an empty one. It stays within reach of the keyboard, so that the reason is too. */
export function setRefusal(control: HTMLElement, reason: string): void {
  control.classList.toggle("refused", reason !== "");
  control.setAttribute("aria-disabled", String(reason !== ""));
  if (reason) control.title = reason;
}

export function find<T extends Element = HTMLElement>(selector: string): T {
  return document.querySelector<T>(selector)!;
}

/** Return a sentence with each device in its colour, and each message on that of its sender. */
export function coloured(sentence: Sentence): HTMLElement[] {
  return sentence.map(({ text, device, is_message }) => {
    const span = make("span", is_message ? "message" : device < 0 ? "" : "device-name", text);
    if (device >= 0) span.style.setProperty("--own", `var(--device-${device % 8})`);
    return span;
  });
}
