/** Switches between the panes that share the space beside the editor. */

import { getElement } from "../elements.js";
import { isPhoneScreen, isWideScreen } from "./screen_size.js";
import { hideWholeTask } from "./task_fitting.js";

/** The panes below the player. There is room for only one of them at a time. */
type Drawer = "options" | "log";

/** Show or hide the lecture's text. Unless the screen is wide, it covers the player. */
export function setLectureTextVisible(isVisible: boolean): void {
  if (isVisible && !isWideScreen()) hideWholeTask();
  document.body.classList.toggle("reading", isVisible);
  getElement("read").setAttribute("aria-expanded", String(isVisible));
}

export function toggleLectureText(): void {
  const isVisible = document.body.classList.contains("reading");
  setLectureTextVisible(!isVisible);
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
