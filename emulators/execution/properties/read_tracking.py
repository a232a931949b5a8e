"""Finds out which attributes of the devices a function reads.

If a property is a plain function, these attributes become the subjects of its violation.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable
from typing import Any

from emulators.engine.inspection.attributes import variables_of
from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject

AttributeReads = dict[int, dict[str, Any]]
"""For each device index, the attributes that were read, with their values."""
_MAX_SUBJECTS = 6


def track_reads(function: Callable[[list[Any]], object], devices: Iterable[Any]) -> AttributeReads:
    """Call a function with the devices, and return the attributes that it reads.

    For the duration of the call, each device's class is replaced with a subclass that records the
    reads. An exception in the function is ignored.
    """
    reads: AttributeReads = {}
    originals = [(device, type(device)) for device in devices]
    try:
        with contextlib.suppress(Exception):
            classes = {cls for _, cls in originals}
            tracking_classes = {cls: _make_tracking_class(cls, reads) for cls in classes}
            for device, cls in originals:
                object.__setattr__(device, "__class__", tracking_classes[cls])
            function([device for device, _ in originals])
    finally:
        for device, cls in originals:
            object.__setattr__(device, "__class__", cls)
    return reads


def reads_as_subjects(reads: AttributeReads, first: Iterable[int] = ()) -> list[Subject]:
    """Return the most relevant attribute reads as the subjects of a violation.

    Reads from the devices in `first` are the most relevant. Apart from that, later reads come
    before earlier ones.
    """
    preferred = [index for index in first if index in reads]
    indices = dict.fromkeys([*preferred, *reversed(reads)])  # in order, without duplicates
    attributes = []
    for index in indices:
        attributes += [subjects.value(index, name) for name in reversed(reads[index])]
    return attributes[:_MAX_SUBJECTS]


def subjects_read_by(
    function: Callable[[list[Any]], object], devices: Iterable[Any]
) -> list[Subject]:
    """Call a function with the devices, and return the attributes that it reads as subjects."""
    return reads_as_subjects(track_reads(function, devices))


def _make_tracking_class(cls: Any, reads: AttributeReads) -> type:
    """Return a subclass of a device class that records reads of instance variables in `reads`."""

    def get_and_record(self: Any, name: str) -> Any:
        value = cls.__getattribute__(self, name)
        if name in variables_of(self):
            index = cls.__getattribute__(self, "_id")
            reads.setdefault(index, {})[name] = value
        return value

    # Empty slots keep the layout of the objects, which assigning to `__class__` requires.
    members = {"__getattribute__": get_and_record, "__slots__": (), "__module__": cls.__module__}
    metaclass = type(cls)
    subclass: type = metaclass(cls.__name__, (cls,), members)
    return subclass
