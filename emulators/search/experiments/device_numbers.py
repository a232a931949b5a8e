"""Reads numbers from a device after a run: its attributes, and its annotations in the picture."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterator
from decimal import Decimal
from numbers import Real
from typing import Any

from emulators.engine.inspection.attributes import has_static_attribute
from emulators.engine.inspection.own_attributes import OwnAttributes
from emulators.engine.inspection.read_only import only_reading
from emulators.execution.course.declaration import Picture
from emulators.execution.properties.guarded_calls import interrupt_endless_loop
from emulators.support.base.errors import Unresponsive
from emulators.views.visualization.annotations import get_kind, parse_annotations


def as_number(value: object) -> float | None:
    """Convert a value to a float, which may be infinite. Return None if it is not a number."""
    if not isinstance(value, (Real, Decimal)):
        return None
    try:
        return float(value)
    except OverflowError:
        return -math.inf if value < 0 else math.inf


def as_finite_number(value: object) -> float | None:
    """Convert a value to a float. Return None if it is not a finite number."""
    number = as_number(value)
    return number if number is not None and math.isfinite(number) else None


def read_public_number(device: object, name: str) -> float | None:
    """Return a public attribute or property of a device, or None if it is not a readable number."""
    if not name.startswith("_") and has_static_attribute(device, name):
        with _guarded_read(device):
            return as_number(getattr(device, name))
    return None


def read_device_numbers(device: Any, picture: Picture) -> dict[str, float]:
    """Return the numbers in a device's annotations and attributes, by measure name.

    Attribute names lose their leading underscores, and spaces become underscores. An attribute
    takes precedence over an annotation of the same name.
    """
    values: dict[str, object] = {}
    # Both the lecture's picture and the device's own class can annotate a device.
    for get_appearance in (picture.marks, type(device).appearance):
        if get_appearance:
            with _guarded_read(device):
                values |= _annotation_values(get_appearance(device) or {})
    attributes = OwnAttributes(type(device)).of(device)
    for name, value in sorted(attributes.items()):
        if as_number(value) is not None:
            values[name.lstrip("_")] = value

    numbers = {}
    for name, value in values.items():
        number = as_number(value)
        if number is not None:
            numbers[name.replace(" ", "_")] = number
    return numbers


def _annotation_values(appearance: Any) -> dict[str, object]:
    """Return the ``values`` of an appearance, and the numbers of its other annotations, by name.

    Each kind decides what its number is. For example, pips that show "2 of 5" count as 2.
    """
    declared_values = appearance.get("values") or {}
    values = {str(name): value for name, value in declared_values.items()}
    for mark in parse_annotations(appearance):
        number = get_kind(mark).measure(mark)
        if number is not None:
            values[mark.name] = number
    return values


@contextlib.contextmanager
def _guarded_read(device: object) -> Iterator[None]:
    """Run student code that reads a device, and skip the rest of the block if it fails or hangs.

    The error is not reported here, because an ordinary run of the program shows it.
    """
    with (
        contextlib.suppress(Exception, Unresponsive, SystemExit),
        interrupt_endless_loop(),
        only_reading(device),
    ):
        yield
