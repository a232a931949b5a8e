"""Finds the counters that waiting devices advance, but never look at.

A device that counts its rounds never has the same state twice. But if all that it does with the
counter is to add to it, the value cannot change what the device does, and the proof of a deadlock
may leave it out. Code reaches a variable or an attribute by naming it, so the executed instructions
show whether that is so. Lines would be too coarse: ``if inside and count > 5`` may not read
`count`.
"""

from __future__ import annotations

import atexit
import dis
import sys
import threading
from collections.abc import Callable
from functools import cache
from types import CodeType

from emulators.engine.inspection.code_analysis import analysis_of
from emulators.engine.inspection.frames import is_hook_instruction
from emulators.engine.kernel.scheduler import Scheduler, active_scheduler
from emulators.support.base.source_locations import is_engine_file

_TOOL_ID = 3
"""An identifier for `sys.monitoring` that debuggers, profilers and the website do not use."""
_EVENTS = sys.monitoring.events
REFLECTION = frozenset(
    {"getattr", "attrgetter", "vars", "locals", "eval", "exec", "f_locals", "format", "format_map"}
    | {"dump", "dumps", "__dict__", "__getattribute__", "__setattr__", "__reduce_ex__"}
)
"""The names with which code can see a value without naming it."""

_watches: dict[Scheduler | None, CounterWatch] = {}
"""The open watches. Monitoring is for the whole process, in which several runs may be under way."""
_lock = threading.RLock()
_is_engine_file = cache(is_engine_file)


class CounterWatch:
    """Collects the instructions that the devices of a run execute during one silence.

    Each is monitored only once. The watch is void once `is_silent` returns False, and closes itself
    at the next new instruction. Create it outside every task: a sandbox does not let a program
    monitor code.
    """

    def __init__(self, scheduler: Scheduler, is_silent: Callable[[], bool]) -> None:
        self._scheduler = scheduler
        self._is_silent = is_silent
        # The keys have the `id` of the code, which itself takes long to hash, and an offset.
        self._executed: dict[tuple[int, int], CodeType] = {}
        with _lock:
            if not _watches:
                sys.monitoring.use_tool_id(_TOOL_ID, __name__)
                sys.monitoring.register_callback(_TOOL_ID, _EVENTS.PY_START, _on_entry)
                sys.monitoring.register_callback(_TOOL_ID, _EVENTS.PY_RESUME, _on_entry)
                sys.monitoring.register_callback(_TOOL_ID, _EVENTS.PY_THROW, _on_throw)
                sys.monitoring.register_callback(_TOOL_ID, _EVENTS.INSTRUCTION, _on_instruction)
                entries = _EVENTS.PY_START | _EVENTS.PY_RESUME | _EVENTS.PY_THROW
                sys.monitoring.set_events(_TOOL_ID, entries)
            _watches[scheduler] = self
            sys.monitoring.restart_events()  # An earlier watch has disabled what it had seen.

        # All of that takes effect when a function is entered, and a suspended one just goes on.
        # Switching its events off and on enables all its instructions at once.
        for task in scheduler.tasks:
            frames = [] if task.coroutine is None else task.coroutine.frames()
            for frame in frames:
                if not _is_engine_file(frame.f_code.co_filename):
                    sys.monitoring.set_local_events(_TOOL_ID, frame.f_code, _EVENTS.NO_EVENTS)
                    sys.monitoring.set_local_events(_TOOL_ID, frame.f_code, _EVENTS.INSTRUCTION)

    @property
    def is_open(self) -> bool:
        """Whether it has seen every instruction since its creation, and will go on."""
        return _watches.get(self._scheduler) is self and self._is_silent()

    def close(self) -> None:
        """Stop watching. Closing it again does nothing."""
        with _lock:
            if _watches.get(self._scheduler) is self:
                del _watches[self._scheduler]
                if not _watches:
                    sys.monitoring.free_tool_id(_TOOL_ID)

    def record(self, code: CodeType, offset: int) -> bool:
        """Note an instruction if a device executes it, and return whether it was noted."""
        if not self._is_silent():
            self.close()
            return False
        if self._scheduler.current_owner() is None:  # A property or a view changes nothing.
            return False
        self._executed[id(code), offset] = code
        return True

    def unread_counters(self) -> set[str]:
        """Return the variables and attributes that were read only to add a constant to them."""
        counters: set[str] = set()
        read_names: set[str] = set()
        for (_, offset), code in self._executed.items():
            analysis = analysis_of(code)
            index = analysis.instruction_index(offset)
            instruction, *next_two = analysis.instructions[index : index + 3]
            if instruction.opname == "MATCH_CLASS":  # Its names are not in the instruction.
                return set()
            names = _list_loaded_names(code, instruction)
            if names and _adds_constant(next_two):
                counters.add(names.pop())
            read_names.update(names)
        return counters - read_names if read_names.isdisjoint(REFLECTION) else set()


@atexit.register
def _close_watches() -> None:
    """End the watches of runs that were never closed, before Python takes this module apart."""
    for watch in list(_watches.values()):
        watch.close()


def _list_loaded_names(code: CodeType, instruction: dis.Instruction) -> list[str]:
    """Return the variables or the attribute that an instruction reads for the program."""
    if "LOAD" not in instruction.opname or instruction.opcode in dis.hasconst:
        return []
    if instruction.opname == "STORE_FAST_LOAD_FAST":
        _stored, loaded = instruction.argval
        return [loaded]
    if is_hook_instruction(code, instruction):  # A traced run has to end as the plain one does.
        return []
    loads_two = isinstance(instruction.argval, tuple)
    return list(instruction.argval) if loads_two else [instruction.argval]


def _adds_constant(instructions: list[dis.Instruction]) -> bool:
    """Return whether two instructions are the ``+= 1`` or ``-= 1`` of an assignment."""
    match instructions:
        case [constant, operation] if constant.opname in ("LOAD_SMALL_INT", "LOAD_CONST"):
            return operation.opname == "BINARY_OP" and operation.argrepr in ("+=", "-=")
    return False


def _on_entry(code: CodeType, offset: int) -> object:
    """Monitor the instructions of a function that a watched device calls, unless it is ours."""
    if _is_engine_file(code.co_filename):
        return sys.monitoring.DISABLE
    scheduler = active_scheduler()
    if scheduler is not None and scheduler in _watches and scheduler.current_owner() is not None:
        sys.monitoring.set_local_events(_TOOL_ID, code, _EVENTS.INSTRUCTION)
    return None


def _on_throw(code: CodeType, offset: int, error: BaseException) -> None:
    """Handle `throw` into a generator. Python does not let us disable this event."""
    _on_entry(code, offset)


def _on_instruction(code: CodeType, offset: int) -> object:
    """Note an instruction. Then let it run at full speed, unless another watch has to see it."""
    watch = _watches.get(active_scheduler())
    if watch is not None and watch.record(code, offset) and len(_watches) == 1:
        return sys.monitoring.DISABLE
    return None
