"""Exports a run to a file, in the format that its suffix selects, such as .html or .csv."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from emulators.base.files import write_atomically
from emulators.base.usage_error import UsageError, closest_match
from emulators.export.html_page import page
from emulators.export.repeated_run import recorded_data
from emulators.export.run_data import MOST_EVENTS
from emulators.export.svg_diagram import MOST_DRAWN, svg
from emulators.export.text_formats import MERMAID_CHARACTERS, mermaid, shiviz, spreadsheet

__all__ = ["FORMATS", "check_path", "left_out", "recorded_data", "svg", "write"]

FORMATS: dict[str, tuple[str, Callable[[dict[str, Any]], str]]] = {
    ".html": ("an HTML replay of the run", page),
    ".svg": ("the space-time diagram", svg),
    ".mmd": ("a Mermaid sequence diagram", mermaid),
    ".log": ("a ShiViz log", shiviz),
    ".csv": ("a table for spreadsheets", spreadsheet),
}
TEXT_FORMATS = (".mmd", ".log", ".csv")
"""The formats that other programs read, which have the wording of `frozen_text`."""
SLIDES = {".pdf": "slides of the bookmarked steps", ".gif": "the bookmarked steps as an animation"}
"""The formats that the window's painter writes."""


def check_path(path: Path, *endings: str) -> None:
    """Raise `UsageError` for a file with another ending than these, or without a folder."""
    if path.suffix.lower() not in endings:
        hint = closest_match(path.suffix, endings)
        named = f"did you mean {path.stem}{hint}?" if hint else f"try: {path.stem}.html"
        raise UsageError(f"{path} does not end in {', '.join(endings)}; {named}")
    if not path.parent.is_dir():
        raise UsageError(f"cannot write {path}: there is no folder {path.parent}")


def write(data: dict[str, Any], path: Path) -> str:
    """Write the data of a run in the format of a file; return a warning, or an empty text.

    Raises `OSError`.
    """
    text = FORMATS[path.suffix.lower()][1](data)
    write_atomically(path, text.encode())
    if path.suffix.lower() == ".mmd" and len(text) > MERMAID_CHARACTERS:
        return (
            f"{path} has {len(text):,} characters, and Mermaid draws at most "
            f"{MERMAID_CHARACTERS:,}; record a shorter run (--max-messages), or export to .html"
        )
    return left_out(data, path)


def left_out(data: dict[str, Any], path: Path) -> str:
    """Return a warning if the file does not show all events of a run, or an empty text."""
    events = len(data["events"])
    if path.suffix.lower() in (".svg", ".png") and events > MOST_DRAWN:
        return f"{path} shows {MOST_DRAWN:,} of {events:,} events (the last ones); .html shows more"
    if events >= MOST_EVENTS:
        return f"{path} has only the first {MOST_EVENTS:,} events of the run"
    return ""
