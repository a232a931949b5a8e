"""Finds the key moments that every lecture has: a fault, its first effect, and its end.

What counts as the first effect follows from the table of faults:

- of a loss: a retry, or the next message that its destination sends, if nothing has prompted them;
- of any other fault that hits a message: its receipt;
- of a fault of the network: the first message that it blocks;
- of a fault that lasts at a device: the first message to that device;
- of any other fault at a device: the next message that it sends;
- of the end of a fault: the first message that the device receives, or that crosses where the
  partition was.

For a fault that hits a message, it also counts that the destination finishes without it. A message
that is lost in the very step of a crash or a partition is only a note there, and does not count.
"""

from __future__ import annotations

from bisect import insort
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import NamedTuple

from msgspec.structs import replace

from emulators.engine.events.envelopes import (
    DESTINATION,
    SENDER,
    SERIAL,
    ForgedEnvelope,
    LostEnvelope,
)
from emulators.engine.events.event_text import escape_braces
from emulators.engine.events.model import SWITCHED_OFF, SWITCHED_ON, RawEvent
from emulators.engine.events.wording import WORDINGS, wording_of_effect
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT, REPAIR_EVENTS, FaultKind
from emulators.execution.course.key_moments import KeyMoments
from emulators.support.base.device_names import Names
from emulators.views.visualization.description import NO_ROW, EventRow, Part, Sentence
from emulators.views.visualization.partitions import Groups, combine_splits
from emulators.views.visualization.sentences import (
    build_event_sentence,
    capitalize,
    describe_partition,
)

_MAX_EARLIER_FAULTS = 2
"""A headline has room for this many faults before the last one of its step."""
_PROMPT_KINDS = frozenset({"receive", "request", "invoke", "restart"})
"""What a device sends at the time of such an event, it does not send because of a loss."""


class Rank(IntEnum):
    """Of several moments in one step, the latest one with the highest rank leads it."""

    EFFECT = 0
    BRIEF_FAULT = 1
    LASTING_FAULT = 2
    ACTION = 3


class FaultMoment(NamedTuple):
    """A fault, its first effect or its end."""

    event: RawEvent
    row: EventRow
    """What the sentence is about: the event or, if that has no row, its message."""
    rank: Rank
    template: str = ""
    """Replaces the usual sentence for the `row`."""
    lead_in: str = ""
    """A shorter template for when another sentence follows."""
    splits: tuple[Groups, ...] | None = None
    """The partitions in force, if the sentence is about all of them."""
    earlier: tuple[FaultMoment, ...] = ()
    """Other lasting faults that begin or end in the same step, which are told first."""

    def describe(self, names: Names, device_count: int, spare_clients: Sequence[int]) -> Sentence:
        """Return the sentence of the moment. A partition does not name the `spare_clients`."""
        if self.splits is None:
            return build_event_sentence(self.row, names, self.template)
        partition = combine_splits(self.splits, device_count).omit_devices(spare_clients)
        return capitalize([Part(describe_partition(partition, names))])


@dataclass
class _FollowedFault:
    """A fault that is a key moment."""

    kind: str
    """The kind of its event, or a special case of that, as in `WORDINGS`."""
    step: int
    has_effect: bool = False


def _is_lasting(fault: FaultKind) -> bool:
    return len(fault.events) > 1 or fault.name == "crash"


