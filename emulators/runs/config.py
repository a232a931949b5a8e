"""Configuration of a run, and the algorithm that it names in an exercise file."""

from __future__ import annotations

import ast
import contextlib
import importlib
import sys
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.AsyncEmulator import AsyncEmulator
from emulators.base import input_limits
from emulators.base.errors import (
    SourceLocation,
    Unresponsive,
    UsageError,
    describe,
    file_hiding_a_library,
    location_of_error,
    missing_package,
    shown_path,
)
from emulators.base.usage_error import closest_match, missing_folder
from emulators.course.catalog import current_course, default_exercises
from emulators.course.declaration import NO_LECTURE, USUAL_DEVICES, Algorithm, Lecture
from emulators.course.property_registry import choose_properties, declared, properties_of
from emulators.course.roles import count_roles_anew, is_system, role_tables, roles_in
from emulators.Device import Device
from emulators.inspection.device_classes import find_algorithms, title_of
from emulators.kernel.decisions import Decision, DecisionSource, PrescribedThenRandom, Seeded
from emulators.kernel.scheduler import Scheduler, active
from emulators.kernel.time_units import ROUND, Limits, seconds
from emulators.network.scenario import Network, without_timing
from emulators.simulation import watchdog
from emulators.simulation.simulation import Simulation
from emulators.simulation.stepping_emulator import Action, SteppingEmulator
from emulators.simulation.timing.event_timing import LATENCY
from emulators.simulation.timing.untimed import (
    ScheduleOptions,
    UntimedScheduler,
    scheduled_emulator,
)
from emulators.stdlib.loader import PROJECT, Loader, Program
from emulators.stdlib.output_capture import capture_output
from emulators.SyncEmulator import SyncEmulator

if TYPE_CHECKING:
    from emulators.check.factories import ChosenProperty, PropertyFactory
    from emulators.network.attack import Attack
    from emulators.processes.separate_memory import IsolatedDevices
    from emulators.trace.header_shape import Finding

EMULATORS: dict[str, type[Simulation]] = {
    "sync": SyncEmulator,
    "async": AsyncEmulator,
    "stepping": SteppingEmulator,
}
REAL = ("process", "zeromq")
"""Types of networks whose devices are real processes."""
EXERCISES = PROJECT / "exercises"
"""The folder of the project's exercise files; `default_exercises` has that of the course."""
NO_CHECKS = "none"
"""As the only one of `RunConfig.checks`: a run is not judged, not even by a command."""
UNASKED = "(promises)"
"""As the only one of `RunConfig.checks`: a run is judged by its promises, though nobody asked."""
OWN_CLOCKS = "each with its own clock"
"""What a heading says of the devices, in place of the type of the network."""
RELEASES = ("first_release", "second_release", "third_release")
"""Options for recordings that need the rules of an earlier release; `EmulatorStub` has those."""


@dataclass(frozen=True)
class RealRunRecord:
    """Times at which devices of a recorded real run started and crashed, and when it ended."""

    lives: list[list[Any]]
    end: int


