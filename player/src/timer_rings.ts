/** Rings of running timers. The twin of `emulators/visualization/network/timer_rings.py`, which explains them. */

import type { RunningTimer } from "./description";
import type { Shape } from "./drawing";

const [AWAY, WIDTH, PARTS] = [0.26, 0.2, 48];

export function ringOf({ began, due }: RunningTimer, time: number, radius: number): Shape[] {
  const left = Math.min(1, (due - time) / Math.max(1, due - began));
  if (left <= 0) return [];
  const scale = Math.min(1, radius) ** 2, [parts, reach] = [Math.ceil(PARTS * left), radius + scale * AWAY];
  const turns = Array.from({ length: parts + 1 }, (_, part) => 2 * Math.PI * left * part / parts);
  return [{ kind: "line", at: turns.flatMap((turn) => [reach * Math.sin(turn), -reach * Math.cos(turn)]), ink: "muted", width: scale * WIDTH, opacity: 0.75 }];
}
