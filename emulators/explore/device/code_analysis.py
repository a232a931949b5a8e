"""What a suspended stack frame still needs: its live local variables, and the values on its stack.

Two devices at the same instruction have the same future, if all that they may still read is equal.
A variable that is never read again, such as a message that was handled, must not keep them apart:
that is liveness analysis, Aho, Sethi and Ullman, *Compilers*, section 10.6. It is done once per
code object, on the bytecode that `dis` shows; where an instruction is unknown, all variables are
taken to be live.

The value stack, with the iterator of a ``for`` loop, is not accessible in Python. It is read in
memory, where CPython has it right behind the locals. The layout depends on the version, so
`is_stack_readable` tests it first on frames with known contents, comparing addresses before
anything is used as an object. Where the test fails, frames with values on their stack are
`NotComparable`.
"""

from __future__ import annotations

import builtins
import dis
import sys
from bisect import bisect_right
from collections.abc import Iterator
from functools import cache, cached_property
from types import CodeType
from typing import Any, NamedTuple


class NotComparable(Exception):
    """Raised for a value or frame whose state cannot be read, so that it equals no other."""


_JUMPS = frozenset(dis.hasjrel) | frozenset(dis.hasjabs)
_ENDS = frozenset({"RETURN_VALUE", "RETURN_CONST", "RAISE_VARARGS", "RERAISE"})
_NO_FALL = _ENDS | {
    *("JUMP_FORWARD", "JUMP_ABSOLUTE", "JUMP_BACKWARD", "JUMP_BACKWARD_NO_INTERRUPT"),
}
_HANDLING = frozenset({"SETUP_FINALLY", "SETUP_WITH", "SETUP_ASYNC_WITH"})
"""Instructions that name an exception handler, until 3.10."""
_DELEGATES = frozenset({"SEND", "YIELD_FROM"})
"""Instructions of ``yield from``."""
_READS_ALL = frozenset({"locals", "eval", "exec", "vars", "dir", "f_locals"})
_NARROW = frozenset(
    {"CALL_FUNCTION", "CALL_FUNCTION_KW", *["CALL_FUNCTION_EX"] * (sys.version_info < (3, 11))}
)
"""Calls that have no place for ``self`` on the stack, only the function and its arguments."""
_CALLS = _NARROW | {"CALL", "CALL_KW", "CALL_METHOD", "CALL_FUNCTION_EX"}
_NO_RESULT = frozenset(
    {"POP_TOP", "POP_ITER", "NOP", "NOT_TAKEN", "EXTENDED_ARG", "PRECALL", "PUSH_NULL"}
)
"""Instructions beside jumps that put no value on the stack."""
_UNNAMED = "an expression"
_CALL_BACK = frozenset(
    name for home in (builtins, list, dict, set, str, bytes, tuple, int) for name in vars(home)
) | {"reduce", "partial", "sub", "subn", "heapify", "heappush", "heappop"}
"""Names of functions in C that call functions in Python, and hide their own state."""


class _Handler(NamedTuple):
    start: int
    end: int
    target: int
    depth: int


