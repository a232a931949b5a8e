/**
 * Renders the course's texts for the site. They are written for GitHub, so their links and pictures
 * are redirected to what the site has, and their commands become buttons.
 */

import { insertBreakOpportunities } from "../../../player/src/code_breaks.js";
import { createElement } from "../elements.js";
import { getFileUrl } from "../offline/edition.js";
import { addCommandButtons, type ButtonActions } from "./command_buttons.js";
import { loadLecture, loadManualPage } from "./loading.js";
import { renderMarkdown } from "./markdown.js";
import { openPageDialog } from "./page_dialog.js";

/** What the buttons and links of a text do. A path is one in the course: `exercises/demo.py`. */
export interface TextActions extends ButtonActions {
  hasFile(path: string): boolean;
  showFile(path: string): void;
  hasLecture(number: number): boolean;
}

/** Where in the course a link leads. Without an anchor, that field is empty. */
interface LinkTarget {
  path: string;
  anchor: string;
}

const LECTURES_FOLDER = "docs/lectures/";
const LECTURE_TEXT_PATH = /^docs\/lectures\/(\d+)\.md$/;
const LECTURE_HASH = /^#lecture=(\d+)$/;
/** Matches a URL that begins with a scheme or a slash. */
const ABSOLUTE_URL = /^([a-z][\w+.-]*:|\/)/i;
const PERCENT_ESCAPES = /(%[\da-f]{2})+/gi;

/** Render a text for an element of the class `prose`. Its links are relative to `textPath`. */
export function renderText(
  markdown: string,
  actions: TextActions,
  textPath = LECTURES_FOLDER,
): DocumentFragment {
  const text = renderMarkdown(markdown);
  for (const picture of text.querySelectorAll("img")) {
    redirectPicture(picture, textPath);
  }
  for (const link of text.querySelectorAll<HTMLAnchorElement>("a[href]")) {
    redirectLink(link, text, textPath, actions);
  }
  makeTablesAccessible(text);
  allowBreaksInTables(text);
  // The manual's commands get no buttons, because they use files that the reader has to create.
  if (textPath.startsWith(LECTURES_FOLDER)) addCommandButtons(text, actions);
  return text;
}

/** Render the link to the help page, which ends the front page and each lecture's text. */
export function renderHelpLink(actions: TextActions): DocumentFragment {
  return renderText("[How to work on this site](../how-to/browser.md)", actions);
}

/** Let the keyboard scroll wide tables, and keep empty header cells away from screen readers. */
function makeTablesAccessible(text: DocumentFragment): void {
  for (const table of text.querySelectorAll("table")) {
    table.tabIndex = 0;
  }
  for (const emptyHeader of text.querySelectorAll("th:empty")) {
    emptyHeader.replaceWith(createElement("td"));
  }
}

/** Let the code in a table wrap between its names, or it would push a column out of sight. */
function allowBreaksInTables(text: DocumentFragment): void {
  for (const code of text.querySelectorAll("table code")) {
    code.replaceChildren(...insertBreakOpportunities(code.textContent ?? ""));
  }
}

/** Point a picture of the course at the site's copy. External pictures stay as they are. */
function redirectPicture(picture: HTMLImageElement, textPath: string): void {
  const source = picture.getAttribute("src") ?? "";
  // As on GitHub, a path with one leading slash starts at the root of the course.
  const startsAtRoot = /^\/[^/]/.test(source);
  const target = startsAtRoot ? resolveLink(source.slice(1), "") : resolveLink(source, textPath);
  if (target) picture.setAttribute("src", getFileUrl(`pictures/${target.path}`));
}

/** Resolve a URL that appears in the text at `textPath`. Return null if it leaves the course. */
function resolveLink(href: string, textPath: string): LinkTarget | null {
  if (ABSOLUTE_URL.test(href)) return null;
  const { pathname, hash } = new URL(href, `file:///${textPath}`);
  return { path: decodeLeniently(pathname.slice(1)), anchor: decodeLeniently(hash.slice(1)) };
}

/** Decode the percent escapes in a text. Unlike `decodeURIComponent`, this never throws. */
function decodeLeniently(text: string): string {
  return text.replace(PERCENT_ESCAPES, (escapes) =>
    new URLSearchParams(`value=${escapes}`).get("value")!,
  );
}

/**
 * Make a link in a rendered `text` work on the site. If the site does not have its target, only its
 * label remains. The page's own URL changes only when a link leads to a lecture.
 */
