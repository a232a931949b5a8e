"""The statements of a notebook that its device classes need: a program slice, by names.

A statement is needed if it assigns to something that needed code reads. It is perhaps needed if it
may change such a thing in another way: by a method, through an alias, as an argument, or in a
function that it calls. A trial is a statement that runs devices, or uses the result of that.
"""

from __future__ import annotations

import ast
import builtins
import sys
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)
_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
_COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)
_ANY = "*"
"""Stands for names that cannot be told."""
_BY_TEXT = frozenset({"globals", "locals", "vars", "exec", "eval"})
_READING = frozenset(
    {
        *("print", "display", "len", "repr", "str", "int", "float", "bool", "type", "isinstance"),
        *("list", "tuple", "set", "dict", "sorted", "reversed", "enumerate", "zip", "range"),
        *("min", "max", "sum", "any", "all", "help", "dir", "items", "keys", "values", "get"),
        *("copy", "count", "index", "format", "join"),
    }
)
"""Functions and methods of Python that change neither their object nor their arguments."""
_OUTSIDE = frozenset(
    {"os", "sys", "time", "subprocess", "shutil", "pprint", "matplotlib", "seaborn", "IPython"}
)
"""Packages whose functions show something or act on the computer, and change no value."""
_RUNNING = frozenset({"emulators", "exercise_runner", "pytest", "unittest"})
_OF_PROGRAMS = frozenset({"MessageStub", "Device"})


def needed_statements(
    statements: Sequence[ast.stmt], devices: Collection[str], others: Collection[str]
) -> tuple[set[ast.stmt], set[ast.stmt]]:
    """Return the statements that devices and some other names need, and those perhaps needed."""
    notebook = _Notebook(statements, devices)
    wanted = {_ANY, *devices, *others}
    futures = {part for part in statements if getattr(part, "module", "") == "__future__"}
    needed = futures | _slice(notebook.assigned, wanted)
    if wanted & _BY_TEXT:
        wanted.update(*notebook.assigned.values())
    return needed, _slice(notebook.changed, wanted) - needed


def _slice(written: dict[ast.stmt, set[str]], wanted: set[str]) -> set[ast.stmt]:
    """Return the statements that write a wanted name, and add the names which they read."""
    kept: set[ast.stmt] = set()
    while new := {part for part, names in written.items() if names & wanted} - kept:
        kept |= new
        wanted.update(*map(_read, new))
    return kept


