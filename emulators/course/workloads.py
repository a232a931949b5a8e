"""Loads and validates the workload that a lecture declares, when it is first needed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from inspect import signature
from string import Formatter
from typing import Any

from emulators.base.usage_error import UsageError
from emulators.course.course_errors import describe_course_error
from emulators.course.declaration import Algorithm
from emulators.scenarios.workload import ClientRequest, Workload
from emulators.stand_ins.provided_programs import install_stand_ins

_DEVICE_SELECTOR_FORMS = 'a tuple of class names, such as ("Server",), or a function'


def load_workload(algorithm: Algorithm) -> Workload:
    """Return the workload of an algorithm, which may be empty. Raises `UsageError` if invalid."""
    declared = algorithm.workload or Workload()
    try:
        workload = declared() if callable(declared) else declared
    except Exception as error:
        fallback = f"your declaration: its workload cannot be used: {error}"
        raise UsageError(describe_course_error(error) or fallback) from None
    mistake = next(_find_workload_mistakes(workload), None)
    if mistake is not None:
        raise UsageError(f"your declaration: {mistake}")

    # These functions run inside a device, so they need the stand-ins for `time` and the like.
    actions = [request.do for request in workload.requests.values()]
    for function in (*actions, workload.stop, workload.idle, workload.finish, workload.run):
        install_stand_ins(getattr(function, "func", function))  # unwraps a `functools.partial`
    return workload


def _find_workload_mistakes(workload: object) -> Iterator[str]:
    """Yield a message for what is wrong with a declared workload, if anything."""
    if not isinstance(workload, Workload):
        yield "workload must be a Workload(…), or a function that returns one"
    elif not _is_device_selector(workload.clients):
        yield f"the clients of a workload must be {_DEVICE_SELECTOR_FORMS}"
    elif not _is_mapping(workload.requests):
        yield 'requests must be a dictionary, such as {"submit": ClientRequest(…)}'
    elif not _is_mapping(workload.constants) or not _are_names(workload.waives):
        yield 'constants must be a dictionary, and waives a tuple of names, such as ("fairness",)'
    elif workload.quiet_after and type(workload.quiet_after) not in (int, float):
        yield "quiet_after must be a number of virtual seconds"
    else:
        for field in ("stop", "idle", "finish", "run"):
            if not _accepts_arguments(getattr(workload, field), count=1):
                yield f"{field} of a workload must be a function that takes a device"
        for name, request in workload.requests.items():
            for mistake in _find_request_mistakes(name, request):
                yield f"request {name!r}: {mistake}"


def _find_request_mistakes(name: object, request: object) -> Iterator[str]:
    """Yield a message for what is wrong with one entry of `Workload.requests`, if anything."""
    if not isinstance(name, str) or not name.isidentifier():
        yield "its name must be one word, since it is typed"
    if not isinstance(request, ClientRequest) or not callable(request.do):
        yield "it must be a ClientRequest(function), whose function takes the device and the values"
    elif request.to is not None and not _is_device_selector(request.to):
        yield f"to must be {_DEVICE_SELECTOR_FORMS}"
    elif not _is_mapping(request.values) or not all(map(_are_suggestions, request.values.values())):
        yield 'values must have suggestions for each name, such as {"key": ("x", "y")}'
    elif not _has_valid_placeholders(request.words, request.values):
        yield "words must be a string with only the names of its values in braces"
    else:
        parameters = ["device", *map(str, request.values)]
        for field in ("do", "refuses"):
            if not _accepts_arguments(getattr(request, field), count=len(parameters)):
                yield f"{field} must be a function that takes ({', '.join(parameters)})"


def _accepts_arguments(function: Any, count: int) -> bool:
    """Return whether a function can be called with `count` positional arguments.

    None is accepted too, because it stands for an optional function that was left out.
    """
    if function is None:
        return True
    placeholders = [None] * count
    try:
        signature(function).bind(*placeholders)
    except TypeError:
        return False
    except ValueError:  # Some built-in functions have no signature to check.
        pass
    return True


def _are_names(value: object) -> bool:
    return isinstance(value, (tuple, list)) and all(isinstance(name, str) for name in value)


def _is_mapping(value: object) -> bool:
    """Return whether a value is a mapping.

    The fields of a workload are annotated as mappings, so mypy would reject an inline check as
    redundant. But a declaration may put anything there.
    """
    return isinstance(value, Mapping)


def _is_device_selector(value: object) -> bool:
    """Return whether a value is a sequence of class names, or a function that is not a class."""
    return _are_names(value) or (callable(value) and not isinstance(value, type))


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
    """Return whether a format string uses only the names in `values`, without format specs."""
    try:
        fields = list(Formatter().parse(text))
    except (TypeError, ValueError):
        return False
    return all(name in values and not spec for _, name, spec, _ in fields if name is not None)
