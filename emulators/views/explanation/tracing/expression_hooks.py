"""Rewrites the expressions of a traced program, so that hooks report what they read and write.

`instrumentation` builds on this to rewrite statements and whole files. The hooks are named here as
strings. Most are methods of `TracedCall`, and the others are methods of the tracer.

Code is compiled in two versions. The one with hooks runs while the tracer is *awake* (recording),
and the untraced one runs while it *sleeps*.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import count
from typing import Any, TypeVar

from emulators.engine.inspection.attributes import mangle_private_name
from emulators.engine.inspection.frames import hook_variable
from emulators.engine.inspection.syntax_trees import called_name
from emulators.views.explanation.tracing.statements import (
    MUTATING_FUNCTIONS,
    MUTATING_METHODS,
    SourceFunction,
    Statement,
    StatementKind,
)
from emulators.views.explanation.tracing.syntax_nodes import (
    LOAD,
    STORE,
    copy_node,
    get_line_range,
    list_bound_names,
    make_attribute,
    make_call,
    make_constant,
    make_name,
    make_node,
    make_sequence,
)

_Node = TypeVar("_Node", bound=ast.AST)
_Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp

TRACER_VARIABLE = "__tracer__"
"""The built-in name under which instrumented code finds the tracer."""
_ITEM_METHOD_HOOKS = {"get": "read_item", "setdefault": "write_item", "pop": "write_item"}
"""The hook for each method whose first argument is the key of an item."""


class ExpressionRewriter:
    """Adds hooks to the expressions of one file, and builds its tables of functions and statements.

    Expressions add to those tables too: a lambda is a function, and each condition of a
    comprehension is a statement. Each `_rewrite_…` method returns a copy of a node with hooks, and
    never changes the original.

    `counts_ticks` is set for a replay that traces only parts of a run. Even untraced code then
    reports each statement (a *tick*) and the key of each item that it accesses. A first replay, the
    `Survey`, collects these to find the parts of the run that are worth tracing.
    """

    def __init__(
        self, file: str, source: Sequence[str], tree: ast.Module, counts_ticks: bool
    ) -> None:
        self._counts_ticks = counts_ticks
        self._part_numbers = count()

        # Where in the file the rewriting is.
        self._function = SourceFunction("the file", file, source, tree, statements=[])
        self._statement = Statement(StatementKind.PLAIN, self._function, nodes=(), lines=range(0))
        self._function_depth = 0
        self._class_name = ""
        self._loop_lines: range | None = None  # of the innermost loop in the current function

        self.functions = [self._function]
        """The functions of the file. A function's number is its index in this list."""

    # -- the tables

    @contextmanager
    def _enter_scope(self, name: str, node: ast.AST) -> Iterator[int]:
        """Within this context, rewrite the body of a function, lambda or class. Yields its number.

        The body of a class has no `TracedCall` of its own. It uses that of the code around it.
        """
        outer_function = self._function
        outer_depth = self._function_depth
        outer_class_name = self._class_name
        outer_loop_lines = self._loop_lines
        if isinstance(node, ast.ClassDef):
            self._class_name = node.name
        else:
            self._function_depth += 1
        self._loop_lines = None
        self._function = SourceFunction(
            name,
            outer_function.file,
            outer_function.source,
            node,
            outer_function.statements,
            parameters=_list_parameters(node),
            enclosing_function=outer_function if isinstance(node, ast.Lambda) else None,
            class_name=self._class_name,
        )
        self.functions.append(self._function)

        yield len(self.functions) - 1

        self._function = outer_function
        self._function_depth = outer_depth
        self._class_name = outer_class_name
        self._loop_lines = outer_loop_lines

    def _add_statement(
        self,
        kind: StatementKind,
        nodes: Sequence[ast.AST],
        lines: range,
        controls: tuple[Statement, ...] = (),
    ) -> Statement:
        """Add a statement to the table, and make it the current one."""
        table = self._function.statements
        self._statement = Statement(
            kind, self._function, nodes, lines, controls, loop=self._loop_lines, number=len(table)
        )
        table.append(self._statement)
        return self._statement

    def _add_part(self, node: ast.expr) -> int:
        """Register an expression as a part of the current statement, and return its number."""
        number = next(self._part_numbers)
        self._statement.parts[number] = node
        return number

    def _bind_names(self, names: Sequence[str], anchor: ast.AST) -> ast.expr:
        """Register the variables that the current statement assigns, and return a tuple of them."""
        self._statement.bound_names = tuple(names)
        variables = [make_name(name, anchor) for name in names]
        return make_node(ast.Tuple, anchor, elts=variables, ctx=LOAD)

    # -- hooks

    @property
    def _call_variable(self) -> str:
        """The name of the hidden variable that holds the `TracedCall` of the current function."""
        if self._function_depth == 0:
            return f"__call of {self._function.file}__"
        return hook_variable(self._function_depth)

    def _make_hook(self, method: str, anchor: ast.AST, *arguments: object) -> ast.expr:
        """Return code that calls a method of the current `TracedCall`, on the line of `anchor`."""
        return make_call(make_attribute(self._call_variable, method, anchor), arguments, anchor)

    def _make_last_key(self, anchor: ast.AST) -> ast.expr:
        """Return code that gets back the key that has just been passed to an item hook."""
        return make_attribute(self._call_variable, "last_key", anchor)

    def _make_tracing_test(self, anchor: ast.AST, statement: Statement | None) -> ast.expr:
        """Return code that tests whether to run with hooks: ``tracer.is_awake and call``.

        `statement` is the one that begins with this test, if one does.
        """
        file = self._function.file
        if self._counts_ticks and statement is not None:
            is_awake = make_tracer_hook("count_statement", anchor, (file, statement.number))
        else:
            is_awake = make_attribute(TRACER_VARIABLE, "is_awake", anchor)

        call = make_name(self._call_variable, anchor)
        # A function that was entered while the tracer slept gets its `TracedCall` only now. In the
        # body of a class, that assignment would create an attribute.
        if not self._function.is_body:
            function_number = self.functions.index(self._function)
            new_call = make_tracer_hook("enter_function", anchor, file, function_number, None)
            target = make_name(self._call_variable, anchor, STORE)
            assignment = make_node(ast.NamedExpr, anchor, target=target, value=new_call)
            call = make_node(ast.BoolOp, anchor, op=ast.Or(), values=[call, assignment])
        return make_node(ast.BoolOp, anchor, op=ast.And(), values=[is_awake, call])

    # -- expressions

    def _rewrite_expression(self, node: ast.expr) -> ast.expr:
        """Return an expression with hooks. Its value is recorded if it is a read or comparison."""
        match node:
            case ast.Name() | ast.Attribute() | ast.Subscript() if isinstance(node.ctx, ast.Load):
                return self._rewrite_and_record(node)
            case ast.Compare():
                return self._rewrite_and_record(node)
        return self._rewrite_inside(node)

    def _rewrite_and_record(self, node: ast.expr) -> ast.expr:
        """Return an expression with hooks that also records its own value."""
        rewritten_node = self._rewrite_inside(node)
        if isinstance(node, (ast.Constant, ast.Starred)):
            return rewritten_node
        return self._make_hook("record_value", node, self._add_part(node), rewritten_node)

    def _rewrite_inside(self, node: ast.expr) -> ast.expr:
        """Return an expression with hooks in its parts. Its own value is not recorded."""
        match node:
            case ast.Name() | ast.Constant():
                return node
            case ast.Attribute(ctx=ast.Load()):
                return self._rewrite_attribute(node, "read_attribute")
            case ast.Attribute():
                return self._rewrite_attribute(node, "write_attribute")
            case ast.Subscript(ctx=ast.Load()):
                return self._rewrite_subscript(node, "read_item")
            case ast.Subscript():
                return self._rewrite_subscript(node, "write_item")
            case ast.Call():
                return self._rewrite_call(node)
            case ast.Compare():
                return self._rewrite_comparison(node)
            case ast.BoolOp() | ast.UnaryOp(op=ast.Not()):
                return self._rewrite_logic(node)
            case ast.Lambda():
                return self._rewrite_lambda(node)
            case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
                return self._rewrite_comprehension(node)
            case ast.NamedExpr():
                assignment = copy_node(node, value=self._rewrite_expression(node.value))
                return self._make_hook("record_named_value", node, node.target.id, assignment)
        return self._rewrite_fields(node)

    def _rewrite_fields(self, node: _Node) -> _Node:
        fields = {name: self._rewrite_field(value) for name, value in ast.iter_fields(node)}
        return copy_node(node, **fields)

    def _rewrite_field(self, value: Any) -> Any:
        if isinstance(value, list):
            return [self._rewrite_field(element) for element in value]
        if isinstance(value, ast.expr):
            return self._rewrite_expression(value)
        if isinstance(value, ast.keyword):
            return copy_node(value, value=self._rewrite_expression(value.value))
        return value

    # -- conditions

    def _rewrite_condition(self, test: ast.expr, start_hook: ast.expr, end_hook: str) -> ast.expr:
        """Return a condition that first runs `start_hook`, and passes its truth to `end_hook`."""
        # `True if test else False` asks each operand for its truth only once, as `if` does.
        truth = make_node(
            ast.IfExp,
            test,
            test=self._rewrite_logic(test),
            body=make_constant(value=True, anchor=test),
            orelse=make_constant(value=False, anchor=test),
        )
        return make_sequence(start_hook, self._make_hook(end_hook, test, truth), test)

    def _rewrite_logic(self, node: ast.expr) -> ast.expr:
        """Return a condition that records the operands of its ``and``, ``or`` and ``not``."""
        match node:
            case ast.BoolOp(values=operands):
                rewritten_operands = [self._rewrite_logic(operand) for operand in operands]
                return copy_node(node, values=rewritten_operands)
            case ast.UnaryOp(op=ast.Not(), operand=operand):
                return copy_node(node, operand=self._rewrite_logic(operand))
        return self._rewrite_and_record(node)

    def _rewrite_comparison(self, node: ast.Compare) -> ast.expr:
        left = self._rewrite_and_record(node.left)
        comparators = [self._rewrite_and_record(operand) for operand in node.comparators]
        return copy_node(node, left=left, comparators=comparators)

    # -- attributes, items and calls

    def _make_access_hook(
        self, hook: str, anchor: ast.expr, owner: ast.expr, key: ast.expr | str | None
    ) -> ast.expr:
        """Return code that reports an access to a part of `owner`, and evaluates to `owner`.

        `key` is the expression for an item's key, the name of an attribute, or None for any part.
        """
        rewritten_owner = self._rewrite_inside(owner)
        rewritten_key = self._rewrite_expression(key) if isinstance(key, ast.expr) else key
        if hook in ("read_attribute", "read_item"):
            return self._make_hook(hook, anchor, rewritten_owner, rewritten_key)
        # A write also says which expression it has changed, so that a report can name it.
        return self._make_hook(hook, anchor, rewritten_owner, rewritten_key, self._add_part(owner))

    def _rewrite_attribute(self, node: ast.Attribute, hook: str) -> ast.expr:
        """Turn ``owner.name`` into ``hook(owner, "name").name``."""
        name = mangle_private_name(node.attr, self._class_name)
        return copy_node(node, value=self._make_access_hook(hook, node, node.value, name))

    def _rewrite_subscript(self, node: ast.Subscript, hook: str) -> ast.expr:
        """Turn ``owner[key]`` into ``hook(owner, key)[call.last_key]``."""
        if _contains_slice(node.slice):  # that cannot be passed as an argument
            owner = self._make_access_hook(hook, node, node.value, key=None)
            return copy_node(node, value=owner, slice=self._rewrite_inside(node.slice))
        owner = self._make_access_hook(hook, node, node.value, node.slice)
        return copy_node(node, value=owner, slice=self._make_last_key(node))

    def _rewrite_call(self, node: ast.Call) -> ast.expr:
        """Return a call with hooks, which also report the collections that it reads or changes."""
        name = called_name(node)
        has_first_argument = bool(node.args) and not isinstance(node.args[0], ast.Starred)
        function = node.func
        arguments: list[ast.expr] = []

        # A method call counts as an access to its object: to one item for `table.get(key)` and the
        # like, and otherwise to the whole object. `arguments` collects the rewritten arguments.
        if not isinstance(function, ast.Attribute):
            function = self._rewrite_inside(function)
        elif name in _ITEM_METHOD_HOOKS and has_first_argument:
            hook = _ITEM_METHOD_HOOKS[name]
            owner = self._make_access_hook(hook, node, function.value, key=node.args[0])
            function = copy_node(function, value=owner)
            arguments.append(self._make_last_key(node))
        elif called_name(function.value) != "super":
            hook = "update_item" if name in MUTATING_METHODS else "read_item"
            owner = self._make_access_hook(hook, node, function.value, key=None)
            function = copy_node(function, value=owner)

        if name in MUTATING_FUNCTIONS and has_first_argument:
            arguments.append(self._make_access_hook("update_item", node, node.args[0], key=None))
        remaining_arguments = node.args[len(arguments) :]
        arguments += self._rewrite_field(remaining_arguments)
        keywords = self._rewrite_field(node.keywords)
        return copy_node(node, func=function, args=arguments, keywords=keywords)

    # -- lambdas and comprehensions

    def _rewrite_lambda(self, node: ast.Lambda) -> ast.expr:
        """Return a lambda whose calls are traced like those of a function."""
        if any(isinstance(part, (ast.Yield, ast.YieldFrom)) for part in ast.walk(node)):
            return node  # the body of a generator runs only after its call has ended

        enclosing_call = make_name(self._call_variable, node)
        enclosing_statement = self._statement
        with self._enter_scope("lambda", node) as number:
            traced_body = self._make_traced_lambda(node)
        self._statement = enclosing_statement

        file = self._function.file
        arguments = [make_name(name, node) for name in _list_parameters(node)]
        traced_call = make_tracer_hook(
            "call_lambda", node, traced_body, file, number, enclosing_call, *arguments
        )
        return copy_node(node, body=choose_if_awake(traced_call, node.body))

    def _make_traced_lambda(self, node: ast.Lambda) -> ast.expr:
        """Return a copy of a lambda with hooks, which takes its `TracedCall` as a last argument."""
        result = self._add_statement(StatementKind.RETURN, [node.body], get_line_range(node.body))
        start_hook = self._make_hook("begin_statement", node, result.number)
        body = make_sequence(start_hook, self._rewrite_and_record(node.body), node)

        # The copy needs the same parameters in the same order. Otherwise `locals`, `eval`, `super`
        # and `:=` would not find them.
        parameters = [
            make_node(ast.arg, node, arg=name, annotation=None, type_comment=None)
            for name in (*self._function.parameters, self._call_variable)
        ]
        signature = ast.arguments(
            posonlyargs=[], args=parameters, kwonlyargs=[], kw_defaults=[], defaults=[]
        )
        return make_node(ast.Lambda, node, args=signature, body=body)

    def _rewrite_comprehension(self, node: _Comprehension) -> ast.expr:
        """Return a comprehension with hooks, in which each condition is a statement of its own."""
        self._statement.has_comprehension = True
        generators = []
        variables: list[str] = []
        for generator in node.generators:
            iterable = self._rewrite_expression(generator.iter)
            variables += list_bound_names(generator.target)
            conditions = [self._rewrite_filter(test, variables) for test in generator.ifs]
            generators.append(copy_node(generator, iter=iterable, ifs=conditions))

        if isinstance(node, ast.DictComp):
            key = self._rewrite_element(node.key)
            value = self._rewrite_element(node.value)
            return copy_node(node, generators=generators, key=key, value=value)
        return copy_node(node, generators=generators, elt=self._rewrite_element(node.elt))

    def _rewrite_filter(self, test: ast.expr, variables: Sequence[str]) -> ast.expr:
        """Return a comprehension's condition with hooks. `variables` are bound by its loops."""
        enclosing_statement = self._statement
        statement = self._add_statement(StatementKind.FILTER, [test], get_line_range(test))
        statement.has_comprehension = True
        values = self._bind_names(variables, test)
        start_hook = self._make_hook("begin_filter", test, statement.number, values)
        condition = self._rewrite_condition(test, start_hook, "end_filter")
        self._statement = enclosing_statement
        return choose_if_awake(condition, test)

    def _rewrite_element(self, node: ast.expr | None) -> ast.expr | None:
        """Return the element of a comprehension with hooks, for as long as the tracer is awake."""
        if node is None:  # since Python 3.15, `{**table for table in tables}` has no value
            return None
        if isinstance(node, ast.Starred):
            return copy_node(node, value=self._rewrite_element(node.value))
        return choose_if_awake(self._rewrite_expression(node), node)

    # -- code that runs while tracing is off

    def _rewrite_untraced(self, node: Any) -> Any:
        """Return the version of a node, or of a list of nodes, that runs while tracing is off.

        Normally this is the original code. With `_counts_ticks`, each item access also
        reports its key, so that the tracer can find out when the item was last read or written.
        """
        if not self._counts_ticks:
            return node
        if isinstance(node, list):
            return [self._rewrite_untraced(element) for element in node]
        if not isinstance(node, ast.AST) or not any(map(_is_item_access, ast.walk(node))):
            return node

        result: Any = copy_node(node)
        for name, value in ast.iter_fields(node):
            if name != "annotation":
                setattr(result, name, self._rewrite_untraced(value))
        if not _is_item_access(node):
            return result
        if isinstance(node, ast.Subscript):
            is_write = not isinstance(node.ctx, ast.Load)
            result.slice = self._make_key_hook(node.value, result.slice, is_write)
        else:  # collection.get(key)
            result.args[0] = self._make_key_hook(result.func.value, result.args[0], is_write=False)
        return result

    def _make_key_hook(self, collection: ast.expr, key: ast.expr, is_write: bool) -> ast.expr:
        """Return code that evaluates to `key`, and reports it with the name of its collection."""
        match collection:
            case ast.Attribute(attr=name) | ast.Name(id=name):
                collection_name = name
            case _:
                collection_name = ""
        site = next(self._part_numbers)
        return make_tracer_hook("record_key", key, site, collection_name, is_write, key)


