"""Declaration of a lecture: one value that says all that the framework knows about it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from types import MappingProxyType, ModuleType
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.kernel.time_units import Limits

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.check.factories import Declared
    from emulators.check.property import Property
    from emulators.Device import Device
    from emulators.network.corners import Corner
    from emulators.network.workload import Workload
    from emulators.trace.events import Trace
    from emulators.trace.statistics import Statistics

    Properties = Sequence[Declared] | Callable[[], Sequence[Declared]]
    """Properties, or a function that imports and returns them: a plain run needs none."""
    DeclaredWorkload = Workload | Callable[[], Workload] | None
    """A workload, or a function that imports and returns it."""

Constant = Callable[[str, Any], Any]
"""Returns a constant of the exercise by its name, or else the second argument."""

USUAL_LIMITS = Limits(rounds=1000, time=100.0, messages=100_000)
USUAL_DEVICES = 3
NO_LECTURE = -1
"""Stands for the number of the lecture where a file runs by itself."""
_NOTHING: Mapping[str, Any] = MappingProxyType({})


Count = int | Callable[[int], int]
"""A number of faulty devices, or a function that returns it for the number of victims."""


class Assumptions(NamedTuple):
    """What an algorithm may assume about the faults that it `survives`, and the runs to try it in.

    Durations are virtual seconds; a round has 0.1. None means that there is no bound.
    """

    victims: Callable[[int, Constant], Iterable[int]] | tuple[str, ...] | None = None
    """The devices that may crash, lie or be cut off, if not all: the names of their classes, or a
    function that returns them for the number of devices."""
    most_crashes: Count | None = None
    """Victims that are down at one time; by default fewer than half of them, but at least one."""
    most_liars: Count | None = None
    """By default fewer than a third of the victims."""
    most_losses: int | None = None
    """Messages that are lost in one run, beside those of crashes and partitions."""
    longest_delay: float | Callable[[Constant], float] | None = None
    """How long a message is held back, perhaps by constants of the exercise. Without a bound,
    clocks may also differ in any way."""
    longest_outage: float | None = None
    """How long a partition lasts, a link is dead, or a device is down before it restarts."""
    faults_until: float | None = None
    """The time after which no fault begins."""
    plausible_lies: bool = False
    """Whether a liar only says what an honest device has been seen to say in the same place."""
    devices: tuple[int, int] | None = None
    """The smallest and the largest number of devices to try, if not those of the algorithm."""
    constants: Mapping[str, Sequence[Any]] = _NOTHING
    """Values to try for constants of the exercise, the one that makes the shortest run first."""
    limits: Limits | None = None
    """What is enough for such a run without faults, if less than the lecture's limits."""
    shares_files: bool = False
    """Whether all runs write to the same files, so that one process has to do them all."""
    corners: Mapping[str, Corner] = _NOTHING
    """The corner cases of its workload, by name. Each run draws its own mix of them."""
    liars_keep_turn: bool = False
    """Whether a liar sends no kind of message but when its own code does."""
    cut_clients: bool = False
    """Whether a partition may also cut the links of devices that are no victims."""
    capped_back_off: bool = False
    """Whether the pauses between retries must stop growing, so that a long outage is soon over."""


