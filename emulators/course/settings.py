"""Reads course.toml, which has the title of a course, its lectures, and the help that it offers."""

from __future__ import annotations

from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

from emulators.base.input_limits import read_toml
from emulators.base.usage_error import UsageError


class CourseSettings(NamedTuple):
    """The contents of course.toml. If `lectures` is None, the course has all available lectures."""

    title: str = ""
    lectures: list[int] | None = None
    locate: bool = True
    """Whether ``grade --locate`` and its buttons are offered."""


def read_course_settings(file: Path, found: Collection[int]) -> CourseSettings:
    """Read and validate course.toml. Raises `UsageError` for a mistake in it.

    `found` holds the numbers of the lectures that exist. The file may list only these.
    """
    values = read_toml(file, "settings of a course")
    unknown_keys = values.keys() - CourseSettings._fields
    if unknown_keys:
        key = next(iter(unknown_keys))
        raise UsageError(f"{file}: there is no key {key}; the keys are title, lectures and locate")
    title = values.get("title", "")
    if not isinstance(title, str):
        raise UsageError(f'{file}: title must be a string, as in title = "Distributed systems"')
    locate = values.get("locate", True)
    if not isinstance(locate, bool):
        raise UsageError(f"{file}: locate must be true or false, as in locate = false")
    if "lectures" not in values:
        return CourseSettings(title, locate=locate)
    lectures = values["lectures"]
    if not isinstance(lectures, list) or any(type(number) is not int for number in lectures):
        raise UsageError(f"{file}: lectures must be a list of numbers, as in lectures = [0, 42]")
    for number in lectures:
        if number not in found:
            raise UsageError(f"{file}: lecture {number} has no file exercises/exercise{number}.py")
    return CourseSettings(title, lectures, locate)
