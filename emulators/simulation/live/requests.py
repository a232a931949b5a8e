"""Requests of a person: which ones a device takes, and with which values."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence
from traceback import walk_tb
from types import FunctionType
from typing import Any

from emulators.base.errors import StudentError, describe
from emulators.base.phrases import listed
from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError, closest_match
from emulators.Device import WorkerDevice
from emulators.scenarios.workload import ClientRequest, Workload, matches_selector

RequestValue = int | float | str
_KINDS = {int: "a whole number", float: "a number"}


def _wants_already(device: Any) -> str:
    return f"device {device._id} has asked to enter, and has not left yet" * bool(device._has_work)


ENTER_REQUEST = ClientRequest(
    lambda device: None, words="enter the critical section", refuses=_wants_already
)
"""The request that every `WorkerDevice` takes, when it next looks whether it has work."""


def accepted_requests(device: object, workload: Workload) -> dict[str, ClientRequest]:
    """Return the requests that a device takes, by their names."""
    looks_for_work = isinstance(device, WorkerDevice) and not matches_selector(
        device, workload.clients
    )
    found = {"enter": ENTER_REQUEST} if looks_for_work else {}
    for name, request in workload.requests.items() if device is not None else ():
        with contextlib.suppress(Exception):  # the program lacks what the lecture looks at
            if request.to is None or matches_selector(device, request.to):
                found[name] = request
    return found


def find_request(name: str, device: object, index: int, workload: Workload) -> ClientRequest:
    """Return a request that the device with an index takes. Raises `UsageError`."""
    known = accepted_requests(device, workload)
    if name in known:
        return known[name]
    if name in workload.requests:
        raise UsageError(_not_for(name, workload.requests[name], device, index, known))
    if not known:
        raise UsageError(f"device {index} accepts no requests")
    hint = closest_match(name, known)
    meant = f"did you mean {hint}?" if hint else f"it accepts {listed(known)}"
    raise UsageError(f"device {index} does not accept the request {name!r}; {meant}")


def _not_for(
    name: str, request: ClientRequest, device: object, index: int, known: Collection[str]
) -> str:
    """Return why a device does not take a request that is declared."""
    reason = f"device {index} does not accept the request {name!r}"
    if not callable(request.to):
        reason += f", which is for the class {' or '.join(request.to or ())}"
    else:
        try:
            request.to(device)
        except Exception as error:
            reason += f": {describe_declaration_error(request, error) or describe(error)}"
    return f"{reason}; it accepts {listed(known)}" if known else reason


def describe_declaration_error(request: ClientRequest, error: Exception) -> str:
    """Return an error with its line, if the file that declares a request has raised it."""
    *_, (frame, line) = walk_tb(error.__traceback__)
    functions = (
        getattr(function, "func", function)
        for function in (request.do, request.refuses, request.to)
    )
    files = (
        function.__code__.co_filename
        for function in functions
        if isinstance(function, FunctionType)
    )
    if isinstance(error, StudentError) or (file := frame.f_code.co_filename) not in files:
        return ""
    return f"{describe(error)}, in line {line} of {display_path(file)}"


def suggest_values(request: ClientRequest, device: object, turn: int) -> tuple[RequestValue, ...]:
    """Return the values to offer for a request that has been made `turn` times."""
    rows = (row(device) if callable(row) else row for row in request.values.values())
    return tuple(row[turn % len(row)] for row in rows)


def complete_values(
    name: str, request: ClientRequest, device: object, given: Sequence[object], turn: int
) -> tuple[RequestValue, ...]:
    """Return the `given` values, followed by suggestions for the others. Raises `UsageError`."""
    if len(given) > len(request.values):
        raise UsageError(f"{name} takes {listed(request.values) or 'no values'}")
    try:
        usual = suggest_values(request, device, turn)
        typed = (*map(_converted, request.values, given, usual), *usual[len(given) :])
        refusal = request.refuses(device, *typed) if request.refuses else ""
    except UsageError:
        raise
    except Exception as error:
        raise UsageError(f"this program cannot take {name}: {describe(error)}") from None
    if refusal:
        raise UsageError(refusal)
    return typed


def _converted(name: str, given: object, usual: RequestValue) -> RequestValue:
    """Return a value with the type of the usual one."""
    if isinstance(usual, str):
        if not str(given).strip():
            raise UsageError(f"{name} is a string, such as {usual}, and cannot be empty")
        return str(given)
    kind = type(usual)
    with contextlib.suppress(ValueError):
        if (value := kind(str(given))) - value == 0:  # neither infinite nor NaN
            return value
    raise UsageError(f"{name} is {_KINDS[kind]}, such as {usual}, not {given!r}")


def request_template(name: str, request: ClientRequest) -> str:
    """Return what a device is asked to do, with the name of each value in braces."""
    return request.words or " ".join([name, *(f"{{{value}}}" for value in request.values)])


def describe_request(name: str, request: ClientRequest, values: Sequence[RequestValue]) -> str:
    """Return what a device is asked to do, such as ``submit X``."""
    return request_template(name, request).format(**dict(zip(request.values, values, strict=True)))
