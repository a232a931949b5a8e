"""Lookahead: describes the steps of a stepper from a copy of its run that is a little ahead.

The run itself stands where a message is sent or received, so that a person can act. Only the copy
knows what the device does next. If a program does something else each time, there is no copy of
its run: the run itself is then described, as it stands.

After a jump, the copy describes only the last steps before the target, and counts the others.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from itertools import groupby, islice, takewhile
from operator import not_
from types import FrameType, ModuleType

from msgspec import structs

from emulators.base.usage_error import UsageError
from emulators.events.model import Trace, is_step_event
from emulators.runs.config import RunConfig
from emulators.runs.hidden_code import runs_reference_solution
from emulators.runs.prepared_run import Result, Run
from emulators.runs.stepping.stepper import Stepper
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.stand_ins.output_capture import listening_to_output, suppress_output
from emulators.visualization.description import NOBODY, EventRow, Step
from emulators.visualization.failure.findings import Findings, findings_of, judged
from emulators.visualization.narration.guarded_calls import StudentCalls
from emulators.visualization.narration.narrator import Narrator
from emulators.visualization.narration.receive_batch import MAX_BATCH_STEPS
from emulators.visualization.narration.scene import MOST_INSPECTED
from emulators.visualization.step_filter import StepFilter

_BEFORE = 24
"""Steps before the one asked for that are described too, for who goes back from there."""
_MOST_KEPT = 5000
_UNREPEATABLE = "shown before the device acts: the run could not be repeated"
_MOST_UNCHANGED = 500


class NoChange(UsageError):
    """Raised if the next change is sought in a live run that only keeps itself busy."""


class Lookahead:
    """Describes any step of the present branch of a stepper.

    `rows` are the events so far, also some after that step; `files` has the paths of its places.
    """

    def __init__(self) -> None:
        self.student_calls = StudentCalls()
        self.findings = Findings()
        self._narrator: Narrator | None = None
        self._emulator: SteppingEmulator | None = None
        self._way: tuple[object, ...] = ()
        self._first = self._first_seen = 0
        self._selected = NOBODY
        self._is_over = False
        self.rows: Sequence[EventRow] = ()
        self.files: dict[str, str] = {}
        self._known: dict[int, Step] = {}
        self._follower: tuple[Trace, Narrator, int] | None = None

    def step(self, config: RunConfig, stepper: Stepper, number: int, hurried: bool = False) -> Step:
        """Return the description of a step, or of the end if the run has not so many.

        In a `hurried` run the steps before it are not described, to save time.
        """
        self._forget_other_branch(stepper)
        is_present = number == stepper.position
        if self._follower is not None and is_present:
            return self._as_it_stands(config, stepper)
        if number not in self._known:
            with listening_to_output(self._on_output), suppress_output():
                self._look(config, stepper, number, 1 if hurried else _BEFORE)
        step = self._known.get(number) or self._known[max(self._known)]
        if is_present and not self._agrees(step, stepper):
            return self._as_it_stands(config, stepper)
        return judged(step, self.findings)

    def keep_up(self, config: RunConfig, stepper: Stepper) -> None:
        """Let the copy follow a run that is in the middle of a jump, without describing any step.

        The copy stays far enough behind that the jump can end here, and be described at once.
        """
        self._forget_other_branch(stepper)
        if self._follower is not None:
            self._as_it_stands(config, stepper)
        elif stepper.position not in self._known:
            with listening_to_output(self._on_output), suppress_output():
                _, emulator = self._copy_before(config, stepper, stepper.position, _BEFORE)
                emulator.advance(self._first_seen - 1)

    @property
    def has_output(self) -> bool:
        """Whether a device of the copy has printed anything."""
        return self._narrator is not None and not self._narrator.output.is_empty

    def _on_output(self, text: str, writer: FrameType) -> None:
        if self._narrator is not None:
            self._narrator.on_output(text, writer)

    def _forget_other_branch(self, stepper: Stepper) -> None:
        """Drop the copy and its steps if the stepper has moved to another branch or has acted."""
        branch = stepper.branch
        way = (stepper, id(branch.program), branch.seed, *branch.actions)
        if way != self._way:
            self.close()
            self._way, self.findings, self.rows = way, Findings(), ()
            self._follower = None

    def _agrees(self, step: Step, stepper: Stepper) -> bool:
        """Return whether the copy has made the step at which the run itself stands."""
        if (step.number, step.is_end) != (stepper.position, stepper.ended):
            return False
        last = stepper.last if step.event >= 0 else None
        if last is None or last.envelope is None:
            return True
        row, sent = self.rows[step.event], last.envelope
        told = row.kind, row.time, row.device, row.source, row.message, row.type
        return told == (*last[:3], sent.sender, sent.serial, sent.cls.__name__)

    def _as_it_stands(self, config: RunConfig, stepper: Stepper) -> Step:
        """Describe the present step from the trace and the devices of the run itself."""
        trace, emulator = stepper.trace, stepper.emulator
        if self._follower is None or self._follower[0] is not trace:
            narrator = Narrator(self.student_calls, traces=False)
            narrator.watch(emulator, config.declared_lecture.picture)
            narrator.is_wanted = lambda step: step >= stepper.position
            self._follower = trace, narrator, 0
        _, narrator, heard = self._follower
        with emulator.watchdog:
            for place in range(heard, len(trace)):
                narrator.on_event(trace[place])
            narrator.pause()
            step = narrator.end() if stepper.ended else narrator.steps[max(narrator.steps)]
            self.findings = findings_of(result_so_far(config, emulator), narrator)
        self._follower, self.rows = (trace, narrator, len(trace)), narrator.rows
        self.files.update(narrator.inspector.files)
        return judged(
            structs.replace(step, number=stepper.position, detail=_UNREPEATABLE), self.findings
        )

    def next_stop(
        self, config: RunConfig, stepper: Stepper, steps: range, stops: StepFilter
    ) -> int | None:
        """Return the first of some steps at which a story stops, or None.

        Raises `NoChange` where a live run could go on for ever without one.
        """
        if self._follower is not None:  # nobody knows what comes
            return steps[0] if steps else None
        for number in steps:
            step = self.step(config, stepper, number)
            if stops.stops_at(step, self.rows[step.event] if step.event >= 0 else None):
                return step.number
            if stops.changes and step.is_live and number >= stepper.position + _MOST_UNCHANGED:
                raise NoChange(
                    f"Nothing changes in the next {_MOST_UNCHANGED} steps unless you act"
                )
        return None

    def select(self, config: RunConfig, index: int) -> None:
        """Choose the device whose state is wanted, in a run with too many to look at all."""
        if index != self._selected and config.devices > MOST_INSPECTED:
            self.close()
        self._selected = index

    def _look(self, config: RunConfig, stepper: Stepper, number: int, before: int) -> None:
        """Let the copy run until a step is described."""
        if self._is_over and self._narrator is not None and number > self._narrator.step_count:
            return
        narrator, emulator = self._copy_before(config, stepper, number, before)
        while narrator.settled < number and not (emulator.ended or emulator.is_waiting):
            emulator.advance(max(number, emulator.steps) + 1)
        with emulator.watchdog:
            self._keep(replace(config, actions=tuple(stepper.branch.actions)), narrator, emulator)

    def _copy_before(
        self, config: RunConfig, stepper: Stepper, number: int, before: int
    ) -> tuple[Narrator, SteppingEmulator]:
        """Return a copy that will describe a step and some `before` it.

        That is the present copy, unless it has already passed the step.
        """
        narrator, emulator = self._narrator, self._emulator
        if narrator is not None and number - before > narrator.step_count:
            self._begin_at(stepper, number - before)
        if narrator is None or emulator is None or number <= max(self._first, narrator.settled):
            self._end_copy()
            self._begin_at(stepper, number - before)
            narrator = Narrator(self.student_calls)
            narrator.may_quote_code = not runs_reference_solution(config)
            narrator.is_wanted = lambda step: step >= self._first_seen
            emulator = stepper.new_emulator(narrator)
            self._narrator, self._emulator = narrator, emulator
            narrator.watch(emulator, config.declared_lecture.picture)
            narrator.scene.selected_device = self._selected
            if any(action.step == 0 for action in stepper.branch.actions):
                narrator.apply_initial_actions(partial(emulator.advance, 0, once=True))
        return narrator, emulator

    def _begin_at(self, stepper: Stepper, first: int) -> None:
        """Describe the steps after the `first`, which needs all of the batch that they begin in."""
        self._first, self._first_seen = first, _before_batch(stepper, first + 1)

    def _keep(self, config: RunConfig, narrator: Narrator, emulator: SteppingEmulator) -> None:
        """Keep the steps that are settled, and what is found of the run so far."""
        if emulator.ended and not self._is_over:
            self._is_over = True
            narrator.end()
        elif emulator.is_waiting and not self._is_over:
            self._is_over = True
            narrator.describe_pending_steps()
        if len(narrator.rows) >= len(self.rows) and self.findings.verdict is None:
            self.rows = narrator.rows
            self.findings = findings_of(result_so_far(config, emulator), narrator)
        self.files.update(narrator.inspector.files)
        if len(self._known) > _MOST_KEPT:
            self._known.clear()
        for number in [*narrator.steps]:
            if self._is_over or number <= narrator.settled:
                step = narrator.steps.pop(number)
                if number > self._first or number == 0 or step.is_end:  # others are compared with
                    self._known[number] = narrator.key_moments.add_to(step)

    def close(self) -> None:
        """End the copy of the run, and forget its steps."""
        self._known = {}
        self._end_copy()

    def _end_copy(self) -> None:
        emulator = self._emulator
        narrator = self._narrator
        self._emulator = None
        self._narrator = None
        self._is_over = False
        if emulator is not None:
            with suppress_output():
                emulator.close()
        if narrator is not None:
            narrator.stop_tracing()


def _before_batch(stepper: Stepper, number: int) -> int:
    """Return a step before the receipts that may be in a row with a step, or lead to its send."""
    step, trace = stepper.emulator.steps, stepper.trace
    if number > step + MAX_BATCH_STEPS:
        return number - MAX_BATCH_STEPS
    events = (trace[place] for place in range(len(trace) - 1, -1, -1))
    steps = islice((event for event in events if is_step_event(event)), max(0, step - number), None)
    own = next(groupby(steps, key=lambda event: (event.device, event.time)), (None, ()))[1]
    are_sends = [event.kind != "receive" for event in own]
    sends = len([*takewhile(bool, are_sends)])
    receipts = len([*takewhile(not_, are_sends[sends:])])
    return (
        min(number, step + 1)
        - 1
        - (sends + receipts if receipts and sends <= MAX_BATCH_STEPS else 0)
    )


def result_so_far(config: RunConfig, emulator: SteppingEmulator) -> Result:
    """Return the result of a run in steps; until its end, one that has not `ended`."""
    run = Run(config, emulator, ModuleType(config.algorithm))
    return run.result() if emulator.ended else Result(config, emulator, run.module, "")
