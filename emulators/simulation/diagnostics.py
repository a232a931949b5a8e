"""Findings of a run: its failures, warnings, and the parts of the exercise that are missing."""

from __future__ import annotations

import sys
from collections.abc import Callable

from emulators.base.blame import framework_failure, is_framework_fault
from emulators.base.errors import (
    Failure,
    PollingError,
    Refusal,
    describe,
    location_of_error,
    safe_str,
)
from emulators.base.source_locations import (
    ProvidedCodeTest,
    SourceLocation,
    display_path,
    location_of_frame,
    location_of_function,
)
from emulators.Device import explain_missing_init
from emulators.events.envelopes import open_envelope
from emulators.events.model import INTERNAL_ERROR
from emulators.kernel.scheduler import Scheduler
from emulators.kernel.time_units import ticks
from emulators.simulation.hints.error_hints import hint_for_error
from emulators.simulation.observers import Observers
from emulators.simulation.port import Port

GRACE_PERIOD = ticks(5.0)
"""Ticks that the others may go on after a device has failed: 50 rounds, 5 virtual seconds."""


class Diagnostics:
    """What has gone wrong in a run, in words for its reader.

    It tells the `observers` of each failure, and has the `scheduler` end a run that cannot go on.
    `when` returns the time in words. `message_limit_sender` is who has reached the limit of messages, and
    where. What happens in code that `is_given` is told at the student's line that has called it.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        observers: Observers,
        when: Callable[[], str],
        is_given: ProvidedCodeTest,
    ) -> None:
        self.is_provided = is_given
        self._scheduler = scheduler
        self._observers = observers
        self.describe_time = when
        self.failures: list[Failure] = []
        self.warnings: list[Failure] = []
        self.todos: list[str] = []
        self.message_limit_sender: tuple[int, SourceLocation | None] | None = None
        self.grace_period = GRACE_PERIOD
        self._refusals: set[tuple[Port | None, str]] = set()
        observers.on_observer_failure = self._report_ours

    @property
    def has_failed(self) -> bool:
        """Whether there is a failure that changes the run, as that of an observer does not."""
        is_stopped = self._scheduler.stop_reason == "fault"
        return is_stopped or not all(failure.ours for failure in self.failures)

    def report(self, failure: Failure) -> None:
        """Add a failure to the report of the run, and tell the observers.

        After a fatal one the others go on, but not for ever.
        """
        self.failures.append(failure)
        if failure.fatal:
            scheduler = self._scheduler
            scheduler.deadline = min(scheduler.deadline, scheduler.now + self.grace_period)
        self._observers.emit("fail", failure.device, failure)

    def warn(self, warning: Failure) -> None:
        """Add a warning, unless its line has one already."""
        if all(known.place != warning.place for known in self.warnings):
            self.warnings.append(warning)

    def current_location(self) -> SourceLocation | None:
        """Return the student's own line that the running device has reached."""
        return location_of_frame(sys._getframe(), self.is_provided)

    def report_error(
        self,
        port: Port | None,
        error: BaseException,
        where: str = "",
        place: SourceLocation | None = None,
    ) -> None:
        """Report an exception of a device's code; `where` names what was called, if not `run`.

        `place` is for one that no line of the student's code has raised. One that is a fault of the
        framework stops the run, and no device is blamed.
        """
        if isinstance(error, Refusal):  # it comes when it is raised, and perhaps again and again
            if (port, str(error)) in self._refusals:
                return
            self._refusals.add((port, str(error)))
        if is_framework_fault(error):
            self._report_ours(framework_failure(error, self.describe_time()))
            self._scheduler.stop("fault")
            return
        error = explain_missing_init(error)
        own, raised = location_of_error(error, self.is_provided), location_of_error(error)
        in_given = [f"in given code, at {raised}", f"    {raised.source}"] if raised else []
        self.report(
            Failure(
                device=port.index if port else None,
                when=f"{where} {self.describe_time()}".strip()
                if where != "in its constructor"
                else where,
                problem=describe(error),
                place=own or location_of_function(getattr(error, "method", None)) or place,
                raised_in=raised.function if raised else "",
                details=in_given if raised != own else [],
                last_message=describe_last_message(port) if port else "",
                hint=hint_for_error(error),
            )
        )
        if isinstance(error, PollingError):
            self._scheduler.stop("polling")

    def _report_ours(self, failure: Failure) -> None:
        self.failures.append(failure)
        self._observers.emit(INTERNAL_ERROR, None, failure)

    def report_todo(self, text: str, file: str, line: int) -> None:
        """Report, once, that a part of an exercise is not implemented yet."""
        if text not in self.todos:
            self.todos.append(text)
            self._observers.emit("todo", None, (text, display_path(file), line))


def describe_last_message(port: Port) -> str:
    """Return the last message that a device received, as text; empty if there was none."""
    return safe_str(open_envelope(port.last_received)) if port.last_received else ""
