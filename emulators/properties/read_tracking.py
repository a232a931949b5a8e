"""What a plain function of the devices reads of them: the subjects of its violation."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable
from typing import Any

from emulators.inspection.attributes import variables_of
from emulators.properties import subjects
from emulators.properties.subjects import Subject

AttributeReads = dict[int, dict[str, Any]]
"""For each device, the attributes that were read, with their values."""
_MOST_SUBJECTS = 6


def track_reads(function: Callable[[list[Any]], object], devices: Iterable[Any]) -> AttributeReads:
    """Call a function with some devices; return what it reads. Its exceptions do not count."""
    read: AttributeReads = {}
    kinds = [(device, type(device)) for device in devices]
    try:
        with contextlib.suppress(Exception):
            noting = {kind: _noting(kind, read) for kind in {kind for _, kind in kinds}}
            for device, kind in kinds:
                object.__setattr__(device, "__class__", noting[kind])
            function([device for device, _ in kinds])
    finally:
        for device, kind in kinds:
            object.__setattr__(device, "__class__", kind)
    return read


def reads_as_subjects(read: AttributeReads, first: Iterable[int] = ()) -> list[Subject]:
    """Return what was read as subjects: that of some devices `first`, then what was read last."""
    indices = dict.fromkeys(index for index in (*first, *reversed(read)) if index in read)
    values = (subjects.value(index, name) for index in indices for name in reversed(read[index]))
    return [*values][:_MOST_SUBJECTS]


def subjects_read_by(
    function: Callable[[list[Any]], object], devices: Iterable[Any]
) -> list[Subject]:
    """Return the values that a function of the devices reads, as subjects."""
    return reads_as_subjects(track_reads(function, devices))


def _noting(kind: Any, read: AttributeReads) -> type:
    """Return a subclass whose objects write into `read` which of their attributes are read."""

    def look(self: Any, name: str) -> Any:
        value = kind.__getattribute__(self, name)
        if name in variables_of(self):
            read.setdefault(kind.__getattribute__(self, "_id"), {})[name] = value
        return value

    members = {"__getattribute__": look, "__slots__": (), "__module__": kind.__module__}
    made: type = type(kind)(kind.__name__, (kind,), members)
    return made
