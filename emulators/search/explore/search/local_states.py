"""Local states and their transitions, with the partial-order reductions.

A *local state* is a state of a device together with its inbox, the messages in transit to it. Each
local state has a number, and its transitions are computed once.

A transition is *visible* if it sends a message to another device or has an event that a monitor
observes. A message to the device itself counts too if it may be lost or duplicated. Any other
transition is *internal*, as when a device polls an empty inbox, or receives a message and only
updates its attributes. Most interleavings differ only in when such steps happen, and two
reductions remove them:

1. **Internal steps are merged into the next visible one.** No other device or monitor can tell when
   an internal step happens, so it may as well happen at the last moment. The exception is a step
   after which the device can never do anything visible again. It remains a transition of its own,
   because it may complete a deadlock.
2. **A transition that another one subsumes is dropped.** If two transitions have the same visible
   effect, and the target of the first reaches that of the second by internal steps, then the first
   can still do all that the second can.

A global state thus stands for every state that its devices can reach by internal steps. Whatever
depends on those steps, such as a timeout, a restart or the end of a run, has to look at that
*internal closure*. The reductions are off if devices share variables, so the code for them passes
`INITIAL_VALUES` as the number of the shared values. So does the code for restarts, which rule out
sharing.

Throughout, `local` is the number of a local state, `state` that of an automaton state, and `shared`
that of the values of the shared variables.
"""

from __future__ import annotations

from bisect import insort
from collections import deque
from collections.abc import Collection, Iterable, Iterator
from functools import cache
from operator import attrgetter, itemgetter
from typing import Any

from emulators.engine.simulation.timing.untimed import RESTART_AFTER
from emulators.search.explore.device.global_variables import INITIAL_VALUES
from emulators.search.explore.device.incarnations import RESTART_POINT
from emulators.search.explore.device.process_automaton import (
    ABSENT,
    AutomatonState,
    ProcessAutomaton,
    count_sends,
)
from emulators.search.explore.device.requests import (
    LISTEN,
    LISTEN_FROM,
    LISTEN_WITH_TIMEOUT,
    RECEIVE,
    RECEIVE_ALL,
    RECEIVE_FIRST,
    RECEIVE_FROM,
    RECEIVE_NEXT,
)
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.monitors.conditions import OBSERVE, UNOBSERVED
from emulators.search.explore.search.graphs import bottom_components, nodes_not_reaching
from emulators.search.explore.transition import (
    DeviceOutput,
    Numbering,
    ScheduleStep,
    SearchStopped,
    Transition,
)
from emulators.search.explore.work_limit import LOOKUP_COST

Inbox = tuple[Any, ...]
"""The numbers of the messages in transit to a device."""
PartialTransition = tuple[Transition, Inbox]
"""A transition of the automaton, and the messages that it leaves in the inbox."""
_EnabledStep = tuple[ScheduleStep, Inbox]
"""A step that a device can take, and the messages that it leaves in the inbox."""
_Crash = tuple[Transition, int, Inbox]
"""A crash that begins a restart, the number of the next incarnation, and the inbox that it gets."""

MAX_INTERNAL_STATES = 1_000
"""The size limit of an internal closure. A device that exceeds it is assumed to be counting."""
MAX_COUNTING_STATES = 16
"""The limit once some device is known to count, so that there is time left for the others."""
_MAX_OPAQUE_INTERNAL_STATES = 100
"""The limit for a device that cannot be inspected, each of whose steps leads to a new state."""
MAX_COUNTING_STEPS = 20_000
"""How many new steps a device may execute in all, to follow its counting loops to their ends."""
_MIN_STEPS_PER_COUNT = 300
"""Even after that, each counting loop is followed for this many steps."""
_MAX_BATCHES = 4000
"""How many results of one ``receive_all()`` are tried. That covers about six messages."""

_POLLING_KINDS = frozenset({RECEIVE.kind, RECEIVE_FIRST.kind, RECEIVE_NEXT.kind, RECEIVE_FROM})
"""Requests that may be answered with "no message" at any time."""
_SINGLE_MESSAGE_KINDS = _POLLING_KINDS | {LISTEN.kind, LISTEN_WITH_TIMEOUT.kind, LISTEN_FROM}
"""Requests that may be answered with one message."""

_CRASH_OUTPUT = DeviceOutput("crash")
_GONE_OUTPUT = DeviceOutput(OBSERVE, UNOBSERVED)
"""Tells the conditions that a device has crashed for good."""

