"""Story runner: the adversary that runs the story of a case beside the devices, and ends the run.

The story is a coroutine that is no task of the scheduler. It goes on only between two moments of
the run, and all that it does is in the attack. So the attack alone repeats the run.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any, NoReturn

from emulators.base.time_units import seconds
from emulators.Device import Device
from emulators.events.model import Event, RawEvent, as_event
from emulators.kernel.coroutines import GreenletBackend, Killed
from emulators.kernel.thread_state import thread_state
from emulators.properties.mistakes import (
    PROPERTY_ERRORS,
    mistake_at_definition,
    mistake_from_error,
    user_code_objects,
)
from emulators.properties.subjects import message
from emulators.properties.violation import Violation
from emulators.scenarios.takeover import MessageFilter
from emulators.simulation.faults.adversary import Adversary

STORY = "story"
"""What a story is called among the judgements of its run."""
LONGEST_STORY = 600
"""Virtual seconds after which a story is taken for endless, unless its case sets a limit."""
_TOLD = 24
"""Steps of a story that a report tells, the last ones."""
MessageRule = Callable[[Event], bool]
"""Is called with each message that is sent, and returns whether it has applied to it."""


class StoryRunner(Adversary):
    """Runs a `story`, and calls it with what `stage` makes of this runner.

    Afterwards `violation` is what the story has found wrong, and `idle` why it had nothing to
    judge. `is_complete` says that nothing has cut it short, `reached` which situations came about.
    `expects_since` is when it last began to wait for something that has to happen. `deadlines` has,
    by such a time, an earlier one at which to give up.
    """

    def __init__(
        self, story: Callable[[Any], object], stage: Callable[[StoryRunner], object]
    ) -> None:
        self._story, self._stage = story, stage
        self.violation: Violation | None = None
        self.idle = ""
        self.expects_since = 0
        self.deadlines: dict[int, int] = {}
        self.reached: dict[str, bool] = {}
        self.is_complete = self.is_silent = self._is_over = False
        self.sent: list[Event] = []
        self.rules: list[MessageRule] = []
        self.latency_rules: list[MessageRule] = []
        self.loss_rules: list[MessageRule] = []
        self.drop_filters: dict[object, MessageFilter] = {}
        """What each rule that drops messages selects, for as long as the rule is in force."""
        self.illustration: Callable[[list[Device]], str] = lambda devices: ""
        self._shown = ""
        self._steps: list[tuple[int, str]] = []
        self._mistake: BaseException | None = None
        self._condition: Callable[[], object] | None = None
        self._alarm = 0

    # -- beside the run

    def begin(self) -> None:
        """Let the story run up to its first step."""
        self._injector.keep_run_open()
        self._judges = [guard.checker for guard in self.run.properties if guard.checker.final]
        self._carrier = GreenletBackend()
        self._coroutine = self._carrier.spawn(self._tell)
        self.run.scheduler.after_step.append(self._look)
        self.run.before_close.append(self._close)
        with self._apart():
            self._coroutine.resume()

    def on_send(self, event: RawEvent) -> None:
        """Keep a message, and let the rules of the story decide on its fate."""
        self.sent.append(as_event(event))
        has_rules = self.rules or self.latency_rules or self.loss_rules
        if has_rules and not self._is_over:
            with self._apart():
                for rule in self.rules:
                    rule(self.sent[-1])
                _apply_newest_match(self.latency_rules, self.sent[-1])
                _apply_newest_match(self.loss_rules, self.sent[-1])

    def _look(self, item: object) -> None:
        """Let the story go on if its moment has come, and nothing else is due at that time."""
        scheduler = self.run.scheduler
        if self._is_over or scheduler.next_due_time() == scheduler.now:
            return
        if self._has_failed() or any(judge.violation for judge in self._judges):
            self._end()
        elif self._condition or scheduler.now >= self._alarm:
            with self._apart():
                if scheduler.now >= self._alarm or (self._condition and self._condition()):
                    self._coroutine.resume()

    def _has_failed(self) -> bool:
        return any(failure.fatal for failure in self.run.failures)

    @contextmanager
    def _apart(self) -> Iterator[None]:
        """Context manager for code of the story: it has no run, and its mistakes end the story."""
        before, thread_state.active = thread_state.active, (None, None, {})
        try:
            yield
        except PROPERTY_ERRORS as error:
            self._mistake = self._mistake or error
            self._end()
        finally:
            thread_state.active = before

    def _tell(self) -> None:
        try:
            self._story(self._stage(self))
        except Killed:
            return
        self.is_complete = not self._is_over
        self._end()

    def _end(self) -> None:
        if not self._is_over:
            self._is_over = True
            self._injector.end_at(self.run.scheduler.now)

    def _close(self) -> None:
        self._is_over = True
        with self._apart():
            self._coroutine.kill()
            self._shown = "" if self.is_complete else self.illustration(self.devices)

    # -- for the story

    @property
    def devices(self) -> list[Device]:
        """The devices that are not down."""
        return [port.device for port in self.run.ports.values() if port.main_task is not None]

    def block(self, until: int, condition: Callable[[], object] | None = None) -> None:
        """Suspend the story up to a time, or until a condition is true."""
        if self._is_over:
            raise Killed
        self._alarm, self._condition = until, condition
        self._injector.set_alarm(until)
        self._carrier.suspend()

    def patience(self, within: float) -> float:
        """Return for how many seconds to wait for something that is expected within so many."""
        now = self.expects_since = self.run.scheduler.now
        return seconds(self.deadlines[now] - now) if now in self.deadlines else within

    def step(self) -> None:
        """Suspend the story until what it has just done has happened."""
        self.block(self._soon)

    def deliver_after(self, message: Event, latency: int) -> None:
        """Let the message that is being sent take `latency` ticks."""
        self._injector.plan_latency(self._message_name(message), latency)

    def spare(self, message: Event) -> None:
        """Exempt the message that is being sent from the random losses of the scenario."""
        self._injector.spare(self._message_name(message))

    def note(self, words: str) -> None:
        """Add a step to what the report tells, unless the story `is_silent` just now."""
        if not self.is_silent:
            self._steps.append((self.run.scheduler.now, words))

    def stop(self, violation: Violation | None = None, idle: str = "") -> NoReturn:
        """End the story and its run here."""
        self.violation, self.idle = violation, idle
        self._end()
        raise Killed

    # -- afterwards

    def conclude(self) -> None:
        """Raise the mistake of a story whose run is over, or note why it could not go on."""
        story = self._story
        if isinstance(self._mistake, Exception):
            raise self._mistake
        if self._mistake is not None:
            raise mistake_from_error(
                self._mistake, {code.co_filename for code in user_code_objects(story)}, story
            )
        limit = self.run.stopped_by
        if self.is_complete or self.violation or self.idle:
            return
        if self._has_failed():
            self.violation = Violation(STORY, "No device fails.", "a device fails", at_end=True)
        elif limit == "messages":
            self.violation = Violation(
                STORY,
                f"The devices need at most {self.run.limits.messages:,} messages.",
                f"they have sent that many after {seconds(self.run.scheduler.now):.2f} s",
                about=tuple(map(message, self.sent[-1:])),
            )
        elif limit in ("time", "rounds"):
            raise mistake_at_definition(
                "the story is not over when its run reaches the time limit", story
            )

    @property
    def drops(self) -> MessageFilter | None:
        """Selects the messages that the story was still dropping at its end. None if none."""
        filters = list(self.drop_filters.values())
        if not filters:
            return None
        return lambda sent: any(is_dropped(sent) for is_dropped in filters)

    def illustrated(self, violation: Violation) -> Violation:
        """Return a violation with what the story shows of the devices, unless it has a table."""
        if not self._shown or "\n" in violation.reason:
            return violation
        return replace(violation, reason=f"{violation.reason}\n{self._shown}")

    def lines(self) -> list[str]:
        """Return the story so far in words, a line for each step."""
        told = [f"  {seconds(time):7.2f} s  {words}" for time, words in self._steps]
        return told if len(told) <= _TOLD else ["  …", *told[-_TOLD:]]

    def ask(self, device: int, method: str, arguments: tuple[Any, ...]) -> Any:
        """Give a cue, and return what the method has returned by the next moment, or else None."""
        results: list[Any] = []
        self.cue(device, method, *arguments, on_return=results.append)
        self.step()
        return results[0] if results else None


def _apply_newest_match(rules: list[MessageRule], event: Event) -> None:
    for rule in reversed(rules):
        if rule(event):
            return
