"""Turns each event of a run into an `EventRow`, the immutable value that the views show."""

from __future__ import annotations

import contextlib
from bisect import bisect_right
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

from msgspec.structs import replace

from emulators.engine.events.copies import copy_message_fields
from emulators.engine.events.envelopes import (
    CLASS,
    DESTINATION,
    FIELDS,
    SENDER,
    SERIAL,
    DuplicateEnvelope,
    Envelope,
    ForgedEnvelope,
    RawEnvelope,
    open_envelope,
)
from emulators.engine.events.event_text import (
    MAX_TEXT_LENGTH,
    EventDescriber,
    escape_braces,
    format_groups,
    shorten,
    subject_text,
)
from emulators.engine.events.message_texts import MessageTexts
from emulators.engine.events.model import (
    MESSAGE_KINDS,
    SWITCHED_ON,
    RawEvent,
    is_caused_by_user,
    is_step_event,
    is_switch_off,
)
from emulators.engine.events.wording import COPY_SUFFIX, WORDINGS, sentence_template
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.execution.course.layout import LectureLayout
from emulators.execution.runs.quiet_runs import describe_idle_step
from emulators.MessageStub import MessageStub
from emulators.operations import Invocation
from emulators.support.base.deadlock_rules import QUIET_PERIOD
from emulators.support.base.errors import Unresponsive
from emulators.views.visualization.block_tree import Block
from emulators.views.visualization.description import NO_ROW, EventRow, Mark
from emulators.views.visualization.narration.device_inspection import DeviceInspector
from emulators.views.visualization.narration.guarded_calls import StudentCallGuard

_REFUSED_RESULT = WORDINGS["refuse"].label
"""The text in place of the result of an operation that was refused."""
_NO_INVOCATION = Invocation("", "")


