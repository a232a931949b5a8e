"""Moves the run of a window along its branch: step by step, by Play, or to a condition.

A move forward may take any amount of time. So a request only sets a goal, and the thread of the run
then calls `advance` again and again, with a look at its other requests in between.

With a filter, a move has two parts. A search on a copy of the run first finds the next stop, while
the run stands still, and the run then goes there. Both parts are done in slices of time.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from typing import NamedTuple

from emulators.engine.events.model import Event
from emulators.execution.runs.run import RunConfig
from emulators.execution.runs.stepping.breakpoints import BreakCondition, parse_condition
from emulators.execution.runs.stepping.shown_names import ShownNames, SoughtWords
from emulators.ui.window.model.goals import BreakpointList, RunGoal
from emulators.ui.window.model.run_reports import RunReport
from emulators.ui.window.model.run_state import WindowRunState
from emulators.ui.window.model.stop_search import (
    StopTest,
    describe_failed_search,
    search_backward,
    search_forward,
)
from emulators.views.visualization.annotation_search import (
    changes_annotation,
    seek_annotation,
    seek_key_moment,
    shows_message,
)
from emulators.views.visualization.lookahead import NoChange
from emulators.views.visualization.sentences import collect_device_names
from emulators.views.visualization.step_filter import StepFilter

SLICE_SECONDS = 0.04
"""The real time that one call of `advance` may take."""
_FLOOD_SIZE = 100
"""With more messages in transit than this, nobody can follow them."""
_ACCELERATION = 1.05
"""Each step on the way to a timeout is faster by this factor, so that many do not take long."""
_MAX_STEPS_CHECKED_FOR_ANNOTATIONS = 20
"""The limit for one slice if a breakpoint names an annotation. Each step is then described."""
WAITING_NOTE = "Nothing happens until you act: right-click a device, or press Enter to end the run"


class _AnnotationHit(NamedTuple):
    """A step that changes an annotation on which the user has set a breakpoint."""

    step: int
    annotation_name: str


class RunNavigator(WindowRunState):
    """Sets the goal of a run, and works toward it in short slices of time."""

    def __init__(self, config: RunConfig, report: Callable[[RunReport, object], None]) -> None:
        super().__init__(config, report)
        self.step_filter = StepFilter()
        self.is_closing = False
        """Whether the window is closing. The window's thread sets this."""
        self.allowed_time = math.inf
        """Play takes no step after this simulated time. The window's thread sets this."""
        self._breakpoints = BreakpointList()

    @property
    def is_playing(self) -> bool:
        """Whether Play is on, even if the run is waiting for the user."""
        return self.goal is not None and self.goal.is_play

    @property
    def is_searching(self) -> bool:
        """Whether the run stands still while its next stop is searched for."""
        goal = self.goal  # The window's thread asks this too, so read the attribute only once.
        return goal is not None and goal.search is not None

    @property
    def is_jumping(self) -> bool:
        """Whether the run is on its way to a goal, through steps that are not shown."""
        if self.goal is None or self.goal.awaited_timeout is not None:
            return False
        return not self.is_playing and not self.is_searching

    @property
    def _last_event(self) -> Event | None:
        """The latest event of the run, whether or not it is a step."""
        trace = self.stepper.trace
        return trace[-1] if len(trace) > 0 else None

    # -- setting a goal

    def use_filter(self, stops: StepFilter) -> None:
        """Choose the filter that says at which steps `step`, `back` and Play stop."""
        self.step_filter = stops
        self._forget_next_stop()

    def _forget_next_stop(self) -> None:
        """Make Play search again for the next step that passes the filter."""
        if self.goal is not None and self.goal.is_play:
            self.goal.search = None
            self.goal.next_stop = 0

    def step(self) -> None:
        """Go to the next step that passes the filter."""
        self._go_to_nearest_stop(self.step_filter, forwards=True)

    def back(self) -> None:
        """Go back to the previous step that passes the filter."""
        self._go_to_nearest_stop(self.step_filter, forwards=False)

    def go_to_change(self, forwards: bool) -> None:
        """Go to the next or the previous step that changes a device's annotations."""
        self._go_to_nearest_stop(self.step_filter._replace(changes=True), forwards)

    def go_to_key_moment(self) -> None:
        """Go to the next key moment or the end. In a run without key moments, go to a change."""
        self.rebuild_if_closed()
        is_change = self._make_stop_test(StepFilter(changes=True))
        changes = search_forward(self.stepper.position, is_change)
        self._set_goal(RunGoal(search=seek_key_moment(self.config, self.stepper, changes)))

    def go_to_previous_key_moment(self) -> None:
        """Go to the previous key moment or the start. Without key moments, go to a change."""
        self.rebuild_if_closed()
        position = self.stepper.position
        current_step = self.describe_step(position)
        # A step does not recall a key moment that a request has outdated, so ask the narrator.
        key_step = self.lookahead.find_latest_key_step(position - 1)
        if key_step is not None:
            self.go_to(key_step)
        elif self.config.declared_lecture.picture.key_moments or current_step.key_moment:
            self.go_to(0)
        else:
            self.go_to_change(forwards=False)

    def _go_to_nearest_stop(self, step_filter: StepFilter, forwards: bool) -> None:
        self.rebuild_if_closed()
        position = self.stepper.position
        if forwards and self.stepper.is_waiting:
            self.show_note(WAITING_NOTE)
        elif step_filter.skips_steps:
            start_search = search_forward if forwards else search_backward
            search = start_search(position, self._make_stop_test(step_filter))
            self.goal = RunGoal(search=search, step_filter=step_filter)
        elif forwards:
            self.go_to(position + 1)
        else:
            self.go_to(position - 1)

    def _make_stop_test(self, step_filter: StepFilter) -> StopTest:
        def stop_at(number: int) -> int | None:
            steps = range(number, number + 1)
            return self.lookahead.find_next_stop(self.config, self.stepper, steps, step_filter)

        return stop_at

    def go_to(self, position: int) -> None:
        """Go back to a position of the current branch at once, or set off for a later one."""
        self.rebuild_if_closed()
        if position < self.stepper.position:
            self._prepare_replay()
            with self.output.capture():
                self.stepper.go_to(max(position, 0))
            self.output.truncate(self.stepper.emulator.steps)
        elif position > self.stepper.position:
            self._set_goal(RunGoal(target=position))

    def run(self, speed: float, follows_clock: bool = False) -> None:
        """Switch Play on, or change its pace. It stays on while a live run waits for the user.

        `speed` is in steps per second, or 0 for as many as possible. It is ignored if Play follows
        the window's clock, which then sets the pace through `allowed_time`.
        """
        if not self.is_playing:
            self._set_goal(RunGoal(is_play=True))
        if self.goal is None:  # The run is over.
            return
        self.goal.speed = 1 / SLICE_SECONDS if follows_clock else speed
        self.goal.follows_clock = follows_clock
        self._forget_next_stop()

    def finish(self) -> None:
        """Run to the end, or to where a pause or a hold keeps the run from ending."""
        self.rebuild_if_closed()
        with self.output.capture(), self.edits.editing_run():
            self.stepper.stop_waiting()
        self._set_goal(RunGoal(is_end_of_run=True))
        self._print_results_if_ended()

    def run_to_device_event(self, index: int) -> None:
        """Run to the next message that the device with this index sends or receives."""
        note = f"device {index} did nothing more"
        self._set_goal(RunGoal(awaited_device=index, note_if_never_met=note))

    def run_until(self, text: str) -> None:
        """Run until a typed condition holds, or until the annotation named in the text changes."""
        self.rebuild_if_closed()
        condition = ShownNames(self.config, self.stepper).parse_condition(text)
        if isinstance(condition, SoughtWords):
            self.goal = RunGoal(search=seek_annotation(self.config, self.stepper, *condition))
        else:
            note_if_never_met = f"the run is over; `{text.strip()}` never became true"
            self._run_to_condition(condition, note_if_never_met)

    def run_to_next_round(self) -> None:
        """Run to the first step of the next round. Without rounds, go to the next step."""
        emulator = self.stepper.emulator
        if emulator.synchronous:
            self._run_to_condition(parse_condition(f"round > {emulator.number_of_rounds}"))
        else:
            self.go_to(self.stepper.position + 1)

    def _run_to_condition(self, condition: BreakCondition, note_if_never_met: str = "") -> None:
        """Start running to the first step at which a condition holds.

        If the condition is about a state that holds already, tell the user instead. The user gets
        `note_if_never_met` if the run ends before the condition becomes true.
        """
        self.rebuild_if_closed()
        emulator = self.stepper.emulator
        condition.validate(emulator)
        if not condition.depends_on_event and condition(emulator, self._last_event):
            self.show_note(f"`{condition.text}` is already true")
        else:
            self._set_goal(RunGoal(condition=condition, note_if_never_met=note_if_never_met))

    def add_breakpoint(self, text: str) -> None:
        """Add a typed condition at which Play stops. Raises `UsageError` if it is invalid."""
        self._breakpoints.add(ShownNames(self.config, self.stepper).parse_condition(text))
        self.report(RunReport.BREAKPOINTS_CHANGED, self._breakpoints.texts)

    def remove_breakpoint(self, text: str) -> None:
        """Remove the breakpoint with this text."""
        self._breakpoints.remove(text)
        self.report(RunReport.BREAKPOINTS_CHANGED, self._breakpoints.texts)

    def _set_goal(self, goal: RunGoal) -> None:
        """Make the run start moving toward a goal, unless the run has ended.

        If a live run is waiting for the user, say so, and accept no goal other than Play.
        """
        self.rebuild_if_closed()
        if self.stepper.ended:
            self.goal = None
            return
        if self.stepper.is_waiting:
            self.show_note(WAITING_NOTE)
            if not goal.is_play:
                return
        self.goal = goal
        self._breakpoints.arm(self.stepper.emulator, self._last_event)

    # -- working toward the goal

    def advance(self) -> None:
        """Work toward the goal for one slice of time: search for its next stop, or run."""
        goal = self.goal
        if goal is None:
            return
        steps_per_slice = max(1.0, goal.speed * SLICE_SECONDS) if goal.speed else math.inf

        if goal.awaited_timeout is not None:
            # The steps before a timeout are all shown, faster and faster.
            self._run_slice(goal, int(steps_per_slice))
            goal.speed *= _ACCELERATION
        elif goal.follows_clock:
            # Play in simulated time: catch up with the window's clock.
            self._run_slice(goal, self._count_due_steps())
        elif goal.speed and self.step_filter.skips_steps:
            self._play_to_next_stop(goal, stop_count=int(steps_per_slice))
        elif goal.search is None or goal.is_play:
            # No stop has to be found first. At full speed, Play even ignores the filter.
            goal.search = None
            remaining_steps = goal.target - self.stepper.position
            self._run_slice(goal, min(remaining_steps, steps_per_slice))
        else:
            # Next or Back with a filter: find the step first, and then jump to it.
            is_stop_found = self._continue_search(goal, stop_count=1)
            if is_stop_found:
                self._go_to_found_stop(goal)
            else:
                self.report(RunReport.LOOKED_AHEAD, goal.searched_steps)

    def _count_due_steps(self) -> float:
        """Return how many steps Play may take before it would get ahead of the window's clock.

        Counting takes one slice of time at most. If that is not enough for a flood of messages, the
        result is infinite, and the run stops one step too late.
        """
        deadline = time.perf_counter() + SLICE_SECONDS
        allowed_time = self.allowed_time
        position = self.stepper.position
        last_due_step = position + 1
        while time.perf_counter() < deadline:
            next_step = self.describe_step(last_due_step + 1)
            is_beyond_end = next_step.number <= last_due_step
            if is_beyond_end or next_step.time > allowed_time:
                return last_due_step - position
            last_due_step += 1
        if len(self.stepper.waiting()) > _FLOOD_SIZE:
            return math.inf
        return last_due_step - position

    # -- searching for a stop

    def _play_to_next_stop(self, goal: RunGoal, stop_count: int) -> None:
        """Advance Play past `stop_count` stops, which are the steps that pass the filter.

        If the search finds no stop in this slice of time, the run stays where it is, and the next
        call continues the search.
        """
        position = self.stepper.position
        if goal.next_stop <= position and goal.search is None:
            goal.search = search_forward(position, self._make_stop_test(self.step_filter))
        if self._continue_search(goal, stop_count):
            self._run_slice(goal, goal.next_stop - position)

    def _continue_search(self, goal: RunGoal, stop_count: int) -> bool:
        """Continue the goal's search for one slice of time, or until it finds `stop_count` stops.

        Return True if `goal.next_stop` now holds the step to go to, which is the last stop found.
        Return False if the search needs more time, or has failed. A failure also cancels the goal.
        """
        search = goal.search
        if search is None:
            return True
        deadline = time.perf_counter() + SLICE_SECONDS
        found_count = 0
        try:
            for stop in search:
                goal.searched_steps += 1
                if stop is not None:
                    goal.search = None  # One stop is enough, if time runs out before the others.
                    goal.next_stop = stop
                    found_count += 1
                if found_count == stop_count or time.perf_counter() >= deadline:
                    break
        except NoChange as error:
            self.goal = None
            self.show_note(str(error))
            return False
        return goal.search is None

    def _go_to_found_stop(self, goal: RunGoal) -> None:
        """Move to the step at which the search of a goal has stopped.

        If no step passed the filter, the search has stopped at the start or the end of the run. In
        that case, a note tells the user why the run jumps there.
        """
        self.goal = None
        position = self.stepper.position
        step = self.describe_step(goal.next_stop)
        is_start_or_end = step.number == 0 or step.is_end
        is_adjacent = abs(goal.next_stop - position) == 1
        if is_start_or_end and not is_adjacent:
            device_names = collect_device_names(step.devices)
            note = describe_failed_search(
                goal.step_filter, device_names, position, forwards=step.is_end
            )
            if note:
                self.show_note(note)
        self.go_to(goal.next_stop)
        self.advance()

    # -- running for a slice of time

    def _run_slice(self, goal: RunGoal, max_steps: float) -> None:
        """Run toward a goal for one slice of time, taking at most `max_steps` steps.

        Clear the goal if it is reached, or the run cannot go on. During a long jump, report the
        progress to the window.
        """
        stepper = self.stepper
        deadline = time.perf_counter() + SLICE_SECONDS
        annotation_hit = None
        if goal.is_play and self._breakpoints.sought_words:
            # Only the description of a step has its annotations, so check them in advance.
            steps_to_check = int(min(max_steps, _MAX_STEPS_CHECKED_FOR_ANNOTATIONS))
            annotation_hit = self._find_annotation_breakpoint(steps_to_check)
            max_steps = (
                steps_to_check if annotation_hit is None else annotation_hit.step - stepper.position
            )

        is_reached = self._take_steps(goal, max_steps, deadline)
        if annotation_hit is not None and stepper.position == annotation_hit.step:
            is_reached = True
            self.show_note(f"Breakpoint: {annotation_hit.annotation_name}")
        if stepper.ended:
            self._report_unmet_condition(goal)
            self._print_results_if_ended()

        if is_reached or not self._can_go_on(goal):
            self.goal = None
        elif self.is_jumping:
            self.report(RunReport.PROGRESSED, stepper.position)
            with self.output.capture():
                self.lookahead.keep_up(self.config, stepper)

    def _find_annotation_breakpoint(self, step_count: int) -> _AnnotationHit | None:
        """Look `step_count` steps ahead for a change to an annotation that has a breakpoint.

        Return the first such step with the annotation's name, or None if there is none.
        """
        first_step = self.stepper.position + 1
        for number in range(first_step, first_step + step_count):
            step = self.describe_step(number)
            if step.number != number:  # The run ends before this step.
                continue
            for words, messages in self._breakpoints.sought_words.values():
                has_route = messages.sender is not None or messages.destination is not None
                means_message = has_route or words[0].isupper()
                is_message = means_message and shows_message(step, self.lookahead.rows, messages)
                if is_message or changes_annotation(step, words):
                    return _AnnotationHit(number, words)
        return None

    def _take_steps(self, goal: RunGoal, max_steps: float, deadline: float) -> bool:
        """Take up to `max_steps` steps, and return whether the run stopped at its goal.

        The run also stops at the `deadline`, when it gets ahead of the window's clock, and when the
        window closes. Arriving at `goal.target` is for the caller to detect.
        """
        is_reached = False

        def should_stop(event: Event) -> bool:
            nonlocal is_reached
            # Keep the result, because a breakpoint fires only once and cannot be tested again.
            is_reached = self._is_goal_reached(goal, event)
            is_ahead_of_clock = goal.follows_clock and event.time > self.allowed_time
            is_out_of_time = time.perf_counter() >= deadline
            return is_reached or is_ahead_of_clock or is_out_of_time or self.is_closing

        with self.output.capture():
            if goal.is_unconditional:
                self.stepper.run_for(SLICE_SECONDS, max_steps)
            else:
                whole_steps = max_steps if max_steps == math.inf else int(max_steps)
                self.stepper.run_until(should_stop, whole_steps)
        return is_reached

    def _is_goal_reached(self, goal: RunGoal, event: Event) -> bool:
        emulator = self.stepper.emulator
        if goal.condition is not None and goal.condition(emulator, event):
            return True
        if goal.awaited_device is not None:
            return event.device == goal.awaited_device
        # A message stays picked until it is received.
        if goal.awaited_message and emulator.picked_serial != goal.awaited_message:
            return True
        if goal.awaited_timeout is not None:
            return self.has_timed_out(goal.awaited_timeout)
        return goal.is_play and self._check_breakpoints(event)

    def has_timed_out(self, device: int) -> bool:
        """Return whether a device has just timed out, or no longer has a pending timeout."""
        event = self.stepper.last
        if event is not None and event.kind == "timeout" and event.device == device:
            return True
        return device not in self.stepper.emulator.pending_timeouts

    def _check_breakpoints(self, event: Event) -> bool:
        """Return whether Play stops here, at a bookmark or a breakpoint. Report a breakpoint."""
        stepper = self.stepper
        if stepper.bookmarks and stepper.bookmarks.at(stepper.branch, stepper.emulator.steps):
            return True
        breakpoint_text = self._breakpoints.find_hit(stepper.emulator, event)
        if breakpoint_text is None:
            return False
        self.show_note(f"Breakpoint: {breakpoint_text}")
        return True

    def _report_unmet_condition(self, goal: RunGoal) -> None:
        note = goal.note_if_never_met
        if not note:
            return
        if goal.condition and (error := goal.condition.describe_error(self.stepper.emulator)):
            note += f" ({error})"
        self.show_note(note)

    def _can_go_on(self, goal: RunGoal) -> bool:
        stepper = self.stepper
        if stepper.ended or stepper.position >= goal.target:
            return False
        if goal.is_play or not stepper.is_idle:
            return True
        # The run has stopped for the user to act. Only a target or the end leads beyond that.
        may_end = goal.is_end_of_run and not stepper.awaits_repair
        ignores_idleness = goal.target != math.inf or may_end
        return ignores_idleness and not stepper.is_waiting
