/** A button that opens a list of buttons. Arrow keys move in it, and Escape closes it. */

import "./menu.css";

const GAP = 4;

/** Let a button open a list, which is a popover. `fill` may renew its buttons each time. */
export function connectMenu(opener: HTMLButtonElement, list: HTMLElement, fill: () => void = () => undefined): void {
  const items = () => Array.from(list.querySelectorAll<HTMLElement>("button:not([hidden])"));
  const isOpen = () => list.matches(":popover-open");
  const close = () => {
    if (!isOpen()) return;
    opener.focus();
    list.hidePopover();
  };
  const open = () => {
    fill();
    list.showPopover();
    const { left, top, bottom } = opener.getBoundingClientRect();
    const fitsBelow = bottom + GAP + list.offsetHeight <= innerHeight;
    list.style.left = `${Math.max(GAP, Math.min(left, innerWidth - list.offsetWidth - GAP))}px`;
    list.style.top = `${fitsBelow ? bottom + GAP : Math.max(GAP, top - GAP - list.offsetHeight)}px`;
    items()[0]?.focus();
  };

  opener.ariaExpanded = "false";
  opener.popoverTargetElement = list; // so that a click on it is not one outside the list
  opener.onclick = (event) => {
    event.preventDefault();
    if (isOpen()) close();
    else open();
  };
  opener.onkeydown = (event) => {
    if (event.key !== "ArrowDown" || isOpen()) return;
    event.preventDefault();
    open();
  };
  list.addEventListener("beforetoggle", () => { opener.ariaExpanded = String(!isOpen()); });
  list.addEventListener("click", close, { capture: true });
  list.addEventListener("focusout", ({ relatedTarget }) => {
    if (relatedTarget instanceof Node && relatedTarget !== opener && !list.contains(relatedTarget)) list.hidePopover();
  });
  list.onkeydown = (event) => {
    const index = items().indexOf(document.activeElement as HTMLButtonElement);
    const next = { ArrowDown: index + 1, ArrowUp: index - 1, Home: 0, End: -1 }[event.key];
    if (event.key === "Escape") close();
    else if (next === undefined) return;
    else items().at(next % items().length)?.focus();
    event.preventDefault();
  };
  addEventListener("resize", () => isOpen() && list.hidePopover());
}
