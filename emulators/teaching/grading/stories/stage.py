"""`Stage`: what the story of a case can do to a run, and expect of it."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from random import Random
from typing import Any, NoReturn, cast

from emulators.Device import Device
from emulators.engine.events.model import Event
from emulators.engine.inspection.check_code import find_dropping_frame, only_asserts
from emulators.engine.simulation.faults.adversary import duration_in_ticks
from emulators.engine.simulation.faults.cues import describe_cue
from emulators.execution.properties.predicates import (
    call_predicate,
    is_true_yet,
    reject_hidden_falsehood,
)
from emulators.execution.properties.read_tracking import subjects_read_by
from emulators.execution.properties.subjects import Subject, Subjects, as_subjects, ignored
from emulators.execution.properties.violation import Violation
from emulators.support.base.phrases import listed
from emulators.support.base.time_units import seconds as ticks_to_seconds
from emulators.teaching.grading.stories.message_rule import MessagePredicate, Rule
from emulators.teaching.grading.stories.network_conditions import LatencyRange, is_number_up_to
from emulators.teaching.grading.stories.story_runner import STORY, StoryRunner

Devices = list[Any]
"""The devices that are not down."""
DeviceOrIndex = int | Device
TextSource = str | Callable[[Devices], str]
"""A text, or a function of the devices that returns it when the case fails."""
SubjectSource = Subjects | Callable[[Devices], Subjects]
"""What a failure is about, or a function of the devices that returns it when the case fails."""


class Stage:
    """The object that a story uses to direct a run. The function passed as `story=` receives one.

    A story's calls block, just as a device's calls do. Times are in virtual seconds, and a round
    lasts 0.1 seconds. You can pass either a device or its index. A `which` argument is a function
    that takes a message, and returns whether it is meant.

    The report builds its sentences from your strings, so write each one as **a clause in the
    present tense**, without a capital letter or a period: `"a leader is elected"`.

    - The run lasts as long as the story, and at most 600 seconds unless you set another limit.
      Properties that can be decided only at the end of a run, such as `termination`, are therefore
      not checked. Check them in the story instead.
    - A violated property or a failing device ends the story. If a run with more than 40 messages
      violates a promised property, it is shrunk and shown without the story.
    - The story sees the devices only when all of them are waiting, and inspecting them does not
      affect the run. Each fault or cue takes one tick of the clock.
    - A failed `assert` ends the story and fails the case. Any other exception is a *suite error*.

    A condition is a function of the list of `devices`. It holds if it returns a true value, or the
    index 0. Except in `wait`, one that only asserts holds if no `assert` fails. Choose how to wait
    for a condition by what it means if it never holds:

    - `until`: the program is wrong.
    - `reach`: the program may be right, but this run has not tested what it was meant to test.
    - `wait`: nothing at all.

    `until`, `throughout` and `expect` share three optional arguments:

    - `otherwise`: what is true instead of what was expected, as a string or a function of the
      devices.
    - `hint`: the rule that was broken.
    - `about`: the subjects of the failure, or a function of the devices that returns them when the
      case fails. By default, the subjects are the values that the condition has read.
    """

    def __init__(self, director: StoryRunner) -> None:
        self._runner = director
        self._device_nouns: dict[int, str] = {}
        self._rules_to_heal: list[Rule] = []
        self.random = Random(director.run.seed)
        """A `Random` instance for the story's own choices. It is seeded from the seed of the run,
        so the story is the same each time.
        """
        # With a generator of its own, the amount of traffic does not change the story's choices.
        self._network_random = Random(f"network {director.run.seed}")

    # -- inspecting the run

    @property
    def devices(self) -> Devices:
        """The list of devices that are not down. Do not change them. A restart creates a new
        object, so keep indices rather than devices.
        """
        return self._runner.devices

    def device(self, index: int) -> Any:
        """Return the device with this index. A device that is down is in the state that it had when
        it crashed.
        """
        return self._runner.run.ports[index].device

    @property
    def now(self) -> float:
        """The current time of the run, in virtual seconds."""
        return ticks_to_seconds(self._runner.run.scheduler.now)

    def sent(self, which: MessagePredicate | None = None, since: float = 0) -> list[Event]:
        """Return the send events of all matching messages since the time `since`, including
        messages that were lost.
        """
        start = duration_in_ticks(since)
        events = [event for event in self._runner.sent if event.time >= start]
        if which is None:
            return events
        return [event for event in events if which(event.message)]

    def about_last(self, which: MessagePredicate) -> list[Subject]:
        """Return a value for `about` that asks why a device has not reacted to a message.

        This is a list with `about.ignored` for the last matching message that is no longer in
        transit. The list is empty if there is no such message.
        """
        now = self._runner.run.scheduler.now
        # A send event does not know of the latency that a scenario or a rule gives its message.
        in_transit = self._runner.run.in_transit()
        delayed_serials = {envelope.serial for envelope in in_transit if envelope.arrives > now}
        for event in reversed(self._runner.sent):
            envelope = event.envelope
            has_arrived = envelope.arrives < now and envelope.serial not in delayed_serials
            if has_arrived and which(event.message):
                return [ignored(event)]
        return []

    # -- waiting and expecting

    def wait[Result](
        self, seconds: float, until: Callable[[Devices], Result] | None = None
    ) -> Result | None:
        """Let time pass, without expecting anything.

        With the condition `until`, stop as soon as that holds, and return its value. If it does not
        hold in time, return None.
        """
        scheduler = self._runner.run.scheduler
        end = scheduler.now + duration_in_ticks(seconds)
        if until is None:
            self._runner.suspend(end)
            verb = "has" if seconds == 1 else "have"
            self.tell(f"{seconds:g} s {verb} passed")
            return None
        if not callable(until):
            raise TypeError("a condition is a function, as in lambda devices: devices[0].done")
        while True:
            result = self._evaluate(until)
            if result is not None or scheduler.now >= end:
                return result
            self._runner.suspend(end, condition=lambda: self._evaluate(until) is not None)

    def _evaluate[Result](self, condition: Callable[[Devices], Result]) -> Result | None:
        """Return the value of a condition if it holds, and otherwise None."""
        self._runner.is_in_condition = True
        try:
            result = condition(self.devices)
            return result if _is_true_or_index(result) else None
        finally:
            self._runner.is_in_condition = False

    def until[Result](
        self,
        find: Callable[[Devices], Result | None],
        within: float,
        expected: str,
        otherwise: TextSource = "",
        hint: str = "",
        about: SubjectSource = (),
    ) -> Result:
        """Wait until the condition `find` holds, and return its value, as in
        `leader = story.until(find_leader, 5, "a leader is elected")`.

        The case fails if this takes longer than `within` seconds. If the run only repeats itself in
        the meantime, it is recorded up to that repetition.
        """
        expected = _to_clause(expected)
        timeout = self._runner.begin_expectation(within)
        result = self.wait(timeout, until=_as_awaited(find))
        if result is None:
            actual = self._resolve_text(otherwise) or f"it is still not true that {expected}"
            self._fail(
                reason=f"after {within:g} s of waiting, {actual}",
                expected=f"within {within:g} s, {expected}",
                hint=hint,
                about=about or _infer_subjects(find),
                is_timeout=True,
            )
        if find_dropping_frame(sys._getframe(1)):  # Otherwise, the story may want such a value.
            reject_hidden_falsehood(result, find, self.devices)
        if isinstance(result, Device):
            self.tell(f"{expected}: {self.name(result)}")
        else:
            self.tell(expected)
        return result

    def reach[Result](
        self, find: Callable[[Devices], Result | None], within: float, situation: str
    ) -> Result | None:
        """Wait for the situation that the story is meant to test, which a correct program might
        never reach. Return the value of the condition `find`, or None after `within` seconds.

        A story that misses its situation has tested nothing, so try another way if you get None. If
        no run reaches the situation, up to four more seeds are tried. After that, the case keeps
        its points unless it has `goals`, and its verdict says that the situation was not reached.
        With `within=0`, `find` is called only once.
        """
        situation = _to_clause(situation)
        result = self.wait(within, until=_as_awaited(find))
        if result is None:
            self._runner.reached.setdefault(situation, False)  # An earlier attempt still counts.
        else:
            self._runner.reached[situation] = True
            self.tell(situation)
        return result

    def throughout(
        self,
        holds: Callable[[Devices], object],
        seconds: float,
        expected: str,
        otherwise: TextSource = "",
        hint: str = "",
        about: SubjectSource = (),
    ) -> None:
        """Let time pass, and fail the case as soon as the condition `holds` stops holding, as in
        `story.throughout(has_one_leader, 3, "there is one leader")`.
        """
        expected = _to_clause(expected)
        start = self.now
        is_violated = self.wait(
            seconds, until=lambda devices: not _is_true_or_index(call_predicate(holds, devices))
        )
        expectation = f"for {seconds:g} s, {expected}"
        if is_violated:
            actual = self._resolve_text(otherwise) or f"it is not true that {expected}"
            reason = f"after {self.now - start:.2f} s, {actual}"
            self.fail(reason, expectation, hint, about or _infer_subjects(holds))
        self.tell(expectation)

    def expect(
        self,
        holds: object,
        expected: str,
        otherwise: TextSource = "",
        hint: str = "",
        about: SubjectSource = (),
    ) -> None:
        """Fail the case unless `holds` is true now. It is either a condition or a plain value."""
        expected = _to_clause(expected)
        if isinstance(holds, Iterator):
            raise TypeError("a generator is always true: is all(…) missing?")
        if callable(holds):
            is_true = self._evaluate(partial(call_predicate, holds)) is not None
        else:
            is_true = bool(holds)
        if not is_true:
            reason = self._resolve_text(otherwise) or f"it is not true that {expected}"
            self.fail(reason, expected, hint, about or _infer_subjects(holds))
        self.tell(expected)

    def fail(
        self, reason: str, expected: str, hint: str = "", about: SubjectSource = ()
    ) -> NoReturn:
        """End the story, and fail the case. `reason` says what has happened, and `expected` what
        should have. The report traces the subjects in `about` back to the program.
        """
        self._fail(reason, expected, hint, about, is_timeout=False)

    def _fail(
        self, reason: str, expected: str, hint: str, about: SubjectSource, *, is_timeout: bool
    ) -> NoReturn:
        violation = self._build_violation(reason, expected, about)
        violation = replace(violation, hint=hint, is_timeout=is_timeout)
        self._runner.is_silent = False  # The failure is reported even inside `told_as`.
        first_line = _to_clause(reason).splitlines()[0]
        self._runner.report_step(_to_clause(f"but {first_line}"), is_failure=True)
        self._runner.stop(violation)

    def nothing_to_judge(self, reason: str) -> NoReturn:
        """End the story without a result, because this run cannot show what the story is about.

        That may happen with a correct program. If no run has anything to check, the case is *not
        tested*. Use `reach` instead if the case should keep its points.
        """
        self._runner.stop(idle=_to_clause(reason))

    def expose(self, reason: str, expected: str, about: SubjectSource = ()) -> None:
        """Declare that the student's input has broken the provided algorithm, as the task demands.

        If the case passes, its report shows this run with that violation. The arguments are those
        of `fail`, but they describe what the algorithm has done wrong.
        """
        violation = self._build_violation(reason, expected, about)
        self._runner.exposed = replace(violation, at_end=True)

    def _build_violation(self, reason: str, expected: str, about: SubjectSource) -> Violation:
        expected = _to_clause(expected)
        subjects = about(self.devices) if callable(about) else about
        sentence = f"{expected[0].upper()}{expected[1:]}."
        return Violation(STORY, sentence, reason, about=as_subjects(subjects))

    def _resolve_text(self, text: TextSource) -> str:
        return text(self.devices) if callable(text) else text

    # -- devices and partitions

    def cue(self, device: DeviceOrIndex, method: str, *arguments: object) -> Any:
        """Make a device call one of its methods in a new thread. Return the result, or None if the
        method waits or the device is down.

        A cue is stored in the recording, so the method must be a public method that the class adds
        to `Device`. The arguments may be numbers, strings, booleans, None, or tuples of these. List
        the method in the lecture's `reads`.
        """
        self.tell(f"{self.name(device)} {describe_cue(method, arguments)}")
        return self._runner.call_method(_get_index(device), method, arguments)

    def crash(self, *devices: DeviceOrIndex) -> None:
        """Crash devices. They stay down until you `restart` them."""
        for device in devices:
            self._runner.crash(_get_index(device))
        self._finish_fault("crash", devices, singular="crashes", plural="crash")

    def restart(self, *devices: DeviceOrIndex) -> None:
        """Restart crashed devices. Only their `stable` attributes survive."""
        for device in devices:
            self._runner.restart(_get_index(device))
        self._finish_fault("restart", devices, singular="restarts", plural="restart")

    def time_out(self, *devices: DeviceOrIndex) -> None:
        """Make devices time out early. Each device's own clock runs ahead until the device acts."""
        for device in devices:
            self._runner.time_out(_get_index(device))
        self._finish_fault("time_out", devices, singular="times out early", plural="time out early")

    def cut(self, *groups: Iterable[DeviceOrIndex]) -> None:
        """Start a partition, as in `story.cut([0, 1], [2, 3, 4])`: all messages between the groups
        are lost until you `heal` it. A single group is cut off from all other devices.
        """
        sides = [_list_indices(group) for group in groups]
        self._runner.cut(*sides)
        first_side = sides[0]
        other_names = [self.name(*side) for side in sides[1:]]
        cut_off = "cut off"
        if other_names:
            cut_off += f" from {' and from '.join(other_names)}"
        self._finish_fault("cut", first_side, singular=f"is {cut_off}", plural=f"are {cut_off}")

    def heal(self) -> None:
        """End all partitions and delivery rules, except those of `set_latency` and `set_loss`."""
        self._runner.heal()
        for rule in self._rules_to_heal:
            rule.lift()
        self._rules_to_heal.clear()
        self.tell("the network heals")
        self._runner.step()

    def _finish_fault(
        self, method: str, devices: Iterable[DeviceOrIndex], singular: str, plural: str
    ) -> None:
        """Report a fault of some devices with the verb that fits, and wait for it to happen."""
        indices = _list_indices(devices)
        self._runner.note_fault(method, indices)
        if indices:
            verb = singular if len(indices) == 1 else plural
            self.tell(f"{self.name(*indices)} {verb}")
        self._runner.step()

    # -- messages

    def lose(self, which: MessagePredicate, what: str) -> Rule:
        """Drop all matching messages from now on, and return the `Rule`. `what` describes them in
        the plural, as in `"the votes for server 2"`, because the report adds "are lost".
        """
        rule = self._start_rule(which, what, fate="lost", action=self._runner.lose)
        self._runner.drop_filters[rule] = which
        self._runner.note_fault("lose", rule.events, rule)
        return rule

    def hold(self, which: MessagePredicate, what: str) -> Rule:
        """Hold back all matching messages from now on, and return the `Rule`. The messages are
        released when the rule ends. `what` describes them, as for `lose`.
        """
        rule = self._start_rule(which, what, fate="held back", action=self._runner.hold)
        self._runner.note_fault("hold", rule.events)
        return rule

    def _start_rule(
        self, which: MessagePredicate, what: str, fate: str, action: Callable[[Event], None]
    ) -> Rule:
        """Start and report a rule that applies `action` to messages. `fate` is its participle."""
        rule = Rule(self._runner, which, action, ending=f"{what} are no longer {fate}")
        self._rules_to_heal.append(rule)
        self.tell(f"from now on, {_to_clause(what)} are {fate}")
        return rule

    def crash_after(self, which: MessagePredicate, what: str) -> Rule:
        """Crash the next device that sends a matching message, and return the `Rule`. The device
        crashes before it executes its next statement. `what` describes the message, as in
        `"a vote"`.
        """

        def is_first_match(message: Any) -> object:
            return not rule.events and which(message)

        def crash_sender(event: Event) -> None:
            sender = event.envelope.sender
            self._runner.crash(sender)
            self.tell(f"{self.name(sender)} sends {what}, and crashes right after that")

        ending = f"devices no longer crash after {_to_clause(what)}"
        rule: Rule = Rule(self._runner, is_first_match, crash_sender, ending)
        self._runner.note_fault("crash_after", rule.events)
        self._rules_to_heal.append(rule)
        return rule

    def repeat(self, events: Iterable[Event], what: str) -> None:
        """Send duplicates of earlier messages. Pass the messages as events returned by `sent`, and
        describe them in `what`.
        """
        originals = list(events)
        self._runner.note_fault("repeat", originals)
        for event in originals:
            self._runner.repeat(event)
        self.tell(f"copies of {_to_clause(what)} are in transit")
        self._runner.step()

    # -- latency and loss

    def set_latency(
        self,
        low: float,
        high: float | None = None,
        which: MessagePredicate | None = None,
        what: str = "",
    ) -> Rule:
        """Let the messages that are sent from now on take `low` to `high` seconds, or exactly
        `low`, and return the `Rule`. This replaces the latency of the run or its scenario.

        To affect only some messages, pass `which` and `what`, as for `lose`. If several rules match
        a message, the newest one counts. The rule lasts until you end it, even after `heal`. A FIFO
        channel keeps its order. In a synchronous run, a message takes whole rounds, at least one.
        """
        runner = self._runner
        if high is None:
            high = low
        latency = LatencyRange(low, high, runner.run.in_rounds)
        predicate, messages = _resolve_selection(which, what)

        def delay(event: Event) -> None:
            runner.deliver_after(event, latency.draw(self._network_random))

        self.tell(f"from now on, {messages} take {latency}")
        ending = f"{messages} no longer take {latency}"
        rule = Rule(runner, predicate, delay, ending, runner.latency_rules)
        if which is not None:
            runner.note_fault("set_latency", rule.events)
        return rule

    def set_loss(self, rate: float, which: MessagePredicate | None = None, what: str = "") -> Rule:
        """Lose each message that is sent from now on with the probability `rate`, and return the
        `Rule`. This replaces the loss of the scenario, so `set_loss(0)` turns that off.

        Messages are selected, and the rule ends, as for `set_latency`. A message from a device to
        itself is never lost at random. Partitions and `lose` apply whatever the rate is.
        """
        if not is_number_up_to(rate, 1):
            raise ValueError(f"set_loss takes a probability from 0 to 1, not {rate!r}")
        runner = self._runner
        predicate, messages = _resolve_selection(which, what)

        def lose_at_random(event: Event) -> None:
            if event.envelope.sender == event.envelope.destination:
                return
            runner.spare(event)  # from the loss rate of the scenario
            if self._network_random.random() < rate:
                runner.lose(event)

        if rate == 0:
            self.tell(f"from now on, {messages} are not lost at random")
            ending = f"{messages} are no longer safe from random loss"
        else:
            fate = "lost" if rate == 1 else f"lost with a probability of {100 * rate:g}%"
            self.tell(f"from now on, {messages} are {fate}")
            ending = f"{messages} are no longer {fate}"
        rule = Rule(runner, predicate, lose_at_random, ending, runner.loss_rules)
        if which is not None:
            runner.note_fault("set_loss", rule.events)
        return rule

    # -- the report

    def tell(self, words: str) -> None:
        """Add a line to the story in the report. Most other methods add their own."""
        self._runner.report_step(_to_clause(words))

    @contextmanager
    def told_as(self, words: str) -> Iterator[None]:
        """Return a context manager that reports one line in place of all that happens inside it."""
        self.tell(words)
        was_silent = self._runner.is_silent
        self._runner.is_silent = True
        try:
            yield
        finally:
            self._runner.is_silent = was_silent

    def explain(self, step: str, effect: str) -> None:
        """Say what a step has done, once it is over, as in
        `story.explain("a delay of 4 s", "device 0 has 7")`.

        If the story fails or calls `expose`, the report lists these steps in place of the turns of
        the devices and their code. Use it where the student writes the steps, not the algorithm.
        """
        self._runner.explain_step(step, effect)

    def show(self, illustration: Callable[[Devices], str]) -> None:
        """Add the text `illustration(devices)`, such as a table, to the report of a failure.

        The function is called with the devices as they are when the story fails.
        """
        self._runner.illustration = illustration

    def call(self, word: str, devices: Iterable[DeviceOrIndex]) -> None:
        """Make the report refer to these devices with a word other than "device", such as
        `"server"`.
        """
        for index in _list_indices(devices):
            self._device_nouns[index] = word

    def name(self, *devices: DeviceOrIndex) -> str:
        """Return the names of devices as the report writes them, such as `"servers 0 and 2"`."""
        indices = sorted(_list_indices(devices))
        nouns = [self._device_nouns.get(index, "device") for index in indices]
        if len(indices) > 1 and len(set(nouns)) == 1:
            return f"{nouns[0]}s {listed(indices)}"
        return listed(f"{noun} {index}" for noun, index in zip(nouns, indices, strict=True))


