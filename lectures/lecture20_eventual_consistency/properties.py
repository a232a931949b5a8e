"""The properties of the replicated data types and of anti-entropy (rules 1 to 7).

They look only at operations, results and messages, so a data type may keep its state in any form.
`UpdateHistory` maintains the two bounds on a replica's updates that `specifications` describes.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, Property, about, seconds, words
from lectures.lecture20_eventual_consistency.base_properties import (
    CATCH_UP,
    EventualProperty,
    OperationObserver,
)
from lectures.lecture20_eventual_consistency.given import in_words
from lectures.lecture20_eventual_consistency.specifications import (
    Objection,
    ReplicaUpdate,
    Specification,
    UpdateNumbers,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_MAX_TRACED_UPDATES = 2
"""How many of the updates behind a violation a report traces back to the student's code."""
_MAX_SUBJECTS = 3
"""How many calls a report traces back to the student's code."""
_RESPONSE_DEADLINE = 0.1
"""The seconds after which a response no longer counts as immediate."""
_MESSAGES_PER_SECOND = 25
_EXTRA_MESSAGES = 50
_SPREADING_RULE = "rule 5: every update must reach every replica, even if messages are lost"


# -- base classes


class UpdateHistory(OperationObserver):
    """A base class that tracks which updates each replica has surely seen, and possibly seen.

    With `is_exact`, each message carries all the updates that its sender has seen, and the next
    read of its receiver shows them. The two bounds are then equal.
    """

    events_only = True  # This is not inherited from a class in another file.

    def __init__(self, specification: Specification, is_exact: bool) -> None:
        super().__init__()
        self._specification = specification
        self.is_exact = is_exact
        self.updates: list[ReplicaUpdate] = []
        self.surely_seen: dict[int, UpdateNumbers] = defaultdict(frozenset)
        self.possibly_seen: dict[int, UpdateNumbers] = defaultdict(frozenset)
        self.updates_by_message: dict[int, UpdateNumbers] = {}
        # With `is_exact`, the updates that each replica has received since its last read.
        self.unread_updates: dict[int, UpdateNumbers] = defaultdict(frozenset)
        self._update_events: list[list[Event]] = []  # The call and the response of each update.
        self._pending_updates: dict[int, int] = {}  # By replica, the number of its open update.

    def get_value(self, device: int) -> Any:
        """Return the value that a replica has shown last."""
        return self.last_results.get(device, self._specification.initial)

    def get_updates(self, numbers: UpdateNumbers) -> list[ReplicaUpdate]:
        """Return the updates with these numbers, oldest first."""
        return [self.updates[number] for number in sorted(numbers)]

    def on_invoke(self, event: Event) -> None:
        """Record a call if it is an update that has an effect.

        With `is_exact`, a read makes the replica see the updates of all messages that have arrived.
        """
        super().on_invoke(event)
        device = event.device
        is_read = event.subject.name == "read"
        if is_read and self.is_exact:
            self.possibly_seen[device] |= self.unread_updates.pop(device, frozenset())
            self.surely_seen[device] = self.possibly_seen[device]

        update = ReplicaUpdate(
            number=len(self.updates),
            device=device,
            method=event.subject.name,
            argument=event.subject.argument,
            surely_seen=self.surely_seen[device],
            possibly_seen=self.possibly_seen[device],
        )
        if not is_read and not self._specification.is_void(update, self.get_value(device)):
            self._record_update(update, event)

    def _record_update(self, update: ReplicaUpdate, call: Event) -> None:
        """Append an update to the history. Its own replica has seen it from now on."""
        self.updates.append(update)
        self._update_events.append([call])
        self._pending_updates[update.device] = update.number
        self.surely_seen[update.device] |= {update.number}
        self.possibly_seen[update.device] |= {update.number}

    def on_send(self, event: Event) -> None:
        """Assume that a message may carry every update that its sender may have seen."""
        self.updates_by_message[event.envelope.serial] = self.possibly_seen[event.device]

    def on_duplicate(self, event: Event) -> None:
        """Let a duplicate carry the same updates as its original."""
        envelope = event.envelope
        self.updates_by_message[envelope.serial] = self.updates_by_message[envelope.original]

    def on_receive(self, event: Event) -> None:
        """Record the updates that a replica may have learned from a message."""
        super().on_receive(event)
        numbers = self.updates_by_message[event.envelope.serial]
        if self.is_exact:
            self.unread_updates[event.device] |= numbers
        else:
            self.possibly_seen[event.device] |= numbers

    def on_respond(self, event: Event) -> None:
        """Complete the replica's open update, if it has one, and examine the value it returns."""
        super().on_respond(event)
        number = self._pending_updates.pop(event.device, None)
        if number is not None:
            self._update_events[number].append(event)
        self.examine_result(event)

    def examine_result(self, response: Event) -> None:
        """Check the value in a response against the updates that its replica may have seen.

        A wrong value is passed to `on_wrong_value`. A correct value may prove that the replica has
        seen certain updates, which are then added to `surely_seen`.
        """
        device = response.device
        value = response.subject
        sure_updates = self.get_updates(self.surely_seen[device])
        possible_updates = self.get_updates(self.possibly_seen[device])
        objection = self._specification.find_objection(value, sure_updates, possible_updates)
        if objection is not None:
            self.on_wrong_value(response, objection)
        elif not self.is_exact:
            numbers = self._specification.infer_seen_updates(value, sure_updates, possible_updates)
            self.surely_seen[device] |= frozenset(numbers)

    def on_wrong_value(self, event: Event, objection: Objection) -> None:
        """Handle a response whose value the updates do not explain. By default, ignore it."""

    def report_objection(
        self, who: str, objection: Objection, *last: Event, subjects: Sequence[about.Subject] = ()
    ) -> None:
        """Report a wrong value, and show the updates that prove it wrong.

        `who` starts the sentence, as in "device 1". `last` has further events to show after those
        of the updates. The report blames the first of `subjects`, then the calls of the latest
        updates, and then the remaining subjects.
        """
        events: list[Event] = []
        notes: list[str] = []
        # An update has two events, its call and its response. Only the first gets the note.
        for update, note in sorted(objection.notes.items()):
            update_events = self._update_events[update.number]
            earlier_events = [event for event in update_events if event not in last]
            for position, event in enumerate(earlier_events):
                events.append(event)
                notes.append(note if position == 0 else "")

        latest_updates = sorted(objection.notes, reverse=True)[:_MAX_TRACED_UPDATES]
        update_calls = [_locate_update(update) for update in latest_updates]
        self.violated(
            f"{who} {objection.reason}",
            *events,
            *last,
            hint=objection.hint,
            notes=notes,
            about=[*subjects[:1], *update_calls, *subjects[1:]],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "5 updates"."""
        count = len(self.updates)
        return "1 update" if count == 1 else f"{count} updates"


def _locate_update(update: ReplicaUpdate) -> about.Subject:
    """Return the call that made an update, as a subject for a report."""
    return about.call(update.device, update.method, update.argument)


def _locate_unsent_update(update: ReplicaUpdate) -> list[about.Subject]:
    """Return what a report should blame if the replica that made an update never sent it."""
    return [about.missing(update.device, "State"), about.device(update.device)]


class EventualUpdateHistory(UpdateHistory, EventualProperty):
    """A base class for properties that compare the final values with the updates."""

    def examine_result(self, response: Event) -> None:
        """Infer from a returned value which updates its replica has seen.

        With `is_exact`, those updates are already known, so there is nothing to do.
        """
        if not self.is_exact:
            super().examine_result(response)

    def has_had_time(self, run: RunView) -> bool:
        """Return whether the replicas must have caught up by now.

        With `is_exact`, nothing is ever sent again, so only messages in transit can still help.
        """
        if self.is_exact:
            return not run.in_transit()
        return super().has_had_time(run)


# -- the values of the replicas (rules 1 to 5)


class RightValues(UpdateHistory):
    """Property that each result follows from the updates that its replica has seen.

    With `SendOnce`, the check knows exactly which updates a replica has seen. With your own
    messages, it knows only bounds: a replica has seen at least its own updates and those that its
    values reveal, and at most every update that happened before. A value is wrong only if no set of
    updates between these bounds explains it.
    """

    name = "right_values"
    sentence = "A replica shows the result of the updates that it has seen, including its own."
    vacuous = ("updates", "there was no update")

    def on_wrong_value(self, event: Event, objection: Objection) -> None:
        """Report a wrong value with its likely cause: the update, or the message before a read."""
        device = event.device
        method = self._last_calls[device].subject.name
        events = [event]
        if method == "read":
            subjects = self.locate_wrong_value(device)
            if device in self._last_receipts:
                events.insert(0, self._last_receipts[device])
        else:
            subjects = [about.call(device, method), about.call(device, "value")]
        self.report_objection(f"device {device}", objection, *events, subjects=subjects)


class NoUpdateLost(EventualUpdateHistory):
    """Property that the last results follow from all updates.

    A run that ends too early for `convergence` is accepted. With `SendOnce`, the values must be
    correct as soon as no message is in transit. Crashed replicas are exempt.
    """

    name = "no_update_lost"
    sentence = "Every replica eventually shows the result of all updates."

    def check_final_values(self) -> None:
        """Report the first replica whose value does not reflect all updates."""
        # The updates of a crashed replica may or may not have reached the others.
        required_updates = [
            update for update in self.updates if update.device not in self.crashed_devices
        ]
        for device in self.exclude_crashed(range(self.number_of_devices)):
            value = self.get_value(device)
            objection = self._specification.find_objection(value, required_updates, self.updates)
            if objection is not None:
                self._report_final_value(device, objection, required_updates)

    def _report_final_value(
        self, device: int, objection: Objection, required_updates: list[ReplicaUpdate]
    ) -> None:
        """Report a replica whose final value is wrong.

        If one of the `required_updates` cannot have reached the replica, the report blames the
        protocol. Otherwise it blames the data type, with `objection` as the reason.
        """
        missed_updates = [
            update for update in required_updates if update.number not in self.possibly_seen[device]
        ]
        if missed_updates:
            update = missed_updates[0]
            objection = Objection(
                f"has not heard about “{update}” at device {update.device}",
                hint=_SPREADING_RULE,
                notes={update: f"never reaches {device}"},
            )
            subjects = _locate_unsent_update(update)
        else:
            subjects = self.locate_wrong_value(device)
        self.report_objection(f"in the end device {device}", objection, subjects=subjects)


class Convergence(EventualUpdateHistory):
    """Property that the last results are equal, and so are those of the same updates.

    The check accepts a run that ends during a partition, or within 10 s of an update, a lost
    message or a late message. With `SendOnce`, it knows exactly which updates each replica has
    seen, so during the run it also compares any two values that result from the same updates.
    """

    name = "convergence"
    sentence = f"After {CATCH_UP} seconds without an update or a fault, all replicas agree."

    def __init__(self, specification: Specification, is_exact: bool) -> None:
        super().__init__(specification, is_exact)
        # The first result of each set of updates. Searches compare the values, but not the events.
        self.first_values: dict[UpdateNumbers, Any] = {}
        self._first_responses: dict[UpdateNumbers, Event] = {}

    def examine_result(self, response: Event) -> None:
        """Report a value that differs from an earlier value that resulted from the same updates.

        This needs `is_exact`, since otherwise it is unknown which updates a replica has seen.
        """
        if not self.is_exact:
            return
        numbers = self.surely_seen[response.device]
        first_response = self._first_responses.setdefault(numbers, response)
        first_value = self.first_values.setdefault(numbers, response.subject)
        if first_value != response.subject:
            self._report_ambiguity(first_response, response, self.get_updates(numbers))

    def _report_ambiguity(self, earlier: Event, later: Event, updates: list[ReplicaUpdate]) -> None:
        """Report two responses that show different values for the same `updates`."""
        values = (earlier.subject, later.subject)
        writes = [update for update in updates if update.argument in values]
        rival_writes = writes[-2:]  # In a register, these may have tied for the last write.
        # The first event of an update is its call.
        write_calls = [self._update_events[write.number][0] for write in rival_writes]
        replicas = {later.device, earlier.device}
        subjects = [about.call(replica, "merge") for replica in replicas]
        subjects.extend(_locate_update(write) for write in rival_writes)
        earlier_replica = "it" if earlier.device == later.device else f"device {earlier.device}"
        self.violated(
            f"device {later.device} shows {in_words(later.subject)}, "
            f"but with the same updates {earlier_replica} has shown {in_words(earlier.subject)}",
            *write_calls,
            earlier,
            later,
            hint="rule 4: the same updates give the same value, whatever the order of the merges",
            about=subjects[:_MAX_SUBJECTS],
        )

    def end(self, run: RunView) -> None:
        """Check the final values, unless a violation was already found during the run.

        The base class withdraws any violation if the run ends too early, and must not do so with
        that one.
        """
        if self.violation is None:
            super().end(run)

    def check_final_values(self) -> None:
        """Report two running replicas whose values differ."""
        replicas = self.exclude_crashed(range(self.number_of_devices))
        if not replicas:
            return
        first, *others = replicas
        for other in others:
            if self.get_value(first) != self.get_value(other):
                self._report_divergence(first, other)

    def _report_divergence(self, first: int, second: int) -> None:
        """Report two replicas whose final values differ.

        If an update can have reached only one of them, the report blames the protocol. Otherwise it
        blames their merges.
        """
        reason = (
            f"in the end device {first} shows {in_words(self.get_value(first))} "
            f"and device {second} shows {in_words(self.get_value(second))}"
        )
        unshared_updates = self.get_updates(self.possibly_seen[first] ^ self.possibly_seen[second])
        if not unshared_updates:
            self._report_faulty_merge(reason, first, second)
            return
        update = unshared_updates[0]
        stale_replica = second if update.number in self.possibly_seen[first] else first
        self.violated(
            reason,
            *self._update_events[update.number],
            hint=_SPREADING_RULE,
            notes=[f"never reaches {stale_replica}"],
            about=_locate_unsent_update(update),
        )

    def _report_faulty_merge(self, reason: str, first: int, second: int) -> None:
        """Report two replicas that differ, although the same updates may have reached both."""
        replicas = (first, second)
        calls = [self._last_calls[replica] for replica in replicas if replica in self._last_calls]
        calls.sort(key=lambda call: call.time)
        merges = [about.call(replica, "merge") for replica in replicas]
        hint = "rule 4: both have seen the same updates" if self.is_exact else ""
        self.violated(reason, *calls, hint=hint, about=merges + self.locate_wrong_value(second))


# -- response times and traffic (rules 6 and 7)


class Available(Property):
    """Property that an update takes no time."""

    name = "available"
    sentence = "A replica responds immediately, even while it is cut off."
    needs_clock = True
    events_only = True
    vacuous = ("_response_count", "there was no operation")

    def __init__(self) -> None:
        super().__init__()
        self._open_calls: dict[int, Event] = {}
        self._response_count = 0

    def on_invoke(self, event: Event) -> None:
        """Start to time a call, unless an earlier call of the device is still open."""
        self._check_delay(event.device, event.time)
        self._open_calls.setdefault(event.device, event)

    def on_respond(self, event: Event) -> None:
        """Check how long a call has taken."""
        self._check_delay(event.device, event.time)
        self._open_calls.pop(event.device, None)
        self._response_count += 1

    def on_send(self, event: Event) -> None:
        """Check all open calls, so that one that never returns is reported early."""
        for device in self._open_calls:
            self._check_delay(device, event.time)

    def on_end(self, event: Event) -> None:
        """Report a replica whose `run` method returns."""
        self.violated(
            f"device {event.device} stops and no longer responds to its user",
            event,
            hint="rule 6: a replica serves forever, so its run method must not return",
            about=about.device(event.device),
        )

    def end(self, run: RunView) -> None:
        """Check the calls that are still open, except at devices that have failed."""
        failed_devices = {failure.device for failure in run.failures}
        for device in self._open_calls.keys() - failed_devices:
            self._check_delay(device, run.time)

    def _check_delay(self, device: int, now: int) -> None:
        """Report a device if it has a call that has been open for too long."""
        call = self._open_calls.get(device)
        if call is None or seconds(now - call.time) < _RESPONSE_DEADLINE:
            return
        self.violated(
            f"device {device} keeps its user waiting for “{call.subject}”",
            call,
            hint="rule 6: an update changes the replica's own data; the others hear about it later",
            notes=["waits"],
            about=[about.call(device, "updated"), about.call(device, call.subject.name)],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "12 operations"."""
        return words.plural(self._response_count, "operation")


class FewMessages(Property):
    """Property that nobody floods the network."""

    name = "few_messages"
    sentence = "A device sends any other device at most 25 messages per second, plus 50 extra."
    needs_clock = True
    events_only = True
    vacuous = ("_message_counts", "no message was sent")

    def __init__(self) -> None:
        super().__init__()
        self._message_counts: Counter[tuple[int, int]] = Counter()  # By sender and destination.

    def on_send(self, event: Event) -> None:
        """Count a message, and report it if it exceeds the budget of its channel."""
        sender = event.device
        destination = event.envelope.destination
        self._message_counts[sender, destination] += 1
        count = self._message_counts[sender, destination]
        elapsed = seconds(event.time)
        if count > _EXTRA_MESSAGES + _MESSAGES_PER_SECOND * elapsed:
            self.violated(
                f"device {sender} sends device {destination} {count} messages "
                f"in {elapsed:.1f} seconds",
                event,
                hint="rule 7: at most 25 messages per second on average, plus 50 extra",
                about=about.message(event),
            )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "140 messages"."""
        return f"{self._message_counts.total():,} messages"
