"""Scheduling policies, which take the decisions of an ordinary run in place of a random generator.

An untimed run asks for every decision in the same way: it wants a number below some count. A
policy works out what the question is about (the next action, a fault at a send, or a random draw of
the program), answers it, and writes the answer down as a step of a schedule.

The policies here repeat a schedule or a recording. `default_search` has one that decides at random.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Sequence
from typing import Any

from emulators.engine.events.envelopes import (
    CLASS,
    DESTINATION,
    SENDER,
    SERIAL,
    RawEnvelope,
    as_envelope,
)
from emulators.engine.kernel.decisions import ReplayDiverged
from emulators.engine.scenarios.schedule_options import (
    HAS_WORK_CHOICES,
    ScheduleOptions,
    representative_draw,
)
from emulators.engine.simulation.timing.untimed import FAULTS_AT_SEND, EnabledAction
from emulators.execution.runs.config import RunConfig
from emulators.search.explore.counterexample.schedule_notation import (
    CONSTRUCTION_STEP,
    MessagePosition,
    format_step,
)
from emulators.search.explore.transition import ScheduleStep

_MAX_DRAWS_AT_ONE_TIME = 10_000
"""A loop that draws until it gets a new value, as `random.sample` does, may never end under a
policy, which offers only a few values. That is not the program's fault."""


class EndOfSchedule(ReplayDiverged):
    """Raised to end a run. If there is a message, it says which step was not possible."""


def is_scheduled_in_rounds(config: RunConfig) -> bool:
    """Return whether a policy would schedule this run in synchronous rounds.

    If the policy takes over in the middle of the run, only the part after the takeover counts.
    """
    takeover = config.takeover
    return config.type == "sync" if takeover is None else takeover.in_rounds


