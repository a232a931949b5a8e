"""Converters for the values of options. Each takes a string or a Python value, checks it, and
returns it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError
from emulators.support.base.user_paths import anchor_path
from emulators.support.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE

FIGURE_FORMATS = ("png", "svg", "pdf")


class BadValue(UsageError):
    """The exception that a converter raises for an invalid value. Its message does not name the
    option.
    """


def switch(value: object) -> bool:
    """Convert the value of an on/off option to a bool, or raise `BadValue`."""
    if value not in (True, False):
        raise BadValue(f"{value!r} is neither True nor False")
    return bool(value)


def whole_number(text: object) -> int:
    """Parse an integer, or raise `BadValue`."""
    try:
        return int(str(text))
    except ValueError:
        raise BadValue(f"{text!r} is not a whole number") from None


def natural_number(text: object) -> int:
    """Parse an integer of 0 or more, with at most 100 digits, or raise `BadValue`."""
    number = whole_number(text)
    if number < 0:
        raise BadValue(f"{text!r} is not a non-negative whole number")
    if number >= input_limits.MAX_NUMBER:
        raise BadValue("the number is too large: the limit is 100 digits")
    return number


def positive_number(text: object) -> int:
    """Parse an integer of 1 or more, with at most 100 digits, or raise `BadValue`."""
    number = whole_number(text)
    if number < 1:
        raise BadValue(f"{number} is not positive")
    return natural_number(text)  # the same number, once it is checked against the upper limit


def number_of_seeds(text: object) -> int:
    """Parse the value of `--seeds`: a positive number of runs, each with a seed of its own."""
    input_limits.check_limit(whole_number(text), input_limits.MAX_SEEDS, "runs in --seeds")
    return positive_number(text)


def number_of_jobs(text: object) -> int:
    """Parse the number of processes in `--jobs`. Raises `UsageError` if it is invalid."""
    number = positive_number(text)
    input_limits.check_limit(number, input_limits.MAX_PROCESSES, "processes in --jobs")
    return number


def devices(text: object) -> tuple[int, ...]:
    """Parse a list of device indices such as `"0,2"`, or raise `BadValue`."""
    comma_separated = format_option_value(ensure_list(text))  # a script may pass a list or an int
    parts = [part.strip() for part in comma_separated.split(",")]
    if not all(part.isdecimal() for part in parts):
        raise BadValue(f"{text!r} is not a list of devices such as 0,2")
    indices = [int(part) for part in parts]
    return tuple(dict.fromkeys(indices))  # without duplicates, in the given order


def seconds(text: object) -> float:
    """Parse a duration of 0 or more seconds, or raise `BadValue`."""
    try:
        value = float(str(text))
    except ValueError:
        raise BadValue(f"{text!r} is not a number of seconds") from None
    if not 0 <= value < float("inf"):
        raise BadValue(f"{text!r} is not a number of seconds (0 or more)")
    if value > input_limits.MAX_DURATION:
        raise BadValue(f"{text!r} is too long: at most {input_limits.MAX_DURATION:,}")
    return value


def probability(text: object) -> float:
    """Parse a number from 0 to 1, or raise `BadValue`."""
    try:
        value = float(str(text))
    except ValueError:
        raise BadValue(f"{text!r} is not a number from 0 to 1") from None
    if not 0 <= value <= 1:
        raise BadValue(f"{text!r} is not a probability from 0 to 1")
    return value


def time_range(text: object) -> tuple[float, float]:
    """Parse `"LOW:HIGH"` or a pair as the bounds of a range of seconds, or raise `BadValue`.

    A single number is both the lower and the upper bound.
    """
    if isinstance(text, str):
        interval = text
    else:
        interval = format_option_value(ensure_list(text), is_interval=True)
    low_text, colon, high_text = interval.partition(":")
    low = seconds(low_text)
    high = seconds(high_text) if colon else low
    if low > high:
        raise BadValue(f"{text!r}: the lower value must come first, as in 0.1:0.5")
    return low, high


def one_of(*names: str) -> Callable[[object], str]:
    """Return a converter that accepts only these names."""

    def convert(text: object) -> str:
        if text in names:
            return str(text)
        if len(names) == 2:
            raise BadValue(f"{text!r} is neither {names[0]} nor {names[1]}")
        raise BadValue(f"{text!r} is not one of {', '.join(names)}")

    return convert


def names(text: object) -> str:
    """Check a comma-separated list of names, and return it as a string. Raises `BadValue`."""
    if not all(name.strip().isidentifier() for name in str(text).split(",")):
        raise BadValue(f"{text!r} is not a name")
    return str(text)


def dotted_name(text: object) -> str:
    """Check a name such as ``Node.log``, and return it as a string. Raises `BadValue`."""
    if not all(part.isidentifier() for part in str(text).split(".")):
        raise BadValue(f"{text!r} is not the name of a variable")
    return str(text)


def path(text: object) -> Path:
    """Convert a value to an absolute `Path`, which need not exist.

    An f-string shows the path as it was typed.
    """
    return anchor_path(text if isinstance(text, Path) else str(text))


def output_path(text: object) -> Path:
    """Return the path of something that a command writes."""
    # The parser recognizes options for output files by this converter, so it is not just `path`.
    return path(text)


def python_file(text: object) -> Path:
    """Return the path of an existing Python file, or raise `BadValue`."""
    if text == "":
        raise BadValue("the name of the file is empty")
    file = path(text)
    if not file.is_file():
        raise BadValue(f"there is no file {text}")
    if file.suffix != ".py":
        raise BadValue(f"{text} is not a Python file: its name must end in .py")
    return file


def figure_file(text: object) -> Path:
    """Return the path of a figure. Raises `BadValue` unless it ends in .svg, .png or .pdf."""
    file = path(text)
    if file.suffix.removeprefix(".").lower() not in FIGURE_FORMATS:
        raise BadValue(f"{format(text)!r} must end in .svg, .png or .pdf")
    return file


def scenario(value: Any) -> Any:
    """Return the name or path of a scenario as a string, or a scenario object as it is."""
    return f"{value}" if isinstance(value, Path) else value


def setting(text: object) -> tuple[str, Any]:
    """Return the name and value of a constant, from ``NAME=VALUE`` or from a pair.

    A value that is not a Python literal, such as a bare word, is taken as a string.
    """
    if isinstance(text, tuple) and len(text) == 2:
        name, value = text
        if str(name).isidentifier():
            return name, unwrap_numpy_scalar(value)
    name, equals, value_text = str(text).partition("=")
    if not equals or not name.isidentifier():
        raise BadValue(f"{text!r} is not NAME=VALUE")
    return name, input_limits.parse_literal(value_text, otherwise=value_text, where=f"--set {name}")


def unwrap_numpy_scalar(value: Any) -> Any:
    """Convert a NumPy scalar to the matching Python type. Return any other value as it is."""
    if type(value).__module__ == "numpy" and value.shape == ():
        return value.item()
    return value


def ensure_list(value: object) -> list[Any]:
    """Return the items of a collection as a list, or wrap a single value in a list."""
    if isinstance(value, Iterable) and not isinstance(value, (str, bytes, type)):
        return list(value)
    return [value]


def format_option_value(value: object, is_interval: bool = False) -> str:
    """Format a value as a user would type it on the command line.

    The items of a sequence are separated by commas, or by a colon if `is_interval` is set.
    """
    if isinstance(value, Path):
        return SCRIPT_BY_TEMP_FILE.get(str(value), f"{value}")
    if isinstance(value, range):  # typed as FIRST:LAST, including both ends
        return f"{value[0]}:{value[-1]}" if len(value) > 1 else str(value[0])
    if isinstance(value, (tuple, list)):
        separator = ":" if is_interval else ","
        return separator.join(format_option_value(item) for item in value) or "none"
    if isinstance(value, float):
        return str(value).removesuffix(".0")
    return str(value)


def format_setting(name: str, value: object) -> str:
    """Format the value of a constant as ``NAME=VALUE``, the inverse of `setting`."""
    if isinstance(value, str) and value.isidentifier():
        # A word needs no quotes, unless it would be read back as a literal, as "True" would.
        unquoted = f"{name}={value}"
        _, parsed_value = setting(unquoted)
        if parsed_value == value:
            return unquoted
    return f"{name}={value!r}"
