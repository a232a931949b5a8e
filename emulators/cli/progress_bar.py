"""Progress bar of a command, shown only in a terminal."""

from __future__ import annotations

import contextlib
import sys
from typing import Any


class _NoBar:
    """Replaces a progress bar where none can be shown: does nothing."""

    n = 0

    def __enter__(self) -> _NoBar:  # noqa: PYI034  (Self is younger than Python 3.10)
        return self

    def __exit__(self, *problem: object) -> None:
        pass

    def update(self, count: float = 1) -> None:
        """Ignore the progress."""

    def set_postfix(self, **values: object) -> None:
        """Ignore the values to show behind the bar."""

    def close(self) -> None:
        """Do nothing."""


def progress_bar(shown: bool = True, **options: Any) -> Any:
    """Return a progress bar for a terminal, or an object that shows nothing."""
    if shown and sys.stderr.isatty():
        with contextlib.suppress(ImportError):
            from tqdm import tqdm

            return tqdm(file=sys.stderr, **options)
    return _NoBar()
