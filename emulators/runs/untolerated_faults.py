"""What a run has done to an algorithm that the algorithm is not declared to survive."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import TYPE_CHECKING

from emulators.base.phrases import listed
from emulators.course.declaration import NO_LECTURE, Algorithm
from emulators.events.statistics import Statistics
from emulators.runs.config import RunConfig
from emulators.scenarios.fault_kinds import FAULT_BY_ATTACK, FAULT_BY_EVENT, FAULT_KINDS
from emulators.scenarios.network import Network

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.scenarios.actions import Action


def describe_untolerated_faults(
    config: RunConfig, statistics: Statistics, liars: Collection[int], too_late: Iterable[str] = ()
) -> str:
    """Return in words under which conditions of a run nothing is promised, or an empty text.

    `too_late` are the kinds of events that began only after the run had gone wrong.
    """
    if config.lecture == NO_LECTURE:
        return ""
    declared, actions = config.declared_algorithm, {action.kind for action in config.actions}
    happened = {*_faults(config, statistics), *(["byzantine"] if liars else [])}
    happened |= {*_faults_of_attack(config, statistics, liars)}
    late = {FAULT_BY_EVENT[kind].name for kind in too_late if kind in FAULT_BY_EVENT}
    late.discard("byzantine")  # a liar may have lied before without changing a message
    happened = (happened | actions & {"timeout"}) - {*(declared.survives or ()), *late}
    if not _needs_timely_messages(declared):
        happened.discard("timeout")
    words = [kind.label for name, kind in FAULT_KINDS.items() if name in happened]
    parts = [f"is not meant to survive {listed(words)}"] if words else []
    in_rounds = config.type == "sync" or (config.type == "stepping" and config.synchronous)
    if declared.in_rounds and (not in_rounds or "swap" in actions):
        parts.append("is meant for rounds only (--type sync)")
    return f"{config.algorithm} {', and '.join(parts)}" if parts else ""


def describe_untolerated_action(config: RunConfig, action: Action) -> str:
    """Return in words that an action is outside the model of an algorithm, or an empty text."""
    if config.lecture == NO_LECTURE or not action.fault_name:
        return ""
    declared, name = config.declared_algorithm, action.fault_name
    is_beyond = name not in (declared.survives or ())
    if name == "timeout":
        is_beyond = _needs_timely_messages(declared)
    return f"{config.algorithm} is not meant to survive {FAULT_KINDS[name].label}" * is_beyond


def _needs_timely_messages(declared: Algorithm) -> bool:
    """Return whether no message may be late; any other bound is among `broken_assumptions`."""
    return declared.in_rounds or "delay" not in (declared.survives or ())


def _faults(config: RunConfig, counted: Statistics) -> Iterator[str]:
    """Return the faults that were asked for, and have happened.

    Those of a lecture's own network are what its algorithms are made for.
    """
    network, plan = config.network or Network(), config.plan
    links, actions = network.links, {action.fault_name for action in config.actions}
    loses = (
        network.loss
        or (plan and plan.losses)
        or "loss" in actions
        or any(link.loss for link in links)
    )
    doubles = network.duplicate or (plan and plan.duplicates) or "duplicate" in actions
    crashes = network.crashes or (plan and plan.crashes) or "crash" in actions
    is_slow = network.latency or "delay" in actions or any(link.latency for link in links)
    found = {
        "loss": counted.lost and loses,
        "duplicate": counted.duplicated and (doubles or any(link.duplicate for link in links)),
        "delay": counted.rounds and (is_slow or network.pauses),
        "partition": "partition" in actions or (counted.partitions and network.partitions),
        "crash": counted.crashes and crashes,
        "restart": counted.restarts
        and (crashes or (plan and plan.restarts) or "restart" in actions),
        "byzantine": counted.corrupted,
    }
    return (fault for fault, has_happened in found.items() if has_happened)


def _faults_of_attack(
    config: RunConfig, counted: Statistics, liars: Collection[int]
) -> Iterator[str]:
    """Return the faults of an adversary. What it does to the messages of a liar is a lie."""
    if config.attack is None:
        return
    for place, fault in enumerate(faults := config.attack.faults):
        if fault.kind == "crash":
            back = (later.device for later in faults[place:] if later.kind == "restart")
            yield "crash" if fault.lasts is None and fault.device not in back else "restart"
        elif FAULT_BY_ATTACK[fault.kind].is_always_allowed:
            continue
        elif fault.message is None or fault.message.sender not in liars:
            yield FAULT_BY_ATTACK[fault.kind].name
    if config.has_own_clocks:  # such a run may end before a device is back
        may_return = "restart" in (config.declared_algorithm.survives or ())
        found = {
            "delay": True,
            "loss": counted.lost and not counted.crashes,
            "duplicate": counted.duplicated,
            "crash": counted.crashes > counted.restarts and not may_return,
            "restart": counted.restarts,
        }
        yield from (fault for fault, has_happened in found.items() if has_happened)
