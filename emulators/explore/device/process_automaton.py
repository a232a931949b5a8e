"""A single device as an automaton, whose transitions are each computed once, by running it.

When a suspended device is needed a second time, a new one repeats its history. It must then be in
the same state; if not, the program depends on something that is no decision of the schedule.
"""

from __future__ import annotations

import time
from collections import OrderedDict
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from emulators.Device import serves
from emulators.explore.device.code_analysis import NotComparable
from emulators.explore.device.fingerprint import Fingerprint
from emulators.explore.device.global_variables import SharedVariableStore
from emulators.explore.device.incarnations import RESTART_POINT, IncarnationTable
from emulators.explore.device.isolated_device import IsolatedDevice
from emulators.explore.device.program_model import ProgramModel
from emulators.explore.device.requests import (
    BEGIN,
    ENDED,
    LISTEN,
    LISTEN_FROM,
    LISTEN_WITH_TIMEOUT,
    PARKED,
    SWITCH,
    WAIT,
    DeviceRequest,
)
from emulators.explore.monitors.device_snapshots import IDLE, SNAPSHOT
from emulators.explore.monitors.property_monitors import OBSERVE, UNOBSERVED, PropertyMonitors
from emulators.explore.transition import (
    SEND_OUTPUT_KINDS,
    DeviceOutput,
    Nondeterministic,
    Numbering,
    ScheduleStep,
    SearchStopped,
    Transition,
    Unsupported,
)

_MOST_SUSPENDED = 3000
"""Suspended devices that are kept for the next step from their state."""
_SEVERAL_ALIKE_FROM = 100
"""Repeated histories from which on several devices are kept in one state, to repeat fewer."""
_MOST_STEPS = 2000
"""Steps of a transition; with more, the device is taken not to stop by itself."""
_ALWAYS_CHECKED, _CHECKED_EACH = 300, 16
"""The first repeated histories are compared step by step with the past, then one out of a few."""
_MOST_OUTPUTS = 64
"""Outputs after which a transition may be interrupted by other devices."""


ABSENT = -1
"""State of a device that is not constructed yet, or has crashed."""

Stimulus = tuple[int, ScheduleStep, int]
"""Cause of a transition: a state, a step, and the number for the values of shared variables."""
_CONSTRUCT = ScheduleStep("construct")


class AutomatonState(NamedTuple):
    """State of an automaton: the request of each task, and the stimulus that first led there.

    A `has_work` worker has work that is not done; `observed` stands for what conditions read. `life`
    is the number of that which a restart would begin, 0 if there can be none.
    """

    requests: tuple[DeviceRequest, ...]
    origin: Stimulus
    fingerprint: Fingerprint | None = None
    observed: int = UNOBSERVED
    has_work: bool = False
    work_count: int = 0
    has_timer: bool = False
    next_incarnation: int = 0

    @property
    def has_ended(self) -> bool:
        """Whether the device has ended or crashed."""
        return self.requests == (ENDED,)

    @property
    def is_waiting(self) -> bool:
        """Whether the device waits for a message, a lock or the critical section."""
        return self.has_work or all(
            one in (LISTEN, PARKED) or one[0] == LISTEN_FROM for one in self.requests
        )


