"""Reads the value stack of a suspended frame from memory."""

from __future__ import annotations

import ctypes
import sys
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from types import CodeType, FrameType
from typing import Any

from emulators.explore.device.code_analysis import NotComparable, analysis_of
from emulators.kernel.coroutines import GreenletBackend, Killed

_WORD = ctypes.sizeof(ctypes.c_void_p)
_FRAME = 3 * _WORD
"""Offset in a frame object of the pointer to the interpreter's frame, since 3.11."""
_VALUE_STACK_3_10 = 8 * _WORD
_LOCALS = {
    **dict.fromkeys([(3, 11), (3, 12), (3, 13)], 9 * _WORD),
    **dict.fromkeys([(3, 14), (3, 15)], 10 * _WORD),
}
"""Offset of the locals in the interpreter's frame, by version."""
_TAG = 3
"""Tag bits of a reference, since 3.14; all of them mark an integer."""

EMPTY_SLOT = ("an empty place on the stack",)


def python_version() -> tuple[int, int]:
    """Return the version of this Python."""
    return sys.version_info[:2]


def _word(address: int) -> int:
    return ctypes.c_size_t.from_address(address).value


def _slots(code: CodeType) -> int:
    """Return the number of local variables of a function, including those of closures."""
    cells = [name for name in code.co_cellvars if name not in code.co_varnames]
    return code.co_nlocals + len(cells) + len(code.co_freevars)


def _base(frame: FrameType) -> int:
    """Return the memory address of the lowest value on the stack of a frame."""
    offset = _LOCALS.get(python_version())
    if offset is None:
        return _word(id(frame) + _VALUE_STACK_3_10)
    return _word(id(frame) + _FRAME) + offset + _slots(frame.f_code) * _WORD


def _words(frame: FrameType, count: int) -> list[int]:
    """Return the lowest `count` machine words on the stack of a frame."""
    base = _base(frame)
    return [_word(base + number * _WORD) for number in range(count)]


def _addresses(frame: FrameType, count: int) -> list[int]:
    tag = _TAG if python_version() >= (3, 14) else 0
    return [word & ~tag for word in _words(frame, count)]


def stack_values(frame: FrameType, count: int) -> list[Any]:
    """Return the lowest `count` values on the stack of a suspended frame.

    Since 3.15 a loop has two: its iterator, and a number or an empty place. Raises `NotComparable`
    where the stack cannot be read.
    """
    if not is_stack_readable():
        raise NotComparable(f"the stack of Python {'.'.join(map(str, python_version()))}")
    return [_value(word) for word in _words(frame, count)]


def _value(word: int) -> Any:
    if python_version() >= (3, 14):
        if word & _TAG == _TAG:
            return word >> 2
        word &= ~_TAG
    return ctypes.cast(word, ctypes.py_object).value if word else EMPTY_SLOT


def is_stack_readable() -> bool:
    """Return whether the stack of a frame has the expected layout in this Python."""
    return _is_readable(python_version())


@cache
def _is_readable(version: tuple[int, int]) -> bool:
    if sys.implementation.name != "cpython" or version not in {(3, 10), *_LOCALS}:
        return False
    if _WORD != 8 and version < (3, 14):  # in a browser it is at least that
        return False
    return all(_is_found(try_out) for try_out in (_in_one_loop, _in_two_loops))


def _is_found(try_out: Callable[[Any, Any, Callable[[], Any]], object]) -> bool:
    """Test on a suspended function whether this module finds its loop iterators on the stack."""
    carrier = GreenletBackend()
    outer, inner = iter([1, 2]), iter((3, 4))

    def body() -> None:
        with suppress(Killed):
            try_out(outer, inner, carrier.suspend)

    task = carrier.spawn(body)
    task.resume()
    try:
        frame = task.frame()
        while frame is not None and frame.f_code is not getattr(try_out, "__code__", None):
            frame = frame.f_back
        if frame is None:
            return False
        expected = [id(outer), id(inner)][: 1 if try_out is _in_one_loop else 2]
        count = analysis_of(frame.f_code).depth_below_call(frame.f_lasti)
        return [address for address in _addresses(frame, count) if address] == expected
    finally:
        task.kill()


def _in_one_loop(outer: Any, inner: Any, pause: Callable[[], Any]) -> None:
    for _ in outer:
        pause()


def _in_two_loops(outer: Any, inner: Any, pause: Callable[[], Any]) -> None:
    shared = 1
    for _ in outer:
        for _ in inner:
            pause()
    [shared for _ in ()]  # makes the variable one that is shared with another function
