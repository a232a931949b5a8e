"""The state of a program as bytes, by which a run finds out that nothing changes any more."""

from __future__ import annotations

import io
import pickle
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
from emulators.kernel.scheduler import Scheduler, Task
from emulators.Medium import Medium


def serialize_state(state: object) -> bytes | None:
    """Return bytes that are equal for equal states, or None if a value hides its state."""
    file = io.BytesIO()
    try:
        _StateWriter(file, pickle.HIGHEST_PROTOCOL).dump(state)
    except Exception:
        return None
    return file.getvalue()


class _StateWriter(pickle.Pickler):
    """Writes values; what cannot change, or belongs to the framework, by its address."""

    _fixed = (
        *(type, ModuleType, CodeType, FunctionType, BuiltinFunctionType, MemberDescriptorType),
        *(GetSetDescriptorType, property, classmethod, staticmethod),
        *(EmulatorStub, Medium, Scheduler, Task),
    )

    def persistent_id(self, value: Any) -> int | None:
        """Return the address of such a value."""
        return id(value) if isinstance(value, self._fixed) else None
