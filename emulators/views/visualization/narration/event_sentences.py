"""Builds the sentences that can be a headline: for an event, a broadcast, a batch or an outcome.

`headline` chooses among them, and uses the others as notes in the aside.

A lecture can declare its own templates in `Picture.sentences`. A key that begins with ``send:`` is
a pattern for the text of a sent message. Other keys are patterns for the names of annotations. For
a log, they may end in ``:final`` or ``:replaced``, and are then about just those entries.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from fnmatch import fnmatchcase

from emulators.support.base.device_names import Names, list_devices
from emulators.support.base.phrases import listed
from emulators.views.visualization.annotations import NO_VALUE, get_kind
from emulators.views.visualization.description import DeviceView, EventRow, Mark, Part, Sentence
from emulators.views.visualization.narration.headline_draft import HeadlineDraft
from emulators.views.visualization.narration.reasons import NO_ANSWER
from emulators.views.visualization.sentences import (
    build_broadcast_sentence,
    build_event_sentence,
    capitalize,
    fill_template,
    highlight_devices,
    name_device,
)

NETWORK_CHANGE_KINDS = ("partition", "heal")
MAX_LISTED = 3
"""How many events, messages, devices or changes a headline or an aside lists."""


_LIST_OF_NUMBERS = re.compile(r"\d{1,9}((, | and )\d{1,9})*")


# -- events, broadcasts and batches


def describe_event(event: EventRow, draft: HeadlineDraft) -> Sentence:
    """Return the sentence for one event, in the lecture's own wording if it declares one."""
    if draft.network_text and event.kind in NETWORK_CHANGE_KINDS:
        return capitalize([Part(draft.network_text)])
    return build_event_sentence(event, draft.names, _find_send_template(event, draft))


def _find_send_template(event: EventRow, draft: HeadlineDraft) -> str:
    """Return the lecture's template for the send of a message, or an empty string."""
    if event.kind != "send":
        return ""
    for key, template in draft.lecture_templates.items():
        if key.startswith("send:") and fnmatchcase(event.text, key.removeprefix("send:")):
            return template
    return ""


def describe_send(send: EventRow, draft: HeadlineDraft) -> Sentence:
    """Describe a send with its reason, together with copies of the message sent just before."""
    series = draft.send_series
    if series.is_broadcast and series.last_reason == series.shared_reason:
        return describe_broadcast(draft)

    sentence = describe_event(send, draft)
    if series.last_reason.quotes_code:  # Code is too long for a headline, and goes into the aside.
        return sentence

    reason = series.last_reason.text
    subject, *predicate = sentence
    is_for_other_device = send.destination != send.device
    if reason.startswith("it ") and subject.device == send.device and is_for_other_device:
        # After "… to device 1:", a reader would take "it" for device 1. So the reason comes first:
        # "Device 0 had the token, so it sends …".
        reason_clause = highlight_devices(f"{reason.removeprefix('it')}, so it", draft.names)
        return (subject, *reason_clause, *predicate)
    return _append_reason(sentence, reason, draft.names)


def describe_broadcast(draft: HeadlineDraft) -> Sentence:
    """Return one sentence for all sends of a broadcast so far."""
    sends = draft.send_series.sends
    reason = draft.send_series.shared_reason
    template = _find_send_template(sends[0], draft)
    sentence = build_broadcast_sentence(sends, draft.device_count, draft.names, template)
    if reason.quotes_code:
        return sentence
    return _append_reason(sentence, reason.text, draft.names)


def _append_reason(sentence: Sentence, reason: str, names: Names) -> Sentence:
    if not reason:
        return sentence
    has_colon = any(":" in part.text for part in sentence)
    separator = ", because" if has_colon else ":"
    return sentence + highlight_devices(f"{separator} {reason}", names)


def describe_batch(receipts: Sequence[EventRow], names: Names) -> Sentence:
    """Describe several messages that a device has received together."""
    senders = sorted({receipt.source or 0 for receipt in receipts})
    if len(senders) <= MAX_LISTED:
        senders_text = list_devices(senders, names)
    else:
        senders_text = f"{len(senders)} devices"
    receiver = name_device(receipts[0].device, names)
    predicate = Part(f" receives {len(receipts)} messages together from {senders_text}: ")
    return capitalize([receiver, predicate, *list_messages(receipts)])


