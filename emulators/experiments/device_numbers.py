"""The numbers that a device shows: in its attributes, and as marks in the picture."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterator
from decimal import Decimal
from numbers import Real
from typing import Any

from emulators.base.errors import Unresponsive
from emulators.course.declaration import Picture
from emulators.inspection.attributes import has_static_attribute
from emulators.inspection.own_attributes import OwnAttributes
from emulators.properties.guarded_calls import interrupt_endless_loop
from emulators.visualization.marks import marks_of
from emulators.visualization.narration.guarded_calls import only_reading


def as_number(value: object) -> float | None:
    """Return a value as a float, which may be infinite; None if it is no number."""
    if not isinstance(value, (Real, Decimal)):
        return None
    try:
        return float(value)
    except OverflowError:
        return -math.inf if value < 0 else math.inf


def as_finite_number(value: object) -> float | None:
    """Return a value as a number that can be averaged; None if it is no such number."""
    number = as_number(value)
    return number if number is not None and math.isfinite(number) else None


def read_public_number(device: object, name: str) -> float | None:
    """Return a public attribute or property of a device, if it is a number."""
    if not name.startswith("_") and has_attribute(device, name):
        with _reading(device):
            return as_number(getattr(device, name))
    return None


def has_attribute(device: object, name: str) -> bool:
    """Return whether a device has an attribute or a property, without evaluating it."""
    return has_static_attribute(device, name)


def read_device_numbers(device: Any, picture: Picture) -> dict[str, float]:
    """Return the numbers of a device by their names, without a leading underscore."""
    found: dict[str, object] = {}
    for appearance in filter(None, (picture.marks, type(device).appearance)):
        with _reading(device):
            found |= _in_marks(appearance(device) or {})
    for name, value in sorted(OwnAttributes(type(device)).of(device).items()):
        if as_number(value) is not None:
            found[name.lstrip("_")] = value
    numbers = ((name.replace(" ", "_"), as_number(value)) for name, value in found.items())
    return {name: number for name, number in numbers if number is not None}


def _in_marks(appearance: Any) -> dict[str, object]:
    """Return the values in an appearance, and how many pips and dots it has of each kind."""
    found = {str(name): value for name, value in (appearance.get("values") or {}).items()}
    for mark in marks_of(appearance):
        if mark.kind in ("pips", "dots"):
            found[mark.name] = mark.numbers[0] if mark.kind == "pips" else len(mark.numbers)
    return found


@contextlib.contextmanager
def _reading(device: object) -> Iterator[None]:
    """Context manager: leave out what a device cannot tell; a run of it shows why."""
    with (
        contextlib.suppress(Exception, Unresponsive, SystemExit),
        interrupt_endless_loop(),
        only_reading(device),
    ):
        yield
