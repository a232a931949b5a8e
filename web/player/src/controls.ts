/** Connects a player to the controls of its page: the buttons, the slider, the filters, the search, and the keys. */

import { TIME_RATES } from "./clock";
import { NOBODY } from "./description";
import { getElement, isEventWithin, normalizeKey, setAriaState } from "./elements";
import { MoreMenu } from "./more_menu";
import type { Player } from "./player";
import { BACKWARD, FORWARD } from "./run";
import { formatDeviceName } from "./sentences";
import { findNextQuestion, getLastRevealedStep, searchRevealedSteps } from "./spoilers";
import type { StepFilter } from "./step_filter";

/** The speeds to choose from, in steps per second. */
const STEP_SPEEDS = [0.5, 1, 2, 4, 10, 30];
/** The number of steps by which Page Up and Page Down move. */
const PAGE_SIZE = 10;

export function connectControls(player: Player): void {
  const moreMenu = new MoreMenu(() => fillMoreMenu(player));
  connectButtons(player);
  connectInputs(player);
  connectSpeedSelect(player);
  connectFilters(player);
  connectSearch(player);
  connectKeys(player, moreMenu);
  addEventListener("resize", () => player.handleResize());
}

// Links

/**
 * Open a standalone player at the step that its address names, or else where its story starts.
 * From then on it follows changes of the address, and messages from a page that embeds it.
 */
export function followLinks(player: Player): void {
  const { run } = player;
  player.goToIndex(findLinkedIndex(player) ?? run.findStepIndex(run.story.start));
  addEventListener("hashchange", () => player.goToIndex(findLinkedIndex(player) ?? player.stepIndex));
  addEventListener("message", ({ data, source }) => {
    if (source !== window.parent) return;
    if (typeof data?.step === "number") player.goToStep(data.step);
    else if (typeof data?.event === "number") player.goToIndex(run.findStepIndexOfEvent(data.event));
  });
}

/**
 * Return the index of the step that the address names as `#step=7` or `#event=9`, or null. Events count from 1 there.
 */
function findLinkedIndex({ run }: Player): number | null {
  const match = /(step|event)=(\d+)/.exec(location.hash);
  if (!match) return null;
  const [, unit, digits] = match;
  const number = Number(digits);
  return unit === "step" ? run.findStepIndex(number) : run.findStepIndexOfEvent(number - 1);
}

// Buttons and inputs

function connectButtons(player: Player): void {
  const handlersBySelector = {
    "#first": () => player.goToBeginning(),
    "#last": () => player.goToIndex(player.lastIndex),
    "#back": () => player.advance(BACKWARD),
    "#next": () => player.advance(FORWARD),
    "#moment": () => player.goToKeyMoment(FORWARD),
    "#moment-back": () => player.goToKeyMoment(BACKWARD),
    "#change": () => player.move(FORWARD, { changes: true }),
    "#change-back": () => player.move(BACKWARD, { changes: true }),
    "#play": () => player.togglePlayback(),
    "#unfold": () => player.toggleDetails(),
    "#list": () => player.toggleEventTable(),
    "#show-why": () => player.toggleWhyCard(),
    "#why-back": () => player.whyCard.goBack(),
    "#causes": () => toggleCauses(player),
    "#whole": () => toggleWholeRun(player),
    "#theme": toggleTheme,
  };
  for (const [selector, handler] of Object.entries(handlersBySelector)) getElement(selector).onclick = handler;
}

function toggleCauses(player: Player): void {
  player.showsCauses = !player.showsCauses;
  setAriaState(getElement("#causes"), "aria-pressed", player.showsCauses);
  player.show();
}

function toggleWholeRun(player: Player): void {
  player.spaceTimeView.toggleWholeRun();
  player.show();
}

function toggleTheme(): void {
  const { dataset } = document.documentElement;
  const systemTheme = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  const currentTheme = dataset.theme ?? systemTheme;
  dataset.theme = currentTheme === "dark" ? "light" : "dark";
}

/** Connect the slider, the dropdown that selects a device, and the rows of the table of events. */
function connectInputs(player: Player): void {
  const slider = getElement<HTMLInputElement>("#position");
  slider.oninput = () => player.goToIndex(Number(slider.value));

  const deviceSelect = getElement<HTMLSelectElement>("#selected");
  deviceSelect.onchange = () => {
    player.selectedDevice = Number(deviceSelect.value);
    player.show();
  };

  getElement("#events").onclick = (event) => {
    // The links in the table would navigate, which does not work in an embedded page.
    event.preventDefault();
    const stepNumber = (event.target as Element).closest("tr")?.dataset.step;
    if (stepNumber) player.goToStep(Number(stepNumber));
  };
}

