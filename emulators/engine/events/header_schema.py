"""The schema of a recording's header, which detects a damaged header before anything runs.

The names of the fields below are keys in the file, except in the structs that are `array_like`.
"""

from __future__ import annotations

from typing import Annotated, Any, Literal

import msgspec

from emulators.engine.options.declaration import options_of
from emulators.engine.options.run_options import ConfigOptions
from emulators.engine.options.values import BadValue
from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.attack import Attack
from emulators.engine.scenarios.schedule_schema import StoredPlan
from emulators.engine.scenarios.takeover import TAKEOVER
from emulators.support.base.input_limits import MAX_DEVICES, MAX_DURATION, has_large_number
from emulators.support.base.usage_error import UsageError

_Count = Annotated[int, msgspec.Meta(ge=0)]
_Limit = Annotated[float, msgspec.Meta(ge=0)]
_Time = Annotated[float, msgspec.Meta(ge=0, le=MAX_DURATION)]
PROPERTY_NAME = r"\A\w+(?:=[0-9]+)?\Z"
"""A check that a recording may store. That cannot be a file, as a recording never loads code."""


class StoredAction(msgspec.Struct, array_like=True, forbid_unknown_fields=True):
    """An `Action` as it is stored in a recording."""

    step: _Count
    kind: str
    subject: _Count
    details: dict[str, Any] = {}


class _Incarnation(msgspec.Struct, array_like=True, forbid_unknown_fields=True):
    """A device in a run with real processes, from its start to its crash or end."""

    device: _Count
    number: _Count
    start_time: _Count
    kill_time: _Count | None
    entry_count: _Count
    stable_storage_hex: Annotated[str, msgspec.Meta(pattern=r"\A(?:[0-9a-f]{2})*\Z")] = ""


StopReason = Literal["ended", "standstill", "limit", "fault_pending", "interrupted"]
"""Why the processes of a run were stopped. What that means for the verdict is up to the replay.

- ``ended``: no device was running, or only servers, which had had their time.
- ``standstill``: no device could move, and no message was in transit.
- ``limit``: the time or the messages were used up.
- ``fault_pending``: the same, while a crash or a restart was still to come.
- ``interrupted``: the run was cut off for a reason that has nothing to do with it.
"""

EventKey = tuple[str, int, int | None, int | None]
"""The kind, time and device of an event, and the serial number of its message if it has one."""

StoredSubject = tuple[str, int | None, tuple[str, ...]]
"""The kind and device of a violation's subject, and the `repr` of each key in its path."""


class StoredViolation(msgspec.Struct, frozen=True, omit_defaults=True):
    """A violation of a property, as it is stored in a recording."""

    name: str
    sentence: str
    reason: str
    hint: str
    events: tuple[EventKey, ...]
    at_end: bool
    program: str
    """The digest of the program that violated the property."""
    about: tuple[StoredSubject, ...] = ()
    changed: int | None = None
    calls: tuple[tuple[str, str], ...] = ()
    """For each method call among the `events`, the method and its value as text."""


class _Options(msgspec.Struct):
    """The `options` of a header. Keys that are not listed here are ignored."""

    fifo: bool | Literal["kept"] = False
    latency: tuple[_Time, _Time] = (0.0, 0.0)
    synchronous: bool = True
    steps: _Count | None = None
    rounds: _Limit | None = None
    time: Annotated[float, msgspec.Meta(ge=0, le=1e100)] | None = None
    messages: _Limit | None = None
    network: dict[str, Any] | None = None
    plan: StoredPlan | msgspec.UnsetType = msgspec.UNSET
    attack: dict[str, Any] | msgspec.UnsetType = msgspec.UNSET
    lives: list[_Incarnation] | msgspec.UnsetType = msgspec.UNSET
    end: _Count | msgspec.UnsetType = msgspec.UNSET
    stopped: StopReason | msgspec.UnsetType = msgspec.UNSET
    follow: bool = False
    first_release: bool = False
    second_release: bool = False
    third_release: bool = False
    fifth_release: bool = False
    unseeded_numpy: bool = False
    shifted_operations: bool = False
    guessed_deadlocks: bool = False
    must_end: bool = False
    stands_for: str = ""
    skipped_todos: list[str] = []
    operation_steps: bool = False
    graded: bool = False
    file: str = ""
    course: str = ""
    finding: StoredViolation | msgspec.UnsetType = msgspec.UNSET
    checks: list[Annotated[str, msgspec.Meta(pattern=PROPERTY_NAME)]] = []


class _Header(msgspec.Struct):
    """The fields of a header that need stricter checks than `RecordingHeader` makes."""

    type: Literal["sync", "async", "stepping", "process", "zeromq"]
    devices: Annotated[int, msgspec.Meta(ge=2, le=MAX_DEVICES)]
    options: _Options
    actions: list[StoredAction]


SCHEMA_KEYS = frozenset(_Options.__struct_fields__)
"""The options that this schema validates. Any other option is parsed as it is declared."""


def recorded_options(recorded: dict[str, Any]) -> dict[str, Any]:
    """Return the values of `ConfigOptions` among the options of a header, by field name.

    Raises `BadValue` if one of them is invalid.
    """
    values = {}
    for name, option in options_of(ConfigOptions).items():
        if option.key not in recorded:
            continue
        value = recorded[option.key]
        if isinstance(value, list):  # JSON has no tuples
            value = tuple(value)
        if option.key not in SCHEMA_KEYS:  # the header's schema validates the others
            value = option.parse(value)
        values[name] = value
    return values


def is_valid_header(fields: dict[str, Any]) -> bool:
    """Return whether the fields of a header have the right types and agree with each other."""
    try:
        header = msgspec.convert(fields, _Header)
        # The options and actions are parsed only to see whether that raises an error.
        recorded_options(fields["options"])
        for action in fields["actions"]:
            Action.parse(action)
    except msgspec.ValidationError, BadValue, UsageError:
        return False
    if has_large_number([fields["options"], fields["actions"]]):
        return False
    return _has_consistent_schedule(header)


def _has_consistent_schedule(header: _Header) -> bool:
    """Return whether the options that fix the schedule of a run agree with the rest of a header.

    A header has at most one of them: the `plan` of a search, the `attack` of an adversary, or the
    `lives` (incarnations) of real processes. A run with real processes must have `lives`.
    Only a run in steps can be taken over by a search.
    """
    if header.type != "stepping" and any(action.kind == TAKEOVER for action in header.actions):
        return False

    options = header.options
    has_plan = options.plan is not msgspec.UNSET
    has_attack = options.attack is not msgspec.UNSET

    if options.lives is not msgspec.UNSET:
        if has_plan or has_attack:
            return False
        if options.end is msgspec.UNSET:  # real processes also record their end time
            return False
        return all(incarnation.device < header.devices for incarnation in options.lives)
    uses_real_processes = header.type in ("process", "zeromq")
    if uses_real_processes:
        return False
    if options.attack is not msgspec.UNSET:
        return not has_plan and _is_valid_attack(options.attack, header)
    return True


def _is_valid_attack(stored_attack: dict[str, Any], header: _Header) -> bool:
    """Return whether a stored attack is well formed and suits the run that a header describes.

    An attack is the schedule and the faults that an adversary has chosen for a run.
    """
    try:
        attack = Attack.parse(stored_attack)
    except msgspec.ValidationError:
        return False
    in_rounds = header.type == "sync" or (header.type == "stepping" and header.options.synchronous)
    if in_rounds and attack.steps is not None:
        return False  # steps give each device its own clock, but rounds are shared by all
    return attack.is_valid_for(header.devices)
