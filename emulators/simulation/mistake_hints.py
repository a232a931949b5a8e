"""Hints for common mistakes of students: misspelt names, lost parentheses, shared variables."""

from __future__ import annotations

import ast
import linecache
import os
import re
import sys
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator
from copy import copy
from functools import lru_cache
from pathlib import Path
from types import FrameType, ModuleType, NoneType
from typing import TYPE_CHECKING, Any

from emulators.errors import (
    Failure,
    SourceLocation,
    callers,
    describe,
    file_hiding_a_library,
    is_framework_file,
    is_library_file,
    location_of_error,
    location_of_frame,
    missing_package,
    safe_str,
    shown_path,
)
from emulators.MessageStub import MessageStub
from emulators.start.file_locations import PROJECT
from emulators.trace.events import RawEnvelope, open_envelope
from emulators.usage_error import closest_match

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


def hint_of(error: BaseException) -> str:
    """Return a hint what to try after an exception, or an empty text."""
    own: str = getattr(error, "hint", "")
    if own:
        return own
    if hidden := file_hiding_a_library(error):
        return f"rename {hidden}: Python has a module of that name"
    if "NoneType" in str(error) and (assigned := _assigned_nothing(error)):
        return assigned
    if isinstance(error, AttributeError) and error.obj is None:
        return "look whether it is None: receive() returns None when no message has arrived"
    if isinstance(error, TypeError) and "'module' object is not callable" in str(error):
        return "import the class, too: from emulators.MessageStub import MessageStub"
    if isinstance(error, TypeError) and "takes 0 positional arguments but 1 was" in str(error):
        return "write self as the first parameter of the method, as in: def run(self):"
    if package := missing_package(error):
        return package.partition("try: ")[2]
    if meant := _probably_meant(error):
        return meant
    name = error.filename if isinstance(error, FileNotFoundError) else None
    if isinstance(name, str) and not os.path.isabs(name) and Path(PROJECT, name).exists():
        return f"start the run in the folder of the project, where {name} is"
    return ""


_RETURN_NOTHING = frozenset(
    ("add", "append", "clear", "discard", "extend", "insert", "remove", "reverse", "sort", "update")
) | {"shuffle", "send", "wait_for_next_round", "log", "print"}
"""Methods that do something, and return None."""


def _assigned_nothing(error: BaseException) -> str:
    """Return a hint if the failing line uses the result of a call that returns nothing, or ""."""
    place, frame = location_of_error(error), _student_frame(error)
    if place is None or frame is None:
        return ""
    try:
        nodes = [*ast.walk(ast.parse("".join(linecache.getlines(frame.f_code.co_filename))))]
    except SyntaxError:
        return ""
    own = {one.name: _is_silent(one) for one in nodes if isinstance(one, ast.FunctionDef)}
    for node in nodes:
        if not isinstance(node, ast.Assign) or not isinstance(node.value, ast.Call):
            continue
        called, target = node.value.func, ast.unparse(node.targets[0])
        method = getattr(called, "attr", getattr(called, "id", ""))
        used = re.search(rf"(?<![\w.]){re.escape(target)}\b", place.source)
        if not used or not own.get(method, method in _RETURN_NOTHING):
            continue
        if _value_in(frame, target) is None:
            right = f"return a value in {method}()" if method in own else f"leave out '{target} ='"
            return (
                f"{right}: {target} became None in line {node.lineno}, as {method}() returns "
                "nothing"
            )
    return ""


def _is_silent(function: ast.FunctionDef) -> bool:
    """Return whether a function never returns a value."""
    inner = ast.walk(function)
    return not any(
        isinstance(one, (ast.Yield, ast.YieldFrom)) or (isinstance(one, ast.Return) and one.value)
        for one in inner
    )


def _student_frame(error: BaseException) -> FrameType | None:
    """Return the innermost frame of the student's code in which an exception was raised."""
    found, traceback = None, error.__traceback__
    while traceback is not None:
        file = traceback.tb_frame.f_code.co_filename
        if not is_framework_file(file) and not is_library_file(file):
            found = traceback.tb_frame
        traceback = traceback.tb_next
    return found


def _value_in(frame: FrameType, target: str) -> Any:
    """Return the value of ``name`` or ``self.name`` in a frame; False where there is none."""
    first, *rest = target.split(".")
    value = frame.f_locals.get(first, frame.f_globals.get(first, False))
    for name in rest:
        value = getattr(value, "__dict__", {}).get(name, False)
    return value


