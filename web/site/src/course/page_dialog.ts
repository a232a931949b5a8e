/** The dialog that shows a page of the manual, or a passage of another lecture. */

import { getCurrentView } from "../current_view.js";
import { createButton, createElement, getElement } from "../elements.js";

/**
 * Open the dialog, in place of any earlier one. In a lecture it covers only the player, so that the
 * student can go on typing. On a phone and on the front page it is modal.
 */
export function openPageDialog(content: HTMLElement): HTMLDialogElement {
  document.querySelector<HTMLDialogElement>("dialog.page[open]")?.close();

  const dialog = createElement("dialog", { className: "page", ariaLabel: "A page of the course" });
  const closeButton = createButton("Close", () => dialog.close());
  dialog.append(closeButton, content);
  closeWhenLeft(dialog);

  const isInLecture = getCurrentView() === "lecture";
  getElement(isInLecture ? "workplace" : "front").append(dialog);
  if (isInLecture && matchMedia("(min-width: 800px)").matches) {
    dialog.show();
  } else {
    dialog.showModal();
  }
  return dialog;
}

/** Close and remove a dialog when the student dismisses it, or something else needs its place. */
function closeWhenLeft(dialog: HTMLDialogElement): void {
  const listeners = new AbortController();
  const { signal } = listeners;
  const close = () => dialog.close();

  dialog.onclose = () => {
    listeners.abort();
    dialog.remove();
  };
  dialog.onclick = (event) => {
    const target = event.target as Element;
    const isOnBackdrop = target === dialog;
    const isLinkToLecture = !event.defaultPrevented && target.closest("a[href^='#']") !== null;
    if (isOnBackdrop || isLinkToLecture) close();
  };
  // Only a modal dialog closes on Escape by itself. While one is open, the key is meant for that.
  const closeOnEscape = (event: KeyboardEvent) => {
    if (event.key !== "Escape" || event.defaultPrevented) return;
    if (!document.querySelector("dialog:modal")) close();
  };
  document.addEventListener("keydown", closeOnEscape, { signal });
  document.addEventListener("run-revealed", close, { signal });
  document.addEventListener("whole-task-shown", close, { signal });
  getElement("read").addEventListener("click", close, { signal });
  addEventListener("hashchange", close, { signal });
}
