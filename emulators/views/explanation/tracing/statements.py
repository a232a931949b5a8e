"""The statements and functions of a program, and what is known about them without running it.

An *effect* is something that code may do, written as a short string:

    .name     it changes an attribute of that name, or something inside that attribute
    =name     it assigns the variable, or changes the object in it
    name()    it calls a function or method of that name

Effects come from the names in the source alone, so two classes that use the same attribute name
cannot be told apart.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property

from emulators.engine.inspection.syntax_trees import called_name

MUTATING_METHODS = frozenset(
    {
        "add",
        "append",
        "appendleft",
        "cancel",
        "clear",
        "difference_update",
        "discard",
        "extend",
        "extendleft",
        "insert",
        "intersection_update",
        "pop",
        "popitem",
        "popleft",
        "remove",
        "reverse",
        "rotate",
        "setdefault",
        "sort",
        "start",
        "update",
    }
)
"""Methods that change a built-in collection or a timer."""
MUTATING_FUNCTIONS = frozenset(
    {"heapify", "heappop", "heappush", "heappushpop", "heapreplace", "insort", "shuffle"}
)
"""Functions of the standard library that change their first argument."""
_PURE_FUNCTIONS = frozenset({"isinstance", "len", "max", "min", "range", "sorted", "sum", "type"})


class StatementKind(Enum):
    """The part that a statement plays in the flow of control."""

    PLAIN = auto()
    TEST = auto()
    """The condition of an ``if`` or a ``while``, or the guard of a ``case``."""
    FILTER = auto()
    """A condition in a comprehension."""
    LOOP = auto()
    """The head of a ``for`` or a ``match``, which evaluates the collection or the subject."""
    ITEM = auto()
    """The start of one iteration of a ``for``, or of a ``case`` that has matched."""
    RETURN = auto()
    """A ``return``, a ``yield``, or the body of a lambda."""


@dataclass(eq=False)
class SourceFunction:
    """A function of the program, or the body of a class or of a file."""

    name: str
    file: str
    source: Sequence[str]
    """The lines of the whole file."""
    node: ast.AST
    statements: list[Statement]
    """The statements of the whole file."""
    parameters: tuple[str, ...] = ()
    enclosing_function: SourceFunction | None = None
    """For a lambda, the function in which it is written."""
    class_name: str = ""
    """The class in which it is written, or the class whose body it is."""

    @property
    def display_function(self) -> SourceFunction:
        """The function under whose name its lines are shown: for a lambda, the one around it."""
        if self.enclosing_function is None:
            return self
        return self.enclosing_function.display_function

    @property
    def is_body(self) -> bool:
        """Whether this is the body of a class or of a file, and not a real function."""
        return isinstance(self.node, (ast.Module, ast.ClassDef))

    @property
    def title(self) -> str:
        """The function's name in a report, such as ``Node.run`` for a method."""
        if self.class_name and not self.is_body:
            return f"{self.class_name}.{self.name}"
        return self.name

    @cached_property
    def bases(self) -> list[str]:
        """For the body of a class, the names of its base classes without their modules."""
        if not isinstance(self.node, ast.ClassDef):
            return []
        dotted_names = [ast.unparse(base) for base in self.node.bases]
        return [name.split(".")[-1] for name in dotted_names]

    @cached_property
    def variables(self) -> frozenset[str]:
        """The function's parameters, and the variables that it assigns."""
        return frozenset(self.parameters + find_names([self.node], ast.Store))

    @cached_property
    def aliases(self) -> dict[str, set[str]]:
        """For each variable, the attributes from which its value is taken.

        After ``queue = self.queues[0]``, for example, a change to `queue` also changes `queues`.
        """
        aliases: dict[str, set[str]] = {}
        for node in ast.walk(self.node):
            if isinstance(node, ast.For):
                targets = [node.target]
                attributes = _list_attribute_names(ast.walk(node.iter))
            elif isinstance(node, ast.Assign):
                targets = node.targets
                attributes = _list_attribute_names(_split_access_chain(node.value))
            else:
                continue
            for variable in find_names(targets, ast.Store):
                aliases.setdefault(variable, set()).update(attributes)
        return aliases

    @cached_property
    def effects(self) -> frozenset[str]:
        """What the function may do, apart from the effects of the functions that it calls."""
        return find_effects([self.node], self)