_COUNTED_NOTHING = re.compile(
    r"empty (sequence|list|set|dict|iterable)|iterable argument is empty|index out of range|no mode"
    r"|requires at least one|division( or modulo)? by zero"
)


def hint_without_message(error: BaseException) -> str:
    """Return a hint for a device that fails before it has received any message."""
    place = location_of_error(error)
    on_purpose = place is not None and re.search(r"[/%]\s*0\b(?!\.)", place.source)
    if _COUNTED_NOTHING.search(describe(error)) and not on_purpose:
        return "wait for messages before you count them: none had arrived at this device"
    return ""


_OF_MEDIUM = ("send", "receive", "receive_all", "wait_for_next_round", "wait_for_message", "ids")
_USED_AS = re.compile(r"'(method|function|builtin_function_or_method)'")
_NOT_CALLABLE = re.compile(
    r"'(int|str|float|bool|list|set|dict|tuple|NoneType)' object is not call"
)


def _probably_meant(error: BaseException) -> str:
    """Return a hint for a misspelt name or a forgotten ``()``, or an empty text."""
    if isinstance(error, (AttributeError, NameError)) and error.name:
        return _meant_name(error, error.name)
    return _meant_value(error, describe(error)) if isinstance(error, TypeError) else ""


def _meant_name(error: AttributeError | NameError, name: str) -> str:
    """Return a hint for a name or an attribute that does not exist, or an empty text."""
    owner = getattr(error, "obj", None)
    if type(owner).__name__ in ("method", "function"):
        return f"call the method {getattr(owner, '__name__', '')} with (), to get its value"
    if name in _OF_MEDIUM and not isinstance(owner, ModuleType):
        return f"write self.medium.{name}"
    if name == "type" and hasattr(owner, "_destination"):
        return f"isinstance(message, {type(owner).__name__}) tells the class of a message"
    if isinstance(error, NameError) and hasattr(_last_frame(error).f_locals.get("self"), name):
        return f"write self.{name}"
    if other := _OTHER_CONTAINER.get((type(owner).__name__, name)):
        return other
    known = _names_in(error) if isinstance(error, NameError) else dir(owner)
    close = closest_match(name, (one for one in known if not one.startswith("_")), 0.7)
    if not close and hasattr(owner, "number_of_devices"):
        return f"assign it in __init__: self.{name} = …"
    return f"did you mean {close}?" if close else ""


def _meant_value(error: TypeError, text: str) -> str:
    """Return a hint for a value that is used as another kind of value, or an empty text."""
    if _NOT_CALLABLE.search(text):
        return "leave out the (): what stands before them is a value, not a method"
    if _USED_AS.search(text):
        return "call the method with (), to get its value"
    if "Medium.send() takes 2 positional arguments" in text:
        return "send one object: self.medium.send(YourMessage(self.index, destination, …))"
    return _parameters(error, text) or next(
        (hint for part, hint in _SAID.items() if part in text), ""
    )


_OTHER_CONTAINER = {
    ("set", "append"): "add(…) puts one value into a set, |= all values of another one",
    ("set", "extend"): "|= adds all values of another set",
    ("list", "add"): "append(…) adds a value to a list",
    ("dict", "append"): "write dictionary[key] = value",
    ("dict", "add"): "write dictionary[key] = value",
}
_SAID = {
    "'list' object cannot be interpreted as an integer": "a list needs no range(): for one in list",
    "MessageStub.__init__() takes": "write __init__ in the message, with what it carries",
    "can only concatenate str": 'put values into a text with f"… {value} …"',
    "Message' object is not subscriptable": "a message has fields: write message.name",
}


def _parameters(error: BaseException, text: str) -> str:
    """Return a hint with the parameters of a constructor that got wrong arguments, or ""."""
    called = re.search(r"(\w+)\.__init__\(\) (missing|takes|got)", text)
    frame = _student_frame(error)
    made = frame.f_globals.get(called[1]) if called and frame else None
    if called is None or made is None:
        return ""
    code = made.__init__.__code__
    if is_framework_file(code.co_filename):
        return ""
    return f"{called[1]} takes ({', '.join(code.co_varnames[1 : code.co_argcount])})"


def _names_in(error: BaseException) -> list[str]:
    """Return the names that the line could use in which an exception was raised."""
    frame = _last_frame(error)
    return [*frame.f_locals, *frame.f_globals, *frame.f_builtins]