class SchedulingPolicy:
    """The base class of policies. It takes the decisions of one run, and records them as steps."""

    def __init__(self, config: RunConfig) -> None:
        self.bounds = (config.latest_plan or ScheduleOptions()).bounds
        self.in_rounds = is_scheduled_in_rounds(config)
        self.steps = [CONSTRUCTION_STEP]
        """The schedule of the run so far."""
        self.emulator: Any = None
        """The simulation. It is None while the devices are being constructed."""
        self.should_end: Callable[[], object] = lambda: False
        """The run ends as soon as this returns a true value."""
        self._draws_by_time: Counter[int] = Counter()
        self._prepared_decision: int | None = None
        """A decision that `limit_work` has already taken, for the next call of `decide`."""

    def choose_action(self, menu: Sequence[EnabledAction], count: int) -> int:
        """Return the index of the next action in `menu`, which lists the possible ones.

        `count` is the number of valid answers. If it exceeds the length of the menu, the answer
        `len(menu)` is valid too, and means that no fault happens.
        """
        raise NotImplementedError

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Return whether the running device crashes or restarts at its current send.

        `stop` says which, and is one of the `FAULTS_AT_SEND`. `sends` is the number of messages
        that the device has already sent in this step.
        """
        raise NotImplementedError

    def draw(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1, for a random draw of the program."""
        raise NotImplementedError

    def choose_in_round(self, count: int) -> int:
        """Take a decision in a synchronous run, and return a number below `count`.

        The run may be asking for a random draw or for a message from an inbox. The policy cannot
        tell which, so it records either as a draw in a step of its own.
        """
        self.steps.append(ScheduleStep("draw"))
        return self._draw_and_record(count)

    def decide(self, count: int) -> int:
        """Take the next decision of the run, a number below `count`, and record it in `steps`.

        Without rounds, the simulation says what it is asking for: the next action (``move``),
        whether a device stops at a send, or otherwise a random draw of the program.
        """
        # Hot path: a random run calls this for every move.
        if self.in_rounds:
            decision = self._prepared_decision  # set if `limit_work` has already decided
            if decision is None:
                return self.choose_in_round(count)
            self._prepared_decision = None
            return decision

        # There is no emulator yet while the constructors of the devices run. They can only draw.
        decision_kind = self.emulator.timing.decision_kind if self.emulator is not None else ""
        if decision_kind == "move":
            if self.should_end():
                raise EndOfSchedule
            menu = self.emulator.timing.enabled
            choice = self.choose_action(menu, count)
            if choice < len(menu):  # A higher choice declines the faults on the menu.
                self.steps.append(self._step_for_action(menu[choice]))
            return choice
        if decision_kind in FAULTS_AT_SEND:
            return self._decide_fault_at_send(decision_kind)
        return self._draw_and_record(count)

    def _decide_fault_at_send(self, fault: str) -> int:
        """Return 1 if the sending device stops here, and note that in its step. Else return 0."""
        earlier_sends = self.emulator.timing.sends_in_move - 1  # without the current send
        if not self.should_stop_device(fault, earlier_sends):
            return 0
        self.steps[-1] = self.steps[-1]._replace(sends=earlier_sends, stop_kind=fault)
        return 1

    def _draw_and_record(self, count: int) -> int:
        """Take a random draw with `count` outcomes, add it to the current step, and return it.

        A search tries at most `bounds.most` of the outcomes, so a run does the same. The step
        stores which of these alternatives was taken, rather than the outcome itself.
        """
        alternative = self.draw(min(count, self.bounds.most))
        step = self.steps[-1]
        self.steps[-1] = step._replace(draws=(*step.draws, alternative))
        return representative_draw(alternative, count, self.bounds.most)

    def _count_invented_draw(self) -> None:
        """Count a draw that no schedule has prescribed, and end the run after too many at once."""
        if self.emulator is None:  # A run cannot be ended while its devices are constructed.
            return
        self._draws_by_time[self.emulator.time] += 1
        if self._draws_by_time[self.emulator.time] > _MAX_DRAWS_AT_ONE_TIME:
            raise EndOfSchedule("a device keeps drawing random numbers")

    def limit_work(self) -> None:
        """Limit how often a `WorkerDevice` gets work in a synchronous run, as the search does.

        A worker asks for work with a random draw, so this replaces the emulator's `draw` with a
        wrapper that applies the bounds.
        """
        original_draw: Callable[[int], int] = self.emulator.draw
        work_counts: Counter[int] = Counter()

        def limited_draw(count: int) -> int:
            # The draw of whether a device has work is recognized by its number of alternatives.
            if count == HAS_WORK_CHOICES:
                task = self.emulator.scheduler.current_task()
                device = task.owner.index if task is not None else -1  # -1: outside any device
                gets_work = self.bounds.draw_work(work_counts[device], self.choose_in_round)
                work_counts[device] += gets_work
                # `original_draw` calls `decide`, which returns this, so the draw is recorded.
                self._prepared_decision = gets_work
            return original_draw(count)

        self.emulator.draw = limited_draw

    def _step_for_action(self, action: EnabledAction) -> ScheduleStep:
        """Return the step for an action of this run, in a form that another run can repeat.

        An action names its message by a serial number, which differs between runs. The step names
        it by its position among the waiting messages from the same sender.
        """
        kind, device, task, chosen_serial = action
        if chosen_serial is None:
            return ScheduleStep(kind, device, task)
        inbox = self.emulator.ports[device].inbox
        chosen = next((envelope for envelope in inbox if envelope[SERIAL] == chosen_serial), None)
        if chosen is None:
            return ScheduleStep(kind, device, task, self._earlier_position(device, chosen_serial))
        chosen_sender = chosen[SENDER]
        class_name = chosen[CLASS].__name__
        earlier_classes = [
            envelope[CLASS].__name__
            for envelope in inbox
            if envelope[SENDER] == chosen_sender and envelope[SERIAL] < chosen_serial
        ]
        position = MessagePosition(
            chosen_sender,
            len(earlier_classes),  # the index in the channel
            class_name,
            earlier_classes.count(class_name),  # the index among messages of its class
        )
        return ScheduleStep(kind, device, task, position)

    def action_of(self, step: ScheduleStep) -> EnabledAction:
        """Return the action of this run that a step of a schedule describes.

        The action's `subject` is the serial number of the step's message. It is None if the step
        has no message, or if that message is not in the inbox.
        """
        serial = None
        if step.message is not None and step.device in self.emulator.ports:
            is_earlier = step.message.index_in_channel < 0
            inbox = self.emulator.ports[step.device].inbox
            messages = self._earlier_messages(step.device) if is_earlier else inbox
            serial = _find_serial(messages, step.message)
        return EnabledAction(step.kind, step.device, step.task, serial)

    def _earlier_messages(self, device: int) -> list[RawEnvelope]:
        """Return the messages that a device had received when the schedule took over the run."""
        earlier = () if self.in_rounds else self.emulator.timing.earlier_messages
        return [envelope for envelope in earlier if envelope[DESTINATION] == device]

    def _earlier_position(self, device: int, serial: int) -> MessagePosition:
        """Return the position of a message that `device` received before the schedule took over.

        The index is negative, because it counts back from the sender's latest such message.
        """
        earlier = self._earlier_messages(device)
        sender = next(envelope[SENDER] for envelope in earlier if envelope[SERIAL] == serial)
        channel = [envelope[SERIAL] for envelope in earlier if envelope[SENDER] == sender]
        return MessagePosition(sender, channel.index(serial) - len(channel))


def _find_serial(inbox: Sequence[RawEnvelope], position: MessagePosition) -> int | None:
    """Return the serial number of the message at a position, or None if there is none.

    A position counts the messages from one sender, oldest first. If it has a class name, it counts
    only the messages of that class.
    """
    serials = sorted(
        envelope[SERIAL]
        for envelope in inbox
        if envelope[SENDER] == position.sender
        and (not position.class_name or envelope[CLASS].__name__ == position.class_name)
    )
    index = position.index_in_class if position.class_name else position.index_in_channel
    return serials[index] if -len(serials) <= index < len(serials) else None


