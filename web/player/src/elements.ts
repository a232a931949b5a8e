/**
 * Helpers for HTML elements. Text is always inserted as text and never as markup, because it may come from a student.
 */

import type { Sentence } from "./description";

export type Content = Node | string;

/** Return the first element of the page that matches a selector. There must be one. */
export function getElement<T extends Element = HTMLElement>(selector: string): NoInfer<T> {
  return document.querySelector<T>(selector)!;
}

/** Create an element with a CSS class, which may be empty, and some children. */
export function createElement<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  className = "",
  ...children: Content[]
): HTMLElementTagNameMap[Tag] {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...children);
  return element;
}

export function createButton(className: string, text: string, onClick: () => void): HTMLButtonElement {
  const button = createElement("button", className, text);
  button.onclick = onClick;
  return button;
}

/** Set an attribute such as `aria-expanded`, whose value is spelled out as "true" or "false". */
export function setAriaState(element: Element, attribute: string, value: boolean): void {
  element.setAttribute(attribute, String(value));
}

/**
 * Disable a button and show the reason as its tooltip. An empty reason enables it.
 * Unlike the `disabled` attribute, this keeps the button within reach of the keyboard, and its reason with it.
 */
export function setRefusal(button: HTMLElement, reason: string): void {
  const hasReason = reason !== "";
  button.classList.toggle("refused", hasReason);
  setAriaState(button, "aria-disabled", hasReason);
  if (hasReason) button.title = reason;
}

export function isRefused(button: Element): boolean {
  return button.classList.contains("refused");
}

/** Return whether the target of an event matches a selector, or lies inside an element that does. */
export function isEventWithin(event: Event, selector: string): boolean {
  return event.target instanceof Element && event.target.closest(selector) !== null;
}

/** Return whether the keyboard focus is in this page, on an element or one of its descendants. */
export function hasFocusWithin(element: Element): boolean {
  return document.hasFocus() && element.contains(document.activeElement);
}

/** Return the index of an element among the children of its parent. */
export function getSiblingIndex(element: Element): number {
  return [...element.parentElement!.children].indexOf(element);
}

/** Return the key of a keyboard event. A letter is in lower case, whether or not Shift is held. */
export function normalizeKey({ key }: KeyboardEvent): string {
  return key.length === 1 ? key.toLowerCase() : key;
}

/** Return 1 for the down arrow, -1 for the up arrow, and 0 for any other key. */
export function getArrowKeyOffset({ key }: KeyboardEvent): number {
  if (key === "ArrowDown") return 1;
  if (key === "ArrowUp") return -1;
  return 0;
}

/** Return a span for each part of a sentence. A message gets a tinted background. */
export function renderSentence(sentence: Sentence): HTMLElement[] {
  return sentence.map(({ text, device, is_message: isMessage }) => {
    if (isMessage) return createElement("span", "message", text);
    return createElement("span", device >= 0 ? "device-name" : "", text);
  });
}
