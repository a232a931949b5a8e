"""Replays a schedule: runs the program again, in the order that a search has found.

A search names messages by numbers that mean something in its own tables only. `schedule_of`
translates its path into steps that any run can follow. The replay is the proof: nothing is reported
that has not happened once more in an ordinary run.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NamedTuple

from emulators.check.describe_violations import describe_event
from emulators.check.property import Violation
from emulators.errors import SourceLocation, UsageError, location_of_method
from emulators.explore.answer import Counterexample, Line
from emulators.explore.device_environment import ALARM, DRAWN, GO, SEVERAL, TASKS, Output
from emulators.explore.device_transitions import CRASHED, State
from emulators.explore.global_states import Action, TransitionSystem
from emulators.explore.property_monitors import Condition, ConditionChecker, NoFailure
from emulators.explore.round_system import RoundChoice, RoundSchedule
from emulators.explore.schedule_notation import (
    BEGIN,
    EndOfSchedule,
    ScheduleMismatch,
    SchedulePolicy,
    ScheduleRecorder,
    ScheduleReplayer,
    Step,
    Steps,
)
from emulators.kernel.decisions import Decision, Recording
from emulators.network.scenario import byzantine_devices
from emulators.runs.run import RunConfig, prepared
from emulators.runs.stepper import without_output
from emulators.simulation.simulation import Simulation
from emulators.simulation.untimed import (
    OF_WORK,
    Bounds,
    ScheduleOptions,
    ScheduleTiming,
    representative,
)
from emulators.stdlib.loader import Program
from emulators.trace.events import MESSAGE_KINDS, Observer, RawEvent

# -- from a path of the search to a schedule


class _PathTranslator:
    """Translates the actions of a search into the steps of a schedule for an ordinary run.

    A message in transit is a pair: its number in the search, and its serial number in the run.
    """

    def __init__(self, system: TransitionSystem) -> None:
        self.steps: list[Step] = [BEGIN]
        self._system = system
        self._serial = 0
        self._states = [0] * system.devices
        self._shared = 0
        self._crashes_left = system.options.faults.crashes
        self._sends = 0
        """Messages since the last step, before each of which the device could have crashed."""
        self._crash_after: int | None = None
        self._in_transit: list[list[tuple[int, int]]] = [[] for _ in range(system.devices)]

    def build(self, device: int, responses: tuple[int, ...]) -> None:
        """Number the messages that a device sends while it is constructed."""
        step = self._system.automata[device].construct(self._shared)
        self._states[device], self._shared = step.target, step.shared
        self._send(device, step.outputs, built=False)
        self._run(device, responses, built=False)

    def act(self, action: Action) -> None:
        """Append the steps of the schedule that stand for one action of the search."""
        device, (kind, *details) = action
        if kind == "run":
            self._run(device, details[0])
        elif kind == "crash":
            self._crash(device, *details)
        else:
            message = details[0]
            self._add_message_step(kind, device, 0, message)
            if kind == "lose":
                self._take(device, message)
            else:
                self._serial += 1
                self._in_transit[device].append((message, self._serial))

    def _run(self, device: int, responses: Sequence[int], built: bool = True) -> None:
        for response in responses:
            self._add_steps(device, response)
            step = self._system.automata[device].step(self._states[device], response, self._shared)
            self._states[device], self._shared = step.target, step.shared
            if not self._send(device, step.outputs, built):
                return

    def _add_steps(self, device: int, response: int) -> None:
        code, task = divmod(response, TASKS)
        for message in self._system.message_table.received(code):
            self._add_message_step("message", device, task, message)
            self._take(device, message)
        if SEVERAL < code <= DRAWN:
            last = self.steps[-1]
            self.steps[-1] = last._replace(draws=(*last.draws, DRAWN - code))
        elif code < 0:
            self._add(Step({GO: "go", ALARM: "alarm"}.get(code, "nothing"), device, task))

    def _add(self, step: Step) -> None:
        self.steps.append(step)
        self._sends = 0

    def _add_message_step(self, kind: str, device: int, task: int, message: int) -> None:
        senders, waiting = self._system.message_table.senders, self._in_transit[device]
        serial = next(number for other, number in waiting if other == message)
        sender = senders[message]
        before = sum(senders[other] == sender and number < serial for other, number in waiting)
        self._add(Step(kind, device, task, sender, before))

    def _take(self, device: int, message: int) -> None:
        waiting = self._in_transit[device]
        waiting.pop([number for number, _ in waiting].index(message))

    def _send(self, device: int, outputs: Sequence[Output], built: bool = True) -> bool:
        """Number the messages that a device sends; return False if it crashes before one."""
        may_crash = self._crashes_left and built and self._system.options.where.may_crash(device)
        for output in outputs:
            if output.kind not in ("send", "undeliverable"):
                continue
            if may_crash:
                if self._crash_after == 0 and output.kind == "send":
                    self.steps[-1] = self.steps[-1]._replace(sends=self._sends)
                    return False
                self._sends += 1
            self._serial += 1
            if output.kind == "send":
                if self._crash_after is not None:
                    self._crash_after -= 1
                destination = self._system.message_table.destinations[output.subject]
                self._in_transit[destination].append((output.subject, self._serial))
        return True

    def _crash(self, device: int, responses: tuple[int, ...], sends: int) -> None:
        if responses:
            self._crash_after = sends
            self._run(device, responses)
            self._crash_after = None
        else:
            self._add(Step("crash", device))
        self._crashes_left -= 1
        self._states[device] = CRASHED


def schedule_of(system: TransitionSystem, initial: State, actions: Sequence[Action]) -> Steps:
    """Return the schedule for a run that follows a path of the search."""
    translator = _PathTranslator(system)
    for device, responses in enumerate(system.constructions[initial]):
        translator.build(device, responses)
    for action in actions:
        translator.act(action)
    return tuple(translator.steps)


# -- runs


class RunChecks(NamedTuple):
    """What to check during a run: names of properties, and conditions over the devices."""

    checks: tuple[str, ...] = ()
    conditions: tuple[Condition, ...] = ()


@dataclass
class RunResult:
    """The result of a run that followed a schedule or a random policy.

    `steps` are the schedule that happened, `events` the number of messages sent or received.
    `ended`: the devices came to an end, or wait for ever.
    `mismatch` says where the program departed from the schedule. `lines` and `decisions` are there
    only if the run was recorded.
    """

    violations: list[Violation]
    steps: Steps
    events: int
    lines: list[Line] = field(default_factory=list)
    decisions: tuple[Decision, ...] = ()
    mismatch: str = ""
    rounds: int = 0
    ended: bool = False

    def violation(self, name: str = "") -> Violation | None:
        """Return the violation of the named property, or the first violation, or None."""
        return next((one for one in self.violations if name in ("", one.property)), None)

    def counterexample(self, config: RunConfig, violation: Violation) -> Counterexample:
        """Return this run as a counterexample for a violation."""
        example = Counterexample(violation, self.steps, config, self.lines, self.events)
        example.decisions, example.rounds = self.decisions, self.rounds
        return example


_NOT_OF_CODE = frozenset({"end", "crash", "restart", "fail", "lose", "duplicate", "corrupt"})
"""Kinds of events that are not caused by a line of the student's code."""