_effect_of = attrgetter("target", "messages", "observed", "shared_state")
"""Returns a key that is equal for transitions that lead to the same global state."""
_visible_effect_of = attrgetter("messages", "observed", "shared_state")
"""Returns a key that is equal for transitions that differ only in the device's own next state."""


class LocalStates:
    """The numbered local states of one device in an asynchronous network, and their transitions."""

    def __init__(self, automaton: ProcessAutomaton) -> None:
        self.automaton = automaton
        self.program = automaton.program
        self.index = automaton.index
        self.message_table = automaton.message_table
        self.fifo_senders = self.program.fifo_senders[self.index]
        self._numbers: Numbering[tuple[int, Inbox]] = Numbering()
        self.contents = self._numbers.by_number
        """For each local state, the state of the automaton and the inbox."""
        self.truncated_states: set[int] = set()
        """The local states whose internal closure was too large to be followed completely."""
        self.stopped_counts: set[int] = set()
        """The local states in which the device was kept from counting another empty poll."""
        self.has_skipped_batches = False
        """Whether some ``receive_all()`` had more possible results than were tried."""
        self._counting_steps = 0
        self._has_faulty_loopback = self.program.may_lose_or_duplicate(self.index, self.index)

        # The caches belong to the instance, so that they are freed with the search.
        self.with_message = cache(self._with_message)
        self.unreduced_transitions = cache(self._unreduced_transitions)
        self.transitions = cache(self._transitions)
        self.timeout_transitions = cache(self._timeout_transitions)
        self.restart_transitions = cache(self._restart_transitions)
        self.paths_to_quiescence = cache(self._paths_to_quiescence)

    def number_of(self, state: int, inbox: Inbox) -> int:
        """Return the number of a local state. A device that has ended or crashed has no inbox."""
        if self.automaton.states[state].has_ended:
            inbox = ()
        return self._numbers[state, inbox]

    def device_state(self, local: int) -> AutomatonState:
        """Return the state of the device in a local state."""
        state, _ = self.contents[local]
        return self.automaton.states[state]

    # -- inboxes

    def _with_message(self, local: int, message: int) -> int:
        """Return the local state with one more message in transit."""
        state, inbox = self.contents[local]
        return self.number_of(state, self.inbox_with(inbox, message))

    def has_own_message(self, local: int) -> bool:
        """Return whether a message from the device to itself is in transit."""
        _, inbox = self.contents[local]
        return any(self.message_table.senders[message] == self.index for message in inbox)

    def inbox_with(self, inbox: Inbox, message: int) -> Inbox:
        """Return a copy of an inbox with one more message.

        Inboxes are kept sorted, so that those with the same messages are equal. Only the messages
        of a FIFO channel stay in the order in which they were sent.
        """
        messages = list(inbox)
        insort(messages, message, key=self._sort_key if self.fifo_senders else None)
        return tuple(messages)

    def _sort_key(self, message: int) -> tuple[int, int]:
        """Order by sender and number. Those of a FIFO channel tie, so a new message comes last."""
        sender = self.message_table.senders[message]
        return sender, 0 if sender in self.fifo_senders else message

    def receivable(self, inbox: Inbox) -> Iterator[tuple[int, Inbox]]:
        """Yield each distinct message that may be received next, with the rest of the inbox.

        On a FIFO channel, that is only the oldest message.
        """
        # One message is yielded per key, and all messages of a FIFO channel have the same key.
        seen: set[int | tuple[str, int]] = set()
        for index, message in enumerate(inbox):
            sender = self.message_table.senders[message]
            key = ("channel", sender) if sender in self.fifo_senders else message
            if key not in seen:
                seen.add(key)
                yield message, inbox[:index] + inbox[index + 1 :]

    def with_inbox(self, one: Transition, inbox: Inbox) -> Transition:
        """Return a copy of the transition `one` whose target includes the device's inbox.

        The automaton knows only the state of the device. A local state pairs that with an inbox.
        `inbox` is what the transition has left unread. Messages that the device sends to itself
        are added to it, so only the messages to other devices remain in the result.
        """
        outgoing = []
        for destination, message in one.messages:
            if destination == self.index:
                inbox = self.inbox_with(inbox, message)
            else:
                outgoing.append((destination, message))
        target = self.number_of(one.device_state, inbox)
        # Only the first two fields change, but `_replace` is too slow for this hot path.
        return Transition(
            target,
            tuple(outgoing),
            one.observed,
            one.shared_state,
            one.device,
            one.device_state,
            one.steps,
            one.outputs,
        )

    def _unread_count_after(self, transition: Transition) -> int:
        """Return how many messages are in the inbox after a transition."""
        _, inbox = self.contents[transition.target]
        return len(inbox)

    # -- transitions without reduction

    def _unreduced_transitions(self, local: int, shared: int) -> list[Transition]:
        """Return all transitions that the device can take at once, even internal ones."""
        return self._transitions_starting_with(self._immediate_steps(local), local, shared)

    def _immediate_steps(self, local: int) -> list[_EnabledStep]:
        """Return the steps that the device can take at once, each with the rest of its inbox."""
        state, inbox = self.contents[local]
        steps = self.automaton.spontaneous_steps(state)
        if self.program.early_timeouts:
            steps += self.automaton.timeout_steps(state)
        enabled = [(step, inbox) for step in steps]
        enabled.extend(self.receive_steps(state, inbox))
        return enabled

    def _deferred_timeout_steps(self, local: int, shared: int) -> list[_EnabledStep]:
        """Return the steps in which a timer or timeout expires, each with the unchanged inbox.

        The list is empty if the device can receive a message instead, because that comes first.
        """
        state, inbox = self.contents[local]
        steps = self.automaton.timeout_steps(state)
        if not steps:
            return []
        for transition in self.unreduced_transitions(local, shared):
            if self._unread_count_after(transition) < len(inbox):
                return []
        return [(step, inbox) for step in steps]

    def receive_steps(self, state: int, inbox: Inbox) -> Iterator[tuple[ScheduleStep, Inbox]]:
        """Yield the ways to answer the device's requests for messages, and the inbox after each."""
        senders = self.message_table.senders
        # In an asynchronous network, a poll may find nothing although messages are in transit.
        may_find_nothing = not inbox or not self.program.synchronous
        for task, request in enumerate(self.automaton.states[state].requests):
            if request.kind in _POLLING_KINDS and may_find_nothing:
                yield ScheduleStep("nothing", self.index, task), inbox
            if request.kind in _SINGLE_MESSAGE_KINDS:
                accepts_any_sender = request.kind not in (RECEIVE_FROM, LISTEN_FROM)
                for message, rest in self.receivable(inbox):
                    if accepts_any_sender or senders[message] in request.senders:
                        yield ScheduleStep("message", self.index, task, message), rest
            elif request == RECEIVE_ALL:
                for batch, rest in self._possible_batches(inbox):
                    yield ScheduleStep("batch", self.index, task, batch), rest

    def _possible_batches(self, inbox: Inbox) -> list[tuple[Inbox, Inbox]]:
        """Return each sequence that ``receive_all()`` may return, with the rest of the inbox."""
        batches: list[tuple[Inbox, Inbox]] = [((), inbox)]
        to_extend = deque(batches)  # the shortest batches come first
        while to_extend:
            if len(batches) > _MAX_BATCHES:
                self.has_skipped_batches = True
                break
            batch, remaining = to_extend.popleft()
            for message, rest in self.receivable(remaining):
                longer_batch = (*batch, message)
                batches.append((longer_batch, rest))
                to_extend.append((longer_batch, rest))
        self.program.work_limit.spend(LOOKUP_COST * len(batches))
        return batches

    def _transitions_starting_with(
        self, steps: Iterable[_EnabledStep], local: int, shared: int
    ) -> list[Transition]:
        """Return the distinct transitions that begin with one of `steps` and change something."""
        state, _ = self.contents[local]
        by_effect: dict[Any, Transition] = {}
        for step, inbox in steps:
            for beginning in self.automaton.joined_transitions(state, step, shared):
                if self._counts_toward_timeout(step, beginning):
                    self.program.abstraction.require(counts_empty_polls=True)
                    self.stopped_counts.add(local)
                    continue
                completions: Iterable[PartialTransition]
                if self.is_complete(beginning, inbox):
                    completions = [(beginning, inbox)]
                else:
                    completions = self.complete_transitions([(beginning, inbox)])
                for completed, rest in completions:
                    transition = self.with_inbox(completed, rest)
                    by_effect.setdefault(_effect_of(transition), transition)
        transitions = by_effect.values()
        return [transition for transition in transitions if transition.has_effect(local, shared)]

    def _counts_toward_timeout(self, step: ScheduleStep, transition: Transition) -> bool:
        """Return whether a step only counts empty polls, in a search that allows no timeouts.

        Such a count is a timeout in disguise, and each of its values would be another state. A
        device is taken to count if a second empty poll in a row still leads it to a new state.
        """
        if self.program.max_timeouts != 0 or self.program.synchronous:
            return False
        is_empty_poll = step.kind == "nothing" or (step.kind == "batch" and not step.message)
        if not is_empty_poll or transition.messages:
            return False
        return self.automaton.states[transition.device_state].empty_polls > 1

    def complete_transitions(self, todo: list[PartialTransition]) -> Iterator[PartialTransition]:
        """Extend the transitions in `todo` step by step, and yield each one that is complete.

        Each transition is paired with the inbox that it leaves unread. If several differ only in
        the order of their sends, one is enough, unless a FIFO channel preserves that order.
        """
        # Messages are (destination, number). Sorting by destination alone keeps a channel's order.
        has_fifo_channels = any(self.program.fifo_senders)
        sort_key = itemgetter(0) if has_fifo_channels else None
        seen = set()
        pending = deque(todo)
        while pending:
            transition, inbox = pending.popleft()
            sent = sorted(transition.messages, key=sort_key)
            state = transition.device_state
            key = (state, inbox, transition.shared_state, transition.observed, *sent)
            if key in seen:
                continue
            seen.add(key)
            self.automaton.check_deadline()
            if self.is_complete(transition, inbox):
                yield transition, inbox
            else:
                pending.extend(self.continuations(transition, inbox))

    def is_complete(self, one: Transition, inbox: Inbox) -> bool:
        """Return whether other devices may act after the transition `one`.

        They may not while the device is inside a loop over the result of ``receive_all()``. The
        unread `inbox` matters only to the override for rounds.
        """
        return self.automaton.states[one.device_state].requests != (RECEIVE_NEXT,)

    def continuations(self, one: Transition, inbox: Inbox) -> Iterator[PartialTransition]:
        """Yield the incomplete transition `one`, extended by each possible next receive."""
        state = one.device_state
        for step, rest in self.receive_steps(state, inbox):
            for continuation in self.automaton.joined_transitions(state, step, one.shared_state):
                yield one.then(continuation), rest

    # -- partial-order reduction

    def _is_visible(self, transition: Transition) -> bool:
        """Return whether another device, a monitor or a fault can react to a transition."""
        if transition.messages or transition.observed:
            return True
        return self._has_faulty_loopback and count_sends(transition.outputs) > 0

    def _transitions(self, local: int, shared: int) -> list[Transition]:
        """Return the transitions from a local state that do not wait for a timeout.

        In a reduced search these are the visible transitions, each preceded by the internal steps
        that lead to it, and the internal paths into states where nothing visible can happen again.
        """
        if not self.program.reduced:
            return self.unreduced_transitions(local, shared)
        closure = self._internal_closure(local)
        visible: dict[Any, Transition] = {}
        sources = set()  # the states of the closure that have a visible transition
        for source, internal_path in closure.items():
            for transition in self.unreduced_transitions(source, INITIAL_VALUES):
                if self._is_visible(transition):
                    sources.add(source)
                    effect = _effect_of(transition)
                    if effect not in visible:
                        visible[effect] = internal_path.then(transition)
        dead_ends = self._paths_to_dead_ends(closure, sources)
        return self._without_subsumed(visible.values()) + dead_ends

    def _paths_to_dead_ends(
        self, closure: dict[int, Transition], sources: set[int]
    ) -> list[Transition]:
        """Return a path into each dead end, where the device can never do anything visible again.

        `closure` maps each state that internal steps reach to the path there. `sources` are the
        states of the closure that have a visible transition. If there are none, the device is in a
        dead end already, and needs no path.
        """
        if not sources or len(sources) == len(closure):
            return []
        graph = self._graph_among(closure)
        dead_end_states = nodes_not_reaching(sources, graph, graph.__getitem__)
        # The states of a component all reach each other, so a path to any of them will do.
        return [closure[component[0]] for component in bottom_components(dead_end_states, graph)]

    def _without_subsumed(self, transitions: Iterable[Transition]) -> list[Transition]:
        """Drop each transition whose possible futures are among those of another transition.

        For example, a device that counts while it waits needs only one transition for all values
        of its counter, as long as it does the same at each. This preserves what can happen, but
        not what can no longer happen, so nothing is dropped if the search `keeps_all_states`.
        """
        if self.program.keeps_all_states:
            return list(transitions)
        groups: dict[Any, list[Transition]] = {}
        for transition in transitions:
            groups.setdefault(_visible_effect_of(transition), []).append(transition)
        remaining = []
        for group in groups.values():
            remaining += self._covering_transitions(group)
        return remaining

    def _covering_transitions(self, group: list[Transition]) -> list[Transition]:
        """Reduce a group of transitions with the same visible effect to those that are needed.

        One transition covers another if internal steps lead from the first one's target to the
        second one's target. The covered transition is dropped.
        """
        if len(group) == 1:
            return group
        picked_by_target: dict[int, Transition] = {}
        covered: set[int] = set()
        for transition in group:
            if transition.target in covered:
                continue
            closure = self._internal_closure(transition.target)
            for subsumed in picked_by_target.keys() & closure.keys():
                del picked_by_target[subsumed]
            picked_by_target[transition.target] = transition
            covered.update(closure)
        return list(picked_by_target.values())

    def _internal_closure(self, local: int) -> dict[int, Transition]:
        """Return the local states that internal steps can reach, each with a shortest path to it.

        A step is internal if no other device or monitor can see it. The result includes `local`
        itself. If it grows too large, it is cut off, and `local` is added to `truncated_states`.
        The device is then assumed to be in a counting loop, unless it cannot be inspected.
        """
        paths = {local: Transition(local)}
        try:
            self._add_internal_paths(paths, local)
        except SearchStopped as stop:
            # With little work allowed, the search stops before it can recognize a counting loop.
            if str(stop) == "work" and len(paths) > MAX_COUNTING_STATES:
                self.program.abstraction.require(has_counting_loops=True)
            raise
        return paths

    def _add_internal_paths(self, paths: dict[int, Transition], local: int) -> None:
        """Add the internal closure of `local` to `paths`, breadth first."""
        abstraction = self.program.abstraction
        limit = MAX_COUNTING_STATES if abstraction.has_counting_loops else MAX_INTERNAL_STATES
        queue = deque([local])
        while queue:
            source = queue.popleft()
            for transition in self.unreduced_transitions(source, INITIAL_VALUES):
                if transition.target in paths or self._is_visible(transition):
                    continue
                paths[transition.target] = paths[source].then(transition)
                queue.append(transition.target)
            # Any of these steps may have been the first to reach a state that cannot be inspected.
            if self.automaton.opaque_reason:
                limit = _MAX_OPAQUE_INTERNAL_STATES
            if len(paths) > limit:
                if not self.automaton.opaque_reason:
                    abstraction.require(has_counting_loops=True)
                self.truncated_states.add(local)
                break
            self.automaton.check_deadline()

    def _implied_states(self, local: int) -> dict[int, Transition]:
        """Return the local states that `local` stands for in this search, with a path to each.

        A reduced search postpones internal steps, so `local` stands for every state that internal
        steps can reach. In any other search, it stands only for itself.
        """
        if self.program.reduced:
            return self._internal_closure(local)
        return {local: Transition(local)}

    def _graph_among(self, local_states: Collection[int]) -> dict[int, list[int]]:
        """Return, for each of the given local states, its successors that are also among them."""
        graph = {}
        for local in local_states:
            transitions = self.unreduced_transitions(local, INITIAL_VALUES)
            targets = [transition.target for transition in transitions]
            graph[local] = [target for target in targets if target in local_states]
        return graph

    def _paths_to_quiescence(self, local: int) -> list[Transition]:
        """Return the internal paths to the states in which the device may remain forever.

        It need not stand still there: it may go round a cycle, as when it polls for messages.
        """
        if self.program.abstraction.shares_variables or self.program.synchronous:
            return [Transition(local)]
        closure = self._internal_closure(local)
        final_states = set()
        for component in bottom_components(closure, self._graph_among(closure)):
            final_states.update(component)
        return [path for target, path in closure.items() if target in final_states]

    # -- timeouts

    def _timeout_transitions(self, local: int, shared: int) -> list[Transition]:
        """Return the transitions that only time causes: a timer, a timeout or a long count ends.

        The device first receives the messages that have arrived, as far as that is internal.
        """
        by_effect: dict[Any, Transition] = {}
        for source, internal_path in self._implied_states(local).items():
            steps = self._deferred_timeout_steps(source, shared)
            for transition in self._transitions_starting_with(steps, source, shared):
                by_effect.setdefault(_effect_of(transition), internal_path.then(transition))
        transitions = list(by_effect.values())
        if local in self.truncated_states and self.program.abstraction.follows_counting_loops:
            transitions += self._follow_counting_loop(local)
        return transitions

    def _follow_counting_loop(self, local: int) -> list[Transition]:
        """Run a long counting loop along a single path, and return the transitions that end it.

        If the device then sends a message or has an observed event, there is one transition for
        each way to do so. If it comes to rest instead, the only transition is the path itself.
        The result is empty if the end of the loop is not found within the budget of steps.
        """
        path = Transition(local)
        visited = {local}
        while self._counting_steps < MAX_COUNTING_STEPS or len(path.steps) < _MIN_STEPS_PER_COUNT:
            self.automaton.check_deadline()
            executed_before = self.automaton.executed_steps
            next_transitions = self.unreduced_transitions(path.target, INITIAL_VALUES)
            self._counting_steps += self.automaton.executed_steps - executed_before

            visible = [
                transition for transition in next_transitions if self._is_visible(transition)
            ]
            if visible:
                return [path.then(transition) for transition in visible]
            unvisited = [
                transition for transition in next_transitions if transition.target not in visited
            ]
            if not unvisited:
                self._internal_closure(path.target)  # updates `truncated_states`
                return [] if path.target in self.truncated_states else [path]
            # Prefer to receive, so that waiting messages are handled before the count runs out.
            path = path.then(min(unvisited, key=self._unread_count_after))
            visited.add(path.target)
        return []

    # -- faults

    def fault_transitions(
        self, local: int, left: Faults, shared: int, own: Iterable[Transition]
    ) -> Iterator[Transition]:
        """Yield the transitions in which a message is lost or duplicated, or the device crashes.

        `left` says which faults may still happen. `own` are the device's ordinary transitions from
        this state, because it may also crash in the middle of one of them.
        """
        if self.device_state(local).has_ended:
            return
        yield from self._channel_faults(local, left, shared)
        if left.crashes and self.program.fault_scope.may_crash(self.index):
            yield from self._permanent_crashes(own, shared)

    def _channel_faults(self, local: int, faults_left: Faults, shared: int) -> Iterator[Transition]:
        """Yield a transition for each message to this device that may be lost or duplicated.

        Those are the messages in its inbox. If the search starts in the middle of a run, a message
        that the device received before that point may be duplicated too.
        """
        scope = self.program.fault_scope
        state, inbox = self.contents[local]

        def build_fault(kind: str, message: int, inbox_after: Inbox) -> Transition:
            step = ScheduleStep(kind, self.index, message=message)
            output = DeviceOutput(kind, message)
            transition = self.automaton.build_transition(state, shared, [step], [output])
            return self.with_inbox(transition, inbox_after)

        for message in dict.fromkeys(inbox):
            sender = self.message_table.senders[message]
            if faults_left.losses and scope.allows_on_channel("lose", sender, self.index):
                index = inbox.index(message)
                yield build_fault("lose", message, inbox[:index] + inbox[index + 1 :])
            may_repeat = faults_left.duplicates > 0 and message not in self.message_table.blocked
            if may_repeat and scope.allows_on_channel("duplicate", sender, self.index):
                yield build_fault("duplicate", message, self.inbox_with(inbox, message))

        situation = self.automaton.situation
        if not faults_left.duplicates or situation is None:
            return
        for message in dict.fromkeys(situation.earlier_messages[self.index]):
            sender = self.message_table.senders[message]
            if message not in inbox and scope.allows_on_channel("duplicate", sender, self.index):
                yield build_fault("duplicate", message, self.inbox_with(inbox, message))

    def _permanent_crashes(
        self, transitions: Iterable[Transition], shared: int
    ) -> Iterator[Transition]:
        """Yield the transitions in which the device crashes and stays down.

        It may crash immediately, or just before any send in one of its ordinary `transitions`.
        `shared` is the number that stands for the values of the shared variables.
        """
        step = ScheduleStep("crash", self.index)
        outputs = [_CRASH_OUTPUT, _GONE_OUTPUT]
        immediate_crash = self.automaton.build_transition(ABSENT, shared, [step], outputs)
        yield self.with_inbox(immediate_crash, inbox=())
        for transition in transitions:
            send_indices = [
                index for index, output in enumerate(transition.outputs) if output.kind == "send"
            ]
            # Skip the crash at the first send, unless a monitor observes an earlier output. Nobody
            # could tell it from the immediate crash above.
            if send_indices and not self._is_observed(transition.outputs[: send_indices[0]]):
                send_indices = send_indices[1:]
            for index in send_indices:
                crash = self._cut_at_send(transition, index, "crash", shared)
                yield self.with_inbox(crash, inbox=())

    def _is_observed(self, outputs: Iterable[DeviceOutput]) -> bool:
        """Return whether a monitor may observe any of these outputs.

        If properties inspect the devices, any progress may be visible, so the result is always
        True.
        """
        if self.program.snapshots is not None:
            return True
        observed_kinds = self.automaton.monitors.observed_kinds
        return any(output.kind in observed_kinds for output in outputs)

    def _cut_at_send(
        self, transition: Transition, output_index: int, stop_kind: str, shared: int
    ) -> Transition:
        """Return a transition cut short by a crash at the send ``outputs[output_index]``.

        `stop_kind` is ``crash`` or ``restart`` if that message is no longer sent, and
        `RESTART_AFTER` if it is.
        """
        outputs = list(transition.outputs[:output_index])
        # Find the step that has this send, and how many of that step's sends come before it.
        earlier_sends = count_sends(outputs)
        steps = []
        for step in transition.steps:
            if earlier_sends < step.sends:
                steps.append(step._replace(sends=earlier_sends, stop_kind=stop_kind))
                break
            steps.append(step)
            earlier_sends -= step.sends

        if stop_kind == RESTART_AFTER:
            outputs.append(transition.outputs[output_index])
        outputs.append(_CRASH_OUTPUT)
        if stop_kind == "crash":
            outputs.append(_GONE_OUTPUT)
        return self.automaton.build_transition(ABSENT, shared, steps, outputs)

    def _restart_transitions(self, local: int, with_timeouts: bool) -> list[Transition]:
        """Return the transitions in which the device crashes and is constructed again.

        Internal steps before the crash matter here, because they use up messages and change the
        stable attributes. With `with_timeouts`, the crash may also follow a timeout.
        """
        by_effect: dict[Any, Transition] = {}
        for source, internal_path in self._implied_states(local).items():
            for crash, incarnation, inbox in self._crashes_before_restart(source, with_timeouts):
                starts = self.automaton.construction_transitions(INITIAL_VALUES, incarnation)
                for construction in starts:
                    restart = self.with_inbox(crash.then(construction), inbox)
                    by_effect.setdefault(_effect_of(restart), internal_path.then(restart))
        return list(by_effect.values())

    def _crashes_before_restart(self, local: int, with_timeouts: bool) -> Iterator[_Crash]:
        """Yield the crashes that can begin a restart: right now, or at a send of the next step.

        Each item is the crash, the number of the incarnation that the device restarts as, and the
        inbox that it keeps. At a send there are two crashes: just before the message leaves, and
        just after. With `with_timeouts`, the next step may also be a timeout.
        """
        automaton = self.automaton
        state, inbox = self.contents[local]
        incarnation = automaton.states[state].next_incarnation
        if not incarnation:  # the device cannot restart
            return
        restart_step = ScheduleStep("restart", self.index)
        crash_now = automaton.build_transition(
            ABSENT, INITIAL_VALUES, [restart_step], [_CRASH_OUTPUT]
        )
        yield crash_now, incarnation, inbox

        steps = self._immediate_steps(local)
        if with_timeouts:
            steps += self._deferred_timeout_steps(local, INITIAL_VALUES)
        for step, rest in steps:
            for transition in automaton.joined_transitions(state, step, INITIAL_VALUES):
                for index, (kind, subject) in enumerate(transition.outputs):
                    if kind == RESTART_POINT:  # names the incarnation for the send that follows
                        incarnation = subject
                    elif kind == "send":
                        for stop_kind in ("restart", RESTART_AFTER):
                            crash = self._cut_at_send(transition, index, stop_kind, INITIAL_VALUES)
                            yield crash, incarnation, rest
