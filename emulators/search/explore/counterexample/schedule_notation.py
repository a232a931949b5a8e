"""Schedules, and their text form for ``--schedule``: which device continues, with which message.

    0             device 0 continues
    1<0           device 1 receives the oldest message in transit from device 0
    1<0.2         the same, but it skips the two oldest messages
    1-            device 1 checks for a message and finds none
    1@            a timer of device 1 fires
    1(1,0)        device 1 continues, and its two random draws take the alternatives 1 and 0
    0~            device 0 crashes
    0~2           device 0 continues, and crashes before it sends its third message
    0^            device 0 restarts
    0^2, 0^2+     device 0 continues, and restarts before (or right after) its third send
    x1<0, +1<0    the message is lost, or duplicated
    +1<0.-2       in a search from a situation: the last but one earlier message is duplicated
    0:1           the second task of device 0 continues
    0*3           the same move three times

A synchronous run is written as ``rounds 5: (1) 1<0 (0)*2``: the number of rounds, followed by only
those moves in which there is a choice. There, each draw is a move of its own.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import groupby
from typing import NamedTuple

from emulators.engine.simulation.timing.untimed import FAULTS_AT_SEND, RESTART_AFTER
from emulators.search.explore.device.message_table import MessageTable
from emulators.search.explore.transition import IN_TRANSIT, ScheduleStep, Transition
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError

CONSTRUCTION_STEP = ScheduleStep("draw")
"""The first step of every schedule: the construction of the devices, with its draws."""

_PREFIX_BY_KIND = {"lose": "x", "duplicate": "+"}
_SUFFIX_BY_KIND = {"nothing": "-", "alarm": "@", "crash": "~", "restart": "^"}
_KIND_BY_SIGN = {"x": "lose", "+": "duplicate", "-": "nothing", "@": "alarm", "^": "restart"}
_STOP_KIND_BY_SIGN = {"~": "crash", "^": "restart", "^+": RESTART_AFTER}

_ROUNDS_PATTERN = re.compile(r"rounds ([1-9]\d{0,8}):")
_STEP_PATTERN = re.compile(
    r"""
    (?P<prefix>[x+]?)
    (?P<device>\d+)?
    (:(?P<task>\d+))?
    (<(?P<sender>\d+)(\.(?P<skipped>-?\d+))?)?
    (?P<suffix>[-@^]?)
    (\((?P<draws>\d+(,\d+)*)\))?
    ((?P<stop>[~^])((?P<sends>\d+)(?P<after>\+?))?)?
    (\*(?P<times>\d+))?
    """,
    re.VERBOSE,
)
_SYNTAX_HINT = (
    "0: device 0 continues; 1<0: device 1 receives from 0; 1-: it finds nothing; 0~: crashes"
)


class MessagePosition(NamedTuple):
    """Identifies a message in transit in such a way that another run can find it again."""

    sender: int
    index_in_channel: int
    """How many older messages from the same sender to the same device are still in transit.

    A negative index counts backward through the messages that were received before the search.
    """
    class_name: str = ""
    """If this is set, the message is identified by `index_in_class` instead.

    That position stays valid when shrinking leaves out steps with messages of other classes.
    """
    index_in_class: int = 0
    """How many of the older messages have the same class."""


class StepSchedule(NamedTuple):
    """The steps of a run, and its number of rounds if it is synchronous."""

    steps: Sequence[ScheduleStep]
    rounds: int = 0

    @property
    def length(self) -> int:
        """The number of rounds, or else the number of moves after the devices are constructed."""
        if self.rounds:
            return self.rounds
        return len(self.steps) - 1

    def __str__(self) -> str:
        words = [format_step(step, in_rounds=self.rounds > 0) for step in self.steps]
        compressed = []
        for word, repetitions in groupby(word for word in words if word):
            count = len(list(repetitions))
            compressed.append(word if count == 1 else f"{word}*{count}")
        text = " ".join(compressed)
        return f"rounds {self.rounds}: {text}" if self.rounds else text


def schedule_from_path(
    path: Iterable[Transition],
    table: MessageTable,
    in_rounds: bool,
    earlier_messages: Sequence[Sequence[int]] = (),
) -> StepSchedule:
    """Convert a path of the search to a schedule that an ordinary run can follow.

    `earlier_messages` lists, for each device, the messages that it received before the search
    began. The path may duplicate one of them.
    """
    builder = _ScheduleBuilder(table, in_rounds, earlier_messages)
    for transition in path:
        builder.add_transition(transition)
    return StepSchedule(builder.steps, builder.rounds)


class _ScheduleBuilder:
    """Collects the steps of a path, and tracks the messages in transit to find their positions."""

    def __init__(
        self, table: MessageTable, in_rounds: bool, earlier_messages: Sequence[Sequence[int]]
    ) -> None:
        self._earlier_messages = earlier_messages
        self.steps = [CONSTRUCTION_STEP]
        self.rounds = 0
        self._table = table
        self._in_rounds = in_rounds
        self._in_transit: list[int] = []  # message numbers, oldest first
        self._unread_in_round: Counter[int] = Counter()  # by destination

    def add_transition(self, transition: Transition) -> None:
        """Append a transition's steps to the schedule, except where a run would have no choice."""
        for kind, subject in transition.outputs:
            is_sent = kind == "send" and subject not in self._table.blocked
            if is_sent or kind == IN_TRANSIT:
                self._in_transit.append(subject)
        for step in transition.steps:
            if step.kind == "duplicate" and step.message not in self._in_transit:
                self._add_duplicate_of_earlier_message(step)
            elif step.message is not None:
                self._add_message_step(step)
            elif step.kind == "round":
                self.rounds += 1
                destinations = self._table.destinations
                self._unread_in_round = Counter(destinations[number] for number in self._in_transit)
            elif self._in_rounds:
                # In rounds, every device takes its turn, so only its draws are decisions.
                if step.kind == "draw":
                    self.steps.append(step)
            elif step.kind == "draw":
                self._merge_into_last_step(step)
            else:
                self.steps.append(step)

    def _add_message_step(self, step: ScheduleStep) -> None:
        """Add a step that receives, loses or duplicates a message, with the message's position."""
        table = self._table
        sender = table.senders[step.message]
        older = self._in_transit[: self._in_transit.index(step.message)]
        older_in_channel = [
            number
            for number in older
            if table.senders[number] == sender and table.destinations[number] == step.device
        ]
        if step.kind == "duplicate":
            self._in_transit.append(step.message)
        else:
            self._in_transit.remove(step.message)
        self._unread_in_round[step.device] -= 1
        if self._in_rounds and self._unread_in_round[step.device] == 0:
            return  # A schedule lists only choices, and the last message of a round leaves none.
        position = MessagePosition(sender, index_in_channel=len(older_in_channel))
        self.steps.append(step._replace(message=position))

    def _add_duplicate_of_earlier_message(self, step: ScheduleStep) -> None:
        """Add a step that duplicates a message which was received before the search began."""
        senders = self._table.senders
        sender = senders[step.message]
        earlier = self._earlier_messages[step.device]
        channel = [number for number in earlier if senders[number] == sender]
        index_from_end = channel.index(step.message) - len(channel)
        self._in_transit.append(step.message)
        self.steps.append(step._replace(message=MessagePosition(sender, index_from_end)))

    def _merge_into_last_step(self, draw: ScheduleStep) -> None:
        """Append a draw to the last step, which is the step during which it happens.

        The device may crash or restart at a send after the draw. The step takes over that fault
        too, unless it already has one.
        """
        last = self.steps[-1]
        last = last._replace(draws=last.draws + draw.draws)
        if not last.stop_kind:
            last = last._replace(sends=last.sends + draw.sends, stop_kind=draw.stop_kind)
        self.steps[-1] = last


