/** The front page: the course's lectures with the student's progress, and a link to continue. */

import { SIGNS } from "../../../player/src/names.js";
import type { Course, LectureEntry, TaskOutline } from "../course/course.js";
import { toPlainText } from "../course/markdown.js";
import { getCurrentView, showView } from "../current_view.js";
import { createElement, getElement } from "../elements.js";
import { getFileUrl } from "../offline/edition.js";
import { pluralize } from "../phrases.js";
import { LectureProgress, roundPoints, sumPoints, watchProgress } from "../screen/progress.js";
import { readStoredProgram } from "../work/program.js";
import { courseStorage, legacyStorage } from "../work/storage.js";

/** The storage key for the number of the lecture that was open last. */
export const LAST_LECTURE_KEY = "lecture";

/** How far the student has come in a lecture. */
interface LectureStatus {
  lecture: LectureEntry;
  /** Whether each task is done. A bonus task is included only once it is. */
  tasksDone: boolean[];
  earnedPoints: number;
  /** The points of earlier programs, which do not count. */
  earlierPoints: number;
  isStarted: boolean;
  isComplete: boolean;
}

export class FrontPage {
  constructor(private readonly course: Course) {
    getElement("course-title").textContent = course.title;
    watchProgress(course, () => this.#refresh());
    courseStorage.watch(LAST_LECTURE_KEY, () => this.#refresh());
  }

  get lastVisitedLecture(): LectureEntry | undefined {
    const storedNumber = courseStorage.get(LAST_LECTURE_KEY);
    return this.course.lectures.find((lecture) => String(lecture.number) === storedNumber);
  }

  /** Switch to the front page. After a return from a lecture, that lecture's link has the focus. */
  show(notice = ""): void {
    const isReturning = getCurrentView() === "lecture" && !notice;
    showView("front");
    document.title = this.course.title;
    getElement("front-notice").textContent = notice;
    this.#refresh();
    const lastLecture = this.lastVisitedLecture;
    if (isReturning && lastLecture) findLectureLink(getLectureUrl(lastLecture))?.focus();
  }

  /** Redraw the page from what the browser has stored, if it is the current view. */
  #refresh(): void {
    if (getCurrentView() !== "front") return;
    const statuses = this.course.lectures.map((lecture) => readStatus(this.course, lecture));
    showLectureCards(statuses);
    getElement("course-progress").textContent = describeCourseProgress(statuses);
    this.#showContinueLink(statuses);
  }

  /** Link to the lecture of the last visit, or to the next unfinished one if that is complete. */
  #showContinueLink(statuses: LectureStatus[]): void {
    const lastLecture = this.lastVisitedLecture;
    // The first release stored programs, but not which lecture was visited last.
    const lastStatus =
      statuses.find((status) => status.lecture === lastLecture) ??
      statuses.findLast((status) => status.isStarted);
    const candidates = lastStatus ? statuses.slice(statuses.indexOf(lastStatus)) : statuses;
    const { lecture } = candidates.find((status) => !status.isComplete) ?? lastStatus!;
    const task = new LectureProgress<TaskOutline>(this.course, lecture).currentTask;

    const verb = lastStatus ? "Continue" : "Start";
    const link = getElement<HTMLAnchorElement>("continue");
    link.hidden = false;
    link.href = getLectureUrl(lecture);
    link.replaceChildren(
      createElement("b", {}, `${verb} with lecture ${lecture.number}`),
      " ",
      createElement("span", {}, `Task ${task.label}: ${toPlainText(task.title)}`),
    );
  }
}

function getLectureUrl(lecture: LectureEntry): string {
  return `#lecture=${lecture.number}`;
}

/** Return the link in the list of lectures that leads to a URL. */
function findLectureLink(url: string): HTMLElement | undefined {
  const links = Array.from(getElement("lectures").querySelectorAll("a"));
  return links.find((link) => link.getAttribute("href") === url);
}

/** Work out how far the student has come in a lecture, from what the browser has stored. */
function readStatus(course: Course, lecture: LectureEntry): LectureStatus {
  const progress = new LectureProgress<TaskOutline>(course, lecture);
  const { results } = progress;
  const isAllBonus = lecture.tasks.every((task) => task.bonus);
  const countedTasks = lecture.tasks.filter(
    (task) => isAllBonus || !task.bonus || progress.isDone(task, results),
  );
  const tasksDone = countedTasks.map((task) => progress.isDone(task, results));

  const stores = { courseStorage, legacyStorage };
  const hasProgram = lecture.file !== "" && Boolean(readStoredProgram(stores, lecture.file));
  const hasResults = Object.keys(results).length > 0;
  const isStarted = hasProgram || hasResults || tasksDone.includes(true);
  const score = progress.countRegularPoints(results);
  return {
    lecture,
    tasksDone,
    earnedPoints: score.earned,
    earlierPoints: score.earlier,
    isStarted,
    isComplete: isStarted && tasksDone.every(Boolean),
  };
}

