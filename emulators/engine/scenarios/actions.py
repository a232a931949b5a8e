"""Actions: what the user has done while stepping, as plain data from which the run is replayed.

An action is stored with the number of its step. A recording with actions therefore says whether
operations count as steps (``operation_steps``). If it does not say so, only messages count.

A new action also needs its syntax in execution/runs/stepping/action_syntax.py, its effect in
engine/simulation/faults/interventions.py or engine/simulation/live/, and a menu entry in
views/visualization/device_menu.py.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from math import isfinite
from typing import Any

from emulators.engine.scenarios.fault_kinds import FAULT_BY_ACTION
from emulators.engine.scenarios.takeover import TAKEOVER, Takeover
from emulators.support.base.input_limits import MAX_DURATION, has_large_number
from emulators.support.base.usage_error import UsageError

Scalar = bool | int | float | str | None
"""A value that can be put into a message, or passed to a device."""
LINK_BASE = 1_000_000
"""Packs a link into the subject of an action: between devices 2 and 5 it is 2 * LINK_BASE + 5."""
ACTION_KINDS = (
    "pick",
    "swap",
    *FAULT_BY_ACTION,
    "isolate",
    "release",
    "resume",
    "heal",
    "cue",
    "request",
    "live",
    "end",
)
"""All kinds of actions: those that cause a fault, those that end one, and all others."""
_STORED_KINDS = {*ACTION_KINDS, "deliver"} - {"isolate"}
"""The kinds that a recording may contain. ``deliver`` is the ``pick`` of a run that a search has
found, and ``isolate`` is stored as a ``partition``.
"""
_RULE_DETAILS = ("sender", "destination", "message", "seconds")
_DETAILS_BY_KIND: dict[str, tuple[str, ...]] = {
    "lose": _RULE_DETAILS,
    "hold": _RULE_DETAILS,
    "change": ("field", "value"),
    "crash": ("seconds", "after_step"),
    "restart": ("after_step",),
    "pause": ("seconds", "after_step"),
    "partition": ("groups", "seconds"),
    "cue": ("method", "arguments"),
    "request": ("method", "arguments", "same_round"),
    "move": ("destination",),
    "live": ("resumes",),
}
"""The optional fields of `Action` that each kind accepts."""


@dataclass(frozen=True)
class Action:
    """Something that the user does to a run while stepping.

    ``lose`` and ``hold`` without a subject are rules. They apply to all messages sent from then on
    that match `sender`, `destination` and `message`.
    """

    step: int
    """The number of steps that come before the action."""
    kind: str
    subject: int = 0
    """The message, device or link that the action applies to."""
    groups: tuple[tuple[int, ...], ...] = ()
    seconds: float | None = None
    """How long the fault lasts until it ends by itself."""
    sender: int | None = None
    destination: int | None = None
    message: str = ""
    """The name of the message class that a rule matches, or the start of a label in quotes."""
    field: str = ""
    """The field that ``change`` sets to `value`, or a path into one, as in ``entries.0.term``."""
    value: Scalar = None
    method: str = ""
    """The method that a ``cue`` calls, or the name of a ``request``."""
    arguments: tuple[Scalar | tuple[Scalar, ...], ...] = ()
    takeover: Takeover | None = None
    """The schedule of a search that continues the run from here. Only a search sets it."""
    after_step: bool = False
    """Whether the device completes the work of its current step before the fault strikes."""
    same_round: bool = False
    """Whether a worker that has had its turn in this round gets another one for a request."""
    resumes: bool = False
    """Whether ``live`` continues the run as it is, and brings back the devices that finish."""

    @classmethod
    def create(cls, step: int, kind: str, subject: int = 0, **details: Any) -> Action:
        """Create an action, translating the user's word for it into the kind that is stored.

        `subject` is the message, device or link that the action applies to, and is 0 if there is
        none. Raises `UsageError` for an unknown kind or invalid details.
        """
        if kind not in ACTION_KINDS:
            raise UsageError(f"there is no action {kind!r}; choose from {', '.join(ACTION_KINDS)}")
        if kind == "lose" and subject:  # loses one message, rather than all that match a rule
            kind = "drop"
        elif kind == "isolate":
            kind = "partition"
            details = {"groups": [[subject]], **details}
            subject = 0
        elif kind == "cut" and details:  # groups of devices, rather than one link
            kind = "partition"
        return cls.parse((step, kind, subject, details))

    @classmethod
    def parse(cls, stored: Sequence[Any]) -> Action:
        """Create an action from its entry in a recording. Raises `UsageError` if it is invalid.

        The entry is ``(step, kind, subject)``, optionally followed by a dictionary of details.
        """
        step, kind, subject, *optional = stored
        details = optional[0] if optional else {}
        if kind == TAKEOVER:
            try:
                return cls(step, kind, takeover=Takeover.parse(details))
            except ValueError as error:
                raise UsageError(f"the schedule of a search cannot be read: {error}") from None
        if kind not in _STORED_KINDS:
            raise UsageError(f"there is no action {kind!r}")

        allowed = _DETAILS_BY_KIND.get(kind, ())
        if kind == "hold" and subject:  # holds one message, so it needs no rule to match messages
            allowed = ("seconds",)
        for name in details:
            if name not in allowed:
                raise UsageError(f"{kind} takes no {name} here")
        if not details:
            return cls(step, kind, subject)
        return cls(step, kind, subject, **_normalize_details(kind, details))

    @property
    def details(self) -> dict[str, Any]:
        """The optional fields that this kind of action accepts and that are set, by name."""
        if self.takeover is not None:
            return self.takeover.to_json()
        details = {}
        for name in _DETAILS_BY_KIND.get(self.kind, ()):
            value = getattr(self, name)
            default = getattr(Action, name)
            if value != default:
                details[name] = value
        return details

    def to_json(self) -> tuple[Any, ...]:
        """Return the entry for a recording: step, kind, subject, and the details if it has any."""
        details = self.details
        if details:
            return (self.step, self.kind, self.subject, details)
        return (self.step, self.kind, self.subject)

    @property
    def ends_story(self) -> bool:
        """Whether this action starts the search that a test case runs after its story."""
        return self.takeover is not None and self.takeover.ends_story

    @property
    def fault_name(self) -> str:
        """The fault that an algorithm must tolerate to survive this action, or an empty string."""
        if self.kind == "crash" and self.seconds is not None:
            return "restart"
        if fault := FAULT_BY_ACTION.get(self.kind):
            return fault.counts_as or fault.name
        return ""


LIVE_FROM_START = Action(0, "live")
"""The action with which a run begins if it is live from its first step, as with ``--live``."""


def stays_live(actions: Iterable[Action]) -> bool:
    """Return whether a run is live after these actions: one is "live", and no "end" follows it."""
    mode_changes = [action.kind for action in actions if action.kind in ("live", "end")]
    return bool(mode_changes) and mode_changes[-1] == "live"


def begins_with_fault(actions: Iterable[Action]) -> bool:
    """Return whether the user has caused a fault before the first step."""
    return any(action.step == 0 and action.fault_name for action in actions)


def _normalize_details(kind: str, details: dict[str, Any]) -> dict[str, Any]:
    """Validate the details of an action, and give them the types that they will have in a replay.

    Raises `UsageError` for a detail of the wrong type, or one that a recording could not store.
    """
    import msgspec

    try:
        if "groups" in details:  # these may be any iterables
            details = {**details, "groups": [list(group) for group in details["groups"]]}
        # Building a whole `Action` checks the details against its field types. Any step will do.
        action = msgspec.convert({"step": 0, "kind": kind, **details}, Action)
    except (msgspec.ValidationError, TypeError) as error:
        raise UsageError(f"{kind} cannot take that: {error}") from None

    if action.seconds is not None and not 0 <= action.seconds <= MAX_DURATION:
        raise UsageError(f"{kind} lasts from 0 to {MAX_DURATION:,} seconds, not {action.seconds:g}")
    values = (action.value, *action.arguments)
    if not all(map(is_recordable, values)) or has_large_number(details):
        raise UsageError(f"{kind} cannot take such a large number")
    return action.details


def is_recordable(value: object) -> bool:
    """Return whether a value is a JSON scalar or a tuple of them, which a recording preserves."""
    if type(value) is tuple:
        return all(map(_is_json_scalar, value))
    return _is_json_scalar(value)


def _is_json_scalar(value: object) -> bool:
    if type(value) is float:
        return isfinite(value)
    return type(value) in (bool, int, str, type(None))


def partition_sides(groups: Iterable[Iterable[int]], devices: Iterable[int]) -> list[list[int]]:
    """Return the sides of a partition. A single group is cut off from all the other `devices`."""
    sides = [sorted(group) for group in groups]
    if len(sides) == 1:
        (isolated_devices,) = sides
        others = [device for device in devices if device not in isolated_devices]
        sides.append(others)
    return sides


def combine_partitions(splits: Iterable[Sequence[Sequence[int]]]) -> list[list[int]]:
    """Return the groups of devices that remain connected under several simultaneous partitions.

    Each item of `splits` is the list of sides of one partition. Two devices are in the same group
    if they can reach each other, directly or through others. Devices that no partition names are
    left out.
    """
    side_tables = [
        {device: index for index, side in enumerate(sides) for device in side} for sides in splits
    ]
    ungrouped = sorted({device for side_by_device in side_tables for device in side_by_device})
    groups = []
    while ungrouped:
        group = []
        unvisited = [ungrouped.pop(0)]
        while unvisited:
            member = unvisited.pop()
            group.append(member)
            reachable = _find_reachable(member, ungrouped, side_tables)
            unvisited.extend(reachable)
            ungrouped = [device for device in ungrouped if device not in reachable]
        groups.append(sorted(group))
    return groups


def _find_reachable(
    device: int, candidates: Iterable[int], side_tables: list[dict[int, int]]
) -> set[int]:
    """Return the `candidates` that no partition separates from `device`.

    Each of `side_tables` maps the devices of one partition to their sides. A partition does not
    affect the devices that it does not name.
    """
    reachable = set(candidates)
    for side_by_device in side_tables:
        if device in side_by_device:
            side = side_by_device[device]
            reachable = {other for other in reachable if side_by_device.get(other, side) == side}
    return reachable
