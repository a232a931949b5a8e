"""The option ``--lectures``, which selects the part of a course that is handed out."""

from __future__ import annotations

import argparse
import re

from emulators.execution.course.catalog import current_course
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.bootstrap.course_folders import COURSE_SETTINGS_FILE
from emulators.ui.cli.options.parser import CommandParser


def add_lectures_option(parser: CommandParser) -> None:
    """Add ``--lectures`` to the options of a command."""
    parser.add_argument(
        "--lectures",
        type=_parse_ranges,
        metavar="LIST",
        help=(
            "include only these lectures, as in 0-4,7 (default: those that the folder has, or all "
            "for a new folder)"
        ),
    )


def _parse_ranges(text: str) -> list[range]:
    """Parse a list of numbers and inclusive ranges, such as ``0-4,7``."""
    problem = f"{text!r} is not a list of lectures such as 0-4,7"
    ranges = []
    for part in text.split(","):
        match = re.fullmatch(r" *(?P<first>[0-9]+) *(?:- *(?P<last>[0-9]+) *)?", part)
        if match is None:
            raise argparse.ArgumentTypeError(problem)
        first = int(match["first"])
        last = int(match["last"]) if match["last"] else first
        if first > last:
            raise argparse.ArgumentTypeError(problem)
        ranges.append(range(first, last + 1))
    return ranges


def select_lectures(ranges: list[range] | None, current: list[int] | None = None) -> list[int]:
    """Return the numbers of the course's lectures that are in `ranges`.

    Without `ranges`, these are the `current` lectures of the folder, or all if it has none.

    Raises `UsageError` if a range contains no lecture, or if the course has none. Warns of
    lectures in `ranges` that exist, but are not in the course.
    """
    course = current_course()
    if not ranges and current:
        if unknown := [number for number in current if number not in course]:
            raise UsageError(
                f"the folder has {format_lectures(unknown)}, but this course does not; name the "
                "right course with --course, or other lectures with --lectures"
            )
        return [number for number in course if number in current]
    if not ranges:
        if not course:
            raise UsageError("this course has no lectures")
        return list(course)

    selected_numbers = set()
    for span in ranges:
        numbers = [number for number in course if number in span]
        if not numbers:
            course.lecture(span.start)  # raises the error that lists the available lectures
        selected_numbers.update(numbers)
    omitted = [
        number for number in course.omitted_numbers if any(number in span for span in ranges)
    ]
    if omitted:
        warn(f"{format_lectures(omitted)} will be missing: not listed in {COURSE_SETTINGS_FILE}")
    return [number for number in course if number in selected_numbers]


def format_lectures(numbers: list[int]) -> str:
    """Format lecture numbers with consecutive ones as ranges, as in ``lectures 0-4, 7``."""
    spans: list[range] = []
    for number in numbers:
        if spans and spans[-1].stop == number:
            spans[-1] = range(spans[-1].start, number + 1)
        else:
            spans.append(range(number, number + 1))
    noun = "lectures" if len(numbers) > 1 else "lecture"
    span_texts = [f"{span[0]}-{span[-1]}" if len(span) > 1 else str(span[0]) for span in spans]
    return f"{noun} {', '.join(span_texts)}"