def format_step(step: ScheduleStep, in_rounds: bool = False) -> str:
    """Return a step as one word of a schedule, or "" for a draw that need not be written."""
    text = ""
    if step.kind != "draw":
        text += _PREFIX_BY_KIND.get(step.kind, "") + str(step.device)
        if step.task:
            text += f":{step.task}"
    position = step.message
    if position is not None:
        text += f"<{position.sender}"
        if position.index_in_channel:
            text += f".{position.index_in_channel}"
    text += _SUFFIX_BY_KIND.get(step.kind, "")
    # Draws default to 0. In rounds they are written anyway, because each is a step of its own.
    if any(step.draws) or (step.draws and in_rounds):
        text += f"({','.join(map(str, step.draws))})"
    if step.stop_kind:
        fault = FAULTS_AT_SEND[step.stop_kind]
        text += f"{_SUFFIX_BY_KIND[fault]}{step.sends}"
        if step.stop_kind == RESTART_AFTER:
            text += "+"
    return text


def parse_schedule(text: str) -> StepSchedule:
    """Parse the argument of ``--schedule``. Raises `UsageError` if it is malformed or too long."""
    rounds = 0
    header = _ROUNDS_PATTERN.match(text)
    if header is not None:
        rounds = int(header[1])
        text = text[header.end() :]

    steps = [CONSTRUCTION_STEP]
    for number, word in enumerate(text.split(), start=1):
        match = _STEP_PATTERN.fullmatch(word)
        step = _parse_step(match) if match is not None else None
        if match is None or step is None:
            raise UsageError(f"--schedule: move {number}, {word!r}, cannot be read; {_SYNTAX_HINT}")
        if step.kind == "draw" and not rounds:
            steps[0] = step  # Without rounds, only the constructors draw outside a device's step.
        else:
            repetitions = int(match["times"] or 1)
            _check_length(len(steps) - 1 + repetitions)
            steps += [step] * repetitions
    _check_length(rounds)
    return StepSchedule(steps, rounds)


