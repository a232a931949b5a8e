"""Ordinary runs in which a policy takes the decisions: it replays a schedule, or draws one.

The replay is the proof: nothing is reported that has not happened once more in an ordinary run.
"""

from __future__ import annotations

import sys
from collections import Counter, deque
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.base.blame import raise_if_framework_fault
from emulators.base.errors import UsageError
from emulators.base.source_locations import SourceLocation, location_of_method
from emulators.course.unchanged_code import UnchangedCode
from emulators.events.model import CHANNEL_FAULT_KINDS, MESSAGE_KINDS, Observer, RawEvent
from emulators.explore.answer import Counterexample, EventLine
from emulators.explore.counterexample.schedule_notation import (
    CONSTRUCTION_STEP,
    MessagePosition,
    StepSchedule,
    format_step,
)
from emulators.explore.device.counted_rounds import describe_excessive_delay
from emulators.explore.monitors.property_monitors import DevicesByIndex, NoFailure
from emulators.explore.search_options import RunChecks
from emulators.explore.transition import BoundedDecisions, ScheduleStep
from emulators.kernel.decisions import Recording, ReplayDiverged
from emulators.properties.describe_events import describe_event
from emulators.properties.guard import raise_first_mistake
from emulators.properties.subjects import IGNORED, MESSAGE
from emulators.properties.violation import Violation
from emulators.runs.config import RunConfig, program_digest
from emulators.runs.prepared_run import prepared
from emulators.runs.untolerated_faults import describe_untolerated_faults
from emulators.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.simulation.timing.schedule_options import (
    HAS_WORK_CHOICES,
    ScheduleOptions,
    representative_draw,
)
from emulators.simulation.timing.untimed import FAULTS_AT_SEND, EnabledAction
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import suppress_output

DEFAULT_MAX_ROUNDS = 200
"""Rounds of a run without a given length."""


class EndOfSchedule(ReplayDiverged):
    """Raised to end a run; a text says which step of its schedule is not possible."""


class SchedulingPolicy:
    """Base class of scheduling policies: takes the decisions of one run, and records its `steps`.

    The run ends when `should_end` says so. `wait_counts` counts for each device the waits that have ended
    while a message was on its way.
    """

    def __init__(self, config: RunConfig) -> None:
        self.bounds = (config.plan or ScheduleOptions()).bounds
        self.in_rounds = config.type == "sync"
        self.steps = [CONSTRUCTION_STEP]
        self.emulator: Any = None
        self.should_end: Callable[[], object] = lambda: False
        self.wait_counts: Counter[int] = Counter()
        self._work: list[int] = []

    def choose_action(self, menu: Sequence[EnabledAction], count: int) -> int:
        """Return the index in `menu` of the next action; `len(menu)` means no fault."""
        raise NotImplementedError

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Return whether a device stops in this way, at the send after `sends` in its step."""
        raise NotImplementedError

    def draw(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1, for a random draw of the program."""
        raise NotImplementedError

    def choose_in_round(self, count: int) -> int:
        """Return the result of a draw, or a place in an inbox: in rounds the two look alike."""
        self.steps.append(CONSTRUCTION_STEP)
        return self._recorded_draw(count)

    def decide(self, count: int) -> int:
        """Take the next decision of the run, and record it."""
        if self.in_rounds:
            return self._work.pop() if self._work else self.choose_in_round(count)
        deciding = self.emulator.timing.decision_kind if self.emulator is not None else ""
        if deciding == "move":
            if self.should_end():
                raise EndOfSchedule
            menu = self.emulator.timing.enabled
            chosen = self.choose_action(menu, count)
            if chosen < len(menu):
                self.steps.append(step := self._step_of(menu[chosen]))
                if step.kind == "go" and any(port.inbox for port in self.emulator.running_ports()):
                    self.wait_counts[step.device] += 1
            return chosen
        if deciding in FAULTS_AT_SEND:
            sends = self.emulator.timing.sends_in_move - 1
            if stops := self.should_stop_device(deciding, sends):
                self.steps[-1] = self.steps[-1]._replace(sends=sends, stop_kind=deciding)
            return int(stops)
        return self._recorded_draw(count)

    def _recorded_draw(self, count: int) -> int:
        drawn = self.draw(min(count, self.bounds.most))
        self.steps[-1] = self.steps[-1]._replace(draws=(*self.steps[-1].draws, drawn))
        return representative_draw(drawn, count, self.bounds.most)

    def limit_work(self) -> None:
        """Limit how often a `WorkerDevice` gets work in a run with rounds, as the search does."""
        draw: Callable[[int], int] = self.emulator.draw
        worked: Counter[int] = Counter()

        def limited(count: int) -> int:
            if (
                count == HAS_WORK_CHOICES
            ):  # it remains a decision of the run, so that a recording has it
                task = self.emulator.scheduler.current_task()
                index = task.owner.index if task is not None else -1
                self._work = [self.bounds.draw_work(worked[index], self.choose_in_round)]
                worked[index] += self._work[0]
            return draw(count)

        self.emulator.draw = limited

    def _step_of(self, action: EnabledAction) -> ScheduleStep:
        """Return the step that describes a possible action of the run."""
        kind, device, task, serial = action
        if serial is None:
            return ScheduleStep(kind, device, task)
        inbox = self.emulator.ports[device].inbox
        sender, name = next((one[2], one[4].__name__) for one in inbox if one[1] == serial)
        earlier = [one[4].__name__ for one in inbox if one[2] == sender and one[1] < serial]
        return ScheduleStep(
            kind, device, task, MessagePosition(sender, len(earlier), name, earlier.count(name))
        )

    def action_of(self, step: ScheduleStep) -> EnabledAction:
        """Return the action that a step describes; without a subject if its message is missing."""
        serial = None
        if step.message is not None and step.device in self.emulator.ports:
            sender, before, name, alike = step.message
            inbox = self.emulator.ports[step.device].inbox
            found = [one[1] for one in inbox if one[2] == sender and name in ("", one[4].__name__)]
            serial = next(iter(sorted(found)[alike if name else before :]), None)
        return EnabledAction(step.kind, step.device, step.task, serial)


