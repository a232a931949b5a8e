"""Finds the shared variables that devices change during some runs.

A change proves nothing yet: a counter of messages changes too. It only selects the variables that
are worth separating.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FunctionType

from emulators.engine.events.envelopes import CLASS, FIELDS
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.inspection.attributes import LAZY_IMPORT_TYPES
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.loader import LateImport, Loader
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.load_hook import AttachHook, on_load
from emulators.execution.runs.shared_memory.template_sharing import (
    TemplateVariables,
    template_variables,
)
from emulators.execution.runs.shared_memory.values import MutableStateSnapshot, captures_state
from emulators.execution.runs.shared_memory.variables import ProgramVariable, ProgramVariables

_ALWAYS_WATCHED_RUNS = 3
_RUN_INTERVAL = 3
_EARLY_STEPS = 30
_LATE_INTERVAL_FACTOR = 13
"""After the early steps, checks are 13 times rarer. A prime does not keep step with a round."""
_ITEMS_COMPARED_PER_STEP = 200
"""How many items may be compared for each step, on average."""
_MAX_INSPECTED_MESSAGES = 100


@contextmanager
def watch_shared_variables(lecture: int) -> Iterator[set[str]]:
    """Context manager: collect the names of the variables that runs in the block change.

    The variables that the lecture's template shares are left out. So are those that a file changes
    while a function imports it: that happens once in a run, and would not reach each device's copy.
    """
    changed: set[str] = set()
    changed_by_imports: set[str] = set()
    sample = _RunSample()
    templates: dict[str, list[TemplateVariables]] = {}

    def is_provided(variable: ProgramVariable) -> bool:
        """Return whether the template's own code shares this variable."""
        if variable.file not in templates:
            templates[variable.file] = template_variables(lecture, variable.file)
        return any(variable in template for template in templates[variable.file])

    def watch(loader: Loader, config: RunConfig) -> AttachHook | None:
        """Start watching a loaded run, if it is part of the sample."""
        if not sample.should_watch(config):
            return None
        watcher = _Watcher(ProgramVariables(loader), is_provided, changed, changed_by_imports)
        loader.observe_imports(watcher)
        return watcher.attach_to

    token = on_load.set(watch)  # `watch` is now called whenever a run has been loaded
    try:
        yield changed
    finally:
        changed -= changed_by_imports
        on_load.reset(token)


@contextmanager
def suspend_variable_watch() -> Iterator[None]:
    """Context manager: hide the runs in the block from `watch_shared_variables`."""
    token = on_load.set(None)  # No callback is told when a program is loaded.
    try:
        yield
    finally:
        on_load.reset(token)


class _RunSample:
    """Chooses the runs to watch.

    In a series of similar runs, it takes the first three, every third run, and every run that has
    the same seed as the first.
    """

    def __init__(self) -> None:
        # Both are keyed by the settings that a series of similar runs has in common.
        self._run_counts: Counter[object] = Counter()
        self._first_seeds: dict[object, int | None] = {}

    def should_watch(self, config: RunConfig) -> bool:
        """Count a run, and return whether to watch it.

        Runs with similar settings form a series. We watch its first few runs, later ones at a
        fixed interval, and all runs with the same seed as the first.
        """
        has_scenario = bool(config.network)
        series = (config.algorithm, config.type, config.checks, config.limits, has_scenario)
        self._run_counts[series] += 1
        # A test case repeats its seeds for each of its variants, and each may reach other code.
        first_seed = self._first_seeds.setdefault(series, config.seed)
        if config.seed == first_seed:
            return True
        run_count = self._run_counts[series]
        return run_count <= _ALWAYS_WATCHED_RUNS or run_count % _RUN_INTERVAL == 0


