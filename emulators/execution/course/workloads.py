"""Loads and validates the workload that a lecture declares, when it is first needed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from inspect import signature
from string import Formatter
from typing import Any

from emulators.engine.scenarios.workload import ClientRequest, Workload
from emulators.engine.stand_ins.provided_programs import install_stand_ins
from emulators.execution.course.course_errors import describe_course_error
from emulators.execution.course.declaration import Algorithm
from emulators.execution.course.declaration_check import are_names
from emulators.support.base.usage_error import UsageError

_DEVICE_FUNCTIONS = ("stop", "idle", "finish", "run", "resume")
_DEVICE_SELECTOR_FORMS = 'a tuple of class names, such as ("Server",), or a function'


def load_workload(algorithm: Algorithm) -> Workload:
    """Return the workload of an algorithm, which may be empty. Raises `UsageError` if invalid."""
    declared = algorithm.workload or Workload()
    try:
        workload = declared() if callable(declared) else declared
    except Exception as error:
        fallback = f"your declaration: its workload cannot be used: {error}"
        raise UsageError(describe_course_error(error) or fallback) from None
    if mistake := _find_workload_mistake(workload):
        raise UsageError(f"your declaration: {mistake}")

    # These functions run inside a device, so they need the stand-ins for `time` and the like.
    actions = [request.do for request in workload.requests.values()]
    for function in (*actions, *(getattr(workload, field) for field in _DEVICE_FUNCTIONS)):
        install_stand_ins(getattr(function, "func", function))  # unwraps a `functools.partial`
    return workload


def _find_workload_mistake(workload: object) -> str | None:
    if not isinstance(workload, Workload):
        return "workload must be a Workload(…), or a function that returns one"
    if not _is_device_selector(workload.clients):
        return f"the clients of a workload must be {_DEVICE_SELECTOR_FORMS}"
    if not _is_mapping(workload.requests):
        return 'requests must be a dictionary, such as {"submit": ClientRequest(…)}'
    if not _is_mapping(workload.constants) or not are_names(workload.waives):
        return 'constants must be a dictionary, and waives a tuple of names, such as ("fairness",)'
    if workload.quiet_after and type(workload.quiet_after) not in (int, float):
        return "quiet_after must be a number of virtual seconds"
    for field in _DEVICE_FUNCTIONS:
        if not _accepts_arguments(getattr(workload, field), count=1):
            return f"{field} of a workload must be a function that takes a device"
    for name, request in workload.requests.items():
        if mistake := _find_request_mistake(name, request):
            return f"request {name!r}: {mistake}"
    return None


def _find_request_mistake(name: object, request: object) -> str | None:
    if not isinstance(name, str) or not name.isidentifier():
        return "its name must be one word, since it is typed"
    if not isinstance(request, ClientRequest) or not callable(request.do):
        return (
            "it must be a ClientRequest(function), whose function takes the device and the values"
        )
    if request.to is not None and not _is_device_selector(request.to):
        return f"to must be {_DEVICE_SELECTOR_FORMS}"
    if not _is_mapping(request.values) or not all(map(_are_suggestions, request.values.values())):
        return 'values must have suggestions for each name, such as {"key": ("x", "y")}'
    if not _has_valid_placeholders(request.words, request.values):
        return "words must be a string with only the names of its values in braces"
    parameters = ["device", *map(str, request.values)]
    for field in ("do", "refuses"):
        if not _accepts_arguments(getattr(request, field), count=len(parameters)):
            return f"{field} must be a function that takes ({', '.join(parameters)})"
    return None


def _accepts_arguments(function: Any, count: int) -> bool:
    if function is None:  # An optional function was left out.
        return True
    placeholders = [None] * count
    try:
        signature(function).bind(*placeholders)
    except TypeError:
        return False
    except ValueError:  # Some built-in functions have no signature to check.
        pass
    return True


def _is_mapping(value: object) -> bool:
    # A declaration may put anything into a field that is annotated as a mapping, but mypy would
    # reject an inline check as redundant.
    return isinstance(value, Mapping)


def _is_device_selector(value: object) -> bool:
    return are_names(value) or (callable(value) and not isinstance(value, type))


def _are_suggestions(value: object) -> bool:
    """Return whether a value can supply the suggested values for a request's parameter.

    It must be a function, or a non-empty sequence of only ints, only floats or only strings.
    """
    if callable(value):
        return True
    if not isinstance(value, Sequence):
        return False
    item_types = {type(item) for item in value}
    return len(item_types) == 1 and item_types.issubset({int, float, str})


def _has_valid_placeholders(text: str, values: Mapping[str, object]) -> bool:
    try:
        fields = list(Formatter().parse(text))
    except TypeError, ValueError:
        return False
    return all(name in values and not spec for _, name, spec, _ in fields if name is not None)