class Algorithm(NamedTuple):
    """What a lecture says about a class of its exercise file. None means: as the lecture says.

    A class that extends it inherits `promises`, `survives`, `assumes`, `devices`, `in_rounds`,
    `needs_clocks`, `properties`, `laws` and `workload`. The other fields are about this very class.
    """

    promises: tuple[str, ...] | None = None
    """Names of the properties that it must satisfy."""
    survives: tuple[str, ...] | None = None
    """The `FAULTS` under which it must keep its promises."""
    devices: tuple[int, int] | None = None
    """The smallest and the largest number of devices that it is meant for."""
    in_rounds: bool = False
    """Whether it is right in a synchronous network only."""
    properties: Properties = ()
    """Properties that mean something else here than in the rest of the lecture."""
    breaks: tuple[str, ...] = ()
    """Promises that it is known to break, as it is given."""
    roles: tuple[str, ...] = ()
    """The classes of its devices, where it is made of several."""
    requires: Callable[[int, ModuleType], str] | None = None
    """Given a number of devices and the exercise module, says what it needs, or returns ``""``."""
    only_extended: bool = False
    """Whether it is only there to be extended."""
    published: Callable[[int, int | None, Mapping[str, Any]], Mapping[str, int]] | None = None
    """Given devices, rounds and changed constants, returns figures of the literature by measure."""
    assumes: Assumptions | None = None
    """The bounds of the faults that it survives."""
    laws: Mapping[str, str] = _NOTHING
    """By measure, what the theory says for n devices: ``2(n - 1)``, ``at most n``, ``linear``."""
    needs_clocks: bool = False
    """Whether rounds distort it, so that it runs asynchronously unless rounds are asked for."""
    workload: DeclaredWorkload = None
    """Its requests and automatic clients."""


class MeasuredRun(NamedTuple):
    """A finished run, as a `Measure` reads it. `judge` is the property that it `checks`."""

    devices: Sequence[Device]
    trace: Trace
    statistics: Statistics
    constant: Constant
    judge: Property | None = None


class Measure(NamedTuple):
    """A number that `sweep` takes from each run of a lecture."""

    read: Callable[[MeasuredRun], float | None]
    """Returns the number, or None if the run has none."""
    label: str = ""
    """What stands at its axis in a figure, if not its name."""
    checks: str = ""
    """The name of a property that watches the run for it."""


class Score(NamedTuple):
    """The score of a game so far: `points` of the `most`, and in a few words what they rest on.

    Its `tone` is ``bad`` if the game is lost, ``good`` if the points are enough, and else ``open``.
    """

    points: int
    most: int
    reason: str = ""
    tone: str = "open"

    def __str__(self) -> str:
        return f"Score {self.points} of {self.most}"


class Picture(NamedTuple):
    """The picture of a lecture: places and marks. Without places, devices stand in a circle."""

    places: Callable[[Sequence[Device]], Sequence[tuple[float, float]]] | None = None
    """Returns where the devices stand, in a unit square; `layout.row` and `column` make a table."""
    partners: Callable[[Device], Iterable[int] | None] | None = None
    """Returns the devices that a device deals with, or None. Lines are drawn to them."""
    address: Callable[[Device], int | None] | None = None
    """Returns a device's address on a ring, or None. Devices stand in the order of addresses."""
    chain: Callable[[object], Sequence[tuple[str, str]]] | None = None
    """Returns the blocks that a device or a message holds, each as its name and its parent's."""
    marks: Callable[[Any], Mapping[str, Any] | None] | None = None
    """Returns the marks of a device, as its ``appearance()`` would; that one has the last word."""
    message_marks: Callable[[Any], Mapping[str, Any] | None] | None = None
    """Returns the marks of a message: what it `holds`, and its `dots`."""
    sentences: Mapping[str, str] = _NOTHING
    """By the name of a mark, in which * is any text: the headline of a step that changes it, with
    ``{device}``, ``{name}`` and the new ``{value}``. The first one that fits is taken."""
    addresses: Callable[[Device], int] | None = None
    """Returns how many addresses a device's ring has. Devices then stand at their true places."""
    score: Callable[[Sequence[Device]], Score | None] | None = None
    """Returns the score so far. It stands above the network, and in the verdict of a web site."""
    bookkeeping: tuple[str, ...] = ()
    """Attributes of given classes that grow with every message. Pages leave them out of states."""
    hidden_timers: tuple[str, ...] = ()
    """Methods of given classes, as ``Class.method``, that are no part of the algorithm. A timer
    that calls one, or a timeout with which one waits, has no ring."""
    final: str = "final"
    """The word for the entries of a log that can no longer change, such as ``committed``."""


