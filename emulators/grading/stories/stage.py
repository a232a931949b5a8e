"""Stage: what the story of a case can do to a run, and expect of it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import islice
from random import Random
from typing import Any, NoReturn, TypeVar

from emulators.base.phrases import listed
from emulators.base.time_units import seconds as in_seconds
from emulators.Device import Device
from emulators.events.model import Event
from emulators.grading.stories.network_conditions import LatencyRange, LossRate
from emulators.grading.stories.story_runner import STORY, MessageRule, StoryRunner
from emulators.properties.read_tracking import subjects_read_by
from emulators.properties.subjects import Subject, Subjects, as_subjects, ignored
from emulators.properties.violation import Violation
from emulators.simulation.faults.adversary import duration_in_ticks
from emulators.simulation.faults.cues import describe_cue

Devices = list[Any]
"""The devices that are not down."""
Who = int | Device
"""A device, or its index."""
Which = Callable[[Any], object]
"""Says of a message whether it is meant."""
Otherwise = str | Callable[[Devices], str]
"""What is the case in place of what was expected, or a function of the devices that says it."""
About = Subjects | Callable[[Devices], Subjects]
"""What a failure is about, or a function of the devices that returns it when the case fails."""
_Found = TypeVar("_Found")


class Stage:
    """The object that a story uses to direct a run. The function passed as `story=` receives one.

    A story is a scripted scenario in which each step depends on the one before. Its calls block,
    just as a device's calls do. Times are in virtual seconds, and a round lasts 0.1 seconds. You
    can pass either a device or its index. A `which` argument is a predicate that selects messages.

    The report builds its sentences from your strings, so write each one as **a clause in the
    present tense**, without a capital letter or a period: `"a leader is elected"`.

    - The run lasts as long as the story, and at most 600 seconds unless you set `max_time`.
      Properties that can be decided only at the end of a run, such as `termination`, are therefore
      not checked. Check them in the story instead.
    - A violated property or a failing device ends the story. If a run with more than 40 messages
      violates a promised property, it is shrunk and shown without the story.
    - The story sees the devices only between two moments of the run, and inspecting them does not
      affect the run. Each fault or cue takes one tick of the clock.
    - An exception in a story is a *suite error*.

    `until`, `throughout` and `expect` share three optional arguments:

    - `otherwise`: what is true instead of what was expected, as a string or a function of the
      devices.
    - `hint`: the rule that was broken.
    - `about`: the subjects of the failure, or a function of the devices that returns them when the
      case fails. By default, the subjects are the values that the condition has read.
    """

    def __init__(self, director: StoryRunner) -> None:
        self._runner = director
        self._names: dict[int, str] = {}
        self._rules: list[Rule] = []
        self.random = Random(director.run.seed)
        """A `Random` instance for the story's own choices. It is seeded from the seed of
        the run.
        """
        # With a generator of its own, the amount of traffic does not change the story's choices.
        self._network_random = Random(f"network {director.run.seed}")

    # -- looking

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
        """The current time of the run."""
        return in_seconds(self._runner.run.scheduler.now)

    def sent(self, which: Which | None = None, since: float = 0) -> list[Event]:
        """Return the send events of all matching messages since the time `since`, including
        messages that were lost.
        """
        first = duration_in_ticks(since)
        recent = (event for event in self._runner.sent if event.time >= first)
        return [event for event in recent if which is None or which(event.message)]

    def about_last(self, which: Which) -> list[Subject]:
        """Return a list that contains `about.ignored` for the last matching message that is no
        longer in transit. The list is empty if there is no such message.
        """
        now = self._runner.run.scheduler.now
        # A send event does not know of the latency that a scenario or a rule gives its message.
        in_transit = self._runner.run.in_transit()
        late = {envelope.serial for envelope in in_transit if envelope.arrives > now}
        over = (
            event
            for event in reversed(self._runner.sent)
            if event.envelope.arrives < now and event.envelope.serial not in late
        )
        return [*islice((ignored(event) for event in over if which(event.message)), 1)]

    # -- waiting and expecting

    def wait(
        self, seconds: float, until: Callable[[Devices], _Found] | None = None
    ) -> _Found | None:
        """Let time pass, without expecting anything.

        With `until`, stop as soon as `until(devices)` finds something, and return that. Otherwise
        return None.
        """
        runner = self._runner
        end = runner.run.scheduler.now + duration_in_ticks(seconds)
        if until is None:
            runner.block(end)
            self.tell(f"{seconds:g} s {'has' if seconds == 1 else 'have'} passed")
            return None
        while not _is_found(found := until(self.devices)):
            if runner.run.scheduler.now >= end:
                return None
            runner.block(end, lambda: _is_found(until(self.devices)))
        return found

    def until(
        self,
        find: Callable[[Devices], _Found | None],
        within: float,
        expected: str,
        otherwise: Otherwise = "",
        hint: str = "",
        about: About = (),
    ) -> _Found:
        """Wait until `find(devices)` returns a truthy value or the index 0, and return that value.

        The case fails if this takes longer than `within` seconds. If the run only repeats itself in
        the meantime, it is recorded up to that repetition.
        """
        expected = _clause(expected)
        found = self.wait(self._runner.patience(within), find)
        if found is None:
            instead = self._said(otherwise) or f"it is still not true that {expected}"
            reason, subjects = f"after {within:g} s, {instead}", about or _read_by(find)
            self.fail(reason, f"within {within:g} s, {expected}", hint, subjects)
        is_device = isinstance(found, Device)
        self.tell((f"{expected}: {self.name(found)}") if is_device else expected)  # type: ignore[arg-type]
        return found

    def reach(
        self, find: Callable[[Devices], _Found | None], within: float, situation: str
    ) -> _Found | None:
        """Wait for the situation that the story is meant to test, which a correct program might
        never reach. Return what was found, or None.

        A story that misses its situation has tested nothing, so try another way if you get None. If
        no run reaches the situation, up to four more seeds are tried. After that, the case keeps
        its points, and its verdict says that the situation was not reached. With `within=0`, `find`
        is called only once.
        """
        situation, reached = _clause(situation), self._runner.reached
        found = self.wait(within, find)
        reached[situation] = found is not None or reached.get(situation, False)
        if found is not None:
            self.tell(situation)
        return found

    def throughout(
        self,
        holds: Callable[[Devices], object],
        seconds: float,
        expected: str,
        otherwise: Otherwise = "",
        hint: str = "",
        about: About = (),
    ) -> None:
        """Let time pass. The case fails as soon as `holds(devices)` is false."""
        expected, began = _clause(expected), self.now
        if self.wait(seconds, lambda devices: not _is_found(holds(devices))):
            instead = self._said(otherwise) or f"it is not true that {expected}"
            reason = f"after {self.now - began:.2f} s, {instead}"
            self.fail(reason, f"for {seconds:g} s, {expected}", hint, about or _read_by(holds))
        self.tell(f"for {seconds:g} s, {expected}")

    def expect(
        self,
        holds: object,
        expected: str,
        otherwise: Otherwise = "",
        hint: str = "",
        about: About = (),
    ) -> None:
        """Fail the case unless `holds` is true now. `holds` is a value, or a function of the
        devices.
        """
        expected = _clause(expected)
        if not (_is_found(holds(self.devices)) if callable(holds) else holds):
            reason = self._said(otherwise) or f"it is not true that {expected}"
            self.fail(reason, expected, hint, about or _read_by(holds))
        self.tell(expected)

    def fail(self, reason: str, expected: str, hint: str = "", about: About = ()) -> NoReturn:
        """End the story, and fail the case. The report traces the subjects in `about` back to the
        program.
        """
        expected = _clause(expected)
        subjects = as_subjects(about(self.devices) if callable(about) else about)
        self._runner.is_silent = False
        self.tell(f"but {_clause(reason).splitlines()[0]}")
        sentence = f"{expected[0].upper()}{expected[1:]}."
        self._runner.stop(Violation(STORY, sentence, reason, hint=hint, about=subjects))

    def nothing_to_judge(self, reason: str) -> NoReturn:
        """End the story because this run never reached its situation, which may happen with a
        correct program.
        """
        self._runner.stop(idle=_clause(reason))

    # -- devices and partitions

    def cue(self, device: Who, method: str, *arguments: object) -> Any:
        """Make a device call one of its methods in a new thread. Return the result, or None if the
        method waits or the device is down.

        A cue is stored in the recording, so the method must be a public method that the class adds
        to `Device`. The arguments may be numbers, strings, booleans, None, or tuples of these. List
        the method in the lecture's `reads`.
        """
        self.tell(f"{self.name(device)} {describe_cue(method, arguments)}")
        return self._runner.ask(_index(device), method, arguments)

    def crash(self, *devices: Who) -> None:
        """Crash devices."""
        for device in devices:
            self._runner.crash(_index(device))
        self._do(devices, "crashes", "crash")

    def restart(self, *devices: Who) -> None:
        """Restart crashed devices. Only their `stable` attributes survive."""
        for device in devices:
            self._runner.restart(_index(device))
        self._do(devices, "restarts", "restart")

    def time_out(self, *devices: Who) -> None:
        """Make devices time out early. Each device's own clock runs ahead until the device acts."""
        for device in devices:
            self._runner.time_out(_index(device))
        self._do(devices, "times out early", "time out early")

    def cut(self, *groups: Iterable[Who]) -> None:
        """Start a partition: all messages between the groups are lost. A single group is cut off
        from all other devices.
        """
        sides = [[*map(_index, group)] for group in groups]
        self._runner.cut(*sides)
        rest = f" from {' and from '.join(self.name(*side) for side in sides[1:])}"
        rest = rest if sides[1:] else ""
        self._do(sides[0], f"is cut off{rest}", f"are cut off{rest}")

    def heal(self) -> None:
        """End all partitions and all rules, except those of `set_latency` and `set_loss`."""
        self._runner.heal()
        for rule in self._rules:
            rule.lift()
        self._rules.clear()
        self.tell("the network heals")
        self._runner.step()

    def _do(self, devices: Iterable[Who], of_one: str, of_many: str) -> None:
        if indices := [*map(_index, devices)]:
            self.tell(f"{self.name(*indices)} {of_many if indices[1:] else of_one}")
        self._runner.step()

    # -- messages

    def lose(self, which: Which, what: str) -> Rule:
        """Drop all matching messages from now on, and return the `Rule`. `what` describes them, as
        in `"the votes for server 2"`.
        """
        rule = self._rule(which, what, "lost", self._runner.lose)
        self._runner.drop_filters[rule] = which
        return rule

    def hold(self, which: Which, what: str) -> Rule:
        """Hold back all matching messages from now on, and return the `Rule`. The messages are
        released when the rule ends.
        """
        return self._rule(which, what, "held back", self._runner.hold)

    def _rule(self, which: Which, what: str, fate: str, hit: Callable[[Event], None]) -> Rule:
        self._rules.append(Rule(self._runner, which, hit, f"{what} are no longer {fate}"))
        self.tell(f"from now on, {_clause(what)} are {fate}")
        return self._rules[-1]

    def crash_after(self, which: Which, what: str) -> Rule:
        """Crash the next device that sends a matching message, and return the `Rule`. The device
        crashes before it executes its next statement. `what` describes the message, as in
        `"a vote"`.
        """

        def hit(event: Event) -> None:
            self._runner.crash(sender := event.subject[2])
            self.tell(f"{self.name(sender)} sends {what}, and crashes right after that")

        ending = f"devices no longer crash after {_clause(what)}"
        rule: Rule = Rule(self._runner, lambda sent: not rule.events and which(sent), hit, ending)
        self._rules.append(rule)
        return rule

    def repeat(self, events: Iterable[Event], what: str) -> None:
        """Send duplicates of earlier messages. Pass the messages as events returned by `sent`."""
        for event in events:
            self._runner.repeat(event)
        self.tell(f"copies of {_clause(what)} are in transit")
        self._runner.step()

    # -- latency and loss

    def set_latency(
        self, low: float, high: float | None = None, which: Which | None = None, what: str = ""
    ) -> Rule:
        """Let the messages that are sent from now on take `low` to `high` seconds, or exactly
        `low`, and return the `Rule`. This replaces the latency of the run or its scenario.

        To affect only some messages, pass `which` and `what`, as for `lose`. If several rules match
        a message, the newest one counts. The rule lasts until you end it, even after `heal`. A FIFO
        channel keeps its order. In a synchronous run, a message takes whole rounds, at least one.
        """
        runner = self._runner
        latency = LatencyRange(low, low if high is None else high, runner.run.in_rounds)
        which, what = _selection(which, what)

        def hit(event: Event) -> None:
            runner.deliver_after(event, latency.draw(self._network_random))

        self.tell(f"from now on, {what} take {latency}")
        return Rule(runner, which, hit, f"{what} no longer take {latency}", runner.latency_rules)

    def set_loss(self, rate: float, which: Which | None = None, what: str = "") -> Rule:
        """Lose each message that is sent from now on with the probability `rate`, and return the
        `Rule`. This replaces the loss of the scenario, so `set_loss(0)` turns that off.

        Messages are selected, and the rule ends, as for `set_latency`. A message from a device to
        itself is never lost at random. Partitions and `lose` apply whatever the rate is.
        """
        runner = self._runner
        loss = LossRate(rate)
        which, what = _selection(which, what)

        def hit(event: Event) -> None:
            if event.envelope.sender == event.envelope.destination:
                return
            runner.spare(event)
            if loss.draw(self._network_random):
                runner.lose(event)

        self.tell(f"from now on, {loss.describe(what)}")
        return Rule(runner, which, hit, loss.describe_end(what), runner.loss_rules)

    # -- the report

    def tell(self, words: str) -> None:
        """Add a line to the story in the report."""
        self._runner.note(_clause(words))

    @contextmanager
    def told_as(self, words: str) -> Iterator[None]:
        """Return a context manager that reports one line instead of all the steps inside it."""
        self.tell(words)
        before, self._runner.is_silent = self._runner.is_silent, True
        try:
            yield
        finally:
            self._runner.is_silent = before

    def show(self, illustration: Callable[[Devices], str]) -> None:
        """Add the text `illustration(devices)`, such as a table, to the report of a failure."""
        self._runner.illustration = illustration

    def call(self, word: str, devices: Iterable[Who]) -> None:
        """Make the report refer to these devices with a word other than "device", such as
        `"server"`.
        """
        self._names |= dict.fromkeys(map(_index, devices), word)

    def name(self, *devices: Who) -> str:
        """Return the names of devices as the report writes them, such as `"servers 0 and 2"`."""
        indices = sorted(map(_index, devices))
        words = [self._names.get(index, "device") for index in indices]
        if len(indices) > 1 and len(set(words)) == 1:
            return f"{words[0]}s {listed(map(str, indices))}"
        return listed(f"{word} {index}" for word, index in zip(words, indices, strict=True))

    def _said(self, otherwise: Otherwise) -> str:
        return otherwise(self.devices) if callable(otherwise) else otherwise


