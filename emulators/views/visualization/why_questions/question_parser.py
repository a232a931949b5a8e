"""Parses the user's question (a text, a line of state, an annotation or a message) into a subject.

This needs only the description of a step and the events up to it. A text is never evaluated.
`format_question` goes the other way, from a subject to a sentence.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Hashable, Iterator, Sequence

from emulators.engine.inspection.source import parse_expression
from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.support.base.device_names import NO_NAMES, Names, device_name
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.views.visualization.annotations import format_annotation_value
from emulators.views.visualization.description import (
    NO_ROW,
    NOBODY,
    DeviceView,
    EventRow,
    StateLine,
    Step,
)

ValuePath = tuple[Hashable, ...]
"""The names and keys that lead to a value, such as ``("table", 5)``. The path of a local variable
starts with its function, as in ``("run()", "votes")``."""

APPEARANCE = "appearance"
"""The method of a device that returns its annotations. An annotation's subject is a call of it."""

_NUMBER = r"\d{1,9}"
_MESSAGE_QUESTION = re.compile(rf"message (?P<serial>{_NUMBER})(?:[ .](?P<field>\w+))?")
"""As in ``message 7`` or ``message 7 term``."""
_IGNORED_QUESTION = re.compile(rf"not(?: (?:message )?(?P<serial>{_NUMBER}))?")
"""As in ``not`` or ``not 7``."""
_MISSING_QUESTION = re.compile(rf"not (?:device )?(?P<device>{_NUMBER}) (?P<name>[^\W\d]\w*)")
"""As in ``not 1 Grant``."""
_DEVICE_QUESTION = re.compile(rf"(?:device ?\[?)?(?P<device>{_NUMBER})\]?(?:[ .](?P<value>.+))?")
"""As in ``1``, ``1 table[5]`` or ``device[1].term``."""
_MAX_LISTED_NAMES = 8


# Typed questions


def parse_question(text: str, step: Step, rows: Sequence[EventRow]) -> Subject:
    """Return the subject of the text that follows the word "why", such as ``1 routing_table[5]``.

    `rows` are the events of the run. Raises `UsageError` if the text cannot be parsed, or names
    something that does not exist at this step.
    """
    question = " ".join(text.split()).removesuffix("?").rstrip()
    past_rows = rows[: step.rows]
    if match := _MESSAGE_QUESTION.fullmatch(question):
        serial = _parse_serial(match["serial"], past_rows)
        return subjects.message(serial, field=match["field"] or "")
    if match := _IGNORED_QUESTION.fullmatch(question):
        if match["serial"]:
            return subjects.ignored(_parse_serial(match["serial"], past_rows))
        if step.event == NO_ROW or not past_rows[step.event].message:
            raise UsageError("this step has no message; name one, as in: why not 7")
        return subjects.ignored(past_rows[step.event].message)
    if match := _MISSING_QUESTION.fullmatch(question):
        view = _get_device_view(int(match["device"]), step)
        return subjects.missing(view.index, match["name"])
    if match := _DEVICE_QUESTION.fullmatch(question):
        view = _get_device_view(int(match["device"]), step)
        if match["value"]:
            return _parse_value(match["value"], view, past_rows)
        return subjects.device(view.index)

    # A question that names no device is about the one that acts in this step.
    first_word, _, _ = question.partition(" ")
    if step.actor == NOBODY or first_word in ("message", "not", "device"):
        raise _make_syntax_error(question)
    return _parse_value(question, step.devices[step.actor], past_rows)


def parse_device_index(text: str) -> int | None:
    """Return the index of the device that a typed question starts with, if there is one."""
    match = _DEVICE_QUESTION.fullmatch(" ".join(text.split()))
    return int(match["device"]) if match else None


def _make_syntax_error(text: str) -> UsageError:
    examples = "why 1 table[5], why 1, why message 7, why not 7"
    return UsageError(f"cannot ask about {format_annotation_value(text)!r}; try: {examples}")


