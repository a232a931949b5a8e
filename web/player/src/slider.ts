/**
 * The markers on the slider: notable events, captions, and the failure.
 * `emulators/visualization/landmarks.py` says which events are notable.
 */

import type { EventRow } from "./description";
import { createElement } from "./elements";
import type { Run } from "./run";

const MAX_EVENT_MARKERS = 300;
/** If there are more harmless events than this, none of them is notable. */
const MAX_HARMLESS_EVENTS = 60;

export interface SliderMarker {
  element: HTMLElement;
  stepNumber: number;
  /** The marker of a question gives nothing away, so it is never hidden. */
  isQuestion: boolean;
}

/** Create a marker for each caption, or else for the notable events, and one for the failure. */
export function createSliderMarkers(run: Run): SliderMarker[] {
  const { steps, captions } = run.story;
  const createMarker = (stepNumber: number, className = "", symbol = ""): SliderMarker => {
    const element = createElement("i", className, symbol);
    const percentage = 100 * run.findStepIndex(stepNumber) / Math.max(1, steps.length - 1);
    element.style.left = `${percentage}%`;
    return { element, stepNumber, isQuestion: false };
  };
  const events = run.hasCaptions ? [] : selectNotableEvents(run);
  const markers = events.map((event) => createMarker(event.step, isHarmful(run, event) ? "harm" : ""));
  for (const { step, answer } of captions) {
    if (answer) markers.push({ ...createMarker(step, "sign", "?"), isQuestion: true });
    else markers.push(createMarker(step));
  }
  const { failure } = run.lastStep;
  if (failure) markers.push(createMarker(failure.step, "sign harm", "✗"));
  return markers;
}

function isHarmful(run: Run, { kind }: EventRow): boolean {
  return run.story.kinds.landmarks[kind] === "fault";
}

function isNotable(run: Run, event: EventRow): boolean {
  const { kinds } = run.story;
  if (event.by_person) return !kinds.unremarkable_actions.includes(event.kind);
  // A partition has its own marker, so the messages that are lost during it need none.
  if (event.kind === "lose") return run.findStep(event.step).network.splits.length === 0;
  return event.kind in kinds.landmarks;
}

/** Return the events that get a marker. If there are too many, return an evenly spaced sample. */
function selectNotableEvents(run: Run): EventRow[] {
  const notableEvents = run.story.rows.filter((event) => isNotable(run, event));
  const harmfulEvents = notableEvents.filter((event) => isHarmful(run, event));
  const harmlessCount = notableEvents.length - harmfulEvents.length;
  const events = harmlessCount > MAX_HARMLESS_EVENTS ? harmfulEvents : notableEvents;
  const stride = Math.ceil(events.length / MAX_EVENT_MARKERS);
  return events.filter((_, index) => index % stride === 0);
}
