/** The page: a lecture's text, the program, and what it does. */

import { marked } from "marked";
import { Editor, type Names } from "./editor.js";
import type { Example, Tone } from "./messages.js";
import { Output } from "./output.js";
import { Python, isSupported } from "./python.js";
import { download, keep, kept, packed, unpacked } from "./work.js";

/** A number that students choose: the value of a constant, a number of devices, or both. */
interface Field { label: string; range: [number, number]; value: number; constant: string; devices: boolean }
interface Controls { field: Field[]; button: { label: string; command: string; purpose: string }[]; other_devices: number }
/** One lecture; `algorithm` is the one to begin with, where that is not the first of the file.
 * `algorithms` are the classes of its template that can be run, and `parts` those that cannot. */
interface Lecture {
  number: number; title: string; text: string; file: string; source: string; algorithm: string; graded: boolean; controls: Controls;
  algorithms: string[]; parts: string[];
}
interface Course { version: string; title: string; lectures: Lecture[]; names: Names; example: Example | null }

const get = <T extends HTMLElement>(id: string) => document.getElementById(id) as T;
const field = (id: string) => get<HTMLInputElement | HTMLSelectElement>(id);
const PAGE = "/run.html";
const RECORDING = "/run.jsonl";
/** What can be chosen for a run, each with its name in a link. */
const choices = () => Array.from(get("options").querySelectorAll<HTMLInputElement | HTMLSelectElement>("input, select"),
  (choice) => [choice.id || choice.name, choice] as const);

const course: Course = await (await fetch("course.json")).json();
const byNumber = new Map(course.lectures.map((lecture) => [lecture.number, lecture]));
let lecture = course.lectures[0]!;

// -- the program

const editor = new Editor(get("editor"), course.names, (text) => {
  showKept(keep(lecture.file, text, lecture.source), text);
  listAlgorithms(text);
}, () => run());

const showKept = (worked: boolean, text: string) => {
  get("kept").textContent = !worked ? "This browser keeps nothing: save it as a file" : text === lecture.source ? "" : "kept in this browser";
};

/** List the algorithms of the template, the classes that extend one or Device, and those that make devices. */
const listAlgorithms = (text: string) => {
  const devices = new Set(["Device", "WorkerDevice", "System"]);
  const found: string[] = [];
  for (const part of text.split(/^(?=class\s)/m)) {
    const [, name, bases = ""] = /^class\s+(\w+)\s*(?:\(([^)]*)\))?/.exec(part) ?? [];
    const extended = bases.split(",").some((base) => devices.has(base.trim().split(".").pop()!));
    if (!name || !(extended || lecture.algorithms.includes(name) || /^\s+def __new__\(/m.test(part))) continue;
    devices.add(name);
    if (!found.includes(name) && !lecture.parts.includes(name)) found.push(name);
  }
  const select = field("algorithm") as HTMLSelectElement;
  if (found.join() === Array.from(select.options, (option) => option.value).join()) return;
  const chosen = [select.value, lecture.algorithm].find((name) => found.includes(name));
  select.replaceChildren(...found.map((name) => new Option(name)));
  if (chosen) select.value = chosen;
};

get("save").onclick = () => download(lecture.file, editor.text);
get("open").onclick = () => get("chosen").click();
get<HTMLInputElement>("chosen").onchange = async ({ target }) => {
  const file = (target as HTMLInputElement).files?.[0];
  if (file) editor.open(await file.text());
  changed();
};
get("reset").onclick = () => {
  if (editor.text === lecture.source || !confirm(`Throw away your changes of ${lecture.file}?`)) return;
  editor.open(lecture.source);
  changed();
};
const changed = () => {
  showKept(keep(lecture.file, editor.text, lecture.source), editor.text);
  listAlgorithms(editor.text);
};
get("share").onclick = async () => {
  const link = new URLSearchParams({ lecture: String(lecture.number) });
  for (const [name, { value }] of choices()) if (value) link.set(name, value);
  if (editor.text !== lecture.source) link.set("program", await packed(editor.text));
  const address = `${location.href.split("#")[0]}#${link}`;
  const copied = await navigator.clipboard?.writeText(address).then(() => true, () => false);
  if (copied) get("kept").textContent = "link copied";
  else prompt("A link with this program and this run:", address);
};

