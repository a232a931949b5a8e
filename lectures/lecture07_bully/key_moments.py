"""The key moments of lecture 7: why a device announces itself, or starts its election again."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words


class BullyMoments(KeyMoments):
    """Remembers whom each device has asked in its latest election, and who has answered."""

    def __init__(self) -> None:
        self._addressees: defaultdict[int, set[int]] = defaultdict(set)
        self._responders: defaultdict[int, set[int]] = defaultdict(set)
        self._leaders: set[int] = set()
        self._returning_devices: set[int] = set()  # restarted, and still without a leader

    def read(self, device: object) -> int | None:
        """Return the leader that a device knows."""
        return peek.whole(peek.attribute(device, "leader"))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Track the votes of a turn, and yield captions for a retried election and a new leader.

        A vote that is `decided` announces a leader. An undecided vote is a question if it goes to a
        larger device, and an answer if it comes from a larger device.
        """
        device = turn.actor
        if turn.of_kind("crash"):
            self._leaders.discard(device)
            self._addressees.pop(device, None)
            self._responders.pop(device, None)
        for event in turn.received("Vote"):
            if event.envelope.sender > device and not event.envelope.field("decided"):
                self._responders[device].add(event.envelope.sender)

        election_sends = []
        announcements = []
        for event in turn.sent("Vote"):
            envelope = event.envelope
            if envelope.field("decided"):
                if envelope.field("vote") == device:
                    announcements.append(event)
            elif envelope.destination > device:
                election_sends.append(event)

        if election_sends:
            yield from self._start_election(turn, election_sends)
        if announcements and device not in self._leaders:
            yield announcements[-1], self._explain_announcement(turn), "leader"
            self._leaders.add(device)
        yield from self._track_role(turn)

    def _track_role(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Note who is back and who no longer leads, and yield a caption if a leader gives way."""
        device = turn.actor
        if turn.of_kind("restart"):
            self._returning_devices.add(device)
        elif turn.after is not None:
            self._returning_devices.discard(device)
        if turn.before == device and turn.after != device:
            self._leaders.discard(device)
            if turn.after is not None and turn.after > device:
                caption = f"device {device} gives way: device {turn.after} is larger"
                yield turn.last, caption, "giving way"

    def _start_election(self, turn: Turn, sends: list[Event]) -> Iterator[tuple[Event, str, str]]:
        """Record whom a device asks in a new election, and yield a caption if it is a retry.

        It is a retry if a larger device has answered last time, but the device has then timed out
        without any leader being announced.
        """
        device = turn.actor
        earlier_responders = self._responders.pop(device, set())
        self._addressees[device] = {event.envelope.destination for event in sends}
        has_timed_out = turn.before is None and not turn.received()
        if earlier_responders and has_timed_out and not self._leaders:
            reason = f"{words.devices(earlier_responders)} answered, but no leader has followed"
            yield sends[-1], f"device {device} starts again: {reason}", "retry"

    def _explain_announcement(self, turn: Turn) -> str:
        """Return a caption that says why a device may announce itself, or why it should not."""
        device = turn.actor
        addressees = self._addressees[device]
        responders = self._responders[device]
        if responders:
            return f"device {device} claims the lead, although {words.devices(responders)} answered"
        if device == len(turn.devices) - 1:
            reason = "no device is larger"
        elif addressees:
            reason = f"it got no answer from {words.devices(addressees)}"
        else:
            return f"device {device} claims the lead without asking the larger devices"
        if device in self._returning_devices:
            return f"device {device} is back, and claims the lead: {reason}"
        if self._leaders:
            return f"device {device} leads as well as {words.devices(self._leaders)}: {reason}"
        return f"device {device} becomes the leader: {reason}"