class ReplayPolicy(SchedulingPolicy):
    """Policy that repeats the steps of a schedule, with or without rounds.

    A step that is not possible is left out, or ends the run when `strict`. Draws that the schedule
    does not have take their first alternative.
    """

    def __init__(
        self, config: RunConfig, steps: Sequence[ScheduleStep], strict: bool = False
    ) -> None:
        super().__init__(config)
        self._strict = strict
        self._left = deque(steps)
        self._next_step()

    def _next_step(self) -> ScheduleStep:
        self._step = self._left.popleft()
        self._draws = iter(self._step.draws)
        return self._step

    def _skip(self, step: ScheduleStep) -> None:
        if self._strict:
            raise EndOfSchedule(
                f"its step {len(self.steps)}, {format_step(step)!r}, is not possible"
            )

    def choose_action(self, menu: Sequence[EnabledAction], count: int) -> int:
        """Return the index in `menu` of the next step of the schedule that is possible."""
        while self._left:
            action = self.action_of(self._next_step())
            if action in menu:
                return menu.index(action)
            self._skip(self._step)
        self._step, self._draws = CONSTRUCTION_STEP, iter(())
        return self.choose_after_schedule(menu)

    def choose_after_schedule(self, menu: Sequence[EnabledAction]) -> int:
        """End the run after the last step; subclasses choose further actions here."""
        raise EndOfSchedule

    def choose_in_round(self, count: int) -> int:
        """Return the draw of the next step, or the place of its message in the inbox."""
        while self._left and (step := self._next_step()).kind != "draw":
            serial = self.action_of(step).subject if self.emulator is not None else None
            inbox = [] if serial is None else self.emulator.ports[step.device].inbox
            if step.kind == "message" and len(inbox) == count:
                self.steps.append(step)
                return [one[1] for one in inbox].index(serial)
            self._skip(step)
        return super().choose_in_round(count)

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Return whether the present step says that the device stops here, and in this way."""
        return (stop, sends) == (self._step.stop_kind, self._step.sends)

    def draw(self, count: int) -> int:
        """Return the next draw of the present step, or 0."""
        return min(next(self._draws, 0), count - 1)


class RecordedPolicy(SchedulingPolicy):
    """Policy that takes the decisions of a recording, to learn the steps of its schedule."""

    def __init__(self, config: RunConfig) -> None:
        super().__init__(config)
        self._left = iter(config.decisions)

    def choose_action(self, menu: Sequence[EnabledAction], count: int) -> int:
        """Return the recorded index in `menu`."""
        return self.draw(count)

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Return whether the device crashed or restarted here."""
        return bool(self.draw(2))

    def draw(self, count: int) -> int:
        """Return which of `count` alternatives the next recorded decision stands for."""
        decision = next(self._left, 0)
        return min(round(decision * count) if isinstance(decision, float) else decision, count - 1)


