"""Describes the steps of a stepper from a copy of its run that is slightly ahead.

The run itself pauses where a message is sent or received, so that the user can act. Only the copy
knows what the device does next. If a program behaves differently each time, the copy diverges, and
the run itself is described instead.

After a jump, the copy describes only the last steps before the target, and just counts the others.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import islice
from types import FrameType, ModuleType

from msgspec import structs

from emulators.engine.events.model import Event, Trace, is_step_event
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.stand_ins.output_capture import listening_to_output, suppress_output
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.hidden_code import runs_reference_solution
from emulators.execution.runs.prepared_run import Result, Run
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.usage_error import UsageError
from emulators.views.visualization.description import NOBODY, EventRow, Step
from emulators.views.visualization.failure.findings import (
    RunFindings,
    apply_findings,
    collect_findings,
)
from emulators.views.visualization.narration.guarded_calls import StudentCallGuard
from emulators.views.visualization.narration.key_moment_tracker import KeyMomentTracker
from emulators.views.visualization.narration.narrator import Narrator
from emulators.views.visualization.narration.receive_batch import MAX_BATCH_STEPS
from emulators.views.visualization.narration.scene import MAX_INSPECTED_DEVICES
from emulators.views.visualization.step_filter import StepFilter

_LEAD_IN_STEPS = 24
"""How many steps are described up to a requested one, in case the user goes back from there."""
_MAX_CACHED_STEPS = 5000
_MAX_UNCHANGED_STEPS = 500


class NoChange(UsageError):
    """Raised when the user asks for the next change in a live run that only keeps itself busy."""


@dataclass
class _Copy:
    """The copy of the run that is ahead, and the narrator that observes it."""

    emulator: SteppingEmulator
    narrator: Narrator
    is_over: bool = False
    """Whether it has ended or waits for the user, and its last steps have been described."""


@dataclass
class _Fallback:
    """A narrator that reads the real run's trace, because the run's lookahead copy has diverged."""

    trace: Trace
    narrator: Narrator
    events_read: int = 0


class Lookahead:
    """Describes any step of the current branch of a stepper.

    `rows` are the events known so far, which may go beyond the last described step. `files` maps
    the file names in the descriptions to their paths.
    """

    def __init__(self) -> None:
        self.student_calls = StudentCallGuard()
        self.findings = RunFindings()
        self.rows: Sequence[EventRow] = ()
        self.files: dict[str, str] = {}
        self._branch_key: tuple[object, ...] = ()
        self._selected_device = NOBODY
        self._cached_steps: dict[int, Step] = {}
        self._key_moments: KeyMomentTracker | None = None
        """Those of the copy that the `rows` come from."""
        self._fallback: _Fallback | None = None
        self._copy: _Copy | None = None
        self._first_narrated_step = 0
        self._baseline_step = 0
        """The steps up to this one are only narrated so that later ones can be compared to them."""

    def describe_step(
        self, config: RunConfig, stepper: Stepper, number: int, hurried: bool = False
    ) -> Step:
        """Return the description of a step, or of the last one if the run has fewer steps.

        `hurried` saves time by not describing the steps before this one as well.
        """
        self._reset_if_branch_changed(stepper)
        is_current_step = number == stepper.position
        if self._fallback is not None and is_current_step:
            return self._describe_without_copy(config, stepper)

        if number not in self._cached_steps:
            lead_in = 1 if hurried else _LEAD_IN_STEPS
            with listening_to_output(self._on_output), suppress_output():
                self._run_copy_until(config, stepper, number, lead_in)
                if number not in self._cached_steps:  # The run ends or waits before that step.
                    assert self._copy is not None
                    number = self._copy.emulator.steps + (1 if self._copy.emulator.ended else 0)
                if number not in self._cached_steps:
                    self._close_copy()
                    self._run_copy_until(config, stepper, number, lead_in)
        step = self._cached_steps[number]
        if is_current_step and not self._matches_real_run(step, stepper):
            return self._describe_without_copy(config, stepper)
        return apply_findings(step, self.findings)

    def keep_up(self, config: RunConfig, stepper: Stepper) -> None:
        """Advance the lookahead copy of a run during a jump, without describing any step.

        The copy stays far enough behind that the jump can end here, and be described at once.
        """
        self._reset_if_branch_changed(stepper)
        if self._fallback is not None:
            self._describe_without_copy(config, stepper)
        elif stepper.position not in self._cached_steps:
            with listening_to_output(self._on_output), suppress_output():
                copy = self._prepare_copy(config, stepper, stepper.position, _LEAD_IN_STEPS)
                copy.emulator.advance(self._first_narrated_step - 1)

    def find_next_stop(
        self, config: RunConfig, stepper: Stepper, steps: range, stops: StepFilter
    ) -> int | None:
        """Return the first of the `steps` at which the filter `stops` halts playback, or None.

        Raises `NoChange` if a live run might go on forever without reaching such a step.
        """
        if self._fallback is not None:
            # Without a copy, the coming steps are unknown, so playback stops at each.
            return steps[0] if steps else None
        for number in steps:
            step = self.describe_step(config, stepper, number)
            event = self.rows[step.event] if step.event >= 0 else None
            if stops.stops_at(step, event):
                return step.number
            if stops.changes and step.is_live and number >= stepper.position + _MAX_UNCHANGED_STEPS:
                raise NoChange(
                    f"Nothing changes in the next {_MAX_UNCHANGED_STEPS} steps unless you act"
                )
        return None

    def find_latest_key_step(self, number: int) -> int | None:
        """Return the last key moment up to a step that has been described, or None."""
        return None if self._key_moments is None else self._key_moments.find_latest_step(number)

    def select(self, config: RunConfig, index: int) -> None:
        """Choose the device whose state is shown. This matters if there are too many to inspect."""
        if index != self._selected_device and config.devices > MAX_INSPECTED_DEVICES:
            self.close()
        self._selected_device = index

    @property
    def has_output(self) -> bool:
        """Whether a device in the lookahead copy of the run has printed anything."""
        return self._copy is not None and not self._copy.narrator.output.is_empty

    def close(self) -> None:
        """End the copy of the run, and forget its steps. A later request starts a new copy."""
        self._cached_steps = {}
        self._close_copy()

    def _on_output(self, text: str, writer: FrameType) -> None:
        if self._copy is not None:
            self._copy.narrator.on_output(text, writer)

    def _reset_if_branch_changed(self, stepper: Stepper) -> None:
        """Forget everything if the stepper has moved to another branch, or the user has acted."""
        branch = stepper.branch
        branch_key = (stepper, id(branch.program), branch.seed, *branch.actions)
        if branch_key != self._branch_key:
            self.close()
            self._branch_key = branch_key
            self.findings = RunFindings()
            self.rows = ()
            self._key_moments = None
            self._fallback = None

    # -- the run itself, once the copy has diverged

    def _matches_real_run(self, step: Step, stepper: Stepper) -> bool:
        """Return whether a step of the run's lookahead copy equals the stepper's current step."""
        if step.number != stepper.position or step.is_end != stepper.ended:
            return False
        if step.event < 0:
            return True
        real_event = stepper.last
        if real_event is None or real_event.envelope is None:
            return True
        envelope = real_event.envelope
        copied_event = self.rows[step.event]
        return (
            copied_event.kind == real_event.kind
            and copied_event.time == real_event.time
            and copied_event.device == real_event.device
            and copied_event.source == envelope.sender
            and copied_event.message == envelope.serial
            and copied_event.type == envelope.cls.__name__
        )

    def _describe_without_copy(self, config: RunConfig, stepper: Stepper) -> Step:
        """Describe the current step from the trace and the devices of the run itself."""
        trace = stepper.trace
        emulator = stepper.emulator
        if self._fallback is None or self._fallback.trace is not trace:
            narrator = Narrator(self.student_calls, traces=False)
            narrator.watch(emulator, config.declared_lecture.picture)
            narrator.is_wanted = lambda number: number >= stepper.position
            self._fallback = _Fallback(trace, narrator)

        narrator = self._fallback.narrator
        with emulator.watchdog:
            for index in range(self._fallback.events_read, len(trace)):
                narrator.on_event(trace[index])
            narrator.describe_open_step()
            step = narrator.end() if stepper.ended else narrator.steps[max(narrator.steps)]
            self.findings = collect_findings(build_current_result(config, emulator), narrator)
        self._fallback.events_read = len(trace)
        self.rows = narrator.rows
        self.files.update(narrator.inspector.files)

        detail = "shown before the device acts: the run could not be repeated"
        step = structs.replace(step, number=stepper.position, detail=detail)
        return apply_findings(step, self.findings)

    # -- the copy

    def _run_copy_until(
        self, config: RunConfig, stepper: Stepper, number: int, lead_in: int
    ) -> None:
        """Advance the copy until step `number` is described. Cache `lead_in` steps up to that."""
        if self._copy and self._copy.is_over and number > self._copy.narrator.step_count:
            return
        copy = self._prepare_copy(config, stepper, number, lead_in)
        emulator = copy.emulator
        while copy.narrator.last_settled_step < number:
            if emulator.ended or emulator.is_waiting:
                break
            emulator.advance(max(number, emulator.steps) + 1)
        branch_config = replace(config, actions=tuple(stepper.branch.actions))
        with emulator.watchdog:
            self._collect_results(branch_config, copy)
            self._cache_finished_steps(copy)

    def _prepare_copy(
        self, config: RunConfig, stepper: Stepper, number: int, lead_in: int
    ) -> _Copy:
        """Return a copy of the run that will describe the `lead_in` steps up to step `number`.

        The existing copy is reused, unless it has already passed that step.
        """
        baseline_step = number - lead_in
        if self._copy is not None:
            # A copy that is far behind only counts the steps in between, without describing them.
            if baseline_step > self._copy.narrator.step_count:
                self._skip_to(stepper, baseline_step)
            if number > max(self._baseline_step, self._copy.narrator.last_settled_step):
                return self._copy
        self._close_copy()
        self._skip_to(stepper, baseline_step)
        return self._start_copy(config, stepper)

    def _skip_to(self, stepper: Stepper, baseline_step: int) -> None:
        """Make the lookahead copy of the run describe only the steps after `baseline_step`.

        If the first of them is in the middle of a batch, the narrator has to begin before that.
        """
        self._baseline_step = baseline_step
        self._first_narrated_step = _find_step_before_batch(stepper, baseline_step + 1)

    def _start_copy(self, config: RunConfig, stepper: Stepper) -> _Copy:
        narrator = Narrator(self.student_calls)
        narrator.may_quote_code = not runs_reference_solution(config)
        narrator.is_wanted = lambda number: number >= self._first_narrated_step
        emulator = stepper.new_emulator(narrator)
        self._copy = _Copy(emulator, narrator)
        narrator.watch(emulator, config.declared_lecture.picture)
        narrator.scene.selected_device = self._selected_device
        if any(action.step == 0 for action in stepper.branch.actions):
            narrator.apply_initial_actions(partial(emulator.advance, 0, once=True))
        return self._copy

    def _collect_results(self, config: RunConfig, copy: _Copy) -> None:
        """Store a copy's events and findings. If it is over, describe its remaining steps first."""
        emulator = copy.emulator
        narrator = copy.narrator
        if not copy.is_over:
            if emulator.ended:
                copy.is_over = True
                narrator.end()
            elif emulator.is_waiting:
                copy.is_over = True
                narrator.describe_pending_steps()
        # Keep the results of an earlier copy that has run further, or has reached the verdict.
        if len(narrator.rows) >= len(self.rows) and self.findings.verdict is None:
            self.rows = narrator.rows
            self._key_moments = narrator.key_moments
            self.findings = collect_findings(build_current_result(config, emulator), narrator)
        self.files.update(narrator.inspector.files)

    def _cache_finished_steps(self, copy: _Copy) -> None:
        """Move the steps that can no longer change from the narrator into the cache."""
        if len(self._cached_steps) > _MAX_CACHED_STEPS:
            self._cached_steps.clear()
        narrator = copy.narrator
        for number in list(narrator.steps):
            if copy.is_over or number <= narrator.last_settled_step:
                step = narrator.steps.pop(number)
                # Steps up to the baseline were only narrated for later ones to be compared to.
                is_complete = number > self._baseline_step or number == 0 or step.is_end
                if is_complete:
                    self._cached_steps[number] = narrator.key_moments.add_to(step)

    def _close_copy(self) -> None:
        """End the copy of the run, if there is one. Its cached steps remain."""
        copy = self._copy
        self._copy = None
        if copy is not None:
            with suppress_output():
                copy.emulator.close()
            copy.narrator.stop_tracing()


