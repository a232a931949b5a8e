"""Subjects of a violation: the values, messages and calls that it is about.

A property names them, and `emulators.why` follows them back to the lines of the program.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from typing import Any, NamedTuple

from emulators.trace.events import MESSAGE_KINDS, RawEvent

VALUE, MESSAGE, IGNORED, EVENT, CALL, MISSING, DEVICE = KINDS = (
    *("value", "message", "ignored", "event"),
    *("call", "missing", "device"),
)


class Subject(NamedTuple):
    """Something in a run of which one can ask why: made by the functions of this module.

    `path` has names and keys; that of a message begins with its serial number.
    """

    kind: str
    device: int | None
    path: tuple[Hashable, ...] = ()


Subjects = Subject | Iterable[Subject]
"""One subject or several, the most telling first."""


def value(device: int, attribute: str, *keys: Hashable) -> Subject:
    """Return a value of a device as a subject: ``value(1, "routing_table", 5)``.

    Each key is an index, the key of a dictionary, or the name of an attribute.
    """
    return Subject(VALUE, int(device), (attribute, *map(_hashable, keys)))


def message(sent: Any, field: str = "") -> Subject:
    """Return a message that should not have been sent, or not with that value of a field.

    It is given as an event, an envelope or a serial number.
    """
    return Subject(MESSAGE, None, (_serial_of(sent), *filter(None, [field])))


def ignored(sent: Any) -> Subject:
    """Return a message that should have had an effect on its receiver, or another one."""
    return Subject(IGNORED, None, (_serial_of(sent),))


def event(happened: RawEvent) -> Subject:
    """Return an event that should not have happened, such as an entry or a delivery."""
    kind, time, index, subject = happened
    return Subject(EVENT, index, (kind, time, *([subject[1]] if kind in MESSAGE_KINDS else [])))


def call(device: int | None, function: str, *arguments: Hashable) -> Subject:
    """Return the last call of a function of the program, and its result; None is any device.

    With `arguments`, in which lists are tuples, it is the last call that had these.
    """
    return Subject(
        CALL, None if device is None else int(device), (function, *map(_hashable, arguments))
    )


def missing(device: int | None, name: str) -> Subject:
    """Return a message that a device has not sent, or a method that it has not called.

    `name` is that of the class or of the method; None is any device.
    """
    return Subject(MISSING, None if device is None else int(device), (name,))


def device(index: int) -> Subject:
    """Return a device that does not go on: where it waits, and what could have woken it."""
    return Subject(DEVICE, int(index))


def as_subjects(about: Subjects) -> tuple[Subject, ...]:
    """Return one subject or several as a tuple. Raises `TypeError` for anything else."""
    given: Any = about
    is_single = isinstance(given, (Subject, str)) or not isinstance(given, Iterable)
    subjects = (given,) if is_single else tuple(given)
    found = tuple(subject for subject in subjects if isinstance(subject, Subject))
    if len(found) < len(subjects):
        raise TypeError('about takes subjects, such as about.value(1, "routing_table", 5)')
    return found


def _serial_of(sent: Any) -> int:
    if isinstance(sent, int):
        return sent
    envelope = sent[3] if isinstance(sent[0], str) else sent
    return int(envelope[1])


def _hashable(key: Any) -> Hashable:
    """Return a key with tuples for its lists; for one that still has no hash, its text."""
    key = tuple(map(_hashable, key)) if isinstance(key, (list, tuple)) else key
    return key if isinstance(key, Hashable) else repr(key)
