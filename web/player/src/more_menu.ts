/**
 * The More menu, which has everything that lacks a button of its own.
 * It closes after a command, at Escape, or when left.
 */

import { getArrowKeyOffset, getElement, hasFocusWithin, isEventWithin, setAriaState } from "./elements";
import { cycleFocus } from "./menu";
import { COMMAND_KEY } from "./names";

export class MoreMenu {
  private readonly button = getElement("#more");
  private readonly panel = getElement("#tools");

  /** `beforeOpen` brings the menu's lists up to date. */
  constructor(private readonly beforeOpen: () => void) {
    this.showShortcuts();
    this.button.onclick = () => {
      if (this.panel.hidden) this.open();
      else this.close();
    };
    this.panel.addEventListener("keydown", (event) => this.handleKey(event));
    this.closeAutomatically();
  }

  /** Open the menu with the focus on one of its items, by default the first. */
  open(itemToFocus?: HTMLElement): void {
    this.beforeOpen();
    this.panel.hidden = false;
    setAriaState(this.button, "aria-expanded", true);
    const item = itemToFocus ?? this.listVisibleItems()[0]!;
    item.focus();
  }

  close(): void {
    if (this.panel.hidden) return;
    const hadFocus = hasFocusWithin(this.panel);
    this.panel.hidden = true;
    setAriaState(this.button, "aria-expanded", false);
    if (hadFocus) this.button.focus();
  }

  /** Copy the shortcut of each item to `data-key`, which the style sheet displays. */
  private showShortcuts(): void {
    for (const item of this.panel.querySelectorAll<HTMLElement>("button[aria-keyshortcuts]")) {
      item.dataset.key = item.getAttribute("aria-keyshortcuts")!.replace("Control", COMMAND_KEY);
    }
  }

  /** Close the menu when one of its commands is chosen, and when the pointer or the focus goes elsewhere. */
  private closeAutomatically(): void {
    const closeAtCommand = (event: Event) => {
      if (isEventWithin(event, "button:not([aria-disabled=true])")) this.close();
    };
    const closeIfOutside = (event: Event) => {
      if (event.target instanceof Element && !isEventWithin(event, "#more, #tools")) this.close();
    };
    // Closing moves the focus. It happens before the command runs, so that the command can move it again.
    this.panel.addEventListener("click", closeAtCommand, { capture: true });
    addEventListener("pointerdown", closeIfOutside);
    addEventListener("focusin", closeIfOutside);
    addEventListener("blur", () => this.close());
  }

  private listVisibleItems(): HTMLElement[] {
    const items = [...this.panel.querySelectorAll<HTMLElement>("button, input, select")];
    return items.filter((item) => item.offsetParent !== null);
  }

  /** Let the arrow keys move through the items. They pass over a dropdown without changing it; Space opens that. */
  private handleKey(event: KeyboardEvent): void {
    const offset = getArrowKeyOffset(event);
    if (event.key === "Escape") this.close();
    else if (offset !== 0 && !event.altKey) cycleFocus(this.listVisibleItems(), offset);
    else return;
    event.preventDefault();
    event.stopPropagation();
  }
}
