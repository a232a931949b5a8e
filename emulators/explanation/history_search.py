"""Finds executions in a history."""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cache
from itertools import islice, takewhile
from operator import attrgetter
from typing import Any

from emulators.events.snapshots import scalars_in
from emulators.explanation.effects import EffectAnalysis
from emulators.explanation.execution_traits import (
    find_iteration,
    has_iterated,
    is_idle,
    may_have_effect,
)
from emulators.explanation.tracing.executions import (
    Cause,
    Execution,
)
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.statements import Statement, StatementKind

IsProvided = Callable[[Statement], bool]
STABLE = "stable"
_MOST_HOPS = 12
_number = attrgetter("number")
_LATE = 40
_FAR_BACK = 400


class HistorySearch:
    """The dependences in a history, which are found when they are asked for.

    Of several executions of one condition, one is preferred that has seen all `keys`.
    """

    def __init__(self, history: TraceHistory, keys: Collection[Any], is_given: IsProvided) -> None:
        self.history, self._keys, self.is_provided = history, set(keys), is_given
        history.make_index()
        self._of_statement, self._of_cause = history.by_statement, history.by_cause
        self._conditions = [*dict.fromkeys(key for key, _ in self._of_statement if key.branches)]
        self._effects = EffectAnalysis(history.functions.values())
        self.has_had_effect = cache(self._has_had_effect)
        self._skipping = cache(self._conditions_that_skip)
        self._constants: dict[str, dict[str, Execution]] = defaultdict(dict)
        for (statement, _), executions in self._of_statement.items():
            for name in statement.bound_names if statement.function.is_body else ():
                self._constants[name][statement.function.class_name] = executions[-1]

    # -- looking things up

    def get_executions(self, cause: Cause) -> list[Execution]:
        """Return the executions that a cause has led to."""
        return self._of_cause.get(cause, [])

    def _has_had_effect(self, cause: Cause) -> bool:
        """Return whether a device may have changed or sent something for a cause."""
        has_sent = bool(self.history.get_sent_serials(cause))
        return has_sent or cause.is_merged or any(map(may_have_effect, self.get_executions(cause)))

    def executions_of(
        self, statement: Statement, device: int | None, before: int
    ) -> Iterator[Execution]:
        """Return the last executions of a statement by a device, backwards from a number."""
        executions = self._of_statement.get((statement, device), [])
        end = bisect_left(executions, before, key=_number)
        return reversed(executions[max(0, end - _FAR_BACK) : end])

    def find_last_executions(self, device: int | None, before: int) -> list[Execution]:
        """Return the last execution of each statement by a device, the latest first."""
        own = (statement for statement, index in self._of_statement if index == device)
        found = (next(self.executions_of(statement, device, before), None) for statement in own)
        return sorted(filter(None, found), key=_number, reverse=True)

    def find_constant(self, name: str, device: int | None = None) -> Execution | None:
        """Return the execution that has defined a constant: of a device's class, or else any."""
        defined, run = self._constants.get(name, {}), self.history.run
        kinds = type(run.ports[device].device).__mro__ if run and device in run.ports else ()
        own = (defined[kind.__name__] for kind in kinds if kind.__name__ in defined)
        return next(own, None) or (next(iter(defined.values()), None) if name != STABLE else None)

    def find_skipped_effects(self, execution: Execution) -> frozenset[str]:
        """Return what the code could have done that a condition has skipped."""
        if execution.outcome is None:
            return frozenset()
        return self._effects.find_skipped(execution.statement, bool(execution.outcome))

    def find_skipping_conditions(
        self, effects: Collection[str], device: int | None, since: int, before: int
    ) -> list[Execution]:
        """Return the conditions that have skipped one of some effects, the latest first."""
        found = []
        for statement, outcomes in self._skipping(frozenset(effects)):
            lately = self.executions_of(statement, device, before)
            late = islice(takewhile(lambda execution: execution.number > since, lately), _LATE)
            fitting = (
                execution
                for execution in late
                if execution.outcome is not None
                and bool(execution.outcome) in outcomes
                and not is_idle(execution)
            )
            found += self.preferred([*islice(fitting, _LATE if self._keys else 1)])[:1]
        return sorted(found, key=lambda execution: (has_iterated(execution), -execution.number))

    def _conditions_that_skip(self, effects: frozenset[str]) -> list[tuple[Statement, set[bool]]]:
        """Return the conditions that can skip one of some effects, with the outcomes that do."""
        found = []
        for statement in self._conditions:
            outcomes = {
                outcome
                for outcome in statement.skips
                if self._effects.find_skipped(statement, outcome) & effects
            }
            if outcomes and not statement.is_dispatch:
                found.append((statement, outcomes))
        return found

    def preferred(self, executions: Sequence[Execution]) -> list[Execution]:
        """Return those of some executions that have seen the keys, or else all."""
        return [*filter(self.has_seen_keys, executions)] or [*executions]

    def has_seen_keys(self, execution: Execution) -> bool:
        """Return whether an execution has seen the keys; a filter has one as its first variable."""
        if not self._keys:
            return False
        if execution.statement.kind is StatementKind.FILTER:
            return not self._keys.isdisjoint(scalars_in(execution.bound_values[:1]))
        if (turn := find_iteration(execution)) is not None and type(
            next(iter(turn.bound_values), None)
        ) is int:
            return turn.bound_values[0] in self._keys
        values = (value for _, value in execution.values if type(value) in (int, str))
        return self._keys <= {*values}

    def find_responsible_execution(self, happening: TracedEvent | None) -> Execution | None:
        """Return the student's execution behind an event.

        For one of given code, that is the last before it: in its step, or back along the messages.
        """
        nearest = happening.execution if happening else None
        for _ in range(_MOST_HOPS):
            if happening is None or happening.cause is None:
                break
            if happening.execution and not self.is_provided(happening.execution.statement):
                return happening.execution
            cause, clock = happening.cause, happening.clock
            for execution in reversed(self.get_executions(cause)[-_FAR_BACK:]):
                if execution.number < clock and not self.is_provided(execution.statement):
                    return execution
            happening = self.find_send(cause if cause.event else self._last_receipt(happening))
        return nearest

    def _last_receipt(self, happening: TracedEvent) -> Cause | None:
        """Return the last message that a device has received before one of its events."""
        happenings = self.history.traced_events
        end = bisect_left(happenings, happening.number, key=_number)
        for other in reversed(happenings[max(0, end - _FAR_BACK) : end]):
            if other.event[0] == "receive" and other.event[2] == happening.event[2]:
                return other.cause
        return None

    def find_send(self, cause: Cause | None) -> TracedEvent | None:
        """Return the send of the message that is a cause."""
        if cause is None or cause.event is None:
            return None
        envelope = cause.event[3]
        return self.history.sends.get(getattr(envelope, "original", envelope[1]))
