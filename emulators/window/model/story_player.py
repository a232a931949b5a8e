"""Player of a story: takes the requests of a window like the thread of a run, with no program."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from msgspec.structs import replace
from PyQt6.QtCore import QObject, Qt, QTimer

from emulators.base.errors import UsageError
from emulators.base.source_locations import SourceLocation
from emulators.export.formats import FORMATS, SLIDE_FORMATS, check_path
from emulators.export.run_data import story_to_data
from emulators.visualization.history import EventIndex
from emulators.visualization.landmarks import find_landmarks
from emulators.visualization.sentences import collect_device_names
from emulators.visualization.step_filter import StepFilter
from emulators.visualization.story import Caption, Story
from emulators.window.model.run_controller import export_run
from emulators.window.model.snapshot import BranchView, MessageInTransit, Snapshot
from emulators.window.model.stop_search import none_found
from emulators.window.widgets.basic import signal

Moment = tuple[int, int]
"""The number of a step, and how many captions and answers of it were told before."""


class StoryPlayer(QObject):
    """Plays a story from caption to caption; a question is told first, and then its answer.

    `reported` brings what happened: the name of a signal or handler of the session, and a value.
    """

    reported = signal(str, object)
    _requested = signal(int, str, object)

    def __init__(self, story: Story) -> None:
        super().__init__()
        self._story = story
        self._steps = {step.number: step for step in story.steps}
        self._first, self._last = min(self._steps), max(self._steps)
        self._captions: dict[Moment, tuple[Caption, bool]] = {}
        for caption in story.captions:
            for is_answered in (False, True) if caption.answer else (False,):
                before = sum(step == caption.step for step, _ in self._captions)
                self._captions[caption.step, before] = caption, is_answered
        self._moment: Moment = (story.start, 0)
        self._landmarks = tuple(
            find_landmarks(story.rows, collect_device_names(story.steps[-1].devices))
        )
        self._stops = StepFilter()
        self._history = EventIndex()
        self._shows_code = True
        self._asked = 0
        self._timer = QTimer(self)
        self._timer.timeout.connect(lambda: self._do(self._asked, "_play", ()))
        self._requested.connect(self._do, Qt.ConnectionType.QueuedConnection)

    # -- what a session asks of its source

    def start(self) -> None:
        """Show the step at which the story opens."""
        self._requested.emit(0, "go_to", (self._story.start,))

    def request(self, name: str, *arguments: Any) -> int:
        """Do what a method says as soon as the window has time; return the request's number."""
        self._asked += 1
        self._requested.emit(self._asked, name, arguments)
        return self._asked

    def acknowledge(self) -> None:
        """Do nothing: a snapshot is shown before the next one is made."""

    def interrupt(self) -> None:
        """Do nothing: no request takes long."""

    def stop(self, patience: float) -> bool:
        """Stop playing."""
        self._timer.stop()
        return True

    def current_line(self) -> tuple[int | None, SourceLocation] | None:
        """Return None: no program runs."""
        return None

    def _do(self, number: int, name: str, arguments: tuple[Any, ...]) -> None:
        try:
            getattr(self, name, self._refuse)(*arguments)
        except UsageError as error:
            self.reported.emit("failed", str(error))
        if not self._timer.isActive():
            self.reported.emit("idle", number)

    def _refuse(self, *arguments: object) -> None:
        self.reported.emit("noted", "This run is a recording: you can watch it, but not change it")

    # -- moving

    def step(self) -> None:
        """Go to the next caption or answer; where there are none, to the next step."""
        self._go(min(self._told(forwards=True), default=self._edge(forwards=True)))

    def back(self) -> None:
        """Go back as far as `step` goes on."""
        self._go(max(self._told(forwards=False), default=self._edge(forwards=False)))

    def turn(self, forwards: bool) -> None:
        """Go on or back, as a presenter remote asks; it stays at the last caption."""
        if forwards and self._moment == max(self._captions, default=None):
            advice = "; press Space to continue" if self._moment[0] < self._last else ""
            self.reported.emit("noted", f"This is the last caption{advice}")
        else:
            (self.step if forwards else self.back)()

    def single(self, forwards: bool) -> None:
        """Go to the next or the last step that the filter lets pass, but past no caption."""
        self._go(self._single(forwards))

    def change(self, forwards: bool) -> None:
        """Go to the next or the last step that changes a mark."""
        self._seek(self._stops._replace(changes=True), forwards)

    def next_of_device(self, index: int) -> None:
        """Go to the next message that a device sends or receives."""
        self._seek(StepFilter(device=index), forwards=True)

    def go_to(self, position: int) -> None:
        """Go to a step."""
        self._go((min(max(position, self._first), self._last), 0))

    def finish(self) -> None:
        """Go to the end."""
        self.go_to(self._last)

    def run(self, speed: float) -> None:
        """Play with a number of steps per second, up to the next caption."""
        self._timer.start(round(1000 / speed) if speed else 0)
        self.reported.emit("going", True)

    def pause(self) -> None:
        """Stop playing."""
        if self._timer.isActive():
            self._timer.stop()
            self.reported.emit("going", False)

    def use_filter(self, stops: StepFilter) -> None:
        """Choose the steps that are told."""
        self._stops = stops
        self._show()

    def inspect(self, index: int) -> None:
        """Do nothing: a story has all that it shows of a device."""

    def show_code(self, on: bool) -> None:
        """Choose whether an exported page has the code, if the story has any."""
        self._shows_code = on

    def export(self, path: str) -> None:
        """Write the story as a page, as slides, or in the format of another program."""
        check_path(Path(path), *FORMATS, *SLIDE_FORMATS)
        if Path(path).suffix.lower() in SLIDE_FORMATS:
            self.reported.emit("slides_wanted", (self._story, Path(path)))
        else:
            story = self._story if self._shows_code else replace(self._story, sources=())
            self.reported.emit("noted", export_run(story_to_data(story), Path(path)))

    def _play(self) -> None:
        self._moment = self._single(forwards=True)
        if self._moment in self._captions or self._moment[0] == self._last:
            self.pause()
        self._show()

    def _told(self, forwards: bool) -> list[Moment]:
        """Return the later or the earlier moments that have a caption."""
        now = self._moment
        return [other for other in self._captions if other != now and (other > now) == forwards]

    def _edge(self, forwards: bool) -> Moment:
        if not self._captions:
            return self._single(forwards)
        return max(self._moment, (self._last, 0)) if forwards else (self._first, 0)

    def _single(self, forwards: bool) -> Moment:
        moments = [*self._told(forwards), (self._next_stop(self._stops, forwards), 0)]
        return max(self._moment, min(moments)) if forwards else max(moments)

    def _next_stop(self, stops: StepFilter, forwards: bool) -> int:
        edge, way = (self._last, 1) if forwards else (self._first, -1)
        for number in range(self._moment[0] + way, edge, way):
            step = self._steps[number]
            if stops.stops_at(step, self._story.rows[step.event] if step.event >= 0 else None):
                return number
        return edge

    def _seek(self, stops: StepFilter, forwards: bool) -> None:
        position, found = self._moment[0], self._next_stop(stops, forwards)
        step = self._steps[found]
        if any((told < (found, 0)) == forwards for told in self._told(forwards)):
            self._go((min if forwards else max)(self._told(forwards)))  # past no caption
            return
        self.go_to(found)
        if step.event < 0 and abs(found - position) != 1:
            self.reported.emit(
                "noted", none_found(stops, collect_device_names(step.devices), position, forwards)
            )

    def _go(self, moment: Moment) -> None:
        self.pause()
        self._moment = moment
        self._show()

    def _show(self) -> None:
        story, history, step = self._story, self._history, self._steps[self._moment[0]]
        history.truncate(step.rows)
        kept, names = len(history), collect_device_names(step.devices)
        history.extend(story.rows[kept : step.rows])
        waiting = tuple(
            MessageInTransit(row.message, row.source, row.destination, row.text, False, names)
            for row in history.list_sends_in_transit()
            if row.source is not None and row.destination is not None
        )
        caption, is_answered = self._captions.get(self._moment, (None, False))
        failure = story.steps[-1].failure
        snapshot = Snapshot(
            step=step,
            round=len(history.rounds),
            synchronous=False,
            kept=kept,
            events=story.rows[kept : step.rows],
            waiting=waiting,
            failures=(),
            branches=(BranchView(1, 0, 0, self._last, story.title),),
            branch=1,
            output="",
            seed=0,
            files={},
            title=story.title,
            about=story.about,
            end=self._last if story.steps[-1].is_end else -1,
            failure_step=-1 if failure is None else failure.step,
            caption=caption,
            is_answered=is_answered,
            captions=story.captions,
            landmarks=self._landmarks,
        )
        self.reported.emit("snapshot", snapshot)
