"""`Diagnostics`: the failures and warnings of a run, and the missing parts of its exercise."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress

from emulators.Device import explain_missing_init
from emulators.engine.events.envelopes import SENDER, open_envelope
from emulators.engine.events.error_text import format_error
from emulators.engine.events.model import INTERNAL_ERROR
from emulators.engine.inspection.surroundings import remember_error
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.simulation.hints.error_hints import hint_for_error
from emulators.engine.simulation.observers import Observers
from emulators.engine.simulation.port import Port
from emulators.engine.stand_ins.recursion import shorten_traceback
from emulators.support.base.blame import framework_failure, invariant_failure, is_framework_fault
from emulators.support.base.errors import (
    RECORDED_STALL,
    Failure,
    PollingError,
    Refusal,
    Unresponsive,
    describe,
    kind_of_error,
    location_of_error,
    safe_str,
)
from emulators.support.base.source_locations import (
    ProvidedCodeTest,
    SourceLocation,
    display_path,
    location_of_frame,
    location_of_function,
)
from emulators.support.base.time_units import ticks

GRACE_PERIOD = ticks(5.0)
"""Ticks for which the others may go on after a device has failed: 50 rounds, 5 virtual seconds."""
IN_CONSTRUCTOR = "in its constructor"
"""The `where` of an error in a constructor. Its report names no time."""
IN_PRINT_RESULT = "in print_result"


class Diagnostics:
    """Collects what goes wrong in a run, as reports that a student can read.

    It notifies the `observers` of each failure, and has the `scheduler` end a run that cannot go
    on. `when()` returns the current time as a phrase. `is_given` recognizes provided code: an error
    in there is reported at the student's line that called it.

    `message_limit_sender` is the device that reached the message limit, and its line.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        observers: Observers,
        when: Callable[[], str],
        is_given: ProvidedCodeTest,
    ) -> None:
        self._scheduler = scheduler
        self._observers = observers
        self.describe_time = when
        self.is_provided = is_given
        self.failures: list[Failure] = []
        self.warnings: list[Failure] = []
        self.todos: list[str] = []
        self.todo_locations: dict[str, SourceLocation] = {}
        self.message_limit_sender: tuple[int, SourceLocation | None] | None = None
        self.grace_period = GRACE_PERIOD  # ticks for which the others go on after a device fails
        self._reported_refusals: set[tuple[Port | None, str]] = set()
        observers.on_observer_failure = self._report_internal_failure

    @property
    def has_failed(self) -> bool:
        """Whether the run has failed. The failure of an observer does not count."""
        if self._scheduler.stop_reason == "fault":  # a bug in the framework
            return True
        # A failure is `ours` if no device is to blame for it.
        return any(not failure.ours for failure in self.failures)

    def report(self, failure: Failure) -> None:
        """Add a failure to the report of the run, and notify the observers.

        After a fatal failure, the other devices go on for at most the `grace_period`.
        """
        self.failures.append(failure)
        if failure.fatal:
            scheduler = self._scheduler
            scheduler.deadline = min(scheduler.deadline, scheduler.now + self.grace_period)
        self._observers.emit("fail", failure.device, failure)

    def warn(self, warning: Failure) -> None:
        """Add a warning, unless there is one for the same line of code already."""
        if all(earlier.place != warning.place for earlier in self.warnings):
            self.warnings.append(warning)

    def current_location(self) -> SourceLocation | None:
        """Return the line of the student's own code that the running device has reached."""
        return location_of_frame(sys._getframe(), self.is_provided)

    def report_error(
        self,
        port: Port | None,
        error: BaseException,
        where: str = "",
        place: SourceLocation | None = None,
    ) -> None:
        """Report an exception that came out of the code of a device.

        `where` names the code, such as "in print_result", unless it is `run`. `place` is the line
        to show if the traceback has none of the student's. If the framework is at fault, the run is
        stopped and no device is blamed.
        """
        if isinstance(error, Refusal):
            # A refusal arrives here as soon as it is raised, and may then arrive again and again.
            refusal = (port, str(error))
            if refusal in self._reported_refusals:
                return
            self._reported_refusals.add(refusal)
        if is_framework_fault(error):
            self._report_internal_failure(framework_failure(error, self.describe_time()))
            self._scheduler.stop("fault")
            return
        error = explain_missing_init(error)
        self.report(self._build_failure(port, error, where, place))
        if isinstance(error, PollingError):
            self._scheduler.stop("polling")

    def _build_failure(
        self,
        port: Port | None,
        error: BaseException,
        where: str,
        default_location: SourceLocation | None,
    ) -> Failure:
        """Build the failure report for an exception that a device's code has raised.

        `where` names the code that raised it, such as "in print_result", and is empty for `run`.
        `default_location` is shown if the exception points at no line of the student's.
        """
        shorten_traceback(error)
        remember_error(error)  # A library that the device calls may lack one.
        student_line = location_of_error(error, self.is_provided)
        # Without `is_provided`, the result may be a line of provided code that the student called.
        raising_line = location_of_error(error)
        details = []
        if raising_line is not None and raising_line != student_line:
            details = [f"in provided code, at {raising_line}", f"    {raising_line.source}"]
        # If a device has no `run` method, the error carries the method that was probably meant to
        # be `run`. The report then points at that method. Other errors lack this attribute.
        misnamed_method = getattr(error, "method", None)
        # A constructor runs before the simulation starts, so there is no time to add.
        when = where if where == IN_CONSTRUCTOR else f"{where} {self.describe_time()}".strip()
        last_message = last_received = ""
        if port is not None:
            with suppress(Unresponsive):  # A message's `__str__` may be as slow as its device.
                last_message = describe_last_message(port)
                last_received = describe_last_received(port)
        return Failure(
            device=None if port is None else port.index,
            when=when,
            is_in_print_result=where == IN_PRINT_RESULT,
            kind=kind_of_error(error),
            error_name=type(error).__name__,
            problem=format_error(error),
            recorded_problem=RECORDED_STALL if isinstance(error, Unresponsive) else describe(error),
            place=student_line or location_of_function(misnamed_method) or default_location,
            raised_in="" if raising_line is None else raising_line.function,
            details=details,
            last_message=last_message,
            last_received=last_received,
            hint=hint_for_error(error),
        )

    def _report_internal_failure(self, failure: Failure) -> None:
        """Report a failure of the framework or of an observer, for which no device is to blame."""
        self.failures.append(failure)
        self._observers.emit(INTERNAL_ERROR, device=None, subject=failure)

    def report_broken_invariant(self, invariant: str) -> None:
        """Stop the run, and report a bug in the framework."""
        scheduler = self._scheduler
        if scheduler.stop_reason in ("fault", "departed", "interrupted"):
            return  # These can stop the engine halfway, and leave no verdict to protect.
        # Whatever else has gone wrong, such as a deadlock, may be a result of the bug.
        self.failures.clear()
        scheduler.stop_reason = ""
        scheduler.stop("fault")
        self._report_internal_failure(invariant_failure(invariant, self.describe_time()))

    def report_todo(self, text: str, file: str, line: int) -> None:
        """Report, once, that a part of an exercise is not implemented yet."""
        if text not in self.todos:
            self.todos.append(text)
            file = display_path(file)
            self.todo_locations[text] = SourceLocation(file, line, function="")
            self._observers.emit("todo", device=None, subject=(text, file, line))


def describe_last_message(port: Port) -> str:
    """Return `str` of the last message that a device received, or "" if there was none."""
    if port.last_received is None:
        return ""
    return safe_str(open_envelope(port.last_received))


def describe_last_received(port: Port) -> str:
    """Describe the last message that a device received, and its sender, for a report.

    Return an empty string if the device has not received any message.
    """
    if port.last_received is None:
        return ""
    from emulators.engine.events.value_text import format_message  # A passing run does not need it.

    return f"{format_message(port.last_received)} from device {port.last_received[SENDER]}"
