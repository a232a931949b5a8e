"""Thread in which the run works: takes requests of the window, and reports results.

A run belongs to the thread that made it, so everything that touches it is a request. Nothing that
student code does can hold the window; the watchdog ends what never touches the medium.
"""

from __future__ import annotations

import contextlib
import secrets
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QObject

from emulators.errors import (
    SourceLocation,
    Unresponsive,
    UsageError,
    describe,
    is_library_file,
    location_of_frame,
)
from emulators.page.export_formats import FORMATS, check_path, write
from emulators.page.repeated_run import run_again
from emulators.picture.description import STEPS, EventRow
from emulators.picture.lookahead import Lookahead, result_so_far
from emulators.picture.sentences import message_label
from emulators.runs.breakpoints import BreakCondition, parse_condition, violated
from emulators.runs.results import print_results
from emulators.runs.run import Result, RunConfig, in_steps, open_recording, save_recording
from emulators.runs.run_in_steps import config_of_branch
from emulators.runs.stepper import Branch, Stepper, without_output
from emulators.runs.unasked import with_promises
from emulators.runs.verdict import is_stuck, verdict_of
from emulators.simulation.watchdog import frame_of_thread
from emulators.trace.events import Event
from emulators.window.captured_output import CapturedOutput
from emulators.window.snapshot_maker import SnapshotMaker
from emulators.window.widgets import signal

Request = tuple[str, tuple[Any, ...]]
_MOST_STEPS = 2
_AT_ONCE = frozenset(
    {
        *("pause", "go_to", "run", "finish", "restart", "travel", "open"),
        *("inspect", "add_breakpoint", "remove_breakpoint"),
    }
)
"""Requests that do not depend on where the run just goes to."""
_UNAVOIDABLE = "none found: it also happens if any one of the last messages comes later"
_MOST_TRIED = 12
_MARGIN = 20
"""Steps that a run without a violation goes on after the place where it was."""
SLOW = 4.0
"""Steps per second up to which somebody sees what each of them changes."""
SLICE = 0.04
"""Real seconds of running between two snapshots."""
_LONG_SLICE = 0.15
"""The same on the way to a place, where nobody watches every step."""


@dataclass
class Goal:
    """Where a run shall stop next: at a position, a condition or a breakpoint.

    `speed` is in steps per second, 0 for as fast as possible. `message` is the number of a message
    that shall be received.
    """

    target: float = float("inf")
    condition: BreakCondition | None = None
    breakpoints: bool = False
    speed: float = 0.0
    at_end: str = ""
    message: int = 0

    @property
    def is_near(self) -> bool:
        """Whether the run stops at a certain position, not at a condition or the end."""
        return self.target != float("inf") or bool(self.message)