@dataclass(frozen=True)
class RunConfig:
    """Configuration of a run: algorithm, number of devices, network, seed and limits. Limits that
    are None are those of the lecture.

    `exercises` is the folder with the exercise file, or the one file to run; that may have
    `NO_LECTURE`. `checks` names the properties to judge it by; they change nothing in it. With a
    `plan`, a run of type stepping is untimed; `decisions` are taken before any is drawn from the
    seed. With `must_end`, devices that all wait are a deadlock whatever the algorithm promises.
    A class that `stands_for` a published one has the promises and properties of that one.
    `template` is what the file rests on, ``ours`` or ``original``; by default it is looked at.
    An `attack` is what an adversary has done to the run. At low `load` only one device at a time
    has work for the critical section. A `finding` is what a case or a search has found wrong with
    exactly this run.
    """

    lecture: int
    algorithm: str
    type: str = "sync"
    devices: int = 3
    seed: int | None = None
    exercises: Path = field(default_factory=default_exercises)
    max_rounds: int | None = None
    max_time: float | None = None
    max_messages: int | None = None
    latency: tuple[float, float] = LATENCY
    fifo: bool = False
    settings: dict[str, Any] = field(default_factory=dict)
    actions: tuple[Action, ...] = ()
    synchronous: bool = True
    steps: int | None = None
    first_release: bool = False
    checks: tuple[str, ...] = ()
    network: Network | None = None
    real_run: RealRunRecord | None = None
    plan: ScheduleOptions | None = None
    decisions: tuple[Decision, ...] = ()
    second_release: bool = False
    must_end: bool = False
    stands_for: str = ""
    template: str = ""
    attack: Attack | None = None
    load: str = "high"
    third_release: bool = False
    finding: Finding | None = None

    @property
    def declaration(self) -> Lecture:
        """The lecture of this run. Raises `UsageError` if it does not exist."""
        if self.lecture == NO_LECTURE and self.exercises.is_file():
            return Lecture(
                title_of(self.exercises) or self.exercises.name, file=self.exercises.stem
            )
        return current_course().lecture(self.lecture, self.exercises)

    @property
    def declared(self) -> Algorithm:
        """What the lecture says about the algorithm."""
        return declared(*self._subject)

    @property
    def promises(self) -> tuple[str, ...]:
        """The names of the properties that the algorithm must satisfy."""
        return self.declared.promises or ()

    @property
    def is_unasked(self) -> bool:
        """Whether the run is judged by its promises only because nothing else was said."""
        return self.checks == (UNASKED,)

    def known_properties(self) -> dict[str, PropertyFactory]:
        """Return all properties that can be checked for the algorithm, by their names."""
        return properties_of(*self._subject, self.template)

    def chosen_properties(self, names: Iterable[str]) -> list[ChosenProperty]:
        """Return the properties that some names of ``--check`` mean. Raises `UsageError`."""
        wanted = [name for name in names if name != UNASKED]
        if any(NO_CHECKS in map(str.strip, text.split(",")) for text in wanted):
            if {*wanted} != {NO_CHECKS}:
                raise UsageError(f"--check {NO_CHECKS} cannot be combined with a property")
            return []
        return choose_properties(wanted, *self._subject, self.template)

    @property
    def _subject(self) -> tuple[int, str, Callable[[], Path]]:
        return self.lecture, self.stands_for or self.algorithm, partial(exercise_file, self)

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
        if self.type in ("async", *REAL) and self.max_rounds is not None:
            time = self.max_rounds * seconds(ROUND)  # a round is only a measure of time there
        return Limits(
            rounds=rounds if self.max_rounds is None else self.max_rounds,
            time=time if self.max_time is None else self.max_time,
            messages=default.messages if self.max_messages is None else self.max_messages,
        )

    def in_steps(self) -> RunConfig:
        """Return the configuration of the same run, seen step by step."""
        synchronous = self.synchronous if self.type == "stepping" else self.type == "sync"
        return replace(self, type="stepping", synchronous=synchronous)

    def options(self) -> dict[str, Any]:
        """Return the arguments for the constructor of the emulator."""
        options: dict[str, Any] = {"fifo": self.fifo}
        if self.type != "sync":
            options["latency"] = self.latency
        if self.type == "stepping":
            options |= {"synchronous": self.synchronous, "steps": self.steps}
        options |= {name: True for name in RELEASES if getattr(self, name)}
        if self.real_run is not None:
            options |= {"lives": self.real_run.lives, "end": self.real_run.end}
        return options

    def emulator(self) -> Callable[..., Simulation]:
        """Return the constructor of an emulator with the timing and the options of this run."""
        options = self.options() | ({"actions": self.actions} if self.type == "stepping" else {})
        if self.real_run is not None:
            from emulators.processes.replay_in_simulator import replaying_emulator

            return partial(replaying_emulator, in_steps=self.type == "stepping", **options)
        if self.plan is not None:
            return partial(scheduled_emulator, plan=self.plan, **options)
        if self.attack is not None and (steps := self.attack.steps) is not None:
            from emulators.simulation.timing.own_clocks import StepTiming

            return partial(EMULATORS[self.type], timing=partial(StepTiming, steps=steps), **options)
        return partial(EMULATORS[self.type], attack=self.attack, **options)

    @property
    def has_own_clocks(self) -> bool:
        """Whether each device has a clock of its own, and steps say what happens."""
        return self.attack is not None and self.attack.steps is not None

    def scheduler(self, choices: DecisionSource) -> Scheduler:
        """Return a new scheduler for this type of run."""
        if self.has_own_clocks:
            from emulators.simulation.timing.own_clocks import OwnClocks

            return OwnClocks(choices)
        return Scheduler(choices) if self.plan is None else UntimedScheduler(choices)

    def choices(self, drawn: DecisionSource) -> DecisionSource:
        """Return the source of decisions: first the given ones, then random ones."""
        return PrescribedThenRandom(self.decisions, drawn) if self.decisions else drawn


