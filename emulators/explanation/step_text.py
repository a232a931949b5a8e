"""The words of a step: when it happens, why the device runs, and how a value changes."""

from __future__ import annotations

from emulators.base.device_names import Names, capitalize_first, device_name
from emulators.base.time_units import seconds
from emulators.events.event_text import EventDescriber
from emulators.events.model import MESSAGE_KINDS, RawEvent
from emulators.events.value_text import format_message
from emulators.explanation.line_text import format_change
from emulators.explanation.tracing.executions import BATCH, MESSAGE, START, TIMER, Cause
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.watched_values import WatchedValue

MAX_MESSAGE_LENGTH = 48
"""Of a message in the sentence of a step. The lines below it have the values that matter."""


def format_actor(device: int | None, names: Names) -> str:
    """Return the name of a device, or "the run" for code that runs outside any device."""
    return "the run" if device is None else device_name(device, names)


def describe_time(history: TraceHistory, time: int, number: int) -> str:
    """Return "In round 2" or "At 0.08 s" for the event or the cause with this time and number."""
    if history.run is None or not history.run.in_rounds:
        return f"At {seconds(time):.2f} s"
    for happening in reversed(history.traced_events):
        kind, _, _, round_number = happening.event
        if kind == "round" and happening.number < number:
            return f"In round {round_number}"
    return "In round 1"


def describe_cause(history: TraceHistory, cause: Cause) -> str:
    """Return why a device runs, as a sentence without its full stop."""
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


def shorten_message(text: str, event: RawEvent) -> str:
    """Return the description of an event, with less of its message if that is long."""
    kind, _, _, envelope = event
    if kind not in MESSAGE_KINDS:
        return text
    return text.replace(format_message(envelope), format_message(envelope, MAX_MESSAGE_LENGTH), 1)


def prepare_describer(history: TraceHistory, happening: TracedEvent) -> EventDescriber:
    """Return the run's describer, which has been told of the operation that an event may end."""
    kind, _, device, _ = happening.event
    if kind in ("respond", "refuse"):
        for earlier in reversed(history.traced_events):
            earlier_kind, _, earlier_device, _ = earlier.event
            is_call = earlier_kind == "invoke" and earlier_device == device
            if is_call and earlier.number < happening.number:
                history.describer.note(earlier.event)
                break
    return history.describer


def describe_change(watched: WatchedValue, old: object, new: object) -> str:
    """Return in words how a value has changed, or whether an element is in its set."""
    if watched.membership is None:
        return format_change(watched.name, old, new)
    element, collection = watched.membership
    if new is True:
        return f"{element} is {'still in' if old is True else 'added to'} {collection}"
    return f"{element} is {'no longer' if old is True else 'not'} in {collection}"
