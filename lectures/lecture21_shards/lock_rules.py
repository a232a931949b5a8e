"""The property that a key stays locked, and untouched, from a yes until the decision.

It knows the votes and decisions only from the suggested messages, and assumes that these mean what
their docstrings say. A correct program need not agree, so this is no promise of the lecture.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import NamedTuple

from emulators.api.lectures import Event, about, frozen
from lectures.lecture21_shards.groups import GroupProperty, GroupState
from lectures.lecture21_shards.store import shard_of


class _Promise(NamedTuple):
    """What a yes says about one key."""

    attempt: Hashable
    value: object


def _read_values(event: Event) -> dict[str, object]:
    values = event.envelope.field("values")
    return values if isinstance(values, dict) else {}


class LockRules(GroupProperty):
    """A key is left alone from a yes until the decision."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        # By group and key:
        self.promises: dict[tuple[int, str], _Promise] = {}
        self.due_writes: dict[tuple[int, str], _Promise] = {}  # a commit has arrived
        # By group and attempt:
        self.informed: set[tuple[int, Hashable]] = set()
        self.released: set[tuple[int, Hashable]] = set()
        self.voters: set[tuple[int, Hashable]] = set()  # their yes has arrived
        # Attempts:
        self.commits: set[Hashable] = set()
        self.aborts: set[Hashable] = set()
        self.unlocked_early: set[Hashable] = set()  # by the coordinator, before the last yes
        # By client:
        self.latest_requests: dict[int, int] = {}
        self.blocked_at: dict[int, int] = {}  # the group that is handling its request
        # For the report:
        self._votes: dict[tuple[int, str], Event] = {}
        self._late_votes: dict[tuple[int, Hashable], Event] = {}
        self._decisions: dict[Hashable, Event] = {}
        self._releases: dict[Hashable, about.Subject] = {}

    def check_change(self, group: int, before: GroupState, now: GroupState) -> None:
        """Check that the group has kept its promises, and has written what was committed."""
        for key, value in before.values.items():
            shard = about.value(group, "shards", shard_of(key))
            stored = about.value(group, "shards", shard_of(key), "values", key)
            lock = about.value(group, "locks", key)
            is_released = key in before.locks and (key, before.locks[key]) not in now.locks.items()
            if (group, key) in self.promises:
                if key not in now.values:
                    self._report(group, key, "gives away", shard)
                elif is_released:
                    self._report(group, key, "relocks" if key in now.locks else "unlocks", lock)
                elif now.values[key] != value:
                    self._report(group, key, "writes", stored)
            if not is_released:
                continue
            self.released.add((group, before.locks[key]))
            self._releases[before.locks[key]] = lock
            due = self.due_writes.pop((group, key), None)
            if due and now.values.get(key) == due.value:
                reason = f"device {group} unlocks key {key} without writing it"
                reason += f", although attempt {due.attempt} has committed"
                self.violated(reason, *self.latest_turn(group), about=[lock, stored])
            late_vote = self._late_votes.get((group, before.locks[key]))
            if late_vote and now.values.get(key, value) != value:
                reason = f"device {group} writes key {key} for attempt {before.locks[key]}"
                reason += ", which it has locked again after the decision"
                self.violated(reason, *self.latest_turn(group), about=about.message(late_vote))

    def _report(self, group: int, key: str, verb: str, subject: about.Subject) -> None:
        """Report that a group has done something with a key that it has promised to leave alone."""
        attempt = self.promises[group, key].attempt
        reason = f"device {group} {verb} key {key}, although it has voted yes for attempt {attempt}"
        reason += " and has not learned the decision"
        vote = about.message(self._votes[group, key])
        self.violated(reason, *self.latest_turn(group), about=[subject, vote])

    def on_send(self, event: Event) -> None:
        """Check a result, a vote or a decision."""
        message = event.envelope
        if message.is_a("Result") and self.blocked_at.get(message.destination) == event.device:
            for key in _read_values(event):
                if (event.device, key) in self.promises:
                    self._report(event.device, key, "reads", about.message(event))
        elif self.is_between_groups(message) and message.is_a("Vote"):
            self._check_vote(event, frozen(message.field("attempt")))
        elif self.is_between_groups(message) and message.is_a("Decision"):
            self._check_decision(event, frozen(message.field("attempt")))

    def _check_vote(self, send: Event, attempt: Hashable) -> None:
        group = send.device
        if (group, attempt) in self.informed:
            self._late_votes.setdefault((group, attempt), send)
        if attempt in self.aborts or (group, attempt) in self.informed:
            return  # A late yes promises nothing.
        for key, value in _read_values(send).items():
            promise = self.promises.setdefault((group, key), _Promise(attempt, frozen(value)))
            if promise.attempt == attempt:
                self._votes[group, key] = send
            else:
                self._report(group, key, "votes yes again on", about.message(send))

    def _check_decision(self, send: Event, attempt: Hashable) -> None:
        group = send.device
        promises = self._find_promises(attempt)
        values = _read_values(send)
        if values and attempt in self.unlocked_early:
            reason = f"device {group} commits attempt {attempt}"
            reason += ", although it has released its locks before the last vote"
            self.violated(reason, send, about=[self._releases[attempt], about.message(send)])
        elif any(values.get(key, old.value) != old.value for (_, key), old in promises.items()):
            self.commits.add(attempt)
            self._decisions.setdefault(attempt, send)
        elif not values and attempt not in self.commits:
            self.aborts.add(attempt)  # Nothing depends on its locks any longer.
            for group_and_key in promises:
                del self.promises[group_and_key]
        elif not values and any(index == send.envelope.destination for index, _ in promises):
            reason = f"device {group} aborts attempt {attempt}, which has committed"
            commit = self._decisions[attempt]
            subjects = [about.message(send, "values"), about.message(commit)]
            self.violated(reason, commit, send, about=subjects)

    def _find_promises(self, attempt: Hashable) -> dict[tuple[int, str], _Promise]:
        return {at: promise for at, promise in self.promises.items() if promise.attempt == attempt}

    def on_receive(self, event: Event) -> None:
        """Note what a group learns from a message."""
        super().on_receive(event)
        group, message = event.device, event.envelope
        self.blocked_at = {client: at for client, at in self.blocked_at.items() if at != group}
        if message.is_a("Request") and message.sender not in self.groups:
            # Only a request that no group has seen before is sure to have no result yet.
            if message.field("number") > self.latest_requests.get(message.sender, 0):
                self.latest_requests[message.sender] = message.field("number")
                self.blocked_at[message.sender] = group
        elif not self.is_between_groups(message) or message.is_a("Prepare", "Transfer", "Arrived"):
            return
        elif message.is_a("Vote"):
            self._note_vote(event, frozen(message.field("attempt")))
        elif message.is_a("Decision", "Done"):
            self._note_decision(event, frozen(message.field("attempt")))
        else:  # A message of the student's could be any decision.
            self.promises = {at: kept for at, kept in self.promises.items() if at[0] != group}

    def _note_vote(self, receipt: Event, attempt: Hashable) -> None:
        voter = (receipt.envelope.sender, attempt)
        if _read_values(receipt) and voter not in self.voters:
            self.voters.add(voter)
            if (receipt.device, attempt) in self.released:
                self.unlocked_early.add(attempt)

    def _note_decision(self, receipt: Event, attempt: Hashable) -> None:
        self.informed.add((receipt.device, attempt))
        for (group, key), promise in self._find_promises(attempt).items():
            if group == receipt.device:
                del self.promises[group, key]
                if _read_values(receipt).get(key, promise.value) != promise.value:
                    self.due_writes[group, key] = promise
