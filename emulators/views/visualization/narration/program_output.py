"""Keeps what the devices of a run print, so that a failure can show the last few lines."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterator
from itertools import groupby, islice
from typing import NamedTuple

from emulators.views.explanation.tracing.printed_lines import MAX_RAW_LENGTH, format_printed
from emulators.views.visualization.description import Printed

_MAX_CHUNKS = 100_000
"""Beyond this many chunks, the earliest ones are dropped."""
_MAX_SHOWN_LINES = 3


class _OutputChunk(NamedTuple):
    """The text of one write. A single call of `print` makes several."""

    step: int
    device: int
    text: str


class ProgramOutput:
    """The text that the devices have written, with the steps in which they did."""

    def __init__(self) -> None:
        self._chunks: deque[_OutputChunk] = deque(maxlen=_MAX_CHUNKS)

    @property
    def is_empty(self) -> bool:
        """Whether nothing has been written."""
        return not self._chunks

    def add(self, step: int, device: int, text: str) -> None:
        """Keep a text that a device writes in a step."""
        self._chunks.append(_OutputChunk(step, device, text[:MAX_RAW_LENGTH]))

    def find_last_lines(self, step: int, devices: Collection[int]) -> tuple[Printed, ...]:
        """Return the last few lines that anyone printed in a step, or some `devices` before it."""
        lines = list(islice(self._iter_lines_backward(step, devices), _MAX_SHOWN_LINES))
        return tuple(reversed(lines))

    def _iter_lines_backward(self, last_step: int, devices: Collection[int]) -> Iterator[Printed]:
        """Yield the nonempty lines of a step and those of some devices before it, latest first."""
        groups = groupby(reversed(self._chunks), key=lambda chunk: (chunk.step, chunk.device))
        for (step, device), chunks in groups:
            is_relevant = step == last_step or (step < last_step and device in devices)
            if not is_relevant:
                continue
            texts = [chunk.text for chunk in chunks]
            raw_lines = "".join(reversed(texts)).split("\n")
            for raw_line in reversed(raw_lines):
                line = format_printed(raw_line)
                if line:
                    yield Printed(step, device, line)
