"""The headline of a step, and the line above it.

The headline says what the step has achieved, or else what happens to its message. The line above
it has the other events of the step. It ends with the reason, which leads into the headline.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

from emulators.base.device_names import Names, list_devices
from emulators.base.phrases import listed
from emulators.visualization.description import DeviceView, EventRow, Part, Sentence, is_step_row
from emulators.visualization.narration.mark_sentences import describe_changed_mark
from emulators.visualization.narration.reasons import NO_ANSWER
from emulators.visualization.sentences import (
    as_clause,
    capitalize,
    named,
    sentence_of,
    with_devices,
)

BETWEEN = Part("   ·   ")
"""Separates the notes in the line above a headline."""
_FAULTS = ("crash", "restart", "fail", "partition", "heal", "lose", "duplicate", "delay", "corrupt")
OUTCOMES = (*_FAULTS, "switch", "enter", "respond", "cut", "todo", "swap")
"""The kinds of events that make the headline of a step if they follow its message."""

_NETWORK_CHANGES = ("partition", "heal")
_DISCONNECTIONS = ("crash", "restart", "partition")
_MAX_LISTED = 3
_SEND_PREFIX = "send:"
_WHILE_HANDLING = "while it handles {message} from {from}"
_TAKES_FROM_QUEUE = "it takes {message} from {from} out of its queue"


class Draft(NamedTuple):
    """All that is known about a step, from which its sentences are made."""

    events: Sequence[EventRow]
    names: Names
    actor: DeviceView | None = None
    templates: Mapping[str, str] | None = None
    """The lecture's `Picture.sentences` if the step has changed a mark."""
    reason: str = ""
    """Why the device sends."""
    silence: str = ""
    """What the device does instead of answering."""
    batch: Sequence[EventRow] = ()
    """The messages that are shown as one, including those of later steps."""
    cause: EventRow | None = None
    """The message that the device is handling when it sends."""
    resumed: Sequence[EventRow] = ()
    """Earlier messages that the device takes out of a queue."""
    beforehand: Draft | None = None
    """What the device does before its work on the step's message."""
    afterwards: Draft | None = None
    """What the device does after that work."""
    names_attributes: bool = True
    """Whether the attributes that change afterwards may be named."""
    network: str = ""
    """The state of the network after the step's partitions and healings."""
    declared: Mapping[str, str] = {}
    """The lecture's `Picture.sentences`."""


def headline(draft: Draft) -> tuple[Sentence, Sentence]:
    """Return the headline of a step and the line above it."""
    events = _events_worth_describing(draft)
    if not events:
        return (), ()
    lost = _lost_through_user(events)
    events = [event for event in events if event not in lost]
    main = max(events, key=lambda event: (is_step_row(event) or event.kind in OUTCOMES, event.row))
    outcome = outcome_of(draft) if _may_have_outcome(main) else ()
    sentence = outcome or _describe_event(main, draft)
    others = _other_events(events, main, draft.batch, has_outcome=bool(outcome))
    notes = [_describe_event(event, draft) for event in others]

    reason: Sentence = ()
    if main in draft.batch[:-1]:
        position = draft.batch.index(main) + 1
        notes.append((Part(f"Message {position} of {len(draft.batch)} that it receives together"),))
    elif main in draft.batch and not outcome:
        sentence = _describe_batch(draft.batch, draft.names)
    elif draft.batch:
        notes = [*notes[-1:], _describe_batch(draft.batch, draft.names)]
    elif draft.reason and not outcome and main.kind == "send":
        notes = notes[-1:]
        reason = with_devices(f"because {draft.reason}:", draft.names)

    if draft.cause is not None:
        notes.insert(0, sentence_of(draft.cause, draft.names, _WHILE_HANDLING))
    above = [
        _describe_beforehand(draft.beforehand),
        *notes,
        _describe_losses(lost, draft),
        _describe_resumed(draft.resumed, draft.names),
        reason or _describe_afterwards(draft),  # nothing comes between a reason and its headline
    ]
    return sentence, join_notes(above)


def outcome_of(draft: Draft) -> Sentence:
    """Return what a message has led to: the sentence for a changed mark, or a device's silence."""
    actor = draft.actor
    if actor is None:
        return ()
    # That a device makes somebody wait, or waits for more, says more than any mark.
    prefers_silence = bool(draft.silence) and not draft.silence.startswith(NO_ANSWER)
    if draft.templates and not prefers_silence:
        sentence = describe_changed_mark(actor, draft.templates, draft.names)
        if sentence:
            return sentence
    if not draft.silence:
        return ()
    return with_devices(f"device {actor.index} {draft.silence}", draft.names)


# -- selecting events


def _events_worth_describing(draft: Draft) -> list[EventRow]:
    """Return the events of a step without the quiet ones, and those that another one covers."""
    asked_devices = {event.device for event in draft.events if event.kind == "request"}
    events = []
    for event in draft.events:
        repeats_request = event.kind == "invoke" and event.device in asked_devices
        if not (event.kind in ("round", "pick") or event.is_quiet or repeats_request):
            events.append(event)
    if not draft.network:
        return events
    # The last change of the network is described by what all of them come to.
    changes = [event for event in events if event.kind in _NETWORK_CHANGES]
    return [event for event in events if event not in changes[:-1]]


def _lost_through_user(events: Sequence[EventRow]) -> list[EventRow]:
    """Return the messages that are lost at once to a crash or a partition that the user causes."""
    for position, event in enumerate(events):
        if event.by_person and event.kind in _DISCONNECTIONS:
            return [row for row in events[position:] if row.kind == "lose" and not row.by_person]
    return []


