"""A trial is one silent run that stops at its first defect, and reports what that defect is."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from time import monotonic
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.events.model import QUIET
from emulators.engine.kernel.decisions import DecisionSource, Seeded
from emulators.engine.kernel.scheduler import Resumable, Task, activate_scheduler
from emulators.engine.scenarios.attack import Attack
from emulators.engine.simulation.suite_time import program_time
from emulators.engine.simulation.timing.own_clocks import StepTiming
from emulators.engine.simulation.watchdog import notify_run_started
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import TextCapture, capture_output
from emulators.execution.properties.guard import raise_first_mistake
from emulators.execution.properties.guarded_calls import handlers_for, overrides_end
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.loaded_run import LoadedRun
from emulators.search.stress.size import RunSize, SizeObserver
from emulators.support.base.blame import raise_if_framework_fault
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.errors import Failure
from emulators.support.base.source_locations import SourceLocation
from emulators.support.bootstrap.file_locations import TIME_LIMIT_FACTOR

if TYPE_CHECKING:
    from emulators.engine.simulation.faults.adversary import Adversary
    from emulators.execution.properties.property import Property

NO_FAILURE_PROPERTY = "no_failure"
"""The name under which a crash of the program or a deadlock is reported."""
EFFORT_PROPERTY = "effort"
"""The name under which a run is reported that takes too much processor time."""
MAX_CPU_SECONDS = 10.0 * TIME_LIMIT_FACTOR
"""The processor time for one run. A program that needs more grows without end, or is too large."""


class Defect(NamedTuple):
    """What is wrong with a run."""

    signature: tuple[str, ...]
    """The property's name, and an exception's location. Equal signatures mean the same bug."""
    violation: Violation
    is_safety: bool
    """Whether the defect remains whatever happens next, and does not depend on a clock."""
    endless_line: SourceLocation | None = None
    """Where the run was interrupted, if the defect is an endless loop."""

    @property
    def is_costly(self) -> bool:
        """Whether the defect is the run's processor time, so that every repetition is slow."""
        property_name = self.signature[0]
        return property_name == EFFORT_PROPERTY

    @property
    def is_deadlock(self) -> bool:
        """Whether the defect is a deadlock that violates none of the checked properties."""
        return self.violation.failure_kind == "deadlock"


class _DiscardedOutput(TextCapture):
    """An output stream that discards everything."""

    def write(self, text: str) -> int:
        return len(text)


