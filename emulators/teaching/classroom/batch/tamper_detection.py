"""Detects whether student code has changed the framework that grades it.

The worker takes a snapshot before the first line of student code runs, and compares it after each
case. So that the comparison cannot be tampered with itself, the worker uses a private copy of this
module, with its own copy of the built-ins.

For the same reason, this module defines no classes and uses plain tuples instead. Student code can
find every class through `object.__subclasses__()`, and then change it. The module also holds on to
objects that student code has put in place, because their finalizers would otherwise run in the
worker's main thread.
"""

from __future__ import annotations

import builtins
import importlib.util
import sys
from collections.abc import Callable, Iterator, Mapping
from functools import cache, cached_property
from gc import get_referents
from itertools import batched
from operator import is_
from types import BuiltinFunctionType, FunctionType, MethodType, ModuleType
from typing import Any

from emulators.execution.isolation.access_rules import PROTECTED_STDLIB_MODULES

_FRAMEWORK_PREFIXES = ("emulators.", "lectures.", "tests.lectures.")
_CHECKER_PREFIXES = (
    "emulators.api.",
    "emulators.execution.properties.",
    "emulators.teaching.classroom.",
    "emulators.execution.course.",
    "emulators.search.explore.",
    "emulators.teaching.grading.",
    "emulators.engine.inspection.",
    "emulators.support.base.cannot_tell",
    "emulators.support.base.module_roles",
    "emulators.engine.events.envelopes",
    "emulators.engine.events.model",
    "emulators.support.bootstrap.course_folders",
    "lectures.",
    "tests.lectures.",
)
"""The modules that decide a verdict. Their data is watched too, not just their code."""
_VOLATILE_NAMES = frozenset({"sys.stdout", "sys.stderr", "sys.stdin", "builtins._"})
_NAMES_ADDED_BY_PYTHON = frozenset(
    {
        "__annotations__",
        "__annotate_func__",
        "__annotations_cache__",
        "__annotate__",
        "__slotnames__",
        "__warningregistry__",
    }
)
_CODE_ATTRIBUTES = ("__code__", "__defaults__", "__kwdefaults__")
_CACHED_FUNCTION_TYPE = type(cache(int))
_CODE_TYPES = (
    FunctionType,
    type,
    property,
    classmethod,
    staticmethod,
    BuiltinFunctionType,
    _CACHED_FUNCTION_TYPE,
)
_MISSING_VALUE_ERRORS = (LookupError, AttributeError, ValueError)
_FUNCTIONS_PER_GROUP = 200
_modules = sys.modules  # Student code could rebind `sys.modules`.

Probe = tuple[str, Callable[[Any], Any], Any, Any]
"""A test for one change: `(name, read, key, value)`. All is well while `read(key) is value`."""
FunctionGroup = tuple[tuple[FunctionType, ...], list[Probe], list[list[Any]]]
"""Some functions, the probes for their code, and a history of the objects to which they refer."""
Snapshot = tuple[list[Probe], list[FunctionGroup]]
"""The probes for names and data, and all functions in groups."""


def load_private_copy() -> Any:
    """Return a private copy of this module, which student code cannot find and change."""
    spec = importlib.util.spec_from_file_location(__name__, __file__)
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    vars(module)["__builtins__"] = dict(vars(builtins))
    spec.loader.exec_module(module)
    return module


def take_snapshot() -> Snapshot:
    """Record the functions and data of all watched modules, for `find_changes`."""
    probes = list(_probe_modules())

    # Going backward, a function that has several names ends up with its first one.
    function_names = {
        value: name
        for name, _read, _key, value in reversed(probes)
        if isinstance(value, FunctionType)
    }

    groups: list[FunctionGroup] = []
    for functions in batched(function_names, _FUNCTIONS_PER_GROUP, strict=False):
        code_probes: list[Probe] = []
        for function in functions:
            name = function_names[function]
            for attribute in _CODE_ATTRIBUTES:
                value = getattr(function, attribute)
                code_probes.append((name, function.__getattribute__, attribute, value))
        groups.append((functions, code_probes, [get_referents(*functions)]))
    return probes, groups


