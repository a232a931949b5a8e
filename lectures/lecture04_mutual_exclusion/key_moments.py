"""Key moments of lecture 4: why a device is the next to enter, and why one becomes the leader."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words

Moments = Iterator[tuple[Event, str]]


class _State(NamedTuple):
    waiting: list[int]
    """The devices whose requests this one has queued."""
    is_leader: bool


def _indices(collection: object) -> list[int]:
    """Return a list of device indices as a copy, and an empty list for anything else."""
    if isinstance(collection, list) and all(isinstance(index, int) for index in collection):
        return list(collection)
    return []


def _of_type(events: list[Event], type_name: str) -> list[Event]:
    """Return the events whose message is a REQUEST, a GRANT or a RELEASE."""
    types = (getattr(event.envelope.fields.get("_type"), "name", "") for event in events)
    return [event for event, name in zip(events, types, strict=True) if name == type_name]


class MutexMoments(KeyMoments):
    """Finds the key moments of all algorithms of the lecture, each known by its given class."""

    def __init__(self) -> None:
        self._describers: dict[type, Callable[[Turn], Moments]] = {}  # by class of device
        self._askers: list[int] = []  # that wait for the token, in the order of their requests
        self._token_queue: list[int] = []  # as the token was last sent
        self._token_reasons: dict[int, str] = {}  # by the serial of a token in transit
        self._has_heard_larger: set[int] = set()  # in a bully election
        self._voting = _Voting()

    def read(self, device: Any) -> _State:
        """Return a device's queue, and whether it leads."""
        is_leader = peek.attribute(device, "leader", int) == peek.index(device)
        return _State(_indices(peek.attribute(device, "waiting")), is_leader)

    def describe(self, turn: Turn) -> Moments:
        """Yield the key moments of the algorithm that the device runs."""
        device_class = type(turn.device)
        if device_class not in self._describers:
            self._describers[device_class] = self._choose_describer(turn.device)
        return self._describers[device_class](turn)

    def _choose_describer(self, device: object) -> Callable[[Turn], Moments]:
        if peek.is_a(device, "SuzukiKasami"):
            return self._describe_token
        if peek.is_a(device, "Maekawa"):
            return self._voting.describe
        if peek.is_a(device, "Coordinator"):
            return _describe_grant
        if peek.is_a(device, "ChangRoberts"):
            return _describe_ring_election
        if peek.is_a(device, "Bully"):
            return self._describe_bully_election
        return _describe_entry

    def _describe_token(self, turn: Turn) -> Moments:
        """Explain a token when it arrives: only its holder shows its queue and its vector."""
        for receipt in turn.received("SKToken"):
            if sentence := self._token_reasons.pop(receipt.envelope.serial, ""):
                entries = turn.of_kind("enter")
                yield (entries[0] if entries else receipt), sentence
        for send in turn.sent():
            if send.envelope.is_a("SKToken"):
                receiver = send.envelope.destination
                queue = _indices(send.envelope.field("queue"))
                reason = self._explain_token(turn, receiver, queue)
                self._token_reasons[send.envelope.serial] = reason
                self._token_queue = queue
                self._askers = [asker for asker in self._askers if asker != receiver]
            elif turn.actor not in self._askers and _of_type([send], "REQUEST"):
                self._askers.append(turn.actor)

    def _explain_token(self, turn: Turn, receiver: int, queue: list[int]) -> str:
        """Say why the token of Suzuki and Kasami goes to a device, with this queue behind it."""
        if receiver not in self._askers:
            return ""
        gets_token = f"device {receiver} gets the token"
        if self._token_queue:
            is_first = receiver == self._token_queue[0]
            return f"{gets_token}: it was first in the token's queue" if is_first else ""
        if not queue:
            return f"{gets_token}: it has asked, and device {turn.actor} was not using it"
        if receiver > min(queue):
            return ""
        first_asker = next(asker for asker in self._askers if asker in (receiver, *queue))
        if first_asker == receiver:
            return f"{gets_token}: of those waiting, its index is lowest"
        return f"device {first_asker} asked first, but {gets_token}: its index is lower"

    def _describe_bully_election(self, turn: Turn) -> Moments:
        actor = turn.actor
        if any(receipt.envelope.sender > actor for receipt in turn.received()):
            self._has_heard_larger.add(actor)
        if not turn.after.is_leader or turn.before.is_leader:
            return
        if actor == len(turn.devices) - 1:
            yield turn.last, f"device {actor} becomes the leader: it has the largest index"
        elif actor not in self._has_heard_larger:
            yield turn.last, f"device {actor} becomes the leader: no larger device has answered"


