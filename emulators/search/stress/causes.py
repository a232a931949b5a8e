"""Lists what the shrinker may remove from a run with a shared clock, and removes it.

Such a run keeps its timing and its messages. Its *causes* are what was done to it from outside: the
faults of its network and of its attack, the actions of a user, and the cues of a suite.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Any, NamedTuple

from emulators.engine.scenarios.attack import Attack, MessageName
from emulators.engine.scenarios.network import FAULT_BY_TABLE, Network
from emulators.execution.runs.config import RunConfig
from emulators.search.explore.counterexample.delta_debugging import Minimizer

_NETWORK_TABLES = sorted(name for name, kind in FAULT_BY_TABLE.items() if not kind.affects_message)
"""The attributes of a `Network` that list scheduled faults."""
_NETWORK_GROUP, _ATTACK_GROUP, _DRAW_GROUP, _ACTION_GROUP, _CUE_GROUP = range(5)
"""The groups of similar causes, as values of `Cause.device`."""


class Cause(NamedTuple):
    """Something that may be removed from a run with a shared clock."""

    device: int
    """Not a real device. `minimize` first removes the items of each "device" in bulk, so this
    numbers the groups of similar causes."""
    source: str
    """Where it comes from: one of `_NETWORK_TABLES`, "faults", "draws", "actions" or "cues"."""
    item: Any
    """The entry there. For "faults" it is an index, and for "draws" the name of a message."""


PLACEHOLDER_CAUSE = Cause(device=-1, source="", item=None)
"""Begins each list of causes, because `minimize` never removes the first item."""


def list_causes(config: RunConfig, faulty_messages: Iterable[MessageName]) -> list[Cause]:
    """Return the faults, actions and cues that the shrinker may remove from a run.

    `faulty_messages` names the messages that were lost, duplicated or changed. If the attack has no
    fault for such a message, a random draw of the network caused it, and that draw is listed
    instead.

    The list starts with a placeholder, because `minimize` never removes the first item. The causes
    come in groups, each of which `minimize` first tries to remove as a whole.
    """
    attack = config.attack or Attack()
    network = config.network or Network()
    attacked_messages = {fault.message for fault in attack.faults}
    causes = [PLACEHOLDER_CAUSE]
    for table in _NETWORK_TABLES:
        causes += [Cause(_NETWORK_GROUP, table, entry) for entry in getattr(network, table)]
    causes += [
        Cause(_ATTACK_GROUP, "faults", index)
        for index, fault in enumerate(attack.faults)
        if fault.kind != "restart"
    ]
    causes += [
        Cause(_DRAW_GROUP, "draws", name)
        for name in faulty_messages
        if name not in attacked_messages
    ]
    causes += [Cause(_ACTION_GROUP, "actions", action) for action in config.actions]
    causes += [Cause(_CUE_GROUP, "cues", cue) for cue in attack.cues]
    return causes


def items_from(causes: list[Cause], source: str) -> tuple[Any, ...]:
    """Return the items of those causes that come from one source."""
    return tuple(cause.item for cause in causes if cause.source == source)


def drop_all_causes(minimizer: Minimizer[Cause]) -> None:
    """Try the run without any of its causes, in case it fails by itself."""
    minimizer.offer([PLACEHOLDER_CAUSE])


def keep_only_causes(config: RunConfig, causes: list[Cause]) -> RunConfig:
    """Return the configuration with only these of its causes.

    A cause is a fault, a user action or a scheduled call that may contribute to a failure. Restarts
    always stay. The recorded decisions are dropped, because they belong to the original run.
    """
    network = config.network
    if network is not None:
        tables: dict[str, Any] = {table: items_from(causes, table) for table in _NETWORK_TABLES}
        network = replace(network, **tables)

    attack = config.attack or Attack()
    kept_indices = set(items_from(causes, "faults"))
    faults = tuple(
        fault
        for index, fault in enumerate(attack.faults)
        if index in kept_indices or fault.kind == "restart"
    )
    # The variant may fail later than the original, so it is not cut off at the same time. With
    # `stays_open`, however, `end` also keeps the run from finishing early, and so it remains.
    end = attack.end if attack.stays_open else None
    attack = attack._replace(faults=faults, cues=items_from(causes, "cues"), end=end)
    actions = items_from(causes, "actions")
    return replace(config, network=network, attack=attack, actions=actions, decisions=())