def _get_index(device: DeviceOrIndex) -> int:
    return device._id if isinstance(device, Device) else device


def _list_indices(devices: Iterable[DeviceOrIndex]) -> list[int]:
    return [_get_index(device) for device in devices]


def _resolve_selection(which: MessagePredicate | None, what: str) -> tuple[MessagePredicate, str]:
    """Return the predicate and the description of a rule, which by default is for all messages."""
    if which is None and not what:
        return (lambda message: True), "messages"
    if not callable(which) or not what:
        raise ValueError(
            "to select messages, pass both a function of a message as which, "
            'and a description such as "the votes" as what'
        )
    return which, _to_clause(what)


def _as_awaited[Result](condition: Callable[[Devices], Result]) -> Callable[[Devices], Result]:
    if only_asserts(condition):
        return cast("Callable[[Devices], Result]", partial(is_true_yet, condition))
    return condition


def _infer_subjects(condition: object) -> SubjectSource:
    """Return the default for `about`: the values of the devices that a condition reads."""
    return partial(subjects_read_by, condition) if callable(condition) else ()


def _is_true_or_index(value: object) -> bool:
    """Return whether a condition holds. It may return a device's index, so 0 counts as true."""
    return bool(value) or type(value) is int


def _to_clause(text: object) -> str:
    """Return a story's text without a final period. Raises `ValueError` if it is not a text."""
    if not isinstance(text, str) or not text.strip(". "):
        raise ValueError(f'a story takes a clause such as "a leader is elected", not {text!r}')
    return text.rstrip(". ")
