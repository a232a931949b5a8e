/** Switches between the panes that share the space beside the editor. */

import { getElement } from "../elements.js";
import { isPhoneScreen, isWideScreen } from "./screen_size.js";
import { expandTaskText } from "./task_card.js";
import { hideWholeTask } from "./task_fitting.js";

/** The panes below the player. There is room for only one of them at a time. */
type Drawer = "options" | "log";

/** The button in a text that has taken the reader away to a run, until they have returned. */
let readingPlace: HTMLElement | null = null;

/** Show or hide the lecture's text. Unless the screen is wide, it covers the player. */
export function setLectureTextVisible(isVisible: boolean): void {
  if (isVisible && !isWideScreen()) hideWholeTask();
  document.body.classList.toggle("reading", isVisible);
  getElement("read").setAttribute("aria-expanded", String(isVisible));
}

export function toggleLectureText(): void {
  if (document.body.classList.contains("reading")) {
    setLectureTextVisible(false);
    setReadingPlace(null); // the reader may have gone on since
  } else if (getElement("text").contains(readingPlace)) {
    returnToReadingPlace();
  } else {
    setLectureTextVisible(true);
  }
}

/** Remember the button of a text to return to, or forget it. A phone offers the way back. */
export function setReadingPlace(button: HTMLElement | null): void {
  readingPlace = button;
  getElement("back-to-text").hidden = button === null;
}

export function returnToReadingPlace(): void {
  if (getElement("text").contains(readingPlace)) {
    setLectureTextVisible(true);
  } else {
    expandTaskText();
  }
  readingPlace?.scrollIntoView({ block: isPhoneScreen() ? "center" : "nearest" });
  readingPlace?.focus({ preventScroll: true });
  setReadingPlace(null);
}

/** On a phone, bring the task's card into view, and close the lecture's text, which hides it. */
export function revealTask(): void {
  if (!isPhoneScreen()) return;
  setLectureTextVisible(false);
  scrollTo(0, 0);
}

/** Hide the lecture's text if it covers the player's place. */
export function hideCoveringLectureText(): void {
  if (!isWideScreen()) setLectureTextVisible(false);
}

/** Bring the report and the player into view, and close whatever covers them. */
export function revealRun(): void {
  document.dispatchEvent(new Event("run-revealed"));
  hideWholeTask();
  hideCoveringLectureText();
  if (isPhoneScreen()) getElement("report").scrollIntoView({ block: "nearest" });
}

/** Open the options or the log, close the other, and bring it into view. */
export function openDrawer(drawer: Drawer): void {
  setOpenDrawer(drawer);
  revealRun();
  if (isPhoneScreen()) getElement(drawer).scrollIntoView({ block: "nearest" });
  const output = getElement("output");
  output.scrollTop = output.scrollHeight; // the log could not scroll to its end while it was hidden
}

export function closeDrawers(): void {
  setOpenDrawer(null);
}

export function toggleDrawer(drawer: Drawer): void {
  if (getElement(drawer).hidden) {
    openDrawer(drawer);
  } else {
    closeDrawers();
  }
}

function setOpenDrawer(drawer: Drawer | null): void {
  getElement("options").hidden = drawer !== "options";
  getElement("log").hidden = drawer !== "log";
  getElement("show-log").setAttribute("aria-expanded", String(drawer === "log"));
}
