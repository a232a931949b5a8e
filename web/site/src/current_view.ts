/**
 * The page has two views: the front page and a lecture. The early script chooses one from the URL
 * before anything is drawn, so that the other never flashes up.
 */

export type View = "front" | "lecture";

/** The URL parameters that lead into a lecture. Links of earlier releases may lack `lecture`. */
const LECTURE_PARAMETERS = ["lecture", "task", "program", "sum"];

/** Return whether the parameters after the `#` of a URL ask for the front page. */
export function isFrontPageUrl(parameters: URLSearchParams): boolean {
  return !LECTURE_PARAMETERS.some((name) => parameters.has(name));
}

export function getCurrentView(): View {
  return document.documentElement.dataset.view === "front" ? "front" : "lecture";
}

/** Switch to a view. The style sheet hides the other one. */
export function showView(view: View): void {
  document.documentElement.dataset.view = view;
}
