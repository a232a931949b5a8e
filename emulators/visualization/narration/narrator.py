"""Narrator: the observer that describes the steps of a run while it goes on."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterable
from types import FrameType
from typing import NamedTuple

from msgspec.structs import replace

from emulators.base.time_units import seconds
from emulators.bootstrap.file_locations import IN_BROWSER
from emulators.course.declaration import Picture
from emulators.course.layout import LectureLayout
from emulators.events.envelopes import DESTINATION, SERIAL
from emulators.events.model import CHANNEL_FAULT_KINDS, Observer, RawEvent, is_step_event
from emulators.explanation.tracing.executions import Execution
from emulators.explanation.tracing.printed_lines import is_printed_by_program
from emulators.explanation.tracing.tracer import is_in_receive_all
from emulators.inspection.source import refresh_line_cache
from emulators.kernel.scheduler import Resumable, Task
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.stand_ins.loader import ProgramCode, ProgramRewriter
from emulators.visualization import sentences
from emulators.visualization.description import (
    MESSAGE_STEP_KINDS,
    NOBODY,
    Broadcast,
    EventRow,
    Part,
    Place,
    Sentence,
    Step,
)
from emulators.visualization.narration.batch_tracker import Batches
from emulators.visualization.narration.broadcasts import Sending
from emulators.visualization.narration.controls import ControlTracker
from emulators.visualization.narration.device_inspection import Look, Looks
from emulators.visualization.narration.guarded_calls import StudentCalls, of_program, stack
from emulators.visualization.narration.headline import Draft, describe_broadcast, headline
from emulators.visualization.narration.key_moment_tracker import KeyMomentTracker
from emulators.visualization.narration.program_output import ProgramOutput
from emulators.visualization.narration.reasons import ReasonFinder
from emulators.visualization.narration.rows import EventRows
from emulators.visualization.narration.scene import Scene
from emulators.visualization.narration.state import with_locals_of
from emulators.visualization.narration.step_observations import Sightings
from emulators.visualization.narration.step_tracer import StepTracer

_MOST_HANDLED = 40
"""Steps of one device in a row after which their reasons are worked out, even if it goes on."""
_LEFT_OUT = "Annotations, state and code are omitted this late in a run"
if not IN_BROWSER:
    _LEFT_OUT += "; the window shows them"
_MARKS_ONLY = "State and code are omitted this late in a run"
_BEGINNING = (Part("Nothing has happened yet"),)


class _Open(NamedTuple):
    """A step whose device has not stopped yet: the row of its message, and its line."""

    event: EventRow
    place: Place | None = None
    look: Look | None = None
    sends_more: bool = False


class Narrator(Observer, ProgramRewriter):
    """Describes a run: `rows` has its events, and `steps` those of its steps that are `wanted`.

    `watch` gets the run before it begins, and `end` is called after it. A step has neither lights
    nor a failure yet; `sightings` says at which steps properties were seen violated. Once a step
    is `settled`, `key_moments` can add the latest key moment to it.
    Devices are looked at in the steps that are seen `closely`, and where a property is violated.
    Of the other steps, those seen `roughly` still have marks. The first `skipped` events are only
    counted, and so are all `left_out` after the `most`.

    Unless it only hears of the events afterward, it `traces` the steps that are seen closely. That
    tells the effects of messages apart, and gives reasons if it `explains`. Only if it
    `names_attributes` does a sentence say which of them have changed, and only if it
    `may_quote_code` is a condition of the program ever shown as a reason.
    """

    def __init__(
        self,
        student_calls: StudentCalls | None = None,
        *,
        explains: bool = True,
        traces: bool = True,
        skipped: int = 0,
        most: int = sys.maxsize,
    ) -> None:
        self.is_wanted: Callable[[int], bool] = lambda number: True
        self.shows_state: Callable[[int], bool] = lambda number: True
        self.shows_marks: Callable[[int], bool] = lambda number: False
        self.names_attributes = True
        self.may_quote_code = True
        self._explains = explains
        self._traces = traces
        self._skipped = skipped
        self._most = most

        self.steps: dict[int, Step] = {}
        self.step_count = 0
        self.omitted_event_count = 0
        self.main_file = ""
        self._calls = student_calls or StudentCalls()
        self._layout = LectureLayout(Picture())
        self.inspector = Looks(self._layout, self._calls)
        self._rows = EventRows(self._layout, self.inspector, self._calls)
        self.rows = self._rows.rows
        self.sightings = Sightings(self.rows, self._current_step)
        self.key_moments = KeyMomentTracker(self._layout, self._calls, self.rows)
        self.output = ProgramOutput()
        self._tracer = StepTracer()
        self._run: Simulation | None = None
        self._rule: Sentence = ()
        self._early: list[RawEvent] = []
        """The events of the constructors, which come before `watch`."""
        self._is_beginning = False
        self._takeover: object = None
        """The latest `ScheduleTakeover` that was seen to have begun."""
        self._step_after_takeover = -1

        self._open: _Open | None = None
        self._told = 0
        """The number of rows that belong to closed steps."""
        self._paused: tuple[_Open, int] | None = None
        """The last step and its first row, if it was over before the run stopped at it."""
        self._seen = -1
        """The last step in which the devices were looked at."""
        self._sending = Sending()
        self._last: dict[int, EventRow] = {}
        """The last row of each device."""
        self._reasons: ReasonFinder | None = None
        self._drafts: dict[int, Draft] = {}
        """The drafts of the steps to which `_reasons` may still add why nothing is sent."""

    def rewrite(self, original: ProgramCode | None) -> ProgramCode:
        """Return the program with the hooks of the tracer."""
        self._tracer.original_code = dict(original or {})  # a copy, as the tracer clears its own
        return self._tracer.program

    def watch(self, run: Simulation, picture: Picture) -> None:
        """Describe the beginning of a run whose devices are constructed."""
        self._layout.picture = picture
        self._run = run
        self.scene = Scene(run, self._layout, self.inspector, self._calls)
        class_files = self._tracer.class_files = _class_files(run.devices)
        self.main_file = class_files[0] if class_files else ""
        self.inspector.main_folder = os.path.dirname(self.main_file)
        rule = sentences.summarize_device_class(run.devices)
        self._rule = (Part(rule),) if rule else ()
        refresh_line_cache()
        if self._traces:
            self._tracer.watch(run)
            with run.watchdog:
                self.key_moments.watch(run)
        self._batches = Batches(run, self.scene, self._rows, self._layout, self._tracer)
        self._controls = ControlTracker(run, self._layout.picture.hidden_timers)
        with run.watchdog:
            self._controls.note_start()
        self.sightings.watch(run)
        run.scheduler.after_step.append(self._after_task)
        if not self._skipped:
            with run.watchdog:
                self._describe(0, None)
        self._trace_after(0, is_receipt=False)
        for event in self._early:
            self.on_event(event)

    def apply_initial_actions(self, actions: Callable[[], object]) -> None:
        """Describe the beginning again, after what a person has done before the first step."""
        assert self._run is not None
        self._is_beginning = True
        actions()
        self._is_beginning = False
        with self._run.watchdog:
            self._describe(0, None)

    @property
    def settled(self) -> int:
        """The number of steps that nothing later can add to."""
        batch = self._batches.present
        first = self.step_count if batch is None else batch.step
        return min([first, self.key_moments.first_open_step, *self._drafts]) - 1

    def end(self) -> Step:
        """Describe the last step, and return the end of the run, without its verdict."""
        assert self._run is not None
        self._tracer.sleep()
        with self._run.watchdog:
            self.describe_pending_steps()
            self.scene.stirred.update(self._run.ports)
            self.is_wanted = self.shows_state = lambda number: True
            self._describe(self.step_count + 1, None)
        end = self.steps[self.step_count + 1] = replace(
            self.steps[self.step_count + 1], is_end=True, timers=()
        )
        self.stop_tracing()
        return end

    def stop_tracing(self) -> None:
        """Free the history of a run that will not go on."""
        self._traces = False
        self._tracer.detach()

    def pause(self) -> None:
        """Describe the step at hand now, although its device has not stopped."""
        self._close()

    def describe_pending_steps(self) -> None:
        """Describe all steps so far, because the run is over or waits for the user."""
        self._close()
        self._end_handling()
        self.key_moments.end_all_turns()

    def discard_steps_after(self, last_step: int) -> None:
        """Remove the descriptions of all later steps."""
        for number in list(self.steps):
            if number > last_step:
                del self.steps[number]

    # -- listening

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the step at hand, or begin a new step."""
        if self._run is None:
            self._early.append(event)
            return
        if event[0] in MESSAGE_STEP_KINDS and self._can_skip_step(self._run):
            self._skip_step(self._run, event)
            return
        tracer = self._tracer
        begins_step = is_step_event(event)
        if begins_step:
            self._trace_after(self.step_count + 1, is_receipt=event[0] == "receive")
        if not tracer.is_awake:
            self._hear(self._run, event, begins_step)
            return
        tracer.on_event(event)
        with tracer.paused():
            self._hear(self._run, event, begins_step)

    def on_output(self, text: str, writer: FrameType) -> None:
        """Add what a device prints to the step at hand. This is an `OutputListener`."""
        task = None if self._run is None else self._run.scheduler.current_task()
        if task is not None and task.owner is not None and is_printed_by_program(writer):
            self.output.add(self._current_step(), task.owner.index, text)

    def _can_skip_step(self, run: Simulation) -> bool:
        """Return whether no step near the one that begins needs more than its row."""
        if self._tracer.is_awake or self._reasons is not None or self._batches.present is not None:
            return False
        if run.is_user_acting or self._skipped or len(self.rows) >= self._most:
            return False
        count = self.step_count
        return not (self.is_wanted(count + 2) or self.is_wanted(count + 1) or self.is_wanted(count))

    def _skip_step(self, run: Simulation, event: RawEvent) -> None:
        """Count a send or a receipt that nobody looks at. This is the hot path of a jump."""
        kind = event[0]
        self._close()
        self.step_count += 1
        self._controls.note(kind)
        with beside_run(run.scheduler):
            self._rows.add(event, self.step_count, line=0)
        row = self.rows[-1]
        self._note_broadcast(row)
        self._open = _Open(row)
        self.key_moments.note(event, self.step_count)
        if row.device is not None:
            self.scene.note(kind, row.device)
            self._last[row.device] = row

    def _trace_after(self, number: int, is_receipt: bool) -> None:
        """Trace what follows a step if it is seen closely, or the next one, to which that leads."""
        may_trace = self._traces and not self._skipped
        if may_trace and (self._is_followed(number) or self._is_followed(number + 1)):
            continues_work = self._reasons is not None or self._batches.present is not None
            self._tracer.begin_step(is_receipt, continues_work)
        else:
            self._tracer.sleep()

    def _is_followed(self, number: int) -> bool:
        """Return whether the devices are looked at in a step."""
        return self.is_wanted(number) and len(self.rows) < self._most and self.shows_state(number)

    def _current_step(self) -> int:
        """Return the step to which an event belongs now: the open one, or else the next."""
        return self.step_count if self._open is not None else self.step_count + 1

    def _hear(self, run: Simulation, event: RawEvent, begins_step: bool) -> None:
        kind, _, device, _ = event
        if begins_step:
            self._advance(event)
        self._controls.note(kind)
        if type(device) is int and kind not in CHANNEL_FAULT_KINDS:
            self.scene.note(kind, device)
        step = self.step_count
        if self._skipped:
            self._skipped -= 1
        elif len(self.rows) < self._most:
            self._add_row(run, event, begins_step)
            step = self.rows[-1].step
        elif kind != "round":
            self.omitted_event_count += 1
        self.key_moments.note(event, step)

    def _advance(self, event: RawEvent) -> None:
        """Close the step at hand, because an event begins the next."""
        kind, _, device, subject = event
        is_same_device = self._open is not None and self._open.event.device == device
        self._close(sends_more=kind == "send" and is_same_device)
        self.step_count += 1
        self._note_takeover()
        if kind in ("send", "undeliverable") and self._reasons is not None:
            # Even a send that is not shown is an answer to a message that is.
            self._reasons.sends(device, self._execution_of(subject[SERIAL]), subject[DESTINATION])
        if not (
            kind in MESSAGE_STEP_KINDS
            and self._is_followed(self.step_count)
            and self._batches.goes_on(event)
        ):
            self._end_batch()

    def _note_takeover(self) -> None:
        """Remember the step at hand if a search has taken over the run since the last one."""
        takeover = getattr(self._run, "schedule_takeover", None)  # Only a run in steps has one.
        if takeover is not None and takeover is not self._takeover and takeover.has_begun:
            self._takeover = takeover
            self._step_after_takeover = self.step_count

    def _add_row(self, run: Simulation, event: RawEvent, begins_step: bool) -> None:
        if run.is_user_acting and self._open is None and self._paused and not begins_step:
            self._open, self._told = self._paused  # what a person does there belongs to it
        number = self.step_count if begins_step or self._is_beginning else self._current_step()
        frames = of_program(stack(sys._getframe())) if self.is_wanted(number) else []
        lines = (frame.f_lineno for frame in frames if frame.f_code.co_filename == self.main_file)
        with beside_run(run.scheduler):
            self._rows.add(event, number, next(lines, 0), run.is_user_acting)
            row = self.rows[-1]
            if begins_step:
                self._open = self._open_step(row, frames)
        kind = event[0]
        if row.device is not None and kind not in CHANNEL_FAULT_KINDS:
            self._last[row.device] = row
        if kind == "enter":
            self._close()
            self._end_batch()

    def _after_task(self, item: Resumable | None) -> None:
        """End the step at hand when its device waits."""
        if item is None or self._run is None:
            return
        if isinstance(item, Task) and item.owner is not None:
            device = item.owner.index
            self.scene.stirred.add(device)
            scheduler = self._run.scheduler
            is_stepped = scheduler.interrupted and item in scheduler.ready
            if self.key_moments.has_open_turn(device):
                self.key_moments.set_suspended(device, is_stepped or is_in_receive_all(item))
            if is_stepped:
                return
            if self._open and self.is_wanted(self.step_count) and is_in_receive_all(item):
                return
        if self._tracer.is_awake:
            with self._tracer.paused():
                self._end_turn()
        else:  # the hot path of a jump
            self._end_turn()
        self._tracer.trim()

    def _end_turn(self) -> None:
        self._close()
        self._end_handling()
        self.key_moments.end_finished_turns()

    def _open_step(self, event: EventRow, frames: list[FrameType]) -> _Open:
        """Begin the step of a message, and follow what its device does with received ones."""
        number = self.step_count
        device = event.device
        before = self._last.get(NOBODY if device is None else device)
        is_same_device = before is not None and before.step == number - 1
        self._note_broadcast(event)
        is_overdue = len(self._drafts) >= _MOST_HANDLED
        if self._batches.present is None and (is_overdue or not is_same_device):
            self._end_handling()
        if device is None or not (self.is_wanted(number) and self.shows_state(number)):
            return _Open(event)
        self._controls.begin_step(device)
        place = self.inspector.place_of(frames)
        if event.kind not in MESSAGE_STEP_KINDS:
            self._end_handling()
            return _Open(event, place)
        if event.kind == "receive":
            self._follow_receipt(event, frames)
            return _Open(event, place)
        look = self.scene.look(device, frames)
        self._follow_send(event, frames, look)
        return _Open(event, place, look)

    def _follow_receipt(self, event: EventRow, frames: list[FrameType]) -> None:
        """Follow what the program's `frames` do with the message that they are about to get."""
        tracer = self._tracer
        cause = tracer.receipts.get(event.message)
        if cause is None or not frames:
            return
        if self._seen == event.step - 1:  # or there is nothing to compare with
            self._batches.receives(event, cause, frames)
        if self._explains:
            if self._reasons is None:
                self._reasons = ReasonFinder(
                    tracer,
                    tracer.effects,
                    self._layout,
                    self.inspector.is_shown,
                    self.may_quote_code,
                )
            self._reasons.receives(event.step, cause, frames)

    def _follow_send(self, event: EventRow, frames: list[FrameType], look: Look) -> None:
        """Note a send, and its reason if it is the first for some message."""
        execution = self._execution_of(event.message)
        self._batches.sends(event, execution, frames, look)
        if self._reasons is None or event.device is None:
            return
        batch = self._batches.present
        follows_receipt = event.device in self._last and self._last[event.device].kind == "receive"
        if follows_receipt or (batch is not None and batch.begins_turn):
            self._sending = self._sending.because(self._reasons.reason_for(execution))

    def _execution_of(self, serial: int) -> Execution | None:
        """Return the execution that sends a message, or None if that is not traced."""
        happening = self._tracer.sends.get(serial)
        return None if happening is None else happening.execution

    def _note_broadcast(self, event: EventRow) -> None:
        self._sending = self._sending.followed_by(event)
        if self._sending.is_broadcast and (inner := self.steps.get(event.step - 1)):
            self.steps[inner.number] = replace(inner, is_inner=True)

    # -- describing

    def _close(self, sends_more: bool = False) -> None:
        """Describe the step at hand. What changes between two sends belongs to the second."""
        step, self._open = self._open, None
        if step is None or self._run is None:
            return
        self._paused = (step, self._told) if step.event.kind in ("idle", "timeout") else None
        if self.is_wanted(step.event.step):
            self._describe(step.event.step, step._replace(sends_more=sends_more))
        else:
            self._told = len(self.rows)

    def _describe(self, number: int, step: _Open | None) -> None:
        run, scene, first = self._run, self.scene, self._told
        assert run is not None
        self._told = len(self.rows)
        if not self.is_wanted(number):
            return
        event = step.event if step else None
        actor = NOBODY if event is None or event.device is None else event.device
        is_close = self.shows_state(number) or self.sightings.has_violation_at(number)
        draft = Draft(
            self.rows[first:],
            scene.names,
            sending=Sending() if step is None else self._sending,
            device_count=len(run.ports),
            declared=self._layout.picture.sentences or {},
            follows_takeover=number == self._step_after_takeover,
        )
        is_seen = is_close or self.shows_marks(number)
        if is_seen:
            scene.read_states(is_close)
            if self._seen != number - 1:
                scene.forget()
            self._seen = number
            self._look(actor, step)
            draft = self._with_actor(draft._replace(names=scene.names), actor, step)
        if is_seen and any(row.kind in ("partition", "heal") for row in draft.events):
            draft = draft._replace(network=scene.network_in_words())
        if self._reasons is not None:
            self._drafts[number] = draft
        if self._batches.present is not None:
            self._batches.present.drafts[number] = draft
        if number == 0:  # that a run is live from its beginning is nothing that has happened
            draft = draft._replace(events=[row for row in draft.events if row.kind != "live"])
        sentence, above = headline(draft)
        self.steps[number] = Step(
            number,
            len(self.rows),
            -1 if event is None else event.row,
            actor,
            sentence or (_BEGINNING if number == 0 else ()),
            self._when(event),
            above or self._rule,
            scene.devices if is_seen else scene.outlines(),
            scene.network,
            is_rule=not above,
            changes_mark=is_seen and scene.changes_mark,
            broadcast=_broadcast_of(draft),
            blocks=scene.blocks if is_seen else (),
            left_out="" if is_close else _MARKS_ONLY if is_seen else _LEFT_OUT,
            score=scene.score if is_seen else self._layout.score(run.devices),
            time=run.scheduler.now if event is None else event.time,
            timers=self._controls.timers() if is_seen else (),
            requests=self._controls.requests(),
            refusals=self._controls.refusals(scene.devices) if is_seen else (),
            is_live=run.is_live,
            clients=self._controls.clients,
        )

    def _with_actor(self, draft: Draft, actor: int, step: _Open | None) -> Draft:
        if step is None or actor == NOBODY or self._run is None:
            return draft
        return draft._replace(
            actor=self.scene.devices[actor],
            templates=self._layout.picture.sentences if self.scene.changes_mark else None,
        )

    def _look(self, actor: int, step: _Open | None) -> None:
        """Bring the scene up to date; the acting device stands at the line of its message."""
        assert self._run is not None
        scene, task, seen = self.scene, self._run.scheduler.current_task(), {}
        running = None if task is None or task.owner is None else task.owner.index
        with beside_run(self._run.scheduler):
            if step is not None and step.look is not None and step.sends_more:
                seen[actor] = step.look
            elif running == actor and (frames := of_program(stack(sys._getframe()))):
                seen[actor] = scene.look(actor, frames)
            if step is not None and actor != NOBODY:
                look = seen.get(actor) or scene.look(actor)
                tree = with_locals_of(look.tree, step.look.tree) if step.look else look.tree
                seen[actor] = look._replace(place=step.place, tree=tree)
            scene.update(
                seen,
                running,
                self._rows.miners,
                step is not None and self._sending.is_broadcast,
                self._rows.sent_blocks,
            )

    def _when(self, event: EventRow | None) -> str:
        if event is None or self._run is None:
            return ""
        rounds = self._run.number_of_rounds
        return f"round {rounds}" if self._run.in_rounds else f"{seconds(event.time):.3f} s"

    def _end_batch(self) -> None:
        """Tell the steps of a batch anew, now that it is known what each message has done."""
        for step, draft in self._batches.end(self.steps, self.sightings.has_violation_at):
            self._retell(step, draft)
            if draft.batch:  # no silence is told of one among several
                self._drafts.pop(step.number, None)
            elif step.number in self._drafts:
                self._drafts[step.number] = draft

    def _retell(self, step: Step, draft: Draft) -> None:
        sentence, above = headline(draft._replace(names_attributes=self.names_attributes))
        step = replace(step, sentence=sentence, above=above or self._rule, is_rule=not above)
        self.steps[step.number] = step

    def _end_handling(self) -> None:
        """Let the steps of messages that a device has not answered say why."""
        if self._batches.present is not None:
            self._end_batch()
        reasons, drafts = self._reasons, self._drafts
        self._reasons, self._drafts = None, {}
        if reasons is None:
            return
        for number, silence in reasons.silences().items():
            if number in drafts and number in self.steps:
                self._retell(self.steps[number], drafts[number]._replace(silence=silence))


def _broadcast_of(draft: Draft) -> Broadcast | None:
    if not draft.sending.is_broadcast:
        return None
    return Broadcast(describe_broadcast(draft), tuple(send.row for send in draft.sending.sends))


def _class_files(devices: Iterable[object]) -> list[str]:
    """Return the files in which the methods of the devices are written, from a subclass upward."""
    files: dict[str, None] = {}
    for device_class in dict.fromkeys(map(type, devices)):
        for base in device_class.__mro__:
            for member in vars(base).values():
                code = getattr(member, "__code__", None)
                if code is not None:
                    files[code.co_filename] = None
    return list(files)
