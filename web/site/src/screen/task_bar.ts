/**
 * The bar at the top of a lecture: a tab for each task with a box for each case, and the points.
 */

import { COMMANDS, SIGNS } from "../../../player/src/names.js";
import type { Task } from "../course/course.js";
import { toPlainText } from "../course/markdown.js";
import { createElement, getElement } from "../elements.js";
import { type LastResult, type LectureProgress, type Score, sumPoints } from "./progress.js";

/** How a case's box looks. It is "earlier" if only an earlier program is known to pass the case. */
type BoxState = "passed" | "failed" | "earlier" | "";

/** Create an empty tab for each task. `updateTaskBar` fills them in. */
export function createTaskTabs(tasks: Task[], onSelect: (task: Task) => void): void {
  const tabs = tasks.map((task) => createElement("button", { onclick: () => onSelect(task) }));
  getElement("tasks").replaceChildren(...tabs);
}

/** Show the progress in each task, and the points. */
export function updateTaskBar(progress: LectureProgress, currentTask: Task): void {
  const tabs = getElement("tasks").querySelectorAll("button");
  for (const [index, task] of progress.lecture.tasks.entries()) {
    const tab = tabs[index]!;
    fillTab(tab, task, getBoxStates(task, progress));
    tab.setAttribute("aria-current", task === currentTask ? "step" : "false");
  }
  updatePointsButton(progress);
}

/** Return the state of each case of a task. A task without cases has one box, for its tick. */
function getBoxStates(task: Task, progress: LectureProgress): BoxState[] {
  if (task.cases.length === 0) return [progress.isDone(task) ? "passed" : ""];
  const { results } = progress;
  return task.cases.map(({ name }) => getBoxState(results[name]));
}

function getBoxState(result: LastResult | undefined): BoxState {
  if (result?.state === "passed") return result.age === "current" ? "passed" : "earlier";
  return result?.state === "failed" && result.age === "current" ? "failed" : "";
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
  return createElement("i", { className: state });
}

/** Show the points of the present program, and apart from them those of earlier ones. */
function updatePointsButton(progress: LectureProgress): void {
  const { results } = progress;
  const regular = progress.countRegularPoints(results);
  const bonus = progress.countBonusPoints(results);
  const mainScore = regular.max > 0 ? regular : bonus;
  const hasFullPoints = mainScore.earned === mainScore.max && regular.earned + bonus.earned > 0;
  const earlierPoints = mainScore.earlier > 0 ? ` (${mainScore.earlier} earlier)` : "";
  const handPoints = sumPoints(progress.lecture.tasks.map((task) => task.hand_points));

  const button = getElement("points");
  button.hidden = progress.cases.length === 0;
  button.dataset.tone = hasFullPoints ? "good" : "";
  button.title = "Grade all tasks of this lecture";
  if (earlierPoints) button.title += ". Points from an earlier program do not count until you do";
  button.replaceChildren(
    createElement("b", {}, describePoints(regular, bonus, handPoints)),
    createElement("span", {}, earlierPoints),
    " ",
    createElement("small", {}, COMMANDS.grade_all),
  );
}

/** Return a text such as "7 of 11 points + 2". */
function describePoints(regular: Score, bonus: Score, handPoints: number): string {
  const max = sumPoints([regular.max, handPoints]);
  if (max === 0) return `${bonus.earned} of ${bonus.max} bonus points`;
  const text = `${regular.earned} of ${max} points`;
  return bonus.earned > 0 ? `${text} + ${bonus.earned}` : text;
}