class CodeAnalysis:
    """Analysis of a code object: control flow, live variables and the depth of the stack.

    Instructions are counted from 0.
    """

    def __init__(self, code: CodeType) -> None:
        self.code = code
        self.instructions = list(dis.get_instructions(code))
        self._offsets = [one.offset for one in self.instructions]
        self._call = cache(self._analyse_call)
        self.is_result_iterated = cache(self._is_iterated)

    def instruction_index(self, offset: int) -> int:
        """Return the index of the instruction at a byte offset of the code."""
        return bisect_right(self._offsets, offset) - 1

    # -- where control goes

    @cached_property
    def _handlers(self) -> list[_Handler]:
        """The exception handlers of the code, each with its range, target and stack depth."""
        if sys.version_info >= (3, 11):
            entries = dis.Bytecode(self.code).exception_entries
            return [
                _Handler(
                    self.instruction_index(entry.start),
                    self.instruction_index(entry.end - 1) + 1,
                    self.instruction_index(entry.target),
                    entry.depth + entry.lasti + 1,
                )
                for entry in entries
            ]
        return [
            _Handler(0, len(self.instructions), self.instruction_index(one.argval), -1)
            for one in self.instructions
            if one.opname in _HANDLING
        ]

    def _handlers_of(self, number: int) -> Iterator[_Handler]:
        return (one for one in self._handlers if one.start <= number < one.end)

    @cached_property
    def _next(self) -> list[list[int]]:
        found = []
        for number, one in enumerate(self.instructions):
            after = [number + 1] if one.opname not in _NO_FALL else []
            if one.opcode in _JUMPS:
                after.append(self.instruction_index(one.argval))
            found.append([place for place in after if place < len(self.instructions)])
        return found

    @cached_property
    def _previous(self) -> list[list[int]]:
        found: list[list[int]] = [[] for _ in self.instructions]
        for number, following in enumerate(self._next):
            for place in following:
                found[place].append(number)
        return found

    # -- live locals

    @cached_property
    def variable_names(self) -> tuple[str, ...]:
        """Names of all variables of the function: local ones, and those of enclosing functions."""
        return tuple(
            dict.fromkeys((*self.code.co_varnames, *self.code.co_cellvars, *self.code.co_freevars))
        )

    @cached_property
    def _live(self) -> list[frozenset[str]]:
        """For each instruction, the variables that may be read after it."""
        everything = frozenset(self.variable_names)
        if _READS_ALL & set(self.code.co_names) or not self._is_known():
            return [everything] * len(self.instructions)
        shared = everything & {*self.code.co_cellvars, *self.code.co_freevars}
        accesses = [_accesses(one) or _NOTHING for one in self.instructions]
        before: list[frozenset[str]] = [shared] * len(accesses)
        after: list[frozenset[str]] = [shared] * len(accesses)
        handlers = [[one.target for one in self._handlers_of(i)] for i in range(len(accesses))]
        changed = True
        while changed:
            changed = False
            for number in range(len(accesses) - 1, -1, -1):
                reads, writes = accesses[number]
                caught = frozenset().union(*(before[place] for place in handlers[number]))
                ahead = caught.union(*(before[place] for place in self._next[number]), shared)
                here = (ahead - writes) | reads | caught | shared
                after[number] = ahead
                if here != before[number]:
                    before[number], changed = here, True
        return after

    def _is_known(self) -> bool:
        """Return whether the effects of all instructions on local variables are known."""
        return all(_accesses(one) is not None for one in self.instructions)

    def live_variables(self, offset: int) -> frozenset[str]:
        """Return the variables that may be read after the instruction at an offset."""
        return (
            self._live[self.instruction_index(offset)]
            if offset >= 0
            else frozenset(self.variable_names)
        )

    # -- the stack

    @cached_property
    def _depths(self) -> list[int | None]:
        """For each instruction, the number of values on the stack before it, or None."""
        depths: list[int | None] = [None] * len(self.instructions)
        todo = [(0, self._at_begin)]
        while todo:
            number, depth = todo.pop()
            if depths[number] is not None:
                continue
            depths[number] = depth
            todo += self._after(number, depth)
        return depths

    @property
    def _at_begin(self) -> int:
        """Stack depth at the start of the function: 1 in a generator, which removes that value."""
        effects = 0
        for before, one in zip([None, *self.instructions], self.instructions, strict=False):
            effects += dis.stack_effect(one.opcode, one.arg)
            if one.opname == "GEN_START" or (before and before.opname == "RETURN_GENERATOR"):
                return -effects
            if one.opname == "RESUME":
                break
        return 0

    def _after(self, number: int, depth: int) -> Iterator[tuple[int, int]]:
        """Return the instructions that can follow this one, each with the stack depth there."""
        one = self.instructions[number]
        if one.opname not in _NO_FALL and number + 1 < len(self.instructions):
            yield number + 1, depth + dis.stack_effect(one.opcode, one.arg, jump=False)
        if one.opcode in _JUMPS:
            yield (
                self.instruction_index(one.argval),
                depth + dis.stack_effect(one.opcode, one.arg, jump=True),
            )
        for handler in self._handlers_of(number):
            if handler.depth >= 0:
                yield handler.target, handler.depth

    def _is_iterated(self, offset: int) -> bool:
        """Return whether a ``for`` loop iterates directly over the result of this call."""
        after = [one.opname for one in self.instructions[self.instruction_index(offset) + 1 :][:2]]
        return after == ["GET_ITER", "FOR_ITER"]

    def stack_depth(self, offset: int) -> int:
        """Return the number of values on the stack before an instruction, or -1 where unknown."""
        depth = self._depths[self.instruction_index(offset)]
        return -1 if depth is None else depth

    def advances_iterator(self, offset: int) -> bool:
        """Return whether an instruction gets the next item of an iterator, as in a loop."""
        return self.instructions[self.instruction_index(offset)].opname in {"FOR_ITER", *_DELEGATES}

    def depth_at_yield(self, offset: int) -> int:
        """Return the number of values on the stack of a generator suspended at an offset."""
        place = self.instruction_index(offset)
        if offset < 0 or self._is_at(place, "GEN_START"):
            return 0
        if self._is_at(place, "RETURN_GENERATOR"):  # since 3.15, one in parentheses has its loop
            names = [one.opname for one in self.instructions]
            return self._depths[names.index("RESUME", place)] or 0
        depth = self._depths[place]
        if depth and self._is_at(place, "YIELD_VALUE"):
            return depth - 1
        if depth and self.instructions[place + 1].opname == "YIELD_FROM":  # is done again, in 3.10
            return depth
        raise NotComparable(f"a generator at {self.instructions[place].opname}")

    def _is_at(self, place: int, name: str) -> bool:
        """Return whether a generator is suspended at an instruction; since 3.13 the offset is the
        next one.
        """
        return name in {one.opname for one in self.instructions[max(0, place - 1) : place + 1]}

    def depth_below_call(self, offset: int) -> int:
        """Return the number of values on the stack below those of a call in progress."""
        return self._call(self.instruction_index(offset))[1]

    def require_direct_call(self, offset: int, called: str) -> None:
        """Raise `NotComparable` unless an instruction calls the function `called` directly.

        Otherwise code in C may stand between the two, which hides its state.
        """
        name = self._call(self.instruction_index(offset))[0]
        if name != called or name in _CALL_BACK:
            raise NotComparable(f"{called} called by {name}")

    def _analyse_call(self, number: int) -> tuple[str, int]:
        """Return the name of the function that is called, and the stack depth below the call."""
        one, depth = self.instructions[number], self._depths[number]
        if depth is None:
            raise NotComparable(f"the stack at {one.opname}")
        if one.opname == "LOAD_ATTR":
            return one.argval, depth - 1
        if one.opname == "FOR_ITER":
            return "__next__", depth
        if one.opname in _DELEGATES:  # what is sent on has left the stack
            return "send", depth - 1
        if one.opname not in _CALLS:
            raise NotComparable(f"a function called by {one.opname}")
        base = depth + dis.stack_effect(one.opcode, one.arg, jump=False) - 1
        return self._name_of_call(number, base + (1 if one.opname in _NARROW else 2)), base

    def _name_of_call(self, number: int, below_arguments: int) -> str:
        """Return the name of the function that a call instruction calls.

        All ways through its arguments lead back to the instruction that has loaded the function.
        """
        names, todo = set(), [number]
        for later in todo:
            depth = self._depths[later]
            for place in self._previous[later] if depth is not None else ():
                earlier = self.instructions[place]
                has_result = earlier.opcode not in _JUMPS and earlier.opname not in _NO_RESULT
                if has_result and (depth or 0) <= below_arguments:
                    names.add(_loaded_name(earlier))
                elif place not in todo:
                    todo.append(place)
        return names.pop() if len(names) == 1 else _UNNAMED


