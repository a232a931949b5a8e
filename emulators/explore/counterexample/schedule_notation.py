"""Schedules as text for ``--schedule``: which device continues, and with which message.

    0             device 0 goes on
    1<0           device 1 receives what device 0 sent to it first, of what is on its way
    1<0.2         … the message after the next two
    1-            device 1 looks for a message and finds none
    1@            an alarm of device 1 rings
    1(1,0)        device 1 goes on; of two draws the alternatives 1 and 0 are taken
    0~            device 0 crashes
    0~2           device 0 goes on, and crashes before it sends its third message
    0^            device 0 restarts
    0^2, 0^2+     device 0 goes on, and restarts before it sends its third message; right after
    x1<0, +1<0    the message is lost, comes twice
    0:1           the second task of device 0 goes on
    0*3           three times the same

A run in rounds has ``rounds 5: (1) 1<0 (0)*2``: their number, and only the steps with a choice.
Each draw is a step of its own there.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import groupby
from typing import Any, NamedTuple

from emulators.base import input_limits
from emulators.base.usage_error import UsageError
from emulators.explore.device.message_table import MessageTable
from emulators.explore.transition import ScheduleStep, Transition
from emulators.simulation.timing.untimed import FAULTS_AT_SEND, RESTART_AFTER

CONSTRUCTION_STEP = ScheduleStep("draw")
"""The first step of every schedule: the construction of the devices, with its draws."""


class MessagePosition(NamedTuple):
    """Name of a message in a schedule, by which another run can find it again.

    So many messages of its `sender` were sent `index_in_channel` it and are not received yet. With a `class_name`,
    only those of its class count (`index_in_class`), so that steps with other messages can be left out.
    """

    sender: int
    index_in_channel: int
    class_name: str = ""
    index_in_class: int = 0


class StepSchedule(NamedTuple):
    """The steps of a run, and its number of rounds if it is synchronous."""

    steps: Sequence[ScheduleStep]
    rounds: int = 0

    @property
    def length(self) -> int:
        """The number of rounds, or of moves after the construction of the devices."""
        return self.rounds or len(self.steps) - 1

    def __str__(self) -> str:
        words = filter(None, (format_step(step, bool(self.rounds)) for step in self.steps))
        runs = ((word, len([*same])) for word, same in groupby(words))
        text = " ".join(word if times == 1 else f"{word}*{times}" for word, times in runs)
        return f"rounds {self.rounds}: {text}" if self.rounds else text


def schedule_from_path(
    path: Iterable[Transition], table: MessageTable, in_rounds: bool
) -> StepSchedule:
    """Return the steps of a path of the search, with positions in place of message numbers."""
    steps, rounds = [CONSTRUCTION_STEP], 0
    in_transit: list[int] = []
    arrived: Counter[int] = Counter()
    for transition in path:
        outputs = transition.outputs
        in_transit += [one.subject for one in outputs if one.kind in ("send", "duplicate")]
        for step in transition.steps:
            if step.message is not None:
                channel = sender, _ = table.senders[step.message], step.device
                earlier = in_transit[: in_transit.index(step.message)]
                channels = [(table.senders[one], table.destinations[one]) for one in earlier]
                if step.kind != "duplicate":
                    in_transit.remove(step.message)
                arrived[step.device] -= 1
                if not in_rounds or arrived[step.device]:  # the last one of a round is no choice
                    steps.append(
                        step._replace(message=MessagePosition(sender, channels.count(channel)))
                    )
            elif step.kind == "round":
                rounds += 1
                arrived = Counter(table.destinations[one] for one in in_transit)
            elif step.kind == "draw" and not in_rounds:
                last = steps[-1]._replace(draws=steps[-1].draws + step.draws)
                sends = last.sends + step.sends
                steps[-1] = (
                    last if last.stop_kind else last._replace(sends=sends, stop_kind=step.stop_kind)
                )
            elif step.kind == "draw" or not in_rounds:
                steps.append(step)
    return StepSchedule(steps, rounds)


def format_step(step: ScheduleStep, in_rounds: bool = False) -> str:
    """Return a step as a word of a schedule."""
    mark = {"lose": "x", "duplicate": "+"}.get(step.kind, "")
    task = f":{step.task}" if step.task else ""
    text = f"{mark}{step.device}{task}" if step.kind != "draw" else ""
    if position := step.message:
        text += f"<{position.sender}" + (
            f".{position.index_in_channel}" if position.index_in_channel else ""
        )
    text += {"nothing": "-", "alarm": "@", **_SIGNS}.get(step.kind, "")
    if any(step.draws) or (step.draws and in_rounds):
        text += f"({','.join(map(str, step.draws))})"
    if step.stop_kind:
        text += f"{_SIGNS[FAULTS_AT_SEND[step.stop_kind]]}{step.sends}{'+' * (step.stop_kind == RESTART_AFTER)}"
    return text


_SIGNS = {"crash": "~", "restart": "^"}
_WORD = re.compile(
    r"(?P<mark>[x+]?)(?P<device>\d+)?(:(?P<task>\d+))?(<(?P<sender>\d+)(\.(?P<before>\d+))?)?"
    r"(?P<what>[-@^]?)(\((?P<draws>\d+(,\d+)*)\))?"
    r"((?P<stop>[~^])((?P<sends>\d+)(?P<after>\+?))?)?(\*(?P<times>\d+))?"
)
_MARKS = {"x": "lose", "+": "duplicate", "-": "nothing", "@": "alarm", "^": "restart"}
_STOPS = {"~": "crash", "^": "restart", "^+": RESTART_AFTER}
_ROUNDS = re.compile(r"rounds ([1-9]\d{0,8}):")


def parse_schedule(text: str) -> StepSchedule:
    """Parse the text of ``--schedule``. Raises `UsageError` for a step that cannot be read."""
    rounds, steps = _ROUNDS.match(text), [CONSTRUCTION_STEP]
    for place, word in enumerate(text[rounds.end() if rounds else 0 :].split(), start=1):
        read = _WORD.fullmatch(word)
        step = _parse_step(read.groupdict()) if read is not None else None
        if read is None or step is None:
            raise UsageError(f"--schedule: step {place}, {word!r}, cannot be read; {_EXAMPLES}")
        if step.kind == "draw" and not rounds:
            steps[0] = step
        else:
            times = int(read["times"] or 1)
            input_limits.check_limit(
                len(steps) - 1 + times, input_limits.MAX_SCHEDULE_STEPS, _STEPS
            )
            steps += [step] * times
    input_limits.check_limit(
        int(rounds[1]) if rounds else 0, input_limits.MAX_SCHEDULE_STEPS, _STEPS
    )
    return StepSchedule(steps, int(rounds[1]) if rounds else 0)


_STEPS = "steps or rounds in --schedule"
_EXAMPLES = (
    "0: device 0 continues; 1<0: device 1 receives from 0; 1-: it finds nothing; 0~: crashes"
)


def _parse_step(read: dict[str, Any]) -> ScheduleStep | None:
    draws = tuple(map(int, read["draws"].split(","))) if read["draws"] else ()
    if read["device"] is None:
        return CONSTRUCTION_STEP._replace(draws=draws) if draws else None
    if read["mark"] and read["sender"] is None:
        return None
    kind = _MARKS.get(read["mark"] or read["what"]) or ("message" if read["sender"] else "go")
    stop = _STOPS.get(f"{read['stop']}{read['after'] or ''}", "")
    if read["stop"] and not stop:
        return None
    if stop and read["sends"] is None:
        kind, stop = stop, ""
    device, task, sends = (int(read[name] or 0) for name in ("device", "task", "sends"))
    message = (
        MessagePosition(int(read["sender"]), int(read["before"] or 0)) if read["sender"] else None
    )
    return ScheduleStep(kind, device, task, message, draws, sends, stop)