class EventRecorder(Observer):
    """Observer that records every event with the line of the student's code that caused it.

    What `liars` send is marked: it may be another message than their program says.
    """

    def __init__(self, liars: Collection[int] = ()) -> None:
        self.events: list[RawEvent] = []
        self.places: list[SourceLocation | None] = []
        self._liars = liars

    def on_event(self, event: RawEvent) -> None:
        """Record an event."""
        self.events.append(event)
        of_code = event[2] is not None and event[0] not in _NOT_OF_CODE
        self.places.append(location_of_method(sys._getframe(1)) if of_code else None)

    def lines(self) -> list[Line]:
        """Return the events as lines of a counterexample."""
        found: list[Line] = []
        number = 0
        for event, place in zip(self.events, self.places, strict=True):
            if event[0] == "round":
                number = event[3]
            elif event[0] not in ("end", "fail"):
                text = describe_event(event)
                if event[0] == "send" and event[2] in self._liars:
                    text = text.replace(" sends ", " (byzantine) sends ", 1)
                found.append(Line(text, place, number))
        return found


class _MessageCounter(Observer):
    """Observer that counts the messages sent and received in a run."""

    def __init__(self) -> None:
        self.count = 0

    def on_event(self, event: RawEvent) -> None:
        """Count an event."""
        self.count += event[0] in MESSAGE_KINDS


