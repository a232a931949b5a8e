"""Headline of a step and the line above it: what happens, what it achieves, and why."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

from emulators.base.device_names import Names
from emulators.base.phrases import listed
from emulators.visualization.description import (
    DeviceView,
    EventRow,
    Mark,
    Part,
    Sentence,
    is_step_row,
)
from emulators.visualization.marks import NO_VALUE
from emulators.visualization.narration.reasons import NO_ANSWER
from emulators.visualization.sentences import filled, named, sentence_of, with_devices

_MOST_TOLD = 3
BETWEEN = Part("   ·   ")
_SEND_PREFIX = "send:"
_HANDLES = "while it handles {message} from {from}"
_RESUMES = "it takes {message} from {from} out of its queue"
_FAULTS = ("crash", "restart", "fail", "partition", "heal", "lose", "duplicate", "delay", "corrupt")
OUTCOMES = (*_FAULTS, "switch", "enter", "respond", "cut", "todo", "swap")
"""Events that make the headline of a step, if they follow its message."""
_OF_NETWORK = ("partition", "heal")
_CUTS_OFF = ("crash", "restart", "partition")


class Draft(NamedTuple):
    """What is known of a step: its events, its acting device, and what a lecture says of marks.

    `reason` is why the device sends, `silence` what it does instead of answering. `batch` has the
    messages that are shown as one, also those of later steps. A send is made while its `cause` is
    handled. `resumed` are earlier messages that leave a queue. What the device does `beforehand`
    and `afterwards` is not the work on this step's message; the latter `names_attributes` or only
    marks. `network` says what the step's partitions and
    healings come to. `declared` are the lecture's sentences, and `templates` the same if a mark has
    changed.
    """

    events: Sequence[EventRow]
    names: Names
    actor: DeviceView | None = None
    templates: Mapping[str, str] | None = None
    reason: str = ""
    silence: str = ""
    batch: Sequence[EventRow] = ()
    cause: EventRow | None = None
    resumed: Sequence[EventRow] = ()
    beforehand: Draft | None = None
    afterwards: Draft | None = None
    names_attributes: bool = True
    network: str = ""
    declared: Mapping[str, str] = {}


def headline(draft: Draft) -> tuple[Sentence, Sentence]:
    """Return the headline of a step and the line above it.

    The headline tells its message, or else what that has led to; the message is then above it.
    """
    events = [event for event in draft.events if event.kind not in ("round", "pick")]
    asked = {("invoke", event.device) for event in events if event.kind == "request"}
    events = [
        event for event in events if not event.is_quiet and (event.kind, event.device) not in asked
    ]
    if not events:
        return (), ()
    changes = [event for event in events if event.kind in _OF_NETWORK and draft.network]
    lost = _lost_by_person(events)
    events = [event for event in events if event not in changes[:-1] and event not in lost]
    main = max(events, key=lambda event: (is_step_row(event) or event.kind in OUTCOMES, event.row))
    names, batch = draft.names, draft.batch
    if main.kind == "respond":  # it names its operation
        events = [
            event for event in events if (event.kind, event.device) != ("invoke", main.device)
        ]
    outcome = outcome_of(draft) if is_step_row(main) and main.kind != "invoke" else ()
    if main.kind == "lose" and not main.by_person and (outcome := outcome_of(draft)):
        events = [event for event in events if event.kind != "send"]  # its loss names the message
    others = [event for event in events if (outcome or event is not main) and event not in batch]
    others = sorted(others, key=lambda event: is_step_row(event) or event.kind in _FAULTS)[
        -_MOST_TOLD:
    ]
    above = [_told(event, draft) for event in sorted(others, key=lambda event: event.row)]
    sentence = outcome or _told(main, draft)
    if main in batch[:-1]:
        above.append(
            (Part(f"Message {batch.index(main) + 1} of {len(batch)} that it receives together"),)
        )
    elif main in batch and not outcome:
        sentence, above = _batch(batch, names), [*above, _senders("From", batch, names)]
    elif batch:
        above = [*above[-1:], (*_batch(batch, names), *_senders(", from", batch, names))]
    elif draft.reason and not outcome and main.kind == "send":
        above = [*above[-1:], with_devices(f"because {draft.reason}:", names)]
    if draft.cause is not None:
        above.insert(0, sentence_of(draft.cause, names, _HANDLES))
    notes = (
        _beforehand(draft.beforehand),
        *above,
        (Part(f"{len(lost)} messages are lost"),) if lost[1:] else lost and _told(lost[0], draft),
        _resumed(draft.resumed, names),
        _afterwards(draft),
    )
    return sentence, tuple(part for told in notes if told for part in (BETWEEN, *told))[1:]


def _lost_by_person(events: Sequence[EventRow]) -> list[EventRow]:
    """Return the messages that are lost at once to a crash or a partition of a person."""
    deeds = (at for at, event in enumerate(events) if event.by_person and event.kind in _CUTS_OFF)
    after = events[next(deeds, len(events)) :]
    return [event for event in after if event.kind == "lose" and not event.by_person]


def _told(event: EventRow, draft: Draft) -> Sentence:
    if draft.network and event.kind in _OF_NETWORK:
        return filled("{all}", {"all": Part(draft.network)})
    return sentence_of(event, draft.names, _declared_template(event, draft))


def _declared_template(event: EventRow, draft: Draft) -> str:
    """Return the lecture's sentence for the send of a message, or an empty string."""
    if event.kind == "send":
        for key, template in draft.declared.items():
            pattern = key.removeprefix(_SEND_PREFIX)
            if key.startswith(_SEND_PREFIX) and fnmatchcase(event.text, pattern):
                return template
    return ""


