"""Reasons for what a device does with a message: the condition that decided whether it sends.

Nothing is guessed: a condition is told only if the device would have sent something, or not, had it
been otherwise, and with the values that it had.
"""

from __future__ import annotations

import ast
import linecache
import re
import sys
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from types import CodeType, FrameType, MethodType
from typing import Any, NamedTuple

from emulators.Device import WorkerDevice
from emulators.MessageStub import MessageStub
from emulators.picture.telling.student_calls import is_of_program, stack
from emulators.runs.stepper import format_value

_LONGEST = 70
_MOST_NOTED = 2000
_SIGNS = {ast.Lt: "<", ast.LtE: "≤", ast.Gt: ">", ast.GtE: "≥", ast.Eq: "=", ast.NotEq: "≠"}
_OPPOSITE = {"<": "≥", "≤": ">", ">": "≤", "≥": "<", "=": "≠", "≠": "="}
_FUNCTIONS = (len, min, max, sum, isinstance)


_DONE = re.compile(
    "(has )?(accept|answer|ask|decid|grant|inquir|participat|promis|propos|request|vot)ed"
)
"""What a device has done; other names of attributes say how it is."""


def forget_programs() -> None:
    """Read the files of programs anew, which may have been edited."""
    linecache.checkcache()
    for cached in (_program, _tests_around, _senders):
        cached.cache_clear()


class _UnknownReason(Exception):
    """Raised for a condition that cannot be told in a few words."""


def reason_of(frames: Iterable[FrameType]) -> str:
    """Return why a program has come to the line at which it stands, or an empty text."""
    for frame in frames:
        for test, holds in _tests_around(frame.f_code.co_filename, frame.f_lineno):
            if not _is_trivial(test):
                return _reason(test, holds, frame)
    return ""


def _is_program(frame: FrameType) -> bool:
    return is_of_program(frame.f_code.co_filename)


@lru_cache(maxsize=1024)
def _is_trivial(test: ast.expr) -> bool:
    """Return whether a condition only asks whether there is a value."""
    return ast.unparse(test).removesuffix(" is not None").isidentifier()


