"""Limits on the size of user input, and functions that read files within these limits.

Each limit is far above what a course needs. docs/reference/limits.md quotes those on devices.
"""

from __future__ import annotations

import os
import re
import sys
from typing import TYPE_CHECKING, Any, BinaryIO

from emulators.support.base.replaced_files import find_replacement
from emulators.support.base.usage_error import UsageError, decode_text

if TYPE_CHECKING:
    from pathlib import Path

MB = 1_000_000
MAX_TEXT_BYTES = 4 * MB
"""For a scenario, a file of hosts, a script or an exercise file."""
MAX_TOPOLOGY_BYTES = 16 * MB
MAX_RECORDING_BYTES = 4000 * MB
MAX_LINE_BYTES = 250 * MB
"""For a line of a recording, which holds a whole message, and for one machine's recording."""
MAX_HANDOUT_BYTES = 500 * MB
"""For all files of a course that are handed out, together."""
MAX_BUNDLE_BYTES = 100 * MB
"""For the files of a program that are sent to the workers of a cluster."""
MAX_NESTING = 50
"""The levels of nested lists and tables in a scenario or in a value of ``--set``."""
MAX_RECORDING_NESTING = 200
"""The levels of nesting in a recording, which needs several levels for one object."""
MAX_NUMBER = 10**100
"""For a number in a scenario, and for a count on the command line."""
MAX_DIGITS = 1000
"""For any other number that is typed or read, such as a seed."""
MAX_LECTURE_NUMBER = 9_999
MAX_TITLE_LENGTH = 200
"""For the title of a lecture that `new` writes."""
MAX_CAPTION_LENGTH = 1000
"""For the caption of a bookmark, and for its answer."""
MAX_ARGUMENT_LENGTH = 100_000
MAX_DURATION = 1_000_000_000
"""In seconds or rounds."""
MAX_DEVICES = 1_000_000
MAX_SEARCH_DEVICES = 3000
MAX_PROCESSES = 500
MAX_HOSTS = 300
"""For devices that talk over ZeroMQ, which allows 1,023 sockets. Each peer takes three."""
MAX_RANDOM_GRAPH_DEVICES = 10_000
"""For a random or geometric topology, which has to consider every pair of devices."""
MAX_RANDOM_GRAPH_CHANNELS = 5_000_000
MAX_SEEDS = 100_000
MAX_SWEEP_ROWS = 100_000
MAX_FIGURE_CURVES = 24
"""For each measure."""
MAX_FIGURE_PANELS = 24
MAX_SCHEDULE_STEPS = 1_000_000
MAX_PICTURE_PIXELS = 64_000_000
MAX_PROVIDED_FILES = 20_000
MAX_MERGE_BYTES = 200_000
MAX_MERGE_LINES = 5000

_MIN_BYTES_PER_DEVICE = 8000
_MEMORY_CHECK_THRESHOLD = 500 * MB
"""A run that needs less memory than this is assumed to fit."""
_TOO_LONG_NUMBER = re.compile(rf"(?<!\d)\d{{{MAX_DIGITS + 1}}}")
_TOO_DEEP_TOML_KEY = re.compile(
    rf"""(?:\.[ \t]*(?:[\w-]+|"(?:[^"\\\n]|\\.)*"|'[^'\n]*')[ \t]*){{{MAX_NESTING}}}"""
)
"""A dotted key with too many parts. The TOML parser needs memory quadratic in their number."""


def check_limit(number: int, most: int, what: str) -> None:
    """Raise `UsageError` if `number` exceeds the limit `most`. `what` names the things counted."""
    if number > most:
        raise UsageError(f"too many {what}: {number:,}; the limit is {most:,}")


def check_memory(devices: int) -> None:
    """Raise `UsageError` if this many devices cannot fit into the memory of this process."""
    needed_bytes = devices * _MIN_BYTES_PER_DEVICE
    if needed_bytes < _MEMORY_CHECK_THRESHOLD:  # this little is assumed to fit
        return
    if sys.platform == "emscripten":  # in a browser, the size of the memory is unknown
        return
    available_bytes = _max_memory()
    if needed_bytes > available_bytes:
        raise UsageError(
            f"{devices:,} devices need at least {needed_bytes // MB:,} MB of memory; this machine "
            f"has {available_bytes // MB:,} MB"
        )


def _max_memory() -> int:
    """Return how many bytes of memory this process can get at most.

    This avoids psutil, which is not among the packages that a plain run installs.
    """
    if sys.platform == "win32":
        import ctypes

        # The structure MEMORYSTATUSEX as eight 64-bit words. The first must hold its size in
        # bytes, and the second receives the total physical memory.
        status_type = ctypes.c_uint64 * 8
        status = status_type(ctypes.sizeof(status_type))
        ctypes.windll.kernel32.GlobalMemoryStatusEx(status)
        return status[1]
    import resource

    address_space_limit, _ = resource.getrlimit(resource.RLIMIT_AS)
    physical_memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    if address_space_limit == resource.RLIM_INFINITY:
        return physical_memory
    return min(address_space_limit, physical_memory)


