/** The card "Play the network". It lists the messages in transit, the devices and the links, each with its actions. */

import { NOBODY } from "../../../player/src/description.js";
import {
  createButton,
  createElement,
  getElement,
  getSiblingIndex,
  hasFocusWithin,
} from "../../../player/src/elements.js";
import type { ActionTarget } from "../../../player/src/network.js";
import type { Player } from "../../../player/src/player.js";
import { BACKWARD, FORWARD } from "../../../player/src/run.js";
import { formatDeviceName } from "../../../player/src/sentences.js";
import { type ActionHandler, renderChoiceButtons, renderChoiceTitle } from "./choice_buttons.js";
import { findStepWithDeliverableMessage, isRepair } from "./choices.js";

const SECTION_HEADINGS = ["Paused or held back", "Messages in transit", "Devices", "Links"];
/** A run may be waiting for these actions, so they come first. The section is hidden while there are none. */
const REPAIR_SECTION = 0;
const MESSAGE_SECTION = 1;
const EXAMPLE_COMMANDS = [
  "lose from 0 to 1",
  "hold all for 0.5",
  "release",
  "crash 2 for 1",
  "partition 0 | 1 | 2",
  "change 5 term 3",
];
/** A section shows this many rows at first, and as many again at each click on "Show more". */
const ROWS_PER_PAGE = 30;
/** With at least this many devices, the list can be filtered by device. */
const MIN_DEVICES_FOR_FILTER = 6;

/** The position of the focus in the list, which outlasts rendering the list again. */
export interface ListFocus {
  section: number;
  row: number;
  /** The kind of action of the focused button, or empty. */
  kind: string;
}

export class ChoiceList {
  /** The device by which the list is filtered, or `NOBODY`. */
  filterDevice = NOBODY;
  private readonly rowLimits = SECTION_HEADINGS.map(() => ROWS_PER_PAGE);
  private readonly sections = createElement("div", "parts");
  private readonly filterSelect: HTMLSelectElement;

  constructor(private readonly player: Player & ActionHandler) {
    this.filterSelect = this.createFilterSelect();
    const card = getElement("#choices");
    card.append(createElement("p", "soft", "Choose here, or click in the picture."));
    if (player.run.lastStep.devices.length >= MIN_DEVICES_FOR_FILTER) card.append(this.filterSelect);
    card.append(this.sections, this.createCommandField());
  }

  private createFilterSelect(): HTMLSelectElement {
    const select = createElement("select", "", new Option("all devices", String(NOBODY)));
    for (const device of this.player.run.lastStep.devices) {
      select.append(new Option(`only ${formatDeviceName(device)}`, String(device.index)));
    }
    select.setAttribute("aria-label", "Whose messages and links are listed");
    select.onchange = () => {
      this.filterDevice = Number(select.value);
      this.player.show();
    };
    return select;
  }

  /** Create the text field for the actions that have no button. */
  private createCommandField(): HTMLElement {
    const input = createElement("input");
    input.placeholder = "partition 0 1 | 2";
    input.onkeydown = ({ key }) => {
      const text = input.value.trim();
      if (key === "Enter" && text) this.player.performAction({ kind: "typed", subjects: [], text });
    };
    const label = createElement("label", "", "Or type an action and press Enter", input);
    const examples = createElement("p", "soft", `For example: ${EXAMPLE_COMMANDS.join(" · ")}`);
    return createElement("div", "typing", label, examples);
  }

  /** Render the list for the current step. If the focus is in it, it stays at the same position. */
  show(): void {
    const { filterDevice } = this;
    const { step, choices } = this.player;
    const focus = this.getFocus();
    this.filterSelect.value = String(filterDevice);
    if (step.is_end) {
      this.sections.replaceChildren(this.renderEndNotice());
    } else {
      const targetLists = [
        choices.listRepairable(filterDevice),
        choices.listMessages(filterDevice),
        choices.listDevices(filterDevice),
        choices.listLinks(filterDevice),
      ];
      this.sections.replaceChildren(...targetLists.map((targets, section) => this.renderSection(section, targets)));
    }
    if (focus) this.restoreFocus(focus);
  }

  private renderSection(section: number, targets: ActionTarget[]): HTMLElement {
    const rows = targets.slice(0, this.rowLimits[section]).map((target) => this.renderRow(section, target));
    const heading = createElement("h2", "", SECTION_HEADINGS[section]!);
    const element = createElement("div", "", heading);
    element.hidden = section === REPAIR_SECTION && rows.length === 0;
    if (rows.length > 0) element.append(createElement("ul", "", ...rows));
    else element.append(createElement("p", "soft", "None at this step."));
    const hiddenCount = targets.length - rows.length;
    if (hiddenCount > 0) {
      element.append(createButton("", `Show more (${hiddenCount} left)`, () => this.showMore(section)));
    }
    if (section === MESSAGE_SECTION && !this.player.choices.hasDeliverableMessage) {
      element.append(this.renderSkipButton());
    }
    return element;
  }

