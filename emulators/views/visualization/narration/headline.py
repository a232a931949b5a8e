"""Composes the two texts of a step, its headline and its aside, by choosing among its events.

The headline stands on its own: it says who acts, on which message, with what outcome, and why. The
aside is the line of short notes above it (`Step.above`). It has the other events of the step, and
whatever would make the headline too long. `event_sentences` words the single sentences.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Collection, Iterable, Sequence
from itertools import groupby

from msgspec.structs import replace

from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.engine.scenarios.takeover import TAKEOVER_NOTE
from emulators.support.base.device_names import Names
from emulators.support.base.phrases import listed
from emulators.views.visualization.description import (
    DeviceView,
    EventRow,
    Part,
    Sentence,
    Step,
    is_step_row,
)
from emulators.views.visualization.narration.event_sentences import (
    MAX_LISTED,
    NETWORK_CHANGE_KINDS,
    describe_batch,
    describe_event,
    describe_outcome,
    describe_send,
    find_receipt,
    join_sentences,
    list_messages,
)
from emulators.views.visualization.narration.headline_draft import HeadlineDraft
from emulators.views.visualization.sentences import (
    as_clause,
    build_broadcast_sentence,
    build_event_sentence,
    collect_device_names,
    to_plain_text,
)

_FAULT_KINDS = {*FAULT_BY_EVENT, "fail"} - {"pause", "resume", "timeout", "switch"}
OUTCOME_KINDS = _FAULT_KINDS | {"switch", "enter", "respond", "cut", "todo", "swap"}
"""The kinds of events that become the headline of a step if they follow its message."""
ACTION_KINDS = {*FAULT_BY_EVENT, "swap"} - {"timeout", "switch"}
"""The kinds of events that the user can add to a step. The latest of them is its headline."""
_DISCONNECTION_KINDS = ("crash", "restart", "partition")

_MAX_LINE_LENGTH = 64
"""About this many characters of a headline fit into one line in a lecture hall."""

NOTE_SEPARATOR = Part("   ·   ")
SENDER_NOTE = "the message is from {from}"
_BEFORE_THAT = Part("Before that: ")


def compose_headline(draft: HeadlineDraft) -> tuple[Sentence, Sentence]:
    """Return the headline of a step and its aside. Both are empty if nothing has happened."""
    events = _select_notable_events(draft)
    if not events:
        return (), ()
    action = find_action(draft.events)
    if action is not None:
        return describe_event(action, draft), _compose_action_aside(action, events, draft)
    headline, notes = _describe_events(events, draft)
    return headline, _compose_aside(draft, headline, notes)


def _describe_events(
    events: Sequence[EventRow], draft: HeadlineDraft
) -> tuple[Sentence, list[Sentence]]:
    """Return the headline for the events of a step, and notes on those that it leaves out.

    The headline is the step's outcome, such as "Node 1 becomes the leader", or else its main event.
    It is then adapted to a batch of receipts, to the reason for a send, or to a single receipt.
    """
    major_events = [event for event in events if is_step_row(event) or event.kind in OUTCOME_KINDS]
    main_event = max(major_events or events, key=lambda event: event.row)
    outcome = describe_outcome(draft) if _may_yield_to_outcome(main_event) else ()
    is_single_send = main_event.kind == "send" and not outcome and not draft.batch
    if is_single_send:
        headline = describe_send(main_event, draft)
    else:
        headline = outcome or describe_event(main_event, draft)
    side_events = _select_side_events(events, main_event, draft.batch, has_outcome=bool(outcome))
    notes = [describe_event(event, draft) for event in side_events]
    receipt = find_receipt(events)
    is_result_of_receipt = bool(outcome) or main_event.kind == "enter"

    # Of messages that are received together, only the last one's step describes them all.
    if main_event in draft.batch[:-1]:
        position = draft.batch.index(main_event) + 1
        notes.append((Part(f"Message {position} of {len(draft.batch)} that it receives together"),))
    elif main_event in draft.batch and not outcome:
        headline = describe_batch(draft.batch, draft.names)
    elif draft.batch:
        del notes[:-1]  # The note on the batch is long, and leaves room for only one other.
        notes.append(describe_batch(draft.batch, draft.names))
    elif is_single_send:
        reason = draft.send_series.last_reason
        if reason.quotes_code:
            notes.append((Part(f"Because {reason.text}"),))
    elif receipt is not None and receipt in side_events and is_result_of_receipt:
        headline = _prepend_receipt(headline, receipt, draft.names)
        if _mentions_message(headline):
            notes[side_events.index(receipt)] = _describe_sender(receipt, headline, draft.names)
    return headline, notes


def _prepend_receipt(outcome: Sentence, receipt: EventRow, names: Names) -> Sentence:
    """Turn "Node 1 aborts" into "Node 1 receives Abort and aborts", if that fits into a line."""
    subject, *predicate = outcome
    if subject.device != receipt.device or _mentions_message(outcome):
        return outcome
    if not to_plain_text(predicate).startswith(" "):  # as in "Node 1's term is 3"
        return outcome
    beginning = build_event_sentence(receipt, names, "{device} receives {message} and")
    sentence = (*beginning, *predicate)
    return sentence if len(to_plain_text(sentence)) <= _MAX_LINE_LENGTH else outcome


def _describe_sender(receipt: EventRow, headline: Sentence, names: Names) -> Sentence:
    """Return a note on who has sent a message, unless the headline names the sender already."""
    if any(part.device == receipt.source and not part.is_message for part in headline):
        return ()
    return build_event_sentence(receipt, names, SENDER_NOTE)


def _mentions_message(sentence: Sentence) -> bool:
    return any(part.is_message for part in sentence)


# -- selecting events


def _select_notable_events(draft: HeadlineDraft) -> list[EventRow]:
    """Return the events of a step, without the quiet ones and those that another one covers."""
    requested_devices = {event.device for event in draft.events if event.kind == "request"}
    events = []
    for event in draft.events:
        is_silent = event.kind in ("round", "pick") or event.is_quiet
        repeats_request = event.kind == "invoke" and event.device in requested_devices
        if not is_silent and not repeats_request:
            events.append(event)
    if not draft.network_text:
        return events

    # The sentence for the last change of the network describes the result of them all.
    network_changes = [event for event in events if event.kind in NETWORK_CHANGE_KINDS]
    superseded = network_changes[:-1]
    return [event for event in events if event not in superseded]


def find_action(events: Sequence[EventRow]) -> EventRow | None:
    """Return the latest action that the user has added to the events of a step, or None."""
    user_events = [event for event in events if event.by_person]
    if not user_events:
        return None
    kinds = ACTION_KINDS
    if any(event.kind == "idle" for event in events):
        kinds = kinds | {"pick", "live"}  # These are only news where they end the waiting.
    for event in reversed(user_events):
        if event.kind in kinds:
            return event
    return None


def _may_yield_to_outcome(event: EventRow) -> bool:
    """Return whether what the device has achieved may replace an event as the headline."""
    if _is_automatic_loss(event):
        return True
    return is_step_row(event) and event.kind != "invoke"


def _select_side_events(
    events: Sequence[EventRow], main_event: EventRow, batch: Sequence[EventRow], has_outcome: bool
) -> list[EventRow]:
    """Return the few events for the aside, in order. Messages and faults take precedence.

    If the step `has_outcome`, that is the headline, and so the main event needs a note as well.
    """
    candidates = []
    for event in events:
        is_headline = event is main_event and not has_outcome
        if not is_headline and event not in batch and not _is_implied_by(event, main_event):
            candidates.append(event)
    # The sort is stable and puts the important events last, where the slice takes them from.
    candidates.sort(key=lambda event: is_step_row(event) or event.kind in _FAULT_KINDS)
    return sorted(candidates[-MAX_LISTED:], key=lambda event: event.row)


def _is_implied_by(event: EventRow, main_event: EventRow) -> bool:
    """Return whether the sentence for the main event already covers another event."""
    if main_event.kind == "respond":  # A response names its operation.
        return event.kind == "invoke" and event.device == main_event.device
    if _is_automatic_loss(main_event):  # A loss names its message.
        return event.kind == "send" and event.message == main_event.message
    return False


def _is_automatic_loss(event: EventRow) -> bool:
    return event.kind == "lose" and not event.by_person


# -- the aside


def _compose_action_aside(
    action: EventRow, events: Sequence[EventRow], draft: HeadlineDraft
) -> Sentence:
    """Say what an action of the user has caused at once, and what the step was about before."""
    losses = []
    if action.kind in _DISCONNECTION_KINDS:
        losses = [event for event in events if event.row > action.row and _is_automatic_loss(event)]
    # A device that is crashed inside the critical section is made to leave it.
    exits = [event for event in events if event.kind == "leave" and event.by_person]
    notes = [describe_event(event, draft) for event in exits]
    if len(losses) == 1:
        notes.append(describe_event(losses[0], draft))
    elif losses:
        notes.append((Part(f"{len(losses)} messages are lost: "), *list_messages(losses)))

    earlier_events = [
        event
        for event in events
        if is_step_row(event) or event.kind in OUTCOME_KINDS | ACTION_KINDS
        if event is not action and event.kind != "idle"
        if event.row < action.row or not _is_automatic_loss(event)
    ]
    # What the device has achieved or left undone may be the action's doing, so that is left out.
    earlier = replace(draft, events=earlier_events, mark_templates=None, silence=None)
    earlier_headline, _ = compose_headline(earlier)
    return join_notes([*notes, mark_as_earlier(earlier_headline, draft.names)])


def mark_as_earlier(sentence: Sentence, names: Names) -> Sentence:
    """Introduce a sentence with "Before that", unless it is empty."""
    if not sentence:
        return ()
    return (_BEFORE_THAT, *as_clause(sentence, names))


def replace_earlier_note(aside: Sentence, earlier: Sentence, names: Names) -> Sentence:
    """Return the aside of an action with another sentence on what came before that action."""
    notes = [note for note in split_notes(aside) if note[0] != _BEFORE_THAT]
    return join_notes([*notes, mark_as_earlier(earlier, names)])


def _compose_aside(
    draft: HeadlineDraft, headline: Sentence, event_notes: Iterable[Sentence]
) -> Sentence:
    """Return the aside of a step. `event_notes` describe the events that its headline omits."""
    notes: list[Sentence] = []
    if draft.follows_takeover:
        notes.append((Part(TAKEOVER_NOTE),))
    notes.append(_describe_earlier_work(draft))
    if draft.cause is not None and not headline[0].is_message:  # "It" would be the message.
        template = "while it handles {message} from {from}"
        notes.append(build_event_sentence(draft.cause, draft.names, template))
    notes.extend(event_notes)
    if draft.silence is not None:
        for send in draft.pending_handovers:
            template = "it is about to send {message} to {to}"
            notes.append(build_event_sentence(send, draft.names, template))

    dequeued = draft.dequeued_messages
    if len(dequeued) == 1:
        template = "it takes {message} from {from} out of its queue"
        notes.append(build_event_sentence(dequeued[0], draft.names, template))
    elif dequeued:
        notes.append((Part(f"It takes {len(dequeued)} earlier messages out of its queue"),))

    notes.append(_describe_later_work(draft))
    return join_notes(notes)


def _describe_earlier_work(draft: HeadlineDraft) -> Sentence:
    """Describe the visible changes that a device makes before it receives its messages."""
    work = draft.earlier_work
    if work is None or work.actor is None:
        return ()
    include_attributes = bool(work.actor.changes) and not work.mark_templates
    sentence = describe_outcome(work) or _describe_changes(work.actor, include_attributes)
    return mark_as_earlier(sentence, work.names)


def _describe_later_work(draft: HeadlineDraft) -> Sentence:
    """Describe what a device does after handling its messages: its last event, and its changes."""
    work = draft.later_work
    if work is None or work.actor is None:
        return ()
    clauses = []
    if work.events:
        last_event = describe_event(work.events[-1], work)
        clauses.append(as_clause(last_event, work.names))
    # A lecture with templates has annotations for what matters. The rest is mostly loop counters.
    include_attributes = draft.may_name_attributes and not draft.lecture_templates
    clauses.append(_describe_changes(work.actor, include_attributes))

    parts = join_sentences(clauses, Part("; "))
    if not parts:
        return ()
    return (Part("Afterwards: "), *parts)


def _describe_changes(view: DeviceView, include_attributes: bool) -> Sentence:
    """Say which annotations have changed. If none has, attributes may be named instead."""
    changes = _list_changed_annotations(view)
    if not changes and include_attributes:
        changes = _list_changed_attributes(view)
    if not changes:
        return ()
    return (Part(f"it changes {listed(changes[:MAX_LISTED])}"),)


def _list_changed_annotations(view: DeviceView) -> list[str]:
    """Return a phrase for each changed annotation, such as "term to 3" or "votes"."""
    phrases = []
    for annotation in view.marks:
        if not annotation.changed:
            continue
        name = annotation.name or f"its {annotation.kind}"
        if annotation.text:
            phrases.append(f"{name} to {annotation.text}")
        else:
            phrases.append(name)
    return phrases


def _list_changed_attributes(view: DeviceView) -> list[str]:
    names = []
    for change in view.changed:
        # The changed line may be nested, so search upward for the attribute that contains it.
        lines_upward = reversed(view.state[: change.line + 1])
        top_line = next(line for line in lines_upward if line.depth == 0)
        if not top_line.is_function and top_line.name not in names:
            names.append(top_line.name)
    return names


def compose_key_moment_aside(step: Step, rows: Sequence[EventRow], turn: range) -> Sentence:
    """Return the aside of a key moment: what happens in the step, without any outcome.

    `rows` are the events of the whole run, and `turn` the steps of the device's turn. A key moment
    at the last of several different messages may be about any of them, so that one is left out.
    """
    names = collect_device_names(step.devices)
    start = bisect_left(rows, turn.start, key=lambda row: row.step)
    end = bisect_left(rows, turn.stop, key=lambda row: row.step)
    events = [
        row for row in rows[start:end] if is_step_row(row) or row.kind in _DISCONNECTION_KINDS
    ]
    notes = []
    for event in events:
        if event.step != step.number:
            continue
        peers = [peer for peer in events if (peer.kind, peer.device) == (event.kind, event.device)]
        if event is peers[-1] and any(peer.text != event.text for peer in peers):
            continue
        if step.broadcast is not None and event.row == step.event:
            sends = [rows[row] for row in step.broadcast.rows]
            notes.append(build_broadcast_sentence(sends, len(step.devices), names))
        else:
            notes.append(build_event_sentence(event, names))
    return join_notes(notes[-MAX_LISTED:])


def compose_fault_aside(step: Step, told: Collection[Sentence], is_later: bool) -> Sentence:
    """Return the aside of a step whose headline gives way to a fault: all that is not `told`.

    `is_later` says that the step's own event comes after the fault.
    """
    headline = () if step.sentence in told else step.sentence
    if headline and is_later:
        headline = (Part("Then: "), *as_clause(headline, collect_device_names(step.devices)))
    notes = [note for note in split_notes(step.above) if note not in told]
    return join_notes([headline, *notes][:MAX_LISTED])


def split_notes(aside: Sentence) -> list[Sentence]:
    """Return the notes of an aside."""
    groups = groupby(aside, key=lambda part: part == NOTE_SEPARATOR)
    return [tuple(parts) for is_separator, parts in groups if not is_separator]


def join_notes(notes: Iterable[Sentence]) -> Sentence:
    """Join notes into an aside, skipping the empty ones."""
    return join_sentences(notes, NOTE_SEPARATOR)
