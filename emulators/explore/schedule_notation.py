"""Schedules as text for ``--schedule``: which device continues, and with which message.

    0             device 0 goes on
    1<0           device 1 receives what device 0 sent to it first, of what is on its way
    1<0.2         … the message after the next two
    1-            device 1 looks for a message and finds none
    1@            an alarm of device 1 rings
    1(1,0)        device 1 goes on; of two draws the alternatives 1 and 0 are taken
    0~            device 0 crashes
    0~2           device 0 goes on, and crashes before it sends its third message
    x1<0, +1<0    the message is lost, comes twice
    0:1           the second task of device 0 goes on
    0*3           three times the same

A run in rounds has ``rounds 5: 1*2 0``, the decisions of these 5 rounds in their order.

A `SchedulePolicy` decides the steps of a run, a `ScheduleRecorder` writes them down, and a
`ScheduleReplayer` is the policy that repeats them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from itertools import groupby
from typing import Any, NamedTuple

from emulators.kernel.decisions import Decision, ReplayDiverged
from emulators.simulation.untimed import (
    Bounds,
    EnabledAction,
    ScheduleTiming,
    representative,
)
from emulators.trace.events import RawEnvelope
from emulators.usage_error import UsageError


class ScheduleMismatch(ReplayDiverged):
    """A step of a schedule is not possible in the program; the text says which."""


class EndOfSchedule(ReplayDiverged):
    """Raised by a scheduling policy to end the run."""


class Step(NamedTuple):
    """One step of a schedule, described so that it can be found again in another run.

    `kind`, `device` and `task` are those of an `EnabledAction`; ``begin`` is the construction of
    all devices. A message is identified by its `sender` and by the number of messages from there
    that were sent `before` it and have not arrived; with a `type`, by the number of those of its
    class (`alike`). `draws` are the alternatives of random draws until the next step. After `sends`
    more messages the device crashes.
    """

    kind: str
    device: int
    task: int = 0
    sender: int = -1
    before: int = 0
    type: str = ""
    alike: int = 0
    draws: tuple[int, ...] = ()
    sends: int | None = None


Steps = tuple[Step, ...]


class Rounds(NamedTuple):
    """Schedule of a run in rounds: their number, and all decisions of the run."""

    number: int
    decisions: tuple[Decision, ...]


BEGIN = Step("begin", -1)
_OF_MESSAGES = ("message", "lose", "duplicate")


def _type(envelope: RawEnvelope) -> str:
    return envelope[4].__name__


def step_of(option: EnabledAction, emulator: ScheduleTiming) -> Step:
    """Return the step of a schedule that describes a possible action of a run."""
    kind, device, task, serial = option
    if kind not in _OF_MESSAGES:
        return Step(kind, device, task)
    inbox = emulator.ports[device].inbox
    wanted = next(one for one in inbox if one[1] == serial)
    earlier = [one for one in inbox if one[2] == wanted[2] and one[1] < serial]
    alike = sum(_type(one) == _type(wanted) for one in earlier)
    return Step(kind, device, task, wanted[2], len(earlier), _type(wanted), alike)


def option_of(
    step: Step, menu: Sequence[EnabledAction], emulator: ScheduleTiming
) -> EnabledAction | None:
    """Return the possible action of a run that a step describes, or None if there is none."""
    serial = None
    if step.kind in _OF_MESSAGES:
        waiting = sorted(
            one[1]
            for one in emulator.ports[step.device].inbox
            if one[2] == step.sender and step.type in ("", _type(one))
        )
        place = step.alike if step.type else step.before
        if place >= len(waiting):
            return None
        serial = waiting[place]
    option = EnabledAction(step.kind, step.device, step.task, serial)
    return option if option in menu else None


class ScheduleRecorder:
    """Random source of a run: gets each decision from a policy, and records it as a step."""

    def __init__(self, policy: SchedulePolicy) -> None:
        self.policy = policy
        self.steps: list[Step] = [BEGIN]
        self.emulator: ScheduleTiming | None = None
        self.enough: Callable[[], bool] = lambda: False
        self._sends = 0

    def below(self, count: int) -> int:
        """Return an integer below `count`, chosen by the policy, and record it."""
        emulator = self.emulator
        deciding = emulator.decision_kind if emulator is not None else ""
        if emulator is not None and deciding == "move":
            if self.enough():
                raise EndOfSchedule
            menu = emulator.enabled
            chosen = self.policy.move(emulator, menu, count)
            if chosen < len(menu):
                self.steps.append(step_of(menu[chosen], emulator))
            self._sends = 0
            return chosen
        if deciding == "crash":
            crashes = self.policy.crashes(self._sends)
            if crashes:
                self.steps[-1] = self.steps[-1]._replace(sends=self._sends)
            self._sends += 1
            return int(crashes)
        return representative(self._drawn(count), count, self.policy.bounds.most)

    def _drawn(self, count: int) -> int:
        drawn = self.policy.draw(min(count, self.policy.bounds.most))
        last = self.steps[-1]
        self.steps[-1] = last._replace(draws=(*last.draws, drawn))
        return drawn

    def random(self) -> float:
        """Return one of a few numbers between 0.0 and 1.0."""
        most = self.policy.bounds.most
        return self._drawn(most) / most

    def bits(self, count: int) -> int:
        """Return random bits."""
        return representative(self._drawn(1 << count), 1 << count, self.policy.bounds.most)

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration: always the shortest."""
        return lambda: low


