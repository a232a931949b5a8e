"""The stepper, which moves forward and backward through a run and keeps the tree of its branches.

The seed and the user's actions determine a run, so no snapshots are needed: to go back, the stepper
replays the run from the start up to the earlier step. A branch is a seed with a list of actions.
Going back and acting differently opens a new branch, and the old one is kept.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from emulators.engine.events.header_schema import StoredViolation
from emulators.engine.events.model import Event, Trace, is_step_event
from emulators.engine.inspection.read_only import beside_run
from emulators.engine.scenarios.actions import LIVE_FROM_START, Action, stays_live
from emulators.engine.simulation.faults.step_completion import (
    find_interrupted_task,
    is_in_receive_all,
)
from emulators.engine.simulation.stepping_emulator import PendingMessage, SteppingEmulator
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.stepping.action_syntax import describe_action, parse_action
from emulators.execution.runs.stepping.bookmarks import Bookmark, Bookmarks
from emulators.execution.runs.stepping.breakpoints import check_message_class, parse_condition
from emulators.execution.runs.stepping.device_state import format_attributes
from emulators.execution.runs.stepping.refusals import NOTHING_TO_UNDO
from emulators.support.base.errors import UsageError
from emulators.support.base.source_locations import SourceLocation

SteppingEmulatorFactory = Callable[[int, list[Action], list[object], ProgramCode], SteppingEmulator]
"""Builds a new emulator from a seed, the planned actions, the observers and the program's code."""
SearchResults = dict[tuple[int, tuple[Action, ...]], StoredViolation | None]
"""The runs that searches have found, by their seeds and actions. Each has its violation, or None if
the run finds that by itself.
"""


@dataclass(eq=False)
class Branch:
    """One branch in the tree of runs that a stepper has visited."""

    number: int
    """The branches are numbered from 1, in the order of their creation."""
    parent: Branch | None
    fork_step: int
    """The number of steps that the branch shares with its parent."""
    seed: int
    actions: list[Action] = field(default_factory=list)
    """All actions from the start of the run, including those shared with the parent."""
    steps: int = 0
    """The furthest position that has been reached."""
    children: list[Branch] = field(default_factory=list)
    program: ProgramCode = field(default_factory=dict)
    """The program's code as it was first loaded, so that editing a file does not affect replays."""

    @property
    def title(self) -> str:
        """A few words that say how this branch differs from its parent."""
        if self.parent is None or self.seed != self.parent.seed:
            return f"seed {self.seed}"
        new_actions = [action for action in self.actions if action.step >= self.fork_step]
        if new_actions:
            # An action at the step of the fork may be one that the parent has too.
            for action in new_actions:
                if action not in self.parent.actions:
                    return describe_action(action)
            return describe_action(new_actions[0])
        # With no action of its own, the branch may have come from undoing one of the parent's.
        omitted_actions = self.parent.actions[len(self.actions) :]
        if omitted_actions and omitted_actions[0].step == self.fork_step:
            return f"without: {describe_action(omitted_actions[0])}"
        return "continued" if self.fork_step > 0 else "restarted"


@dataclass(frozen=True)
class Checkpoint:
    """A position in a run, to which a stepper can return even after its branch has changed."""

    branch: Branch
    actions: tuple[Action, ...]
    """The actions that the branch had then. Acting at the end of a branch extends it in place."""
    position: int

    def is_same_run(self, other: Checkpoint) -> bool:
        """Return whether two checkpoints lie in runs with the same seed, program and actions."""
        return (
            self.branch.seed == other.branch.seed
            and self.branch.program == other.branch.program
            and self.actions == other.actions
        )


_MAX_STEPS_TO_EFFECT = 10_000
"""The number of steps for which `follow` waits for a request or a timeout to take effect."""
_MAX_SET_UP_STEPS = 20_000
"""The number of steps after which `skip_set_up` gives up."""
RESTART_NOTE = "The run starts over, without the work that the program generates by itself"
GOES_ON_LIVE_NOTE = "The run goes on live"


