"""Runs a program in the ordinary simulator under a scheduling policy, and observes the result.

The replay is the proof: no violation is reported unless it has happened again in an ordinary run,
with the real devices and properties. That run supplies the events that the report shows. Finally,
`confirm_by_replay` repeats it from its decisions alone, as the user will.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.engine.events.header_schema import StoredViolation
from emulators.engine.events.model import MESSAGE_KINDS, Observer, RawEvent
from emulators.engine.kernel.decisions import Decision, DecisionSource, Recording, Seeded
from emulators.engine.scenarios.schedule_options import ScheduleOptions
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.simulation.timing.schedule_takeover import ScheduleTakeover
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.properties.guard import raise_first_mistake
from emulators.execution.properties.property import Property
from emulators.execution.properties.subjects import IGNORED, MESSAGE
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig, program_digest
from emulators.execution.runs.counted_rounds import describe_excessive_delay, find_longest_count
from emulators.execution.runs.device_names import read_device_names
from emulators.execution.runs.fingerprint import take_fingerprint
from emulators.execution.runs.prepared_run import Result, Run, prepared
from emulators.execution.runs.recording_header import recordable_checks
from emulators.execution.runs.verdict import is_deadlock
from emulators.search.explore.answer import Counterexample
from emulators.search.explore.counterexample.event_list import EventLog
from emulators.search.explore.counterexample.policies import (
    EndOfSchedule,
    ReplayPolicy,
    SchedulingPolicy,
)
from emulators.search.explore.counterexample.schedule_notation import StepSchedule
from emulators.search.explore.monitors.conditions import DevicesByIndex, StateCondition
from emulators.search.explore.monitors.property_monitors import NoFailure
from emulators.search.explore.search_options import RunChecks
from emulators.search.explore.transition import BoundedDecisions
from emulators.support.base.blame import raise_if_framework_fault
from emulators.support.base.errors import UsageError

DEFAULT_MAX_ROUNDS = 200
"""The limit for a synchronous run whose length is not specified."""


class ScheduledRun(Observer):
    """One run under a policy. The constructor carries it out, and the object holds the results.

    The run lasts for `length` moves or rounds. Without a length, it lasts until the first
    violation. Properties of the end of a run are checked when nothing more can happen, or when
    that length is reached.

    Only a run with `record` set can become a counterexample. `program` caches the loaded code, so
    that a series of runs can share it.

    If the configuration has a `takeover`, the run first leads to its situation as it did before.
    The policy, the conditions and `length` then apply only from there on.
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
        self.config = config
        self.checks = checks
        self.message_event_count = 0
        """How often a message was sent or received."""
        self.mismatch = ""
        """Where the program has departed from the schedule, if it has."""
        self.reached_end = False
        """Whether all devices have ended, or wait forever."""
        self._policy = policy
        self._record = record
        self._rounds = 0
        self._events = EventLog(config)
        self._lines_before_policy = 0
        self._violated_before_policy: list[str] = []
        self._condition_violations: dict[str, Violation] = {}

        source = BoundedDecisions(policy.decide, policy.bounds.most)
        self._decisions = Recording(source)
        self._source: DecisionSource = self._decisions if record else source
        self._lost: list[int] = []
        self._is_policy_attached = False
        self._has_dropped_work = False
        self._ends_at_violation = length is None
        run_config = replace(_config_for_policy(config, length), checks=checks.checks)
        self._takeover = run_config.takeover
        with (
            suppress_output(),
            prepared(
                run_config,
                quiet=True,
                observers=[self],
                properties=[NoFailure(checks.minds_addresses)],
                choices=Seeded if self._takeover else lambda seed: self._source,
                program=program,
            ) as run,
        ):
            self._emulator: Any = run.emulator
            # `NoFailure` was installed first, but a chosen property takes precedence.
            no_failure, *chosen = (guard.checker for guard in self._emulator.properties)
            self._properties: list[Property] = [*chosen, no_failure]
            if self._takeover is None:
                self._attach_policy()
            else:
                assert isinstance(run.emulator, SteppingEmulator)
                run.emulator.on_takeover = self._attach_at_takeover
            self._execute(run)
        raise_if_framework_fault(self._emulator.failures)
        raise_first_mistake(self._emulator.properties)

        self.deadlock_doubt: str | None = self._emulator.deadlock_doubt
        """Why the run may be in a deadlock that could not be proved."""
        # A run that a limit has cut off has no end at which properties could be checked.
        is_cut_off = length is None and bool(self._emulator.stopped_by)
        self.violations = [] if is_cut_off else self._violations_so_far()
        if self._has_dropped_work:  # Its end is not that of an ordinary run either.
            self.violations = [violation for violation in self.violations if not violation.at_end]
        rounds = max(1, self._rounds) if policy.in_rounds else 0
        self.schedule = StepSchedule(policy.steps, rounds)
        """The steps that really happened."""

    def _attach_at_takeover(self, schedule_takeover: ScheduleTakeover) -> None:
        """Hand the run over to the policy, if it has reached the point where the search starts.

        The way to that point may contain the takeovers of earlier searches, which are ignored.
        """
        if schedule_takeover.takeover is self._takeover:
            schedule_takeover.decide_by(self._source)
            self._lost = schedule_takeover.lost
            self._lines_before_policy = len(self._events)
            violations = self._violations_so_far()
            self._violated_before_policy = [violation.property for violation in violations]
            self._attach_policy()

    def _attach_policy(self) -> None:
        """Connect the policy and the conditions to the simulation."""
        self._is_policy_attached = True
        policy = self._policy
        policy.emulator = self._emulator
        if policy.in_rounds:
            policy.limit_work()
        else:
            policy.emulator.timing.on_quiescent = self._check_conditions
            policy.emulator.before_close.append(self._note_dropped_work)
        if self._ends_at_violation:
            policy.should_end = self._violations_so_far  # A non-empty list counts as true.

    def _note_dropped_work(self) -> None:
        self._has_dropped_work = self._emulator.timing.has_dropped_work()

    def _execute(self, run: Run) -> None:
        """Run the simulation until it ends by itself, reaches a limit, or the policy ends it."""
        try:
            run.go_in_series()
            stopped_by = self._emulator.stopped_by
            self.reached_end = not stopped_by
            has_finished_last_round = self.reached_end or stopped_by == "rounds"
            if self._policy.in_rounds and has_finished_last_round:
                # `on_round` checks only when a round begins, so it misses the final state.
                self._check_conditions(self._devices_by_index())
        except EndOfSchedule as end:
            self.mismatch = str(end)

    def on_event(self, event: RawEvent) -> None:
        """Count an event and, if requested, record it with the line of code that caused it."""
        kind, _, _, _ = event  # Hot path: this is called for every event of a random run.
        if kind in MESSAGE_KINDS:
            self.message_event_count += 1
        if self._record:
            self._events.add(event)

    def on_round(self, event: RawEvent) -> None:
        """Check the conditions when a round begins, and count the rounds up to a violation."""
        if not self._is_policy_attached:
            return
        self._check_conditions(self._devices_by_index())
        if not self._violations_so_far():
            self._rounds += 1
        if self._policy.should_end():
            raise EndOfSchedule

    def _devices_by_index(self) -> DevicesByIndex:
        """Return the devices that are not down."""
        ports = self._emulator.ports.values()
        return {port.index: port.device for port in ports if port.main_task is not None}

    @property
    def todos(self) -> list[str]:
        """The unfinished parts of the exercise that the run has reached."""
        return list(self._emulator.todos)

    def has_triggered(self, name: str) -> bool:
        """Return whether the run has triggered the named condition, even if it was then cut off."""
        return name in self._condition_violations

    def describe_final_state(self, condition: StateCondition) -> Violation:
        """Return a `Violation` that lists the values which a condition reads in the final state.

        It is built whether or not the condition is triggered, so that a report can show the values.
        """
        return condition.build_violation(self._devices_by_index())

    def _check_conditions(self, devices: DevicesByIndex) -> None:
        """Store a violation for each condition that these devices trigger for the first time."""
        for condition in self.checks.conditions:
            if condition.name not in self._condition_violations and condition.is_triggered(devices):
                self._condition_violations[condition.name] = condition.build_violation(devices)

    def _violations_so_far(self) -> list[Violation]:
        """Return the violations of properties, followed by those of conditions."""
        violations = [
            checker.violation for checker in self._properties if checker.violation is not None
        ]
        # A violation at the end of the run is often just a consequence of an earlier one.
        violations.sort(key=lambda violation: violation.at_end)
        return [*violations, *self._condition_violations.values()]

    def newly_checked_properties(self, known: Collection[str]) -> set[str]:
        """Return the names of the properties that had something to check in this run.

        The names in `known` are left out.
        """
        return {
            guard.name
            for guard in self._emulator.properties
            if guard.name not in known and guard.has_checked_anything()
        }

    def replay_config(self) -> RunConfig:
        """Return a configuration that repeats this run, which must have been recorded."""
        length = self.schedule.length
        if self._policy.in_rounds and self.reached_end:
            length += 1  # A limit on rounds would stop the run before it notices that it is over.
        config = _config_for_policy(self._config_with_losses(), length)
        return with_decisions(config, self._decisions.taken)

    def _config_with_losses(self) -> RunConfig:
        """Return `config`, with the messages that the rules of a story have dropped in this run."""
        if not self._lost:
            return self.config
        return self.config.with_takeover(lost=tuple(self._lost))

    def violation_of(self, name: str) -> Violation | None:
        """Return the violation of the named property, or None."""
        for violation in self.violations:
            if violation.property == name:
                return violation
        return None

    def to_counterexample(self, violation: Violation) -> Counterexample:
        """Return this recorded run as the counterexample for a violation."""
        violation = self._with_events_of_this_run(violation)
        emulator = self._emulator
        with suppress_output():
            names = read_device_names(emulator, self.config.declared_lecture.picture)
        conditions = {condition.name: condition for condition in self.checks.conditions}
        condition = conditions.get(violation.property)
        return Counterexample(
            violation,
            self.schedule,
            self._config_with_losses(),
            lines=self._events.describe(names),
            lines_before_search=self._lines_before_policy,
            precedes_search=violation.property in self._violated_before_policy,
            names=names,
            message_event_count=self.message_event_count,
            decisions=tuple(self._decisions.taken),
            delay_warning=describe_excessive_delay(self.config, *find_longest_count(emulator)),
            is_cut_off=not self.reached_end,
            is_seen_by_run=self.violation_of(violation.property) is not None,
            replay_config=replace(self.replay_config(), checks=self.checks.checks),
            fingerprint=take_fingerprint(emulator, is_over=False),
            goal=condition.text if condition and condition.role == "goal" else None,
            violates_condition=condition is not None and not condition.role,
        )

    def _with_events_of_this_run(self, violation: Violation) -> Violation:
        """Adapt a violation that a search has found, so that it refers to this run's events.

        A search has no times and numbers its messages differently, so its events and messages mean
        nothing here. If this run violates the same property, the result is this run's violation
        with the search's wording. Otherwise it is `violation` without any events or messages.
        """
        replayed = self.violation_of(violation.property)
        if replayed is not None:
            return replace(
                replayed, reason=violation.reason, hint=violation.hint, sentence=violation.sentence
            )
        remaining_subjects = tuple(
            subject for subject in violation.about if subject.kind not in (MESSAGE, IGNORED)
        )
        return replace(violation, events=(), notes=(), about=remaining_subjects)


