"""The key moments of lecture 20: how concurrent updates are resolved, and when the replicas agree.

A student's data type may keep its state in any form. So the updates that a replica knows are worked
out from the operations and the messages, and the replica is asked only for its value.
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

Captions = Iterator[tuple[Event, str, str]]
Knowledge = frozenset[int]
"""A set of updates, each given by its position among all updates of the run."""

_VERB_BY_METHOD = {
    "add": "adds",
    "remove": "removes",
    "write": "writes",
    "increment": "increments by",
    "decrement": "decrements by",
}


class _ObservedUpdate(NamedTuple):
    replica: int
    method: str
    argument: Any
    predecessors: Knowledge
    """The updates that its replica knew when it was made."""


def _peek_value(device: Any) -> Any:
    """Return the value of a device, or None if the student's `value` method fails."""
    try:
        return snapshot(device.value())
    except Exception:
        return None


def _has_element(value: Any, element: Any) -> bool:
    return isinstance(value, Elements) and element in value


class ReplicaMoments(KeyMoments):
    """Finds the key moments of the replicated data types, and of Dynamo."""

    def __init__(self) -> None:
        self._updates: list[_ObservedUpdate] = []
        self._knowledge_by_replica: defaultdict[int, Knowledge] = defaultdict(frozenset)
        self._knowledge_by_message: dict[int, Knowledge] = {}
        self._received_states: set[int] = set()  # The serial numbers of their originals.
        # What a replica has heard from another, by receiver and sender.
        self._knowledge_by_link: defaultdict[tuple[int, int], Knowledge] = defaultdict(frozenset)
        # A crash loses updates, and a student's own message may carry any. After either, the
        # knowledge above is only a guess, so there are no more captions.
        self._is_certain = True
        self._has_announced_agreement = False  # Since the last update.
        self._winning_element: Any = None  # Of the last add to win since the replicas last agreed.
        self._open_puts: dict[int, Any] = {}  # The value, by client.

    def read(self, device: Any) -> Any:
        """Return the value of a replica or a stand-in node, or None for any other device.

        The values at the start and the end of a turn become `Turn.before` and `Turn.after`.
        """
        is_stand_in = isinstance(device, StorageNode) and device.index in STAND_INS
        return _peek_value(device) if is_stand_in or isinstance(device, Replica) else None

    def describe(self, turn: Turn) -> Captions:
        """Yield the captions for a turn of a replica, a client or a stand-in."""
        if isinstance(turn.device, Replica):
            yield from self._describe_redundant_states(turn)
            yield from self._describe_replica(turn)
        elif isinstance(turn.device, Shopper):
            yield from self._describe_puts(turn)
            yield from _describe_siblings(turn)
        elif isinstance(turn.before, Elements) and isinstance(turn.after, Elements):
            yield from _describe_stand_in(turn)  # `read` returns None for a home node.

    def _describe_puts(self, turn: Turn) -> Captions:
        """Yield a caption for each put that returns, with the number of its copies at home."""
        for event in turn.events:
            if event.kind == "invoke" and event.subject.name == "put":
                self._open_puts[turn.actor] = event.subject.argument
            elif event.kind in ("refuse", "crash"):
                self._open_puts.pop(turn.actor, None)
            elif event.kind == "respond" and turn.actor in self._open_puts:
                value = self._open_puts.pop(turn.actor)
                count = sum(_has_element(_peek_value(turn.devices[node]), value) for node in HOME)
                action = f"device {turn.actor}'s put of {in_words(value)} returns"
                yield event, f"{action}: it is on {count} of {len(HOME)} home nodes", "put"

    def _describe_replica(self, turn: Turn) -> Captions:
        """Track what a replica learns in a turn, and caption its updates and its last merge.

        A `State` message carries all updates that its sender knew when sending it. A receipt counts
        as a merge if it brings an update that is new to the replica.
        """
        old_knowledge = self._knowledge_by_replica[turn.actor]
        last_merge = None
        for event in turn.events:
            is_custom_receipt = event.kind == "receive" and not event.envelope.is_a("State")
            if event.kind == "crash" or is_custom_receipt:
                self._is_certain = False
            elif event.kind == "invoke":
                yield from self._describe_operation(event)
            elif event.kind == "send" and event.envelope.is_a("State"):
                knowledge = self._knowledge_by_replica[turn.actor]
                self._knowledge_by_message[event.envelope.serial] = knowledge
            elif event.kind == "receive":
                incoming = self._knowledge_by_message.get(event.envelope.original, frozenset())
                if incoming - self._knowledge_by_replica[turn.actor]:
                    self._knowledge_by_replica[turn.actor] |= incoming
                    last_merge = event
        if last_merge is not None and self._is_certain:
            yield from self._describe_merge(turn, last_merge, old_knowledge)

    def _describe_redundant_states(self, turn: Turn) -> Captions:
        """Yield a caption for each duplicated or overtaken state, and say what the replica shows.

        If the value has changed, another state of the same turn may be the cause.
        """
        for receipt in turn.received("State"):
            state = receipt.envelope
            incoming = self._knowledge_by_message.get(state.original, frozenset())
            is_duplicate = state.original in self._received_states
            is_stale = incoming < self._knowledge_by_link[turn.actor, state.sender]
            self._received_states.add(state.original)
            self._knowledge_by_link[turn.actor, state.sender] |= incoming
            if (is_duplicate or is_stale) and self._is_certain and turn.after is not None:
                kind = "the same state again" if is_duplicate else "an outdated state"
                verb = "still shows" if turn.after == turn.before else "shows"
                outcome = f"{verb} {in_words(turn.after)}"
                yield receipt, f"device {turn.actor} merges {kind}, and {outcome}", kind

    def _describe_operation(self, call: Event) -> Captions:
        """Record a call if it is an update, and yield a caption if that update is notable."""
        method = call.subject.name
        if method not in _VERB_BY_METHOD:
            return
        knowledge = self._knowledge_by_replica[call.device]
        number = len(self._updates)
        self._updates.append(_ObservedUpdate(call.device, method, call.subject.argument, knowledge))
        self._knowledge_by_replica[call.device] = knowledge | {number}
        if not self._is_certain:
            return
        yield from self._describe_latest_update(call)
        self._has_announced_agreement = False

    def _describe_latest_update(self, call: Event) -> Captions:
        """Yield a caption for the latest update, which `call` has made, if it is notable.

        An update is notable if it conflicts with a concurrent add or remove of the same element, or
        if it is the first since all replicas agreed.
        """
        *earlier_updates, update = self._updates
        verb = _VERB_BY_METHOD[update.method]
        action = f"device {update.replica} {verb} {in_words(update.argument)}"
        for number, other in enumerate(earlier_updates):
            is_opposite = {update.method, other.method} == {"add", "remove"}
            is_concurrent = number not in update.predecessors
            if is_opposite and is_concurrent and other.argument == update.argument:
                rival = f"device {other.replica}'s {other.method}"
                yield call, f"{action} without having seen {rival}", "concurrent update"
                return
        if self._has_announced_agreement:
            yield call, f"{action}, which no other replica knows yet", "update"

    def _describe_merge(self, turn: Turn, merge: Event, old_knowledge: Knowledge) -> Captions:
        """Yield a caption if a merge resolves a conflict or makes all replicas agree.

        `old_knowledge` has the updates that the replica knew before this turn. If both captions
        apply, a set gets the one about agreement, and a register the one about the conflict.
        """
        data = peek.attribute(turn.device, "data")
        conflict = ""
        if isinstance(data, BaseSet):
            # This comes first because it records the winner, which an agreement then mentions.
            conflict = self._explain_winning_add(turn, old_knowledge)
        elif isinstance(data, BaseRegister):
            conflict = self._explain_winning_write(turn, old_knowledge)
            if conflict:
                yield merge, conflict, "conflict"
                return
        if agreement := self._explain_agreement(turn):
            yield merge, agreement, "agreement"
        elif conflict:
            yield merge, conflict, "conflict"

    def _explain_winning_add(self, turn: Turn, old_knowledge: Knowledge) -> str:
        """Return a caption if a merge has just made an add win over a concurrent remove.

        `old_knowledge` has the updates that the replica knew before this turn. The winning element
        is also recorded, for the caption of the next agreement.
        """
        knowledge = self._knowledge_by_replica[turn.actor]
        new_updates = [self._updates[number] for number in sorted(knowledge - old_knowledge)]
        for update in new_updates:
            element = update.argument
            add = self._find_winning_add(element, knowledge)
            had_won_before = self._find_winning_add(element, old_knowledge) is not None
            if add is None or had_won_before:
                continue
            if _has_element(_peek_value(turn.device), element):
                self._winning_element = element
                outcome = f"device {add.replica}'s add of {in_words(element)} wins"
                if add.replica != turn.actor:
                    outcome += f" at device {turn.actor}"
                return f"{outcome}: the remove had not seen it"
        return ""

    def _find_winning_add(self, element: Any, knowledge: Knowledge) -> _ObservedUpdate | None:
        """Return an add of `element` that wins over a concurrent remove, or None.

        Only the updates in `knowledge` count. An add wins if no remove has seen it, and there is a
        remove that the add has not seen either.
        """
        adds = self._select_updates(knowledge, "add", element)
        removes = self._select_updates(knowledge, "remove", element)
        for number, add in adds.items():
            follows_all_removes = add.predecessors.issuperset(removes)
            is_undone = any(number in remove.predecessors for remove in removes.values())
            if not follows_all_removes and not is_undone:
                return add
        return None

    def _select_updates(
        self, knowledge: Knowledge, method: str, element: Any
    ) -> dict[int, _ObservedUpdate]:
        """Return the updates in `knowledge` that call `method` with `element`, by their number."""
        updates = {}
        for number in sorted(knowledge):
            update = self._updates[number]
            if update.method == method and update.argument == element:
                updates[number] = update
        return updates

    def _explain_winning_write(self, turn: Turn, old_knowledge: Knowledge) -> str:
        """Return a caption if a merge made a register choose among concurrent writes, or else "".

        `old_knowledge` has the updates that the replica knew before this turn. There is no caption
        if it already knew the same concurrent writes.
        """
        writes = self._list_latest_writes(self._knowledge_by_replica[turn.actor])
        value = _peek_value(turn.device)
        losers = [write for write in writes if write.argument != value]
        has_winner = len(losers) < len(writes)
        if not losers or not has_winner or writes == self._list_latest_writes(old_knowledge):
            return ""
        choice = f"{in_words(value)}, not {in_words(losers[0].argument)}"
        return f"device {turn.actor} keeps {choice}: of concurrent writes, one must win"

    def _list_latest_writes(self, knowledge: Knowledge) -> list[_ObservedUpdate]:
        """Return the writes in `knowledge` that have not been overwritten, oldest first.

        Only each replica's last write can qualify, and only if no other write has seen it. So the
        writes in the result are concurrent.
        """
        last_by_replica = {self._updates[number].replica: number for number in sorted(knowledge)}
        candidates = set(last_by_replica.values())
        for number in last_by_replica.values():
            candidates -= self._updates[number].predecessors
        return [self._updates[number] for number in sorted(candidates)]

    def _explain_agreement(self, turn: Turn) -> str:
        """Return a caption if all replicas know all updates and show the same value.

        In that case, also record that the agreement is announced, and forget the last winning add.
        """
        update_count = len(self._updates)
        for replica in range(len(turn.devices)):
            if len(self._knowledge_by_replica[replica]) < update_count:
                return ""
        value = _peek_value(turn.device)
        if value is None or any(_peek_value(device) != value for device in turn.devices):
            return ""

        self._has_announced_agreement = True
        element = self._winning_element
        self._winning_element = None
        knowledge = self._knowledge_by_replica[turn.actor]
        agreement = f"all replicas show {in_words(value)}"
        if _has_element(value, element) and self._find_winning_add(element, knowledge):
            return f"{agreement}: the add has won over the concurrent remove"
        if update_count == 1:
            return f"{agreement}: the update has reached each of them"
        return f"{agreement}: each has merged all {update_count} updates"


