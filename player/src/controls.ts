/** The controls of the player: buttons, keys, the slider, filters, the search, links, and the page around it. */

import { RATES } from "./clock";
import { NOBODY } from "./description";
import { find } from "./elements";
import { MoreMenu } from "./more_menu";
import type { Player } from "./player";
import { nameOf } from "./run";
import { lastVisibleStep, nextQuestion, searchVisible } from "./spoilers";
import type { StepFilter } from "./step_filter";

const SPEEDS = [0.5, 1, 2, 4, 10, 30];
/** The steps by which Page Up and Page Down move. */
const PAGE = 10;

/** Connect a player to its controls. */
export function connect(player: Player): void {
  const menu = new MoreMenu(() => fillMenu(player));
  connectButtons(player);
  connectSpeed(player);
  connectFilters(player);
  connectSearch(player);
  connectKeys(player, menu);
  addEventListener("resize", () => { player.showLights(); player.show(); });
}

/** Open a player at the step of a link, or else where its story begins, and let it follow later links. */
export function followLinks(player: Player): void {
  player.go(linked(player) ?? player.run.placeOf(player.story.start));
  addEventListener("hashchange", () => player.go(linked(player) ?? player.at));
  addEventListener("message", ({ data, source }) => {
    if (source !== window.parent) return;
    if (typeof data?.step === "number") player.goToStep(data.step);
    else if (typeof data?.event === "number") player.go(player.run.placeOfEvent(data.event));
  });
}

/** Return the place that the address names: a step, or an event, counted from 1. */
function linked({ run }: Player): number | null {
  const [, what, number] = /(step|event)=(\d+)/.exec(location.hash) ?? [];
  return !what ? null : what === "step" ? run.placeOf(Number(number)) : run.placeOfEvent(Number(number) - 1);
}

function connectButtons(player: Player): void {
  const clicks: Record<string, () => void> = {
    first: () => player.goToBeginning(),
    last: () => player.go(player.last),
    back: () => player.advance(-1),
    next: () => player.advance(1),
    change: () => player.move(1, { changes: true }),
    "change-back": () => player.move(-1, { changes: true }),
    play: () => player.play(),
    unfold: () => player.toggleDetails(),
    "show-why": () => player.toggleWhy(),
    "why-back": () => player.why.back(),
    theme: toggleTheme,
    list: () => {
      const table = find("#events");
      table.hidden = !table.hidden;
      find("#list").setAttribute("aria-expanded", String(!table.hidden));
      player.show();
    },
    causes: () => {
      player.causes = !player.causes;
      find("#causes").setAttribute("aria-pressed", String(player.causes));
      player.show();
    },
    whole: () => {
      player.spacetime.toggleWhole();
      player.show();
    },
  };
  for (const [id, click] of Object.entries(clicks)) find(`#${id}`).onclick = click;
  const slider = find<HTMLInputElement>("#position");
  slider.oninput = () => player.go(Number(slider.value));
  const selected = find<HTMLSelectElement>("#selected");
  selected.onchange = () => {
    player.selected = Number(selected.value);
    player.show();
  };
  find("#events").onclick = (click) => {
    const step = (click.target as Element).closest("tr")?.dataset.step;
    click.preventDefault();
    if (step) player.goToStep(Number(step));
  };
}

function connectSpeed(player: Player): void {
  const speed = find<HTMLSelectElement>("#speed");
  const rates = player.clock.exists ? RATES : [];
  speed.append(...SPEEDS.map((value) => new Option(`${value} / s`, String(value), false, value === player.speed)),
    ...rates.map((rate) => new Option(`${rate}× time`, `${rate}×`, false, rate === player.rate)));
  speed.onchange = () => (speed.value.endsWith("×") ? player.setSpeed(player.speed, parseFloat(speed.value)) : player.setSpeed(Number(speed.value)));
}

/** Fill the lists of the More menu, which name no message and no device that an open question keeps secret. */
function fillMenu({ story, run, step, filter, selected }: Player): void {
  const lastVisible = story.steps[run.placeOf(lastVisibleStep(story, step.number))]!;
  const types = new Set([filter.type, ...story.rows.slice(0, lastVisible.rows).map((row) => row.type)]);
  types.delete("");
  fillList("#type", "all messages", [...types].sort().map((name) => new Option(`only ${name}`, name)), filter.type, "");
  const devices = (prefix: string) => lastVisible.devices.map((view) => new Option(prefix + nameOf(view), String(view.index)));
  fillList("#device", "all devices", devices("only "), String(filter.device), String(NOBODY));
  fillList("#selected", "the one that acts", devices(""), String(selected), String(NOBODY));
  showNotFound("");
}

