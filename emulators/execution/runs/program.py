"""Executes an exercise file, either to run its algorithm or to find out what a run of it needs.

`load` executes the file afresh for every run, so that no global variable survives from one run to
the next. `default_device_count` and `constant_of` execute it silently, and leave any error for
`load` to report.
"""

from __future__ import annotations

import ast
import contextlib
import sys
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from types import FunctionType, ModuleType
from typing import TYPE_CHECKING, Any

from emulators.Device import Device
from emulators.engine.events.former_labels import accept_former_labels
from emulators.engine.inspection.attributes import LABEL_BY_CLASS, Label
from emulators.engine.inspection.device_classes import find_algorithms
from emulators.engine.inspection.surroundings import remember_error
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import activate_scheduler
from emulators.engine.simulation import watchdog
from emulators.engine.stand_ins.loader import Loader, ProgramCode
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.engine.stand_ins.recursion import cap_recursion_limit
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import DEFAULT_DEVICES, Algorithm, Lecture
from emulators.execution.course.roles import is_system, role_tables
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.constants import (
    apply_known_settings,
    apply_settings,
    find_constant_owners,
)
from emulators.execution.runs.load_errors import (
    Misfit,
    execution_error,
    unknown_algorithm_error,
    unparsable_file_error,
)
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import Unresponsive, UsageError
from emulators.todo import skip_todos_in

if TYPE_CHECKING:
    from emulators.execution.processes.separate_memory import IsolatedDeviceFactory

_LOAD_FAILURES = (Exception, SystemExit, Unresponsive)
"""What the top-level code of a file may raise: it may also call `exit`, or loop forever."""
_MIN_DEVICE_COUNT = 2
"""The search for a number of devices that suits an algorithm does not go down further."""
_DEVICE_COUNT_LIMIT = 200
"""The search for a number of devices that suits an algorithm stays below this."""


def create_sandbox(config: RunConfig) -> contextlib.AbstractContextManager[None]:
    """Return the context in which the program of a run is executed. It can be entered repeatedly.

    With `config.sandbox`, it has the working folder and the rules of grading. Outside it, a program
    that was loaded within it can change no file at all.
    """
    if not config.sandbox:
        return contextlib.nullcontext()
    # Imported here, so that an ordinary run starts faster.
    from emulators.execution.isolation.local_confinement import RunSandbox

    return RunSandbox(config.lecture, exercise_file(config), config.settings)


def load(config: RunConfig, program: ProgramCode | None = None) -> tuple[Loader, ModuleType, Any]:
    """Execute the exercise file afresh, and return its loader, its module and the class to run.

    `program` caches the compiled files for the next call. For the replay of a run in real
    processes, a factory of isolated devices takes the place of the class.
    Raises `UsageError` if the file cannot be loaded or the class cannot be run.
    """
    path = exercise_file(config)
    cap_recursion_limit()
    with create_sandbox(config):
        try:
            loader = Loader(path.parent, program)
            with watchdog.Watchdog(_ImportProgress()):
                module = loader.load(path.stem, substitute_syntax_tree(config, path))
                loader.resolve_lazy_imports(_list_read_names(config))
        except SyntaxError as error:
            raise unparsable_file_error(Path(error.filename or path), error) from None
        except _LOAD_FAILURES as error:
            remember_error(error)
            raise execution_error(path, error) from None

    course = current_course()
    if labels := course.get(config.lecture, Lecture()).picture.labels:
        _attach_labels(labels, loader.modules())
    accept_former_labels(course.package_name(config.lecture))
    apply_settings(config.settings, loader.modules())
    if config.skipped_todos:
        skip_todos_in(module, config.skipped_todos)
    if config.is_live and not config.is_resumed:  # switch off the automatic clients
        apply_known_settings(config.workload().constants, loader.modules())

    device_class = getattr(module, config.algorithm, None)
    if device_class is None:
        raise unknown_algorithm_error(config, find_algorithms(path))
    if not _can_create_devices(device_class):
        advice = f"write class {config.algorithm}(Device):"
        if algorithms := find_algorithms(path):
            advice = f"choose one of {', '.join(algorithms)}, or {advice}"
        raise UsageError(f"{config.algorithm} is not a device: {advice}")
    if problem := _describe_unmet_requirement(config, config.devices, module, loader):
        raise Misfit(f"{config.algorithm} {problem}", config.devices)

    if config.real_run is not None:
        return loader, module, _create_isolated_factory(config, program)
    return loader, module, device_class