class EventRowBuilder:
    """Collects the rows of a run's events. `looks` reads the annotations of the messages."""

    def __init__(
        self, layout: LectureLayout, looks: DeviceInspector, student_calls: StudentCallGuard
    ) -> None:
        self.rows: list[EventRow] = []
        self.sent_blocks: list[Block] = []
        """The blocks of all chains that have been sent."""
        self.miners: dict[str, int] = {}
        """The device that first sent each block, by the block's name."""
        self._layout = layout
        self._inspector = looks
        self._student_calls = student_calls
        self._message_texts = MessageTexts(MAX_TEXT_LENGTH)
        self._describer = EventDescriber()
        self._row_by_serial: dict[int, EventRow] = {}
        """A row of each message, whose text and annotations its later events reuse."""
        self._last_invocation_by_client: dict[int | None, Invocation] = {}
        self._open_operations: dict[int | None, str] = {}  # by client, the oldest first
        self._first_merged_round = 0

    def add(self, event: RawEvent, step: int, line: int, is_acting: bool = False) -> None:
        """Add the row for an event of a step.

        `line` is where the program's main file stands, or 0. `is_acting` says that an action of the
        user is being carried out.
        """
        kind, time, raw_device, subject = event
        device = raw_device if type(raw_device) is int else None
        if kind in ("invoke", "respond", "refuse", "crash"):
            self._open_operations.pop(device, None)
        if kind in MESSAGE_KINDS:
            self.rows.append(self._build_message_row(event, device, step, line))
        elif kind in ("invoke", "respond", "refuse"):
            self.rows.append(self._build_operation_row(event, device, step, line))
        elif kind == "round":
            self._add_round(subject, time, step)
        else:
            row = EventRow(
                row=len(self.rows),
                kind=kind,
                time=time,
                device=device,
                step=step,
                text=_format_subject(kind, subject),
                line=line,
                begins_step=is_step_event(event),
            )
            if is_switch_off(event):  # It is drawn like a device that has ended.
                row = replace(row, kind="end", wording=WORDINGS["crash:off"].sentence)
            elif kind == "restart" and subject == SWITCHED_ON:
                row = replace(row, wording=WORDINGS["restart:on"].sentence)
            self.rows.append(row)
        if is_caused_by_user(event, is_acting):
            self.rows[-1] = replace(self.rows[-1], by_person=True)

    def clarify_last_row(self, run: Simulation) -> None:
        """Reword the latest row if its event, which recordings fix, tells only half the story."""
        row = self.rows[-1]
        if row.kind == "leave" and row.device is not None and run.ports[row.device].ended:
            # Its task is being unwound, as in a crash.
            self.rows[-1] = replace(row, wording="{device} was still in the critical section")
        elif row.kind == "idle":
            assert isinstance(run, SteppingEmulator)
            receipts = (other for other in reversed(self.rows) if other.kind == "receive")
            is_silent = row.time - next((other.time for other in receipts), 0) >= QUIET_PERIOD
            text = describe_idle_step(run, list(self._open_operations.items()), is_silent)
            self.rows[-1] = replace(row, text=text or row.text)

    def reword_as_hold(self) -> None:
        """Say that the latest row, a delay, holds its message back. Recordings do not tell."""
        hold = WORDINGS["delay:hold"]
        self.rows[-1] = replace(self.rows[-1], wording=hold.sentence, action=hold.label)

    def find_message_row(self, serial: int) -> EventRow | None:
        """Return a row with the current content of a message, or None if it has no row."""
        return self._row_by_serial.get(serial)

    def _add_round(self, number: int, time: int, step: int) -> None:
        """Add the start of a round. Rounds in which nothing happens share one row."""
        rows = self.rows
        if rows and rows[-1].kind == "round" and rows[-1].step == step:
            text = f"Rounds {self._first_merged_round} to {number}"
            rows[-1] = replace(rows[-1], time=time, text=text)
        else:
            self._first_merged_round = number
            text = f"Round {number}"
            rows.append(EventRow(len(rows), "round", time, device=None, step=step, text=text))

    def _build_operation_row(
        self, event: RawEvent, device: int | None, step: int, line: int
    ) -> EventRow:
        kind, time, _, subject = event
        if kind == "invoke":
            self._last_invocation_by_client[device] = subject
        invocation = self._last_invocation_by_client.get(device, _NO_INVOCATION)
        _, argument, _ = invocation
        # The layout gets its lecture's picture only after this builder has been created.
        self._describer.declared = self._layout.picture.sentences or {}
        wording = self._describer.special_template(event)
        text = _format_subject(kind, subject)
        if kind == "invoke":
            self._open_operations[device] = self._describer.operation_text(device)
        elif kind == "refuse":  # A refusal is drawn as a response.
            wording = sentence_template(kind, device, text).replace("{text}", escape_braces(text))
            kind = "respond"
            text = _REFUSED_RESULT
        elif kind == "respond" and subject is None and argument is None:
            text = "None"  # An operation without an argument is a read, so None is a real result.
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
            is_quiet=getattr(invocation, "is_quiet", False),
            wording=wording,
        )

    def _build_message_row(
        self, event: RawEvent, device: int | None, step: int, line: int
    ) -> EventRow:
        kind, time, _, envelope = event
        serial = envelope[SERIAL]
        earlier_row = self._row_by_serial.get(serial)
        if earlier_row is not None:  # On its way, a copy may get an envelope like any other.
            copy_of = earlier_row.copy_of
        else:
            copy_of = envelope.original if isinstance(envelope, DuplicateEnvelope) else 0

        old_content = ""
        if kind == "corrupt" and earlier_row is not None:
            old_content = earlier_row.content
            earlier_row = None  # The message keeps its serial number, but gets new content.
        if earlier_row is None:
            text, annotations = self._describe_message(envelope)
            if copy_of:
                text += COPY_SUFFIX
        else:
            text = earlier_row.text
            annotations = earlier_row.marks

        wording = ""
        if kind == "corrupt" and isinstance(envelope, ForgedEnvelope):
            wording = WORDINGS["corrupt:forged"].sentence
        elif old_content and old_content != text and not copy_of:
            template = WORDINGS["corrupt:from"].sentence
            wording = template.replace("{text}", escape_braces(old_content))
        row = EventRow(
            row=len(self.rows),
            kind=kind,
            time=time,
            device=device,
            step=step,
            text=text,
            line=line,
            message=serial,
            source=envelope[SENDER],
            destination=_to_device_index(envelope[DESTINATION]),
            type=envelope[CLASS].__name__,
            marks=annotations,
            wording=wording,
            copy_of=copy_of,
        )
        if earlier_row is None:
            self._row_by_serial[serial] = row
            if self._layout.picture.chain is not None:
                self._record_blocks(envelope)
        return row

    def build_stored_message_row(self, message: MessageStub) -> EventRow:
        """Return a row with the text and the sender of a message object, for use in a sentence.

        The row is not added to the run.
        """
        fields = copy_message_fields(message)
        raw_source = fields.get("_source")
        source = raw_source if type(raw_source) is int else None
        envelope = Envelope(
            arrives=0,
            serial=0,
            sender=source or 0,
            destination=None,
            cls=type(message),
            fields=fields,
            plain=False,
            sent=0,
        )
        text, _ = self._describe_message(envelope)
        return EventRow(row=NO_ROW, kind="receive", time=0, device=None, text=text, source=source)

    def _describe_message(self, envelope: RawEnvelope) -> tuple[str, tuple[Mark, ...]]:
        """Return a message as one line of text, and its annotations."""
        message_class = envelope[CLASS]
        class_name = message_class.__name__
        annotations: tuple[Mark, ...] = ()
        try:
            text = self._message_texts.text_of(envelope)
            if self._layout.picture.message_marks or hasattr(message_class, "appearance"):
                annotations = self._inspector.read_message_annotations(open_envelope(envelope))
        except (Exception, Unresponsive) as error:
            return f"<{class_name}: {error}>", ()
        if not any(character.isalpha() for character in text):
            # "sends 0 to device 1" would not say what is sent.
            short_name = class_name.removesuffix("Message") or class_name
            text = f"{short_name} {text}"
        return text, annotations

    def _record_blocks(self, envelope: RawEnvelope) -> None:
        """Record the blocks of a sent chain. Whoever is the first to send a block has mined it."""
        sender = envelope[SENDER]

        def record() -> None:
            chain = self._layout.chain(SimpleNamespace(**envelope[FIELDS]))
            for height, (name, parent) in enumerate(chain):
                if name not in self.miners:
                    self.miners[name] = sender
                    self.sent_blocks.append(Block(name, parent, height, sender))

        with contextlib.suppress(Exception, Unresponsive):  # The chain is a student's object.
            self._student_calls.call(envelope[CLASS], "chain", record)


