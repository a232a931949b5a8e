/** The top of the page: the tasks of a lecture with a box for each check, and its points. */

import { COMMANDS, SIGNS } from "../../../player/src/names.js";
import type { Task } from "../course/course.js";
import { inline } from "../course/text.js";
import { get, make } from "../elements.js";
import type { Progress } from "./progress.js";
import "./task_bar.css";

/** Show a button for each task. `showTaskBar` fills them. */
export function listTasks(tasks: Task[], choose: (task: Task) => void): void {
  get("tasks").replaceChildren(...tasks.map((task) => make("button", { onclick: () => choose(task) })));
}

/** Show how far the tasks are. Points are green only if all were earned by the program with this fingerprint. */
export function showTaskBar(progress: Progress, current: Task, program: string): void {
  const { known, lecture } = progress;
  lecture.tasks.forEach((task, index) => {
    const states = task.cases.length ? task.cases.map(({ name }) => known[name]?.state) : [progress.isDone(task) ? "passed" : undefined];
    const passed = states.filter((state) => state === "passed").length;
    const title = inline(task.title).textContent ?? "";
    const count = task.cases.length ? `${passed} of ${states.length}` : passed ? "done" : "";
    const button = get("tasks").children[index] as HTMLElement;
    const sign = passed === states.length ? `${SIGNS.good} ` : "";
    const name = [make("b", {}, sign + task.label), make("span", { className: "name" }, ` ${title.split(":")[0]}`)];
    const boxes = states.map((state) => make("i", { className: state === "passed" || state === "failed" ? state : "" }));
    button.replaceChildren(make("span", { className: "label" }, ...name), make("span", { className: "boxes" }, ...boxes));
    button.title = `Task ${task.label}: ${title}${task.cases.length ? ` (${count} cases pass)` : ""}`;
    button.setAttribute("aria-description", button.title);
    button.dataset.task = task.label;
    button.setAttribute("aria-current", task === current ? "step" : "false");
  });
  const [[earned, most], [bonus, mostBonus]] = [progress.points(false, known), progress.points(true, known)];
  const isFull = most ? earned === most : bonus === mostBonus;
  const isCurrent = progress.cases.every(({ name }) => known[name]?.state !== "passed" || known[name].program === program);
  const words = most ? `${earned} of ${most} points${bonus ? ` + ${bonus}` : ""}` : `${bonus} of ${mostBonus} bonus points`;
  get("points").hidden = !progress.cases.length;
  get("points").dataset.tone = isFull && isCurrent && earned + bonus > 0 ? "good" : "";
  get("points").replaceChildren(make("b", {}, words), " ", make("small", {}, isCurrent ? COMMANDS.grade_all : "Edited: grade all"));
}
