"""One device as a deterministic automaton, whose transitions are computed by running the device.

States are numbered by their fingerprints, and each transition is executed once and then cached.
Executing a transition uses up the suspended device that was in its source state. To take another
step from that state, a new device replays the history that first led there. If that device does not
arrive in the same state, the program depends on something other than the schedule, and the search
gives up with `Nondeterministic`.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterable, Sequence
from functools import cache
from math import inf
from typing import Any, NamedTuple, NoReturn

from emulators.Device import WorkerDevice, serves
from emulators.engine.inspection.code_analysis import NotComparable
from emulators.engine.kernel.decisions import Seeded
from emulators.search.explore import budget
from emulators.search.explore.device.fingerprint import Fingerprint
from emulators.search.explore.device.global_variables import INITIAL_VALUES, SharedVariableStore
from emulators.search.explore.device.incarnations import RESTART_POINT, IncarnationTable
from emulators.search.explore.device.isolated_device import IsolatedDevice
from emulators.search.explore.device.program_model import ProgramModel
from emulators.search.explore.device.requests import (
    BEGIN,
    DRAW,
    ENDED,
    LISTEN,
    LISTEN_FROM,
    LISTEN_WITH_TIMEOUT,
    PARKED,
    RECEIVE,
    RECEIVE_ALL,
    RECEIVE_NEXT,
    SWITCH,
    WAIT,
    DeviceRequest,
)
from emulators.search.explore.device.situation_replay import SituationReplay
from emulators.search.explore.monitors.conditions import OBSERVE, UNOBSERVED
from emulators.search.explore.monitors.device_snapshots import IDLE, SNAPSHOT
from emulators.search.explore.monitors.property_monitors import PropertyMonitors
from emulators.search.explore.transition import (
    IN_TRANSIT,
    SEND_OUTPUT_KINDS,
    DeviceOutput,
    Nondeterministic,
    Numbering,
    ScheduleStep,
    SearchInconclusive,
    SearchStopped,
    Transition,
    Unsupported,
)
from emulators.search.explore.work_limit import LOOKUP_COST, STEP_COST
from emulators.support.base.clock import running_time
from emulators.support.base.deadlock_rules import describe_unreadable

_MAX_SUSPENDED_DEVICES = 3000
"""How many suspended devices are kept for a next step, and how many more for inspection."""
_REPLAYS_BEFORE_KEEPING_DUPLICATES = 100
"""After this many replays, several devices are kept in the same state, to save further replays."""
_MAX_JOINED_STEPS = 2000
"""If a transition has more steps than this, the device is assumed not to stop by itself."""
_MAX_DRAWS = 100_000
"""A limit on states does not bound the draws within one transition, or of all constructors."""
_MAX_JOINED_OUTPUTS = 64
"""If a transition has more outputs than this, other devices may interrupt it."""
_FULLY_CHECKED_REPLAYS = 300
"""The first replays, up to this number, are compared with the past step by step."""
_REPLAY_CHECK_INTERVAL = 16
"""After those, one replay out of this many is."""

DRAWS_IN_VAIN = "draws until it gets a value that is not tried"
ABSENT = -1
"""The state of a device that is not constructed yet, or has crashed."""

Stimulus = tuple[int, ScheduleStep, int]
"""All that determines a transition: a state, a step, and the number of the shared variables'
values."""
_CONSTRUCT = ScheduleStep("construct")

_UNTIMED_WAITS = (LISTEN.kind, LISTEN_FROM, PARKED.kind)
_MOVES_LEFT_TO_CHANCE = 20_000
"""For how many steps an idle device gets real random numbers, to see whether it stays idle."""
_MOVES_TO_FIRST_DRAW = 2_000
"""An idle device that has drawn no number after this many steps is taken not to draw any."""
_MIN_STEPS_OF_OPAQUE_LOOP = 10
"""After so many `opaque_steps`, a device may be going round a cycle that the search cannot see."""
_MAX_STEPS_OF_OPAQUE_LOOP = 5_000
"""After so many, the search gives up, because only ever longer replays restore such states."""


class AutomatonState(NamedTuple):
    """What the search needs to know about a state of a device, without running the device."""

    requests: tuple[DeviceRequest, ...]
    """The request of each task."""
    origin: Stimulus
    """The stimulus that first led here. Following the origins back gives a history to replay."""
    fingerprint: Fingerprint | None = None
    """None if the state cannot be inspected, so that only its history identifies it."""
    observed: int = UNOBSERVED
    """The number of the attribute values that conditions read."""
    has_work: bool = False
    """Whether the device is a worker with unfinished work."""
    work_count: int = 0
    """How often the device has had work."""
    has_timer: bool = False
    next_incarnation: int = 0
    """The incarnation that a restart here would begin, or 0 if the device cannot restart."""
    may_time_out: bool = True
    """False once as many of its timers and timeouts have expired as the search allows."""
    empty_polls: int = 0
    """How often in a row the device had polled in vain when it first got here."""
    opaque_steps: int = 0
    """How many waits in a row, without a message, had then led to a state with no fingerprint."""

    @property
    def finished_work_count(self) -> int:
        """How often the device has finished its work, or has lost it in a restart."""
        return self.work_count - 1 if self.has_work else self.work_count

    @property
    def is_kept_from_timing_out(self) -> bool:
        """Whether the device has a timer or timeout that the search no longer allows to expire."""
        return not self.may_time_out and (self.has_timer or LISTEN_WITH_TIMEOUT in self.requests)

    @property
    def has_ended(self) -> bool:
        """Whether the device has ended or crashed."""
        return self.requests == (ENDED,)

    @property
    def is_waiting(self) -> bool:
        """Whether the device waits for something that may never come.

        Either it has work for the critical section, or all its tasks wait without a timeout.
        """
        return self.has_work or all(request.kind in _UNTIMED_WAITS for request in self.requests)


class ProcessAutomaton:
    """The numbered states of one device, and the transitions between them.

    The automaton grows on demand. It knows nothing of inboxes, which `LocalStates` adds.
    """

    def __init__(
        self,
        program: ProgramModel,
        index: int,
        shared: SharedVariableStore,
        monitors: PropertyMonitors,
        situation: SituationReplay | None = None,
    ) -> None:
        """Create the automaton of device `index`, without running the device yet.

        If there is a `situation`, the device starts in the state that it has there. Otherwise it
        starts with its construction.
        """
        self.program = program
        self.situation = situation
        self.index = index
        self.shared = shared
        self.monitors = monitors
        self.message_table = monitors.message_table
        self.states = {
            ABSENT: AutomatonState((ENDED,), origin=(ABSENT, _CONSTRUCT, INITIAL_VALUES))
        }
        self.state_numbers: Numbering[Any] = Numbering()
        self.step_cache: dict[Stimulus, Transition] = {}
        """The transition of each single step that has been executed."""
        self.incarnations = IncarnationTable()
        self.deadline = inf
        self.acts_by_chance = cache(self._acts_by_chance)

        # What has been seen of the device so far, in any of its states.
        self.has_opaque_loop = False
        self.can_have_work = False
        self.is_worker = False
        self.is_server = False
        self.has_dropped_work = False  # It has ended with a thread or a timer left.
        self.has_drawn_float = False
        self.has_slept_in_round = False
        self.has_seen_time = False
        self.has_reordered_timers = False
        self.max_work_count = 0
        self.executed_steps = 0
        self.opaque_reason = ""
        """Why a state could not be inspected, or "" if all could."""
        self.opaque_state_count = 0

        self._replay_count = 0
        self._joined_cache: dict[Stimulus, list[Transition]] = {}
        self._suspended: OrderedDict[int, list[IsolatedDevice]] = OrderedDict()
        """Devices that can take a next step, by state, the oldest state first."""
        self._suspended_count = 0
        self._inspected: OrderedDict[int, IsolatedDevice] = OrderedDict()
        """The devices that `inspect` has returned, by state, the least recently used first."""

    def check_deadline(self) -> None:
        """Raise `SearchStopped` if the search has used up its time or its work."""
        budget.raise_if_canceled()
        self.program.work_limit.spend(LOOKUP_COST)
        if running_time() > self.deadline:
            raise SearchStopped("time")

    # -- single steps

    def spontaneous_steps(self, state: int) -> list[ScheduleStep]:
        """Return the steps that need no message or timeout: continuing a task, and random draws."""
        steps = []
        for task, request in enumerate(self.states[state].requests):
            if request in (WAIT, BEGIN, SWITCH):
                steps.append(ScheduleStep("go", self.index, task))
            elif request.kind == DRAW:
                steps += [
                    ScheduleStep("draw", self.index, task, draws=(outcome,))
                    for outcome in range(request.tried_outcomes)
                ]
        return steps

    def timeout_steps(self, state: int) -> list[ScheduleStep]:
        """Return the steps in which a wait for a message times out, or the next timer fires.

        A wait that times out is a ``nothing`` step, because no message came. A timer is an
        ``alarm`` step. The list is empty once the device has reached the search's limit on
        timeouts.
        """
        if not self.states[state].may_time_out:
            return []
        steps = [
            ScheduleStep("nothing", self.index, task)
            for task, request in enumerate(self.states[state].requests)
            if request == LISTEN_WITH_TIMEOUT
        ]
        if self.states[state].has_timer:
            steps.append(ScheduleStep("alarm", self.index))
        return steps

    def take_step(self, state: int, step: ScheduleStep, shared: int = INITIAL_VALUES) -> Transition:
        """Return the transition of a single step, running the device if it is not cached yet.

        `shared` identifies the values of the shared variables before the step.
        """
        stimulus = (state, step, shared)
        transition = self.step_cache.get(stimulus)
        if transition is None:
            self.check_deadline()
            self.program.work_limit.spend(STEP_COST)
            isolated = None if state == ABSENT else self._claim_device(state)
            isolated = self._execute(isolated, stimulus)
            try:
                transition = self._record_transition(isolated, stimulus)
            except BaseException:  # The search starts over or gives up, and nobody has this device.
                isolated.stop()
                raise
            self.step_cache[stimulus] = transition
            self._keep_suspended(isolated, transition.device_state)
        return transition

    def _acts_by_chance(self, state: int, shared: int) -> bool:
        """Return whether the device acts without a message, if it draws real random numbers.

        A search tries few outcomes of a draw, and may miss the one that ends a polling loop.
        """
        isolated = self._claim_device(state)
        scheduler = isolated.scheduler
        scheduler.choices = Seeded(0)
        earlier_draws = scheduler.input_count
        earlier_timers = len(scheduler.alarms)
        try:
            for move in range(_MOVES_LEFT_TO_CHANCE):
                if move == _MOVES_TO_FIRST_DRAW and scheduler.input_count == earlier_draws:
                    break
                self.check_deadline()
                requests = isolated.all_requests
                task = move % len(requests)
                if requests[task].kind in (*_UNTIMED_WAITS, ENDED.kind):
                    continue
                step = ScheduleStep("go", self.index, task)
                if requests[task] == RECEIVE_ALL:
                    step = step._replace(kind="batch", message=())
                elif requests[task].kind == DRAW:
                    step = step._replace(kind="draw", draws=(0,))
                self._execute(isolated, (state, step, shared))
                kinds = {output.kind for output in isolated.outputs}
                has_acted = not kinds.isdisjoint({"send", "enter", "leave", "end", "fail"})
                if has_acted or len(scheduler.alarms) > earlier_timers:
                    return True
            return False
        finally:
            isolated.stop()

    def build_transition(
        self,
        state: int,
        shared: int,
        steps: Iterable[ScheduleStep],
        outputs: Sequence[DeviceOutput],
    ) -> Transition:
        """Return a transition of this device that takes `steps` and ends in `state`.

        `shared` is the number that stands for the values of the shared variables afterward. The
        sent messages, and the events that the monitors observe, are extracted from `outputs`.
        """
        messages = []
        observed = []
        for kind, subject in outputs:
            if kind in self.monitors.observed_kinds:
                observed.append((kind, self.index, subject))
            if kind not in ("send", IN_TRANSIT):
                continue
            destination = self.message_table.destinations[subject]
            if kind == IN_TRANSIT or subject not in self.message_table.blocked:
                messages.append((destination, subject))
            elif "lose" in self.monitors.observed_kinds:
                # A blocked message, as across a partition, is lost as soon as it is sent.
                observed.append(("lose", destination, subject))
        return Transition(
            target=-1,  # unknown until `LocalStates` adds the inbox
            messages=tuple(messages),
            observed=tuple(observed),
            shared_state=shared,
            device=self.index,
            device_state=state,
            steps=tuple(steps),
            outputs=tuple(outputs),
        )

    def _execute(
        self,
        isolated: IsolatedDevice | None,
        stimulus: Stimulus,
        past_responses: Sequence[Any] = (),
    ) -> IsolatedDevice:
        """Run one step of a device, and return the device.

        If `isolated` is None, the step constructs a new device, which then replays
        `past_responses`.
        """
        _, step, shared = stimulus
        self.executed_steps += 1 + len(past_responses)
        self.shared.restore(shared)
        if isolated is None and self.situation is not None and step == _CONSTRUCT:
            # This may take a whole run, which has its own watchdog. It must not count as one step.
            return self.situation.take_device(self.index, self.program)
        self.shared.is_device_running = True
        if isolated is None:
            # In a construction step, `task` holds the number of the incarnation.
            incarnation = self.incarnations.by_number[step.task]
            isolated = IsolatedDevice(self.program, self.index, past_responses, incarnation)
        else:
            isolated.advance(step, self._response_to_give(step))
        self.shared.is_device_running = False
        return isolated

    def _response_to_give(self, step: ScheduleStep) -> Any:
        """Return what a step hands to the device: envelopes, the outcome of a draw, or None."""
        if step.kind == "message":
            return self.message_table.envelopes[step.message]
        if step.kind == "batch":
            return [self.message_table.envelopes[message] for message in step.message]
        return step.draws[0] if step.draws else None

    def _record_transition(self, isolated: IsolatedDevice, stimulus: Stimulus) -> Transition:
        """Number the state and outputs of a device after a step, and return its transition."""
        previous_state, step, _ = stimulus
        shared = self.shared.capture()
        state = self._number_state(isolated, stimulus)
        outputs = self._number_outputs(isolated, stimulus)
        self._check_assumptions(isolated, shared)
        # The verdict names the uses of time that the search has simplified.
        self.has_slept_in_round |= isolated.has_slept_in_round
        self.has_seen_time |= isolated.has_seen_time
        self.has_reordered_timers |= isolated.scheduler.has_reordered_timers
        observed = self.states[state].observed
        if observed != self.states[previous_state].observed:  # conditions see new values
            outputs.append(DeviceOutput(OBSERVE, observed))
        # A schedule has no step for the construction of a device.
        steps = [] if previous_state == ABSENT else self._schedule_steps(step, outputs)
        return self.build_transition(state, shared, steps, outputs)

    def _schedule_steps(
        self, step: ScheduleStep, outputs: Sequence[DeviceOutput]
    ) -> list[ScheduleStep]:
        """Return the steps by which an ordinary run repeats `step`.

        The last of them records how many messages are sent in `outputs`.
        """
        if step.kind == "batch":
            # An ordinary run receives the messages one by one, until it finds no more.
            steps = [
                ScheduleStep("message", self.index, step.task, message) for message in step.message
            ]
            steps.append(ScheduleStep("nothing", self.index, step.task))
        else:
            steps = [step]
        sends = count_sends(outputs)
        if sends:
            steps[-1] = steps[-1]._replace(sends=sends)
        return steps

    def _check_assumptions(self, isolated: IsolatedDevice, shared: int) -> None:
        """Check that the last step of a device fits the assumptions of the search.

        Raises `RestartSearch` if a finer abstraction is needed, and `Unsupported` if none helps.
        """
        abstraction = self.program.abstraction
        has_changed_shared_variables = shared != INITIAL_VALUES
        if has_changed_shared_variables:
            if self.program.faults.restarts:
                raise Unsupported("devices share variables, and restart")
            abstraction.require(shares_variables=True)
        if isolated.unsupported_reason:
            raise Unsupported(f"device {self.index} {isolated.unsupported_reason}")
        if isolated.is_multitasking:
            if self.program.synchronous:
                raise Unsupported(f"device {self.index} starts a thread or sets a timer, in rounds")
            abstraction.require(has_threads=True)
        if isolated.left_lazy_loop:
            abstraction.require(lazy_loops=False)
        if isolated.has_read_clock:
            abstraction.require(reads_clock=True)

    def _number_outputs(self, isolated: IsolatedDevice, stimulus: Stimulus) -> list[DeviceOutput]:
        """Return the events of a device's last step, with messages and incarnations as numbers."""
        _, step, _ = stimulus
        outputs = list(isolated.outputs_before_receive)
        if step.kind == "message":
            outputs.append(DeviceOutput("receive", step.message))
        elif step.kind == "batch":
            outputs += [DeviceOutput("receive", message) for message in step.message]

        sent_count = isolated.sent_count - count_sends(isolated.outputs)  # before the step
        for output in isolated.outputs:
            if output.kind in SEND_OUTPUT_KINDS:
                sent_count += 1
                origin = (self.index, stimulus, len(outputs))
                # This is unique among all devices, whatever the others have sent.
                unique_serial = sent_count * self.program.devices + self.index + 1
                serial = unique_serial if self.program.numbers_messages else 0
                message = self.message_table.number_of(self.index, output.subject, origin, serial)
                outputs.append(DeviceOutput(output.kind, message))
            elif output.kind == RESTART_POINT:
                incarnation = self.incarnations.number_of(output.subject, (stimulus, len(outputs)))
                outputs.append(DeviceOutput(RESTART_POINT, incarnation))
            else:
                outputs.append(output)
        return outputs

    def _number_state(self, isolated: IsolatedDevice, stimulus: Stimulus) -> int:
        """Return the number of the state that `stimulus` has led a device to, adding it if new."""
        previous_state, _, _ = stimulus
        try:
            fingerprint = isolated.fingerprint()
        except NotComparable as reason:
            fingerprint = None
            # Inside a constructor it does no harm, because the history is only a few draws.
            if isolated.device is not None and not self.opaque_reason:
                self.opaque_reason = str(reason)
        # A state that cannot be inspected is identified by its history instead.
        key = ("opaque", stimulus) if fingerprint is None else fingerprint
        observed = self._observed_by_conditions(isolated, previous_state, key)
        reporter = isolated.reporter
        reporter_key = None if reporter is None else reporter.state_key(isolated.requests)
        state = self.state_numbers[key, observed, reporter_key]
        if state not in self.states:
            self._add_state(state, isolated, stimulus, fingerprint, observed)
        return state

    def _add_state(
        self,
        state: int,
        isolated: IsolatedDevice,
        origin: Stimulus,
        fingerprint: Fingerprint | None,
        observed: int,
    ) -> None:
        """Store what the search needs to know about the new state that `isolated` is in."""
        has_work = bool(getattr(isolated.device, "_has_work", False))
        restart = isolated.next_incarnation()
        next_incarnation = 0  # the device cannot restart here
        if restart is not None:
            next_incarnation = self.incarnations.number_of(restart, origin)
        previous_state, step, _ = origin
        has_sent = any(output.kind == "send" for output in isolated.outputs)
        opaque_steps = 0
        if fingerprint is None and not has_sent and not _receives_message(step):
            opaque_steps = self.states[previous_state].opaque_steps
            if step.kind != "draw" and isolated.device is not None:  # Neither of these is a wait.
                opaque_steps += 1
        if opaque_steps > _MAX_STEPS_OF_OPAQUE_LOOP:
            raise SearchInconclusive(describe_unreadable(self.index, self.opaque_reason))
        self.states[state] = AutomatonState(
            requests=isolated.all_requests,
            origin=origin,
            fingerprint=fingerprint,
            observed=observed,
            has_work=has_work,
            work_count=isolated.work_count,
            has_timer=bool(isolated.scheduler.alarms),
            next_incarnation=next_incarnation,
            may_time_out=isolated.timeout_count != self.program.max_timeouts,
            empty_polls=self._count_empty_polls(origin),
            opaque_steps=opaque_steps,
        )
        self.has_opaque_loop |= opaque_steps >= _MIN_STEPS_OF_OPAQUE_LOOP
        if fingerprint is None:
            self.opaque_state_count += 1
        self.can_have_work |= isinstance(isolated.device, WorkerDevice)
        self.is_worker |= has_work
        self.is_server |= serves(isolated.device)
        self.has_dropped_work |= isolated.has_dropped_work
        self.has_drawn_float |= isolated.scheduler.bounded_decisions.has_drawn_float
        self.max_work_count = max(self.max_work_count, isolated.work_count)

    def _count_empty_polls(self, origin: Stimulus) -> int:
        """Return how many polls in a row have found no message, up to the step in `origin`."""
        previous_state, step, _ = origin
        if previous_state == ABSENT:
            # In a situation, a device that counts its empty polls is taken to have made one
            # already. Allowing it another before its first message would double its states.
            is_waiting = self.situation is not None and self.program.abstraction.counts_empty_polls
            return 1 if is_waiting else 0
        if _receives_message(step):
            return 0
        count = self.states[previous_state].empty_polls
        return count + 1 if step.kind in ("nothing", "batch") else count

    def _observed_by_conditions(
        self, isolated: IsolatedDevice, previous_state: int, state_key: Any
    ) -> int:
        """Return the number that stands for the attribute values which conditions read.

        An ordinary run evaluates no conditions in the middle of a step: at a random draw, inside
        a loop over messages, or at a receive in rounds. There, the previous number remains.
        """
        observed_states = self.monitors.observed_states
        if not observed_states.conditions or isolated.device is None:
            return UNOBSERVED
        mid_step_kinds = {DRAW, RECEIVE_NEXT.kind}
        if self.program.synchronous:
            mid_step_kinds.add(RECEIVE.kind)
        if any(request.kind in mid_step_kinds for request in isolated.requests.values()):
            return self.states[previous_state].observed
        # If the values are new, then so is the state, and it is about to get the next number.
        next_state = len(self.state_numbers)
        return observed_states.number_of(self.index, isolated.device, next_state, state_key)

    # -- several steps

    def joined_transitions(self, state: int, step: ScheduleStep, shared: int) -> list[Transition]:
        """Return the transitions that begin with `step`, and join the steps that follow it.

        Steps are joined for as long as no other device needs to act between them (see
        `_continuations`). Random draws branch, with one transition for each distinct result.
        """
        cached = self._joined_cache.get((state, step, shared))
        if cached is not None:
            return cached
        finished: dict[Any, Transition] = {}
        seen: set[Any] = set()
        draw_count = 0
        # A depth-first search. To detect cycles, each transition is paired with the results that it
        # has passed through, and with those since its last step other than a draw.
        pending = [(self.take_step(state, step, shared), frozenset[Any](), frozenset[Any]())]
        while pending:
            self.check_deadline()
            transition, earlier_results, while_drawing = pending.pop()
            draw_count += len(while_drawing)  # Each branch has to repeat the draws before it.
            self.limit_draws(draw_count)
            result = (transition.device_state, transition.outputs, transition.shared_state)
            is_cycle = result in earlier_results
            # A loop that draws until it gets a new value has had its other outcomes tried.
            if result in while_drawing or (result in seen and not is_cycle):
                continue
            seen.add(result)
            continuations = self._continuations(
                transition, is_cycle=is_cycle, is_construction=state == ABSENT
            )
            if not continuations:
                finished.setdefault(result, transition)
            for continuation in continuations:
                is_draw = continuation.steps[0].kind == "draw"
                drawn = while_drawing | {result} if is_draw else frozenset()
                pending.append((transition.then(continuation), earlier_results | {result}, drawn))
        if not finished:
            raise Unsupported(f"device {self.index} {DRAWS_IN_VAIN}")
        transitions = list(finished.values())
        self._joined_cache[state, step, shared] = transitions
        return transitions

    def has_truncated_draw(self) -> bool:
        """Return whether the device has made a random draw with more outcomes than were tried."""
        for state in self.states.values():
            for request in state.requests:
                if request.kind == DRAW and request.possible_outcomes > request.tried_outcomes:
                    return True
        return False

    def limit_draws(self, count: int) -> None:
        """Stop a search without a time limit if random draws branch too often within one state."""
        if count > _MAX_DRAWS and self.deadline == inf and self.program.work_limit.is_enforced:
            raise Unsupported("random draws have too many outcomes within one move")

    def construction_transitions(self, shared: int, life: int = 0) -> list[Transition]:
        """Return the transitions that construct the device, up to the start of `run`.

        `shared` identifies the values of the shared variables. `life` is the number of the
        incarnation: 0 for the first start, or another entry of `incarnations` for a restart.
        """
        if self.situation is not None and life == 0:
            return [self._transition_into(self.situation)]
        # A construction step has no task, so that field carries the number of the incarnation.
        return self.joined_transitions(ABSENT, _CONSTRUCT._replace(task=life), shared)

    def _transition_into(self, situation: SituationReplay) -> Transition:
        """Return the transition that gives the device its state and its inbox in a situation."""
        if self.index in situation.crashed_devices:
            state = ABSENT
            outputs = [DeviceOutput(OBSERVE, UNOBSERVED)]
        else:
            resumed = self.take_step(ABSENT, _CONSTRUCT)
            state = resumed.device_state
            outputs = list(resumed.outputs)
        outputs += [DeviceOutput(IN_TRANSIT, message) for message in situation.inboxes[self.index]]
        return self.build_transition(state, INITIAL_VALUES, (), outputs)

    def _continuations(
        self, transition: Transition, *, is_cycle: bool, is_construction: bool
    ) -> list[Transition]:
        """Return the single steps to join to `transition`, or [] if other devices may act now.

        Random draws are always joined. The step after a wait is joined if nothing is shared and no
        monitor observes it: another device could just as well act before or after the wait.
        A device that may restart stops at each wait, because it may crash there.

        `is_cycle` says that the transition has come back to where it was before. `is_construction`
        says that it constructs the device, and so must end before the device begins to run.
        """
        state = transition.device_state
        shared = transition.shared_state
        steps = self.spontaneous_steps(state)
        if not steps:
            return []
        if len(transition.steps) > _MAX_JOINED_STEPS:
            return []
        if len(transition.outputs) > _MAX_JOINED_OUTPUTS:
            return []
        draws = [step for step in steps if step.kind == "draw"]
        if draws:
            return [self.take_step(state, draw, shared) for draw in draws]
        is_constructed = is_construction and self.states[state].requests == (BEGIN,)
        if is_cycle or is_constructed:
            return []
        # A thread, a timer, a shared variable or a restart could intervene in the wait.
        if len(self.states[state].requests) > 1 or self.states[state].has_timer:
            return []
        if self.program.abstraction.shares_variables or self.program.may_restart(self.index):
            return []
        after_wait = self.take_step(state, steps[0], shared)
        if after_wait.observed:
            return []
        has_visible_effect = bool(transition.messages or transition.observed)
        if has_visible_effect and self._is_observed_after_draws(after_wait):
            return []
        return [after_wait]

    def _is_observed_after_draws(self, transition: Transition) -> bool:
        """Return whether a transition stops at random draws whose events a monitor may observe.

        This follows all outcomes of consecutive draws. If they lead to too many states to check,
        the result is True, to be safe.
        """
        shared = transition.shared_state
        pending = [transition.device_state]
        seen = set(pending)
        while pending and len(seen) <= _MAX_JOINED_STEPS:
            state = pending.pop()
            draws = [step for step in self.spontaneous_steps(state) if step.kind == "draw"]
            for draw in draws:
                after_draw = self.take_step(state, draw, shared)
                if after_draw.observed:
                    return True
                if after_draw.device_state not in seen:
                    seen.add(after_draw.device_state)
                    pending.append(after_draw.device_state)
        return bool(pending)

    # -- suspended devices

    def _keep_suspended(self, isolated: IsolatedDevice, state: int) -> None:
        """Keep a device for the next step from its state, and stop the oldest ones if too many.

        A device that has ended is stopped instead. So is a second one in the same state, until
        replays have become frequent enough to make it worth keeping.
        """
        devices_in_state = self._suspended.setdefault(state, [])
        keeps_duplicates = self._replay_count >= _REPLAYS_BEFORE_KEEPING_DUPLICATES
        if isolated.main_request is ENDED or (devices_in_state and not keeps_duplicates):
            isolated.stop()
        else:
            devices_in_state.append(isolated)
            self._suspended_count += 1
        while self._suspended_count > _MAX_SUSPENDED_DEVICES:
            _, oldest_devices = self._suspended.popitem(last=False)
            for oldest in oldest_devices:
                oldest.stop()
                self._suspended_count -= 1

    def _claim_device(self, state: int) -> IsolatedDevice:
        """Return a device in `state` that the caller may resume: a kept one, or else a new one."""
        devices_in_state = self._suspended.get(state)
        if not devices_in_state:
            return self._rebuild(state)
        self._suspended_count -= 1
        return devices_in_state.pop()

    def inspect(self, state: int) -> IsolatedDevice:
        """Return a device in `state` for reading only. It is cached, so it must not be resumed."""
        isolated = self._inspected.pop(state, None)
        if isolated is None:
            isolated = self._rebuild(state)
        self._inspected[state] = isolated
        if len(self._inspected) > _MAX_SUSPENDED_DEVICES:
            _, least_recent = self._inspected.popitem(last=False)
            least_recent.stop()
        return isolated

    def sample_device(self) -> Any:
        """Return the student's device in its most recently found state, for reading only.

        Returns None if the device has been down for the whole search.
        """
        state = max(self.states)
        return None if state == ABSENT else self.inspect(state).device

    def _rebuild(self, state: int) -> IsolatedDevice:
        """Return a new device that has replayed the history of `state`.

        Raises `Nondeterministic` if the device does not arrive in that state.
        """
        history = self._trace_history(state)
        self.program.work_limit.spend(STEP_COST * len(history))
        self._replay_count += 1
        if self._can_replay_at_once(history):
            return self._replay_at_once(history, self.states[state])
        return self._replay_step_by_step(history, self.states[state])

    def _trace_history(self, state: int) -> list[Stimulus]:
        """Return the stimuli that first led to a state, beginning with the construction."""
        history = []
        while True:
            origin = self.states[state].origin
            history.append(origin)
            previous_state, _, _ = origin
            if previous_state == ABSENT:
                return list(reversed(history))
            state = previous_state

    def _can_replay_at_once(self, history: list[Stimulus]) -> bool:
        """Return whether a history may be replayed in one go, without checking each step.

        That is faster, but detects less nondeterminism, so some replays are always checked in full.
        """
        count = self._replay_count
        is_due_for_full_check = (
            count < _FULLY_CHECKED_REPLAYS or count % _REPLAY_CHECK_INTERVAL == 0
        )
        if is_due_for_full_check:
            return False
        if self.program.snapshots is not None:  # the reporter has to see each step
            return False
        if self.situation is not None:  # its devices are suspended already
            return False
        # A plain list of responses cannot restore shared variables, fire timers or pick tasks.
        for state, step, shared in history:
            has_several_tasks = len(self.states[state].requests) != 1
            if shared != INITIAL_VALUES or step.kind == "alarm" or has_several_tasks:
                return False
        return True

    def _replay_at_once(self, history: list[Stimulus], expected: AutomatonState) -> IsolatedDevice:
        """Give a new device all responses of a history in advance, and check where it stops."""
        construction, *later_stimuli = history
        responses = [self._response_to_give(step) for _, step, _ in later_stimuli]
        isolated = self._execute(isolated=None, stimulus=construction, past_responses=responses)
        if isolated.all_requests != expected.requests or isolated.past_responses:
            self._raise_nondeterministic(isolated, "it continues at a different line")
        return isolated

    def _replay_step_by_step(
        self, history: list[Stimulus], expected: AutomatonState
    ) -> IsolatedDevice:
        """Take a new device through a history, checking each step and the final fingerprint."""
        construction, *later_stimuli = history
        isolated = self._repeat_step(isolated=None, stimulus=construction)
        for stimulus in later_stimuli:
            self._repeat_step(isolated, stimulus)
        if expected.fingerprint is not None and isolated.fingerprint() != expected.fingerprint:
            self._raise_nondeterministic(isolated, "its variables have different values")
        return isolated

    def _repeat_step(self, isolated: IsolatedDevice | None, stimulus: Stimulus) -> IsolatedDevice:
        """Run a cached step again, and raise `Nondeterministic` unless it has the same result."""
        isolated = self._execute(isolated, stimulus)
        expected = self.step_cache[stimulus]
        outputs = self._number_outputs(isolated, stimulus)
        if _output_signature(outputs) != _output_signature(expected.outputs):
            self._raise_nondeterministic(isolated, "it does something else")
        if isolated.all_requests != self.states[expected.device_state].requests:
            self._raise_nondeterministic(isolated, "it continues at a different line")
        return isolated

    def _raise_nondeterministic(self, isolated: IsolatedDevice, difference: str) -> NoReturn:
        """Stop a device whose replay has gone differently, and report how and at which line."""
        location = isolated.source_line
        isolated.stop()
        message = f"given the same inputs again, device {self.index} behaves differently: "
        message += difference
        if location is not None:
            message += f", at {location}"
        raise Nondeterministic(message)

    def close(self) -> None:
        """Stop and forget all devices in memory: those kept to resume, and those to inspect."""
        while self._suspended:
            _, devices_in_state = self._suspended.popitem()
            for isolated in devices_in_state:
                isolated.stop()
        while self._inspected:
            _, isolated = self._inspected.popitem()
            isolated.stop()


def count_sends(outputs: Iterable[DeviceOutput]) -> int:
    """Return how many of the outputs are calls of ``send``, whether deliverable or not."""
    count = 0
    for output in outputs:
        if output.kind in SEND_OUTPUT_KINDS:
            count += 1
    return count


def _output_signature(outputs: Iterable[DeviceOutput]) -> list[DeviceOutput | str]:
    """Return what must be equal when a step is repeated: its messages and its kinds of events.

    The outputs that the search adds for its monitors are left out.
    """
    signature: list[DeviceOutput | str] = []
    for output in outputs:
        if output.kind in SEND_OUTPUT_KINDS:
            signature.append(output)
        elif output.kind not in (OBSERVE, SNAPSHOT, IDLE):
            signature.append(output.kind)
    return signature


def _receives_message(step: ScheduleStep) -> bool:
    return step.kind == "message" or (step.kind == "batch" and bool(step.message))
