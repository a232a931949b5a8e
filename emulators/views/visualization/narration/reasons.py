"""Finds in the traced history why a device answers a message, or why it does not.

Nothing is guessed. A condition is a reason only if it depends on the state of the device, and if
it decided whether something is sent or found that a count is not yet complete. `ReasonFinder` makes
that choice, `conditions` classifies conditions and writes for it, and `reason_text` has the words.

A `Statement` is a piece of the source, and an `Execution` is one run of it. A `Cause` stands for
the receipt of a message. A *test* is an execution of a condition.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from types import FrameType
from typing import NamedTuple

from emulators.execution.course.layout import LectureLayout
from emulators.views.explanation.effects import EffectAnalysis
from emulators.views.explanation.facts import find_facts
from emulators.views.explanation.tracing.executions import Cause, Execution
from emulators.views.explanation.tracing.history import TraceHistory
from emulators.views.explanation.tracing.statements import SourceFunction, Statement
from emulators.views.visualization.narration.conditions import (
    find_assigned_variables,
    find_writes_read_by,
    has_queued_message,
    includes_attribute_change,
    is_count_too_low,
    is_destination_filter,
    is_if_condition,
    is_null_check,
    iter_enclosing_conditions,
)
from emulators.views.visualization.narration.reason_text import NO_REASON, ReasonText, format_reason

NO_ANSWER = "{device} does not answer {message}"

_SEND_EFFECTS = frozenset({"send()", "broadcast()"})


class Silence(NamedTuple):
    """What a device does instead of answering a message, as a template for a sentence, and why."""

    template: str
    reason: str


class ReasonFinder:
    """Finds the reasons for the messages that one device receives, from the first until it waits.

    Only conditions in a file that `is_shown` are used. Unless `may_quote_code` is set, a condition
    is no reason if the lecture has no wording for it.
    """

    def __init__(
        self,
        history: TraceHistory,
        effects: EffectAnalysis,
        layout: LectureLayout,
        is_shown: Callable[[str], bool],
        may_quote_code: bool,
    ) -> None:
        self._history = history
        self._effects = effects
        self._layout = layout
        self._is_shown = is_shown
        self._may_quote_code = may_quote_code
        self._first_execution = len(history.executions)
        """The number of the first execution that may concern these messages."""
        self._gapless_since = self._first_execution
        """The first execution since the tracer last woke up. Between earlier ones are gaps."""
        self._cause_by_step: dict[int, Cause] = {}
        self._receiving_lines: set[tuple[str, int]] = set()
        """The files and lines at which the program has received, including those of callers."""
        self._answered_messages: set[Cause] = set()
        self._messages_before_send: set[Cause] = set()
        """Messages followed by a send that may or may not be an answer to them."""
        self._messages_before_reply: set[Cause] = set()
        """Messages to whose sender the device has sent something after its work on them."""

    def add_receipt(self, step: int, cause: Cause, frames: Sequence[FrameType]) -> None:
        """Record that the program's `frames` receive a message in a step."""
        executions = self._history.executions
        if cause.taken_by is None:  # The statement that receives it began while the tracer slept.
            self._gapless_since = len(executions)
        elif not self._cause_by_step and executions and executions[-1] is cause.taken_by:
            # The statement that receives the first message may be a condition itself.
            self._first_execution = cause.taken_by.number
            self._gapless_since = cause.taken_by.number
        self._cause_by_step[step] = cause
        for frame in frames:
            self._receiving_lines.add((frame.f_code.co_filename, frame.f_lineno))

    def add_send(self, device: int, execution: Execution | None, destination: object) -> None:
        """Record which received messages a send answers, or may answer.

        If the tracer knows the message that the device is handling, the send answers that message.
        Otherwise the send answers the latest message if it goes to that message's sender, and is
        only noted as a possible answer to the others. `execution` is None in untraced code.
        """
        if execution is not None and execution.current_message is not None:
            self._answered_messages.add(execution.current_message)
            return
        causes = [cause for cause in self._cause_by_step.values() if cause.device == device]
        if not causes:
            return
        if execution is None:  # The send may be for any of the messages.
            self._gapless_since = len(self._history.executions)
            self._messages_before_send.update(causes)
        for cause in causes:
            if cause.sender == destination:
                self._messages_before_reply.add(cause)

        last_cause = causes[-1]
        if last_cause.sender == destination:
            self._answered_messages.add(last_cause)
        else:
            self._messages_before_send.add(last_cause)

    # -- why the device sends

    def explain_send(self, send: Execution | None) -> ReasonText:
        """Return the innermost meaningful condition around a send as a reason, or `NO_REASON`."""
        if send is None:
            return NO_REASON
        for execution in send.iter_call_stack():
            for condition in iter_enclosing_conditions(execution.statement):
                if is_null_check(condition) or is_destination_filter(condition):
                    continue
                test = self._find_last_test(condition, execution)
                if test is None or not self._depends_on_state(test):
                    return NO_REASON
                return self._format_test(test)
        return NO_REASON

    def _find_last_test(self, condition: Statement, later: Execution) -> Execution | None:
        """Return the last execution of a condition before a `later` statement of the same call.

        The result is None if that execution may lie in a gap of the trace.
        """
        for execution in reversed(later.call.executions):
            if execution.number < self._gapless_since:
                break
            if execution.statement is condition and execution.number < later.number:
                return execution
        return None

    # -- why it does not

    def explain_silences(self) -> dict[int, Silence]:
        """Return what the device does instead of answering a message, by the message's step."""
        silences = {}
        for step, cause in self._cause_by_step.items():
            if cause in self._answered_messages:
                continue
            silence = self._explain_silence(cause)
            if silence is not None:
                silences[step] = silence
        return silences

    def _explain_silence(self, cause: Cause) -> Silence | None:
        """Return why the device has not answered a message, or None if that is not certain."""
        executions = self._history.executions[self._first_execution :]
        handling = [execution for execution in executions if execution.current_message is cause]
        writes = [write for execution in handling for write in execution.writes]
        is_queued = any(has_queued_message(write, cause) for write in writes)

        test = self._find_blocking_test(cause, handling)
        last_cause = next(reversed(self._cause_by_step.values()))
        # For the last message, the deciding condition may also come after the code that handles it.
        if test is None and cause is last_cause:
            was_only_received = all(execution is cause.taken_by for execution in handling)
            # Unless the message is unhandled, the test must read something that its handling wrote.
            candidates = [
                execution
                for execution in _select_executions_after_handling(cause, executions)
                if is_queued or was_only_received or find_writes_read_by(execution, cause)
            ]
            test = self._find_blocking_test(cause, candidates)
        if test is None or not self._is_reason_for_silence(test, cause):
            return None

        reason = self._format_test(test).text
        template = self._choose_template(test, cause, is_queued=is_queued, has_written=bool(writes))
        if not reason or template is None:
            return None
        return Silence(template, reason)

    def _choose_template(
        self, test: Execution, cause: Cause, *, is_queued: bool, has_written: bool
    ) -> str | None:
        """Return the wording for an unanswered message, or None if a later send may answer it."""
        if self._waits_for_count(test, cause):
            return "{device} receives {message} and waits"
        if is_queued:
            if cause.sender == cause.device:
                return "{device} defers its own {message}"
            return "{device} defers {message} from {from}"
        # If handling a message has left nothing behind, a later reply cannot be its answer.
        may_be_answered = has_written and cause in self._messages_before_reply
        if may_be_answered or cause in self._messages_before_send:
            return None
        return NO_ANSWER

    def _find_blocking_test(
        self, cause: Cause, executions: Sequence[Execution]
    ) -> Execution | None:
        """Return the execution of a condition that has kept a message from being answered, or None.

        Of several such executions, the one that is nested most deeply in the message's handlers
        wins, and then the latest.
        """
        tests = [execution for execution in executions if self._is_blocking_test(execution, cause)]
        return max(
            tests, key=lambda test: (_count_handlers(test, cause), test.number), default=None
        )

    def _is_blocking_test(self, execution: Execution, cause: Cause) -> bool:
        """Return whether an execution is an ``if`` that skips a send or waits for more messages."""
        statement = execution.statement
        if not is_if_condition(statement) or execution.outcome is None:
            return False
        if is_destination_filter(statement):
            return False
        return self._skips_send(execution) or self._waits_for_count(execution, cause)

    def _is_reason_for_silence(self, test: Execution, cause: Cause) -> bool:
        """Return whether a test really refuses to answer, rather than choosing how to answer."""
        if self._waits_for_count(test, cause):
            return True
        may_send_anyway = not _SEND_EFFECTS.isdisjoint(self._get_effects_of_chosen_code(test))
        return not may_send_anyway and self._depends_on_state(test)

    def _waits_for_count(self, test: Execution, cause: Cause) -> bool:
        """Return whether a test puts something off because a count is still too low."""
        if not is_count_too_low(test, cause):
            return False
        if self._skips_send(test):
            return True
        # A clock that is behind that of a message is too low as well, but the device acts on that.
        acts_now = includes_attribute_change(self._get_effects_of_chosen_code(test))
        return bool(self._get_effects_of_skipped_code(test)) and not acts_now

    def _skips_send(self, test: Execution) -> bool:
        """Return whether the branch that a test has not taken could have sent a message."""
        return not _SEND_EFFECTS.isdisjoint(self._get_effects_of_skipped_code(test))

    def _get_effects_of_skipped_code(self, test: Execution) -> frozenset[str]:
        return self._effects.find_skipped(test.statement, bool(test.outcome))

    def _get_effects_of_chosen_code(self, test: Execution) -> frozenset[str]:
        # The chosen code is what the opposite outcome would have skipped.
        return self._effects.find_skipped(test.statement, not test.outcome)

    # -- shared by both questions

    def _depends_on_state(self, test: Execution) -> bool:
        """Return whether a test reads the device, or a variable that is older than the messages."""
        if "self" in test.statement.read_names:
            return True
        function = test.statement.function
        variables = function.variables.intersection(test.statement.read_names)
        reads_message = any(cause in test.messages for cause in self._cause_by_step.values())
        if reads_message and len(variables) == 1:  # The only variable is the message itself.
            return False

        # Variables that were assigned since the messages arrived are not state, and neither are
        # parameters. Any other variable has kept its value from earlier.
        recent_statements = {test.statement, *self._find_receiving_statements(function)}
        for execution in self._history.executions[self._first_execution : test.number]:
            if execution.call is test.call:
                recent_statements.add(execution.statement)
        for statement in recent_statements:
            variables -= find_assigned_variables(statement)
        return not variables.issubset(function.parameters)

    def _find_receiving_statements(self, function: SourceFunction) -> list[Statement]:
        """Return the statements of a function that received the messages, traced or not."""
        lines = {line for file, line in self._receiving_lines if file == function.file}
        return [
            statement
            for statement in function.statements
            if statement.function is function and not lines.isdisjoint(statement.lines)
        ]

    def _format_test(self, test: Execution) -> ReasonText:
        """Put a test into words, unless that would reveal code that must stay hidden."""
        device = test.cause.device
        if device is None or not self._is_shown(test.statement.function.file):
            return NO_REASON
        reason = format_reason(find_facts(test), device, self._layout)
        if reason.quotes_code and not self._may_quote_code:
            return NO_REASON
        return reason


