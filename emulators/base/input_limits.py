"""Limits of what users bring, each far above the usual, and readers that keep to them.

docs/reference/limits.md has the same numbers in a table.
"""

from __future__ import annotations

import os
import re
import sys
from typing import TYPE_CHECKING, Any, BinaryIO

from emulators.base.usage_error import UsageError, decode_text

if TYPE_CHECKING:
    from pathlib import Path

MB = 1_000_000
MAX_TEXT_BYTES = 4 * MB
"""Of a scenario, a file of hosts, a script and an exercise file."""
MAX_TOPOLOGY_BYTES = 16 * MB
MAX_RECORDING_BYTES = 4000 * MB
MAX_LINE_BYTES = 250 * MB
"""Of a line of a recording, which holds a whole message; and of the part of one machine."""
MAX_HANDOUT_BYTES = 500 * MB
"""Of all files of a course that are handed out."""
MAX_BUNDLE_BYTES = 100 * MB
"""Of the files of a program that are sent to the workers of a cluster."""
MAX_NESTING = 50
"""Lists and tables inside each other, in a scenario and in a value of ``--set``."""
MAX_RECORDING_NESTING = 200
"""The same in a recording, which has several levels for one object."""
MAX_NUMBER = 10**100
"""In a scenario, and as a count on the command line."""
MAX_DIGITS = 1000
"""Of any other number that is typed or read, such as a seed."""
MAX_LECTURE_NUMBER = 9_999
MAX_TITLE_LENGTH = 200
"""Of a lecture that `new` writes."""
MAX_CAPTION_LENGTH = 1000
"""Of the caption of a bookmark, and of its answer."""
MAX_ARGUMENT_LENGTH = 100_000
MAX_DURATION = 1_000_000_000
"""In seconds or rounds."""
MAX_DEVICES = 1_000_000
MAX_SEARCH_DEVICES = 3000
MAX_PROCESSES = 500
MAX_RANDOM_GRAPH_DEVICES = 10_000
"""Of a random or geometric topology, in which each pair is looked at."""
MAX_RANDOM_GRAPH_CHANNELS = 5_000_000
MAX_SEEDS = 100_000
MAX_SWEEP_ROWS = 100_000
MAX_FIGURE_CURVES = 24
"""Of one measure."""
MAX_FIGURE_PANELS = 24
MAX_SCHEDULE_STEPS = 1_000_000
MAX_PICTURE_PIXELS = 64_000_000
MAX_PROVIDED_FILES = 20_000
MAX_MERGE_BYTES = 200_000
MAX_MERGE_LINES = 5000

_BYTES_OF_DEVICE = 8000
_LONG_NUMBER = re.compile(rf"(?<!\d)\d{{{MAX_DIGITS + 1}}}")
_LONG_KEY = re.compile(
    rf"""(?:\.[ \t]*(?:[\w-]+|"(?:[^"\\\n]|\\.)*"|'[^'\n]*')[ \t]*){{{MAX_NESTING}}}"""
)
"""A key of TOML with many dots, for which its parser needs memory by their square."""


def check_limit(number: int, most: int, what: str) -> None:
    """Raise `UsageError` if there are more of something than its limit allows."""
    if number > most:
        raise UsageError(f"too many {what}: {number:,}; the limit is {most:,}")


def check_memory(devices: int) -> None:
    """Raise `UsageError` for more devices than fit into the memory that this process can get."""
    needed = devices * _BYTES_OF_DEVICE
    if needed >= 500 * MB and sys.platform != "emscripten" and needed > (there := _most_memory()):
        raise UsageError(
            f"{devices:,} devices need at least {needed // MB:,} MB of memory; this machine has "
            f"{there // MB:,} MB"
        )


def _most_memory() -> int:
    """Return the bytes that this process can get. A plain run asks, so psutil is not at hand."""
    if sys.platform == "win32":
        import ctypes

        status = (ctypes.c_uint64 * 8)(64)  # MEMORYSTATUSEX, which begins with its size
        ctypes.windll.kernel32.GlobalMemoryStatusEx(status)
        return status[1]
    import resource

    cap, _ = resource.getrlimit(resource.RLIMIT_AS)
    built_in = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return built_in if cap == resource.RLIM_INFINITY else min(cap, built_in)


