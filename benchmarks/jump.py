"""A jump to the end of a long run in the window, and single steps, side by side with a release.

    python -m benchmarks.jump [--messages N] [--runs N]

Both sides run `benchmarks/timed_window.py`. A figure is the processor time of all threads, from the
request until the window is painted. The sides take turns instead of sharing a core, because the
release paints at intervals of real time, and so would do more work on half a core.
"""

from __future__ import annotations

import argparse
import json
import math
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from benchmarks.measuring import ROOT, report
from benchmarks.release import RELEASE, Side, unpack_release

MESSAGES = 20_000
GOALS = {"jump to the end": "0.5", "step forward": "1", "step back": "1"}
"""The most processor time of each move, as a share of that of the release."""
_TIMED_WINDOW = ROOT / "benchmarks" / "timed_window.py"


def time_window(side: Side, messages: int) -> dict[str, float]:
    """Open a window with the framework of a side, and return the seconds of each move."""
    # Run as a file, the script would import benchmarks/lectures.py instead of the lectures.
    source = _TIMED_WINDOW.read_text(encoding="utf-8")
    seconds: dict[str, float] = json.loads(side.python("-c", source, messages))
    return seconds


def measure(sides: Sequence[Side], messages: int, runs: int) -> list[dict[str, float]]:
    """Let the sides take turns. Return for each side the best seconds of each move."""
    best = [dict.fromkeys(GOALS, math.inf) for _ in sides]
    for _ in range(runs):
        for side, best_of_side in zip(sides, best, strict=True):
            for move, seconds in time_window(side, messages).items():
                best_of_side[move] = min(best_of_side[move], seconds)
    return best


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description="a jump in the window, beside a release")
    parser.add_argument("--messages", type=int, default=MESSAGES)
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args(arguments)
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        if not unpack_release(scratch / RELEASE):
            return
        sides = [Side(scratch / RELEASE, scratch), Side(ROOT, scratch)]
        then, now = measure(sides, options.messages, options.runs)
    rows = [
        [move, f"{then[move]:.3f} s", f"{now[move]:.3f} s", f"{now[move] / then[move]:.2f}", goal]
        for move, goal in GOALS.items()
    ]
    title = f"Processor time of the window, in a run of {options.messages:,} messages"
    report(title, ["", RELEASE, "today", "ratio", "goal"], rows)


if __name__ == "__main__":
    main(sys.argv[1:])