function redirectLink(
  link: HTMLAnchorElement,
  text: DocumentFragment,
  textPath: string,
  actions: TextActions,
): void {
  const href = link.getAttribute("href")!;
  const target = resolveLink(href, textPath);
  if (!target) {
    link.target = "_blank";
    link.rel = "noopener";
    return;
  }
  const { path, anchor } = target;
  const isSameText = path === textPath;
  const section = isSameText ? findAnchor(anchor, text) : undefined;
  const lectureNumber = parseLectureNumber(path, href);

  if (section) {
    setLinkAction(link, () => jumpTo(section));
  } else if (lectureNumber === null && path.endsWith(".md")) {
    setLinkAction(link, () => showPage(loadManualPage(path), target, actions));
  } else if (actions.hasFile(path)) {
    setLinkAction(link, () => actions.showFile(path));
  } else if (lectureNumber === null || !actions.hasLecture(lectureNumber)) {
    // The site does not have the target, so only the link's label remains.
    link.replaceWith(...link.childNodes);
  } else if (anchor && path.endsWith(".md") && !isSameText) {
    // A click shows just the passage. Opening the link in a new tab shows the whole lecture.
    setLinkAction(link, () => showPage(loadLectureText(lectureNumber), target, actions));
    link.href = `#lecture=${lectureNumber}`;
  } else {
    link.href = `#lecture=${lectureNumber}`;
  }
}

/** Return the lecture that a link names, by the `path` of its text or as `#lecture=4`, or null. */
function parseLectureNumber(path: string, href: string): number | null {
  const match = LECTURE_TEXT_PATH.exec(path) ?? LECTURE_HASH.exec(href);
  return match ? Number(match[1]) : null;
}

async function loadLectureText(number: number): Promise<string> {
  const lecture = await loadLecture(number);
  return lecture.text;
}

/** Make a click on a link call `action` instead of navigating. */
function setLinkAction(link: HTMLAnchorElement, action: () => void): void {
  link.href = "#";
  link.onclick = (event) => {
    event.preventDefault();
    action();
  };
}

/**
 * Return the element that an anchor refers to. Headings get no ids, which could clash with ours.
 */
function findAnchor(anchor: string, text: ParentNode): HTMLElement | undefined {
  if (!anchor) return undefined;
  const candidates = text.querySelectorAll<HTMLElement>("h1, h2, h3, h4, h5, h6, [id], a[name]");
  return Array.from(candidates).find((element) => {
    if (element.id === anchor || element.getAttribute("name") === anchor) return true;
    const isHeading = /^H\d$/.test(element.tagName);
    return isHeading && slugify(element.textContent ?? "") === anchor;
  });
}

/** Return the anchor that GitHub gives to a heading, such as `key-points` for "Key points". */
function slugify(heading: string): string {
  const withoutPunctuation = heading.toLowerCase().replace(/[^\p{L}\p{N}_\- ]/gu, "");
  return withoutPunctuation.replaceAll(" ", "-");
}

/** Scroll to an element and focus it, so that a screen reader continues there too. */
function jumpTo(element: HTMLElement): void {
  element.tabIndex = -1;
  element.focus({ preventScroll: true });
  element.scrollIntoView({ block: "start" });
}

/** Open a dialog at once, and show a text in it at the target's anchor as soon as it has loaded. */
async function showPage(
  markdown: Promise<string>,
  target: LinkTarget,
  actions: TextActions,
): Promise<void> {
  const status = createElement("p", { role: "status" }, "Loading …");
  const content = createElement(
    "div",
    { className: "prose", tabIndex: 0, autofocus: true },
    status,
  );
  const dialog = openPageDialog(content);
  try {
    const dialogActions = adaptActionsToDialog(actions, dialog);
    content.replaceChildren(renderText(await markdown, dialogActions, target.path));
  } catch (error) {
    status.textContent = (error as Error).message;
    return;
  }
  dialog.ariaLabel = content.querySelector("h1")?.textContent ?? dialog.ariaLabel;

  const section = findAnchor(target.anchor, content);
  if (!section) return;
  // A picture that loads later would push the section out of view again.
  const pictures = Array.from(content.querySelectorAll("img"));
  await Promise.allSettled(pictures.map((picture) => picture.decode()));
  jumpTo(section);
}

/**
 * Return the actions for a text that is shown in a dialog. Running a command or showing a file
 * closes the dialog first, because the dialog would cover the result.
 */
function adaptActionsToDialog(actions: TextActions, dialog: HTMLDialogElement): TextActions {
  return {
    run(words) {
      dialog.close();
      actions.run(words);
    },
    showFile(path) {
      dialog.close();
      actions.showFile(path);
    },
    hasFile: (path) => actions.hasFile(path),
    hasLecture: (number) => actions.hasLecture(number),
    inTask: false,
  };
}
