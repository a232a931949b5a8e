/** The lights in one line: those that hold are one. A click opens the list of all. `emulators/visualization/failure/indicators.py` words them. */

import type { Label, Light, Step } from "./description";
import { button, find, make } from "./elements";
import type { Menu } from "./menu";
import { SIGNS } from "./names";

/** Show the longest of some `ways` that has room. A violated light leads to the step of that. */
export function showLights({ lights, is_end }: Step, ways: Label[][], menu: Menu, go: (step: number) => void): void {
  const line = find("#lights");
  const openList = () => menu.open(line.getBoundingClientRect(), ["Properties"],
    [make("ul", "", ...[...lights].sort((a, b) => rank(a) - rank(b)).map((light) => itemOf(light, is_end, go)))]);
  const itemOfLabel = ({ text, tone, step }: Label) => {
    const label = button(tone || "soft", text, step < 0 ? openList : () => go(step));
    if (step < 0) label.setAttribute("aria-haspopup", "dialog");
    else label.title = lights.filter((light) => light.holds === false && light.step === step).map((light) => light.text).join("\n");
    return make("li", "", label);
  };
  for (const way of ways) {
    line.replaceChildren(...way.map(itemOfLabel));
    if (line.scrollWidth <= line.clientWidth) return;
  }
}

const rank = ({ holds, outcome }: Light) => (holds === false ? 0 : outcome ? 1 : 2);

function itemOf({ title, holds, step, text, outcome }: Light, isEnd: boolean, go: (step: number) => void): HTMLElement {
  const isOpen = holds === null && (isEnd || outcome);
  const style = outcome === "nothing to judge" ? "soft" : isOpen ? "open" : "good";
  const name = holds === false ? button("bad", `${SIGNS.bad} ${title}`, () => go(step)) : make("span", style, `${isOpen ? SIGNS.open : SIGNS.good} ${title}`);
  return make("li", "", name, make("p", "soft", text));
}
