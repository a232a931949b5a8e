"""Subjects of a violation: the values, messages and calls that it is about.

A property names them, and `emulators.explanation` follows them back to the lines of the program.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from typing import Any, NamedTuple

from emulators.events.model import MESSAGE_KINDS, RawEvent

VALUE, MESSAGE, IGNORED, EVENT, CALL, MISSING, DEVICE = SUBJECT_KINDS = (
    *("value", "message", "ignored", "event"),
    *("call", "missing", "device"),
)


class Subject(NamedTuple):
    """The return type of the functions in this namespace: something in a run that a report can
    explain.
    """

    kind: str
    device: int | None
    path: tuple[Hashable, ...] = ()
    """Names and keys. For a message, the first is its serial number."""


Subjects = Subject | Iterable[Subject]
"""One subject or several, the most telling first."""


def value(device: int, attribute: str, *keys: Hashable) -> Subject:
    """Name an incorrect value in a device, as in `about.value(1, "routing_table", 5)`.

    Each key is an index, a dictionary key or an attribute name that leads further into the value.
    The report shows what wrote the value, or what kept it from being written.
    """
    return Subject(VALUE, int(device), (attribute, *map(_hashable, keys)))


def message(sent: Any, field: str = "") -> Subject:
    """Name a message that should not have been sent, or not with that value in `field`.

    Pass the message as an event, an envelope or a serial number. The report shows why it was sent.
    """
    return Subject(MESSAGE, None, (_serial_of(sent), *filter(None, [field])))


def ignored(sent: Any) -> Subject:
    """Name a message that should have had an effect on its receiver, or a different effect.

    The report shows what the receiver did with it.
    """
    return Subject(IGNORED, None, (_serial_of(sent),))


def event(happened: RawEvent) -> Subject:
    """Name any other event that should not have happened, such as an entry or a delivery.

    The report shows what led to it.
    """
    kind, time, index, subject = happened
    return Subject(EVENT, index, (kind, time, *([subject[1]] if kind in MESSAGE_KINDS else [])))


def call(device: int | None, function: str, *arguments: Hashable) -> Subject:
    """Name the last call of a function of the program, as in `about.call(1, "is_complete")`.

    With `arguments`, it is the last call with those arguments. Pass lists as tuples. A `device` of
    None means any device. The report shows how the call arrived at its result.
    """
    return Subject(
        CALL, None if device is None else int(device), (function, *map(_hashable, arguments))
    )


def missing(device: int | None, name: str) -> Subject:
    """Name a message class that a device has not sent, or a method that it has not called.

    An example is `about.missing(1, "Grant")`. A `device` of None means any device. The report shows
    the conditions that prevented the send or the call.
    """
    return Subject(MISSING, None if device is None else int(device), (name,))


def device(index: int) -> Subject:
    """Name a device that is stuck.

    The report shows where it is waiting, and what could have woken it.
    """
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