def list_messages(events: Sequence[EventRow]) -> Sentence:
    """List the first few distinct messages, as in "2 × Vote; Abort …"."""
    count_by_text = Counter(event.text for event in events)
    sender_by_text = {event.text: event.source or 0 for event in events}
    items: list[Sentence] = []
    for text, count in list(count_by_text.items())[:MAX_LISTED]:
        message = Part(text, sender_by_text[text], is_message=True)
        if count == 1:
            items.append((message,))
        else:
            items.append((Part(f"{count} × "), message))

    listing = join_sentences(items, Part("; "))  # A message may have commas of its own.
    if len(count_by_text) > MAX_LISTED:
        return (*listing, Part(" …"))
    return listing


# -- outcomes


def describe_outcome(draft: HeadlineDraft) -> Sentence:
    """Return what a step has led to: the sentence for a changed annotation, or why nothing is sent.

    The sentence is empty if there is neither.
    """
    if draft.actor is None:
        return ()
    # A reason from after a handover, such as "it has no token", would contradict the picture.
    silence = None if draft.pending_handovers else draft.silence
    # That a device defers a message, or waits for more, says more than any annotation.
    prefers_silence = silence is not None and silence.template != NO_ANSWER
    if draft.mark_templates and not prefers_silence:
        annotation_sentence = _describe_changed_annotation(
            draft.actor, draft.mark_templates, draft.names
        )
        if annotation_sentence:
            return annotation_sentence

    receipt = find_receipt(draft.events)
    if silence is None or receipt is None:
        return ()
    sentence = build_event_sentence(receipt, draft.names, silence.template)
    return _append_reason(sentence, silence.reason, draft.names)


def _describe_changed_annotation(
    view: DeviceView, templates: Mapping[str, str], names: Names
) -> Sentence:
    """Fill in the first template whose key fits a changed annotation of a device, if any."""
    changed_annotations = [annotation for annotation in view.marks if annotation.changed]
    for key, template in templates.items():
        for annotation in changed_annotations:
            value = _describe_new_value(key, annotation, names)
            if value is None:
                continue
            parts = {
                "device": name_device(view.index, names),
                "name": Part(annotation.name),
                "value": value,
                "devices": _reword_as_devices(value, view.index, names),
            }
            return fill_template(template, parts)
    return ()


def _describe_new_value(key: str, annotation: Mark, names: Names) -> Part | None:
    """Return what is new in an annotation, or None if nothing is or the `key` does not fit."""
    pattern, _, aspect = key.rpartition(":")
    if annotation.kind == "cells" and aspect in ("final", "replaced"):
        if not _matches_annotation(pattern, annotation):
            return None
        entries = _list_newly_final_cells(annotation) if aspect == "final" else annotation.replaced
        return Part(entries) if entries else None

    if not _matches_annotation(key, annotation):
        return None
    if annotation.kind == "points":  # It points at devices, and `new` has their indices.
        return name_device(annotation.new[0], names) if annotation.new else None
    gain = get_kind(annotation).describe_gain(annotation)
    return None if gain in ("", NO_VALUE) else Part(gain)


def _matches_annotation(pattern: str, annotation: Mark) -> bool:
    is_that_role = annotation.kind == "role" and annotation.text == pattern
    return is_that_role or fnmatchcase(annotation.name, pattern)


def _list_newly_final_cells(annotation: Mark) -> str:
    final_count = sum(annotation.numbers)  # A log has either `(final_count,)` or no numbers.
    # The first `skipped` entries of the log are not among its cells.
    end = max(0, final_count - annotation.skipped)
    start = max(0, end - annotation.newly_final)
    return listed(cell.text for cell in annotation.cells[start:end] if cell.text)


def _reword_as_devices(value: Part, actor: int, names: Names) -> Part:
    """Turn a value such as "1 and 3" into "devices 1 and 3". Any other value stays as it is."""
    if not _LIST_OF_NUMBERS.fullmatch(value.text):
        return value
    indices = [int(number) for number in re.findall(r"\d+", value.text)]
    if indices == [actor]:
        return Part("itself", actor)
    if len(indices) == 1:
        return name_device(indices[0], names)
    return Part(list_devices(indices, names))


# -- shared with `headline`


def find_receipt(events: Sequence[EventRow]) -> EventRow | None:
    """Return the first receipt among some events, or None."""
    for event in events:
        if event.kind == "receive":
            return event
    return None


def join_sentences(sentences: Iterable[Sentence], separator: Part) -> Sentence:
    """Join sentences with a separator, skipping the empty ones."""
    parts: list[Part] = []
    for sentence in sentences:
        if parts and sentence:
            parts.append(separator)
        parts.extend(sentence)
    return tuple(parts)