// -- lectures and their text

const showTab = (name: string) => {
  document.body.dataset.tab = name;
  for (const tab of document.querySelectorAll<HTMLElement>("[role=tab]")) tab.setAttribute("aria-selected", String(tab.dataset.tab === name));
};
for (const tab of document.querySelectorAll<HTMLElement>("[role=tab]")) tab.onclick = () => showTab(tab.dataset.tab!);

/** The lecture whose run is on the page: at first that of the example. */
let played = course.example?.lecture;
/** Take the run of another lecture off the page. */
const clear = () => {
  shown = null;
  get("player").hidden = true;
  get("output").textContent = "";
  get("verdict").textContent = "Run shows what your program does";
  delete get("verdict").dataset.tone;
};

/** A text as elements. Its pictures lie below `pictures`, with their paths in the course. */
const rendered = async (markdown: string) => {
  const template = document.createElement("template");
  template.innerHTML = await marked(markdown);
  for (const picture of template.content.querySelectorAll("img")) {
    const source = picture.getAttribute("src") ?? "";
    if (!/^([a-z][\w+.-]*:|\/)/i.test(source)) picture.setAttribute("src", `pictures/docs/lectures/${source}`);
  }
  return template.content;
};

/** The lecture whose own fields and buttons are on the page. */
let controlled: Lecture | null = null;
const showControls = () => {
  if (controlled === lecture) return;
  controlled = lecture;
  const { field: fields, button: buttons } = lecture.controls;
  get("fields").replaceChildren(...fields.map(({ label, range: [min, max], value }) => {
    const element = document.createElement("label");
    element.append(`${label} `, Object.assign(document.createElement("input"),
      { type: "number", name: label.toLowerCase(), min, max, value, required: true }));
    return element;
  }));
  get("commands").replaceChildren(...buttons.map(({ label, command, purpose }) => Object.assign(document.createElement("button"),
    { type: "button", textContent: label, title: purpose, onclick: () => run(words(command)) })));
  get("number").hidden = fields.some(({ devices }) => devices);
};

const show = async (number: number) => {
  lecture = byNumber.get(number) ?? lecture;
  field("lecture").value = String(lecture.number);
  document.title = `${lecture.title} – ${course.title}`;
  const text = get("text");
  text.replaceChildren(await rendered(lecture.text));
  text.scrollTop = 0;
  for (const link of text.querySelectorAll("a")) {
    const target = link.getAttribute("href") ?? "";
    const other = /^(\d+)\.md/.exec(target);
    if (other && byNumber.has(Number(other[1]))) link.href = `#lecture=${Number(other[1])}`;
    else if (/^https?:/.test(target)) link.target = "_blank";
    else if (!target.startsWith("#")) link.replaceWith(...link.childNodes); // a page that the site does not have
  }
  for (const wide of text.querySelectorAll<HTMLElement>("pre, table")) wide.tabIndex = 0; // to scroll with keys
  for (const block of text.querySelectorAll("pre")) addButtons(block);
  showControls();
  get("grade").hidden = !lecture.graded;
  if (lecture.number !== played) clear();
  played = lecture.number;
  get("file").textContent = lecture.file || "This lecture has no program";
  editor.open(kept(lecture.file) ?? lecture.source);
  changed();
};

