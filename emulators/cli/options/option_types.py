"""Types of command-line options: functions that convert a text, or say what is wrong with it."""

from __future__ import annotations

import argparse
from typing import TYPE_CHECKING, Any

from emulators.base import input_limits

if TYPE_CHECKING:
    from pathlib import Path


def whole_number(text: str) -> int:
    """Convert the text of an option to an integer."""
    try:
        return int(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number") from None


def natural_number(text: str) -> int:
    """Convert the text of an option to an integer of 0 or more."""
    number = whole_number(text)
    if number < 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number from 0 up")
    if number >= input_limits.LARGEST_NUMBER:
        raise argparse.ArgumentTypeError("the number is too large: the limit is 100 digits")
    return number


def positive_number(text: str) -> int:
    """Convert the text of an option to an integer of 1 or more."""
    if (number := whole_number(text)) < 1:
        raise argparse.ArgumentTypeError(f"{number} is not positive")
    return natural_number(text)


def number_of_seeds(text: str) -> int:
    """Convert the text of ``--seeds`` to a number of runs."""
    input_limits.at_most(whole_number(text), input_limits.SEEDS, "runs in --seeds")
    return positive_number(text)


def devices(text: str) -> tuple[int, ...]:
    """Convert ``0,2`` to the indices of devices."""
    parts = [part.strip() for part in text.split(",")]
    if not all(part.isdecimal() for part in parts):
        raise argparse.ArgumentTypeError(f"{text!r} names no devices, as in 0,2")
    return tuple(dict.fromkeys(map(int, parts)))


def seconds(text: str) -> float:
    """Convert the text of an option to a number of seconds."""
    try:
        value = float(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number of seconds") from None
    if not 0 <= value < float("inf"):
        raise argparse.ArgumentTypeError(f"{text!r} is not a number of seconds from 0 up")
    if value > input_limits.LONGEST_TIME:
        raise argparse.ArgumentTypeError(
            f"{text!r} is too long: at most {input_limits.LONGEST_TIME:,}"
        )
    return value


def probability(text: str) -> float:
    """Convert the text of an option to a number from 0 to 1."""
    try:
        value = float(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number from 0 to 1") from None
    if not 0 <= value <= 1:
        raise argparse.ArgumentTypeError(f"{text!r} is not a probability from 0 to 1")
    return value


def time_range(text: str) -> tuple[float, float]:
    """Convert ``LOW:HIGH``, or one number, to two numbers of seconds."""
    low, colon, high = text.partition(":")
    values = (seconds(low), seconds(high if colon else low))
    if values[0] > values[1]:
        raise argparse.ArgumentTypeError(f"{text!r}: the lowest comes first, as in 0.1:0.5")
    return values


def load(text: str) -> str:
    """Check the text of ``--load``."""
    if text not in ("low", "high"):
        raise argparse.ArgumentTypeError(f"{text!r} is neither low nor high")
    return text


def path(text: str) -> Path:
    """Convert the text of an option to a path."""
    from pathlib import Path

    return Path(text)


def output_path(text: str) -> Path:
    """Convert the text of an option to the path of something that the command writes."""
    return path(text)


def setting(text: str) -> tuple[str, Any]:
    """Convert ``NAME=VALUE`` to the name of a constant and its value."""
    name, equals, value = text.partition("=")
    if not equals or not name.isidentifier():
        raise argparse.ArgumentTypeError(f"{text!r} is not NAME=VALUE")
    return name, input_limits.literal(value, value, f"--set {name}")


def python_file(text: str) -> Path:
    """Convert the text of an option to the path of a Python file that exists."""
    file = path(text)
    if not file.is_file():
        raise argparse.ArgumentTypeError(f"there is no file {text}")
    if file.suffix != ".py":
        raise argparse.ArgumentTypeError(f"{text} is no Python file: its name must end in .py")
    return file
