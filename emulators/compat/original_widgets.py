"""Replacements for the two GUI classes that programs of the original course import."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from emulators.base.errors import UsageError
from emulators.bootstrap.file_locations import command


class Table:
    """Replaces `emulators.table.Table`, a window with a grid of texts and widgets."""

    def __new__(cls, content: Iterable[Iterable[Any]], title: str = "table") -> Any:
        """Return a Qt widget with one row per item of `content`. Only this call imports Qt."""
        from emulators.window.widgets.containers import build_grid_window

        return build_grid_window(content, title)


class Window:
    """A placeholder for `emulators.exercise_overlay.Window`, the window for stepping.

    The runner opens that window itself. A program may import this name, but cannot instantiate it.
    """

    def __init__(self, *_: Any) -> None:
        raise UsageError(
            f"This window is opened by the runner; try: {command('--type', 'stepping')} "
            "with --lecture, --algorithm and --devices"
        )
