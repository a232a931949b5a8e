/** Finds buttons and texts that a student sees only in part. */

import type { Frame, Page } from "playwright-core";

/**
 * The parts that are meant to scroll: long documents, the editor, and lists that grow with a run.
 */
const SCROLLING =
  ".cm-editor, #text, dialog.page, .whole-task #task-body, #output, #table, #answer, #choices, #events, .lines, svg";

/** Return the id or first words of each button and text that the window or a container clips. */
export function findClipped(page: Page | Frame): Promise<string[]> {
  return page.evaluate((scrolling) => {
    const isInside = (inner: DOMRect, outer: DOMRect) =>
      inner.left >= outer.left - 1 &&
      inner.right <= outer.right + 1 &&
      inner.top >= outer.top - 2 &&
      inner.bottom <= outer.bottom + 2;
    const isClipped = (box: DOMRect, container: Element) => {
      const clipBoxes = [new DOMRect(0, 0, innerWidth, innerHeight)];
      for (let element: Element | null = container; element; element = element.parentElement) {
        const { overflow, clipPath, position } = getComputedStyle(element);
        if (clipPath !== "none") return false; // it is only for screen readers
        if (overflow !== "visible" && element !== document.body)
          clipBoxes.push(element.getBoundingClientRect());
        if (position === "fixed") break;
      }
      return clipBoxes.some((clipBox) => !isInside(box, clipBox));
    };
    // Word by word, since the space at the end of a line may hang out of its box.
    const measureWords = (text: Text) =>
      [...text.data.matchAll(/\S+/g)].flatMap(({ 0: word, index }) => {
        const range = new Range();
        range.setStart(text, index);
        range.setEnd(text, index + word.length);
        return [...range.getClientRects()];
      });
    const clippedNames: string[] = [];
    for (const element of document.body.querySelectorAll("*")) {
      if (!element.checkVisibility({ visibilityProperty: true }) || element.closest(scrolling))
        continue;
      const words = [...element.childNodes]
        .filter((node) => node instanceof Text)
        .flatMap(measureWords);
      const boxes = element.matches("button, input, select")
        ? [element.getBoundingClientRect(), ...words]
        : words;
      const overflowsButton =
        element.matches("button") && words.some((word) => !isInside(word, boxes[0]!));
      if (overflowsButton || boxes.some((box) => isClipped(box, element)))
        clippedNames.push(element.id || element.textContent!.slice(0, 50));
    }
    return clippedNames;
  }, SCROLLING);
}
