"""Replays a recording, and finds the first event at which a changed program diverges from it.

The run takes its decisions from the recording instead of the seed, and each of its events is
compared with the recorded one. The fields of a `RecordingLine` have the one-letter names of the
file format: `e` is the kind of event, `t` the time, `d` the device, `s` the subject, and `c` the
decisions that came before the event.
"""

from __future__ import annotations

import re
import sys
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any, NoReturn

import msgspec

from emulators.engine.events.canonical_json import NON_FINITE_NAMES
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.events.recording import RecordingLine, encode_lines, event_to_line
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.events.wording import WORDINGS, sentence_template
from emulators.engine.kernel.decisions import (
    Decision,
    DecisionSource,
    InterceptedDecisions,
    ReplayDiverged,
    Replayed,
)
from emulators.execution.runs.config import RunConfig, program_digest
from emulators.support.base.errors import UNSEEDED_INPUTS
from emulators.support.base.time_units import seconds

_EXCEPTION_NAME = re.compile(r"([A-Z]\w*)(:|$)")
"""Matches the class at the start of a failure's text, as in ``KeyError: 3``."""
_END_OF_RECORDING = "the recording ends here"


class ReplayDivergence(ReplayDiverged):
    """Raised if a replayed program behaves differently from its recording. The text says where."""


def describe_possible_cause(config: RunConfig, recorded: Recorded) -> str | None:
    """Return why a replay may diverge although its exercise file is unchanged, if it is."""
    if program_digest(config) != recorded.header.program:
        return None
    if later_release := recorded.header.describe_later_release():
        return later_release
    if config.real_run is not None and not sys.flags.hash_randomization:
        return UNSEEDED_INPUTS  # real processes have fixed hashes too
    # A recording does not say whether the process that made it had fixed hashes.
    return (
        f"{UNSEEDED_INPUTS}; or, if one of the runs was in a notebook or in a script without "
        "fix_hashes(), the order of sets of strings"
    )


class Replay(Observer):
    """Feeds the recorded decisions to a run, and compares each of its events with the recording.

    It is both the run's source of decisions (see `decision_source`) and one of its observers.

    At the first difference it calls `stop_run`. That function should end the run without returning
    to the program, which might catch an exception and carry on. If it does return,
    `ReplayDivergence` is raised.
    """

    def __init__(self, recorded: Recorded) -> None:
        self.matched_events = 0
        self.stop_run: Callable[[], object] = lambda: None
        """Called at a divergence. The caller sets it once the run's scheduler exists."""
        # Lines are read on demand. Each adds to both queues, which the run drains independently.
        self._lines: Iterator[RecordingLine] = recorded.lines()
        self._decisions: deque[Decision] = deque()
        self._expected_events: deque[RecordingLine] = deque()
        self._finish_line: RecordingLine | None = None
        self._divergence: ReplayDivergence | None = None
        self._is_over = False
        self._adds_conclusions = "stopped" in recorded.header.options
        """Whether the recording is of real processes, whose replay adds what they cannot know."""
        self.possible_cause: str | None = None
        """The result of `describe_possible_cause`, for the report of a divergence."""

    def decision_source(self) -> DecisionSource:
        """Return a source of the recorded decisions, which stops the replay if one does not fit."""
        recorded_decisions = Replayed(self.next_decision)
        return InterceptedDecisions(recorded_decisions, self._draw_or_diverge)

    def _draw_or_diverge(self, draw: Callable[[], Decision]) -> Decision:
        """Return the decision from `draw`. Stop the replay if the run needs another kind."""
        if self._is_over:  # such as the latency of a message that `print_result` sends
            return 0
        try:
            return draw()
        except ReplayDiverged as error:
            expected = self._peek_event()
            recorded = _END_OF_RECORDING if expected is None else describe_recorded_event(expected)
            self.raise_divergence(recorded, str(error))

    def _read_line(self) -> bool:
        """Queue the decisions and the event of the next line. Return False if there is none."""
        line = next(self._lines, None)
        if line is None:
            return False
        # In the file format, `c` holds the decisions and `e` the kind of event.
        self._decisions.extend(line.c or ())
        if line.e == "finish":
            self._finish_line = line
        elif not self._is_conclusion(line):
            line.c = None  # it will be compared with a line of this run, which has no decisions
            self._expected_events.append(line)
        return True

    def _is_conclusion(self, line: RecordingLine) -> bool:
        """Return whether an event follows from what real processes did, and so is not compared.

        That is true of lost messages, and of events of the whole run, such as a deadlock.
        """
        return self._adds_conclusions and (line.d is None or line.e == "lose")

    def _peek_event(self) -> RecordingLine | None:
        while not self._expected_events:
            if not self._read_line():
                return None
        return self._expected_events[0]

    def next_decision(self) -> Decision:
        """Return the next recorded decision. Stop the replay if there is none."""
        while not self._decisions:
            if not self._read_line():
                self.raise_divergence(
                    _END_OF_RECORDING, "it asks for a decision that was not recorded"
                )
        return self._decisions.popleft()

    def expects(self, kind: str) -> bool:
        """Return whether the next recorded event is of this kind, or need not be recorded."""
        if self._is_conclusion(RecordingLine(kind, 0)):
            return True
        expected = self._peek_event()
        return expected is not None and expected.e == kind  # `e` is the file's key for the kind

    def skip_failure_of_run(self) -> None:
        """Skip the next recorded event if it is a failure of the whole run, such as a deadlock."""
        expected = self._peek_event()
        # In the file format, `e` is the kind of event and `d` is the device.
        if expected is not None and expected.e == "fail" and expected.d is None:
            self._expected_events.popleft()

    def on_event(self, event: RawEvent) -> None:
        """Compare an event with the next recorded one, and stop the replay if they differ."""
        if self._is_over:  # events while the results are printed are not in any recording
            return
        actual = event_to_line(event)
        if self._is_conclusion(actual):
            return
        while not self._expected_events:  # `_peek_event`, inlined because this is the hot path
            if not self._read_line():
                self.raise_divergence(_END_OF_RECORDING, describe_recorded_event(actual))
        expected = self._expected_events[0]
        is_identical = encode_lines([expected]) == encode_lines([actual])
        if not is_identical and not _are_equivalent(expected, actual):
            self.raise_divergence(
                describe_recorded_event(expected), describe_recorded_event(actual)
            )
        self._expected_events.popleft()
        self.matched_events += 1

    def raise_divergence(self, recorded: str, now: str) -> NoReturn:
        """Stop the replay, given descriptions of what was `recorded` and what happens `now`.

        Only the first divergence is stored, and later calls raise it again.
        """
        if self._divergence is None:
            self._divergence = ReplayDivergence(self._format_divergence(recorded, now))
        self.stop_run()
        raise self._divergence

    def _format_divergence(self, recorded: str, now: str) -> str:
        text = (
            f"your program does something else from event {self.matched_events + 1} on\n"
            f"  recorded: {recorded}\n"
            f"  now:      {now}"
        )
        if self.possible_cause:
            text += f"\n  a possible cause: {self.possible_cause}"
        return text

    def finish_comparison(self) -> str:
        """Return where the finished run differs from its recording, or an empty string."""
        self._is_over = True
        # Read on to learn how the recording ends. `_read_line` queues the decisions and the event
        # of each line, so they are dropped here, or they would pile up in memory.
        while self._read_line():
            self._decisions.clear()
            if len(self._expected_events) > 1:  # only the first unmatched event is needed
                self._expected_events.pop()
        has_unmatched_events = bool(self._expected_events)
        was_interrupted = self._recorded_outcome() == "interrupted"

        # An interrupted recording ends at an arbitrary point, so the replay may stop short of it or
        # go beyond it. Only a difference in the middle counts.
        if self._divergence is not None:
            if was_interrupted and not has_unmatched_events:
                return ""
            return str(self._divergence)
        if has_unmatched_events and not was_interrupted:
            recorded = describe_recorded_event(self._expected_events[0])
            return self._format_divergence(recorded, "the program has ended")
        return ""

    def _recorded_outcome(self) -> str | None:
        """Return how the recorded run ended, or None if no ``finish`` line has been read."""
        if self._finish_line is None:
            return None
        outcome: str = self._finish_line.s[0]  # `s` is the subject, which starts with the outcome
        return outcome


