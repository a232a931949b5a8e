/** The player: one position in a run, moved by buttons, keys, the slider, a search, and links. */

import type { Arrow, Story } from "./description";
import { coloured, make } from "./details";
import { NetworkView } from "./network";
import { Run } from "./run";
import { SpaceTimeView } from "./spacetime";

const SPEEDS = [0.5, 1, 2, 4, 10, 30];
const MOST_MARKS = 300;

export class Player {
  private readonly run: Run;
  private readonly network: NetworkView;
  private readonly spacetime: SpaceTimeView;
  /** The step at hand; one more than the last event: the end. */
  private at = -1;
  private selected = -1;
  private causes = false;
  private speed = 1;
  private timer = 0;

  constructor(private readonly page: HTMLElement, data: Story) {
    this.run = new Run(data);
    this.network = new NetworkView(this.find("#network svg"), this.run, (device) => this.pick(device),
      window.parent === window || window.name === "alone" ? null : (message) => this.destroy(message));
    this.spacetime = new SpaceTimeView(this.find("#spacetime svg"), this.run, (number) => this.go(this.run.placeOf(number)));
    this.find("#title").textContent = data.title;
    this.find("#about").textContent = data.about;
    document.title = `${data.title}: ${data.about}`;
    this.connect();
    this.go(this.linked() ?? data.start ?? 0);
  }

  private find<T extends Element = HTMLElement>(selector: string): T {
    return this.page.querySelector<T>(selector)!;
  }

  private get last(): number {
    return this.run.story.steps.length - 1;
  }

  // -- moving

  go(event: number): void {
    this.at = Math.max(0, Math.min(this.last, event));
    this.show();
    if (location.protocol !== "about:") history.replaceState(null, "", `#step=${this.at}`); // not inside another page
  }

  private linked(): number | null {
    const number = /step=(\d+)/.exec(location.hash)?.[1];
    return number ? Number(number) : null;
  }

  private pick(device: number): void {
    this.selected = this.selected === device ? -1 : device;
    this.show();
  }

  /** Ask the page around this one for the same run without a message that is on its way. */
  private destroy(message: Arrow): void {
    window.parent.postMessage({ destroy: message.number, event: this.at, steps: this.run.steps(this.at) }, "*");
  }

  /** Go to the next event of the selected device, or of the one at hand. */
  private nextOfDevice(): void {
    const device = this.selected >= 0 ? this.selected : this.run.device(this.at);
    for (let event = this.at + 1; event < this.last; event++) {
      if (this.run.device(event) === device) return this.go(event);
    }
  }

  private play(on = !this.timer): void {
    if (on && this.at >= this.last) this.go(0);
    clearInterval(this.timer);
    this.timer = on ? window.setInterval(() => {
      if (this.at >= this.last) this.play(false);
      else this.go(this.at + 1);
    }, 1000 / this.speed) : 0;
    const button = this.find("#play");
    button.textContent = on ? "Pause" : "Play";
    button.setAttribute("aria-pressed", String(on));
  }

  private search(step: 1 | -1): void {
    const field = this.find<HTMLInputElement>("#search");
    const found = this.run.search(field.value, Math.min(this.at, this.last - 1), step);
    field.setAttribute("aria-invalid", String(found < 0 && field.value.trim() !== ""));
    if (found >= 0) this.go(found);
  }

  // -- showing

  private show(): void {
    const step = this.run.story.steps[this.at]!;
    this.find("#sentence").replaceChildren(make("span", "", ...coloured(step.sentence)));
    for (const show of [() => this.network.show(step, this.selected, false), () => this.spacetime.show(step, this.selected, this.causes, false)])
      try { show(); } catch (error) { console.error(error); }
  }

  private list(): void {
    showEvents(this.find("#events tbody"), this.run, Math.min(this.at, this.last - 1), (event) => this.go(event));
  }

