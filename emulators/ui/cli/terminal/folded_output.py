"""Shortens the output of a long run, so that its start and its end fit in a terminal."""

from __future__ import annotations

import re
import sys
from collections import deque
from collections.abc import Callable, Hashable
from typing import Any, TextIO

from emulators.engine.events.text_output import supports_color
from emulators.support.base.phrases import plural

_ROUND_HEADING = re.compile(r"## ROUND (\d+) ##")
_ALWAYS_SHOWN_REPEATS = 2
"""How many repeats of a line are printed before further ones are held back."""
_MAX_UNFOLDED_REPEATS = 5
"""If no more repeats than this were held back, they are printed after all."""
_HEAD_LINES = 100
_TAIL_LINES = 20

_Line = str | tuple[Callable[..., str], *tuple[Any, ...]]
"""The text of a line, or a function and its arguments that give the text if it is ever needed."""


class FoldedOutput:
    """A wrapper for an output stream that shortens the output of a long run.

    Consecutive empty rounds and repeated lines are folded into one line each. Of the lines that
    remain, only the first and the last are printed. Call `end` to print what is still held back.
    """

    def __init__(self, stream: TextIO) -> None:
        self.has_colors = supports_color(stream)
        self._stream = stream
        self._partial_line: list[str] = []
        """The pieces of a line without an end. Joining them at each write would be quadratic."""
        self._round_headings: list[str] = []
        """The first and the latest round heading since any other line was written."""
        self._previous_line: _Line = ""
        self._previous_topic: Hashable = None
        self._repeat_count = 0
        self._printed_count = 0
        self._tail: deque[_Line] = deque(maxlen=_TAIL_LINES)
        self._held_count = 0
        """The number of lines that have entered the tail, including those pushed out again."""
        self._has_ended = False
        self._is_only_holding = False
        """Whether the last line has entered the tail, and nothing else waits to be emitted."""

    def __getattr__(self, name: str) -> Any:
        """Delegate all other attributes to the wrapped stream."""
        if name == "buffer":  # bytes that are written there must not overtake pending text
            self.flush()
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        """Print or hold back each complete line of a text, and buffer an incomplete last line."""
        if self._has_ended:
            return self._stream.write(text)
        *lines, rest = text.split("\n")
        if lines:
            lines[0] = self._take_partial_line() + lines[0]
        for line in lines:
            if _ROUND_HEADING.search(line):
                self._emit_repeats()
                self._round_headings = [*self._round_headings[:1], line]
            else:
                self.write_line(line)
        if rest:
            self._partial_line.append(rest)
        self._is_only_holding = False
        return len(text)

    def write_line(self, line: _Line, topic: Hashable = None) -> None:
        """Print or hold back a line that is not a round heading. This is the hot path.

        A line can only repeat one with the same `topic`, so other lines are not compared. A line
        without a topic must be a text.
        """
        if self._is_only_holding and topic is not None and topic != self._previous_topic:
            # This is all that the rest would do for most lines of a long run.
            self._previous_line = line
            self._previous_topic = topic
            self._held_count += 1
            self._tail.append(line)
            return

        self._is_only_holding = False
        if self._has_ended or self._partial_line:
            self.write(f"{_get_text(line)}\n")
            return
        if self._round_headings:
            self._emit_round_headings()
        if topic == self._previous_topic:
            if topic is not None:
                line = _get_text(line)
                self._previous_line = _get_text(self._previous_line)
            if line and line == self._previous_line:
                self._repeat_count += 1
                if self._repeat_count <= _ALWAYS_SHOWN_REPEATS:
                    self._emit(line)
                return
        if self._repeat_count:
            self._emit_repeats()
        self._previous_line = line
        self._previous_topic = topic
        self._emit(line)
        self._is_only_holding = self._held_count > 0 and sys.gettrace() is None

    def flush(self) -> None:
        """Print the current round heading and an incomplete line, such as a prompt."""
        self._emit_round_headings()
        if self._partial_line and not self._tail:
            self._stream.write(self._take_partial_line())
        self._stream.flush()

    def end(self) -> None:
        """Print the lines that were held back, and stop shortening the output."""
        if self._has_ended:
            return
        self._emit_round_headings(is_run_over=True)
        self.catch_up()
        self._has_ended = True

    def catch_up(self) -> None:
        """Print the last lines that were held back, after a note on how many were left out."""
        self._emit_round_headings()
        self._emit_repeats()
        if self._partial_line:
            self._emit(self._take_partial_line())
        if self._held_count > _TAIL_LINES:
            omitted_lines = plural(self._held_count - _TAIL_LINES, "more line")
            self._stream.write(f"\t… {omitted_lines} (--show-all shows everything)\n")
        self._stream.writelines(f"{_get_text(line)}\n" for line in self._tail)
        self._held_count = 0
        self._tail.clear()
        self._is_only_holding = False

    def _take_partial_line(self) -> str:
        text = "".join(self._partial_line)
        self._partial_line.clear()
        return text

    def _emit_round_headings(self, is_run_over: bool = False) -> None:
        """Emit the round headings that were held back, with one line for all the empty rounds.

        The latest round only counts as empty if the run is over. Otherwise its output follows.
        """
        if not self._round_headings:
            return
        first_heading = self._round_headings[0]
        latest_heading = self._round_headings[-1]
        first_round = _parse_round_number(first_heading)
        latest_round = _parse_round_number(latest_heading)
        last_empty_round = latest_round if is_run_over else latest_round - 1
        if last_empty_round > first_round:
            summary = f"ROUNDS {first_round} to {last_empty_round}: nothing happens"
            self._emit(first_heading.replace(f"ROUND {first_round}", summary))
        elif last_empty_round == first_round:
            self._emit(first_heading)
        if not is_run_over:
            self._emit(latest_heading)
        self._round_headings = []

    def _emit_repeats(self) -> None:
        """Emit the repeats of the previous line that were held back.

        If there are many repeats, a single line with their number is emitted instead.
        """
        line = self._previous_line
        held_back_count = self._repeat_count - _ALWAYS_SHOWN_REPEATS
        self._previous_line = ""
        self._repeat_count = 0
        if held_back_count > _MAX_UNFOLDED_REPEATS:
            self._emit(f"\t… the same {held_back_count:,} times more")
        else:
            for _ in range(held_back_count):
                self._emit(line)

    def _emit(self, line: _Line) -> None:
        """Print a line if it is among the first, and otherwise keep it for the tail."""
        # Under a debugger nothing is held back, because its own output comes through here too.
        if self._printed_count < _HEAD_LINES or sys.gettrace() is not None:
            self._printed_count += 1
            self._stream.write(f"{_get_text(line)}\n")
            return
        self._held_count += 1
        self._tail.append(line)


def _get_text(line: _Line) -> str:
    if isinstance(line, str):
        return line
    format_line, *arguments = line
    return format_line(*arguments)


def _parse_round_number(heading: str) -> int:
    numbers = _ROUND_HEADING.findall(heading)
    return int(numbers[0])
