"""Warnings of lines in a student's file that do not do what they seem to do."""

from __future__ import annotations

import ast
import linecache
import re
from collections.abc import Collection, Iterable, Iterator
from functools import lru_cache

from emulators.errors import Failure, SourceLocation, is_framework_file, shown_path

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
        classes = [node for node in ast.parse(text).body if isinstance(node, ast.ClassDef)]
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
                and all(isinstance(line, (ast.Pass, ast.Continue, ast.Break)) for line in node.body)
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
