"""Tracks the progress of slow work, and describes it in the status line of the terminal."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Collection, Iterator
from typing import Self

from emulators.support.bootstrap.status_line import show_status_line

_BAR_WIDTH = 12
_MIN_SECONDS_FOR_ESTIMATE = 1
_MAX_REMAINING_RATIO = 1e9
"""Caps the estimate of the remaining time, as a multiple of the elapsed time."""
_active: list[Progress] = []
"""The `Progress` objects that have been entered and not left, the innermost last."""


def _no_details() -> str:
    return ""


class Progress:
    """A context manager that shows the progress of some work in the status line.

    The work consists of `total` pieces, which `unit` names, and takes at most `budget` seconds.
    `details` returns additional text, and is called from another thread. If one `Progress` is
    nested in another, the inner one is shown.
    """

    def __init__(
        self,
        title: str,
        total: int | None = None,
        unit: str = "",
        *,
        details: Callable[[], str] = _no_details,
        budget: float | None = None,
    ) -> None:
        self.title = title
        self.total = total
        self.details = details
        self.n = 0
        """The number of pieces that are done."""
        self._unit = unit
        self._budget_seconds = budget
        self._start_time = time.monotonic()
        self._cleanup = contextlib.ExitStack()

    def __enter__(self) -> Self:
        self._cleanup.enter_context(show_status_line(self.__str__))
        _active.append(self)
        self._cleanup.callback(_active.remove, self)
        return self

    def __exit__(self, *exc_info: object) -> None:
        self._cleanup.close()

    def update(self, count: int = 1) -> None:
        """Count pieces of work as done."""
        self.n += count

    @property
    def fraction_done(self) -> float | None:
        """How far the work has progressed, from 0 to 1, or None if that is unknown.

        This is the fraction of the pieces that are done, or the fraction of the time budget that is
        used up, whichever is larger. It is unknown if there is neither a total nor a budget.
        """
        fractions = []
        if self.total:
            fractions.append(self.n / self.total)
        if self._budget_seconds:
            fractions.append((time.monotonic() - self._start_time) / self._budget_seconds)
        if not fractions:
            return None
        return min(1.0, max(fractions))

    def __str__(self) -> str:
        return self.describe(with_bar=True)

    def describe(self, with_bar: bool = False) -> str:
        """Return a line such as ``Grading: 3 of 10 cases (0:06, about 0:15 left)``."""
        done = self.n  # read once, because another thread is counting
        timing = self._describe_time(done)
        parts = [self._describe_count(done, with_bar), self.details()]
        status = ", ".join(part for part in parts if part)
        if status:
            return f"{self.title}: {status} ({timing})"
        return f"{self.title} ({timing})"

    def _describe_count(self, done: int, with_bar: bool) -> str:
        """Return a text such as ``3 of 10 cases``, or an empty string if nothing is counted."""
        total = self.total
        if not total:
            return f"{done:,} {self._unit}".strip() if done else ""
        count = f"{done:,} of {total:,} {self._unit}".strip()
        if not with_bar:
            return count
        filled_width = _BAR_WIDTH * min(done, total) // total
        bar = ("#" * filled_width).ljust(_BAR_WIDTH, "-")
        return f"[{bar}] {count}"

    def _describe_time(self, done: int) -> str:
        """Describe the elapsed time, and add the budget or an estimate of the remaining time.

        `done` is the number of finished pieces of work, on which the estimate is based.
        """
        total = self.total
        elapsed = time.monotonic() - self._start_time
        elapsed_text = _format_duration(elapsed)
        if self._budget_seconds is not None and elapsed < self._budget_seconds:
            return f"{elapsed_text} of at most {_format_duration(self._budget_seconds)}"
        if total and 0 < done < total and elapsed >= _MIN_SECONDS_FOR_ESTIMATE:
            remaining_per_done = total / done - 1
            remaining = elapsed * min(remaining_per_done, _MAX_REMAINING_RATIO)
            return f"{elapsed_text}, about {_format_duration(remaining + 1)} left"  # rounded up
        return elapsed_text


def current_progress() -> Progress | None:
    """Return the innermost active `Progress`, or None if there is none."""
    return _active[-1] if _active else None


def with_progress[Item](title: str, items: Collection[Item], unit: str = "") -> Iterator[Item]:
    """Yield the items, and show in the status line how many of them have been processed."""
    with Progress(title, len(items), unit) as progress:
        for item in items:
            yield item
            progress.update()


def _format_duration(seconds: float) -> str:
    """Format a duration as ``M:SS``, or as ``H:MM:SS`` from one hour on."""
    minutes, whole_seconds = divmod(int(seconds), 60)
    if minutes < 60:
        return f"{minutes}:{whole_seconds:02}"
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{whole_seconds:02}"
