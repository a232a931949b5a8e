/**
 * The first script to run, which the build inlines into index.html. It chooses the view, prefetches
 * what is shown first, leaves a page of an outdated edition, and explains a failure to start.
 */

import { isFrontPageUrl, showView } from "../current_view.js";
import { getOwnEdition, hasServiceWorker } from "./edition.js";
import { PLAYER_FILE, prefetchText } from "./files.js";
import {
  bypassCaches,
  CACHE_BYPASS_PARAMETER,
  fetchEdition,
  fetchPublishedVersion,
  repairCachedCode,
} from "./server.js";

const pageUrl = new URL(location.href);
const hashParameters = new URLSearchParams(pageUrl.hash.slice(1));

/**
 * Replace the whole page with a message. It is styled inline, as the style sheet may be missing.
 */
function showFatalMessage(...content: (string | Node)[]): void {
  const paragraph = document.createElement("p");
  paragraph.setAttribute("role", "alert");
  paragraph.style.margin = "2em";
  paragraph.append(...content);
  document.body.replaceChildren(paragraph);
}

/** If a cache has served a page of an earlier edition, load the server's page instead. */
async function leaveOutdatedPage(): Promise<void> {
  const { edition: newestName } = await fetchPublishedVersion();
  if (newestName === getOwnEdition().name) return;
  await fetchEdition(newestName); // rejects while an upload is only half done
  await fetch(pageUrl, { cache: "reload" }); // updates the browser's cache for the next visit
  location.replace(bypassCaches(pageUrl.href));
}

/** Request the course and the URL's lecture, before the editor and Python use up the bandwidth. */
function prefetchFirstView(): void {
  const { files } = getOwnEdition();
  const lecture = hashParameters.get("lecture");
  const lectureFiles = [
    `lectures/${lecture}.json`,
    `lectures/${lecture}.example.json`,
    PLAYER_FILE,
  ];
  for (const file of ["course.json", ...(lecture === null ? [] : lectureFiles)]) {
    if (file in files) prefetchText(file);
  }
}

/** React to an uncaught exception, or to a script that cannot be loaded, while the page starts. */
function handleStartupError({ target }: Event): void {
  if (document.body?.dataset.ready) return;
  if (target === window) {
    // The exception may come from code of two editions that a cache has mixed.
    void repairCachedCode();
  } else if (target instanceof HTMLScriptElement) {
    handleMissingScript();
  }
}

/** Correct the URL if that is why a script was not found. Otherwise tell the student. */
function handleMissingScript(): void {
  // Some servers serve a folder's page without adding the slash, which breaks relative URLs.
  const lacksSlash = !pageUrl.pathname.endsWith("/") && !pageUrl.pathname.endsWith(".html");
  if (lacksSlash) {
    const endOfPath = /[?#]|$/;
    location.replace(pageUrl.href.replace(endOfPath, "/$&"));
    return;
  }
  const isSandboxed = origin === "null";
  if (isSandboxed) {
    const link = document.createElement("a");
    link.href = pageUrl.href;
    link.target = "_blank";
    link.textContent = "open it in its own tab";
    showFatalMessage("The course cannot be loaded in this frame: ", link, ".");
  } else {
    showFatalMessage(
      "The course cannot be loaded: check your connection and reload the page in a minute.",
    );
  }
  void repairCachedCode();
}

function start(): void {
  showView(isFrontPageUrl(hashParameters) ? "front" : "lecture");
  if (location.protocol === "file:") {
    const message =
      "A browser cannot run the course from a folder: " +
      "put the folder on a web server and open its address.";
    addEventListener("DOMContentLoaded", () => showFatalMessage(message));
    return;
  }
  // The error event of a script element does not bubble.
  addEventListener("error", handleStartupError, { capture: true });
  if (!hasServiceWorker()) prefetchFirstView();

  if (pageUrl.searchParams.has(CACHE_BYPASS_PARAMETER)) {
    pageUrl.searchParams.delete(CACHE_BYPASS_PARAMETER);
    history.replaceState(null, "", pageUrl);
  } else if (!hasServiceWorker()) {
    leaveOutdatedPage().catch(() => undefined); // an outdated page is better than none
  }
}

start();
