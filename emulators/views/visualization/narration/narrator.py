"""The observer that divides a run into steps and describes them while the run goes on.

A step is *open* from its first event until its device stops or the next step begins. Then it is
described. `handling_tracker` may still revise it, until it is *settled*.

Two calls drive everything: `on_event` gives an event its row and may open a step, and `_after_task`
closes the step when its device waits. A step that nobody wants, as in a jump, only gets its rows.
"""

from __future__ import annotations

import os
import sys
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable
from types import FrameType

from msgspec import Struct
from msgspec.structs import replace

from emulators.engine.events.envelopes import SERIAL
from emulators.engine.events.model import (
    CHANNEL_FAULT_KINDS,
    FAULT_NOTICE,
    Observer,
    RawEvent,
    is_step_event,
)
from emulators.engine.inspection.read_only import beside_run
from emulators.engine.inspection.source import refresh_line_cache
from emulators.engine.kernel.scheduler import Resumable, Task
from emulators.engine.simulation.faults.step_completion import is_in_receive_all
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.loader import ProgramCode, ProgramRewriter
from emulators.execution.course.declaration import Picture
from emulators.execution.course.layout import LectureLayout
from emulators.views.explanation.tracing.printed_lines import is_printed_by_program
from emulators.views.visualization.description import MESSAGE_STEP_KINDS, EventRow, Step
from emulators.views.visualization.narration.batch_tracker import BatchTracker
from emulators.views.visualization.narration.broadcasts import SendSeries
from emulators.views.visualization.narration.controls import ControlTracker
from emulators.views.visualization.narration.device_inspection import DeviceInspector
from emulators.views.visualization.narration.device_views import classify_for_flags
from emulators.views.visualization.narration.guarded_calls import StudentCallGuard
from emulators.views.visualization.narration.handling_tracker import HandlingTracker
from emulators.views.visualization.narration.headline import compose_headline
from emulators.views.visualization.narration.headline_draft import HeadlineDraft
from emulators.views.visualization.narration.key_moment_tracker import KeyMomentTracker
from emulators.views.visualization.narration.program_output import ProgramOutput
from emulators.views.visualization.narration.reasons import ReasonFinder
from emulators.views.visualization.narration.rows import EventRowBuilder
from emulators.views.visualization.narration.scene import Scene
from emulators.views.visualization.narration.stack_frames import get_program_frames
from emulators.views.visualization.narration.step_builder import DetailLevel, OpenStep, StepBuilder
from emulators.views.visualization.narration.step_observations import StepObserver
from emulators.views.visualization.narration.step_tracer import StepTracer
from emulators.views.visualization.run_result import describe_result


class _ClosedStep(Struct, frozen=True):
    """A step that has been described, with what is needed to open it again."""

    step: OpenStep
    first_row: int


