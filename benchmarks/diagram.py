"""How long it takes to paint the space-time diagram of 1,000 and of 100,000 messages.

    python3 benchmarks diagram

The diagram is painted off the screen, at its default zoom, where both runs show about the same
number of arrows, and then zoomed out until the whole run fits. The picture has 1280 by 720 pixels,
and the times are wall-clock times.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from benchmarks.support.command_line import make_parser
from benchmarks.support.measuring import time_call
from benchmarks.support.offscreen import offscreen_application, open_main_window
from benchmarks.support.tables import print_result, print_table
from benchmarks.support.timed_window import jump_near_end, write_ring_program
from emulators.support.base.files import temporary_folder
from emulators.ui.window.main_window import MainWindow

SHORT_RUN_MESSAGES = 1_000
LONG_RUN_MESSAGES = 100_000
WIDTH = 1280
HEIGHT = 720
REPETITIONS = 15


class DiagramTimes(NamedTuple):
    """The milliseconds that the diagram takes to handle an update, and to paint three frames."""

    update: float
    middle: float
    end: float
    whole_run: float


def measure_milliseconds(function: Callable[[], object]) -> float:
    """Call a function repeatedly, and return its shortest wall-clock time in milliseconds."""
    return 1e3 * min(time_call(function, time.perf_counter) for _ in range(REPETITIONS))


def time_diagram(window: MainWindow) -> DiagramTimes:
    """Detach the diagram from a window, and time it at several positions of the window's run."""
    session = window.session
    diagram = window.spacetime
    diagram.setParent(None)
    diagram.resize(WIDTH, HEIGHT)

    # This snapshot adds no events, so it can be sent any number of times.
    assert session.snapshot is not None
    snapshot = replace(session.snapshot, kept_event_count=len(session.events), events=())
    update = measure_milliseconds(lambda: session.moved.emit(snapshot))

    diagram.follow = False
    session.select(len(session.events) // 2)
    middle = measure_milliseconds(diagram.grab)

    diagram.follow = True
    end = measure_milliseconds(diagram.grab)

    diagram.show_all()
    whole_run = measure_milliseconds(diagram.grab)
    return DiagramTimes(update, middle, end, whole_run)


def measure_run(messages: int) -> DiagramTimes:
    """Open a run with this many messages, move to near its end, and time its diagram."""
    with temporary_folder() as folder:
        config = write_ring_program(folder, messages)
        with open_main_window(config) as window:
            jump_near_end(window.session, messages)
            return time_diagram(window)


def main() -> None:
    """Print the times for a short and a long run."""
    with offscreen_application():
        short_run = measure_run(SHORT_RUN_MESSAGES)
        long_run = measure_run(LONG_RUN_MESSAGES)
    rows = []
    for messages, times in [(SHORT_RUN_MESSAGES, short_run), (LONG_RUN_MESSAGES, long_run)]:
        time_cells = [f"{milliseconds:.2f}" for milliseconds in times]
        rows.append([f"{messages:,}", *time_cells])
    headers = ["messages", "update", "frame in the middle", "frame at the end", "whole run"]
    print_table("The space-time diagram, in milliseconds", headers, rows)
    print_result(f"{long_run.middle / short_run.middle:.1f} ({long_run.middle:.1f} ms)")


if __name__ == "__main__":
    make_parser("diagram", __doc__).parse_args()
    main()
