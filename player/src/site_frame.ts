/** Adapts the page to a frame of the course's web site: adds the parts that only the site has, and fits its words into the frame. */

import { button, find } from "./elements";

/** The sizes that the words above the pictures try, before they take more room. The style sheet has the least. */
const SCALES = [1, 0.9, 0.8, 0.7, 0.6];

/** The cards that take the place of a picture, each with its name and the item of the More menu that toggles it. */
const CLOSABLE_CARDS = [["#choices", "Play the network", "#act"], ["#state", "the state", "#unfold"], ["#events", "the events", "#list"]] as const;

/** Give the page the parts that only the site has. */
export function furnish(): void {
  const parts = find<HTMLTemplateElement>("template#site").content;
  const part = (selector: string) => parts.querySelector(selector)!;
  document.documentElement.classList.add("site");
  find("h1").after(part("#switch"));
  find("main").append(part("#choices"), find("#events"));
  find("#why-bar").append(part("#ask"));
  find("#more").before(part("#undo"));
  find("#tools").prepend(part("#actions"));
  find("#unfold").textContent = "State";
  for (const selector of ["#code", "#theme", "#tip"]) find(selector).hidden = true;
  for (const [card, name, toggle] of CLOSABLE_CARDS) {
    const close = button("close", "×", () => {
      find(toggle).click();
      find("#more").focus();
    });
    close.ariaLabel = close.title = `Close ${name}`;
    find(card).prepend(close);
  }
}

/** Say as much about the run as has room. The first parts go first, since the site shows the lecture's title itself. */
export function fitAbout(about: string): void {
  const heading = find("h1");
  const parts = about.split(", ");
  for (let first = 0; first <= parts.length; first++) {
    find("#about").textContent = parts.slice(first).join(", ");
    if (heading.scrollWidth <= heading.clientWidth) return;
  }
}

/** Shrink the words of a step to their usual room, so that the pictures stand still. What is too long even then gets more room. */
export function fitWords(): void {
  const words = find("#step");
  const detail = find("#detail");
  words.classList.remove("long");
  const fits = SCALES.some((scale) => {
    words.style.setProperty("--scale", String(scale));
    // The time of a step is not worth a line of its own; the diagram has it too.
    detail.hidden = false;
    detail.hidden = !detail.closest(".end") && detail.offsetLeft <= find("#headline").offsetLeft;
    return words.scrollHeight <= words.clientHeight;
  });
  words.classList.toggle("long", !fits);
  words.scrollTop = 0;
  words.tabIndex = words.scrollHeight > words.clientHeight ? 0 : -1;
}
