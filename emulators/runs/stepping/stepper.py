"""Stepper: moves forwards and backwards through a run, and keeps the tree of all branches.

Back is a replay from the beginning up to one step earlier: the seed and the actions decide the
run, so nothing has to be saved on the way. A branch is the list of actions that leads along it;
who goes back and acts differently opens a new one, and no branch is lost.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from emulators.base.errors import UsageError
from emulators.base.source_locations import SourceLocation
from emulators.events.model import Event, Trace, is_step_event
from emulators.runs.stepping.action_syntax import describe_action, parse_action
from emulators.runs.stepping.bookmarks import Bookmark, Bookmarks
from emulators.runs.stepping.breakpoints import parse_condition
from emulators.runs.value_text import format_attributes
from emulators.scenarios.actions import Action
from emulators.simulation.stepping_emulator import PendingMessage, SteppingEmulator
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import suppress_output

SteppingEmulatorFactory = Callable[[int, list[Action], list[object], ProgramCode], SteppingEmulator]
"""Builds the run anew from a seed, the actions to come, the observers to tell and its program."""


@dataclass(eq=False)
class Branch:
    """One branch of a run: it departs from `parent` after `at` steps."""

    number: int
    parent: Branch | None
    fork_step: int
    seed: int
    actions: list[Action] = field(default_factory=list)
    steps: int = 0
    children: list[Branch] = field(default_factory=list)
    program: ProgramCode = field(default_factory=dict)

    @property
    def title(self) -> str:
        """Text that says how this branch differs from its parent."""
        if self.parent is None:
            return f"seed {self.seed}"
        if self.seed != self.parent.seed:
            return f"seed {self.seed}"
        own = [action for action in self.actions if action.step >= self.fork_step]
        missing = next(iter(self.parent.actions[len(self.actions) :]), None)
        if not own and missing is not None and self.fork_step == missing.step:
            return f"without: {describe_action(missing)}"
        if not own:
            return "continued" if self.fork_step else "restarted"
        return describe_action(own[0])


_MOST_FOLLOWED = 10_000
RESTART_NOTE = "The run starts over, without the work that the program generates by itself"


def check_message_class(name: str | None, emulator: SteppingEmulator) -> None:
    """Raise `UsageError` if a class of messages is named that the program does not have."""
    if name:
        parse_condition(f"message.type == {name!r}").validate(emulator)


class Stepper:
    """Moves forward and backward through a run, one step at a time.

    `in_steps` returns one. Each message that is sent or received is a step. If you go back and act
    differently, the run continues in a new branch. Call `close` when you are done.
    """

    def __init__(
        self, make: SteppingEmulatorFactory, seed: int, actions: list[Action] | None = None
    ) -> None:
        self._make = make
        self._count = 0
        self.action_note = ""
        """What else the last action made necessary, such as restarting the run, or an empty string.
        """
        self.bookmarks = Bookmarks()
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
        """The number of steps so far. The end of the run counts as a step."""
        return self.emulator.steps + self.emulator.ended

    @property
    def ended(self) -> bool:
        """Whether the run is over."""
        return self.emulator.ended

    @property
    def is_live(self) -> bool:
        """Whether the run waits for the person when nothing happens, and does not end by itself."""
        return self.emulator.is_live

    @property
    def is_idle(self) -> bool:
        """Whether a live run has stopped for the person at this step."""
        return self.emulator.is_idle and not self.ended

    @property
    def is_waiting(self) -> bool:
        """Whether a live run can make no step until the person acts."""
        return self.emulator.is_waiting

    @property
    def last(self) -> Event | None:
        """The event of the current step, or None before the first one."""
        for number in range(len(self.trace) - 1, -1, -1):
            event = self.trace[number]
            if is_step_event(event):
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
        """Go one step forward. Return False if the run was already over, or is waiting for the
        user.
        """
        before = self.position
        if not self.ended:
            self._advance(self.emulator.steps + 1)
            self._reached()
        return self.position > before

    def back(self) -> bool:
        """Go one step back. Return False at the start of the run."""
        if self.position == 0:
            return False
        self.go_to(self.position - 1)
        return True

    def go_to(self, position: int) -> None:
        """Move forward or backward to a position in the current branch."""
        if position < self.position:
            self.close()
            with suppress_output():
                self._build()
                self._advance(position)
        elif position > self.position:
            self._advance(position)
        self._reached()

    def finish(self) -> None:
        """Continue to the end of the run, or to its limit."""
        self.end_live_run()
        self._advance()
        self._reached()

    def end_live_run(self) -> None:
        """Give a live run an end, after the last action of its branch, if it has none."""
        turns = [action for action in self.branch.actions if action.kind in ("live", "end")]
        if turns and turns[-1].kind == "live" and not self.ended:
            self.go_to(max(self.position, *(action.step for action in self.branch.actions)))
            if self.is_live and not self.ended:
                self.act("end")

    def follow(self) -> None:
        """After a request or a timeout, continue to the step that shows its effect."""
        if self.emulator.awaits_effect:
            self.run_until(lambda event: not self.emulator.awaits_effect, _MOST_FOLLOWED)

    def run_until(self, condition: Callable[[Event], bool], most: int = 1_000_000) -> bool:
        """Continue until `condition(event)` is true, for at most `most` steps. Return whether it
        became true.

        The condition is tested after every step, and once more at the end of the run. A live run
        stops when it becomes idle.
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
        """Carry out an action as you would type it in the terminal, such as `"cut 0 1 | 2"`.

        At the end of a run, the action is carried out at the previous step, and a run that was live
        becomes live again. A request also makes a run live if a limit has stopped it.
        """
        action = parse_action(line)
        if not self.ended:
            return self.act(action.kind, action.subject, **action.details)
        is_at_limit = self.emulator.stopped_by in ("rounds", "time")
        with self._all_or_nothing():
            self.back()
            needs_time = is_at_limit and action.kind == "request" and not self._must_begin_again()
            if (self._has_been_live() or needs_time) and not self.is_live and action.kind != "live":
                self.act("live")
            return self.act(action.kind, action.subject, **action.details)

    @contextmanager
    def _all_or_nothing(self) -> Iterator[None]:
        """Context manager: if one of some actions is refused, all is as it was before them."""
        branch, position = self.branch, self.position
        actions, children = [*branch.actions], [*branch.children]
        try:
            yield
        except UsageError:
            branch.actions, branch.children, self.action_note = actions, children, ""
            self.go_to_branch(branch, position)
            raise

    def act(self, kind: str, subject: int = 0, **details: Any) -> Action:
        """Carry out an action at the current position. Raises `UsageError` if the action is not
        possible.

        `kind` is the word that you would type in the terminal, and `subject` is the number of a
        message or a device. Examples are `act("crash", 2, seconds=0.5)`,
        `act("cut", groups=[[0, 1], [2]])` and `act("lose", sender=0, destination=1)`.

        If the current branch already continues from here, the action opens a new branch. A request
        that needs a live run makes the run live. If a run can only be live from the start, it
        starts over in a new branch.
        """
        from emulators.simulation.live.clients import NeedsLiveRun

        if self.ended:
            raise UsageError("the run is over; go back before you act")
        self.action_note = ""
        if kind == "live" and self._must_begin_again():
            self.action_note = RESTART_NOTE * bool(self.position)
            self._fork(0, [Action(0, kind)])
            return self.branch.actions[0]
        if kind != "end" and self._is_before_effect():
            with self._all_or_nothing():
                position = self.position
                self.undo()
                with suppress_output():
                    self.go_to(position)
                return self.act(kind, subject, **details)
        try:
            return self._act(kind, subject, **details)
        except NeedsLiveRun:
            with self._all_or_nothing():
                self.act("live")
                self.action_note = self.action_note or "The automatic clients are switched off"
                return self._act(kind, subject, **details)

    def _is_before_effect(self) -> bool:
        """Return whether the run has gone back to before its last request or timeout has shown."""
        if self.branch.steps <= self.position or not self.emulator.awaits_effect:
            return False
        return self._actions_so_far()[-1].kind in ("request", "timeout")

    def _must_begin_again(self) -> bool:
        """Return whether the run cannot become live where it stands."""
        if self._has_been_live() or self.emulator.timing.is_scheduled:
            return False
        return self.emulator.workload().needs_restart

    def _has_been_live(self) -> bool:
        return any(action.kind == "live" for action in self._actions_so_far())

    def _actions_so_far(self) -> list[Action]:
        return [action for action in self.branch.actions if action.step <= self.position]

    def undo(self) -> Action:
        """Undo the last action: go back to the step at which it was taken, in a branch without that
        action.
        """
        if not (actions := self._actions_so_far()):
            raise UsageError("you have not changed this run yet")
        self._fork(actions[-1].step, actions[:-1])
        return actions[-1]

    def _fork(self, position: int, actions: list[Action]) -> None:
        """Move to a position of the branch that has some actions, which may be a new one."""
        here = self.branch
        way = here.seed, actions, here.program
        known = (old for old in self.branches() if (old.seed, old.actions, old.program) == way)
        branch = next((old for old in known if old.steps >= position), None)
        if branch is None:
            branch = self._new_branch(here, position, here.seed, actions)
            branch.program = here.program
        self.go_to_branch(branch, position)

    def _act(self, kind: str, subject: int, **details: Any) -> Action:
        check_message_class(details.get("message"), self.emulator)
        action = self.emulator.act(kind, subject, **details)
        position = self.position
        if self.branch.steps > position:
            kept = self._actions_so_far()
            self.branch = self._new_branch(self.branch, position, self.branch.seed, kept)
            self.emulator.forget_plans()
        self.branch.actions.append(action)
        return action

    def waiting(self) -> list[PendingMessage]:
        """Return the messages in transit, starting with those that can be received now. Each has
        its `serial` number and its `envelope`, and says whether it is `ready`.
        """
        return self.emulator.waiting()

    # -- other ways

    def restart(self, seed: int | None = None, live: bool | None = None) -> None:
        """Start over with the same seed, or with another one.

        By default, the new run is live if the current run has been live at any point so far.
        """
        seed = self.branch.seed if seed is None else seed
        actions = [Action(0, "live")] if (self._has_been_live() if live is None else live) else []
        self.close()
        known = [self.root, *self.root.children]
        self.branch = new = self._new_branch(self.root, 0, seed, actions)
        self._build()
        for one in known:  # a run that is there already is no new branch
            if (one.fork_step, one.seed, one.actions, one.program) == (
                0,
                seed,
                actions,
                new.program,
            ):
                self.root.children.remove(new)
                self.branch = one
                break

    def go_to_branch(self, branch: Branch, position: int) -> None:
        """Move to a position of any branch."""
        self.close()
        self.branch = branch
        with suppress_output():
            self._build()
            self._advance(min(position, branch.steps))
        self._reached()

    def new_emulator(self, *observers: object) -> SteppingEmulator:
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
        """End the run and all its threads."""
        self.emulator.close()

    # -- bookmarks

    def bookmark(self, text: str = "", answer: str = "") -> Bookmark:
        """Bookmark the current step with a caption. With an `answer`, the caption is a question."""
        bookmark = Bookmark.at(self.branch, self.position).with_caption(text, answer)
        self.bookmarks.put(bookmark)
        return bookmark

    @property
    def furthest_position(self) -> int:
        """The last position of the present branch that was reached, or has a bookmark."""
        return max(
            [self.branch.steps, *(mark.step for mark in self.bookmarks.on_branch(self.branch))]
        )

    def branch_of(self, bookmark: Bookmark) -> Branch:
        """Return a branch that reaches a bookmark; open one if there is none."""
        branch = next(filter(bookmark.is_on, self.branches()), None)
        if branch is None:
            differing = {*self.root.actions} ^ {*bookmark.actions}
            is_related = bookmark.seed == self.root.seed
            at = min((action.step for action in differing if is_related), default=0)
            branch = self._new_branch(self.root, at, bookmark.seed, [*bookmark.actions])
            branch.program = self.root.program
        branch.steps = max(branch.steps, bookmark.step)
        return branch

    # -- looking into a device, for scripts

    def place(self, index: int) -> SourceLocation | None:
        """Return the line of the program at which a device is waiting, or None."""
        return self.emulator.waiting_location(self.emulator.ports[index])

    def state(self, index: int) -> dict[str, str]:
        """Return the attributes of a device by name, each as one line of text."""
        return format_attributes(self.emulator.ports[index].device)