function fillList(selector: string, defaultText: string, options: HTMLOptionElement[], value: string, defaultValue: string): void {
  const list = find<HTMLSelectElement>(selector);
  list.replaceChildren(new Option(defaultText, defaultValue), ...options);
  list.value = value;
}

function connectFilters(player: Player): void {
  const device = find<HTMLSelectElement>("#device");
  const type = find<HTMLSelectElement>("#type");
  device.onchange = () => setFilter(player, { device: Number(device.value) });
  type.onchange = () => setFilter(player, { type: type.value });
  find("#together").onclick = () => setFilter(player, { broadcasts: !player.filter.broadcasts });
  showFilter(player);
}

function setFilter(player: Player, change: Partial<StepFilter>): void {
  player.filter = { ...player.filter, ...change };
  showFilter(player);
  player.show();
}

/** Say which steps are skipped, since the menu that has the filter is usually closed. Without a filter, give a tip. */
function showFilter({ filter, story }: Player): void {
  const device = story.steps.at(-1)!.devices[filter.device];
  const parts = [device && `only ${nameOf(device)}`, filter.type && `only ${filter.type}`, filter.broadcasts && "a broadcast is one step"];
  const description = parts.filter(Boolean).join(", ");
  const tip = story.captions.length ? "Space goes to the next caption; → and ← move one step" : "→ and ← move one step";
  find("#tip").textContent = description ? `Steps: ${description}` : tip;
  find("#more").title = description && `Steps: ${description}`;
  find("#more").classList.toggle("on", description !== "");
  find("#together").setAttribute("aria-pressed", String(filter.broadcasts));
}

/** Stop only at the messages of the device at hand; again: at all. */
function followDevice(player: Player): void {
  setFilter(player, { device: player.filter.device === NOBODY ? player.device?.index ?? NOBODY : NOBODY });
}

function connectSearch(player: Player): void {
  const field = find<HTMLInputElement>("#search");
  field.oninput = () => showNotFound("");
  field.onkeydown = ({ key, shiftKey }) => {
    if (key !== "Enter" || !field.value.trim()) return;
    const place = searchVisible(player.run, field.value, player.at, shiftKey ? -1 : 1);
    if (place >= 0) player.go(place);
    else showNotFound(nextQuestion(player.story, player.step.number) ? "Not found up to this step" : "Not found");
  };
}

function showNotFound(text: string): void {
  find("#not-found").textContent = text;
  find("#search").setAttribute("aria-invalid", String(text !== ""));
}

/** Move a page forward, but not past a question that has no answer yet. */
function pageDown(player: Player): void {
  if (player.isAsking) return player.move(1);
  const question = nextQuestion(player.story, player.step.number + 1);
  player.go(Math.min(player.at + PAGE, question ? player.run.placeOf(question.step) : Infinity));
}

function toggleTheme(): void {
  const { dataset } = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  dataset.theme = isDark ? "light" : "dark";
}

function connectKeys(player: Player, menu: MoreMenu): void {
  const click = (selector: string) => () => find(selector).click();
  const actions: Record<string, (isShifted: boolean) => void> = {
    " ": click("#next"), b: click("#back"), ArrowRight: () => player.move(1), ArrowLeft: () => player.move(-1),
    Home: click("#first"), End: click("#last"), Enter: click("#last"),
    PageDown: () => pageDown(player), PageUp: () => player.go(player.at - PAGE),
    ".": () => player.move(1), ",": () => player.move(-1),
    c: (isShifted) => player.move(isShifted ? -1 : 1, { changes: true }), n: () => player.nextOfDevice(), r: click("#play"),
    k: click("#together"), d: () => followDevice(player), "/": () => menu.open(find<HTMLInputElement>("#search")), p: click("#causes"), m: click("#list"),
    y: (isShifted) => player.askWhy(isShifted), Backspace: () => player.why.back(),
    F7: click("#unfold"), t: toggleTheme, "0": click("#whole"),
  };
  document.addEventListener("keydown", (press) => {
    const { key, ctrlKey, metaKey, altKey } = press;
    const within = (selector: string) => press.target instanceof Element && press.target.closest(selector);
    const action = actions[key.length === 1 ? key.toLowerCase() : key];
    if (!action || ctrlKey || metaKey || altKey || within("#search, .typing, .form, select")) return;
    if (within("#answer") && ["PageUp", "PageDown"].includes(key)) return;
    if ((key === "Enter" && within("a, button, #menu")) || (key === " " && within("#tools, #menu"))) return;
    press.preventDefault();
    menu.close();
    action(press.shiftKey);
  });
}
