"""`StoryRunner`: the adversary that plays a case's story beside the devices, and then ends the run.

The story is a coroutine, but not a task of the scheduler. It is resumed only when nothing else is
due at the current virtual time, and everything that it does is recorded as an attack. That attack
alone therefore repeats the run, and a replay needs no suite.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Iterator, Sized
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any, NoReturn

from emulators.Device import Device
from emulators.engine.events.model import Event, RawEvent, as_event
from emulators.engine.inspection.check_code import returns_only_truth_values
from emulators.engine.kernel.coroutines import GreenletBackend, Killed
from emulators.engine.kernel.thread_state import thread_state
from emulators.engine.scenarios.takeover import MessageFilter
from emulators.engine.simulation.faults.adversary import Adversary
from emulators.execution.properties import subjects
from emulators.execution.properties.assertions import build_violation, is_failed_check
from emulators.execution.properties.mistakes import (
    PROPERTY_ERRORS,
    mistake_at_definition,
    mistake_from_error,
    user_code_objects,
)
from emulators.execution.properties.violation import Violation
from emulators.support.base.source_locations import location_of_frame
from emulators.support.base.time_units import seconds
from emulators.teaching.grading.stories.situations import ExplainedStep, StoryFault, StoryStep

STORY = "story"
"""The name of a story among the checks of its run."""
MAX_STORY_SECONDS = 600
"""The virtual time after which a story counts as endless, unless its case sets a limit."""
_ASSERTIONS_HOLD = "The run goes as the story of the case demands."
_MAX_REPORTED_STEPS = 24
"""How many of a story's last steps a report shows."""

SendHandler = Callable[[Event], bool]
"""A function that may act on a message that is being sent, and returns whether it has."""


