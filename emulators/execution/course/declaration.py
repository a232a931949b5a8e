"""The types that declare a lecture. One `Lecture` holds all that the framework knows about it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from types import MappingProxyType, ModuleType
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.support.base.time_units import Limits

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.Device import Device
    from emulators.engine.events.model import Trace
    from emulators.engine.events.statistics import Statistics
    from emulators.engine.scenarios.corners import Corner
    from emulators.engine.scenarios.workload import Workload
    from emulators.execution.course.key_moments import KeyMoments
    from emulators.execution.properties.factories import Declared
    from emulators.execution.properties.property import Property

    DeclaredProperties = Sequence[Declared] | Callable[[], Sequence[Declared]]
    """Properties, or a function that imports and returns them: a plain run needs none."""
    DeclaredWorkload = Workload | Callable[[], Workload] | None
    """A workload, or a function that imports and returns it."""

Constant = Callable[[str, Any], Any]
"""The type of the function `constant(name, default)`, which is passed to several callbacks.

It returns the value of a constant of the exercise file, or the default if there is no such
constant.
"""

DEFAULT_LIMITS = Limits(rounds=1000, time=100.0, messages=100_000)
DEFAULT_DEVICES = 3
NO_LECTURE = -1
"""The lecture number of a file that runs on its own, outside any lecture."""
_EMPTY: Mapping[str, Any] = MappingProxyType({})


FaultCount = int | Callable[[int], int]
"""A number of faulty devices, or a function that returns it for the number of victims."""


class Assumptions(NamedTuple):
    """The bounds on the faults that an algorithm `survives`, and the runs in which to test the
    algorithm.

    They say how far `stress` and the suites may go. Durations are in virtual seconds. Unless a
    field says otherwise, None means no bound.
    """

    victims: Callable[[int, Constant], Iterable[int]] | tuple[str, ...] | None = None
    """The devices that may crash, lie or be cut off. The default is all devices. Pass class names,
    as in `("Server",)`, or a function of the number of devices and `constant` that returns indices.
    """
    most_crashes: FaultCount | None = None
    """How many victims may be down at the same time: a number, or a function of the number of
    victims. The default is fewer than half of them, but at least one.
    """
    most_liars: FaultCount | None = None
    """How many victims may lie: a number, or a function of the number of victims. The default is
    fewer than a third of them.
    """
    most_losses: int | None = None
    """How many messages may be lost in a run, not counting those lost to crashes and partitions."""
    longest_delay: float | Callable[[Constant], float] | None = None
    """How long a message may be held back: a number, or a function of `constant`. Set it for an
    algorithm that relies on timeouts, because without a bound, clocks may also differ arbitrarily.
    """
    longest_outage: float | None = None
    """How long a partition may last, a link may be dead, or a device may be down before it
    restarts. Set it if your lecture allows a solution to give up after some retries.
    """
    faults_until: float | None = None
    """The time after which no fault starts."""
    plausible_lies: bool = False
    """Whether a Byzantine device uses only values that an honest device has sent in the same place,
    and fabricates only the kinds of messages that devices of its class send.
    """
    devices: tuple[int, int] | None = None
    """The smallest and the largest number of devices to try. By default, the smallest numbers that
    suit the algorithm are tried.
    """
    constants: Mapping[str, Sequence[Any]] = _EMPTY
    """Values to try for constants of the exercise, as in `{"OPERATIONS": (2, 6)}`. Put the value
    with the shortest run first.
    """
    limits: Limits | None = None
    """Limits that are sufficient for one of these runs if it has no faults. By default, the
    lecture's limits apply.
    """
    shares_files: bool = False
    """Whether all runs write to the same files. If so, a single process performs all runs,
    regardless of `--jobs` and `--cluster`.
    """
    corners: Mapping[str, Corner] = _EMPTY
    """The edge cases of the workload, by name."""
    liars_keep_turn: bool = False
    """Whether a Byzantine device never fabricates a message out of turn, and only changes, omits or
    duplicates the messages that its code sends.
    """
    cut_clients: bool = False
    """Whether a partition may also cut the links of devices that are not victims."""
    capped_back_off: bool = False
    """Whether the backoff between retries must be capped. If so, a run's limit is extended only
    slightly for recovery from a long outage.
    """
    safe_despite: Mapping[str, tuple[str, ...]] = _EMPTY
    """The properties that the suite demands even under a fault that the algorithm need not survive,
    as in `{"loss": ("agreement",)}`. A verdict does not excuse their violation with that fault.
    """


class Algorithm(NamedTuple):
    """The settings for one class in the exercise file. A field that is None takes its value from
    the `Lecture`.

    A class that is not declared is checked like the nearest declared class that it extends,
    whatever its name. It inherits all fields except `breaks`, `roles`, `requires`, `only_extended`,
    `published` and `is_flawed`. You can also declare `"Device"` and `"WorkerDevice"`.

    A `System` needs neither `roles` nor `requires`. Those fields are for a class whose own
    `__new__` decides what each device is.
    """

    promises: tuple[str, ...] | None = None
    """The names of the properties that the algorithm must satisfy."""
    survives: tuple[str, ...] | None = None
    """The faults under which the algorithm must satisfy the promised properties."""
    devices: tuple[int, int] | None = None
    """The smallest and the largest number of devices that the algorithm is meant for."""
    in_rounds: bool = False
    """Whether the algorithm is correct only in a synchronous network. If so, `explore` and `stress`
    use a synchronous network.
    """
    properties: DeclaredProperties = ()
    """Properties that have a different meaning here than in the rest of the lecture."""
    breaks: tuple[str, ...] = ()
    """Promised properties that the provided class is known to violate."""
    roles: tuple[str, ...] = ()
    """The names of the algorithm's device classes. `--list` does not offer them as algorithms."""
    requires: Callable[[int, ModuleType], str] | None = None
    """A function of the number of devices and the exercise module. It returns an empty string if
    the number is valid, and otherwise a phrase such as `"needs 4 devices"`. By default, a run uses
    the smallest valid number. An invalid number is rejected. The module also has the constants of
    the exercise files that it imports, unless it defines them itself.
    """
    only_extended: bool = False
    """Whether the class is only a base class, and not an algorithm in itself."""
    published: Callable[[int, int | None, Mapping[str, Any]], Mapping[str, int]] | None = None
    """A function of the number of devices, the rounds and the changed constants. It returns figures
    from the literature by measure, which `sweep` shows next to its own measurements.
    """
    assumes: Assumptions | None = None
    """The bounds on the faults that the algorithm survives."""
    laws: Mapping[str, str] = _EMPTY
    """The expected cost by measure, as in `{"messages": "at most n(n + 1)/2"}`.

    `sweep` compares it with the measured mean for n devices, and draws it as a thin line. There are
    four forms:

    - `2(n - 1)`: the mean equals the formula. A formula can use `+ - * / ^ ² ³ √`, `⌈ ⌉`, `⌊ ⌋`,
      `log` (to base 2) and `ln`.
    - `about 3(2√n - 1)`: the mean is within 15% of the formula.
    - `at most n log n`: the mean is no larger than the formula.
    - `constant`, `logarithmic`, `square root`, `linear`, `n log n` or `quadratic`: the mean has
      this growth rate.
    """
    needs_clocks: bool = False
    """Whether rounds would distort the algorithm's behavior. If so, it runs asynchronously, even
    when stepping, unless you pass `--type sync`.
    """
    workload: DeclaredWorkload = None
    """The algorithm's `Workload`, or a function that imports and returns it."""
    is_flawed: bool = False
    """Whether the class is an example that fails on purpose. If so, it is not the one that the
    lecture runs by default.
    """