def run_schedule(
    config: RunConfig,
    policy: SchedulePolicy,
    checks: RunChecks,
    *,
    moves: int | None = None,
    record: bool = False,
    program: Program | None = None,
) -> RunResult:
    """Run a program asynchronously; `policy` chooses each next action, `checks` are evaluated.

    The run stops after `moves` steps; without a number, at the first violation. Properties of the
    end of a run are judged where nothing can happen any more, or after `moves`. With `record` the
    result has the events and decisions. `program` keeps the loaded code for the next run.
    """
    plan = (config.plan or ScheduleOptions())._replace(moves=moves)
    config = replace(config, plan=plan, type="stepping", synchronous=False, seed=config.seed or 0)
    liars = byzantine_devices(config.network, config.devices)
    counter, events, no_failure = _MessageCounter(), EventRecorder(liars), NoFailure()
    conditions, steps = ConditionChecker(checks.conditions), ScheduleRecorder(policy)
    decisions = Recording(steps)
    mismatch, ended = "", False
    with (
        without_output(),
        prepared(
            replace(config, checks=checks.checks),
            quiet=True,
            observers=[counter, events] if record else [counter],
            properties=[no_failure],
            choices=lambda seed: decisions if record else steps,
            program=program,
        ) as run,
    ):
        emulator = run.emulator
        assert isinstance(emulator.timing, ScheduleTiming)
        judges = [*(one.judge for one in emulator.properties[1:]), no_failure]

        def violations() -> list[Violation]:
            found = [one.violation for one in judges if one.violation is not None]
            return [*found, *conditions.violations.values()]

        steps.emulator, emulator.timing.on_quiescent = emulator.timing, conditions.check
        if moves is None:
            steps.enough = lambda: bool(violations())
        try:
            run.go_as_part()
            ended = not emulator.stopped_by
        except EndOfSchedule:
            pass
        except ScheduleMismatch as error:
            mismatch = str(error)
    cut = moves is None and emulator.stopped_by  # stopped by a limit: no end that could be judged
    return RunResult(
        [] if cut else violations(),
        tuple(steps.steps),
        counter.count,
        events.lines(),
        tuple(decisions.taken),
        mismatch,
        ended=ended,
    )


def replay_schedule(
    config: RunConfig, schedule: Steps | RoundSchedule, checks: RunChecks
) -> RunResult:
    """Run a program with the schedule that a search found, and record the events."""
    bounds = (config.plan or ScheduleOptions()).bounds
    if isinstance(schedule, RoundSchedule):
        rounds = RoundReplayer(schedule.choices, bounds)
        result, done = run_rounds(config, rounds, checks, schedule.rounds), rounds.done
    else:
        steps, moves = ScheduleReplayer(schedule, bounds, strict=True), len(schedule) - 1
        result, done = run_schedule(config, steps, checks, moves=moves, record=True), steps.done
    if not result.mismatch and not done:
        result.mismatch = "the run ends before the schedule does"
    return result


def save_recording(example: Counterexample, config: RunConfig, path: Path) -> None:
    """Write a counterexample as a recording that ``--replay`` and the window can open.

    Where that is not possible, it has no recording, and `unsaved` says why.
    """
    if config.type == "sync":
        config = _round_config(config, example.rounds)
    else:
        plan = (config.plan or ScheduleOptions())._replace(moves=example.moves)
        seed = config.seed or 0
        config = replace(config, plan=plan, type="stepping", synchronous=False, seed=seed)
    example.config, example.recording = replace(config, decisions=example.decisions), path
    try:
        with without_output(), prepared(example.config, quiet=True, record=path) as run:
            run.save()
    except UsageError as error:
        example.recording, example.unsaved = None, f"{path}: {error}"


# -- runs in rounds


class _RoundObserver(Observer):
    """Observer that checks conditions at the start of each round, when all devices wait.

    `rounds` counts the rounds up to the first violation.
    """

    def __init__(self, conditions: ConditionChecker) -> None:
        self._conditions = conditions
        self.emulator: Simulation | None = None
        self.rounds = 0
        self.found: list[Violation] = []

    def on_round(self, event: RawEvent) -> None:
        """Check the conditions, unless something is violated already."""
        if not self.found:
            self.check()
            self.found = self.violations()
            self.rounds += not self.found

    def check(self) -> None:
        """Check the conditions on all devices that were constructed without an error."""
        assert self.emulator is not None
        self._conditions.check({device._id: device for device in self.emulator.devices})

    def violations(self) -> list[Violation]:
        """Return the violations so far; a failure of a device comes after those of properties."""
        assert self.emulator is not None
        no_failure, *others = (one.judge.violation for one in self.emulator.properties)
        found = [one for one in (*others, no_failure) if one is not None]
        return [*found, *self._conditions.violations.values()]