class StoryRunner(Adversary):
    """An adversary that calls the function `story`, and ends the run when that returns.

    `stage` is the class of the story's argument. It is constructed with this runner.
    """

    def __init__(
        self, story: Callable[[Any], object], stage: Callable[[StoryRunner], object]
    ) -> None:
        self._story = story
        self._create_stage = stage

        # The results of the story.
        self.violation: Violation | None = None
        """What the story has found wrong."""
        self.exposed: Violation | None = None
        """The violation that the student was asked to bring about, if the story has found it."""
        self.idle_reason = ""
        """Why the story had nothing to check, if it has said so."""
        self.is_complete = False
        """Whether the story has returned, rather than being cut short."""
        self.reached: dict[str, bool] = {}
        """For each situation that the story has waited for, whether it came about."""
        self.faults: list[StoryFault] = []
        self.expects_since = 0
        """When the story last began to wait for something that has to happen."""
        self.deadlines: dict[int, int] = {}
        """Maps such a time to one at which to give up early. Set it to shorten a failing story."""

        # The messages, and what happens to them.
        self.sent: list[Event] = []
        self.rules: list[SendHandler] = []
        """The rules that lose or hold messages, or crash their senders. All of them apply."""
        self.latency_rules: list[SendHandler] = []
        self.loss_rules: list[SendHandler] = []
        self.drop_filters: dict[object, MessageFilter] = {}
        """For each `lose` rule that is in force, the predicate that selects its messages."""

        # The report.
        self.is_silent = False
        """Whether the steps are left out of the report for the moment."""
        self.illustration: Callable[[list[Device]], str] = lambda devices: ""
        self._illustration_text = ""
        self._steps: list[StoryStep] = []
        self.explained_steps: list[ExplainedStep] = []

        # The state of the coroutine.
        self.is_in_condition = False
        self._is_over = False
        self._error: BaseException | None = None
        self._wake_condition: Callable[[], object] | None = None
        self._wake_time = 0

    # -- called by the run

    def begin(self) -> None:
        """Start the story, and let it run until it first waits."""
        self._injector.keep_run_open()
        checkers = [guard.checker for guard in self.run.properties]
        self._final_properties = [checker for checker in checkers if checker.final]
        self._backend = GreenletBackend()
        self._coroutine = self._backend.spawn(self._play_story)
        self.run.scheduler.after_step.append(self._resume_if_due)
        self.run.before_close.append(self._close)
        with self._story_context():
            self._coroutine.resume()

    def on_send(self, event: RawEvent) -> None:
        """Remember a message, and apply the rules of the story to it."""
        send = as_event(event)
        self.sent.append(send)
        has_rules = self.rules or self.latency_rules or self.loss_rules
        if has_rules and not self._is_over:
            with self._story_context():
                for rule in self.rules:
                    rule(send)
                _apply_newest_match(self.latency_rules, send)
                _apply_newest_match(self.loss_rules, send)

    def _resume_if_due(self, task: object) -> None:
        """After a step of the scheduler, resume the story if what it waits for has come."""
        scheduler = self.run.scheduler
        if self._is_over or scheduler.next_due_time() == scheduler.now:
            return  # The story sees only states in which all devices have had their turn.
        if self._has_device_failed() or any(check.violation for check in self._final_properties):
            self._end_run()
        elif scheduler.now >= self._wake_time:
            with self._story_context():
                self._coroutine.resume()
        elif self._wake_condition is not None:
            with self._story_context():
                if self._wake_condition():
                    self._coroutine.resume()

    def _has_device_failed(self) -> bool:
        return any(failure.fatal for failure in self.run.failures)

    @contextmanager
    def _story_context(self) -> Iterator[None]:
        """Context manager for the suite's code, in which an exception ends the story.

        No run is active inside, so that the suite cannot draw the run's random numbers, say.
        """
        active_run = thread_state.active
        thread_state.active = (None, None, {})  # no scheduler, no emulator, no devices
        try:
            yield
        except PROPERTY_ERRORS as error:
            if is_failed_check(error):
                self._report_assertion(error)
            elif self._error is None:
                self._error = error
            self._end_run()
        finally:
            thread_state.active = active_run

    def _report_assertion(self, error: BaseException) -> None:
        if self._is_over:  # The story was cut short, and has asserted on its way out.
            return
        violation = build_violation(error, self.devices)
        self.violation = replace(violation, property=STORY, sentence=_ASSERTIONS_HOLD)
        self.is_silent = False
        first_line, _, _ = violation.reason.partition("\n")
        self.report_step(f"but {first_line}", is_failure=True)

    def _play_story(self) -> None:
        """Call the story, and end the run afterward. This is the body of the coroutine."""
        try:
            result = self._story(self._create_stage(self))
        except Killed:
            return
        if inspect.isgenerator(result) or inspect.iscoroutine(result):
            result.close()
            problem = "a story cannot use yield or async: its calls wait by themselves"
            raise mistake_at_definition(problem, self._story)
        if result is False and returns_only_truth_values(self._story):
            raise mistake_at_definition("what a story returns is ignored: use assert", self._story)
        self.is_complete = not self._is_over
        self._end_run()

    def _end_run(self) -> None:
        if not self._is_over:
            self._is_over = True
            self._injector.end_at(self.run.scheduler.now)

    def _close(self) -> None:
        """Kill the story. If it was cut short, draw its illustration while the devices exist."""
        self._is_over = True
        with self._story_context():
            self._coroutine.kill()
            if not self.is_complete:
                self._illustration_text = self.illustration(self.devices)

    # -- called by the stage

    @property
    def devices(self) -> list[Device]:
        """The devices that are not down."""
        return [port.device for port in self.run.ports.values() if port.main_task is not None]

    def suspend(self, until: int, condition: Callable[[], object] | None = None) -> None:
        """Suspend the story until the tick `until`, or until `condition` returns a true value."""
        if self._is_over:
            raise Killed
        self._wake_time = until
        self._wake_condition = condition
        self._injector.set_alarm(until)
        self._backend.suspend()

    def step(self) -> None:
        """Suspend the story until the fault or cue that it has just ordered has taken effect."""
        self.suspend(self._soon)

    def begin_expectation(self, within: float) -> float:
        """Record that the story expects something `within` seconds, and return how long to wait.

        That is `within` itself, unless `deadlines` has an earlier end for this expectation.
        """
        now = self.run.scheduler.now
        self.expects_since = now
        if now in self.deadlines:
            return seconds(self.deadlines[now] - now)
        return within

    def call_method(self, device: int, method: str, arguments: tuple[Any, ...]) -> Any:
        """Make a device call a method. Return its result, or None unless it returns at once."""
        results: list[Any] = []
        self.cue(device, method, *arguments, on_return=results.append)
        self.step()
        return results[0] if results else None

    def deliver_after(self, message: Event, latency: int) -> None:
        """Let the message that is being sent take `latency` ticks."""
        self._injector.plan_latency(self._message_name(message), latency)

    def spare(self, message: Event) -> None:
        """Exempt the message that is being sent from the random losses of the scenario."""
        self._injector.spare(self._message_name(message))

    def note_fault(self, method: str, hits: Sized, rule: object = None) -> None:
        """Record a call of a `method` of the stage, so that one which hits nothing is reported."""
        location = location_of_frame(sys._getframe())
        line = f" in line {location.line} of {Path(location.file).name}" if location else ""
        self.faults.append(StoryFault(f"story.{method}{line}", hits, rule))

    def report_step(self, words: str, is_failure: bool = False) -> None:
        """Add a line to the story in the report, unless the story `is_silent` for the moment."""
        if not self.is_silent:
            time = round(seconds(self.run.scheduler.now), 2)
            self._steps.append(StoryStep(time, words, is_failure))

    def explain_step(self, text: str, effect: str) -> None:
        """Add a step that has just ended to those that explain the run."""
        self.explained_steps.append(ExplainedStep(text, effect, self.run.scheduler.now))

    def stop(self, violation: Violation | None = None, idle: str = "") -> NoReturn:
        """End the story and its run at once, by raising `Killed`.

        Pass a `violation` if the story has failed. If it had nothing to check, pass the reason as
        `idle`.
        """
        self.violation = violation
        self.idle_reason = idle
        self._end_run()
        raise Killed

    # -- called after the run

    def conclude(self) -> None:
        """Settle the result of the story, once its run is over.

        An exception in the story is raised here. If a failed device or a flood has cut the story
        short, `violation` is set. Reaching the time limit is the suite's mistake, and raises an
        error.
        """
        if isinstance(self._error, Exception):
            raise self._error
        if self._error is not None:  # such as `SystemExit`, which must not end the grader
            files = {code.co_filename for code in user_code_objects(self._story)}
            raise mistake_from_error(self._error, files, self._story)
        if self.is_complete or self.violation or self.idle_reason:
            return

        if self._has_device_failed():
            self.violation = Violation(STORY, "No device fails.", "a device fails", at_end=True)
        elif self.run.stopped_by == "messages":
            self.violation = Violation(
                STORY,
                sentence=f"The devices need at most {self.run.limits.messages:,} messages.",
                reason=f"the devices have sent {self.run.sent:,} messages, which is the limit, "
                f"after {seconds(self.run.scheduler.now):.2f} s",
                about=(subjects.message(self.sent[-1]),) if self.sent else (),
            )
        elif self.run.stopped_by in ("time", "rounds"):
            raise mistake_at_definition(
                "the story is not over when its run reaches the time limit", self._story
            )

    @property
    def drop_filter(self) -> MessageFilter | None:
        """A predicate for the messages that the story was still losing at its end, if any."""
        filters = list(self.drop_filters.values())
        if not filters:
            return None
        return lambda message: any(is_dropped(message) for is_dropped in filters)

    def add_illustration(self, violation: Violation) -> Violation:
        """Return a violation with the story's illustration below its reason.

        A reason with several lines already has a table of its own, and is left as it is.
        """
        if not self._illustration_text or "\n" in violation.reason:
            return violation
        return replace(violation, reason=f"{violation.reason}\n{self._illustration_text}")

    def list_last_steps(self) -> list[StoryStep]:
        """Return the last steps of the story, the oldest first."""
        return self._steps[-_MAX_REPORTED_STEPS:]


def _apply_newest_match(rules: list[SendHandler], event: Event) -> None:
    for rule in reversed(rules):
        if rule(event):
            return