def _describe_siblings(turn: Turn) -> Captions:
    """Yield a caption for each get of a client that returns, with its number of values."""
    for response in turn.of_kind("respond"):
        result = response.subject
        if not isinstance(result, Elements):
            continue
        values = words.listed([in_words(value) for value in result])
        if not result:
            yield response, f"device {turn.actor} finds the cart empty", "get"
        elif len(result) == 1:
            yield response, f"device {turn.actor} reads a single version, {values}", "get"
        else:
            siblings = f"{len(result)} concurrent versions, {values}: they are siblings"
            yield response, f"device {turn.actor} reads {siblings}", "siblings"


def _describe_stand_in(turn: Turn) -> Captions:
    """Yield a caption for each value that a message makes a stand-in store or hand off."""
    receipts = turn.received()
    if not receipts:
        return
    receipt = receipts[-1]
    stand_in = f"device {turn.actor}"
    for value in turn.after:
        if value not in turn.before:
            caption = f"{stand_in} stands in for a home node, and stores {in_words(value)}"
            yield receipt, caption, "stand-in"
    for value in turn.before:
        is_at_home = any(_has_element(_peek_value(turn.devices[node]), value) for node in HOME)
        if value not in turn.after and is_at_home:
            yield receipt, f"{stand_in} drops {in_words(value)}: a home node has it", "hand-off"
