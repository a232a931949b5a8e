/** The tasks of a lecture: one is at hand, is checked, and shows why a check fails. */

import { COMMANDS, OUTCOMES } from "../../../player/src/names.js";
import type { Case, Lecture, Task } from "../course/course.js";
import { inline, type TextActions } from "../course/text.js";
import { get } from "../elements.js";
import type { CaseResult, Located, Outcome } from "../python/messages.js";
import { type Desk, type Files, STOPS } from "./desk.js";
import { fingerprint, Progress } from "./progress.js";
import { capitalized, hintOf, locatedOf, offer, say, sentence, showChain, showTable, withCode } from "./report.js";
import { isPhone } from "./screen_size.js";
import { listTasks, showTaskBar } from "./task_bar.js";
import { foldText, showChecklist, showTask, type Activity } from "./task_card.js";
import { prefer } from "./task_fitting.js";
import { revealRun } from "./views.js";

export interface TaskEvents { chosen(task: Task): void }

const HANDING_IN = "To hand in your program, choose “Save as file” in the File menu.";
const LOCATED = "one small change here makes the cases pass";

export class Tasks {
  task!: Task;
  readonly #progress: Progress;
  /** The results since the page was opened, with the files that had them, and what a search for the line has found. */
  readonly #results = new Map<string, { result: CaseResult; files: Files; located?: Located }>();
  readonly #activity: Activity = { waiting: new Set(), testing: "", opened: "", runs: (name) => this.#results.get(name)?.result.runs ?? "" };
  /** Whether the page shows this lecture: a check goes on when the student leaves. */
  isShown = false;

  constructor(readonly lecture: Lecture, private readonly desk: Desk, private readonly actions: TextActions, private readonly events: TaskEvents) {
    this.#progress = new Progress(lecture);
  }

