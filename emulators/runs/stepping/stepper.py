"""Stepper: moves forwards and backwards through a run, and keeps the tree of all branches.

Back is a replay from the beginning up to one step earlier: the seed and the actions decide the
run, so nothing has to be saved on the way. A branch is the list of actions that leads along it;
who goes back and acts differently opens a new one, and no branch is lost.
"""

from __future__ import annotations

import contextlib
import re
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from enum import Enum
from itertools import islice
from typing import Any

from emulators.base.errors import SourceLocation, UsageError, describe, safe_str
from emulators.Device import Device
from emulators.inspection.attributes import variables_of
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.network.actions import Action
from emulators.runs.stepping.action_syntax import describe_action, parse_action
from emulators.runs.stepping.breakpoints import parse_condition
from emulators.simulation.stepping_emulator import PendingMessage, SteppingEmulator
from emulators.stdlib.loader import Program
from emulators.stdlib.output_capture import capture_output
from emulators.trace.events import Event, Trace

Maker = Callable[[int, list[Action], list[object], Program], SteppingEmulator]
"""Builds the run anew from a seed, the actions to come, the observers to tell and its program."""


@dataclass(eq=False)
class Branch:
    """One branch of a run: it departs from `parent` after `at` steps."""

    number: int
    parent: Branch | None
    at: int
    seed: int
    actions: list[Action] = field(default_factory=list)
    steps: int = 0
    children: list[Branch] = field(default_factory=list)
    program: Program = field(default_factory=dict)

    @property
    def title(self) -> str:
        """Text that says how this branch differs from its parent."""
        if self.parent is None:
            return f"seed {self.seed}"
        if self.seed != self.parent.seed:
            return f"seed {self.seed}"
        own = [action for action in self.actions if action.step >= self.at]
        if not own:
            return "went on" if self.at else "began anew"
        return describe_action(own[0])


_STEPS = frozenset({"send", "receive", "undeliverable"})


@contextlib.contextmanager
def without_output() -> Iterator[None]:
    """Context manager: print nothing, because a repeated part of a run was printed before."""
    with capture_output():
        yield


def check_message_class(name: str | None, emulator: SteppingEmulator) -> None:
    """Raise `UsageError` if a class of messages is named that the program does not have."""
    if name:
        parse_condition(f"message.type == {name!r}").check(emulator)