def too_large_error(path: Path, what: str, most: int) -> UsageError:
    """Return the error for a file above the limit of `most` bytes. `what` names its purpose."""
    return UsageError(f"{path} is too large: the limit for {what} is {most // MB:,} MB")


def read_at_most(file: BinaryIO, most: int) -> bytes | None:
    """Return the content of an open file, or None if it exceeds the limit of `most` bytes."""
    size = os.fstat(file.fileno()).st_size
    if size > most:
        return None
    # Asking for `most` bytes at once would allocate that much memory, even for a small file.
    content = file.read(size + 1)
    if len(content) > size:  # the size was wrong, as it is for a pipe
        content += file.read(most - size)
    return content if len(content) <= most else None


def read_bytes(path: Path, what: str, most: int = MAX_TEXT_BYTES) -> bytes:
    """Return the content of a file. Raises `UsageError` if it is unreadable or too large.

    `most` is the limit in bytes. `what` names the purpose of the file for error messages, such as
    "scenario".
    """
    try:
        with open(find_replacement(path) or path, "rb") as file:
            content = read_at_most(file, most)
    except OSError as error:
        raise UsageError(f"cannot read the {what} {path}: {error.strerror}") from None
    if content is None:
        raise too_large_error(path, f"the {what}", most)
    return content


def read_text(path: Path, what: str, most: int = MAX_TEXT_BYTES) -> str:
    """Read a file like `read_bytes`, decode it, and normalize its line endings.

    `what` names the purpose of the file for error messages, and `most` is its limit in bytes.
    Raises `UsageError` also if the file cannot be decoded, or contains an overlong number.
    """
    content = read_bytes(path, what, most)
    try:
        text = decode_text(content)
    except UnicodeDecodeError as error:
        line_number = content.count(b"\n", 0, error.start) + 1
        raise UsageError(
            f"{path}, line {line_number} is not UTF-8: save the file as UTF-8"
        ) from None
    check_digits(text, f"{path}")
    return text.replace("\r\n", "\n").replace("\r", "\n")


def read_toml(path: Path, what: str) -> dict[str, Any]:
    """Parse a TOML file, or raise `UsageError` if it is invalid or exceeds a limit.

    `what` names the purpose of the file for error messages, such as "scenario".
    """
    import tomllib

    text = read_text(path, what)
    too_deep = f"{path} is nested too deeply: the limit is {MAX_NESTING} levels"
    if _TOO_DEEP_TOML_KEY.search(text):
        raise UsageError(too_deep)
    try:
        table = tomllib.loads(text)
    except ValueError as error:
        raise UsageError(f"{path} is not valid TOML: {error}") from None
    except RecursionError:
        raise UsageError(too_deep) from None
    if is_nested_deeper_than(table, MAX_NESTING):
        raise UsageError(too_deep)
    if has_large_number(table):
        raise UsageError(f"{path} has a number that is too large: the limit is 100 digits")
    return dict(table)


def check_digits(text: str, where: str) -> None:
    """Raise `UsageError` if a text has a number so long that Python would be slow or refuse it.

    `where` names the origin of the text for the error message.
    """
    if _TOO_LONG_NUMBER.search(text):
        raise UsageError(
            f"{where} has a number that is too long: the limit is {MAX_DIGITS:,} digits"
        )


def parse_literal(text: str, otherwise: Any, where: str) -> Any:
    """Return the value of a Python literal, or `otherwise` if the text is not a literal.

    Raises `UsageError` if the literal is nested too deeply. `where` names the origin of the text.
    """
    import ast

    too_deep = f"{where}: the value is nested too deeply: the limit is {MAX_NESTING} levels"
    try:
        value = ast.literal_eval(text)
    except RecursionError, MemoryError:
        raise UsageError(too_deep) from None
    except (ValueError, SyntaxError, TypeError) as error:
        if "nested" in str(error):  # the parser's "too many nested parentheses"
            raise UsageError(too_deep) from None
        return otherwise
    if is_nested_deeper_than(value, MAX_NESTING):
        raise UsageError(too_deep)
    return value


def _elements_of_containers(values: list[Any]) -> list[Any]:
    """Return the elements of all containers among `values`. For a dictionary, take its values."""
    elements: list[Any] = []
    for value in values:
        if isinstance(value, (dict, list, tuple, set)):
            elements.extend(value.values() if type(value) is dict else value)
    return elements


def is_nested_deeper_than(value: Any, most: int) -> bool:
    """Return whether the containers in a value are nested beyond the limit of `most` levels."""
    level = [value]
    for _ in range(most + 1):  # level by level, because recursion could overflow the stack
        level = _elements_of_containers(level)
        if not level:
            return False
    return True


def has_large_number(value: Any) -> bool:
    """Return whether a value contains, at any depth, an integer of size `MAX_NUMBER` or more."""
    level = [value]
    while level:
        if any(isinstance(element, int) and abs(element) >= MAX_NUMBER for element in level):
            return True
        level = _elements_of_containers(level)
    return False
