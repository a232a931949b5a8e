"""The time that a test suite uses, so that no limit charges it to the program under test.

Stories, adversaries and properties run in the program's thread, often in the middle of its `send`.
Reading a clock around each of their calls would cost more than most of the calls do. Instead, the
watchdog's thread samples the call stack, as a profiler would, and gives the time since the previous
sample to whoever is running. The limits on time then read clocks that omit the suite's share.
"""

from __future__ import annotations

import builtins
import os
import time
from array import array
from collections.abc import Callable, Iterable
from enum import Enum, auto
from types import CodeType, FrameType
from typing import Any, NamedTuple

from emulators.engine.simulation import memory
from emulators.support.base.blame import is_caller_of_program
from emulators.support.base.clock import running_time
from emulators.support.base.module_roles import ModuleRole, file_has_role
from emulators.support.base.source_locations import (
    SourceLocation,
    is_engine_file,
    is_framework_file,
    is_program_file,
)
from emulators.support.bootstrap.file_locations import TIME_LIMIT_FACTOR

MAX_SECONDS = 600.0 * TIME_LIMIT_FACTOR
"""CPU time that a suite may use from the start of one run to the start of the next."""
MAX_OVERHEAD = 60.0 * TIME_LIMIT_FACTOR
"""How much of that may be spent after the run, or in the framework's own checks. The rest is for
code that is called at each step of a run, and so cannot go on for longer than the run does."""
MAX_STALL = 10.0 * TIME_LIMIT_FACTOR
"""CPU time for which a suite may hold up a run that is in progress."""
_SLEEP_FACTOR = 3
"""A suite that sleeps uses no CPU time. It may take this many times as long in real time."""
_MAX_ASLEEP_CPU_SHARE = 0.03
"""Below this share of a core, a suite is asleep rather than slowed down by a busy machine."""

suite_totals = array("d", [0.0, 0.0])
"""The CPU time and the real time that suites have used in this process. It is an array, so that a
sandbox can read it without calling Python code that a submission may have replaced."""
_CPU = 0
_REAL = 1
"""The indices into `suite_totals`, and into the lists of times that have the same layout."""

_callers_of_suites: set[CodeType] = set()
_runners_of_programs: set[CodeType] = set()


def program_time() -> float:
    """Return `time.process_time()` without the time that suites have used."""
    return time.process_time() - suite_totals[_CPU]


def program_real_time() -> float:
    """Return `running_time()` without the time that suites have used."""
    return running_time() - suite_totals[_REAL]


def calls_suite[Function: Callable[..., Any]](function: Function) -> Function:
    """Decorator: whatever the function calls is the work of the suite, wherever it is defined."""
    _callers_of_suites.add(function.__code__)
    return function


def runs_program[Function: Callable[..., Any]](function: Function) -> Function:
    """Decorator: the function runs the program, so its time is not charged to a calling suite."""
    _runners_of_programs.add(function.__code__)
    return function


class SuiteTooSlow(Exception):
    """Raised when a suite has passed one of its own limits. `location` is where it was stopped.

    `is_stuck` means that it has stalled a run. Otherwise many calls may have added up, which an
    unusually large state of the program can cause too.
    """

    def __init__(self, problem: str, location: SourceLocation, is_stuck: bool) -> None:
        super().__init__(problem)
        self.location = location
        self.is_stuck = is_stuck


class _Role(Enum):
    """What a frame on the call stack says about who is running."""

    SUITE = auto()  # code in the files of the suite
    DECLARATION = auto()  # a property or a provided device, which works for whoever calls it
    PROGRAM = auto()  # code of the program under test
    CALLS_SUITE = auto()  # framework code whose callees work for the suite
    RUNS_PROGRAM = auto()  # framework code whose callees work for the program
    NEUTRAL = auto()  # libraries, and the rest of the framework


class _SuiteCall(NamedTuple):
    """The innermost frame of a suite, and the function of the program that it calls, if any."""

    frame: FrameType
    callee: FrameType | None


