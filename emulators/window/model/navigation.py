"""Navigation in a run: to step, to play, to run to a condition, and to change the branch."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial

from emulators.base.errors import UsageError
from emulators.events.model import Event
from emulators.runs.device_results import print_results
from emulators.runs.run import Result, RunConfig
from emulators.runs.stepping.breakpoints import BreakCondition, parse_condition, parse_mark_name
from emulators.runs.stepping.stepper import Branch, Stepper
from emulators.runs.stepping.undo_history import UndoHistory
from emulators.runs.verdict import verdict_of
from emulators.visualization.description import Step
from emulators.visualization.lookahead import NoChange, build_current_result
from emulators.visualization.mark_search import find_changed_marks, seek_mark
from emulators.visualization.sentences import collect_device_names
from emulators.visualization.step_filter import StepFilter
from emulators.window.model.captured_output import CapturedOutput
from emulators.window.model.snapshot_maker import SnapshotMaker
from emulators.window.model.stop_search import none_found, stop_before, stops_after

SLICE = 0.04
"""Real seconds of running between two snapshots of Play, or two progress reports of a jump."""
_FLOOD = 100
"""More messages in transit than anybody can follow."""
_WAITS = "Nothing happens until you act: right-click a device, or press Enter to end the run"
_ACCELERATION = 1.05
"""By this factor each step on the way to a timeout is faster, so that many do not take long."""
_LOOKED_AT = 20
"""Steps in a slice of time at most, if a breakpoint asks for a mark."""


@dataclass
class Goal:
    """Where a run shall stop next: at a position, a condition or a breakpoint.

    `speed` is in steps per second, 0 for as fast as possible. `message` is the number of a message
    that shall be received. With a filter, a `search` looks for the next `stop` on the way.
    Only Play has `breakpoints`; `in_time` it follows simulated time. A goal that `is_end` is not
    given up where a live run has paused. The steps up to the `timeout_of` a device are all shown.
    """

    target: float = float("inf")
    condition: BreakCondition | None = None
    breakpoints: bool = False
    speed: float = 0.0
    at_end: str = ""
    message: int = 0
    search: Iterator[int | None] | None = None
    stop: int = 0
    stops: StepFilter = field(default_factory=StepFilter)
    in_time: bool = False
    is_end: bool = False
    timeout_of: int | None = None

    @property
    def is_near(self) -> bool:
        """Whether the run stops at a certain position, not at a condition or the end."""
        is_sought = self.search is not None and not self.breakpoints
        is_awaited = bool(self.message) or self.timeout_of is not None
        return self.target != float("inf") or is_awaited or is_sought

    @property
    def is_unconditional(self) -> bool:
        """Whether nothing that happens on the way can stop the run before its target."""
        is_awaited = bool(self.message) or self.timeout_of is not None
        return self.condition is None and not is_awaited and not self.breakpoints


class Navigation:
    """Moves the stepper of a run; a long way is a `goal`, to which `advance` goes in small parts.

    `report` is told what has happened: the name of a signal of the session, and a value.
    Play makes no step after the simulated time that is `allowed`.
    """

    def __init__(self, config: RunConfig, report: Callable[[str, object], None]) -> None:
        self.config, self.report = config, report
        self.stepper: Stepper
        self.edits: UndoHistory
        self.output = CapturedOutput()
        self.maker = SnapshotMaker()
        self.goal: Goal | None = None
        self.stops = StepFilter()
        self.breakpoints: dict[str, BreakCondition] = {}
        self._marks: list[str] = []  # the breakpoints that are a role or a mark
        self.is_loaded = self.is_stopping = False
        self._held: dict[str, bool] = {}
        self._reported = False
        self.allowed = float("inf")

    @property
    def is_playing(self) -> bool:
        """Whether Play is on, even if the run waits."""
        return self.goal is not None and self.goal.breakpoints

    def next_time(self) -> int | None:
        """Return the time of the next step, if Play follows simulated time."""
        if self.goal is None or not self.goal.in_time:
            return None
        return self.step_at(self.stepper.position + (not self.stepper.is_waiting)).time

    @property
    def is_searching(self) -> bool:
        """Whether the run stands still while its next stop is looked for."""
        goal = self.goal
        return goal is not None and goal.search is not None

    @property
    def is_jumping(self) -> bool:
        """Whether the run is on its way to a goal, through steps that nobody looks at."""
        if self.goal is None or self.goal.timeout_of is not None:
            return False
        return not self.is_playing and not self.is_searching

    def step_at(self, position: int) -> Step:
        """Return the description of a step of the present branch."""
        return self.maker.lookahead.describe_step(self.config, self.stepper, position, hurried=True)

    def use_filter(self, stops: StepFilter) -> None:
        """Choose the steps at which `step`, `back` and `run` stop."""
        self.stops = stops
        if self.goal is not None and self.goal.breakpoints:
            self.goal.search, self.goal.stop = None, 0

    def step(self) -> None:
        """Go to the next step that the filter lets pass."""
        self._seek(self.stops, forwards=True)

    def back(self) -> None:
        """Go back to the last step that the filter lets pass."""
        self._seek(self.stops, forwards=False)

    def change(self, forwards: bool) -> None:
        """Go to the next or the last step that changes a mark."""
        self._seek(self.stops._replace(changes=True), forwards)

    def _seek(self, stops: StepFilter, forwards: bool) -> None:
        self.rebuild_if_closed()
        position = self.stepper.position
        if forwards and self.stepper.is_waiting:
            self.report("noted", _WAITS)
        elif stops == StepFilter():
            self.go_to(position + (1 if forwards else -1))
        else:
            search = stops_after if forwards else stop_before
            self.goal = Goal(search=search(position, partial(self._stop_at, stops)), stops=stops)

    def _stop_at(self, stops: StepFilter, number: int) -> int | None:
        steps = range(number, number + 1)
        return self.maker.lookahead.find_next_stop(self.config, self.stepper, steps, stops)

    def go_to(self, position: int) -> None:
        """Move to a position of the present branch."""
        self.rebuild_if_closed()
        if position < self.stepper.position:
            self._leave()
            with self.output.capture():
                self.stepper.go_to(max(position, 0))
            self.output.truncate(self.stepper.emulator.steps)
        elif position > self.stepper.position:
            self._set_goal(Goal(position))

    def run(self, speed: float, in_time: bool = False) -> None:
        """Play with a number of steps per second, 0 for as fast as possible, or in simulated time.

        Play stays on while a live run waits.
        """
        if not self.is_playing:
            self._set_goal(Goal(breakpoints=True))
        if self.goal is not None:
            self.goal.speed, self.goal.in_time = 1 / SLICE if in_time else speed, in_time
            self.use_filter(self.stops)

    def finish(self) -> None:
        """Run to the end, which a live run has from now on."""
        self.rebuild_if_closed()
        with self.output.capture(), self.edits.editing_run():
            self.stepper.end_live_run()
        self._set_goal(Goal(is_end=True))
        self._report_end()

    def next_of_device(self, index: int) -> None:
        """Run to the next message that a device sends or receives."""
        self._until(parse_condition(f"device {index}"), f"device {index} did nothing more")

    def run_until(self, text: str) -> None:
        """Run until a condition is true."""
        if word := parse_mark_name(text):
            self.rebuild_if_closed()
            self.goal = Goal(search=seek_mark(self.config, self.stepper, word))
            return
        self._until(parse_condition(text), f"the run is over; `{text.strip()}` never became true")

    def _until(self, condition: BreakCondition, at_end: str) -> None:
        self.rebuild_if_closed()
        condition.validate(self.stepper.emulator)
        if not condition.depends_on_event and condition(self.stepper.emulator, self._last):
            self.report("noted", f"`{condition.text}` is already true")
            return
        self._set_goal(Goal(condition=condition, at_end=at_end))

    def next_round(self) -> None:
        """Run to the first step of the next round, or to the next step where there are none."""
        now = self.stepper.emulator.number_of_rounds
        if self.stepper.emulator.synchronous:
            self._until(parse_condition(f"round > {now}"), "")
        else:
            self.go_to(self.stepper.position + 1)

    def pause(self) -> None:
        """Stop running."""
        self.goal = None

    def add_breakpoint(self, text: str) -> None:
        """Add a condition at which running stops."""
        if word := parse_mark_name(text):
            self._marks += [word] * (word not in self._marks)
        else:
            condition = parse_condition(text)
            condition.validate(self.stepper.emulator)
            self.breakpoints[text] = condition
        self.report("breakpoints_changed", (*self.breakpoints, *self._marks))

    def remove_breakpoint(self, text: str) -> None:
        """Remove a breakpoint."""
        self.breakpoints.pop(text, None)
        self._marks = [word for word in self._marks if word != text]
        self.report("breakpoints_changed", (*self.breakpoints, *self._marks))

    def _set_goal(self, goal: Goal) -> None:
        self.rebuild_if_closed()
        if self.stepper.ended:
            self.goal = None
            return
        if self.stepper.is_waiting:
            self.report("noted", _WAITS)
            if not goal.breakpoints:
                return
        self.goal = goal
        run = self.stepper.emulator
        self._held = {
            text: not condition.depends_on_event and condition(run, self._last)
            for text, condition in self.breakpoints.items()
        }

    @property
    def _last(self) -> Event | None:
        trace = self.stepper.trace
        return trace[-1] if len(trace) else None

    def advance(self) -> None:
        """Work towards `goal` for one slice of time: look for the next stop, and run there."""
        goal, position = self.goal, self.stepper.position
        if goal is None:
            return
        steps = max(1.0, goal.speed * SLICE) if goal.speed else float("inf")
        if goal.timeout_of is not None:
            self._run_towards(goal, int(steps))
            goal.speed *= _ACCELERATION
        elif goal.in_time:
            self._run_towards(goal, self._steps_allowed())
        elif goal.speed and self.stops != StepFilter():
            if goal.stop <= position and goal.search is None:
                goal.search = stops_after(position, partial(self._stop_at, self.stops))
            if self._has_found(goal, int(steps)):
                self._run_towards(goal, goal.stop - position)
        elif goal.search is None or goal.breakpoints:
            goal.search = None
            self._run_towards(goal, min(goal.target - position, steps))
        elif self._has_found(goal, 1):
            self._arrive(goal)

    def _steps_allowed(self) -> float:
        """Return how many steps are due in simulated time, of those found in a slice of time.

        In a flood of messages they are not counted, and the run stops one step too late.
        """
        until, position = time.perf_counter() + SLICE, self.stepper.position
        number, allowed = position + 1, self.allowed
        while time.perf_counter() < until:
            step = self.step_at(number + 1)
            if step.number <= number or step.time > allowed:
                return number - position
            number += 1
        return float("inf") if len(self.stepper.waiting()) > _FLOOD else number - position

    def _has_found(self, goal: Goal, wanted: int) -> bool:
        """Search for a slice of time; `goal.stop` becomes the last of some stops."""
        until = time.perf_counter() + SLICE
        try:
            for found in goal.search or ():
                if found is not None:
                    goal.search, goal.stop, wanted = None, found, wanted - 1
                if not wanted or time.perf_counter() >= until:
                    break
        except NoChange as nothing:
            self.goal = None
            self.report("noted", str(nothing))
            return False
        return goal.search is None

    def _arrive(self, goal: Goal) -> None:
        """Move to the stop that was sought; say so if only the beginning or the end was left."""
        position, self.goal = self.stepper.position, None
        step = self.step_at(goal.stop)
        if (step.is_end or not step.number) and abs(goal.stop - position) != 1:
            remark = none_found(
                goal.stops, collect_device_names(step.devices), position, step.is_end
            )
            if remark:
                self.report("noted", remark)
        self.go_to(goal.stop)
        self.advance()

    def _run_towards(self, goal: Goal, most: float) -> None:
        stepper = self.stepper
        until = time.perf_counter() + SLICE
        reached = False
        marked, word = 0, ""
        if goal.breakpoints and self._marks:
            marked, word = self._next_mark(int(min(most, _LOOKED_AT)))
            most = marked - stepper.position

        def there(event: Event) -> bool:
            nonlocal reached
            reached = self._is_reached(goal, event)
            is_early = goal.in_time and event.time > self.allowed
            return reached or is_early or self.is_stopping or time.perf_counter() >= until

        with self.output.capture():
            if goal.is_unconditional:
                stepper.run_for(SLICE, most)
            else:
                stepper.run_until(there, most if most == float("inf") else int(most))  # type: ignore[arg-type]
        if word and stepper.position == marked:
            reached = True
            self.report("noted", f"Breakpoint: {word}")
        if stepper.ended:
            self._ended(goal)
        is_open = goal.target == float("inf") and not goal.is_end
        is_idle = stepper.is_idle and not goal.breakpoints and (stepper.is_waiting or is_open)
        if reached or stepper.ended or is_idle or stepper.position >= goal.target:
            self.goal = None
        elif self.is_jumping:
            self.report("progressed", stepper.position)
            with self.output.capture():
                self.maker.lookahead.keep_up(self.config, stepper)

    def _next_mark(self, steps: int) -> tuple[int, str]:
        """Return the first of the next steps with the mark of a breakpoint, or else the last."""
        position = self.stepper.position
        for number in range(position + 1, position + steps + 1):
            step = self.step_at(number)
            if step.number == number and (found := find_changed_marks(step).keys() & self._marks):
                return number, min(found)
        return position + steps, ""

    def _is_reached(self, goal: Goal, event: Event) -> bool:
        run = self.stepper.emulator
        if goal.condition is not None and goal.condition(run, event):
            return True
        if goal.message and run.picked_serial != goal.message:
            return True
        if goal.timeout_of is not None:
            return self.has_timed_out(goal.timeout_of)
        if not goal.breakpoints:
            return False
        if (stepper := self.stepper).bookmarks and stepper.bookmarks.at(stepper.branch, run.steps):
            return True
        for text, condition in self.breakpoints.items():
            before, now = self._held.get(text, False), condition(run, event)
            self._held[text] = now and not condition.depends_on_event
            if now and not before:
                self.report("noted", f"Breakpoint: {text}")
                return True
        return False

    def has_timed_out(self, device: int) -> bool:
        """Return whether the run stands at a timeout of a device, or none is coming any more."""
        last = self.stepper.last
        is_at_timeout = last is not None and (last.kind, last.device) == ("timeout", device)
        return is_at_timeout or device not in self.stepper.emulator.pending_timeouts

    def _ended(self, goal: Goal) -> None:
        if goal.condition is not None and goal.at_end:
            why = goal.condition.describe_error(self.stepper.emulator)
            self.report("noted", goal.at_end + (f" ({why})" if why else ""))
        self._report_end()

    def _report_end(self) -> None:
        """Let the devices print their results when the run has ended."""
        if self._reported or not self.stepper.ended:
            return
        self._reported = True
        emulator = self.stepper.emulator
        self.output.steps = emulator.steps
        with self.output.capture():
            print("Results")
            print_results(emulator)
            print("Statistics")
            emulator.print_statistics()
            print(verdict_of(self.result()))
        self.output.steps = 0

    def result(self) -> Result:
        """Return the result of the present branch so far."""
        config = replace(self.config, actions=tuple(self.stepper.branch.actions))
        return build_current_result(config, self.stepper.emulator)

    def restart(self, new_seed: bool = False, live: bool | None = None) -> None:
        """Start the run again, with the same random seed or another one, and `live` or not."""
        self._leave()
        self.output.clear()
        self.maker.lookahead.student_calls.reset()
        with self.output.capture(), self.edits.editing_run("restart"):
            self.stepper.restart(secrets.randbits(32) if new_seed else None, live)
        if live is False:
            self.report("noted", "The run has restarted and is no longer live")

    def travel(self, number: int, position: int) -> None:
        """Move to a position of any branch."""
        self.move_to(self.branch(number), position)

    def branch(self, number: int) -> Branch:
        """Return the branch with a number."""
        for branch in self.stepper.branches():
            if branch.number == number:
                return branch
        raise UsageError(f"there is no branch {number}")

    def move_to(self, branch: Branch, position: int) -> None:
        """Move to a position of a branch."""
        self._leave()
        self.stepper.close()
        self.output.clear()
        with self.output.capture():
            self.stepper.go_to_branch(branch, position)
        self._report_end()

    def show_failure(self) -> None:
        """Move to the first failure of a branch that has just been run to its end."""
        stepper = self.stepper
        self.maker.ends[stepper.branch.number] = stepper.position
        self.maker.undone.discard(stepper.branch.number)
        failure = self.maker.lookahead.describe_step(self.config, stepper, stepper.position).failure
        self.move_to(stepper.branch, stepper.position if failure is None else failure.step)

    def _leave(self) -> None:
        self.goal = None
        self._reported = False

    def rebuild_if_closed(self) -> None:
        """Start the run again if an earlier attempt has failed."""
        if self.stepper.emulator.closed:
            self.move_to(self.stepper.branch, self.stepper.position)
