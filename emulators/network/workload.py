"""Workload of a lecture: the requests that a person can make, and its automatic clients."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from types import MappingProxyType
from typing import Any, NamedTuple

_NOTHING: Mapping[str, Any] = MappingProxyType({})

Devices = tuple[str, ...] | Callable[[Any], bool]
"""Some devices: the names of their classes, or a function that says whether a device is one."""
Suggestions = Sequence[int | float | str] | Callable[[Any], Sequence[int | float | str]]
"""Values to offer one after the other, or a function that returns them for a device."""


class ClientRequest(NamedTuple):
    """A request that a person can make of a device while stepping, such as to submit a command."""

    do: Callable[..., object]
    """Gets the device and the values. It runs as a task of that device, and may send and wait.
    If it returns a text, the device logs it."""
    values: Mapping[str, Suggestions] = _NOTHING
    """The name of each value, with suggestions. What is typed must be of their type."""
    to: Devices | None = None
    """The devices that take it, if not all."""
    words: str = ""
    """What the device is asked to do, as in ``put {value} under {key}``. By default the name of the
    request and its values."""
    refuses: Callable[..., str] | None = None
    """Gets what `do` would get; returns why that cannot be done, or an empty text. It is asked
    again when the device begins with the request."""
    only_live: bool = False
    """Whether the automatic clients have to be off. That is so for all of `Workload.clients`."""
    begins_run: bool = False
    """Whether a run that is live from its beginning stands still until this request is made."""
    before_run: bool | None = None
    """Whether it is only taken while the run stands still so; by default if it `begins_run`."""

    @property
    def is_early(self) -> bool:
        """Whether it is too late for it once the run has begun."""
        return self.begins_run if self.before_run is None else self.before_run


class MadeRequest(NamedTuple):
    """A request that a device has begun to carry out for a person."""

    device: int
    name: str
    values: tuple[Any, ...]


class Workload(NamedTuple):
    """The work that comes from outside an algorithm. A live run has only that of a person."""

    requests: Mapping[str, ClientRequest] = _NOTHING
    """By the word that is typed."""
    clients: Devices = ()
    """The devices whose `run` only makes work. In a live run they wait for requests instead."""
    stop: Callable[[Any], object] | None = None
    """Switches off the work that a device makes for itself. It gets each device of a live run."""
    constants: Mapping[str, Any] = _NOTHING
    """Values for constants of the exercise with which it makes no work, where it has them."""
    from_start: bool = False
    """Whether a run can only be live from its beginning. That is so if there are `constants`."""
    waives: tuple[str, ...] = ()
    """The promises besides ``termination`` that count on the automatic work, and are not judged."""
    idle: Callable[[Any], object] | None = None
    """What one of the `clients` does again and again between requests; it has to wait. By default
    the device drops the messages that arrive."""
    finish: Callable[[Any], object] | None = None
    """What follows the last request, when a live run is ended. It runs as a task of each device."""
    quiet_after: float | None = None
    """Virtual seconds without a step after which a live run waits, although its devices still
    change, as those do that count rounds."""

    @property
    def waived(self) -> tuple[str, ...]:
        """The promises that a live run may break, with ``termination`` if work is switched off."""
        switches_off = self.clients or self.stop or self.constants
        return ("termination", *self.waives) if switches_off else self.waives

    @property
    def needs_start(self) -> bool:
        """Whether a run has to begin again to be live."""
        return self.from_start or bool(self.constants)


def is_among(device: object, devices: Devices) -> bool:
    """Return whether a device is one of some."""
    if callable(devices):
        return bool(devices(device))
    return any(kind.__name__ in devices for kind in type(device).__mro__)
