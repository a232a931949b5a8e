/**
 * The form with the options of a run: algorithm, devices, network, faults and seed, and the fields
 * that a lecture adds.
 */

import { splitCommand } from "../course/commands.js";
import type { Lecture, NumberField, Task } from "../course/course.js";
import { createElement, getElement } from "../elements.js";
import type { OptionsCommand } from "../python/messages.js";

type FormControl = HTMLInputElement | HTMLSelectElement;
type CommandOptions = OptionsCommand["options"];

/** The options that each choice of faults adds to each command. Shared links contain the keys. */
const FAULT_OPTIONS: Record<string, Record<OptionsCommand["command"], CommandOptions>> = {
  "--loss 0.1": { run: { loss: 0.1 }, explore: { most_losses: 1 }, stress: { faults: ["loss"] } },
  "--duplicate 0.2": {
    run: { duplicate: 0.2 },
    explore: { most_duplicates: 1 },
    stress: { faults: ["duplicate"] },
  },
  "--crash 0@3": {
    run: { crashes: ["0@3"] },
    explore: { most_crashes: 1, victims: [0] },
    stress: { faults: ["crash"] },
  },
};

/** The framework's classes whose subclasses can be run. */
const RUNNABLE_BASES = ["Device", "WorkerDevice", "System"];
const BEFORE_TOP_LEVEL_CLASS = /^(?=class\s)/m;
const CLASS_HEADER = /^class\s+(\w+)\s*(?:\(([^)]*)\))?/;
/** A class with this method may create devices without being one. */
const NEW_METHOD = /^\s+def __new__\(/m;

export class OptionsForm {
  #lecture!: Lecture;
  #task: Task | undefined;
  #program = "";
  /** The type of network that the selected algorithm is designed for. */
  #defaultNetwork = "";

  /** `runCommand` runs the command of one of the menu items that a lecture adds. */
  constructor(private readonly runCommand: (words: string[]) => void) {
    getElement("options").oninput = () => {
      this.#followAlgorithmNetwork();
      this.#updateSummary();
    };
  }

  /** Reset the form for a lecture, and add that lecture's own fields and menu items. */
  show(lecture: Lecture): void {
    this.#lecture = lecture;
    this.#task = undefined;
    this.#defaultNetwork = "";
    const fields = lecture.controls.field;
    getElement<HTMLFormElement>("options").reset();
    getElement("algorithm").replaceChildren();
    getElement("fields").replaceChildren(...fields.map(createField));
    getElement("commands").replaceChildren(...this.#createMenuItems());
    getElement("number").hidden = fields.some((field) => field.devices);
    getElement("watch").hidden = !lecture.watch;
    this.updateAlgorithms(lecture.source);
  }

  /** List the algorithms that a program defines, and that of the current task. */
  updateAlgorithms(program: string): void {
    this.#program = program;
    const select = getElement<HTMLSelectElement>("algorithm");
    const oldNames = Array.from(select.options, (option) => option.value);
    const definedNames = findAlgorithms(program, this.#lecture);
    const names = [...definedNames];
    const taskAlgorithm = this.#task?.algorithm;
    if (taskAlgorithm && !names.includes(taskAlgorithm)) names.push(taskAlgorithm);
    if (names.join() === oldNames.join()) return;

    const preferences = [
      this.#chooseNewAlgorithm(definedNames, oldNames),
      select.value,
      taskAlgorithm,
      this.#lecture.algorithm,
    ];
    const selectedName = preferences.find((name) => name && names.includes(name));
    select.replaceChildren(...names.map((name) => createOption(name, name, name === selectedName)));
    this.#followAlgorithmNetwork();
    this.#updateSummary();
  }

  /** Select the algorithm of a task. */
  selectTask(task: Task): void {
    this.#task = task;
    this.updateAlgorithms(this.#program);
    this.applyParameters(new URLSearchParams({ algorithm: task.algorithm }));
  }

  /** Return the form's values as the parameters of a link. */
  toParameters(): URLSearchParams {
    const parameters = new URLSearchParams();
    for (const control of listControls("options")) {
      if (control.value) parameters.append(getParameterName(control), control.value);
    }
    return parameters;
  }

  /** Fill in the form from the parameters of a link. Values that it does not offer are ignored. */
  applyParameters(parameters: URLSearchParams): void {
    for (const control of listControls("options")) {
      const name = getParameterName(control);
      const value = parameters.get(name);
      if (value !== null && acceptsValue(control, value)) control.value = value;
      // The network comes later in the form, so a link can still override this default.
      if (name === "algorithm") this.#followAlgorithmNetwork();
    }
    this.#updateSummary();
  }

  /** Return the command for a single run with the form's values. */
  buildRunCommand(): OptionsCommand {
    const options: CommandOptions = {
      ...this.#buildCommonOptions(),
      type: getValue("type"),
      ...FAULT_OPTIONS[getValue("trouble")]?.run,
    };
    const seed = getValue("seed");
    if (seed) options.seed = seed;
    return { kind: "options", command: "run", options };
  }

  /** Return the command for a search in the selected network, with the selected kind of faults. */
  buildSearchCommand(command: "explore" | "stress"): OptionsCommand {
    const options = this.#buildCommonOptions();
    const network = getValue("type");
    if (network !== this.#defaultNetwork) options.type = network;
    const faultOptions = FAULT_OPTIONS[getValue("trouble")]?.[command];
    return { kind: "options", command, options: { ...options, ...faultOptions } };
  }

  /** Return the options that all commands have: the lecture, algorithm, devices and constants. */
  #buildCommonOptions(): CommandOptions {
    const lecture = this.#lecture;
    const options: CommandOptions = { lecture: lecture.number };
    const algorithm = getValue("algorithm") || lecture.algorithm || lecture.algorithms[0];
    if (algorithm) options.algorithm = algorithm;

    const fields = this.#readLectureFields();
    const deviceFields = fields.filter((field) => field.devices);
    if (deviceFields.length > 0) {
      const chosenDevices = deviceFields.reduce((total, field) => total + field.value, 0);
      options.devices = String(chosenDevices + lecture.controls.other_devices);
    } else if (getValue("devices")) {
      options.devices = getValue("devices");
    }
    const constantFields = fields.filter((field) => field.constant);
    options.settings = Object.fromEntries(
      constantFields.map((field) => [field.constant, field.value]),
    );
    return options;
  }

  /** Return the lecture's own fields, each with the value that it has in the form now. */
  #readLectureFields(): NumberField[] {
    const controls = listControls("fields");
    return this.#lecture.controls.field.map((field, index) => ({
      ...field,
      value: Number(controls[index]!.value),
    }));
  }

  /** Create the items that the lecture adds to the menu beside Run. */
  #createMenuItems(): HTMLElement[] {
    return this.#lecture.controls.button.map(({ label, command, purpose }) => {
      const onclick = () => this.runCommand(splitCommand(command));
      return createElement("button", { onclick }, label, " ", createElement("small", {}, purpose));
    });
  }

  /**
   * Return the class that the student has just added to the program, since that is probably the one
   * to run next. Return undefined if there is none, or if the current task has cases and the
   * program defines the task's own class.
   */
  #chooseNewAlgorithm(definedNames: string[], oldNames: string[]): string | undefined {
    const task = this.#task;
    if (!task) return undefined;
    if (task.cases.length > 0 && definedNames.includes(task.algorithm)) return undefined;
    return definedNames.findLast((name) => !oldNames.includes(name));
  }

  /**
   * Select the type of network that the selected algorithm is designed for. The student's own
   * choice of network is kept as long as the algorithms are designed for the same type.
   */
  #followAlgorithmNetwork(): void {
    const network = this.#lecture.in_rounds.includes(getValue("algorithm")) ? "sync" : "async";
    if (network === this.#defaultNetwork) return;
    this.#defaultNetwork = network;
    getElement<FormControl>("type").value = network;
  }

  /**
   * Summarize the form in the menu and in the Run button's tooltip, as in "Gossip, async, seed 7".
   */
  #updateSummary(): void {
    const parts = [];
    const subject = this.#describeSubject();
    if (subject) parts.push(subject);
    if (getValue("devices")) parts.push(`${getValue("devices")} devices`);
    parts.push(getValue("type"));
    const faults = getElement<HTMLSelectElement>("trouble");
    if (faults.value) parts.push(faults.selectedOptions[0]!.text);
    if (getValue("seed")) parts.push(`seed ${getValue("seed")}`);

    const summary = parts.join(", ");
    getElement("chosen-options").textContent = summary;
    getElement("go").title = `Run once: ${summary}`;
  }

  /**
   * Name what is run: by the lecture's first own field, such as "level 3", or else the algorithm.
   */
  #describeSubject(): string {
    const [firstField] = this.#lecture.controls.field;
    if (!firstField) return getValue("algorithm");
    const [firstControl] = listControls("fields");
    return `${firstField.label.toLowerCase()} ${firstControl!.value}`;
  }
}

