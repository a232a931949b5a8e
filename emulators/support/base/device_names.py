"""Puts the names of devices into text: "server 0", "servers 0 and 2", "node 12".

The framework, properties and suites all write "device 0", and that is what gets stored, compared
and grouped. A text gets its names only when it is shown. `runs.device_names` finds the names of a
run's devices.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from types import MappingProxyType
from typing import NamedTuple

from emulators.support.base.phrases import BYZANTINE_LABEL, MAX_LISTED_ITEMS, listed

Names = Mapping[int, str]
"""The names of devices, by index. A device without an entry is called "device 3"."""
NO_NAMES: Names = MappingProxyType({})

_MAX_NAMED_SINGLY = 3
"""A list of up to this many devices of different kinds repeats the kind for each device."""

_QUOTED = r"""(?<!\w)(?:'[^'\n]*'(?!\w)|"[^"\n]*"|`[^`\n]*`)"""
_ONE_DEVICE = r"\b[Dd]evice (?P<index>\d+)\b(?!\.\d)(?P<label> \(byzantine\))?"
_SEVERAL_DEVICES = r"\b[Dd]evices (?P<indices>\d+(?:, \d+)* and \d+)\b(?! more)"
_MENTION = f"{_QUOTED}|{_ONE_DEVICE}|{_SEVERAL_DEVICES}"
"""Matches a mention of devices. A quotation is matched as a whole, which hides what is in it."""
_BEFORE_ERROR = (
    r"\d(?: \(byzantine\))? fail(?:s|ed)\b[^:\n]*: "
    r"|\b[Ff]ailed at [^:\n]+: "
    r"|\w(?:Error|Exception): "
)
"""Matches what precedes the text of an exception, which is the program's own."""
_COLUMN_GAP = r"(?<=\S) {2,}(?=\S)"


class TextPiece(NamedTuple):
    """A piece of a text, with the index of the `device` that it names, if it names one."""

    text: str
    device: int | None = None


def choose_name(index: int, declared_name: str, role: str) -> str:
    """Return the name that a device declares, or else its role followed by its index.

    A role that already ends in a number, such as "node 12", gets no index. The result is empty if
    the device has neither a declared name nor a role.
    """
    if declared_name or not role:
        return declared_name
    has_address = role[-1].isdecimal()
    return role if has_address else f"{role} {index}"


def make_unique(names: Names) -> dict[int, str]:
    """Drop empty names, and append the index to each duplicate name, as in "worker #2"."""
    counts = Counter(names.values())
    return {
        index: name if counts[name] == 1 else f"{name} #{index}"
        for index, name in names.items()
        if name
    }


def label_byzantine(names: Names, byzantine_devices: Collection[int]) -> dict[int, str]:
    """Return the names with a label after those of the Byzantine devices."""
    labeled = dict(names)
    for index in byzantine_devices:
        labeled[index] = f"{_unlabeled_name(index, names)} {BYZANTINE_LABEL}"
    return labeled


def device_name(index: int, names: Names) -> str:
    """Return what a device is called in a sentence."""
    return names.get(index) or f"device {index}"


def _unlabeled_name(index: int, names: Names) -> str:
    return device_name(index, names).removesuffix(f" {BYZANTINE_LABEL}")


def hides_index(index: int, names: Names) -> bool:
    """Return whether a device's index cannot be read from its name, as with "master"."""
    return not _unlabeled_name(index, names).endswith((f" {index}", f" #{index}"))


def name_with_index(index: int, names: Names) -> str:
    """Return a device's name for a reader who needs its index, as in "node 12 (device 3)"."""
    name = device_name(index, names)
    return f"{name} (device {index})" if hides_index(index, names) else name


def explain_indices(indices: Iterable[int], names: Names) -> str:
    """Return a sentence that gives the index of each device whose name does not show it.

    An example is "In code and commands, master is device 0." The result is empty if every name
    shows its index.
    """
    hidden = [index for index in sorted(set(indices)) if hides_index(index, names)]
    if not hidden:
        return ""
    clauses = [f"{_unlabeled_name(index, names)} is device {index}" for index in hidden]
    return f"In code and commands, {listed(clauses)}."


