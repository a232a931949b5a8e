"""The two classes for windows that programs of the original course import."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from emulators.base.errors import UsageError


class Table:
    """Table of texts and widgets in a window, as `emulators.table` has it: a list for each row."""

    def __new__(cls, content: Iterable[Iterable[Any]], title: str = "table") -> Any:
        """Return the widget; Qt is needed from now on only."""
        from emulators.window.widgets.containers import build_grid_window

        return build_grid_window(content, title)


class Window:
    """Name that `emulators.exercise_overlay` has for the window in which one steps through a run.

    The runner opens that window, so a program that only imports the name runs as it is.
    """

    def __init__(self, *_: Any) -> None:
        raise UsageError(
            "This window is opened by the runner; try: python3 exercise_runner.py --type stepping "
            "with --lecture, --algorithm and --devices"
        )
