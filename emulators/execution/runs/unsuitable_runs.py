"""Warnings for runs that cannot work, given what the lecture declares about the algorithm."""

from __future__ import annotations

from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import Algorithm, Lecture
from emulators.execution.course.roles import role_tables, roles_in
from emulators.execution.runs.config import REAL_PROCESS_TYPES, RunConfig, exercise_file
from emulators.support.base.usage_error import UsageError


def describe_role_only(config: RunConfig) -> str:
    """If the chosen class is only one role of a system, return advice on what to run instead.

    Otherwise return an empty string.
    """
    lecture = current_course().get(config.lecture, Lecture())
    try:
        path = exercise_file(config)
        system = roles_in(lecture, path).get(config.algorithm)
    except OSError, SyntaxError, ValueError, UsageError:  # reported when the file is loaded
        return ""
    if system is None:  # `system` names the algorithm to which the role belongs
        return ""
    # A role that neither the file's system nor the lecture lists is a subclass of a listed role.
    if system in role_tables(path) or config.algorithm in lecture.algorithms[system].roles:
        return f"a role: run {system}"
    return f"a role: run the class that creates it, as {system} does"


def describe_missing_rounds(config: RunConfig) -> str:
    """Return a warning if the algorithm needs rounds and the run has none, or an empty string."""
    algorithms = current_course().get(config.lecture, Lecture()).algorithms
    needs_rounds = algorithms.get(config.algorithm, Algorithm()).in_rounds
    if needs_rounds and config.type in ("async", *REAL_PROCESS_TYPES):
        return f"{config.algorithm} needs --type sync: the checks of this exercise assume rounds"
    return ""
