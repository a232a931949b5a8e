"""`RunConfig`, the value that determines a run, and the exercise file that it refers to.

The same configuration, seed included, always gives the same run of the same program. Whatever it
leaves open, such as the limits and the promised properties, is looked up in the lecture.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import KW_ONLY, dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.engine.inspection.device_classes import docstring_title
from emulators.engine.kernel.decisions import Decision, DecisionSource, PrescribedThenRandom
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.options.run_options import ConfigOptions
from emulators.engine.scenarios.network import Network
from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.course.catalog import current_course, default_exercises_folder
from emulators.execution.course.declaration import NO_LECTURE, Algorithm, Lecture
from emulators.execution.course.property_registry import (
    algorithm_declaration,
    available_properties,
    choose_properties,
)
from emulators.execution.runs.schedule import (
    EmulatorFactory,
    OwnClocksSchedule,
    RealRunSchedule,
    RunSchedule,
    TimedSchedule,
    UntimedSchedule,
)
from emulators.support.base import input_limits
from emulators.support.base.errors import UsageError
from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.old_rules import NO_OLD_RULES, OldRules
from emulators.support.base.source_locations import display_path
from emulators.support.base.time_units import ROUND, Limits, seconds
from emulators.support.base.usage_error import missing_folder_error

if TYPE_CHECKING:
    from emulators.engine.events.header_schema import StoredViolation
    from emulators.engine.scenarios.actions import Action
    from emulators.engine.scenarios.attack import Attack
    from emulators.engine.scenarios.schedule_options import ScheduleOptions
    from emulators.engine.scenarios.takeover import Takeover
    from emulators.engine.scenarios.workload import Workload
    from emulators.execution.properties.factories import ChosenProperty, PropertyFactory

REAL_PROCESS_TYPES = ("process", "zeromq")
"""Types of networks whose devices are real processes."""
EXERCISES = PROJECT_ROOT / "exercises"
"""The bundled exercise files. For those of the current course, see `default_exercises_folder`."""
NO_CHECKS = "none"
"""As the only item of `RunConfig.checks`: check nothing, not even what a command would add."""
DEFAULT_CHECKS = "(promises)"
"""In `RunConfig.checks`: the user chose nothing, so check the promises. Only a sweep has other
items beside it, for its columns and measures.
"""
OWN_CLOCKS_LABEL = "each with its own clock"
"""Replaces the type of network in the heading of a run in which clocks are independent."""
_DIGEST_LENGTH = 16


@dataclass(frozen=True)
class RunConfig(ConfigOptions):
    """The configuration that determines one run, as in
    `RunConfig(42, "Largest", "async", 3, seed=1)`.

    It also takes these options of `run` as keywords: `latency`, `fifo`, `load`, `mix`,
    `thread_switches`, `separate`, `provided_harness`, `sandbox`, `max_rounds`, `max_time` and
    `max_messages`. Limits that you omit default to the lecture's limits. Here, `latency` is in
    seconds and only for async. For a latency in rounds, pass a `network`.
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
    """What the user did while stepping, such as dropping a message."""
    synchronous: bool = True
    """Whether a run of the type `"stepping"` starts in rounds."""
    steps: int | None = None
    """The number of steps after which a run of the type `"stepping"` stops."""
    checks: tuple[str, ...] = ()
    """The names of the properties to check. They do not affect the run."""
    network: Network | None = None
    """The scenario, if there is one."""
    real_run: RealRunSchedule | None = None
    """The run in real processes that this run replays in the simulator."""
    plan: ScheduleOptions | None = None
    """With a plan, a run of the type `"stepping"` is untimed."""
    decisions: tuple[Decision, ...] = ()
    """Decisions that are made before any is drawn from the seed."""
    stands_for: str = ""
    """The published class whose promises and properties apply to the algorithm."""
    template: str = ""
    """The template of the file, `"ours"` or `"original"`. Default: declared or else detected."""
    skipped_todos: tuple[str, ...] = ()
    """The texts of the calls of `todo` that do nothing, since the grader has found them done."""
    attack: Attack | None = None
    """What an adversary did to the run."""
    old_rules: OldRules = NO_OLD_RULES
    """The rules of an earlier release, if the run comes from one of its recordings."""
    finding: StoredViolation | None = None
    """The violation that a test case or a search found in exactly this run."""
    operation_steps: bool | None = None
    """Whether an operation of a client is a step. By default it is, unless `actions` or `steps` are
    given, which then count messages.
    """
    records_checks: bool = False
    """Whether a recording of the run keeps its `checks`, so that a replay needs no `--check`."""
    is_graded: bool = False
    """Whether this is the recorded run of a test case, which has chosen its faults."""

    @property
    def declared_lecture(self) -> Lecture:
        """The lecture of this run. Raises `UsageError` if it does not exist."""
        return _find_lecture(self.lecture, self.exercises)

    @property
    def declared_algorithm(self) -> Algorithm:
        """What the lecture declares about the algorithm."""
        return algorithm_declaration(*self._registry_key)

    @property
    def promises(self) -> tuple[str, ...]:
        """The names of the properties that the algorithm must satisfy."""
        return self.declared_algorithm.promises or ()

    @property
    def promises_to_end(self) -> bool:
        """Whether the devices have to terminate, so that they cannot pass for idle servers."""
        return self.old_rules.devices_must_end or "termination" in self.promises

    @property
    def liveness_promises(self) -> tuple[str, ...]:
        """The promises by which the rules for a deadlock tell stuck devices from idle ones."""
        return ("termination",) if self.promises_to_end else self.promises

    def waives(self, check: str) -> bool:
        """Return whether a property does not apply, because the user replaces the clients."""
        name, _, _ = check.partition("=")
        return self.is_live and name in self.workload().waived_properties

    def workload(self) -> Workload:
        """Return the requests and the automatic clients that the lecture declares."""
        from emulators.execution.course.workloads import load_workload

        return load_workload(self.declared_algorithm)

    @property
    def is_live(self) -> bool:
        """Whether the user makes this run live at some point."""
        return any(action.kind == "live" for action in self.actions)

    @property
    def is_resumed(self) -> bool:
        """Whether this run begins as an ordinary one, and keeps its finished devices once live."""
        return any(action.resumes for action in self.actions)

    @property
    def user_actions(self) -> tuple[Action, ...]:
        """The actions of a person, without those by which a search takes over."""
        return tuple(action for action in self.actions if action.takeover is None)

    @property
    def comes_from_case(self) -> bool:
        """Whether a test case has set up this run. The user may have added actions to it."""
        has_story = self.attack is not None and self.attack.stays_open
        return self.is_graded or has_story

    @property
    def takeover(self) -> Takeover | None:
        """The schedule with which a search continues this run, or None if no search does.

        If several searches have continued the run, this is the schedule of the last one.
        """
        takeovers = [action.takeover for action in self.actions if action.takeover is not None]
        return takeovers[-1] if takeovers else None

    def with_takeover(self, **changes: Any) -> RunConfig:
        """Return a copy in which the fields of `takeover` are replaced by `changes`.

        The configuration must have a takeover.
        """
        takeover = self.takeover
        assert takeover is not None
        new_takeover = replace(takeover, **changes)
        actions = [
            replace(action, takeover=new_takeover) if action.takeover is takeover else action
            for action in self.actions
        ]
        return replace(self, actions=tuple(actions))

    @property
    def latest_plan(self) -> ScheduleOptions | None:
        """The options of the search whose schedule decides the end of this run, or None."""
        takeover = self.takeover
        return self.plan if takeover is None else takeover.plan

    @property
    def becomes_untimed(self) -> bool:
        """Whether a search schedules this run, or its end, with neither a clock nor rounds."""
        takeover = self.takeover
        if takeover is not None:  # a search continues the run, either in rounds or without time
            return not takeover.in_rounds
        return self.plan is not None  # a search schedules the run from its start

    @property
    def counts_operations(self) -> bool:
        """Whether a client's operation counts as a step of the run, as a message does."""
        if self.operation_steps is not None:
            return self.operation_steps
        # By default, the step numbers in `actions` and `steps` count only messages.
        has_step_numbers = bool(self.actions) or self.steps is not None
        return not has_step_numbers

    @property
    def uses_default_checks(self) -> bool:
        """Whether the promises are checked by default, because the user chose no checks."""
        return self.checks == (DEFAULT_CHECKS,)

    def known_properties(self) -> dict[str, PropertyFactory]:
        """Return all properties that can be checked for the algorithm, by name."""
        return available_properties(*self._registry_key, self.template)

    def chosen_properties(self, names: Iterable[str]) -> list[ChosenProperty]:
        """Return the properties that some arguments of ``--check`` select.

        An argument may hold several names, separated by commas. Raises `UsageError` for an unknown
        name, and for `NO_CHECKS` together with anything else.
        """
        # `DEFAULT_CHECKS` names no property. It only says that the user has chosen none.
        arguments = [name for name in names if name != DEFAULT_CHECKS]
        single_names = [name.strip() for argument in arguments for name in argument.split(",")]
        if NO_CHECKS not in single_names:
            return choose_properties(arguments, *self._registry_key, self.template)
        if set(arguments) != {NO_CHECKS}:
            raise UsageError(f"--check {NO_CHECKS} cannot be combined with a property")
        return []

    @property
    def _registry_key(self) -> tuple[int, str, Callable[[], Path]]:
        """The first arguments of the property registry's functions, which identify the algorithm.

        They are the lecture, the name of the class, and a function that finds the exercise file.
        """
        # `stands_for` names a published class whose promises and properties the algorithm shares.
        class_name = self.stands_for or self.algorithm
        find_file = _exercise_file_finder(self.lecture, self.exercises)
        return self.lecture, class_name, find_file

    @property
    def heading(self) -> str:
        """The title of the run, as in ``Lecture 42, Largest`` or ``raft.py, Raft``."""
        origin = self.exercises.name if self.lecture == NO_LECTURE else f"Lecture {self.lecture}"
        return f"{origin}, {self.algorithm}"

    @property
    def starts_in_rounds(self) -> bool:
        """Whether the network is synchronous at the start. While stepping, a user can change it."""
        if self.type == "stepping":
            return self.synchronous
        return self.type == "sync"

    @property
    def limits(self) -> Limits:
        """The limits of this run. Those that it does not set come from its lecture."""
        defaults = current_course().get(self.lecture, Lecture()).limits
        in_rounds = self.starts_in_rounds

        rounds = self.max_rounds
        if rounds is None and self.max_time is None and in_rounds:
            rounds = defaults.rounds

        time: float | None
        if self.max_time is not None:
            time = self.max_time
        elif self.max_rounds is not None and not in_rounds and self.plan is None:
            # These networks have no rounds, so a round is only a unit of time.
            time = self.max_rounds * seconds(ROUND)
        elif in_rounds:
            time = None
        else:
            time = defaults.time

        messages = defaults.messages if self.max_messages is None else self.max_messages
        return Limits(rounds=rounds, time=time, messages=messages)

    def for_plain_run(self) -> RunConfig:
        """Return the configuration with the lecture's limit on the messages of a plain run.

        That limit fits only the usual workload, so any changed constant or limit lifts it.
        """
        lecture = current_course().get(self.lecture, Lecture())
        if not lecture.messages_per_device or self.type in REAL_PROCESS_TYPES:
            return self
        if self.settings or self.max_rounds or self.max_time or self.max_messages is not None:
            return self
        messages = lecture.messages_per_device * self.devices
        return replace(self, max_messages=min(messages, lecture.limits.messages or messages))

    def for_stepping(self) -> RunConfig:
        """Return the configuration for stepping through the same run."""
        return replace(
            self,
            type="stepping",
            synchronous=self.starts_in_rounds,
            operation_steps=self.counts_operations,
        )

    def emulator_options(self) -> dict[str, Any]:
        """Return the keyword arguments for the emulator. A recording's header stores them too."""
        options: dict[str, Any] = {"fifo": self.fifo}
        if self.type != "sync":
            options["latency"] = self.latency
        if self.type == "stepping":
            options |= {"synchronous": self.synchronous, "steps": self.steps}
        if self.real_run is not None:  # the replay of a run in real processes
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
        return TimedSchedule()

    @property
    def has_own_clocks(self) -> bool:
        """Whether each device has its own clock, and an attack's steps decide what happens."""
        return isinstance(self.schedule, OwnClocksSchedule)

    def emulator_factory(self) -> EmulatorFactory:
        """Return the constructor of an emulator with the timing and the options of this run."""
        constructor = self.schedule.emulator_factory(self.type)
        options = self.emulator_options()
        if self.type == "stepping":
            options["actions"] = self.actions
        if self.takeover is not None:
            from emulators.engine.simulation.timing.schedule_takeover import ScheduleTakeover

            options["start_takeover"] = ScheduleTakeover
        return partial(constructor, **options)

    def create_scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a new scheduler for this type of run."""
        scheduler = self.schedule.create_scheduler(choices)
        scheduler.seeds_numpy = not self.old_rules.numpy_ignores_seed
        return scheduler

    def decision_source(self, drawn: DecisionSource) -> DecisionSource:
        """Return a source that yields `self.decisions` first, and then falls back on `drawn`."""
        return PrescribedThenRandom(self.decisions, drawn) if self.decisions else drawn


def _require_exercise(lecture: Lecture) -> Lecture:
    if not lecture.file:
        raise UsageError(f"{lecture} has no exercise in this framework: {lecture.title}")
    return lecture


def exercise_file(config: RunConfig) -> Path:
    """Return the path of the exercise file of a run. Raises `UsageError` if there is none."""
    return _find_exercise_file(config.lecture, config.exercises)


@cached_while_files_unchanged
def _exercise_file_finder(lecture: int, exercises: Path) -> Callable[[], Path]:
    """Return a function that finds the exercise file when it is called.

    The function itself is cached, because it becomes part of the keys of other caches.
    """
    return partial(_find_exercise_file, lecture, exercises)


@cached_while_files_unchanged
def _find_exercise_file(lecture: int, exercises: Path) -> Path:
    """Return `exercises` if it is a Python file, and else the lecture's file in that folder."""
    if exercises.suffix == ".py" and exercises.is_file():
        if lecture != NO_LECTURE:
            current_course().lecture(lecture)  # raises if there is no such lecture
        return exercises
    declaration = _require_exercise(_find_lecture(lecture, exercises))
    path = current_course().exercise_file(declaration, exercises)
    if path.is_file():
        return path
    if not exercises.is_dir():
        raise missing_folder_error(exercises)
    raise UsageError(f"there is no file {path}, which lecture {lecture} needs")


def _find_lecture(number: int, exercises: Path) -> Lecture:
    """Return a lecture of the course, or a minimal one for a file that belongs to no lecture."""
    if number == NO_LECTURE and exercises.is_file():
        title = docstring_title(exercises) or exercises.name
        return Lecture(title, file=exercises.stem)
    return current_course().lecture(number, exercises)


def exercise_arguments(exercises: Path) -> list[str]:
    """Return the command-line arguments that select this file or folder. The default needs none."""
    if exercises == default_exercises_folder():
        return []
    flag = "--file" if exercises.is_file() else "--exercises"
    return [flag, display_path(str(exercises))]


def program_digest(config: RunConfig) -> str:
    """Return a hash of the exercise file that does not depend on the platform's line endings."""
    from hashlib import sha256

    source = input_limits.read_bytes(exercise_file(config), "exercise file")
    return sha256(source.replace(b"\r\n", b"\n")).hexdigest()[:_DIGEST_LENGTH]
