"""Reasons for what a device does with a message: the condition that decided whether it sends.

Nothing is guessed: a condition is told only if the device would have sent something, or not, had it
been otherwise, and with the values that it had.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Callable, Iterable
from functools import lru_cache
from types import FrameType
from typing import Any

from emulators.inspection.attributes import variables_of
from emulators.inspection.safe_evaluation import is_true_in_frame
from emulators.MessageStub import MessageStub
from emulators.visualization.narration.condition_text import in_words
from emulators.visualization.narration.guarded_calls import is_of_program, stack
from emulators.visualization.narration.program_text import (
    Test,
    program_in,
    senders_of,
    tests_around,
)

NO_ANSWER = "sends nothing"
_MOST_NOTED = 2000
Outcome = tuple[bool, str]
"""Whether a condition was true, and in words why."""


def _is_program(frame: FrameType) -> bool:
    return is_of_program(frame.f_code.co_filename)


@lru_cache(maxsize=1024)
def _is_trivial(test: ast.expr) -> bool:
    """Return whether a condition only asks whether there is a value."""
    return ast.unparse(test).removesuffix(" is not None").isidentifier()


class Handling:
    """What a device does with messages: the last condition that has kept it from sending.

    It traces the program between `start` and `stop`. Messages are known by the numbers of the steps
    in which they are received. `on_line` hears of each traced frame and its event, and returns
    whether the line is outside the work on any one message.
    """

    def __init__(
        self, device: Any, on_line: Callable[[FrameType, str], bool] = lambda frame, event: False
    ) -> None:
        self._tell_line = on_line
        kind: Any = type(device)
        self._device, self._senders = device, senders_of(kind)
        self._frames: list[FrameType] = []
        self._is_tracing = False
        self._awaited = 0
        self._steps: dict[int, MessageStub] = {}
        self._reasons: dict[int, tuple[int, str]] = {}
        self._messages: dict[int, MessageStub] = {}
        self._answered: set[int] = set()
        self._followed: set[int] = set()
        self._kept: set[int] = set()
        self._queued: set[int] = set()
        self._outcomes: dict[ast.expr, Outcome | None] = {}
        self._noted = 0

    def receives(self, step: int, giving: FrameType, frames: Iterable[FrameType]) -> None:
        """Note that the frame `giving` is about to return a message to the program's `frames`."""
        self._awaited, self._frames = step, [giving, *frames]

    def sends(self, frames: Iterable[FrameType], to: object, later: bool) -> None:
        """Note that the device sends something, because of the message that it handles; or just
        after the last one, unless that is `later`.
        """
        self._frames = list(frames)
        last = next(reversed(self._messages.values()), None)
        if last is not None and not later:
            (self._answered if last.source == to else self._followed).add(id(last))
        self._answered |= next(filter(None, map(self._held, self._frames)), set())

    def reason(self) -> str:
        """Return why the program has come to the line at which it `sends`, or an empty text."""
        for frame in self._frames if self._noted < _MOST_NOTED else ():
            for test, holds in tests_around(frame.f_code.co_filename, frame.f_lineno):
                if not _is_trivial(test):
                    outcome = self._outcomes.get(test)
                    return outcome[1] if outcome is not None and outcome[0] == holds else ""
        return ""

    def _held(self, frame: FrameType) -> set[int]:
        return {id(value) for value in frame.f_locals.values()} & self._messages.keys()

    def start(self, is_suspended: bool = False) -> None:
        """Trace the program, unless a debugger does."""
        if sys.gettrace() is None:
            self._is_tracing = True
            for frame in self._frames:
                frame.f_trace = self._on_line if _is_program(frame) else self._on_return
            sys.settrace(self._on_call)
            for frame in self._frames if is_suspended else ():
                _report_lines(frame)

    def stop(self) -> None:
        """Stop tracing."""
        if self._is_tracing:
            sys.settrace(None)
            self._is_tracing = False
            for frame in self._frames:
                frame.f_trace = None
        if self._queued:
            self._note_queues()

    def _note_queues(self) -> None:
        lists = [value for value in variables_of(self._device).values() if isinstance(value, list)]
        for key in self._queued:
            if any(_has(entries, self._messages[key]) for entries in lists):
                self._kept.add(key)
        self._queued -= self._kept

    def _on_return(self, frame: FrameType, event: str, value: Any) -> Any:
        if event == "return" and isinstance(value, MessageStub):
            self._messages[id(value)] = self._steps[self._awaited] = value
        return self._on_return

    def _on_call(self, frame: FrameType, event: str, value: Any) -> Any:
        is_wanted = is_of_program(frame.f_code.co_filename) and self._noted < _MOST_NOTED
        return self._on_line if is_wanted else None

    def _on_line(self, frame: FrameType, event: str, value: Any) -> Any:
        """Trace a line of student code: note if it queues a message or decides against a reply."""
        is_outside = self._tell_line(frame, event)
        program, line = program_in(frame.f_code.co_filename), frame.f_lineno
        found = program.tests.get(line)
        known = found is not None or line in program.queues
        if event != "line" or not known or self._noted >= _MOST_NOTED:
            return self._on_line
        self._noted += 1
        if found is not None:
            self._outcomes[found.test] = _outcome(found.test, frame)
        around = [self._held(one) for one in stack(frame) if _is_program(one)]
        message = next((one for held in around for one in held), 0)
        depth = sum(message in held for held in around)
        if message and found is None:
            self._queued.add(message)
        elif message and found is not None and depth >= self._reasons.get(message, (0, ""))[0]:
            said = _refusal(found, self._outcomes[found.test], self._senders)
            if said is not None and not (is_outside and message in self._reasons):
                self._reasons[message] = depth, said
        return self._on_line

    def silences(self) -> dict[int, str]:
        """Return in words why the device does not answer messages, by the steps of these."""
        found = {step: self._silence(message) for step, message in self._steps.items()}
        return {step: words for step, words in found.items() if words}

    def _silence(self, message: MessageStub) -> str:
        reason = self._reasons.get(id(message), (0, ""))[1]
        if not reason or id(message) in self._answered:
            return ""
        if reason.startswith("it has only"):
            return f"waits for more: {reason}"
        who = f"device {message.source}"
        if id(message) in self._kept:
            return f"makes {who} wait: {reason}"
        return "" if id(message) in self._followed else f"{NO_ANSWER}: {reason}"