def _last_frame(error: BaseException) -> Any:
    """Return the frame in which an exception was raised."""
    traceback = error.__traceback__
    while traceback is not None and traceback.tb_next is not None:
        traceback = traceback.tb_next
    return sys._getframe() if traceback is None else traceback.tb_frame


# -- what devices share by mistake

_CONTAINERS = (list, set, dict, deque, bytearray)
_DATA = (*_CONTAINERS, int, float, str, bytes, tuple, frozenset, NoneType)


class SharedVariables:
    """Variables of a class or its module: all devices of a run share them, real ones do not."""

    def __init__(self, kind: Any) -> None:
        bases = kind.__mro__ if isinstance(kind, type) else ()
        code = [(base, getattr(vars(base).get("run"), "__code__", None)) for base in bases]
        own: list[Any] = [
            base for base, run in code if run and not is_framework_file(run.co_filename)
        ]
        homes: dict[str, Any] = {f"{base.__name__}.": vars(base) for base in own}
        if own:
            homes[""] = own[0].run.__globals__
        self._file = own[0].run.__code__.co_filename if own else ""
        self._variables = [
            (prefix, name, home, value, copy(value))
            for prefix, home in homes.items()
            for name, value in home.items()
            if isinstance(value, _CONTAINERS if prefix else _DATA) and not name.startswith("__")
        ]

    def warnings(self) -> Iterator[Failure]:
        """Return a warning for each global or class variable that devices have changed and
        share.
        """
        for prefix, name, home, value, before in self._variables:
            now = home.get(name)
            try:
                if now is value and (not isinstance(value, _CONTAINERS) or value == before):
                    continue
            except Exception:  # a comparison of the student's own
                continue
            what = "variable" if now is None else type(now).__name__
            yield Failure(
                device=None,
                when="",
                problem=f"all devices share one {what}: {prefix}{name}",
                place=_place_of_assignment(self._file, prefix.rstrip("."), name),
                hint=f"real devices share nothing: write self.{name} = … in __init__",
                fatal=False,
                summary=f"Warning: all devices share one {what}: {prefix}{name}",
            )


def _place_of_assignment(file: str, holder: str, name: str) -> SourceLocation | None:
    """Return the line of code that assigns a class variable or global variable."""
    try:
        tree: Any = ast.parse("".join(linecache.getlines(file)))
    except SyntaxError:
        return None
    if holder:
        tree = next((one for one in tree.body if getattr(one, "name", "") == holder), tree)
    for one in tree.body:
        targets = getattr(one, "targets", None) or [getattr(one, "target", None)]
        if any(getattr(target, "id", None) == name for target in targets):
            return SourceLocation(shown_path(file), one.lineno, holder or "the file")
    return None


# -- lines that do not do what they seem to do

_NOT_CALLED = re.compile(r"^\s*((?:self\.)?medium\.(?:wait_for_next_round|receive|send))\s*$")
_TYPE_AND_TEXT = re.compile(r"\btype\(([\w.]+)\)\s*(?:==|!=|is)\s*['\"](\w+)['\"]")
_WITH_CLASS = re.compile(r"\b(\w+)\s*(?:==|!=|is)\s*(?:not\s+)?([A-Z]\w*)\b")


def slips(kinds: Collection[type], messages: type) -> Iterator[Failure]:
    """Return a warning for each line of the devices' files that forgets the ``()`` of a method,
    throws a result away, or compares a message with a class or its type with a text.
    """
    files = {
        run.__code__.co_filename: run.__globals__
        for kind in kinds
        if (run := getattr(kind, "run", None)) and hasattr(run, "__code__")
    }
    for file, names in files.items():
        if is_framework_file(file):
            continue
        lines = linecache.getlines(file)
        text = "".join(lines)
        for holder, number, problem, hint in _lost_results(text):
            if any(base.__name__ == holder for kind in kinds for base in kind.__mro__):
                yield _slip(file, number, problem, hint)
        for number, line in enumerate(lines, start=1):
            code = line.partition("#")[0]
            if (method := _NOT_CALLED.match(code)) is not None:
                yield _slip(file, number, f"{method[1]} does nothing", f"{method[1]}()")
                continue
            found = _TYPE_AND_TEXT.search(code)
            if found is None:
                found = _WITH_CLASS.search(code)
                other = names.get(found[2]) if found else None
                is_message = isinstance(other, type) and issubclass(other, messages)
                if not found or not is_message or not _is_received(found[1], text):
                    continue
            meant = f"isinstance({found[1]}, {found[2]})"
            yield _slip(file, number, f"{found[0]}: they are never equal", meant)


