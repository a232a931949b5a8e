"""Runs that cannot show what their user expects, by what the lecture says about the algorithm."""

from __future__ import annotations

from emulators.base.usage_error import UsageError
from emulators.course.catalog import current_course
from emulators.course.declaration import Algorithm, Lecture
from emulators.course.roles import role_tables, roles_in
from emulators.runs.config import REAL_PROCESS_TYPES, RunConfig, exercise_file


def describe_role_only(config: RunConfig) -> str:
    """Return in words that the class of a run is a role and what to run, or an empty text."""
    lecture = current_course().get(config.lecture, Lecture())
    try:
        path = exercise_file(config)
        whole = roles_in(lecture, path).get(config.algorithm)
    except (OSError, SyntaxError, ValueError, UsageError):  # said when it is loaded
        return ""
    if whole is None:
        return ""
    is_given = whole in role_tables(path) or config.algorithm in lecture.algorithms[whole].roles
    return f"a role: run {whole if is_given else f'the class that creates it, as {whole} does'}"


def describe_missing_rounds(config: RunConfig) -> str:
    """Return in words that a run has no rounds although its algorithm needs them, or ""."""
    algorithms = current_course().get(config.lecture, Lecture()).algorithms
    if (
        config.type in ("async", *REAL_PROCESS_TYPES)
        and algorithms.get(config.algorithm, Algorithm()).in_rounds
    ):
        return f"{config.algorithm} needs --type sync: it is correct only in a network with rounds"
    return ""