# -- what is to be run


def lecture_of(number: int) -> Lecture:
    """Return a lecture of the course. Raises `UsageError` if it is missing or has no exercise."""
    return _with_exercise(current_course().lecture(number))


def _with_exercise(lecture: Lecture) -> Lecture:
    if not lecture.file:
        raise UsageError(f"{lecture} has no exercise in this framework: {lecture.title}")
    return lecture


def exercise_file(config: RunConfig) -> Path:
    """Return the path of the exercise file of a run. Raises `UsageError` if there is none."""
    if config.exercises.suffix == ".py" and config.exercises.is_file():
        if config.lecture != NO_LECTURE:
            current_course().lecture(config.lecture)
        return config.exercises
    path = current_course().exercise_file(_with_exercise(config.declaration), config.exercises)
    if path.is_file():
        return path
    if not config.exercises.is_dir():
        raise missing_folder(config.exercises)
    raise UsageError(f"there is no file {path}, which lecture {config.lecture} needs")


def options_for(exercises: Path) -> list[str]:
    """Return the options that name a folder of exercise files or one file, for a hint."""
    if exercises == default_exercises():
        return []
    return ["--file" if exercises.is_file() else "--exercises", shown_path(str(exercises))]


class UnknownAlgorithm(UsageError):
    """Raised if an exercise file has no class with the name of the algorithm."""


class Misfit(UsageError):
    """Raised if an algorithm cannot run with a number of `devices`; `need` says what it needs."""

    def __init__(self, need: str, devices: int) -> None:
        super().__init__(f"{need}; this run has {devices}")
        self.need = need


class UnloadableFile(UsageError):
    """Raised if an exercise file cannot be parsed or executed; `place` is the line to blame."""

    def __init__(self, text: str, place: SourceLocation | None = None) -> None:
        super().__init__(text)
        self.place = place


def check_options(config: RunConfig) -> None:
    """Raise `UsageError` for the mistakes in a configuration that no exercise file can cause."""
    if config.type not in (types := (*EMULATORS, *REAL)):
        hint = closest_match(config.type, types)
        raise UsageError(
            f"there is no network type {config.type!r}; there are {', '.join(types)}"
            + (f"; did you mean {hint}?" if hint else "")
        )
    if config.devices < 2:
        raise UsageError(f"a network needs at least 2 devices, not {config.devices}")
    if config.devices > input_limits.DEVICES:
        raise UsageError(
            f"a network has at most {input_limits.DEVICES:,} devices, not {config.devices}"
        )
    input_limits.check_memory(config.devices)
    if config.load != "high" and config.type in REAL:
        raise UsageError("--load low needs a simulated network: choose --type sync or async")
    if config.network is not None:
        config.network.check(config.devices)


def check(config: RunConfig) -> None:
    """Raise `UsageError` for mistakes in a configuration, before anything runs."""
    path = exercise_file(config)
    check_options(config)
    source = input_limits.read_bytes(path, "exercise file")
    if _last_checked != [path, source, config.algorithm]:
        _check_file(config, path, source)
        _last_checked[:] = path, source, config.algorithm
    config.chosen_properties(config.checks)


_last_checked: list[object] = []
"""File, content and algorithm that were found to be in order: a series of runs has the same."""


def _check_file(config: RunConfig, path: Path, source: bytes) -> None:
    if not source.strip(b"\0\r\n\t \xef\xbb\xbf"):
        raise UsageError(f"{_shown(path)} is empty: save it in your editor, then try again")
    try:
        known = find_algorithms(path)
    except SyntaxError as error:
        raise _syntax(path, error) from None
    if config.algorithm not in known and not _is_defined(path, config.algorithm):
        raise UnknownAlgorithm(_unknown(config, known))