function getValue(controlId: string): string {
  return getElement<FormControl>(controlId).value;
}

function listControls(containerId: string): FormControl[] {
  return Array.from(getElement(containerId).querySelectorAll<FormControl>("input, select"));
}

/** Return what a link calls a control. The standard controls have an id, and a lecture's a name. */
function getParameterName(control: FormControl): string {
  return control.id || control.name;
}

/** Return whether a control can take a value: an input takes any, and a list only its options. */
function acceptsValue(control: FormControl, value: string): boolean {
  if (control instanceof HTMLInputElement) return true;
  return Array.from(control.options).some((option) => option.value === value);
}

function createOption(text: string, value: string, isSelected: boolean): HTMLOptionElement {
  return new Option(text, value, /* defaultSelected */ false, isSelected);
}

/** Create the labelled control for a lecture's own field: a list if its numbers have names. */
function createField(field: NumberField): HTMLElement {
  const [min, max] = field.range;
  const name = field.label.toLowerCase();
  let control: FormControl;
  if (field.names.length > 0) {
    const options = field.names.map((text, index) => {
      const number = min + index;
      return createOption(`${number} ${text}`, String(number), number === field.value);
    });
    control = createElement("select", { name }, ...options);
  } else {
    control = createElement("input", {
      type: "number",
      name,
      min: String(min),
      max: String(max),
      value: String(field.value),
      required: true,
    });
  }
  return createElement("label", {}, `${field.label} `, control);
}

/**
 * Return the classes of a program that can be run: the lecture's algorithms, subclasses of runnable
 * classes, and factories of devices. The program may be half typed, so it is not parsed properly.
 */
function findAlgorithms(program: string, lecture: Lecture): string[] {
  const runnableClasses = new Set(RUNNABLE_BASES);
  const algorithms = new Set<string>();
  for (const classSource of program.split(BEFORE_TOP_LEVEL_CLASS)) {
    const [, name, baseList = ""] = CLASS_HEADER.exec(classSource) ?? [];
    if (!name) continue;
    const baseNames = baseList.split(",").map((base) => base.trim().split(".").at(-1)!);
    const hasRunnableBase = baseNames.some((base) => runnableClasses.has(base));
    if (hasRunnableBase || lecture.algorithms.includes(name) || NEW_METHOD.test(classSource)) {
      runnableClasses.add(name);
      if (!lecture.parts.includes(name)) algorithms.add(name);
    }
  }
  return Array.from(algorithms);
}
