"""The sentence above a step: why a device runs, and what it then does."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from emulators.base.device_names import capitalize_first
from emulators.events.envelopes import SENDER
from emulators.events.value_text import format_message
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_text import (
    MAX_MESSAGE_LENGTH,
    RETURNS,
    describe_sends,
    describe_time,
    format_actor,
    prepare_describer,
    shorten_message,
)
from emulators.explanation.steps import TracedStep
from emulators.explanation.tracing.executions import BATCH, START, TIMER
from emulators.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.explanation.tracing.mailboxes import find_events
from emulators.explanation.tracing.positions import TracePosition, locate_event

_MAX_OPTIONAL_ACTIONS = 2
_MAX_NAMED_RECEIPTS = 3


def compose_headline(
    history: TraceHistory,
    step: TracedStep,
    additions: Sequence[StepDraft],
    required_events: Collection[int],
) -> str:
    """Return the text of a step. A busy one names only a few events besides the required ones."""
    cause = step.cause
    actor = format_actor(step.device, history.names)
    when = describe_time(history, cause.time, cause.number)
    actions = _list_actions(history, step, additions, required_events)
    subject = capitalize_first(actor)
    if step.is_construction and step.device is not None:
        crashes = find_events(history, step.device, "crash")
        has_crashed = any(locate_event(crash) < step.position for crash in crashes)
        actions.insert(0, "is created anew, for its restart" if has_crashed else "is created")
    elif step.call is not None:
        subject = "The check"
        target = "" if step.device is None else f" on {actor}"
        actions.insert(0, f"calls {step.call.function.display_function.name}(){target}")
    elif cause.event is not None:
        actions.insert(0, shorten_message(history.describer.predicate(cause.event), cause.event))
    elif cause.kind == START:
        actions.insert(0, "starts")
    elif cause.kind == BATCH:
        actions.insert(0, _describe_batch(history, step))
    elif cause.kind == TIMER and actions:
        subject = f"{when}, a timer of {actor} fires. It"
    elif cause.kind == TIMER:
        subject = f"{when}, a timer of {actor}"
        actions = ["fires"]
    else:
        subject = f"{when}, {actor}"
        if not actions or actions[0].startswith("its "):
            actions.insert(0, "wakes up")

    if len(actions) > 1:
        actions[-1] = f"and {actions[-1]}"
    sentences = [f"{subject} {', '.join(actions)}."]
    sentences += [addition.text for addition in additions if addition.text]
    return " ".join(sentences)


def _describe_batch(history: TraceHistory, step: TracedStep) -> str:
    receipts = [event for event in step.events if event.kind == "receive"]
    batch = step.cause.batch
    if 0 < len(receipts) <= _MAX_NAMED_RECEIPTS:
        messages = [
            f"{format_message(receipt.envelope, MAX_MESSAGE_LENGTH)} from "
            f"{format_actor(receipt.envelope[SENDER], history.names)}"
            for receipt in receipts
        ]
        return f"receives {len(receipts)} messages together ({', '.join(messages)})"
    if receipts or batch[-1].taken_by in step.executions:
        return f"receives {len(batch)} messages together"
    count = sum(message.number < step.cause.number for message in batch)
    return f"has received {count} messages together"


def _list_actions(
    history: TraceHistory,
    step: TracedStep,
    additions: Sequence[StepDraft],
    required_events: Collection[int],
) -> list[str]:
    """Return what a device does in a step, in order of time. Equal messages share a phrase."""
    groups: dict[str | int, list[TracedEvent]] = {}
    for event in step.events:
        if event.kind == "send":
            groups.setdefault(format_message(event.envelope), []).append(event)
        elif event.kind != "receive" and (event.kind != "call" or event.number in required_events):
            groups[event.number] = [event]

    actions: list[tuple[TracePosition, str]] = []
    optional_count = 0
    unnamed_sends = 0
    for events in groups.values():
        first = events[0]
        is_required = any(event.number in required_events for event in events)
        if not is_required and first.kind not in ("end", "fail"):
            optional_count += 1
            if optional_count > _MAX_OPTIONAL_ACTIONS:
                unnamed_sends += sum(event.kind == "send" for event in events)
                continue
        actions.append((locate_event(first), _describe_events(history, events)))
        if first.kind == "fail":
            break
    if unnamed_sends:
        last_send = [event for event in step.events if event.kind == "send"][-1]
        noun = "message" if unnamed_sends == 1 else "messages"
        actions.append((locate_event(last_send), f"sends {unnamed_sends:,} other {noun}"))

    texts = {text for _, text in actions}
    actions += [(other.position, other.action) for other in additions if other.action not in texts]
    return [text for _, text in sorted(actions, key=lambda action: action[0])]


def _describe_events(history: TraceHistory, events: Sequence[TracedEvent]) -> str:
    first = events[0]
    if first.kind == "send":
        return describe_sends(history, events)
    if first.kind == "end":
        return RETURNS
    return shorten_message(prepare_describer(history, first).predicate(first.event), first.event)
