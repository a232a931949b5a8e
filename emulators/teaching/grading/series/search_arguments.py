"""Checks and normalizes the arguments of `Submission.schedules`.

A mistake raises `TypeError` or `ValueError`, which the grader reports as a suite error.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from emulators.execution.runs.config import RunConfig
from emulators.search.explore.monitors.conditions import Predicate
from emulators.search.explore.search_options import SearchOptions
from emulators.support.base.errors import UsageError

Goal = str | Predicate
"""A condition on the devices, as a text such as ``devices[0].leader == 2`` or as a function."""


def check_story_arguments(
    has_story: bool,
    story_type: str,
    search_type: str,
    decisions: Sequence[float],
    byzantine: Sequence[int],
) -> None:
    """Raise `ValueError` for an argument that needs a story, or that cannot be used with one."""
    if decisions and not has_story:
        raise ValueError("schedules takes decisions only together with a story")
    if story_type and (not has_story or story_type not in ("sync", search_type)):
        raise ValueError('schedules takes story_type="sync" only, and only with a story')
    if byzantine and has_story:
        raise ValueError("with a story, name the Byzantine devices in its network")


def check_search_options(
    config: RunConfig, options: Mapping[str, Any], goals: Sequence[Goal], has_story: bool
) -> None:
    """Raise `ValueError` for an invalid option of a search."""
    if has_story and options["symmetric"]:
        raise ValueError("schedules: after a story, the devices are not symmetric")
    try:
        SearchOptions(config, goals=tuple(goals), **options)  # The constructor validates them.
    except UsageError as error:
        raise ValueError(f"schedules: {error}") from None


def name_conditions(
    conditions: Sequence[Goal] | Mapping[str, Predicate], keyword: str
) -> list[Goal]:
    """Return goals or invariants as a list, in which the report can quote each function.

    A function in a dictionary is described by its key, and a lambda in a list by its position.
    `keyword` is the name of the argument that has the conditions, for an error message.
    """
    if isinstance(conditions, Mapping):
        return [
            _add_description(function, description, keyword)
            for description, function in conditions.items()
        ]
    if isinstance(conditions, str) or callable(conditions):
        raise TypeError(f"{keyword} takes a list of conditions, or a dictionary that names each")

    named_conditions: list[Goal] = []
    for number, condition in enumerate(conditions, start=1):
        is_anonymous = getattr(condition, "__name__", "") in ("", "<lambda>")
        if isinstance(condition, str) or not is_anonymous:
            named_conditions.append(condition)
        else:
            description = f"condition {number} of the case is true"
            named_conditions.append(_add_description(condition, description, keyword))
    return named_conditions


def _add_description(function: Predicate, description: str, keyword: str) -> Predicate:
    if not callable(function):
        raise TypeError(f"{keyword}: expected a function of the devices, not {function!r}")
    wrapper = partial(function)
    wrapper.__doc__ = description
    return wrapper