def list_devices(indices: Iterable[int], names: Names) -> str:
    """Return a phrase such as "servers 0 and 2" or "server 0 and client 3", in the given order.

    Consecutive devices of the same kind share a plural noun. A long list is cut short with "and 5
    more".
    """
    indices = list(indices)
    listed_indices = indices[:MAX_LISTED_ITEMS]
    groups = [
        list(group) for _, group in groupby(listed_indices, lambda index: _kind_of(index, names))
    ]
    if len(groups) > 1 and len(listed_indices) <= _MAX_NAMED_SINGLY:
        groups = [[index] for index in listed_indices]

    omitted_count = len(indices) - len(listed_indices)
    last_separator = ", " if omitted_count else " and "
    phrase = _join([_name_group(group, names, last_separator) for group in groups], last_separator)
    return f"{phrase} and {omitted_count} more" if omitted_count else phrase


def _kind_of(index: int, names: Names) -> str:
    """Return the noun under which a device is grouped in a list: "server" for "server 2".

    A name without a number gets a unique result, so that the device is never grouped.
    """
    name = _unlabeled_name(index, names)
    kind, _, number = name.rpartition(" ")
    return kind if kind and number.isdecimal() else f"{name} #{index}"


def _name_group(indices: Sequence[int], names: Names, last_separator: str) -> str:
    """Return a phrase such as "server 0" or "servers 0, 1 and 2", for devices of the same kind."""
    first = indices[0]
    if len(indices) == 1:
        return _unlabeled_name(first, names)
    numbers = [_unlabeled_name(index, names).rpartition(" ")[2] for index in indices]
    return f"{_plural(_kind_of(first, names))} {_join(numbers, last_separator)}"


def _plural(noun: str) -> str:
    if noun.endswith(("s", "x", "ch", "sh")):
        return f"{noun}es"
    if re.search("[^aeiou]y$", noun):
        return f"{noun[:-1]}ies"
    return f"{noun}s"


def _join(phrases: Sequence[str], last_separator: str) -> str:
    if len(phrases) < 2:
        return "".join(phrases)
    return ", ".join(phrases[:-1]) + last_separator + phrases[-1]


def capitalize_first(text: str) -> str:
    """Capitalize the first letter only. `str.capitalize` would lowercase the rest."""
    return text[:1].upper() + text[1:]


def with_names(text: str, names: Names) -> str:
    """Return prose in which "device 0" and "devices 0 and 2" are replaced by the devices' names.

    Quotations and the texts of exceptions stay as they are. Do not pass lines of code.
    """
    if not names:
        return text
    return "\n".join(_line_with_names(line, names) for line in text.split("\n"))


def report_with_names(report: str, names: Names) -> str:
    """Replace each "device 0" in the report of a `Failure` by the name of the device.

    Only the headline and the lines that begin with a device change. The other lines quote the
    program or give advice on its code, where devices have only indices.
    """
    headline, *details = report.split("\n")
    lines = [with_names(headline, names)]
    for line in details:
        is_about_devices = re.match(r"  (the same in )?devices? \d", line)
        lines.append(with_names(line, names) if is_about_devices else line)
    return "\n".join(lines)


def _line_with_names(line: str, names: Names) -> str:
    """Replace each "device 0" in a line by a name, and keep a table's columns aligned."""
    new_line = "".join(piece.text for piece in split_at_devices(line, names))
    # In a row of a table, the first gap makes up for the length of a name in the first column.
    old_gap = re.search(_COLUMN_GAP, line)
    new_gap = re.search(_COLUMN_GAP, new_line)
    if old_gap is None or new_gap is None or re.search("['\"`]", line[: old_gap.start()]):
        return new_line
    width = max(2, old_gap.end() - new_gap.start())
    return new_line[: new_gap.start()] + " " * width + new_line[new_gap.end() :]


def split_at_devices(text: str, names: Names, labels: bool = False) -> Iterator[TextPiece]:
    """Replace each "device 0" in a text by a name, and yield the result in pieces.

    A device that is mentioned on its own is a separate piece. With `labels`, it is always labeled
    if it is Byzantine. Quotations and the texts of exceptions stay as they are.
    """
    error = re.search(_BEFORE_ERROR, text)
    prose = text if error is None else text[: error.end()]
    position = 0
    for match in re.finditer(_MENTION, prose):
        if match["index"]:
            index = int(match["index"])
            name = _unlabeled_name(index, names) + (match["label"] or "")
            if labels and not match["label"]:
                name = device_name(index, names)
            piece = TextPiece(name, index)
        elif match["indices"]:
            indices = [int(number) for number in re.findall(r"\d+", match["indices"])]
            piece = TextPiece(list_devices(indices, names))
        else:
            continue  # a quotation
        is_capitalized = match.group()[0].isupper()
        if is_capitalized:
            piece = piece._replace(text=capitalize_first(piece.text))
        yield TextPiece(text[position : match.start()])
        yield piece
        position = match.end()
    yield TextPiece(text[position:])
