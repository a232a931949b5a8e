/** A drop-down menu: a button that opens a list of buttons. It also works by keyboard. */

/** The pixels that a menu keeps from its button and from the edges of the window. */
const GAP = 4;

/**
 * Make the button `opener` open and close `list`, which must be a popover. `beforeOpen` may replace
 * the list's items each time.
 */
export function connectMenu(
  opener: HTMLButtonElement,
  list: HTMLElement,
  beforeOpen?: () => void,
): void {
  new DropDownMenu(opener, list, beforeOpen).connect();
}

class DropDownMenu {
  constructor(
    private readonly opener: HTMLButtonElement,
    private readonly list: HTMLElement,
    private readonly beforeOpen?: () => void,
  ) {}

  /** Install the event handlers of the button and of the list. */
  connect(): void {
    this.#connectOpener();
    this.#connectList();
  }

  #connectOpener(): void {
    this.opener.ariaExpanded = "false";
    // Without this, a click on the button counts as one outside the popover, and closes it first.
    this.opener.popoverTargetElement = this.list;
    this.opener.onclick = (event) => {
      event.preventDefault();
      if (this.#isOpen) {
        this.#close();
      } else {
        this.#open();
      }
    };
    this.opener.onkeydown = (event) => {
      if (event.key !== "ArrowDown" || this.#isOpen) return;
      event.preventDefault();
      this.#open();
    };
  }

  #connectList(): void {
    const { opener, list } = this;
    list.addEventListener("beforetoggle", () => {
      const willBeOpen = !this.#isOpen;
      opener.ariaExpanded = String(willBeOpen);
    });
    // Close before the item acts, so that the item can move the focus elsewhere.
    list.addEventListener("click", () => this.#close(), { capture: true });
    list.addEventListener("focusout", ({ relatedTarget: nextFocus }) => {
      const leavesMenu =
        nextFocus instanceof Node && nextFocus !== opener && !list.contains(nextFocus);
      if (leavesMenu) list.hidePopover();
    });
    list.onkeydown = (event) => this.#handleKey(event);
    addEventListener("resize", () => {
      if (this.#isOpen) list.hidePopover();
    });
  }

  get #isOpen(): boolean {
    return this.list.matches(":popover-open");
  }

  get #items(): HTMLElement[] {
    return Array.from(this.list.querySelectorAll<HTMLElement>("button:not([hidden])"));
  }

  #open(): void {
    this.beforeOpen?.();
    this.list.showPopover();
    this.#positionList();
    this.#items[0]?.focus();
  }

  #close(): void {
    if (!this.#isOpen) return;
    this.opener.focus();
    this.list.hidePopover();
  }

  /** Put the list below its button, or above if it does not fit there, and inside the window. */
  #positionList(): void {
    const button = this.opener.getBoundingClientRect();
    const { offsetWidth: width, offsetHeight: height } = this.list;
    const maxLeft = innerWidth - width - GAP;
    const left = Math.max(GAP, Math.min(button.left, maxLeft));
    const fitsBelow = button.bottom + GAP + height <= innerHeight;
    this.list.style.left = `${left}px`;
    // A long list wraps anew at its new position, so measure its height again.
    const top = fitsBelow
      ? button.bottom + GAP
      : Math.max(GAP, button.top - GAP - this.list.offsetHeight);
    this.list.style.top = `${top}px`;
  }

  /** Close the list on Escape, and move the focus with the arrow keys, Home and End. */
  #handleKey(event: KeyboardEvent): void {
    const items = this.#items;
    const index = items.indexOf(document.activeElement as HTMLElement);
    switch (event.key) {
      case "Escape":
        this.#close();
        break;
      case "ArrowDown":
        items.at((index + 1) % items.length)?.focus();
        break;
      case "ArrowUp":
        items.at((index - 1) % items.length)?.focus();
        break;
      case "Home":
        items.at(0)?.focus();
        break;
      case "End":
        items.at(-1)?.focus();
        break;
      default:
        return;
    }
    event.preventDefault();
  }
}