def _syntax(path: Path, error: SyntaxError) -> UnloadableFile:
    text = (error.text or "").strip()
    where = _shown(path) + (f", line {error.lineno}" if error.lineno else "")
    with contextlib.suppress(OSError):
        source = path.read_bytes()
        at_end = (error.lineno or 0) > source.rstrip().count(b"\n")
        cut = "indented block" in error.msg or not source.endswith(b"\n")
        if (at_end and cut) or "null bytes" in error.msg:
            text += " (here the file ends: is it saved completely?)"
    place = SourceLocation(_shown(path), error.lineno, "the file") if error.lineno else None
    return UnloadableFile(f"{where}: {error.msg}" + (f": {text}" if text else ""), place)


def _shown(path: Path) -> str:
    with contextlib.suppress(ValueError):
        return path.resolve().relative_to(Path.cwd()).as_posix()
    return str(path)


def _is_defined(path: Path, name: str) -> bool:
    """Return whether an exercise file defines a name."""
    tree = ast.parse(path.read_bytes())
    return any(
        (isinstance(node, (ast.ClassDef, ast.FunctionDef)) and node.name == name)
        or (isinstance(node, ast.Name) and node.id == name)
        or (isinstance(node, ast.ImportFrom) and any(a.name in (name, "*") for a in node.names))
        for node in ast.walk(tree)
    )


def _unknown(config: RunConfig, known: list[str]) -> str:
    """Return the error for an unknown algorithm, with the most similar name or its lecture."""
    name = config.algorithm
    owner = config.exercises.name if config.exercises.is_file() else f"lecture {config.lecture}"
    text = f"{owner} has no algorithm {name!r}"
    home = _lecture_with(name, config)
    roles = roles_in(current_course().get(config.lecture, Lecture()), exercise_file(config))
    known = [other for other in known if other not in roles] or known
    hint = closest_match(name, known)
    if home is not None:
        text += f": it belongs to lecture {home.number} ({home.file}.py)"
    elif hint:
        text += f" (did you mean {hint}?)"
    return text + (
        f"; there are {', '.join(known)}"
        if known
        else ", nor any other device class: is the file saved?"
    )


def _lecture_with(name: str, config: RunConfig) -> Lecture | None:
    """Return another lecture whose exercise file has a class with this name, or None."""
    for lecture in current_course().usable():
        path = config.exercises / f"{lecture.file}.py"
        if lecture.file and lecture.number != config.lecture and path.is_file():
            with contextlib.suppress(SyntaxError):
                if name in find_algorithms(path):
                    return lecture
    return None


# -- the network


def network_of(config: RunConfig, loader: Loader) -> Network | None:
    """Return the network of a run: that of the lecture, changed by the options of the run.

    The classes that it names for byzantine devices are loaded; raises `UsageError` for one that
    cannot be, and for constants of the exercise that make no network.
    """
    if config.real_run is not None:
        return config.network  # a real one has nothing that was not asked for
    network = _over_that_of_the_lecture(config, loader)
    if network is not None and config.has_own_clocks:
        network = replace(without_timing(network) or Network(), delay_self=network.delay_self)
    if network is None or not any(isinstance(one.kind, str) for one in network.byzantine):
        return network
    named = tuple(
        replace(one, kind=_class_named(one.kind, loader) if one.kind else one.kind)
        for one in network.byzantine
    )
    return replace(network, byzantine=named)


def _over_that_of_the_lecture(config: RunConfig, loader: Loader) -> Network | None:
    def constant(name: str, default: Any) -> Any:
        found = (vars(module)[name] for module in loader.modules() if name in vars(module))
        return next(found, default)

    lecture = current_course().get(config.lecture, Lecture())
    own = dict(lecture.network(constant)) if lecture.network else {}
    if config.latency != LATENCY:  # the one of the command line
        own.pop("latency", None)
    if not own:
        return config.network
    asked = {} if config.network is None else config.network.over(own)
    return Network.parse({**own, **asked}, f"the network of {lecture}")


def _class_named(name: Any, loader: Loader) -> Any:
    """Load the class that ``module:Class`` names, from an exercise file or an installed module."""
    if isinstance(name, type):
        return name
    module_name, _, class_name = name.partition(":")
    try:
        if (loader.folder / f"{module_name}.py").is_file():
            module = loader.load(module_name)
        else:
            module = importlib.import_module(module_name)
    except (Exception, SystemExit) as error:
        raise UsageError(f"[[byzantine]] {name} cannot be loaded: {describe(error)}") from None
    kind = getattr(module, class_name, None)
    if not isinstance(kind, type):
        classes = [known for known, value in vars(module).items() if isinstance(value, type)]
        hint = closest_match(class_name, classes)
        raise UsageError(
            f"[[byzantine]] {name}: there is no class {class_name}"
            + (f"; did you mean {hint}?" if hint else "")
        )
    return kind


