"""Bytecode analysis that tells a fingerprint what a suspended function still needs.

Two devices at the same instruction have the same future if everything that they may still read is
equal. A variable that is never read again, such as a message that has been handled, must not keep
them apart. Finding the others is live-variable analysis (Aho, Sethi and Ullman, *Compilers*,
section 10.6). If the code has an unknown instruction, all variables are taken to be live.

The analysis also computes the depth of the value stack at each instruction, so that `value_stack`
knows how many values to read, and finds the name by which each call refers to its function.
It works on the bytecode that `dis` shows, once per code object.
"""

from __future__ import annotations

import builtins
import dis
from bisect import bisect_right
from collections.abc import Iterator
from functools import cache, cached_property
from types import BuiltinFunctionType, CodeType, FrameType
from typing import NamedTuple

from emulators.engine.inspection.attributes import has_hidden_c_state


class NotComparable(Exception):
    """Raised for a value or frame whose state cannot be read, so that it equals no other."""


_JUMP_OPCODES = frozenset(dis.hasjump)
_NO_FALL_THROUGH = frozenset(
    {
        "RETURN_VALUE",
        "RAISE_VARARGS",
        "RERAISE",
        "JUMP_FORWARD",
        "JUMP_BACKWARD",
        "JUMP_BACKWARD_NO_INTERRUPT",
    }
)
"""Instructions that are never followed by the next one."""
_CALLS = frozenset({"CALL", "CALL_KW", "CALL_FUNCTION_EX"})
_NO_RESULT = frozenset({"POP_TOP", "POP_ITER", "NOP", "NOT_TAKEN", "EXTENDED_ARG", "PUSH_NULL"})
"""Instructions other than jumps that produce no value."""

_NAMES_THAT_READ_ALL_LOCALS = frozenset({"locals", "eval", "exec", "vars", "dir", "f_locals"})
_C_FUNCTION_NAMES = frozenset(
    name for owner in (builtins, list, dict, set, str, bytes, tuple, int) for name in vars(owner)
) | {"deque", "reduce", "partial", "sub", "subn", "heapify", "heappush", "heappop"}
"""Names of C functions that may call back into Python, while hiding their own state."""
_UNNAMED = "an expression"
"""Stands for the name of a called function that has no single name."""


class _Handler(NamedTuple):
    """An exception handler at instruction `target`, for those in ``range(start, end)``."""

    start: int
    end: int
    target: int
    stack_depth: int
    """The depth when the handler is entered."""


class _Call(NamedTuple):
    """A call in progress: the name of the function, and how many stack values lie below it."""

    function_name: str
    depth_below: int


class _VariableAccess(NamedTuple):
    """The local variables that an instruction reads, and those that it overwrites."""

    reads: frozenset[str] = frozenset()
    writes: frozenset[str] = frozenset()


