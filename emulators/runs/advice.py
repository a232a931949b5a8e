"""Advice on a run that is not right: what to try, and the line of the program to look at."""

from __future__ import annotations

from emulators.base.errors import DEADLOCK, SourceLocation
from emulators.simulation.simulation import Simulation
from emulators.trace.events import Observer, RawEvent


class FirstTodo(Observer):
    """Observer that keeps the `place` of the first part that a run has found missing."""

    place: SourceLocation | None = None

    def on_todo(self, event: RawEvent) -> None:
        """Note where it is."""
        _, file, line = event[3]
        self.place = self.place or SourceLocation(file, line, "")


def advice_on(run: Simulation) -> tuple[str, SourceLocation | None]:
    """Return a hint and a line for what the verdict of a run names first; either may be missing.

    A run in real processes knows neither where its devices stand, nor who has sent last.
    """
    is_simulated = isinstance(run, Simulation)
    if run.todos:
        seen = (observer.place for observer in run.observers if isinstance(observer, FirstTodo))
        return "", next(seen, None)
    if run.failures:
        first, standing = run.failures[0], run.standing if is_simulated else {}
        waiting = next(filter(None, standing.values()), None)
        return first.hint, waiting if first.problem == DEADLOCK else first.place
    violations = [*filter(None, (guard.judge.violation for guard in run.properties))]
    if not violations:
        return "", None
    cause = min(violations, key=lambda violation: violation.at_end)
    _, sending = (run.findings.last_sender if is_simulated else None) or (None, None)
    return cause.hint, sending if cause.at_end else None
