"""Finds the variables that each statement of a notebook assigns, and those that it may change.

`notebooks` slices a notebook with these. A statement may change a value without assigning to its
name: with a method, through an alias, by passing it as an argument, or in a function that it calls.
We cannot tell for sure, so we assume a change unless we know that a call is harmless.

A trial is a statement that runs devices, or that uses the result of another trial. It must not be
part of the graded program, so it counts as changing nothing.
"""

from __future__ import annotations

import ast
import builtins
import sys
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from emulators.engine.inspection.name_usage import (
    DefinitionNode,
    FunctionOrLambda,
    ImportNode,
    collect_bound_names,
    collect_global_declarations,
    collect_read_names,
    find_bound_names,
    find_local_variables,
    find_read_names,
    get_import_variable,
    walk_evaluated,
)
from emulators.support.base.traversal import find_reachable

ANY_NAME = "*"
"""Stands for the unknown variables that ``exec`` or ``import *`` may write."""
DYNAMIC_LOOKUPS = frozenset({"globals", "locals", "vars", "exec", "eval"})
"""The functions with which code can reach variables that it does not name."""

_PURE_FUNCTIONS = frozenset(
    {"print", "display", "len", "repr", "str", "int", "float", "bool", "type", "isinstance"}
    | {"list", "tuple", "set", "dict", "sorted", "reversed", "enumerate", "zip", "range"}
    | {"min", "max", "sum", "any", "all", "help", "dir", "items", "keys", "values", "get"}
    | {"copy", "count", "index", "format", "join"}
)
"""Python's functions and methods that change neither their object nor their arguments."""
_INPUT_OUTPUT_PACKAGES = frozenset(
    {"os", "sys", "time", "subprocess", "shutil", "pprint", "matplotlib", "seaborn", "IPython"}
)
"""The packages whose functions display something or act on the computer, but change no value."""
_RUNNER_PACKAGES = frozenset({"emulators", "exercise_runner", "pytest", "unittest"})
_PROGRAM_BASES = frozenset({"MessageStub", "Device"})
"""The only parts of the `_RUNNER_PACKAGES` that a program calls without starting a run."""
_AWAITING_NODES = (ast.Await, ast.AsyncFor, ast.AsyncWith)


