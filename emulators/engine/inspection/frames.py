"""Reads running code and its frames in the same way, whether or not the tracer has rewritten it."""

from __future__ import annotations

import dis
import re
import sys
from collections.abc import Callable, Hashable, Iterator
from functools import lru_cache
from itertools import islice
from types import CellType, CodeType, FrameType, FunctionType
from typing import Any

_HOOK_VARIABLE = re.compile(r"__call\d+__")


def hook_variable(depth: int) -> str:
    """Return the name of the variable that the tracer adds to a function of some nesting depth."""
    return f"__call{depth}__"


def is_hook_variable(name: object) -> bool:
    """Return whether a name is that of a variable that the tracer has added."""
    return isinstance(name, str) and _HOOK_VARIABLE.fullmatch(name) is not None


@lru_cache(maxsize=1024)
def _select_hook_variables(names: tuple[str, ...]) -> list[str]:
    # The key is not the code, which takes long to hash.
    return [name for name in names if is_hook_variable(name)]


def _hook_variables(code: CodeType) -> list[str]:
    return _select_hook_variables(code.co_varnames + code.co_cellvars + code.co_freevars)


def is_hook_instruction(code: CodeType, instruction: dis.Instruction) -> bool:
    """Return whether the tracer has added an instruction. Then it spans no text of the source."""
    positions = instruction.positions
    return bool(_hook_variables(code)) and positions is not None and positions.end_col_offset == 0


def local_variables(frame: FrameType) -> dict[str, Any]:
    """Return the local variables of a frame, without those that the tracer has added."""
    # Not `items()`, which also lists an outer variable that one of a comprehension hides.
    variables = dict(frame.f_locals)
    for name in _hook_variables(frame.f_code):
        variables.pop(name, None)
    return variables


def closure_cells(function: FunctionType) -> list[CellType]:
    """Return the cells of a function's closure, without those that the tracer has added."""
    cells = zip(function.__code__.co_freevars, function.__closure__ or (), strict=True)
    return [cell for name, cell in cells if not is_hook_variable(name)]


def position_in_code(frame: FrameType) -> Hashable:
    """Return a key that identifies the point in its code that a frame has reached.

    Normally the key is the offset of the current instruction. Code that the tracer has rewritten
    contains each statement twice, with and without hooks. For such code, the key is the position in
    the source, which is the same for both copies.
    """
    if not _hook_variables(frame.f_code):
        return frame.f_lasti
    instruction_index = frame.f_lasti // 2  # each instruction takes two bytes
    return next(islice(frame.f_code.co_positions(), instruction_index, None))


def walk_code(code: CodeType) -> Iterator[CodeType]:
    """Yield a code object, and those of the functions and classes that are nested in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from walk_code(constant)


def walk_stack(frame: FrameType | None) -> Iterator[FrameType]:
    """Yield a frame and then its callers, the innermost first."""
    while frame is not None:
        yield frame
        frame = frame.f_back


def find_running_call(function: Callable[..., object]) -> FrameType | None:
    """Return the innermost frame on the current stack that runs a function, or None."""
    code = function.__code__
    for frame in walk_stack(sys._getframe()):
        if frame.f_code is code:
            return frame
    return None
