"""The subjects of a violation: the values, messages and calls that it is about.

A property names them, and `emulators.views.explanation` traces them back to the lines of the
program.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from typing import Any, NamedTuple

from emulators.engine.events.envelopes import as_envelope
from emulators.engine.events.model import MESSAGE_KINDS, RawEvent
from emulators.engine.events.value_text import format_value

VALUE = "value"
MESSAGE = "message"
IGNORED = "ignored"
EVENT = "event"
CALL = "call"
MISSING = "missing"
DEVICE = "device"
SUBJECT_KINDS = (VALUE, MESSAGE, IGNORED, EVENT, CALL, MISSING, DEVICE)

_MAX_CALL_LENGTH = 200


class Subject(NamedTuple):
    """The return type of the functions in this namespace: something in a run that a report can
    explain.
    """

    kind: str
    device: int | None
    path: tuple[Hashable, ...] = ()
    """Names and keys. For a message, the first is its serial number."""


Subjects = Subject | Iterable[Subject]
"""One subject, or several with the most informative one first."""


def value(device: int, attribute: str, *keys: Hashable) -> Subject:
    """Name an incorrect value in a device, as in `about.value(1, "routing_table", 5)`.

    Each key is an index, a dictionary key or an attribute name that leads further into the value.
    The report shows what wrote the value, or what kept it from being written.
    """
    return Subject(VALUE, int(device), (attribute, *map(_to_hashable, keys)))


def message(sent: Any, field: str = "") -> Subject:
    """Name a message that should not have been sent, or not with that value in `field`.

    Pass the message as an event, an envelope or a serial number. The report shows why it was sent.
    If this is the first subject and has a `field`, the report also looks for the step that last
    wrote any state from which the message was computed.
    """
    serial = _serial_of(sent)
    return Subject(MESSAGE, device=None, path=(serial, field) if field else (serial,))


def ignored(sent: Any, *keys: Hashable) -> Subject:
    """Name a message that should have had an effect on its receiver, or a different effect.

    The report shows what the receiver did with it. If the message has many items, a key such as a
    word says which of them matters, and a loop over them is then shown in that turn.
    """
    return Subject(IGNORED, device=None, path=(_serial_of(sent), *map(_to_hashable, keys)))


def event(happened: RawEvent) -> Subject:
    """Name any other event that should not have happened, such as an entry or a delivery.

    The report shows what led to it.
    """
    kind, time, index, subject = happened
    if kind in MESSAGE_KINDS:
        return Subject(EVENT, index, (kind, time, as_envelope(subject).serial))
    if kind == CALL:  # A device may make several calls at the same time.
        return Subject(EVENT, index, (kind, time, format_value(subject, _MAX_CALL_LENGTH)))
    return Subject(EVENT, index, (kind, time))


def call(device: int | None, function: str, *arguments: Hashable) -> Subject:
    """Name the last call of a function of the program, as in `about.call(1, "is_complete")`.

    With `arguments`, it is the last call with those arguments. Pass lists as tuples. A `device` of
    None means any device. The report shows how the call arrived at its result.
    """
    index = None if device is None else int(device)
    return Subject(CALL, index, (function, *map(_to_hashable, arguments)))


def missing(device: int | None, name: str) -> Subject:
    """Name a message class that a device has not sent, or a method that it has not called.

    An example is `about.missing(1, "Grant")`. A `device` of None means any device. The report shows
    the conditions that prevented the send or the call.
    """
    index = None if device is None else int(device)
    return Subject(MISSING, index, (name,))


def device(index: int) -> Subject:
    """Name a device that is stuck.

    The report shows where it is waiting, and what could have woken it.
    """
    return Subject(DEVICE, int(index))


def without_call_text(subject: Subject) -> Subject:
    """Return a subject as recordings store it, where a call event has only its kind and time."""
    is_call_event = subject.kind == EVENT and subject.path[:1] == (CALL,)
    return subject._replace(path=subject.path[:2]) if is_call_event else subject


def as_subjects(about: Subjects) -> tuple[Subject, ...]:
    """Return one subject or several as a tuple. Raises `TypeError` for anything else."""
    argument: Any = about  # It comes from a user, and may be of any type.
    is_single = isinstance(argument, (Subject, str)) or not isinstance(argument, Iterable)
    subjects = (argument,) if is_single else tuple(argument)
    if not all(isinstance(subject, Subject) for subject in subjects):
        raise TypeError('about takes subjects, such as about.value(1, "routing_table", 5)')
    return subjects


def _serial_of(sent: Any) -> int:
    """Return the serial number of a message that is given as an event, an envelope or a number."""
    if isinstance(sent, int):
        return sent
    is_event = isinstance(sent[0], str)  # An event starts with its kind, an envelope with a time.
    if is_event:
        _, _, _, envelope = sent
    else:
        envelope = sent
    return int(as_envelope(envelope).serial)


def _to_hashable(key: Any) -> Hashable:
    """Make a key hashable: lists become tuples, and other unhashable values become their `repr`."""
    if isinstance(key, (list, tuple)):
        return tuple(map(_to_hashable, key))
    return key if isinstance(key, Hashable) else repr(key)