_NOT_OF_CODE = frozenset(
    {"switch", "end", "crash", "restart", "fail", "lose", "duplicate", "corrupt"}
)
"""Kinds of events that are not caused by a line of the student's code."""


class ScheduledRun(Observer):
    """One run under a policy, and the observer of its events and violations.

    It lasts for `length` moves or rounds; without a length, to the first violation. Properties of
    the end of a run are judged where nothing can happen any more, or after that length. `message_event_count`
    counts the messages sent or received. `reached_end`: the devices came to an end, or wait for ever.
    `mismatch` says where the program departed from the schedule. Only a run with `record` can be a
    counterexample. `program` keeps the loaded code for the next run.
    """

    def __init__(
        self,
        config: RunConfig,
        checks: RunChecks,
        policy: SchedulingPolicy,
        length: int | None = None,
        record: bool = False,
        program: ProgramCode | None = None,
    ) -> None:
        self.config, self.checks, self._policy, self._record = config, checks, policy, record
        self.message_event_count, self._rounds = 0, 0
        self.mismatch, self.reached_end = "", False
        self._trace: list[tuple[RawEvent, SourceLocation | None]] = []
        self._is_given = UnchangedCode(config.lecture).is_provided
        self._longest_wait = (0, 0)
        self._triggered: dict[str, Violation] = {}
        source = BoundedDecisions(policy.decide, policy.bounds.most)
        self._decisions = Recording(source)
        with (
            suppress_output(),
            prepared(
                replace(_of_length(config, length), checks=checks.checks),
                quiet=True,
                observers=[self],
                properties=[NoFailure()],
                choices=lambda seed: self._decisions if record else source,
                program=program,
            ) as run,
        ):
            emulator = policy.emulator = run.emulator
            no_failure, *others = (one.checker for one in emulator.properties)
            self._judges = [*others, no_failure]
            if policy.in_rounds:
                policy.limit_work()
            else:
                policy.emulator.timing.on_quiescent = self._check_conditions
            if length is None:
                policy.should_end = self._found
            try:
                run.go_in_series()
                self.reached_end = not emulator.stopped_by
                if policy.in_rounds and emulator.stopped_by in ("", "rounds"):
                    self._check_conditions({one._id: one for one in emulator.devices})
            except EndOfSchedule as end:
                self.mismatch = str(end)
        self._emulator = emulator
        raise_if_framework_fault(emulator.failures)
        raise_first_mistake(emulator.properties)
        is_cut = length is None and emulator.stopped_by  # by a limit: no end that could be judged
        self.violations = [] if is_cut else self._found()
        self.schedule = StepSchedule(policy.steps, max(1, self._rounds) if policy.in_rounds else 0)

    def on_event(self, event: RawEvent) -> None:
        """Count an event, and record it with the line of the student's code that caused it."""
        self.message_event_count += event[0] in MESSAGE_KINDS
        if self._record:
            of_code = event[2] is not None and event[0] not in _NOT_OF_CODE
            place = location_of_method(sys._getframe(1), self._is_given) if of_code else None
            self._trace.append((event, place))
            if event[0] not in CHANNEL_FAULT_KINDS and event[2] in self._policy.wait_counts:
                waited = self._policy.wait_counts.pop(event[2]), event[2]
                self._longest_wait = max(self._longest_wait, waited)

    def on_round(self, event: RawEvent) -> None:
        """Check the conditions when a round begins; count the rounds up to the first violation."""
        self._check_conditions({one._id: one for one in self._policy.emulator.devices})
        self._rounds += not self._found()
        if self._policy.should_end():
            raise EndOfSchedule

    def _check_conditions(self, devices: DevicesByIndex) -> None:
        for one in self.checks.conditions:
            if one.name not in self._triggered and one.is_triggered(devices):
                self._triggered[one.name] = one.build_violation(devices)

    def _found(self) -> list[Violation]:
        found = [one.violation for one in self._judges if one.violation is not None]
        found.sort(key=lambda violation: violation.at_end)  # the cause before what follows from it
        return [*found, *self._triggered.values()]

    def newly_checked_properties(self, known: Collection[str]) -> set[str]:
        """Return the properties that have had something to judge, beside some `known` ones."""
        guards = self._emulator.properties
        return {
            guard.name
            for guard in guards
            if guard.name not in known and guard.has_checked_anything()
        }

    def replay_config(self) -> RunConfig:
        """Return the configuration with which a run that was recorded happens again."""
        config = _of_length(self.config, self.schedule.length)
        return replace(config, decisions=tuple(self._decisions.taken))

    def violation_of(self, name: str) -> Violation | None:
        """Return the violation of the named property, or None."""
        return next((one for one in self.violations if one.property == name), None)

    def to_counterexample(self, violation: Violation) -> Counterexample:
        """Return this run as a counterexample; byzantine devices are marked in it.

        A search numbers its messages in a way of its own, and has no times. So the events and
        subjects of a violation that it has found are replaced by those of this run.
        """
        if own := self.violation_of(violation.property):
            violation = replace(
                own, reason=violation.reason, hint=violation.hint, sentence=violation.sentence
            )
        else:
            of_devices = (
                subject for subject in violation.about if subject.kind not in (MESSAGE, IGNORED)
            )
            violation = replace(violation, events=(), notes=(), about=tuple(of_devices))
        liars = self._emulator.liars
        found, number = [], 0
        for event, place in self._trace:
            if event[0] == "round":
                number = event[3]
            elif event[0] not in ("end", "fail"):
                found.append(
                    EventLine(
                        describe_event(event, liars), place, number, event[0] in FAULT_BY_EVENT
                    )
                )
        decisions = tuple(self._decisions.taken)
        beyond = describe_untolerated_faults(self.config, self._emulator.statistics, liars)
        late = describe_excessive_delay(self.config, *self._longest_wait)
        example = Counterexample(
            violation, self.schedule, self.config, found, self.message_event_count, decisions
        )
        example.replay_config = replace(self.replay_config(), checks=self.checks.checks)
        return replace(
            example, broken_assumptions="; ".join(filter(None, [beyond, late])), delay_warning=late
        )


