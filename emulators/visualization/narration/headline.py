"""The headline of a step, and its aside, which is called `Step.above`.

The headline stands on its own: it says who acts, on which message, with what outcome, and why. The
aside has the other events of the step, and whatever would make the headline too long.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

from emulators.base.device_names import Names, list_devices
from emulators.base.phrases import listed
from emulators.scenarios.takeover import TAKEOVER_NOTE
from emulators.visualization.description import (
    DeviceView,
    EventRow,
    Part,
    Sentence,
    Step,
    is_step_row,
)
from emulators.visualization.narration.broadcasts import Sending
from emulators.visualization.narration.mark_sentences import describe_changed_mark
from emulators.visualization.narration.reason_text import Reason
from emulators.visualization.narration.reasons import NO_ANSWER, Silence
from emulators.visualization.sentences import (
    as_clause,
    build_broadcast_sentence,
    build_event_sentence,
    capitalize,
    collect_device_names,
    highlight_devices,
    name_device,
    to_plain_text,
)

NOTE_SEPARATOR = Part("   ·   ")
"""Separates the notes of an aside."""
_FAULTS = ("crash", "restart", "fail", "partition", "heal", "lose", "duplicate", "delay", "corrupt")
OUTCOMES = (*_FAULTS, "switch", "enter", "respond", "cut", "todo", "swap")
"""The kinds of events that make the headline of a step if they follow its message."""

_NETWORK_CHANGES = ("partition", "heal")
_DISCONNECTIONS = ("crash", "restart", "partition")
_MAX_LISTED = 3
_ONE_LINE = 64
"""About this many characters of a headline fit into one line in a lecture hall."""
_SEND_PREFIX = "send:"
_WHILE_HANDLING = "while it handles {message} from {from}"
_RECEIVES_AND = "{device} receives {message} and"
_IS_FROM = "the message is from {from}"
_TAKES_FROM_QUEUE = "it takes {message} from {from} out of its queue"


class Draft(NamedTuple):
    """All that is known about a step, from which its sentences are made."""

    events: Sequence[EventRow]
    names: Names
    actor: DeviceView | None = None
    templates: Mapping[str, str] | None = None
    """The lecture's `Picture.sentences` if the step has changed a mark."""
    sending: Sending = Sending()
    """What the device sends, and why."""
    device_count: int = 0
    silence: Silence | None = None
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
    follows_takeover: bool = False
    """Whether this is the first step that the schedule of a search has chosen."""


def headline(draft: Draft) -> tuple[Sentence, Sentence]:
    """Return the headline of a step and its aside."""
    events = _events_worth_describing(draft)
    if not events:
        return (), ()
    lost = _lost_through_user(events)
    events = [event for event in events if event not in lost]
    main = max(events, key=lambda event: (is_step_row(event) or event.kind in OUTCOMES, event.row))
    outcome = outcome_of(draft) if _may_have_outcome(main) else ()
    sentence = outcome or _describe_event(main, draft)
    others = _other_events(events, main, draft.batch, has_outcome=bool(outcome))
    notes = {event: _describe_event(event, draft) for event in others}
    receipt = _receipt_in(events)

    last_note: Sentence = ()
    if main in draft.batch[:-1]:
        position = draft.batch.index(main) + 1
        last_note = (Part(f"Message {position} of {len(draft.batch)} that it receives together"),)
    elif main in draft.batch and not outcome:
        sentence = _describe_batch(draft.batch, draft.names)
    elif draft.batch:
        notes = dict(list(notes.items())[-1:])
        last_note = _describe_batch(draft.batch, draft.names)
    elif main.kind == "send" and not outcome:
        sentence = _describe_send(main, draft)
        last_note = _describe_condition(draft.sending.reason)
    elif receipt in notes and (outcome or main.kind == "enter"):
        assert receipt is not None
        sentence = _with_receipt(sentence, receipt, draft.names)
        if any(part.is_message for part in sentence):
            notes[receipt] = _describe_sender(receipt, sentence, draft.names)

    cause = (
        ()
        if draft.cause is None
        else build_event_sentence(draft.cause, draft.names, _WHILE_HANDLING)
    )
    aside = [
        (Part(TAKEOVER_NOTE),) if draft.follows_takeover else (),
        _describe_beforehand(draft.beforehand),
        cause,
        *notes.values(),
        last_note,
        _describe_losses(lost, draft),
        _describe_resumed(draft.resumed, draft.names),
        _describe_afterwards(draft),
    ]
    return sentence, join_notes(aside)


def outcome_of(draft: Draft) -> Sentence:
    """Return what a message has led to: the sentence for a changed mark, or a device's silence."""
    actor = draft.actor
    if actor is None:
        return ()
    silence = draft.silence
    # That a device makes somebody wait, or waits for more, says more than any mark.
    prefers_silence = silence is not None and silence.template != NO_ANSWER
    if draft.templates and not prefers_silence:
        sentence = describe_changed_mark(actor, draft.templates, draft.names)
        if sentence:
            return sentence
    receipt = _receipt_in(draft.events)
    if silence is None or receipt is None:
        return ()
    return _with_reason(
        build_event_sentence(receipt, draft.names, silence.template), silence.reason, draft
    )


