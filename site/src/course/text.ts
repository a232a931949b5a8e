/** Markdown of the course as elements, in which commands are buttons and links lead to what the site has. */

import { get, make } from "../elements.js";
import { currentView } from "../front/address.js";
import { addressOf } from "../offline/address.js";
import { addButtons, type ButtonActions } from "./buttons.js";
import { loadLecture, loadPage } from "./loading.js";
import { elementsOf } from "./markdown.js";
import "./text.css";

export { words } from "./commands.js";
export { inline } from "./markdown.js";

/** What the buttons and links of a text do. Paths are those in the course, such as `exercises/demo.py`. */
export interface TextActions extends ButtonActions {
  showFile(path: string): boolean; hasFile(path: string): boolean; hasLecture(number: number): boolean;
}

const LECTURES = "docs/lectures/";
const TEXT_OF_A_LECTURE = /^docs\/lectures\/(\d+)\.md$/;

/** A text for an element of the class `prose`. Its links and pictures are relative to `path`. */
export function rendered(markdown: string, actions: TextActions, path = LECTURES): DocumentFragment {
  const text = elementsOf(markdown);
  for (const picture of text.querySelectorAll("img")) {
    const source = picture.getAttribute("src") ?? "";
    const target = /^\/[^/]/.test(source) ? targetOf(source.slice(1), "") : targetOf(source, path); // as on GitHub
    if (target) picture.setAttribute("src", addressOf(`pictures/${target.path}`));
  }
  for (const link of text.querySelectorAll<HTMLAnchorElement>("a[href]")) connect(link, text, path, actions);
  for (const table of text.querySelectorAll("table")) table.tabIndex = 0; // to scroll it with keys
  for (const head of text.querySelectorAll("th:empty")) head.replaceWith(make("td"));
  if (path.startsWith(LECTURES)) addButtons(text, actions); // the manual's commands use files that its reader saves
  return text;
}

/** Where in the course an address leads from a text; null if it leads elsewhere. */
function targetOf(address: string, from: string): { path: string; anchor: string } | null {
  if (/^([a-z][\w+.-]*:|\/)/i.test(address)) return null;
  const { pathname, hash } = new URL(address, `file:///${from}`);
  const decoded = (part: string) => part.slice(1).replace(/(%[\da-f]{2})+/gi, (bytes) => new URLSearchParams(`=${bytes}`).get("")!);
  return { path: decoded(pathname), anchor: decoded(hash) };
}

/** Let a link lead to its target, or leave only its words. The address of the page changes only with the lecture. */
function connect(link: HTMLAnchorElement, text: DocumentFragment, from: string, actions: TextActions): void {
  const address = link.getAttribute("href")!;
  const target = targetOf(address, from);
  if (!target) return void Object.assign(link, { target: "_blank", rel: "noopener" });
  const { path, anchor } = target;
  const lecture = Number(TEXT_OF_A_LECTURE.exec(path)?.[1] ?? /^#lecture=(\d+)$/.exec(address)?.[1] ?? NaN);
  const place = path === from && placeOf(anchor, text);
  const lead = (follow: () => unknown, href = "#") => Object.assign(link, { href, onclick: (event: Event) => { event.preventDefault(); follow(); } });

  if (place) lead(() => goTo(place));
  else if (Number.isNaN(lecture) && path.endsWith(".md")) lead(() => showPage(loadPage(path), path, anchor, actions));
  else if (actions.hasFile(path)) lead(() => actions.showFile(path));
  else if (Number.isNaN(lecture) || !actions.hasLecture(lecture)) link.replaceWith(...link.childNodes);
  else if (anchor && path.endsWith(".md") && path !== from) lead(() => showPage(loadLecture(lecture).then((found) => found.text), path, anchor, actions), `#lecture=${lecture}`);
  else link.href = `#lecture=${lecture}`;
}

/** The element that an anchor means. Headings get no ids, because the page has ids of its own. */
function placeOf(anchor: string, text: ParentNode): HTMLElement | undefined {
  const anchorOf = (heading: Element) => (heading.textContent ?? "").toLowerCase().replace(/[^\p{L}\p{N}_\- ]/gu, "").replaceAll(" ", "-");
  return Array.from(text.querySelectorAll<HTMLElement>("h1, h2, h3, h4, h5, h6, [id], a[name]")).find((element) =>
    anchor && (element.id === anchor || element.getAttribute("name") === anchor || (/^H\d$/.test(element.tagName) && anchorOf(element) === anchor)));
}

function goTo(place: HTMLElement): void {
  place.tabIndex = -1;
  place.focus({ preventScroll: true });
  place.scrollIntoView({ block: "start" });
}

/** Open a dialog in the place of the picture, until that place is needed. On a phone and on the front page it lies in front of everything. */
function openDialog(content: HTMLElement): HTMLDialogElement {
  document.querySelector<HTMLDialogElement>("dialog.page[open]")?.close();
  const listening = new AbortController();
  const { signal } = listening;
  const close = () => dialog.close();
  const dialog = make("dialog", { className: "page", ariaLabel: "A page of the course" }, make("button", { type: "button", onclick: close }, "Close"), content);
  dialog.onclose = () => {
    listening.abort();
    dialog.remove();
  };
  dialog.onclick = ({ target, defaultPrevented }) => {
    if (target === dialog || (!defaultPrevented && (target as Element).closest("a[href^='#']"))) close();
  };
  document.addEventListener("keydown", ({ key, defaultPrevented }) => {
    if (key === "Escape" && !defaultPrevented && !document.querySelector("dialog:modal")) close();
  }, { signal });
  for (const event of ["run-revealed", "whole-task-shown"]) document.addEventListener(event, close, { signal });
  get("read").addEventListener("click", close, { signal });
  addEventListener("hashchange", close, { signal });
  const isInLecture = currentView() === "lecture";
  get(isInLecture ? "workplace" : "front").append(dialog);
  if (isInLecture && matchMedia("(min-width: 800px)").matches) dialog.show();
  else dialog.showModal();
  return dialog;
}

/** Show a page of the manual, or a passage of a lecture. */
async function showPage(markdown: Promise<string>, path: string, anchor: string, actions: TextActions): Promise<void> {
  const content = make("div", { className: "prose", tabIndex: 0, autofocus: true }, make("p", { role: "status" }, "Loading …"));
  const dialog = openDialog(content);
  /** Whatever leads out of the page closes it. */
  const leaving = <Given extends unknown[], Result>(act: (...given: Given) => Result) => (...given: Given) => { dialog.close(); return act(...given); };
  try {
    content.replaceChildren(rendered(await markdown, {
      run: leaving((words: string[]) => actions.run(words)), showFile: leaving((file: string) => actions.showFile(file)),
      hasFile: (file) => actions.hasFile(file), hasLecture: (number) => actions.hasLecture(number), inTask: false,
    }, path));
  } catch (error) {
    content.firstElementChild!.textContent = (error as Error).message;
    return;
  }
  dialog.ariaLabel = content.querySelector("h1")?.textContent ?? dialog.ariaLabel;
  const place = placeOf(anchor, content);
  if (!place) return;
  await Promise.allSettled(Array.from(content.querySelectorAll("img"), (picture) => picture.decode())); // they move what is below them
  goTo(place);
}
