"""Local states of a search: a device in a state, with the messages in transit to it.

Each local state has a number, and its transitions are computed once. Here is the partial-order
reduction, too: steps of a device that no other device and no monitor can notice are no transitions
of their own.
"""

from __future__ import annotations

from bisect import insort
from collections.abc import Collection, Iterable, Iterator
from functools import cache
from operator import itemgetter
from typing import Any

from emulators.explore.device.incarnations import RESTART_POINT
from emulators.explore.device.process_automaton import ABSENT, AutomatonState, ProcessAutomaton
from emulators.explore.device.requests import (
    LISTEN,
    LISTEN_FROM,
    LISTEN_WITH_TIMEOUT,
    RECEIVE,
    RECEIVE_ALL,
    RECEIVE_FIRST,
    RECEIVE_FROM,
    RECEIVE_NEXT,
)
from emulators.explore.fault_model import Faults
from emulators.explore.monitors.property_monitors import OBSERVE, UNOBSERVED
from emulators.explore.search.graphs import bottom_components, nodes_not_reaching
from emulators.explore.transition import (
    SEND_OUTPUT_KINDS,
    DeviceOutput,
    Numbering,
    ScheduleStep,
    Transition,
)
from emulators.simulation.timing.untimed import RESTART_AFTER

Inbox = tuple[Any, ...]
"""The numbers of the messages in transit to a device."""
PartialTransition = tuple[Transition, Inbox]
"""A transition of the automaton, and the messages that it leaves in the inbox."""

MAX_INTERNAL_STATES, MAX_COUNTING_STATES = 1_000, 16
"""Local states that a device may reach by internal steps. One that reaches more counts something,
and is followed only to the second number of them, so that there is time for the other devices.
"""
MAX_COUNTING_STEPS, _ALWAYS_COUNTED = 20_000, 300
"""New steps of a device for following all its counts to their ends, and for each further count."""
_MOST_NOT_COMPARABLE = 100
"""The same for a device whose states cannot be compared: each of its steps leads to a new state."""
_MOST_BATCHES = 4000
"""Orders in which several messages are received at once; with more than about six, some are left
out.
"""
_CRASH, _GONE = DeviceOutput("crash"), DeviceOutput(OBSERVE, UNOBSERVED)


