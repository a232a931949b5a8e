"""Reads the value stack of a suspended frame, which holds the iterators of its ``for`` loops.

Python gives no access to this stack, so it is read from memory, where CPython keeps it right behind
the local variables. The layout depends on the version, and a wrong guess would crash the process.
`is_stack_readable` therefore first tests the layout on frames with known contents, comparing only
addresses. If that test fails, every frame with values on its stack is `NotComparable`.

The package's docstring explains how to add a new version of Python.
"""

from __future__ import annotations

import ctypes
import sys
import sysconfig
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from itertools import pairwise
from types import FrameType
from typing import Any

from emulators.engine.inspection.code_analysis import NotComparable, analysis_of
from emulators.engine.inspection.frames import walk_stack
from emulators.engine.kernel.coroutines import GreenletBackend, Killed

_WORD_SIZE = ctypes.sizeof(ctypes.c_void_p)
_INTERPRETER_FRAME_OFFSET = 3 * _WORD_SIZE
"""Where a frame object stores the pointer to the interpreter's frame."""
_LOCALS_OFFSETS = {
    (3, 14): 10 * _WORD_SIZE,
    (3, 15): 10 * _WORD_SIZE,
}
"""For each version, where the local variables begin in the interpreter's frame."""
_TAG_BITS = 2
_TAG_MASK = (1 << _TAG_BITS) - 1
"""The lowest bits of a stack word are a tag. If all are set, it holds an integer."""

EMPTY_SLOT = ("an empty place on the stack",)
"""Stands for a null pointer on the stack."""


def python_version() -> tuple[int, int]:
    """Return the major and minor version of this Python."""
    return sys.version_info[:2]


def stack_values(frame: FrameType, count: int) -> list[Any]:
    """Return the lowest `count` values on the stack of a suspended frame.

    Since 3.15 a loop keeps two values there: its iterator, and an integer or `EMPTY_SLOT`.
    Raises `NotComparable` if the stack cannot be read in this Python.
    """
    if not is_stack_readable():
        major, minor = python_version()
        build = "free-threaded " if sysconfig.get_config_var("Py_GIL_DISABLED") else ""
        raise NotComparable(f"the stack of {build}Python {major}.{minor}")
    return [_decode_word(word) for word in _read_stack_words(frame, count)]


def loop_iterators(frame: FrameType, stack_depth: int) -> list[Any]:
    """Return the iterators of the loops in which a frame is suspended, or raise `NotComparable`.

    Python 3.15 loops over a list or a tuple without one. That gives the sequence and the index.
    """
    values = stack_values(frame, stack_depth) if stack_depth else []
    iterators: list[Any] = []
    for below, value in pairwise([EMPTY_SLOT, *values]):
        if hasattr(type(value), "__next__"):
            iterators.append(value)
        elif type(value) is int and isinstance(below, Sequence):
            iterators.append((below, value))
    return iterators


def _read_word(address: int) -> int:
    return ctypes.c_size_t.from_address(address).value


def _stack_address(frame: FrameType) -> int:
    """Return the memory address of the lowest value on the stack of a frame."""
    locals_offset = _LOCALS_OFFSETS[python_version()]
    interpreter_frame = _read_word(id(frame) + _INTERPRETER_FRAME_OFFSET)
    code = frame.f_code
    # A variable that is both a local and a cell has only one slot.
    extra_cells = [name for name in code.co_cellvars if name not in code.co_varnames]
    variable_slots = code.co_nlocals + len(extra_cells) + len(code.co_freevars)
    return interpreter_frame + locals_offset + variable_slots * _WORD_SIZE


def _read_stack_words(frame: FrameType, count: int) -> list[int]:
    bottom = _stack_address(frame)
    return [_read_word(bottom + index * _WORD_SIZE) for index in range(count)]


def _decode_word(word: int) -> Any:
    """Return the Python value that a word on the stack stands for."""
    # The lowest bits are a tag, and the others hold either an integer or an address.
    is_integer = word & _TAG_MASK == _TAG_MASK
    if is_integer:
        return word >> _TAG_BITS
    address = word & ~_TAG_MASK
    if address == 0:  # a null pointer
        return EMPTY_SLOT
    return ctypes.cast(address, ctypes.py_object).value


# -- the self-test


def is_stack_readable() -> bool:
    """Return whether the stack of a frame has the expected layout in this Python."""
    return _passes_self_test(python_version())


@cache
def _passes_self_test(version: tuple[int, int]) -> bool:
    """Return whether this is a known CPython, in which two sample frames read as expected."""
    if sys.implementation.name != "cpython" or version not in _LOCALS_OFFSETS:
        return False
    if not _finds_iterators(_pause_in_one_loop, loop_count=1):
        return False
    return _finds_iterators(_pause_in_two_loops, loop_count=2)


def _finds_iterators(sample: Callable[..., None], loop_count: int) -> bool:
    """Suspend a sample function, and return whether its loop iterators are found on its stack."""
    backend = GreenletBackend()
    outer = iter([1, 2])
    inner = iter((3, 4))

    def run_sample() -> None:
        with suppress(Killed):
            sample(outer, inner, backend.suspend)

    coroutine = backend.spawn(run_sample)
    coroutine.resume()
    try:
        for frame in walk_stack(coroutine.frame()):
            if frame.f_code is sample.__code__:
                return _addresses_on_stack(frame) == [id(outer), id(inner)][:loop_count]
        return False
    finally:
        coroutine.kill()


def _addresses_on_stack(frame: FrameType) -> list[int]:
    """Return the non-null addresses on the stack of a calling frame, without following them."""
    depth = analysis_of(frame.f_code).depth_below_call(frame.f_lasti)
    addresses = [word & ~_TAG_MASK for word in _read_stack_words(frame, depth)]
    return [address for address in addresses if address != 0]


def _pause_in_one_loop(
    outer: Iterator[int], inner: Iterator[int], pause: Callable[[], Any]
) -> None:
    """A sample for the self-test, which is suspended with the iterator `outer` on its stack.

    `inner` is unused. It is there because all samples are called with the same arguments.
    """
    for _ in outer:
        pause()


def _pause_in_two_loops(
    outer: Iterator[int], inner: Iterator[int], pause: Callable[[], Any]
) -> None:
    """A sample for the self-test, which is suspended with both iterators on its stack."""
    captured = 1
    for _ in outer:
        for _ in inner:
            pause()
    # This makes `captured` a cell variable, which moves the start of the stack.
    _ = lambda: captured  # noqa: E731