class ProcessAutomaton:
    """All states of one device, as numbers, and the transitions between them."""

    def __init__(
        self,
        program: ProgramModel,
        index: int,
        shared: SharedVariableStore,
        monitors: PropertyMonitors,
    ) -> None:
        self.program, self.index, self.shared, self.monitors = program, index, shared, monitors
        self.message_table = monitors.message_table
        self.states = {ABSENT: AutomatonState((ENDED,), (ABSENT, _CONSTRUCT, 0))}
        self.state_numbers: Numbering[Any] = Numbering()
        self.step_cache: dict[Stimulus, Transition] = {}
        """The transitions of single steps."""
        self.incarnations = IncarnationTable()
        self.is_worker = self.is_server = False
        self.max_work_count = 0
        self.executed_steps = 0
        self.opaque_reason = ""
        self.opaque_state_count = 0
        self.deadline = float("inf")
        self._replayed = 0
        self._joined: dict[Stimulus, list[Transition]] = {}
        self._suspended: OrderedDict[int, list[IsolatedDevice]] = OrderedDict()
        self._count_suspended = 0
        self._shown: OrderedDict[int, IsolatedDevice] = OrderedDict()

    def check_deadline(self) -> None:
        """Raise `SearchStopped` if the time budget of the search is used up."""
        if time.monotonic() > self.deadline:
            raise SearchStopped("time")

    # -- single steps

    def spontaneous_steps(self, state: int) -> list[ScheduleStep]:
        """Return the possible steps that are no message or timeout: to continue, and draws."""
        found = []
        for task, request in enumerate(self.states[state].requests):
            if request in (WAIT, BEGIN, SWITCH):
                found.append(ScheduleStep("go", self.index, task))
            elif request[0] == "draw":
                found += [
                    ScheduleStep("draw", self.index, task, None, (one,))
                    for one in range(request[1])
                ]
        return found

    def timeout_steps(self, state: int) -> list[ScheduleStep]:
        """Return the possible steps in which a timer or a timeout ends."""
        found = [
            ScheduleStep("nothing", self.index, task)
            for task, request in enumerate(self.states[state].requests)
            if request == LISTEN_WITH_TIMEOUT
        ]
        return (
            [*found, ScheduleStep("alarm", self.index)] if self.states[state].has_timer else found
        )

    def take_step(self, state: int, step: ScheduleStep, shared: int = 0) -> Transition:
        """Return the transition of a single step; run the device if it is new."""
        stimulus = (state, step, shared)
        known = self.step_cache.get(stimulus)
        if known is None:
            self.check_deadline()
            isolated = self._run(None if state == ABSENT else self._device_in(state), stimulus)
            known = self.step_cache[stimulus] = self._transition_of(isolated, stimulus)
            self._keep(isolated, known.device_state)
        return known

    def build_transition(
        self,
        state: int,
        shared: int,
        steps: Iterable[ScheduleStep],
        outputs: Sequence[DeviceOutput],
    ) -> Transition:
        """Return a transition of this device, with the effects that its outputs have on others."""
        index, kinds, to = self.index, self.monitors.observed_kinds, self.message_table.destinations
        messages = tuple([(to[subject], subject) for kind, subject in outputs if kind == "send"])
        observed = tuple([(kind, index, subject) for kind, subject in outputs if kind in kinds])
        return Transition(-1, messages, observed, shared, index, state, (*steps,), (*outputs,))

    def _run(
        self, isolated: IsolatedDevice | None, stimulus: Stimulus, past: Sequence[Any] = ()
    ) -> IsolatedDevice:
        """Let a device take one step; if `isolated` is None, construct it with `past` responses."""
        _, step, shared = stimulus
        self.executed_steps += 1 + len(past)
        self.shared.restore(shared)
        self.shared.is_device_running = True
        if isolated is None:
            isolated = IsolatedDevice(
                self.program, self.index, past, self.incarnations.by_number[step.task]
            )
        else:
            isolated.advance(step, self._response(step))
        self.shared.is_device_running = False
        return isolated

    def _response(self, step: ScheduleStep) -> Any:
        """Return the result of the device's request: messages, an alternative, or None."""
        if step.kind == "message":
            return self.message_table.envelopes[step.message]
        if step.kind == "batch":
            return [self.message_table.envelopes[one] for one in step.message]
        return step.draws[0] if step.draws else None

    def _transition_of(self, isolated: IsolatedDevice, stimulus: Stimulus) -> Transition:
        """Return the transition that a device has just made."""
        before, step, _ = stimulus
        shared = self.shared.capture()
        state, outputs = self._number(isolated, stimulus), self._outputs(isolated, stimulus)
        self._check_assumptions(isolated, shared)
        if self.states[state].observed != self.states[before].observed:
            outputs.append(DeviceOutput(OBSERVE, self.states[state].observed))
        steps = [step]
        if step.kind == "batch":  # a run receives them one by one, until it finds nothing
            steps = [ScheduleStep("message", self.index, step.task, one) for one in step.message]
            steps.append(ScheduleStep("nothing", self.index, step.task))
        if sends := sum(one.kind in SEND_OUTPUT_KINDS for one in outputs):
            steps[-1] = steps[-1]._replace(sends=sends)
        return self.build_transition(state, shared, () if before == ABSENT else steps, outputs)

    def _check_assumptions(self, isolated: IsolatedDevice, shared: int) -> None:
        """Raise `RestartSearch` or `Unsupported` if a device breaks an assumption of the search."""
        require = self.program.abstraction.require
        if shared:
            if self.program.faults.restarts:
                raise Unsupported("devices share variables, and restart")
            require(shares_variables=True)
        if isolated.unsupported_reason:
            raise Unsupported(f"device {self.index} {isolated.unsupported_reason}")
        if isolated.is_multitasking:
            if self.program.synchronous:
                raise Unsupported(f"device {self.index} starts a thread or sets a timer, in rounds")
            require(has_threads=True)
        if isolated.left_lazy_loop:
            require(lazy_loops=False)
        if isolated.has_read_clock:
            require(reads_clock=True)

    def _outputs(self, isolated: IsolatedDevice, stimulus: Stimulus) -> list[DeviceOutput]:
        """Return the events of the last step of a device, with messages as numbers."""
        step, program, index = stimulus[1], self.program, self.index
        received = [step.message] if step.kind == "message" else step.message or ()
        found = [
            *isolated.outputs_before_receive,
            *(DeviceOutput("receive", message) for message in received),
        ]
        sent = isolated.sent_count - sum(
            output.kind in SEND_OUTPUT_KINDS for output in isolated.outputs
        )
        for output in isolated.outputs:
            if output.kind in SEND_OUTPUT_KINDS:
                sent += 1
                serial = sent * program.devices + index + 1 if program.numbers_messages else 0
                origin = (index, stimulus, len(found))
                number = self.message_table.number_of(index, output.subject, origin, serial)
                found.append(DeviceOutput(output.kind, number))
            elif output.kind == RESTART_POINT:
                life = self.incarnations.number_of(output.subject, (stimulus, len(found)))
                found.append(DeviceOutput(RESTART_POINT, life))
            else:
                found.append(output)
        return found

    def _number(self, isolated: IsolatedDevice, stimulus: Stimulus) -> int:
        """Return the number of the device's present state; equal states have the same number."""
        key: Any
        try:
            key = fingerprint = isolated.fingerprint()
        except NotComparable as reason:
            if isolated.device is not None:  # in a constructor, the history is only a few draws
                self.opaque_reason = self.opaque_reason or str(reason)
            key, fingerprint = ("opaque", stimulus), None
        observed = self._observed_by_conditions(isolated, stimulus[0], key)
        reported = isolated.reporter and isolated.reporter.state_key(isolated.requests)
        number = self.state_numbers[key, observed, reported]
        if number not in self.states:
            busy = bool(getattr(isolated.device, "_has_work", False))
            worked, alarm = isolated.work_count, bool(isolated.scheduler.alarms)
            next_life = isolated.next_incarnation()
            life = 0 if next_life is None else self.incarnations.number_of(next_life, stimulus)
            self.states[number] = AutomatonState(
                isolated.all_requests, stimulus, fingerprint, observed, busy, worked, alarm, life
            )
            self.opaque_state_count += fingerprint is None
            self.is_worker |= busy
            self.is_server |= serves(isolated.device)
            self.max_work_count = max(self.max_work_count, worked)
        return number

    def _observed_by_conditions(self, isolated: IsolatedDevice, before: int, key: Any) -> int:
        """Return a number that stands for the attributes which conditions read of the device.

        In the middle of a random draw or a loop over messages it stays the same.
        """
        observed = self.monitors.observed_states
        if not observed.conditions or isolated.device is None:
            return UNOBSERVED
        within = {"draw", "next", *(["receive"] if self.program.synchronous else [])}
        if any(request[0] in within for request in isolated.requests.values()):
            return self.states[before].observed
        return observed.number_of(self.index, isolated.device, len(self.state_numbers), key)

    # -- several steps

    def joined_transitions(self, state: int, step: ScheduleStep, shared: int) -> list[Transition]:
        """Return the transitions that begin with a step: one for each result of random draws.

        The device continues after a wait, if nothing is shared and no monitor sees what follows:
        another device that could interrupt it there could as well come before or after. One that
        may restart does not: it may do so at each wait.
        """
        known = self._joined.get((state, step, shared))
        if known is not None:
            return known
        ended: dict[Any, Transition] = {}
        seen: set[Any] = set()
        todo = [(self.take_step(state, step, shared), frozenset[Any]())]
        while todo:
            self.check_deadline()
            one, before = todo.pop()
            place = (one.device_state, one.outputs, one.shared_state)
            if place in seen and place not in before:
                continue
            seen.add(place)
            onward = self._continuations(one, place in before, state == ABSENT)
            if not onward:
                ended.setdefault(place, one)
            todo += [(one.then(more), before | {place}) for more in onward]
        known = self._joined[state, step, shared] = list(ended.values())
        return known

    def construction_transitions(self, shared: int, life: int = 0) -> list[Transition]:
        """Return the transitions that construct the device, up to the beginning of `run`."""
        return self.joined_transitions(ABSENT, _CONSTRUCT._replace(task=life), shared)

    def _continuations(self, one: Transition, is_cycle: bool, is_new: bool) -> list[Transition]:
        """Return the transitions that may follow `one` at once, before any other device acts."""
        steps, state = self.spontaneous_steps(one.device_state), self.states[one.device_state]
        if not steps or len(one.steps) > _MOST_STEPS or len(one.outputs) > _MOST_OUTPUTS:
            return []
        if draws := [step for step in steps if step.kind == "draw"]:
            return [self.take_step(one.device_state, step, one.shared_state) for step in draws]
        if len(state.requests) > 1 or state.has_timer or self.program.abstraction.shares_variables:
            return []
        if self.program.may_restart(self.index):
            return []
        if is_cycle or (is_new and state.requests == (BEGIN,)):
            return []
        more = self.take_step(one.device_state, steps[0], one.shared_state)
        return [] if more.observed else [more]

    # -- suspended devices

    def _keep(self, isolated: IsolatedDevice, state: int) -> None:
        """Keep a suspended device for the next step from its state, and stop the oldest ones."""
        alike = self._suspended.setdefault(state, [])
        if isolated.main_request is ENDED or (alike and self._replayed < _SEVERAL_ALIKE_FROM):
            isolated.stop()
        else:
            alike.append(isolated)
            self._count_suspended += 1
        while self._count_suspended > _MOST_SUSPENDED:
            for other in self._suspended.popitem(last=False)[1]:
                other.stop()
                self._count_suspended -= 1

    def _device_in(self, state: int) -> IsolatedDevice:
        """Return a running device in the given state, ready to continue."""
        alike = self._suspended.get(state)
        if not alike:
            return self._rebuild(state)
        self._count_suspended -= 1
        return alike.pop()

    def inspect(self, state: int) -> IsolatedDevice:
        """Return a device in the given state for reading only: it must not be continued."""
        isolated = self._shown.pop(state, None) or self._rebuild(state)
        self._shown[state] = isolated
        if len(self._shown) > _MOST_SUSPENDED:
            self._shown.popitem(last=False)[1].stop()
        return isolated

    def _rebuild(self, state: int) -> IsolatedDevice:
        """Create a new device, and repeat the history of a state with it.

        Raises `Nondeterministic` where it does not get into that state.
        """
        wanted = self.states[state]
        path = [wanted.origin]
        while path[-1][0] != ABSENT:
            path.append(self.states[path[-1][0]].origin)
        path.reverse()
        self._replayed += 1
        is_trusted = self._replayed >= _ALWAYS_CHECKED and self._replayed % _CHECKED_EACH
        is_trusted = is_trusted and self.program.snapshots is None  # each step is reported
        if is_trusted and all(
            not shared and step.kind != "alarm" and len(self.states[place].requests) == 1
            for place, step, shared in path
        ):  # a single task gets all responses at once
            isolated = self._run(None, path[0], [self._response(one[1]) for one in path[1:]])
            if isolated.all_requests != wanted.requests or isolated.past_responses:
                self._raise_nondeterministic(isolated, "it continues at a different line")
            return isolated
        isolated = self._repeat(None, path[0])
        for stimulus in path[1:]:
            self._repeat(isolated, stimulus)
        if wanted.fingerprint is not None and isolated.fingerprint() != wanted.fingerprint:
            self._raise_nondeterministic(isolated, "its variables have different values")
        return isolated

    def _repeat(self, isolated: IsolatedDevice | None, stimulus: Stimulus) -> IsolatedDevice:
        """Run a known step again; raise `Nondeterministic` unless it does the same."""
        isolated, known = self._run(isolated, stimulus), self.step_cache[stimulus]
        if _comparable(self._outputs(isolated, stimulus)) != _comparable(known.outputs):
            self._raise_nondeterministic(isolated, "it does something else")
        if isolated.all_requests != self.states[known.device_state].requests:
            self._raise_nondeterministic(isolated, "it continues at a different line")
        return isolated

    def _raise_nondeterministic(self, isolated: IsolatedDevice, how: str) -> None:
        place = isolated.source_line
        where = f", at {place}" if place is not None else ""
        isolated.stop()
        raise Nondeterministic(
            f"given the same inputs again, device {self.index} behaves differently: {how}{where}"
        )

    def close(self) -> None:
        """Stop all devices that are kept in memory."""
        while self._suspended:
            for isolated in self._suspended.popitem()[1]:
                isolated.stop()
        while self._shown:
            self._shown.popitem()[1].stop()


def _comparable(outputs: Iterable[DeviceOutput]) -> list[Any]:
    """Return the parts of outputs that must be the same when their step is repeated."""
    own = (output for output in outputs if output.kind not in (OBSERVE, SNAPSHOT, IDLE))
    return [output if output.kind in SEND_OUTPUT_KINDS else output.kind for output in own]