class StatementEffects:
    """The effects of a notebook's statements, assuming that they run from top to bottom.

    `device_classes` are the names of the notebook's device classes. In the tables, ``f()`` stands
    for the result of calling ``f``.
    """

    def __init__(self, statements: Sequence[ast.stmt], device_classes: Collection[str]) -> None:
        self.assigned_names: dict[ast.stmt, set[str]] = {}
        """For each statement, the variables that it binds, or whose attributes or items it sets."""
        self.changed_names: dict[ast.stmt, set[str]] = {}
        """For each statement, the variables that it binds or whose values it may change."""

        self._device_classes = frozenset(device_classes)
        self._imports: dict[str, str] = {}
        """For each imported variable, the dotted name of what it refers to."""
        self._definitions: dict[str, list[ast.AST]] = defaultdict(list)
        """For each variable, the functions and classes that the notebook has bound to it."""
        self._aliases: dict[str, set[str]] = defaultdict(set)
        """For each variable, the variables whose values it may be or contain."""
        self._dependencies: dict[str, set[str]] = defaultdict(set)
        """For each variable, the variables that its definitions and assignments read."""
        self._trial_results: set[str] = set()

        trials = []
        for statement in statements:
            if self._is_trial(statement):
                trials.append(statement)
                self._trial_results |= find_bound_names(statement) - self._dependencies.keys()
            else:
                self._add_statement(statement)

        # A trial counts as writing only those variables that no ordinary statement assigns. So it
        # is left out of the program, unless it is the only source of a needed variable.
        provided_names = set[str]().union(*self.assigned_names.values())
        for trial in trials:
            names = find_bound_names(trial) - provided_names
            self.assigned_names[trial] = names
            self.changed_names[trial] = names

    def _add_statement(self, statement: ast.stmt) -> None:
        """Record the effects of a statement that is not a trial, given the statements above it."""
        nodes = list(walk_evaluated(statement))
        bound_names = collect_bound_names(nodes)
        callees = self._find_callees(nodes)  # They are called before the statement binds anything.
        self._trial_results -= bound_names
        self._record_bindings(nodes, bound_names)

        mutated_names = self._find_direct_mutations(nodes)
        for callee in callees:
            # Calling a class may run any of its methods.
            functions = [node for node in ast.walk(callee) if isinstance(node, FunctionOrLambda)]
            for function in functions:
                mutated_names |= self._find_mutations_by_function(function, statement)
        self.changed_names[statement] = bound_names | _follow_links(mutated_names, self._aliases)
        if isinstance(statement, ast.ClassDef):
            self.assigned_names[statement] = bound_names
        else:
            self.assigned_names[statement] = bound_names | _find_store_targets(nodes)

    # -- what variables stand for

    def _record_bindings(self, nodes: list[ast.AST], bound_names: set[str]) -> None:
        self._imports |= _find_imports(nodes)
        for node in nodes:
            if isinstance(node, DefinitionNode) and node.name in bound_names:
                self._record_definition(node)
        for name, value in _find_assignments(nodes):
            if name in bound_names:
                self._aliases[name] |= _find_referenced_values(value)
                self._dependencies[name] |= find_read_names(value)
                if isinstance(value, ast.Lambda):
                    self._definitions[name].append(value)

    def _record_definition(self, definition: DefinitionNode) -> None:
        """Record a function or a class, and the values that it and its results may contain."""
        name = definition.name
        self._definitions[name].append(definition)
        self._dependencies[name] |= find_read_names(definition)
        result_aliases = self._aliases[f"{name}()"]
        if isinstance(definition, ast.ClassDef):
            result_aliases.add(name)  # An instance gives access to the variables of its class.
            for _, value in _find_assignments(definition.body):
                self._aliases[name] |= _find_referenced_values(value)
        else:
            for node in ast.walk(definition):
                if isinstance(node, ast.Return):
                    result_aliases |= _find_referenced_values(node)

    def _find_callees(self, nodes: list[ast.AST]) -> list[ast.AST]:
        """Return the notebook's functions and classes that some nodes may call, directly or not.

        Device classes are left out, because their methods are called only by a run.
        """
        calls: list[ast.AST] = [node for node in nodes if isinstance(node, ast.Call)]
        # A definition calls its decorators, bases and metaclass without parentheses.
        for node in nodes:
            if isinstance(node, DefinitionNode):
                calls += node.decorator_list
            if isinstance(node, ast.ClassDef):
                calls += node.bases + [keyword.value for keyword in node.keywords]
        names = _follow_links(collect_read_names(calls), self._dependencies, self._device_classes)
        callees = []
        for name in names - self._device_classes:
            callees += self._definitions[name]
        return callees

    # -- trials

    def _is_trial(self, statement: ast.stmt) -> bool:
        """Return whether a statement runs devices, or uses the result of an earlier trial."""
        nodes = list(walk_evaluated(statement))
        defines_device = not self._device_classes.isdisjoint(collect_bound_names(nodes))
        if isinstance(statement, DefinitionNode) or defines_device:
            return False
        if any(isinstance(node, _AWAITING_NODES) for node in nodes):  # Only a notebook allows it.
            return True
        if not self._trial_results.isdisjoint(find_read_names(statement)):
            return True

        for callee in self._find_callees(nodes):
            nodes += ast.walk(callee)
        imports = self._imports | _find_imports(nodes)
        calls = [node for node in nodes if isinstance(node, ast.Call)]
        return any(self._may_run_devices(call, imports) for call in calls)

    def _may_run_devices(self, call: ast.Call, imports: Mapping[str, str]) -> bool:
        """Return whether a call may run devices. `imports` maps variables to dotted names.

        Such a call starts a runner, creates a device, or passes a device class to a function that
        comes neither from the notebook nor from Python's library.
        """
        receiver = _find_leading_name(call.func)
        package, *inner_names = imports.get(receiver, "").split(".")
        if package in _RUNNER_PACKAGES or self._is_device_class(call.func):
            # Calling a base class, as in `Device.__init__(...)`, does not start a run.
            return _PROGRAM_BASES.isdisjoint(inner_names)
        is_from_python = package in sys.stdlib_module_names or hasattr(builtins, receiver)
        if is_from_python or receiver in self._dependencies:
            return False
        arguments = call.args + [keyword.value for keyword in call.keywords]
        return any(self._is_device_class(argument) for argument in arguments)

    def _is_device_class(self, expression: ast.expr) -> bool:
        return isinstance(expression, ast.Name) and expression.id in self._device_classes

    # -- mutations

    def _find_direct_mutations(self, nodes: list[ast.AST]) -> set[str]:
        """Return the variables whose values some nodes may change, not counting their callees."""
        names = _find_store_targets(nodes)
        for node in nodes:
            if isinstance(node, ast.AugAssign):
                names.add(_find_leading_name(node.target))
            elif isinstance(node, ast.ClassDef):  # A class can keep track of its subclasses.
                bases = [_find_leading_name(base) for base in node.bases]
                names.update(base for base in bases if self._definitions[base])
            elif isinstance(node, ast.Call):
                names |= self._find_mutations_by_call(node)
        return names

    def _find_mutations_by_call(self, call: ast.Call) -> set[str]:
        """Return the variables that a call may change through its arguments or its receiver."""
        receiver = _find_leading_name(call.func)
        function_name = call.func.attr if isinstance(call.func, ast.Attribute) else receiver
        if function_name in DYNAMIC_LOOKUPS:
            return {ANY_NAME}
        package = self._get_package(receiver)
        if function_name in _PURE_FUNCTIONS or package in _INPUT_OUTPUT_PACKAGES:
            return set()

        arguments = _collect_referenced_values([*call.args, *call.keywords])
        if function_name not in ("setattr", "delattr"):
            # A function or class that is passed is likely to be called, and not to be changed.
            arguments = {name for name in arguments if not self._definitions[name]}
            arguments -= self._device_classes
        if isinstance(call.func, ast.Name) and self._definitions[receiver]:
            return arguments  # What else it changes is found by analyzing its body.

        names = arguments | _find_referenced_values(call.func)
        if package not in sys.stdlib_module_names:
            # A function of a helper module may change anything else that comes from that module.
            names.update(name for name in self._imports if self._get_package(name) == package)
        return names

    def _get_package(self, variable: str) -> str:
        """Return the top-level package from which a variable was imported, or ``""``."""
        return self._imports.get(variable, "").partition(".")[0]

    def _find_mutations_by_function(self, function: FunctionOrLambda, caller: ast.stmt) -> set[str]:
        """Return the global variables that a function may change when `caller` calls it."""
        nodes = list(ast.walk(function))
        local_aliases: dict[str, set[str]] = defaultdict(set)
        for name, value in _find_assignments(nodes):
            local_aliases[name] |= _find_referenced_values(value)
        mutated_names = _follow_links(self._find_direct_mutations(nodes), local_aliases)

        names = mutated_names - find_local_variables(function)
        names |= collect_bound_names(nodes) & collect_global_declarations(nodes)
        parameters = {node.arg for node in nodes if isinstance(node, ast.arg)} - {"self"}
        if mutated_names & parameters:  # The argument may be anything that the caller reads.
            names |= find_read_names(caller)
        return names


