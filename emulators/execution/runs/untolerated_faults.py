"""Finds the kinds of faults in a run that the checks of its exercise assume not to happen.

A violation under such a fault may be no bug, so the verdict of a failed run mentions the fault. The
algorithm itself may well survive it: `survives` only declares what the course tests. For faults
that are tested, but only within bounds, see `assumptions`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from emulators.engine.events.statistics import Statistics
from emulators.engine.scenarios.fault_kinds import FAULT_BY_ATTACK, FAULT_BY_EVENT, FAULT_KINDS
from emulators.execution.course.declaration import Assumptions
from emulators.execution.runs.config import RunConfig
from emulators.support.base.phrases import listed
from emulators.support.base.time_units import ROUND

if TYPE_CHECKING:  # not imported at run time, so that an ordinary run starts faster
    from emulators.engine.scenarios.attack import Attack

NEEDS_ROUNDS = "rounds (--type sync)"
NO_OVERTAKING = "no message is held back for another"
"""Verdicts and their JSON have these two assumptions in other words than the screen."""


def list_untolerated_faults(
    config: RunConfig,
    statistics: Statistics,
    liars: Collection[int],
    too_late: Iterable[str] = (),
    violated: Collection[str] = (),
) -> Iterator[str]:
    """Yield what the checks assume in vain about a run's kinds of faults, and about its rounds.

    Each phrase continues "the checks assume". `liars` are the Byzantine devices. `too_late` are the
    kinds of events that first happened after the run had gone wrong, and so cannot be to blame.
    `violated` are the names of the properties that the run has violated.
    """
    declared = config.declared_algorithm
    tolerated = set(declared.survives or ())
    if "delay" in tolerated and not declared.in_rounds:
        tolerated.add("timeout")  # `assumptions` checks any bound on delays instead.
    for fault, demanded in (declared.assumes or Assumptions()).safe_despite.items():
        if any(name in violated for name in demanded):
            tolerated.add(fault)
    if config.comes_from_case:
        case_actions = tuple(action for action in config.actions if action.ends_story)
        tolerated |= _faults_in_run(replace(config, actions=case_actions), statistics, liars)
    late_faults = {FAULT_BY_EVENT[kind].name for kind in too_late if kind in FAULT_BY_EVENT}
    late_faults.discard("byzantine")  # a device may have lied earlier without changing a message
    untolerated = _faults_in_run(config, statistics, liars) - late_faults - tolerated

    if "crash" in untolerated and "restart" in tolerated:  # The checks do crash devices.
        untolerated.remove("crash")
        if statistics.crashes > statistics.restarts:
            yield "that a crashed device restarts"
    labels = {name: fault.label for name, fault in FAULT_KINDS.items() if name in untolerated}
    if "partition" in labels and any(action.kind == "cut" for action in config.actions):
        labels["partition"] = "cut links"
    if labels:
        yield listed(f"no {label}" for label in labels.values())
    has_swapped_timing = any(action.kind == "swap" for action in config.actions)
    leaves_rounds = has_swapped_timing or config.becomes_untimed
    if declared.in_rounds and (leaves_rounds or not config.starts_in_rounds):
        yield NEEDS_ROUNDS


def _faults_in_run(
    config: RunConfig, statistics: Statistics, byzantine_devices: Collection[int]
) -> set[str]:
    """Return the names of the faults that a run had, from its scenario, its user or its attack.

    The faults of the lecture's own network do not count, since its algorithms are made for them.
    """
    user_faults = {action.fault_name for action in config.actions}
    # A requested fault counts, unless the statistics show that it had no chance to matter.
    counts = {
        "loss": statistics.lost,
        "duplicate": statistics.duplicated,
        "delay": statistics.rounds,  # a delay is a fault only in a network with rounds
        "partition": statistics.partitions,
        "crash": statistics.crashes,
        "restart": statistics.restarts,
        "byzantine": statistics.corrupted,
    }
    faults = _requested_faults(config) - {name for name, count in counts.items() if not count}
    if "partition" in user_faults:  # the user's cuts count whatever the statistics show
        faults.add("partition")
    if byzantine_devices or statistics.corrupted:
        faults.add("byzantine")
    if config.attack is not None:
        faults.update(_faults_in_attack(config.attack, byzantine_devices))
        if config.has_own_clocks:
            faults.update(_faults_with_own_clocks(config, statistics))
    return faults


def _requested_faults(config: RunConfig) -> set[str]:
    """Return the names of the faults that the user's actions, the scenario or the plan allow."""
    faults = {action.fault_name for action in config.actions if action.fault_name}
    if config.network is not None:
        faults.update(config.network.fault_names)
    overrides = () if config.attack is None else config.attack.overrides
    if any((override.latency or 0) > ROUND for override in overrides):
        faults.add("delay")
    plans = [action.takeover.plan for action in config.actions if action.takeover is not None]
    if config.plan is not None:
        plans.append(config.plan)
    for plan in plans:
        budgets = {
            "loss": plan.losses,
            "duplicate": plan.duplicates,
            "crash": plan.crashes,
            "restart": plan.restarts,
        }
        faults.update(name for name, budget in budgets.items() if budget)
    if "crash" in faults:  # a crashed device may come back
        faults.add("restart")
    return faults


def _faults_in_attack(attack: Attack, byzantine_devices: Collection[int]) -> Iterator[str]:
    """Yield the name of each fault that an adversary injected.

    A crash counts as "restart" if the device comes back. Tampering with the messages of a Byzantine
    device is part of its behavior, and does not count.
    """
    for position, fault in enumerate(attack.faults):
        if fault.kind == "crash":
            restarts_later = any(
                later.kind == "restart" and later.device == fault.device
                for later in attack.faults[position:]
            )
            has_duration = fault.lasts is not None
            yield "restart" if has_duration or restarts_later else "crash"
            continue
        fault_kind = FAULT_BY_ATTACK[fault.kind]
        is_byzantine = fault.message is not None and fault.message.sender in byzantine_devices
        if not fault_kind.is_always_allowed and not is_byzantine:
            yield fault_kind.name


def _faults_with_own_clocks(config: RunConfig, statistics: Statistics) -> Iterator[str]:
    yield "delay"  # Without a common clock, any message may be late.
    # After a crash, the lost messages may be just those that were sent to the crashed device.
    if statistics.lost and not statistics.crashes:
        yield "loss"
    if statistics.duplicated:
        yield "duplicate"
    # Such a run may end before a device is back, so that a restart looks like a lasting crash.
    may_restart = "restart" in (config.declared_algorithm.survives or ())
    if statistics.crashes > statistics.restarts and not may_restart:
        yield "crash"
    if statistics.restarts:
        yield "restart"