/** Fill the dropdown of speeds: steps per second, and multiples of simulated time if the run has that. */
function connectSpeedSelect(player: Player): void {
  const select = getElement<HTMLSelectElement>("#speed");
  const addOption = (label: string, value: string, isSelected: boolean) => {
    const option = new Option(label, value);
    select.append(option);
    if (isSelected) option.selected = true;
  };
  for (const speed of STEP_SPEEDS) addOption(`${speed} / s`, String(speed), speed === player.stepsPerSecond);
  if (player.clock.isAvailable) {
    for (const rate of TIME_RATES) addOption(`${rate}× time`, `${rate}×`, rate === player.timeRate);
  }
  select.onchange = () => {
    const number = parseFloat(select.value);
    const isTimeRate = select.value.endsWith("×");
    if (isTimeRate) player.setSpeed(player.stepsPerSecond, number);
    else player.setSpeed(number);
  };
}

/**
 * Fill the dropdowns of the More menu with the message types and devices of the run. While a caption's question is
 * still ahead, they list only what has appeared so far, so as not to give away the answer.
 */
function fillMoreMenu({ story, run, step, filter, selectedDevice }: Player): void {
  const lastRevealedStep = run.findStep(getLastRevealedStep(story, step.number));
  const messageTypes = new Set(story.rows.slice(0, lastRevealedStep.rows).map((event) => event.type));
  messageTypes.add(filter.type);
  messageTypes.delete("");
  const typeOptions = [...messageTypes].sort().map((type) => new Option(`only ${type}`, type));
  fillSelect("#type", [new Option("all messages", ""), ...typeOptions], filter.type);

  const createDeviceOptions = (defaultLabel: string, prefix: string) => [
    new Option(defaultLabel, String(NOBODY)),
    ...lastRevealedStep.devices.map((device) => new Option(prefix + formatDeviceName(device), String(device.index))),
  ];
  fillSelect("#device", createDeviceOptions("all devices", "only "), String(filter.device));
  fillSelect("#selected", createDeviceOptions("the one that acts", ""), String(selectedDevice));
  showSearchError("");
}

function fillSelect(selector: string, options: HTMLOptionElement[], selectedValue: string): void {
  const select = getElement<HTMLSelectElement>(selector);
  select.replaceChildren(...options);
  select.value = selectedValue;
}

// Filters

function connectFilters(player: Player): void {
  const deviceSelect = getElement<HTMLSelectElement>("#device");
  const typeSelect = getElement<HTMLSelectElement>("#type");
  deviceSelect.onchange = () => changeFilter(player, { device: Number(deviceSelect.value) });
  typeSelect.onchange = () => changeFilter(player, { type: typeSelect.value });
  getElement("#together").onclick = () => changeFilter(player, { broadcasts: !player.filter.broadcasts });
  showFilter(player);
}

function changeFilter(player: Player, changes: Partial<StepFilter>): void {
  player.filter = { ...player.filter, ...changes };
  showFilter(player);
  player.show();
}

/**
 * Describe the filter in the footer, because the menu that sets it is usually closed. Without one, show a tip there.
 */
function showFilter(player: Player): void {
  const description = describeFilter(player);
  const stepTip = "→ and ← move one step";
  const tip = player.run.hasCaptions ? `Space goes to the next caption; ${stepTip}` : stepTip;
  getElement("#tip").textContent = description || tip;
  const moreButton = getElement("#more");
  moreButton.title = description;
  moreButton.classList.toggle("on", description !== "");
  setAriaState(getElement("#together"), "aria-pressed", player.filter.broadcasts);
}

/** Return a text such as "Steps: only device 2", or an empty one if the player stops at every step. */
function describeFilter({ filter, run }: Player): string {
  const device = run.lastStep.devices[filter.device];
  const parts: string[] = [];
  if (device) parts.push(`only ${formatDeviceName(device)}`);
  if (filter.type) parts.push(`only ${filter.type}`);
  if (filter.broadcasts) parts.push("a broadcast is one step");
  return parts.length > 0 ? `Steps: ${parts.join(", ")}` : "";
}

