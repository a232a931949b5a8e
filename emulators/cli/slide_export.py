"""Writes slides from the command line, where no display is needed."""

from __future__ import annotations

import os
from pathlib import Path

from emulators.bootstrap.dependencies import ensure
from emulators.visualization.story import Story


def prepare_painting() -> None:
    """Install Qt if it is missing, and let it paint without a display."""
    ensure("window")
    if os.name != "nt":  # on Windows, the offscreen platform has no fonts
        os.environ["QT_QPA_PLATFORM"] = "offscreen"


def export_slides(story: Story, path: Path) -> str:
    """Write a story as slides or as a GIF. Return a warning, or else "". Raises `UsageError`."""
    prepare_painting()
    if path.suffix.lower() == ".gif":
        ensure("animations")
    from emulators.window.app import write_story

    return write_story(story, path)
