"""Turns the properties of a search into one automaton, whose state is part of the global state.

`PropertyMonitors` numbers the combined states of all properties, and caches the transitions between
them. So a property handles a sequence of events only once for each of these states, however many
global states share it.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping
from typing import Any

from emulators.engine.events.model import CALL, EVENT_KINDS, MESSAGE_KINDS, QUIET, RawEvent
from emulators.execution.properties.guarded_calls import (
    handlers_for,
    interrupt_endless_loop,
    run_view_for,
)
from emulators.execution.properties.mistakes import is_user_defined
from emulators.execution.properties.property import Property
from emulators.execution.properties.snapshots.device_copies import DeviceCopies
from emulators.execution.properties.violation import Violation
from emulators.search.explore.device.isolated_device import FailureOutput
from emulators.search.explore.device.message_table import MessageTable
from emulators.search.explore.monitors.conditions import (
    OBSERVE,
    ConditionMonitor,
    ObservedStates,
    StateCondition,
)
from emulators.search.explore.monitors.device_snapshots import (
    IDLE,
    SNAPSHOT,
    SnapshotTable,
    VisibleState,
)
from emulators.search.explore.monitors.property_caller import Doubt, PropertyCaller
from emulators.search.explore.monitors.vacuity import VacuityTracker
from emulators.search.explore.transition import Abstraction, Observations, UnhashableSubject
from emulators.support.base.errors import Failure

KINDS_WITH_MESSAGE_NUMBER = ("send", "receive", "undeliverable", "lose", "duplicate")
"""The kinds of observations whose subject is a number from the `MessageTable`."""


class NoFailure(Property):
    """The property that is always checked: no device fails, and mutual exclusion holds.

    With `minds_addresses`, a message to a wrong address is a failure too, although its sender goes
    on. A plain run sees it that way, but grading does not.
    """

    name = "no_failure"
    sentence = "No device fails."

    def __init__(self, minds_addresses: bool = False) -> None:
        super().__init__()
        self._minds_addresses = minds_addresses
        self.inside: int | None = None
        """The device that is in the critical section."""

    def on_fail(self, event: RawEvent) -> None:
        """Report a failure of a device as a violation."""
        failure: Failure
        _, _, device, failure = event
        # A deadlock is a failure without a device, and has a property of its own.
        if failure.device is not None and (failure.fatal or self._minds_addresses):
            self.violated(f"device {device} fails: {failure.problem}", event, hint=failure.hint)

    def on_enter(self, event: RawEvent) -> None:
        """Report a violation if another device is already in the critical section."""
        _, _, device, _ = event
        if self.inside is not None and self.inside != device:
            self.violated(
                f"devices {self.inside} and {device} are in the critical section at the same time",
                event,
                hint=(
                    f"find out what allowed device {device} to enter before device "
                    f"{self.inside} had left"
                ),
            )
        self.inside = device

    def on_leave(self, event: RawEvent) -> None:
        """Free the critical section if the device is the one inside."""
        _, _, device, _ = event
        if self.inside == device:
            self.inside = None

    def on_crash(self, event: RawEvent) -> None:
        """Treat a crash like leaving the critical section."""
        self.on_leave(event)


class PropertyMonitors:
    """Numbers the combined states of all properties in a search. The initial state is 0.

    A state consists of a copy of each property. If a property inspects the devices, the state also
    has a `VisibleState`.
    """

    def __init__(
        self,
        chosen: list[Property],
        conditions: list[StateCondition],
        devices: int,
        in_rounds: bool,
        abstraction: Abstraction,
    ) -> None:
        self.chosen_properties = chosen
        self.caller = PropertyCaller(chosen, abstraction)
        self._quiet_listeners = [checker.name for checker in chosen if handlers_for(checker, QUIET)]
        self.may_count_rounds = any(self.caller.is_sealed(checker) for checker in chosen)
        """Whether a property's state may change even in a round in which no device acts."""
        self.has_end_checks = any(type(checker).end is not Property.end for checker in chosen)
        self.message_table = MessageTable()
        self.observed_states = ObservedStates(conditions, devices)

        properties = list(chosen)
        if conditions:
            properties.append(ConditionMonitor(self.observed_states, in_rounds))
        properties.append(NoFailure())

        self.observed_kinds = _kinds_handled_by(properties)
        """The kinds of outputs, such as ``send``, that have to be passed to the monitors."""
        self.observes_messages = not self.observed_kinds.isdisjoint(MESSAGE_KINDS)
        self.snapshots: SnapshotTable | None = None
        visible_state = None
        if self.caller.inspects_devices:
            detects_quiet = bool(self._quiet_listeners)
            self.snapshots = SnapshotTable(detects_quiet, _watched_attributes(chosen))
            visible_state = VisibleState(devices, detects_quiet)
            self.observed_kinds |= {SNAPSHOT, IDLE, "crash"}
            if detects_quiet:  # Any event ends a quiet period.
                self.observed_kinds |= {*EVENT_KINDS, CALL}

        # What is known about each state, by its number.
        self._numbers: dict[Hashable, int] = {}
        self._properties: list[list[Property]] = []
        self._visible_states: list[VisibleState | None] = []
        self.violations: dict[int, Violation] = {}
        self.pruned: set[int] = set()
        """The states from which the search does not continue."""
        self.stages: list[int] = []
        """For each state, how many stages it has reached. It is empty without conditions."""
        self.successors: dict[tuple[int, Observations], int] = {}
        """The cache of `state_after`."""
        self.origins: list[tuple[int, Observations]] = [(0, ())]
        """For each state, the state and the events from which it was first reached."""

        self._begin(properties, devices)
        self.vacuity = VacuityTracker(chosen)
        # This stores the initial state, which gets the number 0.
        self._number_of([self.caller.fork(checker) for checker in properties], visible_state)

    def _begin(self, properties: list[Property], devices: int) -> None:
        """Tell each property that a run with this number of devices begins."""
        for checker in properties:
            checker.number_of_devices = devices
            with interrupt_endless_loop(checker.sealed):
                self.caller.call(checker, checker.begin, {}, devices)

    def state_after(self, number: int, observed: Observations) -> int:
        """Return the number of the state to which the `observed` events lead from `number`.

        The first time, copies of the properties handle the events. Their time is always 0, because
        a search has no clock.
        """
        successor = self.successors.get((number, observed))
        if successor is not None:
            return successor

        properties, visible_state = self._fork(number)
        for output in self._convert_to_events(observed):
            events = [output] if visible_state is None else visible_state.apply_output(output)
            for event in events:
                self._dispatch(properties, visible_state, event)
        successor = self._add_successor(number, observed, properties, visible_state)
        self.successors[number, observed] = successor
        return successor

    def state_in_situation(self, history: Observations, unread_counts: Mapping[int, int]) -> int:
        """Return the number of the monitors' state for a search that starts in mid-run.

        `history` holds the events of the run so far. `unread_counts` maps each running device to
        the number of messages in transit to it.
        """
        properties, visible_state = self._fork(0)
        for past_event in self._convert_to_events(history):
            events = (
                [past_event]
                if visible_state is None
                else visible_state.apply_past_event(past_event)
            )
            for event in events:
                self._dispatch(properties, visible_state, event)
        if visible_state is not None:
            visible_state.enter_situation(unread_counts)
        # Forget the key of state 0, so that no later state is merged with it. The history may have
        # changed something that a property's `state` omits, such as whether the run is live.
        self._numbers = {key: number for key, number in self._numbers.items() if number != 0}
        return self._add_successor(0, history, properties, visible_state)

    def _fork(self, number: int) -> tuple[list[Property], VisibleState | None]:
        """Return copies of the properties and the visible state that make up state `number`."""
        visible_state = self._visible_states[number]
        return self.fork_properties(number), None if visible_state is None else visible_state.fork()

    def _convert_to_events(self, observed: Observations) -> Iterator[RawEvent]:
        """Yield the observations as the events of an ordinary run, each with a time of 0."""
        for kind, device, subject in observed:
            yield kind, 0, device, self._convert_subject(kind, device, subject)

    def _add_successor(
        self,
        number: int,
        observed: Observations,
        properties: list[Property],
        visible_state: VisibleState | None,
    ) -> int:
        """Store the state that consists of `properties` and `visible_state`, and return its number.

        The caller has reached it from state `number` by the `observed` events. If the state is new,
        that is recorded as its origin.
        """
        self.vacuity.update_after_events(properties)
        successor = self._number_of(properties, visible_state)
        if successor == len(self.origins):  # The state is new.
            self.origins.append((number, observed))
        return successor

    def _dispatch(
        self, properties: list[Property], visible_state: VisibleState | None, event: RawEvent
    ) -> None:
        """Pass an event to the handlers of each property, unless its violation is already final."""
        kind, _, _, _ = event
        self.vacuity.seen_kinds.add(kind)
        for checker in properties:
            for handler in handlers_for(checker, kind):
                if not (checker.violation and checker.final):
                    devices = self._devices_seen_by(checker, visible_state)
                    self.caller.dispatch_event(checker, handler, devices, event)

    def _devices_seen_by(
        self, checker: Property, visible_state: VisibleState | None
    ) -> DeviceCopies | None:
        """Return copies of the devices for a user's property, or None if it gets no snapshots."""
        snapshots = self.snapshots
        if visible_state is None or snapshots is None or not is_user_defined(checker):
            return None
        return DeviceCopies(
            visible_state.visible_devices,
            lambda index: snapshots.by_number[visible_state.snapshot_numbers[index]],
        )

    def violation_at_end(self, number: int, run: object) -> Violation | None:
        """Return the first violation that the properties report if `run` ends in state `number`."""
        properties = self.fork_properties(number)
        visible_state = self._visible_states[number]
        for checker in properties:
            devices = self._devices_seen_by(checker, visible_state)
            self.caller.call(checker, checker.end, devices, run_view_for(checker, run))
            # These are fresh copies, because `end` may have changed the first ones.
            devices = self._devices_seen_by(checker, visible_state)
            self.vacuity.update_at_end(checker, devices or {})
        return _first_violation(properties)

    def doubts(self) -> list[Doubt]:
        """Return the reasons, if any, why finding no violation would prove nothing."""
        doubts = self.caller.doubts()
        if QUIET not in self.vacuity.seen_kinds:
            reason = "the network was never quiet"
            doubts += [
                Doubt(name, reason, sentence=f"{name} is not checked: {reason}")
                for name in self._quiet_listeners
            ]
        return doubts

    def _convert_subject(self, kind: str, device: int, subject: Any) -> Any:
        """Convert the subject of an observation to what the event has in an ordinary run."""
        if isinstance(subject, UnhashableSubject):
            return subject.value
        if isinstance(subject, FailureOutput):
            return Failure(
                device, "", subject.problem, subject.location, hint=subject.hint, kind=subject.kind
            )
        if kind in KINDS_WITH_MESSAGE_NUMBER:
            return self.message_table.envelopes[subject]
        return subject

    def _number_of(self, properties: list[Property], visible_state: VisibleState | None) -> int:
        """Return the number of the state that consists of `properties` and `visible_state`.

        A new state gets the next number. It is stored, and also entered in `violations`, `stages`
        and `pruned` where these apply, because the search looks it up there by its number.
        """
        violation = _first_violation(properties)
        key: Hashable
        if violation is not None:
            # The search ends here, so nothing but the violation distinguishes such states.
            key = ("violated", violation.property, violation.reason)
        else:
            visible_key = visible_state.state_key() if visible_state is not None else None
            key = (visible_key, *map(self.caller.state_key, properties))
        number = self._numbers.get(key)
        if number is not None:
            return number

        number = len(self._properties)
        self._numbers[key] = number
        self._properties.append(properties)
        self._visible_states.append(visible_state)
        if violation is not None:
            self.violations[number] = violation
        for checker in properties:
            if isinstance(checker, ConditionMonitor):
                self.stages.append(checker.stage)
                if checker.pruned:
                    self.pruned.add(number)
        return number

    def fork_properties(self, number: int) -> list[Property]:
        """Return copies of the properties in a state, which the caller may change."""
        return list(map(self.caller.fork, self._properties[number]))


def _kinds_handled_by(properties: list[Property]) -> set[str]:
    """Return the kinds of events that matter to at least one of the properties."""
    return {
        kind
        for kind in (*EVENT_KINDS, CALL, OBSERVE)
        if any(checker.hears(kind) for checker in properties)
    }


def _watched_attributes(properties: list[Property]) -> tuple[str, ...]:
    """Return the names of the device attributes that users' properties declare they read.

    The result is empty if some property declares none, and so may read any attribute.
    """
    readers = [checker for checker in properties if is_user_defined(checker)]
    if not all(checker.watches for checker in readers):
        return ()
    return tuple(sorted({name for checker in readers for name in checker.watches}))


def _first_violation(properties: list[Property]) -> Violation | None:
    for checker in properties:
        if checker.violation:
            return checker.violation
    return None
