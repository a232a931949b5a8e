/** The view of a lecture. It connects the tasks, the editor, the options and the player. */

import { COMMAND_KEY } from "../../../player/src/names.js";
import { splitCommand } from "../course/commands.js";
import { type Course, hasLecture, type Lecture } from "../course/course.js";
import { loadLecture } from "../course/loading.js";
import { renderHelpLink, renderText, type TextActions } from "../course/text.js";
import { getCurrentView, showView } from "../current_view.js";
import { createElement, getElement } from "../elements.js";
import { LAST_LECTURE_KEY } from "../front/front_page.js";
import { reportFatalError } from "../load_errors.js";
import { connectMenu } from "../menu.js";
import { getProgramPath } from "../paths.js";
import { courseStorage, tabStorage } from "../work/storage.js";
import { CodeCard } from "./code_card.js";
import { updateEarlierNotes } from "./earlier_results.js";
import { OptionsForm } from "./options.js";
import {
  closeDrawers,
  hideCoveringLectureText,
  openDrawer,
  returnToReadingPlace,
  revealRun,
  revealTask,
  setLectureTextVisible,
  setReadingPlace,
  toggleDrawer,
  toggleLectureText,
} from "./panes.js";
import { watchProgress } from "./progress.js";
import { updateMessageAge } from "./report.js";
import { RunController } from "./run_controller.js";
import { isWideScreen } from "./screen_size.js";
import { toggleTaskText } from "./task_card.js";
import { TaskController } from "./task_controller.js";
import { connectTaskFitting } from "./task_fitting.js";

/** The key under which a tab keeps the options of a run across a reload. */
const OPTIONS_KEY = "options";

export class LecturePage {
  /** What the buttons and links in the course's texts do. */
  readonly textActions: TextActions;
  readonly #runs: RunController;
  readonly #options: OptionsForm;
  readonly #loadingCodeCard: Promise<CodeCard>;
  /** The controller of each lecture that has been opened, which keeps that lecture's results. */
  readonly #tasksByLecture = new Map<number, TaskController>();
  #tasks: TaskController | undefined;