class CodeAnalysis:
    """The control flow, live variables and stack depths of a code object, computed on demand.

    An `offset` is a position in bytes, as in ``frame.f_lasti``. An `index` counts instructions.
    """

    def __init__(self, code: CodeType) -> None:
        self.code = code
        self.instructions = list(dis.get_instructions(code))
        self._offsets = [instruction.offset for instruction in self.instructions]
        # These caches belong to the instance, so they are freed with it.
        self._call_at = cache(self._analyze_call)
        self.is_result_iterated = cache(self._is_result_iterated)

    def instruction_index(self, offset: int) -> int:
        """Return the index of the instruction at a byte offset of the code."""
        return bisect_right(self._offsets, offset) - 1

    # -- control flow

    @cached_property
    def _handlers(self) -> list[_Handler]:
        handlers = []
        for entry in dis.Bytecode(self.code).exception_entries:  # type: ignore[attr-defined]
            start = self.instruction_index(entry.start)
            end = self.instruction_index(entry.end - 1) + 1
            target = self.instruction_index(entry.target)
            # Python pushes the exception, and for some handlers the offset that raised it.
            pushed = 2 if entry.lasti else 1
            handlers.append(_Handler(start, end, target, entry.depth + pushed))
        return handlers

    def _handlers_covering(self, index: int) -> list[_Handler]:
        return [handler for handler in self._handlers if handler.start <= index < handler.end]

    @cached_property
    def _successors(self) -> list[list[int]]:
        """For each instruction, the indices of those that can run next if it does not raise."""
        successors = []
        for index, instruction in enumerate(self.instructions):
            targets = []
            if instruction.opname not in _NO_FALL_THROUGH:
                targets.append(index + 1)
            if instruction.opcode in _JUMP_OPCODES:
                targets.append(self.instruction_index(instruction.argval))
            successors.append([target for target in targets if target < len(self.instructions)])
        return successors

    @cached_property
    def _predecessors(self) -> list[list[int]]:
        predecessors: list[list[int]] = [[] for _ in self.instructions]
        for index, targets in enumerate(self._successors):
            for target in targets:
                predecessors[target].append(index)
        return predecessors

    # -- live variables

    @cached_property
    def variable_names(self) -> tuple[str, ...]:
        """The names of the function's local variables and of those in its closure, each once."""
        names = self.code.co_varnames + self.code.co_cellvars + self.code.co_freevars
        return tuple(dict.fromkeys(names))

    @cached_property
    def _live_after(self) -> list[frozenset[str]]:
        """For each instruction, the variables that may be read after it."""
        all_live = [frozenset(self.variable_names)] * len(self.instructions)
        if not _NAMES_THAT_READ_ALL_LOCALS.isdisjoint(self.code.co_names):
            return all_live
        accesses = []
        for instruction in self.instructions:
            access = _find_variable_access(instruction)
            if access is None:  # It may read any variable.
                return all_live
            accesses.append(access)
        return self._solve_liveness(accesses)

    def _solve_liveness(self, accesses: list[_VariableAccess]) -> list[frozenset[str]]:
        """Return the variables that are live after each instruction.

        This is the usual backward data-flow analysis, iterated until nothing changes.
        """
        # Another function may read a variable of a closure at any time.
        always_live = frozenset(self.code.co_cellvars + self.code.co_freevars)
        indices = range(len(accesses))
        handlers = [self._handlers_covering(index) for index in indices]
        live_before = [always_live for _ in indices]
        live_after = [always_live for _ in indices]
        changed = True
        while changed:
            changed = False
            for index in reversed(indices):
                # An instruction may raise before it writes, so it cannot kill what handlers read.
                unkillable = always_live
                for handler in handlers[index]:
                    unkillable |= live_before[handler.target]
                after = unkillable
                for successor in self._successors[index]:
                    after |= live_before[successor]
                live_after[index] = after
                access = accesses[index]
                before = (after - access.writes) | access.reads | unkillable
                if before != live_before[index]:
                    live_before[index] = before
                    changed = True
        return live_after

    def live_variables(self, offset: int) -> frozenset[str]:
        """Return the variables that may be read after the instruction at an offset."""
        return self._live_after[self.instruction_index(offset)]

    # -- the value stack

    @cached_property
    def _depths(self) -> list[int | None]:
        """The number of values on the stack before each instruction; None if it is unreachable."""
        depths: list[int | None] = [None] * len(self.instructions)
        pending = [(0, 0)]
        while pending:
            index, depth = pending.pop()
            if depths[index] is None:
                depths[index] = depth
                pending.extend(self._successors_with_depths(index, depth))
        return depths

    def _successors_with_depths(self, index: int, depth: int) -> Iterator[tuple[int, int]]:
        """Yield the index and stack depth of each instruction that can run after this one.

        `depth` is the depth before the instruction at `index`. Exception handlers are included.
        """
        instruction = self.instructions[index]
        if instruction.opname not in _NO_FALL_THROUGH and index + 1 < len(self.instructions):
            effect = dis.stack_effect(instruction.opcode, instruction.arg, jump=False)
            yield index + 1, depth + effect
        if instruction.opcode in _JUMP_OPCODES:
            effect = dis.stack_effect(instruction.opcode, instruction.arg, jump=True)
            yield self.instruction_index(instruction.argval), depth + effect
        for handler in self._handlers_covering(index):
            yield handler.target, handler.stack_depth

    def _is_result_iterated(self, offset: int) -> bool:
        """Return whether a ``for`` loop runs directly over the result of the call at `offset`."""
        index = self.instruction_index(offset)
        next_two = self.instructions[index + 1 : index + 3]
        return [instruction.opname for instruction in next_two] == ["GET_ITER", "FOR_ITER"]

    def stack_depth(self, offset: int) -> int:
        """Return the number of values on the stack before an instruction, or -1 if unknown."""
        depth = self._depths[self.instruction_index(offset)]
        return -1 if depth is None else depth

    def advances_iterator(self, offset: int) -> bool:
        """Return whether an instruction gets the next item for a loop or for ``yield from``."""
        opname = self.instructions[self.instruction_index(offset)].opname
        return opname in ("FOR_ITER", "SEND")

    def depth_at_yield(self, offset: int) -> int:
        """Return the number of values on the stack of a generator that is suspended at an offset.

        Raises `NotComparable` if the generator is at an unexpected instruction.
        """
        index = self.instruction_index(offset)
        # The frame points to the instruction after the one that has suspended it.
        suspended_by = self.instructions[index - 1].opname
        if suspended_by == "RETURN_GENERATOR":
            # Not started. Since 3.15, a generator expression already has its loop on the stack.
            opnames = [instruction.opname for instruction in self.instructions]
            body_start = opnames.index("RESUME", index)
            return self._depths[body_start] or 0
        depth = self._depths[index]
        if suspended_by == "YIELD_VALUE" and depth:
            return depth - 1  # the value that will be sent is not on the stack yet
        raise NotComparable(f"a generator at {self.instructions[index].opname}")

    # -- calls

    def depth_below_call(self, offset: int) -> int:
        """Return the number of values on the stack below those of the call at an offset."""
        return self._call_at(self.instruction_index(offset)).depth_below

    def require_direct_call(self, offset: int, called: str) -> None:
        """Raise `NotComparable` unless the instruction calls the function named `called` directly.

        Otherwise a C function, whose state is hidden, may stand between the two frames.
        """
        name = self._call_at(self.instruction_index(offset)).function_name
        if name.removeprefix("self.") != called or name in _C_FUNCTION_NAMES:
            raise NotComparable(f"{called} called by {name}")

    def reject_call_through_c(self, frame: FrameType, called: str) -> None:
        """Raise `NotComparable` if a frame has called `called` by way of a C function.

        Unlike `require_direct_call`, this allows a Python function to have another name.
        """
        name = self._call_at(self.instruction_index(frame.f_lasti)).function_name
        if name in (called, "__next__", "send"):  # A loop keeps its iterator on the stack.
            return
        function = frame.f_locals.get(name, frame.f_globals.get(name))
        is_c_class = isinstance(function, type) and has_hidden_c_state(function)
        if is_c_class or isinstance(function, BuiltinFunctionType) or name in _C_FUNCTION_NAMES:
            raise NotComparable(f"{called} called by {name}")

    def _analyze_call(self, index: int) -> _Call:
        """Describe the call that an instruction makes, or raise `NotComparable` if unknown."""
        instruction = self.instructions[index]
        opname = instruction.opname
        depth = self._depths[index]
        if depth is None:
            raise NotComparable(f"the stack at {opname}")
        if opname == "LOAD_ATTR":  # a property, called on the topmost value
            return _Call(instruction.argval, depth - 1)
        if opname == "FOR_ITER":
            return _Call("__next__", depth)
        if opname == "SEND":  # in ``yield from``; the value that is sent has left the stack
            return _Call("send", depth - 1)
        if opname not in _CALLS:
            raise NotComparable(f"a function called by {opname}")
        # A call replaces the function and its arguments by one result.
        depth_after = depth + dis.stack_effect(instruction.opcode, instruction.arg, jump=False)
        depth_below = depth_after - 1
        function_slots = 2  # the function, and a slot for `self`
        name = self._called_function_name(index, depth_below + function_slots)
        return _Call(name, depth_below)

    def _called_function_name(self, call_index: int, depth_below_arguments: int) -> str:
        """Return the name of the function that a call instruction calls, or `_UNNAMED`.

        This walks backward through the instructions that compute the arguments. Every such path
        ends at an instruction that has loaded the function, and these must agree on its name.
        """
        names = set()
        visited = {call_index}
        pending = [call_index]
        while pending:
            index = pending.pop()
            depth = self._depths[index]
            if depth is None:  # the instruction is unreachable
                continue
            for predecessor in self._predecessors[index]:
                instruction = self.instructions[predecessor]
                is_jump = instruction.opcode in _JUMP_OPCODES
                produces_value = not is_jump and instruction.opname not in _NO_RESULT
                if depth <= depth_below_arguments and produces_value:
                    names.add(self._name_loaded_at(predecessor))
                elif predecessor not in visited:
                    visited.add(predecessor)
                    pending.append(predecessor)
        return names.pop() if len(names) == 1 else _UNNAMED

    def _name_loaded_at(self, index: int) -> str:
        """Return the name of a function, such as ``self.join``, which is not that of `str`."""
        instruction = self.instructions[index]
        previous = self.instructions[index - 1]
        is_own_method = instruction.opname == "LOAD_ATTR" and _loaded_name(previous) == "self"
        name = _loaded_name(instruction)
        return f"self.{name}" if is_own_method else name


