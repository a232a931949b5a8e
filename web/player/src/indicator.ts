/**
 * The indicator in the header that says whether the run's properties hold. A click on it opens the list of all of them.
 * Its texts come from `emulators/views/visualization/failure/indicators.py`.
 */

import type { IndicatorLabel, PropertyStatus, Step } from "./description";
import { createButton, createElement, getElement } from "./elements";
import type { PopupMenu } from "./menu";
import { SIGNS } from "./names";
import { formatSentence } from "./sentences";

export class PropertyIndicator {
  private readonly element = getElement("#lights");
  private shownStep: Step | undefined;

  constructor(private readonly menu: PopupMenu, private readonly goToStep: (stepNumber: number) => void) {}

  /**
   * Return whether the indicator already shows the status of a step, and so needs no redrawing. Comparing by identity
   * is enough, because `unpack` returns the same object for equal values.
   */
  isUpToDate({ lights, failure, is_end: isEnd }: Step): boolean {
    const shown = this.shownStep;
    return shown !== undefined && shown.lights === lights && shown.failure === failure && shown.is_end === isEnd;
  }

  /** Show the first of some wordings that fits. They are ordered from the longest to the shortest. */
  show(step: Step, wordings: IndicatorLabel[][]): void {
    const { element } = this;
    this.shownStep = step;
    const hadFocus = element.contains(document.activeElement);
    for (const labels of wordings) {
      element.replaceChildren(...labels.map((label) => this.renderLabel(label, step)));
      if (element.scrollWidth <= element.clientWidth) break;
    }
    if (hadFocus) element.querySelector("button")?.focus();
  }

  private renderLabel({ text, tone }: IndicatorLabel, step: Step): HTMLElement {
    const button = createButton(tone || "soft", text, () => this.openList(step));
    button.setAttribute("aria-haspopup", "dialog");
    return createElement("li", "", button);
  }

  private openList(step: Step): void {
    const items = listProperties(step).map((property) => {
      const title = this.renderTitle(property, step);
      const text = [property.sentence, property.text].join("\n").trim();
      return createElement("li", "", title, createElement("p", "soft", text));
    });
    this.menu.open(this.element.getBoundingClientRect(), ["Properties"], [createElement("ul", "", ...items)]);
  }

  /**
   * Return the title of a property, preceded by ✓, ✗ or ○. The title of a violated property is a button that goes to
   * the step of the violation.
   */
  private renderTitle({ title, holds, outcome, step: violationStep }: PropertyStatus, step: Step): HTMLElement {
    if (holds === false) return createButton("bad", `${SIGNS.bad} ${title}`, () => this.goToStep(violationStep));
    // An undecided property counts as holding as long as the run can still decide it.
    const staysUndecided = holds === null && (step.is_end || Boolean(outcome));
    const status = staysUndecided ? "open" : "good";
    const className = outcome === "nothing to judge" ? "soft" : status;
    return createElement("span", className, `${SIGNS[status]} ${title}`);
  }
}

/**
 * Return the properties, the worst first. A failure that violates none of them, such as an exception, leads the list.
 */
function listProperties({ lights, failure }: Step): PropertyStatus[] {
  const properties = [...lights].sort((a, b) => getSortRank(a) - getSortRank(b));
  const hasViolation = properties.some(({ holds }) => holds === false);
  if (failure && !hasViolation) {
    const { title, step, sentence } = failure;
    properties.unshift({ title, holds: false, step, text: formatSentence(sentence) });
  }
  return properties;
}

/** Return 0 for a violated property, 1 for one that will never be decided, and 2 for any other. */
function getSortRank({ holds, outcome }: PropertyStatus): number {
  if (holds === false) return 0;
  return outcome ? 1 : 2;
}
