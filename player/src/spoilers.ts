/** Keeps the answer of a question secret: while one is open or still ahead, nothing after the current step is shown. No DOM here. */

import type { Caption, Story } from "./description";
import type { Run } from "./run";

/** Return the first question at a step or after it. */
export function nextQuestion({ captions }: Story, step: number): Caption | undefined {
  const ahead = captions.filter((caption) => caption.answer && caption.step >= step);
  return ahead.sort((a, b) => a.step - b.step)[0];
}

/** Return the number of the last step about which the page may say something while it is at `step`. */
export function lastVisibleStep(story: Story, step: number): number {
  return nextQuestion(story, step) ? step : Infinity;
}

/** Search as `Run.search` does, but only among the steps that are visible from the place `from`. */
export function searchVisible(run: Run, text: string, from: number, direction: 1 | -1): number {
  const { steps } = run.story;
  const isVisible = (place: number) => place >= 0 && steps[place]!.number <= lastVisibleStep(run.story, steps[from]!.number);
  const nearest = run.search(text, from, direction);
  if (isVisible(nearest)) return nearest;
  const earliest = run.search(text, steps.length - 1, 1);
  return isVisible(earliest) ? earliest : -1;
}
