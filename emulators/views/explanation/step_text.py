"""Phrases for the sentence of a step: when it happens, who acts, and why."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.engine.events.envelopes import DESTINATION
from emulators.engine.events.event_text import EventDescriber
from emulators.engine.events.model import MESSAGE_KINDS, RawEvent, is_switch_off
from emulators.engine.events.value_text import format_message
from emulators.support.base.device_names import Names, device_name, list_devices
from emulators.support.base.time_units import seconds
from emulators.views.explanation.history_search import list_preceding
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.tracing.executions import Execution
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.views.explanation.tracing.mailboxes import find_events
from emulators.views.explanation.tracing.positions import locate_execution

RETURNS = "returns from run()"
MAX_MESSAGE_LENGTH = 60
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


def describe_sends(history: TraceHistory, sends: Sequence[TracedEvent]) -> str:
    """Return a phrase such as "sends Ping to devices 1 and 2" for the sends of equal messages."""
    message = format_message(sends[0].envelope, MAX_MESSAGE_LENGTH)
    receivers = sorted({int(send.envelope[DESTINATION]) for send in sends})
    target = "itself" if receivers == [sends[0].device] else list_devices(receivers, history.names)
    phrase = f"sends {message} to {target}"
    if crashed := sorted(_find_crashed_devices(history, sends[0]).intersection(receivers)):
        verb = "has" if len(crashed) == 1 else "have"
        if crashed == receivers:
            phrase += f", which {verb} crashed"
        else:
            phrase += f", of which {list_devices(crashed, history.names)} {verb} crashed"
    if len(sends) == len(receivers):
        return phrase
    may_go_on = history.is_cut and sends[-1].cause is history.executions[-1].cause
    bound = "at least " if may_go_on else ""
    return f"{phrase} ({bound}{len(sends):,} messages)"


def _find_crashed_devices(history: TraceHistory, event: TracedEvent) -> set[int]:
    """Return the devices that are known to have crashed by the time of an event."""
    devices = set()
    for other in history.traced_events:
        if other.device is None:
            continue
        is_earlier = other.number < event.number
        if other.kind == "crash" and is_earlier and not is_switch_off(other.event):
            devices.add(other.device)
        # Of the restarts in a gap, only the last is known. It may stand for an earlier one.
        if other.kind == "restart" and (is_earlier or history.gaps):
            devices.discard(other.device)
    return devices


def draft_action_step(
    history: TraceHistory, execution: Execution, action: str, text: str = ""
) -> StepDraft:
    """Return an addition to the step of an execution, which says what its device does there."""
    cause = execution.cause
    position = locate_execution(history, execution)
    return StepDraft(position, text, cause.device, execution.step, cause, action, [execution])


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
        for invocation in list_preceding(invocations, event.number, limit=1):
            history.describer.note(invocation.event)
    return history.describer
