"""Collects the results that the devices print, and labels those of Byzantine devices."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import groupby

from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.output_capture import TextCapture
from emulators.execution.runs.stuck_code import redirect_output
from emulators.support.base.phrases import BYZANTINE_LABEL


def capture_results(emulator: Simulation) -> Iterator[tuple[str, bool]]:
    """Let every device print its result. Yield each line, and whether its device is Byzantine."""
    byzantine_ids = emulator.liars
    if not byzantine_ids:
        for line in _capture_lines(emulator.print_result):
            yield line, False
        return
    # Neighboring devices of the same kind print together, so each line has a known kind of device.
    groups = groupby(emulator.devices, key=lambda device: device._id in byzantine_ids)
    for is_byzantine, group in groups:
        for line in _capture_lines(partial(emulator.print_result, group)):
            yield line, is_byzantine


def _capture_lines(print_output: Callable[[], None]) -> list[str]:
    capture = TextCapture()
    with redirect_output(capture):
        print_output()
    return capture.getvalue().splitlines()


def mark_byzantine_lines(results: Iterable[tuple[str, bool]]) -> list[str]:
    """Return the lines from `capture_results`, with a label after those of Byzantine devices."""
    lines = []
    for line, is_byzantine in results:
        if is_byzantine and line.strip():
            lines.append(f"{line} {BYZANTINE_LABEL}")
        else:
            lines.append(line)
    return lines


def print_results(emulator: Simulation) -> None:
    """Print the result of every device, with a label after the lines of Byzantine devices."""
    for line in mark_byzantine_lines(capture_results(emulator)):
        print(line)
