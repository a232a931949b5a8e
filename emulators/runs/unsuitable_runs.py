"""Runs that cannot show what their user expects, by what the lecture says about the algorithm."""

from __future__ import annotations

from emulators.course.catalog import current_course
from emulators.course.declaration import Algorithm, Lecture
from emulators.course.device_classes import find_bases
from emulators.course.roles import roles_in
from emulators.runs.config import REAL, RunConfig, exercise_file
from emulators.usage_error import UsageError


def only_a_role(config: RunConfig) -> str:
    """Return in words that the class of a run is a role and what to run, or an empty text."""
    lecture = current_course().get(config.lecture, Lecture())
    if not any(known.roles for known in lecture.algorithms.values()):
        return ""
    try:
        bases = find_bases(exercise_file(config))
    except (OSError, SyntaxError, ValueError, UsageError):  # said when it is loaded
        return ""
    whole = roles_in(lecture, bases).get(config.algorithm)
    if whole is None:
        return ""
    is_given = config.algorithm in lecture.algorithms[whole].roles
    return f"a role: run {whole if is_given else f'the class that makes it, as {whole} does'}"


def lack_of_rounds(config: RunConfig) -> str:
    """Return in words that a run has no rounds although its algorithm needs them, or ""."""
    algorithms = current_course().get(config.lecture, Lecture()).algorithms
    if config.type in ("async", *REAL) and algorithms.get(config.algorithm, Algorithm()).in_rounds:
        return f"{config.algorithm} needs --type sync: it is right only in a network with rounds"
    return ""
