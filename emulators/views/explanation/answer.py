"""The explanation of a failure or of a value, as plain data, and its text for the terminal.

A `Why` consists of the turns and faults that matter, and of the program's lines with their values.
It holds no reference to the run, so it can be stored as JSON and passed between processes.

The fields of these classes are the keys of `why` in JSON.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from itertools import groupby
from typing import Any

import msgspec

from emulators.support.base.wrapping import fold_row

_STORED_WIDTH = 98
"""The width of the layout in files and on pages."""
_MIN_FOLDED_WIDTH = 40
"""The rest of a folded line of code moves left to get this many columns."""
_CONTINUATION = 4
"""Otherwise it is indented by this much more than its beginning."""
_STEP_INDENT = " " * 3
_CODE_INDENT = " " * 9
_CODE_REFERENCE = re.compile(
    r" in line \d+(?: of .+?\.py\b)?| in (?:provided|given) code| \(line \d+\)| there(?= too\.)"
)
"""The phrases with which the text of a turn points to the code. Stored ones say "given"."""


class WhyStep(msgspec.Struct, frozen=True):
    """A turn of a device, or a fault, that is part of an explanation."""

    text: str
    """What happens in the turn, in whole sentences."""
    effect: str = ""
    """How the turn changes the values in question."""
    step: int = 0
    """The step at which it is shown in the stepper, the window and the player."""
    device: int | None = None
    message: int = 0
    """The serial number of the message that the turn handles, or 0 if there is none."""
    is_fault: bool = False
    lines: tuple[int, ...] = ()
    """The lines that run in this turn, as indices into `Why.lines`."""
    printed: tuple[str, ...] = ()
    """What the program printed in this turn."""
    messages: tuple[int, ...] = ()
    """The serial numbers of all messages that the turn sends, receives or loses."""
    is_omission: bool = False
    """Whether the device leaves something undone here, for example by returning too early."""


class WhyLine(msgspec.Struct, frozen=True):
    """A line of the program that is part of an explanation."""

    file: str
    line: int
    function: str
    code: str
    values: str = ""
    """The values that the line used and produced, as text."""
    is_marked: bool = False
    """In the explanation of a failure, whether the line raised the exception or was confirmed by
    ``grade --locate``. In the answer to a question, whether it is the line that the answer names.
    """
    device: int | None = None
    """The device that ran the line."""
    step: int = 0
    """The number of the step in which the line ran."""
    summary: str = ""
    """What the line changed, sent or checked, without its code."""


class Why(msgspec.Struct, frozen=True):
    """An explanation that leads from a failure or a question back to the lines of the program."""

    sentence: str = ""
    """The answer to a question. For a failure, the plain slip that the run has met, if any."""
    steps: tuple[WhyStep, ...] = ()
    """The turns and faults that matter, in order of time. Each has a `text`, an `effect`, its
    `device`, the `step` that shows it, the indices of its `lines`, and what it has `printed`.
    """
    lines: tuple[WhyLine, ...] = ()
    """The lines of the program that are shown, turn by turn. Each has `file`, `line`,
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
    fact: str = ""
    """For a question about a value, how that has changed, without a reference to the code."""
    inputs: tuple[int, ...] = ()
    """For a question, the numbers of the messages that the deciding turn has used."""

    @property
    def device_names(self) -> dict[int, str]:
        """The `names` of those devices that have one, by index."""
        return {index: name for index, name in enumerate(self.names) if name}

    def as_dict(self) -> dict[str, Any]:
        """Return the explanation as a dictionary for JSON."""
        # Going through JSON turns the tuples into lists.
        data: dict[str, Any] = msgspec.json.decode(msgspec.json.encode(self))
        for key in ("names", "fact", "inputs"):
            if not data[key]:
                del data[key]
        return data

    @classmethod
    def from_dict(cls, data: Mapping[str, Any]) -> Why:
        """Rebuild an explanation from the result of `as_dict`. Raises `msgspec.ValidationError`."""
        return msgspec.convert(data, cls)

    def without_code(self) -> Why:
        """Return a copy that tells only the events: no lines, line numbers or variables."""
        steps = tuple(
            msgspec.structs.replace(
                step, text=_CODE_REFERENCE.sub("", step.text), effect="", lines=()
            )
            # The code may handle messages in another order than it has received them.
            for step in sorted(self.steps, key=lambda step: step.step)
        )
        return msgspec.structs.replace(self, sentence=self.fact, steps=steps, lines=())

    def timeline(self) -> list[tuple[WhyStep | None, list[WhyLine]]]:
        """Return each turn with its lines. Lines that belong to no turn are paired with None."""
        entries: list[tuple[WhyStep | None, list[WhyLine]]] = []
        used_indices: set[int] = set()
        for step in self.steps:
            # The explanation may have been read from a file, so an index may be out of range.
            lines = [self.lines[index] for index in step.lines if 0 <= index < len(self.lines)]
            entries.append((step, lines))
            used_indices.update(step.lines)

        other_lines = [line for index, line in enumerate(self.lines) if index not in used_indices]
        if not other_lines:
            return entries
        if used_indices:
            return [(None, other_lines), *entries]
        # Explanations stored by earlier releases have no lines in their steps. The code comes last.
        return [*entries, (None, other_lines)]

    def text(self, width: int | None = None) -> list[str]:
        """Return the explanation as a list of lines, as the terminal shows it.

        With a `width`, all lines are wrapped to it. Otherwise, code and values stay in one piece.
        """
        rows = _fold(self.sentence, width, indent="") if self.sentence else []
        file_names = _name_files({line.file for line in self.lines})
        if len(file_names) == 1:
            [file_name] = file_names.values()
            rows.append(f"Turn by turn, in {file_name}:" if self.steps else f"In {file_name}:")

        # Without code between them, the effects of the steps form a column.
        effect_column = 0
        if not self.lines and all(step.effect for step in self.steps):
            longest_text = max((len(step.text) for step in self.steps), default=0)
            effect_column = len(f"{len(self.steps)}. ") + longest_text

        number = 0
        for step, lines in self.timeline():
            code_rows = _format_code(lines, file_names, width)
            if step is None:
                rows += code_rows
                continue
            number += 1
            rows += _format_step(number, step, width, effect_column)
            rows += code_rows
            for text in step.printed:
                rows += _fold(f"{_CODE_INDENT}prints: {text}", width, _CODE_INDENT + _STEP_INDENT)

        for note in self.notes:
            rows += _fold(note, width, indent="")
        if self.problem:
            rows += _fold(self.problem, width, indent="")
        return rows


