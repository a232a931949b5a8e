"""The program of a run: its exercise file is checked and executed, and has the class to run."""

from __future__ import annotations

import ast
import contextlib
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.base import input_limits
from emulators.base.errors import (
    Unresponsive,
    UsageError,
    describe,
    explain_missing_package,
    find_file_shadowing_stdlib,
    location_of_error,
)
from emulators.base.source_locations import SourceLocation
from emulators.base.usage_error import closest_match
from emulators.course.catalog import current_course
from emulators.course.declaration import DEFAULT_DEVICES, Algorithm, Lecture
from emulators.course.roles import is_system, role_tables, roles_in
from emulators.Device import Device
from emulators.inspection.device_classes import find_algorithms
from emulators.inspection.source import cached_syntax_tree, read_source
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import activate_scheduler
from emulators.runs.config import RunConfig, exercise_file, validate_options
from emulators.runs.constants import apply_known_settings, apply_settings, find_constant_owners
from emulators.simulation import watchdog
from emulators.stand_ins.loader import Loader, ProgramCode
from emulators.stand_ins.output_capture import capture_output

if TYPE_CHECKING:
    from emulators.processes.separate_memory import IsolatedDeviceFactory


class UnknownAlgorithm(UsageError):
    """Raised if an exercise file has no class with the name of the algorithm."""


class Misfit(UsageError):
    """Raised if an algorithm cannot run with a number of `devices`; `need` says what it needs."""

    def __init__(self, need: str, devices: int) -> None:
        super().__init__(f"{need}; this run has {devices}")
        self.requirement = need


class UnloadableFile(UsageError):
    """Raised if an exercise file cannot be parsed or executed; `place` is the line to blame."""

    def __init__(self, text: str, place: SourceLocation | None = None) -> None:
        super().__init__(text)
        self.location = place


def validate_config(config: RunConfig) -> None:
    """Raise `UsageError` for mistakes in a configuration, before anything runs."""
    path = exercise_file(config)
    validate_options(config)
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
            text += " (the file ends here: was it saved completely?)"
    place = SourceLocation(_shown(path), error.lineno, "the file") if error.lineno else None
    return UnloadableFile(f"{where}: syntax error: {error.msg}" + f": {text}" * bool(text), place)


def _shown(path: Path) -> str:
    with contextlib.suppress(ValueError):
        return path.resolve().relative_to(Path.cwd()).as_posix()
    return str(path)


def _is_defined(path: Path, name: str) -> bool:
    """Return whether an exercise file defines a name."""
    tree = cached_syntax_tree(read_source(path))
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
    home = _lecture_with(name, config) if name else None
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
    for lecture in current_course().valid_lectures():
        path = config.exercises / f"{lecture.file}.py"
        if lecture.file and lecture.number != config.lecture and path.is_file():
            with contextlib.suppress(SyntaxError):
                if name in find_algorithms(path):
                    return lecture
    return None


def load(config: RunConfig, program: ProgramCode | None = None) -> tuple[Loader, ModuleType, Any]:
    """Execute the exercise file anew; return its loader, its module and the class to run.

    `program` keeps the code of the files for the next time.
    Raises `UsageError` for a file that cannot be loaded or a class that is no device.
    """
    path = exercise_file(config)
    try:
        loader = Loader(path.parent, program)
        with watchdog.Watchdog(_Loading()):
            module = loader.load(path.stem, substitute_syntax_tree(config, path))
    except SyntaxError as error:
        raise _syntax(Path(error.filename or path), error) from None
    except (Exception, SystemExit, Unresponsive) as error:
        place = location_of_error(error)
        where = f"{place}" if place else _shown(path)
        if (package := explain_missing_package(error)) and place:
            raise UnloadableFile(f"{place.file}, line {place.line}: {package}", place) from None
        what = f"{describe(error)}{_missing(error)}"
        if place and "input(" in place.source:
            what += "; input() does not work here: write the value into the file"
        raise UnloadableFile(f"{where}: the file cannot be loaded: {what}", place) from None
    apply_settings(config.settings, loader.modules())
    if config.is_live:
        apply_known_settings(config.workload().constants, loader.modules())
    kind = getattr(module, config.algorithm, None)
    if kind is None:
        raise UnknownAlgorithm(_unknown(config, find_algorithms(path)))
    _check_kind(kind, config, path)
    if problem := _misfit(config, config.devices, module):
        raise Misfit(f"{config.algorithm} {problem}", config.devices)
    return loader, module, kind if config.real_run is None else _isolated_devices(config, program)


