"""Phrases for the sentence of a step: when it happens, who acts, and why."""

from __future__ import annotations

from emulators.base.device_names import Names, capitalize_first, device_name
from emulators.base.time_units import seconds
from emulators.events.event_text import EventDescriber
from emulators.events.model import MESSAGE_KINDS, RawEvent
from emulators.events.value_text import format_message
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.tracing.executions import BATCH, MESSAGE, START, TIMER, Cause, Execution
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import find_events
from emulators.explanation.tracing.positions import locate_execution

MAX_MESSAGE_LENGTH = 48
"""The limit for a message in the sentence of a step. The lines below it have the key values."""


def format_actor(device: int | None, names: Names) -> str:
    """Return the name of a device, or "the run" for code that runs outside any device."""
    return "the run" if device is None else device_name(device, names)


def describe_time(history: TraceHistory, time: int, number: int) -> str:
    """Return "In round 2" or "At 0.08 s" for the event or the cause with this time and number."""
    if history.run is None or not history.run.in_rounds:
        return f"At {seconds(time):.2f} s"
    for event in reversed(history.traced_events):
        if event.number < number and event.kind == "round":
            _, _, _, round_number = event.event
            return f"In round {round_number}"
    return "In round 1"


def describe_cause(history: TraceHistory, cause: Cause) -> str:
    """Say why a device runs, in a sentence without its final period."""
    if cause.kind == MESSAGE and cause.event is not None:
        return shorten_message(history.describer.sentence(cause.event), cause.event)
    name = format_actor(cause.device, history.names)
    if cause.kind == START:
        return f"{capitalize_first(name)} starts"
    if cause.kind == BATCH:
        return f"{capitalize_first(name)} receives {len(cause.batch)} messages together"
    when = describe_time(history, cause.time, cause.number)
    if cause.kind == TIMER:
        return f"{when}, a timer of {name} fires"
    return f"{when}, {name} continues"


def draft_action_step(history: TraceHistory, execution: Execution, action: str) -> StepDraft:
    """Return a step for one execution, which reads like "In round 2, device 1 <action>."."""
    cause = execution.cause
    when = describe_time(history, cause.time, cause.number)
    return StepDraft(
        position=locate_execution(history, execution),
        text=f"{when}, {format_actor(cause.device, history.names)} {action}.",
        device=cause.device,
        step=execution.step,
        evidence=[execution],
    )


def shorten_message(description: str, event: RawEvent) -> str:
    """Abbreviate the message in the `description` of an event, if it has a long one."""
    kind, _, _, envelope = event
    if kind not in MESSAGE_KINDS:
        return description
    full_text = format_message(envelope)
    short_text = format_message(envelope, MAX_MESSAGE_LENGTH)
    return description.replace(full_text, short_text, 1)


def prepare_describer(history: TraceHistory, event: TracedEvent) -> EventDescriber:
    """Return the run's describer, ready to describe an event out of order.

    To describe the end of a client's operation, it must first be shown how that operation began.
    """
    if event.kind in ("respond", "refuse"):
        invocations = find_events(history, event.device, "invoke")
        earlier_invocations = [
            invocation for invocation in invocations if invocation.number < event.number
        ]
        if earlier_invocations:
            history.describer.note(earlier_invocations[-1].event)
    return history.describer
