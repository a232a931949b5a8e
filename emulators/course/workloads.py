"""The workload that a lecture declares, loaded and checked when it is first needed."""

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

_DEVICES = 'a tuple of class names, such as ("Server",), or a function'


def load_workload(algorithm: Algorithm) -> Workload:
    """Return the workload of an algorithm, which may be empty. Raises `UsageError`."""
    declared = algorithm.workload
    try:
        workload = declared() if callable(declared) else declared or Workload()
    except Exception as error:
        words = f"your declaration: its workload cannot be used: {error}"
        raise UsageError(describe_course_error(error) or words) from None
    for flaw in _flaws(workload):
        raise UsageError(f"your declaration: {flaw}")
    deeds = (request.do for request in workload.requests.values())
    for function in (*deeds, workload.stop, workload.idle, workload.finish):
        install_stand_ins(getattr(function, "func", function))  # it runs in a device
    return workload


def _flaws(workload: object) -> Iterator[str]:
    if not isinstance(workload, Workload):
        yield "workload must be a Workload(…), or a function that returns one"
    elif not _are_devices(workload.clients):
        yield f"the clients of a workload must be {_DEVICES}"
    elif not _is_table(workload.requests):
        yield 'requests must be a dictionary, such as {"submit": ClientRequest(…)}'
    elif not _is_table(workload.constants) or not _are_names(workload.waives):
        yield 'constants must be a dictionary, and waives a tuple of names, such as ("fairness",)'
    elif type(workload.quiet_after or 0) not in (int, float):
        yield "quiet_after must be a number of virtual seconds"
    else:
        for name in ("stop", "idle", "finish"):
            if not _takes(getattr(workload, name), 1):
                yield f"{name} of a workload must be a function that takes a device"
        for name, request in workload.requests.items():
            yield from (f"request {name!r}: {flaw}" for flaw in _flaws_of_request(name, request))


def _flaws_of_request(name: object, request: object) -> Iterator[str]:
    if not isinstance(name, str) or not name.isidentifier():
        yield "its name must be one word, since it is typed"
    if not isinstance(request, ClientRequest) or not callable(request.do):
        yield "it must be a ClientRequest(function), whose function takes the device and the values"
    elif request.to is not None and not _are_devices(request.to):
        yield f"to must be {_DEVICES}"
    elif not _is_table(request.values) or not all(map(_suggests, request.values.values())):
        yield 'values must have suggestions for each name, such as {"key": ("x", "y")}'
    elif not _fits(request.words, request.values):
        yield "words must be a string with only the names of its values in braces"
    else:
        for field in ("do", "refuses"):
            if not _takes(getattr(request, field), 1 + len(request.values)):
                wanted = ", ".join(["device", *map(str, request.values)])
                yield f"{field} must be a function that takes ({wanted})"


def _takes(function: Any, count: int) -> bool:
    """Return whether a function, if there is one, can be called with so many arguments."""
    try:
        if function is not None:
            signature(function).bind(*range(count))
    except TypeError:
        return False
    except ValueError:  # built into Python
        pass
    return True


def _are_names(value: object) -> bool:
    return isinstance(value, (tuple, list)) and all(isinstance(name, str) for name in value)


def _is_table(value: object) -> bool:
    return isinstance(value, Mapping)


def _are_devices(value: object) -> bool:
    return _are_names(value) or (callable(value) and not isinstance(value, type))


def _suggests(row: object) -> bool:
    are_values = isinstance(row, Sequence) and {*map(type, row)} in ({int}, {float}, {str})
    return are_values or callable(row)


def _fits(words: str, values: Mapping[str, object]) -> bool:
    try:
        fields = [*Formatter().parse(words)]
    except (TypeError, ValueError):
        return False
    return all(name is None or (name in values and not form) for _, name, form, _ in fields)
