/** The More menu: everything that has no button of its own, in groups. It closes after a command, at Escape, and when it is left. */

import { find } from "./elements";

export class MoreMenu {
  private readonly opener = find("#more");
  private readonly panel = find("#tools");

  /** `fill` brings the menu's lists up to date before it opens. */
  constructor(private readonly fill: () => void) {
    const { opener, panel } = this;
    for (const item of panel.querySelectorAll<HTMLElement>("button[aria-keyshortcuts]"))
      item.dataset.key = item.getAttribute("aria-keyshortcuts")!.replace("Control", "Ctrl");
    opener.onclick = () => (panel.hidden ? this.open() : this.close());
    // Before the command, so that a command that moves the focus has the last word.
    panel.addEventListener("click", ({ target }) => {
      if ((target as Element).closest("button:not([aria-disabled=true])")) this.close();
    }, true);
    panel.addEventListener("keydown", (press) => this.press(press));
    for (const kind of ["pointerdown", "focusin"])
      addEventListener(kind, ({ target }) => {
        if (target instanceof Element && !target.closest("#more, #tools")) this.close();
      });
    addEventListener("blur", () => this.close());
  }

  /** Open the menu with the focus on one of its items, or else on the first. */
  open(item?: HTMLElement): void {
    this.fill();
    this.panel.hidden = false;
    this.opener.setAttribute("aria-expanded", "true");
    (item ?? this.items[0]!).focus();
  }

  close(): void {
    if (this.panel.hidden) return;
    const hasFocus = document.hasFocus() && this.panel.contains(document.activeElement);
    this.panel.hidden = true;
    this.opener.setAttribute("aria-expanded", "false");
    if (hasFocus) this.opener.focus();
  }

  private get items(): HTMLElement[] {
    return [...this.panel.querySelectorAll<HTMLElement>("button, input, select")].filter((item) => item.offsetParent);
  }

  /** The arrow keys move through the items. They pass a list without changing it; Space opens that. */
  private press(press: KeyboardEvent): void {
    const distance = { ArrowDown: 1, ArrowUp: -1 }[press.key];
    if (press.key === "Escape") {
      this.close();
    } else if (distance && !press.altKey) {
      const { items } = this;
      items.at((items.indexOf(press.target as HTMLElement) + distance) % items.length)!.focus();
    } else {
      return;
    }
    press.preventDefault();
    press.stopPropagation();
  }
}