def _loaded_name(instruction: dis.Instruction) -> str:
    """Return the name of the variable or attribute that an instruction loads, or `_UNNAMED`."""
    name = instruction.argval
    # An instruction such as LOAD_FAST_LOAD_FAST has two names, and leaves the last one on top.
    if isinstance(name, tuple) and name:
        name = name[-1]
    if "LOAD_" in instruction.opname and isinstance(name, str):
        return name
    return _UNNAMED


_NO_ACCESS = _VariableAccess()


def _find_variable_access(instruction: dis.Instruction) -> _VariableAccess | None:
    """Return which local variables an instruction reads and writes, or None if it is unknown."""
    opname = instruction.opname
    if "FAST" not in opname:  # only these instructions touch ordinary local variables
        return _NO_ACCESS
    # An instruction that combines two others has a pair of names.
    names = instruction.argval if isinstance(instruction.argval, tuple) else (instruction.argval,)
    if not all(isinstance(name, str) for name in names):
        return None
    first = frozenset(names[:1])
    second = frozenset(names[1:])
    if opname.startswith("STORE_FAST_STORE_FAST"):
        return _VariableAccess(writes=first | second)
    if opname.startswith("STORE_FAST_LOAD_FAST"):
        return _VariableAccess(reads=second - first, writes=first)
    if opname.startswith(("STORE_FAST", "DELETE_FAST")):
        return _VariableAccess(writes=first)
    if opname.startswith("LOAD_FAST_AND_CLEAR"):
        return _VariableAccess(reads=first, writes=first)
    if opname.startswith("LOAD_FAST"):
        return _VariableAccess(reads=first | second)
    return None


analysis_of = cache(CodeAnalysis)
"""Returns the analysis of a code object, which is created only once."""