def _round_config(config: RunConfig, rounds: int) -> RunConfig:
    """Return the configuration of an ordinary synchronous run with a number of rounds."""
    return replace(config, plan=None, max_rounds=rounds, seed=config.seed or 0)


def run_rounds(
    config: RunConfig,
    decisions: RoundReplayer,
    checks: RunChecks,
    rounds: int,
    program: Program | None = None,
    to_the_end: bool = True,
) -> RunResult:
    """Run a synchronous program for some rounds with given decisions, and record the events.

    Properties of the end of a run are judged where no device goes on, and otherwise only with
    `to_the_end`.
    """
    recording = Recording(decisions)
    events = EventRecorder(byzantine_devices(config.network, config.devices))
    conditions = ConditionChecker(checks.conditions)
    observer = _RoundObserver(conditions)
    with (
        without_output(),
        prepared(
            replace(_round_config(config, rounds), checks=checks.checks),
            quiet=True,
            observers=[events, observer],
            properties=[NoFailure()],
            choices=lambda seed: recording,
            program=program,
        ) as run,
    ):
        emulator = observer.emulator = run.emulator
        decisions.attach(emulator)
        try:
            run.go_as_part()
        except ScheduleMismatch as error:
            return RunResult([], (), 0, events.lines(), mismatch=str(error))
        if emulator.all_terminated or emulator.deadlocked:
            observer.check()
    return RunResult(
        observer.violations() if to_the_end or not emulator.stopped_by else observer.found,
        (),
        sum(event[0] in MESSAGE_KINDS for event in events.events),
        events.lines(),
        tuple(recording.taken),
        rounds=observer.rounds,
        ended=not emulator.stopped_by,
    )


class RoundReplayer:
    """Random source of a synchronous run: returns the recorded choices, and after them always 0.

    Raises `ScheduleMismatch` where a choice is not possible.
    """

    def __init__(self, choices: Sequence[RoundChoice], bounds: Bounds) -> None:
        self._choices = list(choices)[::-1]
        self._bounds = bounds
        self._worked: dict[int, int] = {}
        self._work: int | None = None
        self.emulator: Simulation | None = None

    @property
    def done(self) -> bool:
        """Whether all recorded choices were used."""
        return not self._choices

    def attach(self, emulator: Simulation) -> None:
        """Take control of the random draws of a simulation, and limit the work of its devices."""
        self.emulator = emulator
        draw = emulator.draw

        def drawn(count: int) -> int:
            return draw(count) if count != OF_WORK else self._draw_work(draw)

        emulator.draw = drawn  # type: ignore[method-assign]

    def _draw_work(self, draw: Callable[[int], int]) -> int:
        """Draw whether a device gets more work: 1 or 0; none above the limit of the search."""
        assert self.emulator is not None
        task = self.emulator.scheduler.task()
        index = task.owner.index if task is not None else -1
        had, most = self._worked.get(index, 0), self._bounds.work
        exhausted = most is not None and had >= most
        self._work = 0 if exhausted else 1 if self._bounds.eager else None
        drawn = draw(OF_WORK)
        if not exhausted:
            self._worked[index] = had + drawn
        return drawn

    def below(self, count: int) -> int:
        """Return an integer below `count`: the next recorded choice, or 0."""
        if self._work is not None:
            work, self._work = self._work, None
            return work
        if self._choices and self._choices[-1].kind == "message":
            return self._place_in_inbox(self._choices.pop(), count)
        return representative(self._next_draw(), count, self._bounds.most)

    def _place_in_inbox(self, choice: RoundChoice, count: int) -> int:
        assert self.emulator is not None
        inbox = [envelope[1] for envelope in self.emulator.ports[choice.device].inbox]
        if choice.value not in inbox or count != len(inbox):
            raise ScheduleMismatch(f"the run has other messages where the schedule has {choice}")
        return inbox.index(choice.value)

    def _next_draw(self) -> int:
        if not self._choices:
            return 0
        choice = self._choices.pop()
        if choice.kind != "draw":
            raise ScheduleMismatch(f"the run draws where the schedule has {choice}")
        return choice.value

    def random(self) -> float:
        """Return one of a few numbers between 0.0 and 1.0."""
        return self._next_draw() / self._bounds.most

    def bits(self, count: int) -> int:
        """Return random bits."""
        return representative(self._next_draw(), 1 << count, self._bounds.most)

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration: always the shortest."""
        return lambda: low
