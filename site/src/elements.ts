/** Elements of the page: those that are there, and new ones. */

export const get = <T extends HTMLElement = HTMLElement>(id: string): T => document.getElementById(id) as T;

/** Make an element. Texts among its children stay texts. */
export function make<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag, properties: Partial<HTMLElementTagNameMap[Tag]> = {}, ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}
