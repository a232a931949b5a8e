"""Warnings about lines in a student's file that do not do what they seem to do.

These checks follow an ordinary run, so they have to be cheap. Each one searches the text with a
regular expression first, and parses the file only to confirm a match.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

from emulators.engine.inspection.attributes import (
    UNKNOWN,
    get_static_attribute,
    has_static_attribute,
)
from emulators.engine.inspection.source import current_source_text, syntax_tree_or_empty
from emulators.engine.inspection.syntax_trees import find_nodes, student_method_definitions
from emulators.support.base.errors import Failure, make_warning
from emulators.support.base.source_locations import SourceLocation, display_path, is_framework_file

_UNCALLED_METHOD = re.compile(r"^\s*((?:self\.)?medium\.(?:wait_for_next_round|receive|send))\s*$")
"""Matches a line such as ``self.medium.wait_for_next_round``, without parentheses."""
_TYPE_EQUALS_STRING = re.compile(r"\btype\(([\w.]+)\)\s*(?:==|!=|is)\s*['\"](\w+)['\"]")
"""Matches ``type(message) == "Ping"``. The groups are the variable and the class name."""
_VALUE_EQUALS_CLASS = re.compile(r"\b(\w+)\s*(?:==|!=|is)\s*(?:not\s+)?([A-Z]\w*)\b")
"""Matches ``message == Ping``. The groups are the variable and the class name."""

_IN_PLACE_METHODS = {
    "union": "update",
    "intersection": "intersection_update",
    "difference": "difference_update",
    "sorted": "sort",
}
"""For each function that returns a new collection, the method that changes the old one."""


class _Mistake:
    """A line that does not do what it seems to do: what is wrong with it, and how to fix it."""

    def __init__(self, line_number: int, problem: str, hint: str) -> None:
        self.line_number = line_number
        self.problem = problem
        self.hint = hint

    def as_warning(self, file: str) -> Failure:
        """Return the warning about this mistake, given the file that contains it."""
        location = SourceLocation(display_path(file), self.line_number, "the file")
        return make_warning(self.problem, location, self.hint)


def find_suspicious_lines(kinds: Collection[type], messages: type) -> Iterator[Failure]:
    """Yield a warning for each suspicious line in the files of the device classes `kinds`.

    A line is suspicious if it discards a result, defines a name for the second time, lacks the
    ``()`` of a call, or compares a message with a class or a type with a string. `messages` is the
    base class of all messages.
    """
    globals_by_file = {}
    for device_class in kinds:
        run_method: Any = getattr(device_class, "run", None)
        if hasattr(run_method, "__code__"):
            globals_by_file[run_method.__code__.co_filename] = run_method.__globals__

    for file, file_globals in globals_by_file.items():
        if is_framework_file(file):
            continue
        source = current_source_text(file)
        for class_name, mistake in _find_discarded_results(source):
            if any(base.__name__ == class_name for cls in kinds for base in cls.__mro__):
                yield mistake.as_warning(file)
        for mistake in _find_redefinitions(source):
            yield mistake.as_warning(file)
        for mistake in _find_ineffective_lines(source, file_globals, messages):
            yield mistake.as_warning(file)


# -- missing calls, and comparisons that are never true


def _find_ineffective_lines(
    source: str, file_globals: Mapping[str, object], message_base: type
) -> Iterator[_Mistake]:
    """Yield the lines that name a method without calling it, or compare what is never equal.

    The comparisons are those like ``type(message) == "Ping"`` and ``message == Ping``.
    """
    for line_number, code in _candidate_lines(source):
        uncalled = _UNCALLED_METHOD.match(code)
        if uncalled and _is_bare_attribute(source, line_number):
            (method,) = uncalled.groups()
            yield _Mistake(line_number, f"{method} does nothing", hint=f"{method}()")
            continue

        comparison = _TYPE_EQUALS_STRING.search(code)
        if comparison is None:
            comparison = _match_message_equals_class(code, source, file_globals, message_base)
        if comparison and _has_comparison(source, line_number):
            variable, class_name = comparison.groups()
            problem = f"{comparison.group()}: they are never equal"
            yield _Mistake(line_number, problem, hint=f"isinstance({variable}, {class_name})")


@lru_cache(maxsize=8)
def _candidate_lines(source: str) -> list[tuple[int, str]]:
    """Return the number and the code of each line that looks like a mistake, without comments.

    A line qualifies if it seems to name a method without calling it, or to compare a value with a
    class, or a type with a string.
    """
    patterns = (_UNCALLED_METHOD, _TYPE_EQUALS_STRING, _VALUE_EQUALS_CLASS)
    candidates = []
    for line_number, line in enumerate(source.split("\n"), start=1):
        code, _, _comment = line.partition("#")
        if any(pattern.search(code) for pattern in patterns):
            candidates.append((line_number, code))
    return candidates


def _match_message_equals_class(
    code: str, source: str, file_globals: Mapping[str, object], message_base: type
) -> re.Match[str] | None:
    """Return the match if a line of `code` compares a received message with a message class."""
    comparison = _VALUE_EQUALS_CLASS.search(code)
    if comparison is None:
        return None
    variable, class_name = comparison.groups()
    cls = file_globals.get(class_name)
    is_message_class = isinstance(cls, type) and issubclass(cls, message_base)
    if is_message_class and _holds_messages(variable, source):
        return comparison
    return None


def _has_comparison(source: str, line_number: int) -> bool:
    """Return whether a line really has a comparison, and is not just the text of a docstring."""
    comparisons = find_nodes(ast.Compare, syntax_tree_or_empty(source))
    return any(comparison.lineno == line_number for comparison in comparisons)


def _is_bare_attribute(source: str, line_number: int) -> bool:
    """Return whether a line is a statement that consists of nothing but an attribute."""
    return any(
        statement.lineno == line_number and isinstance(statement.value, ast.Attribute)
        for statement in find_nodes(ast.Expr, syntax_tree_or_empty(source))
    )


def _holds_messages(variable: str, source: str) -> bool:
    """Return whether a variable is assigned a message, or used as one, anywhere in a file."""
    patterns = (
        rf"\b{variable}\s*:?=.*\b(receive|wait_for_message)\w*\(",
        rf"\bfor {variable} in .*\breceive_all\(",
        rf"\b{variable}\.(source|destination)\b",
    )
    return any(re.search(pattern, source) for pattern in patterns)


# -- discarded results


@lru_cache(maxsize=8)
def _find_discarded_results(source: str) -> list[tuple[str, _Mistake]]:
    """Return the calls whose result is discarded by mistake, each with the name of its class."""
    function_names = "|".join([*_IN_PLACE_METHODS, "wait_for_message"])
    line_starting_with_call = rf"(?m)^[ \t]+(\S+\.)?({function_names})\("
    if not re.search(line_starting_with_call, source):
        return []  # most files need not be parsed

    mistakes = []
    for definition in syntax_tree_or_empty(source).body:
        if not isinstance(definition, ast.ClassDef):
            continue
        for statement, next_statement in _statements_with_successors(definition):
            mistake = _check_discarded_result(statement, next_statement, source)
            if mistake is not None:
                mistakes.append((definition.name, mistake))
    return mistakes


def _statements_with_successors(root: ast.AST) -> Iterator[tuple[ast.stmt, ast.stmt | None]]:
    """Yield each statement in a body or an ``else`` below `root`, paired with its successor.

    The successor is the next statement of the same block, or None at the end of the block.
    """
    for node in ast.walk(root):
        for field_name in ("body", "orelse"):
            block = getattr(node, field_name, None)
            if isinstance(block, list):  # the body of a lambda is a single expression
                yield from zip(block, [*block[1:], None], strict=False)


def _check_discarded_result(
    statement: ast.stmt, next_statement: ast.stmt | None, source: str
) -> _Mistake | None:
    """Return the mistake if a statement is a call whose result should have been kept."""
    if not (isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Call)):
        return None
    name = ast.unparse(statement.value.func).split(".")[-1]
    if f"def {name}(" in source:
        return None  # the student's function of that name may well have an effect

    if name in _IN_PLACE_METHODS:
        problem = f"{name}(…) changes nothing, and its result is thrown away"
        hint = f"assign it, or change the collection itself with .{_IN_PLACE_METHODS[name]}(…)"
        return _Mistake(statement.lineno, problem, hint)

    # Dropping the awaited message is fine if only its arrival matters. But a `receive` in the next
    # statement shows that the student expects to find it still in the inbox.
    if name == "wait_for_message" and next_statement is not None:
        receives_next = re.match(r".*\.receive(_all)?\(", ast.unparse(next_statement))
        if receives_next:
            problem = "wait_for_message() takes a message out of the inbox, and it is thrown away"
            hint = "keep it, as in message = self.medium.wait_for_message()"
            return _Mistake(statement.lineno, problem, hint)
    return None


# -- names that are defined twice


@lru_cache(maxsize=8)
def _find_redefinitions(source: str) -> list[_Mistake]:
    """Return the classes, functions and methods that replace an earlier one of the same name."""
    top_level_names = re.findall(r"(?m)^(?:class|def) (\w+)", source)
    class_texts = source.split("\nclass ")
    method_names = [re.findall(r"\n[ \t]+def (\w+)", text) for text in class_texts]
    names_by_scope = [top_level_names, *method_names]
    if all(len(set(names)) == len(names) for names in names_by_scope):
        return []  # no name seems to be defined twice, so the file need not be parsed

    module = syntax_tree_or_empty(source)
    mistakes = list(_redefinitions_in_block(module.body))
    for class_definition in find_nodes(ast.ClassDef, module):
        mistakes.extend(_redefinitions_in_block(class_definition.body))
    return mistakes


def _redefinitions_in_block(block: list[ast.stmt]) -> Iterator[_Mistake]:
    """Yield a mistake for each class or function that replaces an unused one of the same name."""
    unused_definitions: dict[str, int] = {}  # the line number for each name
    for statement in block:
        for name in _names_used_on_import(statement):
            unused_definitions.pop(name, None)
        if not isinstance(statement, (ast.ClassDef, ast.FunctionDef)):
            continue
        name = statement.name
        if name in unused_definitions:
            earlier_line = unused_definitions[name]
            problem = f"{name} is defined twice, and the one in line {earlier_line} is ignored"
            yield _Mistake(statement.lineno, problem, hint="rename or remove one of them")
        # A decorator counts as a use of its function: think of `@overload`.
        if isinstance(statement, ast.ClassDef) or not statement.decorator_list:
            unused_definitions[name] = statement.lineno


def _names_used_on_import(statement: ast.stmt) -> list[str]:
    """Return the names that a statement uses as soon as its file is imported.

    For a class or a function, only the names in its decorators and base classes count.
    """
    if isinstance(statement, ast.ClassDef):
        names = find_nodes(ast.Name, *statement.decorator_list, *statement.bases)
    elif isinstance(statement, ast.FunctionDef):
        names = find_nodes(ast.Name, *statement.decorator_list)
    else:
        names = find_nodes(ast.Name, statement)
    return [name.id for name in names]


# -- swallowed errors


def hint_for_swallowed_error(devices: Iterable[object]) -> str:
    """Return a hint for an ``except`` that hides a missing attribute of a device, or ""."""
    device_by_class = {type(device): device for device in devices}  # one of each is enough
    for device_class, device in device_by_class.items():
        for try_statement in find_nodes(ast.Try, *student_method_definitions(device_class)):
            handlers = [handler for handler in try_statement.handlers if _swallows_all(handler)]
            if not handlers:
                continue
            attributes = find_nodes(ast.Attribute, *try_statement.body)
            missing = [node for node in attributes if _reads_missing_attribute(device, node)]
            if missing:
                return (
                    f"leave out the except in line {handlers[0].lineno}: it hides every error in "
                    f"its try block, such as the missing {ast.unparse(missing[0])}"
                )
    return ""


def _swallows_all(handler: ast.ExceptHandler) -> bool:
    """Return whether an ``except`` catches every error, and does nothing about it."""
    if handler.type is not None and ast.unparse(handler.type) not in ("Exception", "BaseException"):
        return False
    return all(isinstance(node, (ast.Pass, ast.Continue, ast.Break)) for node in handler.body)


def _reads_missing_attribute(device: object, node: ast.Attribute) -> bool:
    """Return whether an expression such as ``self.medium.sent`` reads what does not exist."""
    root, *path, attribute = ast.unparse(node).split(".")
    if root != "self" or not isinstance(node.ctx, ast.Load):
        return False
    owner = device
    for name in path:
        owner = get_static_attribute(owner, name)
    if owner is UNKNOWN or owner is None:
        return False
    return not has_static_attribute(owner, attribute)
