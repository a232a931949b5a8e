/** The card of the current task: its text, its hints, and a checklist with a row for each case. */

import { OUTCOMES, SIGNS } from "../../../player/src/names.js";
import type { Case, Task } from "../course/course.js";
import { renderInline } from "../course/markdown.js";
import { renderText, type TextActions } from "../course/text.js";
import { createElement, getElement, isDisplayed } from "../elements.js";
import type { LastResult, LectureProgress, StoredResult } from "./progress.js";
import { fitTaskCard, prioritize, showWholeTask } from "./task_fitting.js";

/** What the checklist shows besides the stored results. Cases are identified by their names. */
export interface GradingStatus {
  /** The cases that have been requested, and have no result yet. */
  waitingCases: Set<string>;
  runningCase: string | null;
  /** The case whose result the report shows. */
  selectedCase: string | null;
  /** Return a few words on how many runs of a case have failed, or "" if that is not known. */
  describeFailedRuns(caseName: string): string;
}

export interface TaskCardListener {
  onSelectCase(testCase: Case): void;
  /** The student has ticked or unticked a task that has no cases. */
  onTick(): void;
}

/** How a row of the checklist looks. `state` selects its style. */
interface RowAppearance {
  state: StoredResult["state"] | "testing" | "unknown";
  sign: string;
  remark: string;
}

const SIGN_BY_STATE = {
  passed: SIGNS.good,
  failed: SIGNS.bad,
  "to do": SIGNS.open,
  blocked: SIGNS.open,
  "could not run": SIGNS.bad,
};
const NOT_GRADED: RowAppearance = { state: "unknown", sign: SIGNS.open, remark: "not graded yet" };

/** Show the task's text, and give it priority over the checklist. */
export function expandTaskText(): void {
  getElement("task-text").hidden = false;
  prioritize("text");
  fitTaskCard();
}

export function collapseTaskText(): void {
  getElement("task-text").hidden = true;
  fitTaskCard();
}

export function toggleTaskText(): void {
  if (getElement("fold").getAttribute("aria-expanded") === "true") {
    collapseTaskText();
  } else {
    expandTaskText();
  }
}

/** Fill the card with a task. The rows of its checklist get their state from `updateChecklist`. */
export function showTaskCard(
  task: Task,
  progress: LectureProgress,
  actions: TextActions,
  listener: TaskCardListener,
): void {
  const difficulty = createElement("small", {}, describeDifficulty(task));
  getElement("task-title").replaceChildren(
    `${task.label}. `,
    renderInline(task.title),
    " ",
    difficulty,
  );
  getElement("task-text").replaceChildren(renderText(task.text, actions));
  getElement("task-body").scrollTop = 0;
  expandTaskText();
  updateHints(task, progress, actions);

  const rows: HTMLElement[] = task.cases.map((testCase) => createCaseRow(testCase, listener));
  if (rows.length === 0) rows.push(createTickRow(task, progress, listener));
  getElement("checklist").replaceChildren(...rows.map((row) => createElement("li", {}, row)));
}

/** Return a text such as "bonus, hard". It omits "bonus" if the task's title already says so. */
function describeDifficulty(task: Task): string {
  const parts = [];
  if (task.bonus && !/bonus/i.test(task.title)) parts.push("bonus");
  if (task.level) parts.push(task.level);
  return parts.join(", ");
}

function createCaseRow(testCase: Case, listener: TaskCardListener): HTMLElement {
  return createElement(
    "button",
    { onclick: () => listener.onSelectCase(testCase) },
    createElement("span", { className: "sign", ariaHidden: "true" }),
    createElement("span", { className: "sentence" }, renderInline(testCase.sentence)),
    createElement("small"),
  );
}

/** Create the row in which the student ticks off a task that has no cases. */
function createTickRow(
  task: Task,
  progress: LectureProgress,
  listener: TaskCardListener,
): HTMLElement {
  const checkbox = createElement("input", { type: "checkbox", checked: progress.isDone(task) });
  checkbox.onchange = () => {
    progress.setTicked(task, checkbox.checked);
    listener.onTick();
  };
  return createElement(
    "label",
    {},
    checkbox,
    createElement("span", { className: "sentence" }, "I have done this."),
    createElement("small", {}, "not graded automatically"),
  );
}

