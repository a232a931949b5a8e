/** What is in sight: the lecture's text or the picture, and what is folded away below the picture. */

import { get } from "../elements.js";
import { isPhone, isWide } from "./screen_size.js";
import { showWholeTask } from "./task_fitting.js";

export function showText(isShown = !document.body.classList.contains("reading")): void {
  if (isShown && !isWide()) showWholeTask(false);
  document.body.classList.toggle("reading", isShown);
  get("read").setAttribute("aria-expanded", String(isShown));
}

/** Bring report and picture into sight. */
export function revealRun(): void {
  document.dispatchEvent(new Event("run-revealed"));
  showWholeTask(false);
  if (!isWide()) showText(false);
  if (isPhone()) get("report").scrollIntoView({ block: "nearest" });
}

/** Show or hide the options or the log; only one of them has room. */
export function unfold(name: "options" | "log", isShown = get(name).hidden): void {
  for (const part of ["options", "log"]) get(part).hidden = part !== name || !isShown;
  get("show-log").setAttribute("aria-expanded", String(!get("log").hidden));
  if (!isShown) return;
  revealRun();
  if (isPhone()) get(name).scrollIntoView({ block: "nearest" });
  get("output").scrollTop = get("output").scrollHeight;
}
