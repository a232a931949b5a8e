"""Suggestions: what is probably meant by a word that is no option and no command."""

from __future__ import annotations

import os
from itertools import pairwise, takewhile
from typing import TYPE_CHECKING

from emulators.course.catalog import current_course
from emulators.inspection.device_classes import find_algorithms
from emulators.start.course_folders import SUITES
from emulators.start.file_locations import IN_BROWSER, command

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator

    from emulators.course.declaration import Lecture

_MEANT = {
    **dict.fromkeys(("stepping", "step", "steps", "debug", "stepwise"), "--type stepping"),
    **dict.fromkeys(("async", "sync", "process", "zeromq"), "--type {}"),
    **dict.fromkeys(("grade", "test", "tests"), "{program} grade {lecture}"),
    **dict.fromkeys(("explore", "sweep"), "{program} {} {run}"),
    **dict.fromkeys(("lectures", "algorithms", "ls"), "--list"),
    **dict.fromkeys(("window", "ui"), "--gui"),
    **dict.fromkeys(("verbose", "all"), "--show-all"),
    **dict.fromkeys(("silent", "q"), "--quiet"),
    **dict.fromkeys(("max-time", "timeout"), "--budget"),
    **dict.fromkeys(("budget", "time"), "--max-time"),
    **dict.fromkeys(("nodes", "n", "processes"), "--devices"),
}
"""What is meant by words that are no options and no commands."""


def suggestion(typed: str, known: Collection[str]) -> str:
    """Return what is probably meant by an unknown option or command, or an empty text."""
    from emulators.base.usage_error import closest_match

    word = typed.partition("=")[0].lstrip("-")
    if word.isdecimal():
        return f"--lecture {word}"
    exact = next((one for one in known if one.lstrip("-") == word.lower()), "")
    meant = _MEANT.get(word.lower(), "")
    meant = filled(meant, first_runs()[1]) if "{program}" in meant else meant
    meant = meant.replace("{program}", command()).replace("{}", word.lower())
    meant = "" if meant in ("--budget", "--max-time") and meant not in known else meant
    misspelt = closest_match(word, known, 0.9)
    nearest = (
        meant
        or _file_or_algorithm(word)
        or closest_match(word, known, 0.75 if typed[:1] == "-" else 0.66)
    )
    return exact or misspelt or nearest


def without_spaces(word: str, arguments: list[str], lists: Collection[str]) -> str:
    """Return an option and its values as one list, if a space has cut `word` off it; else "".

    Of the options in `lists` the commas may be missing, too.
    """
    starts = [at for at, typed in enumerate(arguments) if typed.startswith("--")]
    for start in starts:
        option, *rest = arguments[start:]
        option, _, first = option.partition("=")
        values = [first] * bool(first) + [*takewhile(lambda typed: typed[:1] != "-", rest)]
        has_comma = any(left[-1:] == "," or right[:1] == "," for left, right in pairwise(values))
        if word in values[1:] and (has_comma or option in lists):
            return f"{option} {','.join(filter(None, ','.join(values).split(',')))}"
    return ""


def _file_or_algorithm(word: str) -> str:
    """Return the options that run an exercise file or an algorithm, or an empty text."""
    name = os.path.basename(word).removesuffix(".py")
    for lecture, found in _lectures_with_algorithms():
        chosen = {known.lower(): known for known in found}.get(name.lower(), "")
        if name == lecture.file:
            chosen = _usual(lecture)
        if chosen:
            return f"--lecture {lecture.number} --algorithm {chosen}"
    found = _algorithms_in(word) if word.endswith(".py") and word.split() == [word] else []
    return f"--file {word} --algorithm {found[-1]}" if found else ""


def first_runs() -> tuple[list[str], list[str]]:
    """Return the options of two runs to begin with: the course's first, and its first graded."""
    course, runs = current_course(), []
    for lecture, _ in _lectures_with_algorithms():
        runs.append(["--lecture", str(lecture.number), "--algorithm", _usual(lecture)])
        suite = course.locate(lecture.number, SUITES, f"test_lecture{lecture.number}.py")
        if os.path.isfile(suite):
            return runs[0], runs[-1]
    first = next(iter(runs), ["--lecture", "N", "--algorithm", "NAME"])
    return first, first


def filled(example: str, run: list[str]) -> str:
    """Return an example with the options of a run in place of ``{run}`` and ``{lecture}``."""
    return example.replace("{run}", " ".join(run)).replace("{lecture}", " ".join(run[:2]))


def _lectures_with_algorithms() -> Iterator[tuple[Lecture, list[str]]]:
    course = current_course()
    for lecture in course.usable():
        if found := _algorithms_in(
            course.locate(lecture.number, "exercises", f"{lecture.file}.py")
        ):
            yield lecture, found


def _algorithms_in(file: str) -> list[str]:
    try:
        return find_algorithms(file)
    except (OSError, SyntaxError, ValueError):
        return []


def _usual(lecture: Lecture) -> str:
    from emulators.course.roles import algorithms_and_parts, usual_algorithm

    file = current_course().locate(lecture.number, "exercises", f"{lecture.file}.py")
    return usual_algorithm(lecture, algorithms_and_parts(lecture, file)[0] or _algorithms_in(file))


def used_up(budget: float) -> str:
    """Return the hint for a search that has found nothing in so many seconds."""
    more = f"--budget {3 * budget:g}{' in the command below the log' if IN_BROWSER else ''}"
    return f"its time of {budget:g} s is used up; with {more} it searches longer"