def _of_length(config: RunConfig, length: int | None) -> RunConfig:
    """Return the configuration of a run with a number of moves, or of rounds."""
    if config.type == "sync":
        return replace(
            config, plan=None, max_rounds=length or DEFAULT_MAX_ROUNDS, seed=config.seed or 0
        )
    plan = (config.plan or ScheduleOptions())._replace(moves=length)
    return replace(config, plan=plan, type="stepping", synchronous=False, seed=config.seed or 0)


def replay_schedule(config: RunConfig, checks: RunChecks, schedule: StepSchedule) -> ScheduledRun:
    """Run a program with exactly this schedule, and record the events."""
    replayer = ReplayPolicy(config, schedule.steps, strict=True)
    return ScheduledRun(config, checks, replayer, schedule.length, record=True)


def save_recording(example: Counterexample, checks: Iterable[str], path: Path) -> None:
    """Write a counterexample as a recording that ``--replay`` and the window can open.

    Where that is not possible, it has no recording, and `unsaved` says why.
    """
    from emulators.runs.recorded_violation import serialize_violation

    config = replace(
        _of_length(example.config, example.parsed_schedule.length), checks=tuple(checks)
    )
    example.config, example.recording = replace(config, decisions=example.decisions), path
    named = (factory.kind.name for factory, _ in config.chosen_properties(config.checks))
    is_checked = example.violation.property in (*named, "deadlock", "no_failure")
    finding = (
        None
        if is_checked or example.is_goal
        else serialize_violation(example.violation, program_digest(config))
    )
    recorded = replace(example.config, finding=finding)
    try:
        with suppress_output(), prepared(recorded, quiet=True, record=path) as run:
            run.run_and_record()
    except UsageError as error:
        example.recording, example.save_error = None, f"{path}: {error}"
