"""Converts the results and errors of commands to the verdicts that a student sees."""

from __future__ import annotations

from typing import NamedTuple

from emulators.commands.result import CommandResult
from emulators.engine.inspection.device_classes import find_algorithms
from emulators.execution.course.declaration import Score
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.load_errors import UnloadableFile
from emulators.support.base.outcomes import BAD, OPEN, worst
from emulators.support.base.source_locations import SourceLocation, is_library_file
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.ui.checklists.results import Place, Verdict

_MAX_TEXT_LENGTH = 1200
"""A verdict is cut off here, because an exception or an input that it quotes can be very long."""
_MISSPELLING_CUTOFF = 0.8
"""This is higher than usual, because the classes of one lecture often have a word in common."""


class CommandSummary(NamedTuple):
    """The outcome of a command: one sentence, its tone, a hint, and the line that it is about."""

    text: str
    tone: str
    hint: str = ""
    place: SourceLocation | None = None


def summarize_command(result: CommandResult) -> CommandSummary:
    """Extract the parts of a command's result that go into its verdict."""
    return CommandSummary(result.shown_summary, result.shown_tone, result.hint, result.place)


def build_verdict(ending: CommandSummary, score: Score | None = None) -> Verdict:
    """Convert `ending`, the outcome of a command, to a verdict for the student.

    If the run has a `score`, the text starts with it, and the worse of the two tones is used.
    """
    text, tone, hint, location = ending
    if score is not None:
        text = f"{score}. {text}"
        tone = worst(tone, score.tone)
    if len(text) > _MAX_TEXT_LENGTH:
        text = f"{text[:_MAX_TEXT_LENGTH]} …"
    return Verdict(text, tone, hint, to_student_place(location))


def to_student_place(location: SourceLocation | None) -> Place | None:
    """Convert a source location to a `Place`. Return None for a location in a library."""
    if location is None or is_library_file(location.file):
        return None
    return Place(location.file, location.line)


def build_error_verdict(error: UsageError) -> Verdict:
    """Return the verdict for an error that kept a command or a check from starting."""
    single_line = " ".join(str(error).split())
    location = error.location if isinstance(error, UnloadableFile) else None
    return build_verdict(CommandSummary(single_line, BAD, place=location))


def build_missing_class_verdict(config: RunConfig) -> Verdict:
    """Return the verdict for running an algorithm whose class is not in the student's program."""
    existing_classes = find_algorithms(exercise_file(config))
    similar_class = closest_match(config.algorithm, existing_classes, _MISSPELLING_CUTOFF)
    # If the lecture declares both names, they are different algorithms and neither is a typo.
    declared_names = config.declared_lecture.algorithms
    are_both_declared = similar_class in declared_names and config.algorithm in declared_names

    hint = f"Write {config.algorithm}, and then try again."
    if similar_class and not are_both_declared:
        hint = f"Did you mean {similar_class}? {hint}"
    return Verdict(f"Your program has no class {config.algorithm} yet.", OPEN, hint)