class SchedulePolicy:
    """Base class of scheduling policies, which choose each next action of an asynchronous run.
    Subclasses replay or draw.
    """

    def __init__(self, bounds: Bounds) -> None:
        self.bounds = bounds

    def move(self, emulator: ScheduleTiming, menu: Sequence[EnabledAction], count: int) -> int:
        """Choose the next action, and return its index in `menu`; `len(menu)` means no fault.

        Raises `EndOfSchedule` to end the run.
        """
        raise NotImplementedError

    def crashes(self, sends: int) -> bool:
        """Return whether a device crashes now, after `sends` messages of its present step."""
        return False

    def draw(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1, for a random draw of the program."""
        return 0


class ScheduleReplayer(SchedulePolicy):
    """Policy that repeats the steps of a schedule.

    A step that is not possible is left out, or raises `ScheduleMismatch` when `strict`.
    """

    def __init__(self, steps: Sequence[Step], bounds: Bounds, strict: bool = False) -> None:
        super().__init__(bounds)
        self.strict = strict
        self._all = [step for step in steps if step.kind != "begin"]
        self._left = list(steps)[::-1]
        begin = self._left.pop() if self._left and self._left[-1].kind == "begin" else BEGIN
        self._draws = list(begin.draws)[::-1]
        self._sends: int | None = None

    @property
    def done(self) -> bool:
        """Whether all steps of the schedule were taken."""
        return not self._left

    def move(self, emulator: ScheduleTiming, menu: Sequence[EnabledAction], count: int) -> int:
        """Return the index in `menu` of the next step of the schedule that is possible."""
        while self._left:
            step = self._left.pop()
            option = option_of(step, menu, emulator)
            if option is not None:
                self._draws = list(step.draws)[::-1]
                self._sends = step.sends
                return menu.index(option)
            if self.strict:
                place = len(self._all) - len(self._left)
                raise ScheduleMismatch(f"its step {place}, {_step_text(step)!r}, is not possible")
        return self.at_end(emulator, menu)

    def at_end(self, emulator: ScheduleTiming, menu: Sequence[EnabledAction]) -> int:
        """Raise `EndOfSchedule` after the last step; subclasses choose further actions here."""
        raise EndOfSchedule

    def crashes(self, sends: int) -> bool:
        """Return whether the current step says that the device crashes after `sends` messages."""
        return sends == self._sends

    def draw(self, count: int) -> int:
        """Return the next random number that the current step has recorded, or 0."""
        drawn = self._draws.pop() if self._draws else 0
        return min(drawn, count - 1)


# -- as text


def _step_text(step: Step) -> str:
    mark = {"lose": "x", "duplicate": "+"}.get(step.kind, "")
    task = f":{step.task}" if step.task else ""
    text = f"{mark}{step.device}{task}" if step.kind != "begin" else ""
    if step.kind in _OF_MESSAGES:
        text += f"<{step.sender}" + (f".{step.before}" if step.before else "")
    text += {"nothing": "-", "alarm": "@", "crash": "~"}.get(step.kind, "")
    if step.draws and any(step.draws):
        text += f"({','.join(map(str, step.draws))})"
    return text + ("" if step.sends is None else f"~{step.sends}")


def format_schedule(steps: Iterable[Step]) -> str:
    """Return a schedule in one line, as it is typed after ``--schedule``."""
    return _folded(filter(None, map(_step_text, steps)))


def format_rounds(rounds: Rounds) -> str:
    """Return the schedule of a run in rounds in one line."""
    return f"rounds {rounds.number}: {_folded(map(str, rounds.decisions))}"


def _folded(words: Iterable[str]) -> str:
    runs = ((word, sum(1 for _ in same)) for word, same in groupby(words))
    return " ".join(word if times == 1 else f"{word}*{times}" for word, times in runs)


_WORD = re.compile(
    r"(?P<mark>[x+]?)(?P<device>\d+)?(:(?P<task>\d+))?(<(?P<sender>\d+)(\.(?P<before>\d+))?)?"
    r"(?P<what>[-@]?)(\((?P<draws>\d+(,\d+)*)\))?(?P<crash>~(?P<sends>\d+)?)?(\*(?P<times>\d+))?"
)
_MARKS = {"x": "lose", "+": "duplicate", "-": "nothing", "@": "alarm"}


_ROUNDS = re.compile(r"rounds (\d{1,9}):((?: \d+(?:\.\d+)?(?:\*\d{1,9})?)*) *")


def parse_schedule(text: str) -> Steps | Rounds:
    """Parse the text of ``--schedule``. Raises `UsageError` for a step that cannot be read."""
    if rounds := _ROUNDS.fullmatch(text):
        decisions: list[Decision] = []
        for word in rounds[2].split():
            number, _, times = word.partition("*")
            decisions += [float(number) if "." in number else int(number)] * int(times or 1)
        return Rounds(int(rounds[1]), tuple(decisions))
    steps: list[Step] = [BEGIN]
    for place, word in enumerate(text.split(), start=1):
        read = _WORD.fullmatch(word)
        step = _parse_step(read.groupdict()) if read is not None else None
        if step is None:
            raise UsageError(f"--schedule: step {place}, {word!r}, cannot be read; {_EXAMPLES}")
        if step.kind == "begin":
            steps[0] = step
        else:
            steps += [step] * int((read and read["times"]) or 1)
    return tuple(steps)


_EXAMPLES = "0: device 0 goes on; 1<0: device 1 receives from 0; 1-: it finds nothing; 0~: crashes"


def _parse_step(read: dict[str, Any]) -> Step | None:
    draws = tuple(map(int, read["draws"].split(","))) if read["draws"] else ()
    if read["device"] is None:
        return BEGIN._replace(draws=draws) if draws else None
    if read["mark"] and read["sender"] is None:
        return None
    kind = _MARKS.get(read["mark"] or read["what"]) or ("message" if read["sender"] else "go")
    if read["crash"] and read["sends"] is None:
        kind = "crash"
    return Step(
        kind,
        int(read["device"]),
        int(read["task"] or 0),
        int(read["sender"] or -1) if read["sender"] is not None else -1,
        int(read["before"] or 0),
        draws=draws,
        sends=None if read["sends"] is None else int(read["sends"]),
    )
