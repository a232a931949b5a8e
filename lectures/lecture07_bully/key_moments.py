"""Key moments of lecture 7: why a device announces itself, or starts its election again."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from emulators.api.lectures import Event, KeyMoments, Turn, words


class BullyMoments(KeyMoments):
    """Remembers whom each device has asked in its latest election, and who has answered."""

    def __init__(self) -> None:
        self._asked: defaultdict[int, set[int]] = defaultdict(set)
        self._answered: defaultdict[int, set[int]] = defaultdict(set)
        self._leaders: set[int] = set()

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report the last send of an announcement, or of a repeated election."""
        device = turn.actor
        if turn.of_kind("crash"):
            self._leaders.discard(device)
            self._asked.pop(device, None)
            self._answered.pop(device, None)
        for event in turn.received("Vote"):
            if event.envelope.sender > device and not event.envelope.field("decided"):
                self._answered[device].add(event.envelope.sender)

        elections = []
        announcements = []
        for event in turn.sent("Vote"):
            envelope = event.envelope
            if envelope.field("decided"):
                if envelope.field("vote") == device:
                    announcements.append(event)
            elif envelope.destination > device:
                elections.append(event)

        if elections:
            yield from self._start_election(turn, elections)
        if announcements and device not in self._leaders:
            yield announcements[-1], self._explain_announcement(turn)
            self._leaders.add(device)

    def _start_election(self, turn: Turn, sends: list[Event]) -> Iterator[tuple[Event, str]]:
        device = turn.actor
        answered = self._answered.pop(device, set())
        self._asked[device] = {event.envelope.destination for event in sends}
        if answered and not self._leaders and not turn.received():
            reason = f"{words.devices(answered)} answered, but no leader has followed"
            yield sends[-1], f"device {device} starts again: {reason}"

    def _explain_announcement(self, turn: Turn) -> str:
        device = turn.actor
        asked = self._asked[device]
        answered = self._answered[device]
        if answered:
            return f"device {device} claims the lead, although {words.devices(answered)} answered"
        if device == len(turn.devices) - 1:
            reason = "no device is larger"
        elif asked:
            reason = f"it got no answer from {words.devices(asked)}"
        else:
            return f"device {device} claims the lead without asking the larger devices"
        if self._leaders:
            return f"device {device} leads as well as {words.devices(self._leaders)}: {reason}"
        return f"device {device} becomes the leader: {reason}"