class Handling:
    """What a device does with messages: the last condition that has kept it from sending.

    It traces the program between `start` and `stop`. Messages are known by the numbers of the steps
    in which they are received.
    """

    def __init__(self, device: Any) -> None:
        kind: Any = type(device)
        self._device, self._senders = device, _senders(kind)
        self._frames: list[FrameType] = []
        self._is_tracing = False
        self._awaited = 0
        self._steps: dict[int, MessageStub] = {}
        self._reasons: dict[int, tuple[int, str]] = {}
        self._messages: dict[int, MessageStub] = {}
        self._answered: set[int] = set()
        self._followed: set[int] = set()
        self._kept: set[int] = set()
        self._queued: set[int] = set()
        self._noted = 0

    def receives(self, step: int, giving: FrameType, frames: Iterable[FrameType]) -> None:
        """Note that the frame `giving` is about to return a message to the program's `frames`."""
        self._awaited, self._frames = step, [giving, *frames]

    def sends(self, frames: Iterable[FrameType], to: object, later: bool) -> None:
        """Note that the device sends something, because of the message that it handles; or just
        after the last one, unless that is `later`.
        """
        self._frames = list(frames)
        last = next(reversed(self._messages.values()), None)
        if last is not None and not later:
            (self._answered if last.source == to else self._followed).add(id(last))
        self._answered |= next(filter(None, map(self._held, self._frames)), set())

    def _held(self, frame: FrameType) -> set[int]:
        return {id(value) for value in frame.f_locals.values()} & self._messages.keys()

    def start(self, is_suspended: bool = False) -> None:
        """Trace the program, unless a debugger does."""
        if sys.gettrace() is None:
            self._is_tracing = True
            for frame in self._frames:
                frame.f_trace = self._on_line if _is_program(frame) else self._on_return
            sys.settrace(self._on_call)
            for frame in self._frames if is_suspended else ():
                _report_lines(frame)

    def stop(self) -> None:
        """Stop tracing."""
        if self._is_tracing:
            sys.settrace(None)
            self._is_tracing = False
            for frame in self._frames:
                frame.f_trace = None
        if self._queued:
            self._note_queues()

    def _note_queues(self) -> None:
        lists = [value for value in vars(self._device).values() if isinstance(value, list)]
        for key in self._queued:
            if any(_has(entries, self._messages[key]) for entries in lists):
                self._kept.add(key)
        self._queued -= self._kept

    def _on_return(self, frame: FrameType, event: str, value: Any) -> Any:
        if event == "return" and isinstance(value, MessageStub):
            self._messages[id(value)] = self._steps[self._awaited] = value
        return self._on_return

    def _on_call(self, frame: FrameType, event: str, value: Any) -> Any:
        is_wanted = is_of_program(frame.f_code.co_filename) and self._noted < _MOST_NOTED
        return self._on_line if is_wanted else None

    def _on_line(self, frame: FrameType, event: str, value: Any) -> Any:
        """Trace a line of student code: note if it queues a message or decides against a reply."""
        program, line = _program(frame.f_code.co_filename), frame.f_lineno
        found = program.tests.get(line)
        known = found is not None or line in program.queues
        if event != "line" or not known or self._noted >= _MOST_NOTED:
            return self._on_line
        self._noted += 1
        around = [self._held(one) for one in stack(frame) if _is_program(one)]
        message = next((one for held in around for one in held), 0)
        depth = sum(message in held for held in around)
        if message and found is None:
            self._queued.add(message)
        elif message and found is not None and depth >= self._reasons.get(message, (0, ""))[0]:
            said = _refusal(found, frame, self._senders)
            if said is not None:
                self._reasons[message] = depth, said
        return self._on_line

    def silences(self) -> dict[int, str]:
        """Return in words why the device does not answer messages, by the steps of these."""
        found = {step: self._silence(message) for step, message in self._steps.items()}
        return {step: words for step, words in found.items() if words}

    def _silence(self, message: MessageStub) -> str:
        reason = self._reasons.get(id(message), (0, ""))[1]
        if not reason or id(message) in self._answered:
            return ""
        if reason.startswith("it has only"):
            return f"waits for more: {reason}"
        who = f"device {message.source}"
        if id(message) in self._kept:
            return f"lets {who} wait: {reason}"
        return "" if id(message) in self._followed else f"sends nothing: {reason}"


def _report_lines(frame: FrameType) -> None:
    """Let a frame that was suspended before tracing began report its lines.

    Since Python 3.12 it does so only after the events that are monitored in its code have changed.
    """
    if sys.version_info >= (3, 12):
        monitoring = sys.monitoring
        tool = next((number for number in range(6) if monitoring.get_tool(number) is None), None)
        if tool is not None:
            monitoring.use_tool_id(tool, __name__)
            monitoring.set_local_events(tool, frame.f_code, monitoring.events.LINE)
            monitoring.set_local_events(tool, frame.f_code, monitoring.events.NO_EVENTS)
            monitoring.free_tool_id(tool)


def _has(entries: list[Any], message: MessageStub) -> bool:
    """Return whether a list has a message, or its sender."""
    ends = (one[-1] if isinstance(one, tuple) and one else one for one in entries)
    return any(one is message or (type(one) is int and one == message.source) for one in ends)


@lru_cache(maxsize=1024)
def _is_routing(test: ast.expr) -> bool:
    """Return whether a condition only chooses to whom a message is sent, such as not to oneself."""
    if not isinstance(test, ast.Compare) or not isinstance(test.ops[0], (ast.Eq, ast.NotEq)):
        return False
    ends = [ast.unparse(test.left), ast.unparse(test.comparators[0])]
    return "self.index" in ends and not all(end.startswith("self.") for end in ends)


