"""Why a device would refuse an action at a step, so that a menu can disable it and say so."""

from __future__ import annotations

from msgspec import Struct


class Refusal(Struct, frozen=True):
    """The `reason` why an `action` on a `device` is not possible.

    The action is ``timeout``, ``pause``, ``resume``, or ``request`` followed by a name. If the
    refusal is only `about_values`, the request may be possible with others than the suggested ones.
    """

    device: int
    action: str
    reason: str
    about_values: bool = False