class Stepper:
    """Moves through a run step by step, forwards and backwards.

    `make` builds it; it is called again whenever a run has to begin anew.
    """

    def __init__(self, make: Maker, seed: int, actions: list[Action] | None = None) -> None:
        self._make = make
        self._count = 0
        self.root = self.branch = self._new_branch(None, 0, seed, list(actions or []))
        self._build()

    def _new_branch(
        self, parent: Branch | None, at: int, seed: int, actions: list[Action]
    ) -> Branch:
        self._count += 1
        branch = Branch(self._count, parent, at, seed, actions, at)
        if at and parent is not None:  # a restart reads the files again, a fork does not
            branch.program = parent.program
        if parent is not None:
            parent.children.append(branch)
        return branch

    def _build(self) -> None:
        """Start the run of the present branch again from its beginning."""
        self.trace = Trace()
        branch = self.branch
        self.emulator = self._make(branch.seed, list(branch.actions), [self.trace], branch.program)
        self.emulator.advance(0, once=True)

    # -- where we are

    @property
    def position(self) -> int:
        """Number of steps so far: messages sent or received, and the end of the run."""
        return self.emulator.steps + self.emulator.ended

    @property
    def ended(self) -> bool:
        """Whether the run is over."""
        return self.emulator.ended

    @property
    def last(self) -> Event | None:
        """The last event in which a message was sent or received, or None."""
        for number in range(len(self.trace) - 1, -1, -1):
            event = self.trace[number]
            if event.kind in _STEPS:
                return event
        return None

    def _advance(self, target: float = float("inf")) -> None:
        """Continue the run up to a number of steps, within the limit of real time."""
        began, statistics = time.perf_counter(), self.emulator.statistics
        try:
            self.emulator.advance(target)
        finally:
            statistics.elapsed += time.perf_counter() - began
            statistics.time = self.emulator.scheduler.now

    # -- moving

    def step(self) -> bool:
        """Make one step; return False when the run was over before."""
        before = self.position
        if not self.ended:
            self._advance(self.emulator.steps + 1)
            self._reached()
        return self.position > before

    def back(self) -> bool:
        """Go one step back; return False at the beginning."""
        if self.position == 0:
            return False
        self.go_to(self.position - 1)
        return True

    def go_to(self, position: int) -> None:
        """Move to a position of the present branch, forwards or backwards."""
        if position < self.position:
            self.close()
            with without_output():
                self._build()
                self._advance(position)
        elif position > self.position:
            self._advance(position)
        self._reached()

    def finish(self) -> None:
        """Continue to the end of the run or its limit."""
        self._advance()
        self._reached()

    def run_until(self, condition: Callable[[Event], bool], most: int = 1_000_000) -> bool:
        """Continue until `condition` is true for the last event; return whether it became true.

        It is asked after every step, and once more at the end of the run.
        """
        seen = False

        def holds() -> bool:
            nonlocal seen
            last = self.last
            seen = last is not None and condition(last)
            return seen

        self.emulator.stop_condition = holds
        try:
            self._advance(self.position + most)
        finally:
            self.emulator.stop_condition = None
        self._reached()
        return seen or (self.ended and holds())

    def interrupt(self) -> None:
        """Stop a movement that goes on in another thread."""
        self.emulator.scheduler.interrupt()

    def _reached(self) -> None:
        self.branch.steps = max(self.branch.steps, self.position)

    # -- acting

    def do(self, line: str) -> Action:
        """Carry out an action as it is typed in the terminal, such as ``cut 0 1 | 2``."""
        action = parse_action(line)
        return self.act(action.kind, action.subject, **action.details)

    def act(self, kind: str, subject: int = 0, **details: Any) -> Action:
        """Carry out an action at this position, as `SteppingEmulator.act` does, and return it.

        It opens a new branch if the present one goes on from here.
        """
        if self.ended:
            raise UsageError("the run is over; go back before you act")
        check_message_class(details.get("message"), self.emulator)
        action = self.emulator.act(kind, subject, **details)
        position = self.position
        if self.branch.steps > position:
            kept = [one for one in self.branch.actions if one.step <= position]
            self.branch = self._new_branch(self.branch, position, self.branch.seed, kept)
            self.emulator.forget_plans()
        self.branch.actions.append(action)
        return action

    def waiting(self) -> list[PendingMessage]:
        """Return the messages in transit; those that can be received first come first."""
        return self.emulator.waiting()

    # -- other ways

    def restart(self, seed: int | None = None) -> None:
        """Start again from the beginning, with the same random seed or another one."""
        seed = self.branch.seed if seed is None else seed
        self.close()
        known = [self.root, *self.root.children]
        self.branch = new = self._new_branch(self.root, 0, seed, [])
        self._build()
        for one in known:  # a run that is there already is no new branch
            if (one.at, one.seed, one.actions, one.program) == (0, seed, [], new.program):
                self.root.children.remove(new)
                self.branch = one
                break

    def travel(self, branch: Branch, position: int) -> None:
        """Move to a position of any branch."""
        self.close()
        self.branch = branch
        with without_output():
            self._build()
            self._advance(min(position, branch.steps))
        self._reached()

    def copy(self, *observers: object) -> SteppingEmulator:
        """Return another emulator of the present branch, at its beginning."""
        branch = self.branch
        return self._make(branch.seed, list(branch.actions), [*observers], branch.program)

    def branches(self) -> list[Branch]:
        """Return all branches, parents before their children."""
        found, todo = [], [self.root]
        while todo:
            branch = todo.pop(0)
            found.append(branch)
            todo = branch.children + todo
        return found

    def close(self) -> None:
        """End the run and all its tasks."""
        self.emulator.close()

    # -- looking into a device, for scripts

    def place(self, index: int) -> SourceLocation | None:
        """Return the line of the student's code at which a device waits."""
        return self.emulator.place(self.emulator.ports[index])

    def state(self, index: int) -> dict[str, str]:
        """Return the attributes of a device, each as one line of text."""
        return attributes(self.emulator.ports[index].device)