class _Notebook:
    """The names that each statement has `assigned` to, and those that it may have `changed`."""

    def __init__(self, statements: Sequence[ast.stmt], devices: Collection[str]) -> None:
        self._devices = devices
        self._imports: dict[str, str] = {}
        self._definitions: dict[str, list[ast.AST]] = defaultdict(list)
        self._aliases: dict[str, set[str]] = defaultdict(set)
        self._sources: dict[str, set[str]] = defaultdict(set)
        self._results: set[str] = set()
        self.assigned: dict[ast.stmt, set[str]] = {}
        self.changed: dict[ast.stmt, set[str]] = {}
        trials = [statement for statement in statements if not self._take(statement)]
        known = set[str]().union(*self.assigned.values())
        for trial in trials:  # the only source of a name is needed, whatever it looks like
            self.assigned[trial] = self.changed[trial] = _bound(_run(trial)) - known

    def _take(self, statement: ast.stmt) -> bool:
        """Note what a statement does, given those above it. Return False for a trial."""
        nodes = [*_run(statement)]
        bound, called = _bound(nodes), self._called(nodes)
        is_definition = isinstance(statement, _DEFINITIONS) or not bound.isdisjoint(self._devices)
        if not is_definition and self._is_trial(statement, nodes, called):
            self._results |= bound - self._sources.keys()
            return False
        self._results -= bound
        self._note(nodes, bound)
        changed = self._changed(nodes)
        for definition in called:
            changed |= self._changed_by(definition, statement)
        is_class = isinstance(statement, ast.ClassDef)
        self.assigned[statement] = bound | (set() if is_class else _stored(nodes))
        self.changed[statement] = bound | _reached(changed, self._aliases.__getitem__)
        return True

    def _note(self, nodes: list[ast.AST], bound: set[str]) -> None:
        """Note what the names that a statement binds stand for."""
        self._imports |= _imported(nodes)
        for node in nodes:
            if isinstance(node, _DEFINITIONS) and node.name in bound:
                self._definitions[node.name].append(node)
                self._sources[node.name] |= _read(node)
                self._note_parts(node)
            for name, value in (pair for pair in _assignments(node) if pair[0] in bound):
                self._aliases[name] |= _held(value)
                self._sources[name] |= _read(value)
                self._definitions[name] += [value] * isinstance(value, ast.Lambda)

    def _note_parts(self, node: ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef) -> None:
        """Note which values the result of a function, or a class and its objects, may hold."""
        if isinstance(node, ast.ClassDef):
            values = (value for part in node.body for _, value in _assignments(part))
            self._aliases[node.name].update(*map(_held, values))
            self._aliases[f"{node.name}()"].add(node.name)
        else:
            results = (part for part in ast.walk(node) if isinstance(part, ast.Return))
            self._aliases[f"{node.name}()"].update(*map(_held, results))

    def _called(self, nodes: list[ast.AST]) -> list[ast.AST]:
        """Return the notebook's functions and classes, except devices, that some code may call."""
        calls = [node for node in nodes if isinstance(node, ast.Call)]
        uses = [*calls, *(part for node in nodes for part in _applied(node))]
        names = _reached(
            set[str]().union(*map(_read, uses)),
            lambda name: () if name in self._devices else self._sources.get(name, ()),
        )
        return [node for name in names - {*self._devices} for node in self._definitions[name]]

    def _is_trial(self, statement: ast.stmt, nodes: list[ast.AST], called: list[ast.AST]) -> bool:
        waits = any(isinstance(node, (ast.Await, ast.AsyncFor, ast.AsyncWith)) for node in nodes)
        nodes = [*nodes, *(node for definition in called for node in ast.walk(definition))]
        imports = self._imports | _imported(nodes)

        def runs(call: ast.Call) -> bool:
            root = _root(call.func)
            package, *rest = imports.get(root, "").split(".")
            if package in _RUNNING or getattr(call.func, "id", "") in self._devices:
                return _OF_PROGRAMS.isdisjoint(rest)
            is_known = root in self._sources or package in sys.stdlib_module_names
            given = (*call.args, *(keyword.value for keyword in call.keywords))
            has_device = any(getattr(part, "id", "") in self._devices for part in given)
            return has_device and not (is_known or hasattr(builtins, root))

        calls = (node for node in nodes if isinstance(node, ast.Call))
        return waits or bool(_read(statement) & self._results) or any(map(runs, calls))

    def _changed(self, nodes: list[ast.AST]) -> set[str]:
        """Return the names whose values some code may change, apart from the code that it calls."""
        names = _stored(nodes)
        for node in nodes:
            if isinstance(node, ast.AugAssign):
                names.add(_root(node.target))
            elif isinstance(node, ast.ClassDef):  # a class knows its subclasses
                names |= {name for name in map(_root, node.bases) if self._definitions[name]}
            elif isinstance(node, ast.Call):
                names |= self._changed_in(node)
        return names

    def _changed_in(self, call: ast.Call) -> set[str]:
        owner = _root(call.func)
        name = getattr(call.func, "attr", owner)
        if name in _BY_TEXT:
            return {_ANY}
        if name in _READING or self._imports.get(owner, "").partition(".")[0] in _OUTSIDE:
            return set()
        arguments = set[str]().union(*map(_held, (*call.args, *call.keywords)))
        if name not in ("setattr", "delattr"):
            arguments = {given for given in arguments if not self._definitions[given]}
            arguments -= {*self._devices}
        if isinstance(call.func, ast.Name) and self._definitions[owner]:
            return arguments
        siblings = {other for other in self._imports if self._is_of_helper_with(other, owner)}
        return arguments | siblings | _held(call.func)

    def _is_of_helper_with(self, name: str, other: str) -> bool:
        """Return whether two names come from one module, and that is not one of Python's."""
        module = self._imports.get(other, "").partition(".")[0]
        is_same = self._imports[name].partition(".")[0] == module
        return is_same and module not in sys.stdlib_module_names

    def _changed_by(self, definition: ast.AST, caller: ast.stmt) -> set[str]:
        """Return the names whose values a function, or the methods of a class, may change."""
        names: set[str] = set()
        for function in (node for node in ast.walk(definition) if isinstance(node, _FUNCTIONS)):
            nodes, own = [*ast.walk(function)], _variables(function)
            held: dict[str, set[str]] = defaultdict(set)
            for name, value in (pair for node in nodes for pair in _assignments(node)):
                held[name] |= _held(value)
            changed = _reached(self._changed(nodes), held.__getitem__)
            names |= (changed - own) | (_bound(nodes) & _shared(nodes))
            if changed & {node.arg for node in nodes if isinstance(node, ast.arg)} - {"self"}:
                names |= _read(caller)
        return names


def _reached(names: set[str], next_names: Callable[[str], Iterable[str]]) -> set[str]:
    """Return some names, and all that can be reached from them."""
    found, waiting = set(names), list(names)
    while waiting:
        new = set(next_names(waiting.pop())) - found
        found |= new
        waiting += new
    return found