class _Voting:
    """Follows the votes of Maekawa's algorithm, to find devices that wait for each other."""

    def __init__(self) -> None:
        self._holders: dict[int, int] = {}  # by voter: who has its vote, and has not entered yet
        self._queues: dict[int, list[int]] = {}  # by voter
        self._is_stuck = False  # as the last key moment says

    def describe(self, turn: Turn) -> Moments:
        voter = turn.actor
        self._queues[voter] = turn.after.waiting
        grants = _of_type(turn.sent(), "GRANT")
        if grants:
            self._holders[voter] = grants[-1].envelope.destination
        if turn.of_kind("enter") or turn.of_kind("crash"):
            self._is_stuck = False
            holders = self._holders.items()
            self._holders = {other: holder for other, holder in holders if holder != turn.actor}
            yield from _describe_entry(turn)
            return

        changes = grants or _of_type(turn.received(), "REQUEST")
        if not changes or self._is_stuck or voter not in self._holders:
            return
        if circle := self._circle_through(voter):
            self._is_stuck = True
            # It is not called a deadlock, because a student's voters may ask for their votes back.
            other = "the other" if len(circle) == 2 else "another of them"
            yield changes[-1], f"{words.devices(circle)} each wait for a vote that {other} has"

    def _circle_through(self, voter: int) -> list[int]:
        """Return devices that wait for each other, one of them for the vote of this voter."""
        holder = self._holders[voter]
        chains = deque([[waiter] for waiter in self._queues[voter] if waiter != holder])
        visited = set(self._queues[voter])
        while chains:
            chain = chains.popleft()
            for waiter in self._waiting_for(chain[-1]):
                if waiter == holder:
                    return sorted([*chain, holder])
                if waiter not in visited:
                    visited.add(waiter)
                    chains.append([*chain, waiter])
        return []

    def _waiting_for(self, device: int) -> Iterator[int]:
        for voter, holder in self._holders.items():
            if holder == device:
                yield from self._queues[voter]


def _describe_ring_election(turn: Turn) -> Moments:
    if not turn.after.is_leader or turn.before.is_leader:
        return
    for receipt in turn.received("Vote"):
        if receipt.envelope.field("vote") == turn.actor:
            yield receipt, f"device {turn.actor} becomes the leader: its own index has come back"


def _describe_grant(turn: Turn) -> Moments:
    """Say why the coordinator lets a device enter."""
    requests = _of_type(turn.received(), "REQUEST")
    queue = turn.before.waiting + [request.envelope.sender for request in requests]
    for grant in _of_type(turn.sent(), "GRANT"):
        receiver = grant.envelope.destination
        if queue == [receiver]:
            yield grant, f"device {receiver} gets the grant: no other request is waiting"
        elif queue and queue[0] == receiver:
            yield grant, f"device {receiver} gets the grant: its request arrived first"


def _describe_entry(turn: Turn) -> Moments:
    for entry in turn.of_kind("enter"):
        if sentence := _explain_entry(turn):
            yield entry, sentence


def _explain_entry(turn: Turn) -> str:
    """Say why a device enters the critical section, or return an empty string."""
    device = turn.device
    enters = f"device {turn.actor} enters"
    grants = peek.attribute(device, "grants", int)
    if peek.is_a(device, "TokenRing") and peek.attribute(device, "has_token", bool):
        return f"{enters}: it holds the token that goes around the ring"
    if peek.is_a(device, "Maekawa"):
        voters = peek.attribute(device, "voting_set", peek.COLLECTIONS) or ()
        if grants == len(voters):
            return f"{enters}: it has all {grants} votes of its voting set"
    if peek.is_a(device, "RicartAgrawala") and grants == len(turn.devices) - 1:
        return _explain_order_of_stamps(turn) or f"{enters}: all others have granted its request"
    return ""


def _explain_order_of_stamps(turn: Turn) -> str:
    """Say why a device of Ricart and Agrawala enters before the next one that it has deferred."""
    requests = []
    for index in (turn.actor, *turn.after.waiting):
        stamp = peek.attribute(turn.devices[index], "request_time", int)
        if stamp is None:
            return ""
        requests.append((stamp, index))
    requests.sort()
    if len(requests) < 2:
        return ""
    (stamp, first), (next_stamp, second) = requests[:2]
    if first != turn.actor or first == second:
        return ""
    enters = f"device {first} enters before device {second}"
    if stamp == next_stamp:
        return f"{enters}: same stamp, but a lower index"
    return f"{enters}: stamp {stamp} is older than {next_stamp}"