@dataclass(eq=False)
class Statement:
    """A simple statement, the head of a compound statement, or a condition of a comprehension."""

    kind: StatementKind
    function: SourceFunction
    nodes: Sequence[ast.AST]
    """Its syntax. For a compound statement, that is only the head."""
    lines: range
    controls: tuple[Statement, ...] = ()
    """The statements that decide whether it runs."""
    bound_names: tuple[str, ...] = ()
    """The variables that it assigns."""
    is_while: bool = False
    loop: range | None = None
    """The lines of the innermost loop that it is a part of."""
    block: range = range(0)
    """The lines of the whole ``if`` or ``while`` statement, if this is the head of one."""
    has_comprehension: bool = False
    """Whether it contains a comprehension, or is a condition of one."""
    parts: dict[int, ast.expr] = field(default_factory=dict)
    """The expressions whose values are recorded, by numbers that are unique in the file."""
    branches: dict[bool, list[ast.stmt]] = field(default_factory=dict)
    """For each outcome of a condition, the code that is *skipped* with that outcome."""
    number: int = 0
    """Its index among the statements of its file, by which the hooks refer to it."""

    @cached_property
    def read_names(self) -> tuple[str, ...]:
        """The variables that the statement may read, including the `x` in ``x += 1``."""
        augmented_targets = [node.target for node in self.nodes if isinstance(node, ast.AugAssign)]
        return find_names(self.nodes, ast.Load) + find_names(augmented_targets, ast.Store)

    @cached_property
    def effects(self) -> frozenset[str]:
        """What the statement may do, apart from the effects of the functions that it calls."""
        return find_effects(self.nodes, self.function)

    @cached_property
    def skipped_effects(self) -> dict[bool, frozenset[str]]:
        """For each outcome of a condition, the effects of the code that it then skips."""
        return {
            outcome: find_effects(code, self.function) for outcome, code in self.branches.items()
        }

    @cached_property
    def may_write(self) -> bool:
        """Whether the statement may change an object."""
        return any(_may_write(node) for node in _walk_all(self.nodes))

    @property
    def is_endless(self) -> bool:
        """Whether this is the head of a ``while True`` loop."""
        return self.is_while and isinstance(self.nodes[0], ast.Constant)

    @cached_property
    def uses_result(self) -> bool:
        """Whether the statement may use what a function returns, unlike a bare call."""
        if not self.nodes or not isinstance(self.nodes[0], ast.Expr):
            return True
        # With several calls, the result of one is probably an argument of another.
        calls = [node for node in ast.walk(self.nodes[0]) if isinstance(node, ast.Call)]
        return len(calls) > 1

    @cached_property
    def is_dispatch(self) -> bool:
        """Whether this is a condition or a ``case`` that only checks the class of a value."""
        if self.kind not in (StatementKind.TEST, StatementKind.ITEM) or not self.nodes:
            return False
        return _is_class_check(self.nodes[0])


def find_names(nodes: Iterable[ast.AST], context: type[ast.expr_context]) -> tuple[str, ...]:
    """Return the variables that code reads (`ast.Load`) or assigns (`ast.Store`), once each."""
    names = [
        node.id
        for node in _walk_all(nodes)
        if isinstance(node, ast.Name) and isinstance(node.ctx, context)
    ]
    return tuple(dict.fromkeys(names))