/** Show the hints that the student has asked for. The button adds the next, or hides them all. */
function updateHints(task: Task, progress: LectureProgress, actions: TextActions): void {
  const shownCount = progress.getShownHintCount(task);
  renderHints(task.hints.slice(0, shownCount), actions);

  const button = getElement("hint");
  button.hidden = task.hints.length === 0;
  button.textContent = getHintButtonLabel(shownCount, task.hints.length);
  button.onclick = () => {
    const areAllShown = shownCount === task.hints.length;
    progress.setShownHintCount(task, areAllShown ? 0 : shownCount + 1);
    updateHints(task, progress, actions);
    revealLastHint();
  };
}

/**
 * Make the task's text end with these hints. Existing ones stay, so they are not announced again.
 */
function renderHints(hints: string[], actions: TextActions): void {
  const text = getElement("task-text");
  const existingHints = Array.from(text.querySelectorAll(".hint"));
  for (const surplusHint of existingHints.slice(hints.length)) {
    surplusHint.remove();
  }
  for (let index = existingHints.length; index < hints.length; index++) {
    const heading = createElement("b", {}, `Hint ${index + 1}`);
    const content = renderText(hints[index]!, actions);
    text.append(createElement("div", { className: "hint", role: "status" }, heading, content));
  }
}

function getHintButtonLabel(shownCount: number, hintCount: number): string {
  if (shownCount === hintCount) return "Hide hints";
  return hintCount > 1 ? `Hint ${shownCount + 1} of ${hintCount}` : "Hint";
}

/** Bring the last hint into view. If the card has no room for it, show the whole task. */
function revealLastHint(): void {
  expandTaskText();
  const hint = getElement("task-text").querySelector<HTMLElement>(".hint:last-child");
  if (!hint) return;
  if (!isDisplayed(hint)) showWholeTask();
  hint.scrollIntoView({ block: "nearest" });
}

/** Show the state of each case of a task. */
export function updateChecklist(
  task: Task,
  progress: LectureProgress,
  status: GradingStatus,
): void {
  const { results } = progress;
  const rows = getElement("checklist").querySelectorAll("button");
  for (const [index, row] of rows.entries()) {
    const { name } = task.cases[index]!;
    const result = results[name];
    const isOutdated = result !== undefined && result.age !== "current";

    let appearance = NOT_GRADED;
    if (status.runningCase === name) {
      appearance = { state: "testing", sign: "", remark: "grading …" };
    } else if (status.waitingCases.has(name)) {
      appearance = { ...NOT_GRADED, remark: "waiting" };
    } else if (isOutdated) {
      appearance = presentOutdatedResult(result);
    } else if (result) {
      appearance = presentResult(result, task, progress, status.describeFailedRuns(name));
    }
    applyAppearance(row, appearance);
    row.classList.toggle("old", isOutdated);
    row.setAttribute("aria-current", String(status.selectedCase === name));
  }
  fitTaskCard();
}

function applyAppearance(row: HTMLElement, { state, sign, remark }: RowAppearance): void {
  row.dataset.state = state;
  row.querySelector(".sign")!.textContent = sign;
  row.querySelector("small")!.textContent = remark;
}

/** Present the result of an earlier program. Only a pass or a failure is still worth showing. */
function presentOutdatedResult({ state, age }: LastResult): RowAppearance {
  if (state !== "passed" && state !== "failed") return NOT_GRADED;
  const time = age === "before an edit" ? "before your edit" : "in an earlier version";
  return { state, sign: SIGNS.open, remark: `${state} ${time}` };
}

/**
 * Present an up-to-date result in a task. `failedRuns` says how many runs have failed, if known.
 */
function presentResult(
  result: StoredResult,
  task: Task,
  progress: LectureProgress,
  failedRuns: string,
): RowAppearance {
  const { state } = result;
  let remark: string = state;
  if (state === "blocked") {
    remark = describeBlocker(progress.findTaskOfCase(result.blocker), task);
  } else if (state === "failed" && failedRuns) {
    remark = failedRuns;
  } else if (state === "to do") {
    remark = OUTCOMES[state];
  }
  return { state, sign: SIGN_BY_STATE[state], remark };
}

/** Say what a blocked case waits for, given the task of the case that blocks it, if it has one. */
function describeBlocker(blockingTask: Task | undefined, currentTask: Task): string {
  if (!blockingTask) return "provided code is broken";
  return blockingTask === currentTask ? "needs a check above" : `needs task ${blockingTask.label}`;
}
