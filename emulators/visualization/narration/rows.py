"""Rows of events: turns each event of a run into the value that painters show."""

from __future__ import annotations

import contextlib
from bisect import bisect_right
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

from msgspec.structs import replace

from emulators.base.errors import Unresponsive
from emulators.course.layout import LectureLayout
from emulators.events.copies import copy_message_fields
from emulators.events.envelopes import RawEnvelope, open_envelope
from emulators.events.event_text import (
    MAX_TEXT_LENGTH,
    EventDescriber,
    escape_braces,
    format_groups,
    shorten,
    subject_text,
)
from emulators.events.message_texts import MessageTexts
from emulators.events.model import MESSAGE_KINDS, RawEvent, is_step_event
from emulators.events.wording import WORDINGS, sentence_template
from emulators.MessageStub import MessageStub
from emulators.operations import Invocation
from emulators.visualization.block_tree import Block
from emulators.visualization.description import EventRow, Mark
from emulators.visualization.narration.device_inspection import Looks
from emulators.visualization.narration.guarded_calls import StudentCalls

_REFUSED = WORDINGS["refuse"].label
"""What stands in place of the result of an operation that was refused."""


class EventRows:
    """The events of a run so far. Rounds in which nothing happens share a row.

    `sent_blocks` are the blocks of all chains that were sent, and `miners` says who was first to
    send each.
    """

    def __init__(self, layout: LectureLayout, looks: Looks, student_calls: StudentCalls) -> None:
        self.rows: list[EventRow] = []
        self.sent_blocks: list[Block] = []
        self.miners: dict[str, int] = {}
        self._layout, self._looks, self._student_calls = layout, looks, student_calls
        self._sent: dict[int, EventRow] = {}
        self._texts = MessageTexts(MAX_TEXT_LENGTH)
        self._first_round = 0
        self._describer = EventDescriber()
        self._calls: dict[int | None, Invocation] = {}
        """The last operation of each client."""

    def add(self, event: RawEvent, step: int, line: int, is_acting: bool = False) -> None:
        """Add an event of a step, which has happened at a line, perhaps while a person acts."""
        self._add(event, step, line)
        is_sequel = event[0] == "lose" and hasattr(event[3], "reason")  # of a crash or a partition
        is_asked = event[0] == "request" or (event[0] == "timeout" and event[3] is None)
        if is_asked or (is_acting and not is_sequel):
            self.rows[-1] = replace(self.rows[-1], by_person=True)

    def _add(self, event: RawEvent, step: int, line: int) -> None:
        kind, time, device, subject = event
        rows, device = self.rows, device if type(device) is int else None
        if kind in MESSAGE_KINDS:
            rows.append(self._of_message(event, device, step, line))
        elif kind in ("invoke", "respond", "refuse"):
            rows.append(self._of_operation(event, device, step, line))
        elif kind != "round":
            text = _row_text(kind, subject)
            where = len(rows), kind, time, device, step
            rows.append(EventRow(*where, text, line, begins_step=is_step_event(event)))
        elif rows and rows[-1].kind == kind and rows[-1].step == step:
            rows[-1] = replace(rows[-1], time=time, text=f"Rounds {self._first_round} to {subject}")
        else:
            self._first_round = subject
            rows.append(EventRow(len(rows), kind, time, None, step, f"Round {subject}"))

    def _of_operation(self, event: RawEvent, device: int | None, step: int, line: int) -> EventRow:
        """Return the call of an operation, or its answer. Without an argument None is a result."""
        kind, time, _, subject = event
        if kind == "invoke":
            self._calls[device] = subject
        call = self._calls.get(device, Invocation("", ""))
        _, argument, _ = call
        # The layout gets its lecture's picture only after these rows have been created.
        self._describer.declared = self._layout.picture.sentences or {}
        wording = self._describer.special_template(event)
        text = _row_text(kind, subject)
        if kind == "refuse":  # It is drawn as an answer.
            wording = sentence_template(kind, device, text).replace("{text}", escape_braces(text))
            kind = "respond"
            text = _REFUSED
        elif kind == "respond" and subject is None and argument is None:
            text = "None"
        return EventRow(
            row=len(self.rows),
            kind=kind,
            time=time,
            device=device,
            step=step,
            text=text,
            line=line,
            operation=self._describer.operation_text(device) if kind == "respond" else "",
            begins_step=is_step_event(event),
            is_quiet=getattr(call, "is_quiet", False),
            wording=wording,
        )

    def _of_message(self, event: RawEvent, device: int | None, step: int, line: int) -> EventRow:
        kind, time, _, envelope = event
        _, serial, sender, to, cls, *_ = envelope
        before = None if kind == "corrupt" else self._sent.get(serial)
        text, marks = self._content(envelope) if before is None else (before.text, before.marks)
        to = int(to) if isinstance(to, int) or (isinstance(to, float) and to.is_integer()) else None
        where = len(self.rows), kind, time, device, step
        row = EventRow(*where, text, line, serial, sender, to, cls.__name__, marks)
        if type(envelope) is not tuple and (wording := self._describer.special_template(event)):
            row = replace(row, wording=wording)
        if before is None:
            self._sent[serial] = row
            if self._layout.picture.chain is not None:
                self._note_blocks(envelope)
        return row

    def of_kept(self, message: MessageStub) -> EventRow:
        """Return a row that is none of the run, with the text and the sender of a message."""
        fields = copy_message_fields(message)
        source = fields.get("_source") if type(fields.get("_source")) is int else None
        text, _ = self._content((0, 0, source or 0, None, type(message), fields, False, 0))
        return EventRow(-1, "receive", 0, None, text=text, source=source)

    def _content(self, envelope: RawEnvelope) -> tuple[str, tuple[Mark, ...]]:
        """Return a message as one line of text, and its marks."""
        kind = envelope[4]
        try:
            text = self._texts.text_of(envelope)
            has_marks = self._layout.picture.message_marks or hasattr(kind, "appearance")
            marks = self._looks.marks_of_message(open_envelope(envelope)) if has_marks else ()
        except (Exception, Unresponsive) as error:
            return f"<{kind.__name__}: {error}>", ()
        if not any(map(str.isalpha, text)):  # "sends 0 to device 1" does not say what is sent
            text = f"{kind.__name__.removesuffix('Message') or kind.__name__} {text}"
        return text, marks

    def _note_blocks(self, envelope: RawEnvelope) -> None:
        """Note the blocks of a chain. Whoever is the first to send a block has mined it."""
        _, _, sender, _, message_class, fields, *_ = envelope

        def note() -> None:
            chain = self._layout.chain(SimpleNamespace(**fields))
            for height, (name, parent) in enumerate(chain):
                if name not in self.miners:
                    self.miners[name] = sender
                    self.sent_blocks.append(Block(name, parent, height, sender))

        with contextlib.suppress(Exception, Unresponsive):
            self._student_calls.call(message_class, "chain", note)


def _row_text(kind: str, subject: Any) -> str:
    if kind in ("partition", "heal"):
        return format_groups(subject)  # This is never shortened, because the groups are read back.
    return shorten(subject_text(kind, subject))


def row_of(rows: Sequence[EventRow], event: RawEvent) -> EventRow | None:
    """Return the row of an event, or of a copy of it; None if it has none."""
    kind, time, device, subject = event
    serial = subject[1] if kind in MESSAGE_KINDS else 0
    text = "" if serial else _row_text(kind, subject)
    kind, text = ("respond", _REFUSED) if kind == "refuse" else (kind, text)
    found = None
    for at in range(bisect_right(rows, time, key=lambda row: row.time) - 1, -1, -1):
        row = rows[at]
        if row.time < time:
            break
        if (row.kind, row.device, row.message) == (kind, device, serial):
            if serial or row.text == text:
                return row
            found = found or row
    return found
