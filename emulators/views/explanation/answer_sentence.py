"""The sentence that answers a question, such as "Line 12 replaced 2 with 3 in term of device 1"."""

from __future__ import annotations

from emulators.engine.events.differences import format_pair
from emulators.engine.events.envelopes import DESTINATION, SENDER, SERIAL, RawEnvelope
from emulators.engine.events.snapshots import ABSENT
from emulators.engine.events.value_text import format_message
from emulators.execution.properties import subjects
from emulators.support.base.device_names import capitalize_first
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.line_text import describe_execution
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.status_text import (
    describe_activity,
    describe_message_fate,
    describe_missing_mail,
)
from emulators.views.explanation.step_text import format_actor, prepare_describer
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.explanation.tracing.history import TraceHistory


def compose_answer_sentence(graph: DependenceGraph, criterion: SlicingCriterion) -> str:
    """Say what has made the subject of a question what it is."""
    history = graph.history
    subject = criterion.subject
    event = criterion.traced_event
    execution = criterion.decisive_execution
    if subject in history.values and criterion.call is None:
        return _describe_last_change(history, criterion)
    if subject.kind == subjects.DEVICE:
        assert subject.device is not None
        name = capitalize_first(format_actor(subject.device, history.names))
        sentence = f"{name} {describe_activity(history, subject.device)}."
        missing_mail = describe_missing_mail(history, subject.device)
        return f"{sentence} {missing_mail}" if missing_mail else sentence
    if subject.kind == subjects.IGNORED and event is not None:
        return _describe_handling(graph, criterion, event.envelope)
    if event is not None:
        location = _format_location(execution if event.execution else None)
        clause = prepare_describer(history, event).clause(event.event)
        return f"In {location}, {clause}."

    if execution is None:
        return "No line of the program could be found for this."
    line = _format_location(execution).capitalize()
    if execution is criterion.blocking_condition:
        return f"{line} skipped the code for {subject.path[0]}."
    values = describe_execution(execution, history.names)
    return f"{line} caused this: {values}." if values else f"{line} caused this."


def _describe_last_change(history: TraceHistory, criterion: SlicingCriterion) -> str:
    """Say how an attribute of a device got its value."""
    owner = format_actor(criterion.subject.device, history.names)
    name = f"{history.values[criterion.subject].name} of {owner}"
    if not criterion.changes:
        return f"Nothing has set {name}."

    change = criterion.changes[-1]
    old, new = format_pair(change.old, change.new)
    if change.is_restart:
        return f"{name} was lost in a restart: it was {old}, and is now {new}."
    if change.is_untraced:
        return f"{name} became {new} in a part of this long run that was not traced."
    if change.cause is None and change.execution is None:
        return f"{name} has been {new} from the start."

    writer = _format_location(change.execution).capitalize()
    if change.old is ABSENT:
        return f"{writer} set {name} to {new}."
    if change.new is ABSENT:
        return f"{writer} removed {name}, which was {old}."
    if old == new:  # the difference is in a part that the texts omit
        return f"{writer} changed {name}."
    return f"{writer} replaced {old} with {new} in {name}."


def _describe_handling(
    graph: DependenceGraph, criterion: SlicingCriterion, envelope: RawEnvelope
) -> str:
    """Say what the receiver did with a message, or why the message never arrived.

    `envelope` is the message, and `criterion.cause` is its receipt if there was one.
    """
    history = graph.history
    receiver = format_actor(envelope[DESTINATION], history.names)
    message = f"{format_message(envelope)} from {format_actor(envelope[SENDER], history.names)}"
    receipt = criterion.cause
    if receipt is None:
        return f"{message} {describe_message_fate(history, envelope[SERIAL])}."
    if graph.has_had_effect(receipt):
        suffix = " together with others" if receipt.is_merged else ""
        return f"{capitalize_first(receiver)} handled {message}{suffix}."
    if criterion.blocking_condition is not None:
        line = _format_location(criterion.decisive_execution).capitalize()
        return f"{line} of {receiver} ignored {message}."
    return f"No line of {receiver}'s program changed or sent anything in response to {message}."


def _format_location(execution: Execution | None) -> str:
    """Return "line 12" for an execution. None stands for code that is not traced."""
    return "provided code" if execution is None else f"line {execution.statement.lines[0]}"


def compose_fact(history: TraceHistory, criterion: SlicingCriterion) -> str:
    """Say what has happened to a value, or has failed to happen, without naming a line."""
    subject = criterion.subject
    owner = format_actor(subject.device, history.names)
    if subject.kind == subjects.MISSING:
        return f"There is no {subject.path[0]} from {owner}."
    if subject.kind != subjects.VALUE:
        return ""
    if subject not in history.values or criterion.call is not None:
        return f"{capitalize_first(owner)} sets this value."

    name = f"{history.values[subject].name.lstrip('_')} of {owner}"
    if not criterion.changes:
        return f"Nothing has set {name}."
    change = criterion.changes[-1]
    # What the value passes through within one step is never shown.
    first_in_step = next(other for other in criterion.changes if other.step == change.step)
    if change.new is not ABSENT and not change.is_restart:
        change = change._replace(old=first_in_step.old)
    old, new = format_pair(change.old, change.new)
    if change.step == 0 and not change.is_untraced:
        return f"{name} has been {new} from the start."
    if change.new is ABSENT:
        return f"{name} is no longer {old}."
    if change.old is ABSENT or old == new:
        return f"{name} becomes {new}."
    return f"{name} changes from {old} to {new}."
