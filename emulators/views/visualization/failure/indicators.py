"""Sums up the properties of a run (its "lights") in one indicator.

The indicator names the worst outcome. If the properties hold, it is green unless the run's verdict
has a caveat, such as a device that was not checked.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec.structs import replace

from emulators.support.base.outcomes import (
    BAD,
    BLOCKED,
    GOOD,
    NEUTRAL,
    NOT_CHECKED,
    NOTHING_TO_CHECK,
    NOTHING_TO_JUDGE,
    OPEN,
    SIGNS,
    count_properties,
    describe_all_holding,
    describe_holding_count,
    outcome_name,
)
from emulators.views.visualization.description import ERROR, DeviceView, Failure, Light
from emulators.views.visualization.failure.failures import (
    DEADLOCK,
    NO_FAILURE,
    format_property_title,
)


class Label(NamedTuple):
    """One wording of the indicator. Pages store this class by its name and those of its fields."""

    text: str
    tone: str
    step: int = -1
    """The step of the violation, if there is one."""


def classify_light(light: Light, has_ended: bool) -> str:
    """Return the tone of a property's status: `GOOD`, `BAD`, `OPEN` or `NEUTRAL`.

    While the run goes on, a property counts as good if nothing speaks against it.
    """
    if light.holds is not None:
        return GOOD if light.holds else BAD
    if light.outcome == NOTHING_TO_JUDGE:
        return NEUTRAL
    return OPEN if has_ended or light.outcome else GOOD


def list_indicator_labels(
    lights: Sequence[Light], has_ended: bool, failure: Failure | None = None, caveat: str = ""
) -> list[Label]:
    """Return the ways to word the indicator, the longest first. A run without lights has none.

    A `failure` that no property has noticed, such as an exception, makes the indicator red too.
    """
    lights_by_tone: dict[str, list[Light]] = {BAD: [], OPEN: [], GOOD: [], NEUTRAL: []}
    for light in lights:
        lights_by_tone[classify_light(light, has_ended)].append(light)

    if lights_by_tone[BAD]:
        red_lights = sorted(lights_by_tone[BAD], key=lambda light: light.step)
        return _make_labels(_describe_violations(red_lights), BAD, red_lights[0].step)
    if failure is not None:
        return _make_labels([failure.title], BAD, failure.step)
    if lights_by_tone[OPEN]:
        return _make_labels(_describe_open(lights_by_tone[OPEN]), OPEN)
    if lights_by_tone[GOOD] and caveat:
        holding = describe_holding_count(len(lights_by_tone[GOOD]))
        return _make_labels([f"{holding}; {caveat}", caveat, "no violation"], OPEN)
    if lights_by_tone[GOOD]:
        texts = _describe_holding(len(lights_by_tone[GOOD]), len(lights), has_ended)
        return _make_labels(texts, GOOD)
    if lights:
        return _make_labels([NOTHING_TO_CHECK], NEUTRAL)
    return []


def list_indicator_lines(
    lights: Sequence[Light], has_ended: bool, failure: Failure | None = None, caveat: str = ""
) -> list[list[Label]]:
    """Return the wordings of the indicator in the form that the HTML player reads.

    Each wording is a line with one label. A run without an indicator has one empty line.
    """
    labels = list_indicator_labels(lights, has_ended, failure, caveat)
    if not labels:
        return [[]]
    return [[label] for label in labels]


def _describe_violations(lights: Sequence[Light]) -> list[str]:
    """Return ever shorter texts for the violated properties, given the earliest first.

    A name may be any part of speech, so it appears only in quotes.
    """
    first = lights[0]
    if first.title == format_property_title(NO_FAILURE):  # "no failure" reads as good news.
        texts = [ERROR]
    elif first.title == DEADLOCK:
        texts = [DEADLOCK]
    else:
        texts = [*_quote_sentence("not true", first), f"the check “{first.title}” fails"]
    if len(lights) == 1:
        return [*texts, "a check fails"]
    others = f", and {len(lights) - 1} more"
    return [*(text + others for text in texts), f"{len(lights)} checks fail"]


def _describe_open(lights: Sequence[Light]) -> list[str]:
    """Return texts for properties that neither hold nor are violated. Blocked ones matter most."""
    for light in lights:
        if light.outcome == BLOCKED:
            named_text = f"the check “{light.title}” is {BLOCKED}"
            return [*_quote_sentence("not true yet", light), named_text, BLOCKED]
    count_text = f"{count_properties(len(lights))} {NOT_CHECKED}"
    if len(lights) == 1 and lights[0].outcome:
        return [f"“{lights[0].title}”: {outcome_name(lights[0].outcome)}", count_text]
    return [count_text]


def _quote_sentence(status: str, light: Light) -> list[str]:
    """Return a text with what a property demands, or none if it does not say."""
    if not light.sentence:
        return []
    return [f"{status}: “{light.sentence.removesuffix('.')}”"]


def _describe_holding(holding_count: int, property_count: int, has_ended: bool) -> list[str]:
    if not has_ended:
        return ["no violation so far"]
    if holding_count == property_count and property_count > 1:
        return [describe_all_holding(holding_count), "no violation"]
    return [describe_holding_count(holding_count), "no violation"]


def _make_labels(texts: Sequence[str], tone: str, step: int = -1) -> list[Label]:
    return [Label(f"{SIGNS[tone]} {text}", tone, step) for text in texts]


def flag_shared_roles(
    lights: tuple[Light, ...], devices: Sequence[DeviceView], unique_roles: Mapping[str, str]
) -> tuple[Light, ...]:
    """Return the lights, with an open outcome for each whose unique role several devices show.

    That need not be a violation: one of them may still give way, or be exempt after a restart.
    """
    for property_name, role in unique_roles.items():
        count = [_shows_role(view, role) for view in devices].count(True)
        if count < 2:
            continue
        name = format_property_title(property_name)
        outcome = f"there are {count} now"
        lights = tuple(
            replace(light, holds=None, outcome=outcome)
            if light.name == name and light.holds is not False
            else light
            for light in lights
        )
    return lights


@lru_cache(maxsize=4096)
def _shows_role(view: DeviceView, role: str) -> bool:
    if view.is_down:
        return False
    return any(mark.kind == "role" and mark.text == role for mark in view.marks)