def find_changes(before: Snapshot) -> list[str]:
    """Return the names of the functions and data that have changed since a snapshot.

    Reading a function's code calls the audit hook, which is slow. So code is compared only in a
    group whose functions refer to other objects than before. After most cases, there is one.
    """
    probes, groups = before
    names = _run_probes(probes)
    for functions, code_probes, referent_history in groups:
        referents = get_referents(*functions)
        if _are_same_objects(referents, referent_history[-1]):
            continue
        names |= _run_probes(code_probes)
        if not names:
            # The change is harmless: Python has filled in annotations, for instance. The earlier
            # referents are kept, so that no finalizer runs in this thread.
            referent_history.append(referents)
    return sorted(names)


def _are_same_objects(first: list[Any], second: list[Any]) -> bool:
    """Compare two lists by the identity of their items, so that no `__eq__` is called."""
    return len(first) == len(second) and all(map(is_, first, second, strict=False))


def _run_probes(probes: list[Probe]) -> set[str]:
    """Return the names of the probes whose value has been replaced or removed."""
    names = set()
    # This is the hot path: tens of thousands of probes run after each case.
    for name, read, key, value in probes:
        try:
            if read(key) is not value:
                names.add(name)
        except _MISSING_VALUE_ERRORS:
            names.add(name)
    return names


# -- undoing patches of the standard library


def make_restorer() -> Callable[[], bool]:
    """Record the standard library's functions and classes. Return a function that puts them back.

    That function returns whether any of them had been replaced in the meantime.
    """
    originals = []
    for namespace, write in _list_stdlib_namespaces():
        for key, value in namespace.items():
            if isinstance(value, _CODE_TYPES):
                originals.append((namespace, write, key, value))
    replacements: list[Any] = []  # They are kept, or their finalizers would run in this thread.

    def restore() -> bool:
        has_restored = False
        for namespace, write, key, value in originals:
            if namespace.get(key) is not value:
                replacements.append(namespace.get(key))
                write(key, value)
                has_restored = True
        return has_restored

    return restore


def _list_stdlib_namespaces() -> list[tuple[Mapping[str, Any], Callable[[str, Any], None]]]:
    """Return the namespaces of the watched standard modules and of the classes that they define.

    Each comes with a function that sets a name in it.
    """
    modules = [module for name, module in _modules.items() if name in PROTECTED_STDLIB_MODULES]
    namespaces: list[tuple[Mapping[str, Any], Callable[[str, Any], None]]] = [
        (vars(module), vars(module).__setitem__) for module in modules
    ]
    for module in modules:
        for value in vars(module).values():
            if type(value) is type and not _is_imported_class(value, module.__name__):
                # `setattr` is bound now, because student code may replace the built-in later.
                write = MethodType(setattr, value)
                namespaces.append((vars(value), write))
    return namespaces


def _is_imported_class(value: Any, module_name: str) -> bool:
    return isinstance(value, type) and value.__module__ != module_name


# -- the probes of a snapshot


def _probe_modules() -> Iterator[Probe]:
    visited_ids: set[int] = set()
    for name, module in list(_modules.items()):
        package, _, _ = name.partition(".")
        if name.startswith(_FRAMEWORK_PREFIXES) or package in PROTECTED_STDLIB_MODULES:
            yield from _probe_module(name, vars(module), visited_ids)


