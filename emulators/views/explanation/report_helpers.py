"""Helpers for the reports that include an explanation, shared by all commands.

The *chain* of a failure is the steps and lines of its explanation. Most functions here accept None,
because a report may not have an explanation. The text of an explanation is written elsewhere; the
docstring of the package says where.
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from emulators.support.base.device_names import NO_NAMES, Names, explain_indices
from emulators.support.base.source_locations import SourceLocation, is_program_file
from emulators.support.base.wrapping import get_terminal_width
from emulators.views.explanation.answer import Why, WhyLine, WhyStep

_INDENT = "  "


def has_chain(why: Why | None) -> bool:
    """Return whether an explanation has any steps or lines to show."""
    return why is not None and bool(why.steps or why.lines)


def attach_device_names(why: Why, names: Names) -> Why:
    """Return a copy of an explanation that includes the names of the run's devices.

    If the name of a device in its steps or lines does not reveal the index, a note gives it.
    """
    if not names:
        return why
    parts: list[WhyStep | WhyLine] = [*why.steps, *why.lines]
    devices = [part.device for part in parts if part.device is not None]
    notes = why.notes
    if note := explain_indices(devices, names):
        notes += (note,)
    names_by_index = tuple(names.get(index, "") for index in range(max(names) + 1))
    return replace(why, names=names_by_index, notes=notes)


def get_device_names(why: Why | None) -> Names:
    """Return the names of the devices in an explanation, or no names if there is none."""
    return NO_NAMES if why is None else why.device_names


def list_shown_lines(why: Why | None) -> tuple[tuple[str, int], ...]:
    """Return the file and number of each line that an explanation shows, sorted."""
    if why is None:
        return ()
    locations = {(line.file, line.line) for line in why.lines}
    return tuple(sorted(locations))


def add_fallback_line(why: Why | None, location: SourceLocation | None = None) -> Why:
    """Give an explanation that has no lines the `location` of the failure as its only line.

    None counts as an empty explanation. A location outside the student's program is ignored.
    """
    if why is None:
        why = Why()
    if why.lines or location is None or not is_program_file(location.file):
        return why
    line = WhyLine(location.file, location.line, location.function, code="")
    return replace(why, lines=(line,))


def format_chain(why: Why, width: int | None = None) -> list[str]:
    """Return an explanation as part of a report, wrapped to `width` or else to the terminal."""
    width = width or get_terminal_width()
    return indent_chain(why.text(width - len(_INDENT) if width else None))


def format_failure_chain(why: Why) -> list[str]:
    """Return the turns that led to a failure, and then its slip, which must not scroll away."""
    turns = replace(why, sentence="")
    slip = Why(sentence=why.sentence)
    return [*format_chain(turns), *format_chain(slip)]


def indent_chain(lines: Iterable[str]) -> list[str]:
    """Indent the text of an explanation for a report. A blank line sets off what follows it."""
    rows = [f"{_INDENT}{line}".rstrip() for line in lines]
    return [*rows, ""] if rows else []
