"""Configuration of a run: one value that decides it, and what its lecture says about it."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import KW_ONLY, dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.base import input_limits
from emulators.base.errors import UsageError
from emulators.base.file_cache import cached_while_files_unchanged
from emulators.base.positions import allow_positional_fields
from emulators.base.source_locations import display_path
from emulators.base.usage_error import closest_match, missing_folder_error
from emulators.course.catalog import current_course, default_exercises_folder
from emulators.course.declaration import NO_LECTURE, Algorithm, Lecture
from emulators.course.property_registry import (
    algorithm_declaration,
    available_properties,
    choose_properties,
)
from emulators.inspection.device_classes import docstring_title
from emulators.kernel.decisions import Decision, DecisionSource, PrescribedThenRandom
from emulators.kernel.scheduler import Scheduler
from emulators.kernel.time_units import ROUND, Limits, seconds
from emulators.options.declaration import Option, options_of
from emulators.options.run_options import REAL_PROCESSES, ConfigOptions
from emulators.runs.schedule import (
    SIMULATED_TYPES,
    EmulatorFactory,
    OwnClocksSchedule,
    RealRunSchedule,
    RunSchedule,
    TimedSchedule,
    UntimedSchedule,
)
from emulators.scenarios.network import Network
from emulators.stand_ins.loader import PROJECT_ROOT

if TYPE_CHECKING:
    from emulators.events.header_schema import StoredViolation
    from emulators.properties.factories import ChosenProperty, PropertyFactory
    from emulators.scenarios.actions import Action
    from emulators.scenarios.attack import Attack
    from emulators.scenarios.workload import Workload
    from emulators.simulation.timing.untimed import ScheduleOptions

REAL_PROCESS_TYPES = ("process", "zeromq")
"""Types of networks whose devices are real processes."""
EXERCISES = PROJECT_ROOT / "exercises"
"""The folder of the project's exercise files; `default_exercises_folder` has that of the course."""
NO_CHECKS = "none"
"""As the only one of `RunConfig.checks`: a run is not judged, not even by a command."""
DEFAULT_CHECKS = "(promises)"
"""As the only one of `RunConfig.checks`: a run is judged by its promises, though nobody asked."""
OWN_CLOCKS_LABEL = "each with its own clock"
"""What a heading says of the devices, in place of the type of the network."""
RELEASE_OPTIONS = ("first_release", "second_release", "third_release")
"""Options for recordings that need the rules of an earlier release; `EmulatorStub` has those."""