/** Each command in the text gets a button that does it. */
const addButtons = (block: HTMLPreElement) => {
  const found = (block.textContent ?? "").matchAll(/^\$?\s*(?:python3? )?exercise[_-]runner(?:\.py)? +(.+)$/gm);
  const commands = Array.from(found, ([, command]) => command!)
    .filter((command) => !/stepping|process|tests\/|^(site|handout|new|setup)/.test(command));
  if (!commands.length) return;
  const frame = document.createElement("div");
  const buttons = document.createElement("div");
  frame.className = "command";
  buttons.append(...commands.map((command, index) => {
    const button = document.createElement("button");
    button.textContent = commands.length > 1 ? `Run ${index + 1}` : "Run this";
    button.title = command;
    button.onclick = () => run(words(command));
    return button;
  }));
  block.replaceWith(frame);
  frame.append(block, buttons);
};
const words = (command: string) =>
  Array.from(command.replace(/\s+#.*$/, "").matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g), (found) => found[1] ?? found[2] ?? found[3]!);

// -- runs

let problem = "";
const python = isSupported() ? new Python((reason) => {
  problem = reason;
  get("python").textContent = reason ? `Python cannot be loaded: ${reason}` : "Python is ready";
  showButtons();
}) : null;
if (!python) get("python").textContent = "This browser cannot run Python programs here (try a current Chrome or Edge); recorded runs do play.";

const showButtons = () => {
  const busy = python?.isBusy ?? false;
  for (const id of ["go", "explore", "grade"]) get<HTMLButtonElement>(id).disabled = busy || !python || problem !== "";
  get("stop").hidden = !busy;
};

const options = (): string[] => {
  const value = (id: string) => field(id).value;
  const given = ["--lecture", String(lecture.number), "--algorithm", value("algorithm")];
  const inputs = get("fields").querySelectorAll("input");
  const chosen = lecture.controls.field.map((own, index) => ({ ...own, value: Number(inputs[index]!.value) }));
  const counts = chosen.filter(({ devices }) => devices);
  const devices = counts.length ? String(counts.reduce((sum, own) => sum + own.value, lecture.controls.other_devices)) : value("devices");
  if (devices) given.push("--devices", devices);
  for (const own of chosen) if (own.constant) given.push("--set", `${own.constant}=${own.value}`);
  return given;
};

/** A message that was destroyed by hand, by its number, after so many steps of the run. */
interface Loss { steps: number; message: number }
/** The run on the screen: its command, and what was destroyed in it. */
let shown: { given: string[]; losses: Loss[] } | null = null;

/** The same run in single steps, in which messages are destroyed; then its page. */
const withLosses = (given: string[], losses: Loss[]) => {
  const type = given.indexOf("--type");
  const stepping = given.with(type + 1, "stepping");
  const input = given[type + 1] === "async" ? ["swap"] : [];
  for (const { steps, message } of losses) input.push(`goto ${steps}`, `drop ${message}`);
  return { commands: [[...stepping, "--no-gui", "--record", RECORDING], ["export", RECORDING, "--to", PAGE]], input: [...input, "exit"] };
};

const run = (given?: string[], losses: Loss[] = []) => {
  if (!python || python.isBusy || problem) return;
  const seed = field("seed").value;
  given ??= [...options(), "--type", field("type").value, ...field("trouble").value.split(" ").filter(Boolean),
    ...(seed ? ["--seed", seed] : [])];
  if (!given.length || given.includes("")) return;
  const shows = /^--(?!help|list)|^(run|explore)$/.test(given[0]!) && !given.includes("--html");
  const files = Object.fromEntries(course.lectures.filter(({ file }) => file)
    .map(({ file, source }) => [`exercises/${file}`, file === lecture.file ? editor.text : kept(file) ?? source]));
  const output = new Output();
  const print = () => { get("output").textContent = output.text; };
  const tell = (sentence: string, tone: Tone | null) => {
    get("verdict").textContent = sentence;
    if (tone === null) delete get("verdict").dataset.tone;
    else get("verdict").dataset.tone = tone;
  };
  const progress = () => tell(output.progress, null);
  const clock = window.setInterval(progress, 1000);
  const end = () => { window.clearInterval(clock); print(); showButtons(); };
  const wasOpen = get<HTMLDetailsElement>("terminal").open;

  field("command").value = given.map((word) => (/[^\w./:=@,-]/.test(word) ? `'${word}'` : word)).join(" ");
  get("terminal").classList.toggle("alone", !shows);
  get<HTMLDetailsElement>("terminal").open = true;
  get("player").hidden = !shows;
  get("player").classList.add("old");
  progress();
  print();
  editor.mark([]);
  if (matchMedia("(max-width: 800px)").matches) showTab("run");
  const command = given;
  const work = losses.length ? withLosses(given, losses) : { commands: [shows ? [...given, "--html", PAGE] : given], input: [] };
  python.run({ ...work, files }, {
    output(lines) { output.add(lines); print(); },
    done(status, milliseconds, page, verdict) {
      output.end(PAGE);
      const [sentence, tone] = output.verdict(status, milliseconds, verdict);
      tell(sentence, tone);
      const { seed } = output;
      shown = page && seed && command.includes("--type") && command[0] !== "explore"
        ? { given: command.includes("--seed") ? command : [...command, "--seed", seed], losses } : null;
      if (!page) get("player").hidden = true;
      else {
        play(page, losses.at(-1)?.steps);
        get<HTMLDetailsElement>("terminal").open = wasOpen || tone === "bad";
      }
      get("hint").hidden = !shown;
      editor.mark(output.errors(lecture.file));
      end();
    },
    ended(reason) { get("player").hidden = true; tell(reason, "bad"); end(); },
  });
  showButtons();
};

/** Show the page of a run, from a step on if one is given. The frame before stays until it is there: so
 * both share a process of the browser, which takes longer to start than the run. */
const play = (page: string, step?: number) => {
  const old = get<HTMLIFrameElement>("player");
  const frame = old.cloneNode() as HTMLIFrameElement;
  old.id = "";
  frame.className = "new";
  frame.srcdoc = page;
  frame.onload = () => {
    frame.className = "";
    frame.contentWindow?.postMessage({ step }, "*");
    for (const other of get("run").querySelectorAll("iframe")) if (other !== frame && !other.id) other.remove();
  };
  old.after(frame);
};

get<HTMLFormElement>("options").onsubmit = (event) => { event.preventDefault(); run(); };
get<HTMLFormElement>("typed").onsubmit = (event) => { event.preventDefault(); run(words(field("command").value)); };
get("explore").onclick = () => run(["explore", ...options()]);
get("grade").onclick = () => run(["grade", "--lecture", String(lecture.number)]);
addEventListener("message", ({ data, source }) => {
  if (!shown || source !== get<HTMLIFrameElement>("player").contentWindow || typeof data?.destroy !== "number") return;
  run(shown.given, [...shown.losses, { steps: data.steps, message: data.destroy }]);
});
get("stop").onclick = () => python?.stop();
addEventListener("keydown", (event) => {
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey) && !event.defaultPrevented) { event.preventDefault(); run(); }
});