/** Replace the cards in the list of lectures. The focus stays on the same lecture. */
function showLectureCards(statuses: LectureStatus[]): void {
  const list = getElement("lectures");
  const focusedUrl = list.querySelector(":focus")?.getAttribute("href");
  list.replaceChildren(...statuses.map(createLectureCard));
  if (focusedUrl) findLectureLink(focusedUrl)?.focus({ preventScroll: true });
}

function createLectureCard(status: LectureStatus): HTMLElement {
  const { lecture } = status;
  const link = createElement(
    "a",
    { href: getLectureUrl(lecture) },
    createElement("span", { className: "number" }, String(lecture.number)),
    " ",
    createElement("span", {}, lecture.title),
  );
  const card = createElement("li", { className: "card" }, createElement("h2", {}, link));
  if (lecture.picture) {
    // The card's text says what the lecture is about, so a screen reader can skip the picture.
    card.append(createElement("img", { src: getFileUrl(lecture.picture), alt: "" }));
  }
  if (lecture.summary) card.append(createElement("p", { className: "summary" }, lecture.summary));
  card.append(createStatusLine(status));
  card.classList.toggle("started", status.isStarted);
  card.classList.toggle("complete", status.isComplete);
  return card;
}

/** Create the last line of a lecture's card. A started lecture gets a box for each task. */
function createStatusLine(status: LectureStatus): HTMLElement {
  const text = status.isStarted ? describeStartedLecture(status) : describeNewLecture(status);
  const line = createElement("p", { className: "status" }, createElement("span", {}, text));
  if (status.isStarted) {
    const boxes = status.tasksDone.map((isDone) =>
      createElement("i", { className: isDone ? "done" : "" }),
    );
    line.append(createElement("span", { className: "boxes", ariaHidden: "true" }, ...boxes));
  }
  return line;
}

/** Return a text such as "4 tasks + 1 bonus · 11 points". */
function describeNewLecture({ lecture, tasksDone }: LectureStatus): string {
  let text = pluralize(tasksDone.length, "task");
  const bonusTaskCount = lecture.tasks.length - tasksDone.length;
  if (bonusTaskCount > 0) text += ` + ${bonusTaskCount} bonus`;
  if (lecture.points) text += ` · ${pluralize(roundPoints(lecture.points), "point")}`;
  return text;
}

/** Return a text such as "2 of 4 tasks done · 5 of 11 points". */
function describeStartedLecture(status: LectureStatus): string {
  const { lecture, tasksDone, earnedPoints } = status;
  const doneCount = tasksDone.filter(Boolean).length;
  let text = "Started";
  if (status.isComplete) {
    text = `${SIGNS.good} Done`;
  } else if (doneCount > 0) {
    text = `${doneCount} of ${pluralize(tasksDone.length, "task")} done`;
  }
  if (lecture.points) {
    text += ` · ${earnedPoints} of ${pluralize(roundPoints(lecture.points), "point")}`;
  }
  return text + describeEarlierPoints(status.earlierPoints);
}

/** Return a text such as "3 of 20 lectures done · 31 of 200 points". */
function describeCourseProgress(statuses: LectureStatus[]): string {
  const lectures = pluralize(statuses.length, "lecture");
  if (!statuses.some((status) => status.isStarted)) return lectures;

  const completeCount = statuses.filter((status) => status.isComplete).length;
  const earnedPoints = sumPoints(statuses.map((status) => status.earnedPoints));
  const maxPoints = sumPoints(statuses.map((status) => status.lecture.points));
  let text = `${completeCount} of ${lectures} done`;
  if (maxPoints) text += ` · ${earnedPoints} of ${pluralize(maxPoints, "point")}`;
  return text + describeEarlierPoints(sumPoints(statuses.map((status) => status.earlierPoints)));
}

function describeEarlierPoints(points: number): string {
  return points > 0 ? ` · ${points} earned earlier: grade again` : "";
}
