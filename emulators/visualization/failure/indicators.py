"""Fits the status indicators ("lights") of a run's properties into one line.

The properties that hold share one label, and so do those that had nothing to check. Every other
property needs attention, so it keeps its own label for as long as there is room.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from emulators.base.outcomes import (
    BAD,
    BLOCKED,
    GOOD,
    NEUTRAL,
    NOT_JUDGED,
    NOTHING_TO_CHECK,
    NOTHING_TO_JUDGE,
    OPEN,
    SIGNS,
    VIOLATED,
    describe_holding_count,
    describe_holds,
    describe_nothing_to_check,
    outcome_name,
)
from emulators.visualization.description import Light

_MOST_UNJUDGED = 2
"""More lights that are not judged are counted: they have one cause, such as an exception."""


class Label(NamedTuple):
    """The words of one light or several, in a `tone`. A violated one has the `step` of that."""

    text: str
    tone: str
    step: int = -1


def tone_of(light: Light, has_ended: bool) -> str:
    """Return the tone of a light. Before the end, one that nothing speaks against is good."""
    if light.holds is not None:
        return GOOD if light.holds else BAD
    if light.outcome == NOTHING_TO_JUDGE:
        return NEUTRAL
    return OPEN if has_ended or light.outcome else GOOD


def label_of(light: Light, has_ended: bool) -> Label:
    """Return a light by its name; a yellow one also says why it is so."""
    tone = tone_of(light, has_ended)
    text = light.title
    if tone == OPEN and light.outcome:
        text += f": {outcome_name(light.outcome)}"
    return _label(text, tone, light.step if tone == BAD else -1)


def lines_of(lights: Sequence[Light], has_ended: bool) -> list[list[Label]]:
    """Return the ways to show lights in a line, the longest first.

    Violated ones come first, then blocked ones; the last of them are the first to be counted.
    """
    notable = [light for light in lights if tone_of(light, has_ended) in (BAD, OPEN)]
    notable.sort(key=lambda light: (light.holds is not False, light.outcome != BLOCKED))
    labels = [label_of(light, has_ended) for light in notable]
    unjudged = sum(light.holds is None and light.outcome != BLOCKED for light in notable)
    max_named = len(notable) - unjudged if unjudged > _MOST_UNJUDGED else len(notable)

    def line(named: int, is_short: bool) -> list[Label]:
        counted = _counted(notable[named:], are_more=named > 0)
        return [*labels[:named], *counted, *_unremarkable(lights, has_ended, is_short)]

    short_lines = [line(named, is_short=True) for named in range(max_named, -1, -1)]
    return [line(max_named, is_short=False), *short_lines]


def _unremarkable(lights: Sequence[Light], has_ended: bool, is_short: bool) -> list[Label]:
    """Return a label for the lights that hold, and one for those with nothing to check.

    A short line leaves out the second, unless there is nothing else to say.
    """
    holding = [light for light in lights if tone_of(light, has_ended) == GOOD]
    idle_count = sum(tone_of(light, has_ended) == NEUTRAL for light in lights)
    labels = []
    if holding:
        text = _describe_holding(holding, is_short)
        labels.append(_label(text if has_ended else f"{text} so far", GOOD))
    if idle_count and (not is_short or idle_count == len(lights)):
        if has_ended:
            labels.append(_label(describe_nothing_to_check(idle_count), NEUTRAL))
        else:
            labels.append(_label(f"{idle_count} with {NOTHING_TO_CHECK}", NEUTRAL))
    return labels


def _describe_holding(lights: Sequence[Light], is_short: bool) -> str:
    count = len(lights)
    if is_short:
        return "1 holds" if count == 1 else f"{count} hold"
    if count == 1:
        return describe_holds(f"“{lights[0].title}”")
    return describe_holding_count(count)


def _counted(lights: Sequence[Light], are_more: bool) -> list[Label]:
    """Return a label with a count for each outcome of some lights that have no room for a name."""
    outcomes: Counter[str] = Counter()
    for light in lights:
        if light.holds is False:
            outcomes[VIOLATED] += 1
        elif light.outcome == BLOCKED:
            outcomes[BLOCKED] += 1
        else:
            outcomes[NOT_JUDGED] += 1
    labels = []
    for outcome, count in outcomes.items():
        if outcome != VIOLATED:
            labels.append(_label(f"{count} {outcome_name(outcome)}", OPEN))
        elif are_more:
            labels.append(_label(f"{count} more {VIOLATED}", BAD))
        else:
            labels.append(_label(f"{count} {VIOLATED}", BAD))
    return labels


def _label(text: str, tone: str, step: int = -1) -> Label:
    return Label(f"{SIGNS[tone]} {text}", tone, step)