  private renderRow(section: number, target: ActionTarget): HTMLElement {
    const choice = this.player.choices.getChoice(target);
    // The menu of each device offers to heal the network. The list would repeat that in every row.
    if (target.kind === "device") choice.options = choice.options.filter(({ action }) => action.kind !== "heal");
    if (section === REPAIR_SECTION) choice.options = choice.options.filter(isRepair);
    const title = createElement("span", "", ...renderChoiceTitle(choice));
    return createElement("li", "", title, ...renderChoiceButtons(choice, this.player));
  }

  /** Show another page of a section's rows, and focus the first of them. */
  private showMore(section: number): void {
    const firstNewRow = this.rowLimits[section]!;
    this.rowLimits[section] = firstNewRow + ROWS_PER_PAGE;
    this.player.show();
    this.restoreFocus({ section, row: firstNewRow, kind: "" });
  }

  /** Return a button that skips to the next step at which a message can be delivered, or else to the last step. */
  private renderSkipButton(): HTMLElement {
    const { player } = this;
    const index = findStepWithDeliverableMessage(player.run, player.stepIndex, FORWARD);
    const label = index === null ? "Go to the last step" : "Go to the next message";
    return createButton("onward", label, () => player.goToIndex(index ?? player.lastIndex));
  }

  private renderEndNotice(): HTMLElement {
    const button = createButton("onward", "Go back to where you can act", () => this.goBackFromEnd());
    return createElement("div", "", createElement("p", "", "The run is over."), button);
  }

  /** Go from the end of the run to the last step at which a message can be delivered, or else back by one step. */
  goBackFromEnd(): void {
    const { player } = this;
    const index = findStepWithDeliverableMessage(player.run, player.stepIndex, BACKWARD);
    player.goToIndex(index ?? player.stepIndex - 1);
  }

  /** Return the position of the focus, or null if it is not in the list. */
  getFocus(): ListFocus | null {
    if (!hasFocusWithin(this.sections)) return null;
    const button = document.activeElement as HTMLElement;
    const section = button.closest(".parts > *");
    const row = button.closest("li");
    return {
      section: section ? getSiblingIndex(section) : 0,
      row: row ? getSiblingIndex(row) : 0,
      kind: button.dataset.kind ?? "",
    };
  }

  /** Focus the first Resume or Release, or else the button that delivers the first message. */
  focusFirstChoice(): void {
    this.restoreFocus({ section: REPAIR_SECTION, row: 0, kind: "" });
  }

  /** Focus the button at a position, or the nearest suitable one that exists now. */
  restoreFocus(focus: ListFocus): void {
    const section = this.sections.children[focus.section] ?? this.sections;
    if (section.matches("[hidden]")) {
      this.restoreFocus({ section: MESSAGE_SECTION, row: 0, kind: "pick" });
      return;
    }
    const fallbackButton = section.querySelector<HTMLElement>(".onward") ?? getElement("#more");
    const button = findNearestButton(section, focus) ?? fallbackButton;
    button.focus();
  }
}

/**
 * Return the button that should get the focus after a section has been rendered again, or null if none is suitable. The
 * search starts at the row that had the focus, and tries the later rows before the earlier ones.
 */
function findNearestButton(section: Element, { section: sectionIndex, row, kind }: ListFocus): HTMLElement | null {
  const allRows = [...section.querySelectorAll("li")];
  const rowsByPreference = [...allRows.slice(row), ...allRows.slice(0, row).reverse()];
  const isMessageSection = sectionIndex === MESSAGE_SECTION;
  if (!isMessageSection) {
    const sameButton = rowsByPreference[0]?.querySelector<HTMLElement>(`[data-kind="${kind}"]`);
    if (sameButton) return sameButton;
  }
  // Among messages, the button must have the same kind of action as before. Otherwise, a user who presses Enter
  // repeatedly to deliver messages could land on "Lose". The kind "pick" is the button "Deliver next".
  const selector = isMessageSection ? `[data-kind="${kind || "pick"}"]:not(.refused)` : "button";
  for (const candidateRow of rowsByPreference) {
    const button = candidateRow.querySelector<HTMLElement>(selector);
    if (button) return button;
  }
  return null;
}