def _batch(events: Sequence[EventRow], names: Names) -> Sentence:
    """Return messages that a device has taken at once: a change may come from any of them."""
    parts = [named(events[0].device, names), Part(f" receives {len(events)} messages together: ")]
    distinct = {event.text: event for event in events}
    for event in [*distinct.values()][:_MOST_TOLD]:
        count = sum(other.text == event.text for other in events)
        parts += [Part(f"{count} × " * (count > 1)), Part(event.text, event.source or 0, True)]
        parts.append(Part(", "))
    rest = [Part(" …")] if len(distinct) > _MOST_TOLD else []
    return filled("{all}", {"all": (*parts[:-1], *rest)})


def _senders(word: str, events: Sequence[EventRow], names: Names) -> Sentence:
    """Return a word and the devices that have sent some messages."""
    sources = [*dict.fromkeys(event.source for event in events)]
    if len(sources) > _MOST_TOLD:
        return (Part(f"{word} {len(sources)} devices"),)
    links = [f"{word} ", *[", "] * (len(sources) - 2), " and "]
    pairs = zip(links, sources, strict=False)
    return tuple(part for link, source in pairs for part in (Part(link), named(source, names)))


def _resumed(events: Sequence[EventRow], names: Names) -> Sentence:
    if len(events) > 1:
        return (Part(f"It takes {len(events)} earlier messages out of its queue"),)
    return sentence_of(events[0], names, _RESUMES) if events else ()


def _beforehand(draft: Draft | None) -> Sentence:
    """Return what the network shows of a device's changes before it has received its messages."""
    if draft is None or draft.actor is None:
        return ()
    told = outcome_of(draft) or _changes(draft.actor, bool(draft.actor.changes))
    return (Part("Before that: "), *told) if told else ()


def _afterwards(draft: Draft) -> Sentence:
    """Return what a device does after its messages: its last event, and what it changes."""
    rest = draft.afterwards
    if rest is None or rest.actor is None:
        return ()
    told = [_told(event, rest) for event in rest.events[-1:]]
    told.append(_changes(rest.actor, draft.names_attributes))
    parts = [part for sentence in told if sentence for part in (Part("; "), *sentence)]
    return (Part("Afterwards: "), *parts[1:]) if parts else ()


def _changes(view: DeviceView, or_attributes: bool) -> Sentence:
    """Return which marks of a device have changed, `or_attributes` if none has."""
    names = [mark.name or mark.kind for mark in view.marks if mark.changed]
    names = names or (_attributes_changed(view) if or_attributes else [])
    return (Part(f"it changes {listed(names[:_MOST_TOLD])}"),) if names else ()


def _attributes_changed(view: DeviceView) -> list[str]:
    """Return the names of the attributes in which a step has changed something."""
    heads = (
        next(line for line in view.state[change.line :: -1] if not line.depth)
        for change in view.changed
    )
    return [*dict.fromkeys(head.name for head in heads if not head.is_function)]


def outcome_of(draft: Draft) -> Sentence:
    """Return what a message has led to: the sentence for a changed mark, or a device's silence."""
    if (actor := draft.actor) is None:
        return ()
    says_more = draft.silence and not draft.silence.startswith(NO_ANSWER)  # than any mark
    for pattern, template in () if says_more else (draft.templates or {}).items():
        for mark in actor.marks:
            if mark.changed and (value := _value_for(pattern, mark, draft.names)):
                device = named(actor.index, draft.names)
                return filled(template, {"device": device, "name": Part(mark.name), "value": value})
    if not draft.silence:
        return ()
    return with_devices(f"device {actor.index} {draft.silence}", draft.names)


def _value_for(pattern: str, mark: Mark, names: Names) -> Sentence:
    """Return what a pattern tells of a changed mark; nothing if it is about something else."""
    name, _, aspect = pattern.rpartition(":")
    if mark.kind != "cells" or aspect not in ("final", "replaced"):
        return _gained(mark, names) if _is_meant(mark, pattern) else ()
    end = max(0, sum(mark.numbers) - mark.skipped)
    final = (cell.text for cell in mark.cells[max(0, end - mark.newly_final) : end] if cell.text)
    text = listed(final) if aspect == "final" else mark.replaced
    return (Part(text),) if text and _is_meant(mark, name) else ()


def _is_meant(mark: Mark, pattern: str) -> bool:
    """Return whether a pattern names a mark; a role is named by its text, too."""
    return fnmatchcase(mark.name, pattern) or (mark.kind == "role" and mark.text == pattern)


def _gained(mark: Mark, names: Names) -> Sentence:
    """Return in words what is new in a mark; nothing if it has only lost something."""
    if mark.kind == "points":
        return tuple(named(index, names) for index in mark.new[:1])
    if mark.kind == "pips":
        text = "{} of {}".format(*mark.numbers) if mark.numbers[0] else ""
    elif mark.kind in ("dots", "cells"):
        text = listed(mark.cells[place].text if mark.cells else place for place in mark.new)
    else:
        text = mark.name if mark.kind == "holds" else mark.text
    return (Part(text),) if text not in ("", NO_VALUE) else ()
