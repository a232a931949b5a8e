/** Which of the page's two views an address means, and which is shown. The page's first script decides it, so that the other never flashes up. */

export type View = "front" | "lecture";

/** The parameters with which an address leads into a lecture, also in links of earlier releases. */
const LECTURE_PARAMETERS = ["lecture", "task", "program", "sum"];

export const isFrontPage = (parameters: URLSearchParams): boolean => !LECTURE_PARAMETERS.some((name) => parameters.has(name));

export const currentView = (): View => (document.documentElement.dataset.view === "front" ? "front" : "lecture");

export function showView(view: View): void {
  document.documentElement.dataset.view = view;
}
