"""The key moments of lecture 4: why a device is the next to enter, and why one becomes the leader.

A key moment is an event with a caption. The functions called `explain_…` return such a caption with
its topic, or None if the run does not bear it out, since a student may have changed the algorithm.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words

Moments = Iterator[tuple[Event, str, str]]
"""Events with their captions and topics."""


class _Caption(NamedTuple):
    text: str
    topic: str


class _MutexState(NamedTuple):
    """What is remembered of a device from one turn to the next."""

    waiting: list[int]
    """The devices whose requests this one has queued."""
    is_leader: bool


def _copy_indices(value: object) -> list[int]:
    """Return a copy of `value` if it is a list of device indices, and otherwise an empty list."""
    if isinstance(value, list) and all(isinstance(index, int) for index in value):
        return list(value)
    return []


def _has_type(event: Event, type_name: str) -> bool:
    """Return whether the message of an event has a type such as "REQUEST" or "GRANT"."""
    message_type = event.envelope.fields.get("_type")
    return getattr(message_type, "name", "") == type_name


def _filter_by_type(events: list[Event], type_name: str) -> list[Event]:
    return [event for event in events if _has_type(event, type_name)]


class MutexMoments(KeyMoments):
    """Finds the key moments of all algorithms of the lecture, each known by its provided class."""

    def __init__(self) -> None:
        self._describers: dict[type, Callable[[Turn], Moments]] = {}  # by class of device
        self._suzuki_kasami = _SuzukiKasamiNarrator()
        self._maekawa = _MaekawaNarrator()
        self._bully = _BullyNarrator()

    def read(self, device: Any) -> _MutexState:
        """Return a device's queue, and whether it is the leader."""
        waiting = _copy_indices(peek.attribute(device, "waiting"))
        is_leader = peek.attribute(device, "leader", int) == peek.index(device)
        return _MutexState(waiting, is_leader)

    def describe(self, turn: Turn) -> Moments:
        """Yield the key moments of a turn, according to the algorithm that its device runs."""
        device_class = type(turn.device)
        if device_class not in self._describers:
            self._describers[device_class] = self._choose_describer(turn.device)
        return self._describers[device_class](turn)

    def _choose_describer(self, device: object) -> Callable[[Turn], Moments]:
        """Return the function that finds the key moments of a device's algorithm."""
        if peek.is_a(device, "SuzukiKasami"):
            return self._suzuki_kasami.describe
        if peek.is_a(device, "Maekawa"):
            return self._maekawa.describe
        if peek.is_a(device, "Coordinator"):
            return _describe_grants
        if peek.is_a(device, "ChangRoberts"):
            return _describe_ring_election
        if peek.is_a(device, "Bully"):
            return self._bully.describe
        return _describe_entries


# -- mutual exclusion


class _SuzukiKasamiNarrator:
    """Follows the requests and the token, to say why a device is the next to get the token."""

    def __init__(self) -> None:
        self._requesters: list[int] = []  # waiting for the token, in the order of their requests
        self._previous_queue: list[int] = []  # the token's queue when it was last sent
        self._captions: dict[int, _Caption | None] = {}  # by the serial of a token in transit

    def describe(self, turn: Turn) -> Moments:
        """Track the requests and the token in a turn, and yield a caption if the token arrives.

        The caption is written when the token is sent. It is shown only on arrival, because the
        picture draws the token's queue at the device that holds the token.
        """
        entries = turn.of_kind("enter")
        for receipt in turn.received("SKToken"):
            if caption := self._captions.pop(receipt.envelope.serial, None):
                event = entries[0] if entries else receipt
                yield event, caption.text, caption.topic
        for send in turn.sent():
            if send.envelope.is_a("SKToken"):
                self._note_handover(turn.actor, send)
            elif turn.actor not in self._requesters and _has_type(send, "REQUEST"):
                self._requesters.append(turn.actor)

    def _note_handover(self, sender: int, send: Event) -> None:
        """Store the caption for a token that is sent, and count its receiver as served."""
        receiver = send.envelope.destination
        queue = _copy_indices(send.envelope.field("queue"))
        self._captions[send.envelope.serial] = self._explain_handover(sender, receiver, queue)
        self._previous_queue = queue
        if receiver in self._requesters:
            self._requesters.remove(receiver)

    def _explain_handover(self, sender: int, receiver: int, queue: list[int]) -> _Caption | None:
        """Say why `receiver` is the next to get the token, or return None if that is unclear.

        `queue` has the devices that still wait in the token's queue. The provided algorithm serves
        the queue in order, and appends new requesters in the order of their indices.
        """
        if receiver not in self._requesters:
            return None
        action = f"device {receiver} gets the token"
        if self._previous_queue:
            if receiver != self._previous_queue[0]:
                return None
            return _Caption(f"{action}: it was first in the token's queue", "queue")
        if not queue:
            return _Caption(
                f"{action}: it has asked, and device {sender} was not using it", "idle token"
            )
        if receiver > min(queue):
            return None
        contenders = {receiver, *queue}
        first_requester = next(device for device in self._requesters if device in contenders)
        if first_requester == receiver:
            return _Caption(f"{action}: of those waiting, its index is lowest", "lowest index")
        overtaking = f"device {first_requester} asked first, but {action}"
        return _Caption(f"{overtaking}: its index is lower", "overtaking")


