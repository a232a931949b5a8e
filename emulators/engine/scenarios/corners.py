"""Edge cases of a workload, such as a long backlog. The ones that a run has are its *mix*."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from random import Random
from types import MappingProxyType
from typing import Any, NamedTuple

from emulators.support.base.phrases import listed
from emulators.support.base.time_units import Limits

LONG_BACKLOG = "long_backlog"
SHORT_BACKLOG = "short_backlog"
EQUAL_VALUES = "equal_values"
EMPTY_VALUES = "empty_values"
EQUAL_TIMES = "equal_times"
ONE_NODE = "one_node"
STANDARD_CORNERS = (LONG_BACKLOG, SHORT_BACKLOG, EQUAL_VALUES, EMPTY_VALUES, EQUAL_TIMES, ONE_NODE)
"""The edge cases that the helpers for provided clients know. Any program can run with them."""
NO_MIX = "none"
"""A mix that consists of just this name keeps runs from drawing a mix of their own."""
_EMPTY_MAPPING: Mapping[str, Any] = MappingProxyType({})
_PHRASES = {
    LONG_BACKLOG: "many requests in a row",
    SHORT_BACKLOG: "few requests",
    EQUAL_TIMES: "actions at the same moment",
    ONE_NODE: "all requests to one node",
    "low_load": "one request at a time",
}
"""How a report words the edge cases whose names do not speak for themselves."""


class Corner(NamedTuple):
    """An edge case of the workload, such as a long backlog or equal values.

    Declare the edge cases that your clients can reach, as in
    `Assumptions(corners={"long_backlog": Corner(constants={"REQUESTS": 25})})`. Each run of
    `stress` or of a suite then draws its own *mix* of them. A plain run has no edge cases, unless
    you select some with `--mix`.

    Provided clients react to the mix through the `mix` namespace. With an edge case named
    `low_load`, only one device at a time has work, as with `--load low`. Long outages and early
    timeouts need no declaration, because the adversary causes them where the assumptions allow it.
    """

    constants: Mapping[str, Any] = _EMPTY_MAPPING
    """Values for constants of the exercise, unless they are set in another way."""
    network: Mapping[str, Any] = _EMPTY_MAPPING
    """Scenario keys that override the lecture's network settings. For example, `{"clock": []}`
    makes all clocks agree.
    """
    devices: int | None = None
    """The number of devices that the edge case needs. If a test case or a user has chosen the
    number, the edge case is not drawn.
    """
    limits: Limits | None = None
    """The limits that the edge case needs. If a test case or a user has chosen limits, the edge
    case is not drawn.
    """
    share: float = 0.3
    """The fraction of runs that include the edge case."""


def draw_mix(corners: Mapping[str, Corner], seed: object) -> tuple[str, ...]:
    """Draw the edge cases of the run with this seed, and return their names."""
    names = []
    for name, corner in corners.items():
        # Each edge case has its own generator, so that none affects the draws of the others.
        rng = Random(f"{name} {seed}")
        if rng.random() < corner.share:
            names.append(name)
    if LONG_BACKLOG in names and SHORT_BACKLOG in names:  # these exclude each other
        names.remove(SHORT_BACKLOG)
    return tuple(names)


def describe_mix(mix: Iterable[str]) -> str:
    """Return a phrase such as ``with many requests in a row``, which is empty for no mix."""
    phrases = [_PHRASES.get(name, name.replace("_", " ")) for name in mix if name != NO_MIX]
    return f"with {listed(phrases)}" if phrases else ""


def format_mix(mix: Iterable[str]) -> str:
    """Return a text such as ``edge cases: long backlog, equal values``, or "" for no mix.

    `mix` names the edge cases of a run. `NO_MIX` stands for none, and is left out.
    """
    names = [name.replace("_", " ") for name in mix if name != NO_MIX]
    return f"edge cases: {', '.join(names)}" if names else ""