def _follow_links(
    names: set[str], links: Mapping[str, set[str]], stop_at: Collection[str] = ()
) -> set[str]:
    """Return `names` and all names that can be reached from them in the graph `links`.

    A name in `stop_at` is included if it is reached, but its own links are not followed.
    """
    return set(find_reachable(names, lambda name: () if name in stop_at else links.get(name, ())))


# -- reading syntax


def _find_imports(nodes: Iterable[ast.AST]) -> dict[str, str]:
    """Map each variable that some nodes import to the dotted name of what it refers to."""
    imports = {}
    for node in nodes:
        if isinstance(node, ImportNode):
            prefix = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
            for alias in node.names:
                imports[get_import_variable(alias)] = prefix + alias.name
    return imports


def _find_leading_name(node: ast.AST) -> str:
    """Return ``a`` for an expression such as ``a.b[0].c()``, or ``""`` if it begins otherwise."""
    while isinstance(node, (ast.Attribute, ast.Subscript, ast.Call)):
        node = node.func if isinstance(node, ast.Call) else node.value
    return node.id if isinstance(node, ast.Name) else ""


def _find_referenced_values(expression: ast.AST) -> set[str]:
    """Return the variables whose values the result of an expression may be, contain or be part of.

    The result of calling a function ``f`` is represented as ``f()``.
    """
    match expression:
        case ast.Name(id=name):
            return {name}
        case ast.Subscript(value=container):
            return _find_referenced_values(container)
        case ast.Call(func=ast.Name(id=function), args=arguments, keywords=keywords):
            return {f"{function}()"} | _collect_referenced_values([*arguments, *keywords])
    return _collect_referenced_values(ast.iter_child_nodes(expression))


def _collect_referenced_values(expressions: Iterable[ast.AST]) -> set[str]:
    names: set[str] = set()
    for expression in expressions:
        names |= _find_referenced_values(expression)
    return names


def _find_store_targets(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the variables of which some nodes set or delete an attribute or an item."""
    accesses = [node for node in nodes if isinstance(node, (ast.Attribute, ast.Subscript))]
    stores = [access for access in accesses if not isinstance(access.ctx, ast.Load)]
    return _collect_referenced_values(stores)


def _find_assignments(nodes: Iterable[ast.AST]) -> Iterator[tuple[str, ast.expr]]:
    for node in nodes:
        for target, value in _list_targets_and_values(node):
            for name in find_bound_names(target):
                yield name, value


def _list_targets_and_values(node: ast.AST) -> list[tuple[ast.expr, ast.expr]]:
    """Return each target of an assignment, a loop or a ``with``, and the source of its value."""
    if isinstance(node, ast.Assign):
        return [(target, node.value) for target in node.targets]
    if isinstance(node, (ast.AugAssign, ast.AnnAssign, ast.NamedExpr)) and node.value is not None:
        return [(node.target, node.value)]
    if isinstance(node, (ast.For, ast.AsyncFor, ast.comprehension)):
        return [(node.target, node.iter)]
    if isinstance(node, ast.withitem) and node.optional_vars is not None:
        return [(node.optional_vars, node.context_expr)]
    return []
