"""Recognizes a call of `satisfy` that no wrong answer of a program could fail."""

from __future__ import annotations

import inspect
from collections.abc import Iterator, Sequence
from typing import Any

from emulators.engine.events.model import is_framework_class
from emulators.engine.inspection.check_code import RAISE, find_reachable_names
from emulators.execution.properties.property import Property
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.teaching.grading.execution.graded_run import Judgement

_NO_CHECKS_PROBLEM = (
    'satisfy() has nothing to check: pass it checks, or "all" for the promised properties, or '
    f'"{NO_CHECKS}" if it is enough that no device fails'
)
STORY_DEMANDS = frozenset({RAISE, "until", "throughout", "expect", "fail"})
"""A story can fail only if its code uses one of these names."""


def explain_idle_checks(
    checks: Sequence[Judgement], story: object, config: RunConfig
) -> str | None:
    """Return why neither the checks nor the story, which may be None, can fail; or else None."""
    if story is None:
        return None if checks else _NO_CHECKS_PROBLEM
    if NO_CHECKS in checks or not all(map(_needs_end_of_run, _resolve(checks, config))):
        return None
    if has_demands(story):
        return None
    problem = "its story demands nothing"
    if checks:
        problem += ", and stops the run before properties about the end are checked"
    return f'{problem}: use story.until or assert, or pass "none" to look only for failures'


def has_demands(story: object) -> bool:
    """Return whether a story can fail by itself."""
    return not STORY_DEMANDS.isdisjoint(find_reachable_names(story))


def list_checks_of_end(checks: Sequence[Judgement], config: RunConfig) -> list[str]:
    """Return the course's properties that a story keeps from being checked, except in "all"."""
    classes = _resolve([check for check in checks if check != "all"], config)
    return [
        cls.name or cls.__name__
        for cls in classes
        if _needs_end_of_run(cls) and not is_framework_class(cls)
    ]


def _resolve(checks: Sequence[Judgement], config: RunConfig) -> Iterator[Any]:
    """Yield the class of each property, and each function as it is."""
    for check in checks:
        if isinstance(check, str):
            yield from (factory.kind for factory, _ in config.chosen_properties([check]))
        else:
            yield type(check) if isinstance(check, Property) else check


def _needs_end_of_run(check: object) -> bool:
    if not isinstance(check, type) or not issubclass(check, Property):
        return False
    if check.prefix_closed or not check.is_checked_only_at_end():
        return False
    if any(is_framework_class(base) for base in check.__mro__ if base not in Property.__mro__):
        return is_framework_class(check)
    # Its handlers only collect something for `end`, unless they assert or call another method.
    methods = dict(inspect.getmembers(check, inspect.isfunction))
    names = find_reachable_names(*(methods[name] for name in methods if name.startswith("on_")))
    return names.isdisjoint({RAISE, "violation", *methods})
