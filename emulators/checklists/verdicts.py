"""Verdicts for a student, from the results of commands."""

from __future__ import annotations

from typing import NamedTuple

from emulators.base.outcomes import BAD, OPEN, worst
from emulators.base.source_locations import SourceLocation, is_library_file
from emulators.base.usage_error import UsageError, closest_match
from emulators.checklists.results import Place, Verdict
from emulators.commands.result import CommandResult
from emulators.course.declaration import Score
from emulators.inspection.device_classes import find_algorithms
from emulators.runs.config import RunConfig, exercise_file
from emulators.runs.load_errors import UnloadableFile

_LONGEST = 1200
"""Characters of a verdict; an exception or an input that it quotes may have any number."""
_NEAR = 0.8
"""How similar a misspelt name is: the classes of one lecture often have a word in common."""


class CommandSummary(NamedTuple):
    """How a command has ended: one sentence, its tone, what to try, and the line it is about."""

    text: str
    tone: str
    hint: str = ""
    place: SourceLocation | None = None


def summarize_command(result: CommandResult) -> CommandSummary:
    """Return what a result says."""
    return CommandSummary(result.summary, result.tone, result.hint, result.place)


def build_verdict(ending: CommandSummary, score: Score | None = None) -> Verdict:
    """Return the verdict of a command, after the score of its run if it has one."""
    text, tone, hint, place = ending
    if score is not None:
        text = f"{score}. {text}"
        tone = worst(tone, score.tone)
    text = text if len(text) <= _LONGEST else f"{text[:_LONGEST]} …"
    if place is None or is_library_file(place.file):
        return Verdict(text, tone, hint)
    return Verdict(text, tone, hint, Place(place.file, place.line))


def build_error_verdict(error: UsageError) -> Verdict:
    """Return the verdict on what could not begin."""
    place = error.location if isinstance(error, UnloadableFile) else None
    return build_verdict(CommandSummary(" ".join(str(error).split()), BAD, "", place))


def build_missing_class_verdict(config: RunConfig) -> Verdict:
    """Return the verdict on a run of a class that the program does not have."""
    near = closest_match(config.algorithm, find_algorithms(exercise_file(config)), _NEAR)
    are_two = {near, config.algorithm} <= config.declared_lecture.algorithms.keys()
    question = f"Did you mean {near}? " if near and not are_two else ""
    hint = f"{question}Write {config.algorithm}, or choose another class under Options."
    return Verdict(f"Your program has no class {config.algorithm} yet.", OPEN, hint)
