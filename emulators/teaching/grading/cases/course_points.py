"""Applies what course.toml says about a lecture's points, for tasks or for single cases.

Points for a task that has no cases declare that the task is marked by hand.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Sequence
from dataclasses import replace

from emulators.execution.course.catalog import current_course
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.support.bootstrap.course_folders import COURSE_SETTINGS_FILE
from emulators.teaching.grading.cases.case import Case, has_only_bonus

_TASK_KEY = re.compile(r"task \w+(\.\w+)?")


def apply_course_points(
    lecture: int, cases: Sequence[Case], skipped_cases: Collection[Case]
) -> list[Case]:
    """Return the cases with the course's points. Raises `UsageError` for a mistake in them.

    Tasks are applied first, then their steps, and then single cases. A key may also name one of the
    `skipped_cases`, because a case can be skipped on some computers only.
    """
    settings = current_course().get_points(lecture)
    _check_keys(lecture, [*cases, *skipped_cases])
    if settings.points and settings.required is None:
        _refuse_unclear_bonus(lecture, cases)
    required_keys = set(settings.required or ())
    cases = [
        replace(case, bonus=case.bonus and required_keys.isdisjoint(_list_keys(case)))
        for case in cases
    ]

    points = {case.name: case.points for case in cases}
    # The key of a task is shorter than those of its steps.
    for key in sorted(settings.points, key=lambda key: (key in points, len(key))):
        if named_cases := _select_cases(key, cases):
            points.update(_distribute(settings.points[key], named_cases))
    return [replace(case, points=points[case.name]) for case in cases]


def find_hand_marked_tasks(lecture: int, declared_cases: Collection[Case]) -> dict[str, float]:
    """Return the course's points for the tasks without cases, by keys such as ``task 1``.

    `declared_cases` are all cases as the suite declares them, including those that it skips.
    """
    # A key that differs from a known one only in its case is a typing mistake.
    known_keys = {key.casefold() for case in declared_cases for key in _list_keys(case)}
    return {
        key: points
        for key, points in current_course().get_points(lecture).points.items()
        if _TASK_KEY.fullmatch(key) and key.casefold() not in known_keys
    }


def _check_keys(lecture: int, declared_cases: Sequence[Case]) -> None:
    settings = current_course().get_points(lecture)
    known_keys = dict.fromkeys(key for case in declared_cases for key in _list_keys(case))
    hand_marked_tasks = find_hand_marked_tasks(lecture, declared_cases)
    for key in (*settings.points, *(settings.required or ())):
        if key not in known_keys and key not in hand_marked_tasks:
            suggestion = closest_match(key, known_keys)
            advice = f' (did you mean "{suggestion}"?)' if suggestion else ""
            defaults = [_format_default(name, declared_cases) for name in known_keys]
            raise UsageError(
                f'{COURSE_SETTINGS_FILE}, [points.{lecture}]: "{key}" is no task or case that can '
                f"earn points{advice}; the suite has {', '.join(defaults)}"
            )


def _refuse_unclear_bonus(lecture: int, cases: Sequence[Case]) -> None:
    """Raise `UsageError` if a lecture has only bonus cases, which its points may mean to require.

    The two readings give different maximums, and so different grades in a sheet.
    """
    tasks = dict.fromkeys(_list_keys(case)[0] for case in cases if not case.given)
    if tasks and has_only_bonus(cases):
        raise UsageError(
            f"{COURSE_SETTINGS_FILE}, [points.{lecture}]: every case of this lecture is a bonus; "
            f"add required = {json.dumps(list(tasks))} to count them toward the maximum, or "
            "required = [] to leave them on top of it"
        )


def _select_cases(key: str, cases: Sequence[Case]) -> list[Case]:
    """Return the cases that share the points of a key. Bonus cases do only if it has no others."""
    named_cases = [case for case in cases if key in _list_keys(case)]
    return [case for case in named_cases if not case.bonus] or named_cases


def _format_default(key: str, cases: Sequence[Case]) -> str:
    named_cases = _select_cases(key, cases)
    setting = f'"{key}" = {sum(case.points for case in named_cases):g}'
    return f"{setting} (bonus)" if named_cases[0].bonus else setting


def _list_keys(case: Case) -> list[str]:
    if case.given:
        return []
    if not case.task or not case.points:
        return [case.name]
    whole_task, _, _ = case.task.partition(".")
    return [f"task {whole_task}", f"task {case.task}", case.name]


def _distribute(total: float, cases: list[Case]) -> dict[str, float]:
    """Divide points among cases in proportion, in hundredths that add up to the total."""
    shares = {}
    for index, case in enumerate(cases[:-1]):
        remaining_weight = sum(later.points for later in cases[index:])
        shares[case.name] = min(total, round(total * case.points / remaining_weight, 2))
        total = round(total - shares[case.name], 6)
    return {**shares, cases[-1].name: total}
