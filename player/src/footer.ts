/** The footer's view of the position: the slider with its marks, the number of the step, and Back, Next and Play. */

import { find, make } from "./elements";
import type { Run } from "./run";
import { type SliderMark, sliderMarks } from "./slider";
import { lastVisibleStep } from "./spoilers";

/** `at` is the place of the current step in the story. The story may be only a part of its run, so that alone does not tell the ends. */
export interface Position { at: number; isAtStart: boolean; isAtEnd: boolean; isAsking: boolean; isPlaying: boolean }

export class Footer {
  private readonly marks: SliderMark[];
  /** The step after which the marks are hidden now. */
  private lastVisible = Infinity;

  constructor(private readonly run: Run) {
    this.marks = sliderMarks(run);
    find("#marks").append(...this.marks.map(({ element }) => element));
    find<HTMLInputElement>("#position").max = String(run.story.steps.length - 1);
    document.body.classList.toggle("captioned", run.story.captions.length > 0);
  }

  show(position: Position): void {
    this.showCount(position.at);
    this.showMarks(position.at);
    this.showButtons(position);
  }

  private showCount(at: number): void {
    const { steps, captions } = this.run.story;
    const last = steps.at(-1)!;
    const total = last.is_end ? last.number - 1 : last.number;
    const isEndless = last.is_live && !last.is_end && !captions.length;
    const number = Math.min(steps[at]!.number, total);
    const count = isEndless ? String(number) : `${number} of ${total}`;
    find("#count").replaceChildren(make("span", isEndless ? "" : "wide", "step "), count);
    find("#count").style.setProperty("--digits", String(String(total).length));
    const slider = find<HTMLInputElement>("#position");
    slider.value = String(at);
    slider.setAttribute("aria-valuetext", `step ${count}: ${find("#sentence").textContent}`);
  }

  private showMarks(at: number): void {
    const { story } = this.run;
    const lastVisible = lastVisibleStep(story, story.steps[at]!.number);
    if (lastVisible === this.lastVisible) return;
    this.lastVisible = lastVisible;
    for (const { element, step, isQuestion } of this.marks) element.hidden = step > lastVisible && !isQuestion;
  }

  private showButtons({ isAtStart, isAtEnd, isAsking, isPlaying }: Position): void {
    const isOver = isAtEnd && !isAsking;
    const next = find("#next");
    const name = isAsking ? "Answer" : "Next";
    // Replacing the words under a pressed mouse button would lose its click.
    if (next.ariaLabel !== name) next.replaceChildren(...isAsking ? [name] : [make("span", "wide", "Next "), "▶"]);
    next.ariaLabel = name;
    next.setAttribute("aria-disabled", String(isOver));
    find("#back").setAttribute("aria-disabled", String(isAtStart));
    if (isPlaying) find("#play").textContent = "Pause";
    else find("#play").textContent = isOver ? "Replay" : "Play";
    // A run that moves by itself says nothing to a screen reader.
    find("#step").setAttribute("aria-live", isPlaying ? "off" : "polite");
  }
}
