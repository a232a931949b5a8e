"""Searches the history of a finished run for executions: by statement, cause, effect or event.

A history can have hundreds of thousands of executions, so most searches look back only a limited
distance. `dependences` builds the dependence graph from these searches.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import cache
from typing import Any

from emulators.engine.events.snapshots import scalars_in
from emulators.views.explanation.effects import EffectAnalysis
from emulators.views.explanation.execution_traits import (
    find_iteration,
    has_iterated,
    is_idle,
    may_have_effect,
)
from emulators.views.explanation.tracing.executions import Cause, Execution
from emulators.views.explanation.tracing.history import (
    TracedEvent,
    TraceHistory,
    get_original_serial,
)
from emulators.views.explanation.tracing.statements import Statement, StatementKind

IsProvided = Callable[[Statement], bool]
"""Tells whether a statement was provided by the course, and not written by the student."""

STABLE = "stable"
"""The class attribute that lists which attributes of a device survive a restart."""
BEFORE_RUN = -1
"""A clock that is earlier than all executions."""
MAX_LOOK_BACK = 400
"""How many executions or events a search goes back."""
_MAX_CONDITION_LOOK_BACK = 40
"""How many executions of one condition are searched for one that has skipped something."""
_MAX_MESSAGE_HOPS = 12


class HistorySearch:
    """Finds executions in the history of a finished run.

    `keys` are the keys of the item that the question is about, such as 3 for ``table[3]``. Among
    the executions of a condition, those that have seen these keys are preferred.
    """

    def __init__(
        self, history: TraceHistory, keys: Collection[Any], is_provided: IsProvided
    ) -> None:
        history.build_index()
        self.history = history
        self.is_provided = is_provided
        self._keys = set(keys)
        self._effects = EffectAnalysis(history.functions.values())
        self._constants = _index_constants(history)
        statements = dict.fromkeys(statement for statement, _ in history.by_statement)
        self._conditions = [statement for statement in statements if statement.branches]

        # These caches belong to the instance, so that they are freed together with the history.
        self.has_had_effect = cache(self._has_had_effect)
        self._get_skipping_outcomes = cache(self._find_skipping_outcomes)

    # -- by cause and by statement

    def get_executions(self, cause: Cause) -> list[Execution]:
        """Return the executions that a cause has led to, in order."""
        return self.history.by_cause.get(cause, [])

    def _has_had_effect(self, cause: Cause) -> bool:
        """Return whether a device may have changed or sent something while it handled a cause."""
        if cause.is_merged or cause in self.history.causes_of_sends:
            return True
        return any(may_have_effect(execution) for execution in self.get_executions(cause))

    def _list_recent_executions(
        self, statement: Statement, device: int | None, before: int, limit: int = MAX_LOOK_BACK
    ) -> list[Execution]:
        """Return a device's last executions of a statement before a clock, the latest first."""
        executions = self.history.by_statement.get((statement, device), [])
        return list_preceding(executions, before, limit)

    def find_last_executions(self, device: int | None, before: int) -> list[Execution]:
        """Return a device's last execution of each statement before a clock, the latest first."""
        executions = []
        for statement, executing_device in self.history.by_statement:
            if executing_device == device:
                executions += self._list_recent_executions(statement, device, before, limit=1)
        return sort_latest_first(executions)

    def find_constant(self, name: str, device: int | None = None) -> Execution | None:
        """Return the execution that has defined a name in the body of a class or a file.

        A definition in the class of `device`, or in one of its bases, is preferred to any other.
        """
        definitions = self._constants.get(name)
        if not definitions:
            return None
        run = self.history.run
        if run is not None and device in run.ports:
            for device_class in type(run.ports[device].device).__mro__:
                if device_class.__name__ in definitions:
                    return definitions[device_class.__name__]
        if name == STABLE:  # that of another class says nothing about this device
            return None
        return next(iter(definitions.values()))

    # -- conditions that have skipped something

    def find_skipped_effects(self, execution: Execution) -> frozenset[str]:
        """Return the effects of the code that an execution of a condition has skipped."""
        if execution.outcome is None:
            return frozenset()
        return self._effects.find_skipped(execution.statement, bool(execution.outcome))

    def find_skipping_conditions(
        self, effects: Collection[str], device: int | None, since: int, before: int
    ) -> list[Execution]:
        """Return a device's conditions that have skipped any of `effects` between two clocks.

        The result has one execution for each statement, sorted by `sort_conditions`.
        """
        conditions = []
        for statement, outcomes in self._get_skipping_outcomes(frozenset(effects)).items():
            executions = self._list_recent_executions(
                statement, device, before, limit=_MAX_CONDITION_LOOK_BACK
            )
            recent_executions = [execution for execution in executions if execution.number > since]
            if condition := self._choose_decision(recent_executions, outcomes):
                conditions.append(condition)
        return sort_conditions(conditions)

    def _choose_decision(
        self, executions: Sequence[Execution], outcomes: Collection[bool]
    ) -> Execution | None:
        """Return the first of a condition's `executions` that had one of the `outcomes`, or None.

        An execution that has worked on the keys in question, such as 3 for ``table[3]``, is
        preferred. One that only waits for a message does not count.
        """
        fallback = None
        for execution in executions:
            has_outcome = execution.outcome is not None and bool(execution.outcome) in outcomes
            if not has_outcome or is_idle(execution):
                continue
            if not self._keys or self.has_seen_keys(execution):
                return execution
            if fallback is None:
                fallback = execution
        return fallback

    def _find_skipping_outcomes(self, effects: frozenset[str]) -> dict[Statement, set[bool]]:
        """Return the conditions that can skip any of `effects`, each with the outcomes that do."""
        outcomes: dict[Statement, set[bool]] = {}
        for condition in self._conditions:
            if condition.is_dispatch:
                continue
            for outcome in condition.branches:
                if not effects.isdisjoint(self._effects.find_skipped(condition, outcome)):
                    outcomes.setdefault(condition, set()).add(outcome)
        return outcomes

    # -- the keys in question

    def has_seen_keys(self, execution: Execution) -> bool:
        """Return whether an execution has worked on the keys that the question is about.

        In a comprehension, a loop over numbers or the turn for a key, the first loop variable
        decides. Elsewhere, all keys must be among the values that the execution has read.
        """
        if not self._keys:
            return False
        if execution.statement.kind is StatementKind.FILTER:
            if not execution.bound_values:
                return False
            return not self._keys.isdisjoint(scalars_in(execution.bound_values[0]))

        iteration = find_iteration(execution)
        if iteration is not None and iteration.bound_values:
            loop_value = iteration.bound_values[0]
            if type(loop_value) is int or (type(loop_value) is str and loop_value in self._keys):
                return loop_value in self._keys

        values = {value for _, value in execution.values if type(value) in (int, str)}
        return self._keys.issubset(values)

    # -- events

    def find_send(self, cause: Cause | None) -> TracedEvent | None:
        """Return the send of a received message, or None if the cause is not a traced message."""
        if cause is None or cause.envelope is None:
            return None
        return self.history.sends.get(get_original_serial(cause.envelope))

    def find_responsible_execution(self, event: TracedEvent | None) -> Execution | None:
        """Return the execution in the student's own code that has led to an event.

        If provided code has produced the event, the search goes back through the handling of the
        same cause, and then along the messages. If that fails, the provided execution is returned.
        """
        if event is None:
            return None
        fallback = event.execution
        for _ in range(_MAX_MESSAGE_HOPS):
            if event is None or event.cause is None:
                break
            if execution := self._find_student_execution(event, event.cause):
                return execution
            receipt = event.cause if event.cause.event else self._find_previous_receipt(event)
            event = self.find_send(receipt)
        return fallback

    def _find_student_execution(self, event: TracedEvent, cause: Cause) -> Execution | None:
        """Return the last execution of the student's code for `cause`, up to an event."""
        if event.execution is not None and not self.is_provided(event.execution.statement):
            return event.execution
        for execution in reversed(self.get_executions(cause)[-MAX_LOOK_BACK:]):
            if execution.number < event.clock and not self.is_provided(execution.statement):
                return execution
        return None

    def _find_previous_receipt(self, event: TracedEvent) -> Cause | None:
        for earlier_event in list_preceding(self.history.traced_events, event.number):
            if earlier_event.kind == "receive" and earlier_event.device == event.device:
                return earlier_event.cause
        return None