def _check_length(length: int) -> None:
    """Raise `UsageError` if a schedule has too many moves or rounds."""
    limit = input_limits.MAX_SCHEDULE_STEPS
    input_limits.check_limit(length, limit, "moves or rounds in --schedule")


def _parse_step(match: re.Match[str]) -> ScheduleStep | None:
    """Return the step for a match of `_STEP_PATTERN`, or None if its parts do not fit together.

    A sign before or after the step gives its kind: ``x1<0`` loses a message, and ``1-`` finds none.
    A stop is a crash or restart of the device: ``0~2`` crashes it after two sends.
    """
    draws = tuple(map(int, match["draws"].split(","))) if match["draws"] else ()
    if match["device"] is None:
        return ScheduleStep("draw", draws=draws) if draws else None
    if match["prefix"] and match["sender"] is None:
        return None  # Only a message can be lost or duplicated.

    sign = match["prefix"] or match["suffix"]
    if sign:
        kind = _KIND_BY_SIGN[sign]
    elif match["sender"]:
        kind = "message"
    else:
        kind = "go"

    stop_kind = ""
    if match["stop"]:
        stop_sign = match["stop"] + (match["after"] or "")
        if stop_sign not in _STOP_KIND_BY_SIGN:
            return None
        if match["sends"] is None:
            kind = _STOP_KIND_BY_SIGN[stop_sign]  # The fault is the whole step, as in ``0~``.
        else:
            stop_kind = _STOP_KIND_BY_SIGN[stop_sign]

    message = None
    if match["sender"]:
        message = MessagePosition(int(match["sender"]), int(match["skipped"] or 0))
    return ScheduleStep(
        kind,
        device=int(match["device"]),
        task=int(match["task"] or 0),
        message=message,
        draws=draws,
        sends=int(match["sends"] or 0),
        stop_kind=stop_kind,
    )