def make_tracer_hook(method: str, anchor: ast.AST, *arguments: object) -> ast.expr:
    """Return code that calls a method of the tracer, on the line of `anchor`."""
    return make_call(make_attribute(TRACER_VARIABLE, method, anchor), arguments, anchor)


def choose_if_awake(traced: ast.expr, original: ast.expr) -> ast.expr:
    """Return the expression ``traced if tracer.is_awake else original``."""
    is_awake = make_attribute(TRACER_VARIABLE, "is_awake", original)
    return make_node(ast.IfExp, original, test=is_awake, body=traced, orelse=original)


def _list_parameters(node: ast.AST) -> tuple[str, ...]:
    if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
        return ()
    signature = node.args
    parameters = [
        *signature.posonlyargs,
        *signature.args,
        signature.vararg,
        *signature.kwonlyargs,
        signature.kwarg,
    ]
    return tuple(parameter.arg for parameter in parameters if parameter is not None)


def _is_item_access(node: ast.AST) -> bool:
    """Return whether a node is ``collection[key]`` or ``collection.get(key)`` with a single key."""
    match node:
        case ast.Subscript(slice=key) | ast.Call(func=ast.Attribute(attr="get"), args=[key, *_]):
            return not _contains_slice(key)
    return False


def _contains_slice(key: ast.expr) -> bool:
    """Return whether the key of an item contains a slice or a starred expression."""
    return any(isinstance(part, (ast.Slice, ast.Starred)) for part in ast.walk(key))
