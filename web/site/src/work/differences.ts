/** Shows the lines in which two texts differ, with a few lines of context. */

import { structuredPatch, type StructuredPatchHunk } from "diff";
import { createElement } from "../elements.js";

const CONTEXT_LINES = 3;
const DIFF_TIMEOUT_MS = 500;

/** Create a scrollable box for code. `label` names it for screen readers. */
export function createListing(label: string, ...content: (Node | string)[]): HTMLElement {
  const properties = { className: "work-listing", tabIndex: 0, role: "region", ariaLabel: label };
  return createElement("div", properties, ...content);
}

/** Show how `before` becomes `after`. If comparing them takes too long, show all of `after`. */
export function renderDifferences(before: string, after: string): HTMLElement {
  const options = { context: CONTEXT_LINES, timeout: DIFF_TIMEOUT_MS };
  // The empty strings are the file names and the headers, which we do not show.
  const patch = structuredPatch("", "", before, after, "", "", options);
  if (!patch) {
    const heading = createHeading("Too different to compare. Here is the full text:");
    return createListing("Differences", heading, after);
  }
  if (patch.hunks.length === 0) {
    return createListing("Differences", createHeading("There is no difference."));
  }
  return createListing("Differences", ...patch.hunks.map(renderHunk));
}

function createHeading(text: string): HTMLElement {
  return createElement("div", { className: "work-place" }, text);
}

function renderHunk(hunk: StructuredPatchHunk): HTMLElement {
  // A backslash begins a remark such as "\ No newline at end of file".
  const lines = hunk.lines.filter((line) => !line.startsWith("\\"));
  const heading = createHeading(`From line ${hunk.oldStart}`);
  return createElement("div", {}, heading, ...lines.map(renderLine));
}

/** Render a line of a unified diff, whose first character says whether it was added or removed. */
function renderLine(line: string): HTMLElement {
  const code = line.slice(1);
  const properties = { className: "work-line" };
  if (line.startsWith("+")) return createElement("ins", properties, `+ ${code}`);
  if (line.startsWith("-")) return createElement("del", properties, `− ${code}`);
  return createElement("span", properties, `  ${code}`);
}
