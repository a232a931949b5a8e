"""Stepper: moves forwards and backwards through a run, and keeps the tree of all branches.

Back is a replay from the beginning up to one step earlier: the seed and the actions decide the
run, so nothing has to be saved on the way. A branch is the list of actions that leads along it;
who goes back and acts differently opens a new one, and no branch is lost.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from emulators.base.errors import SourceLocation, UsageError
from emulators.network.actions import Action
from emulators.runs.stepping.action_syntax import describe_action, parse_action
from emulators.runs.stepping.breakpoints import parse_condition
from emulators.runs.stepping.value_text import attributes
from emulators.simulation.stepping_emulator import PendingMessage, SteppingEmulator
from emulators.stdlib.loader import Program
from emulators.stdlib.output_capture import without_output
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