def _refusal(test: _Test, frame: FrameType, senders: frozenset[str]) -> str | None:
    """Return in words why an ``if`` in student code skips the branch that sends a message.

    None where that does not depend on the condition, an empty text if it cannot be told.
    """
    if_true, if_false = (not names.isdisjoint(senders) for names in (test.if_true, test.if_false))
    if _is_routing(test.test):
        return None
    try:
        holds = _holds(test.test, frame)
    except _UnknownReason:
        return "" if if_true or if_false else None
    said = _reason(test.test, holds, frame)
    if not (if_false if holds else if_true):
        return said if not holds and said.startswith("it has only") else None
    return said if "self." in _source(test.test) else ""


class _Test(NamedTuple):
    """A condition, and the functions that the program calls if it is true, or false."""

    test: ast.expr
    if_true: set[str]
    if_false: set[str]


class _Program:
    """A file of a program: its conditions and lists by their lines, and what changes nothing."""

    def __init__(self, file: str) -> None:
        self.tree = ast.parse("".join(linecache.getlines(file)))
        self.functions: list[ast.FunctionDef] = []
        self.tests: dict[int, _Test] = {}
        self.queues: set[int] = set()
        for node in ast.walk(self.tree):
            if isinstance(node, ast.FunctionDef):
                self.functions.append(node)
            for part in (getattr(node, "body", ()), getattr(node, "orelse", ())):
                self._note(part if isinstance(part, list) else [])
        self.getters = _closure(set(), self.functions, _only_returns)

    def _note(self, block: list[ast.stmt]) -> None:
        for number, one in enumerate(block):
            if isinstance(one, ast.If):
                leaves = isinstance(one.body[-1], (ast.Return, ast.Continue, ast.Break))
                rest = block[number + 1 :] if leaves else []
                self.tests[one.lineno] = _Test(
                    one.test, _called(*one.body), _called(*one.orelse, *rest)
                )
            elif isinstance(one, ast.Expr) and _called(one) & {"append", "add"}:
                self.queues.add(one.lineno)


@lru_cache(maxsize=64)
def _program(file: str) -> _Program:
    return _Program(file)


@lru_cache(maxsize=16)
def _senders(kind: type) -> frozenset[str]:
    """Return the names of the functions that send something, in the files of a class."""
    codes = (getattr(one, "__code__", None) for part in kind.__mro__ for one in vars(part).values())
    files = {
        code.co_filename for code in codes if code is not None and is_of_program(code.co_filename)
    }
    functions = [one for file in files for one in _program(file).functions]
    return frozenset(_closure({"send"}, functions, lambda one, known: _called(*one.body) & known))


def _closure(
    known: set[str],
    functions: list[ast.FunctionDef],
    belongs: Callable[[ast.FunctionDef, set[str]], object],
) -> set[str]:
    """Extend `known` by the names of the functions that satisfy `belongs`, up to a fixed point."""
    count = -1
    while len(known) > count:
        count = len(known)
        known |= {one.name for one in functions if belongs(one, known)}
    return known


def _only_returns(function: ast.FunctionDef, getters: set[str]) -> bool:
    """Return whether a function only returns a value, and so changes nothing."""
    *text, last = function.body
    alone = not text or (len(text) == 1 and isinstance(text[0], ast.Expr))
    return isinstance(last, ast.Return) and alone and _called(last) <= getters


def _called(*nodes: ast.AST) -> set[str]:
    """Return the names of the functions that are called in parts of a program."""
    calls = (one for node in nodes for one in ast.walk(node) if isinstance(one, ast.Call))
    return {getattr(one.func, "attr", getattr(one.func, "id", "")) for one in calls}


