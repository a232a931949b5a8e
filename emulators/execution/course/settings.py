"""Reads course.toml, which has the title of a course, its lectures, and how they are graded."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from emulators.support.base.input_limits import read_toml
from emulators.support.base.phrases import listed
from emulators.support.base.usage_error import UsageError

MAX_POINTS = 10_000


class LecturePoints(NamedTuple):
    """A table such as ``[points.1]``. It names tasks, as in ``task 2``, and single cases."""

    points: Mapping[str, float] = {}
    """The points that differ from those in the lecture's suite."""
    required: Sequence[str] | None = None
    """What is a bonus in the suite, but not in this course. None if the table does not say."""


class CourseSettings(NamedTuple):
    """The contents of course.toml. If `lectures` is None, the course has all available lectures."""

    title: str = ""
    lectures: list[int] | None = None
    locate: bool = True
    """Whether ``grade --locate`` and its buttons are offered."""
    points: Mapping[int, LecturePoints] = {}
    template: str | None = None
    """The template by whose tasks all files are graded. If None, it is detected for each file."""


def read_course_settings(file: Path, found: Collection[int]) -> CourseSettings:
    """Read and validate course.toml. Raises `UsageError` for a mistake in it.

    `found` holds the numbers of the lectures that exist. The file may list only these.
    """
    values = read_toml(file, "settings of a course")
    unknown_keys = values.keys() - CourseSettings._fields
    if "required" in unknown_keys:
        raise UsageError(f"{file}: required belongs in the table of a lecture, such as [points.4]")
    if unknown_keys:
        key = next(iter(unknown_keys))
        raise UsageError(
            f"{file}: there is no key {key}; the keys are {listed(CourseSettings._fields)}"
        )
    title = values.get("title", "")
    if not isinstance(title, str):
        raise UsageError(f'{file}: title must be a string, as in title = "Distributed systems"')
    locate = values.get("locate", True)
    if not isinstance(locate, bool):
        raise UsageError(f"{file}: locate must be true or false, as in locate = false")
    template = values.get("template")
    if template not in (None, "ours", "original"):
        raise UsageError(f'{file}: template must be "ours" or "original", as in template = "ours"')
    points = _read_points(values.get("points", {}), file, found)
    lectures = values.get("lectures", [])
    if not isinstance(lectures, list) or any(type(number) is not int for number in lectures):
        raise UsageError(f"{file}: lectures must be a list of numbers, as in lectures = [0, 42]")
    for number in lectures:
        if number not in found:
            raise UsageError(f"{file}: lecture {number} has no file exercises/exercise{number}.py")
    return CourseSettings(title, values.get("lectures"), locate, points, template)


def _read_points(tables: Any, file: Path, lectures: Collection[int]) -> dict[int, LecturePoints]:
    if not isinstance(tables, dict) or not all(type(table) is dict for table in tables.values()):
        raise UsageError(f"{file}: points need a table for each lecture, such as [points.1]")
    points_by_lecture = {}
    for number, table in tables.items():
        if number not in map(str, lectures):
            raise UsageError(f"{file}: [points.{number}] must name a lecture, as [points.1] does")
        required = table.pop("required", None)
        is_list = isinstance(required, list) and all(isinstance(key, str) for key in required)
        if required is not None and not is_list:
            raise UsageError(
                f'{file}, [points.{number}]: required must be a list, as in required = ["task 3"]'
            )
        for key, points in table.items():
            if key in CourseSettings._fields and type(points) not in (int, float):
                raise UsageError(
                    f"{file}: {key} must come before all tables, such as [points.{number}]"
                )
            if type(points) not in (int, float) or not 0 <= points <= MAX_POINTS:
                raise UsageError(
                    f'{file}, [points.{number}]: "{key}" must be a number from 0 to {MAX_POINTS:,}'
                )
        points_by_lecture[int(number)] = LecturePoints(table, required)
    return points_by_lecture
