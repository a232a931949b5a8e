/** The indicator of a run's properties. A click opens the list of all. `emulators/visualization/failure/indicators.py` words it. */

import type { Label, Light, Step } from "./description";
import { button, find, make } from "./elements";
import type { Menu } from "./menu";
import { SIGNS } from "./names";

export function hasSameIndicator(a: Step, b: Step): boolean {
  return a.lights === b.lights && a.failure === b.failure && a.is_end === b.is_end;
}

/** Show the longest of some `wordings` that has room. In the list, a violated property leads to the step of its violation. */
export function showLights(step: Step, wordings: Label[][], menu: Menu, go: (step: number) => void): void {
  const line = find("#lights");
  const hadFocus = line.contains(document.activeElement);
  const openList = () => {
    const items = listedLights(step).map((light) => itemOf(light, step.is_end, go));
    menu.open(line.getBoundingClientRect(), ["Properties"], [make("ul", "", ...items)]);
  };
  const itemOfLabel = ({ text, tone }: Label) => {
    const label = button(tone || "soft", text, openList);
    label.setAttribute("aria-haspopup", "dialog");
    return make("li", "", label);
  };
  for (const labels of wordings) {
    line.replaceChildren(...labels.map(itemOfLabel));
    if (line.scrollWidth <= line.clientWidth) break;
  }
  if (hadFocus) line.querySelector("button")?.focus();
}

/** Return the properties, the worst first. A failure that none of them has noticed, such as an exception, leads the list. */
function listedLights({ lights, failure }: Step): Light[] {
  const sorted = [...lights].sort((a, b) => rank(a) - rank(b));
  if (!failure || sorted[0]?.holds === false) return sorted;
  const text = failure.sentence.map((part) => part.text).join("");
  return [{ name: failure.title, title: failure.title, holds: false, step: failure.step, text }, ...sorted];
}

const rank = ({ holds, outcome }: Light) => (holds === false ? 0 : outcome ? 1 : 2);

function itemOf({ title, holds, step, text, outcome }: Light, isEnd: boolean, go: (step: number) => void): HTMLElement {
  const isOpen = holds === null && (isEnd || outcome);
  const style = outcome === "nothing to judge" ? "soft" : isOpen ? "open" : "good";
  const name = holds === false ? button("bad", `${SIGNS.bad} ${title}`, () => go(step)) : make("span", style, `${isOpen ? SIGNS.open : SIGNS.good} ${title}`);
  return make("li", "", name, make("p", "soft", text));
}
