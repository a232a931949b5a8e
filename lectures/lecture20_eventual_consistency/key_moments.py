"""Key moments of lecture 20: how concurrent updates are resolved, and when the replicas agree.

A student's data type may keep its state in any form. So which updates a replica knows is worked out
from the operations and the messages, and the replica is only asked for its value.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words
from lectures.lecture20_eventual_consistency.given import (
    HOME,
    STAND_INS,
    BaseRegister,
    BaseSet,
    Elements,
    Replica,
    Shopper,
    StorageNode,
    in_words,
    snapshot,
)

Moments = Iterator[tuple[Event, str]]
Knowledge = frozenset[int]
"""Some updates, each by its position among all updates of the run."""

_VERBS = {
    "add": "adds",
    "remove": "removes",
    "write": "writes",
    "increment": "increments by",
    "decrement": "decrements by",
}
"""By method that updates a replica."""


class _Update(NamedTuple):
    replica: int
    method: str
    argument: Any
    past: Knowledge
    """The updates that its replica knew when it was made."""


def _value_of(device: Any) -> Any:
    """Return what a device shows, or None if its program cannot say."""
    try:
        return snapshot(device.value())
    except Exception:
        return None


def _has_element(value: Any, element: Any) -> bool:
    return isinstance(value, Elements) and element in value


class ReplicaMoments(KeyMoments):
    """Finds the key moments of the replicated data types, and of the cart."""

    def __init__(self) -> None:
        self._updates: list[_Update] = []
        self._known: defaultdict[int, Knowledge] = defaultdict(frozenset)  # by replica
        self._in_transit: dict[int, Knowledge] = {}  # by the serial of a message
        self._is_certain = True
        """False after a crash, which loses updates, or a student's message, which may carry any."""
        self._do_all_agree = False  # as the last key moment says
        self._winning_element: Any = None  # of the last add that has won since all agreed

    def read(self, device: Any) -> Any:
        """Return the values that a stand-in holds."""
        is_stand_in = isinstance(device, StorageNode) and device.index in STAND_INS
        return _value_of(device) if is_stand_in else None

    def describe(self, turn: Turn) -> Moments:
        """Yield the key moments of a replica, a client or a stand-in."""
        if isinstance(turn.device, Replica):
            yield from self._describe_replica(turn)
        elif isinstance(turn.device, Shopper):
            yield from _describe_siblings(turn)
        elif isinstance(turn.before, Elements) and isinstance(turn.after, Elements):
            yield from _describe_stand_in(turn)

    def _describe_replica(self, turn: Turn) -> Moments:
        replica = turn.actor
        merge = None
        known_before = self._known[replica]
        for event in turn.events:
            known = self._known[replica]
            is_foreign = event.kind == "receive" and not event.envelope.is_a("State")
            if event.kind == "crash" or is_foreign:
                self._is_certain = False
            elif event.kind == "invoke":
                yield from self._describe_operation(event)
            elif event.kind == "send" and event.envelope.is_a("State"):
                self._in_transit[event.envelope.serial] = known
            elif event.kind == "receive":
                received = self._in_transit.get(event.envelope.original, known)
                if not received <= known:
                    self._known[replica] = known | received
                    merge = event
        if merge is not None and self._is_certain:
            sentence = self._explain_merge(turn, known_before)
            if sentence:
                yield merge, sentence

    def _describe_operation(self, invocation: Event) -> Moments:
        method, argument, _key = invocation.subject
        if method not in _VERBS:
            return
        known = self._known[invocation.device]
        self._known[invocation.device] = known | {len(self._updates)}
        self._updates.append(_Update(invocation.device, method, argument, known))
        if self._is_certain and (sentence := self._explain_update()):
            yield invocation, sentence

    def _explain_update(self) -> str:
        """Say that the last update conflicts with one that is unseen, or ends an agreement."""
        *earlier_updates, update = self._updates
        has_ended_agreement = self._do_all_agree
        self._do_all_agree = False
        action = f"device {update.replica} {_VERBS[update.method]} {in_words(update.argument)}"
        for number, other in enumerate(earlier_updates):
            is_opposite = {update.method, other.method} == {"add", "remove"}
            if is_opposite and other.argument == update.argument and number not in update.past:
                return f"{action} without having seen device {other.replica}'s {other.method}"
        return f"{action}, which no other replica knows yet" if has_ended_agreement else ""

    def _explain_merge(self, turn: Turn, known_before: Knowledge) -> str:
        """Say which of some concurrent updates wins, or that all replicas agree."""
        data = peek.attribute(turn.device, "data")
        if isinstance(data, BaseSet):
            conflict = self._explain_winning_add(turn, known_before)
            return self._explain_agreement(turn) or conflict  # an agreement names the winner too
        if isinstance(data, BaseRegister):
            return self._explain_winning_write(turn, known_before) or self._explain_agreement(turn)
        return self._explain_agreement(turn)

    def _explain_winning_add(self, turn: Turn, known_before: Knowledge) -> str:
        known = self._known[turn.actor]
        new_updates = [self._updates[number] for number in sorted(known - known_before)]
        for element in dict.fromkeys(update.argument for update in new_updates):
            add = self._winning_add(element, known)
            if add is None or self._winning_add(element, known_before) is not None:
                continue
            if _has_element(_value_of(turn.device), element):
                self._winning_element = element
                wins = f"device {add.replica}'s add of {in_words(element)} wins"
                if add.replica != turn.actor:
                    wins += f" at device {turn.actor}"
                return f"{wins}: the remove had not seen it"
        return ""

    def _winning_add(self, element: Any, known: Knowledge) -> _Update | None:
        """Return a known add that no known remove has seen, if one of those is concurrent."""
        updates = self._updates
        of_element = [number for number in sorted(known) if updates[number].argument == element]
        removes = {number for number in of_element if updates[number].method == "remove"}
        for number in of_element:
            update = updates[number]
            if update.method != "add" or removes <= update.past:
                continue
            if not any(number in updates[remove].past for remove in removes):
                return update
        return None

    def _explain_winning_write(self, turn: Turn, known_before: Knowledge) -> str:
        writes = self._latest_writes(self._known[turn.actor])
        value = _value_of(turn.device)
        losers = [write for write in writes if write.argument != value]
        if not 0 < len(losers) < len(writes) or writes == self._latest_writes(known_before):
            return ""
        keeps = f"device {turn.actor} keeps {in_words(value)}, not {in_words(losers[0].argument)}"
        return f"{keeps}: of concurrent writes, one must win"

    def _latest_writes(self, known: Knowledge) -> list[_Update]:
        """Return the known writes that no other known write has seen."""
        last_by_replica = {self._updates[number].replica: number for number in sorted(known)}
        candidates = sorted(last_by_replica.values())
        return [
            self._updates[number]
            for number in candidates
            if not any(number in self._updates[other].past for other in candidates)
        ]

    def _explain_agreement(self, turn: Turn) -> str:
        """Say that all replicas know all updates and show the same value, if they do."""
        update_count = len(self._updates)
        if any(len(self._known[index]) < update_count for index in range(len(turn.devices))):
            return ""
        value = _value_of(turn.device)
        if value is None or any(_value_of(device) != value for device in turn.devices):
            return ""
        self._do_all_agree = True
        agree = f"all replicas show {in_words(value)}"
        element = self._winning_element
        self._winning_element = None
        if _has_element(value, element) and self._winning_add(element, self._known[turn.actor]):
            return f"{agree}: the add has won over the concurrent remove"
        if update_count == 1:
            return f"{agree}: the update has reached each of them"
        return f"{agree}: each has merged all {update_count} updates"


def _describe_siblings(turn: Turn) -> Moments:
    for response in turn.of_kind("respond"):
        found = response.subject
        if isinstance(found, Elements) and len(found) > 1:
            siblings = words.listed([in_words(value) for value in found])
            yield response, f"device {turn.actor} reads {siblings}: the cart keeps them as siblings"


def _describe_stand_in(turn: Turn) -> Moments:
    receipts = turn.received()
    if not receipts:
        return
    stands_in = f"device {turn.actor} stands in for a home node"
    for value in turn.after:
        if value not in turn.before:
            yield receipts[-1], f"{stands_in}, and stores {in_words(value)}"
    for value in turn.before:
        is_home = any(_has_element(_value_of(turn.devices[home]), value) for home in HOME)
        if value not in turn.after and is_home:
            yield receipts[-1], f"device {turn.actor} drops {in_words(value)}: a home node has it"
