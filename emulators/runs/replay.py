"""Replay of a recorded run, which finds the first event at which a changed program diverges."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any, NoReturn

import msgspec

from emulators.events.canonical_json import NON_FINITE_NAMES
from emulators.events.model import Observer, RawEvent
from emulators.events.recording import RecordingLine, encode_lines, event_to_line
from emulators.events.recording_reader import Recorded
from emulators.kernel.decisions import (
    Decision,
    DecisionSource,
    InterceptedDecisions,
    ReplayDiverged,
    Replayed,
)
from emulators.kernel.time_units import seconds

_EXCEPTION = re.compile(r"([A-Z]\w*)(:|$)")


class ReplayDivergence(ReplayDiverged):
    """Raised if a replayed program behaves differently from its recording; the text says where."""


class Replay(Observer):
    """Replays a recording: returns its decisions to the run, and compares every event.

    It is the source of decisions (`decision_source`) and an observer of the same run. At the first
    difference it calls `stop_run`, which shall end the run without a way back into the program: code
    that catches everything would go on. Where `stop_run` returns, a `ReplayDivergence` is raised.
    """

    def __init__(self, recorded: Recorded) -> None:
        self.matched_events = 0
        self.stop_run: Callable[[], object] = lambda: None
        self._lines: Iterator[RecordingLine] = recorded.lines()
        self._decisions: deque[Decision] = deque()
        self._expected: deque[RecordingLine] = deque()
        self._finish: RecordingLine | None = None
        self._departure: ReplayDivergence | None = None
        self._is_over = False

    def decision_source(self) -> DecisionSource:
        """Return the decisions of the recording."""
        return InterceptedDecisions(Replayed(self.next_decision), self._decide)

    def _decide(self, draw: Callable[[], Decision]) -> Decision:
        """Return a recorded decision; stop the replay if the program needs another kind."""
        try:
            return draw()
        except ReplayDiverged as diverged:
            while not self._expected and self._read():
                pass
            recorded = (
                describe_recorded_event(self._expected[0])
                if self._expected
                else "the recording ends here"
            )
            self.raise_divergence(recorded, str(diverged))

    def _read(self) -> bool:
        """Read the next line of the recording; return False at its end."""
        line = next(self._lines, None)
        if line is None:
            return False
        self._decisions.extend(line.c or ())
        if line.e == "finish":
            self._finish = line
        else:
            line.c = None
            self._expected.append(line)
        return True

    def next_decision(self) -> Decision:
        """Return the next recorded decision; stop the replay if there is none."""
        while not self._decisions:
            if not self._read():
                self.raise_divergence(
                    "the recording ends here", "it asks for a decision that was not recorded"
                )
        return self._decisions.popleft()

    def expects(self, kind: str) -> bool:
        """Return whether an event of this kind is the next recorded one."""
        while not self._expected and self._read():
            pass
        there = self._expected[0] if self._expected else None
        return there is not None and there.e == kind

    def on_event(self, event: RawEvent) -> None:
        """Compare an event with the recorded one; stop the replay if they differ.

        What happens after the run, while results are printed, no recording has.
        """
        if self._is_over:
            return
        while not self._expected and self._read():
            pass
        now = event_to_line(event)
        if not self._expected:
            self.raise_divergence("the recording ends here", describe_recorded_event(now))
        recorded = self._expected[0]
        if encode_lines([recorded]) != encode_lines([now]) and not _same(recorded, now):
            self.raise_divergence(describe_recorded_event(recorded), describe_recorded_event(now))
        self._expected.popleft()
        self.matched_events += 1

    def raise_divergence(self, recorded: str, now: str) -> NoReturn:
        """Stop the replay, and store where it first differs from the recording."""
        if self._departure is None:
            self._departure = ReplayDivergence(
                f"your program does something else from event {self.matched_events + 1} on\n"
                f"  recorded: {recorded}\n  now:      {now}"
            )
        self.stop_run()
        raise self._departure

    def finish_comparison(self) -> str:
        """Return where the finished run differs from its recording, or an empty text."""
        self._is_over = True
        while self._read():  # to the end; only the next event is needed
            self._decisions.clear()
            if len(self._expected) > 1:
                self._expected.pop()
        interrupted = self._finish is not None and self._finish.s[0] == "interrupted"
        if interrupted and (self._departure is None or not self._expected):
            return ""  # its end was an accident
        if self._departure is None and self._expected:
            return (
                f"your program does something else from event {self.matched_events + 1} on\n"
                f"  recorded: {describe_recorded_event(self._expected[0])}\n  now:      the program has ended"
            )
        return str(self._departure or "")


def _same(one: RecordingLine, other: RecordingLine) -> bool:
    """Return whether two lines of a recording are equal after conversion to JSON and back.

    Of failures only the classes of exceptions count: their words depend on the release, and on the
    version of Python. A missing part of an exercise may have moved to another line.
    """
    if one.e == other.e == "todo" and isinstance(one.s, list):
        return (one.t, one.s[:2]) == (other.t, [*other.s[:2]])
    if one.e == other.e == "fail":
        classes = {found[1] for line in (one, other) if (found := _EXCEPTION.match(str(line.s)))}
        return (one.t, one.d) == (other.t, other.d) and len(classes) <= 1
    decode = msgspec.json.decode
    return _agrees(decode(encode_lines([one])), decode(encode_lines([other])))


def _agrees(recorded: Any, now: Any) -> bool:
    """Return whether two values are equal; null stands for infinite numbers in old recordings."""
    if recorded is None:
        return now is None or now in NON_FINITE_NAMES
    if isinstance(recorded, dict) and isinstance(now, dict):
        return recorded.keys() == now.keys() and all(
            _agrees(part, now[key]) for key, part in recorded.items()
        )
    if isinstance(recorded, list) and isinstance(now, list):
        return len(recorded) == len(now) and all(map(_agrees, recorded, now))
    return bool(recorded == now)


def describe_recorded_event(line: RecordingLine) -> str:
    """Return a recorded event in words, such as ``device 1 receive message 3 at 0.2 s``."""
    when = f"at {seconds(line.t):.6g} s"
    who = "" if line.d is None else f"device {line.d} "
    if line.e == "round":
        return f"round {line.s} {when}"
    if line.e in ("send", "undeliverable"):
        return f"{who}{line.e} message {line.m}, {line.type} {line.f}, {when}"
    if line.e == "receive":
        return f"{who}receive message {line.m} {when}"
    rest = "" if line.s is None else f" {line.s!r}"
    return f"{who}{line.e}{rest} {when}"
