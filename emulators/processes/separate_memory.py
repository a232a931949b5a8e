"""Devices that share no memory: each has a copy of the exercise, and messages travel as bytes.

This is so for devices in real processes, and when the simulator executes such a run again. Exercise
files expect that all devices are built before one runs, and may keep one in a class variable.
So each copy of the exercise builds all devices. All but one of them are placeholders: they never
run, and what they send is discarded.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Collection
from types import ModuleType
from typing import Any, NamedTuple

from emulators.base.blame import calls_program, is_framework_fault
from emulators.base.errors import StudentError, Unresponsive
from emulators.EmulatorStub import EmulatorStub, set_active_emulator
from emulators.inspection.legacy_syntax import factory_uses_legacy_syntax
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import active_scheduler
from emulators.Medium import CallMedium, Medium
from emulators.MessageStub import MessageStub
from emulators.processes.codec import ClassRegistry, Codec
from emulators.scenarios.network import Network
from emulators.scenarios.topology import TopologyGraph


class LoadedExercise(NamedTuple):
    """A separate copy of the exercise: the class of its devices, and its modules."""

    device_factory: Callable[[int, int, Medium], Any]
    modules: Callable[[], list[ModuleType]]


def derive_seed(seed: int, index: int | str) -> int:
    """Return a random seed for one device, computed from the seed of the run."""
    digest = hashlib.sha256(f"{seed} {index}".encode()).digest()
    return int.from_bytes(digest[:8], "big")


class IsolatedDeviceFactory:
    """Constructs each device from its own copy of the exercise, so that they share no variables.

    `load` makes a copy. `codecs` serialize the messages of each device, by index. `graph` has the
    channels between devices, or is None if each one reaches all others.
    """

    def __init__(
        self, load: Callable[[], LoadedExercise], seed: int, graph: TopologyGraph | None = None
    ) -> None:
        self.graph = graph
        self._load = load
        self._seed = seed
        self._first: LoadedExercise | None = load()
        self.__wrapped__ = self._first.device_factory
        self._prepare: Callable[[list[ModuleType]], object] = lambda modules: None
        self.codecs: dict[int, Codec] = {}

    def set_prepare_hook(self, each: Callable[[list[ModuleType]], object]) -> None:
        """Set a function to call with the modules of each copy before its device is constructed."""
        self._prepare = each

    @calls_program
    def __call__(self, index: int, number_of_devices: int, medium: Medium) -> Any:
        """Construct device `index`, and placeholders for all others in the same copy."""
        exercise, self._first = self._first or self._load(), None
        self._prepare(exercise.modules())
        self.codecs[index] = Codec(ClassRegistry(exercise.modules))
        device = None
        for other in range(number_of_devices):
            if other == index:
                device = exercise.device_factory(index, number_of_devices, medium)
            else:
                self._build_placeholder(exercise.device_factory, other, number_of_devices)
        return device

    @calls_program
    def _build_placeholder(
        self, kind: Callable[..., Any], index: int, number_of_devices: int
    ) -> None:
        """Construct a device that never runs, since constructors may change shared variables.

        Its own errors are ignored here: the process of the real device reports them.
        """
        world = _PlaceholderEmulator(number_of_devices, derive_seed(self._seed, index), self.graph)
        style = CallMedium if factory_uses_legacy_syntax(kind) else Medium
        scheduler = active_scheduler()
        assert scheduler is not None
        known = set(scheduler.tasks)
        choices, scheduler.choices = scheduler.choices, world.choices
        before = set_active_emulator(world)
        try:
            kind(index, number_of_devices, style(index, world))
        except (Exception, Unresponsive) as error:
            if is_framework_fault(error):
                raise
        finally:
            scheduler.choices = choices
            set_active_emulator(before)
            for task in [task for task in scheduler.tasks if task not in known]:
                scheduler.kill(task)  # a thread of the placeholder, which has not begun
                if task in scheduler.ready:
                    scheduler.ready.remove(task)


class _PlaceholderEmulator(EmulatorStub):
    """Emulator of a placeholder device, which never runs: it sends and receives nothing."""

    def __init__(self, number_of_devices: int, seed: int, graph: TopologyGraph | None) -> None:
        self._ids = list(range(number_of_devices))
        self._graph = graph
        self.scheduler = active_scheduler()
        self.choices = Seeded(seed)

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return list(self._ids)

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which device `index` has a channel."""
        if self._graph is not None:
            return list(self._graph.neighbors[index])
        return [other for other in self._ids if other != index]

    def queue(self, index: int, message: MessageStub) -> None:
        """Discard the message."""

    def dequeue(self, index: int) -> MessageStub | None:
        """Return None: no message ever arrives."""
        return None

    def dequeue_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Return None: no message ever arrives."""
        return None

    def done(self, index: int) -> None:
        """Raise an error: a device may not wait with the medium of a placeholder."""
        raise StudentError(
            f"the medium of device {index} is waited on by another device",
            "a device may wait only on its own medium, and only inside run() or its threads",
        )

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Raise an error: a device may not wait with the medium of a placeholder."""
        self.done(index)
        return None

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Raise an error: a device may not wait with the medium of a placeholder."""
        return self.await_message(index, None)

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Ignore the timer."""

    def log(self, index: int, text: str, name: str = "") -> None:
        """Ignore the line."""

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Ignore the event."""

    def enter(self, index: int) -> None:
        """Do nothing: only the real device enters the critical section."""

    leave = enter

    def now(self) -> float:
        """Return 0, the time at which all devices are constructed."""
        return 0.0

    def draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1."""
        return self.choices.below(count)

    def todo(self, text: str, file: str, line: int) -> None:
        """Do nothing: the device itself reports it."""


def draw_topology(network: Network | None, devices: int, seed: int) -> TopologyGraph | None:
    """Return the channels of a run, equal in each process; None if all devices are neighbors."""
    if network is None or network.topology is None:
        return None
    return network.topology.build_graph(devices, Seeded(derive_seed(seed, "topology")))
