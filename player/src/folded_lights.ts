/** The lights in one line: the violated ones first, and a button for those that have no room. */

import type { Light, Step } from "./description";
import { find, make } from "./elements";
import { lightItem } from "./headline";
import type { Menu } from "./menu";

export function showFoldedLights({ lights, is_end }: Step, menu: Menu, go: (step: number) => void): void {
  const rank = ({ holds }: Light) => (holds === false ? 0 : holds === null ? 1 : 2);
  const sorted = [...lights].sort((a, b) => rank(a) - rank(b));
  const [line, all] = [find("#lights"), find("#all-lights")];
  line.replaceChildren(...sorted.map((light) => lightItem(light, is_end, go)));
  all.hidden = true;
  for (let count = sorted.length - 1; count >= 0 && line.scrollWidth > line.clientWidth; count--) {
    line.lastChild!.remove();
    const violated = sorted.slice(count).filter(({ holds }) => holds === false).length;
    const words = `${sorted.length - count} ${count ? "more" : sorted.length > 1 ? "properties" : "property"}`;
    all.hidden = false;
    all.className = violated ? "bad" : sorted[count]!.holds ? "good" : "soft";
    all.textContent = violated ? `✗ ${violated} of ${words}` : `${sorted[count]!.holds ? "✓" : "○"} ${words}`;
  }
  all.onclick = () => menu.open(all.getBoundingClientRect(), ["Properties"], [make("ul", "", ...sorted.map((light) => {
    const item = lightItem(light, is_end, go);
    item.append(make("p", "soft", light.text));
    return item;
  }))]);
}