_DEEPEST = 3
_PLAIN = frozenset({int, float, str, bytes, bool, type(None)})
_BRACKETS: dict[type, tuple[str, str]] = {list: ("[", "]"), tuple: ("(", ")"), set: ("{", "}")}
_HIDDEN = ("_medium", "_id", "_number_of_devices", "_finished")
_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")
"""Where an object lies in memory: it says nothing, and is another one each time."""


def fields(device: object) -> dict[str, Any]:
    """Return the attributes of a device by name, without those of the framework."""
    found = variables_of(device)
    return {name: value for name, value in found.items() if name not in _HIDDEN}


def attributes(device: object) -> dict[str, str]:
    """Return the attributes of a device as text, by name, without those of the framework."""
    return {name: format_value(value) for name, value in fields(device).items()}


def format_value(value: Any, most: int = sys.maxsize) -> str:
    """Return a value as one line of text, or the exception that its ``__repr__`` raised.

    Of a collection no more items are looked at than `most` characters need.
    """
    try:
        return _ADDRESS.sub("", " ".join(_text(value, (), most).split("\n")))
    except Exception as error:
        return f"<its __repr__ raises {describe(error)}>"


def _text(value: Any, above: tuple[object, ...], most: int) -> str:
    """Return a value as text; `above` are the objects that contain it."""
    kind: Any = type(value)
    if isinstance(value, Enum):
        return f"{kind.__name__}.{value.name}"
    if kind.__repr__ is not object.__repr__:
        return _collection(value, above, most)
    if isinstance(value, MessageStub):
        return safe_str(value)
    return _fields(value, above, most)


def _collection(value: Any, above: tuple[object, ...], most: int) -> str:
    """Return a collection as text with its items; other values by their ``repr``."""
    kind = type(value)
    if (kind in _BRACKETS or kind is dict) and len(value) > most // 2:  # each has a comma, too
        value = kind(islice(value.items() if kind is dict else value, most // 2))
    if len(above) == _DEEPEST or _is_part(value, above):
        return repr(value)
    below = (*above, value)
    if kind is dict and not _is_plain(value.values()):
        items = (f"{key!r}: {_text(one, below, most)}" for key, one in value.items())
        return f"{{{_joined(items, most)}}}"
    if kind not in _BRACKETS or _is_plain(value):
        return repr(value)
    first, last = _BRACKETS[kind]
    comma = "," if kind is tuple and len(value) == 1 else ""
    return f"{first}{_joined((_text(one, below, most) for one in value), most)}{comma}{last}"


def _joined(items: Iterator[str], most: int) -> str:
    """Return items as one text; the rest of them is left out when `most` characters are there."""
    found, length = [], 0
    for item in items:
        found.append(item)
        length += len(item) + 2
        if length > most:
            break
    return ", ".join(found)


def _is_plain(values: Iterable[Any]) -> bool:
    return all(type(one) in _PLAIN for one in values)


def _is_part(value: object, above: tuple[object, ...]) -> bool:
    return any(one is value for one in above)


def _fields(value: Any, above: tuple[object, ...], most: int) -> str:
    """Return an object of the exercise as text: its class and its attributes.

    What is not of the file, lies too deep, or is a part of itself is shown by its class.
    """
    kind = type(value)
    given = kind.__module__.startswith(("emulators.", "lectures.")) or isinstance(value, Device)
    fields = variables_of(value)
    if given or not fields or len(above) == _DEEPEST or _is_part(value, above):
        return f"<{kind.__name__}>"
    own = {
        name: one
        for name, one in fields.items()
        if name not in _HIDDEN and not isinstance(one, (Device, Medium))
    }
    order = sorted(own, key=lambda name: type(own[name]) not in _PLAIN)
    parts = (f"{name}={_text(own[name], (*above, value), most)}" for name in order)
    return f"{kind.__name__}({', '.join(parts)})"