class _MaekawaNarrator:
    """Follows the votes of Maekawa's algorithm, to find devices that wait for each other."""

    def __init__(self) -> None:
        self._holders: dict[int, int] = {}  # by voter: who has its vote, and has not entered yet
        self._queues: dict[int, list[int]] = {}  # by voter: who waits for its vote
        self._has_reported_cycle = False  # since the last entry or crash

    def describe(self, turn: Turn) -> Moments:
        """Track the votes in a turn, and yield a caption for an entry or for a cycle of waiting.

        A cycle can form when a voter grants its vote, or when it queues a request.
        """
        device = turn.actor
        self._queues[device] = turn.after.waiting
        grants = _filter_by_type(turn.sent(), "GRANT")
        if grants:
            self._holders[device] = grants[-1].envelope.destination
        for loss in _filter_by_type(turn.of_kind("lose"), "GRANT"):
            self._holders.pop(loss.envelope.sender, None)
        for crashed_device in turn.crashed:
            self._holders.pop(crashed_device, None)
            self._forget_holder(crashed_device)

        if turn.of_kind("enter") or turn.of_kind("crash"):
            self._has_reported_cycle = False
            self._forget_holder(device)
            yield from _describe_entries(turn)
        elif grants:
            yield from self._describe_cycle(device, grants[-1])
        elif requests := _filter_by_type(turn.received(), "REQUEST"):
            yield from self._describe_cycle(device, requests[-1])

    def _forget_holder(self, device: int) -> None:
        """Stop tracking the votes that `device` holds.

        It has entered or crashed, so it waits for no vote, and cannot be part of a cycle.
        """
        self._holders = {
            voter: holder for voter, holder in self._holders.items() if holder != device
        }

    def _describe_cycle(self, voter: int, event: Event) -> Moments:
        """Yield a caption for `event` if devices now wait for each other's votes in a cycle.

        Only a cycle that involves the vote of `voter` counts. After one such caption, there is no
        other until a device enters or crashes.
        """
        if self._has_reported_cycle or voter not in self._holders:
            return
        if cycle := self._find_cycle(voter):
            self._has_reported_cycle = True
            # It is not called a deadlock, because a student's voters may ask for their votes back.
            holder = "the other" if len(cycle) == 2 else "another of them"
            caption = f"{words.devices(cycle)} each wait for a vote that went to {holder}"
            yield event, caption, "cycle"

    def _find_cycle(self, voter: int) -> list[int]:
        """Return the sorted devices of a cycle in which each waits for a vote that another holds.

        The cycle must include the holder of `voter`'s vote, and a device that waits for this vote.
        The search is breadth-first, so it finds a shortest cycle. The result is empty if there is
        none.
        """
        holder = self._holders[voter]
        # In a chain, each device waits for a vote that the one before it holds.
        chains = deque([waiter] for waiter in self._queues[voter] if waiter != holder)
        visited = set(self._queues[voter])
        while chains:
            chain = chains.popleft()
            for waiter in self._iter_blocked_devices(chain[-1]):
                if waiter == holder:
                    return sorted([*chain, holder])
                if waiter not in visited:
                    visited.add(waiter)
                    chains.append([*chain, waiter])
        return []

    def _iter_blocked_devices(self, device: int) -> Iterator[int]:
        """Yield the devices that wait for a vote that `device` holds."""
        for voter, holder in self._holders.items():
            if holder == device:
                yield from self._queues[voter]


def _describe_grants(turn: Turn) -> Moments:
    """Yield a caption that says why the coordinator lets a device enter."""
    requests = _filter_by_type(turn.received(), "REQUEST")
    queue = turn.before.waiting + [request.envelope.sender for request in requests]
    for grant in _filter_by_type(turn.sent(), "GRANT"):
        receiver = grant.envelope.destination
        action = f"device {turn.actor} sends the grant to device {receiver}"
        if queue == [receiver]:
            yield grant, f"{action}: no other was waiting", "free grant"
        elif queue and queue[0] == receiver:
            yield grant, f"{action}: its request arrived first", "queued grant"