# -- the program


def load(config: RunConfig, program: Program | None = None) -> tuple[Loader, ModuleType, Any]:
    """Execute the exercise file anew; return its loader, its module and the class to run.

    `program` keeps the code of the files for the next time.
    Raises `UsageError` for a file that cannot be loaded or a class that is no device.
    """
    path = exercise_file(config)
    try:
        loader = Loader(path.parent, program)
        with watchdog.Watchdog(_Loading()):
            module = loader.load(path.stem)
    except SyntaxError as error:
        raise _syntax(Path(error.filename or path), error) from None
    except (Exception, SystemExit, Unresponsive) as error:
        place = location_of_error(error)
        where = f"{place}" if place else _shown(path)
        if (package := missing_package(error)) and place:
            raise UnloadableFile(f"{place.file}, line {place.line}: {package}", place) from None
        what = f"{describe(error)}{_missing(error)}"
        if place and "input(" in place.source:
            what += "; nobody can answer input() here: write the value into the file"
        raise UnloadableFile(f"{where}: the file cannot be loaded: {what}", place) from None
    _apply_settings(config, loader)
    kind = getattr(module, config.algorithm, None)
    if kind is None:
        raise UnknownAlgorithm(_unknown(config, find_algorithms(path)))
    _check_kind(kind, config, path)
    if problem := _misfit(config, config.devices, module):
        raise Misfit(f"{config.algorithm} {problem}", config.devices)
    return loader, module, kind if config.real_run is None else _isolated_devices(config, program)


def _requirement(config: RunConfig) -> Callable[[int, ModuleType], str] | None:
    algorithms = current_course().get(config.lecture, Lecture()).algorithms
    return algorithms.get(config.algorithm, Algorithm()).requires


def _misfit(config: RunConfig, devices: int, module: ModuleType) -> str:
    """Return in words why an algorithm cannot run with so many devices, or an empty text."""
    requires, kind = _requirement(config), getattr(module, config.algorithm)
    problem = requires(devices, module) if requires else ""
    return problem or (kind.misfit(devices) if is_system(kind) else "")


def _apply_settings(config: RunConfig, loader: Loader) -> None:
    for name, value in config.settings.items():
        _set(loader.modules(), name, value)
    if config.settings:
        count_roles_anew(loader.modules())


def usual_type(config: RunConfig) -> str:
    """Return the timing of a run for which none is chosen: rounds, unless clocks are needed."""
    return "async" if config.declared.needs_clocks else "sync"


def usual_devices(config: RunConfig, at_least: int = 0) -> int:
    """Return the default number of devices: 3, or the nearest that the algorithm is meant for.

    That may depend on constants of the exercise file, which is executed for it.
    """
    least, most = config.declared.devices or (USUAL_DEVICES, USUAL_DEVICES)
    usual = max(at_least, min(max(USUAL_DEVICES, least), most))
    try:
        path = exercise_file(config)
        if _requirement(config) is None and not role_tables(path):
            return usual
        with capture_output(), active(config.scheduler(Seeded(0))), watchdog.Watchdog(_Loading()):
            loader = Loader(path.parent)
            module = loader.load(path.stem)
            _apply_settings(config, loader)
            sizes = (usual, *range(usual, _MOST_USUAL), *range(2, min(usual, _MOST_USUAL)))
            return next((size for size in sizes if not _misfit(config, size, module)), usual)
    except (Exception, SystemExit, Unresponsive):  # said when it is loaded for the run
        return usual


def constant_of(config: RunConfig, name: str) -> object:
    """Return the value of a constant of the exercise or of one of its classes, or None."""
    try:
        with capture_output(), active(config.scheduler(Seeded(0))), watchdog.Watchdog(_Loading()):
            path = exercise_file(config)
            loader = Loader(path.parent)
            modules = [loader.load(path.stem), *loader.modules()]
            owners = (owner for module in modules for owner in _owners(module, name))
            return next((vars(owner)[name] for owner in owners), None)
    except (Exception, SystemExit, Unresponsive):  # said when it is loaded for a run
        return None


