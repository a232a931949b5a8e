/** The marks on the slider: remarkable events, captions, and the failure. */

import type { EventRow } from "./description";
import { make } from "./elements";
import type { Run } from "./run";

const HARMFUL = ["crash", "fail", "lose", "partition"];
const REMARKABLE = new Set([...HARMFUL, "enter", "restart", "heal", "cut"]);
const MOST = 300;
/** More harmless events than this are not remarkable. */
const MOST_HARMLESS = 60;

/** A mark, and the step that it is about. That of a question is always shown, since it gives nothing away. */
export interface SliderMark { element: HTMLElement; step: number; isQuestion: boolean }

export function sliderMarks(run: Run): SliderMark[] {
  const { steps, captions } = run.story;
  const mark = (step: number, className: string, text = ""): SliderMark => {
    const element = make("i", className, text);
    element.style.left = `${(100 * run.placeOf(step)) / Math.max(1, steps.length - 1)}%`;
    return { element, step, isQuestion: false };
  };
  const events = captions.length ? [] : remarkableEvents(run);
  const marks = events.map(({ step, kind }) => mark(step, HARMFUL.includes(kind) ? "harm" : ""));
  for (const { step, answer } of captions) marks.push(answer ? { ...mark(step, "sign", "?"), isQuestion: true } : mark(step, ""));
  const { failure } = steps.at(-1)!;
  if (failure) marks.push(mark(failure.step, "sign harm", "✗"));
  return marks;
}

function remarkableEvents(run: Run): EventRow[] {
  const { rows, steps } = run.story;
  const isOfPartition = ({ kind, step }: EventRow) => kind === "lose" && steps[run.placeOf(step)]!.network.splits.length > 0;
  const remarkable = rows.filter((row) => row.by_person || (REMARKABLE.has(row.kind) && !isOfPartition(row)));
  const harmful = remarkable.filter(({ kind }) => HARMFUL.includes(kind));
  const events = remarkable.length - harmful.length > MOST_HARMLESS ? harmful : remarkable;
  const stride = Math.ceil(events.length / MOST);
  return events.filter((_, index) => index % stride === 0);
}
