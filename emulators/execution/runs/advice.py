"""Advice for a run that went wrong: what to try, and which line of the program to look at."""

from __future__ import annotations

from emulators.engine.simulation.simulation import Simulation
from emulators.support.base.source_locations import SourceLocation


def find_hint_and_location(run: Simulation) -> tuple[str, SourceLocation | None]:
    """Return a hint and a line of code for the problem that leads the verdict of a run.

    The hint may be empty, and the line may be None. `run` may also be a `RealRun`.
    """
    if run.todos:
        return "", run.todo_locations[run.todos[0]]

    if run.failures:
        failure = run.failures[0]
        if failure.kind == "deadlock":
            waiting_locations = (location for location in run.standing.values() if location)
            return failure.hint, next(waiting_locations, None)
        return failure.hint, failure.place

    violations = [guard.checker.violation for guard in run.properties if guard.checker.violation]
    if not violations:
        return "", None
    # A violation during the run takes precedence over one at its end.
    violation = min(violations, key=lambda violation: violation.at_end)
    if violation.at_end:
        return violation.hint, _message_limit_location(run)
    return violation.hint, None


def _message_limit_location(run: object) -> SourceLocation | None:
    """Return the line whose `send` reached the message limit, or None if no line did.

    A run in real processes does not know this line, so it always gives None.
    """
    if not isinstance(run, Simulation) or run.diagnostics.message_limit_sender is None:
        return None
    _device, location = run.diagnostics.message_limit_sender
    return location