class MeasuredRun(NamedTuple):
    """A finished run, as passed to the function of a `Measure`."""

    devices: Sequence[Device]
    """The devices, as they were at the end."""
    trace: Trace
    """All events of the run."""
    statistics: Statistics
    """The counts of messages, bytes, rounds and faults."""
    constant: Constant
    """The function `constant(name, default)`, which reads the exercise file."""
    judge: Property | None = None
    """The property that the measure names in `checks`, after it has watched the run."""


class Measure(NamedTuple):
    """A number that `sweep` measures in each run of a lecture."""

    read: Callable[[MeasuredRun], float | None]
    """A function of a `MeasuredRun` that returns the number, or None if the run has no
    such number.
    """
    label: str = ""
    """The axis label in a figure. The default is the name of the measure."""
    checks: str = ""
    """The name of a property that watches the run. The `read` function can access the property as
    `run.judge`.
    """


class Score(NamedTuple):
    """The score so far in a lecture that is a game.

    It is shown above the network. A website also shows it before the verdict of a run.
    """

    points: int
    """The points so far."""
    most: int
    """The maximum number of points."""
    reason: str = ""
    """What the points are based on, in a few words."""
    tone: str = "open"
    """`"bad"` if the game is lost, `"good"` if there are enough points, and otherwise `"open"`. The
    visualization of a run never ends with a better tone than this one.
    """

    def __str__(self) -> str:
        return f"Score {self.points} of {self.most}"


