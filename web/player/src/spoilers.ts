/** Keeps the answers to a captioned run's questions secret. While a question is ahead, later steps are hidden. */

import { minBy } from "./collections";
import type { Caption, Story } from "./description";
import { type Direction, FORWARD, type Run } from "./run";

/** Return the first question at or after a step. */
export function findNextQuestion({ captions }: Story, stepNumber: number): Caption | undefined {
  const questionsAhead = captions.filter((caption) => caption.answer && caption.step >= stepNumber);
  return minBy(questionsAhead, (question) => question.step);
}

/** Return the number of the last step that the page may reveal while it is at a step. Infinity means all of them. */
export function getLastRevealedStep(story: Story, stepNumber: number): number {
  return findNextQuestion(story, stepNumber) ? stepNumber : Infinity;
}

/** Search as `Run.search` does, but only among the steps that may be revealed at `startIndex`. */
export function searchRevealedSteps(run: Run, text: string, startIndex: number, direction: Direction): number | null {
  const { steps } = run.story;
  const lastRevealedStep = getLastRevealedStep(run.story, steps[startIndex]!.number);
  const isRevealed = (index: number | null) => index !== null && steps[index]!.number <= lastRevealedStep;
  const nearestMatch = run.search(text, startIndex, direction);
  if (isRevealed(nearestMatch)) return nearestMatch;
  // A search from the last step wraps around, and so finds the first match in the story.
  const firstMatch = run.search(text, steps.length - 1, FORWARD);
  return isRevealed(firstMatch) ? firstMatch : null;
}
