"""Plays a stored story in the window. It takes the same requests as a run, but runs no program.

A run has to search for its next stop, in slices of time. A story has all its steps at hand, so each
move is done at once. Its stops are the steps that pass the filter, and the pages of its captions.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any, NamedTuple

from PyQt6.QtCore import QObject, Qt, QTimer

from emulators.support.base.errors import UsageError
from emulators.support.base.source_locations import SourceLocation
from emulators.ui.window.model.run_controller import export_story
from emulators.ui.window.model.run_reports import RunReport
from emulators.ui.window.model.snapshot import (
    NO_BRANCH,
    NO_STEP,
    BranchView,
    MessageInTransit,
    Snapshot,
)
from emulators.ui.window.model.stop_search import describe_failed_search
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.views.export.formats import FORMATS, SLIDE_FORMATS, check_path
from emulators.views.visualization.description import NO_ROW, Step, is_step_row
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.sentences import collect_device_names
from emulators.views.visualization.step_filter import StepFilter
from emulators.views.visualization.story import Caption, Story

_ONLY_BRANCH = 1


class StoryPosition(NamedTuple):
    """A position in a story. A step has a page for each caption, and one more for each answer."""

    step: int
    page: int = 0


class _CaptionPage(NamedTuple):
    """What is shown at a position with a caption."""

    caption: Caption
    is_answered: bool


def _list_caption_pages(story: Story) -> dict[StoryPosition, _CaptionPage]:
    """Return the pages of all captions by their positions. An answer follows its question."""
    pages_by_step: dict[int, list[_CaptionPage]] = {}
    for caption in story.captions:
        pages = pages_by_step.setdefault(caption.step, [])
        pages.append(_CaptionPage(caption, is_answered=False))
        if caption.answer:
            pages.append(_CaptionPage(caption, is_answered=True))

    pages_by_position = {}
    for step, pages in pages_by_step.items():
        for index, page in enumerate(pages):
            pages_by_position[StoryPosition(step, index)] = page
    return pages_by_position


class StoryPlayer(QObject):
    """Plays a story from caption to caption, with the interface of a `RunThread`.

    It works in the window's thread. A request names one of its methods.
    """

    reported = signal(object, object)
    """Emitted with a `RunReport` and its value."""
    _requested = signal(int, str, object)

    def __init__(self, story: Story) -> None:
        super().__init__()
        self._story = story
        self._steps = {step.number: step for step in story.steps}
        self._first_step = min(self._steps)
        self._last_step = max(self._steps)
        self._caption_pages = _list_caption_pages(story)

        self._position = StoryPosition(story.start)
        self._step_filter = StepFilter()
        self._history = EventIndex()
        self._shows_code = True
        self._request_count = 0
        self._timer = QTimer(self)
        self._timer.timeout.connect(self._play_one_step)
        self._requested.connect(self._handle, Qt.ConnectionType.QueuedConnection)

    # -- the interface of a `RunThread`

    def start(self) -> None:
        """Show the step at which the story opens."""
        request_number = 0  # The session has not asked for anything yet.
        self._requested.emit(request_number, "go_to", (self._story.start,))

    def request(self, name: str, *arguments: Any) -> int:
        """Queue a call of the method with this name, and return the number of the request."""
        self._request_count += 1
        self._requested.emit(self._request_count, name, arguments)
        return self._request_count

    def acknowledge(self) -> None:
        """Do nothing, because a snapshot is always shown before the next one is made."""

    def allow(self, until: float) -> None:
        """Do nothing, because a story is not played in simulated time."""

    def interrupt(self) -> None:
        """Do nothing, because no request takes long."""

    def stop(self, patience: float) -> bool:
        """Stop playing, and return True. That takes no time, so `patience` is not needed."""
        self._timer.stop()
        return True

    def find_current_line(self) -> tuple[int | None, SourceLocation] | None:
        """Return None, because no program is running."""
        return None

    def _handle(self, request_number: int, name: str, arguments: tuple[Any, ...]) -> None:
        """Call the method that a request names. Those that would change the run have none."""
        handler = getattr(self, name, self._refuse)
        try:
            handler(*arguments)
        except UsageError as error:
            self.reported.emit(RunReport.FAILED, str(error))
        self._report_if_idle(request_number)

    def _refuse(self, *arguments: object) -> None:
        self.reported.emit(
            RunReport.NOTED, "This run is a recording: you can watch it, but not change it"
        )

    def _report_if_idle(self, request_number: int) -> None:
        if not self._timer.isActive():
            self.reported.emit(RunReport.IDLE, request_number)

    # -- requests

    def step(self) -> None:
        """Go to the next caption or answer, or else to the end. Without captions, take one step."""
        if not self._caption_pages:
            self.go_one_step(forwards=True)
        elif next_caption := self._find_nearest_caption(forwards=True):
            self._move_to(next_caption)
        else:
            # The last step may have pages of its own, through which this must not go back.
            self._move_to(max(self._position, StoryPosition(self._last_step)))

    def back(self) -> None:
        """Go to the previous caption or answer, or to the start. Without captions, go one step."""
        if not self._caption_pages:
            self.go_one_step(forwards=False)
        elif previous_caption := self._find_nearest_caption(forwards=False):
            self._move_to(previous_caption)
        else:
            self._move_to(StoryPosition(self._first_step))

    def turn_page(self, forwards: bool) -> None:
        """Go forward or back as a presenter's clicker does, which stays at the last caption."""
        last_caption = max(self._caption_pages, default=None)
        if not forwards:
            self.back()
        elif self._position != last_caption:
            self.step()
        else:
            has_more_steps = self._position.step < self._last_step
            advice = "; press Space to continue" if has_more_steps else ""
            self.reported.emit(RunReport.NOTED, f"This is the last caption{advice}")

    def go_one_step(self, forwards: bool) -> None:
        """Go to the next or the previous step that passes the filter, but not past a caption."""
        self._move_to(self._find_adjacent_position(forwards))

    def go_to_change(self, forwards: bool) -> None:
        """Go to the next or the previous step that changes a device's annotations."""
        self._go_to_nearest_stop(self._step_filter._replace(changes=True), forwards)

    def go_to_key_moment(self) -> None:
        """Go to the next key moment, question or the end. Without key moments, go to a change."""
        stops = self._list_key_positions()
        if not stops:
            self.go_to_change(forwards=True)
        elif later_stops := [stop for stop in stops if stop > self._position]:
            self._move_to(min(later_stops))

    def go_to_previous_key_moment(self) -> None:
        """Go to the previous key moment, question or the start, or else to a change."""
        stops = self._list_key_positions()
        if not stops:
            self.go_to_change(forwards=False)
        elif earlier_stops := [stop for stop in stops if stop.step < self._position.step]:
            self._move_to(StoryPosition(max(earlier_stops).step))  # to a question, not its answer

    def _list_key_positions(self) -> list[StoryPosition]:
        """Return the key moments, the questions and both ends, or nothing without key moments."""
        key_steps = {step.key_moment.step for step in self._story.steps if step.key_moment}
        if not key_steps:
            return []
        stops = [StoryPosition(step) for step in (self._first_step, *key_steps, self._last_step)]
        stops += [position for position, page in self._caption_pages.items() if page.caption.answer]
        return stops

    def run_to_device_event(self, index: int) -> None:
        """Go to the next message that the device with this index sends or receives."""
        rows = self._story.rows
        steps = (row.step for row in rows if is_step_row(row) and row.device == index)
        stop = next((step for step in steps if self._position.step < step <= self._last_step), None)
        if stop is not None:
            self._move_toward(stop, forwards=True)
        elif self._move_toward(self._last_step, forwards=True):
            self.reported.emit(RunReport.NOTED, f"device {index} did nothing more")

    def go_to(self, position: int) -> None:
        """Go to the step with this number, or to the closest one that the story has."""
        step = min(max(position, self._first_step), self._last_step)
        self._move_to(StoryPosition(step))

    def finish(self) -> None:
        """Go to the last step."""
        self.go_to(self._last_step)

    def run(self, speed: float, follows_clock: bool = False) -> None:
        """Play up to the next caption, at `speed` steps per second, or 0 for the maximum.

        A story has no simulated time, so it never `follows_clock`.
        """
        interval_ms = round(1000 / speed) if speed else 0
        self._timer.start(interval_ms)
        self.reported.emit(RunReport.RUNNING, True)

    def pause(self) -> None:
        """Stop playing."""
        if self._timer.isActive():
            self._timer.stop()
            self.reported.emit(RunReport.RUNNING, False)

    def use_filter(self, stops: StepFilter) -> None:
        """Choose the filter that says at which steps the story stops."""
        self._step_filter = stops
        self._send_snapshot()

    def inspect(self, index: int) -> None:
        """Do nothing, because a story already has all that it can show of each device."""

    def show_code(self, on: bool) -> None:
        """Choose whether an exported page includes the code, if the story has any."""
        self._shows_code = on

    def export(self, path: str) -> None:
        """Export the story in the format that the suffix of the path selects."""
        file = Path(path)
        check_path(file, *FORMATS, *SLIDE_FORMATS)
        export_story(self._story, file, self._shows_code, self.reported.emit)

    # -- moving

    def _play_one_step(self) -> None:
        self._position = self._find_adjacent_position(forwards=True)
        if self._position in self._caption_pages or self._position.step == self._last_step:
            self.pause()
        self._send_snapshot()
        self._report_if_idle(self._request_count)

    def _go_to_nearest_stop(self, step_filter: StepFilter, forwards: bool) -> None:
        """Go to the next or the previous step that passes a filter, but not past a caption."""
        origin = self._position.step
        stop = self._find_nearest_stop(step_filter, forwards)
        is_reached = self._move_toward(stop, forwards)
        step = self._steps[stop]
        is_start_or_end = step.event == NO_ROW
        is_adjacent = abs(stop - origin) == 1
        if is_reached and is_start_or_end and not is_adjacent:
            device_names = collect_device_names(step.devices)
            note = describe_failed_search(step_filter, device_names, origin, forwards)
            self.reported.emit(RunReport.NOTED, note)

    def _move_toward(self, step: int, forwards: bool) -> bool:
        """Go to a step and return True, or stop at a caption on the way and return False."""
        stop = StoryPosition(step)
        if forwards:
            # The last step may have pages of its own, through which this must not go back.
            stop = max(self._position, stop)
        caption_position = self._find_nearest_caption(forwards)
        if caption_position is not None:
            is_on_the_way = caption_position < stop if forwards else caption_position >= stop
            if is_on_the_way:
                self._move_to(caption_position)
                return False
        self._move_to(stop)
        return True

    def _move_to(self, position: StoryPosition) -> None:
        self.pause()
        self._position = position
        self._send_snapshot()

    def _find_adjacent_position(self, forwards: bool) -> StoryPosition:
        """Return the next or the previous position that passes the filter or has a caption."""
        candidates = [StoryPosition(self._find_nearest_stop(self._step_filter, forwards))]
        if caption_position := self._find_nearest_caption(forwards):
            candidates.append(caption_position)
        if forwards:
            # On a later page of the last step, the stop that was found is the first page.
            return max(self._position, min(candidates))
        return max(candidates)

    def _find_nearest_caption(self, forwards: bool) -> StoryPosition | None:
        if forwards:
            later = [position for position in self._caption_pages if position > self._position]
            return min(later, default=None)
        earlier = [position for position in self._caption_pages if position < self._position]
        return max(earlier, default=None)

    def _find_nearest_stop(self, step_filter: StepFilter, forwards: bool) -> int:
        """Return the next or the previous step that passes a filter, or else the last or first."""
        boundary = self._last_step if forwards else self._first_step
        direction = 1 if forwards else -1
        for number in range(self._position.step + direction, boundary, direction):
            step = self._steps[number]
            event = None if step.event == NO_ROW else self._story.rows[step.event]
            if step_filter.stops_at(step, event):
                return number
        return boundary

    # -- snapshots

    def _send_snapshot(self) -> None:
        """Send the window a snapshot of the current position, with the events that it lacks."""
        story = self._story
        step = self._steps[self._position.step]
        self._history.truncate(step.rows)
        kept_event_count = len(self._history)
        new_events = story.rows[kept_event_count : step.rows]
        self._history.extend(new_events)

        page = self._caption_pages.get(self._position)
        last_step = story.steps[-1]
        branch = BranchView(
            _ONLY_BRANCH, parent=NO_BRANCH, fork_step=0, steps=self._last_step, title=story.title
        )
        snapshot = Snapshot(
            step=step,
            kept_event_count=kept_event_count,
            events=new_events,
            waiting=self._list_messages_in_transit(step),
            failures=(),
            branches=(branch,),
            branch=_ONLY_BRANCH,
            output="",
            seed=0,
            files={},
            title=story.title,
            about=story.about,
            end=self._last_step if last_step.is_end else NO_STEP,
            failure_step=NO_STEP if last_step.failure is None else last_step.failure.step,
            caption=None if page is None else page.caption,
            is_answered=page is not None and page.is_answered,
            captions=story.captions,
        )
        self.reported.emit(RunReport.SNAPSHOT, snapshot)

    def _list_messages_in_transit(self, step: Step) -> tuple[MessageInTransit, ...]:
        """Return the messages in transit at the current step. A story knows no arrival times."""
        names = collect_device_names(step.devices)
        messages = []
        for row in self._history.list_sends_in_transit():
            if row.source is not None and row.destination is not None:
                message = MessageInTransit(
                    row.message, row.source, row.destination, row.text, ready=False, names=names
                )
                messages.append(message)
        return tuple(messages)
