/** The first script of the page, and part of it: asks early for what is shown first, leaves an edition that is out of date,
 * and says why a page cannot start. */

import { isFrontPage, showView } from "../front/address.js";
import { hasServiceWorker, ownEdition } from "./address.js";
import { fetchAhead } from "./files.js";
import { DETOUR, detour, editionNamed, mendCode, published } from "./server.js";

const visited = new URL(location.href);
const parameters = new URLSearchParams(visited.hash.slice(1));

function say(...words: (string | Node)[]): void {
  const sentence = document.createElement("p");
  sentence.setAttribute("role", "alert");
  sentence.style.margin = "2em";
  sentence.append(...words);
  document.body.replaceChildren(sentence);
}

/** Go to the server's edition, if a cache has given an earlier page. */
async function goToNewest(): Promise<void> {
  const { edition } = await published();
  if (edition === ownEdition().name) return;
  await editionNamed(edition);
  await fetch(visited, { cache: "reload" });
  location.replace(detour(visited.href));
}

/** Ask for the course, and for the lecture that the address names, before the editor and Python fill the line. */
function askEarly(): void {
  const { files } = ownEdition();
  const number = parameters.get("lecture");
  for (const file of ["course.json", `lectures/${number}.json`, `lectures/${number}.html`])
    if (file in files) fetchAhead(file);
}

function failed({ target }: Event): void {
  if (document.body?.dataset.ready || (target !== window && !(target instanceof HTMLScriptElement))) return;
  if (target === window) return void mendCode();
  // A server may give the page of a folder without leading to the address with the slash.
  if (!/(\/|\.html)$/.test(visited.pathname)) return location.replace(visited.href.replace(/[?#]|$/, "/$&"));
  const link = Object.assign(document.createElement("a"), { href: visited.href, target: "_blank", textContent: "open it in its own tab" });
  if (origin === "null") say("The course cannot be loaded in this frame: ", link, ".");
  else say("The course cannot be loaded: check your connection and reload the page in a minute.");
  mendCode();
}

showView(isFrontPage(parameters) ? "front" : "lecture");
if (location.protocol === "file:") {
  addEventListener("DOMContentLoaded", () => say("A browser cannot run the course from a folder: put the folder on a web server and open its address."));
} else {
  addEventListener("error", failed, true);
  if (!hasServiceWorker()) askEarly();
  if (visited.searchParams.has(DETOUR)) {
    visited.searchParams.delete(DETOUR);
    history.replaceState(null, "", visited);
  } else if (!hasServiceWorker()) goToNewest().catch(() => undefined);
}
