"""A jump to the end of a long run in the window, and single steps, compared with a release.

Both versions run `timed_window`. A figure is the CPU time of all threads, from the request until
the window is painted. The versions take turns instead of sharing a core, because the release paints
at intervals of wall-clock time, and so would do more work on half a core.
"""

from __future__ import annotations

import json
import math
from collections.abc import Sequence

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.installations import CURRENT, RELEASE, Installation, install_release
from benchmarks.support.tables import print_table

MOVES = ("jump to the end", "step forward", "step back")


def measure_moves(
    installations: Sequence[Installation], messages: int, turns: int
) -> dict[Installation, dict[str, float]]:
    """Let the installations take turns, and return the best seconds of each move in each."""
    best = {installation: dict.fromkeys(MOVES, math.inf) for installation in installations}
    for _ in range(turns):
        for installation, best_seconds in best.items():
            output = installation.read_output("-m", "benchmarks.support.timed_window", messages)
            for move, seconds in json.loads(output).items():
                best_seconds[move] = min(best_seconds[move], seconds)
    return best


def main(arguments: Sequence[str] = ()) -> None:
    """Print the time of each move in the release and in this version."""
    parser = make_parser("jump", __doc__)
    parser.add_argument(
        "--messages", type=parse_positive_integer, default=20_000, help="length of the run (20000)"
    )
    parser.add_argument(
        "--runs", type=parse_positive_integer, default=3, help="turns of each version (3)"
    )
    options = parser.parse_args(arguments)
    CURRENT.write_bytecode()
    with install_release() as release:
        if release is None:
            return
        best_seconds = measure_moves([release, CURRENT], options.messages, options.runs)

    rows = []
    for move in MOVES:
        before = best_seconds[release][move]
        now = best_seconds[CURRENT][move]
        rows.append([move, f"{before:.3f} s", f"{now:.3f} s", f"{now / before:.2f}"])
    title = f"CPU time of the window, in a run of {options.messages:,} messages"
    print_table(title, ["move", RELEASE, CURRENT.name, "ratio"], rows)


if __name__ == "__main__":
    run_main(main)