  /** Show the task with a label, or else the one that the student was at. */
  show(label: string | null): void {
    this.isShown = true;
    this.#activity.opened = "";
    listTasks(this.lecture.tasks, (task) => this.choose(task));
    this.choose(this.lecture.tasks.find((task) => task.label === label) ?? this.#progress.task);
  }

  choose(task: Task): void {
    if (this.isShown && this.task && task !== this.task) this.desk.forgetVerdict();
    this.task = task;
    this.#progress.choose(task);
    showTask(task, this.#progress, this.actions, (own) => this.#open(own), () => this.refresh());
    get("main").textContent = task.cases.length ? COMMANDS.grade : COMMANDS.run;
    get("go").hidden = !task.cases.length;
    get("next-task").hidden = true;
    this.refresh();
    this.events.chosen(task);
  }

  /** Show the progress, as it is for the program in the editor. */
  refresh(): void {
    if (!this.isShown) return;
    const program = fingerprint(this.desk.code?.text ?? "");
    showTaskBar(this.#progress, this.task, program);
    showChecklist(this.task, this.#progress, this.#activity, program);
  }

  checkAll(): Promise<void> {
    return this.check(this.#progress.cases);
  }

  /** Check some cases. Each row shows its result as soon as that is known, and the first that fails shows its run. */
  async check(cases: Case[] = this.task.cases): Promise<void> {
    if (!this.desk.isFree()) return;
    const [{ files }, activity, task] = [this.desk, this.#activity, this.task];
    const names = cases.map(({ name }) => name);
    const wasDone = this.#progress.isDone(task);
    const told: string[] = [];
    Object.assign(activity, { waiting: new Set(names), opened: "" });
    showTable(null, () => undefined);
    prefer("checks");
    if (isPhone()) {
      foldText(true);
      scrollTo(0, 0);
    }
    this.refresh();
    const title = cases === task.cases ? `Grading task ${task.label}` : cases.length > 1 ? "Grading all tasks" : "Grading";
    const outcome = await this.desk.ask({ kind: "check", lecture: this.lecture.number, cases: names }, files, title, (news) => {
      if (news.kind !== "case") return;
      const { name, result } = news;
      activity.testing = result ? "" : name;
      if (result) {
        told.push(name);
        this.#enter(name, result, files);
        if (result.state === "failed" && [name, ""].includes(activity.opened) && this.isShown) this.#explain(name);
      } else this.desk.showProgress(this.lecture, this.#about(name, names), 1 - activity.waiting.size / names.length);
      this.refresh();
    });
    Object.assign(activity, { waiting: new Set(), testing: "" });
    if (outcome) this.#conclude(outcome, [...new Set(told)], names, files, cases === task.cases ? task : null);
    if (outcome && !wasDone && this.#progress.isDone(task)) this.desk.code?.work.remember(`Task ${task.label} passed`, this.#programIn(files));
    this.refresh();
  }

  #enter(name: string, result: CaseResult, files: Files): void {
    this.#activity.waiting.delete(name);
    this.#results.set(name, { result, files });
    this.#progress.enter(name, result, this.#programIn(files));
  }

  #programIn(files: Files): string {
    return files[`exercises/${this.lecture.file}`] ?? "";
  }

  /** Return a remark if the editor no longer has the program of some files. */
  #remarkOnAge(files: Files): string {
    return this.#programIn(files) === this.desk.code?.text ? "" : "This was before your last edit.";
  }

  #case(name: string): Case | undefined {
    return this.#progress.cases.find((own) => own.name === name);
  }

  /** Return words for a case that is being tested on the way to some. */
  #about(name: string, asked: string[]): string {
    const [own, task] = [this.#case(name), this.#progress.taskOf(name)];
    if (!own || !task) return "First, the given code";
    return `${asked.includes(name) ? "Task" : "First, task"} ${task.label}: ${inline(own.sentence).textContent}`;
  }

  /** Say how the check of a task, or of all, has ended: what fails first, or else what Python says of the whole. */
  #conclude(outcome: Outcome, told: string[], asked: string[], files: Files, task: Task | null): void {
    const first = (state: CaseResult["state"]) => told.find((name) => this.#results.get(name)!.result.state === state);
    const isWhole = asked.every((name) => told.includes(name));
    const wrong = first("failed") ?? first("could not run") ?? first("to do") ?? first("blocked");
    if (wrong && isWhole && !outcome.verdict) {
      if (this.#activity.opened !== wrong) this.#explain(wrong, outcome.run);
      else this.#offerToLocate(wrong);
      return;
    }
    this.#activity.opened = "";
    const [[earned, most], age] = [this.#progress.points(false), this.#remarkOnAge(files)];
    const verdict = outcome.verdict && { ...outcome.verdict };
    if (verdict && task && task !== this.task) verdict.text = `Task ${task.label}: ${verdict.text}`;
    if (verdict?.tone === "good" && most > 0 && earned === most && !age) verdict.hint += ` ${HANDING_IN}`;
    this.desk.tell({ ...outcome, verdict }, files, age);
    const { tasks } = this.lecture;
    const next = tasks[tasks.indexOf(this.task) + 1];
    if (next && isWhole && !wrong && task === this.task) offer(`Next: task ${next.label}`, () => {
      this.choose(next);
      get("task-body").focus();
    });
  }

  /** Do what a click on a row does: show the result of its case, or check if there is none for this program. */
  #open({ name }: Case): void {
    const known = this.#results.get(name);
    if (!known || this.#activity.waiting.has(name)) return void this.check();
    revealRun();
    this.#explain(this.#results.has(known.result.blocker) ? known.result.blocker : name);
  }

  #offerToLocate(name: string): void {
    const { result, files, located } = this.#results.get(name)!;
    const isOpen = result.state === "failed" && !located?.place && !this.#remarkOnAge(files);
    if (isOpen && this.lecture.locate && !this.desk.isBusy) offer("Find the line", () => this.#locate(name));
  }

  /** Search for the line that makes a case fail, and show its result again with what was found. */
  async #locate(name: string): Promise<void> {
    const known = this.#results.get(name);
    if (!known || !this.desk.isFree()) return;
    const request = { kind: "locate", lecture: this.lecture.number, case: name } as const;
    const outcome = await this.desk.ask(request, known.files, "Trying small changes to your lines");
    if (!outcome) return;
    const { located, verdict } = outcome;
    const text = !verdict || outcome.isStopped ? "No line was found: the search was stopped." : `No line was found. ${sentence(verdict.text)}`;
    known.located = located ?? { text, place: null, listing: "" };
    this.#explain(name);
  }

  /** Show the result of a case, with its run or else another one of the same program. */
  #explain(name: string, otherRun: Outcome["run"] = null): void {
    const { result: { state, happened, hint, lookedAt, place, run, chain }, files, located } = this.#results.get(name)!;
    const [own, task] = [this.#case(name), this.#progress.taskOf(name)];
    const rule = inline(own?.sentence ?? "The given code still works.");
    const ofOther = task === this.task ? "" : task ? `Task ${task.label}: ` : "Given code: ";
    this.#activity.opened = name;
    prefer("checks");
    this.refresh();
    showChain(chain);
    const isOld = this.#remarkOnAge(files);
    if (state === "passed") return say(ofOther + rule.textContent, "good", [lookedAt && `Checked: ${lookedAt}.`, happened], isOld);
    const mark = place && { place, note: state === "to do" ? OUTCOMES[state] : STOPS, isFailure: state !== "to do" };
    const found = located?.place ? { place: located.place, note: LOCATED, isFailure: true } : null;
    const aside = this.desk.draw(run ?? otherRun, mark, files, run !== null, found);
    if (state === "to do") return say(`${ofOther}${capitalized(OUTCOMES[state])}: ${happened}`, "open", [withCode(hint), aside], isOld);
    const remark = [ofOther && `The check: ${rule.textContent}`, isOld].filter(Boolean).join(" ");
    say(ofOther + happened, state === "blocked" ? "open" : "bad", [located ? locatedOf(located) : "", hintOf(hint), aside], remark);
    this.#offerToLocate(name);
  }
}
