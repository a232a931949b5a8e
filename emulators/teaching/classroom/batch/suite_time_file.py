"""The file through which a worker tells its supervisor how much time the suite has used.

It is separate from the worker's answer, because it is written while student code is running and
must not come near the answer's secret. A submission could forge it, but would gain only time, and
no more than `MAX_SUITE_SECONDS`.
"""

from __future__ import annotations

import struct
from io import FileIO
from pathlib import Path

from emulators.engine.simulation import suite_time

MAX_SUITE_SECONDS = 900
"""Time that the suite may use for one submission, in addition to the submission's own limits."""
_MAX_PLAUSIBLE_SECONDS = 2 * MAX_SUITE_SECONDS
_FORMAT = struct.Struct("dd")


def open_in(folder: Path) -> FileIO:
    """Open the suite-time file in a folder to which the worker may write, creating it if needed."""
    path = folder / "suite_time"
    path.touch()
    return FileIO(path, "r+")


def write(file: FileIO) -> None:
    """Overwrite the file with the CPU time and the real time that suites have used so far."""
    file.seek(0)
    file.write(_FORMAT.pack(*suite_time.suite_totals))


def read(file: FileIO) -> tuple[float, float]:
    """Return the suite's CPU time and real time, or zeros if they are missing or implausible."""
    file.seek(0)
    content = file.read(_FORMAT.size)
    if len(content) < _FORMAT.size:
        return 0.0, 0.0
    cpu, real = _FORMAT.unpack(content)
    if 0 <= cpu <= _MAX_PLAUSIBLE_SECONDS and 0 <= real <= _MAX_PLAUSIBLE_SECONDS:
        return cpu, real
    return 0.0, 0.0
