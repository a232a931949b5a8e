"""Shortens the output of a long run, so that its start and its end fit in a terminal."""

from __future__ import annotations

import re
import sys
from collections import deque
from typing import Any, TextIO

from emulators.base.phrases import plural

_ROUND_HEADING = re.compile(r"## ROUND (\d+) ##")
_ALWAYS_SHOWN_REPEATS = 2
"""How many repeats of a line are printed before further ones are held back."""
_MAX_UNFOLDED_REPEATS = 5
"""If no more repeats than this were held back, they are printed after all."""
_HEAD_LINES = 100
_TAIL_LINES = 20


class FoldedOutput:
    """A wrapper for an output stream that shortens the output of a long run.

    Consecutive empty rounds and repeated lines are folded into one line each. Of the lines that
    remain, only the first and the last are printed. Call `end` to print what is still held back.
    """

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._partial_line = ""
        self._round_headings: list[str] = []
        """The first and the latest round heading since any other line was written."""
        self._previous_line = ""
        self._repeat_count = 0
        self._printed_count = 0
        self._tail: deque[str] = deque(maxlen=_TAIL_LINES)
        self._omitted_count = 0
        self._has_ended = False

    def __getattr__(self, name: str) -> Any:
        """Delegate all other attributes to the wrapped stream."""
        if name == "buffer":  # bytes that are written there must not overtake pending text
            self.flush()
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        """Print or hold back each complete line of a text, and buffer an incomplete last line."""
        if self._has_ended:
            return self._stream.write(text)
        lines = (self._partial_line + text).split("\n")
        self._partial_line = lines.pop()
        for line in lines:
            self._fold_line(line)
        return len(text)

    def flush(self) -> None:
        """Print the current round heading and an incomplete line, such as a prompt."""
        self._emit_round_headings()
        if self._partial_line and not self._tail:
            self._stream.write(self._partial_line)
            self._partial_line = ""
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
            self._emit(self._partial_line)
        if self._omitted_count:
            omitted_lines = plural(self._omitted_count, "more line")
            self._stream.write(f"\t… {omitted_lines} (--show-all shows everything)\n")
        self._stream.writelines(f"{line}\n" for line in self._tail)
        self._partial_line = ""
        self._omitted_count = 0
        self._tail.clear()

    def _fold_line(self, line: str) -> None:
        """Hold back a round heading or an often repeated line, and emit any other line."""
        if _ROUND_HEADING.search(line):
            self._emit_repeats()
            if self._round_headings:
                first_heading = self._round_headings[0]
                self._round_headings = [first_heading, line]
            else:
                self._round_headings = [line]
            return
        self._emit_round_headings()
        if line and line == self._previous_line:
            self._repeat_count += 1
            if self._repeat_count <= _ALWAYS_SHOWN_REPEATS:
                self._emit(line)
            return
        self._emit_repeats()
        self._previous_line = line
        self._emit(line)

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

    def _emit(self, line: str) -> None:
        """Print a line if it is among the first, and otherwise keep it for the tail."""
        # Under a debugger nothing is held back, because its own output comes through here too.
        if self._printed_count < _HEAD_LINES or sys.gettrace() is not None:
            self._printed_count += 1
            self._stream.write(f"{line}\n")
            return
        if len(self._tail) == _TAIL_LINES:
            self._omitted_count += 1  # appending pushes the oldest line out
        self._tail.append(line)


def _parse_round_number(heading: str) -> int:
    numbers = _ROUND_HEADING.findall(heading)
    return int(numbers[0])