def _to_device_index(destination: object) -> int | None:
    if isinstance(destination, int):
        return int(destination)  # A `bool` or an `IntEnum` becomes a plain number.
    if isinstance(destination, float) and destination.is_integer():
        return int(destination)
    return None


def _format_subject(kind: str, subject: Any) -> str:
    """Return the text of the row for an event that is not about a message."""
    if kind in ("partition", "heal"):
        return format_groups(subject)  # This is never shortened, because the groups are read back.
    return shorten(subject_text(kind, subject))


def find_event_row(rows: Sequence[EventRow], event: RawEvent) -> EventRow | None:
    """Return the row of an event, which may be a copy, or None if it has no row.

    If no row has the event's text, the last one with its kind, time and device is taken.
    """
    kind, time, device, subject = event
    serial = subject[SERIAL] if kind in MESSAGE_KINDS else 0
    text = "" if serial else _format_subject(kind, subject)
    if kind == "refuse":  # A refusal is drawn as a response.
        kind = "respond"
        text = _REFUSED_RESULT

    similar_row = None
    end = bisect_right(rows, time, key=lambda row: row.time)
    for index in reversed(range(end)):
        row = rows[index]
        if row.time < time:
            break
        if (row.kind, row.device, row.message) != (kind, device, serial):
            continue
        if serial or row.text == text:
            return row
        if similar_row is None:
            similar_row = row
    return similar_row