def _describe_entries(turn: Turn) -> Moments:
    """Yield each entry into the critical section whose reason is known, with that reason."""
    for entry in turn.of_kind("enter"):
        if caption := _explain_entry(turn):
            yield entry, caption.text, caption.topic


def _explain_entry(turn: Turn) -> _Caption | None:
    """Say why a device enters the critical section, or return None."""
    device = turn.device
    action = f"device {turn.actor} enters"
    grant_count = peek.attribute(device, "grants", int)
    if peek.is_a(device, "TokenRing") and peek.attribute(device, "has_token", bool):
        return _Caption(f"{action}: it holds the token that goes around the ring", "entry")
    if peek.is_a(device, "Maekawa"):
        voters = peek.attribute(device, "voting_set", peek.COLLECTIONS) or ()
        if grant_count == len(voters):
            return _Caption(f"{action}: it has all {grant_count} votes of its voting set", "entry")
    if peek.is_a(device, "RicartAgrawala") and grant_count == len(turn.devices) - 1:
        if caption := _explain_stamp_order(turn):
            return caption
        return _Caption(f"{action}: all others have granted its request", "entry")
    return None


def _explain_stamp_order(turn: Turn) -> _Caption | None:
    """Return a caption that says why a `RicartAgrawala` device enters before a rival.

    The rival is the device with the oldest request that the entering device has deferred. There
    is no caption if there is no rival, or if the timestamps do not explain the order.
    """
    # A request that arrives after the last grant is deferred whatever its stamp is.
    rivals = set(turn.after.waiting)
    for receipt in reversed(turn.received()):
        if _has_type(receipt, "GRANT"):
            break
        rivals.discard(receipt.envelope.sender)

    requests = []
    for index in (turn.actor, *rivals):
        stamp = peek.attribute(turn.devices[index], "request_time", int)
        if stamp is None:
            return None
        requests.append((stamp, index))
    if len(requests) < 2:
        return None

    requests.sort()
    first_stamp, first_device = requests[0]
    second_stamp, second_device = requests[1]
    if first_device != turn.actor or first_device == second_device:
        return None
    action = f"device {first_device} enters before device {second_device}"
    if first_stamp == second_stamp:
        return _Caption(f"{action}: same stamp, but a lower index", "tie")
    return _Caption(f"{action}: stamp {first_stamp} is older than {second_stamp}", "older stamp")


# -- elections


def _has_become_leader(turn: Turn) -> bool:
    return bool(turn.after.is_leader and not turn.before.is_leader)


def _describe_ring_election(turn: Turn) -> Moments:
    """Yield captions for the votes that a `ChangRoberts` device drops, or that make it leader."""
    yield from _describe_dropped_candidates(turn)
    if not _has_become_leader(turn):
        return
    for receipt in turn.received("Vote"):
        if receipt.envelope.field("vote") == turn.actor:
            caption = f"device {turn.actor} becomes the leader: its own index has come back"
            yield receipt, caption, "leader"


def _describe_dropped_candidates(turn: Turn) -> Moments:
    """Yield a caption for each smaller candidate that a participant neither sends nor replaces."""
    if not peek.attribute(turn.device, "participated", bool) or turn.of_kind("fail"):
        return
    sent_candidates = [send.envelope.field("vote") for send in turn.sent("Vote")]
    for receipt in turn.received("Vote"):
        candidate = peek.whole(receipt.envelope.field("vote"))
        if candidate is None or candidate >= turn.actor or receipt.envelope.field("decided"):
            continue
        if candidate not in sent_candidates and turn.actor not in sent_candidates:
            action = f"does not pass on the smaller candidate {candidate}"
            yield receipt, f"device {turn.actor} already takes part, and {action}", "dropped"


class _BullyNarrator:
    """Follows the answers in a Bully election, to say why a device wins it."""

    def __init__(self) -> None:
        self._outranked_devices: set[int] = set()  # They have heard from a larger device.

    def describe(self, turn: Turn) -> Moments:
        """Yield a caption that says why a device becomes the leader in this turn.

        There is no caption if the device has heard from a larger device, and so should not have
        won.
        """
        device = turn.actor
        if any(receipt.envelope.sender > device for receipt in turn.received()):
            self._outranked_devices.add(device)
        if any(send.envelope.destination > device for send in turn.sent()):  # a new election
            self._outranked_devices.discard(device)
        if not _has_become_leader(turn):
            return
        action = f"device {device} becomes the leader"
        if device == len(turn.devices) - 1:
            yield turn.last, f"{action}: it has the largest index", "leader"
        elif device not in self._outranked_devices:
            yield turn.last, f"{action}: no larger device has answered", "leader"
