"""Output of a long run in a terminal: empty rounds and repeated lines are folded."""

from __future__ import annotations

import re
import sys
from collections import deque
from typing import Any, TextIO

_ROUND = re.compile(r"## ROUND (\d+) ##")
_SAME = 3
_FEW = 5
_FIRST = 100
_LAST = 20


class FoldedOutput:
    """Output stream that makes a long run short: it folds rounds in which nothing happens and
    lines that are repeated, and shows the first and the last of many lines.
    """

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._begun = ""
        self._rounds: list[str] = []
        self._line = ""
        self._same = 0
        self._shown = 0
        self._later: deque[str] = deque(maxlen=_LAST)
        self._left_out = 0
        self._ended = False

    def __getattr__(self, name: str) -> Any:
        if name == "buffer":
            self.flush()
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        """Print complete lines, or keep them; keep the beginning of a line."""
        if self._ended:
            return self._stream.write(text)
        *lines, self._begun = (self._begun + text).split("\n")
        for line in lines:
            self._take(line)
        return len(text)

    def flush(self) -> None:
        """Show what belongs before an error message or a question."""
        self._show_round()
        if self._begun and not self._later:
            self._stream.write(self._begun)
            self._begun = ""
        self._stream.flush()

    def end(self) -> None:
        """Print the lines that were held back, and stop shortening the output."""
        if self._ended:
            return
        self._show_round(over=True)
        self.catch_up()
        self._ended = True

    def catch_up(self) -> None:
        """Print the lines that were held back, because the run seems to go no further."""
        self._show_round()
        self._show_repetition()
        if self._begun:
            self._put(self._begun)
        if self._left_out:
            lines = "1 more line" if self._left_out == 1 else f"{self._left_out:,} more lines"
            self._stream.write(f"\t… {lines} (--show-all shows everything)\n")
        self._stream.writelines(f"{line}\n" for line in self._later)
        self._begun, self._left_out = "", 0
        self._later.clear()

    def _take(self, line: str) -> None:
        if _ROUND.search(line):
            self._show_repetition()
            self._rounds = [*self._rounds[:1], line]
            return
        self._show_round()
        if line and line == self._line:
            self._same += 1
            if self._same < _SAME:
                self._put(line)
            return
        self._show_repetition()
        self._line = line
        self._put(line)

    def _show_round(self, over: bool = False) -> None:
        """Print the pending headings of rounds, with several empty rounds joined in one line."""
        if not self._rounds:
            return
        first, last = (int(_ROUND.findall(line)[0]) for line in (self._rounds[0], self._rounds[-1]))
        empty = range(first, last + over)
        if len(empty) > 1:
            self._put(
                self._rounds[0].replace(
                    f"ROUND {first}", f"ROUNDS {first} to {empty[-1]}: nothing happens"
                )
            )
        elif len(empty) == 1:
            self._put(self._rounds[0])
        if not over:
            self._put(self._rounds[-1])
        self._rounds = []

    def _show_repetition(self) -> None:
        more, self._same, line, self._line = self._same - _SAME + 1, 0, self._line, ""
        if more > _FEW:
            self._put(f"\t… the same {more:,} times more")
        else:
            for _ in range(more):
                self._put(line)

    def _put(self, line: str) -> None:
        if self._shown < _FIRST or sys.gettrace() is not None:  # a debugger is to be seen
            self._shown += 1
            self._stream.write(f"{line}\n")
            return
        self._left_out += len(self._later) == _LAST
        self._later.append(line)
