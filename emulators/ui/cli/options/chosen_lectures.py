"""The options ``--lectures`` and ``--withdraw``, which select what of a course is handed out."""

from __future__ import annotations

import argparse
import re
from collections.abc import Collection, Sequence

from emulators.execution.course.catalog import current_course
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.bootstrap.course_folders import COURSE_SETTINGS_FILE
from emulators.ui.cli.options.parser import CommandParser


def add_lecture_options(parser: CommandParser) -> None:
    """Add ``--lectures`` and ``--withdraw`` to the options of a command."""
    help_texts = {
        "--lectures": "add these lectures, as in 0-4,7 (default: all for a new folder, else none)",
        "--withdraw": "remove these lectures from the folder",
    }
    for flag, text in help_texts.items():
        parser.add_argument(
            flag, type=_parse_ranges, action="extend", default=[], metavar="LIST", help=text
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


def select_lectures(
    added: Sequence[range] = (), withdrawn: Sequence[range] = (), current: Collection[int] = ()
) -> list[int]:
    """Return the lectures that a folder is to have: the `current` and `added`, less `withdrawn`.

    A folder that has no lectures, and for which none are named, gets all. Raises `UsageError`.
    """
    course = current_course()
    if not course:
        raise UsageError("this course has no lectures")
    for span in added:
        if not any(number in span for number in course):
            course.lecture(span.start)  # raises the error that lists the available lectures
    for span in withdrawn:  # It may be gone from the folder, so that a command can be repeated.
        if not any(number in span for number in [*current, *course, *course.omitted_numbers]):
            course.lecture(span.start)

    numbers = {*current, *_filter_by_ranges(course, added)} or set(course)
    numbers -= set(_filter_by_ranges(numbers, withdrawn))
    if dropped := sorted(numbers.difference(course)):
        remedy = "name the right course with --course"
        if set(dropped) <= set(course.omitted_numbers):
            remedy = f"add that to {COURSE_SETTINGS_FILE} again"
        raise UsageError(
            f"the folder has {format_lectures(dropped)}, but this course does not; {remedy}, or "
            f"add --withdraw {','.join(map(str, dropped))}"
        )
    if not numbers:
        raise UsageError("--withdraw would leave no lecture; add another with --lectures")

    omitted = _filter_by_ranges(course.omitted_numbers, added)
    if omitted:
        warn(f"{format_lectures(omitted)} will be missing: not listed in {COURSE_SETTINGS_FILE}")
    return [number for number in course if number in numbers]


def _filter_by_ranges(numbers: Collection[int], ranges: Sequence[range]) -> list[int]:
    return [number for number in numbers if any(number in span for span in ranges)]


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