@lru_cache(maxsize=1024)
def _tests_around(file: str, line: int) -> list[tuple[ast.expr, bool]]:
    """Return the conditions around a line of a function, the closest first, and whether each was
    true; without those that only choose to whom a message is sent.
    """
    found: list[tuple[ast.expr, bool]] = []
    routing = {"self.index"}
    node: Any = _program(file).tree
    while node is not None:
        inner = None
        for name, value in ast.iter_fields(node):
            for part in value if isinstance(value, list) else ():
                if isinstance(part, ast.stmt) and part.lineno <= line <= (part.end_lineno or 0):
                    inner = part
                    if isinstance(node, ast.If):
                        found.insert(0, (node.test, name == "body"))
        if isinstance(inner, (ast.FunctionDef, ast.AsyncFunctionDef)):
            found.clear()
        elif isinstance(inner, ast.For):
            routing.update(map(ast.unparse, ast.walk(inner.target)))
        node = inner
    return [one for one in found if routing.isdisjoint(map(ast.unparse, ast.walk(one[0])))]


# -- in words


def _reason(test: ast.expr, holds: bool, frame: FrameType) -> str:
    """Return what made a condition true or false; an empty text if that takes many words."""
    try:
        facts = list(dict.fromkeys(_facts(test, holds, frame)))
    except _UnknownReason:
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
            decided = next((one for one in parts if _holds(one, frame) == holds), None)
            if decided is None:  # it has changed since
                raise _UnknownReason
            parts = [decided]
        for part in parts:
            yield from _facts(part, holds, frame)
    elif isinstance(test, ast.Compare) and len(test.ops) == 1:
        yield _comparison(test, holds, frame)
    elif isinstance(test, ast.Name | ast.Attribute | ast.Call):
        value = _value(test, frame)
        if not (holds and isinstance(value, list)):  # that there is somebody in it is seen
            yield _property(value, _name(test), holds)
    else:
        raise _UnknownReason


def _holds(test: ast.expr, frame: FrameType) -> bool:
    """Return whether a condition is true, and look only at the parts that decide."""
    if isinstance(test, ast.BoolOp):
        parts = (_holds(part, frame) for part in test.values)
        return all(parts) if isinstance(test.op, ast.And) else any(parts)
    if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
        return not _holds(test.operand, frame)
    return bool(_value(test, frame))


def _property(value: Any, name: str, holds: bool) -> str:
    """Return in words that an attribute is true or false."""
    own = name.removeprefix("its ")
    if own == name:  # of the message, or a number on the way
        raise _UnknownReason
    if not isinstance(value, bool):
        if not holds:  # such as an empty list
            raise _UnknownReason
        return f"{name} is {_text(value)}"
    has, is_ = ("has", "is") if value == holds else ("had", "was")
    if own.startswith("has ") and not _DONE.fullmatch(own):
        return f"it {has} {'the' if holds else 'no'} {own[4:]}"
    if _DONE.fullmatch(own):
        own = own.removeprefix("has ")
        return f"it {has} {own} already" if holds else f"it {has} not {own}"
    return f"it {is_} {'' if holds else 'not '}{own}"


def _comparison(test: ast.Compare, holds: bool, frame: FrameType) -> str:
    """Return a comparison in words, with its values."""
    [sign], [right] = test.ops, test.comparators
    one, other, name = _value(test.left, frame), _value(right, frame), _name(test.left)
    unchanged = bool(_value(test, frame)) == holds
    if isinstance(sign, (ast.Is, ast.IsNot, ast.Eq, ast.NotEq)) and _is_fixed(right):
        same = isinstance(sign, (ast.Is, ast.Eq)) == holds
        return _fixed(name, one, other if same else _OTHER, unchanged)
    if type(sign) not in _SIGNS or not unchanged:
        raise _UnknownReason
    if isinstance(one, tuple) and isinstance(other, tuple):
        return _order(one, other, frame)
    shown = _SIGNS[type(sign)] if holds else _OPPOSITE[_SIGNS[type(sign)]]
    if one != other:
        shown = shown.translate({ord("≥"): ">", ord("≤"): "<"})
    counted = name.removeprefix("its ").removeprefix("yes ")
    if type(one) is type(other) is int and counted.endswith("s") and shown in "≠<≤":
        wanted = other + isinstance(sign, (ast.Gt, ast.LtE))
        if 0 <= one < wanted:
            return f"it has only {one} of {wanted} {counted}"
    ends = [f"{name} {_text(one)}", f"{_name(right)} {_text(other)}"]
    if shown in ">≥":
        ends, shown = ends[::-1], "<" if shown == ">" else "≤"
    return f" {shown} ".join(end.strip() for end in ends)


