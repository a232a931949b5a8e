/** The popup menu that opens beside something. It closes at Escape, and after a click anywhere but in a form. */

import { clamp } from "./collections";
import { type Content, createElement, getArrowKeyOffset, getElement, hasFocusWithin, isEventWithin } from "./elements";

/** The pixels between the menu and its anchor, and between the menu and the edge of the page. */
const GAP = 6;

/** Belongs to one opening of the menu. */
interface MenuSession {
  onClose?: () => void;
}

export class PopupMenu {
  private readonly element = getElement("#menu");
  /** Null while the menu is closed. */
  private session: MenuSession | null = null;
  /** The element that had the focus before the menu opened. */
  private opener: HTMLElement | null = null;

  constructor() {
    addEventListener("click", (event) => this.closeAfterClick(event), { capture: true });
    addEventListener("blur", () => this.close());
    this.element.onkeydown = (event) => this.handleKey(event);
  }

  /** Open the menu beside an area of the screen, replacing its content if it is already open. */
  open(anchor: DOMRect, title: Content[], items: HTMLElement[], onClose?: () => void): void {
    const { element } = this;
    if (element.hidden) this.opener = document.activeElement as HTMLElement | null;
    this.session = { onClose };
    const heading = createElement("h2", "", ...title);
    element.replaceChildren(heading, ...items);
    element.setAttribute("aria-label", heading.textContent!);
    element.hidden = false;
    this.moveBeside(anchor);
    const firstField = element.querySelector("input");
    if (firstField) {
      firstField.focus();
      firstField.select();
    } else {
      element.focus();
    }
  }

  close(): void {
    const { element, session } = this;
    if (!session) return;
    if (hasFocusWithin(element)) this.opener?.focus();
    element.hidden = true;
    this.session = null;
    session.onClose?.();
  }

  /** Move the menu below its anchor if it fits there, else above it, else to one of its sides. */
  private moveBeside(anchor: DOMRect): void {
    const { style } = this.element;
    // The menu is measured in the corner, where the edge of the page does not squeeze it.
    style.left = "0";
    style.top = "0";
    const { offsetWidth: width, offsetHeight: height } = this.element;
    const fitsBelow = anchor.bottom + height + 2 * GAP <= innerHeight;
    const fitsAbove = anchor.top >= height + 2 * GAP;
    const fitsRight = anchor.right + width + 2 * GAP <= innerWidth;
    const sideLeft = fitsRight ? anchor.right + GAP : anchor.left - width - GAP;
    const left = fitsBelow || fitsAbove ? anchor.left : sideLeft;
    const top = fitsBelow ? anchor.bottom + GAP : anchor.top - height - GAP;
    style.left = `${clamp(left, GAP, innerWidth - width - GAP)}px`;
    style.top = `${clamp(top, GAP, innerHeight - height - GAP)}px`;
  }

  /**
   * Close the menu after a click has been handled. The menu stays open if the click was in a form or on a disabled
   * item, or if the click's handler has opened the menu anew.
   */
  private closeAfterClick(event: MouseEvent): void {
    const { session } = this;
    if (!session || isEventWithin(event, "#menu :is(.form, [aria-disabled=true])")) return;
    // Closing may redraw the picture, which would remove the target of the click before the click reaches it.
    setTimeout(() => {
      if (this.session === session) this.close();
    });
  }

  /** Let the arrow keys and Tab cycle through the items. Escape closes the menu, as does Tab if it has no items. */
  private handleKey(event: KeyboardEvent): void {
    const items = [...this.element.querySelectorAll<HTMLElement>("button:enabled, input")];
    const isTab = event.key === "Tab";
    const tabOffset = event.shiftKey ? -1 : 1;
    const offset = isTab ? tabOffset : getArrowKeyOffset(event);
    if (event.key === "Escape" || (isTab && items.length === 0)) this.close();
    else if (offset !== 0 && items.length > 0) cycleFocus(items, offset);
    else return;
    event.preventDefault();
    event.stopPropagation();
  }
}

/** Move the focus to the next (1) or previous (-1) item, wrapping around. If no item has it, start at either end. */
export function cycleFocus(items: HTMLElement[], offset: number): void {
  const currentIndex = items.indexOf(document.activeElement as HTMLElement);
  const entryIndex = offset > 0 ? 0 : -1;
  const nextIndex = currentIndex < 0 ? entryIndex : (currentIndex + offset) % items.length;
  items.at(nextIndex)!.focus();
}
