/** The options of a run: algorithm, devices, network, trouble and seed, and a lecture's own fields and buttons. */

import type { Field, Lecture, Task } from "../course/course.js";
import { words } from "../course/text.js";
import { get, make } from "../elements.js";
import type { WithOptions } from "../python/messages.js";

/** What each kind of trouble means for a command. The keys stand in links that students have kept. */
const TROUBLES: Record<string, Record<WithOptions["command"], WithOptions["options"]>> = {
  "--loss 0.1": { run: { loss: 0.1 }, explore: { most_losses: 1 }, stress: { faults: ["loss"] } },
  "--duplicate 0.2": { run: { duplicate: 0.2 }, explore: { most_duplicates: 1 }, stress: { faults: ["duplicate"] } },
  "--crash 0@3": { run: { crashes: ["0@3"] }, explore: { most_crashes: 1, victims: [0] }, stress: { faults: ["crash"] } },
};

type Choice = HTMLInputElement | HTMLSelectElement;
const choice = (id: string) => get<Choice>(id);
/** What can be chosen for a run, each with its name in a link. */
const choices = () => Array.from(get("options").querySelectorAll<Choice>("input, select"), (own) => [own.id || own.name, own] as const);

/** Return the classes of a program that are worth offering: the lecture's algorithms, their heirs, and what makes devices. */
function algorithmsIn(program: string, { algorithms, parts }: Lecture): string[] {
  const devices = new Set(["Device", "WorkerDevice", "System"]);
  const found = new Set<string>();
  for (const part of program.split(/^(?=class\s)/m)) {
    const [, name, bases = ""] = /^class\s+(\w+)\s*(?:\(([^)]*)\))?/.exec(part) ?? [];
    const isHeir = bases.split(",").some((base) => devices.has(base.trim().split(".").pop()!));
    if (!name || !(isHeir || algorithms.includes(name) || /^\s+def __new__\(/m.test(part))) continue;
    devices.add(name);
    if (!parts.includes(name)) found.add(name);
  }
  return [...found];
}

function control({ label, range: [least, most], value, names }: Field): HTMLElement {
  const name = label.toLowerCase();
  const options = names?.map((text, index) => new Option(`${least + index} ${text}`, String(least + index), false, least + index === value));
  return make("label", {}, `${label} `, options?.length ? make("select", { name }, ...options) :
    make("input", { type: "number", name, min: String(least), max: String(most), value: String(value), required: true }));
}

export class Options {
  #lecture!: Lecture;
  #task: Task | undefined;
  #program = "";
  /** The network that the chosen algorithm is made for. */
  #usual = "";

  constructor(private readonly run: (words: string[]) => void) {
    get("options").oninput = () => {
      this.#suitNetwork();
      this.#summarize();
    };
  }

  show(lecture: Lecture): void {
    this.#lecture = lecture;
    [this.#task, this.#usual] = [undefined, ""];
    const { field: fields, button: buttons } = lecture.controls;
    get<HTMLFormElement>("options").reset();
    choice("algorithm").replaceChildren();
    get("fields").replaceChildren(...fields.map(control));
    get("commands").replaceChildren(...buttons.map(({ label, command, purpose }) =>
      make("button", { onclick: () => this.run(words(command)) }, label, " ", make("small", {}, purpose))));
    get("number").hidden = fields.some(({ devices }) => devices);
    get("watch").hidden = !lecture.watch;
    this.offer(lecture.source);
  }

  /** Offer the algorithms of a program, and that of the task. A new one is chosen unless the task's own is written. */
  offer(program: string): void {
    const list = get<HTMLSelectElement>("algorithm");
    const [task, written] = [this.#task, algorithmsIn(this.#program = program, this.#lecture)];
    const [before, found] = [Array.from(list.options, ({ value }) => value), [...new Set([...written, task?.algorithm ?? ""])].filter(Boolean)];
    if (found.join() === before.join()) return;
    const added = written.findLast((name) => task && !before.includes(name) && !(task.cases.length && written.includes(task.algorithm)));
    const chosen = [added, list.value, task?.algorithm, this.#lecture.algorithm].find((name) => name && found.includes(name));
    list.replaceChildren(...found.map((name) => new Option(name, name, false, name === chosen)));
    this.#suitNetwork();
    this.#summarize();
  }

  chooseFor(task: Task): void {
    this.#task = task;
    this.offer(this.#program);
    this.take(new URLSearchParams({ algorithm: task.algorithm }));
  }

  /** What is chosen, as a link has it. */
  get link(): URLSearchParams {
    return new URLSearchParams(choices().filter(([, { value }]) => value).map(([name, { value }]) => [name, value]));
  }

  /** Choose what a link says, as far as it is offered. */
  take(link: URLSearchParams): void {
    for (const [name, own] of choices()) {
      const value = link.get(name);
      if (value !== null && (own instanceof HTMLInputElement || Array.from(own.options).some((option) => option.value === value))) own.value = value;
      if (name === "algorithm") this.#suitNetwork();
    }
    this.#summarize();
  }

  /** The options that say what to run. */
  get #subject(): WithOptions["options"] {
    const { number, controls } = this.#lecture;
    const inputs = get("fields").querySelectorAll<Choice>("input, select");
    const chosen = controls.field.map((field, index) => ({ ...field, value: Number(inputs[index]!.value) }));
    const counts = chosen.filter(({ devices }) => devices);
    const devices = counts.length ? String(counts.reduce((sum, { value }) => sum + value, controls.other_devices)) : choice("devices").value;
    const algorithm = choice("algorithm").value || this.#lecture.algorithm || this.#lecture.algorithms[0];
    const settings = Object.fromEntries(chosen.flatMap(({ constant, value }) => constant ? [[constant, value]] : []));
    return { lecture: number, ...algorithm && { algorithm }, ...devices && { devices }, settings };
  }

  /** The request for one run. */
  get oneRun(): WithOptions {
    const [type, seed, trouble] = [choice("type").value, choice("seed").value, TROUBLES[choice("trouble").value]?.run];
    return { kind: "options", command: "run", options: { ...this.#subject, type, ...trouble, ...seed && { seed } } };
  }

  /** Return the request for a search, in the chosen network and with the chosen kind of trouble. */
  search(command: "explore" | "stress"): WithOptions {
    const [type, trouble] = [choice("type").value, TROUBLES[choice("trouble").value]?.[command]];
    return { kind: "options", command, options: { ...this.#subject, ...type !== this.#usual && { type }, ...trouble } };
  }

  /** Choose the network of the algorithm, if that is made for another one than the last. */
  #suitNetwork(): void {
    const usual = this.#lecture.in_rounds.includes(choice("algorithm").value) ? "sync" : "async";
    if (usual !== this.#usual) choice("type").value = this.#usual = usual;
  }

  #summarize(): void {
    const [devices, seed, trouble] = [choice("devices").value, choice("seed").value, get<HTMLSelectElement>("trouble")];
    const [first] = this.#lecture.controls.field;
    const own = first && `${first.label.toLowerCase()} ${get("fields").querySelector<Choice>("input, select")!.value}`;
    get("chosen-options").textContent = [own ?? choice("algorithm").value, devices && `${devices} devices`, choice("type").value,
      trouble.value && trouble.selectedOptions[0]!.text, seed && `seed ${seed}`].filter(Boolean).join(", ");
    get("go").title = `Run once: ${get("chosen-options").textContent}`;
  }
}