class Trial:
    """One silent run. Call `build`, and then `run`.

    Both methods raise `UsageError` for a mistake in the exercise file or in a property.
    """

    def __init__(
        self,
        config: RunConfig,
        program: ProgramCode,
        choices: DecisionSource | None = None,
        adversary: Adversary | None = None,
        observers: Iterable[object] = (),
        max_bytes: int | None = None,
    ) -> None:
        """Prepare a run of `config`, which an optional `adversary` and `observers` will watch.

        `program` caches the compiled files between trials. `choices` replaces the random decisions
        of the configuration. The run is too costly once its messages exceed `max_bytes`.
        """
        notify_run_started()
        self._config = config
        self._program = program
        self._adversary = adversary
        self._observers = observers
        self._max_bytes = max_bytes
        self.size_observer = SizeObserver()
        self.last_device: int | None = None
        """The device whose code has run most recently."""
        self._earliest_overrun = monotonic() + MAX_CPU_SECONDS
        self._start_time = program_time()
        self._overrun: str | None = None
        self._is_decided = False
        if choices is None:
            choices = config.decision_source(Seeded(config.seed or 0))
        self.scheduler = config.create_scheduler(choices)

    def build(self) -> Trial:
        """Load the program and construct its devices. Return the trial itself."""
        with capture_output(_DiscardedOutput()):
            loaded = LoadedRun(self._config, self.scheduler, self._program)
            with activate_scheduler(self.scheduler):
                self.emulator = loaded.build_emulator(
                    [self.size_observer, *self._observers],
                    quiet=True,
                    source_lines=False,
                    statistics=self._max_bytes is not None,
                    adversary=self._adversary,
                )
        self.emulator.warns_about_code = False
        self._checkers = [guard.checker for guard in self.emulator.properties]
        for guard in self.emulator.properties:
            guard.on_decided = self._mark_decided
            guard.note_violation()  # a constructor may have caused one
        self.scheduler.after_step.append(self._stop_if_due)
        return self

    def _mark_decided(self) -> None:
        """Record that a property is violated, so that the run stops after the current step."""
        self._is_decided = True

    def _stop_if_due(self, item: Resumable | None) -> None:
        """After each step of a device, stop the run if it has a defect or takes too long."""
        if type(item) is not Task:  # hot path
            return
        self.last_device = item.owner.index
        diagnostics = self.emulator.diagnostics
        if self._is_decided or diagnostics.failures or diagnostics.todos:
            self.scheduler.stop("moves")  # the stop reason of a run that is cut off on purpose
        is_time_check_due = monotonic() > self._earliest_overrun  # far cheaper than `program_time`
        if is_time_check_due and program_time() - self._start_time > MAX_CPU_SECONDS:
            self._overrun = f"a run takes more than {MAX_CPU_SECONDS:.0f} s of CPU time"
            self.scheduler.stop("interrupted")
        if self._max_bytes is not None and self.emulator.statistics.bytes > self._max_bytes:
            self._overrun = f"the messages of a run have more than {self._max_bytes:,} bytes"
            self.scheduler.stop("interrupted")

    def run(self) -> Defect | None:
        """Perform the run, and return its first defect, or None if it has none.

        A program with unfinished parts has no defect. A bug in the framework or in a property is
        raised instead of being blamed on the program.
        """
        with capture_output(_DiscardedOutput()), activate_scheduler(self.scheduler):
            self.emulator.run()
        self.size: RunSize = self.size_observer.size_of(self.emulator)
        raise_if_framework_fault(self.emulator.failures)
        raise_first_mistake(self.emulator.properties)
        for guard in self.emulator.properties:
            if guard.error is not None and not isinstance(guard.error, CannotTell):
                raise guard.error
        if self.emulator.todos:
            return None
        if self._overrun is not None:
            violation = Violation(
                EFFORT_PROPERTY,
                sentence="A run reaches its end or its limit within reasonable time and memory.",
                reason=self._overrun,
                hint="fewer devices or lower limits make a run shorter",
            )
            too_costly = Defect((EFFORT_PROPERTY,), violation, is_safety=False)
            return self._find_defect_during_run() or too_costly
        # A defect during the run is the likely cause of whatever is wrong at its end.
        return self._find_defect_during_run() or self._find_defect_at_end()

    def _find_defect_during_run(self) -> Defect | None:
        """Return a violation that was final before the run ended, or else a device's failure.

        A property that needs a shared clock is ignored if each device has its own. The result is
        None if there is no such defect; a deadlock does not count here.
        """
        for checker in self._checkers:
            violation = checker.violation
            if violation is None:
                continue
            is_final_during_run = checker.final and not violation.at_end
            if not is_final_during_run or self._config.waives(checker.name):
                continue
            needs_shared_clock = _needs_shared_clock(checker)
            if needs_shared_clock and self._config.has_own_clocks:
                continue
            return Defect((checker.name,), violation, is_safety=not needs_shared_clock)
        for failure in self.emulator.failures:
            if failure.kind != "deadlock":
                return _defect_from_failure(failure)
        return None

    def _find_defect_at_end(self) -> Defect | None:
        """Return a defect that shows at the end of the run, or None if there is none.

        A run that was cut off has no such defect.
        """
        # The reason "moves" means that the trial or its adversary has cut the run off.
        if self.emulator.stopped_by == "moves":
            return None
        # Termination comes last, because any other property says more about the bug.
        for checker in sorted(self._checkers, key=lambda checker: checker.name == "termination"):
            if checker.violation is not None and not self._config.waives(checker.name):
                return Defect((checker.name,), checker.violation, is_safety=False)
        # Only a deadlock is left. As in `explore`, a search for particular properties ignores it.
        if self.emulator.failures and self._is_default_search:
            return _defect_from_failure(self.emulator.failures[0])
        return None

    @property
    def _is_default_search(self) -> bool:
        return not self._checkers or self._config.checks == self._config.promises

    @property
    def deadlock_doubt(self) -> str | None:
        """Why the finished run may be in a deadlock, if that would be a defect."""
        is_asked = any(checker.name == "deadlock" for checker in self._checkers)
        return self.emulator.deadlock_doubt if is_asked or self._is_default_search else None

    @property
    def config(self) -> RunConfig:
        """The configuration that repeats this run without its adversary, given the same draws."""
        timing = self.emulator.timing
        if isinstance(timing, StepTiming):
            return replace(self._config, attack=Attack(steps=tuple(timing.steps_taken)))
        injector = self.emulator.attack_injector
        if injector is None:
            return self._config
        return replace(self._config, attack=injector.attack)

    @property
    def checks_liveness(self) -> bool:
        """Whether the run must heal and continue to its end for everything to be checked."""
        if not self._checkers:
            return True  # a deadlock shows only at the end
        return any(_needs_complete_run(checker) for checker in self._checkers)

    @property
    def tolerates_early_timeouts(self) -> bool:
        """Whether the properties can still be checked if the adversary causes early timeouts.

        A property that depends on time can allow for an early timeout only in its `on_timeout`.
        """
        return all(
            hasattr(checker, "on_timeout")
            for checker in self._checkers
            if checker.needs_clock or checker.needs_pace
        )

    @property
    def checks_safety(self) -> bool:
        """Whether some property can be violated in the middle of a run, whatever its clocks."""
        return any(
            not checker.is_checked_only_at_end() and not _needs_shared_clock(checker)
            for checker in self._checkers
        )


def _needs_shared_clock(checker: Property) -> bool:
    """Return whether a property depends on times, on equal speeds, or on a quiet network."""
    return checker.needs_clock or checker.needs_pace or bool(handlers_for(checker, QUIET))


def _needs_complete_run(checker: Property) -> bool:
    """Return whether a property can be checked only in a timed run that reaches its end."""
    checks_the_end = overrides_end(checker) and not checker.prefix_closed
    return checks_the_end or _needs_shared_clock(checker) or not checker.final


def _defect_from_failure(failure: Failure) -> Defect:
    if failure.kind == "deadlock":
        reason = "the devices wait forever"
    elif failure.place is None:
        reason = failure.headline
    else:
        reason = f"{failure.headline}, at {failure.place}"
    violation = Violation(
        NO_FAILURE_PROPERTY,
        sentence="The run ends without a failure.",
        reason=reason,
        hint=failure.hint,
        failure_kind=failure.kind,
    )
    if failure.kind == "endless_loop":
        return Defect((EFFORT_PROPERTY,), violation, is_safety=False, endless_line=failure.place)
    # The cause identifies the bug: its location, or else the problem without its details.
    if failure.place is None:
        cause = failure.error_name or failure.gist or failure.problem
    else:
        cause = str(failure.place)
    return Defect((NO_FAILURE_PROPERTY, cause), violation, is_safety=failure.device is not None)