def substitute_syntax_tree(config: RunConfig, path: Path) -> ast.Module | None:
    """Return the code to run in place of a file, if an option of the run asks for that."""
    if not config.provided_harness or path.name != exercise_file(config).name:
        return None
    from emulators.course.harness import (
        tree_with_provided_harness,  # a plain run starts faster without
    )

    return tree_with_provided_harness(config.lecture, path, config.template)


def _requirement(config: RunConfig) -> Callable[[int, ModuleType], str] | None:
    algorithms = current_course().get(config.lecture, Lecture()).algorithms
    return algorithms.get(config.algorithm, Algorithm()).requires


def _misfit(config: RunConfig, devices: int, module: ModuleType) -> str:
    """Return in words why an algorithm cannot run with so many devices, or an empty text."""
    requires, kind = _requirement(config), getattr(module, config.algorithm)
    problem = requires(devices, module) if requires else ""
    return problem or (kind.misfit(devices) if is_system(kind) else "")


def default_network_type(config: RunConfig) -> str:
    """Return the timing of a run for which none is chosen: rounds, unless clocks are needed."""
    return "async" if config.declared_algorithm.needs_clocks else "sync"


def default_device_count(config: RunConfig, at_least: int = 0) -> int:
    """Return the default number of devices: 3, or the nearest that the algorithm is meant for.

    That may depend on constants of the exercise file, which is executed for it.
    """
    least, most = config.declared_algorithm.devices or (DEFAULT_DEVICES, DEFAULT_DEVICES)
    usual = max(at_least, min(max(DEFAULT_DEVICES, least), most))
    try:
        path = exercise_file(config)
        if _requirement(config) is None and not role_tables(path):
            return usual
        with (
            capture_output(),
            activate_scheduler(config.create_scheduler(Seeded(0))),
            watchdog.Watchdog(_Loading()),
        ):
            loader = Loader(path.parent)
            module = loader.load(path.stem)
            apply_settings(config.settings, loader.modules())
            sizes = (usual, *range(usual, _MOST_USUAL), *range(2, min(usual, _MOST_USUAL)))
            return next((size for size in sizes if not _misfit(config, size, module)), usual)
    except (Exception, SystemExit, Unresponsive):  # said when it is loaded for the run
        return usual


def constant_of(config: RunConfig, name: str) -> object:
    """Return the value of a constant of the exercise or of one of its classes, or None."""
    try:
        with (
            capture_output(),
            activate_scheduler(config.create_scheduler(Seeded(0))),
            watchdog.Watchdog(_Loading()),
        ):
            path = exercise_file(config)
            loader = Loader(path.parent)
            modules = [
                loader.load(path.stem, substitute_syntax_tree(config, path)),
                *loader.modules(),
            ]
            owners = (owner for module in modules for owner in find_constant_owners(module, name))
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
    if hidden := find_file_shadowing_stdlib(error):
        return f"; rename {hidden}: Python has a module with the same name"
    if not isinstance(error, ModuleNotFoundError) or not error.name:
        return ""
    name = error.name.rpartition(".")[2]
    hint = closest_match(
        name, [known.stem for known in Path(__file__).parents[1].glob("[A-Z]*.py")]
    )
    return f"; did you mean emulators.{hint}?" if hint else ""


def _isolated_devices(config: RunConfig, program: ProgramCode | None) -> IsolatedDeviceFactory:
    """Return a factory of devices that share no variables, as in separate processes."""
    from emulators.processes.separate_memory import (
        IsolatedDeviceFactory,
        LoadedExercise,
        draw_topology,
    )

    def namespace() -> LoadedExercise:
        loader, _, kind = load(replace(config, real_run=None), program)
        return LoadedExercise(kind, loader.modules)

    seed = config.seed or 0
    return IsolatedDeviceFactory(
        namespace, seed, draw_topology(config.network, config.devices, seed)
    )


def _check_kind(kind: Any, config: RunConfig, path: Path) -> None:
    is_device = isinstance(kind, type) and issubclass(kind, Device)
    makes_devices = isinstance(kind, type) and any("__new__" in vars(c) for c in kind.__mro__[:-1])
    if not is_device and not makes_devices and not _is_function(kind):
        name, known = config.algorithm, ", ".join(find_algorithms(path))
        other = f"choose one of {known}, or " if known else ""
        raise UsageError(f"{name} is not a device: {other}write class {name}(Device):")


def _is_function(kind: Any) -> bool:
    return callable(kind) and not isinstance(kind, type)
