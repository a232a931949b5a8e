"""Suggestions: what is probably meant by a word that is no option and no command."""

from __future__ import annotations

from itertools import pairwise, takewhile
from typing import TYPE_CHECKING

from emulators.bootstrap.file_locations import command
from emulators.commands.example_commands import find_example_runs, suggest_run_options

if TYPE_CHECKING:
    from collections.abc import Collection


_MEANT = {
    **dict.fromkeys(("stepping", "step", "steps", "debug", "stepwise"), "--type stepping"),
    **dict.fromkeys(("async", "sync", "process", "zeromq"), "--type {}"),
    **dict.fromkeys(("grade", "test", "tests"), "{program} grade {lecture}"),
    **dict.fromkeys(("explore", "sweep"), "{program} {} {run}"),
    **dict.fromkeys(("lectures", "algorithms", "ls"), "--list"),
    **dict.fromkeys(("window", "ui"), "--gui"),
    **dict.fromkeys(("verbose", "all"), "--show-all"),
    **dict.fromkeys(("silent", "q"), "--quiet"),
    **dict.fromkeys(("max-time", "timeout"), "--budget"),
    **dict.fromkeys(("budget", "time"), "--max-time"),
    **dict.fromkeys(("nodes", "n", "processes"), "--devices"),
}
"""What is meant by words that are no options and no commands."""


def suggest_correction(typed: str, known: Collection[str]) -> str:
    """Return what is probably meant by an unknown option or command, or an empty text."""
    from emulators.base.usage_error import closest_match

    word = typed.partition("=")[0].lstrip("-")
    if word.isdecimal():
        return f"--lecture {word}"
    exact = next((one for one in known if one.lstrip("-") == word.lower()), "")
    meant = _MEANT.get(word.lower(), "")
    meant = fill_example(meant, find_example_runs()[1]) if "{program}" in meant else meant
    meant = meant.replace("{program}", command()).replace("{}", word.lower())
    meant = "" if meant in ("--budget", "--max-time") and meant not in known else meant
    misspelt = closest_match(word, known, 0.9)
    nearest = (
        meant
        or suggest_run_options(word)
        or closest_match(word, known, 0.75 if typed[:1] == "-" else 0.66)
    )
    return exact or misspelt or nearest


def suggest_joined_list(word: str, arguments: list[str], lists: Collection[str]) -> str:
    """Return an option and its values as one list, if a space has cut `word` off it; else "".

    Of the options in `lists` the commas may be missing, too.
    """
    starts = [at for at, typed in enumerate(arguments) if typed.startswith("--")]
    for start in starts:
        option, *rest = arguments[start:]
        option, _, first = option.partition("=")
        values = [first] * bool(first) + [*takewhile(lambda typed: typed[:1] != "-", rest)]
        has_comma = any(left[-1:] == "," or right[:1] == "," for left, right in pairwise(values))
        if word in values[1:] and (has_comma or option in lists):
            return f"{option} {','.join(filter(None, ','.join(values).split(',')))}"
    return ""


def fill_example(example: str, run: list[str]) -> str:
    """Return an example with the options of a run in place of ``{run}`` and ``{lecture}``."""
    return example.replace("{run}", " ".join(run)).replace("{lecture}", " ".join(run[:2]))
