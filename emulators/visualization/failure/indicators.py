"""Fits the status indicators into one line, by merging those of the properties that hold."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.base.outcomes import BAD, BLOCKED, GOOD, NOT_JUDGED, OPEN
from emulators.visualization.description import Light

SIGNS = {GOOD: "✓", BAD: "✗", OPEN: "○"}
_MOST_UNJUDGED = 2
"""More lights that are not judged are counted: they have one cause, such as an exception."""


class Label(NamedTuple):
    """The words of one light or several, in a `tone`. A violated one has the `step` of that."""

    text: str
    tone: str
    step: int = -1


def tone_of(light: Light, has_ended: bool) -> str:
    """Return the tone of a light. Before the end, one that nothing speaks against is good."""
    if light.holds is None:
        return OPEN if has_ended or light.outcome else GOOD
    return GOOD if light.holds else BAD


def label_of(light: Light, has_ended: bool) -> Label:
    """Return a light by its name; a yellow one also says why it is so."""
    tone = tone_of(light, has_ended)
    words = f"{light.title}: {light.outcome}" if tone == OPEN and light.outcome else light.title
    return Label(f"{SIGNS[tone]} {words}", tone, light.step if tone == BAD else -1)


def lines_of(lights: Sequence[Light], has_ended: bool) -> list[list[Label]]:
    """Return the ways to show lights in a line, the longest first.

    Violated ones come first, then blocked ones; the last of them are the first to be counted.
    """
    good = [light for light in lights if tone_of(light, has_ended) == GOOD]
    others = [light for light in lights if light not in good]
    others.sort(key=lambda light: (light.holds is not False, light.outcome != BLOCKED))
    labels = [label_of(light, has_ended) for light in others]
    whole, short = (_holding(good, has_ended, is_short) for is_short in (False, True))
    unjudged = sum(light.holds is None and light.outcome != BLOCKED for light in others)
    most = len(others) - unjudged * (unjudged > _MOST_UNJUDGED)
    ways = [(most, whole), *((named, short) for named in range(most, -1, -1))]
    return [[*labels[:named], *_counted(others[named:], named > 0), *last] for named, last in ways]


def _holding(lights: Sequence[Light], has_ended: bool, is_short: bool) -> list[Label]:
    """Return one label for the lights that hold, if there are any."""
    count = len(lights)
    subject = f"{count} properties" if count != 1 else f"“{lights[0].title}”"
    verb = ("hold" if count > 1 else "holds") + " so far" * (not has_ended)
    return [Label(f"{SIGNS[GOOD]} {count if is_short else subject} {verb}", GOOD)] if lights else []


def _counted(lights: Sequence[Light], are_more: bool) -> list[Label]:
    violated = sum(light.holds is False for light in lights)
    blocked = sum(light.outcome == BLOCKED for light in lights)
    counts = (
        (violated, "more violated" if are_more else "violated", BAD),
        (blocked, BLOCKED, OPEN),
        (len(lights) - violated - blocked, NOT_JUDGED, OPEN),
    )
    return [Label(f"{SIGNS[tone]} {count} {word}", tone) for count, word, tone in counts if count]
