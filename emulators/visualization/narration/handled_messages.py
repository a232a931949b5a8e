"""Tracks which of its received messages a program is handling, and which it has stored.

A ``for`` loop directly over `receive_all()` says so itself, by asking for its next message. Of any
other code only tracing tells: a message is in hand while the variable that has got it is in scope.
"""

from __future__ import annotations

import ast
import dis
import sys
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import lru_cache
from inspect import CO_GENERATOR
from itertools import islice
from types import CodeType, FrameType
from typing import Any, NamedTuple

from emulators.base.blame import calls_program
from emulators.inspection.attributes import ENGINE_AUTHOR, author_of, variables_of
from emulators.inspection.syntax_trees import called_name, find_nodes
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.visualization.narration.program_text import Program, program_in

_MOST_ENTRIES = 256
_MOST_SEARCHED = 1024
_DEEPEST = 3
_PLAIN = frozenset({int, float, str, bytes, bool, type(None)})
_LOOPS = (ast.For, ast.While)


def follow_loops(medium: Medium, in_turn: Callable[[list[Any]], Iterable[Any]]) -> None:
    """Let each ``for`` loop directly over `receive_all()` get its messages from `in_turn`.

    No program can see what such a loop runs over. All other calls return their plain list.
    """
    take = medium.receive_all

    @calls_program
    def receive_all(*arguments: Any, **named: Any) -> Any:
        messages = take(*arguments, **named)
        if not messages:
            return messages
        caller = sys._getframe(1)
        return in_turn(messages) if _is_looped_over(caller.f_code, caller.f_lasti) else messages

    medium.receive_all = receive_all  # type: ignore[method-assign]


@lru_cache(maxsize=256)
def _is_looped_over(code: CodeType, offset: int) -> bool:
    """Return whether a ``for`` statement runs over the result of the call at an offset."""
    later = (one.opname for one in dis.get_instructions(code) if one.offset > offset)
    return [*islice(filter("EXTENDED_ARG".__ne__, later), 2)] == ["GET_ITER", "FOR_ITER"]


class _Scope(NamedTuple):
    """A variable that gets a new value each time that some `lines` are run."""

    name: str
    lines: range


def in_scope(frame: FrameType, taken_at: Collection[tuple[CodeType, int]]) -> list[Any]:
    """Return the values that a running function is working on, the outermost first.

    These are its arguments, and what the loops around its line have got in their present pass.
    A loop or a function that has `taken_at` one of its lines all messages is about none of them.
    """
    code = frame.f_code
    if code.co_name.startswith("<"):  # the value of a comprehension is stored after its last pass
        return []
    scopes = _scopes(program_in(code.co_filename), frame.f_lineno)
    lines = [line for taker, line in taken_at if taker is code]
    names = [name for name, own in scopes if not any(line in own for line in lines)]
    return [*map(frame.f_locals.get, names)] if names else []


@lru_cache(maxsize=4096)
def _scopes(program: Program, line: int) -> list[_Scope]:
    """Return the arguments of the function around a line, and the variables of its loops."""
    found: list[_Scope] = []
    node: ast.AST = program.tree
    loop = range(0)
    while block := next((block for block in _blocks(node) if line in _lines(block)), None):
        if isinstance(node, ast.FunctionDef):
            names = (one.arg for one in ast.walk(node.args) if isinstance(one, ast.arg))
            found, loop = [_Scope(name, _lines(block)) for name in names], range(0)
        elif isinstance(node, _LOOPS) and block is node.body and line > node.lineno:
            loop = _lines(block)
            head = node.target if isinstance(node, ast.For) else node.test
            found += [_Scope(name, loop) for name in _assigned(head)]
        earlier = [one for one in block if (one.end_lineno or 0) < line]
        if loop:
            tests = [node.test] if isinstance(node, ast.If) else []
            plain = [one for one in earlier if isinstance(one, (ast.Assign, ast.AnnAssign))]
            found += [_Scope(name, loop) for one in (*tests, *plain) for name in _assigned(one)]
        node = block[len(earlier)]
    return found


def _blocks(node: ast.AST) -> Iterator[list[Any]]:
    """Return the lists of statements of a compound statement."""
    for name in ("body", "orelse", "handlers", "finalbody"):
        if block := getattr(node, name, None):
            yield block
    yield from (case.body for case in getattr(node, "cases", ()))


def _lines(block: list[Any]) -> range:
    return range(block[0].lineno, block[-1].end_lineno + 1)


