"""Shape of the header of a recording, by which a damaged one is known before anything runs."""

from __future__ import annotations

from typing import Annotated, Any, Literal

import msgspec

from emulators.base.input_limits import MAX_DEVICES, MAX_DURATION, has_large_number
from emulators.base.usage_error import UsageError
from emulators.options.declaration import options_of
from emulators.options.run_options import ConfigOptions
from emulators.options.values import BadValue
from emulators.scenarios.actions import Action
from emulators.scenarios.attack import Attack

_Count = Annotated[int, msgspec.Meta(ge=0)]
_Limit = Annotated[float, msgspec.Meta(ge=0)]
_Time = Annotated[float, msgspec.Meta(ge=0, le=MAX_DURATION)]
_Channels = list[tuple[_Count, _Count]] | None


class _Plan(msgspec.Struct, forbid_unknown_fields=True):
    bounds: tuple[_Count | None, bool, Annotated[int, msgspec.Meta(ge=1)]]
    losses: _Count = 0
    duplicates: _Count = 0
    crashes: _Count = 0
    moves: _Count | None = None
    where: tuple[_Channels, _Channels, list[_Count] | None] = (None, None, None)
    restarts: _Count = 0
    thread_switches: bool = False


class StoredAction(msgspec.Struct, array_like=True, forbid_unknown_fields=True):
    """An action as a recording has it."""

    step: _Count
    kind: str
    subject: _Count
    details: dict[str, Any] = {}


class _Life(msgspec.Struct, array_like=True, forbid_unknown_fields=True):
    device: _Count
    number: _Count
    began: _Count
    killed: _Count | None
    entries: _Count
    kept: Annotated[str, msgspec.Meta(pattern=r"\A(?:[0-9a-f]{2})*\Z")] = ""


EventKey = tuple[str, int, int | None, int | None]
"""Kind, time and device of an event, and the number of its message if it has one."""


StoredSubject = tuple[str, int | None, tuple[str, ...]]
"""Kind and device of a subject, and each key of its path as Python writes it."""


class StoredViolation(msgspec.Struct, frozen=True, omit_defaults=True):
    """A violation as a recording keeps it, with the digest of the `program` that has it.

    `calls` has the method and the value, as text, of each call among the `events`.
    """

    name: str
    sentence: str
    reason: str
    hint: str
    events: tuple[EventKey, ...]
    at_end: bool
    program: str
    about: tuple[StoredSubject, ...] = ()
    changed: int | None = None
    calls: tuple[tuple[str, str], ...] = ()


class _Options(msgspec.Struct):
    fifo: bool | Literal["kept"] = False
    latency: tuple[_Time, _Time] = (0.0, 0.0)
    synchronous: bool = True
    steps: _Count | None = None
    rounds: _Limit | None = None
    time: Annotated[float, msgspec.Meta(ge=0, le=1e100)] | None = None
    messages: _Limit | None = None
    network: dict[str, Any] | None = None
    plan: _Plan | msgspec.UnsetType = msgspec.UNSET
    attack: dict[str, Any] | msgspec.UnsetType = msgspec.UNSET
    lives: list[_Life] | msgspec.UnsetType = msgspec.UNSET
    end: _Count | msgspec.UnsetType = msgspec.UNSET
    follow: bool = False
    first_release: bool = False
    second_release: bool = False
    third_release: bool = False
    must_end: bool = False
    operation_steps: bool = False
    file: str = ""
    course: str = ""
    finding: StoredViolation | msgspec.UnsetType = msgspec.UNSET


class _Header(msgspec.Struct):
    type: Literal["sync", "async", "stepping", "process", "zeromq"]
    devices: Annotated[int, msgspec.Meta(ge=2, le=MAX_DEVICES)]
    options: _Options
    actions: list[StoredAction]


SCHEMA_KEYS = frozenset(_Options.__struct_fields__)
"""Keys with a shape of their own. Any other option of a run is checked as it is declared."""


def recorded_options(recorded: dict[str, Any]) -> dict[str, Any]:
    """Return the `ConfigOptions` that a header has, by their names. Raises `BadValue`."""
    found = {}
    for name, option in options_of(ConfigOptions).items():
        if option.key in recorded:
            value = recorded[option.key]
            value = tuple(value) if isinstance(value, list) else value
            found[name] = value if option.key in SCHEMA_KEYS else option.parse(value)
    return found


def is_valid_header(fields: dict[str, Any]) -> bool:
    """Return whether the fields of a header have the right types, and fit together."""
    try:
        header = msgspec.convert(fields, _Header)
        recorded_options(fields["options"])
        for action in fields["actions"]:
            Action.parse(action)
    except (msgspec.ValidationError, BadValue, UsageError):
        return False
    options, lives = header.options, header.options.lives
    if has_large_number([fields["options"], fields["actions"]]):
        return False
    is_real = header.type in ("process", "zeromq")
    if options.plan is not msgspec.UNSET and (is_real or lives is not msgspec.UNSET):
        return False
    if options.attack is not msgspec.UNSET and not _is_attack(options.attack, header):
        return False
    if lives is msgspec.UNSET:
        return not is_real
    return options.end is not msgspec.UNSET and all(life.device < header.devices for life in lives)


def _is_attack(plain: dict[str, Any], header: _Header) -> bool:
    try:
        attack = Attack.parse(plain)
    except msgspec.ValidationError:
        return False
    options = header.options
    is_simulated = options.plan is msgspec.UNSET and options.lives is msgspec.UNSET
    in_rounds = header.type == "sync" or (header.type == "stepping" and options.synchronous)
    return (
        is_simulated
        and attack.is_valid_for(header.devices)
        and (attack.steps is None or not in_rounds)
    )
