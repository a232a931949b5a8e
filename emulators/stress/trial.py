"""Trial: one silent run that stops at its first flaw, and says what that is."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from emulators.base.blame import raise_if_framework_fault
from emulators.base.cannot_tell import CannotTell
from emulators.base.errors import DEADLOCK_PROBLEM, Failure, Unresponsive
from emulators.bootstrap.file_locations import TIME_LIMIT_FACTOR
from emulators.events.model import QUIET
from emulators.kernel.decisions import DecisionSource, Seeded
from emulators.kernel.scheduler import Resumable, Task, activate_scheduler
from emulators.properties.guard import raise_first_mistake
from emulators.properties.guarded_calls import handlers_for, overrides_end
from emulators.properties.violation import Violation
from emulators.runs.config import RunConfig
from emulators.runs.loaded_run import LoadedRun
from emulators.scenarios.attack import Attack
from emulators.simulation.suite_time import program_time
from emulators.simulation.timing.own_clocks import StepTiming
from emulators.simulation.watchdog import notify_run_started
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import TextCapture, capture_output
from emulators.stress.size import RunSize, SizeObserver

if TYPE_CHECKING:
    from emulators.properties.property import Property
    from emulators.simulation.faults.adversary import Adversary

NO_FAILURE_PROPERTY = "no_failure"
EFFORT_PROPERTY = "effort"
MAX_CPU_SECONDS = 10.0 * TIME_LIMIT_FACTOR
"""Processor time of one run. What needs more grows without end, or is too large to be attacked."""
_SELDOM = 64


class Defect(NamedTuple):
    """What is wrong with a run. Two runs with the same `signature` fail in the same way.

    A flaw of safety stays one, whatever would come after it, and rests on no clock.
    """

    signature: tuple[str, ...]
    violation: Violation
    is_safety: bool

    @property
    def is_costly(self) -> bool:
        """Whether each run that has it takes seconds."""
        return self.signature[0] == EFFORT_PROPERTY


class _Silence(TextCapture):
    """Output stream that keeps nothing."""

    def write(self, text: str) -> int:
        return len(text)


class Trial:
    """A run whose devices are constructed. `program` keeps the code of the files between trials.

    Raises `UsageError` for what is wrong with the exercise file or with a property.
    """

    def __init__(
        self,
        config: RunConfig,
        program: ProgramCode,
        choices: DecisionSource | None = None,
        adversary: Adversary | None = None,
        observers: Iterable[object] = (),
    ) -> None:
        notify_run_started()
        self._config = config
        self.size_observer = SizeObserver()
        self.last_device: int | None = None
        self._steps = 0
        self._began = program_time()
        self._is_too_slow = self._is_decided = False
        self.scheduler = config.create_scheduler(
            choices or config.decision_source(Seeded(config.seed or 0))
        )
        self._observers, self._adversary, self._program = observers, adversary, program

    def build(self) -> Trial:
        """Load the program, and construct its devices."""
        with capture_output(_Silence()):
            loaded = LoadedRun(self._config, self.scheduler, self._program)
            with activate_scheduler(self.scheduler):
                self.emulator = loaded.build_emulator(
                    [self.size_observer, *self._observers],
                    quiet=True,
                    source_lines=False,
                    statistics=False,
                    adversary=self._adversary,
                )
        self.emulator.warns_about_code = False
        self._judges = [guard.checker for guard in self.emulator.properties]
        for guard in self.emulator.properties:
            guard.on_decided = self._decide
            guard.note_violation()  # a constructor may have caused one
        self.scheduler.after_step.append(self._look)
        return self

    def _decide(self) -> None:
        self._is_decided = True

    def _look(self, item: Resumable | None) -> None:
        if type(item) is not Task:
            return
        self.last_device = item.owner.index
        findings = self.emulator.diagnostics
        if self._is_decided or findings.failures or findings.todos:
            self.scheduler.stop("moves")
        self._steps += 1
        if not self._steps % _SELDOM and program_time() - self._began > MAX_CPU_SECONDS:
            self._is_too_slow = True
            self.scheduler.stop("interrupted")

    def run(self) -> Defect | None:
        """Run; return the first flaw, if there is one."""
        with capture_output(_Silence()), activate_scheduler(self.scheduler):
            self.emulator.run()
        self.size: RunSize = self.size_observer.size_of(self.emulator)
        raise_if_framework_fault(self.emulator.failures)
        raise_first_mistake(self.emulator.properties)
        for guard in self.emulator.properties:
            if guard.error is not None and not isinstance(guard.error, CannotTell):
                raise guard.error
        return None if self.emulator.todos else next(iter(self._flaws()), None)

    def _flaws(self) -> Iterable[Defect]:
        """Return the flaws, the cause of the others first."""
        emulator = self.emulator
        if self._is_too_slow:
            reason = f"a run takes more than {MAX_CPU_SECONDS:.0f} s of CPU time"
            hint = "does something keep growing? If not, set smaller limits"
            yield Defect(
                (EFFORT_PROPERTY,),
                Violation(EFFORT_PROPERTY, _REASONABLE, reason, hint=hint),
                False,
            )
        violated = [(judge, judge.violation) for judge in self._judges if judge.violation]
        for judge, violation in violated:
            has_clock = _needs_one_clock(judge) or not judge.final
            if not violation.at_end and judge.final and not (has_clock and self._has_own_clocks):
                yield Defect((judge.name,), violation, not has_clock)
        yield from (
            _flaw_of(failure)
            for failure in emulator.failures
            if failure.problem != DEADLOCK_PROBLEM
        )
        if emulator.stopped_by == "moves":
            return
        for judge, violation in sorted(violated, key=lambda pair: pair[0].name == "termination"):
            yield Defect((judge.name,), violation, False)
        if not self._judges:
            yield from map(_flaw_of, emulator.failures)

    @property
    def _has_own_clocks(self) -> bool:
        return self._config.has_own_clocks

    @property
    def config(self) -> RunConfig:
        """The configuration that repeats this run, given the same random decisions."""
        emulator = self.emulator
        if isinstance(emulator.timing, StepTiming):
            return replace(self._config, attack=Attack(steps=tuple(emulator.timing.steps_taken)))
        injector = emulator.attack_injector
        return replace(self._config, attack=injector.attack) if injector else self._config

    @property
    def checks_liveness(self) -> bool:
        """Whether a property needs a run that heals and goes on to its end."""
        return not self._judges or any(
            (overrides_end(judge) and not judge.prefix_closed)
            or _needs_one_clock(judge)
            or not judge.final
            for judge in self._judges
        )

    @property
    def tolerates_early_timeouts(self) -> bool:
        """Whether each property that judges by the clock has an `on_timeout`, to allow for one."""
        timed = (judge for judge in self._judges if judge.needs_clock or judge.needs_pace)
        return all(hasattr(judge, "on_timeout") for judge in timed)

    @property
    def checks_safety(self) -> bool:
        """Whether a property can be violated in the middle of any run."""
        return any(
            not (judge.is_checked_only_at_end() or _needs_one_clock(judge))
            for judge in self._judges
        )


def _needs_one_clock(judge: Property) -> bool:
    return judge.needs_clock or judge.needs_pace or bool(handlers_for(judge, QUIET))


_REASONABLE = "A run reaches its end or its limit within reasonable time and memory."


def _flaw_of(failure: Failure) -> Defect:
    place = f", at {failure.place}" if failure.place else ""
    is_deadlock = failure.problem == DEADLOCK_PROBLEM
    reason = "the devices wait forever" if is_deadlock else f"{failure.headline}{place}"
    violation = Violation(
        NO_FAILURE_PROPERTY, "The run ends without a failure.", reason, hint=failure.hint
    )
    if failure.problem == str(Unresponsive()):
        return Defect((EFFORT_PROPERTY,), violation, False)
    error = failure.problem.partition(":")[0] if failure.place is None else str(failure.place)
    return Defect((NO_FAILURE_PROPERTY, error), violation, failure.device is not None)