def list_preceding[Numbered: (Execution, TracedEvent)](
    items: Sequence[Numbered], number: int, limit: int = MAX_LOOK_BACK
) -> list[Numbered]:
    """Return up to `limit` executions or events whose number is below `number`, the latest first.

    `items` must be sorted by their numbers.
    """
    end = bisect_left(items, number, key=lambda item: item.number)
    start = max(0, end - limit)
    return list(reversed(items[start:end]))


def sort_latest_first(executions: Iterable[Execution]) -> list[Execution]:
    """Return executions in reverse order of time."""
    return sorted(executions, key=lambda execution: execution.number, reverse=True)


def sort_conditions(conditions: Iterable[Execution]) -> list[Execution]:
    """Put the latest first, but loops that have run last: they only may have left something out."""
    return sorted(conditions, key=lambda condition: (has_iterated(condition), -condition.number))


def drop_repeated_statements(executions: Iterable[Execution]) -> list[Execution]:
    """Keep only the first of these executions for each statement."""
    by_statement: dict[Statement, Execution] = {}
    for execution in executions:
        by_statement.setdefault(execution.statement, execution)
    return list(by_statement.values())


def _index_constants(history: TraceHistory) -> dict[str, dict[str, Execution]]:
    """Return the executions that assign a name in the body of a class or a file.

    The result is keyed by that name, and then by the name of the class, which is "" for a file.
    """
    constants: dict[str, dict[str, Execution]] = {}
    for (statement, _), executions in history.by_statement.items():
        function = statement.function
        if function.is_body:
            for name in statement.bound_names:
                constants.setdefault(name, {})[function.class_name] = executions[-1]
    return constants
