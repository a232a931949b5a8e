"""What the devices of a described run have printed, and in which steps."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterator
from itertools import groupby, islice
from typing import NamedTuple

from emulators.explanation.tracing.printed_lines import MAX_RAW_LENGTH, format_printed
from emulators.visualization.description import Printed

_MAX_PIECES = 100_000
"""Beyond this many pieces of text, the earliest ones are dropped."""
_MAX_SHOWN = 3


class _Piece(NamedTuple):
    step: int
    device: int
    text: str


class ProgramOutput:
    """The text that devices have written. One call of `print` writes several pieces."""

    def __init__(self) -> None:
        self._pieces: deque[_Piece] = deque(maxlen=_MAX_PIECES)

    @property
    def is_empty(self) -> bool:
        """Whether nothing has been written."""
        return not self._pieces

    def add(self, step: int, device: int, text: str) -> None:
        """Keep a text that a device writes in a step."""
        self._pieces.append(_Piece(step, device, text[:MAX_RAW_LENGTH]))

    def last_lines(self, step: int, devices: Collection[int]) -> tuple[Printed, ...]:
        """Return the last few lines among those of a step, and those of some devices before it."""
        lines = list(islice(self._lines_backward(step, devices), _MAX_SHOWN))
        return tuple(reversed(lines))

    def _lines_backward(self, last_step: int, devices: Collection[int]) -> Iterator[Printed]:
        groups = groupby(reversed(self._pieces), lambda piece: (piece.step, piece.device))
        for (step, device), pieces in groups:
            if step == last_step or (step < last_step and device in devices):
                text = "".join(piece.text for piece in reversed(list(pieces)))
                for line in map(format_printed, reversed(text.split("\n"))):
                    if line:
                        yield Printed(step, device, line)
