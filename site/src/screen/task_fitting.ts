/** Fits the card of a task above the editor without cutting or scrolling anything.
 *
 * What has no room is folded away, in whole paragraphs and rows. A button then shows the whole task beside the editor,
 * in the place of the picture. A phone scrolls the page as a whole, so nothing is folded there. */

import { get } from "../elements.js";
import { isPhone } from "./screen_size.js";

type Part = "text" | "checks";

/** The share of the column that the card may take. While checks are at hand, the editor shows their lines and needs more of it. */
const MAX_SHARE: Record<Part, number> = { text: 0.56, checks: 0.42 };

/** The part that is folded last: the text while a student reads the task, and the checks once it is graded. */
let preferred: Part = "text";

export function prefer(part: Part): void {
  preferred = part;
}

const isWhole = () => document.body.classList.contains("whole-task");

export function showWholeTask(isShown: boolean): void {
  if (isShown === isWhole()) return;
  document.body.classList.toggle("whole-task", isShown);
  if (isShown) document.dispatchEvent(new Event("whole-task-shown"));
  get("whole-task").setAttribute("aria-expanded", String(isShown));
  get("task-body").tabIndex = isShown ? 0 : -1; // to scroll it with keys
  fitTask();
}

/** Connect the button, and fit the card whenever its room or a picture in it changes. `makeRoom` clears the place of the picture. */
export function connectWholeTask(makeRoom: () => void): void {
  get("whole-task").onclick = () => showWholeTask(!isWhole());
  document.addEventListener("whole-task-shown", makeRoom);
  const observer = new ResizeObserver(() => {
    if (isPhone()) showWholeTask(false);
    fitTask();
  });
  for (const id of ["workplace", "run"]) observer.observe(get(id));
  for (const kind of ["load", "toggle"]) get("task-text").addEventListener(kind, revealOrFit, true);
}

/** A section that the student has opened must not be folded away for being too long. */
function revealOrFit({ target }: Event): void {
  fitTask();
  if (target instanceof HTMLDetailsElement && target.open && !target.offsetParent) showWholeTask(true);
}

export function fitTask(): void {
  const card = get("task");
  const toggle = get("whole-task");
  const focused = card.contains(document.activeElement) ? document.activeElement as HTMLElement : null;
  for (const element of card.querySelectorAll(".folded")) element.classList.remove("folded");
  toggle.textContent = "Back to the run";
  toggle.hidden = !isWhole();
  const maxHeight = MAX_SHARE[preferred] * get("workplace").clientHeight;
  const fits = () => card.scrollHeight <= maxHeight;
  if (!isWhole() && !isPhone() && !fits()) {
    toggle.hidden = false;
    for (const element of foldingOrder()) {
      element.classList.add("folded");
      toggle.textContent = describeFolded();
      if (fits()) break;
    }
  }
  get("fold").setAttribute("aria-expanded", String(!get("task-text").matches("[hidden], .folded")));
  if (focused) (focused.offsetParent ? focused : get("task-body")).focus({ preventScroll: true });
}

/** Return what can be folded, the least important first. The row whose result is shown always stays. */
function foldingOrder(): Element[] {
  const text = get("task-text");
  const checklist = get("checklist");
  if (preferred === "text" && !text.hidden) {
    const blocks = [...text.querySelectorAll(":scope > *, :scope > :is(ul, ol) > li:not(:first-child)")];
    blocks.reverse();
    return checklist.querySelector("button") ? [checklist, ...blocks] : blocks; // a task without checks keeps its tick box
  }
  const rows = [...checklist.children].filter((row) => !row.querySelector("[aria-current=true]")).reverse();
  const hasPassed = (row: Element) => row.querySelector("[data-state=passed]") !== null;
  return [...text.hidden ? [] : [text], ...rows.filter(hasPassed), ...rows.filter((row) => !hasPassed(row))];
}

function describeFolded(): string {
  const checklist = get("checklist");
  const isTextFolded = get("task-body").querySelector("#task-text.folded, #task-text .folded") !== null;
  const count = checklist.querySelectorAll("button").length;
  const hasFoldedChecks = count > 0 && (checklist.matches(".folded") || checklist.querySelector(".folded") !== null);
  if (!hasFoldedChecks) return "Show the whole task";
  const checks = { 1: "its check", 2: "both checks" }[count] ?? `all ${count} checks`;
  return isTextFolded ? `Show the whole task and ${checks}` : `Show ${checks}`;
}