_IN_PLACE = {
    "union": "update",
    "intersection": "intersection_update",
    "difference": "difference_update",
    "sorted": "sort",
}
"""Functions that return a new collection, and the methods that change the old one."""


@lru_cache(maxsize=8)
def _lost_results(text: str) -> list[tuple[str, int, str, str]]:
    """Return the calls in a file whose result is lost by mistake: class, line, problem and hint."""
    if not re.search(rf"(?m)^[ \t]+(\S+\.)?({'|'.join(_IN_PLACE)}|wait_for_message)\(", text):
        return []  # most files need not be parsed
    try:
        classes = [one for one in ast.parse(text).body if isinstance(one, ast.ClassDef)]
    except SyntaxError:
        return []
    return [
        (holder.name, statement.lineno, *words)
        for holder in classes
        for node in ast.walk(holder)
        for block in (getattr(node, "body", None), getattr(node, "orelse", None))
        if isinstance(block, list)
        for at, statement in enumerate(block)
        if (words := _lost_result(statement, block[at + 1 : at + 2], text))
    ]


def _lost_result(
    statement: ast.stmt, following: list[ast.stmt], text: str
) -> tuple[str, str] | None:
    """Return problem and hint for a statement that loses the result of its call, or None.

    A device may wait for a message that says nothing; it errs if it then looks for that message.
    """
    if not (isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Call)):
        return None
    name = ast.unparse(statement.value.func).rpartition(".")[2]
    if f"def {name}(" in text:
        return None
    if name in _IN_PLACE:
        right = f"assign it, or change the collection itself with .{_IN_PLACE[name]}(…)"
        return f"{name}(…) changes nothing, and its result is thrown away", right
    then = "".join(map(ast.unparse, following)) if name == "wait_for_message" else ""
    if re.match(r".*\.receive(_all)?\(", then):
        problem = "wait_for_message() takes a message out of the inbox, and it is thrown away"
        return problem, "keep it, as in message = self.medium.wait_for_message()"
    return None


def swapped_addresses(index: int, message: object, when: Callable[[], str]) -> Iterator[Failure]:
    """Return a warning if a device sends a message whose sender and destination are swapped."""
    source = getattr(message, "_source", index)
    swapped = source != index and getattr(message, "_destination", None) == index
    if swapped and isinstance(source, int):
        claimed = f"device {index} sent a message whose sender is device {source}"
        yield Failure(
            device=index,
            when=when(),
            problem=claimed,
            place=location_of_frame(sys._getframe()),
            hint=f"the sender comes first: {type(message).__name__}(self.index, destination, …)",
            fatal=False,
            summary=f"Warning: {claimed}, to itself",
        )


def hidden_errors(kinds: Iterable[type]) -> str:
    """Return a hint for an ``except`` in the devices' files that hides every mistake, or an empty
    text.
    """
    runs = (getattr(getattr(kind, "run", None), "__code__", None) for kind in kinds)
    for file in dict.fromkeys(code.co_filename for code in runs if code is not None):
        try:
            tree = ast.parse("" if is_framework_file(file) else "".join(linecache.getlines(file)))
        except SyntaxError:
            continue
        for node in ast.walk(tree):
            if (
                isinstance(node, ast.ExceptHandler)
                and (node.type is None or ast.unparse(node.type) in ("Exception", "BaseException"))
                and all(isinstance(one, (ast.Pass, ast.Continue, ast.Break)) for one in node.body)
            ):
                return (
                    f"leave out the except in {shown_path(file)}, line {node.lineno}: it hides "
                    "every mistake after its try, such as a misspelt name"
                )
    return ""


def _slip(file: str, line: int, problem: str, hint: str) -> Failure:
    """Return a warning for a line of code that does not do what it seems to do."""
    place = SourceLocation(shown_path(file), line, "the file")
    return Failure(None, "", problem, place, "", hint, [], False, f"Warning: {problem}")


