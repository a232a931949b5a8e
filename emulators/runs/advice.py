"""Advice on a run that is not right: what to try, and the line of the program to look at."""

from __future__ import annotations

from emulators.base.errors import DEADLOCK_PROBLEM
from emulators.base.source_locations import SourceLocation
from emulators.events.model import Observer, RawEvent
from emulators.simulation.simulation import Simulation


class FirstTodoObserver(Observer):
    """Observer that keeps the `location` of the first part that a run has found missing."""

    location: SourceLocation | None = None

    def on_todo(self, event: RawEvent) -> None:
        """Note where it is."""
        _, file, line = event[3]
        self.location = self.location or SourceLocation(file, line, "")


def find_hint_and_location(run: Simulation) -> tuple[str, SourceLocation | None]:
    """Return a hint and a line for what the verdict of a run names first; either may be missing.

    A run in real processes knows neither where its devices stand, nor who has sent last.
    """
    is_simulated = isinstance(run, Simulation)
    if run.todos:
        seen = (
            observer.location
            for observer in run.observers
            if isinstance(observer, FirstTodoObserver)
        )
        return "", next(seen, None)
    if run.failures:
        first, standing = run.failures[0], run.standing if is_simulated else {}
        waiting = next(filter(None, standing.values()), None)
        return first.hint, waiting if first.problem == DEADLOCK_PROBLEM else first.place
    violations = [*filter(None, (guard.checker.violation for guard in run.properties))]
    if not violations:
        return "", None
    cause = min(violations, key=lambda violation: violation.at_end)
    _, sending = (run.diagnostics.message_limit_sender if is_simulated else None) or (None, None)
    return cause.hint, sending if cause.at_end else None
