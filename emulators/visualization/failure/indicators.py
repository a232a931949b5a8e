"""Sums up the properties of a run (its "lights") in one indicator.

The indicator names the worst outcome. A property with nothing to check is no cause for a warning,
and is only mentioned in the list of all properties.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.base.outcomes import (
    BAD,
    BLOCKED,
    GOOD,
    NEUTRAL,
    NOT_CHECKED,
    NOTHING_TO_CHECK,
    NOTHING_TO_JUDGE,
    OPEN,
    SIGNS,
    VIOLATED,
    count_properties,
    describe_all_holding,
    describe_holding_count,
    describe_violated,
    outcome_name,
)
from emulators.visualization.description import ERROR, Failure, Light
from emulators.visualization.failure.failures import DEADLOCK, NO_FAILURE, title_of


class Label(NamedTuple):
    """What the indicator says, in a `tone`. For a violation it has the `step` of that."""

    text: str
    tone: str
    step: int = -1


def classify_light(light: Light, has_ended: bool) -> str:
    """Return the tone of a light. Before the end, one that nothing speaks against is good."""
    if light.holds is not None:
        return GOOD if light.holds else BAD
    if light.outcome == NOTHING_TO_JUDGE:
        return NEUTRAL
    return OPEN if has_ended or light.outcome else GOOD


def list_indicator_labels(
    lights: Sequence[Light], has_ended: bool, failure: Failure | None = None
) -> list[Label]:
    """Return the ways to word the indicator, the longest first. A run without lights has none.

    A `failure` that no property has noticed, such as an exception, makes the indicator red too.
    """
    by_tone: dict[str, list[Light]] = {BAD: [], OPEN: [], GOOD: [], NEUTRAL: []}
    for light in lights:
        by_tone[classify_light(light, has_ended)].append(light)
    if violated := sorted(by_tone[BAD], key=lambda light: light.step):
        return _labels(_describe_violations(violated), BAD, violated[0].step)
    if failure is not None:
        return _labels([failure.title], BAD, failure.step)
    if by_tone[OPEN]:
        return _labels(_describe_open(by_tone[OPEN]), OPEN)
    if by_tone[GOOD] and not has_ended:
        return _labels(["no violation so far"], GOOD)
    if holding := len(by_tone[GOOD]):
        is_all = holding == len(lights) > 1
        text = describe_all_holding(holding) if is_all else describe_holding_count(holding)
        return _labels([text, "no violation"], GOOD)
    return _labels([NOTHING_TO_CHECK], NEUTRAL) if lights else []


def list_indicator_lines(
    lights: Sequence[Light], has_ended: bool, failure: Failure | None = None
) -> list[list[Label]]:
    """Return the wordings of the indicator as the page of a run takes them: each as a line."""
    return [[label] for label in list_indicator_labels(lights, has_ended, failure)] or [[]]


def _describe_violations(violated: Sequence[Light]) -> list[str]:
    first = violated[0]
    others = len(violated) - 1
    if first.title == title_of(NO_FAILURE):  # "no failure is violated" would read as good news
        text = ERROR
    elif first.title == DEADLOCK:
        text = DEADLOCK
    else:
        text = describe_violated(first.title)
    if others:
        text += f", and {others} more"
    return [text, f"{len(violated)} {VIOLATED}"]


def _describe_open(lights: Sequence[Light]) -> list[str]:
    """Describe the properties that neither hold nor are violated. Blocked ones matter most."""
    if blocked := [light for light in lights if light.outcome == BLOCKED]:
        return [f"{blocked[0].title}: {BLOCKED}", BLOCKED]
    counted = f"{count_properties(len(lights))} {NOT_CHECKED}"
    if len(lights) == 1 and lights[0].outcome:
        return [f"{lights[0].title}: {outcome_name(lights[0].outcome)}", counted]
    return [counted]


def _labels(texts: Sequence[str], tone: str, step: int = -1) -> list[Label]:
    return [Label(f"{SIGNS[tone]} {text}", tone, step) for text in texts]
