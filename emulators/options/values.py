"""Converters for the values of options. Each takes a string or a Python value, checks it, and
returns it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from emulators.base import input_limits
from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE

FIGURE_FORMATS = ("png", "svg", "pdf")


class BadValue(UsageError):
    """The exception that a converter raises for an invalid value. Its message does not name the
    option.
    """


def switch(value: object) -> bool:
    """Return whether an option without a value is on."""
    if value not in (True, False):
        raise BadValue(f"{value!r} is neither True nor False")
    return bool(value)


def whole_number(text: object) -> int:
    """Return an integer."""
    try:
        return int(str(text))
    except ValueError:
        raise BadValue(f"{text!r} is not a whole number") from None


def natural_number(text: object) -> int:
    """Return an integer of 0 or more."""
    number = whole_number(text)
    if number < 0:
        raise BadValue(f"{text!r} is not a non-negative whole number")
    if number >= input_limits.MAX_NUMBER:
        raise BadValue("the number is too large: the limit is 100 digits")
    return number


def positive_number(text: object) -> int:
    """Return an integer of 1 or more."""
    if (number := whole_number(text)) < 1:
        raise BadValue(f"{number} is not positive")
    return natural_number(text)


def number_of_seeds(text: object) -> int:
    """Return a number of runs, within the limit for `--seeds`."""
    input_limits.check_limit(whole_number(text), input_limits.MAX_SEEDS, "runs in --seeds")
    return positive_number(text)


def number_of_jobs(text: object) -> int:
    """Return the number of processes in ``--jobs``."""
    input_limits.check_limit(
        positive_number(text), input_limits.MAX_PROCESSES, "processes in --jobs"
    )
    return positive_number(text)


def devices(text: object) -> tuple[int, ...]:
    """Return the indices of devices from a string such as `"0,2"`."""
    parts = [part.strip() for part in format_option_value(ensure_list(text)).split(",")]
    if not all(part.isdecimal() for part in parts):
        raise BadValue(f"{text!r} is not a list of devices such as 0,2")
    return tuple(dict.fromkeys(map(int, parts)))


def seconds(text: object) -> float:
    """Return a number of seconds."""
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
    """Return a number from 0 to 1."""
    try:
        value = float(str(text))
    except ValueError:
        raise BadValue(f"{text!r} is not a number from 0 to 1") from None
    if not 0 <= value <= 1:
        raise BadValue(f"{text!r} is not a probability from 0 to 1")
    return value


def time_range(text: object) -> tuple[float, float]:
    """Return two numbers of seconds from `"LOW:HIGH"`, a pair, or a single number."""
    interval = (
        text if isinstance(text, str) else format_option_value(ensure_list(text), is_interval=True)
    )
    low, colon, high = interval.partition(":")
    pair = (seconds(low), seconds(high if colon else low))
    if pair[0] > pair[1]:
        raise BadValue(f"{text!r}: the lower value must come first, as in 0.1:0.5")
    return pair


def one_of(*names: str) -> Callable[[object], str]:
    """Return a converter that accepts only these names."""

    def name(text: object) -> str:
        if text not in names:
            known = f"neither {' nor '.join(names)}" if len(names) == 2 else ""
            raise BadValue(f"{text!r} is {known or 'not one of ' + ', '.join(names)}")
        return str(text)

    return name


def names(text: object) -> str:
    """Return a name, or several names separated by commas."""
    if not all(name.strip().isidentifier() for name in str(text).split(",")):
        raise BadValue(f"{text!r} is not a name")
    return str(text)


def dotted_name(text: object) -> str:
    """Return a name that may have several parts, such as ``Node.log``."""
    if not all(part.isidentifier() for part in str(text).split(".")):
        raise BadValue(f"{text!r} is not the name of a variable")
    return str(text)


def path(text: object) -> Path:
    """Return a path."""
    return Path(str(text))


def output_path(text: object) -> Path:
    """Return the path of something that a command writes."""
    return path(text)


def python_file(text: object) -> Path:
    """Return the path of an existing Python file."""
    if text == "":
        raise BadValue("the name of the file is empty")
    file = path(text)
    if not file.is_file():
        raise BadValue(f"there is no file {text}")
    if file.suffix != ".py":
        raise BadValue(f"{text} is not a Python file: its name must end in .py")
    return file


def figure_file(text: object) -> Path:
    """Return the path of a figure."""
    if path(text).suffix[1:].lower() not in FIGURE_FORMATS:
        raise BadValue(f"{str(text)!r} must end in .svg, .png or .pdf")
    return path(text)


def scenario(value: Any) -> Any:
    """Return the name or the file of a scenario as text; a script may also give it whole."""
    return str(value) if isinstance(value, Path) else value


def setting(text: object) -> tuple[str, Any]:
    """Return the name of a constant and its value, for ``NAME=VALUE`` or a pair."""
    if isinstance(text, tuple) and len(text) == 2 and str(text[0]).isidentifier():
        return text[0], unwrap_numpy_scalar(text[1])
    name, equals, value = str(text).partition("=")
    if not equals or not name.isidentifier():
        raise BadValue(f"{text!r} is not NAME=VALUE")
    return name, input_limits.parse_literal(value, value, f"--set {name}")


def unwrap_numpy_scalar(value: Any) -> Any:
    """Return a number of numpy as one of Python, and any other value as it is."""
    return value.item() if type(value).__module__ == "numpy" and value.shape == () else value


def ensure_list(value: object) -> list[Any]:
    """Return the values of a collection, or else a list with the one value."""
    is_several = isinstance(value, Iterable) and not isinstance(value, (str, bytes, type))
    return [*value] if is_several and isinstance(value, Iterable) else [value]


def format_option_value(value: object, is_interval: bool = False) -> str:
    """Return the text that somebody would type for a value."""
    if isinstance(value, Path):
        return SCRIPT_BY_TEMP_FILE.get(str(value), str(value))
    if isinstance(value, range):
        return f"{value[0]}:{value[-1]}" if len(value) > 1 else str(value[0])
    if isinstance(value, (tuple, list)):
        return (":" if is_interval else ",").join(map(format_option_value, value)) or "none"
    return str(value).removesuffix(".0") if isinstance(value, float) else str(value)


def format_setting(name: str, value: object) -> str:
    """Return the text ``NAME=VALUE`` for the value of a constant."""
    is_word = isinstance(value, str) and value.isidentifier() and setting(f"{name}={value}")[1]
    return f"{name}={value if is_word == value else repr(value)}"