def _fold(row: str, width: int | None, indent: str) -> list[str]:
    return [row] if width is None else fold_row(row, width, indent)


def _name_files(paths: set[str]) -> dict[str, str]:
    """Return the name of each file, with its folder if two files have the same name."""
    names = {path: path.split("/")[-1] for path in paths}
    if len(set(names.values())) == len(names):
        return names
    return {path: "/".join(path.split("/")[-2:]) for path in paths}


def _format_step(number: int, step: WhyStep, width: int | None, effect_column: int) -> list[str]:
    """Return the rows of a numbered turn. Its effect goes beside it if it fits, or else below."""
    text = f"{number}. {step.text}"
    single_row = f"{text.ljust(effect_column)}  {step.effect}"
    layout_width = width or _STORED_WIDTH
    if step.effect and len(single_row) <= layout_width:
        return [single_row]
    rows = fold_row(text, layout_width, _STEP_INDENT)
    if step.effect:
        rows += _fold(_STEP_INDENT + step.effect, width, _STEP_INDENT)
    return rows


def _format_code(
    lines: list[WhyLine], file_names: dict[str, str], width: int | None
) -> Iterator[str]:
    """Yield the rows of a listing. The lines of each function lose their common indentation."""
    layout_width = width or _STORED_WIDTH
    for _, group in groupby(lines, key=lambda line: (line.file, line.function)):
        function_lines = list(group)
        indentation = min(len(line.code) - len(line.code.lstrip()) for line in function_lines)
        for line in function_lines:
            marker = ">" if line.is_marked else " "
            label = f"{line.line:>4}"
            if len(file_names) > 1:
                label = f"{file_names[line.file]}:{line.line}"
            row = f" {marker} {label}  {line.code[indentation:]}"
            comment = f"  # {line.values}" if line.values else ""
            if len(row) + len(comment) <= layout_width:
                yield row + comment
                continue
            code_column = len(row) - len(line.code.lstrip())
            column = _choose_column(code_column + _CONTINUATION, layout_width - _MIN_FOLDED_WIDTH)
            yield from _fold(row, width, " " * column)
            if comment:  # It goes below its code, and further left only if it has to.
                indent = " " * _choose_column(code_column, layout_width - len(comment))
                yield from _fold(indent + comment, width, f"{indent}  # ")


def _choose_column(wanted: int, last: int) -> int:
    return max(min(wanted, last), len(_CODE_INDENT))