_OTHER = object()
"""Stands for any other value than the one to which something is compared."""


def _fixed(name: str, value: Any, known: Any, unchanged: bool) -> str:
    """Return in words the value of an attribute that a condition compares with a constant.

    `known` is the value that the condition implies, or `_OTHER` if it only rules one out.
    """
    own = name.removeprefix("its ")
    if not name:
        raise _UnknownReason
    if known is None:
        has = "has" if unchanged else "had"
        return f"it {has} {own} nobody" if _DONE.fullmatch(own) else f"it {has} no {own}"
    if not unchanged:
        if known is _OTHER:
            raise _UnknownReason
        return f"{name} was {_text(known)}"
    if isinstance(value, tuple) and value and type(value[-1]) is int:  # a request
        return f"{name} is device {value[-1]}"
    if type(value) is int and _DONE.fullmatch(own):
        return f"it has {own} device {value}"
    return f"{name} is {_text(value)}"


def _order(one: tuple[Any, ...], other: tuple[Any, ...], frame: FrameType) -> str:
    """Return in words which of two requests, each a pair of timestamp and device, is older."""
    device = frame.f_locals.get("self")
    pairs = sorted((one, other))
    if not isinstance(device, WorkerDevice) or [*map(len, pairs)] != [2, 2]:
        raise _UnknownReason
    (time, first), (later, second) = pairs
    if time == later:
        return f"both requests are equally old, and {first} comes before {second}"
    if first == device.index:
        return "its own request is older"
    return f"the request of device {first} is older"


@lru_cache(maxsize=1024)
def _is_fixed(node: ast.expr) -> bool:
    """Return whether an expression is a constant, or a member of an enumeration."""
    return isinstance(node, ast.Constant) or ast.unparse(node)[:1].isupper()


def _value(node: ast.expr, frame: FrameType) -> Any:
    """Evaluate an expression in a frame; raise `_UnknownReason` if it may have side effects."""
    for part in _with_effects(node):
        if isinstance(part, (ast.NamedExpr, ast.Await, ast.Yield)):
            raise _UnknownReason
        if isinstance(part, ast.Call):
            called = _value(part.func, frame)
            code = getattr(called, "__code__", None)
            if called not in _FUNCTIONS and (
                not isinstance(called, MethodType)
                or code is None
                or code.co_name not in _program(code.co_filename).getters
            ):
                raise _UnknownReason
    try:
        return eval(_compiled(node), frame.f_globals, frame.f_locals)
    except Exception:
        raise _UnknownReason from None


@lru_cache(maxsize=1024)
def _with_effects(node: ast.expr) -> list[ast.AST]:
    """Return the parts of an expression that may change something."""
    kinds = ast.NamedExpr, ast.Await, ast.Yield, ast.Call
    return [part for part in ast.walk(node) if isinstance(part, kinds)]


@lru_cache(maxsize=1024)
def _compiled(node: ast.expr) -> CodeType:
    return compile(ast.Expression(node), "<condition>", "eval")


@lru_cache(maxsize=1024)
def _source(node: ast.expr) -> str:
    return ast.unparse(node)


@lru_cache(maxsize=1024)
def _name(node: ast.expr) -> str:
    """Return the name of an attribute in words, with its owner; nothing for other expressions."""
    while isinstance(node, ast.Call):
        node = node.args[0] if node.args else node.func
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