// -- the address

const SETTINGS = "settings";
const follow = async () => {
  const link = new URLSearchParams(location.hash.slice(1));
  const before = new URLSearchParams(sessionStorage.getItem(SETTINGS) ?? "");
  if (!link.has("lecture") || (link.size === 1 && link.get("lecture") === before.get("lecture")))
    for (const [name, value] of before) link.set(name, value);
  sessionStorage.removeItem(SETTINGS); // for the first look after a reload only
  await show(Number(link.get("lecture") ?? lecture.number));
  for (const [name, choice] of choices()) if (link.has(name)) choice.value = link.get(name)!;
  const program = await unpacked(link.get("program") ?? "").catch(() => "");
  if (program) {
    const own = kept(lecture.file);
    if (own === null || own === program || confirm(`Replace your own ${lecture.file} by the program of this link?`)) {
      editor.open(program);
      changed();
      if (link.has("algorithm")) field("algorithm").value = link.get("algorithm")!;
    }
    history.replaceState(null, "", `#lecture=${lecture.number}`); // from now on the browser keeps it
  }
  if (program || link.get("tab") === "program") showTab("program");
};
/** Keep what is chosen for a reload of this page. */
addEventListener("pagehide", () => {
  const chosen = new URLSearchParams({ lecture: String(lecture.number), tab: document.body.dataset.tab! });
  for (const [name, { value }] of choices()) if (value) chosen.set(name, value);
  sessionStorage.setItem(SETTINGS, chosen.toString());
});
field("lecture").replaceChildren(...course.lectures.map(({ number, title }) => new Option(`${number}  ${title}`, String(number))));
get("title").textContent = course.title;
if (course.example) {
  get("verdict").textContent = `An example: ${course.example.algorithm} with ${course.example.devices} devices`;
  get<HTMLIFrameElement>("player").src = "example.html";
} else clear();
field("lecture").onchange = () => { location.hash = `lecture=${field("lecture").value}`; };
addEventListener("hashchange", follow);
showTab("text");
showButtons();
await follow();
document.body.dataset.ready = "true";
if ("serviceWorker" in navigator) navigator.serviceWorker.register(`offline.js?${course.version}`).catch(() => undefined);