def _assigned(node: ast.AST) -> Iterator[str]:
    """Return the variables to which a node assigns, without those of its comprehensions."""
    if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
        yield node.id
    elif not isinstance(node, ast.comprehension):
        for part in ast.iter_child_nodes(node):
            yield from _assigned(part)


class Call(NamedTuple):
    """Where a function stands: at an instruction of a line."""

    code: CodeType
    line: int
    offset: int


def calls_of(frames: Iterable[FrameType]) -> list[Call]:
    """Return where some functions stand."""
    return [Call(frame.f_code, frame.f_lineno, frame.f_lasti) for frame in frames]


def is_in_expression(
    frames: Sequence[FrameType], before: Sequence[Call], holders: Collection[FrameType]
) -> bool:
    """Return whether an unfinished expression may have the message that was received `before`.

    The `holders` among the `frames` that receive the next one have it in a variable.
    """
    generators = [frame for frame in frames if frame.f_code.co_flags & CO_GENERATOR]
    if generators and all(frame in generators for frame in holders):
        return True
    pairs = zip(reversed(calls_of(frames)), reversed(before), strict=False)
    return any(
        now.line in _repeating_lines(program_in(now.code.co_filename))
        or (now[:2] == then[:2] and now.offset > then.offset)
        for now, then in pairs
    )


@lru_cache(maxsize=64)
def _repeating_lines(program: Program) -> set[int]:
    """Return the lines of the expressions that can make a call several times."""
    kinds = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp, ast.Lambda)
    calls = find_nodes(ast.Call, program.tree)
    nodes = [node for node in ast.walk(program.tree) if isinstance(node, kinds)]
    sentinels = [call for call in calls if called_name(call) == "iter" and len(call.args) == 2]
    return {line for node in (*nodes, *sentinels) for line in _lines([node])}


class Kept(NamedTuple):
    """A message in a collection; `queue` is the innermost list or deque around it, if any."""

    message: MessageStub
    queue: object


def taken_out(kept: Sequence[Kept]) -> list[int]:
    """Return the places of those among some messages that have left their queues since."""
    queues = {id(one.queue): one.queue for one in kept}
    whole = {key: queue for key, queue in queues.items() if _is_short(queue)}
    left = kept_in(whole.values(), sys.maxsize)
    places = (at for at, one in enumerate(kept) if id(one.queue) in whole)
    return [at for at in places if id(kept[at].message) not in left]


def _is_short(queue: Any) -> bool:
    base: Any = _searched_as(type(queue))  # type: ignore[arg-type]
    return bool(base.__len__(queue) <= _MOST_ENTRIES)


def kept_in(values: Iterable[Any], room: int = _MOST_SEARCHED) -> dict[int, Kept]:
    """Return by their identity the messages in collections among some values or their parts.

    It looks at about `room` values, in a long collection at the last, and runs no program's code.
    """
    found: dict[int, Kept] = {}
    level: list[tuple[Any, bool, object]] = [(value, False, None) for value in values]
    for _ in range(_DEEPEST + 1):
        values, level = level, []
        for value, is_entry, queue in values:
            if type(value) in _PLAIN:
                continue
            base: Any = _searched_as(type(value))  # type: ignore[arg-type]
            if base is MessageStub and is_entry:
                found[id(value)] = Kept(value, queue)
            elif base not in (None, MessageStub) and room > 0:
                parts = _parts(base, value)
                around = is_entry or base is not object, value if base in (list, deque) else queue
                level += [(part, *around) for part in parts if type(part) not in _PLAIN]
                room -= len(parts)
    return found


def _parts(base: Any, value: Any) -> list[Any]:
    if base is object:
        return [*variables_of(value).values()]
    if base is dict:
        return [*islice(reversed(dict.values(value)), _MOST_ENTRIES)]
    return [*islice(getattr(base, "__reversed__", base.__iter__)(value), _MOST_ENTRIES)]


@lru_cache(maxsize=256)
def _searched_as(kind: type) -> type | None:
    """Return the base class that says where the values of a class have parts; None for tools."""
    bases = (MessageStub, list, tuple, deque, set, dict)
    base = next((one for one in bases if issubclass(kind, one)), None)
    is_tool = (
        kind.__module__ == "builtins" or issubclass(kind, type) or author_of(kind) == ENGINE_AUTHOR
    )
    return base or (None if is_tool else object)
