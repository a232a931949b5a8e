/** The dialogs of the File menu: earlier versions, a newer template, and a text to copy by hand. */

import { createElement } from "../elements.js";
import { pluralize } from "../phrases.js";
import { createListing, renderDifferences } from "./differences.js";
import { isRewritten, type MergeResult, mergeWithTemplate } from "./merge.js";
import { type ButtonTable, createButtons } from "./notices.js";
import type { StudentProgram } from "./program.js";
import type { Version } from "./versions.js";

/** What a student can do about a newer template. */
export interface TemplateActions {
  merge(result: MergeResult): void;
  startOver(): void;
  decline(): void;
}

const PROGRAM_IS_KEPT = "Your current program is kept under Earlier versions.";

export function closeDialogs(): void {
  for (const dialog of document.querySelectorAll<HTMLDialogElement>(".work-dialog")) {
    dialog.close();
  }
}

/** Show a modal dialog. Every button closes it, and the first of `buttons` is the main one. */
function showDialog(title: string, content: Node[], buttons: ButtonTable = {}): void {
  const dialog = createElement("dialog", { className: "work-dialog", ariaLabel: title });
  dialog.onclose = () => dialog.remove();

  const buttonElements = createButtons({ ...buttons, Close: () => undefined });
  if (buttonElements.length > 1) buttonElements[0]!.className = "main";
  for (const button of buttonElements) {
    // Close before the button acts, so that its action can move the focus.
    button.addEventListener("click", () => dialog.close(), { capture: true });
  }
  const footer = createElement("div", { className: "work-buttons" }, ...buttonElements);
  dialog.append(createElement("h2", {}, title), ...content, footer);
  document.body.append(dialog);
  dialog.showModal();
}

function createParagraph(text: string): HTMLElement {
  return createElement("p", {}, text);
}

/** Format a timestamp as in "Mon 3 Feb, 14:05". */
export function formatTime(timestamp: number): string {
  return new Date(timestamp).toLocaleString("en-GB", {
    weekday: "short",
    day: "numeric",
    month: "short",
    hour: "2-digit",
    minute: "2-digit",
  });
}

/**
 * Let the student look through the versions of a program and restore one. The dialog opens at the
 * version with `initialKey`, or else at the newest one that differs from the program.
 */
export function showVersionsDialog(
  program: StudentProgram,
  initialKey: string,
  onRestore: (version: Version) => void,
): void {
  const title = `Earlier versions of ${program.file}`;
  const { versions } = program;
  if (versions.length === 0) {
    const text =
      "There are none yet. " +
      "One is kept every few minutes while you type, and before your program is replaced.";
    showDialog(title, [createParagraph(text)]);
    return;
  }
  let selectedVersion =
    versions.find((version) => version.key === initialKey) ??
    versions.find((version) => version.text !== program.text) ??
    versions[0]!;

  const preview = createElement("div", { className: "work-view" });
  const wholeTextCheckbox = createElement("input", { type: "checkbox", onchange: updatePreview });
  function updatePreview(): void {
    const content = wholeTextCheckbox.checked
      ? renderWholeVersion(selectedVersion)
      : renderChangesOfRestoring(program, selectedVersion);
    preview.replaceChildren(...content);
  }
  const list = createVersionList(versions, selectedVersion, (version) => {
    selectedVersion = version;
    updatePreview();
  });
  updatePreview();

  const content = [
    createElement("div", { className: "work-columns" }, list, preview),
    createElement("label", {}, wholeTextCheckbox, " Show the whole version"),
  ];
  showDialog(title, content, { "Restore this version": () => onRestore(selectedVersion) });
}

/** Create a group of radio buttons, one for each version. */
function createVersionList(
  versions: Version[],
  initialVersion: Version,
  onSelect: (version: Version) => void,
): HTMLElement {
  const list = createElement("div", {
    className: "work-versions",
    role: "radiogroup",
    ariaLabel: "Versions",
  });
  for (const version of versions) {
    const radioButton = createElement("input", {
      type: "radio",
      name: "version",
      checked: version === initialVersion,
      autofocus: version === initialVersion,
      onchange: () => onSelect(version),
    });
    const lineCount = version.text.trimEnd().split("\n").length;
    const details = `${formatTime(version.time)} · ${pluralize(lineCount, "line")}`;
    const caption = createElement("span", {}, version.reason, createElement("small", {}, details));
    list.append(createElement("label", {}, radioButton, caption));
  }
  return list;
}