def _select_executions_after_handling(
    cause: Cause, executions: Sequence[Execution]
) -> list[Execution]:
    """Return what a device does after handling a message, with no other message in hand.

    Only the function that first used the message counts, with the functions that it calls.
    Typically, this is the code after its loop over the messages.
    """
    candidates = [
        execution
        for execution in executions
        if execution.current_message is None and execution.cause.device == cause.device
    ]
    uses = (execution for execution in executions if cause in execution.messages)
    first_use = next(uses, cause.taken_by)
    if first_use is None:
        return candidates

    selection = []
    for execution in candidates:
        if first_use is cause.taken_by:  # Its number may be from a discarded part of the history.
            is_later = execution is not first_use and execution.cause.number >= cause.number
        else:
            is_later = execution.number > first_use.number
        if is_later and _is_within_call_of(execution, first_use):
            selection.append(execution)
    return selection


def _is_within_call_of(execution: Execution, other: Execution) -> bool:
    """Return whether an execution lies in the same function call as another, at any depth."""
    return any(caller.call is other.call for caller in execution.iter_call_stack())


def _count_handlers(execution: Execution, cause: Cause) -> int:
    """Return how many calls on an execution's stack have the message of `cause` as an argument."""
    count = 0
    for caller in execution.iter_call_stack():
        if any(argument is cause.message for argument in caller.call.arguments):
            count += 1
    return count
