"""Composes the aside of a step, the line of short notes above its headline (`Step.above`).

The aside has the other events of the step, and whatever would make the headline too long.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from emulators.base.device_names import Names
from emulators.base.phrases import listed
from emulators.scenarios.takeover import TAKEOVER_NOTE
from emulators.visualization.description import DeviceView, EventRow, Part, Sentence
from emulators.visualization.narration.event_sentences import (
    MAX_LISTED,
    describe_event,
    describe_outcome,
    join_sentences,
)
from emulators.visualization.narration.headline_draft import HeadlineDraft
from emulators.visualization.sentences import as_clause, build_event_sentence

NOTE_SEPARATOR = Part("   ·   ")

_WHILE_HANDLING = "while it handles {message} from {from}"
_TAKES_FROM_QUEUE = "it takes {message} from {from} out of its queue"


def compose_aside(
    draft: HeadlineDraft, event_notes: Iterable[Sentence], losses: Sequence[EventRow]
) -> Sentence:
    """Return the aside of a step.

    `event_notes` describe the events that the headline leaves out, except for `losses`, the
    messages that were lost through an action of the user.
    """
    notes: list[Sentence] = []
    if draft.follows_takeover:
        notes.append((Part(TAKEOVER_NOTE),))
    notes.append(_describe_earlier_work(draft))
    if draft.cause is not None:
        notes.append(build_event_sentence(draft.cause, draft.names, _WHILE_HANDLING))
    notes.extend(event_notes)
    if draft.silence is not None:
        for send in draft.pending_handovers:
            template = "it is about to send {message} to {to}"
            notes.append(build_event_sentence(send, draft.names, template))
    notes.append(_describe_losses(losses, draft))
    notes.append(_describe_dequeued_messages(draft.dequeued_messages, draft.names))
    notes.append(_describe_later_work(draft))
    return join_notes(notes)


def join_notes(notes: Iterable[Sentence]) -> Sentence:
    """Join notes into an aside, skipping the empty ones."""
    return join_sentences(notes, NOTE_SEPARATOR)


def _describe_losses(losses: Sequence[EventRow], draft: HeadlineDraft) -> Sentence:
    if not losses:
        return ()
    if len(losses) == 1:
        return describe_event(losses[0], draft)
    return (Part(f"{len(losses)} messages are lost"),)


def _describe_dequeued_messages(messages: Sequence[EventRow], names: Names) -> Sentence:
    if not messages:
        return ()
    if len(messages) == 1:
        return build_event_sentence(messages[0], names, _TAKES_FROM_QUEUE)
    return (Part(f"It takes {len(messages)} earlier messages out of its queue"),)


def _describe_earlier_work(draft: HeadlineDraft) -> Sentence:
    """Describe the visible changes that a device makes before it receives its messages."""
    work = draft.earlier_work
    if work is None or work.actor is None:
        return ()
    clause = as_clause(describe_outcome(work), work.names)
    if not clause:
        include_attributes = bool(work.actor.changes) and not work.mark_templates
        clause = _describe_changes(work.actor, include_attributes)
    if not clause:
        return ()
    return (Part("Before that: "), *clause)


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
    """Return the names of the attributes in which a step has changed something."""
    names = []
    for change in view.changed:
        # The changed line may be nested, so search upward for the attribute that contains it.
        lines_upward = reversed(view.state[: change.line + 1])
        top_line = next(line for line in lines_upward if line.depth == 0)
        if not top_line.is_function and top_line.name not in names:
            names.append(top_line.name)
    return names