class RunThread(QObject):
    """Thread that moves the stepper of a run, in small parts so that it remains responsive.

    `reported` brings what happened, in order: the name of a signal or handler of the session, and a
    value. `goal` is where the run is going now.
    """

    reported = signal(str, object)

    def __init__(self, config: RunConfig, path: Path | None = None) -> None:
        super().__init__()
        self.config, self._path = config, path
        self.stepper: Stepper
        self.output = CapturedOutput()
        self.goal: Goal | None = None
        self.breakpoints: dict[str, BreakCondition] = {}
        self._held: dict[str, bool] = {}
        self._maker = SnapshotMaker()
        self._requests: deque[Request] = deque()
        self._change = threading.Condition()
        self._asked = 0
        self._shown = True
        self._loaded = self._stopping = self._running = self._reported = False
        self._due = 0.0
        self.thread_of_run = threading.Thread(target=self._main, name="run", daemon=True)

    # -- for the window's thread

    def request(self, name: str, *arguments: Any) -> int:
        """Queue a request for the run's thread and return its number; skip superfluous requests.

        ``idle`` comes with the number of the last request that was done.
        """
        with self._change:
            waiting = self._requests
            if name == "go_to" and waiting and waiting[-1][0] == "go_to":
                waiting.pop()
            elif (
                name in ("step", "back", "next_round")
                and sum(one[0] == name for one in waiting) >= _MOST_STEPS
            ):
                return self._asked
            self._asked += 1
            waiting.append((name, arguments))
            self._change.notify()
            return self._asked

    def acknowledge(self) -> None:
        """Confirm that the last snapshot is displayed, so that the next one may be made."""
        with self._change:
            self._shown = True
            self._change.notify()

    def interrupt(self) -> None:
        """Interrupt the present request."""
        if self._loaded:
            self.stepper.interrupt()

    def stop(self, patience: float) -> bool:
        """End the run and the thread; return False if that takes too long."""
        with self._change:
            self._stopping = True
            self._requests.clear()
            self._change.notify()
        until = time.monotonic() + patience
        while self.thread_of_run.is_alive() and time.monotonic() < until:
            self.interrupt()
            self.thread_of_run.join(0.02)
        return not self.thread_of_run.is_alive()

    def current_line(self) -> tuple[int | None, SourceLocation] | None:
        """Return the device that is running now, and its line of code."""
        place = location_of_frame(frame_of_thread(self.thread_of_run.ident or 0))
        if place is None or is_library_file(place.file):
            return None
        task = self.stepper.emulator.scheduler.current if self._loaded else None
        return getattr(getattr(task, "owner", None), "index", None), place

    # -- in the thread of the run

    def _main(self) -> None:
        request: Request | None = ("open", (self._path,))
        try:
            while request is not None:
                name, arguments = request if self._loaded else ("open", (self._path,))
                self._attempt(partial(getattr(self, name), *arguments))
                self._report_progress(name in ("advance", "open"))
                request = self._next()
        finally:
            with self.output.capture():
                self._attempt(self._maker.lookahead.close)
                if self._loaded:
                    self._attempt(self.stepper.close)
            self._report("idle", self._asked)

    def _next(self) -> Request | None:
        """Wait for a request, or until the run is due to go on; return None to end the thread."""
        goal = self.goal
        with self._change:
            while not self._stopping:
                free = goal is None or not goal.is_near
                if self._requests and (free or self._requests[0][0] in _AT_ONCE):
                    return self._requests.popleft()
                if goal is None or not self._shown:
                    self._change.wait()
                elif (left := self._due - time.monotonic()) > 0:
                    self._change.wait(left)
                else:
                    self._due = time.monotonic() + (max(1 / goal.speed, SLICE) if goal.speed else 0)
                    return "advance", ()
        return None

    def _report_progress(self, moved: bool) -> None:
        """Send the window a new snapshot, and tell it whether the run is running or idle."""
        if self._loaded and (moved or not (self.goal or self._requests)):
            self._attempt(self._show)
        runs = self.goal is not None and not self.goal.is_near
        if runs != self._running:
            self._running = runs
            self._report("going", runs)
        with self._change:
            if self.goal is None and not self._requests:
                self._report("idle", self._asked)

    def _show(self) -> None:
        slow = self.goal is None or 0 < self.goal.speed <= SLOW
        with self.output.capture():
            text = self.output.text
            made = self._maker.snapshot(self.config, self.stepper, text, slow)
        self._shown = False
        self._report("snapshot", made)

    def _attempt(self, action: Callable[[], Any]) -> None:
        """Call a function; if it fails, stop the run and tell the window why."""
        try:
            action()
        except (Exception, Unresponsive) as error:
            self.goal = None
            unexpected = f"this could not be done: {describe(error)}"
            self._report("failed", str(error) if isinstance(error, UsageError) else unexpected)

    def _report(self, what: str, value: object = None) -> None:
        with contextlib.suppress(RuntimeError):  # the window is gone already
            self.reported.emit(what, value)

    # -- moving

    def step(self) -> None:
        """Make one step."""
        self._set_goal(Goal(self.stepper.position + 1))

    def back(self) -> None:
        """Go one step back."""
        self.go_to(self.stepper.position - 1)

    def go_to(self, position: int) -> None:
        """Move to a position of the present branch."""
        self._rebuild_if_closed()
        if position < self.stepper.position:
            self._leave()
            with self.output.capture():
                self.stepper.go_to(max(position, 0))
            self.output.truncate(self.stepper.emulator.steps)
        elif position > self.stepper.position:
            self._set_goal(Goal(position))

    def run(self, speed: float) -> None:
        """Run with a number of steps per second; 0 means as fast as possible."""
        self._due = 0.0
        if self.goal is not None and self.goal.breakpoints:
            self.goal.speed = speed
        else:
            self._set_goal(Goal(speed=speed, breakpoints=True))

    def finish(self) -> None:
        """Run to the end."""
        self._set_goal(Goal())

    def next_of_device(self, index: int) -> None:
        """Run to the next message that a device sends or receives."""
        self._until(parse_condition(f"device {index}"), f"device {index} did nothing more")

    def run_until(self, text: str) -> None:
        """Run until a condition is true."""
        self._until(parse_condition(text), f"the run is over; `{text.strip()}` did not come true")

    def _until(self, condition: BreakCondition, at_end: str) -> None:
        self._rebuild_if_closed()
        condition.check(self.stepper.emulator)
        if not condition.momentary and condition(self.stepper.emulator, self._last):
            self._report("noted", f"`{condition.text}` is true already")
            return
        self._set_goal(Goal(condition=condition, at_end=at_end))

    def next_round(self) -> None:
        """Run to the first step of the next round, or to the next step where there are none."""
        now = self.stepper.emulator.number_of_rounds
        if self.stepper.emulator.synchronous:
            self._until(parse_condition(f"round > {now}"), "")
        else:
            self.step()

    def deliver(self, serial: int) -> None:
        """Let a message be the next that is received, and run until it is."""
        self.act("pick", serial)
        self._set_goal(Goal(message=serial))

    def pause(self) -> None:
        """Stop running."""
        self.goal = None

    def add_breakpoint(self, text: str) -> None:
        """Add a condition at which running stops."""
        condition = parse_condition(text)
        condition.check(self.stepper.emulator)
        self.breakpoints[text] = condition
        self._report("breakpoints_changed", tuple(self.breakpoints))

    def remove_breakpoint(self, text: str) -> None:
        """Remove a breakpoint."""
        self.breakpoints.pop(text, None)
        self._report("breakpoints_changed", tuple(self.breakpoints))

    def _set_goal(self, goal: Goal) -> None:
        self._rebuild_if_closed()
        if self.stepper.ended:
            self.goal = None
            return
        self.goal = goal
        run = self.stepper.emulator
        self._held = {
            text: not one.momentary and one(run, self._last)
            for text, one in self.breakpoints.items()
        }

    @property
    def _last(self) -> Event | None:
        trace = self.stepper.trace
        return trace[-1] if len(trace) else None

    def advance(self) -> None:
        """Run one time slice of steps towards `goal`, the position or event at which to stop."""
        goal, stepper = self.goal, self.stepper
        if goal is None:
            return
        until = time.perf_counter() + (SLICE if goal.breakpoints else _LONG_SLICE)
        steps = max(1.0, goal.speed * SLICE) if goal.speed else float("inf")
        most = min(goal.target - stepper.position, steps)
        reached = False

        def there(event: Event) -> bool:
            nonlocal reached
            reached = self._is_reached(goal, event)
            return reached or self._stopping or time.perf_counter() >= until

        with self.output.capture():
            stepper.run_until(there, most if most == float("inf") else int(most))  # type: ignore[arg-type]
        if stepper.ended:
            self._ended(goal)
        if reached or stepper.ended or stepper.position >= goal.target:
            self.goal = None

    def _is_reached(self, goal: Goal, event: Event) -> bool:
        run = self.stepper.emulator
        if goal.condition is not None and goal.condition(run, event):
            return True
        if goal.message and run.picked != goal.message:
            return True
        if not goal.breakpoints:
            return False
        for text, condition in self.breakpoints.items():
            before, now = self._held.get(text, False), condition(run, event)
            self._held[text] = now and not condition.momentary
            if now and not before:
                self._report("noted", f"Breakpoint: {text}")
                return True
        return False

    def _ended(self, goal: Goal) -> None:
        if goal.condition is not None and goal.at_end:
            why = goal.condition.trouble(self.stepper.emulator)
            self._report("noted", goal.at_end + (f" ({why})" if why else ""))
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
            print(verdict_of(self._result()))
        self.output.steps = 0

    def _result(self) -> Result:
        config = replace(self.config, actions=tuple(self.stepper.branch.actions))
        return result_so_far(config, self.stepper.emulator)

    # -- acting

    def act(self, kind: str, subject: int = 0) -> None:
        """Carry out an action on a message, a device or the network."""
        self._rebuild_if_closed()
        self.stepper.act(kind, subject)

    def inspect(self, index: int) -> None:
        """Choose the device whose attributes are updated at each step."""
        self._maker.lookahead.select(self.config, index)

    def restart(self, new_seed: bool = False) -> None:
        """Start the run again, with the same random seed or another one."""
        self._leave()
        self.output.clear()
        self._maker.lookahead.student_calls.reset()
        with self.output.capture():
            self.stepper.restart(secrets.randbits(32) if new_seed else None)

    def travel(self, number: int, position: int) -> None:
        """Move to a position of any branch."""
        self._travel(self._branch(number), position)

    def _branch(self, number: int) -> Branch:
        for branch in self.stepper.branches():
            if branch.number == number:
                return branch
        raise UsageError(f"there is no branch {number}")

    def _travel(self, branch: Branch, position: int) -> None:
        self._leave()
        self.stepper.close()
        self.output.clear()
        with self.output.capture():
            self.stepper.travel(branch, position)
        self._report_end()

    def _leave(self) -> None:
        self.goal = None
        self._reported = False

    def _rebuild_if_closed(self) -> None:
        """Start the run again if an earlier attempt has failed."""
        if self.stepper.emulator.closed:
            self._travel(self.stepper.branch, self.stepper.position)

    def compare(self, one: int, other: int) -> None:
        """Report two branches with their events, and restore the present position."""
        branch, position = self.stepper.branch, self.stepper.position
        found = []
        for number in (one, other):
            there = self._branch(number)
            self._travel(there, there.steps)
            found.append(self._rows_of(self.stepper))
        self._travel(branch, position)
        self._report("compared", (f"Branch {one}", f"Branch {other}", *found))

    def _rows_of(self, stepper: Stepper) -> tuple[EventRow, ...]:
        with contextlib.closing(Lookahead()) as lookahead:
            step = lookahead.step(self.config, stepper, stepper.position, hurried=True)
            return tuple(lookahead.rows[: step.rows])

    def avoid(self) -> None:
        """Search for a message whose delay prevents the current violation.

        Reports the branch with the violation and the one without it, with their events.
        """
        self._rebuild_if_closed()
        branch, end = self.stepper.branch, self.stepper.position
        broken = self._broken()
        if not broken:
            raise UsageError("no property is violated here")
        if self.config.plan is not None:
            self._avoid_by_schedule(broken)
            return
        steps = [event for event in self.stepper.trace if event.kind in STEPS]
        received = [(at, one.envelope) for at, one in enumerate(steps) if one.kind == "receive"]
        for before, envelope in received[: -_MOST_TRIED - 1 : -1]:
            assert envelope is not None
            self._travel(branch, before)
            if broken & self._violated_if_delayed(envelope.serial, end - before + _MARGIN):
                branch.children = [one for one in branch.children if one is not self.stepper.branch]
                continue
            other = self.stepper.branch.number
            self._travel(branch, end)
            self._report(
                "noted",
                f"This does not happen if device {envelope.destination} gets "
                f"{message_label(envelope)} from device {envelope.sender} later: the lower picture",
            )
            self.compare(branch.number, other)
            return
        self._travel(branch, end)
        raise UsageError(_UNAVOIDABLE)

    def _avoid_by_schedule(self, broken: set[str]) -> None:
        """Show a saved counterexample beside an order of messages that avoids its violation.

        Such a run has no clock by which to delay a message, so the model checker finds the order.
        """
        from emulators.explore.shorten_counterexample import prevention_of_saved

        if self.stepper.branch.actions:
            raise UsageError("go to the end of the branch that `explore` has saved first")
        found = prevention_of_saved(self.config, tuple(sorted(broken)))
        if found is None:
            raise UsageError(_UNAVOIDABLE)
        with without_output(), contextlib.closing(in_steps(found.config)[1]) as other:
            other.go_to(self.stepper.position + _MARGIN)
            rows = self._rows_of(self.stepper), self._rows_of(other)
        self._report("noted", f"This does not happen {found.change}: the lower picture")
        self._report("compared", ("This run", "Another order", *rows))

    def _broken(self) -> set[str]:
        """Return the properties that are violated so far; a deadlock is one."""
        stuck = self.stepper.ended and is_stuck(self._result())
        return {*violated(self.stepper.emulator), *(["deadlock"] if stuck else [])}

    def _violated_if_delayed(self, serial: int, steps: int) -> set[str]:
        """Delay a message, go on for some steps, and return which properties are violated."""
        with self.output.capture():
            self.stepper.act("delay", serial)
            self.stepper.run_until(lambda event: False, steps)
            return self._broken()

    # -- files

    def save(self, path: str) -> None:
        """Write the present branch as a recording."""
        self._rebuild_if_closed()
        save_recording(self.config, self.stepper, Path(path))
        self._report("noted", f"Saved as {path}")

    def export(self, path: str) -> None:
        """Write the present branch as a page, or in the format of another program."""
        self._rebuild_if_closed()
        check_path(Path(path), *FORMATS)
        data, _ = run_again(config_of_branch(self.config, self.stepper))
        try:
            warning = write(data, Path(path))
        except OSError as error:
            raise UsageError(f"cannot write {path}: {error.strerror}") from None
        self._report("noted", f"Saved, but {warning}" if warning else f"Saved as {path}")

    def open(self, path: str | Path | None) -> None:
        """Begin the run, or open a recorded one; if that fails, keep the present run."""
        config, folder = with_promises(self.config), self.config.exercises
        with self.output.capture():
            if path is None:
                config, stepper = in_steps(config, source_lines=False)
            else:
                config, stepper = open_recording(
                    Path(path), folder, checks=config.checks, source_lines=False
                )
        self._leave()
        if self._loaded:
            self.stepper.close()
            self.output.clear()
        self.config, self.stepper, self._loaded = config, stepper, True
        self._report("config", config)
        self._report_end()
