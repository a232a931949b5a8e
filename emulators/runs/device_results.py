"""Results of the devices of a run, as they print them, with a mark at those of liars."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import groupby

from emulators.events.text_output import BYZANTINE_LABEL
from emulators.runs.stuck_code import redirect_output
from emulators.simulation.simulation import Simulation
from emulators.stand_ins.output_capture import TextCapture


def capture_results(emulator: Simulation) -> Iterator[tuple[str, bool]]:
    """Let every device print its result; return each line, and whether a liar has printed it."""
    liars = emulator.liars
    groups = groupby(emulator.devices, lambda device: device._id in liars)
    for lies, group in groups if liars else [(False, None)]:
        printed = TextCapture()
        with redirect_output(printed):
            emulator.print_result(*([] if group is None else [group]))
        yield from ((line, lies) for line in printed.getvalue().splitlines())


def mark_byzantine_lines(results: Iterable[tuple[str, bool]]) -> list[str]:
    """Return the lines of results; each of a byzantine device ends with a mark."""
    return [
        f"{line} {BYZANTINE_LABEL}" if lies and line.strip() else line for line, lies in results
    ]


def print_results(emulator: Simulation) -> None:
    """Let every device print its result, with a mark at the lines of liars."""
    for line in mark_byzantine_lines(capture_results(emulator)):
        print(line)