_MOST_USUAL = 200


class _Loading:
    """Tells the watchdog that an exercise file is still being loaded."""

    def progress(self) -> int:
        """Return the number of imported modules, which grows during a long import."""
        return len(sys.modules)


def _missing(error: BaseException) -> str:
    """Return a hint what to do about an import that failed, or an empty text."""
    if hidden := file_hiding_a_library(error):
        return f"; rename {hidden}: Python has a module of that name"
    if not isinstance(error, ModuleNotFoundError) or not error.name:
        return ""
    name = error.name.rpartition(".")[2]
    hint = closest_match(
        name, [known.stem for known in Path(__file__).parents[1].glob("[A-Z]*.py")]
    )
    return f"; did you mean emulators.{hint}?" if hint else ""


def _isolated_devices(config: RunConfig, program: Program | None) -> IsolatedDevices:
    """Return a factory of devices that share no variables, as in separate processes."""
    from emulators.processes.separate_memory import IsolatedDevices, LoadedExercise, draw_topology

    def namespace() -> LoadedExercise:
        loader, _, kind = load(replace(config, real_run=None), program)
        return LoadedExercise(kind, loader.modules)

    seed = config.seed or 0
    return IsolatedDevices(namespace, seed, draw_topology(config.network, config.devices, seed))


def _check_kind(kind: Any, config: RunConfig, path: Path) -> None:
    is_device = isinstance(kind, type) and issubclass(kind, Device)
    makes_devices = isinstance(kind, type) and any("__new__" in vars(c) for c in kind.__mro__[:-1])
    if not is_device and not makes_devices and not _is_function(kind):
        name, known = config.algorithm, ", ".join(find_algorithms(path))
        other = f"choose one of {known}, or " if known else ""
        raise UsageError(f"{name} is not a device: {other}write class {name}(Device):")


def _is_function(kind: Any) -> bool:
    return callable(kind) and not isinstance(kind, type)


def _set(modules: list[ModuleType], name: str, value: Any) -> None:
    """Change a constant of the exercise, in all modules and classes that define it."""
    owners = [owner for module in modules for owner in _owners(module, name) if name[:2] != "__"]
    if not owners:
        constants = [
            known
            for module in modules
            for known, old in vars(module).items()
            if not known.startswith("_") and isinstance(old, (int, float, str, tuple, list))
        ]
        hint = closest_match(name, constants)
        raise UsageError(
            f"--set {name}: the exercise has no constant of that name"
            + (f"; did you mean {hint}?" if hint else "")
        )
    for owner in owners:
        setattr(owner, name, _like(vars(owner)[name], name, value))


_TRUTH = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}


def _like(before: Any, name: str, value: Any) -> Any:
    """Convert a value from the command line to the type of the constant that it replaces.

    Raises `UsageError` for a value that cannot be one.
    """
    typed = ",".join(map(str, value)) if isinstance(value, tuple) else value
    if isinstance(before, bool):
        chosen = _TRUTH.get(typed.lower()) if isinstance(typed, str) else value
        if chosen is None or chosen not in (True, False):
            raise UsageError(f"--set {name}={typed}: {name} is True or False")
        return bool(chosen)
    if type(before) not in (int, float) or not isinstance(typed, str):
        return value
    try:
        return float(typed)
    except ValueError:
        hint = ", with a point and not a comma" if isinstance(value, tuple) else ""
        raise UsageError(
            f"--set {name}={typed}: {name} is a number, as in {name}={before}{hint}"
        ) from None


def _owners(module: ModuleType, name: str) -> Iterator[Any]:
    """Return the module and those of its classes that define a constant with this name."""
    for made in list(vars(module).values()):
        if isinstance(made, type) and made.__module__ == module.__name__ and name in vars(made):
            yield made
    if name in vars(module) and not isinstance(vars(module)[name], (type, ModuleType)):
        yield module


def digest(config: RunConfig) -> str:
    """Return a hash of the exercise file, equal on every platform."""
    text = input_limits.read_bytes(exercise_file(config), "exercise file").replace(b"\r\n", b"\n")
    from hashlib import sha256

    return sha256(text).hexdigest()[:16]