@dataclass(frozen=True)
class RunConfig(ConfigOptions):
    """The configuration that determines one run, as in
    `RunConfig(42, "Largest", "async", 3, seed=1)`.

    It also takes these options of `run` as keywords: `latency`, `fifo`, `load`, `mix`,
    `thread_switches`, `separate`, `provided_harness`, `max_rounds`, `max_time` and `max_messages`.
    Limits that you omit default to the lecture's limits.
    """

    lecture: int
    """The number of the lecture, or -1 for a file that does not belong to a lecture."""
    algorithm: str
    """The name of the class to run."""
    type: str = "sync"
    """The type of network, as `--type` takes it."""
    devices: int = 3
    """The number of devices."""
    seed: int | None = None
    """The seed. If it is None, a random seed is chosen."""
    exercises: Path = field(default_factory=default_exercises_folder)
    """The folder that contains the exercise file, or the file itself."""
    _: KW_ONLY
    settings: dict[str, Any] = field(default_factory=dict)
    """Values that override constants in the exercise file."""
    actions: tuple[Action, ...] = ()
    synchronous: bool = True
    """Whether a run of the type `"stepping"` starts in rounds."""
    steps: int | None = None
    first_release: bool = False
    checks: tuple[str, ...] = ()
    """The names of the properties to check. They do not affect the run."""
    network: Network | None = None
    """The scenario, if there is one."""
    real_run: RealRunSchedule | None = None
    plan: ScheduleOptions | None = None
    """With a plan, a run of the type `"stepping"` is untimed."""
    decisions: tuple[Decision, ...] = ()
    """Decisions that are made before any is drawn from the seed."""
    second_release: bool = False
    must_end: bool = False
    """Whether it is a deadlock if all devices wait, whatever the algorithm promises."""
    stands_for: str = ""
    """The published class whose promises and properties apply to the algorithm."""
    template: str = ""
    """The template of the file, `"ours"` or `"original"`. By default, it is detected."""
    attack: Attack | None = None
    """What an adversary did to the run."""
    third_release: bool = False
    finding: StoredViolation | None = None
    """What a case or a search found wrong with exactly this run."""
    operation_steps: bool | None = None
    """Whether an operation of a client is a step. By default it is, unless `actions` or `steps` are
    given, which then count messages.
    """

    @property
    def declared_lecture(self) -> Lecture:
        """The lecture of this run. Raises `UsageError` if it does not exist."""
        return _declaration(self.lecture, self.exercises)

    @property
    def declared_algorithm(self) -> Algorithm:
        """What the lecture says about the algorithm."""
        return algorithm_declaration(*self._subject)

    @property
    def promises(self) -> tuple[str, ...]:
        """The names of the properties that the algorithm must satisfy."""
        return self.declared_algorithm.promises or ()

    def workload(self) -> Workload:
        """Return the requests and the automatic clients that the lecture declares."""
        from emulators.course.workloads import load_workload

        return load_workload(self.declared_algorithm)

    @property
    def is_live(self) -> bool:
        """Whether a person has switched off the automatic clients."""
        return any(action.kind == "live" for action in self.actions)

    @property
    def counts_operations(self) -> bool:
        """Whether an operation of a client is a step."""
        if self.operation_steps is None:
            return not self.actions and self.steps is None
        return self.operation_steps

    @property
    def uses_default_checks(self) -> bool:
        """Whether the run is judged by its promises only because nothing else was said."""
        return self.checks == (DEFAULT_CHECKS,)

    def known_properties(self) -> dict[str, PropertyFactory]:
        """Return all properties that can be checked for the algorithm, by their names."""
        return available_properties(*self._subject, self.template)

    def chosen_properties(self, names: Iterable[str]) -> list[ChosenProperty]:
        """Return the properties that some names of ``--check`` mean. Raises `UsageError`."""
        wanted = [name for name in names if name != DEFAULT_CHECKS]
        if any(NO_CHECKS in map(str.strip, text.split(",")) for text in wanted):
            if {*wanted} != {NO_CHECKS}:
                raise UsageError(f"--check {NO_CHECKS} cannot be combined with a property")
            return []
        return choose_properties(wanted, *self._subject, self.template)

    @property
    def _subject(self) -> tuple[int, str, Callable[[], Path]]:
        file = _finder(self.lecture, self.exercises)
        return self.lecture, self.stands_for or self.algorithm, file

    @property
    def heading(self) -> str:
        """What runs, as in ``Lecture 42, Largest`` or ``raft.py, Raft``."""
        where = self.exercises.name if self.lecture == NO_LECTURE else f"Lecture {self.lecture}"
        return f"{where}, {self.algorithm}"

    @property
    def limits(self) -> Limits:
        """The limits of this run, or else those of its lecture."""
        default = current_course().get(self.lecture, Lecture()).limits
        in_rounds = self.type == "sync" or (self.type == "stepping" and self.synchronous)
        rounds = default.rounds if in_rounds and self.max_time is None else None
        time = None if in_rounds else default.time
        if self.type in ("async", *REAL_PROCESS_TYPES) and self.max_rounds is not None:
            time = self.max_rounds * seconds(ROUND)  # a round is only a measure of time there
        return Limits(
            rounds=rounds if self.max_rounds is None else self.max_rounds,
            time=time if self.max_time is None else self.max_time,
            messages=default.messages if self.max_messages is None else self.max_messages,
        )

    def for_stepping(self) -> RunConfig:
        """Return the configuration of the same run, seen step by step."""
        synchronous = self.synchronous if self.type == "stepping" else self.type == "sync"
        counts = self.counts_operations
        return replace(self, type="stepping", synchronous=synchronous, operation_steps=counts)

    def emulator_options(self) -> dict[str, Any]:
        """Return the arguments for the constructor of the emulator."""
        options: dict[str, Any] = {"fifo": self.fifo}
        if self.type != "sync":
            options["latency"] = self.latency
        if self.type == "stepping":
            options |= {"synchronous": self.synchronous, "steps": self.steps}
        options |= {name: True for name in RELEASE_OPTIONS if getattr(self, name)}
        if self.real_run is not None:
            options |= {"lives": self.real_run.incarnations, "end": self.real_run.end}
        return options

    @property
    def schedule(self) -> RunSchedule:
        """What decides when things happen: a real run, a plan, an attack, or else the clock."""
        if self.real_run is not None:
            return self.real_run
        if self.plan is not None:
            return UntimedSchedule(self.plan)
        if self.attack is not None and self.attack.steps is not None:
            return OwnClocksSchedule(self.attack.steps)
        return TimedSchedule(self.attack)

    @property
    def has_own_clocks(self) -> bool:
        """Whether each device has a clock of its own, and steps say what happens."""
        return isinstance(self.schedule, OwnClocksSchedule)

    def emulator_factory(self) -> EmulatorFactory:
        """Return the constructor of an emulator with the timing and the options of this run."""
        actions = {"actions": self.actions} if self.type == "stepping" else {}
        return partial(
            self.schedule.emulator_factory(self.type), **self.emulator_options(), **actions
        )

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a new scheduler for this type of run."""
        return self.schedule.create_scheduler(choices)

    def decision_source(self, drawn: DecisionSource) -> DecisionSource:
        """Return the source of decisions: first the given ones, then random ones."""
        return PrescribedThenRandom(self.decisions, drawn) if self.decisions else drawn


allow_positional_fields(  # as programs of earlier releases may give them
    RunConfig,
    "max_rounds max_time max_messages latency fifo settings actions synchronous steps "
    "first_release checks network real_run plan decisions second_release must_end stands_for "
    "template attack load third_release finding",
)


def lecture_of(number: int) -> Lecture:
    """Return a lecture of the course. Raises `UsageError` if it is missing or has no exercise."""
    return _with_exercise(current_course().lecture(number))


def _with_exercise(lecture: Lecture) -> Lecture:
    if not lecture.file:
        raise UsageError(f"{lecture} has no exercise in this framework: {lecture.title}")
    return lecture


def exercise_file(config: RunConfig) -> Path:
    """Return the path of the exercise file of a run. Raises `UsageError` if there is none."""
    return _exercise_file(config.lecture, config.exercises)


@cached_while_files_unchanged
def _finder(lecture: int, exercises: Path) -> Callable[[], Path]:
    """Return a function that finds an exercise file; the same one, for those who remember it."""
    return partial(_exercise_file, lecture, exercises)


@cached_while_files_unchanged
def _exercise_file(lecture: int, exercises: Path) -> Path:
    if exercises.suffix == ".py" and exercises.is_file():
        if lecture != NO_LECTURE:
            current_course().lecture(lecture)
        return exercises
    declaration = _with_exercise(_declaration(lecture, exercises))
    path = current_course().exercise_file(declaration, exercises)
    if path.is_file():
        return path
    if not exercises.is_dir():
        raise missing_folder_error(exercises)
    raise UsageError(f"there is no file {path}, which lecture {lecture} needs")


def _declaration(lecture: int, exercises: Path) -> Lecture:
    if lecture == NO_LECTURE and exercises.is_file():
        return Lecture(docstring_title(exercises) or exercises.name, file=exercises.stem)
    return current_course().lecture(lecture, exercises)


def exercise_arguments(exercises: Path) -> list[str]:
    """Return the options that name a folder of exercise files or one file, for a hint."""
    if exercises == default_exercises_folder():
        return []
    return ["--file" if exercises.is_file() else "--exercises", display_path(str(exercises))]


def validate_options(config: RunConfig) -> None:
    """Raise `UsageError` for the mistakes in a configuration that no exercise file can cause."""
    if config.type not in (types := (*SIMULATED_TYPES, *REAL_PROCESS_TYPES)):
        hint = closest_match(config.type, types)
        raise UsageError(
            f"there is no network type {config.type!r}; choose from {', '.join(types)}"
            + (f"; did you mean {hint}?" if hint else "")
        )
    if config.devices < 2:
        raise UsageError(f"a network needs at least 2 devices, not {config.devices}")
    if config.devices > input_limits.MAX_DEVICES:
        raise UsageError(
            f"a network has at most {input_limits.MAX_DEVICES:,} devices, not {config.devices}"
        )
    input_limits.check_memory(config.devices)
    for option in options_of(ConfigOptions).values():
        _check_declared(config, option)
    if config.network is not None:
        config.network.validate(config.devices)


def _check_declared(config: RunConfig, option: Option) -> None:
    """Raise `UsageError` if an option is not for this type of network, or fails its own check."""
    if option.is_default(value := getattr(config, option.name)):
        return
    if (
        kind := REAL_PROCESSES if config.type in REAL_PROCESS_TYPES else config.type
    ) in option.not_for:
        fitting = " or ".join(other for other in ("sync", "async") if other not in option.not_for)
        needed = "a simulated network" if kind == REAL_PROCESSES else "another type of network"
        raise UsageError(
            f"{' '.join(option.to_arguments(value))} needs {needed}: choose --type {fitting}"
        )
    if option.check and (problem := option.check(value, config)):
        raise UsageError(f"{option.flag}: {problem}")


def program_digest(config: RunConfig) -> str:
    """Return a hash of the exercise file, equal on every platform."""
    text = input_limits.read_bytes(exercise_file(config), "exercise file").replace(b"\r\n", b"\n")
    from hashlib import sha256

    return sha256(text).hexdigest()[:16]