class SuiteTimer:
    """Measures the suite's time during one test case. `paths` are the suite's files and folders.

    `overrun` is set once the suite has passed a limit.
    """

    def __init__(self, paths: Iterable[str]) -> None:
        self.overrun: SuiteTooSlow | None = None
        self._paths = tuple(paths)
        self._roles_by_file: dict[str, _Role] = {}
        self._sampled_at = (time.process_time(), running_time())
        self._totals_at_start = suite_totals.tolist()
        self._overhead = [0.0, 0.0]
        """The CPU time and real time that the suite has used outside a run or in engine code."""
        self._callee: FrameType | None = None
        """The function of the program that the suite was calling at the last sample, if any."""
        self._callee_seconds = 0.0  # the CPU time of that call so far
        self._location: SourceLocation | None = None  # where the suite was last sampled
        self.is_suite_running = False

    def start_run(self) -> None:
        """Reset the suite's time budgets for the next run.

        If it has already passed a limit, raise that `SuiteTooSlow` instead.
        """
        if self.overrun is not None:
            raise self.overrun
        self._overhead = [0.0, 0.0]  # CPU time and real time
        self._totals_at_start = suite_totals.tolist()

    def sample(self, frame: FrameType | None, is_in_run: bool) -> None:
        """Charge the time since the last sample to the suite, if `frame` is working for it.

        `frame` is the innermost frame of the watched thread, and `is_in_run` says whether a run is
        in progress there.
        """
        if frame is not None and frame.f_globals is vars(memory):
            # Measuring memory releases the GIL, so samples would land there far too often.
            return
        cpu, real = self._take_elapsed_time()
        call = self._find_suite_call(frame)
        callee = call.callee if call else None

        # How often a suite calls a method of the program is up to the suite. But if one call lasts
        # from sample to sample, then the method itself is slow.
        is_slow_callee = callee is not None and callee is self._callee
        self._callee = callee
        self._callee_seconds = self._callee_seconds + cpu if is_slow_callee else 0.0

        self.is_suite_running = call is not None and not is_slow_callee
        if call is not None and self.is_suite_running:
            self._charge(call.frame, cpu, real, is_in_run)

    def _take_elapsed_time(self) -> tuple[float, float]:
        """Return the CPU time and the real time since the last sample, and start counting anew."""
        cpu_before, real_before = self._sampled_at
        cpu = time.process_time()
        real = running_time()
        self._sampled_at = (cpu, real)
        return cpu - cpu_before, real - real_before

    def _charge(self, frame: FrameType, cpu: float, real: float, is_in_run: bool) -> None:
        """Add time to the suite's totals, and set `overrun` if that passes a limit.

        `cpu` and `real` are seconds. Time that is spent outside a run, or in the engine's own
        checks, also counts as overhead, which has a lower limit.
        """
        code = frame.f_code
        self._location = SourceLocation(code.co_filename, frame.f_lineno or 0, code.co_name)
        suite_totals[_CPU] += cpu
        suite_totals[_REAL] += real
        if not is_in_run or is_engine_file(code.co_filename):
            self._overhead[_CPU] += cpu
            self._overhead[_REAL] += real

        budgets = [
            (self._overhead, MAX_OVERHEAD),
            (_used_since(self._totals_at_start), MAX_SECONDS),
        ]
        for used, limit in budgets:
            if _exceeds(used, limit):
                problem = f"it takes more than {limit:.0f} s for one run"
                self._set_overrun(problem, is_stuck=False)

    def discard_elapsed_time(self) -> None:
        """Charge the time since the last sample to nobody, because it was spent in a debugger."""
        self._take_elapsed_time()
        self.is_suite_running = False

    @property
    def is_callee_stuck(self) -> bool:
        """Whether a function of the program, which the suite has called, does not return."""
        return self._callee_seconds > MAX_OVERHEAD

    def check_stall(self, totals_then: list[float]) -> None:
        """Set `overrun` if the suite has used too much time since its run last made progress.

        `totals_then` is a copy of `suite_totals` from that time.
        """
        if _exceeds(_used_since(totals_then), MAX_STALL):
            problem = f"it does not return within {MAX_STALL:.0f} s"
            self._set_overrun(problem, is_stuck=True)

    def _set_overrun(self, problem: str, is_stuck: bool) -> None:
        """Record that the suite has passed a limit, at the line where it was last sampled.

        `is_stuck` means that it has stalled a run, rather than used up its time over many calls.
        """
        if self.overrun is None and self._location is not None:
            self.overrun = SuiteTooSlow(problem, self._location, is_stuck)

    def _find_suite_call(self, frame: FrameType | None) -> _SuiteCall | None:
        """Return where the test suite is on a call stack, or None if the time is not the suite's.

        `frame` is the innermost frame of a stack. The stack is walked outward, up to the first
        frame that is known to call a suite or to run a program. The result has the frame to which
        the time is charged, and the function of the program that the suite is calling, if any.
        """
        suite_frame = None  # the innermost frame in a file of the suite
        declaration_frame = None  # the innermost frame of a property or a provided device
        callee = None  # the outermost frame of the program that is inside `suite_frame`
        while frame is not None:
            role = self._role_of(frame)
            if role is _Role.CALLS_SUITE:
                return _SuiteCall(suite_frame or declaration_frame or frame, callee)
            if role is _Role.RUNS_PROGRAM:
                # A device class of the suite may extend the student's, and call its methods.
                # The time in those methods is the program's.
                if callee is not None:
                    return None
                break
            if suite_frame is None and role is _Role.SUITE:
                suite_frame = frame
            elif suite_frame is None and role is _Role.PROGRAM:
                callee = frame
            elif declaration_frame is None and role is _Role.DECLARATION:
                declaration_frame = frame
            frame = frame.f_back
        return _SuiteCall(suite_frame, callee) if suite_frame else None

    def _role_of(self, frame: FrameType) -> _Role:
        """Return the role of a frame: by its function's decorator, its module, or else its file."""
        code = frame.f_code
        if code in _callers_of_suites:
            return _Role.CALLS_SUITE
        if code in _runners_of_programs or is_caller_of_program(code):
            return _Role.RUNS_PROGRAM
        file = code.co_filename
        if file_has_role(file, ModuleRole.CALLS_SUITE):
            return _Role.CALLS_SUITE
        if file_has_role(file, ModuleRole.RUNS_PROGRAM):
            return _Role.RUNS_PROGRAM
        if file not in self._roles_by_file:
            self._roles_by_file[file] = self._role_of_file(file)
        role = self._roles_by_file[file]
        # One file can hold both test cases and devices. A run loads its own copy of the file with
        # replaced built-ins, and that copy is the program.
        if role is _Role.SUITE and frame.f_builtins is not vars(builtins):
            return _Role.PROGRAM
        return role

    def _role_of_file(self, file: str) -> _Role:
        """Return the role that the functions of a file have, unless another one is declared."""
        if is_engine_file(file):
            return _Role.NEUTRAL
        if os.path.abspath(file).startswith(self._paths):
            return _Role.SUITE
        if is_framework_file(file):
            return _Role.DECLARATION  # a property or a provided device, which works for its caller
        return _Role.PROGRAM if is_program_file(file) else _Role.NEUTRAL


def _used_since(totals_then: list[float]) -> list[float]:
    """Return the CPU time and the real time that test suites have used since an earlier time.

    `totals_then` is a copy of `suite_totals` from that time.
    """
    return [now - then for now, then in zip(suite_totals, totals_then, strict=True)]


def _exceeds(used: list[float], seconds: float) -> bool:
    """Return whether a suite has computed for more than `seconds`, or slept for much longer.

    `used` is the CPU time and the real time that it has used.
    """
    cpu, real = used
    has_overslept = real > _SLEEP_FACTOR * seconds and cpu < _MAX_ASLEEP_CPU_SHARE * real
    return cpu > seconds or has_overslept