def too_large_error(path: Path, what: str, most: int) -> UsageError:
    """Return the `UsageError` for a file with more than `most` bytes."""
    return UsageError(f"{path} is too large: the limit for {what} is {most // MB:,} MB")


def read_at_most(file: BinaryIO, most: int) -> bytes | None:
    """Return the content of an open file, or None if it has more than `most` bytes."""
    size = os.fstat(file.fileno()).st_size
    if size > most:
        return None
    content = file.read(size + 1)  # to ask for all that is allowed takes as much memory
    if len(content) > size:  # a pipe has no size
        content += file.read(most - size)
    return content if len(content) <= most else None


def read_bytes(path: Path, what: str, most: int = MAX_TEXT_BYTES) -> bytes:
    """Return the content of a file. Raises `UsageError`, which calls it by its purpose, `what`."""
    try:
        with path.open("rb") as file:
            if (content := read_at_most(file, most)) is None:
                raise too_large_error(path, f"the {what}", most)
    except OSError as error:
        raise UsageError(f"cannot read the {what} {path}: {error.strerror}") from None
    return content


def read_text(path: Path, what: str, most: int = MAX_TEXT_BYTES) -> str:
    """Return the content of a text file, with the line ends of any system. Raises `UsageError`."""
    content = read_bytes(path, what, most)
    try:
        text = decode_text(content)
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        raise UsageError(f"{path}, line {line} is not UTF-8: save the file as UTF-8") from None
    check_digits(text, str(path))
    return text.replace("\r\n", "\n").replace("\r", "\n")


def read_toml(path: Path, what: str) -> dict[str, Any]:
    """Return the keys and values of a TOML file. Raises `UsageError`."""
    if sys.version_info >= (3, 11):
        import tomllib
    else:
        import tomli as tomllib

    text = read_text(path, what)
    try:
        table = None if _LONG_KEY.search(text) else tomllib.loads(text)
    except ValueError as error:
        raise UsageError(f"{path} is not valid TOML: {error}") from None
    except RecursionError:
        table = None
    if table is None or is_nested_deeper_than(table, MAX_NESTING):
        raise UsageError(f"{path} is nested too deeply: the limit is {MAX_NESTING} levels")
    if has_large_number(table):
        raise UsageError(f"{path} has a number that is too large: the limit is 100 digits")
    return dict(table)


def check_digits(text: str, where: str) -> None:
    """Raise `UsageError` for a number in a text that Python would take long for, or refuse."""
    if _LONG_NUMBER.search(text):
        raise UsageError(
            f"{where} has a number that is too long: the limit is {MAX_DIGITS:,} digits"
        )


def parse_literal(text: str, otherwise: Any, where: str) -> Any:
    """Return the value that a text has in Python, or `otherwise` if it is none, such as a word.

    Raises `UsageError` for one that is nested too deeply.
    """
    import ast

    try:
        value = ast.literal_eval(text)
    except (RecursionError, MemoryError):
        pass
    except (ValueError, SyntaxError, TypeError) as error:
        if "nested" not in str(error):
            return otherwise
    else:
        if not is_nested_deeper_than(value, MAX_NESTING):
            return value
    raise UsageError(f"{where}: the value is nested too deeply: the limit is {MAX_NESTING} levels")


def _inside(values: list[Any]) -> list[Any]:
    """Return all that is directly inside the lists and tables among some values."""
    holders = (value for value in values if isinstance(value, (dict, list, tuple, set)))
    return [part for held in holders for part in (held.values() if type(held) is dict else held)]


def is_nested_deeper_than(value: Any, most: int) -> bool:
    """Return whether a value has more than `most` levels of lists and tables."""
    level = [value]
    for _ in range(most + 1):
        level = _inside(level)
        if not level:
            return False
    return True


def has_large_number(value: Any) -> bool:
    """Return whether a value holds a whole number beyond `MAX_NUMBER`."""
    level = [value]
    while level:
        if any(isinstance(part, int) and abs(part) >= MAX_NUMBER for part in level):
            return True
        level = _inside(level)
    return False
