"""What the reports of all commands do alike with the chain of a failure."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from emulators.base.source_locations import SourceLocation, is_program_file
from emulators.explanation.answer import Why, WhyLine


def has_chain(why: Why | None) -> bool:
    """Return whether tracing has found anything to show."""
    return why is not None and bool(why.steps or why.lines)


def lacks_faults(why: Why | None, faults: int) -> bool:
    """Return whether the steps of a chain leave out some of so many faults of its run."""
    return faults > sum(step.is_fault for step in (why.steps if why else ()))


def marked_lines(why: Why | None) -> tuple[tuple[str, int], ...]:
    """Return file and number of the marked lines. Failures that share them have one cause."""
    lines = why.lines if why else ()
    return tuple(sorted({(line.file, line.line) for line in lines if line.is_marked}))


def as_shown(why: Why | None, place: SourceLocation | None = None) -> Why:
    """Return a chain, which may be empty; without lines it gets the `place` that a report names."""
    why = why or Why()
    if why.lines or place is None or not is_program_file(place.file):
        return why
    line = WhyLine(place.file, place.line, place.function, "")
    return replace(why, lines=(line,))


def indented(lines: Iterable[str]) -> list[str]:
    """Return the text of a chain as a part of a report; empty lines set off a long one."""
    text = [f"  {line}".rstrip() for line in lines]
    return ["", *text, ""] if len(text) > 1 else text
