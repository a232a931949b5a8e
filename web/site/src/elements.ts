/** Helpers to find and create HTML elements. */

/** Return the element with an id that is known to exist, such as one of index.html. */
export function getElement<T extends HTMLElement = HTMLElement>(id: string): T {
  return document.getElementById(id) as T;
}

/** Create an element. Strings among its children become text, and are never parsed as HTML. */
export function createElement<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<HTMLElementTagNameMap[Tag]> = {},
  ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

/** Create a button that does not submit a form. */
export function createButton(label: string, onClick: () => void): HTMLButtonElement {
  return createElement("button", { type: "button", onclick: () => onClick() }, label);
}

/**
 * Return whether an element takes up space, so that neither it nor an ancestor is `display: none`.
 */
export function isDisplayed(element: HTMLElement): boolean {
  return element.offsetParent !== null;
}