def _list_read_names(config: RunConfig) -> Iterator[str]:
    """Yield the names that a run looks up in the program, as its lecture and options declare."""
    yield config.algorithm
    yield from current_course().get(config.lecture, Lecture()).reads
    yield from config.settings
    if config.is_live and not config.is_resumed:
        yield from config.workload().constants


def _attach_labels(labels: Mapping[str, Label], modules: list[ModuleType]) -> None:
    """Register the lecture's label for each class that the program defines or imports.

    `labels` is keyed by class name. The search starts in `modules`, and follows their imports into
    the package `lectures`, which holds the provided code.
    """
    pending = list(modules)
    seen = {module.__name__ for module in modules}
    while pending:
        module = pending.pop()
        for value in list(vars(module).values()):
            origin = _defining_module_name(value)
            if origin == module.__name__:
                # Unlike `isinstance`, this cannot run a `__class__` property of the program.
                is_class = issubclass(type(value), type)
                if is_class and (label := _find_label(value, labels)):
                    LABEL_BY_CLASS[value] = label
            elif origin.startswith("lectures.") and origin not in seen and origin in sys.modules:
                seen.add(origin)
                pending.append(sys.modules[origin])


def _find_label(cls: type, labels: Mapping[str, Label]) -> Label | None:
    """Return the label of a class, or None if it has none.

    The key ``"Name"`` labels just that class, and takes precedence. The key ``"Name+"`` also labels
    its subclasses, and the nearest base class wins.
    """
    inherited_keys = [f"{base.__name__}+" for base in cls.__mro__]
    for key in [cls.__name__, *inherited_keys]:
        if key in labels:
            return labels[key]
    return None


def _defining_module_name(value: Any) -> str:
    """Return the name of the module that defines a class or a function.

    For a module, return its own name. For any other value, return an empty string.
    """
    if type(value) is ModuleType:
        return value.__name__
    if issubclass(type(value), (type, FunctionType)):
        return str(value.__module__)
    return ""


def substitute_syntax_tree(config: RunConfig, path: Path) -> ast.Module | None:
    """Return the code that `--provided-harness` runs in place of a file, or None."""
    if not config.provided_harness or path.name != exercise_file(config).name:
        return None
    # Imported here, so that an ordinary run starts faster.
    from emulators.execution.course.templates.harness import tree_with_provided_harness

    return tree_with_provided_harness(config.lecture, path, config.template)


class _ImportProgress:
    """Lets the watchdog tell a slow import from an endless loop while a file is loading."""

    def progress(self) -> int:
        """Return the number of imported modules, which grows during a long import."""
        return len(sys.modules)


def _can_create_devices(candidate: object) -> bool:
    """Return whether a value is a device class, a class with a custom `__new__`, or a function."""
    if not isinstance(candidate, type):
        return callable(candidate)
    if issubclass(candidate, Device):
        return True
    if issubclass(candidate, MessageStub):  # a dataclass message has a `__new__` of its own
        return False
    return any("__new__" in vars(base) for base in candidate.__mro__ if base is not object)


def _create_isolated_factory(
    config: RunConfig, program: ProgramCode | None
) -> IsolatedDeviceFactory:
    """Return a factory that loads the exercise once per device, as separate processes would."""
    from emulators.execution.processes.separate_memory import (
        IsolatedDeviceFactory,
        LoadedExercise,
        draw_topology,
    )

    def load_for_device() -> LoadedExercise:
        loader, _, device_class = load(replace(config, real_run=None), program)
        return LoadedExercise(device_class, loader.modules)

    seed = config.seed or 0
    topology = draw_topology(config.network, config.devices, seed)
    return IsolatedDeviceFactory(load_for_device, seed, topology)


