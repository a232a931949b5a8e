"""Fingerprints of code: equal for classes or functions that differ in nothing that matters."""

from __future__ import annotations

import ast
from collections.abc import Callable, Collection, Iterable
from functools import lru_cache, partial

_NO_EFFECT = ("annotation", "returns", "type_comment")
_LOG_METHODS = frozenset(
    {"log", "debug", "info", "warning", "error", "exception", "critical", "pprint"}
)


def exact_fingerprint(
    code: ast.AST, ignore_output: bool = False, printers: Collection[str] = ()
) -> str:
    """Return a value that changes with every name, value and indentation level in some code.

    Comments, docstrings and type hints make no difference, nor does the version of Python. With
    `ignore_output`, neither do statements that only print or log, or that call one of the functions
    and methods named in `printers`.
    """
    is_left_out = (
        partial(only_prints_or_logs, printers=printers) if ignore_output else _is_docstring
    )
    return _digest(_exact_words(code, is_left_out))


def _exact_words(node: object, is_left_out: Callable[[ast.AST], bool]) -> list[str]:
    if isinstance(node, list):
        return [word for part in node for word in _exact_words(part, is_left_out)]
    if isinstance(node, ast.Constant):
        return [ascii(node.value)]
    if not isinstance(node, ast.AST):
        return [ascii(node)]
    if isinstance(node, ast.stmt) and is_left_out(node):
        return []
    if isinstance(node, ast.AnnAssign) and node.value:
        node = ast.Assign([node.target], node.value)
    words = [type(node).__name__]
    for name in sorted(node._fields):
        value = None if name in _NO_EFFECT else getattr(node, name, None)
        if value and (inner := _exact_words(value, is_left_out)):
            words += [f"{name}(", *inner, ")"]
    return words


def _is_docstring(statement: ast.AST) -> bool:
    return isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)


def only_prints_or_logs(statement: ast.AST, printers: Collection[str] = ()) -> bool:
    """Return whether a statement does no more than print or log, perhaps in a branch or a loop."""
    match statement:
        case ast.Pass():
            return True
        case ast.Expr(ast.Call(ast.Name(function))):
            return function in ("print", "pprint") or function in printers
        case ast.Expr(ast.Call(ast.Attribute(ast.Attribute(attr="stdout" | "stderr")))):
            return True
        case ast.Expr(ast.Call(ast.Attribute(attr=method))):
            return method in _LOG_METHODS or method in printers
        case ast.If(body=body, orelse=otherwise) | ast.For(body=body, orelse=otherwise):
            return all(only_prints_or_logs(inner, printers) for inner in body + otherwise)
    return _is_docstring(statement)


@lru_cache(maxsize=256)  # a grader asks again and again
def loose_fingerprint(made: ast.AST) -> str:
    """Return a value that is equal for functions or classes that do the same.

    Comments, type hints and what is printed make no difference; nor do ``self.index`` and
    ``self.index()``.
    """
    return _digest(_words(made, is_noop_or_print))


@lru_cache(maxsize=256)
def structural_fingerprint(part: ast.AST, made: ast.AST, name: str = "") -> str:
    """Return a `loose_fingerprint` of a class, or of a part of it, that stays when somebody studies it.

    Variables and attributes may have other names; it may sleep, and count what is only printed.
    With a `name`, it is the shape that the part would have under that name.
    """
    (kind, *words), own = _essential_words(part, made)
    numbers: dict[str, int] = {}
    return _digest(
        f"#{numbers.setdefault(word, len(numbers))}" if word in own else word
        for word in (kind, *([repr(name), *words[1:]] if name else words))
    )


@lru_cache(maxsize=256)
def _essential_words(part: ast.AST, made: ast.AST) -> tuple[list[str], set[str]]:
    """Return the words that make up a `structural_fingerprint`, and those that are names of the author's choice."""

    def counter(statement: ast.AST) -> str:
        match statement:
            case (
                ast.AugAssign(target=ast.Attribute(attr=name), value=ast.Constant())
                | ast.Assign(targets=[ast.Attribute(attr=name)], value=ast.Constant(value=0))
            ):
                return repr(name)
        return ""

    used = {"", *_words(made, lambda one: _only_shows(one) or bool(counter(one)))}
    own = {
        repr(node.id if isinstance(node, ast.Name) else node.attr)
        for node in ast.walk(made)
        if isinstance(node, (ast.Name, ast.Attribute)) and isinstance(node.ctx, ast.Store)
    }
    return _words(part, lambda one: _only_shows(one) or counter(one) not in used), own


def _only_shows(statement: ast.AST) -> bool:
    """Whether a statement does no more than print or sleep."""
    match statement:
        case ast.Expr(ast.Call(ast.Name("sleep") | ast.Attribute(attr="sleep"))):
            return True
        case ast.If(_, then, otherwise):
            return all(map(_only_shows, then + otherwise))
    return is_noop_or_print(statement)


def _digest(words: Iterable[str]) -> str:
    import hashlib

    return hashlib.sha256(" ".join(words).encode()).hexdigest()[:8]


def _words(node: ast.AST, is_left_out: Callable[[ast.AST], bool]) -> list[str]:
    is_bare_call = isinstance(node, ast.Call) and not node.args and not node.keywords
    words = [] if is_bare_call else [type(node).__name__]
    for name in ("id", "attr", "arg", "name", "value"):
        value = getattr(node, name, None)
        if value is not None and not isinstance(value, ast.AST):
            words.append(repr(value))
    hints = (getattr(node, "annotation", None), getattr(node, "returns", None))
    for part in ast.iter_child_nodes(node):
        is_statement = isinstance(part, ast.stmt) and not isinstance(part, ast.Return)
        if part in hints or (is_statement and is_left_out(part)):
            continue
        if not isinstance(part, ast.expr_context):
            words += _words(part, is_left_out)
    return words


def is_noop_or_print(statement: ast.AST) -> bool:
    """Whether a statement is `pass`, a text, or prints something."""
    called = statement.value if isinstance(statement, ast.Expr) else None
    prints = isinstance(called, ast.Call) and getattr(called.func, "id", "") == "print"
    return prints or _says_nothing(statement)


def _says_nothing(statement: ast.AST) -> bool:
    """Whether a statement is a docstring, `pass`, `...` or `return None`."""
    if isinstance(statement, ast.Return):
        value = statement.value
        return value is None or (isinstance(value, ast.Constant) and value.value is None)
    is_text = isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)
    return is_text or isinstance(statement, ast.Pass)