def find_effects(code: Iterable[ast.AST], function: SourceFunction) -> frozenset[str]:
    """Return the effects of some code in `function`, without following its calls."""
    effects: set[str] = set()
    for node in _walk_all(code):
        target = _find_mutated_expression(node)
        if target is not None:
            effects |= _find_mutation_effects(target, function)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            effects.add(f"={node.id}")
        elif isinstance(node, ast.Call) and (name := called_name(node)):
            effects.add(f"{name}()")
            # An argument such as `self.on_timeout` may be a callback.
            effects.update(f"{callback}()" for callback in _list_attribute_names(node.args))
    return frozenset(effects)


def may_jump_out(code: Iterable[ast.AST], in_inner_loop: bool = False) -> bool:
    """Return whether code may leave its block by ``return``, ``raise``, ``break`` or ``continue``.

    `in_inner_loop` says that the code lies in a loop inside that block, which catches the last two.
    """
    for node in code:
        if isinstance(node, (ast.Return, ast.Raise)):
            return True
        if isinstance(node, (ast.Break, ast.Continue)) and not in_inner_loop:
            return True
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.expr)):
            continue
        is_loop = isinstance(node, (ast.For, ast.While))
        if may_jump_out(ast.iter_child_nodes(node), in_inner_loop or is_loop):
            return True
    return False


def _find_mutated_expression(node: ast.AST) -> ast.expr | None:
    """Return what a node changes: `a.b` for ``a.b = 1``, or `a` for ``a.append(1)``."""
    if isinstance(node, (ast.Attribute, ast.Subscript)) and not isinstance(node.ctx, ast.Load):
        return node
    if isinstance(node, ast.Call):
        if isinstance(node.func, ast.Attribute) and node.func.attr in MUTATING_METHODS:
            return node.func.value
        if node.args and called_name(node) in MUTATING_FUNCTIONS:
            return node.args[0]
    return None


def _find_mutation_effects(target: ast.expr, function: SourceFunction) -> set[str]:
    """Return the effects of changing `target`: for ``self.log[0]``, ``=self`` and ``.log``."""
    chain = _split_access_chain(target)
    root = chain[-1]
    variable = root.id if isinstance(root, ast.Name) else ""

    attributes = _list_attribute_names(chain)
    attributes.extend(function.aliases.get(variable, ()))
    effects = {f".{attribute.lstrip('_')}" for attribute in attributes}
    effects.add(f"={variable}")
    return effects


def _split_access_chain(node: ast.expr) -> list[ast.expr]:
    """Return an expression and the objects through which it is reached, the innermost last.

    For ``self.log[1].copy()``, these are the call, ``self.log[1]``, ``self.log`` and ``self``.
    """
    match node:
        case ast.Call(func=ast.Attribute(value=owner)) | ast.Call(func=owner):
            return [node, *_split_access_chain(owner)]
        case ast.Attribute(value=owner) | ast.Subscript(value=owner):
            return [node, *_split_access_chain(owner)]
    return [node]


def _list_attribute_names(nodes: Iterable[ast.AST]) -> list[str]:
    return [node.attr for node in nodes if isinstance(node, ast.Attribute)]


def _walk_all(roots: Iterable[ast.AST]) -> Iterator[ast.AST]:
    for root in roots:
        yield from ast.walk(root)


def _may_write(node: ast.AST) -> bool:
    """Return whether a node may change an object. Any call may, except of a few built-ins."""
    if isinstance(node, ast.Call):
        is_pure = isinstance(node.func, ast.Name) and node.func.id in _PURE_FUNCTIONS
        return not is_pure
    return isinstance(node, ast.AugAssign) or _find_mutated_expression(node) is not None


def _is_class_check(test: ast.AST) -> bool:
    """Return whether a test is like ``isinstance(x, A)``, ``type(x) is A`` or ``case A()``."""
    if isinstance(test, ast.UnaryOp):
        return _is_class_check(test.operand)
    if isinstance(test, ast.Compare):
        return called_name(test.left) == "type"
    if isinstance(test, ast.MatchClass):
        return not test.patterns and not test.kwd_patterns
    return called_name(test) == "isinstance"
