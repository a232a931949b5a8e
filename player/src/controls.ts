/** The controls of the player: buttons, keys, the slider, filters, the search, links, and the page around it. */

import { RATES } from "./clock";
import { NOBODY } from "./description";
import { find } from "./elements";
import type { Player } from "./player";
import { nameOf } from "./run";
import { sliderMarks } from "./slider";
import type { StepFilter } from "./step_filter";

const SPEEDS = [0.5, 1, 2, 4, 10, 30];

/** Connect a player to its controls. */
export function connect(player: Player): void {
  connectButtons(player);
  connectFilters(player);
  connectSearch(player);
  connectKeys(player);
  addEventListener("resize", () => { player.showLights(); player.show(); });
}

/** Open a player at the step of a link, or else where its story begins, and let it follow later links. */
export function followLinks(player: Player): void {
  if (matchMedia("(min-height: 900px) and (min-width: 900px)").matches) unfold("#more", true);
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

/** Show or hide what a button controls. */
function unfold(selector: string, on = find(selector).getAttribute("aria-expanded") !== "true"): void {
  find(selector).setAttribute("aria-expanded", String(on));
  find(`#${find(selector).getAttribute("aria-controls")}`).hidden = !on;
}

function connectButtons(player: Player): void {
  const clicks: Record<string, () => void> = {
    first: () => player.goToBeginning(),
    back: () => player.advance(-1),
    next: () => player.advance(1),
    change: () => player.move(1, { changes: true }),
    "change-back": () => player.move(-1, { changes: true }),
    play: () => player.play(),
    unfold: () => player.toggleDetails(),
    "show-why": () => player.toggleWhy(),
    "why-back": () => player.why.back(),
    more: () => { unfold("#more"); player.show(); },
    list: () => { unfold("#list"); player.show(); },
    theme: toggleTheme,
    causes: () => {
      player.causes = !player.causes;
      find("#causes").setAttribute("aria-pressed", String(player.causes));
      player.show();
    },
  };
  for (const [id, click] of Object.entries(clicks)) find(`#${id}`).onclick = click;
  const slider = find<HTMLInputElement>("#position");
  slider.max = String(player.last);
  slider.oninput = () => player.go(Number(slider.value));
  find("#marks").append(...sliderMarks(player.run));
  const speed = find<HTMLSelectElement>("#speed");
  const rates = player.clock.exists ? RATES : [];
  speed.append(...SPEEDS.map((value) => new Option(`${value} / s`, String(value), false, value === player.speed)),
    ...rates.map((rate) => new Option(`${rate}× time`, `${rate}×`, false, rate === player.rate)));
  speed.onchange = () => (speed.value.endsWith("×") ? player.setSpeed(player.speed, parseFloat(speed.value)) : player.setSpeed(Number(speed.value)));
  find("#events").onclick = (click) => {
    const step = (click.target as Element).closest("tr")?.dataset.step;
    click.preventDefault();
    if (step) player.goToStep(Number(step));
  };
}

function connectFilters(player: Player): void {
  const { steps, rows } = player.story;
  const [device, type] = [find<HTMLSelectElement>("#device"), find<HTMLSelectElement>("#type")];
  const showFilter = () => {
    [device.value, type.value] = [String(player.filter.device), player.filter.type];
    find("#together").setAttribute("aria-pressed", String(player.filter.broadcasts));
    device.classList.toggle("on", player.filter.device !== NOBODY);
    type.classList.toggle("on", player.filter.type !== "");
    find("#more").classList.toggle("on", Boolean(find("#tools").querySelector(".on, #together[aria-pressed=true]")));
  };
  const set = (change: Partial<StepFilter>) => {
    player.filter = { ...player.filter, ...change };
    showFilter();
    player.show();
  };
  device.append(...steps.at(-1)!.devices.map((view) => new Option(`only ${nameOf(view)}`, String(view.index))));
  type.append(...[...new Set([player.filter.type, ...rows.map((row) => row.type)])].filter(Boolean).sort().map((name) => new Option(`only ${name}`, name)));
  showFilter();
  device.onchange = () => set({ device: Number(device.value) });
  type.onchange = () => set({ type: type.value });
  find("#together").onclick = () => set({ broadcasts: !player.filter.broadcasts });
}

/** Stop only at the messages of the device at hand; again: at all. */
function followDevice(player: Player): void {
  const choice = find<HTMLSelectElement>("#device");
  choice.value = String(player.filter.device === NOBODY ? player.device?.index ?? NOBODY : NOBODY);
  unfold("#more", true);
  choice.dispatchEvent(new Event("change"));
}

function connectSearch(player: Player): void {
  const field = find<HTMLInputElement>("#search");
  field.onkeydown = ({ key, shiftKey }) => {
    if (key === "Escape") field.blur();
    if (key !== "Enter") return;
    const found = player.run.search(field.value, player.at, shiftKey ? -1 : 1);
    field.setAttribute("aria-invalid", String(found < 0 && field.value.trim() !== ""));
    if (found >= 0) player.go(found);
  };
}

function toggleTheme(): void {
  const { dataset } = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  dataset.theme = isDark ? "light" : "dark";
}

function connectKeys(player: Player): void {
  const click = (selector: string) => () => find(selector).click();
  const search = () => {
    unfold("#more", true);
    player.show();
    find("#search").focus();
  };
  const actions: Record<string, (isShifted: boolean) => void> = {
    " ": click("#next"), b: click("#back"), ArrowRight: () => player.move(1), ArrowLeft: () => player.move(-1),
    Home: click("#first"), End: () => player.go(player.last), Enter: () => player.go(player.last),
    PageDown: () => player.go(player.at + 10), PageUp: () => player.go(player.at - 10),
    ".": () => player.move(1), ",": () => player.move(-1),
    c: (isShifted) => player.move(isShifted ? -1 : 1, { changes: true }), n: () => player.nextOfDevice(), r: click("#play"),
    k: click("#together"), d: () => followDevice(player), "/": search, p: click("#causes"), m: click("#list"),
    y: (isShifted) => player.askWhy(isShifted), Backspace: () => player.why.back(),
    F7: click("#unfold"), t: toggleTheme, "0": () => { player.spacetime.toggleWhole(); player.show(); },
  };
  document.addEventListener("keydown", (press) => {
    const { key, ctrlKey, metaKey, altKey } = press;
    const within = (selector: string) => press.target instanceof Element && press.target.closest(selector);
    const action = actions[key.length === 1 ? key.toLowerCase() : key];
    if (!action || ctrlKey || metaKey || altKey || within("#search, .typing, .form")) return;
    if (within("#answer") && ["PageUp", "PageDown"].includes(key)) return;
    if (key === "Enter" ? within("a, button, select") : key !== " " && within("select")) return;
    press.preventDefault();
    action(press.shiftKey);
  });
}