def _probe_module(
    module_name: str, namespace: dict[str, Any], visited_ids: set[int]
) -> Iterator[Probe]:
    """Yield the probes for the names in a module, and for everything inside their values.

    `visited_ids` has the ids of the values whose contents already have probes, and is extended.
    """
    with_data = module_name.startswith(_CHECKER_PREFIXES)
    pending = []
    for probe in _probe_namespace(module_name, namespace, with_data=with_data):
        name, _read, _key, _value = probe
        if name not in _VOLATILE_NAMES:
            pending.append(probe)
    if with_data:
        yield _probe_added_names(module_name, namespace)
    # Roles decide blame and time. A module that declares none must not be given any.
    yield f"{module_name}.__roles__", namespace.get, "__roles__", namespace.get("__roles__")

    while pending:
        probe = pending.pop()
        yield probe
        name, _read, _key, value = probe
        # An imported class is inspected with the module that defines it.
        if not _is_imported_class(value, module_name) and id(value) not in visited_ids:
            visited_ids.add(id(value))
            pending += _probe_contents(name, value, with_data=with_data)


def _probe_contents(name: str, value: Any, *, with_data: bool) -> Iterator[Probe]:
    """Yield the probes for the code directly inside a value, and if `with_data` for its data."""
    if isinstance(value, FunctionType):
        yield from _probe_function(name, value)
    elif isinstance(value, _CACHED_FUNCTION_TYPE):
        yield from _probe_namespace(name, vars(value), with_data=False)
    elif isinstance(value, (property, classmethod, staticmethod)):
        function = value.fget if isinstance(value, property) else value.__func__
        # This probe never fails. It is there so that the wrapped function is inspected in turn.
        yield name, lambda key: key, function, function
    elif isinstance(value, cached_property):
        yield name, value.__getattribute__, "func", value.func
    elif isinstance(value, type):
        yield from _probe_namespace(name, vars(value), with_data=with_data)
        if with_data:
            yield _probe_added_names(name, vars(value))
    elif with_data:
        yield from _probe_data(name, value)


def _probe_data(name: str, value: Any) -> Iterator[Probe]:
    """Yield the probes for the items of a collection, or the attributes of a checker's object."""
    if isinstance(value, (list, tuple)):
        for index, item in enumerate(value):
            yield name, value.__getitem__, index, item
    # The `__repr__` of a dataclass keeps its running calls in a set, which changes all the time.
    elif isinstance(value, set) and not name.endswith("__repr__"):
        yield name, value.__eq__, frozenset(value), True  # It must equal a frozen copy.
    elif isinstance(value, dict):
        yield from _probe_namespace(name, value, with_data=True)
    elif type(value).__module__.startswith(_CHECKER_PREFIXES):
        attributes = getattr(value, "__dict__", {})
        yield from _probe_namespace(name, attributes, with_data=True)
        yield _probe_added_names(name, attributes)


def _probe_function(name: str, function: FunctionType) -> Iterator[Probe]:
    for cell in function.__closure__ or ():
        try:
            contents = cell.cell_contents
        except ValueError:  # The cell is empty.
            continue
        yield name, cell.__getattribute__, "cell_contents", contents
    yield from _probe_namespace(name, vars(function), with_data=True)


def _probe_namespace(
    name: str, namespace: Mapping[Any, Any], *, with_data: bool
) -> Iterator[Probe]:
    """Yield a probe for each function and class in a namespace, and if `with_data` for its data.

    Data with a name such as `__doc__` belongs to Python, and is left out.
    """
    for key, value in list(namespace.items()):
        if isinstance(value, _CODE_TYPES) or (with_data and not str(key).startswith("__")):
            yield f"{name}.{key}", namespace.__getitem__, key, value


def _probe_added_names(name: str, namespace: Mapping[str, Any]) -> Probe:
    """Return a probe that fails once a namespace has a new name, which may shadow another name.

    A new module does not count as a change, because importing a submodule adds it to its package.
    """

    def has_no_new_name(known_keys: frozenset[str]) -> bool:
        return all(
            key in known_keys or type(namespace[key]) is ModuleType for key in list(namespace)
        )

    known_keys = frozenset(namespace) | _NAMES_ADDED_BY_PYTHON
    return name, has_no_new_name, known_keys, True
