/** Sends requests to Python, and shows their outcomes in the report, the player and the editor. */

import { createEmptyAnswer } from "../../../player/src/why.js";
import type { Course, Lecture } from "../course/course.js";
import { getElement } from "../elements.js";
import { getFileName, getProgramPath } from "../paths.js";
import { toSentence } from "../phrases.js";
import { canRunPython, PythonClient } from "../python/client.js";
import type {
  Action,
  Answer,
  Command,
  JobUpdate,
  Outcome,
  ProgramFiles,
  Request,
  Run,
  Verdict,
} from "../python/messages.js";
import { ProgramSnapshot } from "../work/program_snapshot.js";
import type { CodeCard, CodeMark } from "./code_card.js";
import { setProgramOf } from "./earlier_results.js";
import { OutputLog } from "./log.js";
import { openDrawer, revealRun } from "./panes.js";
import {
  type Advice,
  hideProgress,
  renderAside,
  renderBackticks,
  renderHint,
  showMessage,
  showProgress,
} from "./report.js";
import { Stage } from "./stage.js";
import { hideCauseChain, hideTableCard, showTable } from "./table_card.js";

/** What the player and the editor show for a result. */
export interface ResultDisplay {
  /** With null, the player keeps what it has. */
  run: Run | null;
  /** The program that has had this result. */
  program: ProgramSnapshot;
  /** The line that the verdict is about. */
  verdictMark: CodeMark | null;
  /** Whether the verdict describes the run's failure, so that the player need not. */
  verdictShowsFailure: boolean;
  /** What the report says about the run, which the player does not repeat. */
  verdictText: string;
  /** The faulty line that a search has found. */
  locatedMark?: CodeMark | null;
}

/**
 * The note at the line of a failure: an exception, a deadlock, a limit, Stop, or a syntax error.
 */
export const FAILURE_NOTE = "the program stops here";

const UNSUPPORTED_BROWSER =
  "This browser cannot run programs. " +
  "Chrome and Edge can, and so can Firefox from 153 and Safari from 27.";
const NO_VERDICT: Verdict = { text: "Done.", tone: "open", hint: "", place: null };
/**
 * The progress bar appears only if a why-question takes this long, so a quick one moves nothing.
 */
const SLOW_ANSWER_MS = 1500;

export class RunController {
  /** This is undefined until the editor has loaded and shows the current lecture's program. */
  codeCard: CodeCard | undefined;
  /** Whether the editor scrolls to the code of each step. It always does to a failure or a click. */
  followsRunInEditor = true;
  /** This is null in a browser that cannot run Python. */
  readonly #python: PythonClient | null = null;
  readonly #log = new OutputLog();
  readonly #stage: Stage;
  #lecture!: Lecture;
  /** The student's run in the player, with its program. It is null while the example is shown. */
  #currentRun: { run: Run; program: ProgramSnapshot } | null = null;
  /** The mark of a verdict without a run. It shows at steps of the older run that have no marks. */
  #fallbackMarks: CodeMark[] = [];
  /** The faulty line that a search has found. It stays marked at every step of the run. */
  #locatedMark: CodeMark | null = null;
  /** Whether the player has yet to report the first step of a new run. */
  #isAwaitingFirstStep = false;
  #isBusy = false;

