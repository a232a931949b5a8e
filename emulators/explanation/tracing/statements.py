"""The statements and functions of a program, and what can be told of them without running it."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property

from emulators.inspection.syntax_trees import called_name

MUTATORS = frozenset(
    {
        *("add", "append", "appendleft", "clear", "difference_update", "discard", "extend"),
        *("extendleft", "insert", "intersection_update", "pop", "popitem", "popleft", "remove"),
        *("reverse", "rotate", "setdefault", "sort", "update", "start", "cancel"),
    }
)
"""Methods that change a built-in collection, or a timer."""
MUTATING_FUNCTIONS = frozenset(
    {"heapify", "heappop", "heappush", "heappushpop", "heapreplace", "insort", "shuffle"}
)
"""Functions of the standard library that change their first argument."""
_SCOPES = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
_COMPUTING = (
    *(ast.BinOp, ast.BoolOp, ast.Compare, ast.UnaryOp, ast.IfExp, ast.AugAssign),
    *(ast.Subscript, ast.comprehension, ast.Lambda),
)
_WITHOUT_EFFECT = frozenset({"isinstance", "len", "max", "min", "range", "sorted", "sum", "type"})


class StatementKind(Enum):
    """Kind of a statement. A `LOOP` evaluates its collection, and an `ITEM` begins each turn."""

    PLAIN = auto()
    TEST = auto()
    FILTER = auto()
    LOOP = auto()
    ITEM = auto()
    RETURN = auto()


@dataclass(eq=False)
class SourceFunction:
    """A function, or the body of a class or of a file. `source` has the lines of that file.

    A lambda is shown as a part of the function that it lies `within`.
    """

    name: str
    file: str
    source: Sequence[str]
    node: ast.AST
    statements: list[Statement]
    """Those of the whole file, by their numbers."""
    parameters: tuple[str, ...] = ()
    within: SourceFunction | None = None
    class_name: str = ""
    """The class in which it is written."""

    @property
    def display_function(self) -> SourceFunction:
        """The function under whose name the lines of this one are shown."""
        return self.within.display_function if self.within else self

    @property
    def is_body(self) -> bool:
        """Whether it is the body of a class or of a file."""
        return isinstance(self.node, (ast.Module, ast.ClassDef))

    @property
    def title(self) -> str:
        """Its name as a report has it: with that of its class."""
        return (
            f"{self.class_name}.{self.name}" if self.class_name and not self.is_body else self.name
        )

    @cached_property
    def bases(self) -> list[str]:
        """The names of the bases of a class."""
        return [ast.unparse(base).rpartition(".")[2] for base in getattr(self.node, "bases", ())]

    @property
    def is_enumeration(self) -> bool:
        """Whether it is the body of a class that only lists its members."""
        return any(base.endswith(("Enum", "Flag")) for base in self.bases)

    @cached_property
    def variables(self) -> frozenset[str]:
        """Its parameters, and the variables to which it assigns."""
        return frozenset((*self.parameters, *names_in([self.node], ast.Store)))

    @cached_property
    def aliases(self) -> dict[str, set[str]]:
        """For each variable, the attributes out of which its value is taken."""
        found: dict[str, set[str]] = {}
        for node in ast.walk(self.node):
            if isinstance(node, (ast.Assign, ast.For)):
                is_loop = isinstance(node, ast.For)
                source = node.iter if isinstance(node, ast.For) else node.value
                targets = [node.target] if isinstance(node, ast.For) else node.targets
                names = _attributes_in(source) if is_loop else _attributes_along(source)
                for name in names_in(targets, ast.Store):
                    found.setdefault(name, set()).update(names)
        return found

    @cached_property
    def effects(self) -> frozenset[str]:
        """What its own statements may do: see `find_effects`."""
        return find_effects([self.node], self)


@dataclass(eq=False)
class Statement:
    """A simple statement, the head of a compound one, or a condition of a comprehension.

    `nodes` are its syntax, and `parts` the expressions whose values are noted, by numbers that
    are unique in its file. It runs only if its `controls` let it.
    `branches` has the code that a condition skips, by its outcome.
    """

    kind: StatementKind
    function: SourceFunction
    nodes: Sequence[ast.AST]
    lines: range
    controls: tuple[Statement, ...] = ()
    bound_names: tuple[str, ...] = ()
    is_while: bool = False
    loop: range | None = None
    """The lines of the innermost loop or comprehension that it is a part of."""
    block: range = range(0)
    """The lines of the whole ``if`` or ``while`` statement, if this is the head of one."""
    repeats: bool = False
    """Whether it has a comprehension, or is a condition of one."""
    parts: dict[int, ast.expr] = field(default_factory=dict)
    branches: dict[bool, list[ast.stmt]] = field(default_factory=dict)

    @cached_property
    def read_names(self) -> tuple[str, ...]:
        """The variables that it may read."""
        updated = [node.target for node in self.nodes if isinstance(node, ast.AugAssign)]
        return (*names_in(self.nodes, ast.Load), *names_in(updated, ast.Store))

    @cached_property
    def effects(self) -> frozenset[str]:
        """What it may do itself: see `find_effects`."""
        return find_effects(self.nodes, self.function)

    @cached_property
    def may_write(self) -> bool:
        """Whether it may change an object."""
        return any(map(_may_write, _walk(self.nodes)))

    @property
    def is_endless(self) -> bool:
        """Whether it is a ``while True``."""
        return isinstance(self.nodes[0], ast.Constant) and self.is_while

    @cached_property
    def computes(self) -> bool:
        """Whether it has an operator, an index or a comprehension."""
        return any(isinstance(node, _COMPUTING) for node in _walk(self.nodes))

    @cached_property
    def uses_result(self) -> bool:
        """Whether it does something with what a function returns."""
        node = self.nodes[0] if self.nodes else None
        return (
            not isinstance(node, ast.Expr)
            or sum(isinstance(part, ast.Call) for part in ast.walk(node)) > 1
        )

    @cached_property
    def is_dispatch(self) -> bool:
        """Whether it only asks for the class of a value."""
        return (
            self.kind in (StatementKind.TEST, StatementKind.ITEM)
            and bool(self.nodes)
            and _is_dispatch(self.nodes[0])
        )

    @cached_property
    def skips(self) -> dict[bool, frozenset[str]]:
        """The effects of the code that it skips, by its outcome."""
        return {
            outcome: find_effects(code, self.function) for outcome, code in self.branches.items()
        }


def names_in(nodes: Iterable[ast.AST], context: type[ast.expr_context]) -> tuple[str, ...]:
    """Return the variables that some code reads, or those that it binds."""
    names = (node for node in _walk(nodes) if isinstance(node, ast.Name))
    return tuple(dict.fromkeys(name.id for name in names if isinstance(name.ctx, context)))


def find_effects(code: Iterable[ast.AST], function: SourceFunction) -> frozenset[str]:
    """Return what some code may do, apart from what the functions do that it calls.

    ``.name`` is a change in an attribute, ``name()`` a call, and ``=name`` a change of a variable.
    """
    found: set[str] = set()
    for node in _walk(code):
        changed = _changed_by(node)
        if changed is not None:
            root = _root_of(changed)
            names = (*_attributes_along(changed), *function.aliases.get(root, ()))
            found.update([f"={root}", *(f".{name.lstrip('_')}" for name in names)])
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            found.add(f"={node.id}")
        elif isinstance(node, ast.Call) and (name := called_name(node)):
            passed = (
                argument.attr for argument in node.args if isinstance(argument, ast.Attribute)
            )
            found.update(f"{function}()" for function in (name, *passed))
    return frozenset(found)


def _changed_by(node: ast.AST) -> ast.expr | None:
    """Return the expression whose value a node changes."""
    if isinstance(node, (ast.Attribute, ast.Subscript)) and not isinstance(node.ctx, ast.Load):
        return node
    if not isinstance(node, ast.Call):
        return None
    if isinstance(node.func, ast.Attribute) and node.func.attr in MUTATORS:
        return node.func.value
    return node.args[0] if node.args and called_name(node) in MUTATING_FUNCTIONS else None


def _along(node: ast.expr) -> Iterator[ast.expr]:
    """Return the links of an expression such as ``self.a[1].b()``, from its end."""
    while True:
        yield node
        if isinstance(node, ast.Call):
            node = node.func.value if isinstance(node.func, ast.Attribute) else node.func
        elif isinstance(node, (ast.Attribute, ast.Subscript)):
            node = node.value
        else:
            return


def _attributes_along(node: ast.expr) -> list[str]:
    return [link.attr for link in _along(node) if isinstance(link, ast.Attribute)]


def _attributes_in(node: ast.expr) -> list[str]:
    return [part.attr for part in ast.walk(node) if isinstance(part, ast.Attribute)]


def _root_of(node: ast.expr) -> str:
    return getattr([*_along(node)][-1], "id", "")


def _walk(nodes: Iterable[ast.AST]) -> Iterator[ast.AST]:
    return (part for node in nodes for part in ast.walk(node))


def _may_write(node: ast.AST) -> bool:
    if isinstance(node, ast.Call):
        return getattr(node.func, "id", "") not in _WITHOUT_EFFECT
    return isinstance(node, ast.AugAssign) or _changed_by(node) is not None


def _is_dispatch(test: ast.AST) -> bool:
    if isinstance(test, ast.UnaryOp):
        return _is_dispatch(test.operand)
    if isinstance(test, ast.Compare):
        return isinstance(test.left, ast.Call) and called_name(test.left) == "type"
    if isinstance(test, ast.MatchClass):
        return not test.patterns and not test.kwd_patterns
    return isinstance(test, ast.Call) and called_name(test) == "isinstance"


def jumps_in(code: Iterable[ast.AST], in_loop: bool = False) -> bool:
    """Return whether some code may leave the block that it is in."""
    for node in code:
        if isinstance(node, (ast.Return, ast.Raise)):
            return True
        if isinstance(node, (ast.Break, ast.Continue)) and not in_loop:
            return True
        if not isinstance(node, (*_SCOPES, ast.expr)):
            inner = in_loop or isinstance(node, (ast.For, ast.While))
            if jumps_in(ast.iter_child_nodes(node), inner):
                return True
    return False