function renderWholeVersion(version: Version): HTMLElement[] {
  const legend = "Your current program is kept as a version.";
  return [createParagraph(legend), createListing("The version", version.text)];
}

/** Show how restoring a version would change the program. */
function renderChangesOfRestoring(program: StudentProgram, version: Version): HTMLElement[] {
  const legend =
    "Restoring adds the lines marked + and removes the lines marked −. " +
    "Your current program is kept as a version.";
  return [createParagraph(legend), renderDifferences(program.text, version.text)];
}

/** Show the site's newer template for a program, and offer to merge it where that is safe. */
export function showTemplateDialog(program: StudentProgram, actions: TemplateActions): void {
  const { baseTemplate } = program;
  if (baseTemplate === null) {
    showTemplateWithoutBase(program, actions);
  } else if (isRewritten(baseTemplate, program.template)) {
    showRewrittenTemplate(program, actions);
  } else {
    showMergeableTemplate(program, baseTemplate, actions);
  }
}

function formatTemplateTitle(program: StudentProgram): string {
  return `A newer template for ${program.file}`;
}

/** Show what has changed since the template that a program is based on, and offer a merge. */
function showMergeableTemplate(
  program: StudentProgram,
  baseTemplate: string,
  actions: TemplateActions,
): void {
  const result = mergeWithTemplate(program.text, baseTemplate, program.template);
  const conflictCount = result.conflictLines.length;
  const legend =
    "The template has changed since you started: " +
    "lines marked + are new, and lines marked − were removed.";
  const content = [
    createParagraph(legend),
    renderDifferences(baseTemplate, program.template),
    createParagraph(`${describeConflicts(conflictCount)} ${PROGRAM_IS_KEPT}`),
  ];
  const mergeLabel = conflictCount > 0 ? "Merge the rest" : "Merge with my changes";
  showDialog(formatTemplateTitle(program), content, {
    [mergeLabel]: () => actions.merge(result),
    "Start over from it": actions.startOver,
    "Keep mine": actions.decline,
  });
}

function describeConflicts(count: number): string {
  if (count === 0) return "Your changes merge without conflicts.";
  const places = count === 1 ? "one place" : `${count} places`;
  const problem = `In ${places} you changed the same lines as the template.`;
  return `${problem} There, a merge keeps your lines.`;
}

/** Compare the newer template with the program itself, because the older template is lost. */
function showTemplateWithoutBase(program: StudentProgram, actions: TemplateActions): void {
  const legend =
    "The template that you started from is not stored, so nothing can be merged. " +
    "Lines marked + are only in the new template, and lines marked − are only in your program.";
  const content = [
    createParagraph(legend),
    renderDifferences(program.text, program.template),
    createParagraph(PROGRAM_IS_KEPT),
  ];
  showDialog(formatTemplateTitle(program), content, {
    "Start over from it": actions.startOver,
    "Keep mine": actions.decline,
  });
}

/** Show a template that has changed too much for a merge, and suggest keeping the program. */
function showRewrittenTemplate(program: StudentProgram, actions: TemplateActions): void {
  const advice =
    "The template has been rewritten, so it cannot be merged with your changes. " +
    "You can keep working on your program as it is.";
  const content = [
    createParagraph(advice),
    createListing("The newer template", program.template),
    createParagraph("If you start over, your current program is kept under Earlier versions."),
  ];
  showDialog(formatTemplateTitle(program), content, {
    "Keep mine": actions.decline,
    "Start over from it": actions.startOver,
  });
}

/**
 * Show a selected text for the student to copy, where the page may neither copy nor download it.
 */
export function showCopyDialog(title: string, advice: string, text: string): void {
  const field = createElement("textarea", {
    value: text,
    readOnly: true,
    rows: 10,
    ariaLabel: title,
  });
  showDialog(title, [createParagraph(advice), field]);
  field.select();
}