  constructor(private readonly course: Course) {
    this.#stage = new Stage(getElement("stage"), {
      onMove: (marks, isChosen) => this.#followPlayer(marks, isChosen),
      onAsk: (step, question) => this.#askWhy(step, question),
      onAct: (step, action) => this.#act(step, action),
    });
    if (canRunPython()) {
      this.#python = new PythonClient(showPythonState);
    } else {
      showPythonState("none", UNSUPPORTED_BROWSER);
    }
    getElement("stop").onclick = (event) => {
      // Stop takes the main button's place, so it gets the second half of a double click on that.
      const isRepeatedClick = event.detail > 1;
      if (!isRepeatedClick) this.#python?.stop();
    };
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Return the student's programs for all lectures, since one may import another. */
  takeSnapshot(): ProgramSnapshot {
    const files: ProgramFiles = {};
    for (const lecture of this.course.lectures) {
      if (!lecture.file || !this.codeCard) continue;
      const isInEditor = lecture.file === this.#lecture.file;
      const text = isInEditor
        ? this.codeCard.text
        : this.codeCard.workspace.getProgramText(lecture.file);
      if (text !== null) files[getProgramPath(lecture)] = text;
    }
    return new ProgramSnapshot(this.course, this.#lecture.number, files);
  }

  /** Switch to a lecture: clear the log, and play its example. */
  show(lecture: Lecture): void {
    this.#lecture = lecture;
    this.#log.reset(null);
    this.showExample();
  }

  /** Replace the student's run and its results with the lecture's example, if it has one. */
  showExample(): void {
    const exampleFile = this.#lecture.watch;
    this.#currentRun = null;
    setProgramOf("run", null);
    this.#clearMarks();
    hideTableCard();
    getElement("stage").style.visibility = exampleFile ? "" : "hidden";
    this.#showNeutralMessage();
    if (exampleFile) void this.#stage.showExample(exampleFile);
  }

  /** Remove the verdict when the student turns to another task. A job's progress message stays. */
  clearVerdict(): void {
    if (!this.#isBusy) this.#showNeutralMessage();
  }

  /** Bring the report into view, and return whether Python can take a job. If not, say why. */
  checkAvailability(): boolean {
    revealRun();
    if (!this.#python) {
      const advice = ["You can still read, write and save it, and watch the example."];
      showMessage("Your program cannot run here.", { tone: "open", advice });
      return false;
    }
    if (this.#isBusy) {
      showMessage("Python is still busy.", {
        tone: "open",
        advice: ["Wait for it, or press Stop."],
      });
      return false;
    }
    return true;
  }

  /**
   * Have Python answer a request for a program, and show its `title`, progress and output. Call
   * `checkAvailability` first. The result is null if the student has left the lecture by the end.
   */
  async runJob(
    request: Request,
    program: ProgramSnapshot,
    title: string,
    onUpdate?: (update: JobUpdate) => void,
  ): Promise<Outcome | null> {
    const lecture = this.#lecture;
    this.#setBusy(true);
    this.#showJobStart(request, program, title);
    const outcome = await this.#python!.run({ request, files: program.files }, (update) => {
      if (update.kind === "imports") program.usedFiles = update.names;
      this.#showJobUpdate(request, lecture, update);
      onUpdate?.(update);
    });
    this.#setBusy(false);
    getElement("stage").classList.remove("outdated");
    hideProgress();
    return lecture === this.#lecture ? outcome : null;
  }

  /** Show the progress of a lecture's job. If the student has left that lecture, name it. */
  showJobProgress(lecture: Lecture, text: string, share: number | null): void {
    const prefix = lecture === this.#lecture ? "" : `For lecture ${lecture.number}: `;
    showProgress(prefix + text, share);
  }

  /** Run a command with the student's programs, and show its outcome. */
  async runCommand(command: Command, { keepTable = false } = {}): Promise<void> {
    const name = command.kind === "options" ? command.command : command.words[0];
    if (!name || !this.checkAvailability()) return;
    const program = this.takeSnapshot();
    this.#clearMarks();
    const outcome = await this.runJob(command, program, getCommandTitle(name));
    if (!outcome) return;

    if (!keepTable) this.#replaceTable(outcome.table, program);
    const hasOnlyOutput = !outcome.verdict && !outcome.run && !outcome.table;
    if (hasOnlyOutput) openDrawer("log");
    const algorithm = getAlgorithm(command);
    this.showOutcome(outcome, program, { remark: algorithm ? `(${algorithm})` : "" });
  }

  /** Show the verdict and the run of a finished job. `showMessage` explains the options. */
  showOutcome(
    outcome: Outcome,
    program: ProgramSnapshot,
    { remark = "", nextStep = "" } = {},
  ): void {
    const { text, tone, hint, place } = outcome.verdict ?? NO_VERDICT;
    const isFailure = tone === "bad";
    const note = isFailure ? FAILURE_NOTE : "this is the line in question";
    const verdictMark = place ? { place, note, isFailure } : null;
    const playerNote = this.showResult({
      run: outcome.run,
      program,
      verdictMark,
      verdictShowsFailure: isFailure,
      verdictText: text,
    });
    const advice = isFailure ? renderHint(hint) : renderBackticks(toSentence(hint));
    showMessage(text, {
      tone: outcome.verdict?.tone,
      advice: [advice, playerNote],
      remark,
      program,
      nextStep,
    });
  }

  /**
   * Show a result in the player and the editor. If it has no run, so that the player still shows
   * something older, return a note for the report that says so.
   */
  showResult(display: ResultDisplay): Advice {
    const { run, program, verdictMark } = display;
    const marks = verdictMark ? [verdictMark] : [];
    this.#locatedMark = display.locatedMark ?? null;
    this.#isAwaitingFirstStep = run !== null;
    this.#fallbackMarks = run ? [] : marks;
    if (run) {
      this.#currentRun = { run, program };
      setProgramOf("run", program);
      const stageElement = getElement("stage");
      stageElement.style.visibility = "";
      stageElement.classList.remove("outdated");
      this.#stage.showRun(run, verdictMark, display.verdictText, display.verdictShowsFailure);
    } else {
      this.#stage.detachVerdict();
    }
    this.#showMarks(marks, program, { scrollToLocated: true });
    return run ? "" : this.#describeOlderRun();
  }

  #describeOlderRun(): Advice {
    if (this.#currentRun) return renderAside("The picture shows an earlier run.");
    if (this.#lecture.watch) return renderAside("The picture still shows the example.");
    return "";
  }

  /** Replace the verdict with a message that only says what the player shows. */
  #showNeutralMessage(): void {
    this.#stage.detachVerdict();
    hideCauseChain();
    if (this.#currentRun) {
      showMessage("Your last run.");
    } else if (this.#lecture.watch) {
      showMessage("An example.", { remark: "Your own runs will take its place." });
    } else {
      showMessage("Your runs will be shown here.");
    }
  }

  #setBusy(isBusy: boolean): void {
    this.#isBusy = isBusy;
    this.#stage.setBusy(isBusy);
  }

  /** Show that a job has begun. A run that it will replace fades, and the log starts afresh. */
  #showJobStart(request: Request, program: ProgramSnapshot, title: string): void {
    const isAboutCurrentRun = request.kind === "act" || request.kind === "locate";
    const willReplaceRun = this.#currentRun !== null && !isAboutCurrentRun;
    getElement("stage").classList.toggle("outdated", willReplaceRun);
    showMessage(`${title} …`);
    const isPythonLoading = document.body.dataset.python === "loading";
    showProgress(isPythonLoading ? "Starting as soon as Python has loaded" : "");
    if (request.kind === "command") {
      this.#log.reset(program, request.words);
    } else if (request.kind !== "act" || program !== this.#log.program) {
      this.#log.reset(program);
    }
  }

  /**
   * Show an update from a job that was started in `lecture`. If the student has since opened
   * another lecture, only the progress is shown.
   */
  #showJobUpdate(request: Request, lecture: Lecture, update: JobUpdate): void {
    const isCurrentLecture = lecture === this.#lecture;
    switch (update.kind) {
      case "output":
        if (isCurrentLecture) this.#log.append(update.lines);
        break;
      case "command":
        if (isCurrentLecture) this.#log.showCommand(update.words);
        break;
      case "progress":
        // During grading, the progress bar counts cases instead.
        if (request.kind !== "check") this.showJobProgress(lecture, update.text, update.share);
        break;
    }
  }

  /** Show a command's table, or hide the previous one. A click on a row runs that row's command. */
  #replaceTable(table: Outcome["table"], program: ProgramSnapshot): void {
    if (table) {
      showTable(table, program, (command) => this.runCommand(command, { keepTable: true }));
    } else {
      hideTableCard();
    }
  }

  /**
   * Mark the lines of the player's current step. `isChosen` says that the student clicked on one.
   */
  #followPlayer(stepMarks: CodeMark[], isChosen: boolean): void {
    if (isChosen) this.codeCard?.reveal();
    if (this.#currentRun) {
      let marks = stepMarks.length > 0 ? stepMarks : this.#fallbackMarks;
      if (!this.followsRunInEditor && !isChosen) {
        marks = marks.map((mark) => ({ ...mark, isPassive: !mark.isFailure }));
      }
      const scrollToLocated = this.#isAwaitingFirstStep;
      this.#showMarks(marks, this.#currentRun.program, { scrollToLocated });
    }
    this.#isAwaitingFirstStep = false;
  }

  /**
   * Repeat the current run with the student's action at a step, and show how it continues. It stays
   * a run of its own program, because an edited one may never get to that step or that message.
   */
  async #act(step: number, action: Action): Promise<void> {
    if (!this.#currentRun || !this.checkAvailability()) return;
    const { run, program } = this.#currentRun;
    const request: Request = { kind: "act", handle: run.handle, step, action };
    const outcome = await this.runJob(request, program, "Continuing from there");
    if (!outcome) return;
    if (outcome.isRefusal && outcome.verdict) {
      this.#stage.detachVerdict();
      showMessage(outcome.verdict.text, { tone: "open", program });
    } else {
      this.showOutcome(outcome, program);
    }
  }

  /**
   * Have Python answer a why-question about the current run. Verdict, log and run stay as they are.
   */
  async #askWhy(step: number, question: string): Promise<Answer> {
    if (!this.#currentRun || !this.#python || this.#isBusy) {
      return createMissingAnswer("Python is still busy");
    }
    const { run, program } = this.#currentRun;
    const request: Request = { kind: "ask", handle: run.handle, step, question };
    this.#setBusy(true);
    const timer = setTimeout(
      () => showProgress("Repeating the run to find out why"),
      SLOW_ANSWER_MS,
    );
    const { answer, verdict } = await this.#python.run({ request, files: program.files });
    clearTimeout(timer);
    hideProgress();
    this.#setBusy(false);
    return answer ?? createMissingAnswer(verdict?.text ?? "");
  }

  #clearMarks(): void {
    this.#locatedMark = null;
    this.codeCard?.showMarks([], "");
  }

  /** Mark some lines of a program, together with the line that a search has located. */
  #showMarks(
    marks: CodeMark[],
    program: ProgramSnapshot,
    options: { scrollToLocated: boolean },
  ): void {
    const locatedMark = this.#locatedMark;
    const allMarks = locatedMark ? addLocatedMark(marks, locatedMark, options) : marks;
    const labelledMarks = program.isCurrent ? allMarks : allMarks.map(markAsEarlier);
    this.codeCard?.showMarks(labelledMarks, program.text);
  }
}

