/** Tells the student that a part of the site could not be loaded. */

import { getCurrentView } from "./current_view.js";
import { getElement } from "./elements.js";
import { revealRun } from "./screen/panes.js";
import { showMessage } from "./screen/report.js";

/** Show an error in the current view. Only a lecture has room for the `advice`. */
export function showLoadError(error: unknown, advice: string): void {
  const text = error instanceof Error ? error.message : String(error);
  if (getCurrentView() === "front") {
    getElement("front-notice").textContent = text;
  } else {
    showMessage(text, { tone: "bad", advice: [advice] });
    revealRun();
  }
}

/** Show an error from which only a reload recovers, and throw it again. */
export function reportFatalError(error: unknown): never {
  showLoadError(error, "Check your connection and reload the page.");
  throw error;
}