class FaultTracker:
    """Follows the faults of one run, and collects their `moments` by step.

    An event comes with its row, or with None if it is outside the part of the run that is shown.
    """

    def __init__(self) -> None:
        self.moments: dict[int, FaultMoment] = {}
        self.steps: list[int] = []
        """The steps of the `moments`, in ascending order."""
        self._count_by_kind: Counter[str] = Counter()
        self._last_step_by_kind: dict[str, int] = {}

        self._down_devices: set[int] = set()
        self._splits: list[Groups] = []
        self._changed_splits: tuple[int, set[Groups]] = (0, set())
        """The latest step that has changed the network, and the partitions that it has touched."""
        self._released: list[int] = []
        """The serial numbers of the messages that `_release` has let go together."""
        self._release = _FollowedFault("delay", step=-1)
        self._step_of_general_release = -1
        """The latest step at which the user has healed the network, or ended a live run."""
        self._lying_device: int | None = None
        """A device whose next message is a lie."""

        # The faults that wait for their first effect.
        self._by_message: dict[int, _FollowedFault] = {}
        self._message_rows: dict[int, EventRow] = {}
        """A row of each message in `_by_message`, if it has any."""
        self._by_destination: dict[int, _FollowedFault] = {}
        self._by_sender: dict[int, _FollowedFault] = {}
        self._by_receiver: dict[int, _FollowedFault] = {}
        self._losses: list[EventRow] = []
        self._received_as_copy: set[int] = set()
        """The serial numbers of the messages of which a copy has arrived."""
        self._prompt_times: dict[int, int] = {}
        """When each device has last received a message or a request, or has restarted."""
        self._healed_splits: list[Groups] = []
        self._partition: _FollowedFault | None = None
        self._blocked: tuple[int, int] | None = None
        """The serial number and the step of the latest message that was the first to be blocked."""

    def reopen_topics(self) -> None:
        """Let the kinds of faults that a class has had enough of be key moments again."""
        self._count_by_kind.clear()
        self._last_step_by_kind.clear()

    def note_event(self, event: RawEvent, row: EventRow | None, step: int, by_user: bool) -> None:
        """Note any event of the run."""
        kind, time, device, subject = event
        if kind in _PROMPT_KINDS:
            self._prompt_times[device] = time
        if by_user and (kind == "heal" or (kind == "live" and not subject)):
            self._step_of_general_release = step
        if kind == "lose":
            self._forget_message(subject[SERIAL])

        if kind == "send":
            self._note_send(event, row, step)
        elif kind == "receive":
            self._note_receipt(event, row, step)
        elif kind == "end":
            self._note_end(event, step)
        elif kind == "lose" and isinstance(subject, LostEnvelope) and self._is_blocked(event):
            self._note_blocked_message(event, row, step)
        elif fault := FAULT_BY_EVENT.get(kind):
            if fault.affects_message:
                self._note_message_fault(event, row, step, by_user)
            elif fault.affects_network:
                self._note_network_change(event, row, step, by_user)
            else:
                self._note_device_fault(event, row, step, by_user)

    def _add(self, step: int, moment: FaultMoment) -> None:
        rival = self.moments.get(step)
        if rival is None:
            insort(self.steps, step)  # The user can act at a step after a timer has begun the next.
        elif rival.rank == moment.rank == Rank.LASTING_FAULT:
            earlier = [*rival.earlier, rival._replace(earlier=())]
            if moment.splits is not None:  # Its sentence covers all changes of the network.
                earlier = [other for other in earlier if other.row.device is not None]
            moment = moment._replace(earlier=tuple(earlier[-_MAX_EARLIER_FAULTS:]))
        if rival is None or moment.rank >= rival.rank:
            self.moments[step] = moment

    # -- faults and their ends

    def _is_worth_following(self, kind: str, step: int, by_user: bool) -> bool:
        """Count a brief fault, of which a run can have hundreds. One in a row stands for all."""
        if by_user:
            return True
        continues_series = self._last_step_by_kind.get(kind) in (step - 1, step)
        self._last_step_by_kind[kind] = step
        if continues_series:
            return False
        self._count_by_kind[kind] += 1
        return self._count_by_kind[kind] <= KeyMoments.max_per_topic

    def _note_message_fault(
        self, event: RawEvent, row: EventRow | None, step: int, by_user: bool
    ) -> None:
        kind, _, _, envelope = event
        if not self._is_worth_following(kind, step, by_user):
            return
        case = "corrupt:forged" if isinstance(envelope, ForgedEnvelope) else kind
        if kind != "lose":
            self._follow_message(envelope[SERIAL], row, _FollowedFault(case, step))
        elif row is not None and not row.copy_of and row.message not in self._received_as_copy:
            self._losses.append(row)  # Nobody misses a copy, or what a copy has brought.
        if row is not None:
            self._add(step, FaultMoment(event, row, Rank.ACTION if by_user else Rank.BRIEF_FAULT))

    def _note_network_change(
        self, event: RawEvent, row: EventRow | None, step: int, by_user: bool
    ) -> None:
        kind, _, _, sides = event
        split = tuple(tuple(side) for side in sides)
        if kind not in REPAIR_EVENTS:
            self._splits.append(split)
            self._partition = _FollowedFault(kind, step)
        elif split in self._splits:
            self._splits.remove(split)
            self._healed_splits.append(split)

        last_step, changed_splits = self._changed_splits
        changed_splits = changed_splits | {split} if last_step == step else {split}
        self._changed_splits = (step, changed_splits)
        changes_one_link = len(changed_splits) == 1 and _is_link(split)
        if row is not None:
            rank = Rank.ACTION if by_user else Rank.LASTING_FAULT
            splits = None if changes_one_link else tuple(self._splits)
            self._add(step, FaultMoment(event, row, rank, splits=splits))

    def _note_device_fault(
        self, event: RawEvent, row: EventRow | None, step: int, by_user: bool
    ) -> None:
        kind, _, device, subject = event
        if kind == "crash":
            self._down_devices.add(device)
        elif kind == "restart":
            self._down_devices.discard(device)
        if subject in (SWITCHED_OFF, SWITCHED_ON):  # It is only kept out of the run.
            return

        rank = Rank.LASTING_FAULT
        if kind in REPAIR_EVENTS:
            if kind == "resume" and device in self._down_devices:
                fault = None  # Its crash goes on.
            else:
                fault = self._by_destination.pop(device, None)
            if fault is None or fault.kind != "pause:slow":  # A slow device has missed nothing.
                self._by_receiver[device] = _FollowedFault(kind, step)
        elif _is_lasting(FAULT_BY_EVENT[kind]):
            is_slowdown = kind == "pause" and subject is not None
            case = "pause:slow" if is_slowdown else kind
            self._by_destination[device] = _FollowedFault(case, step)
            self._by_receiver.pop(device, None)
            self._by_sender.pop(device, None)
        elif self._is_worth_following(kind, step, by_user):
            rank = Rank.BRIEF_FAULT
            self._by_sender[device] = _FollowedFault(kind, step)
        else:
            return
        if row is not None:
            self._add(step, FaultMoment(event, row, Rank.ACTION if by_user else rank))

    # -- what has no event in a recording

    def note_hold(self, notice: RawEvent, row: EventRow | None, step: int) -> None:
        """Note that an adversary holds back the message of a row."""
        _, _, _, (_, envelope) = notice
        if not self._is_worth_following("delay", step, by_user=False):
            return
        self._follow_message(envelope[SERIAL], row, _FollowedFault("delay", step))
        if row is not None:
            template = WORDINGS["delay:hold"].sentence
            self._add(step, FaultMoment(notice, row, Rank.BRIEF_FAULT, template))

    def note_release(
        self, notice: RawEvent, row: EventRow | None, step: int, by_user: bool
    ) -> None:
        """Note that the message of a row is released. Those of one step have one first effect."""
        _, _, _, (_, envelope) = notice
        serial = envelope[SERIAL]
        if self._release.step != step:
            self._release = _FollowedFault("delay", step)
            self._released = []
        self._released.append(serial)
        if not by_user and self._by_message.keys().isdisjoint(self._released):
            return
        self._follow_message(serial, row, self._release)
        if row is None:
            return
        template = WORDINGS["delay:released"].sentence
        if len(self._released) > 1:
            template = WORDINGS["delay:released several"].sentence.format(text=len(self._released))
        is_own_action = by_user and step != self._step_of_general_release
        rank = Rank.ACTION if is_own_action else Rank.BRIEF_FAULT
        self._add(step, FaultMoment(notice, row, rank, template))

    def note_lie(self, notice: RawEvent, step: int) -> None:
        """Note the first time that a Byzantine device changes or omits a message of its own."""
        _, time, device, (kind, _) = notice
        if kind == "lie":
            self._lying_device = device
        else:
            row = EventRow(NO_ROW, "corrupt", time, device, step)
            template = WORDINGS["corrupt:omitted"].sentence
            self._add(step, FaultMoment(notice, row, Rank.BRIEF_FAULT, template))

    # -- effects

    def _follow_message(self, serial: int, row: EventRow | None, fault: _FollowedFault) -> None:
        self._by_message[serial] = fault
        if row is not None:
            self._message_rows[serial] = row

    def _forget_message(self, serial: int) -> _FollowedFault | None:
        """Stop following a message, and return its fault if it has one."""
        self._message_rows.pop(serial, None)
        return self._by_message.pop(serial, None)

    def _note_end(self, event: RawEvent, step: int) -> None:
        """Note that a device finishes, perhaps before a message with a fault has reached it."""
        _, _, device, _ = event
        awaited_rows = [
            row
            for serial, row in self._message_rows.items()
            if not self._by_message[serial].has_effect
        ]
        for message_row in (*awaited_rows, *self._losses):
            if message_row.destination == device:
                row = replace(message_row, row=NO_ROW, kind="receive", device=device)
                template = WORDINGS["end:unreceived"].sentence
                self._add(step, FaultMoment(event, row, Rank.EFFECT, template))
                break
        self._losses = [loss for loss in self._losses if loss.destination != device]

    def _note_send(self, event: RawEvent, row: EventRow | None, step: int) -> None:
        _, _, device, envelope = event
        if device == self._lying_device:
            self._lying_device = None
            self._follow_message(envelope[SERIAL], row, _FollowedFault("corrupt:lie", step))
            if row is not None:
                template = WORDINGS["corrupt:lie"].sentence
                self._add(step, FaultMoment(event, row, Rank.BRIEF_FAULT, template))
        if self._losses and row is not None:
            self._note_reaction_to_loss(event, row, step)
        if self._by_sender and device in self._by_sender:
            self._add_effect(self._by_sender.pop(device), event, row, step)
        if self._splits or self._by_destination:
            self._note_blocked_message(event, row, step)

    def _note_reaction_to_loss(self, event: RawEvent, row: EventRow, step: int) -> None:
        """Note a send, which may be a retry, or come from a device that has waited in vain."""
        _, time, device, _ = event
        if self._prompt_times.get(device) == time:
            return
        for loss in list(self._losses):
            if loss.time == time:
                continue
            if _is_equal_message(loss, row):
                effect = wording_of_effect("lose:retry", "send")
            elif loss.destination == device:
                effect = wording_of_effect("lose", "send")
            else:
                continue
            self._losses.remove(loss)
            template = effect.sentence.replace("{text}", escape_braces(loss.text))
            self._add(step, FaultMoment(event, row, Rank.EFFECT, template, effect.lead_in))

    def _note_receipt(self, event: RawEvent, row: EventRow | None, step: int) -> None:
        _, _, device, envelope = event
        if row is not None and row.copy_of:
            self._received_as_copy.add(row.copy_of)
        if self._losses and row is not None:  # An equal message makes up for a lost one.
            self._losses = [loss for loss in self._losses if not _is_equal_message(loss, row)]
        if self._healed_splits and _find_split(self._healed_splits, event) is not None:
            self._healed_splits.clear()
            self._add_effect(_FollowedFault("heal", step), event, row, step)
        if not self._by_message and not self._by_receiver:
            return
        faults = (self._by_receiver.pop(device, None), self._forget_message(envelope[SERIAL]))
        for fault in faults:
            if fault is not None and not fault.has_effect:
                self._add_effect(fault, event, row, step)

    def _is_blocked(self, event: RawEvent) -> bool:
        _, _, _, envelope = event
        if envelope[DESTINATION] in self._down_devices:
            return True
        return _find_split(self._splits, event) is not None

    def _note_blocked_message(self, event: RawEvent, row: EventRow | None, step: int) -> None:
        """Note the send or the loss of a message, which may be the first that meets an obstacle."""
        _, _, _, envelope = event
        split = _find_split(self._splits, event)
        fault = self._partition if split else self._by_destination.get(envelope[DESTINATION])
        if fault is None or fault.step == step:
            return
        # Whether the message is lost or has to wait is known only after its send.
        is_loss_of_first = self._blocked == (envelope[SERIAL], step)
        if fault.has_effect and not is_loss_of_first:
            return
        self._blocked = (envelope[SERIAL], step)
        if split is not None:
            fault.kind = "partition:link" if _is_link(split) else "partition"
        self._add_effect(fault, event, row, step)

    def _add_effect(
        self, fault: _FollowedFault, event: RawEvent, row: EventRow | None, step: int
    ) -> None:
        fault.has_effect = True
        if row is not None:
            template, lead_in = wording_of_effect(fault.kind, row.kind)
            self._add(step, FaultMoment(event, row, Rank.EFFECT, template, lead_in))


def _find_split(splits: Sequence[Groups], event: RawEvent) -> Groups | None:
    """Return a partition that separates the two ends of an event's message, or None."""
    _, _, _, envelope = event
    ends = (envelope[SENDER], envelope[DESTINATION])
    for split in splits:
        if sum(any(end in side for end in ends) for side in split) == len(ends):
            return split
    return None


def _is_equal_message(first: EventRow, second: EventRow) -> bool:
    has_same_ends = (first.source, first.destination) == (second.source, second.destination)
    return has_same_ends and first.content == second.content


def _is_link(split: Groups) -> bool:
    return [len(side) for side in split] == [1, 1]