def _config_for_policy(config: RunConfig, length: int | None) -> RunConfig:
    """Adapt a configuration so that a policy can take all the decisions of its run.

    The seed is fixed, and an asynchronous run becomes an untimed one, in which every move is a
    decision. `length` limits the number of rounds or moves. Without it, a synchronous run has
    `DEFAULT_MAX_ROUNDS`, and an asynchronous run has no limit on its moves.
    """
    config = replace(config, finding=None)  # A stored violation belongs to another schedule.
    takeover = config.takeover
    if takeover is not None:
        if takeover.in_rounds:
            length = length or DEFAULT_MAX_ROUNDS
        return config.with_takeover(plan=takeover.plan._replace(moves=length, is_prefix=True))
    seed = config.seed or 0
    if config.type == "sync":
        return replace(config, plan=None, max_rounds=length or DEFAULT_MAX_ROUNDS, seed=seed)
    plan = (config.plan or ScheduleOptions())._replace(moves=length, is_prefix=True)
    return replace(config, plan=plan, type="stepping", synchronous=False, seed=seed)


def with_decisions(config: RunConfig, decisions: Iterable[Decision]) -> RunConfig:
    """Return a copy of `config` whose run repeats the given decisions.

    If a schedule takes the run over at some point, the decisions apply from that point on.
    """
    if config.takeover is None:
        return replace(config, decisions=tuple(decisions))
    return config.with_takeover(decisions=tuple(decisions))


