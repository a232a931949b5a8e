"""Why a device would refuse an action at a step, so that a menu can disable it and say so."""

from __future__ import annotations

from msgspec import Struct


class Refusal(Struct, frozen=True):
    """The reason why an action on a device is not possible."""

    device: int
    action: str
    """One of ``timeout``, ``pause`` and ``resume``, or ``request`` followed by a request's name."""
    reason: str
    about_values: bool = False
    """Whether only the suggested values of a request are refused, so that others may work."""
