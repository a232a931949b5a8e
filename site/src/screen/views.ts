/** What is in sight: the lecture's text or the picture, and what is folded away below the picture. */

import { get } from "../elements.js";

/** There the text has a column of its own. */
export const isWide = (): boolean => matchMedia("(min-width: 1700px)").matches;
/** There all cards stand below each other. */
export const isPhone = (): boolean => matchMedia("(max-width: 799px)").matches;

export function showText(isShown = !document.body.classList.contains("reading")): void {
  document.body.classList.toggle("reading", isShown);
  get("read").setAttribute("aria-expanded", String(isShown));
}

/** Bring report and picture into sight. */
export function revealRun(): void {
  document.dispatchEvent(new Event("run-revealed"));
  if (!isWide()) showText(false);
  if (isPhone()) get("report").scrollIntoView({ block: "nearest" });
}

/** Show or hide the options or the log; only one of them has room. */
export function unfold(name: "options" | "log", isShown = get(name).hidden): void {
  for (const part of ["options", "log"]) {
    get(part).hidden = part !== name || !isShown;
    get(`show-${part}`).setAttribute("aria-expanded", String(!get(part).hidden));
  }
  get("output").scrollTop = get("output").scrollHeight;
}