def _find_step_before_batch(stepper: Stepper, number: int) -> int:
    """Return the step at which narration has to begin so that step `number` can be described.

    This is usually the previous step. But a *batch*, in which a device receives several messages in
    a row, can only be described as a whole. So a step within a batch, or among the sends that
    answer it, needs the step before that batch.
    """
    current_step = stepper.emulator.steps
    if number > current_step + MAX_BATCH_STEPS:
        return number - MAX_BATCH_STEPS  # The trace has not come that far, so assume the worst.

    # Going backward from that step, count the sends of its device and then the receipts.
    later_step_count = max(0, current_step - number)
    send_count = 0
    receipt_count = 0
    for event in _iter_turn_backward(stepper.trace, skip=later_step_count):
        if event.kind == "receive":
            receipt_count += 1
        elif receipt_count == 0:
            send_count += 1
        else:
            break

    previous_step = min(number - 1, current_step)
    if receipt_count > 0 and send_count <= MAX_BATCH_STEPS:
        return previous_step - send_count - receipt_count
    return previous_step


def _iter_turn_backward(trace: Trace, skip: int) -> Iterator[Event]:
    """Yield the events of the steps in one turn of a device, the latest first.

    The last `skip` steps of the trace are ignored. The turn consists of the step before those, and
    of all directly preceding steps with the same device and the same time.
    """
    events = (trace[index] for index in reversed(range(len(trace))))
    step_events = (event for event in events if is_step_event(event))
    latest_event = None
    for event in islice(step_events, skip, None):
        if latest_event is None:
            latest_event = event
        elif event.device != latest_event.device or event.time != latest_event.time:
            return
        yield event


def build_current_result(config: RunConfig, emulator: SteppingEmulator) -> Result:
    """Return the result of a stepped run so far. Its `outcome` is None until the run is over."""
    run = Run(config, emulator, ModuleType(config.algorithm))
    if emulator.ended:
        return run.result()
    return Result(config, emulator, run.module, outcome=None)