class LocalStates:
    """All states of one device together with its inbox, as numbers, and their transitions."""

    def __init__(self, automaton: ProcessAutomaton) -> None:
        self.automaton, self.program, self.index = automaton, automaton.program, automaton.index
        self.message_table = automaton.message_table
        self.fifo_senders = self.program.fifo_senders[self.index]
        self._numbers: Numbering[tuple[int, Inbox]] = Numbering()
        self.contents = self._numbers.by_number
        """For each local state, the state of the device and its inbox."""
        self.with_message = cache(self._add)
        self.unreduced_transitions = cache(self._direct)
        self.transitions = cache(self._transitions)
        self.timeout_transitions = cache(self._timeouts)
        self.restart_transitions = cache(self._restarts)
        self.paths_to_quiescence = cache(self._to_quiescence)
        self.truncated_states: set[int] = set()
        """Local states from which not all internal steps were followed."""
        self.has_skipped_batches = False
        self._counted = 0

    def number_of(self, state: int, inbox: Inbox) -> int:
        """Return the number of a local state; a device that has ended or crashed has no inbox."""
        return self._numbers[state, () if self.automaton.states[state].has_ended else inbox]

    def device_state(self, local: int) -> AutomatonState:
        """Return the state of the device in a local state."""
        return self.automaton.states[self.contents[local][0]]

    def _add(self, local: int, message: int) -> int:
        """Return the local state with one more message in transit."""
        state, inbox = self.contents[local]
        return self.number_of(state, self.inbox_with(inbox, message))

    def inbox_with(self, inbox: Inbox, message: int) -> Inbox:
        """Return a copy of an inbox with one more message.

        The messages of a FIFO channel are in the order of sending, and all others sorted, since
        their order makes no difference.
        """
        if self.fifo_senders:
            senders, fifo = self.message_table.senders, self.fifo_senders
            sender = senders[message]
            place = sum(
                senders[one] < sender
                or (senders[one] == sender and (sender in fifo or one <= message))
                for one in inbox
            )
            return (*inbox[:place], message, *inbox[place:])
        changed = list(inbox)
        insort(changed, message)
        return tuple(changed)

    def receivable(self, inbox: Inbox) -> Iterator[tuple[int, Inbox]]:
        """Return the messages that may be received next, each with the rest of the inbox."""
        seen = set()
        for place, message in enumerate(inbox):
            sender = self.message_table.senders[message]
            channel = -1 - sender if sender in self.fifo_senders else message
            if channel not in seen:
                seen.add(channel)
                yield message, inbox[:place] + inbox[place + 1 :]

    def with_inbox(self, one: Transition, inbox: Inbox) -> Transition:
        """Return a transition with its target; messages to the device itself join the inbox."""
        others = []
        for sent in one.messages:
            if sent[0] == self.index:
                inbox = self.inbox_with(inbox, sent[1])
            else:
                others.append(sent)
        return Transition(self.number_of(one.device_state, inbox), tuple(others), *one[2:])

    # -- transitions without reduction

    def _direct(self, local: int, shared: int) -> list[Transition]:
        """Return the next transitions of a device, internal ones too."""
        return self._caused_by(self._steps(local), local, shared)

    def _steps(self, local: int) -> list[tuple[ScheduleStep, Inbox]]:
        """Return the steps that a device may take at once, each with the rest of its inbox."""
        state, inbox = self.contents[local]
        late = self.automaton.timeout_steps(state) if self.program.early_timeouts else []
        steps = [(step, inbox) for step in (*self.automaton.spontaneous_steps(state), *late)]
        return [*steps, *self.receive_steps(state, inbox)]

    def _late_steps(self, local: int, shared: int) -> list[tuple[ScheduleStep, Inbox]]:
        """Return the ends of timers and timeouts, unless the device can receive a message."""
        state, inbox = self.contents[local]
        steps = [(step, inbox) for step in self.automaton.timeout_steps(state)]
        if steps and any(
            self._unread(one) < len(inbox) for one in self.unreduced_transitions(local, shared)
        ):
            return []
        return steps

    def receive_steps(self, state: int, inbox: Inbox) -> Iterator[tuple[ScheduleStep, Inbox]]:
        """Return the possible receive steps of a device, each with the rest of its inbox."""
        senders, index = self.message_table.senders, self.index
        for task, request in enumerate(self.automaton.states[state].requests):
            selects = request[0] in (RECEIVE_FROM, LISTEN_FROM)
            looks = request in (RECEIVE, RECEIVE_FIRST, RECEIVE_NEXT) or request[0] == RECEIVE_FROM
            if looks and not (inbox and self.program.synchronous):
                yield ScheduleStep("nothing", index, task), inbox
            if looks or selects or request in (LISTEN, LISTEN_WITH_TIMEOUT):
                for message, rest in self.receivable(inbox):
                    if not selects or senders[message] in request[1:]:
                        yield ScheduleStep("message", index, task, message), rest
            elif request == RECEIVE_ALL:
                for messages, rest in self._batches(inbox):
                    yield ScheduleStep("batch", index, task, messages), rest

    def _batches(self, inbox: Inbox) -> list[tuple[Inbox, Inbox]]:
        """Return all message sequences that one receive may return, and the rest of the inbox."""
        found: list[tuple[Inbox, Inbox]] = [((), inbox)]
        for taken, left in found:
            if len(found) > _MOST_BATCHES:
                self.has_skipped_batches = True
                break
            found += [((*taken, message), rest) for message, rest in self.receivable(left)]
        return found

    def _caused_by(
        self, steps: Iterable[tuple[ScheduleStep, Inbox]], local: int, shared: int
    ) -> list[Transition]:
        """Return the distinct transitions that begin with one of `steps` and have an effect."""
        found: dict[Any, Transition] = {}
        for step, inbox in steps:
            for first in self.automaton.joined_transitions(self.contents[local][0], step, shared):
                ways = [(first, inbox)]
                for way in (
                    ways if self.is_complete(first, inbox) else self.complete_transitions(ways)
                ):
                    one = self.with_inbox(*way)
                    found.setdefault(one[:4], one)
        return [one for one in found.values() if one.has_effect(local, shared)]

    def complete_transitions(self, todo: list[PartialTransition]) -> Iterator[PartialTransition]:
        """Return all complete transitions that extend the unfinished ones in `todo`.

        Of ways that differ only in the order of sending, one is enough, unless a channel keeps it.
        """
        order = itemgetter(0) if any(self.program.fifo_senders) else itemgetter(0, 1)
        seen = set()
        for one, inbox in todo:
            key = (
                one.device_state,
                inbox,
                one.shared_state,
                one.observed,
                *sorted(one.messages, key=order),
            )
            if key not in seen:
                seen.add(key)
                self.automaton.check_deadline()
                if self.is_complete(one, inbox):
                    yield one, inbox
                else:
                    todo += self.continuations(one, inbox)

    def is_complete(self, one: Transition, inbox: Inbox) -> bool:
        """Return whether another device may act now: not inside a loop over all messages."""
        return self.automaton.states[one.device_state].requests != (RECEIVE_NEXT,)

    def continuations(self, one: Transition, inbox: Inbox) -> Iterator[PartialTransition]:
        """Return an incomplete transition with each possible next step."""
        for step, rest in self.receive_steps(one.device_state, inbox):
            for more in self.automaton.joined_transitions(one.device_state, step, one.shared_state):
                yield one.then(more), rest

    def _timeouts(self, local: int, shared: int) -> list[Transition]:
        """Return the transitions that only time causes: the end of a timer, timeout or long count.

        Messages that have arrived are received before, as far as that is internal.
        """
        found: dict[Any, Transition] = {}
        for place, before in self._unnoticed(local).items():
            for one in self._caused_by(self._late_steps(place, shared), place, shared):
                found.setdefault(one[:4], before.then(one))
        follows = local in self.truncated_states and self.program.abstraction.follows_counting_loops
        return [*found.values(), *(self._to_end_of_count(local) if follows else ())]

    def _unnoticed(self, local: int) -> dict[int, Transition]:
        """Return where a device may be by steps that are no transitions, with a path to each."""
        return self._internal_closure(local) if self.program.reduced else {local: Transition(local)}

    def _unread(self, one: Transition) -> int:
        return len(self.contents[one.target][1])

    def _to_end_of_count(self, local: int) -> list[Transition]:
        """Return transitions that skip a long count: internal steps up to output or their end."""
        path, seen = Transition(local), {local}
        while self._counted < MAX_COUNTING_STEPS or len(path.steps) < _ALWAYS_COUNTED:
            self.automaton.check_deadline()
            executed = self.automaton.executed_steps
            onward = self.unreduced_transitions(path.target, 0)
            self._counted += self.automaton.executed_steps - executed
            if visible := [one for one in onward if one.messages or one.observed]:
                return [path.then(one) for one in visible]
            onward = [one for one in onward if one.target not in seen]
            if not onward:
                self._internal_closure(path.target)
                return [] if path.target in self.truncated_states else [path]
            path = path.then(min(onward, key=self._unread))
            seen.add(path.target)
        return []

    # -- partial-order reduction

    def _transitions(self, local: int, shared: int) -> list[Transition]:
        """Return the transitions from a local state that happen without waiting for a timeout.

        A reduced search has only visible ones, with a message to others or an event for monitors.
        The internal steps before are a part of them. No other device can tell when these happen, so
        they may as well happen right before the visible one. Where they can lead to states without
        any visible transition, going there is a transition, too.
        """
        if not self.program.reduced:
            return self.unreduced_transitions(local, shared)
        found: dict[Any, Transition] = {}
        internal = self._internal_closure(local)
        lively = set()
        for place, before in internal.items():
            for one in self.unreduced_transitions(place, 0):
                if one.messages or one.observed:
                    lively.add(place)
                    if one[:4] not in found:
                        found[one[:4]] = before.then(one)
        ends = []
        if found and len(lively) < len(internal):
            graph = self._graph(internal)
            dead = nodes_not_reaching(lively, graph, graph.__getitem__)
            ends = [internal[cycle[0]] for cycle in bottom_components(dead, graph)]
        return [*self._without_dominated(found.values()), *ends]

    def _without_dominated(self, transitions: Iterable[Transition]) -> list[Transition]:
        """Remove each transition whose future is included in that of another transition.

        Whatever can happen after these can happen after the other one: a device that counts while
        it waits has one state for all numbers, as long as it does the same at each. But what can
        never happen any more is lost, so with `keep_all` nothing is left out.
        """
        if self.program.keeps_all_states:
            return [*transitions]
        alike: dict[Any, list[Transition]] = {}
        for one in transitions:
            alike.setdefault(one[1:4], []).append(one)
        return [one for group in alike.values() for one in self._undominated(group)]

    def _undominated(self, transitions: list[Transition]) -> list[Transition]:
        if len(transitions) == 1:
            return transitions
        kept: dict[int, Transition] = {}
        covered: set[int] = set()
        for one in transitions:
            if one.target not in covered:
                internal = self._internal_closure(one.target)
                for place in [place for place in kept if place in internal]:
                    del kept[place]
                kept[one.target] = one
                covered.update(internal)
        return list(kept.values())

    def _internal_closure(self, local: int) -> dict[int, Transition]:
        """Return all states that a device reaches by internal steps, with a path to each."""
        abstraction = self.program.abstraction
        most = MAX_COUNTING_STATES if abstraction.has_counting_loops else MAX_INTERNAL_STATES
        found, todo = {local: Transition(local)}, [local]
        for place in todo:
            for one in self.unreduced_transitions(place, 0):
                if not one.messages and not one.observed and one.target not in found:
                    found[one.target] = found[place].then(one)
                    todo.append(one.target)
            if len(found) > (_MOST_NOT_COMPARABLE if self.automaton.opaque_reason else most):
                if not self.automaton.opaque_reason:
                    abstraction.require(has_counting_loops=True)
                self.truncated_states.add(local)
                break
            self.automaton.check_deadline()
        return found

    def _graph(self, places: Collection[int]) -> dict[int, list[int]]:
        """Return for each of some local states its successors among them."""
        return {
            place: [
                one.target for one in self.unreduced_transitions(place, 0) if one.target in places
            ]
            for place in places
        }

    def _to_quiescence(self, local: int) -> list[Transition]:
        """Return the internal paths to the states in which a device may remain for ever.

        It may move in a cycle there, as one that looks for messages again and again.
        """
        if self.program.abstraction.shares_variables or self.program.synchronous:
            return [Transition(local)]
        internal = self._internal_closure(local)
        final = set[int]().union(*bottom_components(internal, self._graph(internal)))
        return [path for place, path in internal.items() if place in final]

    # -- faults

    def fault_transitions(
        self, local: int, left: Faults, shared: int, own: Iterable[Transition]
    ) -> Iterator[Transition]:
        """Return a device's transitions for faults: lost or duplicated messages, and crashes.

        The device may also crash between two sends of one of its `own` transitions.
        """
        where, senders, index = self.program.fault_scope, self.message_table.senders, self.index
        state, inbox = self.contents[local]

        def fault(kind: str, message: int | None, state: int, inbox: Inbox) -> Transition:
            steps = [ScheduleStep(kind, index, 0, message)]
            outputs = [_CRASH, _GONE] if kind == "crash" else [DeviceOutput(kind, message)]
            return self.with_inbox(
                self.automaton.build_transition(state, shared, steps, outputs), inbox
            )

        if self.device_state(local).has_ended:
            return
        for message in dict.fromkeys(inbox):
            if left.losses and where.allows_on_channel("lose", senders[message], index):
                place = inbox.index(message)
                yield fault("lose", message, state, inbox[:place] + inbox[place + 1 :])
            if left.duplicates and where.allows_on_channel("duplicate", senders[message], index):
                yield fault("duplicate", message, state, self.inbox_with(inbox, message))
        if left.crashes and where.may_crash(index):
            yield fault("crash", None, ABSENT, ())
            first = self.program.snapshots is None  # what it did before its first send is unseen
            for one in own:
                sends = [place for place, output in enumerate(one.outputs) if output.kind == "send"]
                for place in sends[first:]:
                    yield self.with_inbox(self._stopped(one, place, "crash", shared), ())

    def _stopped(self, one: Transition, place: int, stop: str, shared: int) -> Transition:
        """Return a transition up to the send at a `place` of its outputs, followed by a crash."""
        sends, last = sum(output.kind in SEND_OUTPUT_KINDS for output in one.outputs[:place]), 0
        while sends >= one.steps[last].sends:
            sends -= one.steps[last].sends
            last += 1
        steps = (*one.steps[:last], one.steps[last]._replace(sends=sends, stop_kind=stop))
        done = one.outputs[: place + (stop == RESTART_AFTER)]
        outputs = (*done, _CRASH, _GONE) if stop == "crash" else (*done, _CRASH)
        return self.automaton.build_transition(ABSENT, shared, steps, outputs)

    def _restarts(self, local: int, late: bool) -> list[Transition]:
        """Return the transitions that end with a restart; if it is `late`, after a timeout too.

        Internal steps matter here: they use up messages, and change what is stored.
        """
        found: dict[Any, Transition] = {}
        for place, before in self._unnoticed(local).items():
            for crash, life, inbox in self._crashes(place, late):
                for begun in self.automaton.construction_transitions(0, life):
                    restart = self.with_inbox(crash.then(begun), inbox)
                    found.setdefault(restart[:4], before.then(restart))
        return [*found.values()]

    def _crashes(self, local: int, late: bool) -> Iterator[tuple[Transition, int, Inbox]]:
        """Return the crashes with which a restart begins: where the device waits, and at each send.

        Each comes with the number of the next life, and the messages that wait for it.
        """
        automaton, (state, inbox) = self.automaton, self.contents[local]
        if not (life := automaton.states[state].next_incarnation):
            return
        yield (
            automaton.build_transition(ABSENT, 0, [ScheduleStep("restart", self.index)], [_CRASH]),
            life,
            inbox,
        )
        for step, rest in (*self._steps(local), *(self._late_steps(local, 0) if late else ())):
            for transition in automaton.joined_transitions(state, step, 0):
                for place, (kind, subject) in enumerate(transition.outputs):
                    if kind == RESTART_POINT:
                        life = subject
                    for stop in ("restart", RESTART_AFTER) if kind == "send" else ():
                        yield self._stopped(transition, place, stop, 0), life, rest
