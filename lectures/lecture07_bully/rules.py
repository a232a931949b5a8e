"""Checks the rules of the Bully algorithm against the votes of a run, one step at a time.

A `Vote` is an announcement if it is `decided`. Otherwise, it is a question if it goes to a larger
device, and an answer if it goes to a smaller one. The rules are numbered as in the lecture's text.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING, NamedTuple

from emulators.api.lectures import ROUND, Event, Property, about, words

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

GRACE_PERIOD = 10 * ROUND
"""The time that a device may take for something that it should do immediately."""

# The actions that a device may owe.
_ANSWER = "answer"
_ELECTION = "election"
_ANNOUNCEMENT = "announcement"

_OMISSION_TEXTS = {
    _ANSWER: "does not answer device {} (rule 2: a device that is asked answers)",
    _ELECTION: "is asked by device {}, but asks no larger device (rule 2: a device that is asked "
    "starts its own election)",
    _ANNOUNCEMENT: "is the leader, but does not tell device {} (rule 4: the leader tells all "
    "smaller devices)",
}


class _Duty(NamedTuple):
    """An action that a device owes to a smaller device, its `peer`."""

    device: int
    action: str
    peer: int


class ElectionRules(Property):
    """Property that a device asks, answers and announces itself as the rules say.

    Anything that a device should do immediately must happen within ten rounds. Once it knows its
    leader, it has no further obligations. Checking stops at the first message that is not a `Vote`,
    because the check cannot know what that message means.
    """

    name = "election_rules"
    sentence = "A device answers smaller devices, and becomes leader only if no larger one answers."
    needs_clock = True
    events_only = True

    def __init__(self, failed: Collection[object] = ()) -> None:
        """`failed` holds the devices that the program itself treats as failed from the start."""
        super().__init__()
        self._failed_devices = tuple(failed)
        self._has_other_messages = False
        self._vote_count = 0
        # For each device, the larger devices that it has asked at any time.
        self._addressees: dict[int, set[int]] = {}
        # For each device, the answers from those devices that it has not asked again since.
        self._valid_answers: dict[int, dict[int, Event]] = {}
        # The devices that know their leader, or have failed during the run.
        self._finished_devices: set[int] = set()
        # The open duties, oldest first, each with the event that has caused it.
        self._duties: dict[_Duty, Event] = {}

    def on_send(self, event: Event) -> None:
        """Remove the duties that a vote fulfills, and check a device's first announcement.

        A duty is an answer, an election or an announcement that the device owes to a smaller
        device. A vote is an announcement if it is `decided`, and otherwise a question if it goes to
        a larger device.
        """
        self._observe_message(event)
        if self._has_other_messages:
            return
        self._vote_count += 1
        device = event.device
        vote = event.envelope
        receiver = vote.destination
        if vote.field("decided"):
            if vote.field("vote") == device and device not in self._finished_devices:
                self._check_announcement(event)
                self._record_victory(event)
            self._duties.pop(_Duty(device, _ANNOUNCEMENT, receiver), None)
        elif receiver > device:
            # Asking again starts a new election, in which the earlier answer no longer counts.
            self._addressees.setdefault(device, set()).add(receiver)
            self._valid_answers.get(device, {}).pop(receiver, None)
            self._drop_duties(device, _ELECTION)
        self._duties.pop(_Duty(device, _ANSWER, receiver), None)  # An announcement will do too.

    def on_receive(self, event: Event) -> None:
        """Update the state of a device that receives a vote.

        An announcement ends the device's part in the election. A vote from a larger device is an
        answer. A vote from a smaller device is a question, which obliges the device to answer, and
        to start its own election if it has not done so yet.
        """
        self._observe_message(event)
        device = event.device
        sender = event.envelope.sender
        is_exempt = device in self._finished_devices or device in self._failed_devices
        if self._has_other_messages or is_exempt:
            return
        if event.envelope.field("decided"):
            self._finished_devices.add(device)
            self._drop_duties(device, _ANSWER, _ELECTION)
        elif sender > device:
            self._valid_answers.setdefault(device, {})[sender] = event
        elif sender < device:
            self._duties.setdefault(_Duty(device, _ANSWER, sender), event)
            if device not in self._addressees and self._list_larger_devices(device):
                self._duties.setdefault(_Duty(device, _ELECTION, sender), event)

    def on_crash(self, event: Event) -> None:
        """Expect nothing more of a device that has crashed, raised an error, or called `todo`."""
        self._finished_devices.add(event.device)
        self._drop_duties(event.device, _ANSWER, _ELECTION, _ANNOUNCEMENT)

    on_fail = on_todo = on_crash

    def on_end(self, event: Event) -> None:
        """Drop the duties to answer and to hold an election for a device that has ended.

        A program may simulate a failure by ending. A leader must still announce itself, however.
        """
        self._drop_duties(event.device, _ANSWER, _ELECTION)

    def on_round(self, event: Event) -> None:
        """Report a duty that is overdue when a round begins."""
        super().on_round(event)
        self._report_overdue_duty(event.time)

    def end(self, run: RunView) -> None:
        """Report a duty that is overdue when the run ends."""
        self._report_overdue_duty(run.time)

    def not_judged(self) -> str:
        """Return why the votes were not checked, or an empty string if they were."""
        if self._has_other_messages:
            return "the program uses its own message classes"
        return "" if self._vote_count else "nothing was sent"

    def looked_at(self) -> str:
        """Summarize how many votes were checked."""
        return words.plural(self._vote_count, "vote")

    def _observe_message(self, event: Event) -> None:
        """Do what every send and receipt requires, before the message is interpreted.

        This reports a duty that is overdue by now. If the message is not a `Vote`, it also turns
        off all further checks.
        """
        self._report_overdue_duty(event.time)
        if not event.envelope.is_a("Vote"):
            self._has_other_messages = True

    def _list_larger_devices(self, device: int) -> list[int]:
        """Return the devices that `device` has to ask in an election."""
        larger_devices = range(device + 1, self.number_of_devices)
        return [other for other in larger_devices if other not in self._failed_devices]

    def _drop_duties(self, device: int, *actions: str) -> None:
        """Remove the open duties of `device` whose action is one of `actions`."""
        for duty in list(self._duties):
            if duty.device == device and duty.action in actions:
                del self._duties[duty]

    def _check_announcement(self, event: Event) -> None:
        """Report a device that announces itself as the leader too early.

        It must have asked all larger devices, and none of them may have answered.
        """
        device = event.device
        for responder, answer in self._valid_answers.get(device, {}).items():
            self.violated(
                f"device {device} announces itself as leader, although device {responder} has "
                "answered (rules 3 and 6: after an answer it waits, and then asks again)",
                answer,
                event,
                about=[about.ignored(answer), about.message(event)],
            )
        for larger_device in self._list_larger_devices(device):
            if larger_device not in self._addressees.get(device, ()):
                self.violated(
                    f"device {device} announces itself as leader before asking device "
                    f"{larger_device} (rule 1: it asks all larger devices)",
                    event,
                    about=[about.message(event), about.missing(device, "Vote")],
                )

    def _record_victory(self, announcement: Event) -> None:
        """Replace the duties of a new leader with the duty to tell each smaller device."""
        leader = announcement.device
        self._finished_devices.add(leader)
        self._drop_duties(leader, _ANSWER, _ELECTION)
        for follower in range(leader):
            if follower not in self._failed_devices:
                self._duties[_Duty(leader, _ANNOUNCEMENT, follower)] = announcement

    def _report_overdue_duty(self, now: int) -> None:
        """Report the oldest open duty if its grace period has passed."""
        if not self._duties or self._has_other_messages or self.has_own_clocks:
            return
        duty, cause = next(iter(self._duties.items()))
        if now - cause.time <= GRACE_PERIOD:
            return
        if cause.kind == "receive":
            subject = about.ignored(cause)
        else:
            subject = about.message(cause, "destination")
        omission = _OMISSION_TEXTS[duty.action].format(duty.peer)
        self.violated(f"device {duty.device} {omission}", cause, about=subject)


class FreeVotes(Property):
    """What takes the place of these rules on the template of the original course."""

    name = ElectionRules.name
    sentence = ElectionRules.sentence

    def not_judged(self) -> str:
        """Return why no vote is checked."""
        return "the original course does not say what a Vote means"