  /**
   * Connect the page's controls, and start to load Python and the editor. `waitForNavigation` must
   * resolve once the lecture that is being opened is complete.
   */
  constructor(
    private readonly course: Course,
    private readonly waitForNavigation: () => Promise<void>,
  ) {
    this.#runs = new RunController(course);
    this.#loadingCodeCard = CodeCard.load(course.names, {
      onTextChange: () => this.#handleTextChange(),
      getLinkParameters: () => this.#getLinkParameters(),
    }).catch(reportFatalError);
    this.#options = new OptionsForm((words) => this.#runWords(words));
    this.textActions = this.#createTextActions();
    connectPanes();
    this.#connectRunButtons();
    watchProgress(course, () => this.#refreshResults());
    addEventListener("pagehide", () => {
      if (this.#tasks) tabStorage.set(OPTIONS_KEY, this.#getLinkParameters().toString());
    });
  }

  /** The lecture that was opened last. The front page may be covering it. */
  get lecture(): Lecture | undefined {
    return this.#tasks?.lecture;
  }

  /** Return to the lecture that was opened last, with its run and its options as they were left. */
  resume(): void {
    if (!this.#tasks) return;
    this.#switchView(this.#tasks.lecture);
    this.#refreshResults();
  }

  /**
   * Open a lecture with the task, program and options in a link's parameters. Its text, tasks and
   * example appear at once, and its program as soon as the editor has loaded.
   */
  async open(number: number, parameters: URLSearchParams): Promise<void> {
    const isFirstLecture = this.#tasks === undefined;
    const lecture = await loadLecture(number);
    const tasks = this.#showWithoutEditor(lecture, parameters.get("task"));

    const codeCard = await this.#loadingCodeCard;
    this.#runs.codeCard = codeCard;
    codeCard.show(lecture);
    this.#options.updateAlgorithms(codeCard.text);
    this.#options.selectTask(tasks.currentTask); // again, now that the program is known
    codeCard.goToTask(tasks.currentTask);
    document.body.dataset.lecture = String(number);

    if (isFirstLecture) this.#restoreOptionsAfterReload(number);
    await codeCard.fileCommands.openLink(parameters);
    this.#options.applyParameters(parameters);
  }

  /** Show the parts of a lecture that need no editor, and return the controller of its tasks. */
  #showWithoutEditor(lecture: Lecture, taskLabel: string | null): TaskController {
    const tasks = this.#getOrCreateTasks(lecture);
    this.#tasks?.hide();
    this.#tasks = tasks;
    this.#runs.codeCard = undefined; // the editor still has the previous lecture's program
    this.#switchView(lecture);
    this.#options.show(lecture);
    tasks.show(taskLabel);
    this.#runs.show(lecture);
    this.#showLectureText(lecture);
    return tasks;
  }

  #getOrCreateTasks(lecture: Lecture): TaskController {
    const existingTasks = this.#tasksByLecture.get(lecture.number);
    if (existingTasks) return existingTasks;

    const actions = { ...this.textActions, inTask: true };
    const tasks = new TaskController(this.course, lecture, this.#runs, actions, (task) => {
      this.#options.selectTask(task);
      this.#runs.codeCard?.goToTask(task);
      setReadingPlace(null);
      revealTask();
    });
    this.#tasksByLecture.set(lecture.number, tasks);
    return tasks;
  }

  /**
   * Switch to the lecture view under a lecture's title, and remember it as the last one visited.
   */
  #switchView({ number, title }: Lecture): void {
    const comesFromFrontPage = getCurrentView() === "front";
    showView("lecture");
    document.title = `${title} – ${this.course.title}`;
    const heading = getElement("title");
    heading.replaceChildren(createElement("span", {}, String(number)), ` ${title}`);
    courseStorage.set(LAST_LECTURE_KEY, String(number));
    if (comesFromFrontPage) {
      scrollTo(0, 0);
      heading.focus(); // the link that had the focus is hidden now
    }
  }

  #showLectureText(lecture: Lecture): void {
    const article = getElement("text");
    article.replaceChildren(renderText(lecture.text, this.textActions));
    if (lecture.hidden) article.append(createElement("p", {}, lecture.hidden));
    article.append(renderHelpLink(this.textActions));
    article.scrollTop = 0;
  }

  /** Apply the options that this tab had before a reload, if they were for the same lecture. */
  #restoreOptionsAfterReload(lectureNumber: number): void {
    const parameters = new URLSearchParams(tabStorage.get(OPTIONS_KEY) ?? "");
    if (parameters.get("lecture") === String(lectureNumber)) {
      this.#options.applyParameters(parameters);
    }
  }

  /** Return the current lecture, task and options, as the parameters of a link. */
  #getLinkParameters(): URLSearchParams {
    return new URLSearchParams([
      ["lecture", String(this.lecture?.number)],
      ["task", this.#tasks?.currentTask.label ?? ""],
      ...this.#options.toParameters(),
    ]);
  }

  /** Update what depends on the editor's text: the list of algorithms, and the age of results. */
  #handleTextChange(): void {
    const { codeCard } = this.#runs;
    if (!codeCard) return;
    this.#options.updateAlgorithms(codeCard.text);
    this.#refreshResults();
  }

  /** Show the stored results, and say of all results whether they are the present program's. */
  #refreshResults(): void {
    this.#tasks?.refresh();
    updateMessageAge();
    updateEarlierNotes();
  }

  #createTextActions(): TextActions {
    return {
      run: (words) => this.#runWords(words),
      check: () => this.#whenProgramLoaded(() => this.#tasks?.gradeAllTasks()),
      watch: () => this.#watchExample(),
      hasFile: (path) => {
        const { lecture } = this;
        return lecture !== undefined && (path === getProgramPath(lecture) || path in lecture.given);
      },
      showFile: (path) => this.#runs.codeCard?.showFile(path),
      hasLecture: (number) => hasLecture(this.course, number),
      inTask: false,
    };
  }

  /** Connect the buttons, forms and keys that start a job for Python, and the Watch button. */
  #connectRunButtons(): void {
    const runs = this.#runs;
    const options = this.#options;
    const runOnce = this.#createHandler(() => runs.runCommand(options.buildRunCommand()));
    const runLive = this.#createHandler(() =>
      runs.runCommand({ ...options.buildRunCommand(), live: true }),
    );
    const explore = this.#createHandler(() =>
      runs.runCommand(options.buildSearchCommand("explore")),
    );
    const stress = this.#createHandler(() => runs.runCommand(options.buildSearchCommand("stress")));
    const gradeOrRun = this.#createHandler(() => this.#gradeOrRun());

    getElement("main").onclick = gradeOrRun;
    getElement("main").title = `${COMMAND_KEY}+Enter`;
    getElement("go").onclick = runOnce;
    getElement("options").onsubmit = runOnce;
    getElement("go-live").onclick = runLive;
    getElement("explore").onclick = explore;
    getElement("stress").onclick = stress;
    getElement("points").onclick = this.#createHandler(() => this.#tasks?.gradeAllTasks());
    getElement("typed").onsubmit = this.#createHandler(() => this.#runTypedCommand());
    getElement("watch").onclick = () => this.#watchExample();
    addEventListener("keydown", (event) => {
      const isControlEnter = event.key === "Enter" && (event.ctrlKey || event.metaKey);
      if (isControlEnter && getCurrentView() === "lecture") gradeOrRun(event);
    });
  }

  /**
   * Return an event handler that does an action, instead of the default, once there is a program.
   */
  #createHandler(action: () => void): (event: Event) => void {
    return (event) => {
      event.preventDefault();
      this.#whenProgramLoaded(action);
    };
  }

  /** Do an action at once, or as soon as the editor has the student's program. */
  #whenProgramLoaded(action: () => void): void {
    if (this.#runs.codeCard) {
      action();
    } else {
      void this.waitForNavigation().then(action);
    }
  }

  /** Do what the main button does: grade the current task, or run it if it has no cases. */
  #gradeOrRun(): void {
    const tasks = this.#tasks;
    if (tasks && tasks.currentTask.cases.length > 0) {
      void tasks.gradeCurrentTask();
    } else {
      void this.#runs.runCommand(this.#options.buildRunCommand());
    }
  }

  /** Run a command, given as the words that follow `exercise_runner.py`. */
  #runWords(words: string[]): void {
    this.#whenProgramLoaded(() => this.#runs.runCommand({ kind: "command", words }));
  }

  #runTypedCommand(): void {
    const command = getElement<HTMLInputElement>("command").value || "--help";
    void this.#runs.runCommand({ kind: "command", words: splitCommand(command) });
  }

  #watchExample(): void {
    revealRun();
    this.#runs.showExample();
  }
}

function rememberCommandButton({ target }: Event): void {
  const button = (target as Element).closest<HTMLElement>(".command button");
  if (button) setReadingPlace(button);
}

/** Connect the buttons that open and close menus and panes. A wide screen starts with the text. */
function connectPanes(): void {
  connectMenu(getElement("run-menu"), getElement("run-list"));
  connectTaskFitting(hideCoveringLectureText);
  getElement("read").onclick = toggleLectureText;
  getElement("back-to-text").onclick = returnToReadingPlace;
  for (const text of [getElement("text"), getElement("task-text")]) {
    text.addEventListener("click", rememberCommandButton, { capture: true });
  }
  getElement("fold").onclick = toggleTaskText;
  getElement("show-log").onclick = () => toggleDrawer("log");
  getElement("show-options").onclick = () => {
    openDrawer("options");
    getElement("algorithm").focus();
  };
  getElement("close-options").onclick = () => {
    closeDrawers();
    getElement("run-menu").focus();
  };
  setLectureTextVisible(isWideScreen());
}
