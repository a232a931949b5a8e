"""Actions: what a person has done to a run in steps, as plain data from which it is repeated.

An action is stored with the number of its step. A recording with actions therefore says whether
operations count as steps (``operation_steps``); if it does not say so, only messages count.

A new action also needs its syntax in runs/stepping/action_syntax.py, its effect in
simulation/faults/interventions.py or simulation/live/, and a menu entry in visualization/device_menu.py.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import isfinite
from typing import Any

from emulators.base.input_limits import MAX_DURATION, has_large_number
from emulators.base.usage_error import UsageError
from emulators.scenarios.fault_kinds import FAULT_BY_ACTION

Scalar = bool | int | float | str | None
"""A value that can be put into a message, or given to a device."""
LINK_BASE = 1_000_000
"""The link between devices 2 and 5 is the subject 2 * LINK + 5 of an action."""
ACTION_KINDS = (
    *("pick", "swap", *FAULT_BY_ACTION, "isolate", "release", "resume", "heal"),
    *("cue", "request", "live", "end"),
)
"""The faults, what ends them, and the actions that are no fault."""
_STORED = {*ACTION_KINDS, "deliver"} - {"isolate"}
"""``deliver`` is the ``pick`` of a run that a search has found; ``isolate`` is a ``partition``."""
_RULE = ("sender", "destination", "message", "seconds")
_DETAILS = {
    "lose": _RULE,
    "hold": _RULE,
    "change": ("field", "value"),
    "crash": ("seconds",),
    "pause": ("seconds",),
    "partition": ("groups", "seconds"),
    "cue": ("method", "arguments"),
    "request": ("method", "arguments"),
    "move": ("destination",),
}


@dataclass(frozen=True)
class Action:
    """An action of a person after `step` steps. Its `subject` is a message, a device or a link.

    ``lose`` and ``hold`` without a subject are rules for what is sent from then on: by a `sender`,
    to a `destination`, of the class `message`. After `seconds` a fault ends by itself. A `field`
    may be the way to a part of one, as ``entries.0.term``.
    The `method` of a ``request`` is its name.
    """

    step: int
    kind: str
    subject: int = 0
    groups: tuple[tuple[int, ...], ...] = ()
    seconds: float | None = None
    sender: int | None = None
    destination: int | None = None
    message: str = ""
    field: str = ""
    value: Scalar = None
    method: str = ""
    arguments: tuple[Scalar | tuple[Scalar, ...], ...] = ()

    @classmethod
    def create(cls, step: int, kind: str, subject: int = 0, **details: Any) -> Action:
        """Create an action in the spelling in which it is stored. Raises `UsageError`."""
        if kind not in ACTION_KINDS:
            raise UsageError(f"there is no action {kind!r}; choose from {', '.join(ACTION_KINDS)}")
        if kind == "lose" and subject:
            kind = "drop"
        elif kind == "isolate":
            kind, subject, details = "partition", 0, {"groups": [[subject]]} | details
        elif kind == "cut" and details:
            kind = "partition"
        return cls.parse((step, kind, subject, details))

    @classmethod
    def parse(cls, stored: Sequence[Any]) -> Action:
        """Create an action from its entry in a recording. Raises `UsageError`."""
        step, kind, subject, details = (*stored, {})[:4]
        if kind not in _STORED:
            raise UsageError(f"there is no action {kind!r}")
        known = ("seconds",) if kind == "hold" and subject else _DETAILS.get(kind, ())
        if unknown := [name for name in details if name not in known]:
            raise UsageError(f"{kind} takes no {unknown[0]} here")
        return cls(step, kind, subject, **(_checked(kind, details) if details else {}))

    @property
    def details(self) -> dict[str, Any]:
        """What the action has besides its subject, by name."""
        given = ((name, getattr(self, name)) for name in _DETAILS.get(self.kind, ()))
        return {name: value for name, value in given if value != getattr(Action, name)}

    def to_json(self) -> tuple[Any, ...]:
        """Return the entry for a recording: step, kind, subject, and the details if it has any."""
        details = self.details
        return (self.step, self.kind, self.subject, *([details] if details else []))

    @property
    def fault_name(self) -> str:
        """The fault that an algorithm has to survive in this action, or an empty text."""
        if self.kind == "pause":  # to the others, the messages of that device are late
            return "delay"
        if self.kind == "crash" and self.seconds is not None:
            return "restart"
        return FAULT_BY_ACTION[self.kind].name if self.kind in FAULT_BY_ACTION else ""


def _checked(kind: str, details: dict[str, Any]) -> dict[str, Any]:
    """Return the details of an action with the types that they have when they are read again."""
    import msgspec

    try:
        if "groups" in details:
            details = details | {"groups": [[*group] for group in details["groups"]]}
        action = msgspec.convert({"step": 0, "kind": kind, **details}, Action)
    except (msgspec.ValidationError, TypeError) as error:
        raise UsageError(f"{kind} cannot take that: {error}") from None
    if not 0 <= (action.seconds or 0) <= MAX_DURATION:
        raise UsageError(f"{kind} lasts from 0 to {MAX_DURATION:,} seconds, not {action.seconds:g}")
    if not all(map(is_recordable, (action.value, *action.arguments))) or has_large_number(details):
        raise UsageError(f"{kind} cannot take such a large number")
    return action.details


def is_recordable(value: object) -> bool:
    """Return whether a value comes out of a recording as it went in."""
    return all(map(_is_word, value)) if type(value) is tuple else _is_word(value)


def _is_word(value: object) -> bool:
    return isfinite(value) if type(value) is float else type(value) in (bool, int, str, type(None))


def partition_sides(groups: Iterable[Iterable[int]], devices: Iterable[int]) -> list[list[int]]:
    """Return the sides of a partition into groups; a single group is cut off from all others."""
    sides = [sorted(group) for group in groups]
    if len(sides) == 1:
        sides.append([device for device in devices if device not in sides[0]])
    return sides


def combine_partitions(splits: Iterable[Sequence[Sequence[int]]]) -> list[list[int]]:
    """Return the groups that some partitions make together. A device that none names is in none."""
    sides = [{device: at for at, side in enumerate(split) for device in side} for split in splits]
    left, groups = sorted({device for side in sides for device in side}), []
    while left:
        group = [left.pop(0)]
        for member in group:
            own = [(side, side[member]) for side in sides if member in side]
            near = {other for other in left if all(side.get(other, at) == at for side, at in own)}
            group += near
            left = [other for other in left if other not in near]
        groups.append(sorted(group))
    return groups
