"""A job for another process: the start window hands over a request, and gets its verdict back."""

from __future__ import annotations

import contextlib
import os
from typing import Any

VARIABLE = "TEACHING_FRAMEWORK_JOB"
"""Variable of the environment: the folder of the job that this process is to do."""


class Job:
    """A folder with the options of a command, and later with its verdict."""

    def __init__(self, folder: str) -> None:
        self.folder = folder
        self._options, self._verdict = (
            os.path.join(folder, name) for name in ("options.json", "verdict.json")
        )

    @classmethod
    def of_this_process(cls) -> Job | None:
        """Return the job for which this process was started. Its own processes do not get it."""
        folder = os.environ.pop(VARIABLE, "")
        return cls(folder) if folder else None

    def ask(self, options: dict[str, Any]) -> None:
        """Write the options, as `Request.plain` has them."""
        _write(self._options, options)

    def options(self) -> dict[str, Any]:
        """Return the options."""
        return dict(_read(self._options) or {})

    def answer(self, summary: str, tone: str) -> None:
        """Write the verdict."""
        with contextlib.suppress(OSError):  # the window is closed
            _write(self._verdict, [summary, tone])

    def verdict(self) -> tuple[str, str] | None:
        """Return summary and tone, or None if the command has given no verdict."""
        found = _read(self._verdict)
        return (found[0], found[1]) if found else None


def _write(file: str, value: object) -> None:
    import json

    with open(file, "w", encoding="utf-8") as stream:
        json.dump(value, stream)


def _read(file: str) -> Any:
    import json

    try:
        with open(file, encoding="utf-8") as stream:
            return json.load(stream)
    except (OSError, ValueError):
        return None
