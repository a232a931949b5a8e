"""Searching without tables: every schedule is a run of its own, from the beginning.

What the model checker leaves out, joins or remembers must not change what can be seen.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.network import Network
from emulators.engine.scenarios.schedule_options import Bounds
from emulators.engine.simulation.timing.untimed import UntimedScheduler, create_untimed_emulator
from emulators.execution.runs.run import RunConfig
from emulators.search.explore.fault_model import Faults, fault_model_of
from emulators.search.explore.run_search import explore
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import loaded

NONE = Faults()
Seen = set[tuple[Any, ...]]


class TooMany(Exception):
    """There are more schedules than anybody wants to go through."""


class _Prefix:
    """Decides as it is told, and then always for the first alternative; remembers how many."""

    def __init__(self, prefix: list[int]) -> None:
        self.taken: list[tuple[int, int]] = []
        self._prefix = prefix

    def below(self, count: int) -> int:
        place = len(self.taken)
        value = self._prefix[place] if place < len(self._prefix) else 0
        self.taken.append((value, count))
        return value

    def between(self, low: int, high: int) -> Callable[[], int]:
        return lambda: low

    def random(self) -> float:
        return self.below(Bounds().most) / Bounds().most

    bits = None


def schedules(run: Callable[[DecisionSource], Any], most: int) -> Iterator[Any]:
    """Return what comes of a run for each way to decide. Raises `TooMany`."""
    prefix: list[int] = []
    for _ in range(most):
        choices: Any = _Prefix(prefix)
        yield run(choices)
        taken = choices.taken
        while taken and taken[-1][0] + 1 == taken[-1][1]:
            taken.pop()
        if not taken:
            return
        prefix = [value for value, _ in taken[:-1]] + [taken[-1][0] + 1]
    raise TooMany


def noting(seen: Seen) -> Callable[[list[Any]], bool]:
    """Return an invariant that always holds and notes what it sees."""

    def look(devices: list[Any]) -> bool:
        seen.add(tuple((device.index, tuple(getattr(device, "got", ()))) for device in devices))
        return True

    return look


def seen_in_runs(
    kind: Any,
    devices: int,
    faults: Faults,
    network: Network | None,
    fifo: bool,
    most: int,
    victims: tuple[int, ...] = (),
) -> Seen:
    """Return all that can be seen where all devices wait, one run for each schedule."""
    model = fault_model_of(network, faults, devices, 1).with_victims(victims)
    channels = replace(model.network or Network(), fifo=True) if fifo else model.network
    seen: Seen = set()
    look = noting(seen)

    def run(choices: DecisionSource) -> None:
        emulator = create_untimed_emulator(
            devices,
            kind,
            scheduler=UntimedScheduler(choices),
            plan=model.schedule_options(Bounds()),
            network=channels,
            quiet=True,
            reports=False,
        )
        emulator.timing.on_quiescent = lambda present: look(list(present.values()))
        emulator.run()

    list(schedules(run, most))
    return seen


def seen_in_rounds(kind: Any, devices: int, network: Network | None, fifo: bool, most: int) -> Seen:
    """Return all that can be seen between rounds and at the end, one run for each schedule."""
    seen: Seen = set()
    look = noting(seen)

    class Rounds:
        def on_round(self, event: Any) -> None:
            look(emulator.devices)

    def run(choices: DecisionSource) -> None:
        nonlocal emulator
        options: Any = {"fifo": fifo, "network": network, "observers": [Rounds()]}
        scheduler = Scheduler(choices)
        emulator = SyncEmulator(
            devices, kind, scheduler=scheduler, quiet=True, reports=False, **options
        )
        emulator.run()
        look(emulator.devices)

    emulator: Any = None
    list(schedules(run, most))
    return seen


def searched(
    folder: Path,
    source: str,
    devices: int,
    faults: Faults = NONE,
    network: Network | None = None,
    fifo: bool = False,
    type: str = "async",  # noqa: A002
    **asked: Any,
) -> tuple[Seen, Any]:
    """Return all that an invariant sees in a search of all schedules, and its answer."""
    (folder / "demo.py").write_text(source, encoding="utf-8")
    config = RunConfig(0, "Program", type, devices, 1, folder, fifo=fifo, network=network)
    seen: Seen = set()
    timed = "listen for a time" in source and type == "async"
    asked = {"strategy": "bfs", "timeouts": timed, **asked}
    return seen, explore(config, invariants=(noting(seen),), faults=faults, **asked)


def compared(
    folder: Path,
    source: str,
    devices: int,
    faults: Faults = NONE,
    network: Network | None = None,
    fifo: bool = False,
    victims: tuple[int, ...] = (),
) -> None:
    """Assert that every way to search sees what every single run does."""
    kind = loaded(folder, "demo", demo=source).Program
    runs = seen_in_runs(kind, devices, faults, network, fifo, 200, victims)
    for reduced in (False, True):
        found, answer = searched(
            folder, source, devices, faults, network, fifo, reduced=reduced, victims=victims
        )
        assert found == runs, (source, faults, fifo, reduced, answer)
