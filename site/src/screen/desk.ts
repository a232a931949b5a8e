/** The desk: asks Python for runs and checks, and shows its answers in report, picture and editor. */

import { createEmptyAnswer } from "../../../player/src/why.js";
import type { Course, Lecture } from "../course/course.js";
import { get, make } from "../elements.js";
import { fileName } from "../file_name.js";
import type { Action, Answer, Command, Job, News, Outcome, Request, Run, Verdict } from "../python/messages.js";
import { isSupported, Python } from "../python/python.js";
import type { Code, Mark } from "./code.js";
import { Log } from "./log.js";
import { hintOf, say, sentence, showChain, showTable, showWorking, withCode } from "./report.js";
import { Stage } from "./stage.js";
import { revealRun, unfold } from "./views.js";

export type Files = Job["files"];

/** The note at the line of a bad verdict: an exception, a deadlock, a limit, Stop, or a file that does not load. */
export const STOPS = "the program stops here";

const NO_PYTHON = "This browser cannot run programs. Chrome and Edge can, and so can Firefox from 153 and Safari from 27.";

/** Milliseconds after which the page shows that it waits for an answer to why. A quicker one moves nothing. */
const QUICK = 1500;

/** Add the located line to the marks of a step. The editor scrolls to that line only if it `leads`, or if the step is about it. */
function withLocated(marks: Mark[], located: Mark, leads: boolean): Mark[] {
  const isLocated = ({ place }: Mark) => place.line === located.place.line && fileName(place.file) === fileName(located.place.file);
  if (leads) return [located, ...marks.filter((mark) => !isLocated(mark))];
  if (marks.some(isLocated)) return marks.map((mark) => (isLocated(mark) ? located : mark));
  return [...marks, { ...located, isPassive: true }];
}

export class Desk {
  /** The card with the code, once it is loaded. */
  code: Code | undefined;
  readonly #python: Python | null;
  readonly #log = new Log();
  readonly #stage: Stage;
  #lecture!: Lecture;
  /** The student's run in the picture, with the files that made it; null while that shows the example. */
  #shown: { run: Run; files: Files } | null = null;
  /** The mark of a verdict that has no run: the older run in the picture does not take it away. */
  #kept: Mark[] = [];
  /** The line that a search has found. It stays marked at every step of the run. */
  #located: Mark | null = null;
  /** Whether the player has yet to report the first step of a run. Until then, the editor scrolls to the located line. */
  #isOpening = false;
  #isBusy = false;

