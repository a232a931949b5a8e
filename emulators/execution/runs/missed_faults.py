"""Finds the faults that the user has requested for a run, and that never happened in it.

The run may have ended first, or a probability may never have come true. It then says nothing about
whether the program survives the fault, so the verdict names it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.scenarios.fault_kinds import FAULT_KINDS
from emulators.engine.scenarios.faults import Crash, Partition, Pause
from emulators.engine.scenarios.network import FAULT_BY_TABLE, Network
from emulators.execution.runs.config import REAL_PROCESS_TYPES
from emulators.support.base.phrases import listed

if TYPE_CHECKING:
    from emulators.execution.runs.prepared_run import Result


class MissedFault(NamedTuple):
    """A requested fault that never happened."""

    kind: str
    """The name of its `FaultKind`."""
    text: str
    """A phrase such as "a crash of device 1 at 5"."""


def find_missed_faults(result: Result) -> list[MissedFault]:
    """Return the faults from the options and the scenario of a run that never happened.

    The faults of a lecture's own network are left out, and so are those of a test case or a search.
    """
    config = result.config
    network = config.network
    if network is None or config.comes_from_case or config.has_own_clocks:
        return []
    if config.type not in REAL_PROCESS_TYPES:
        faults = _find_missed_scenario_faults(network, result)
    elif result.statistics.devices == config.devices:
        faults = _count_missed_crashes(network, result)
    else:  # This machine has run only one device, and knows nothing about the others.
        return []
    return [*faults, *_find_missed_message_faults(network, result)]


def describe_missed_faults(texts: Sequence[str]) -> str:
    """Return the note on some missed faults, given the `text` of each."""
    verb = "was" if len(texts) == 1 else "were"
    return f"{listed(texts)} {verb} requested, but never happened"


def _find_missed_scenario_faults(network: Network, result: Result) -> Iterator[MissedFault]:
    """Yield the faults of devices and links that a simulated run has not had."""
    injector = result.emulator.fault_injector
    if injector is None:  # The scenario has no effect.
        return
    caused = list(injector.caused_faults)
    for field_name, kind in FAULT_BY_TABLE.items():
        if kind.affects_message:
            continue
        for table in getattr(network, field_name):
            restarts = isinstance(table, Crash) and table.recovery is not None
            for name in (kind.name, "restart") if restarts else (kind.name,):
                if (name, table) not in caused:
                    yield MissedFault(name, _describe_timed_fault(name, table))
                    break  # Without the crash, the restart goes without saying.
                caused.remove((name, table))
    if network.byzantine:
        for index in sorted(injector.truthful_so_far):
            yield MissedFault("byzantine", f"{FAULT_KINDS['byzantine'].singular} of device {index}")


def _describe_timed_fault(name: str, table: Crash | Pause | Partition) -> str:
    text = FAULT_KINDS[name].singular
    if not isinstance(table, Partition):
        is_index = isinstance(table.device, int)
        text += f" of device {table.device}" if is_index else f' of device "{table.device}"'
    elif table.link is not None:
        text = f"a cut between devices {listed(map(str, table.link))}"
    if name == "restart":
        return text
    start = table.at if isinstance(table, Crash) else table.start
    return f"{text} at {start}" if isinstance(start, str) else f"{text} at {start:g}"


def _count_missed_crashes(network: Network, result: Result) -> Iterator[MissedFault]:
    """Yield what is missing from a run in real processes, which only counts its faults."""
    statistics = result.statistics
    restart_count = sum(crash.recovery is not None for crash in network.crashes)
    missed_counts = {
        "crash": len(network.crashes) - statistics.crashes,
        "restart": restart_count - statistics.restarts,
    }
    for name, count in missed_counts.items():
        kind = FAULT_KINDS[name]
        if count > 0:
            yield MissedFault(name, kind.singular if count == 1 else f"{count} {kind.plural}")


def _find_missed_message_faults(network: Network, result: Result) -> Iterator[MissedFault]:
    """Yield each kind of fault that the scenario allows, and that has affected no message."""
    statistics = result.statistics
    counts = {
        "loss": statistics.lost,
        "duplicate": statistics.duplicated,
        "delay": statistics.sent,  # Every message has a latency.
        "byzantine": statistics.corrupted,
    }
    # Pauses and Byzantine devices would count as delays and as corrupted messages.
    requested_names = replace(network, pauses=(), byzantine=()).fault_names
    for name, kind in FAULT_KINDS.items():
        if kind.affects_message and name in requested_names and not counts[name]:
            yield MissedFault(name, "a corrupted message" if name == "byzantine" else kind.singular)