class _Watcher(Observer):
    """Compares the variables of one run with their first values, and adds to the set `changed`.

    It looks between steps as well as at the end, because a shared queue or lock often ends as it
    began.
    """

    def __init__(
        self,
        variables: ProgramVariables,
        is_provided: Callable[[ProgramVariable], bool],
        changed: set[str],
        changed_by_imports: set[str],
    ) -> None:
        self._variables = variables
        self._is_provided = is_provided
        self._changed = changed
        self._changed_by_imports = changed_by_imports
        self._step_count = 0
        self._next_check_step = 0
        self._message_count = 0
        self._scheduler: Scheduler | None = None
        self._take_snapshots()

    def _take_snapshots(self) -> None:
        variables = self._variables
        self._watched = [
            _WatchedVariable(variable)
            for variable in variables.existing
            if variable.name not in self._changed and not self._is_provided(variable)
        ]
        # Between steps, skip constants that no code assigns to. Most variables are of that kind.
        self._likely_to_change = [
            watched
            for watched in self._watched
            if watched.snapshot.size or watched.variable.short_name in variables.assigned_names
        ]
        # The more there is to compare, the more steps pass between two checks.
        size = sum(watched.snapshot.size for watched in self._likely_to_change)
        self._interval = 1 + size // _ITEMS_COMPARED_PER_STEP

    @contextmanager
    def around_import(self, late_import: LateImport) -> Iterator[None]:
        """Watch the variables of a module that a device imports, and note what the import does."""
        self._record_changes(self._watched)
        snapshots = [_WatchedVariable(variable) for variable in self._variables.existing]
        module_count = len(self._variables.module_names)
        yield
        self._variables.add_late_import(late_import)
        if len(self._variables.module_names) > module_count:  # a file of the program was executed
            self._changed_by_imports.update(
                snapshot.variable.name for snapshot in snapshots if snapshot.has_changed()
            )
        self._take_snapshots()
        self._next_check_step = 0
        self._check_steps_if_needed()

    def attach_to(self, run: Simulation) -> None:
        """Watch a run whose devices have been constructed."""
        run.observe(self)
        run.before_close.append(self._at_end)
        self._scheduler = run.scheduler
        self._check_steps_if_needed()

    def _check_steps_if_needed(self) -> None:
        if self._likely_to_change and self._scheduler is not None:
            self._scheduler.add_step_hook(self._after_step)

    def on_send(self, event: RawEvent) -> None:
        """Flag a message field that holds a closure, which is shared rather than copied.

        This is a hot path, so only the first messages of a run are inspected.
        """
        self._message_count += 1
        if self._message_count > _MAX_INSPECTED_MESSAGES:
            return
        _, _, _, envelope = event
        message_class = envelope[CLASS]
        fields = envelope[FIELDS]
        if FunctionType in map(type, fields.values()):
            for name, value in fields.items():
                if captures_state(value):
                    self._changed.add(f"{message_class.__name__}.{name}")

    def _after_step(self, item: object) -> None:
        """Check the variables that are likely to change, every few steps and more often at first.

        This is a hook of the scheduler, which passes the `item` that has just run. It is not
        needed.
        """
        self._step_count += 1
        if self._step_count >= self._next_check_step:
            interval = self._interval
            if self._step_count >= _EARLY_STEPS:
                interval *= _LATE_INTERVAL_FACTOR
            self._next_check_step = self._step_count + interval
            self._record_changes(self._likely_to_change)

    def _at_end(self) -> None:
        """Check all variables at the end of the run. Newly created variables count as changed."""
        self._record_changes(self._watched)
        for variable in self._variables.created():
            if not self._is_provided(variable):
                self._changed.add(variable.name)

    def _record_changes(self, variables: list[_WatchedVariable]) -> None:
        for watched in variables:
            variable = watched.variable
            if variable.name in self._changed or not watched.has_changed():
                continue
            is_assigned = variable.short_name in self._variables.assigned_names
            if is_assigned or not watched.is_lazy_constant():
                self._changed.add(variable.name)


class _WatchedVariable:
    """A variable, with a snapshot of the value that it had before the run."""

    def __init__(self, variable: ProgramVariable) -> None:
        self.variable = variable
        self._first_value = variable.get()
        self.snapshot = MutableStateSnapshot(self._first_value)

    def has_changed(self) -> bool:
        """Return whether the variable has been reassigned, or its value has been mutated."""
        return self.variable.get() is not self._first_value or self.snapshot.has_changed()

    def is_lazy_constant(self) -> bool:
        """Return whether this was a lazy import, and now has a value that cannot be mutated."""
        was_lazy = isinstance(self._first_value, LAZY_IMPORT_TYPES)
        return was_lazy and MutableStateSnapshot(self.variable.get()).size == 0