function getInspectedDeviceIndex(player: Player): number {
  return player.inspectedDevice?.index ?? NOBODY;
}

/** Stop only at the events of the inspected device. If there already is a filter by device, remove it. */
function toggleDeviceFilter(player: Player): void {
  const device = player.filter.device === NOBODY ? getInspectedDeviceIndex(player) : NOBODY;
  changeFilter(player, { device });
}

// The search

function connectSearch(player: Player): void {
  const field = getElement<HTMLInputElement>("#search");
  field.oninput = () => showSearchError("");
  field.onkeydown = ({ key, shiftKey }) => {
    if (key !== "Enter" || !field.value.trim()) return;
    const index = searchRevealedSteps(player.run, field.value, player.stepIndex, shiftKey ? BACKWARD : FORWARD);
    if (index !== null) player.goToIndex(index);
    else if (findNextQuestion(player.story, player.step.number)) showSearchError("Not found up to this step");
    else showSearchError("Not found");
  };
}

/** Show a message below the search field. An empty one clears it. */
function showSearchError(message: string): void {
  getElement("#not-found").textContent = message;
  setAriaState(getElement("#search"), "aria-invalid", message !== "");
}

// Keys

function connectKeys(player: Player, moreMenu: MoreMenu): void {
  const shortcuts = createShortcuts(player, moreMenu);
  document.addEventListener("keydown", (event) => {
    const handler = shortcuts[normalizeKey(event)];
    if (!handler || isMeantForBrowser(event)) return;
    event.preventDefault();
    moreMenu.close();
    handler(event);
  });
}

/** Return the handler of each shortcut, by its key. Each has a key that a Mac laptop has without fn. */
function createShortcuts(player: Player, moreMenu: MoreMenu): Record<string, (event: KeyboardEvent) => void> {
  const click = (selector: string) => getElement(selector).click();
  const movePageBack = () => player.goToIndex(player.stepIndex - PAGE_SIZE);
  return {
    " ": () => click(player.isPlaying ? "#play" : "#next"),
    b: ({ shiftKey }) => click(shiftKey ? "#first" : "#back"),
    ArrowRight: () => player.move(FORWARD),
    ArrowLeft: () => player.move(BACKWARD),
    ".": () => player.move(FORWARD),
    ",": () => player.move(BACKWARD),
    Home: () => click("#first"),
    End: () => click("#last"),
    Enter: () => click("#last"),
    PageDown: () => movePageForward(player),
    PageUp: movePageBack,
    j: ({ shiftKey }) => (shiftKey ? movePageBack() : movePageForward(player)),
    c: ({ shiftKey }) => player.move(shiftKey ? BACKWARD : FORWARD, { changes: true }),
    n: () => player.move(FORWARD, { device: getInspectedDeviceIndex(player) }),
    z: ({ shiftKey }) => player.goToKeyMoment(shiftKey ? BACKWARD : FORWARD),
    r: () => click("#play"),
    k: () => click("#together"),
    d: ({ shiftKey }) => (shiftKey ? click("#unfold") : toggleDeviceFilter(player)),
    "/": () => moreMenu.open(getElement("#search")),
    p: () => click("#causes"),
    m: () => click("#list"),
    y: (event) => player.handleWhyKey(event),
    Backspace: () => player.whyCard.goBack(),
    F7: () => click("#unfold"),
    t: toggleTheme,
    0: () => click("#whole"),
  };
}

/** Return whether a key keeps its usual meaning, such as typing, scrolling, or pressing the focused button. */
function isMeantForBrowser(event: KeyboardEvent): boolean {
  if (event.ctrlKey || event.metaKey || event.altKey) return true;
  if (isEventWithin(event, "#search, .typing, .form, select")) return true;
  switch (event.key) {
    case "PageUp":
    case "PageDown":
      return isEventWithin(event, "#answer");
    case "Enter":
      return isEventWithin(event, "a, button, #menu");
    case " ":
      return isEventWithin(event, "button, #tools, #menu");
    default:
      return false;
  }
}

/** Move a page forward, but not past a question. At an open question, reveal its answer instead. */
function movePageForward(player: Player): void {
  if (player.hasOpenQuestion) {
    player.move(FORWARD);
    return;
  }
  const question = findNextQuestion(player.story, player.step.number + 1);
  const maxIndex = question ? player.run.findStepIndex(question.step) : player.lastIndex;
  player.goToIndex(Math.min(player.stepIndex + PAGE_SIZE, maxIndex));
}
