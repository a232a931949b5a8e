"""Parses the user's question (a typed text, a line of state, a mark or a message) into a subject.

This needs only the description of a step and the events up to it. A text is never evaluated.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Hashable, Iterator, Sequence
from itertools import takewhile

from emulators.base.device_names import NO_NAMES, Names, device_name
from emulators.base.usage_error import UsageError, closest_match
from emulators.inspection.source import parse_expression
from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.visualization.description import NOBODY, DeviceView, EventRow, StateLine, Step
from emulators.visualization.marks import short

Path = tuple[Hashable, ...]
"""The names and keys that lead to a value. That of a local variable begins as ``run()`` does."""
APPEARANCE = "appearance"
_NUMBER = r"(\d{1,9})"
_OF_MESSAGE = re.compile(rf"message {_NUMBER}(?:[ .](\w+))?")
_NOT_HANDLED = re.compile(rf"not(?: (?:message )?{_NUMBER})?")
_NOT_DONE = re.compile(rf"not (?:device )?{_NUMBER} ([^\W\d]\w*)")
_OF_DEVICE = re.compile(rf"(?:device ?\[?)?{_NUMBER}\]?(?:[ .](.+))?")
_EXAMPLES = "why 1 table[5], why 1, why message 7, why not 7"
_MOST_LISTED = 8


# -- what is typed


def parse_question(text: str, step: Step, rows: Sequence[EventRow]) -> Subject:
    """Return the subject of what follows the word why, such as ``1 routing_table[5]``.

    `rows` are the events of the run. Raises `UsageError` if the step has no such thing.
    """
    text, rows = " ".join(text.split()).removesuffix("?").rstrip(), rows[: step.rows]
    if found := _OF_MESSAGE.fullmatch(text):
        return subjects.message(_sent(int(found[1]), rows), found[2] or "")
    if found := _NOT_HANDLED.fullmatch(text):
        return subjects.ignored(_sent(int(found[1]), rows) if found[1] else _present(step, rows))
    if found := _NOT_DONE.fullmatch(text):
        return subjects.missing(_device(int(found[1]), step).index, found[2])
    if found := _OF_DEVICE.fullmatch(text):
        view = _device(int(found[1]), step)
        return _of_device(found[2], view, rows) if found[2] else subjects.device(view.index)
    if step.actor == NOBODY or text.partition(" ")[0] in ("message", "not", "device"):
        raise _not_understood(text)
    return _of_device(text, step.devices[step.actor], rows)


def parse_device_index(text: str) -> int | None:
    """Return the device whose state a typed question needs, if it names one."""
    found = _OF_DEVICE.fullmatch(" ".join(text.split()))
    return int(found[1]) if found else None


def _not_understood(text: str) -> UsageError:
    return UsageError(f"cannot ask about {short(text)!r}; try: {_EXAMPLES}")


def _sent(serial: int, rows: Sequence[EventRow]) -> int:
    last = max((row.message for row in rows), default=0)
    if not 0 < serial <= last:
        there = f"the messages so far are 1 to {last}" if last else "none has been sent so far"
        raise UsageError(f"there is no message {serial}; {there}")
    return serial


def _present(step: Step, rows: Sequence[EventRow]) -> int:
    if step.event < 0:
        raise UsageError("this step has no message; name one, as in: why not 7")
    return rows[step.event].message


def _device(index: int, step: Step) -> DeviceView:
    if index >= len(step.devices):
        raise UsageError(
            f"there is no device {index}; the devices are 0 to {len(step.devices) - 1}"
        )
    return step.devices[index]


def _of_device(text: str, view: DeviceView, rows: Sequence[EventRow]) -> Subject:
    """Return an attribute of a device, or else a local variable, or else a mark."""
    places = _places(view)
    marks = [mark.name for mark in view.marks]
    if text not in places and (mark := text.removeprefix("mark ")) in marks:
        return make_mark_subject(view.index, mark)
    name, *keys = _parsed(text)
    place = places.get(str(name).lstrip("_"))
    if place is not None:
        return Subject(subjects.VALUE, view.index, (*place[:-1], name, *keys))
    meant = closest_match(str(name), places) or closest_match(str(name), marks)
    has_crashed = any((row.kind, row.device) == ("crash", view.index) for row in rows)
    if has_crashed and not meant:  # it may have had that before
        return Subject(subjects.VALUE, view.index, (name, *keys))
    names = list_askable_names(view)
    there = ", ".join(names[:_MOST_LISTED] + ["…"] * (len(names) > _MOST_LISTED))
    advice = f"did you mean {meant}?" if meant else f"it has {there or 'no variables'}"
    raise UsageError(f"device {view.index} has no {short(name)} at this step; {advice}")


def list_askable_names(view: DeviceView) -> list[str]:
    """Return what can be asked of a device by name: attributes, local variables and marks."""
    return [*dict.fromkeys([*_places(view), *(mark.name for mark in view.marks)])]


def _places(view: DeviceView) -> dict[str, Path]:
    """Return the paths of attributes and local variables by name; an attribute comes first."""
    places: dict[str, Path] = {}
    for lines in _ways(view.state):
        if len(lines) == 1 + lines[0].is_function:
            places.setdefault(lines[-1].name, tuple(line.name for line in lines))
    return places


def _parsed(text: str) -> Path:
    """Return the names and keys of an expression such as ``self.records[1].channels``."""
    try:
        node, path = parse_expression(text), list[Hashable]()
        while isinstance(node, (ast.Attribute, ast.Subscript)):
            path.append(node.attr if isinstance(node, ast.Attribute) else _key(node.slice))
            node = node.value
    except (SyntaxError, ValueError):
        raise _not_understood(text) from None
    if not isinstance(node, ast.Name):
        raise _not_understood(text)
    return (*[node.id] * (node.id != "self" or not path), *reversed(path))


def _key(node: ast.expr) -> Hashable:
    """Return a literal key, or the name of a member of an enum. Raises `ValueError`."""
    if isinstance(node, (ast.Name, ast.Attribute)):
        return node.id if isinstance(node, ast.Name) else node.attr
    try:
        key: Hashable = ast.literal_eval(node)
        hash(key)
    except (TypeError, RecursionError):
        raise ValueError from None
    return key


# -- what is clicked


def make_line_subject(view: DeviceView, number: int) -> Subject:
    """Return the subject of a line in the state of a device.

    A member of a set, or an entry whose key is an object, stands for its collection. The heading
    of a running function stands for the device.
    """
    *_, lines = _ways(view.state[: number + 1])
    if lines[-1].is_function:
        return subjects.device(view.index)
    return Subject(subjects.VALUE, view.index, tuple(_keys(lines)))


def _ways(state: Sequence[StateLine]) -> Iterator[tuple[StateLine, ...]]:
    """Return for each line of a state the lines that lead to it, with itself."""
    way: tuple[StateLine, ...] = ()
    for line in state:
        way = (*way[: line.depth], line)
        yield way


def _keys(lines: Sequence[StateLine]) -> Iterator[Hashable]:
    for line in takewhile(lambda line: line.name, lines):
        if not line.name.startswith("["):
            yield line.name
            continue
        try:
            yield _parsed(f"_{line.name}")[1]
        except UsageError:
            return


def make_mark_subject(device: int, name: str) -> Subject:
    """Return the subject of a mark of a device."""
    return Subject(subjects.CALL, device, (APPEARANCE, name))


def choose_message_subject(
    serial: int, rows: Sequence[EventRow], step_at: Callable[[int], Step]
) -> Subject:
    """Return what one asks of a message: why it was sent, or why it has changed nothing.

    `rows` are the events so far, and `step_at` describes a step by its number.
    """
    receipts = (row for row in reversed(rows) if (row.kind, row.message) == ("receive", serial))
    receipt = next(receipts, None)
    if receipt is None or receipt.device is None:
        return subjects.message(serial)
    return choose_receipt_subject(serial, step_at(receipt.step).devices[receipt.device])


def choose_receipt_subject(serial: int, view: DeviceView) -> Subject:
    """Return what one asks of a message whose receiver is as in a `view` after it."""
    attributes = sum(1 for _ in takewhile(lambda line: not line.is_function, view.state))
    has_effect = any(change.line < attributes for change in view.changed)
    if has_effect or any(mark.changed for mark in view.marks):
        return subjects.message(serial)
    return subjects.ignored(serial)


# -- in words


def format_question(subject: Subject, names: Names = NO_NAMES) -> str:
    """Return a subject as a question, such as "Why does term have this value at server 1?"."""
    kind, device, path = subject
    if kind == subjects.MESSAGE:
        return f"Why was message {path[0]} sent?"
    if kind == subjects.IGNORED:
        return f"What became of message {path[0]}?"
    who = "the run" if device is None else device_name(device, names)
    if kind == subjects.DEVICE:
        return f"Where is {who} waiting?"
    if kind == subjects.MISSING:
        return f"Why no {path[0]} from {who}?"
    # The name of a mark may be any words, such as "knows", which would not read as a noun.
    name = f"“{path[-1]}”" if kind == subjects.CALL else _written(path)
    return f"Why does {name} have this value at {who}?"


def _written(path: Path) -> str:
    name, *keys = path[str(path[0]).endswith("()") and len(path) > 1 :]
    parts = (
        f".{key}" if isinstance(key, str) and key.isidentifier() else f"[{key!r}]" for key in keys
    )
    return short(f"{name}{''.join(parts)}")