class Rule:
    """A rule that a story applies to messages, as returned by `Stage.lose`, `Stage.hold`,
    `Stage.crash_after`, `Stage.set_latency` and `Stage.set_loss`.
    """

    def __init__(
        self,
        director: StoryRunner,
        which: Which,
        hit: Callable[[Event], None],
        ending: str,
        rules: list[MessageRule] | None = None,
    ) -> None:
        self._runner, self._which, self._hit, self._ending = director, which, hit, ending
        self.events: list[Event] = []
        """The events in which the affected messages were sent. For `set_loss`, these include the
        messages that got through.
        """
        self._active_rules = director.rules if rules is None else rules
        self._active_rules.append(self._apply)

    def _apply(self, event: Event) -> bool:
        if not self._which(event.message):
            return False
        self.events.append(event)
        self._hit(event)
        return True

    def lift(self) -> None:
        """Spare all further messages, and let those that are held go on at the next moment."""
        self._runner.drop_filters.pop(self, None)
        if self._apply not in self._active_rules:
            return
        self._active_rules.remove(self._apply)
        if self._hit == self._runner.hold:  # no other rule may release what a hold has caught
            for event in self.events:
                self._runner.release(event)

    def end(self) -> None:
        """End the rule, and release any messages that it holds."""
        self.lift()
        self._runner.note(self._ending)
        self._runner.step()


def _index(device: Who) -> int:
    return device._id if isinstance(device, Device) else device


def _selection(which: Which | None, what: str) -> tuple[Which, str]:
    """Return the predicate and the description of a rule, which by default is for all messages."""
    if which is None and not what:
        return (lambda message: True), "messages"
    if not callable(which) or not what:
        raise ValueError(
            "to select messages, pass both a function of a message as which, "
            'and a description such as "the votes" as what'
        )
    return which, _clause(what)


def _read_by(condition: object) -> About:
    """Return what a failure is about if its story does not say: what the condition reads."""
    return partial(subjects_read_by, condition) if callable(condition) else ()


def _is_found(value: object) -> bool:
    return bool(value) or type(value) is int


def _clause(text: object) -> str:
    """Return a text that the report can put into its sentences. Raises `ValueError`."""
    if not isinstance(text, str) or not text.strip(". "):
        raise ValueError(f'a story takes a clause such as "a leader is elected", not {text!r}')
    return text.rstrip(". ")
