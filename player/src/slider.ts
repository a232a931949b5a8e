/** The marks on the slider: remarkable events, captions, and the failure. */

import { make } from "./elements";
import type { Run } from "./run";

const HARMFUL = ["crash", "fail", "lose", "partition"];
const REMARKABLE = new Set([...HARMFUL, "enter", "restart", "heal", "cut"]);
const MOST = 300;
/** More harmless events than this are not remarkable. */
const MOST_HARMLESS = 60;

export function sliderMarks(run: Run): HTMLElement[] {
  const { rows, steps, captions } = run.story;
  const mark = (step: number, className: string, text = "") => {
    const made = make("i", className, text);
    made.style.left = `${(100 * run.placeOf(step)) / Math.max(1, steps.length - 1)}%`;
    return made;
  };
  const isOfPartition = (kind: string, step: number) => kind === "lose" && steps[run.placeOf(step)]!.network.splits.length > 0;
  const remarkable = captions.length ? [] : rows.filter(({ kind, step, by_person }) => by_person || (REMARKABLE.has(kind) && !isOfPartition(kind, step)));
  const harmful = remarkable.filter(({ kind }) => HARMFUL.includes(kind));
  const events = remarkable.length - harmful.length > MOST_HARMLESS ? harmful : remarkable;
  const every = Math.ceil(events.length / MOST);
  const { failure } = steps.at(-1)!;
  return [
    ...events.filter((_, at) => at % every === 0).map(({ step, kind }) => mark(step, HARMFUL.includes(kind) ? "harm" : "")),
    ...captions.map(({ step, answer }) => (answer ? mark(step, "sign", "?") : mark(step, ""))),
    ...failure ? [mark(failure.step, "sign harm", "✗")] : [],
  ];
}