def _is_same_run(branch: Branch, seed: int, actions: list[Action], program: ProgramCode) -> bool:
    return branch.seed == seed and branch.actions == actions and branch.program == program


class Stepper:
    """Moves forward and backward through a run, one step at a time.

    `in_steps` returns one. Each message that is sent or received is a step. If you go back and act
    differently, the run continues in a new branch. Call `close` when you are done.
    """

    def __init__(
        self,
        make: SteppingEmulatorFactory,
        seed: int,
        actions: list[Action] | None = None,
        search_results: SearchResults | None = None,
    ) -> None:
        self._make_emulator = make
        self.search_results: SearchResults = {} if search_results is None else search_results
        """What `follow_search` has added. `make` shares this table, to report the violations."""
        self._branch_count = 0
        self._is_advancing = False
        self._was_interrupted = False
        self.action_note = ""
        """What else the last action made necessary, such as restarting the run, or an empty string.
        """
        self.bookmarks = Bookmarks()
        self.root = self._new_branch(
            parent=None, fork_step=0, seed=seed, actions=list(actions or [])
        )
        self.branch = self.root
        self._start_emulator()

    def _new_branch(
        self, parent: Branch | None, fork_step: int, seed: int, actions: list[Action]
    ) -> Branch:
        """Add a branch to the tree that departs from `parent` after `fork_step` steps."""
        self._branch_count += 1
        branch = Branch(self._branch_count, parent, fork_step, seed, actions, steps=fork_step)
        if parent is not None:
            parent.children.append(branch)
            if fork_step > 0:  # A restart reads the files again, but a fork must run the same code.
                branch.program = parent.program
        return branch

    def _start_emulator(self) -> None:
        self._was_interrupted = False
        self.trace = Trace()
        self.emulator = self.new_emulator(self.trace)
        # With `once`, this takes no step, and only carries out the actions planned for step 0.
        self.emulator.advance(target=0, once=True)

    # -- where we are

    @property
    def position(self) -> int:
        """The number of steps so far. The end of the run counts as a step."""
        steps = self.emulator.steps
        return steps + 1 if self.emulator.ended else steps

    @property
    def ended(self) -> bool:
        """Whether the run is over."""
        return self.emulator.ended

    @property
    def is_live(self) -> bool:
        """Whether the run waits for the user when nothing happens, instead of ending."""
        return self.emulator.is_live

    @property
    def has_been_live(self) -> bool:
        """Whether the user has made the run live at this step or at an earlier one."""
        return any(action.kind == "live" for action in self._actions_so_far())

    @property
    def is_idle(self) -> bool:
        """Whether nothing happens at this step, so that the run has stopped for you to act."""
        return self.emulator.is_idle and not self.ended

    @property
    def is_waiting(self) -> bool:
        """Whether the run cannot take another step until the user acts."""
        return self.emulator.is_waiting

    @property
    def awaits_repair(self) -> bool:
        """Whether a run that is not live is idle, and cannot end until the user ends a fault."""
        if self.is_live or not self.is_idle or self.branch.actions != self._actions_so_far():
            return False
        return bool(self.emulator.missing_repairs)

    @property
    def last(self) -> Event | None:
        """The event of the current step, or None before the first one."""
        for index in reversed(range(len(self.trace))):
            event = self.trace[index]
            if is_step_event(event):
                return event
        return None

    def _advance(self, target: float = float("inf")) -> None:
        """Continue the run up to step `target`, and update the times in its statistics."""
        start_time = time.perf_counter()
        statistics = self.emulator.statistics
        self._is_advancing = True
        try:
            self.emulator.advance(target)
        finally:
            self._is_advancing = False
            statistics.elapsed += time.perf_counter() - start_time
            statistics.time = self.emulator.scheduler.now

    # -- moving

    def step(self) -> bool:
        """Go one step forward. Return False if the run was already over, or is waiting for the
        user.
        """
        old_position = self.position
        if not self.ended:
            self._advance(self.emulator.steps + 1)
            self._record_progress()
        return self.position > old_position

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
                self._start_emulator()
                self._advance(position)
        elif position > self.position:
            self._advance(position)
        self._record_progress()

    def finish(self) -> None:
        """Continue to the end of the run, or to its limit.

        Your pauses and holds last until the run becomes idle.
        """
        while True:
            self.stop_waiting()
            self._advance()
            self._record_progress()
            if not self.awaits_repair:
                return

    def stop_waiting(self) -> None:
        """Let a run end that would wait for the user after the last action of its branch.

        A live run gets the action "end". Any other has its pauses and holds ended, but only once it
        is idle, so that their effect is seen first.
        """
        if self.awaits_repair:
            for kind, subject in self.emulator.missing_repairs:
                self.act(kind, subject)
        actions = self.branch.actions
        if self.ended or not stays_live(actions):
            return
        last_action_step = max(action.step for action in actions)
        self.go_to(max(self.position, last_action_step))
        if self.is_live and not self.ended:
            self.act("end")

    def follow(self) -> None:
        """After a request or a timeout, continue to the step that shows its effect.

        After going live at the start of a run, continue to the end of its set-up.
        """
        self.skip_set_up()
        if self.emulator.awaits_effect:
            self.run_until(lambda event: not self.emulator.awaits_effect, _MAX_STEPS_TO_EFFECT)

    def skip_set_up(self) -> None:
        """Step past the set-up of the devices, such as their registration with a master.

        This applies only at the start of a live run whose lecture defines `Workload.is_set_up`. The
        steps of the set-up are still taken and counted. If the program fails or never finishes its
        set-up, the stepper returns to the start, so that you can watch it go wrong.
        """
        if self.position > 0 or self.branch.actions != [LIVE_FROM_START]:
            return
        if self.emulator.workload().is_set_up is None or self._is_set_up():
            return
        furthest_position = self.branch.steps
        with suppress_output():
            self._advance_until(self._is_set_up, _MAX_SET_UP_STEPS)
        has_failed = self.ended or bool(self.emulator.failures)
        is_ready = not has_failed and (self.is_idle or self._is_set_up())
        if not is_ready:
            self.go_to(0)
            self.branch.steps = furthest_position

    def _is_set_up(self) -> bool:
        """Return whether the devices have finished their set-up, or have none.

        If the lecture's test raises an exception, the answer is False.
        """
        is_set_up = self.emulator.workload().is_set_up
        # The test reads attributes that a student's devices may not have.
        with suppress(Exception), beside_run(self.emulator.scheduler):
            return is_set_up is None or bool(is_set_up(self.emulator.devices))
        return False

    def run_until(self, condition: Callable[[Event], bool] | str, most: float = 1_000_000) -> bool:
        """Continue until `condition(event)` is true, for at most `most` steps. Return whether it
        became true.

        The condition is tested after every step, and once more at the end of the run. A live run
        stops when it becomes idle. A text is read as by `until`, such as `"Vote to 2"`.
        """
        if isinstance(condition, str):
            typed_condition = parse_condition(condition)
            typed_condition.validate(self.emulator)
            condition = partial(typed_condition, self.emulator)
        is_met = False

        def test_condition() -> bool:
            """Test the condition on the current step, and remember the result in `is_met`."""
            nonlocal is_met
            event = self.last
            is_met = event is not None and condition(event)
            return is_met

        self._advance_until(test_condition, most)
        return is_met or (self.ended and test_condition())

    def run_for(self, seconds: float, most: float = float("inf")) -> None:
        """Continue for some seconds of real time, and for at most `most` steps.

        A live run stops when it becomes idle.
        """
        deadline = time.perf_counter() + seconds
        self._advance_until(lambda: time.perf_counter() >= deadline, most)

    def _advance_until(self, should_stop: Callable[[], bool], max_steps: float) -> None:
        """Continue for at most `max_steps` steps, and ask after each step whether to stop."""
        self.emulator.stop_condition = should_stop
        try:
            self._advance(self.position + max_steps)
        finally:
            self.emulator.stop_condition = None
        self._record_progress()

    def interrupt(self) -> None:
        """Stop a run that another thread is advancing."""
        self._was_interrupted |= self._is_advancing
        self.emulator.scheduler.interrupt()

    def _record_progress(self) -> None:
        self.branch.steps = max(self.branch.steps, self.position)

    # -- acting

    def do(self, line: str, *, as_shown: bool = False) -> Action:
        """Carry out an action as you would type it in the terminal, such as `"cut 0 1 | 2"`.

        At the end of a run, the action is carried out at the previous step. A run that was live,
        and so waited for you instead of ending, becomes live again. A request also makes a run live
        if a limit has stopped it.

        A crash or a restart strikes right at the step's message. With `as_shown`, the device first
        does the work that the window and the terminal show for this step, and a request to enter
        that directly follows another request is made in the same round. And if the lecture allows
        it, a run becomes live without starting over, and its finished devices come back.
        """
        action = parse_action(line)
        if as_shown and action.kind in ("crash", "restart", "pause"):
            action = replace(action, after_step=True)
        follows_request = self.last is not None and self.last.kind == "request"
        if as_shown and follows_request and (action.kind, action.method) == ("request", "enter"):
            action = replace(action, same_round=True)
        if not self.ended:
            return self._act_in_scene(action, as_shown)
        is_at_limit = self.emulator.stopped_by in ("rounds", "time")
        with self.rollback_on_error():
            self.back()
            if self._is_at_takeover():  # The action drops the search, which has ended the live run.
                self._fork(self.position, self.actions_leading_here())
            is_request_at_limit = is_at_limit and action.kind == "request"
            request_needs_time = is_request_at_limit and not self._needs_restart_to_go_live()
            should_be_live = self.has_been_live or request_needs_time
            can_go_live = not self.is_live and not self.emulator.timing.is_scheduled
            if should_be_live and can_go_live and action.kind != "live":
                self._act_in_scene(parse_action("live"), as_shown)
            return self._act_in_scene(action, as_shown)

    def _act_in_scene(self, action: Action, may_resume: bool) -> Action:
        """Carry out an action. With `may_resume`, first let the run go on live if it needs that."""
        if may_resume and self.can_resume:
            if action.kind == "live":
                return self.act("live", resumes=True)
            if self._needs_resumed_run(action):
                with self.rollback_on_error():
                    self.act("live", resumes=True)
                    action = self.act(action.kind, action.subject, **action.details)
                self.action_note = GOES_ON_LIVE_NOTE
                return action
        return self.act(action.kind, action.subject, **action.details)

    @property
    def can_resume(self) -> bool:
        """Whether the run can go on live from this step, with the devices that have finished."""
        from emulators.engine.simulation.live.obstacles import can_resume

        return self.position > 0 and can_resume(self.emulator, self.emulator.workload())

    def _needs_resumed_run(self, action: Action) -> bool:
        from emulators.engine.simulation.live import obstacles
        from emulators.engine.simulation.live.requests import find_request

        if action.kind not in ("request", "crash", "pause"):
            return False
        port = self.emulator.port_at(action.subject)
        workload = self.emulator.workload()
        if action.kind == "request":
            request = find_request(action.method, port.device, port.index, workload)
            if obstacles.needs_live_run(port, request, workload):
                return not obstacles.would_start_over(self.emulator, request, workload)
        return obstacles.would_come_back(self.emulator, port, workload)

    @contextmanager
    def rollback_on_error(self) -> Iterator[None]:
        """Return to the current branch and position if the block raises `UsageError`.

        This makes several actions atomic: if one is refused, the earlier ones are undone too.
        """
        branch = self.branch
        position = self.position
        actions = list(branch.actions)
        children = list(branch.children)
        try:
            yield
        except UsageError:
            branch.actions = actions
            branch.children = children
            self.action_note = ""
            self.go_to_branch(branch, position)
            raise

    def act(self, kind: str, subject: int = 0, **details: Any) -> Action:
        """Carry out an action at the current position. Raises `UsageError` if the action is not
        possible.

        `kind` is the word that you would type in the terminal, and `subject` is the number of a
        message or a device. Examples are `act("crash", 2, seconds=0.5)`,
        `act("cut", groups=[[0, 1], [2]])` and `act("lose", sender=0, destination=1)`.

        If the current branch already continues from here, the action opens a new branch.

        Some requests need a live run, in which the automatic clients are switched off. Such a
        request makes the run live. If a run can only be live from the start, it starts over in a
        new branch.
        """
        from emulators.engine.simulation.live.clients import NeedsLiveRun

        if self.ended:
            raise UsageError("the run is over; go back before you act")
        self.action_note = ""
        if self._was_interrupted:
            # The run may have stopped between two steps, but a replay will act at the earlier one.
            self.go_to_branch(self.branch, self.position)
        if kind == "live" and not details.get("resumes") and self._needs_restart_to_go_live():
            return self._start_over_live()
        if self._is_at_takeover():
            # The search's schedule would no longer fit the changed run, so the action goes into a
            # branch without that search.
            with self.rollback_on_error():
                self._fork(self.position, self.actions_leading_here())
                return self.act(kind, subject, **details)
        if kind != "end" and self._is_back_at_pending_action():
            # The user went back to before a request or a timeout took effect. Replace that action.
            with self.rollback_on_error():
                position = self.position
                self.undo()
                with suppress_output():
                    self.go_to(position)
                    if self.emulator.ended:  # Only the replaced action made the run this long.
                        self.back()
                return self.act(kind, subject, **details)
        try:
            return self._apply_action(kind, subject, **details)
        except NeedsLiveRun:
            with self.rollback_on_error():
                self.act("live")
                self.action_note = self.action_note or GOES_ON_LIVE_NOTE
                return self._apply_action(kind, subject, **details)

    def _start_over_live(self) -> Action:
        """Open a branch that is live from its start. At step 0, it keeps the actions so far."""
        has_begun = self.position > 0
        earlier_actions = [] if has_begun else self._actions_so_far()
        with self.rollback_on_error():
            self._fork(0, [LIVE_FROM_START])
            for action in earlier_actions:
                self.act(action.kind, action.subject, **action.details)
        self.action_note = RESTART_NOTE if has_begun else ""
        return LIVE_FROM_START

    def _is_at_takeover(self) -> bool:
        """Return whether a search takes over the branch at the current step.

        The search that a test case starts at the end of its story does not count.
        """
        actions = self._actions_so_far()
        if not actions or actions[-1].step != self.position:
            return False
        takeover = actions[-1].takeover
        return takeover is not None and not takeover.ends_story

    def actions_leading_here(self) -> list[Action]:
        """Return the actions up to the current step, without a search that takes over here."""
        actions = self._actions_so_far()
        return actions[:-1] if self._is_at_takeover() else actions

    def _is_back_at_pending_action(self) -> bool:
        """Return whether the user has gone back to a step at which their last action is pending.

        Only a request or a timeout can be pending, because these take effect some steps later.
        """
        has_gone_back = self.position < self.branch.steps
        if not has_gone_back or not self.emulator.awaits_effect:
            return False
        action = self._actions_so_far()[-1]
        if action.kind not in ("request", "timeout"):
            return False
        # An action that a step has shown stays, even if the device has yet to react.
        later_steps = list(filter(is_step_event, self.trace))[action.step :]
        return all(
            (step.kind, step.device) != (action.kind, action.subject) for step in later_steps
        )

    def _needs_restart_to_go_live(self) -> bool:
        """Return whether the run has to start over in order to become live.

        In a live run, the user's requests replace the work that the program generates by itself.
        Some programs can have that work switched off only before they start.
        """
        if self.has_been_live or self.emulator.timing.is_scheduled:
            return False
        return self.emulator.workload().needs_restart

    def _actions_so_far(self) -> list[Action]:
        return [action for action in self.branch.actions if action.step <= self.position]

    def undo(self) -> Action:
        """Undo the last action: go back to the step at which it was taken, in a branch without that
        action.
        """
        actions = self._actions_so_far()
        if not actions:
            raise UsageError(NOTHING_TO_UNDO)
        last_action = actions.pop()
        self._fork(last_action.step, actions)
        return last_action

    def leave_later_actions(self) -> None:
        """Stay at this step, but in a branch that has no actions after it."""
        actions = self._actions_so_far()
        if actions != self.branch.actions:
            self._fork(self.position, actions)

    def _fork(self, position: int, actions: list[Action]) -> None:
        """Move to a position in a branch like the current one, but with these actions."""
        self.go_to_branch(self._find_or_open_branch(self.branch, position, actions), position)

    def _find_or_open_branch(
        self, original: Branch, position: int, actions: list[Action]
    ) -> Branch:
        """Return a branch with the seed and the program of `original`, but with these actions.

        An existing branch is reused if it has reached the position. Otherwise one is opened.
        """
        for branch in (original, *self.branches()):
            is_same_run = _is_same_run(branch, original.seed, actions, original.program)
            if is_same_run and branch.steps >= position:
                return branch
        new_branch = self._new_branch(original, position, original.seed, actions)
        new_branch.program = original.program
        return new_branch

    def checkpoint(self) -> Checkpoint:
        """Return the current run and position, for `return_to`."""
        return Checkpoint(self.branch, tuple(self.branch.actions), self.position)

    def return_to(self, checkpoint: Checkpoint) -> None:
        """Replay the run of a checkpoint up to its position. The run prints its output again."""
        actions = list(checkpoint.actions)
        self.close()
        self.branch = self._find_or_open_branch(checkpoint.branch, checkpoint.position, actions)
        self._start_emulator()
        self._advance(checkpoint.position)
        self._record_progress()

    def _apply_action(self, kind: str, subject: int, **details: Any) -> Action:
        """Carry out an action and add it to the branch, forking if the branch already goes on."""
        check_message_class(details.get("message"))
        if details.pop("after_step", False) and self._can_complete_step(kind, subject, details):
            details["after_step"] = True
        action = self.emulator.act(kind, subject, **details)
        position = self.position
        if self.branch.steps > position:
            shared_actions = self._actions_so_far()
            self.branch = self._new_branch(self.branch, position, self.branch.seed, shared_actions)
            self.emulator.forget_plans()  # The later actions belong to the old branch.
        self.branch.actions.append(action)
        return action

    def _can_complete_step(self, kind: str, index: int, details: dict[str, Any]) -> bool:
        """Return whether a device can complete its step before a fault, without going beyond it.

        This is tried on a copy of the run. Raises `UsageError` if the fault is then impossible.
        """
        event = self.last
        if event is None or event.device != index:
            return False
        task = find_interrupted_task(self.emulator.ports[index])
        if task is None:
            return False
        if kind == "pause":  # Anywhere else, the device does that work anyway.
            # It goes on after a pause, so `receive_all` must not leave out a message.
            has_more = any(
                message.ready and message.envelope.destination == index
                for message in self.waiting()
            )
            return is_in_receive_all(task) and not has_more
        trace = Trace()
        with suppress_output(), closing(self.new_emulator(trace)) as copy:
            copy.advance(self.position)
            event_count = len(trace)
            completion = copy.complete_step(index)
            if copy.steps > self.position or copy.ports[index].ended:
                return False
            if event.kind == "send" and completion.has_reached_send and len(trace) == event_count:
                return False  # What changes between two sends is shown with the second.
            copy.act(kind, index, **details)
        return True

    def waiting(self) -> list[PendingMessage]:
        """Return the messages in transit, starting with those that can be received now. Each has
        its `serial` number and its `envelope`, and says whether it is `ready`.
        """
        return self.emulator.waiting()

    # -- branches

    def restart(self, seed: int | None = None, live: bool | None = None) -> None:
        """Start over with the same seed, or with another one.

        With `live`, the new run waits for your requests instead of running the automatic clients.
        By default, it is live if the current run has been live at any point so far.
        Raises `UsageError` if the program cannot be loaded any more, and then stays in the old run.
        """
        if seed is None:
            seed = self.branch.seed
        if live is None:
            live = self.has_been_live
        actions = [LIVE_FROM_START] if live else []
        previous_branch = self.branch
        previous_position = self.position
        self.close()
        old_branches = [self.root, *self.root.children]
        new_branch = self._new_branch(self.root, fork_step=0, seed=seed, actions=actions)
        self.branch = new_branch
        try:
            self._start_emulator()
        except UsageError:
            self.root.children.remove(new_branch)
            self.go_to_branch(previous_branch, previous_position)
            raise
        # Reuse an equal branch. We can tell only now, because starting has read the files again.
        for branch in old_branches:
            if branch.fork_step == 0 and _is_same_run(branch, seed, actions, new_branch.program):
                self.root.children.remove(new_branch)
                self.branch = branch
                break
        self.skip_set_up()

    def follow_search(self, actions: Sequence[Action], violation: StoredViolation | None) -> None:
        """Open the branch that a search from the current step has found, and go to its end.

        `actions` lists all actions of that branch, from the start of the run. `violation` is what
        the search found. It is None if the run's own properties detect the violation.
        """
        self.search_results[self.branch.seed, tuple(actions)] = violation
        self._fork(self.position, list(actions))
        self._advance()
        self._record_progress()

    def has_outdated_program(self) -> bool:
        """Return whether a file of the program has been edited since the branch loaded it."""
        branch = self.branch
        current_program = ProgramCode()
        with suppress_output():
            # Building an emulator reads the files again, and stores their code in the empty cache.
            self._make_emulator(branch.seed, list(branch.actions), [], current_program).close()
        # A file that the branch has never loaded does not count as edited.
        return any(branch.program.get(path, code) != code for path, code in current_program.items())

    def go_to_branch(self, branch: Branch, position: int) -> None:
        """Move to a position of any branch."""
        self.close()
        self.branch = branch
        with suppress_output():
            self._start_emulator()
            self._advance(min(position, branch.steps))
        self._record_progress()

    def new_emulator(self, *observers: object) -> SteppingEmulator:
        """Return a separate emulator for the current branch, which has not started yet."""
        branch = self.branch
        return self._make_emulator(
            branch.seed, list(branch.actions), list(observers), branch.program
        )

    def clone(self) -> Stepper:
        """Return a separate stepper at this step, without the later actions and other branches."""
        program = self.branch.program  # The files may have been edited since.

        def make(
            seed: int, actions: list[Action], observers: list[object], _: ProgramCode
        ) -> SteppingEmulator:
            return self._make_emulator(seed, actions, observers, program)

        clone = Stepper(make, self.branch.seed, self._actions_so_far())
        clone.go_to(self.position)
        return clone

    def branches(self) -> list[Branch]:
        """Return all branches in depth-first order, parents before their children."""
        branches = []
        stack = [self.root]
        while stack:
            branch = stack.pop()
            branches.append(branch)
            stack.extend(reversed(branch.children))
        return branches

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
        """The last position of the current branch that has been reached or has a bookmark."""
        bookmarked_steps = [bookmark.step for bookmark in self.bookmarks.on_branch(self.branch)]
        return max([self.branch.steps, *bookmarked_steps])

    def branch_of(self, bookmark: Bookmark) -> Branch:
        """Return a branch that reaches a bookmark. If there is none, open one."""
        matching_branches = [branch for branch in self.branches() if bookmark.is_on(branch)]
        if matching_branches:
            branch = matching_branches[0]
        else:
            # The new branch leaves the root branch at the first action in which the two differ.
            # If their seeds differ, or their actions are the same, it leaves at step 0.
            fork_step = 0
            if bookmark.seed == self.root.seed:
                differing_actions = set(self.root.actions) ^ set(bookmark.actions)
                fork_step = min((action.step for action in differing_actions), default=0)
            branch = self._new_branch(self.root, fork_step, bookmark.seed, list(bookmark.actions))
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