def _are_equivalent(recorded: RecordingLine, actual: RecordingLine) -> bool:
    """Return whether two lines describe the same event, although their JSON differs.

    In a line, `e` is the kind of event, `t` its time and `s` its subject.
    """
    if recorded.e == actual.e == "todo" and isinstance(recorded.s, list):
        # The subject is [text, file, line]. Ignore the line, because the code may have moved.
        return recorded.t == actual.t and recorded.s[:2] == list(actual.s[:2])
    if recorded.e == actual.e == "fail":
        return _are_equivalent_failures(recorded, actual)
    recorded_json = msgspec.json.decode(encode_lines([recorded]))
    actual_json = msgspec.json.decode(encode_lines([actual]))
    return _json_matches(recorded_json, actual_json)


def _are_equivalent_failures(recorded: RecordingLine, actual: RecordingLine) -> bool:
    """Return whether two failures agree in time, device and, if both name one, exception class.

    In a line, `t` is the time, `d` the device and `s` the text of the failure. The rest of the text
    is ignored, because it depends on the release and on the version of Python.
    """
    if recorded.t != actual.t or recorded.d != actual.d:
        return False
    recorded_name = _EXCEPTION_NAME.match(str(recorded.s))
    actual_name = _EXCEPTION_NAME.match(str(actual.s))
    if recorded_name is None or actual_name is None:
        return True
    return recorded_name.group(1) == actual_name.group(1)


def _json_matches(recorded: Any, actual: Any) -> bool:
    """Return whether two JSON values are equal. Old recordings have null for non-finite numbers."""
    if recorded is None:
        return actual is None or actual in NON_FINITE_NAMES
    if isinstance(recorded, dict) and isinstance(actual, dict):
        if recorded.keys() != actual.keys():
            return False
        return all(_json_matches(value, actual[key]) for key, value in recorded.items())
    if isinstance(recorded, list) and isinstance(actual, list):
        return len(recorded) == len(actual) and all(
            map(_json_matches, recorded, actual, strict=False)
        )
    return bool(recorded == actual)


def describe_recorded_event(line: RecordingLine) -> str:
    """Describe a line of a recording, as in ``device 1 receives message 3 at 0.2 s``.

    The subject is always shown as it is stored, because two lines may differ in nothing else.
    """
    # In the file format, `e` is the kind of event, `t` the time, `d` the device and `s` the
    # subject. A message has its number in `m`, and its fields in `f`.
    kind = line.e
    when = f"at {seconds(line.t):.6g} s"
    if kind == "round":
        return f"round {line.s} {when}"
    message = f"message {line.m}"
    if line.type is not None and kind in ("send", "undeliverable"):
        message += f", {line.type} {line.f},"
    subject = "" if line.s is None else repr(line.s)

    # A line has only one device, so the route of its message is left out.
    template = re.sub(r" (from|to) \{\1\}", "", sentence_template(kind, line.d, subject))
    if kind not in WORDINGS:  # the last line of a recording
        template = kind
    if subject and "{text}" not in template:
        template += " ({text})"
    text = template.format(
        device=f"device {line.d}", message=message, operation="operation", text=subject
    )
    return f"{text} {when}"
