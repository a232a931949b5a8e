"""Exports a run to a file, in the format that its suffix selects, such as .html or .csv."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from emulators.support.base.files import write_atomically
from emulators.support.base.output_checks import check_output_file
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.views.export.html_page import render_page
from emulators.views.export.run_data import MAX_EVENTS
from emulators.views.export.svg_diagram import MAX_DRAWN_EVENTS, render_svg
from emulators.views.export.text_formats import (
    MAX_MERMAID_LENGTH,
    render_csv,
    render_mermaid,
    render_shiviz,
)


class ExportFormat(NamedTuple):
    """How a format is described to the user, and the function that renders a run's data in it."""

    description: str
    render: Callable[[dict[str, Any]], str]


FORMATS = {
    ".html": ExportFormat("an HTML replay of the run", render_page),
    ".svg": ExportFormat("the space-time diagram", render_svg),
    ".mmd": ExportFormat("a Mermaid sequence diagram", render_mermaid),
    ".log": ExportFormat("a ShiViz log", render_shiviz),
    ".csv": ExportFormat("a table for spreadsheets", render_csv),
}
TEXT_FORMATS = (".mmd", ".log", ".csv")
"""The formats that other programs read, which have the wording of `frozen_text`."""
SLIDE_FORMATS = {
    ".pdf": "slides of the bookmarked steps",
    ".gif": "the bookmarked steps as an animation",
}
"""The descriptions of the formats that the window's painter writes."""


def check_path(path: Path, *endings: str) -> None:
    """Raise `UsageError` unless a path has one of the suffixes `endings`, and can be written."""
    if path.suffix.lower() not in endings:
        similar_suffix = closest_match(path.suffix, endings)
        if similar_suffix:
            hint = f"did you mean {path.stem}{similar_suffix}?"
        else:
            hint = f"try: {path.stem}.html"
        raise UsageError(f"{path} does not end in {', '.join(endings)}; {hint}")
    if not path.parent.is_dir():
        raise UsageError(f"cannot write {path}: there is no folder {path.parent}")
    check_output_file(path, path.suffix)


def write_export(data: dict[str, Any], path: Path) -> str:
    """Write the data of a run in the format that the path's suffix selects.

    Return a warning for the user, or "" if there is none. Raises `OSError`.
    """
    suffix = path.suffix.lower()
    text = FORMATS[suffix].render(data)
    write_atomically(path, text.encode())
    if suffix == ".mmd" and len(text) > MAX_MERMAID_LENGTH:
        return (
            f"{path} has {len(text):,} characters, and Mermaid draws at most "
            f"{MAX_MERMAID_LENGTH:,}; record a shorter run (--max-messages), or export to .html"
        )
    return describe_omitted_events(data, path)


def describe_omitted_events(data: dict[str, Any], path: Path) -> str:
    """Return a warning if an exported file does not show all events of a run, or else ""."""
    event_count = len(data["events"])
    if path.suffix.lower() in (".svg", ".png") and event_count > MAX_DRAWN_EVENTS:
        return (
            f"{path} shows {MAX_DRAWN_EVENTS:,} of {event_count:,} events (the last ones); "
            ".html shows more"
        )
    if event_count == MAX_EVENTS:  # Data with more events was collected without the limit.
        return f"{path} has only the first {MAX_EVENTS:,} events of the run"
    return ""