class ReplayPolicy(SchedulingPolicy):
    """A policy that repeats the steps of a schedule, with or without rounds.

    A step that is not possible is skipped, or ends the run if the policy is `strict`. A draw that
    the schedule does not mention takes its first alternative.
    """

    def __init__(
        self, config: RunConfig, steps: Sequence[ScheduleStep], strict: bool = False
    ) -> None:
        super().__init__(config)
        self._strict = strict
        self._remaining_steps = deque(steps)
        self._advance()  # The first step has the draws of the devices' constructors.

    def _advance(self) -> ScheduleStep:
        """Make the next step of the schedule the current one, and return it."""
        self._current_step = self._remaining_steps.popleft()
        self._remaining_draws = iter(self._current_step.draws)
        return self._current_step

    def _reject_if_strict(self, step: ScheduleStep) -> None:
        """End the run at a step that is not possible, unless such steps may be skipped."""
        if self._strict:
            raise EndOfSchedule(
                f"its move {len(self.steps)}, {format_step(step)!r}, is not possible"
            )

    def choose_action(self, menu: Sequence[EnabledAction], count: int) -> int:
        """Return the index in `menu`, the list of possible actions, of the schedule's next step.

        An impossible step ends a strict replay, and is skipped otherwise. After the last step,
        `choose_after_schedule` decides.
        """
        while self._remaining_steps:
            step = self._advance()
            action = self.action_of(step)
            if action in menu:
                return menu.index(action)
            self._reject_if_strict(step)
        # The draws and the fault of the last step must not apply to any later action.
        self._current_step = CONSTRUCTION_STEP
        self._remaining_draws = iter(())
        return self.choose_after_schedule(menu)

    def choose_after_schedule(self, menu: Sequence[EnabledAction]) -> int:
        """End the run, because the schedule is used up. A subclass may choose an action instead."""
        raise EndOfSchedule

    def choose_in_round(self, count: int) -> int:
        """Replay the next decision of a synchronous run, which has `count` alternatives.

        The run asks in the same way for a random draw and for one of the `count` messages in an
        inbox, so the next step determines which it is. For a message, the result is its index in
        the inbox. After the last step, every decision is treated as a draw.
        """
        while self._remaining_steps:
            step = self._advance()
            if step.kind == "draw":
                # The base class calls `draw`, which returns the value stored in this step.
                return super().choose_in_round(count)
            index = self._index_in_inbox(step, count)
            if index is not None:
                self.steps.append(step)
                return index
            self._reject_if_strict(step)
        return super().choose_in_round(count)

    def _index_in_inbox(self, step: ScheduleStep, count: int) -> int | None:
        """Return the index in its inbox of the message that a step receives.

        Returns None if the step does not fit a choice among `count` messages.
        """
        if self.emulator is None or step.kind != "message":
            return None
        serial = self.action_of(step).subject
        if serial is None:
            return None
        inbox = self.emulator.ports[step.device].inbox
        if len(inbox) != count:
            return None
        return [as_envelope(envelope).serial for envelope in inbox].index(serial)

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Return whether the current step has the fault `stop` after exactly `sends` messages."""
        return stop == self._current_step.stop_kind and sends == self._current_step.sends

    def draw(self, count: int) -> int:
        """Return the next draw of the current step, or 0 if the step has no more draws.

        The result is capped at `count` - 1, because a changed run may have fewer alternatives.
        """
        alternative = next(self._remaining_draws, None)
        if alternative is None:
            self._count_invented_draw()
            return 0
        return min(alternative, count - 1)


class RecordedPolicy(SchedulingPolicy):
    """A policy that repeats the decisions of a recording, in order to recover its schedule."""

    def __init__(self, config: RunConfig) -> None:
        super().__init__(config)
        self._remaining_decisions = iter((config.takeover or config).decisions)

    def choose_action(self, menu: Sequence[EnabledAction], count: int) -> int:
        """Return the next recorded decision, which is the index of an action in `menu`."""
        return self.draw(count)

    def should_stop_device(self, stop: str, sends: int) -> bool:
        """Return whether the device crashed or restarted at this send in the recording.

        The decisions are replayed in order, so `stop` and `sends` are not needed.
        """
        return bool(self.draw(2))  # The decision is 0 for "no" and 1 for "yes".

    def draw(self, count: int) -> int:
        """Return which of `count` alternatives the next recorded decision stands for."""
        decision = next(self._remaining_decisions, 0)
        if isinstance(decision, float):
            # The call of `BoundedDecisions.random` was recorded as alternative / count.
            decision = round(decision * count)
        return min(decision, count - 1)
