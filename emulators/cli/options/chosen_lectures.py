"""Option ``--lectures``: the part of a course that is handed out."""

from __future__ import annotations

import argparse
import re
from itertools import groupby

from emulators.base.usage_error import UsageError
from emulators.cli.options.parser import CommandParser
from emulators.course.catalog import current_course


def add_lectures_option(parser: CommandParser) -> None:
    """Add ``--lectures`` to the options of a command."""
    words = "include only these lectures, as in 0-4,7 (default: all)"
    parser.add_argument("--lectures", type=_ranges, metavar="LIST", help=words)


def _ranges(text: str) -> list[range]:
    ranges = []
    for part in text.split(","):
        ends = re.fullmatch(r" *([0-9]+) *(?:- *([0-9]+) *)?", part)
        if not ends or int(ends[1]) > int(ends[2] or ends[1]):
            raise argparse.ArgumentTypeError(f"{text!r} is not a list of lectures such as 0-4,7")
        ranges.append(range(int(ends[1]), int(ends[2] or ends[1]) + 1))
    return ranges


def select_lectures(ranges: list[range] | None) -> list[int]:
    """Return the lectures of the course in some ranges, or all. Raises `UsageError` for none."""
    course = current_course()
    for numbers in ranges or ():
        if not any(number in numbers for number in course):
            course.lecture(numbers.start)  # says which there are
    if not course:
        raise UsageError("this course has no lectures")
    return [number for number in course if not ranges or any(number in span for span in ranges)]


def format_lectures(numbers: list[int]) -> str:
    """Return lectures as in ``lectures 0-4, 7``."""
    groups = groupby(enumerate(numbers), lambda pair: pair[1] - pair[0])
    spans = [[number for _, number in group] for _, group in groups]
    words = (f"{span[0]}-{span[-1]}" if span[1:] else str(span[0]) for span in spans)
    return f"lecture{'s' if numbers[1:] else ''} {', '.join(words)}"