def _is_received(name: str, text: str) -> bool:
    """Return whether a variable gets messages somewhere in a source text."""
    return bool(
        re.search(rf"\b{name}\s*:?=.*\b(receive|wait_for_message)\w*\(", text)
        or re.search(rf"\bfor {name} in .*\breceive_all\(", text)
        or re.fullmatch(r"message|msg|m", name)
    )


# -- messages that reach nobody


def _source_of_none() -> str:
    """Return a hint that names the expression which made a message's destination None, or ""."""
    frame: Any = sys._getframe()
    while frame is not None and is_framework_file(frame.f_code.co_filename):
        frame = frame.f_back
    try:
        nodes = [*ast.walk(ast.parse("".join(linecache.getlines(frame.f_code.co_filename))))]
    except (SyntaxError, AttributeError):
        return ""
    lines = range(frame.f_code.co_firstlineno, frame.f_lineno + 1)
    functions = {one.name: one for one in nodes if isinstance(one, ast.FunctionDef)}
    assigned = [one for one in nodes if isinstance(one, ast.Assign) and one.lineno in lines]
    calls = [one for one in nodes if isinstance(one, ast.Call) and one.lineno in lines]
    for call in sorted(calls, key=lambda one: -one.lineno):
        kind = frame.f_globals.get(ast.unparse(call.func))
        if not (isinstance(kind, type) and issubclass(kind, MessageStub) and len(call.args) > 1):
            continue
        value, name = call.args[1], ast.unparse(call.args[1])
        earlier = [one for one in assigned if ast.unparse(one.targets[0]) == name]
        value = max(earlier, key=lambda one: one.lineno).value if earlier else value
        if isinstance(value, ast.Constant):
            break
        called = ast.unparse(value.func).rpartition(".")[2] if isinstance(value, ast.Call) else ""
        where = f"the destination comes from {ast.unparse(value)} in line {value.lineno}"
        if called in functions:
            return f"let {called}() in line {functions[called].lineno} return an index: {where}"
        return f"see why it is None: {where}"
    return ""


class WrongAddresses:
    """Reports messages that have no channel to their destination, each wrong address once."""

    def __init__(self, simulation: Simulation) -> None:
        self._simulation = simulation
        self._told: set[Any] = set()

    def report(self, envelope: RawEnvelope) -> None:
        """Report a message to a device that does not exist or is no neighbor, once per address."""
        sender, address = envelope[2], repr(envelope[3])
        exists = self._exists(envelope[3])
        known: object = (sender, address) if exists else address
        if self._simulation.serializer is not None:  # no process knows what others have reported
            known = (sender, self._simulation.lifecycle.crashes[sender], address)
        if known in self._told:
            return
        self._told.add(known)
        problem, hint = self._no_channel(envelope) if exists else self._unknown_device(envelope)
        text = f"it sent a message to device {address}, which {problem}"
        came_from = []
        if envelope[3] is None and "_destination" in envelope[5]:
            text = f"the destination is None: {safe_str(open_envelope(envelope))}"
            hint = _source_of_none() or "see where the destination should have been set"
            came_from = [f"called at {place}" for place in callers(sys._getframe())]
        simulation = self._simulation
        simulation.report(
            Failure(
                device=sender,
                when=simulation.when(),
                problem=text,
                place=location_of_frame(sys._getframe()),
                details=came_from,
                last_message=simulation.last_message(simulation.ports[sender]),
                hint=hint,
                fatal=False,
            )
        )

    def _exists(self, destination: Any) -> bool:
        try:
            return destination in self._simulation.ports
        except TypeError:  # not even something that could be an index
            return False

    def _unknown_device(self, envelope: RawEnvelope) -> tuple[str, str]:
        """Return the error for a message to a device that does not exist."""
        cls = envelope[4].__name__
        if "_destination" not in envelope[5]:
            hint = f"call super().__init__(sender, destination) in {cls}"
            return f"does not exist: {cls}", hint
        hint = f"there are devices 0 to {len(self._simulation.ports) - 1}"
        if isinstance(envelope[3], str):
            hint += ", and their indices are numbers, not texts"
        return f"does not exist: {safe_str(open_envelope(envelope))}", hint

    def _no_channel(self, envelope: RawEnvelope) -> tuple[str, str]:
        """Return the error for a message to a device that is no neighbor."""
        near = ", ".join(map(str, self._simulation.neighbors(envelope[2]))) or "no device"
        return (
            f"is no neighbor: {safe_str(open_envelope(envelope))}",
            f"self.medium.neighbors has those it can reach: {near}",
        )
