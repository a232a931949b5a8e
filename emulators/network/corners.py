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
USUAL_CORNERS = (LONG_BACKLOG, SHORT_BACKLOG, EQUAL_VALUES, EMPTY_VALUES, EQUAL_TIMES, ONE_NODE)
"""Those that the functions for given clients know. Any program can be run with them."""
NO_MIX = "none"
"""As the only name of a mix: no run draws one."""
_NOTHING: Mapping[str, Any] = MappingProxyType({})


class Corner(NamedTuple):
    """A corner case of a workload: what it changes in a run, beside what given code does."""

    constants: Mapping[str, Any] = _NOTHING
    """Values for constants of the exercise, where it has them."""
    network: Mapping[str, Any] = _NOTHING
    """What a scenario would say, over the network of the lecture."""
    devices: int | None = None
    """The number of devices. Where somebody has chosen that, the corner is not drawn."""
    limits: Limits | None = None
    """What such a run needs. Where somebody has chosen limits, the corner is not drawn."""
    share: float = 0.3
    """The share of runs that draw it."""


def drawn_mix(corners: Mapping[str, Corner], seed: object) -> tuple[str, ...]:
    """Return the names of the corners of the run with a seed."""
    names = [
        name for name, corner in corners.items() if Random(f"{name} {seed}").random() < corner.share
    ]
    return tuple(name for name in names if name != SHORT_BACKLOG or LONG_BACKLOG not in names)


def mix_in_words(mix: Iterable[str]) -> str:
    """Return a mix as in ``workload: long backlog, equal values``, or else an empty text."""
    names = [name.replace("_", " ") for name in mix if name != NO_MIX]
    return f"workload: {', '.join(names)}" if names else ""
