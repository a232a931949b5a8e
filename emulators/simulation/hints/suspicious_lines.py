"""Warnings of lines in a student's file that do not do what they seem to do."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterable, Iterator
from functools import lru_cache, reduce

from emulators.base.errors import Failure, make_warning
from emulators.base.source_locations import SourceLocation, display_path, is_framework_file
from emulators.inspection.attributes import UNKNOWN, get_static_attribute, has_static_attribute
from emulators.inspection.source import current_source_text, syntax_tree_or_empty
from emulators.inspection.syntax_trees import find_nodes, student_method_definitions

_NOT_CALLED = re.compile(r"^\s*((?:self\.)?medium\.(?:wait_for_next_round|receive|send))\s*$")
_TYPE_AND_TEXT = re.compile(r"\btype\(([\w.]+)\)\s*(?:==|!=|is)\s*['\"](\w+)['\"]")
_WITH_CLASS = re.compile(r"\b(\w+)\s*(?:==|!=|is)\s*(?:not\s+)?([A-Z]\w*)\b")


def find_suspicious_lines(kinds: Collection[type], messages: type) -> Iterator[Failure]:
    """Return a warning for each line of the devices' files that forgets the ``()`` of a method,
    throws a result away, defines a name again, or compares a message with a class or its type with
    a text.
    """
    files = {
        run.__code__.co_filename: run.__globals__
        for kind in kinds
        if (run := getattr(kind, "run", None)) and hasattr(run, "__code__")
    }
    for file, names in files.items():
        if is_framework_file(file):
            continue
        text = current_source_text(file)
        for holder, number, problem, hint in _lost_results(text):
            if any(base.__name__ == holder for kind in kinds for base in kind.__mro__):
                yield _slip(file, number, problem, hint)
        yield from (_slip(file, *words) for words in _defined_twice(text))
        for number, code in _doubtful_lines(text):
            if (method := _NOT_CALLED.match(code)) is not None and _stands_alone(text, number):
                yield _slip(file, number, f"{method[1]} does nothing", f"{method[1]}()")
                continue
            found = _TYPE_AND_TEXT.search(code)
            if found is None:
                found = _WITH_CLASS.search(code)
                other = names.get(found[2]) if found else None
                is_message = isinstance(other, type) and issubclass(other, messages)
                if not found or not is_message or not _is_received(found[1], text):
                    continue
            if _is_code(text, number, ast.Compare):
                meant = f"isinstance({found[1]}, {found[2]})"
                yield _slip(file, number, f"{found[0]}: they are never equal", meant)


@lru_cache(maxsize=8)
def _doubtful_lines(text: str) -> list[tuple[int, str]]:
    """Return the lines of a file that may lack a call or compare in vain, with their numbers."""
    lines = enumerate((line.partition("#")[0] for line in text.split("\n")), start=1)
    patterns = (_NOT_CALLED, _TYPE_AND_TEXT, _WITH_CLASS)
    return [line for line in lines if any(pattern.search(line[1]) for pattern in patterns)]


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
    classes = [node for node in syntax_tree_or_empty(text).body if isinstance(node, ast.ClassDef)]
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


@lru_cache(maxsize=8)
def _defined_twice(text: str) -> list[tuple[int, str, str]]:
    """Return the classes and functions that replace an earlier one: line, problem, hint."""
    found = [re.findall(r"(?m)^(?:class|def) (\w+)", text)]
    found += (re.findall(r"\n[ \t]+def (\w+)", body) for body in text.split("\nclass "))
    if all(len(names) == len(set(names)) for names in found):
        return []  # most files need not be parsed
    tree, twice = syntax_tree_or_empty(text), []
    for block in (tree.body, *(holder.body for holder in find_nodes(ast.ClassDef, tree))):
        last: dict[str, ast.stmt] = {}
        for node in block:
            for name in _names_used_at_once(node):
                last.pop(name, None)
            if not isinstance(node, (ast.ClassDef, ast.FunctionDef)):
                continue
            if node.name in last:
                lost = f"the one in line {last[node.name].lineno} is ignored"
                problem = f"{node.name} is defined twice, and {lost}"
                twice.append((node.lineno, problem, "rename or remove one of them"))
            if isinstance(node, ast.ClassDef) or not node.decorator_list:
                last[node.name] = node
    return twice


def _names_used_at_once(statement: ast.stmt) -> list[str]:
    """Return the names that a statement reads when the file is loaded."""
    parts: list[ast.AST] = [statement]
    if isinstance(statement, (ast.ClassDef, ast.FunctionDef)):
        parts = [*statement.decorator_list, *getattr(statement, "bases", ())]
    return [name.id for name in find_nodes(ast.Name, *parts)]


def hint_for_swallowed_error(devices: Iterable[object]) -> str:
    """Return a hint for an ``except`` that hides a missing attribute of a device, or ""."""
    for device in {type(device): device for device in devices}.values():
        for attempt in find_nodes(ast.Try, *student_method_definitions(type(device))):
            handler = next(filter(_hides_everything, attempt.handlers), None)
            uses = find_nodes(ast.Attribute, *attempt.body) if handler else []
            missing = [ast.unparse(node) for node in uses if _is_missing(device, node)]
            if handler and missing:
                return (
                    f"leave out the except in line {handler.lineno}: it hides every error in its "
                    f"try block, such as the missing {missing[0]}"
                )
    return ""


def _hides_everything(handler: ast.ExceptHandler) -> bool:
    catches = handler.type is None or ast.unparse(handler.type) in ("Exception", "BaseException")
    return catches and all(
        isinstance(line, (ast.Pass, ast.Continue, ast.Break)) for line in handler.body
    )


def _is_missing(device: object, node: ast.Attribute) -> bool:
    """Return whether an expression such as ``self.medium.sent`` reads what does not exist."""
    first, *path, last = ast.unparse(node).split(".")
    owner = reduce(get_static_attribute, path, device if first == "self" else UNKNOWN)
    is_known = owner is not UNKNOWN and owner is not None
    return is_known and isinstance(node.ctx, ast.Load) and not has_static_attribute(owner, last)


def _slip(file: str, line: int, problem: str, hint: str) -> Failure:
    """Return a warning for a line of code that does not do what it seems to do."""
    return make_warning(problem, SourceLocation(display_path(file), line, "the file"), hint)


def _is_code(text: str, line: int, kind: type[ast.expr]) -> bool:
    """Return whether a line has an expression of a kind, and is not the text of a docstring."""
    return any(node.lineno == line for node in find_nodes(kind, syntax_tree_or_empty(text)))


def _stands_alone(text: str, line: int) -> bool:
    """Return whether a line is an attribute as a statement of its own."""
    statements = find_nodes(ast.Expr, syntax_tree_or_empty(text))
    return any(node.lineno == line and isinstance(node.value, ast.Attribute) for node in statements)


def _is_received(name: str, text: str) -> bool:
    """Return whether a variable gets messages somewhere in a source text."""
    return bool(
        re.search(rf"\b{name}\s*:?=.*\b(receive|wait_for_message)\w*\(", text)
        or re.search(rf"\bfor {name} in .*\breceive_all\(", text)
        or re.search(rf"\b{name}\.(source|destination)\b", text)
    )
