"""Suggestions: what is probably meant by a word that is no option and no command."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.start.file_locations import command

if TYPE_CHECKING:
    from collections.abc import Collection

_MEANT = {
    **dict.fromkeys(("stepping", "step", "steps", "debug", "stepwise"), "--type stepping"),
    **dict.fromkeys(("async", "sync", "process", "zeromq"), "--type {}"),
    **dict.fromkeys(("grade", "test", "tests"), "{program} grade --lecture 1"),
    **dict.fromkeys(("explore", "sweep"), "{program} {} --lecture 1 --algorithm Gossip"),
    **dict.fromkeys(("lectures", "algorithms", "ls"), "--list"),
    **dict.fromkeys(("window", "ui"), "--gui"),
    **dict.fromkeys(("verbose", "all"), "--show-all"),
    **dict.fromkeys(("silent", "q"), "--quiet"),
    **dict.fromkeys(("max-time", "timeout"), "--budget"),
    **dict.fromkeys(("budget", "time"), "--max-time"),
    **dict.fromkeys(("nodes", "n", "processes"), "--devices"),
}
"""What is meant by words that are no options and no commands."""


def suggestion(typed: str, known: Collection[str]) -> str:
    """Return what is probably meant by an unknown option or command, or an empty text."""
    from emulators.usage_error import closest_match

    word = typed.partition("=")[0].lstrip("-")
    if word.isdecimal():
        return f"--lecture {word}"
    exact = next((one for one in known if one.lstrip("-") == word.lower()), "")
    meant = _MEANT.get(word.lower(), "").format(word.lower(), program=command())
    meant = "" if meant in ("--budget", "--max-time") and meant not in known else meant
    misspelt = closest_match(word, known, 0.9)
    nearest = (
        meant
        or _file_or_algorithm(word)
        or closest_match(word, known, 0.75 if typed[:1] == "-" else 0.66)
    )
    return exact or misspelt or nearest


def _file_or_algorithm(word: str) -> str:
    """Return the options that run an exercise file or an algorithm, or an empty text."""
    import os

    from emulators.course.lectures import LECTURES, find_algorithms
    from emulators.start.file_locations import PROJECT

    name = os.path.basename(word).removesuffix(".py")
    for lecture in LECTURES.values():
        file = os.path.join(PROJECT, "exercises", f"{lecture.file}.py")
        try:
            found = find_algorithms(file) if lecture.file else []
        except (OSError, SyntaxError, ValueError):
            continue
        chosen = {one.lower(): one for one in found}.get(name.lower(), "")
        if found and name == lecture.file:
            chosen = next((one for one in found if one in lecture.networks), found[0])
        if chosen:
            return f"--lecture {lecture.number} --algorithm {chosen}"
    return ""
