"""Fingerprints of code: short hashes that are equal for code that differs in nothing important.

Grading uses them to recognize code that it knows, such as an unchanged part of a template. Each
fingerprint flattens a syntax tree into tokens and hashes those. From the strictest to the loosest,
they are `exact_fingerprint`, `loose_fingerprint` and `structural_fingerprint`.

Fingerprints are stored, for example in a lecture's ``original.py``. Any change to the tokens
makes the stored ones useless.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Collection, Iterable, Iterator
from functools import lru_cache, partial

from emulators.engine.inspection.syntax_trees import is_docstring

_TYPE_HINT_FIELDS = ("annotation", "returns", "type_comment")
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
    if ignore_output:
        tokens = _exact_tokens(code, partial(only_prints_or_logs, printers=printers))
    else:
        tokens = _exact_tokens(code, is_docstring)
    return _digest(tokens)


def _exact_tokens(node: object, is_ignored: Callable[[ast.AST], bool]) -> list[str]:
    """Flatten a node, or the value of one of its fields, into tokens that preserve the nesting.

    Statements for which `is_ignored` is true are left out.
    """
    if isinstance(node, list):
        return [token for item in node for token in _exact_tokens(item, is_ignored)]
    if isinstance(node, ast.Constant):
        return [ascii(node.value)]
    if not isinstance(node, ast.AST):
        return [ascii(node)]
    if isinstance(node, ast.stmt) and is_ignored(node):
        return []
    if isinstance(node, ast.AnnAssign) and node.value is not None:
        node = ast.Assign([node.target], node.value)

    tokens = [type(node).__name__]
    # Empty fields are skipped, so that those which newer Pythons have added make no difference.
    for field in sorted(node._fields):
        value = getattr(node, field, None)
        if field in _TYPE_HINT_FIELDS or not value:
            continue
        field_tokens = _exact_tokens(value, is_ignored)
        if field_tokens:
            tokens += [f"{field}(", *field_tokens, ")"]
    return tokens


def only_prints_or_logs(statement: ast.AST, printers: Collection[str] = ()) -> bool:
    """Return whether a statement does no more than print or log, perhaps in a branch or a loop.

    `printers` names further functions and methods that count as printing.
    """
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
    return is_docstring(statement)


@lru_cache(maxsize=256)  # a grader asks again and again
def loose_fingerprint(made: ast.AST) -> str:
    """Return a hash of the function or class definition `made` that ignores its form.

    Comments, type hints and printing make no difference. Neither does writing ``self.index()`` for
    ``self.index``.
    """
    return _digest(_loose_tokens(made, is_noop_or_print))


@lru_cache(maxsize=256)
def structural_fingerprint(part: ast.AST, made: ast.AST, name: str = "") -> str:
    """Return a hash of a class, or of a part of it, that survives a student's harmless edits.

    `made` is the definition of the class, and `part` is that class or a definition in it. The hash
    ignores all that `loose_fingerprint` does. It also ignores the names of variables and
    attributes, sleeping, and counters that are only printed.

    If `name` is given, the part is hashed as if it had that name.
    """
    tokens, variables = _structural_tokens(part, made)
    if name:  # the tokens of a definition begin with its node type and its name
        tokens = [tokens[0], repr(name), *tokens[2:]]

    # Variables are numbered in the order of their first use, so that their names do not matter.
    numbers: dict[str, int] = {}
    anonymous_tokens = []
    for token in tokens:
        if token in variables:
            number = numbers.setdefault(token, len(numbers))
            anonymous_tokens.append(f"#{number}")
        else:
            anonymous_tokens.append(token)
    return _digest(anonymous_tokens)


@lru_cache(maxsize=256)
def _structural_tokens(part: ast.AST, whole_class: ast.AST) -> tuple[list[str], set[str]]:
    """Return the tokens of a part of a class, and the tokens of all variables that the class sets.

    Printing and sleeping are left out, and so are updates of counters that nothing else reads.
    """

    def is_output_or_counter(statement: ast.AST) -> bool:
        return _only_prints_or_sleeps(statement) or _updated_counter(statement) is not None

    # A counter is used if its name still occurs once all output and all updates are left out.
    used_tokens = set(_loose_tokens(whole_class, is_output_or_counter))

    def is_output_or_unused_counter(statement: ast.AST) -> bool:
        if _only_prints_or_sleeps(statement):
            return True
        counter = _updated_counter(statement)
        return counter is not None and repr(counter) not in used_tokens

    variables = {repr(name) for name in _assigned_names(whole_class)}
    return _loose_tokens(part, is_output_or_unused_counter), variables


def _updated_counter(statement: ast.AST) -> str | None:
    """Return "n" for a statement like ``self.n += 1`` or ``self.n = 0``, and otherwise None."""
    match statement:
        case ast.AugAssign(target=ast.Attribute(attr=name), value=ast.Constant()):
            return name
        case ast.Assign(targets=[ast.Attribute(attr=name)], value=ast.Constant(value=0)):
            return name
    return None


def _assigned_names(tree: ast.AST) -> Iterator[str]:
    for node in ast.walk(tree):
        match node:
            case ast.Name(id=name, ctx=ast.Store()) | ast.Attribute(attr=name, ctx=ast.Store()):
                yield name


def _only_prints_or_sleeps(statement: ast.AST) -> bool:
    match statement:
        case ast.Expr(ast.Call(ast.Name("sleep") | ast.Attribute(attr="sleep"))):
            return True
        case ast.If(body=body, orelse=otherwise):
            return all(_only_prints_or_sleeps(inner) for inner in body + otherwise)
    return is_noop_or_print(statement)


def _digest(tokens: Iterable[str]) -> str:
    import hashlib

    return hashlib.sha256(" ".join(tokens).encode()).hexdigest()[:8]


def _loose_tokens(node: ast.AST, is_ignored: Callable[[ast.AST], bool]) -> list[str]:
    """Flatten a syntax tree into its node types, names and constants, without the nesting.

    Type hints are left out, and so are statements for which `is_ignored` is true. A ``return``
    statement is always kept.
    """
    tokens = []
    # A call without arguments leaves no token, so that `self.index()` equals `self.index`.
    is_bare_call = isinstance(node, ast.Call) and not node.args and not node.keywords
    if not is_bare_call:
        tokens.append(type(node).__name__)
    for field in ("id", "attr", "arg", "name", "value"):
        value = getattr(node, field, None)
        if value is not None and not isinstance(value, ast.AST):
            tokens.append(repr(value))

    type_hints = (getattr(node, "annotation", None), getattr(node, "returns", None))
    for child in ast.iter_child_nodes(node):
        if child in type_hints or isinstance(child, ast.expr_context):
            continue
        may_be_ignored = isinstance(child, ast.stmt) and not isinstance(child, ast.Return)
        if not (may_be_ignored and is_ignored(child)):
            tokens += _loose_tokens(child, is_ignored)
    return tokens


def is_noop_or_print(statement: ast.AST) -> bool:
    """Return whether a statement is a call to `print`, or does nothing at all."""
    match statement:
        case ast.Expr(ast.Call(ast.Name("print"))):
            return True
        case ast.Pass() | ast.Return(None | ast.Constant(None)):
            return True
    return is_docstring(statement)
