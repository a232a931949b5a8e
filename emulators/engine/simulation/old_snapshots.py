"""The snapshots with which releases up to 2.0 looked for a deadlock. Only their recordings use it.

These snapshots miss a part of the state, so a device that merely waited for long could seem to
repeat itself. A replay has to see exactly as little, so correct nothing here.
"""

from __future__ import annotations

import io
import itertools
import pickle
from collections.abc import Iterator
from contextlib import suppress
from types import (
    BuiltinFunctionType,
    CodeType,
    FrameType,
    FunctionType,
    GeneratorType,
    GetSetDescriptorType,
    MemberDescriptorType,
    ModuleType,
)
from typing import Any

from emulators.EmulatorStub import EmulatorStub
from emulators.engine.inspection.code_analysis import analysis_of
from emulators.engine.inspection.frames import local_variables, position_in_code
from emulators.engine.inspection.value_stack import loop_iterators
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.simulation.transport import Transport
from emulators.Medium import Medium
from emulators.support.base.source_locations import (
    is_framework_file,
    is_library_file,
    is_program_file,
)

_CODE_TYPES = (
    type,
    ModuleType,
    CodeType,
    FunctionType,
    BuiltinFunctionType,
    MemberDescriptorType,
    GetSetDescriptorType,
    property,
    classmethod,
    staticmethod,
)
_FRAMEWORK_TYPES = (EmulatorStub, Transport, Medium, Scheduler, Task)
_OPAQUE_TYPES = _CODE_TYPES + _FRAMEWORK_TYPES
"""The types whose contents are not part of the program's state."""
_DATA_TYPES = (bool, int, float, str, list, dict, set)


def serialize_old_state(
    devices: list[Any], scheduler: Scheduler, *, with_loops: bool, may_guess: bool
) -> bytes | None:
    """Return a snapshot, or None. If it `may_guess`, unreadable loops and closures are left out."""
    coroutines = [task.coroutine for task in scheduler.tasks if task.coroutine is not None]
    frames = [frame for coroutine in coroutines for frame in coroutine.frames()]
    frames = [frame for frame in frames if not is_framework_file(frame.f_code.co_filename)]
    calls = [
        (id(frame.f_code), position_in_code(frame), local_variables(frame)) for frame in frames
    ]
    modules = {
        id(frame.f_globals): frame.f_globals
        for frame in frames
        if not is_library_file(frame.f_code.co_filename)
    }
    classes = {cls for device in devices for cls in type(device).__mro__ if cls is not object}
    shared_values = [
        [value for name, value in namespace.items() if not name.startswith("__")]
        for namespace in (*modules.values(), *map(vars, classes))
    ]

    buffer = io.BytesIO()
    pickler = _StatePickler(buffer, pickle.HIGHEST_PROTOCOL)
    pickler.with_closures = with_loops
    try:
        loops = [_read_loops(frame) for frame in frames if with_loops]
        pickler.dump((calls, loops, shared_values, devices))
    except Exception:  # `NotComparable`, or whatever a method of the program raises
        if with_loops and may_guess:
            return serialize_old_state(devices, scheduler, with_loops=False, may_guess=False)
        return None
    return buffer.getvalue()


def _read_loops(frame: FrameType) -> list[Any]:
    loops = loop_iterators(frame, analysis_of(frame.f_code).depth_below_call(frame.f_lasti))
    return [
        loop
        for loop in loops
        if isinstance(loop, (Iterator, tuple))
        and not (type(loop) is GeneratorType and loop.gi_running)
    ]


class _StatePickler(pickle.Pickler):
    """A pickler that writes only the address of code and of the framework's objects."""

    with_closures = False

    def persistent_id(self, value: Any) -> object:
        """Return what to write instead of an opaque value, or None to pickle it as usual."""
        # Python cannot pickle these two, although they tell how far they have got.
        if type(value) in (itertools.count, itertools.repeat):
            return repr(value)
        may_have_closure = self.with_closures and isinstance(value, FunctionType)
        if may_have_closure and is_program_file(value.__code__.co_filename):
            data = []  # A closure may count, in a variable of the function around it.
            for cell in value.__closure__ or ():
                with suppress(ValueError):  # The variable has no value yet.
                    if type(cell.cell_contents) in _DATA_TYPES:
                        data.append(cell.cell_contents)
            return id(value), data
        return id(value) if isinstance(value, _OPAQUE_TYPES) else None