class Picture(NamedTuple):
    """How the runs of a lecture are drawn, in the window and in HTML replays.

    The visualization has to work for every student's solution, so read devices with the functions
    of `peek`, as in `peek.attribute(device, "term", int)`. If one of your functions raises an
    exception, it is skipped with a warning.
    """

    places: Callable[[Sequence[Device]], Sequence[tuple[float, float]]] | None = None
    """A function of the list of devices that returns a position `(x, y)` for each device, with
    coordinates from 0 to 1. `layout.row` is an example. By default, the devices form a circle.
    """
    partners: Callable[[Device], Iterable[int] | None] | None = None
    """A function of a device that returns the devices to draw lines to, or None. The default is the
    device's `neighbors` attribute.
    """
    address: Callable[[Device], int | None] | None = None
    """A function of a device that returns its address on a ring, or None. The devices are then
    arranged in the order of their addresses.
    """
    chain: Callable[[object], Sequence[tuple[str, str]]] | None = None
    """A function of a device or a message that returns its blocks, each as `(name, parent)`. They
    are drawn as a tree.
    """
    marks: Callable[[Any], Mapping[str, Any] | None] | None = None
    """A function of a device that returns its annotations, as `Device.appearance` does. The
    device's own `appearance()` takes precedence.
    """
    message_marks: Callable[[Any], Mapping[str, Any] | None] | None = None
    """A function of a message that returns its annotations, with the keys `holds` and `dots`."""
    sentences: Mapping[str, str] = _EMPTY
    """The descriptions of steps that change an annotation, as in
    `{"knows": "{device} learns secret {value}"}`.

    A key is a role or the name of an annotation, in which `*` matches any text. In the sentence,
    `{value}` is what is new in the annotation, and `{name}` is its name. If the value is one or
    more indices, `{devices}` names them, as in "servers 1 and 2". The first matching sentence is
    used. Some keys are special:

    - `"log:final"` describes cells of `log` that have become final, and `"log:replaced"` a cell
      that was overwritten.
    - `"invoke:put"` and `"respond:put"` describe the start and the end of a client's operation
      `put`. These sentences can use the operation's `{key}`, and its argument as `{value}`. The
      sentence for the end can also use `{result}`.
    - `"send:Request*"` describes the send of a message whose text begins with `Request`. The
      sentence can use `{message}`, and the destination as `{to}`.
    """
    addresses: Callable[[Device], int] | None = None
    """A function of a device that returns the number of addresses on its ring. The devices are then
    drawn at their true positions.
    """
    score: Callable[[Sequence[Device]], Score | None] | None = None
    """A function of the list of devices that returns the `Score` so far, or None. It is called at
    every step.
    """
    bookkeeping: tuple[str, ...] = ()
    """Attributes of provided classes that grow with every message. HTML replays omit them from the
    state, which makes the replays much faster to create.
    """
    hidden_timers: tuple[str, ...] = ()
    """Methods of provided classes that are not part of the algorithm, as in `("Replica._use",)`.
    The visualization hides timers that call these methods, and the timeouts that these methods use
    when they wait.
    """
    final: str = "final"
    """The word in the legend for cells that can no longer change, such as `"committed"`."""
    labels: Mapping[str, str | Callable[[Any], str | None]] = _EMPTY
    """Short texts for messages and other values, by class name, as in
    `{"Vote": "Vote for {candidate}"}`. Without one, a message reads `Vote(candidate=2)`.

    A label is a template over the fields, or a function such as
    `lambda vote: "Yes" if vote.granted else "No"`. Fields that a template does not name are
    appended to it, so that those which a student adds are seen. A label applies wherever an
    instance is shown, except in the `Send` and `Receive` lines of a plain run. A `Send` line adds
    the label's first word if it lacks that. A key such as `"Vote+"` also covers the subclasses.

    A label sees fields, with or without their leading underscores, but no methods or properties. It
    also sees `class_name`, and a message's `source` and `destination`. It can index, measure and
    iterate over a collection, and iterate over the field names of an object. A member of an
    enumeration is its name. If a field is missing, or the function raises an exception or returns
    None, the default is shown.
    """
    reasons: Mapping[str, str | Callable[[int, Any, Any], str | None]] = _EMPTY
    """The sentences that say why a device answers a message or does not, as in
    `{"voted is True": "it has already voted"}`.

    Without one, the visualization shows the fact that decided the program's condition, such as
    `voted is True` or `grants != needed (1 != 2)`. A key is such a fact without its values in
    brackets. `*` matches any text, and leading underscores of names are ignored. The first matching
    sentence is used, in which `{left}` and `{right}` are the values of the two sides. An empty
    sentence leaves the fact out. Note that `"* in seen"` also matches `x not in seen`, so declare
    `"* not in seen"` before it. The sentence must be true of any code that matches its key.
    The picture shows the device after it has acted, so use the past tense for a fact that the
    action changes, as in "it had not voted".

    In place of a sentence, a function gets the index of the device and the two values, and returns
    a sentence or None. Numbers, strings and tuples are passed as they are, other values as text.
    """
    key_moments: Callable[[], KeyMoments] | None = None
    """A subclass of `KeyMoments`, or a function that imports one and returns an instance of it. It
    finds the steps that a class has to see, and gives each a sentence that stays visible.
    """
    unique_roles: Mapping[str, str] = _EMPTY
    """For a property that is checked only at the end, the role that it allows only one device to
    have, as in `{"one_leader": "leader"}`. While several devices that are up show that role, the
    indicator says so and is not green.
    """
    results: Mapping[str, str] = _EMPTY
    """The headlines for the end of a run, as in `{"decided": "{devices} decided {value}"}`.

    A key is a role or the name of an annotation, as in `sentences`. The first one that a device
    shows is used. `{devices}` counts the devices for which the sentence is the same, as in "3 of 5
    servers", or names the only one. Besides the annotation's `{name}` and `{value}`, there is the
    `{count}` of its dots or cells (of a log, the final ones), and the `{total}` of these counts or
    of numeric values over all devices. `{count:key}` reads "1 key" or "2 keys". By default, the
    headline counts the run's operations, or names a value that most devices share.
    """


