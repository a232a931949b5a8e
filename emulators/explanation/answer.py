"""Answer to the question why: the steps that matter, and the program's lines with their values."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Mapping
from itertools import groupby
from typing import Any

import msgspec

_WIDTH = 98
_VALUE_INDENT = " " * 9


class WhyStep(msgspec.Struct, frozen=True):
    """A step that matters: what happens in `text`, and what comes of it in `effect`.

    `step` is its number in the stepper, the window and the player. `message` is the serial number
    of the message that it handles, to ask again with; 0 if there is none. `lines` are indices into
    the lines of its explanation, and `printed` is what the program printed in this step.
    """

    text: str
    effect: str = ""
    step: int = 0
    device: int | None = None
    message: int = 0
    is_fault: bool = False
    lines: tuple[int, ...] = ()
    printed: tuple[str, ...] = ()


class WhyLine(msgspec.Struct, frozen=True):
    """A line of the program, and in `values` what happened there.

    `device` has run it in the step with the number `step`. In the explanation of a failure, a line
    `is_marked` only if it raised the exception, or if ``grade --locate`` has confirmed it. In the
    answer to a question, it is the line that the answer names. The `summary` says what the line
    has changed, sent or checked, for a reader who does not see its code.
    """

    file: str
    line: int
    function: str
    code: str
    values: str = ""
    is_marked: bool = False
    device: int | None = None
    step: int = 0
    summary: str = ""


class Why(msgspec.Struct, frozen=True):
    """An explanation that leads from a failure or a question back to the lines of the program."""

    sentence: str = ""
    """The answer to a question. It is empty for a failure, which has its own sentence."""
    steps: tuple[WhyStep, ...] = ()
    """The steps that matter, in order of time. Each has a `text`, an `effect`, its `device`, its
    number as `step`, the indices of its `lines`, and what it has `printed`.
    """
    lines: tuple[WhyLine, ...] = ()
    """The lines of the program that are shown, in order of time. Each has `file`, `line`,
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

    def without_code(self) -> Why:
        """Return the explanation without code. Each step tells what its lines have done."""
        steps = []
        for step, lines in self.timeline():
            if step is not None:
                effects = [step.effect, *(line.summary for line in lines)]
                effect = "; ".join(dict.fromkeys(filter(None, effects)))
                steps.append(msgspec.structs.replace(step, effect=effect, lines=()))
        return msgspec.structs.replace(self, steps=tuple(steps), lines=())

    def timeline(self) -> list[tuple[WhyStep | None, list[WhyLine]]]:
        """Return each step with its lines. Lines that belong to no step come first, with None."""
        known = range(len(self.lines))
        entries: list[tuple[WhyStep | None, list[WhyLine]]] = [
            (step, [self.lines[index] for index in step.lines if index in known])
            for step in self.steps
        ]
        claimed = {index for step in self.steps for index in step.lines}
        loose = [line for index, line in enumerate(self.lines) if index not in claimed]
        if not loose:
            return entries
        # Earlier releases stored no lines with their steps, and showed all code after the steps.
        return [(None, loose), *entries] if claimed else [*entries, (None, loose)]

    def text(self) -> list[str]:
        """Return the explanation as a list of lines, as the terminal shows it."""
        rows = [self.sentence] if self.sentence else []
        files = list(dict.fromkeys(_file_name(line) for line in self.lines))
        if len(files) == 1:
            rows.append(f"Step by step, in {files[0]}:" if self.steps else f"In {files[0]}:")
        number = 0
        for step, lines in self.timeline():
            if step is not None:
                number += 1
                rows += _step_rows(number, step)
            rows += _code_rows(lines, with_file=len(files) > 1)
            if step is not None:
                rows += [f"{_VALUE_INDENT}prints: {text}" for text in step.printed]
        rows += self.notes
        if self.problem:
            rows.append(self.problem)
        return rows


def _file_name(line: WhyLine) -> str:
    return line.file.rpartition("/")[2]


def _step_rows(number: int, step: WhyStep) -> list[str]:
    text = f"{number}. {step.text}"
    if not step.effect:
        return _wrapped(text)
    if len(text) + len(step.effect) + 2 <= _WIDTH:
        return [f"{text}  {step.effect}"]
    return [*_wrapped(text), f"   {step.effect}"]


def _wrapped(text: str) -> list[str]:
    return textwrap.wrap(
        text, _WIDTH, subsequent_indent="   ", break_long_words=False, break_on_hyphens=False
    )


def _code_rows(lines: list[WhyLine], with_file: bool) -> Iterator[str]:
    """Yield numbered lines. Values stand beside a line if they fit, and otherwise below it."""
    for _, of_function in groupby(lines, lambda line: (line.file, line.function)):
        group = list(of_function)
        indent = min(len(line.code) - len(line.code.lstrip()) for line in group)
        for line in group:
            marker = ">" if line.is_marked else " "
            label = f"{_file_name(line)}:{line.line}" if with_file else f"{line.line:>4}"
            text = f" {marker} {label}  {line.code[indent:]}"
            if not line.values:
                yield text
            elif len(text) + len(line.values) + 4 <= _WIDTH:
                yield f"{text}  # {line.values}"
            else:
                yield text
                yield f"{_VALUE_INDENT}  # {line.values}"
