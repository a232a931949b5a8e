/** The page: connects task, code and picture, and follows its address between the front page and the lectures. */

import "./site.css";
import type { Lecture } from "./course/course.js";
import { loadCourse, loadLecture } from "./course/loading.js";
import { rendered, words, type TextActions } from "./course/text.js";
import { get, make } from "./elements.js";
import { currentView, isFrontPage, showView } from "./front/address.js";
import { FrontPage, LAST_LECTURE } from "./front/front_page.js";
import { connectMenu } from "./menu.js";
import { keepOffline } from "./offline/edition.js";
import { Code } from "./screen/code.js";
import { Desk } from "./screen/desk.js";
import { Options } from "./screen/options.js";
import { watchProgress } from "./screen/progress.js";
import { say } from "./screen/report.js";
import { isWide } from "./screen/screen_size.js";
import { foldText } from "./screen/task_card.js";
import { connectWholeTask } from "./screen/task_fitting.js";
import { Tasks } from "./screen/tasks.js";
import { revealRun, showText, unfold } from "./screen/views.js";
import { forReload, stored } from "./work/storage.js";

const OPTIONS = "options";
const HELP = "[How to work on this site](../how-to/browser.md)";

/** Say that something could not be loaded, in the view that is shown. */
function report(error: unknown, advice: string): void {
  const text = error instanceof Error ? error.message : String(error);
  if (currentView() === "front") get("front-notice").textContent = text;
  else say(text, "bad", [advice]);
}

function complain(error: unknown): never {
  report(error, "Check your connection and reload the page.");
  throw error;
}

const course = await loadCourse().catch(complain);
const front = new FrontPage(course);
const desk = new Desk(course);
const opened = new Map<number, Tasks>();
let tasks: Tasks | undefined;

/** What is chosen, as a link has it. */
const link = () => new URLSearchParams([["lecture", String(tasks?.lecture.number)], ["task", tasks?.task.label ?? ""], ...options.link]);

const editing = Code.load(course.names, { link, changed() {
  if (!desk.code) return;
  options.offer(desk.code.text);
  tasks?.refresh();
} }).catch(complain);

/** Return a handler that does something at once, or as soon as the editor has the student's program. */
const withCode = (action: () => unknown) => (event?: Event) => {
  event?.preventDefault();
  if (desk.code) action();
  else void following.then(action);
};
const run = (typed: string[]) => withCode(() => desk.do({ kind: "command", words: typed }))();
const options = new Options(run);

const actions = {
  run,
  check: withCode(() => tasks?.checkAll()),
  watch() {
    revealRun();
    desk.watch();
  },
  showFile: (path) => desk.code?.showFile(path) ?? false,
  hasFile: (path) => path === `exercises/${tasks?.lecture.file}` || path in (tasks?.lecture.given ?? {}),
  hasLecture: (number) => course.lectures.some((entry) => entry.number === number),
  inTask: false,
} satisfies TextActions;

/** Bring the view of a lecture into sight. Who comes from the front page has lost the focus with it. */
function showLecture({ number, title }: Lecture): void {
  const comesFromFront = currentView() === "front";
  showView("lecture");
  document.title = `${title} – ${course.title}`;
  get("title").replaceChildren(make("span", {}, String(number)), ` ${title}`);
  stored.set(LAST_LECTURE, String(number));
  if (!comesFromFront) return;
  scrollTo(0, 0);
  get("title").focus();
}

/** Show a lecture: its text, tasks and example at once, and its program when the editor is there. */
async function open(number: number, label: string | null): Promise<Code> {
  const lecture = await loadLecture(number);
  const own = opened.get(number) ?? new Tasks(lecture, desk, { ...actions, inTask: true }, {
    chosen(task) {
      options.chooseFor(task);
      desk.code?.goTo(task);
    },
  });
  if (!opened.has(number)) watchProgress(number, () => own.refresh());
  opened.set(number, own);
  if (tasks) tasks.isShown = false;
  tasks = own;
  desk.code = undefined;
  showLecture(lecture);
  options.show(lecture);
  own.show(label);
  desk.show(lecture);
  get("text").replaceChildren(rendered(lecture.text, actions), ...lecture.hidden ? [make("p", {}, lecture.hidden)] : [], rendered(HELP, actions));
  get("text").scrollTop = 0;
  const code = await editing;
  desk.code = code;
  code.show(lecture);
  options.offer(code.text);
  own.choose(own.task);
  document.body.dataset.lecture = String(number);
  return code;
}

/** Show what the address says. One that has a task or a program but no lecture means the lecture of the last visit. */
async function follow(): Promise<void> {
  const address = new URLSearchParams(location.hash.slice(1));
  if (isFrontPage(address)) return front.show();
  const named = address.get("lecture");
  if (named !== null && !actions.hasLecture(Number(named)))
    return front.show(`This course has no lecture ${named.slice(0, 20)}. It may be published later.`);
  const number = named === null ? (front.lastVisited ?? course.lectures[0]!).number : Number(named);
  if (address.size === 1 && named !== null && tasks?.lecture.number === number) {
    showLecture(tasks.lecture); // with its run and its options, as it was left
    return tasks.refresh();
  }
  const isFirst = !tasks;
  const code = await open(number, address.get("task"));
  const before = new URLSearchParams(forReload.get(OPTIONS) ?? "");
  if (isFirst && before.get("lecture") === String(number)) options.take(before);
  await code.work.takeLink(address);
  options.take(address);
  // From now on the browser keeps what is chosen.
  if (address.size > 1 || named === null) history.replaceState(null, "", `#lecture=${number}`);
}

get("front-help").append(rendered(HELP, actions));
connectMenu(get("run-menu"), get("run-list"));
connectWholeTask(() => { if (!isWide()) showText(false); });
get("read").onclick = () => showText();
get("fold").onclick = () => foldText(get("fold").getAttribute("aria-expanded") === "true");
get("show-options").onclick = () => {
  unfold("options", true);
  get("algorithm").focus();
};
get("close-options").onclick = () => {
  unfold("options", false);
  get("run-menu").focus();
};
get("show-log").onclick = () => unfold("log");
get("watch").onclick = actions.watch;
get("points").onclick = actions.check;
get("go").onclick = get("options").onsubmit = withCode(() => desk.do(options.oneRun));
get("go-live").onclick = withCode(() => desk.do({ ...options.oneRun, live: true }));
get("explore").onclick = withCode(() => desk.do(options.search("explore")));
get("stress").onclick = withCode(() => desk.do(options.search("stress")));
get("typed").onsubmit = withCode(() => desk.do({ kind: "command", words: words(get<HTMLInputElement>("command").value || "--help") }));
const main = get("main").onclick = withCode(() => tasks?.task.cases.length ? tasks.check() : desk.do(options.oneRun));
addEventListener("keydown", (event) => {
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey) && currentView() === "lecture") main(event);
});
addEventListener("pagehide", () => { if (tasks) forReload.set(OPTIONS, link().toString()); });
showText(isWide());

const followSafely = () => follow().catch((error) => {
  // The address must not name the lecture that has failed, or its link could not be followed again.
  if (currentView() === "front") history.replaceState(null, "", "#");
  report(error, "Check your connection and try again.");
});
/** The visit of the address; one follows another. */
let following = followSafely();
addEventListener("hashchange", () => { following = following.then(followSafely); });
await following;
document.body.dataset.ready = "true";
keepOffline(course.version, () => get("banner").append(make("p", { id: "edition", role: "status" }, "A new version of the course is available. ",
  make("button", { onclick: () => location.reload() }, "Load it"))));
