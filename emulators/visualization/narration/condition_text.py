"""Conditions of a program in words, with the values that they have when they are tested."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import lru_cache
from types import FrameType
from typing import Any

from emulators.Device import WorkerDevice
from emulators.events.value_text import format_value
from emulators.inspection.safe_evaluation import UnknownValue, evaluate_in_frame, is_true_in_frame

_LONGEST = 70
_SIGNS = {ast.Lt: "<", ast.LtE: "≤", ast.Gt: ">", ast.GtE: "≥", ast.Eq: "=", ast.NotEq: "≠"}
_OPPOSITE = {"<": "≥", "≤": ">", ">": "≤", "≥": "<", "=": "≠", "≠": "="}

_MEASURES = ("len", "min", "max", "sum")
_DONE = re.compile(
    "(has )?(accept|answer|ask|decid|grant|inquir|participat|promis|propos|request|vot)ed"
)
"""What a device has done; other names of attributes say how it is."""


def in_words(test: ast.expr, holds: bool, frame: FrameType) -> str:
    """Return what made a condition true or false; an empty text if that takes many words."""
    try:
        facts = list(dict.fromkeys(_facts(test, holds, frame)))
    except UnknownValue:
        return ""
    ordered = [fact for fact in facts if "request" in fact and " old" in fact]  # it says the rest
    said = " and ".join(ordered or facts)
    return said if len(said) <= _LONGEST else ""


def _facts(test: ast.expr, holds: bool, frame: FrameType) -> Iterator[str]:
    if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
        yield from _facts(test.operand, not holds, frame)
    elif isinstance(test, ast.BoolOp):
        parts = test.values
        if isinstance(test.op, ast.And) != holds:  # one of them has decided
            parts = [next(part for part in parts if is_true_in_frame(part, frame) == holds)]
        for part in parts:
            yield from _facts(part, holds, frame)
    elif isinstance(test, ast.Compare) and len(test.ops) == 1:
        yield _comparison(test, holds, frame)
    elif isinstance(test, ast.Name | ast.Attribute | ast.Call):
        value = evaluate_in_frame(test, frame)
        if not (holds and isinstance(value, list)):  # that there is somebody in it is seen
            yield _property(value, _name(test), holds)
    else:
        raise UnknownValue


def _property(value: Any, name: str, holds: bool) -> str:
    """Return in words that an attribute is true or false."""
    own = name.removeprefix("its ")
    if own == name:  # of the message, or a number on the way
        raise UnknownValue
    if not isinstance(value, bool):
        if not holds:  # such as an empty list
            raise UnknownValue
        return f"{name} is {_text(value)}"
    if own.startswith("has ") and not _DONE.fullmatch(own):
        return f"it has {'the' if holds else 'no'} {own[4:]}"
    if _DONE.fullmatch(own):
        own = own.removeprefix("has ")
        return f"it has already {own}" if holds else f"it has not {own}"
    return f"it is {'' if holds else 'not '}{own}"


def _comparison(test: ast.Compare, holds: bool, frame: FrameType) -> str:
    """Return a comparison in words, with its values."""
    [sign], [right] = test.ops, test.comparators
    one, other, name = (
        evaluate_in_frame(test.left, frame),
        evaluate_in_frame(right, frame),
        _name(test.left),
    )
    if isinstance(sign, (ast.Is, ast.IsNot, ast.Eq, ast.NotEq)) and _is_fixed(right):
        return _fixed(name, one, frame)
    if type(sign) not in _SIGNS:
        raise UnknownValue
    if isinstance(one, tuple) and isinstance(other, tuple):
        return _order(one, other, frame)
    shown = _SIGNS[type(sign)] if holds else _OPPOSITE[_SIGNS[type(sign)]]
    if is_true_in_frame(ast.Compare(test.left, [ast.NotEq()], [right]), frame):
        shown = shown.translate({ord("≥"): ">", ord("≤"): "<"})
    counted = re.sub(r"^its (len\()?(yes )?|\)$", "", name)
    if type(one) is type(other) is int and counted.endswith("s") and shown in "≠<≤":
        wanted = other + isinstance(sign, (ast.Gt, ast.LtE))
        if 0 <= one < wanted > 1 and name.startswith("its "):
            return f"it has only {one} of {wanted} {counted}"
    if not name and not _name(right):
        raise UnknownValue
    ends = [f"{name} {_text(one)}", f"{_name(right)} {_text(other)}"]
    if shown in ">≥":
        ends, shown = ends[::-1], "<" if shown == ">" else "≤"
    return f" {shown} ".join(end.strip() for end in ends)


def _fixed(name: str, value: Any, frame: FrameType) -> str:
    """Return in words the value of an attribute that a condition compares with a constant."""
    own = name.removeprefix("its ")
    if not name:
        raise UnknownValue
    if value is None and own != name:
        is_deed = _DONE.fullmatch(own.removesuffix(" for"))
        return f"it has not {own.removesuffix(' for')}" if is_deed else f"it has no {own}"
    is_request = isinstance(value, tuple) and [*map(type, value)] == [int, int]
    if is_request and isinstance(frame.f_locals.get("self"), WorkerDevice):
        return f"{name} is device {value[-1]}"
    return f"{name} is {_text(value)}"


def _order(one: tuple[Any, ...], other: tuple[Any, ...], frame: FrameType) -> str:
    """Return in words which of two requests, each a pair of timestamp and device, is older."""
    device = frame.f_locals.get("self")
    pairs = sorted((one, other))
    if not isinstance(device, WorkerDevice) or [*map(len, pairs)] != [2, 2]:
        raise UnknownValue
    (time, first), (later, second) = pairs
    if time == later:
        return f"both requests are equally old, and {first} comes before {second}"
    if first == device.index:
        return "its own request is older"
    return f"device {first}'s request is older"


@lru_cache(maxsize=1024)
def _is_fixed(node: ast.expr) -> bool:
    """Return whether an expression is a constant, or a member of an enumeration."""
    return isinstance(node, ast.Constant) or ast.unparse(node)[:1].isupper()


@lru_cache(maxsize=1024)
def _name(node: ast.expr) -> str:
    """Return the name of an attribute in words, with its owner; nothing for other expressions."""
    if isinstance(node, ast.Call):
        if not node.args:
            return _name(node.func)
        measure, (owner, _, name) = ast.unparse(node.func), _name(node.args[0]).partition(" ")
        is_known = measure in _MEASURES and len(node.args) == 1 and owner in ("its", "the")
        return f"{owner} {measure}({name})" if is_known else ""
    text = ast.unparse(node)
    if text == "self.index":
        return "its own number"
    own = text.removeprefix("self.").lstrip("_")
    if not own.replace(".", "").isidentifier():
        return ""
    words = own.rpartition(".")[2].replace("_", " ")
    return f"its {words}" if text.startswith("self.") else f"the {words}" if "." in own else words


def _text(value: Any) -> str:
    text = format_value(value, _LONGEST)
    return text.rpartition(".")[2] if text.replace(".", "").isidentifier() else text