class Narrator(Observer, ProgramRewriter):
    """Describes a run: `rows` has its events, and `steps` the descriptions of its steps.

    Call `watch` before the run begins, and `end` after it. The steps have no property indicators,
    failure or key moment yet. `failure.findings` and `key_moments` add those afterward.

    With `traces`, the program is traced to tell the effects of messages apart. Turn it off if the
    events are only replayed from a trace. With `explains` as well, headlines give reasons. The
    first `skipped` events get no rows, and neither does any once there are `most` rows.
    """

    def __init__(
        self,
        student_calls: StudentCallGuard | None = None,
        *,
        explains: bool = True,
        traces: bool = True,
        skipped: int = 0,
        most: int = sys.maxsize,
    ) -> None:
        self.is_wanted: Callable[[int], bool] = lambda number: True
        """Says whether a step is described at all."""
        self.shows_state: Callable[[int], bool] = lambda number: True
        """Says whether a step shows the devices in full. One with a violation always does."""
        self.shows_marks: Callable[[int], bool] = lambda number: False
        """Says whether a step that shows no state still shows the devices' annotations."""
        self.names_attributes = True
        """Whether a sentence may name the attributes that have changed."""
        self.may_quote_code = True
        """Whether a reason may quote a condition of the program."""
        self._gives_reasons = explains
        self._is_tracing = traces
        self._events_to_skip = skipped
        self._max_rows = most

        self.steps: dict[int, Step] = {}
        self._first_step: Step | None = None
        self.step_count = 0
        self.omitted_event_count = 0
        """The number of events that came after the last possible row."""
        self._student_calls = student_calls or StudentCallGuard()
        self._layout = LectureLayout(Picture())
        self.inspector = DeviceInspector(self._layout, self._student_calls)
        self._row_builder = EventRowBuilder(self._layout, self.inspector, self._student_calls)
        self.rows = self._row_builder.rows
        self.step_observer = StepObserver(self.rows, self._get_current_step)
        self.key_moments = KeyMomentTracker(
            self._layout, self._student_calls, self.rows, self.step_observer.has_violation_at
        )
        self.output = ProgramOutput()
        self._tracer = StepTracer()

        self._run: Simulation | None = None
        self._main_file = ""
        self._early_events: list[RawEvent] = []
        """The events of the devices' constructors, which come before `watch`."""
        self._is_applying_initial_actions = False
        self._open_step: OpenStep | None = None
        self._first_open_row = 0
        """The first row that belongs to no closed step."""
        self._reopenable_step: _ClosedStep | None = None
        """The last step that was closed. The user may still act at it."""
        self._send_series = SendSeries()
        self._last_row_by_device: dict[int, EventRow] = {}
        self._held_messages: tuple[int, ...] = ()
        """In ascending order. All steps share this tuple until it changes."""

    def rewrite(self, original: ProgramCode | None) -> ProgramCode:
        """Return the program with the hooks of the tracer."""
        self._tracer.original_code = dict(original or {})  # a copy, as the tracer clears its own
        return self._tracer.program

    def watch(self, run: Simulation, picture: Picture) -> None:
        """Begin to follow a run whose devices are constructed, and describe it as step 0."""
        self._run = run
        self._layout.picture = picture
        self.scene = Scene(run, self._layout, self.inspector, self._student_calls)
        class_files = _list_class_files(run.devices)
        self._tracer.class_files = class_files
        self._main_file = class_files[0] if class_files else ""
        self.inspector.main_folder = os.path.dirname(self._main_file)
        refresh_line_cache()
        if self._is_tracing:
            self._tracer.watch(run)
        with run.watchdog:
            self.key_moments.watch(run, asks_lecture=self._is_tracing)
        run.observers.listeners[FAULT_NOTICE].append(self._on_fault_notice)
        self._create_trackers(run)
        with run.watchdog:
            self._controls.note_start()
        self.step_observer.watch(run)
        run.scheduler.after_step.append(self._after_task)

        if not self._events_to_skip:
            with run.watchdog:
                self._describe_step(0, open_step=None)
        self._update_tracer(0, is_receipt=False)
        for event in self._early_events:
            self.on_event(event)

    def _create_trackers(self, run: Simulation) -> None:
        """Create the helpers that need the run, and so cannot be created in the constructor."""
        layout = self._layout
        self._controls = ControlTracker(run, layout.picture.hidden_timers)
        self._step_builder = StepBuilder(run, layout, self.scene, self._row_builder, self._controls)
        self._handling = HandlingTracker(
            tracer=self._tracer,
            batches=BatchTracker(run, self.scene, self._row_builder, layout, self._tracer),
            steps=self.steps,
            revise_step=self._revise_step,
            create_reason_finder=self._create_reason_finder,
            has_violation_at=self.step_observer.has_violation_at,
        )

    def _create_reason_finder(self) -> ReasonFinder | None:
        if not self._gives_reasons:
            return None
        return ReasonFinder(
            history=self._tracer,
            effects=self._tracer.effects,
            layout=self._layout,
            is_shown=self.inspector.is_shown,
            may_quote_code=self.may_quote_code,
        )

    def apply_initial_actions(self, actions: Callable[[], object]) -> None:
        """Carry out what the user has done before the first step, and describe step 0 again."""
        assert self._run is not None
        self._is_applying_initial_actions = True
        actions()
        self._is_applying_initial_actions = False
        with self._run.watchdog:
            self._describe_step(0, open_step=None)

    @property
    def picture(self) -> Picture:
        """How the lecture wants the run to be drawn."""
        return self._layout.picture

    @property
    def last_settled_step(self) -> int:
        """The last step whose description can no longer change."""
        first_unsettled_step = min(
            self.step_count, self._handling.first_pending_step, self.key_moments.first_open_step
        )
        return first_unsettled_step - 1

    def end(self) -> Step:
        """Describe the remaining steps, and return the step for the end, without its verdict."""
        assert self._run is not None
        number = self.step_count + 1
        self._tracer.sleep()
        with self._run.watchdog:
            self.describe_pending_steps()
            # The end shows all devices in full, whatever was wanted before.
            self.scene.dirty_devices.update(self._run.ports)
            self.is_wanted = lambda _: True
            self.shows_state = lambda _: True
            self._describe_step(number, open_step=None)
        self.steps[number] = replace(self.steps[number], is_end=True, timers=())
        self.stop_tracing()
        return self.steps[number]

    def describe_result(self, end: Step, is_good: bool) -> str | None:
        """Say what the run has come to at its `end`, given whether its verdict `is_good`."""
        # If the rows cover only a part of the run, counting them would give wrong numbers.
        rows = () if self.omitted_event_count or self._first_step is None else self.rows
        start = self._first_step if self.names_attributes else None
        return describe_result(end, start, rows, self._layout.picture.results, is_good)

    def stop_tracing(self) -> None:
        """Free the history of a run that will not go on."""
        self._is_tracing = False
        self._tracer.detach()

    def describe_open_step(self) -> None:
        """Describe the open step now, although its device has not stopped."""
        self._close_step()

    def describe_pending_steps(self) -> None:
        """Complete all steps so far, because the run is over or waits for the user."""
        self._close_step()
        self._handling.finish()
        self.key_moments.end_all_turns()

    def discard_steps_after(self, last_step: int) -> None:
        """Remove the descriptions of all later steps."""
        for number in list(self.steps):
            if number > last_step:
                del self.steps[number]

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the open step, or begin a new step with it."""
        run = self._run
        if run is None:
            self._early_events.append(event)
            return
        kind, _, _, _ = event
        if kind in MESSAGE_STEP_KINDS and self._can_skip_step(run):
            self._skip_step(run, event)
            return

        begins_step = is_step_event(event)
        if begins_step:
            self._update_tracer(self.step_count + 1, is_receipt=kind == "receive")
        if self._tracer.is_awake:
            self._tracer.on_event(event)
            with self._tracer.paused():  # Inspecting a device runs the program's code.
                self._process_event(run, event, begins_step)
        else:
            self._process_event(run, event, begins_step)

    def _on_fault_notice(self, notice: RawEvent) -> None:
        """Add a fault that has no event to its step."""
        assert self._run is not None
        _, _, _, (kind, envelope) = notice
        serial = 0 if envelope is None else envelope[SERIAL]
        step = self.step_count if self._run.is_user_acting else self._get_current_step()
        if kind == "hold":
            self._set_held(serial, is_held=True)
        elif kind == "release":
            self._set_held(serial, is_held=False)
        if step in self.steps:  # The user acts at a step that has been described already.
            self.steps[step] = self._add_held_messages(self.steps[step])

        last_row = self.rows[-1] if self.rows else None
        if kind == "hold" and last_row and (last_row.kind, last_row.message) == ("delay", serial):
            self._row_builder.reword_as_hold()  # Unlike an adversary's, the user's has an event.
            return
        self.key_moments.note_notice(notice, self._row_builder.find_message_row(serial), step)

    def _set_held(self, serial: int, *, is_held: bool) -> None:
        held = self._held_messages
        start = bisect_left(held, serial)
        end = bisect_right(held, serial)
        if is_held and start == end:
            self._held_messages = (*held[:start], serial, *held[end:])
        elif not is_held and start < end:
            self._held_messages = held[:start] + held[end:]

    def _add_held_messages(self, step: Step) -> Step:
        held = self._held_messages
        return step if held == step.held else replace(step, held=held)

    def on_output(self, text: str, writer: FrameType) -> None:
        """Add what a device prints to the current step. This is an `OutputListener`."""
        if self._run is None:
            return
        task = self._run.scheduler.current_task()
        if task is not None and task.owner is not None and is_printed_by_program(writer):
            self.output.add(self._get_current_step(), task.owner.index, text)

    def _can_skip_step(self, run: Simulation) -> bool:
        """Return whether the step that begins can be recorded without being described.

        Neither that step nor its two neighbors may be wanted, and nothing else may need its
        details.
        """
        if self._tracer.is_awake or self._handling.is_active:
            return False
        if run.is_user_acting or self._events_to_skip or len(self.rows) >= self._max_rows:
            return False
        number = self.step_count + 1
        is_wanted = self.is_wanted
        return not (is_wanted(number + 1) or is_wanted(number) or is_wanted(number - 1))

    def _skip_step(self, run: Simulation, event: RawEvent) -> None:
        """Record a send or a receipt without describing it. This is the hot path of a jump."""
        kind, _, _, _ = event
        self._close_step()
        self.step_count += 1
        self._controls.note_event(kind)
        with beside_run(run.scheduler):
            self._row_builder.add(event, self.step_count, line=0)
        row = self.rows[-1]
        self._advance_send_series(row)
        self._open_step = OpenStep(row)
        self.key_moments.note_event(event, row, self.step_count)
        if row.device is not None:
            self.scene.note_event(kind, row.device)
            self._last_row_by_device[row.device] = row

    def _process_event(self, run: Simulation, event: RawEvent, begins_step: bool) -> None:
        """Pass an event on to the trackers, and give it a row if it is to have one."""
        kind, _, device, subject = event
        if begins_step:
            is_same_device = self._open_step is not None and self._open_step.event.device == device
            self._close_step(is_followed_by_send=kind == "send" and is_same_device)
            self.step_count += 1
            self._step_builder.note_takeover(self.step_count)
            self._handling.begin_step(event, is_traced=self._needs_tracing(self.step_count))

        self._controls.note_event(kind)
        if kind in ("lose", "pick"):  # These end a hold without a release.
            self._set_held(subject[SERIAL], is_held=False)
        if type(device) is int and kind not in CHANNEL_FAULT_KINDS:
            self.scene.note_event(classify_for_flags(event), device)
        elif kind == "live":  # It may bring back the devices that have finished.
            self.scene.dirty_devices.update(run.ports)

        number = self.step_count
        row = None
        if self._events_to_skip:
            self._events_to_skip -= 1
        elif len(self.rows) < self._max_rows:
            self._add_row(run, event, begins_step)
            row = self.rows[-1]
            number = row.step
        elif kind != "round":
            self.omitted_event_count += 1
        self.key_moments.note_event(event, row, number)

    def _add_row(self, run: Simulation, event: RawEvent, begins_step: bool) -> None:
        """Add the row of an event, and open or close a step if the event does so."""
        kind, _, _, _ = event
        if run.is_user_acting and not begins_step:
            self._reopen_step()
        if begins_step or self._is_applying_initial_actions:
            number = self.step_count
        else:
            number = self._get_current_step()

        frames = get_program_frames() if self.is_wanted(number) else []
        line = _find_line_in_file(frames, self._main_file)
        with beside_run(run.scheduler):
            self._row_builder.add(event, number, line, run.is_user_acting)
            self._row_builder.clarify_last_row(run)
            row = self.rows[-1]
            if begins_step:
                self._open_step = self._begin_step(row, frames)
        if row.device is not None and kind not in CHANNEL_FAULT_KINDS:
            self._last_row_by_device[row.device] = row
        if kind == "enter":  # The step has to show the device inside the critical section.
            self._close_step()
            self._handling.finish_batch()

    def _get_current_step(self) -> int:
        return self.step_count if self._open_step is not None else self.step_count + 1

    def _after_task(self, item: Resumable | None) -> None:
        """End the open step when its device waits. The scheduler calls this after each task."""
        if item is None or self._run is None:
            return
        if isinstance(item, Task) and item.owner is not None:
            device = item.owner.index
            self.scene.dirty_devices.add(device)
            scheduler = self._run.scheduler
            is_held_by_stepper = scheduler.interrupted and item in scheduler.ready
            if self.key_moments.has_open_turn(device):
                is_suspended = is_held_by_stepper or is_in_receive_all(item)
                self.key_moments.set_suspended(device, is_suspended)
            # In both of the following cases, the device has yet to do the work of its step.
            if is_held_by_stepper:
                return
            is_step_wanted = self._open_step is not None and self.is_wanted(self.step_count)
            if is_step_wanted and is_in_receive_all(item):
                return

        if self._tracer.is_awake:
            with self._tracer.paused():
                self._end_turn()
        else:  # the hot path of a jump
            self._end_turn()
        self._tracer.trim()

    def _end_turn(self) -> None:
        """Complete the steps of a device that has begun to wait."""
        self._close_step()
        self._handling.finish()
        self.key_moments.end_finished_turns()

    # -- tracing

    def _update_tracer(self, number: int, is_receipt: bool) -> None:
        """Wake the tracer for the code that follows the event of a step, or put it to sleep.

        That code does the work of step `number` and leads to the next step, so it is traced if
        either of them shows the state of the devices.
        """
        may_trace = self._is_tracing and not self._events_to_skip
        if may_trace and (self._needs_tracing(number) or self._needs_tracing(number + 1)):
            self._tracer.begin_step(is_receipt, self._handling.is_active)
        else:
            self._tracer.sleep()

    def _needs_tracing(self, number: int) -> bool:
        """Return whether a step will be described with the state of the devices."""
        can_add_row = len(self.rows) < self._max_rows
        return self.is_wanted(number) and can_add_row and self.shows_state(number)

    # -- steps

    def _begin_step(self, row: EventRow, frames: list[FrameType]) -> OpenStep:
        number = self.step_count
        device = row.device
        previous_row = None if device is None else self._last_row_by_device.get(device)
        self._advance_send_series(row)
        is_same_device = previous_row is not None and previous_row.step == number - 1
        self._handling.finish_if_due(is_same_device)
        if device is None or not self.is_wanted(number) or not self.shows_state(number):
            return OpenStep(row)

        self._controls.begin_step(device)
        place = self.inspector.find_place(frames)
        if row.kind not in MESSAGE_STEP_KINDS:  # It is not about a message.
            self._handling.finish()
            return OpenStep(row, place)
        if row.kind == "receive":
            has_baseline = self._step_builder.last_inspected_step == number - 1
            self._handling.add_receipt(row, frames, has_baseline)
            return OpenStep(row, place)

        # The step is a send, so the device is captured now, before it goes on.
        snapshot = self._step_builder.inspect_sender(row, frames)
        follows_receipt = previous_row is not None and previous_row.kind == "receive"
        reason = self._handling.add_send(row, frames, snapshot, follows_receipt)
        if reason is not None:
            self._send_series = self._send_series.add_reason(reason)
        return OpenStep(row, place, snapshot)

    def _advance_send_series(self, row: EventRow) -> None:
        """Track a possible broadcast with the event of a new step.

        If the event continues one, the previous step is no longer its last, and becomes `is_inner`.
        """
        self._send_series = self._send_series.advance(row)
        if not self._send_series.is_broadcast:
            return
        previous_step = self.steps.get(row.step - 1)
        if previous_step is not None:
            self.steps[previous_step.number] = replace(previous_step, is_inner=True)

    def _close_step(self, *, is_followed_by_send: bool = False) -> None:
        step = self._open_step
        if step is None:
            return
        self._open_step = None
        self._reopenable_step = _ClosedStep(step, self._first_open_row)

        number = step.event.step
        if self.is_wanted(number):
            self._describe_step(number, replace(step, is_followed_by_send=is_followed_by_send))
        else:
            self._first_open_row = len(self.rows)

    def _reopen_step(self) -> None:
        """Open the last step again if the run has stopped there, as the user's actions join it."""
        if self._open_step is None and self._reopenable_step is not None:
            self._open_step = self._reopenable_step.step
            self._first_open_row = self._reopenable_step.first_row

    def _describe_step(self, number: int, open_step: OpenStep | None) -> None:
        """Describe a step with all rows that belong to no earlier one.

        `open_step` is None for the beginning and the end of the run.
        """
        events = self.rows[self._first_open_row :]
        self._first_open_row = len(self.rows)
        is_wanted = self.is_wanted(number)
        if number > 0 and not is_wanted:
            return
        detail = self._choose_detail(number)
        send_series = SendSeries() if open_step is None else self._send_series
        draft = self._step_builder.draft_step(number, open_step, events, send_series, detail)
        step = self._step_builder.build_step(number, open_step, draft, detail)
        step = self._add_held_messages(step)
        if number == 0:  # The result compares the end with it, even after a jump.
            self._first_step = step
        if is_wanted:
            self._handling.keep_draft(number, draft)
            self.steps[number] = step

    def _choose_detail(self, number: int) -> DetailLevel:
        if self.shows_state(number) or self.step_observer.has_violation_at(number):
            return DetailLevel.STATE
        if self.shows_marks(number):
            return DetailLevel.MARKS
        return DetailLevel.NAMES

    def _revise_step(self, step: Step, draft: HeadlineDraft) -> None:
        draft = replace(draft, may_name_attributes=self.names_attributes)
        headline, aside = compose_headline(draft)
        self.steps[step.number] = replace(step, sentence=headline, above=aside)


def _find_line_in_file(frames: Iterable[FrameType], file: str) -> int:
    for frame in frames:
        if frame.f_code.co_filename == file:
            return frame.f_lineno
    return 0


def _list_class_files(devices: Iterable[object]) -> list[str]:
    """Return the files that define the methods of the devices, those of subclasses first."""
    device_classes = dict.fromkeys(type(device) for device in devices)
    files = []
    for device_class in device_classes:
        for base in device_class.__mro__:
            for member in vars(base).values():
                code = getattr(member, "__code__", None)
                if code is not None and code.co_filename not in files:
                    files.append(code.co_filename)
    return files