def _loaded_name(instruction: dis.Instruction) -> str:
    """Return the name of the variable or attribute that an instruction leaves on the stack."""
    names = instruction.argval
    name = names[-1] if isinstance(names, tuple) and names else names
    return name if "LOAD_" in instruction.opname and isinstance(name, str) else _UNNAMED


_Accesses = tuple[frozenset[str], frozenset[str]]
_NONE: frozenset[str] = frozenset()
_NOTHING: _Accesses = (_NONE, _NONE)


def _accesses(one: Any) -> _Accesses | None:
    """Return which local variables an instruction reads and writes, or None if it is unknown."""
    name = one.opname
    if "FAST" not in name:
        return _NOTHING
    names = one.argval if isinstance(one.argval, tuple) else (one.argval,)
    if not all(isinstance(each, str) for each in names):
        return None
    first, last = frozenset(names[:1]), frozenset(names[1:])
    if name.startswith("STORE_FAST_STORE_FAST"):
        return _NONE, first | last
    if name.startswith("STORE_FAST_LOAD_FAST"):
        return last - first, first
    if name.startswith(("STORE_FAST", "DELETE_FAST")):
        return _NONE, first
    if name.startswith("LOAD_FAST_AND_CLEAR"):
        return first, first
    return (first | last, _NONE) if name.startswith("LOAD_FAST") else None


analysis_of = cache(CodeAnalysis)
"""Returns the analysis of a code object, which is made once."""
