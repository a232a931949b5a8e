"""The sentence above a step: why a device runs, and what it then does."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from emulators.engine.events.envelopes import SENDER
from emulators.engine.events.model import is_switch_off
from emulators.engine.events.value_text import format_message
from emulators.support.base.device_names import capitalize_first
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.step_text import (
    MAX_MESSAGE_LENGTH,
    RETURNS,
    describe_sends,
    describe_time,
    format_actor,
    prepare_describer,
    shorten_message,
)
from emulators.views.explanation.steps import TracedStep
from emulators.views.explanation.tracing.executions import BATCH, START, TIMER
from emulators.views.explanation.tracing.history import TracedEvent, TraceHistory
from emulators.views.explanation.tracing.mailboxes import find_events
from emulators.views.explanation.tracing.positions import TracePosition, locate_event

_MAX_OPTIONAL_ACTIONS = 2
_MAX_NAMED_RECEIPTS = 3
_MAX_COMPARED_LENGTH = 2_000


def compose_headline(
    history: TraceHistory,
    step: TracedStep,
    additions: Sequence[StepDraft],
    required_events: Collection[int],
) -> str:
    """Return the text of a step. A busy one names only a few events besides the required ones."""
    actions = _list_actions(history, step, additions, required_events)
    subject, cause_phrase = _describe_cause(history, step, actions)
    if cause_phrase is not None:
        actions.insert(0, cause_phrase)
    if len(actions) > 1:
        actions[-1] = f"and {actions[-1]}"
    sentences = [f"{subject} {', '.join(actions)}."]
    sentences += [addition.text for addition in additions if addition.text]
    return " ".join(sentences)


def _describe_cause(
    history: TraceHistory, step: TracedStep, actions: Sequence[str]
) -> tuple[str, str | None]:
    """Return the subject of a step's sentence, and what goes before its `actions`, if anything."""
    cause = step.cause
    actor = format_actor(step.device, history.names)
    subject = capitalize_first(actor)
    if step.is_construction and step.device is not None:
        crashes = find_events(history, step.device, "crash")
        has_crashed = any(
            locate_event(crash) < step.position and not is_switch_off(crash.event)
            for crash in crashes
        )
        return subject, "is created anew, for its restart" if has_crashed else "is created"
    if step.call is not None:
        target = "" if step.device is None else f" on {actor}"
        return "The check", f"calls {step.call.function.display_function.name}(){target}"
    if cause.event is not None:
        return subject, shorten_message(history.describer.predicate(cause.event), cause.event)
    if cause.kind == START:
        return subject, "starts"
    if cause.kind == BATCH and (receipt_phrase := _describe_batch(history, step)):
        return subject, receipt_phrase

    has_verb = bool(actions) and not actions[0].startswith("its ")
    if cause.kind == BATCH:
        count = sum(message.number < cause.number for message in cause.batch)
        subject = f"After it has received {count} messages together, {actor}"
        return subject, None if has_verb else "goes on"
    # A step that reads the clock takes a little time.
    when = describe_time(history, step.events[0].time if step.events else cause.time, cause.number)
    if cause.kind == TIMER and has_verb:
        return f"{when}, a timer of {actor} fires. It", None
    if cause.kind == TIMER:
        return f"{when}, a timer of {actor}", "fires"
    return f"{when}, {actor}", None if has_verb else "wakes up"


def _describe_batch(history: TraceHistory, step: TracedStep) -> str | None:
    """Say which messages a step receives together. None means that an earlier step took them."""
    receipts = [event for event in step.events if event.kind == "receive"]
    if not receipts and step.cause.batch[-1].taken_by not in step.executions:
        return None
    if 0 < len(receipts) <= _MAX_NAMED_RECEIPTS:
        messages = [
            f"{format_message(receipt.envelope, MAX_MESSAGE_LENGTH)} from "
            f"{format_actor(receipt.envelope[SENDER], history.names)}"
            for receipt in receipts
        ]
        return f"receives {len(receipts)} messages together ({', '.join(messages)})"
    return f"receives {len(step.cause.batch)} messages together"


def _list_actions(
    history: TraceHistory,
    step: TracedStep,
    additions: Sequence[StepDraft],
    required_events: Collection[int],
) -> list[str]:
    """Return what a device does in a step, in order of time."""
    actions: list[tuple[TracePosition, str]] = []
    optional_count = 0
    unnamed_sends = 0
    for events in _group_events(step, required_events):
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


def _group_events(step: TracedStep, required_events: Collection[int]) -> list[list[TracedEvent]]:
    """Return the events for each phrase of a headline. Equal messages share one."""
    groups: dict[str | int, list[TracedEvent]] = {}
    for event in step.events:
        previous = groups.get(event.number - 1)
        if event.kind == "respond" and previous and previous[0].kind == "invoke":
            del groups[event.number - 1]  # The response names the operation again.
        if event.kind == "fail" and previous and previous[0].kind == "undeliverable":
            del groups[event.number - 1]  # The failure names the message and its address.
        if event.kind == "send":
            message = format_message(event.envelope, _MAX_COMPARED_LENGTH)
            groups.setdefault(message, []).append(event)
        elif event.kind != "receive" and (event.kind != "call" or event.number in required_events):
            groups[event.number] = [event]
    return list(groups.values())


def _describe_events(history: TraceHistory, events: Sequence[TracedEvent]) -> str:
    first = events[0]
    if first.kind == "send":
        return describe_sends(history, events)
    if first.kind == "end":
        return RETURNS
    return shorten_message(prepare_describer(history, first).predicate(first.event), first.event)