def replay_schedule(config: RunConfig, checks: RunChecks, schedule: StepSchedule) -> ScheduledRun:
    """Run a program with exactly this schedule, and record the events."""
    policy = ReplayPolicy(config, schedule.steps, strict=True)
    return ScheduledRun(config, checks, policy, schedule.length, record=True)


def choose_violation_to_store(
    example: Counterexample, config: RunConfig, checked_names: Collection[str]
) -> StoredViolation | None:
    """Return the violation if a replay that checks these properties cannot find it by itself.

    That is true of a violation of something that only the search checks, and of one that rests on
    the search's proof that nothing more can happen.
    """
    from emulators.execution.runs.recorded_violation import serialize_violation

    violation = example.violation
    if violation.property == "deadlock":
        needs_storing = example.is_cut_off
    elif violation.property in checked_names:
        needs_storing = not example.is_seen_by_run or (example.is_cut_off and violation.at_end)
    else:
        needs_storing = violation.property != NoFailure.name and not example.is_goal
    return serialize_violation(violation, program_digest(config)) if needs_storing else None


def _config_to_record(example: Counterexample, checks: Iterable[str]) -> RunConfig:
    """Return the configuration that the recording of a counterexample has, and a replay follows."""
    if example.replay_config is None:  # An ordinary run is complete already, with its checks.
        config = example.config
    else:
        config = replace(example.replay_config, checks=tuple(checks))
    checked_names = [factory.kind.name for factory, _ in config.chosen_properties(config.checks)]
    if not recordable_checks(config.checks):
        # A replay then has only its default checks, whose violation does not fail it unless stored.
        promised = {promise.partition("=")[0] for promise in config.promises}
        checked_names = [name for name in checked_names if name not in promised]
    violation = choose_violation_to_store(example, config, checked_names)
    return replace(config, finding=violation, records_checks=True)


def confirm_by_replay(example: Counterexample, checks: Iterable[str]) -> Result | None:
    """Run a counterexample as ``--replay`` will, and return that run if it shows the violation."""
    config = _config_to_record(example, checks)
    no_failure = NoFailure(minds_addresses=True)
    with suppress_output(), prepared(config, quiet=True, properties=[no_failure]) as run:
        result = run.go_in_series()
    raise_if_framework_fault(result.failures)

    shown = {violation.property for violation in result.violations}
    if is_deadlock(result):
        shown.add("deadlock")
    return result if example.violation.property in shown else None


def save_recording(example: Counterexample, checks: Iterable[str], path: Path) -> None:
    """Write a counterexample as a recording that ``--replay`` and the window can open.

    This updates `example`. If writing fails, its `recording` is None and `save_error` says why.
    """
    example.config = _config_to_record(example, checks)
    example.recording = path
    try:
        with suppress_output(), prepared(example.config, quiet=True, record=path) as run:
            run.run_and_record()
    except UsageError as error:
        example.recording = None
        example.save_error = f"{path}: {error}"