class Command(NamedTuple):
    """A command of the command line.

    That of a lecture has its `home` in the lecture's folder: a module, a colon, and a
    `LectureCommand` or a `RunRequest`; or a module with ``main(arguments)``. `examples` are typed
    after the name of the command.
    """

    home: str
    purpose: str
    examples: tuple[str, ...] = ()


class Lecture(NamedTuple):
    """A lecture, as `LECTURE` in its declaration. Every field may be left out."""

    title: str = ""
    """By default the first line of the template's docstring."""
    algorithms: Mapping[str, Algorithm] = _NOTHING
    """By the name of a class: what is special about it and the classes that extend it."""
    promises: tuple[str, ...] = ()
    """Names of the properties that every algorithm must satisfy."""
    survives: tuple[str, ...] = ()
    """The `FAULTS` under which every algorithm must keep its promises."""
    devices: tuple[int, int] | None = None
    """The smallest and the largest number of devices that its algorithms are meant for."""
    limits: Limits = USUAL_LIMITS
    """Where a run stops that does not end by itself."""
    properties: Properties = ()
    """Its own properties. One with the name of a general property takes its place."""
    reads: tuple[str, ...] = ()
    """The attributes, methods, constants and message classes that suite and properties read."""
    picture: Picture = Picture()
    network: Callable[[Constant], dict[str, Any]] | None = None
    """Returns what is special in its network, as a scenario does. The command line comes first."""
    data: tuple[str, ...] = ()
    """Patterns of the files that its programs need, from the folder of the course."""
    prepare: Callable[[Path, Mapping[str, Any]], object] | None = None
    """Given the folder with the `data` and the changed constants, makes what else runs need."""
    script: Callable[[str], int] | None = None
    """Returns how many devices the text of ``--script`` needs; the exercise gets it as SCRIPT."""
    commands: Mapping[str, Command] = _NOTHING
    solutions: tuple[str, ...] = ()
    """Files and folders beside the declaration that give a solution away."""
    file: str | None = None
    """The name of its template without the ending, if not ``exerciseN``; ``""`` for none."""
    number: int = NO_LECTURE
    """Comes from the name of the declaration's file."""
    assumes: Assumptions = Assumptions()
    """The bounds of the faults that every algorithm survives."""
    measures: Mapping[str, Measure] = _NOTHING
    """Its own measures. One with the name of a general measure takes its place."""
    needs_clocks: bool = False
    """Whether every algorithm `needs_clocks`."""
    workload: DeclaredWorkload = None
    """The requests that a person can make while stepping, and the automatic clients."""

    def __str__(self) -> str:
        return "this file" if self.number == NO_LECTURE else f"lecture {self.number}"

    @property
    def networks(self) -> list[str]:
        """The algorithms that need a certain number of devices, and are offered first."""
        return [name for name, known in self.algorithms.items() if known.requires]

    def algorithm(self, lineage: Sequence[str]) -> Algorithm:
        """Return what holds for a class, given its name and then those of its base classes."""
        name = next((name for name in lineage if name in self.algorithms), "")
        declared = self.algorithms.get(name, Algorithm())
        if name != lineage[0]:
            declared = Algorithm(**{name: getattr(declared, name) for name in _INHERITED})
        promises = self.promises if declared.promises is None else declared.promises
        return declared._replace(
            promises=tuple(promise for promise in promises if promise not in declared.breaks),
            survives=self.survives if declared.survives is None else declared.survives,
            devices=declared.devices or self.devices,
            assumes=declared.assumes or self.assumes,
            workload=declared.workload or self.workload,
            needs_clocks=(declared.needs_clocks or self.needs_clocks) and not declared.in_rounds,
        )


_INHERITED = (
    *("promises", "survives", "assumes", "devices", "in_rounds", "needs_clocks", "properties"),
    *("laws", "workload"),
)
