"""Progress of a piece of work, in words for the status line of a terminal."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Collection, Iterator
from typing import TypeVar

from emulators.bootstrap.status_line import show_status_line

Item = TypeVar("Item")
_BAR = 12
"""Characters of a bar."""
_begun: list[Progress] = []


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
        details: Callable[[], str] = str,
        budget: float | None = None,
    ) -> None:
        self.title, self.total, self.details, self.n = title, total, details, 0
        self._unit, self._budget = unit, budget
        self._began = time.monotonic()
        self._shown = contextlib.ExitStack()

    def __enter__(self) -> Progress:  # noqa: PYI034  (Self is younger than Python 3.10)
        self._shown.enter_context(show_status_line(self.__str__))
        _begun.append(self)
        self._shown.callback(_begun.remove, self)
        return self

    def __exit__(self, *problem: object) -> None:
        self._shown.close()

    def update(self, count: int = 1) -> None:
        """Count pieces of work as done."""
        self.n += count

    @property
    def fraction_done(self) -> float | None:
        """How much of the total or of the budget is used up, from 0 to 1; None without either."""
        ends = ((self.n, self.total), (time.monotonic() - self._began, self._budget))
        return max((min(1.0, used / most) for used, most in ends if most), default=None)

    def __str__(self) -> str:
        return self.describe(with_bar=True)

    def describe(self, with_bar: bool = False) -> str:
        """Return what the work is, how far it is, and how long it has taken."""
        done, total, elapsed = self.n, self.total, time.monotonic() - self._began
        count, clock = f"{done:,} {self._unit}" if done else "", _clock(elapsed)
        if total:
            bar = "#" * (_BAR * min(done, total) // total)
            count = f"[{bar:-<{_BAR}}] " * with_bar + f"{done:,} of {total:,} {self._unit}"
        if self._budget is not None and elapsed < self._budget:
            clock += f" of at most {_clock(self._budget)}"
        elif total and 0 < done < total and elapsed >= 1:
            clock += f", about {_clock(elapsed * min(total / done - 1, 1e9) + 1)} left"
        words = ", ".join(filter(None, (count.strip(), self.details())))
        return f"{self.title}{': ' if words else ''}{words} ({clock})"


def current_progress() -> Progress | None:
    """Return the work that was begun last and still goes on."""
    return _begun[-1] if _begun else None


def with_progress(title: str, items: Collection[Item], unit: str = "") -> Iterator[Item]:
    """Return some items, and show how many of them have been dealt with."""
    with Progress(title, len(items), unit) as progress:
        for item in items:
            yield item
            progress.update()


def _clock(seconds: float) -> str:
    minutes, rest = divmod(int(seconds), 60)
    return (
        f"{minutes // 60}:{minutes % 60:02}:{rest:02}" if minutes >= 60 else f"{minutes}:{rest:02}"
    )
