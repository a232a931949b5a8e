"""Serializes the state of a program, so that a run can find out that nothing changes any more.

The bytes are only compared, within one process, and never loaded. The deadlock detector imports
this module when it first needs it, because `pickle` would slow down every start.
"""

from __future__ import annotations

import io
import itertools
import pickle
from contextlib import suppress
from types import (
    BuiltinFunctionType,
    CodeType,
    FunctionType,
    GetSetDescriptorType,
    MemberDescriptorType,
    ModuleType,
)
from typing import Any

from emulators.EmulatorStub import EmulatorStub
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.simulation.transport import Transport
from emulators.Medium import Medium
from emulators.support.base.source_locations import is_program_file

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


def serialize_state(state: object, with_closures: bool = False) -> bytes | None:
    """Return bytes that are equal for equal states, or None if a value cannot be pickled."""
    buffer = io.BytesIO()
    try:
        pickler = _StatePickler(buffer, pickle.HIGHEST_PROTOCOL)
        pickler.with_closures = with_closures
        pickler.dump(state)
    except Exception:  # pickling calls methods of the program, which may raise anything
        return None
    return buffer.getvalue()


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
