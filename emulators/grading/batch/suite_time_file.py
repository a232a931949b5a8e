"""The file through which a worker tells its supervisor how much time the suite has used.

It is separate from the worker's answer, because it is written while student code is running and
must not come near the answer's secret. A submission could forge it, but would gain only time, and
no more than `MAX_SUITE_SECONDS`.
"""

from __future__ import annotations

import struct
from io import FileIO
from pathlib import Path

from emulators.simulation import suite_time

MAX_SUITE_SECONDS = 900
"""Time that the suite may use for one submission, in addition to the submission's own limits."""
_FORMAT = struct.Struct("dd")


def open_in(folder: Path) -> FileIO:
    """Open the file in a folder to which the worker may write, and create it if necessary."""
    path = folder / "suite_time"
    path.touch()
    return FileIO(path, "r+")


def write(file: FileIO) -> None:
    """Store the time that suites have used in this process."""
    file.seek(0)
    file.write(_FORMAT.pack(*suite_time.suite_totals))


def read(file: FileIO) -> tuple[float, float]:
    """Return the suite's CPU time and real time. Values that cannot be true count as 0."""
    file.seek(0)
    content = file.read(_FORMAT.size)
    if len(content) < _FORMAT.size:
        return 0.0, 0.0
    cpu, real = _FORMAT.unpack(content)
    is_possible = 0 <= cpu <= 2 * MAX_SUITE_SECONDS and 0 <= real <= 2 * MAX_SUITE_SECONDS
    return (cpu, real) if is_possible else (0.0, 0.0)
