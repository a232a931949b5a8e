/** The card of one task: its text, its hints one by one, and its checklist. */

import { OUTCOMES, SIGNS } from "../../../player/src/names.js";
import type { Case, Task } from "../course/course.js";
import { inline, rendered, type TextActions } from "../course/text.js";
import { get, make } from "../elements.js";
import type { Known, Progress } from "./progress.js";
import "./task_card.css";
import { fitTask, prefer, showWholeTask } from "./task_fitting.js";

/** What is going on with the cases: those that wait for their turn, the one being tested, and the one whose result is shown. */
export interface Activity { waiting: Set<string>; testing: string; opened: string; runs(name: string): string }

const SIGN_OF_STATE = { passed: SIGNS.good, failed: SIGNS.bad, "to do": SIGNS.open, blocked: SIGNS.open, "could not run": SIGNS.bad };

export function foldText(isFolded: boolean): void {
  get("task-text").hidden = isFolded;
  if (!isFolded) prefer("text");
  fitTask();
}

/** Show the words of a task, and a row for each case. `showChecklist` fills these. */
export function showTask(task: Task, progress: Progress, actions: TextActions, open: (own: Case) => void, ticked: () => void): void {
  const level = [task.bonus && !/bonus/i.test(task.title) ? "bonus" : "", task.level].filter(Boolean).join(", ");
  get("task-title").replaceChildren(`${task.label}. `, inline(task.title), " ", make("small", {}, level));
  get("task-text").replaceChildren(rendered(task.text, actions));
  get("task-body").scrollTop = 0;
  foldText(false);
  showHints(task, progress, actions);
  const tick = make("input", { type: "checkbox", checked: progress.isDone(task), onchange: () => {
    progress.tick(task, tick.checked);
    ticked();
  } });
  const rows = task.cases.map((own) => make("button", { onclick: () => open(own) },
    make("span", { className: "sign", ariaHidden: "true" }), make("span", { className: "sentence" }, inline(own.sentence)), make("small")));
  const own = make("label", {}, tick, make("span", { className: "sentence" }, "I have done this."), make("small", {}, "not graded automatically"));
  get("checklist").replaceChildren(...(rows.length ? rows : [own]).map((row) => make("li", {}, row)));
}

/** Show the hints of a task that were asked for, and let the button give the next; after the last it hides them. */
function showHints(task: Task, progress: Progress, actions: TextActions): void {
  const [{ hints }, shown, text] = [task, progress.hintsOf(task), get("task-text")];
  const before = [...text.querySelectorAll(".hint")];
  for (const hint of before.slice(shown)) hint.remove();
  hints.slice(0, shown).forEach((hint, index) => {
    if (!before[index]) text.append(make("div", { className: "hint", role: "status" }, make("b", {}, `Hint ${index + 1}`), rendered(hint, actions)));
  });
  get("hint").hidden = !hints.length;
  get("hint").textContent = shown === hints.length ? "Hide hints" : hints.length > 1 ? `Hint ${shown + 1} of ${hints.length}` : "Hint";
  get("hint").onclick = () => {
    progress.noteHints(task, (shown + 1) % (hints.length + 1));
    showHints(task, progress, actions);
    foldText(false);
    const newest = text.querySelector<HTMLElement>(".hint:last-child");
    if (newest && !newest.offsetParent) showWholeTask(true);
    newest?.scrollIntoView({ block: "nearest" });
  };
}

/** Show what is known of the cases of a task, for the program with some fingerprint. */
export function showChecklist(task: Task, progress: Progress, activity: Activity, program: string): void {
  const { known } = progress;
  const remark = (name: string, { state, blocker }: Known) => {
    const first = progress.taskOf(blocker);
    if (state === "blocked") return first === task ? "needs a check above" : first ? `needs task ${first.label}` : "given code is broken";
    return state === "failed" ? activity.runs(name) || state : state === "to do" ? OUTCOMES[state] : state;
  };
  get("checklist").querySelectorAll("button").forEach((row, index) => {
    const { name } = task.cases[index]!;
    const isTested = activity.testing === name;
    const last = known[name];
    const isOld = last !== undefined && last.program !== program;
    const result = isTested || activity.waiting.has(name) || (isOld && !["passed", "failed"].includes(last.state)) ? undefined : last;
    row.dataset.state = isTested ? "testing" : result?.state ?? "unknown";
    row.classList.toggle("old", isOld);
    row.setAttribute("aria-current", String(activity.opened === name));
    row.querySelector(".sign")!.textContent = isTested ? "" : result ? SIGN_OF_STATE[result.state] : SIGNS.open;
    let words = "not graded yet";
    if (isTested) words = "grading …";
    else if (activity.waiting.has(name)) words = "waiting";
    else if (result) words = isOld ? `${result.state} before your edit` : remark(name, result);
    row.querySelector("small")!.textContent = words;
  });
  fitTask();
}