def _parse_serial(digits: str, rows: Sequence[EventRow]) -> int:
    """Parse the number of a message. Raises `UsageError` unless it was sent in these events."""
    serial = int(digits)
    last = max((row.message for row in rows), default=0)
    if not 1 <= serial <= last:
        hint = f"the messages so far are 1 to {last}" if last else "none has been sent so far"
        raise UsageError(f"there is no message {serial}; {hint}")
    return serial


def _get_device_view(index: int, step: Step) -> DeviceView:
    if index >= len(step.devices):
        raise UsageError(
            f"there is no device {index}; the devices are 0 to {len(step.devices) - 1}"
        )
    return step.devices[index]


def _parse_value(text: str, view: DeviceView, rows: Sequence[EventRow]) -> Subject:
    """Return the subject for an attribute, a local variable or an annotation of a device.

    Raises `UsageError` if the device has nothing of that name.
    """
    paths = _index_variables(view)
    annotation_names = [annotation.name for annotation in view.marks]
    annotation_name = text.removeprefix("mark ")
    if text not in paths and annotation_name in annotation_names:
        return make_annotation_subject(view.index, annotation_name)

    path = _parse_path(text)
    name = str(path[0])
    variable_path = paths.get(name.lstrip("_"))
    if variable_path is not None:
        scope = variable_path[:-1]  # the function of a local variable, and empty for an attribute
        return Subject(subjects.VALUE, view.index, scope + path)

    suggestion = closest_match(name, paths) or closest_match(name, annotation_names)
    has_crashed = any(row.kind == "crash" and row.device == view.index for row in rows)
    if has_crashed and not suggestion:  # the attribute may have existed before the crash
        return Subject(subjects.VALUE, view.index, path)

    names = list_askable_names(view)
    if len(names) > _MAX_LISTED_NAMES:
        names = [*names[:_MAX_LISTED_NAMES], "…"]
    listing = ", ".join(names) or "no variables"
    hint = f"did you mean {suggestion}?" if suggestion else f"it has {listing}"
    raise UsageError(
        f"device {view.index} has no {format_annotation_value(name)} at this step; {hint}"
    )


def list_askable_names(view: DeviceView) -> list[str]:
    """Return the names of a device's attributes, local variables and annotations, each once."""
    names = list(_index_variables(view))
    names += [annotation.name for annotation in view.marks]
    return list(dict.fromkeys(names))


def _index_variables(view: DeviceView) -> dict[str, ValuePath]:
    """Map the name of each attribute and local variable to its path. Attributes take precedence."""
    paths: dict[str, ValuePath] = {}
    for branch in _walk_state(view.state):
        # An attribute is a root of the tree, and a local variable is a child of its function.
        variable_depth = 2 if branch[0].is_function else 1
        if len(branch) == variable_depth:
            paths.setdefault(branch[-1].name, tuple(line.name for line in branch))
    return paths


def _parse_path(text: str) -> ValuePath:
    """Split an expression such as ``self.records[1].channels`` into its names and keys.

    A leading ``self`` is dropped. Raises `UsageError` for any other kind of expression.
    """
    path: list[Hashable] = []
    try:
        node = parse_expression(text)
        while isinstance(node, (ast.Attribute, ast.Subscript)):
            key = node.attr if isinstance(node, ast.Attribute) else _parse_key(node.slice)
            path.insert(0, key)
            node = node.value
    except SyntaxError, ValueError:
        raise _make_syntax_error(text) from None
    if not isinstance(node, ast.Name):
        raise _make_syntax_error(text)
    if node.id == "self" and path:
        return tuple(path)
    return (node.id, *path)


def _parse_key(node: ast.expr) -> Hashable:
    """Return the value of a literal key, or the name of an enum member. Raises `ValueError`."""
    if isinstance(node, ast.Name):
        return node.id
    if isinstance(node, ast.Attribute):
        return node.attr
    try:
        key: Hashable = ast.literal_eval(node)
        hash(key)  # rejects lists, sets and dictionaries
    except TypeError, RecursionError:
        raise ValueError from None
    return key


# Clicks


