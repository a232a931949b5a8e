/** Draws running timers as rings. The Python counterpart is `emulators/views/visualization/network/timer_rings.py`. */

import { range } from "./collections";
import type { RunningTimer } from "./description";
import type { Shape } from "./drawing";
import type { DeviceDiscs, Piece } from "./sheet";

const GAP_TO_DISC = 0.26;
const RING_WIDTH = 0.2;
const SEGMENTS_PER_RING = 48;

/** Draw a ring around each device whose timer has not yet expired at `time`. */
export function drawTimerRings(timers: RunningTimer[], time: number, { centers, radius }: DeviceDiscs): Piece[] {
  const runningTimers = timers.filter((timer) => timer.due > time);
  return runningTimers.map((timer) => ({ shapes: [drawRing(timer, time, radius)], at: centers[timer.device] }));
}

/** Draw the remaining time of a timer as an arc, clockwise from the top of a disc at the origin. */
function drawRing({ began, due }: RunningTimer, time: number, discRadius: number): Shape {
  const remainingShare = Math.min(1, (due - time) / Math.max(1, due - began));
  // Small discs get thinner and tighter rings.
  const scale = Math.min(1, discRadius) ** 2;
  const radius = discRadius + scale * GAP_TO_DISC;
  const segmentCount = Math.ceil(SEGMENTS_PER_RING * remainingShare);
  const points = range(0, segmentCount + 1).map((index) => {
    const angle = 2 * Math.PI * remainingShare * index / segmentCount;
    return [radius * Math.sin(angle), -radius * Math.cos(angle)];
  });
  return { kind: "line", at: points.flat(), ink: "muted", width: scale * RING_WIDTH, opacity: 0.75 };
}