def _report_lines(frame: FrameType) -> None:
    """Let a frame that was suspended before tracing began report its lines.

    Since Python 3.12 it does so only after the events that are monitored in its code have changed.
    """
    if sys.version_info >= (3, 12):
        monitoring = sys.monitoring
        tool = next((number for number in range(6) if monitoring.get_tool(number) is None), None)
        if tool is not None:
            monitoring.use_tool_id(tool, __name__)
            monitoring.set_local_events(tool, frame.f_code, monitoring.events.LINE)
            monitoring.set_local_events(tool, frame.f_code, monitoring.events.NO_EVENTS)
            monitoring.free_tool_id(tool)


def _has(entries: list[Any], message: MessageStub) -> bool:
    """Return whether a list has a message, or its sender."""
    ends = (one[-1] if isinstance(one, tuple) and one else one for one in entries)
    return any(one is message or (type(one) is int and one == message.source) for one in ends)


@lru_cache(maxsize=1024)
def _is_routing(test: ast.expr) -> bool:
    """Return whether a condition only chooses to whom a message is sent, such as not to oneself."""
    if not isinstance(test, ast.Compare) or not isinstance(test.ops[0], (ast.Eq, ast.NotEq)):
        return False
    ends = [ast.unparse(test.left), ast.unparse(test.comparators[0])]
    return "self.index" in ends and not all(end.startswith("self.") for end in ends)


def _outcome(test: ast.expr, frame: FrameType) -> Outcome | None:
    """Return what a condition is about to find; None if only running it can tell."""
    try:
        holds = is_true_in_frame(test, frame)
        return holds, in_words(test, holds, frame)
    except Exception:  # also of the text of a value
        return None


def _refusal(test: Test, outcome: Outcome | None, senders: frozenset[str]) -> str | None:
    """Return in words why an ``if`` in student code skips the branch that sends a message.

    None where that does not depend on the condition, an empty text if it cannot be told.
    """
    if_true, if_false = (not names.isdisjoint(senders) for names in (test.if_true, test.if_false))
    if _is_routing(test.test):
        return None
    if outcome is None:
        return "" if if_true or if_false else None
    holds, said = outcome
    if not (if_false if holds else if_true):
        return said if not holds and said.startswith("it has only") else None
    return said if _reads_state(test.test) and not (if_true and if_false) else ""


@lru_cache(maxsize=1024)
def _reads_state(test: ast.expr) -> bool:
    return "self." in ast.unparse(test)
