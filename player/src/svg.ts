/** Makes elements of SVG. Texts are always set as text, never as markup. */

export function draw(tag: string, attributes: Record<string, string>, ...inside: (Node | string)[]): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...inside);
  return element;
}