def _declared_requirement(config: RunConfig) -> Callable[[int, ModuleType], str] | None:
    algorithms = current_course().get(config.lecture, Lecture()).algorithms
    return algorithms.get(config.algorithm, Algorithm()).requires


def _describe_unmet_requirement(
    config: RunConfig, devices: int, module: ModuleType, loader: Loader
) -> str:
    """Return why the algorithm cannot run with this many devices, or an empty string if it can."""
    if requirement := _declared_requirement(config):
        # A file that extends its template may leave the constants there.
        merged_module = ModuleType(module.__name__)
        for loaded_module in [*loader.modules(), module]:
            vars(merged_module).update(vars(loaded_module))
        if problem := requirement(devices, merged_module):
            return problem
    device_class = getattr(module, config.algorithm)
    if is_system(device_class):  # it has several roles, which each need some of the devices
        unmet_role: str = device_class.misfit(devices)
        return unmet_role
    return ""


def default_network_type(config: RunConfig) -> str:
    """Return the type of network to use if none is chosen: rounds, unless clocks are needed."""
    return "async" if config.declared_algorithm.needs_clocks else "sync"


def default_device_count(config: RunConfig) -> int:
    """Return the default number of devices: 3, or the nearest number that suits the algorithm.

    What suits the algorithm may depend on constants of the exercise file. In that case the file is
    executed.
    """
    declared_range = config.declared_algorithm.devices
    min_devices, max_devices = declared_range or (DEFAULT_DEVICES, DEFAULT_DEVICES)
    preferred = min(max(DEFAULT_DEVICES, min_devices), max_devices)
    try:
        path = exercise_file(config)
        # Only a requirement of the lecture, or the roles in the file, can rule out a number.
        if _declared_requirement(config) is None and not role_tables(path):
            return preferred
        with _silent_loading(config):
            loader = Loader(path.parent)
            module = loader.load(path.stem)
            loader.resolve_lazy_imports(_list_read_names(config))
            apply_settings(config.settings, loader.modules())
            return _find_suitable_device_count(config, module, loader, preferred)
    except _LOAD_FAILURES:  # reported when the file is loaded for the run
        return preferred


def _find_suitable_device_count(
    config: RunConfig, module: ModuleType, loader: Loader, preferred: int
) -> int:
    """Return a number of devices with which the algorithm can run.

    Try `preferred` first, then larger numbers, and then smaller ones. If no number is suitable,
    return `preferred`, so that loading the run reports the problem.
    """
    larger = range(preferred, _DEVICE_COUNT_LIMIT)
    smaller = range(_MIN_DEVICE_COUNT, min(preferred, _DEVICE_COUNT_LIMIT))
    candidates: list[int] = [preferred, *larger, *smaller]
    for count in candidates:
        if not _describe_unmet_requirement(config, count, module, loader):
            return count
    return preferred


def constant_of(config: RunConfig, name: str) -> object:
    """Return the value of a constant of the exercise or of one of its classes, or None."""
    try:
        with _silent_loading(config):
            path = exercise_file(config)
            loader = Loader(path.parent)
            main_module = loader.load(path.stem, substitute_syntax_tree(config, path))
            loader.resolve_lazy_imports([name])
            for module in [main_module, *loader.modules()]:
                for owner in find_constant_owners(module, name):
                    return vars(owner)[name]
    except _LOAD_FAILURES:  # reported when the file is loaded for a run
        return None
    return None


def load_silently(config: RunConfig) -> tuple[Loader, ModuleType, Any]:
    """Do what `load` does, but outside a run, and with the file's output hidden."""
    with capture_output(), activate_scheduler(config.create_scheduler(Seeded(0))):
        return load(config)


@contextlib.contextmanager
def _silent_loading(config: RunConfig) -> Iterator[None]:
    """Let the block execute an exercise file outside a run, with its output hidden.

    Top-level code may read the clock or draw random numbers, so it needs a scheduler. The watchdog
    ends it if it loops forever.
    """
    cap_recursion_limit()
    with (
        create_sandbox(config),
        capture_output(),
        activate_scheduler(config.create_scheduler(Seeded(0))),
        watchdog.Watchdog(_ImportProgress()),
    ):
        yield
