"""The user's requests: which ones a device accepts, with which values, and how to describe them."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence
from traceback import walk_tb
from types import FunctionType
from typing import Any

from emulators.Device import WorkerDevice
from emulators.engine.scenarios.workload import ClientRequest, Workload, matches_selector
from emulators.support.base.errors import StudentError, describe
from emulators.support.base.phrases import listed
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError, closest_match

RequestValue = int | float | str
_NUMBER_DESCRIPTIONS = {int: "a whole number", float: "a number"}


def _refuse_second_entry(device: Any) -> str:
    """Return why a `WorkerDevice` cannot be asked to enter the critical section now, or ""."""
    if device._has_work:  # a worker's work is its visit to the critical section
        return f"device {device._id} has asked to enter, and has not left yet"
    return ""


ENTER_REQUEST = ClientRequest(
    lambda device: None, words="enter the critical section", refuses=_refuse_second_entry
)
"""The request that every `WorkerDevice` accepts. It takes effect at the next check for work."""


def accepted_requests(device: object, workload: Workload) -> dict[str, ClientRequest]:
    """Return the requests that a device accepts, by name. A `device` of None accepts none."""
    if device is None:
        return {}
    accepted = {}
    if isinstance(device, WorkerDevice) and not matches_selector(device, workload.clients):
        accepted["enter"] = ENTER_REQUEST
    for name, request in workload.requests.items():
        with contextlib.suppress(Exception):  # the program may lack what the selector reads
            if request.to is None or matches_selector(device, request.to):
                accepted[name] = request
    return accepted


def find_request(name: str, device: object, index: int, workload: Workload) -> ClientRequest:
    """Return the request with this name, or raise `UsageError` if the device does not accept it."""
    accepted = accepted_requests(device, workload)
    if name in accepted:
        return accepted[name]
    if name in workload.requests:
        request = workload.requests[name]
        raise UsageError(_explain_wrong_device(name, request, device, index, accepted))
    if not accepted:
        raise UsageError(f"device {index} accepts no requests")
    suggestion = closest_match(name, accepted)
    hint = f"did you mean {suggestion}?" if suggestion else f"it accepts {listed(accepted)}"
    raise UsageError(f"device {index} does not accept the request {name!r}; {hint}")


def _explain_wrong_device(
    name: str, request: ClientRequest, device: object, index: int, accepted_names: Collection[str]
) -> str:
    """Return the error message for a request that is declared, but not for this device."""
    message = f"device {index} does not accept the request {name!r}"
    if callable(request.to):
        try:
            request.to(device)  # repeated to show an error that `accepted_requests` has suppressed
        except Exception as error:
            message += f": {describe_declaration_error(request, error) or describe(error)}"
    else:
        class_names = request.to or ()
        message += f", which is for the class {' or '.join(class_names)}"
    if accepted_names:
        message += f"; it accepts {listed(accepted_names)}"
    return message


def describe_declaration_error(request: ClientRequest, error: Exception) -> str:
    """Describe an error that the declaration of `request` has caused, with its file and line.

    Return an empty string if the error is the student's, or was raised in some other file.
    """
    declaring_files = set()
    for callback in (request.do, request.refuses, request.unavailable, request.to):
        function = getattr(callback, "func", callback)  # unwraps a `partial`
        if isinstance(function, FunctionType):
            declaring_files.add(function.__code__.co_filename)

    frame, line_number = list(walk_tb(error.__traceback__))[-1]
    file = frame.f_code.co_filename
    if isinstance(error, StudentError) or file not in declaring_files:
        return ""
    return f"{describe(error)}, in line {line_number} of {display_path(file)}"


def suggest_values(request: ClientRequest, device: object, turn: int) -> tuple[RequestValue, ...]:
    """Return the values to offer for a request that has already been made `turn` times.

    Each parameter declares its suggestions, as a sequence or as a function of the device.
    Successive requests cycle through them.
    """
    values = []
    for declared in request.values.values():
        suggestions = declared(device) if callable(declared) else declared
        values.append(suggestions[turn % len(suggestions)])
    return tuple(values)


def complete_values(
    name: str, request: ClientRequest, device: object, given: Sequence[object], turn: int
) -> tuple[RequestValue, ...]:
    """Return all values for a request: those that the user has `given`, and suggestions.

    Each given value replaces a suggestion, and is converted to its type. `turn` is how often the
    request has been made. Raises `UsageError` if a value does not fit, or if the device refuses the
    request.
    """
    if len(given) > len(request.values):
        raise UsageError(f"{name} takes {listed(request.values) or 'no values'}")
    try:
        values = list(suggest_values(request, device, turn))
        value_names = list(request.values)
        for position, value in enumerate(given):
            values[position] = _convert(value_names[position], value, example=values[position])
        refusal = request.refusal(device, values)
    except UsageError:
        raise
    except Exception as error:
        raise UsageError(f"this program cannot take {name}: {describe(error)}") from None
    if refusal:
        raise UsageError(refusal)
    return tuple(values)


def _convert(name: str, value: object, example: RequestValue) -> RequestValue:
    """Convert the user's value for `name` to the type of `example`, or raise `UsageError`."""
    text = str(value)
    if isinstance(example, str):
        if not text.strip():
            raise UsageError(f"{name} is a string, such as {example}, and cannot be empty")
        return text

    number_type = type(example)
    with contextlib.suppress(ValueError):
        number = number_type(text)
        # Only an infinity or a NaN fails this test. `math.isfinite` overflows on a huge integer.
        is_finite = number - number == 0
        if is_finite:
            return number
    expected = _NUMBER_DESCRIPTIONS[number_type]
    raise UsageError(f"{name} is {expected}, such as {example}, not {value!r}")


def request_template(name: str, request: ClientRequest) -> str:
    """Return the format string that describes a request, such as ``submit {command}``."""
    if request.words:
        return request.words
    placeholders = ["{" + value_name + "}" for value_name in request.values]
    return " ".join([name, *placeholders])


def describe_request(name: str, request: ClientRequest, values: Sequence[object]) -> str:
    """Return what a device is asked to do, such as ``submit X``."""
    values_by_name = dict(zip(request.values, values, strict=True))
    return request_template(name, request).format(**values_by_name)
