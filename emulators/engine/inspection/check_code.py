"""Reads from the code of a suite or a property what running it cannot show.

A check that finds nothing wrong looks the same as one that could never find anything, and a
function does not learn whether its caller uses the result. Where the code leaves a doubt, these
functions answer in the author's favor.
"""

from __future__ import annotations

import ast
import dis
import linecache
import sys
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache, partial
from inspect import unwrap
from types import CellType, CodeType, FrameType, FunctionType, MethodType, ModuleType

from emulators.engine.inspection.attributes import variables_of
from emulators.engine.inspection.source import current_source_text, syntax_tree_or_empty
from emulators.engine.inspection.syntax_trees import find_nodes, first_line
from emulators.support.base.source_locations import is_engine_file

RAISE = "raise"
"""Among the names that some code uses, this stands for a way to raise, such as `assert`."""
_TRUTH_FUNCTIONS = ("all", "any", "bool", "isinstance")


def find_reachable_names(*roots: object) -> set[str]:
    """Return the names in the code of some functions or objects, and in all code that it reaches.

    The framework and the standard library are left out. An `import` inside a function cannot be
    followed, and counts as a `RAISE`.
    """
    names: set[str] = set()
    seen: dict[int, object] = {}
    pending = list(roots)
    while pending:
        value = pending.pop()
        if id(value) in seen or isinstance(value, (str, int, float, ModuleType)):
            continue
        seen[id(value)] = value

        if isinstance(value, FunctionType):
            pending += [value.__closure__, value.__defaults__, value.__kwdefaults__]
            if not _is_ours_or_standard(value.__globals__.get("__name__", "")):
                used_names = list_used_names(value.__code__)
                names |= used_names
                pending += _look_up(used_names, value.__globals__)
        elif isinstance(value, type):
            if not _is_ours_or_standard(value.__module__):
                pending += [*vars(value).values(), *value.__bases__]
        elif not type(value).__module__.startswith("emulators."):
            pending += _list_contents(value)
    return names


def _list_contents(value: object) -> list[object]:
    match value:
        case list() | tuple() | set() | frozenset():
            return [type(value), *value]
        case dict():
            return [*value.keys(), *value.values()]
        case partial():
            return [value.func, value.args, value.keywords]
        case MethodType():
            return [value.__func__, value.__self__]
        case staticmethod() | classmethod():
            return [value.__func__]
        case property():
            return [value.fget, value.fset]
        case CellType():
            with suppress(ValueError):  # The variable has no value yet.
                return [value.cell_contents]
    return [type(value), *variables_of(value).values()]


def _is_ours_or_standard(module_name: str) -> bool:
    package, _, _ = module_name.partition(".")
    return package == "emulators" or package in sys.stdlib_module_names


def _look_up(names: frozenset[str], variables: dict[str, object]) -> list[object]:
    """Return the values of global names, also within modules, as for `checks.all_agree`."""
    values = [variables[name] for name in names & variables.keys()]
    modules: set[ModuleType] = set()
    for value in values:  # The list grows during the loop.
        if isinstance(value, ModuleType) and value not in modules:
            modules.add(value)
            values += [vars(value)[name] for name in names & vars(value).keys()]
    return values


@lru_cache(maxsize=4096)
def list_used_names(code: CodeType) -> frozenset[str]:
    """Return the global and attribute names in some code, including its nested functions."""
    names = set(code.co_names)
    operations = code.co_code[::2]
    if dis.opmap["RAISE_VARARGS"] in operations or dis.opmap["IMPORT_NAME"] in operations:
        names.add(RAISE)
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            names |= list_used_names(constant)
    return frozenset(names)


# -- what a function returns


def only_asserts(function: object, depth: int = 3) -> bool:
    """Return whether a function says with `assert` what is wrong, and not with its result."""
    function = _unwrap(function)
    return isinstance(function, FunctionType) and depth > 0 and _only_asserts(function, depth)


@lru_cache(maxsize=256)  # A search asks in every state.
def _only_asserts(function: FunctionType, depth: int) -> bool:
    code = function.__code__
    if is_engine_file(code.co_filename):
        return False
    for result in _list_results(code):
        match result:
            case ast.Call(ast.Name(name)) if only_asserts(_resolve(name, function), depth - 1):
                continue
            case ast.Constant(True) if _ends_with_assert(_find_definitions(code)[0]):
                continue  # It is an early exit.
        return False
    return RAISE in find_reachable_names(function)