/** Show Python's state, which the style sheet and the offline code read from the body too. */
function showPythonState(state: string, description: string): void {
  document.body.dataset.python = state;
  getElement("python").textContent = description;
}

function markAsEarlier(mark: CodeMark): CodeMark {
  return { ...mark, note: mark.note && `in an earlier program: ${mark.note}` };
}

/** Return what the report says while a command is running. */
function getCommandTitle(commandName: string): string {
  if (commandName === "explore") return "Exploring";
  if (commandName === "stress") return "Stress testing";
  return "Running";
}

/** Return the algorithm that a command names, if it names one. */
function getAlgorithm(command: Command): string | undefined {
  if (command.kind === "options") return command.options.algorithm as string | undefined;
  const index = command.words.indexOf("--algorithm");
  return index < 0 ? undefined : command.words[index + 1];
}

/** Create an answer that only says why the question could not be answered. */
function createMissingAnswer(reason: string): Answer {
  return { question: "Why?", why: createEmptyAnswer(`There is no answer. ${toSentence(reason)}`) };
}

/**
 * Add the line that a search has located to the marks of a step, in place of any mark on the same
 * line. The editor scrolls to the first mark that is not passive, so the position matters.
 */
function addLocatedMark(
  marks: CodeMark[],
  locatedMark: CodeMark,
  { scrollToLocated }: { scrollToLocated: boolean },
): CodeMark[] {
  const isOnLocatedLine = ({ place }: CodeMark) =>
    place.line === locatedMark.place.line &&
    getFileName(place.file) === getFileName(locatedMark.place.file);
  if (scrollToLocated) {
    const otherMarks = marks.filter((mark) => !isOnLocatedLine(mark));
    return [locatedMark, ...otherMarks];
  }
  if (marks.some(isOnLocatedLine)) {
    return marks.map((mark) => (isOnLocatedLine(mark) ? locatedMark : mark));
  }
  return [...marks, { ...locatedMark, isPassive: true }];
}