  private listProperties(): void {
    const list = this.find("#properties");
    const { properties } = this.run.data;
    for (const { name, text, event } of properties.filter((one) => one.holds === false)) {
      const isDeadlock = name === "deadlock";
      const button = make("button", "bad", isDeadlock ? "✗ ends in a deadlock" :
        `✗ ${name} (${event + 1 < this.last ? `step ${event + 1}` : "at the end"})`);
      button.title = `Violated: ${text}`;
      button.addEventListener("click", () => this.go(isDeadlock ? this.last : event));
      list.append(make("li", "", button));
    }
    for (const [holds, tone, sign, state] of [[true, "good", "✓", "hold"], [null, "open", "○", "not judged"]] as const) {
      const found = properties.filter((property) => property.holds === holds);
      const item = (label: string, shown: typeof found) => Object.assign(make("li", tone, `${sign} ${label}`),
        { title: shown.map(({ name, text }) => `${name}: ${text}`).join("\n") });
      if (found.length > 2) list.append(item(`${found.length} properties ${state}`, found));
      else list.append(...found.map((property) =>
        item(holds ? property.name.replace(/^deadlock$/, "no deadlock") : `${property.name}: ${state}`, [property])));
    }
  }

  // -- controls

  private connect(): void {
    const slider = this.find<HTMLInputElement>("#position");
    slider.max = String(this.last);
    slider.addEventListener("input", () => this.go(Number(slider.value)));
    const click = (selector: string, does: () => void) => this.find(selector).addEventListener("click", does);
    click("#first", () => this.go(0));
    click("#back", () => this.go(this.at - 1));
    click("#next", () => this.go(this.at + 1));
    click("#play", () => this.play());
    click("#causes", () => this.toggleCauses());
    click("#theme", () => this.nextTheme());
    const speed = this.find<HTMLSelectElement>("#speed");
    speed.append(...SPEEDS.map((value) => new Option(`${value} / s`, String(value), value === 1, value === 1)));
    speed.addEventListener("change", () => {
      this.speed = Number(speed.value);
      if (this.timer) this.play(true);
    });
    const field = this.find<HTMLInputElement>("#search");
    field.addEventListener("keydown", (key) => {
      if (key.key === "Enter") this.search(key.shiftKey ? -1 : 1);
      if (key.key === "Escape") field.blur();
    });
    this.find("#events").addEventListener("toggle", () => this.list());
    document.addEventListener("keydown", (key) => this.press(key));
    window.addEventListener("message", ({ data, source }) => {
      if (source === window.parent && typeof data?.event === "number") this.go(data.event);
    });
    window.addEventListener("hashchange", () => this.go(this.linked() ?? this.at));
    new ResizeObserver(() => this.show()).observe(this.find("#spacetime"));
  }

  /** Put marks on the slider where something remarkable happened. */
  private mark(): void {
    const track = this.find("#marks");
    const marks = this.run.marks;
    const every = Math.ceil(marks.length / MOST_MARKS);
    marks.filter((_, number) => number % every === 0).forEach(({ event, kind }) => {
      const mark = make("i", ["fail", "failure", "crash", "lose"].includes(kind) ? "bad" : "");
      mark.style.left = `${(100 * event) / Math.max(1, this.last)}%`;
      track.append(mark);
    });
  }

  private toggleCauses(): void {
    this.causes = !this.causes;
    this.find("#causes").setAttribute("aria-pressed", String(this.causes));
    this.show();
  }

  private nextTheme(): void {
    const root = document.documentElement;
    const dark = root.dataset.theme ? root.dataset.theme === "dark" :
      matchMedia("(prefers-color-scheme: dark)").matches;
    root.dataset.theme = dark ? "light" : "dark";
  }

  private press(key: KeyboardEvent): void {
    const field = key.target instanceof HTMLInputElement && key.target.type === "search" ||
      key.target instanceof HTMLSelectElement;
    if (field || key.ctrlKey || key.metaKey || key.altKey) return;
    const actions: Record<string, () => void> = {
      " ": () => this.go(this.at + 1), ArrowRight: () => this.go(this.at + 1),
      b: () => this.go(this.at - 1), ArrowLeft: () => this.go(this.at - 1),
      Home: () => this.go(0), End: () => this.go(this.last), Enter: () => this.go(this.last),
      PageDown: () => this.go(this.at + 10), PageUp: () => this.go(this.at - 10),
      r: () => this.play(), n: () => this.nextOfDevice(), c: () => this.toggleCauses(),
      t: () => this.nextTheme(), "0": () => { this.spacetime.toggleWhole(); this.show(); },
      m: () => this.find("#events summary").click(), "/": () => this.find("#search").focus(),
    };
    const action = actions[key.key.length === 1 ? key.key.toLowerCase() : key.key];
    const onButton = key.target instanceof HTMLElement && key.target.closest("a, summary, #properties button");
    if (!action || (onButton && key.key === "Enter")) return;
    key.preventDefault();
    action();
  }
}