def _ends_with_assert(node: ast.AST) -> bool:
    """Return whether some branch of a statement has an `assert` as its last statement."""
    blocks = [getattr(node, name, None) for name in ("body", "orelse")]
    endings = [block[-1] for block in blocks if isinstance(block, list) and block]
    return isinstance(node, ast.Assert) or any(map(_ends_with_assert, endings))


def _resolve(name: str, function: FunctionType) -> object:
    cells = dict(zip(function.__code__.co_freevars, function.__closure__ or (), strict=True))
    return _list_contents(cells[name])[0] if name in cells else function.__globals__.get(name)


def returns_only_truth_values(function: object, depth: int = 3) -> bool:
    """Return whether each value that a function returns is sure to be True or False."""
    function = _unwrap(function)
    if not isinstance(function, FunctionType) or depth == 0:
        return False

    def is_truth_value(node: ast.expr) -> bool:
        match node:
            case ast.Compare() | ast.UnaryOp(ast.Not()) | ast.Constant(bool()):
                return True
            case ast.BoolOp(values=operands):
                return all(map(is_truth_value, operands))
            case ast.Call(ast.Name(name)):
                callee = _resolve(name, function)
                return name in _TRUTH_FUNCTIONS or returns_only_truth_values(callee, depth - 1)
        return False

    results = _list_results(function.__code__)
    return bool(results) and all(map(is_truth_value, results))


def _unwrap(function: object) -> object:
    while isinstance(function, partial):
        function = function.func
    return unwrap(getattr(function, "__func__", function))  # type: ignore[arg-type]


@lru_cache(maxsize=256)
def _find_definitions(code: CodeType) -> list[ast.Lambda | ast.FunctionDef]:
    """Return the functions that begin on the same line as some code, if its source is known."""
    tree = syntax_tree_or_empty(current_source_text(code.co_filename))
    line = code.co_firstlineno
    if code.co_name != "<lambda>":
        return [node for node in find_nodes(ast.FunctionDef, tree) if first_line(node) == line]
    parameters = list(code.co_varnames[: code.co_argcount])
    return [
        node
        for node in find_nodes(ast.Lambda, tree)
        if node.lineno == line and [argument.arg for argument in node.args.args] == parameters
    ]


def _list_results(code: CodeType) -> list[ast.expr]:
    """Return the expressions other than None that a function returns."""
    definitions = _find_definitions(code)
    if not definitions:
        return [ast.Constant(...)]  # It may return anything.
    results: list[ast.expr] = []
    for node in definitions:
        results += [node.body] if isinstance(node, ast.Lambda) else _iter_returned(node)
    return [result for result in results if ast.unparse(result) != "None"]


def _iter_returned(node: ast.AST) -> Iterator[ast.expr]:
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.Return) and child.value is not None:
            yield child.value
        elif not isinstance(child, ast.FunctionDef):
            yield from _iter_returned(child)


# -- what a caller does with a result


def find_dropping_frame(frame: FrameType) -> FrameType | None:
    """Return the frame that will drop the result of the call that `frame` is making, if any does.

    That is `frame` itself, or a caller to which it returns the result.
    """
    while not is_engine_file(frame.f_code.co_filename):
        operation = _find_next_operation(frame.f_code, frame.f_lasti)
        if operation == "POP_TOP":
            return frame
        caller = frame.f_back
        if operation != "RETURN_VALUE" or caller is None:
            break
        # A built-in such as `map` has no frame, and may stand between the two.
        calling_line = linecache.getline(caller.f_code.co_filename, caller.f_lineno)
        if f"{frame.f_code.co_name}(" not in calling_line:
            break
        frame = caller
    return None


@lru_cache(maxsize=1024)
def _find_next_operation(code: CodeType, offset: int) -> str:
    """Return the name of the instruction after a call. Storing to an unread variable is a pop."""
    instructions = list(dis.get_instructions(code))
    has_except = any(instruction.opname.endswith("EXC_MATCH") for instruction in instructions)
    if has_except or "suppress" in code.co_names or "raises" in code.co_names:
        return "NOP"  # Such code may make a call only to see whether it raises.
    following = next(instruction for instruction in instructions if instruction.offset > offset)
    if following.opname != "STORE_FAST" or following.argval == "_":
        return following.opname
    for instruction in instructions:
        # One instruction may have two variables.
        if "LOAD" in instruction.opname and following.argval in instruction.argrepr.split(", "):
            return following.opname
    return "POP_TOP"
