"""Writes slides from the command line, where no display is needed."""

from __future__ import annotations

import os
from pathlib import Path

from emulators.support.base.errors import UsageError
from emulators.support.bootstrap.dependencies import ensure
from emulators.ui.cli.terminal.display_check import find_qt_problem
from emulators.views.visualization.story import Story


def prepare_painting() -> None:
    """Install Qt if it is missing, and let it paint without a display. Raises `UsageError`."""
    ensure("window")
    if os.name != "nt":  # on Windows, the offscreen platform has no fonts
        os.environ["QT_QPA_PLATFORM"] = "offscreen"
    if problem := find_qt_problem():
        raise UsageError(f"this format needs Qt, unlike .html, but Qt cannot start: {problem}")


def export_slides(story: Story, path: Path) -> str:
    """Write a story as slides or as a GIF. Return a warning, or else "". Raises `UsageError`."""
    prepare_painting()
    if path.suffix.lower() == ".gif":
        ensure("animations")
    from emulators.ui.window.app import write_story

    return write_story(story, path)
