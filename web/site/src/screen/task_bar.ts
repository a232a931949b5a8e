/**
 * The bar at the top of a lecture: a tab for each task with a box for each case, and the points.
 */

import { COMMANDS, SIGNS } from "../../../player/src/names.js";
import type { Task } from "../course/course.js";
import { toPlainText } from "../course/markdown.js";
import { createElement, getElement } from "../elements.js";
import { type LectureProgress, type Score, type StoredResult, sumPoints } from "./progress.js";

/** The state of a case's last result, or undefined if it has not been graded. */
type BoxState = StoredResult["state"] | undefined;

/** Create an empty tab for each task. `updateTaskBar` fills them in. */
export function createTaskTabs(tasks: Task[], onSelect: (task: Task) => void): void {
  const tabs = tasks.map((task) => createElement("button", { onclick: () => onSelect(task) }));
  getElement("tasks").replaceChildren(...tabs);
}

/** Show the progress in each task, and the points. `programId` identifies the editor's program. */
export function updateTaskBar(
  progress: LectureProgress,
  currentTask: Task,
  programId: string,
): void {
  const tabs = getElement("tasks").querySelectorAll("button");
  for (const [index, task] of progress.lecture.tasks.entries()) {
    const tab = tabs[index]!;
    fillTab(tab, task, getBoxStates(task, progress));
    tab.setAttribute("aria-current", task === currentTask ? "step" : "false");
  }
  updatePointsButton(progress, programId);
}

/** Return the state of each case of a task. A task without cases has one box, for its tick. */
function getBoxStates(task: Task, progress: LectureProgress): BoxState[] {
  if (task.cases.length === 0) return [progress.isDone(task) ? "passed" : undefined];
  const { results } = progress;
  return task.cases.map(({ name }) => results[name]?.state);
}

/** Give a task's tab its label, its short title, its row of boxes and its tooltip. */
function fillTab(tab: HTMLElement, task: Task, states: BoxState[]): void {
  const passedCount = states.filter((state) => state === "passed").length;
  const label = passedCount === states.length ? `${SIGNS.good} ${task.label}` : task.label;
  const title = toPlainText(task.title);
  const [shortTitle] = title.split(":");
  const caption = createElement(
    "span",
    { className: "label" },
    createElement("b", {}, label),
    createElement("span", { className: "name" }, ` ${shortTitle}`),
  );
  const boxes = createElement("span", { className: "boxes" }, ...states.map(createBox));
  tab.replaceChildren(caption, boxes);

  let tooltip = `Task ${task.label}: ${title}`;
  if (task.cases.length > 0) tooltip += ` (${passedCount} of ${states.length} cases pass)`;
  tab.title = tooltip;
  tab.setAttribute("aria-description", tooltip);
  tab.dataset.task = task.label;
}

function createBox(state: BoxState): HTMLElement {
  const isColoured = state === "passed" || state === "failed";
  return createElement("i", { className: isColoured ? state : "" });
}

/**
 * Show the student's points. They are green only if the student has full points, and has not edited
 * the program since its cases passed.
 */
function updatePointsButton(progress: LectureProgress, programId: string): void {
  const { results } = progress;
  const regular = progress.countRegularPoints(results);
  const bonus = progress.countBonusPoints(results);
  const mainScore = regular.max > 0 ? regular : bonus;
  const hasFullPoints = mainScore.earned === mainScore.max && regular.earned + bonus.earned > 0;
  const isOutdated = progress.cases.some(({ name }) => {
    const result = results[name];
    return result?.state === "passed" && result.program !== programId;
  });

  const handPoints = sumPoints(progress.lecture.tasks.map((task) => task.hand_points));

  const button = getElement("points");
  button.hidden = progress.cases.length === 0;
  button.dataset.tone = hasFullPoints && !isOutdated ? "good" : "";
  button.replaceChildren(
    createElement("b", {}, describePoints(regular, bonus, handPoints)),
    " ",
    createElement("small", {}, isOutdated ? "Edited: grade all" : COMMANDS.grade_all),
  );
}

/** Return a text such as "7 of 11 points + 2". */
function describePoints(regular: Score, bonus: Score, handPoints: number): string {
  const max = sumPoints([regular.max, handPoints]);
  if (max === 0) return `${bonus.earned} of ${bonus.max} bonus points`;
  const text = `${regular.earned} of ${max} points`;
  return bonus.earned > 0 ? `${text} + ${bonus.earned}` : text;
}
