"""What the reports of all commands do alike with the chain of a failure."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from emulators.base.device_names import NO_NAMES, Names, explain_indices
from emulators.base.source_locations import SourceLocation, is_program_file
from emulators.explanation.answer import Why, WhyLine, WhyStep


def has_chain(why: Why | None) -> bool:
    """Return whether tracing has found anything to show."""
    return why is not None and bool(why.steps or why.lines)


def attach_device_names(why: Why, names: Names, lines: Iterable[WhyLine] = ()) -> Why:
    """Return an explanation that carries the names of its run's devices.

    It gets a note with the index of each device in its steps and `lines` whose name hides that.
    """
    if not names:
        return why
    parts: list[WhyStep | WhyLine] = [*why.steps, *lines]
    note = explain_indices((part.device for part in parts if part.device is not None), names)
    return replace(
        why,
        names=tuple(names.get(index, "") for index in range(max(names) + 1)),
        notes=(*why.notes, note) if note else why.notes,
    )


def get_device_names(why: Why | None) -> Names:
    """Return the names of the devices of an explained run. Without an explanation, none."""
    return NO_NAMES if why is None else why.device_names


def list_shown_lines(why: Why | None) -> tuple[tuple[str, int], ...]:
    """Return the file and number of each line that an explanation shows, sorted."""
    lines = why.lines if why else ()
    return tuple(sorted({(line.file, line.line) for line in lines}))


def add_fallback_line(why: Why | None, place: SourceLocation | None = None) -> Why:
    """Return a chain, which may be empty; without lines it gets the `place` that a report names."""
    why = why or Why()
    if why.lines or place is None or not is_program_file(place.file):
        return why
    line = WhyLine(place.file, place.line, place.function, "")
    return replace(why, lines=(line,))


def indent_chain(lines: Iterable[str]) -> list[str]:
    """Return the text of a chain as a part of a report; empty lines set off a long one."""
    text = [f"  {line}".rstrip() for line in lines]
    return ["", *text, ""] if len(text) > 1 else text