def describe_broadcast(draft: Draft) -> Sentence:
    """Return the headline that tells all sends of a broadcast so far as one."""
    sends, _, reason = draft.sending
    template = _declared_template(sends[0], draft)
    sentence = build_broadcast_sentence(sends, draft.device_count, draft.names, template)
    return sentence if reason.quotes_code else _with_reason(sentence, reason.text, draft)


def describe_bare_events(step: Step, rows: Sequence[EventRow]) -> Sentence:
    """Return the aside of a key moment: what happens in the step, without any outcome."""
    names = collect_device_names(step.devices)
    first_row = bisect_left(rows, step.number, hi=step.rows, key=lambda row: row.step)
    events = [
        event
        for event in rows[first_row : step.rows]
        if is_step_row(event) or event.by_person or event.kind in _DISCONNECTIONS
    ]
    notes = {event.row: build_event_sentence(event, names) for event in events[-_MAX_LISTED:]}
    if step.broadcast is not None and step.event in notes:
        sends = [rows[row] for row in step.broadcast.rows]
        notes[step.event] = build_broadcast_sentence(sends, len(step.devices), names)
    return join_notes(notes.values())


# -- completing a headline


def _describe_send(send: EventRow, draft: Draft) -> Sentence:
    """Describe a send with its reason. Copies of a message that went before it are told with it."""
    sending = draft.sending
    are_copies = all(earlier.text == send.text for earlier in sending.sends)
    if sending.is_broadcast and are_copies and sending.reason == sending.shared_reason:
        return describe_broadcast(draft)
    sentence = _describe_event(send, draft)
    if sending.reason.quotes_code:
        return sentence
    reason = sending.reason.text
    subject, *predicate = sentence
    if reason.startswith("it ") and subject.device == send.device != send.destination:
        # After "… to device 1:", a reader would take "it" for device 1.
        fact = highlight_devices(f"{reason.removeprefix('it')}, so it", draft.names)
        return subject, *fact, *predicate
    return _with_reason(sentence, reason, draft)


def _with_reason(sentence: Sentence, reason: str, draft: Draft) -> Sentence:
    if not reason:
        return sentence
    has_colon = any(":" in part.text for part in sentence)
    separator = ", because" if has_colon else ":"
    return *sentence, *highlight_devices(f"{separator} {reason}", draft.names)


def _describe_condition(reason: Reason) -> Sentence:
    """Return the note for a reason that is code, which is not for a headline."""
    return (Part(f"Because {reason.text}"),) if reason.quotes_code else ()


def _with_receipt(outcome: Sentence, receipt: EventRow, names: Names) -> Sentence:
    """Turn "Node 1 aborts" into "Node 1 receives Abort and aborts", if that fits into a line."""
    subject, *predicate = outcome
    is_about_receiver = subject.device == receipt.device and to_plain_text(predicate).startswith(
        " "
    )
    if not is_about_receiver or any(part.is_message for part in outcome):
        return outcome
    sentence = (*build_event_sentence(receipt, names, _RECEIVES_AND), *predicate)
    return sentence if len(to_plain_text(sentence)) <= _ONE_LINE else outcome


def _describe_sender(receipt: EventRow, sentence: Sentence, names: Names) -> Sentence:
    """Return what is left to say of a receipt whose message is in the headline."""
    is_named = any(part.device == receipt.source and not part.is_message for part in sentence)
    return () if is_named else build_event_sentence(receipt, names, _IS_FROM)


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


def _receipt_in(events: Sequence[EventRow]) -> EventRow | None:
    return next((event for event in events if event.kind == "receive"), None)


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
    """Return the few events for the aside. Messages and faults are preferred."""
    others = [event for event in events if event not in batch]
    if not has_outcome:
        others = [event for event in others if event is not main]
    if main.kind == "respond":  # the response names its operation
        others = [
            event for event in others if (event.kind, event.device) != ("invoke", main.device)
        ]
    if main.kind == "lose" and not main.by_person:  # the loss names the message
        others = [
            event for event in others if (event.kind, event.message) != ("send", main.message)
        ]
    others.sort(key=lambda event: is_step_row(event) or event.kind in _FAULTS)
    return sorted(others[-_MAX_LISTED:], key=lambda event: event.row)


# -- describing events


def _describe_event(event: EventRow, draft: Draft) -> Sentence:
    if draft.network and event.kind in _NETWORK_CHANGES:
        return capitalize([Part(draft.network)])
    return build_event_sentence(event, draft.names, _declared_template(event, draft))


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
        name_device(receipts[0].device, names),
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
    return build_event_sentence(messages[0], names, _TAKES_FROM_QUEUE) if messages else ()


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
    """Return the aside that has these notes."""
    return _join(notes, NOTE_SEPARATOR)


def _join(sentences: Iterable[Sentence], separator: Part) -> Sentence:
    """Join the sentences that are not empty."""
    parts: list[Part] = []
    for sentence in sentences:
        if parts and sentence:
            parts.append(separator)
        parts += sentence
    return tuple(parts)