class Command(NamedTuple):
    """A command that a lecture adds to the command line.

    The lecture's declaration must be a folder. `docs/how-to/courses.md` has an example.
    """

    home: str
    """Where the command is defined in that folder: a module, a colon, and a subclass of
    `commands.LectureCommand` or `commands.RunRequest`. It can also be just a module with a function
    `main(arguments)`.
    """
    purpose: str
    """What the command does, in a few words."""
    examples: tuple[str, ...] = ()
    """Example arguments, as they are typed after the name of the command."""


class Lecture(NamedTuple):
    """The declaration of a lecture, which specifies what the framework cannot infer from the
    template.

    Assign it to `LECTURE` in `lectures/lectureN.py`. Every field is optional.
    """

    title: str = ""
    """The title. The default is the first line of the template's docstring."""
    algorithms: Mapping[str, Algorithm] = _EMPTY
    """Settings for individual classes and their subclasses, by class name."""
    promises: tuple[str, ...] = ()
    """The names of the properties that every algorithm must satisfy. `--check all` selects them, as
    does `"all"` in a suite.
    """
    survives: tuple[str, ...] = ()
    """The faults under which the promised properties must hold: `"loss"`, `"duplicate"`, `"delay"`,
    `"partition"`, `"crash"`, `"restart"` or `"byzantine"`. `--list` shows them, `stress` injects
    them, and `explore` lists any that it has not tried.
    """
    devices: tuple[int, int] | None = None
    """The smallest and the largest number of devices that the algorithms are meant for. By default,
    a run has 3 devices, or the nearest number in this range.
    """
    limits: Limits = DEFAULT_LIMITS
    """Where to stop a run that does not end by itself. A limit that is None keeps its default."""
    properties: DeclaredProperties = ()
    """The lecture's own properties, each as described for `Declared`. They can then be used by
    name, and replace general properties of the same name. To keep plain runs fast, pass a function
    that imports and returns them.
    """
    reads: tuple[str, ...] = ()
    """The attributes, methods, constants and message classes that the suite and the properties
    read. List those that the template defines in one comment there, which begins "Keep these
    names unchanged". If a submission lacks one, the outcome of the case is *not tested*, and the
    report names what is missing. Any other missing attribute is a suite error.
    """
    picture: Picture = Picture()
    """How runs are drawn."""
    network: Callable[[Constant], dict[str, Any]] | None = None
    """A function of `constant` that returns the lecture's network settings, with the same keys as a
    scenario. A key that is set on the command line or in a test case overrides the same key here,
    even if it is set to 0, as in `loss = 0`.
    """
    data: tuple[str, ...] = ()
    """Patterns for the files that programs need, relative to the folder of the course, as in
    `("data/*.txt",)`. The files go into handouts, websites and isolated grading.
    """
    prepare: Callable[[Path, Mapping[str, Any]], object] | None = None
    """A function that creates additional files before a run. It receives the folder of the course
    and the constants that `--set` has changed.
    """
    script: Callable[[str], int] | None = None
    """A function that returns how many devices the text of `--script` needs. The exercise receives
    that text as `SCRIPT`.
    """
    commands: Mapping[str, Command] = _EMPTY
    """The commands that the lecture adds, by name."""
    solutions: tuple[str, ...] = ()
    """Files and folders next to the declaration that would give away a solution. Students never
    receive them.
    """
    file: str | None = None
    """The name of the template without its extension, if it is not `exerciseN`. Use an empty string
    for a lecture without a template.
    """
    number: int = NO_LECTURE
    """The number of the lecture. Do not set it: it comes from the file name of the declaration."""
    assumes: Assumptions = Assumptions()
    """The bounds on the faults that every algorithm survives."""
    measures: Mapping[str, Measure] = _EMPTY
    """The lecture's own measures for `sweep`, by name. They replace general measures of the same
    name.
    """
    needs_clocks: bool = False
    """Whether `Algorithm.needs_clocks` applies to every algorithm."""
    workload: DeclaredWorkload = None
    """The lecture's `Workload`, or a function that imports and returns it."""
    harness: tuple[str, ...] = ("*",)
    """The provided code that students must leave alone, as in `("Client", "Node.work")`, with the
    constants and functions that it uses. If a submission has changed it, a case must also pass with
    the template's version. `()` protects nothing.

    `"*"`, the default, stands for all finished classes and functions. It leaves out message
    classes, classes without methods, classes that assign roles, and each class with a `todo`, an
    empty method or one that ends in `raise NotImplementedError`, along with its base classes. It
    also protects the *inputs*: attributes in `reads` that a constructor draws with `random` in a
    single, unconditional assignment.

    If a table of `roles` no longer uses a class of the harness, the table is restored too.
    Name the `System` to fix its numbers as well, unless students may put their own classes into it.
    """
    editable: tuple[str, ...] = ()
    """The provided classes, methods, functions, constants and inputs that the tasks allow students
    to change. Changes to them are neither noted nor undone. Also list any provided code that your
    solution changes. A handout lacks your solution, so its `grade` would otherwise add a note when
    a student changes that code.
    """
    gave_up: str = ""
    """The name of a method of the provided clients, which returns whether the client has given up
    waiting. A run in which one has is *not finished*, even if all properties hold.
    """
    messages_per_device: int | None = None
    """Far more messages than a correct program sends, for each device of a run. A plain run stops
    at that number, so that a flood in a small network need not go on to the one in `limits`.
    It does not apply with `--set`, `--record` or another limit, nor in real processes.
    """
    template_points: float = 0
    """The points that the template is meant to earn as it is. `handout` and `site` refuse a
    template that earns more, because it gives a solution away.
    """

    def __str__(self) -> str:
        return "this file" if self.number == NO_LECTURE else f"lecture {self.number}"

    @property
    def fixed_size_algorithms(self) -> list[str]:
        """The algorithms that need a certain number of devices, and are offered first."""
        return [name for name, algorithm in self.algorithms.items() if algorithm.requires]

    def algorithm(self, lineage: Sequence[str]) -> Algorithm:
        """Return the settings that apply to a class, with defaults filled in from the lecture.

        `lineage` is the name of the class, followed by those of its base classes, nearest first.
        """
        nearest = next((name for name in lineage if name in self.algorithms), "")
        declared = self.algorithms.get(nearest, Algorithm())
        if nearest != lineage[0]:  # An undeclared class inherits only some of the fields.
            declared = Algorithm(**{field: getattr(declared, field) for field in _INHERITED_FIELDS})
        promises = self.promises if declared.promises is None else declared.promises
        # `breaks` lists the promises that the provided class is known to violate.
        return declared._replace(
            promises=tuple(promise for promise in promises if promise not in declared.breaks),
            survives=self.survives if declared.survives is None else declared.survives,
            devices=declared.devices or self.devices,
            assumes=declared.assumes or self.assumes,
            workload=declared.workload or self.workload,
            needs_clocks=(declared.needs_clocks or self.needs_clocks) and not declared.in_rounds,
        )


_INHERITED_FIELDS = (
    "promises",
    "survives",
    "assumes",
    "devices",
    "in_rounds",
    "needs_clocks",
    "properties",
    "laws",
    "workload",
)
"""The fields of `Algorithm` that an undeclared class takes from its nearest declared base class."""
