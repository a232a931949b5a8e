"""Guesses what the user meant by a word that is neither an option nor a command."""

from __future__ import annotations

from itertools import pairwise, takewhile
from typing import TYPE_CHECKING

from emulators.commands.example_commands import find_example_runs, suggest_run_options
from emulators.support.bootstrap.file_locations import command

if TYPE_CHECKING:
    from collections.abc import Collection


_SYNONYMS = {
    **dict.fromkeys(("stepping", "step", "steps", "debug", "stepwise"), "--type stepping"),
    **dict.fromkeys(("async", "sync", "process", "zeromq"), "--type {word}"),
    **dict.fromkeys(("grade", "test", "tests"), "{program} grade {lecture}"),
    **dict.fromkeys(("explore", "sweep"), "{program} {word} {run}"),
    **dict.fromkeys(("lectures", "algorithms", "ls"), "--list"),
    **dict.fromkeys(("window", "ui"), "--gui"),
    **dict.fromkeys(("verbose", "all"), "--show-all"),
    **dict.fromkeys(("silent", "q"), "--quiet"),
    **dict.fromkeys(("max-time", "timeout"), "--budget"),
    **dict.fromkeys(("budget", "time"), "--max-time"),
    **dict.fromkeys(("nodes", "n", "processes"), "--devices"),
}
"""Words that users try, with what to type instead. `_look_up_synonym` fills in the braces."""

# How similar a word must be to a known one, from 0 to 1.
_CLOSE_MATCH_CUTOFF = 0.9
_LOOSE_FLAG_CUTOFF = 0.75
_LOOSE_COMMAND_CUTOFF = 0.66


def suggest_correction(typed: str, known: Collection[str]) -> str:
    """Return what the user probably meant by the unknown argument `typed`, or an empty string.

    `known` contains the flags and commands that would have been valid.
    """
    from emulators.support.base.usage_error import closest_match

    flag, _, _ = typed.partition("=")
    word = flag.lstrip("-")
    if word.isdecimal():
        return f"--lecture {word}"
    loose_cutoff = _LOOSE_FLAG_CUTOFF if typed.startswith("-") else _LOOSE_COMMAND_CUTOFF

    exact_match = _find_ignoring_dashes(word.lower(), known)
    close_match = closest_match(word, known, _CLOSE_MATCH_CUTOFF)
    match_by_meaning = _look_up_synonym(word.lower(), known) or suggest_run_options(word)
    loose_match = closest_match(word, known, loose_cutoff)
    return exact_match or close_match or match_by_meaning or loose_match


def _find_ignoring_dashes(word: str, known_words: Collection[str]) -> str:
    for known_word in known_words:
        if known_word.lstrip("-") == word:
            return known_word
    return ""


def _look_up_synonym(word: str, known_words: Collection[str]) -> str:
    """Return what to type instead of a common wrong word, such as "test" for "grade", or ""."""
    suggestion = _SYNONYMS.get(word, "")
    # Each of these two flags is suggested for the other, so check that this command has it.
    if suggestion in ("--budget", "--max-time") and suggestion not in known_words:
        return ""
    if "{program}" in suggestion:
        _, graded_run = find_example_runs()
        suggestion = fill_example(suggestion, graded_run).replace("{program}", command())
    return suggestion.replace("{word}", word)


def suggest_joined_list(word: str, arguments: list[str], lists: Collection[str]) -> str:
    """Suggest ``--devices 3,4`` for ``--devices 3, 4``, where a space has split a list.

    `word` is the stray item in `arguments`. `lists` contains the flags that are known to take a
    list, for which ``--devices 3 4`` is recognized too. Return "" if `word` is no such item.
    """
    for index, argument in enumerate(arguments):
        if not argument.startswith("--"):
            continue
        flag, _, attached_value = argument.partition("=")
        values = [attached_value] if attached_value else []
        values += takewhile(lambda value: not value.startswith("-"), arguments[index + 1 :])
        has_comma_at_gap = any(
            left.endswith(",") or right.startswith(",") for left, right in pairwise(values)
        )
        if word in values[1:] and (has_comma_at_gap or flag in lists):
            items = ",".join(values).split(",")
            joined_items = ",".join(item for item in items if item)
            return f"{flag} {joined_items}"
    return ""


def fill_example(example: str, run: list[str]) -> str:
    """Replace the placeholders ``{run}`` and ``{lecture}`` in an example command line.

    `run` holds the arguments of a run, in the form ``["--lecture", N, "--algorithm", NAME]``.
    """
    run_options = " ".join(run)
    lecture_option = " ".join(run[:2])
    return example.replace("{run}", run_options).replace("{lecture}", lecture_option)
