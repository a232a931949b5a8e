/** The small menu that opens beside something, and closes at Escape or at a click elsewhere. */

import { find, make } from "./elements";

const GAP = 6;

export class Menu {
  private readonly box = find("#menu");
  private closed: (() => void) | null = null;
  private opener: Element | null = null;

  constructor() {
    // After the click has done its work: closing may paint the picture anew.
    addEventListener("click", ({ target }) => {
      const { closed } = this;
      if (closed && !(target as Element).closest?.("#menu :is(.form, [aria-disabled=true])")) setTimeout(() => { if (this.closed === closed) this.close(); });
    }, true);
    addEventListener("blur", () => this.close());
    this.box.onkeydown = (press) => {
      const buttons = [...this.box.querySelectorAll<HTMLElement>("button:enabled, input")];
      const distance = { ArrowDown: 1, ArrowUp: -1, Tab: press.shiftKey ? -1 : 1 }[press.key];
      if (press.key === "Escape" || (press.key === "Tab" && !buttons.length)) this.close();
      else if (distance && buttons.length) {
        const at = buttons.indexOf(document.activeElement as HTMLElement);
        buttons.at(at < 0 ? Math.min(0, distance) : (at + distance) % buttons.length)!.focus();
      } else return;
      press.preventDefault();
      press.stopPropagation();
    };
  }

  /** Open below a place, or else above it, or else beside it. */
  open(place: DOMRect, title: (Node | string)[], items: HTMLElement[], closed = () => {}): void {
    const { box } = this;
    if (box.hidden) this.opener = document.activeElement;
    this.closed = closed;
    box.replaceChildren(make("h2", "", ...title), ...items);
    box.setAttribute("aria-label", box.firstChild!.textContent!);
    box.hidden = false;
    box.style.left = box.style.top = "0";
    const within = (start: number, size: number, room: number) => `${Math.max(GAP, Math.min(start, room - size - GAP))}px`;
    const { offsetWidth: width, offsetHeight: height } = box;
    const isBelow = place.bottom + height + 2 * GAP <= innerHeight;
    const isBeside = !isBelow && place.top < height + 2 * GAP;
    const beside = place.right + width + 2 * GAP <= innerWidth ? place.right + GAP : place.left - width - GAP;
    box.style.left = within(isBeside ? beside : place.left, width, innerWidth);
    box.style.top = within(isBelow ? place.bottom + GAP : place.top - height - GAP, height, innerHeight);
    const field = box.querySelector("input");
    (field ?? box).focus();
    field?.select();
  }

  close(): void {
    const { box, closed } = this;
    if (!closed) return;
    if (document.hasFocus() && box.contains(document.activeElement)) (this.opener as HTMLElement | null)?.focus();
    [box.hidden, this.closed] = [true, null];
    closed();
  }
}
