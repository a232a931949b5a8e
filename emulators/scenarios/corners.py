"""Corner cases of a workload, such as a long backlog. Those of one run are its mix."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from random import Random
from types import MappingProxyType
from typing import Any, NamedTuple

from emulators.kernel.time_units import Limits

LONG_BACKLOG, SHORT_BACKLOG = "long_backlog", "short_backlog"
EQUAL_VALUES, EMPTY_VALUES = "equal_values", "empty_values"
EQUAL_TIMES, ONE_NODE = "equal_times", "one_node"
STANDARD_CORNERS = (LONG_BACKLOG, SHORT_BACKLOG, EQUAL_VALUES, EMPTY_VALUES, EQUAL_TIMES, ONE_NODE)
"""Those that the functions for given clients know. Any program can be run with them."""
NO_MIX = "none"
"""As the only name of a mix: no run draws one."""
_NOTHING: Mapping[str, Any] = MappingProxyType({})


class Corner(NamedTuple):
    """A corner case of the workload, such as a long backlog or equal values.

    Many bugs are triggered by an unusual workload rather than by a fault. Declare the corner cases
    that your clients can reach, as in
    `Assumptions(corners={"long_backlog": Corner(constants={"REQUESTS": 25})})`. Each run of
    `stress` or of a suite then draws its own *mix* of them. A plain run has no corner cases, unless
    you select some with `--mix`.

    Provided clients react to the mix through the `mix` namespace. With a corner case named
    `low_load`, only one device at a time has work, as with `--load low`. Long outages and early
    timeouts need no declaration, because the adversary causes them where the assumptions allow it.
    """

    constants: Mapping[str, Any] = _NOTHING
    """Values for constants of the exercise, unless they are set in another way."""
    network: Mapping[str, Any] = _NOTHING
    """Scenario keys that override the lecture's network settings. For example, `{"clock": []}`
    makes all clocks agree.
    """
    devices: int | None = None
    """The number of devices that the corner case needs. If a test case or a user has chosen the
    number, the corner case is not drawn.
    """
    limits: Limits | None = None
    """The limits that the corner case needs. If a test case or a user has chosen limits, the corner
    case is not drawn.
    """
    share: float = 0.3
    """The fraction of runs that include the corner case."""


def draw_mix(corners: Mapping[str, Corner], seed: object) -> tuple[str, ...]:
    """Return the names of the corners of the run with a seed."""
    names = [
        name for name, corner in corners.items() if Random(f"{name} {seed}").random() < corner.share
    ]
    return tuple(name for name in names if name != SHORT_BACKLOG or LONG_BACKLOG not in names)


def format_mix(mix: Iterable[str]) -> str:
    """Return a mix as in ``workload: long backlog, equal values``, or else an empty text."""
    names = [name.replace("_", " ") for name in mix if name != NO_MIX]
    return f"workload: {', '.join(names)}" if names else ""
