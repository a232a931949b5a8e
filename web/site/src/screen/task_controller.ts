/**
 * Manages the tasks of one lecture: selects one, has it graded, and explains each case's result.
 */

import { COMMANDS, OUTCOMES } from "../../../player/src/names.js";
import type { Case, Course, Lecture, Task } from "../course/course.js";
import { toPlainText } from "../course/markdown.js";
import type { TextActions } from "../course/text.js";
import { getElement } from "../elements.js";
import { capitalize, toSentence } from "../phrases.js";
import type { CaseResult, LineSearchResult, Outcome, Run, Verdict } from "../python/messages.js";
import type { ProgramSnapshot } from "../work/program_snapshot.js";
import type { CodeMark } from "./code_card.js";
import { closeDrawers, revealRun } from "./panes.js";
import { LectureProgress } from "./progress.js";
import {
  type Advice,
  hideFollowUp,
  offerFollowUp,
  renderBackticks,
  renderHint,
  renderLineSearchResult,
  showMessage,
} from "./report.js";
import { FAILURE_NOTE, type RunController } from "./run_controller.js";
import { isPhoneScreen } from "./screen_size.js";
import { hideCauseChain, hideTableCard, showCauseChain } from "./table_card.js";
import { createTaskTabs, updateTaskBar } from "./task_bar.js";
import {
  collapseTaskText,
  type GradingStatus,
  showTaskCard,
  updateChecklist,
} from "./task_card.js";
import { prioritize } from "./task_fitting.js";

/** A case's full result. Unlike the stored progress, it lasts only while the page is open. */
interface GradedCase {
  result: CaseResult;
  program: ProgramSnapshot;
  lineSearch?: LineSearchResult;
}

/** One request to grade some cases, which are identified by their names. */
interface GradingJob {
  /** The task that is graded, or null if all tasks are. */
  task: Task | null;
  program: ProgramSnapshot;
  requestedCases: string[];
  /** The cases with a result so far, in order. They include those that the others depend on. */
  finishedCases: Set<string>;
}

/** The states of cases that have not passed, starting with the one that is explained first. */
const PROBLEM_STATES: CaseResult["state"][] = ["failed", "could not run", "to do", "blocked"];
const HAND_IN_ADVICE = "To hand in your program, choose “Save as file” in the File menu.";
const LOCATED_LINE_NOTE = "one small change in or after this line makes the cases pass";

