/** The front page: the course's title, its lectures with the student's progress in each, and the way back to the last one. */

import { SIGNS } from "../../../player/src/names.js";
import type { Course, Entry, TaskOutline } from "../course/course.js";
import { inline } from "../course/markdown.js";
import { get, make } from "../elements.js";
import { Progress, watchProgress } from "../screen/progress.js";
import { storedProgram } from "../work/program.js";
import { inherited, stored } from "../work/storage.js";
import { currentView, showView } from "./address.js";
import "./front_page.css";

/** The name under which the browser keeps the number of the lecture that was open last. */
export const LAST_LECTURE = "lecture";

/** How far a student is in a lecture. `tasks` says whether each is done; a bonus task is among them only once it is. */
interface Status { entry: Entry; tasks: boolean[]; points: number; isStarted: boolean; isComplete: boolean }

const plural = (count: number, noun: string) => `${count} ${noun}${count === 1 ? "" : "s"}`;
const sum = (numbers: number[]) => Number(numbers.reduce((total, number) => total + number, 0).toFixed(2));
const addressOf = ({ number }: Entry) => `#lecture=${number}`;

function statusOf(entry: Entry): Status {
  const progress = new Progress<TaskOutline>(entry);
  const isAllBonus = entry.tasks.every((task) => task.bonus);
  const counted = entry.tasks.filter((task) => isAllBonus || !task.bonus || progress.isDone(task));
  const tasks = counted.map((task) => progress.isDone(task));
  const hasProgram = entry.file !== "" && Boolean(storedProgram({ stored, inherited }, entry.file));
  const isStarted = hasProgram || tasks.includes(true) || Object.keys(progress.known).length > 0;
  return { entry, tasks, points: progress.points(false)[0], isStarted, isComplete: isStarted && tasks.every(Boolean) };
}

function describe({ entry, tasks, points, isStarted, isComplete }: Status): string {
  const parts = [];
  if (!isStarted) {
    const bonus = entry.tasks.length - tasks.length;
    parts.push(plural(tasks.length, "task") + (bonus ? ` + ${bonus} bonus` : ""));
    if (entry.points) parts.push(plural(sum([entry.points]), "point"));
    return parts.join(" · ");
  }
  const done = tasks.filter(Boolean).length;
  if (isComplete) parts.push(`${SIGNS.good} Done`);
  else parts.push(done ? `${done} of ${plural(tasks.length, "task")} done` : "Started");
  if (entry.points) parts.push(`${points} of ${plural(sum([entry.points]), "point")}`);
  return parts.join(" · ");
}

function cardOf(status: Status): HTMLElement {
  const { entry, tasks, isStarted, isComplete } = status;
  const link = make("a", { href: addressOf(entry) }, make("span", { className: "number" }, String(entry.number)), " ", make("span", {}, entry.title));
  const boxes = make("span", { className: "boxes", ariaHidden: "true" }, ...tasks.map((isDone) => make("i", { className: isDone ? "done" : "" })));
  const card = make("li", { className: "card" }, make("h2", {}, link));
  if (entry.summary) card.append(make("p", { className: "summary" }, entry.summary));
  card.append(make("p", { className: "status" }, make("span", {}, describe(status)), isStarted ? boxes : ""));
  card.classList.toggle("started", isStarted);
  card.classList.toggle("complete", isComplete);
  return card;
}

export class FrontPage {
  constructor(private readonly course: Course) {
    get("course-title").textContent = course.title;
    for (const { number } of course.lectures) watchProgress(number, () => this.#refresh());
    stored.watch(LAST_LECTURE, () => this.#refresh());
  }

  get lastVisited(): Entry | undefined {
    const last = stored.get(LAST_LECTURE);
    return this.course.lectures.find(({ number }) => String(number) === last);
  }

  /** Show the page. Who comes back from a lecture finds the focus on that lecture. */
  show(notice = ""): void {
    const comesFromLecture = currentView() === "lecture" && !notice;
    showView("front");
    document.title = this.course.title;
    get("front-notice").textContent = notice;
    this.#refresh();
    if (comesFromLecture && this.lastVisited) this.#linkTo(addressOf(this.lastVisited))?.focus();
  }

  #linkTo(address: string | null | undefined): HTMLElement | undefined {
    return Array.from(get("lectures").querySelectorAll("a")).find((link) => link.getAttribute("href") === address);
  }

  #refresh(): void {
    if (currentView() !== "front") return;
    const statuses = this.course.lectures.map(statusOf);
    const focused = get("lectures").querySelector(":focus")?.getAttribute("href");
    get("lectures").replaceChildren(...statuses.map(cardOf));
    this.#linkTo(focused)?.focus({ preventScroll: true });
    this.#showTotals(statuses);
    this.#showContinue(statuses);
  }

  #showTotals(statuses: Status[]): void {
    const lectures = plural(statuses.length, "lecture");
    const parts = [lectures];
    if (statuses.some(({ isStarted }) => isStarted)) {
      const maxPoints = sum(statuses.map(({ entry }) => entry.points));
      parts[0] = `${statuses.filter(({ isComplete }) => isComplete).length} of ${lectures} done`;
      if (maxPoints) parts.push(`${sum(statuses.map(({ points }) => points))} of ${plural(maxPoints, "point")}`);
    }
    get("course-progress").textContent = parts.join(" · ");
  }

  /** Lead to the lecture of the last visit, or to the next open one if that is done. Work of the first release names no last visit. */
  #showContinue(statuses: Status[]): void {
    const last = statuses.find(({ entry }) => entry === this.lastVisited) ?? statuses.findLast(({ isStarted }) => isStarted);
    const next = statuses.slice(last ? statuses.indexOf(last) : 0).find(({ isComplete }) => !isComplete);
    const { entry } = next ?? last!;
    const task = new Progress<TaskOutline>(entry).task;
    const link = get<HTMLAnchorElement>("continue");
    link.hidden = false;
    link.href = addressOf(entry);
    link.replaceChildren(make("b", {}, `${last ? "Continue" : "Start"} with lecture ${entry.number}`), " ",
      make("span", {}, `Task ${task.label}: ${inline(task.title).textContent}`));
  }
}
