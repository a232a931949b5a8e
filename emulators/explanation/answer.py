"""Answer to the question why: the steps that matter, and the program's lines with their values."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import groupby
from typing import Any

import msgspec

MOST_LINES, MOST_FUNCTIONS, MOST_STEPS = 12, 3, 6
MOST_ROWS, _WIDTH = 27, 98
"""The room of an answer in a report that fits one screen."""


class WhyStep(msgspec.Struct, frozen=True):
    """A step that matters: what happens in `text`, and what comes of it in `effect`.

    `step` is its number in the stepper, the window and the player. `message` is the serial number
    of the message that it handles, to ask again with; 0 if there is none.
    """

    text: str
    effect: str = ""
    step: int = 0
    device: int | None = None
    message: int = 0
    is_fault: bool = False


class WhyLine(msgspec.Struct, frozen=True):
    """A line of the program, and in `values` what happened there.

    `device` has run it in the step with the number `step`. A line `is_marked` if it has written
    the value in question, sent the message, or turned it away.
    """

    file: str
    line: int
    function: str
    code: str
    values: str = ""
    is_marked: bool = False
    device: int | None = None
    step: int = 0


class Why(msgspec.Struct, frozen=True):
    """An explanation that leads from a failure or a question back to the lines of the program."""

    sentence: str = ""
    """The answer to a question. It is empty for a failure, which has its own sentence."""
    steps: tuple[WhyStep, ...] = ()
    """The steps that matter. Each has a `text`, an `effect`, its `device`, and its number as
    `step`.
    """
    lines: tuple[WhyLine, ...] = ()
    """The lines of the program that matter, grouped by function. Each has `file`, `line`,
    `function`, `code`, and what happened there as `values`.
    """
    notes: tuple[str, ...] = ()
    """Additional facts, such as where devices are waiting."""
    step: int | None = None
    """The number of the step that is the cause, or None."""
    message: int = 0
    """The number of the message to ask about next, or 0."""
    problem: str = ""
    """Why the run could not be traced, or an empty string."""
    names: tuple[str, ...] = ()
    """What the devices are called, by index, such as `"server 0"`. A device whose entry is empty or
    missing has no name of its own.
    """

    @property
    def device_names(self) -> dict[int, str]:
        """The `names` of those devices that have one, by index."""
        return {index: name for index, name in enumerate(self.names) if name}

    def as_dict(self) -> dict[str, Any]:
        """Return the explanation as a dictionary for JSON."""
        plain: dict[str, Any] = msgspec.json.decode(msgspec.json.encode(self))
        if not self.names:
            del plain["names"]
        return plain

    @classmethod
    def from_dict(cls, plain: Mapping[str, Any]) -> Why:
        """Return the answer that `as_dict` has given. Raises `msgspec.ValidationError`."""
        return msgspec.convert(plain, cls)

    def functions(self) -> list[tuple[str, list[WhyLine]]]:
        """Return the lines by function, each group with its heading."""
        groups = [[*lines] for _, lines in groupby(self.lines, lambda line: line.function)]
        return [(_heading(lines), lines) for lines in groups]

    def text(self) -> list[str]:
        """Return the explanation as a list of lines, as the terminal shows it."""
        blocks = [
            [self.sentence] if self.sentence else [],
            [*self._steps()],
            [row for heading, lines in self.functions() for row in (heading, *_code(lines))],
            [*self.notes, *filter(None, [self.problem])],
        ]
        return [line for block in blocks if block for line in ("", *block)][1:]

    def _steps(self) -> Iterator[str]:
        for number, step in enumerate(self.steps, start=1):
            text = f"{number}. {step.text}"
            if len(text) + len(step.effect) + 2 > _WIDTH and step.effect:
                yield from (text, f"     {step.effect}")
            else:
                yield f"{text}  {step.effect}".rstrip()


def _heading(lines: list[WhyLine]) -> str:
    first = lines[0]
    return first.file.rpartition("/")[2] + f", in {first.function}" * bool(first.function)


def _code(lines: list[WhyLine]) -> Iterator[str]:
    """Return numbered lines; values stand beside a line if there is room, and else below it."""
    indent = min(len(line.code) - len(line.code.lstrip()) for line in lines)
    for line in lines:
        text = f"{'>' if line.is_marked else ' '} {line.line:>4}  {line.code[indent:]}"
        if line.values and len(text) + len(line.values) + 4 > _WIDTH:
            yield text
            yield f"{'':12}# {line.values}"
        else:
            yield f"{text}  # {line.values}" if line.values else text