def _may_have_outcome(event: EventRow) -> bool:
    """Return whether what the device has achieved may take the headline from an event."""
    if event.kind == "lose" and not event.by_person:
        return True
    return is_step_row(event) and event.kind != "invoke"


def _other_events(
    events: Sequence[EventRow], main: EventRow, batch: Sequence[EventRow], has_outcome: bool
) -> list[EventRow]:
    """Return the few events for the line above the headline. Messages and faults are preferred."""
    others = [event for event in events if event not in batch]
    if not has_outcome:
        others = [event for event in others if event is not main]
    if main.kind == "respond":  # the response names its operation
        others = [
            event for event in others if (event.kind, event.device) != ("invoke", main.device)
        ]
    if main.kind == "lose" and not main.by_person and has_outcome:  # the loss names the message
        others = [event for event in others if event.kind != "send"]
    others.sort(key=lambda event: is_step_row(event) or event.kind in _FAULTS)
    return sorted(others[-_MAX_LISTED:], key=lambda event: event.row)


# -- describing events


def _describe_event(event: EventRow, draft: Draft) -> Sentence:
    if draft.network and event.kind in _NETWORK_CHANGES:
        return capitalize([Part(draft.network)])
    return sentence_of(event, draft.names, _declared_template(event, draft))


def _declared_template(event: EventRow, draft: Draft) -> str:
    """Return the lecture's sentence for the send of a message, or an empty string."""
    if event.kind == "send":
        for key, template in draft.declared.items():
            pattern = key.removeprefix(_SEND_PREFIX)
            if key.startswith(_SEND_PREFIX) and fnmatchcase(event.text, pattern):
                return template
    return ""


def _describe_batch(receipts: Sequence[EventRow], names: Names) -> Sentence:
    """Describe messages that a device has taken at once. A change may come from any of them."""
    senders = sorted({receipt.source or 0 for receipt in receipts})
    senders_text = f"{len(senders)} devices"
    if len(senders) <= _MAX_LISTED:
        senders_text = list_devices(senders, names)

    counts = Counter(receipt.text for receipt in receipts)
    sender_by_text = {receipt.text: receipt.source or 0 for receipt in receipts}
    items: list[Sentence] = []
    for text, count in list(counts.items())[:_MAX_LISTED]:
        message = Part(text, sender_by_text[text], is_message=True)
        items.append((message,) if count == 1 else (Part(f"{count} × "), message))

    parts = [
        named(receipts[0].device, names),
        Part(f" receives {len(receipts)} messages together from {senders_text}: "),
        *_join(items, Part("; ")),  # a message may have commas of its own
    ]
    if len(counts) > _MAX_LISTED:
        parts.append(Part(" …"))
    return capitalize(parts)


def _describe_losses(losses: Sequence[EventRow], draft: Draft) -> Sentence:
    if len(losses) > 1:
        return (Part(f"{len(losses)} messages are lost"),)
    return _describe_event(losses[0], draft) if losses else ()


def _describe_resumed(messages: Sequence[EventRow], names: Names) -> Sentence:
    if len(messages) > 1:
        return (Part(f"It takes {len(messages)} earlier messages out of its queue"),)
    return sentence_of(messages[0], names, _TAKES_FROM_QUEUE) if messages else ()


# -- describing what is not the work on the step's message


def _describe_beforehand(earlier: Draft | None) -> Sentence:
    """Describe the visible changes that a device makes before it receives its messages."""
    if earlier is None or earlier.actor is None:
        return ()
    clause = as_clause(outcome_of(earlier), earlier.names)
    if not clause:
        with_attributes = bool(earlier.actor.changes) and not earlier.templates
        clause = _describe_changes(earlier.actor, with_attributes)
    return (Part("Before that: "), *clause) if clause else ()


def _describe_afterwards(draft: Draft) -> Sentence:
    """Describe what a device does after its messages: its last event, and what it changes."""
    later = draft.afterwards
    if later is None or later.actor is None:
        return ()
    clauses = []
    if later.events:
        clauses.append(as_clause(_describe_event(later.events[-1], later), later.names))
    # A lecture with sentences has marks for what matters. The rest is mostly loop counters.
    with_attributes = draft.names_attributes and not draft.declared
    clauses.append(_describe_changes(later.actor, with_attributes))
    parts = _join(clauses, Part("; "))
    return (Part("Afterwards: "), *parts) if parts else ()


def _describe_changes(view: DeviceView, with_attributes: bool) -> Sentence:
    """Say which marks of a device have changed, or else, `with_attributes`, which attributes."""
    changes = []
    for mark in view.marks:
        if mark.changed:
            name = mark.name or f"its {mark.kind}"
            has_value = mark.kind in ("values", "role") and bool(mark.text)
            changes.append(f"{name} to {mark.text}" if has_value else name)
    if not changes and with_attributes:
        changes = _changed_attributes(view)
    return (Part(f"it changes {listed(changes[:_MAX_LISTED])}"),) if changes else ()


def _changed_attributes(view: DeviceView) -> list[str]:
    """Return the names of the attributes in which a step has changed something."""
    names = []
    for change in view.changed:
        lines_upward = reversed(view.state[: change.line + 1])
        attribute = next(line for line in lines_upward if line.depth == 0)
        if not attribute.is_function and attribute.name not in names:
            names.append(attribute.name)
    return names


def join_notes(notes: Iterable[Sentence]) -> Sentence:
    """Return the line above a headline that has these notes."""
    return _join(notes, BETWEEN)


def _join(sentences: Iterable[Sentence], separator: Part) -> Sentence:
    """Join the sentences that are not empty."""
    parts: list[Part] = []
    for sentence in sentences:
        if parts and sentence:
            parts.append(separator)
        parts += sentence
    return tuple(parts)