  constructor(private readonly course: Course) {
    this.#stage = new Stage(get("stage"), {
      moved: (marks, isChosen) => {
        if (isChosen) this.code?.reveal();
        if (this.#shown) this.#mark(marks.length ? marks : this.#kept, this.#shown.files, this.#isOpening);
        this.#isOpening = false;
      },
      ask: (step, question) => this.#askWhy(step, question),
      act: (step, action) => this.#act(step, action),
    });
    const changed = (state: string, words: string) => {
      document.body.dataset.python = state;
      get("python").textContent = words;
    };
    this.#python = isSupported() ? new Python(changed) : null;
    if (!this.#python) changed("none", NO_PYTHON);
    get("stop").onclick = ({ detail }) => { if (detail < 2) this.#python?.stop(); }; // not the rest of a double click on the main button
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** The student's files as they are now. */
  get files(): Files {
    const { code } = this;
    return Object.fromEntries(this.course.lectures.flatMap(({ file }) => {
      const program = file === this.#lecture.file ? code?.text : code?.work.programOf(file);
      return file && typeof program === "string" ? [[`exercises/${file}`, program]] : [];
    }));
  }

  show(lecture: Lecture): void {
    this.#lecture = lecture;
    this.#log.begin([]);
    this.watch();
  }

  /** Play the example of the lecture. */
  watch(): void {
    const { watch } = this.#lecture;
    this.#shown = this.#located = null;
    this.#mark([], {});
    showTable(null, () => undefined);
    get("stage").style.visibility = watch ? "" : "hidden";
    this.#introduce();
    if (watch) this.#stage.watch(watch, true);
  }

  /** Take back what was said of the student's run, since that was about another task. */
  forgetVerdict(): void {
    if (!this.#isBusy) this.#introduce();
  }

  /** Say what the picture shows. */
  #introduce(): void {
    this.#stage.forgetVerdict();
    showChain("");
    if (this.#shown) say("Your last run.", null);
    else if (this.#lecture.watch) say("An example.", null, [], "Your own runs will take its place.");
    else say("Your runs will be shown here.", null);
  }

  /** Return whether Python can take a request; if not, say why. */
  isFree(): boolean {
    revealRun();
    if (!this.#python) say("Your program cannot run here.", "open", ["You can still read, write and save it, and watch the example."]);
    else if (this.#isBusy) say("Python is still busy.", "open", ["Wait for it, or press Stop."]);
    return this.#python !== null && !this.#isBusy;
  }

  /** Ask Python, which `isFree`. The outcome is null if the student has gone to another lecture meanwhile. */
  async ask(request: Request, files: Files, title: string, hear: (news: News) => void = () => undefined): Promise<Outcome | null> {
    const lecture = this.#lecture;
    this.#isBusy = this.#stage.busy = true;
    get("stage").classList.toggle("outdated", this.#shown !== null && request.kind !== "act" && request.kind !== "locate");
    say(`${title} …`, null);
    showWorking(document.body.dataset.python === "loading" ? "Starting as soon as Python has loaded" : "");
    if (request.kind !== "act") this.#log.begin(request.kind === "command" ? request.words : []);
    const outcome = await this.#python!.ask({ request, files }, (news) => {
      if (news.kind === "output" && lecture === this.#lecture) this.#log.add(news.lines);
      if (news.kind === "command" && lecture === this.#lecture) this.#log.showCommand(news.words);
      if (news.kind === "progress" && request.kind !== "check") this.showProgress(lecture, news.text, news.share);
      hear(news);
    });
    this.#isBusy = this.#stage.busy = false;
    get("stage").classList.remove("outdated");
    showWorking(null);
    return lecture === this.#lecture ? outcome : null;
  }

  /** Show how far Python is with a request of a lecture, which the student may have left. */
  showProgress(lecture: Lecture, text: string, share: number | null): void {
    showWorking(lecture === this.#lecture ? text : `For lecture ${lecture.number}: ${text}`, share);
  }

  /** Do a command. The table stays if the command is that of one of its rows. */
  async do(command: Command, isOfRow = false): Promise<void> {
    const [name, algorithm] = command.kind === "options" ? [command.command, command.options.algorithm] :
      [command.words[0], command.words.find((_, index) => command.words[index - 1] === "--algorithm")];
    if (!name || !this.isFree()) return;
    const { files } = this;
    const title = { explore: "Exploring", stress: "Stress testing" }[name] ?? "Running";
    this.#located = null;
    this.#mark([], files);
    const outcome = await this.ask(command, files, title);
    if (!outcome) return;
    if (!isOfRow) showTable(outcome.table, (request) => this.do(request, true));
    if (!outcome.verdict && !outcome.run && !outcome.table) unfold("log", true);
    this.tell(outcome, files, algorithm ? `(${algorithm})` : "");
  }

  /** Show an outcome that some files have had. */
  tell({ verdict, run }: Outcome, files: Files, remark = ""): void {
    const { text, tone, hint, place }: Verdict = verdict ?? { text: "Done.", tone: "open", hint: "", place: null };
    const isFailure = tone === "bad";
    const aside = this.draw(run, place && { place, note: isFailure ? STOPS : "this is the line in question", isFailure }, files, isFailure);
    say(text, verdict && tone, [tone === "bad" ? hintOf(hint) : withCode(sentence(hint)), aside], remark);
  }

  /** Show a run, if there is one, and mark a line; return words that say what else the picture shows.
   * With `verdictShowsFailure` the caller says what has gone wrong in it. `located` is the line that a search has found. */
  draw(run: Run | null, mark: Mark | null, files: Files, verdictShowsFailure: boolean, located: Mark | null = null): Node | string {
    this.#located = located;
    this.#isOpening = run !== null;
    const marks = mark ? [mark] : [];
    this.#kept = run ? [] : marks;
    if (run) {
      this.#shown = { run, files };
      get("stage").style.visibility = "";
      get("stage").classList.remove("outdated");
      this.#stage.show(run, mark, verdictShowsFailure);
    } else this.#stage.forgetVerdict();
    this.#mark(marks, files, true);
    if (run || !(this.#shown || this.#lecture.watch)) return "";
    return make("span", { className: "aside" }, this.#shown ? "The picture shows an earlier run." : "The picture still shows the example.");
  }

  async #act(step: number, action: Action): Promise<void> {
    if (!this.#shown || !this.isFree()) return;
    const { run: { handle }, files } = this.#shown;
    const outcome = await this.ask({ kind: "act", handle, step, action }, files, "Continuing from there");
    if (outcome?.isRefusal && outcome.verdict) {
      this.#stage.forgetVerdict();
      say(outcome.verdict.text, "open");
    } else if (outcome) this.tell(outcome, files);
  }

  /** Ask Python why, with the files that have made the run. Verdict, log and picture stay as they are, whatever comes of it. */
  async #askWhy(step: number, question: string): Promise<Answer> {
    const none = (reason: string) => ({ question: "Why?", why: createEmptyAnswer(`There is no answer. ${sentence(reason)}`) });
    if (!this.#shown || !this.#python || this.#isBusy) return none("Python is still busy");
    const { run: { handle }, files } = this.#shown;
    this.#isBusy = this.#stage.busy = true;
    const timer = setTimeout(() => showWorking("Repeating the run to find out why"), QUICK);
    const { answer, verdict } = await this.#python.ask({ request: { kind: "ask", handle, step, question }, files }, () => undefined);
    clearTimeout(timer);
    showWorking(null);
    this.#isBusy = this.#stage.busy = false;
    return answer ?? none(verdict?.text ?? "");
  }

  #mark(marks: Mark[], files: Files, locatedLeads = false): void {
    const all = this.#located ? withLocated(marks, this.#located, locatedLeads) : marks;
    this.code?.mark(all, files[`exercises/${this.#lecture.file}`] ?? "");
  }
}
