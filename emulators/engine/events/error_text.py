"""Describes an exception of the program, and shows the values in it as all reports do."""

from __future__ import annotations

from emulators.engine.events.value_text import format_value
from emulators.support.base.errors import UnexpectedValue, describe
from emulators.support.base.phrases import remove_addresses

_MAX_VALUE_LENGTH = 300


def format_error(error: BaseException) -> str:
    """Return an exception as one line, such as ``KeyError: Entry(term=1)``.

    Python would show the arguments by their `repr`, which for most objects is only an address. An
    exception that composes its own message keeps it.
    """
    if isinstance(error, UnexpectedValue):
        return error.template.format(format_value(error.value, _MAX_VALUE_LENGTH, exact=True))
    if report_text := vars(error).get("report_text"):  # from the constructor of a message
        return str(report_text)

    cls = type(error)
    arguments = error.args
    # These two implementations of `__str__` only show the arguments.
    shows_arguments = cls.__str__ in (BaseException.__str__, KeyError.__str__)
    if not shows_arguments or all(isinstance(argument, str) for argument in arguments):
        return remove_addresses(describe(error))
    value = arguments[0] if len(arguments) == 1 else arguments
    return f"{cls.__name__}: {format_value(value, _MAX_VALUE_LENGTH, exact=True)}"