def make_line_subject(view: DeviceView, number: int) -> Subject:
    """Return the subject for a click on the line with this index in the state of a device.

    A member of a set, or an entry whose key is an object, stands for its collection. The heading
    of a running function stands for the device.
    """
    branches = list(_walk_state(view.state[: number + 1]))
    branch = branches[-1]
    if branch[-1].is_function:
        return subjects.device(view.index)
    return Subject(subjects.VALUE, view.index, _convert_to_path(branch))


def _walk_state(state: Sequence[StateLine]) -> Iterator[tuple[StateLine, ...]]:
    """Yield the branch of each line in a state tree: the lines from the root down to it."""
    branch: tuple[StateLine, ...] = ()
    for line in state:
        ancestors = branch[: line.depth]
        branch = (*ancestors, line)
        yield branch


def _convert_to_path(branch: Sequence[StateLine]) -> ValuePath:
    """Return the names and keys along a branch of a state tree, as far as they can be parsed."""
    path: list[Hashable] = []
    for line in branch:
        if not line.name:  # a member of a set
            break
        if not line.name.startswith("["):
            path.append(line.name)
            continue
        try:
            # A key such as "[5]" needs a variable in front of it to be an expression.
            _, key, *_ = _parse_path(f"_{line.name}")
        except UsageError:
            break
        path.append(key)
    return tuple(path)


def make_annotation_subject(device: int, name: str) -> Subject:
    """Return the subject for an annotation, which is a value that the picture shows at a device."""
    return Subject(subjects.CALL, device, (APPEARANCE, name))


def choose_message_subject(
    serial: int, rows: Sequence[EventRow], describe_step: Callable[[int], Step]
) -> Subject:
    """Choose what to ask about a message: why it was sent, or why it has changed nothing.

    `rows` are the events so far, and `describe_step` returns the step with a given number.
    """
    receipts = (row for row in reversed(rows) if row.kind == "receive" and row.message == serial)
    receipt = next(receipts, None)
    if receipt is None or receipt.device is None:
        return subjects.message(serial)
    receiver = describe_step(receipt.step).devices[receipt.device]
    return choose_receipt_subject(serial, receiver)


def choose_receipt_subject(serial: int, receiver: DeviceView) -> Subject:
    """Choose what to ask about a message, given its receiver just after the receipt.

    If an attribute or an annotation has changed, the question is why the message was sent.
    Otherwise it is why the message was ignored.
    """
    attribute_count = len(receiver.attribute_lines)
    has_changed_attribute = any(change.line < attribute_count for change in receiver.changed)
    if has_changed_attribute or any(annotation.changed for annotation in receiver.marks):
        return subjects.message(serial)
    return subjects.ignored(serial)


# From a subject back to words


def format_question(
    subject: Subject, names: Names = NO_NAMES, rows: Sequence[EventRow] = ()
) -> str:
    """Return a subject as a question, such as "Why does term have this value at server 1?".

    A message that occurs in `rows` is called by its text, and any other by its number.
    """
    kind, device, path = subject
    if kind in (subjects.MESSAGE, subjects.IGNORED):
        texts = (row.text for row in rows if row.message == path[0])
        message = next(texts, f"message {path[0]}")
        if kind == subjects.MESSAGE:
            return f"Why was {message} sent?"
        return f"What became of {message}?"
    owner = "the run" if device is None else device_name(device, names)
    if kind == subjects.DEVICE:
        return f"Where is {owner} waiting?"
    if kind == subjects.MISSING:
        return f"Why no {path[0]} from {owner}?"
    # An annotation's name is quoted, because it may be a word such as "knows" that is not a noun.
    name = f"“{path[-1]}”" if kind == subjects.CALL else _format_path(path)
    return f"Why does {name} have this value at {owner}?"


def _format_path(path: ValuePath) -> str:
    """Format a path as an expression, such as ``table[5].hops``."""
    starts_with_function = str(path[0]).endswith("()")
    if starts_with_function and len(path) > 1:
        path = path[1:]
    name, *keys = path
    text = str(name)
    for key in keys:
        is_attribute = isinstance(key, str) and key.isidentifier()
        text += f".{key}" if is_attribute else f"[{key!r}]"
    return format_annotation_value(text)
