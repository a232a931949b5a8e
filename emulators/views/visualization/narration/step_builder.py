"""Builds the description of one step from the scene, the controls and the step's events."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto
from types import FrameType

from msgspec import Struct
from msgspec.structs import replace

from emulators.engine.inspection.read_only import beside_run
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.course.layout import LectureLayout
from emulators.support.base.time_units import seconds
from emulators.support.bootstrap.file_locations import IN_BROWSER
from emulators.views.visualization.description import (
    NOBODY,
    Broadcast,
    EventRow,
    Part,
    Place,
    Sentence,
    Step,
)
from emulators.views.visualization.narration.broadcasts import SendSeries
from emulators.views.visualization.narration.controls import ControlTracker
from emulators.views.visualization.narration.device_inspection import DeviceSnapshot
from emulators.views.visualization.narration.event_sentences import (
    NETWORK_CHANGE_KINDS,
    describe_broadcast,
)
from emulators.views.visualization.narration.headline import compose_headline, find_action
from emulators.views.visualization.narration.headline_draft import HeadlineDraft
from emulators.views.visualization.narration.rows import EventRowBuilder
from emulators.views.visualization.narration.scene import Scene
from emulators.views.visualization.narration.stack_frames import get_program_frames
from emulators.views.visualization.narration.state import replace_locals
from emulators.views.visualization.partitions import parse_split

_ALL_OMITTED = "Annotations, state and code are omitted this late in a run"
if not IN_BROWSER:
    _ALL_OMITTED += "; the window shows them"
_STATE_OMITTED = "State and code are omitted this late in a run"


class DetailLevel(Enum):
    """How much a step shows of the devices."""

    NAMES = auto()
    """Only their names and flags. The devices are not inspected."""
    MARKS = auto()
    STATE = auto()
    """Their annotations, attributes and local variables."""


class OpenStep(Struct, frozen=True):
    """A step that has begun, but is not described until its device stops."""

    event: EventRow
    """The event that begins it."""
    place: Place | None = None
    """The line of the program at that event."""
    send_snapshot: DeviceSnapshot | None = None
    """The device at that event, if it is a send."""
    is_followed_by_send: bool = False
    """Whether the next step is a send of the same device."""

    @property
    def actor(self) -> int:
        """The device of the step, or `NOBODY`."""
        return NOBODY if self.event.device is None else self.event.device


class StepBuilder:
    """Describes the steps of one run: first as a draft, which may be kept, and then as a `Step`.

    In its methods, `open_step` is None for the beginning and the end of the run.
    """

    def __init__(
        self,
        run: Simulation,
        layout: LectureLayout,
        scene: Scene,
        row_builder: EventRowBuilder,
        controls: ControlTracker,
    ) -> None:
        self.last_inspected_step = -1
        self._run = run
        self._layout = layout
        self._scene = scene
        self._row_builder = row_builder
        self._controls = controls
        self._last_takeover: object = None
        """The latest `ScheduleTakeover` that was seen to have begun."""
        self._step_after_takeover: int | None = None
        self._snapshot_at_send: tuple[int, DeviceSnapshot] | None = None
        """The number of a send's step, and its device as the step before it has last seen it."""

    def note_takeover(self, number: int) -> None:
        """Remember the step that begins if a search has taken over the run since the last one."""
        takeover = getattr(self._run, "schedule_takeover", None)  # Only a stepped run has one.
        if takeover is not None and takeover is not self._last_takeover and takeover.has_begun:
            self._last_takeover = takeover
            self._step_after_takeover = number

    def inspect_sender(self, send: EventRow, frames: Sequence[FrameType]) -> DeviceSnapshot:
        """Return a snapshot of the device whose `frames` begin a step with a send."""
        assert send.device is not None
        if self._snapshot_at_send is not None:
            number, snapshot = self._snapshot_at_send
            if number == send.step:
                return snapshot
        return self._scene.take_snapshot(send.device, frames)

    def draft_step(
        self,
        number: int,
        open_step: OpenStep | None,
        events: Sequence[EventRow],
        send_series: SendSeries,
        detail: DetailLevel,
    ) -> HeadlineDraft:
        """Update the scene as far as `detail` requires, and return the draft for a step."""
        scene = self._scene
        templates = self._layout.picture.sentences
        draft = HeadlineDraft(
            events=events,
            names=scene.names,
            send_series=send_series,
            device_count=len(self._run.ports),
            lecture_templates=templates or {},
            follows_takeover=number == self._step_after_takeover,
        )
        if detail is DetailLevel.NAMES:
            return draft

        scene.set_reads_states(detail is DetailLevel.STATE)
        if self.last_inspected_step != number - 1:
            scene.note_missed_steps()
        self.last_inspected_step = number
        self._update_scene(open_step, send_series.is_broadcast)

        draft = replace(draft, names=scene.names)
        if open_step is not None and open_step.actor != NOBODY:
            draft = replace(
                draft,
                actor=scene.devices[open_step.actor],
                mark_templates=templates if scene.changes_mark else None,
            )
        splits = [parse_split(event.text) for event in events if event.kind in NETWORK_CHANGE_KINDS]
        changes_one_link = len(set(splits)) == 1 and [len(side) for side in splits[0]] == [1, 1]
        if splits and not changes_one_link:
            spare_clients = self._controls.list_spare_clients(self._row_builder.rows)
            draft = replace(draft, network_text=scene.describe_network(spare_clients))
        return draft

    def _update_scene(self, open_step: OpenStep | None, is_broadcast: bool) -> None:
        """Inspect the devices that may have changed in a step."""
        task = self._run.scheduler.current_task()
        running_device = None
        if task is not None and task.owner is not None:
            running_device = task.owner.index

        with beside_run(self._run.scheduler):
            snapshots = {}
            if open_step is not None and open_step.actor != NOBODY:
                is_running = running_device == open_step.actor
                snapshots[open_step.actor] = self._inspect_actor(open_step, is_running)
            self._scene.update(
                seen=snapshots,
                running=running_device,
                miners=self._row_builder.miners,
                goes_on=is_broadcast,
                sent_blocks=self._row_builder.sent_blocks,
            )

    def _inspect_actor(self, open_step: OpenStep, is_running: bool) -> DeviceSnapshot:
        """Return the acting device as its step shows it: standing at the line of its message."""
        send_snapshot = open_step.send_snapshot
        if send_snapshot is not None and open_step.is_followed_by_send:
            snapshot = send_snapshot  # What changes between two sends belongs to the second.
        elif is_running and (frames := get_program_frames()):
            snapshot = self._scene.take_snapshot(open_step.actor, frames)
            if open_step.is_followed_by_send:  # The device stands at that send now.
                self._snapshot_at_send = (open_step.event.step + 1, snapshot)
        else:
            snapshot = self._scene.take_snapshot(open_step.actor)

        state = snapshot.state
        if send_snapshot is not None:
            state = replace_locals(state, send_snapshot.state)
        return replace(snapshot, place=open_step.place, state=state)

    def build_step(
        self, number: int, open_step: OpenStep | None, draft: HeadlineDraft, detail: DetailLevel
    ) -> Step:
        """Return the description of the step that `draft_step` has just drafted."""
        headline, aside = _compose_sentences(number, draft)
        step = Step(
            number=number,
            rows=len(self._row_builder.rows),
            sentence=headline,
            above=aside,
            network=self._scene.surroundings.network,
            broadcast=_build_broadcast(draft, headline),
            time=self._run.scheduler.now,
            requests=self._controls.list_requests(),
            is_live=self._run.is_live,
            can_resume=self._controls.can_resume,
            clients=self._controls.clients,
            spare_clients=self._controls.list_spare_clients(self._row_builder.rows),
        )
        if open_step is not None:
            event = open_step.event
            step = replace(
                step,
                event=event.row,
                actor=open_step.actor,
                time=event.time,
                detail=self._format_time(event),
            )

        scene = self._scene
        if detail is DetailLevel.NAMES:
            score = self._layout.score(self._run.devices)
            return replace(step, devices=scene.get_outlines(), score=score, left_out=_ALL_OMITTED)
        return replace(
            step,
            devices=scene.devices,
            changes_mark=scene.changes_mark,
            blocks=scene.surroundings.blocks,
            score=scene.surroundings.score,
            timers=self._controls.list_timers(),
            refusals=self._controls.list_refusals(scene.devices),
            left_out=_STATE_OMITTED if detail is DetailLevel.MARKS else "",
        )

    def _format_time(self, event: EventRow) -> str:
        if self._run.in_rounds:
            return f"round {self._run.number_of_rounds}"
        return f"{seconds(event.time):.3f} s"


def _compose_sentences(number: int, draft: HeadlineDraft) -> tuple[Sentence, Sentence]:
    """Return the headline and the aside of a step. Step 0 has a headline even without events."""
    if number > 0:
        return compose_headline(draft)
    # That a run is live from its beginning is not something that has happened.
    events = [event for event in draft.events if event.kind != "live"]
    headline, aside = compose_headline(replace(draft, events=events))
    return headline or (Part("Nothing has happened yet"),), aside


def _build_broadcast(draft: HeadlineDraft, headline: Sentence) -> Broadcast | None:
    series = draft.send_series
    if not series.is_broadcast:
        return None
    sentence = describe_broadcast(draft) if find_action(draft.events) is None else headline
    return Broadcast(sentence, rows=tuple(send.row for send in series.sends))
