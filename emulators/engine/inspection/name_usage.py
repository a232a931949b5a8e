"""Finds the variables that a piece of code reads and binds, following Python's rules of scope.

This works on syntax trees, and not with `symtable`, which needs the source of a whole statement and
does not count ``total += 1`` as reading ``total``.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator

FunctionOrLambda = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda
DefinitionNode = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef
ImportNode = ast.Import | ast.ImportFrom
_Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp


def walk_evaluated(node: ast.AST) -> Iterator[ast.AST]:
    """Yield a node and all nodes below it, parents first, except for the bodies of ``def``s."""
    yield node
    deferred_nodes = node.body if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) else []
    for child in ast.iter_child_nodes(node):
        if child not in deferred_nodes:
            yield from walk_evaluated(child)


def find_root_variable(expression: ast.AST) -> str | None:
    """Return ``a`` for an expression such as ``a.b[0].c``, or None if it has no such variable."""
    while isinstance(expression, (ast.Attribute, ast.Subscript)):
        expression = expression.value
    return expression.id if isinstance(expression, ast.Name) else None


# -- binding


def find_bound_names(node: ast.AST) -> set[str]:
    """Return the variables that a statement or a target binds or deletes in its own scope."""
    return collect_bound_names(walk_evaluated(node))


def collect_bound_names(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the variables that some nodes bind or delete, outside classes and comprehensions.

    Each node must come before the nodes below it, as it does in `ast.walk`.
    """
    names: set[str] = set()
    inner_scope_nodes: set[ast.AST] = set()
    for node in nodes:
        if node in inner_scope_nodes:
            continue
        if isinstance(node, ast.ClassDef):
            inner_scope_nodes.update(ast.walk(node))
        elif isinstance(node, ast.comprehension):
            inner_scope_nodes.update(ast.walk(node.target))
        if name := _get_bound_name(node):
            names.add(name)
    return names


def _get_bound_name(node: ast.AST) -> str | None:
    """Return the variable that a single node binds or deletes, ignoring the nodes below it."""
    match node:
        case ast.Name(ctx=ast.Store() | ast.Del()):
            return node.id
        case ast.alias():
            return get_import_variable(node)
        case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
            return node.name
        case ast.ExceptHandler() | ast.MatchAs() | ast.MatchStar():
            return node.name
        case ast.MatchMapping():
            return node.rest
    return None


def get_import_variable(alias: ast.alias) -> str:
    """Return the variable that an import binds: ``os`` for ``import os.path``, ``*`` for a star."""
    return alias.asname or alias.name.partition(".")[0]


def collect_global_declarations(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the names in the ``global`` statements among some nodes."""
    names: set[str] = set()
    for node in nodes:
        if isinstance(node, ast.Global):
            names.update(node.names)
    return names


def find_local_variables(function: FunctionOrLambda) -> set[str]:
    """Return the local variables of a function, including its parameters."""
    nodes = [node for statement in _get_body(function) for node in walk_evaluated(statement)]
    parameters = {node.arg for node in ast.walk(function.args) if isinstance(node, ast.arg)}
    return (parameters | collect_bound_names(nodes)) - collect_global_declarations(nodes)


def _get_body(function: FunctionOrLambda) -> list[ast.AST]:
    return [function.body] if isinstance(function, ast.Lambda) else list(function.body)


# -- reading


def find_read_names(node: ast.AST) -> set[str]:
    """Return the outer variables that some code may read, now or when its functions are called."""
    if isinstance(node, ast.Name):
        return set() if isinstance(node.ctx, ast.Store) else {node.id}
    if isinstance(node, FunctionOrLambda):
        return _find_header_reads(node) | _find_body_reads(node)
    if isinstance(node, ast.ClassDef):
        return _find_header_reads(node) | _find_class_body_reads(node)

    names = collect_read_names(ast.iter_child_nodes(node))
    if isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name):
        names.add(node.target.id)
    elif isinstance(node, _Comprehension):
        for loop in node.generators:
            names -= find_bound_names(loop.target)
        # The first iterable is evaluated outside the scope of the comprehension.
        names |= find_read_names(node.generators[0].iter)
    elif isinstance(node, ast.For):
        # The body sees the value that the loop has assigned, and not an earlier one.
        names -= find_bound_names(node.target)
        names |= collect_read_names([node.iter, *node.orelse])
    return names


def collect_read_names(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the outer variables that any of some pieces of code may read."""
    names: set[str] = set()
    for node in nodes:
        names |= find_read_names(node)
    return names


def _find_header_reads(definition: FunctionOrLambda | ast.ClassDef) -> set[str]:
    """Return the variables in the decorators, defaults, type hints and bases of a definition."""
    body = definition.body if isinstance(definition, ast.ClassDef) else _get_body(definition)
    header = [child for child in ast.iter_child_nodes(definition) if child not in body]
    return collect_read_names(header)


def _find_body_reads(function: FunctionOrLambda) -> set[str]:
    """Return the outer variables that a function may read when it is called."""
    return collect_read_names(_get_body(function)) - find_local_variables(function)


def _find_class_body_reads(definition: ast.ClassDef) -> set[str]:
    """Return the outer variables that the body of a class may read, including its methods.

    A member hides an outer variable from the statements below it, but not from nested scopes.
    """
    names: set[str] = set()
    members: set[str] = set()
    for statement in definition.body:
        statement_reads = find_read_names(statement)
        names |= statement_reads - members
        if statement_reads & members:  # A method still sees the outer variable of that name.
            names |= _find_nested_scope_reads(statement)
        if isinstance(statement, (ast.Assign, DefinitionNode)):
            members |= find_bound_names(statement)
        elif isinstance(statement, ast.AnnAssign) and statement.value is not None:
            members |= find_bound_names(statement.target)
    return names


def _find_nested_scope_reads(statement: ast.stmt) -> set[str]:
    """Return the outer variables that a statement's functions, classes and comprehensions read."""
    names: set[str] = set()
    for node in walk_evaluated(statement):
        if isinstance(node, FunctionOrLambda):
            names |= _find_body_reads(node)
        elif isinstance(node, (ast.ClassDef, _Comprehension)):
            names |= find_read_names(node)
    return names
