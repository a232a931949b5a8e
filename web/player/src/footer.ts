/**
 * Shows the position in the footer: the slider with its markers, the step counter, and the Back, Next and Play buttons.
 */

import { createElement, getElement, setAriaState } from "./elements";
import type { Run } from "./run";
import { createSliderMarkers, type SliderMarker } from "./slider";
import { getLastRevealedStep } from "./spoilers";

export interface FooterState {
  stepIndex: number;
  /** The story may be only a part of its run, so the index alone does not tell whether this is either end. */
  isAtStart: boolean;
  isAtEnd: boolean;
  /** Whether playback would start from the beginning. */
  wouldReplay: boolean;
  /** Whether a caption asks a question whose answer is not shown yet. */
  hasOpenQuestion: boolean;
  isPlaying: boolean;
}

export class Footer {
  private readonly slider = getElement<HTMLInputElement>("#position");
  private readonly markers: SliderMarker[];
  /** The markers after this step are currently hidden. */
  private lastRevealedStep = Infinity;

  constructor(private readonly run: Run) {
    this.markers = createSliderMarkers(run);
    getElement("#marks").append(...this.markers.map(({ element }) => element));
    this.slider.max = String(run.story.steps.length - 1);
    getElement("#moment").hidden = !run.hasKeyMoments;
    getElement("#moment-back").hidden = !run.hasKeyMoments;
    document.body.classList.toggle("captioned", run.hasCaptions);
  }

  show(state: FooterState): void {
    const stepNumber = this.run.story.steps[state.stepIndex]!.number;
    this.slider.value = String(state.stepIndex);
    this.showCounter(stepNumber);
    this.hideSpoilers(stepNumber);
    this.showButtons(state);
  }

  /** Show "step 3 of 20", or "step 3" while a live run goes on. The end does not count as a step of its own. */
  private showCounter(stepNumber: number): void {
    const { lastStep, hasCaptions } = this.run;
    const total = lastStep.is_end ? lastStep.number - 1 : lastStep.number;
    const isOpenEnded = lastStep.is_live && !lastStep.is_end && !hasCaptions;
    const shownNumber = Math.min(stepNumber, total);
    const text = isOpenEnded ? String(shownNumber) : `${shownNumber} of ${total}`;
    const counter = getElement("#count");
    counter.replaceChildren(createElement("span", isOpenEnded ? "" : "wide", "step "), text);
    const digitCount = String(total).length;
    counter.style.setProperty("--digits", String(digitCount));
    this.slider.setAttribute("aria-valuetext", `step ${text}: ${getElement("#sentence").textContent}`);
  }

  /** Hide the markers that would give away the answer to a question that is still ahead. */
  private hideSpoilers(currentStepNumber: number): void {
    const lastRevealedStep = getLastRevealedStep(this.run.story, currentStepNumber);
    if (lastRevealedStep === this.lastRevealedStep) return;
    this.lastRevealedStep = lastRevealedStep;
    for (const { element, stepNumber, isQuestion } of this.markers) {
      element.hidden = stepNumber > lastRevealedStep && !isQuestion;
    }
  }

  private showButtons({ isAtStart, isAtEnd, wouldReplay, hasOpenQuestion, isPlaying }: FooterState): void {
    const isFinished = isAtEnd && !hasOpenQuestion;
    labelNextButton(hasOpenQuestion ? "Answer" : "Next");
    setAriaState(getElement("#next"), "aria-disabled", isFinished);
    setAriaState(getElement("#back"), "aria-disabled", isAtStart);
    setAriaState(getElement("#moment"), "aria-disabled", isFinished);
    setAriaState(getElement("#moment-back"), "aria-disabled", isAtStart);
    const startLabel = wouldReplay && !hasOpenQuestion ? "Replay" : "Play";
    getElement("#play").textContent = isPlaying ? "Pause" : startLabel;
    // During playback, a screen reader could not keep up with the steps.
    getElement("#step").setAttribute("aria-live", isPlaying ? "off" : "polite");
  }
}

function labelNextButton(label: "Answer" | "Next"): void {
  const button = getElement("#next");
  // Replacing the content of a button while the mouse presses it would lose the click.
  if (button.ariaLabel === label) return;
  button.ariaLabel = label;
  if (label === "Answer") button.replaceChildren(label);
  else button.replaceChildren(createElement("span", "wide", "Next "), "▶");
}
