/** The markers on the slider: a tick for each caption, and a cross at the failure. */

import { createElement } from "./elements";
import type { Run } from "./run";

export interface SliderMarker {
  element: HTMLElement;
  stepNumber: number;
  /** The marker of a question gives nothing away, so it is never hidden. */
  isQuestion: boolean;
}

export function createSliderMarkers(run: Run): SliderMarker[] {
  const { steps, captions } = run.story;
  const createMarker = (stepNumber: number, className = "", symbol = ""): SliderMarker => {
    const element = createElement("i", className, symbol);
    const percentage = 100 * run.findStepIndex(stepNumber) / Math.max(1, steps.length - 1);
    element.style.left = `${percentage}%`;
    return { element, stepNumber, isQuestion: false };
  };
  const markers = captions.map(({ step, answer }) => ({ ...createMarker(step), isQuestion: Boolean(answer) }));
  const { failure } = run.lastStep;
  if (failure) markers.push(createMarker(failure.step, "harm", "✗"));
  return markers;
}
