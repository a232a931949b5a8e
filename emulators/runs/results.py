"""Results of the devices of a run, as they print them, with a mark at those of liars."""

from __future__ import annotations

import contextlib
from itertools import groupby

from emulators.simulation.simulation import Simulation
from emulators.stdlib.output_capture import TextCapture
from emulators.trace.console_and_log_files import LIAR


def print_results(emulator: Simulation) -> None:
    """Let every device print its result; each line of a byzantine device ends with a mark."""
    liars = emulator.liars
    if not liars:
        emulator.print_result()
        return
    for lies, devices in groupby(emulator.devices, lambda device: device._id in liars):
        with contextlib.redirect_stdout(TextCapture()) as printed:
            emulator.print_result(devices)
        for line in printed.getvalue().splitlines():
            print(f"{line} {LIAR}" if lies and line.strip() else line)