export class TaskController {
  currentTask!: Task;
  /** Whether the page shows this lecture. Grading goes on after the student has left it. */
  #isVisible = false;
  readonly #progress: LectureProgress;
  readonly #gradedCases = new Map<string, GradedCase>();
  readonly #status: GradingStatus = {
    waitingCases: new Set(),
    runningCase: null,
    selectedCase: null,
    describeFailedRuns: (name) => {
      const gradedCase = this.#gradedCases.get(name);
      return gradedCase?.program.isCurrent ? gradedCase.result.runs : "";
    },
  };

  constructor(
    course: Course,
    readonly lecture: Lecture,
    private readonly runs: RunController,
    private readonly textActions: TextActions,
    private readonly onSelectTask: (task: Task) => void,
  ) {
    this.#progress = new LectureProgress(course, lecture);
  }

  /** Show the lecture's tasks. Select the one with a label, or else the one of the last visit. */
  show(taskLabel: string | null): void {
    this.#isVisible = true;
    this.#status.selectedCase = null;
    const { tasks } = this.lecture;
    createTaskTabs(tasks, (task) => this.selectTask(task));
    this.selectTask(tasks.find((task) => task.label === taskLabel) ?? this.#progress.currentTask);
  }

  /** Stop updating the page, because it is about to show another lecture. */
  hide(): void {
    this.#isVisible = false;
  }

  /** Show a task in the card, and let the main button grade it, or run it if it has no cases. */
  selectTask(task: Task): void {
    const isSwitch = this.currentTask !== undefined && task !== this.currentTask;
    if (this.#isVisible && isSwitch) this.runs.clearVerdict();
    this.currentTask = task;
    this.#progress.setCurrentTask(task);
    showTaskCard(task, this.#progress, this.textActions, {
      onSelectCase: (testCase) => this.#selectCase(testCase),
      onTick: () => this.refresh(),
    });
    const hasCases = task.cases.length > 0;
    getElement("main").textContent = hasCases ? COMMANDS.grade : COMMANDS.run;
    // An ordinary run would ignore a counterexample.
    getElement("go").hidden = !hasCases || task.is_counterexample;
    getElement("run-menu").hidden = task.is_counterexample;
    if (task.is_counterexample) closeDrawers();
    this.runs.followsRunInEditor = !task.is_counterexample;
    hideFollowUp();
    this.refresh();
    this.onSelectTask(task);
  }

  /** Update the task bar and the checklist, for the program that the student has now. */
  refresh(): void {
    if (!this.#isVisible) return;
    updateTaskBar(this.#progress, this.currentTask);
    updateChecklist(this.currentTask, this.#progress, this.#status);
  }

  gradeCurrentTask(): Promise<void> {
    const task = this.currentTask;
    return this.#grade(task.cases, task, `Grading task ${task.label}`);
  }

  gradeAllTasks(): Promise<void> {
    const { cases } = this.#progress;
    return this.#grade(cases, null, cases.length > 1 ? "Grading all tasks" : "Grading");
  }

  /**
   * Grade the cases of a task, or of all tasks if `task` is null. Each row shows its result as soon
   * as it is known. If this completes the current task, the program is saved as a milestone.
   */
  async #grade(cases: Case[], task: Task | null, title: string): Promise<void> {
    if (!this.runs.checkAvailability()) return;
    const program = this.runs.takeSnapshot();
    const requestedCases = cases.map(({ name }) => name);
    const grading: GradingJob = { task, program, requestedCases, finishedCases: new Set() };
    const taskAtStart = this.currentTask;
    const hadPassed = this.#progress.hasPassed(taskAtStart);

    this.#showGradingStart(requestedCases);
    const request = { kind: "check", lecture: this.lecture.number, cases: requestedCases } as const;
    const outcome = await this.runs.runJob(request, program, title, (update) => {
      if (update.kind !== "case") return;
      if (update.result) {
        this.#handleCaseResult(grading, update.name, update.result);
      } else {
        this.#handleCaseStart(grading, update.name);
      }
      this.refresh();
    });
    this.#status.waitingCases.clear();
    this.#status.runningCase = null;

    if (outcome) {
      this.#concludeGrading(grading, outcome);
      const isNewPass = !hadPassed && this.#progress.hasPassed(taskAtStart);
      if (isNewPass) this.#saveMilestone(taskAtStart, program);
    }
    this.refresh();
  }

  /** Mark some cases as waiting, and make room for their results. */
  #showGradingStart(caseNames: string[]): void {
    this.#status.waitingCases = new Set(caseNames);
    this.#status.selectedCase = null;
    hideTableCard();
    prioritize("checks");
    if (isPhoneScreen()) {
      collapseTaskText();
      scrollTo(0, 0);
    }
    this.refresh();
  }

  #handleCaseStart(grading: GradingJob, caseName: string): void {
    this.#status.runningCase = caseName;
    const shareDone = 1 - this.#status.waitingCases.size / grading.requestedCases.length;
    this.runs.showJobProgress(
      this.lecture,
      this.#describeRunningCase(grading, caseName),
      shareDone,
    );
  }

  /**
   * Return the progress bar's text for the case that is running. The text starts with "First" if
   * the case was not requested, and runs only because a requested case depends on it.
   */
  #describeRunningCase(grading: GradingJob, caseName: string): string {
    const testCase = this.#findCase(caseName);
    const task = this.#progress.findTaskOfCase(caseName);
    if (!testCase || !task) return "First, the provided code";
    const opening = grading.requestedCases.includes(caseName) ? "Task" : "First, task";
    return `${opening} ${task.label}: ${toPlainText(testCase.sentence)}`;
  }

  /** Record a case's result. A failure is shown at once, unless another case is being shown. */
  #handleCaseResult(grading: GradingJob, caseName: string, result: CaseResult): void {
    const status = this.#status;
    status.runningCase = null;
    status.waitingCases.delete(caseName);
    grading.finishedCases.add(caseName);
    this.#gradedCases.set(caseName, { result, program: grading.program });
    this.#progress.recordResult(caseName, result, grading.program.origin);

    const showsOtherCase = status.selectedCase !== null && status.selectedCase !== caseName;
    if (result.state === "failed" && this.#isVisible && !showsOtherCase) this.#showCase(caseName);
  }

  /** Show how grading has ended: with the first problem, or else with Python's overall verdict. */
  #concludeGrading(grading: GradingJob, outcome: Outcome): void {
    const isComplete = grading.requestedCases.every((name) => grading.finishedCases.has(name));
    const problemCase = this.#findFirstProblem(grading);
    if (problemCase && isComplete && !outcome.verdict) {
      if (this.#status.selectedCase === problemCase) {
        this.#offerLineSearch(problemCase); // Python was still busy when the case was shown
      } else {
        this.#showCase(problemCase, outcome.run);
      }
      return;
    }
    this.#status.selectedCase = null;
    const verdict = outcome.verdict ? this.#nameGradedTask(outcome.verdict, grading) : null;
    const { earned, max } = this.#progress.countRegularPoints();
    const canHandIn = verdict?.tone === "good" && max > 0 && earned === max;
    const nextStep = canHandIn ? HAND_IN_ADVICE : "";
    this.runs.showOutcome({ ...outcome, verdict }, grading.program, { nextStep });
    if (isComplete && !problemCase && grading.task === this.currentTask) this.#offerNextTask();
  }

  /** Return the name of the case to explain after grading, or undefined if all have passed. */
  #findFirstProblem(grading: GradingJob): string | undefined {
    for (const state of PROBLEM_STATES) {
      for (const name of grading.finishedCases) {
        if (this.#gradedCases.get(name)!.result.state === state) return name;
      }
    }
    return undefined;
  }

  /** Name the graded task in a verdict, if the student has since selected another. */
  #nameGradedTask(verdict: Verdict, { task }: GradingJob): Verdict {
    if (!task || task === this.currentTask) return verdict;
    return { ...verdict, text: `Task ${task.label}: ${verdict.text}` };
  }

  #offerNextTask(): void {
    const { tasks } = this.lecture;
    const nextTask = tasks[tasks.indexOf(this.currentTask) + 1];
    if (!nextTask) return;
    offerFollowUp(`Next: task ${nextTask.label}`, () => {
      this.selectTask(nextTask);
      getElement("task-body").focus({ preventScroll: true });
    });
  }

  /** Keep the program with which a task has passed as a long-lived version. */
  #saveMilestone(task: Task, { text }: ProgramSnapshot): void {
    const program = this.runs.codeCard?.workspace.currentProgram;
    program?.saveMilestone(`Task ${task.label} passed`, text);
  }

  /**
   * Handle a click on a case by showing its result. For a blocked case, show the result of the case
   * that blocks it. If the case has no result yet, grade the current task.
   */
  #selectCase({ name }: Case): void {
    const gradedCase = this.#gradedCases.get(name);
    if (!gradedCase || this.#status.waitingCases.has(name)) {
      void this.gradeCurrentTask();
      return;
    }
    revealRun();
    const { blocker } = gradedCase.result;
    this.#showCase(this.#gradedCases.has(blocker) ? blocker : name);
  }

  /** Offer to search for the line that makes a case fail, if such a search can help now. */
  #offerLineSearch(caseName: string): void {
    const { result, lineSearch } = this.#gradedCases.get(caseName)!;
    const isWorthSearching =
      result.state === "failed" && result.canLocate !== false && !lineSearch?.place;
    if (isWorthSearching && this.lecture.locate && !this.runs.isBusy) {
      offerFollowUp("Find the line", () => this.#searchForLine(caseName));
    }
  }

  /** Search for the line that makes a case fail, and show the case again with the result. */
  async #searchForLine(caseName: string): Promise<void> {
    const gradedCase = this.#gradedCases.get(caseName);
    if (!gradedCase || !this.runs.checkAvailability()) return;
    const request = { kind: "locate", lecture: this.lecture.number, case: caseName } as const;
    const title = "Trying small changes to your lines";
    const outcome = await this.runs.runJob(request, gradedCase.program, title);
    if (!outcome) return;
    gradedCase.lineSearch = outcome.located ?? describeAbortedSearch(outcome);
    this.#showCase(caseName);
  }

  /** Select a graded case, and show its result. If it has no run of its own, play `fallbackRun`. */
  #showCase(caseName: string, fallbackRun: Run | null = null): void {
    const gradedCase = this.#gradedCases.get(caseName)!;
    const { result } = gradedCase;
    this.#status.selectedCase = caseName;
    prioritize("checks");
    this.refresh();
    if (result.chain) {
      showCauseChain(result.chain, gradedCase.program);
    } else {
      hideCauseChain();
    }

    if (result.state === "passed") {
      if (result.run) this.#showCounterexample(result.run, gradedCase.program);
      this.#reportPass(caseName, gradedCase);
      return;
    }
    const playerNote = this.runs.showResult({
      run: result.run ?? fallbackRun,
      program: gradedCase.program,
      verdictMark: createResultMark(result),
      verdictShowsFailure: result.run !== null,
      verdictText: describeResult(result),
      locatedMark: createLocatedMark(gradedCase.lineSearch),
    });
    if (result.state === "to do") {
      this.#reportUnimplemented(caseName, gradedCase, playerNote);
    } else {
      this.#reportProblem(caseName, gradedCase, playerNote);
      this.#offerLineSearch(caseName);
    }
  }

  /** Play the run with which the student has broken an algorithm. */
  #showCounterexample(run: Run, program: ProgramSnapshot): void {
    this.runs.showResult({
      run,
      program,
      verdictMark: null,
      verdictShowsFailure: false,
      verdictText: "",
    });
  }

  /** Say in the report that a case has passed, and which runs were tried for it. */
  #reportPass(caseName: string, { result, program }: GradedCase): void {
    const coverage = result.lookedAt ? `Checked: ${result.lookedAt}.` : "";
    showMessage(this.#getTaskPrefix(caseName) + this.#getCaseSentence(caseName), {
      tone: "good",
      advice: [coverage, result.happened],
      program,
    });
  }

  /** Say in the report that a case has reached a `todo` in the program. */
  #reportUnimplemented(caseName: string, gradedCase: GradedCase, playerNote: Advice): void {
    const { result, program } = gradedCase;
    showMessage(this.#getTaskPrefix(caseName) + describeResult(result), {
      tone: "open",
      advice: [renderBackticks(result.hint), playerNote],
      program,
    });
  }

  /** Say in the report why a case has failed, is blocked, or could not run. */
  #reportProblem(caseName: string, gradedCase: GradedCase, playerNote: Advice): void {
    const { result, program, lineSearch } = gradedCase;
    const taskPrefix = this.#getTaskPrefix(caseName);
    // A case of another task has no row in the checklist, so say here what it checks.
    const remark = taskPrefix ? `The check: ${this.#getCaseSentence(caseName)}` : "";

    const advice = [renderHint(result.hint), playerNote];
    if (lineSearch) advice.unshift(renderLineSearchResult(lineSearch));
    const tone = result.state === "blocked" ? "open" : "bad";
    showMessage(taskPrefix + result.happened, { tone, advice, remark, program });
  }

  /** Return a prefix such as "Task 2: " for a case outside the current task, or else "". */
  #getTaskPrefix(caseName: string): string {
    const task = this.#progress.findTaskOfCase(caseName);
    if (task === this.currentTask) return "";
    return task ? `Task ${task.label}: ` : "Provided code: ";
  }

  /** Return what a case checks, as plain text. A case without a task checks the provided code. */
  #getCaseSentence(caseName: string): string {
    return toPlainText(this.#findCase(caseName)?.sentence ?? "The provided code still works.");
  }

  #findCase(caseName: string): Case | undefined {
    return this.#progress.cases.find(({ name }) => name === caseName);
  }
}

function describeResult({ state, happened }: CaseResult): string {
  return state === "to do" ? `${capitalize(OUTCOMES[state])}: ${happened}` : happened;
}

/**
 * Return the mark for the line at which a case has ended without passing, if it has such a line.
 */
function createResultMark({ state, place }: CaseResult): CodeMark | null {
  if (!place) return null;
  if (state === "to do") return { place, note: OUTCOMES[state], isFailure: false };
  return { place, note: FAILURE_NOTE, isFailure: true };
}

/** Return the mark for the faulty line that a search has found, if it has found one. */
function createLocatedMark(lineSearch: LineSearchResult | undefined): CodeMark | null {
  if (!lineSearch?.place) return null;
  return { place: lineSearch.place, note: LOCATED_LINE_NOTE, isFailure: true };
}

/** Make up the result of a search for a line that was stopped, or has ended with an error. */
function describeAbortedSearch({ verdict, isStopped }: Outcome): LineSearchResult {
  let text = "No line was found: the search was stopped.";
  if (verdict && !isStopped) text = `No line was found. ${toSentence(verdict.text)}`;
  return { text, place: null, listing: "" };
}
