"""Constructs devices that share no memory, because each has its own copy of the exercise.

Devices are built this way in real processes, and when the simulator replays such a run. Exercise
files expect all devices to be constructed before any of them runs, and may keep one in a class
variable. Each copy of the exercise therefore constructs all the devices. All but one of them are
placeholders, which never run and whose messages are discarded.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Collection
from types import ModuleType
from typing import Any, NamedTuple

from emulators.EmulatorStub import EmulatorStub, set_active_emulator
from emulators.engine.inspection.call_spelling import factory_uses_calls
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import Scheduler, Task, active_scheduler
from emulators.engine.scenarios.network import Network
from emulators.engine.scenarios.topology import TopologyGraph
from emulators.execution.processes.codec import ClassRegistry, Codec
from emulators.Medium import CallMedium, Medium
from emulators.MessageStub import MessageStub
from emulators.support.base.blame import calls_program, is_framework_fault
from emulators.support.base.errors import StudentError, Unresponsive


class LoadedExercise(NamedTuple):
    """A separate copy of the exercise: the class of its devices, and its modules."""

    device_factory: Callable[[int, int, Medium], Any]
    modules: Callable[[], list[ModuleType]]


def derive_seed(seed: int, index: int | str) -> int:
    """Derive the seed of an independent stream of random numbers from the seed of the run.

    `index` names the stream: it is the index of a device, or a purpose such as "topology".
    """
    digest = hashlib.sha256(f"{seed} {index}".encode()).digest()
    return int.from_bytes(digest[:8], "big")  # a seed of 64 bits


class IsolatedDeviceFactory:
    """Constructs each device from its own copy of the exercise, so that they share no variables.

    `load` returns a new copy of the exercise each time it is called.
    """

    def __init__(
        self, load: Callable[[], LoadedExercise], seed: int, graph: TopologyGraph | None = None
    ) -> None:
        """Load the first copy of the exercise. `seed` is the seed of the run."""
        self.graph = graph
        """The channels between the devices, or None if every device reaches all the others."""
        self._load = load
        self._seed = seed
        # The first copy is loaded early, so that the framework can inspect the device class, which
        # it finds under `__wrapped__`. The first device is then constructed from this copy.
        self._unused_copy: LoadedExercise | None = load()
        self.__wrapped__ = self._unused_copy.device_factory
        self._prepare_modules: Callable[[list[ModuleType]], object] = lambda modules: None
        self.codecs: dict[int, Codec] = {}
        """The codec for the messages of each device, by index."""

    def set_prepare_hook(self, each: Callable[[list[ModuleType]], object]) -> None:
        """Set the function that prepares each new copy of the exercise.

        The hook, `each`, is called with the modules of that copy, before its device is constructed.
        """
        self._prepare_modules = each

    @calls_program
    def __call__(self, index: int, number_of_devices: int, medium: Medium) -> Any:
        """Construct and return device `index`, in a fresh copy of the exercise.

        An exercise may expect all constructors to have run, in the order of the indices. So the
        other devices are constructed too, as placeholders that never run.
        """
        exercise = self._unused_copy or self._load()
        self._unused_copy = None
        self._prepare_modules(exercise.modules())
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
        self, device_factory: Callable[..., Any], index: int, number_of_devices: int
    ) -> None:
        """Construct a placeholder for device `index`, which never runs.

        The constructor is called only for its side effects, such as setting class variables. Its
        errors are ignored, because the process of the real device reports them.
        """
        seed = derive_seed(self._seed, index)
        emulator = _PlaceholderEmulator(number_of_devices, seed, self.graph)
        medium_class = CallMedium if factory_uses_calls(device_factory) else Medium
        scheduler = active_scheduler()
        assert scheduler is not None
        existing_tasks = set(scheduler.tasks)
        # The placeholder must not use up the random draws of the real device.
        real_choices = scheduler.choices
        scheduler.choices = emulator.choices
        real_emulator = set_active_emulator(emulator)
        try:
            device_factory(index, number_of_devices, medium_class(index, emulator))
        except (Exception, Unresponsive) as error:
            if is_framework_fault(error):
                raise
        finally:
            scheduler.choices = real_choices
            set_active_emulator(real_emulator)
            _discard_new_tasks(scheduler, existing_tasks)


def _discard_new_tasks(scheduler: Scheduler, existing_tasks: set[Task]) -> None:
    """Kill the threads that a placeholder's constructor has started, before they begin to run."""
    new_tasks = [task for task in scheduler.tasks if task not in existing_tasks]
    for task in new_tasks:
        scheduler.kill(task)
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
        """Raise an error: a device may not wait for the next round with a placeholder's medium."""
        raise _foreign_wait_error(index)

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Raise an error: a device may not wait with the medium of a placeholder."""
        raise _foreign_wait_error(index)

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Raise an error: a device may not wait with the medium of a placeholder."""
        raise _foreign_wait_error(index)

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
        """Ignore an unimplemented part of the exercise: the real device reports it."""


def _foreign_wait_error(index: int) -> StudentError:
    """Return the error for a device that waits on the medium of placeholder `index`."""
    return StudentError(
        f"the medium of device {index} is waited on by another device",
        "a device may wait only on its own medium, and only inside run() or its threads",
    )


def draw_topology(network: Network | None, devices: int, seed: int) -> TopologyGraph | None:
    """Draw the channels of a run, with the same result in every process.

    Return None if the scenario has no topology, so that all devices are neighbors.
    """
    if network is None or network.topology is None:
        return None
    return network.topology.build_graph(devices, Seeded(derive_seed(seed, "topology")))