def _run(node: ast.AST) -> Iterator[ast.AST]:
    """Return the nodes that are evaluated with a statement: not the bodies of its functions."""
    yield node
    later = node.body if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) else []
    for part in ast.iter_child_nodes(node):
        if part not in later:
            yield from _run(part)


def _applied(node: ast.AST) -> list[ast.expr]:
    """Return what a definition calls without parentheses: decorators, bases and a metaclass."""
    found: list[ast.expr] = [*getattr(node, "decorator_list", ())]
    if isinstance(node, ast.ClassDef):
        found += [*node.bases, *(keyword.value for keyword in node.keywords)]
    return found


def _imported(nodes: Iterable[ast.AST]) -> dict[str, str]:
    """Return the full name of what each imported name stands for."""
    return {
        _name(alias): f"{node.module}.{alias.name}" if hasattr(node, "module") else alias.name
        for node in nodes
        if isinstance(node, (ast.Import, ast.ImportFrom))
        for alias in node.names
    }


def _name(alias: ast.alias) -> str:
    return (alias.asname or alias.name).partition(".")[0]


def _root(node: ast.AST) -> str:
    """Return the name with which an expression such as ``a.b[0].c()`` begins, or an empty text."""
    while isinstance(node, (ast.Attribute, ast.Subscript, ast.Call)):
        node = node.func if isinstance(node, ast.Call) else node.value
    return node.id if isinstance(node, ast.Name) else ""


def _held(value: ast.AST) -> set[str]:
    """Return the names whose values may be, or be a part of, the value of an expression."""
    match value:
        case ast.Name(name):
            return {name}
        case ast.Subscript(whole):
            return _held(whole)
        case ast.Call(ast.Name(name), arguments, keywords):  # its result has a name of its own
            return {f"{name}()"}.union(*map(_held, (*arguments, *keywords)))
    return set[str]().union(*map(_held, ast.iter_child_nodes(value)))


def _assignments(node: ast.AST) -> Iterator[tuple[str, ast.expr]]:
    """Return the variables that a node gives a value to, each with the expression for it."""
    targets = [*getattr(node, "targets", ()), getattr(node, "target", None)]
    targets.append(getattr(node, "optional_vars", None))
    values = (getattr(node, field, None) for field in ("value", "iter", "context_expr"))
    if value := next(filter(None, values), None):
        for target in filter(None, targets):
            yield from ((name, value) for name in _bound(ast.walk(target)))


def _bound(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the variables that some nodes bind or delete, outside classes and comprehensions."""
    names: set[str] = set()
    inner: set[ast.AST] = set()
    for node in (node for node in nodes if node not in inner):
        match node:
            case ast.Name(name, ast.Store() | ast.Del()):
                names.add(name)
            case ast.alias():
                names.add(_name(node))
            case ast.comprehension(target):
                inner.update(ast.walk(target))
            case ast.ClassDef(name):
                names.add(name)
                inner.update(ast.walk(node))
            case _ if isinstance(own := getattr(node, "name", None), str):
                names.add(own)
    return names


def _stored(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the names of which some nodes set or delete an attribute or an item."""
    parts = (node for node in nodes if isinstance(node, (ast.Attribute, ast.Subscript)))
    stores = (part for part in parts if not isinstance(part.ctx, ast.Load))
    return {name for part in stores for name in _held(part)}


def _shared(nodes: Iterable[ast.AST]) -> set[str]:
    return {name for node in nodes if isinstance(node, ast.Global) for name in node.names}


def _variables(function: ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda) -> set[str]:
    """Return the local variables of a function."""
    body = function.body if isinstance(function.body, list) else [function.body]
    nodes = [node for part in body for node in _run(part)]
    parameters = {node.arg for node in ast.walk(function.args) if isinstance(node, ast.arg)}
    return (parameters | _bound(nodes)) - _shared(nodes)


def _read(node: ast.AST) -> set[str]:
    """Return the global names that some code may read."""

    def of(parts: Iterable[ast.AST]) -> set[str]:
        return set[str]().union(*map(_read, parts))

    if isinstance(node, ast.Name):
        return set() if isinstance(node.ctx, ast.Store) else {node.id}
    parts = [*ast.iter_child_nodes(node)]
    if isinstance(node, ast.AugAssign):
        return {_root(node.target), *of(parts)} - {""}
    if isinstance(node, _FUNCTIONS):
        body = node.body if isinstance(node.body, list) else [node.body]
        return (of(body) - _variables(node)) | of(part for part in parts if part not in body)
    if isinstance(node, _COMPREHENSIONS):
        own = _bound(part for loop in node.generators for part in ast.walk(loop.target))
        return (of(parts) - own) | _read(node.generators[0].iter)
    if isinstance(node, ast.For):
        return (of(parts) - _bound(ast.walk(node.target))) | of([node.iter, *node.orelse])
    return of(parts)
