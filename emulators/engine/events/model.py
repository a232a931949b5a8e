"""The events of a run, their observers, and the trace that keeps all events in memory.

On the hot path an event is a plain tuple, a `RawEvent`. Only the framework's own observers get
those. All other observers, and anyone who reads a trace, get the named tuple `Event`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import compress, islice
from typing import Any, NamedTuple

from emulators.engine.events.envelopes import Envelope, as_envelope, new_tuple, open_envelope
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT, MESSAGE_FAULT_EVENTS
from emulators.MessageStub import MessageStub
from emulators.support.base.time_units import seconds
from emulators.support.base.usage_error import closest_match

RawEvent = tuple[str, int, Any, Any]
"""An `Event` as a plain tuple: kind, time, device, subject (for a message, a `RawEnvelope`)."""
AnyEvent = Any
"""The argument of a method that lectures may override. It is a `RawEvent` in the framework's
classes, and an `Event` in those of a lecture.
"""

EVENT_KINDS = (
    "send",  # a message leaves a device; subject: its envelope
    "receive",  # a device takes a message out of its inbox; subject: its envelope
    "undeliverable",  # the destination cannot be reached; subject: the envelope
    "round",  # a synchronous round begins; subject: its number
    "ask",  # a device has work to do in the critical section
    "enter",  # a device enters the critical section
    "leave",  # a device leaves the critical section
    "cut",  # a device records its state for a snapshot; subject: the number of the snapshot
    "log",  # a device writes a line; subject: the text
    "invoke",  # a client begins an operation; subject: its name, argument and key
    "respond",  # a client gets its response; subject: the result
    "refuse",  # the operation of a client has ended without any effect; subject: why, or None
    "todo",  # a part of the exercise is missing; subject: text, file, line
    "end",  # `run` of a device has returned
    "fail",  # a device failed; subject: the Failure
    "pick",  # the user chooses the next message; subject: its envelope
    *FAULT_BY_EVENT,  # a fault begins or ends: see below
    "swap",  # the timing model changes; subject: sync or async
    "request",  # a device starts on a request of the user; subject: what it is asked to do
    "live",  # the user switches the automatic clients off (True) or ends the live run (False)
    "idle",  # the run waits for the user; subject: why
)
"""All kinds of events. The kinds for faults come from `fault_kinds`, and have these subjects:

lose               the envelope, which may have a `reason`
duplicate          the envelope of the copy
delay              the envelope
corrupt            the envelope with the changed field, or the envelope of a forged message
partition, heal    the groups of devices
pause              how slow the device is, or None if it stands still
timeout            who causes it, or None for the user
switch             a text that says which threads of the device run before which
"""

SWITCHED_OFF = "off"
"""The subject of a `crash` that only keeps its device out of the run."""
SWITCHED_ON = "on"
"""The subject of the `restart` that ends such a crash."""

CALL = "call"
"""A device calls a method that a property watches. The subject is the name of the method with its
argument or result. `Observer.on_call` gets these events, but no trace stores them.
"""
INTERNAL_ERROR = "fault"
"""The framework or an observer has failed, and the subject is the `Failure`. `Observer.on_fault`
gets it. It is not an event of the run, and no trace stores it.
"""
FAULT_NOTICE = "fault_notice"
"""A fault that recordings have no event for. The subject is one of "hold", "release", "lie" and
"omit", and the envelope for the first two. No trace stores it.
"""
CHANGE = "change"
"""The attributes of a device have changed. Only properties get this event."""
QUIET = "quiet"
"""Nothing is in transit, and no device can act without a timeout. Only properties get this."""

CHANNEL_FAULT_KINDS = MESSAGE_FAULT_EVENTS | {"pick"}
"""The kinds of events that happen to a message in transit, without any device taking part."""
MESSAGE_KINDS = CHANNEL_FAULT_KINDS | {"send", "receive", "undeliverable"}
"""The kinds of events whose subject is an envelope."""
OPERATION_KINDS = frozenset({"invoke", "respond", "refuse"})

_STEP_KINDS = frozenset({"send", "receive", "undeliverable", "request", "timeout", "idle"})


def is_step_event(event: RawEvent) -> bool:
    """Return whether an event begins a step, the unit by which the user advances a run.

    A step begins with a message, a client's operation, a timeout, or the user's turn.
    """
    kind, _, _, subject = event
    if kind == "invoke":
        # An operation can declare that it is only a part of the current step.
        return getattr(subject, "is_step", True)
    return kind in _STEP_KINDS


def is_switch_off(event: RawEvent) -> bool:
    """Return whether an event is a crash that only keeps its device out of the run."""
    kind, _, _, subject = event
    return kind == "crash" and subject == SWITCHED_OFF


def is_caused_by_user(event: RawEvent, is_user_acting: bool) -> bool:
    """Return whether an event is the user's own action, rather than a consequence of one."""
    kind, _, _, subject = event
    is_triggered_timeout = kind == "timeout" and subject is None
    if kind == "request" or is_triggered_timeout:
        return True
    # A loss with a reason is the consequence of a crash or a partition.
    is_consequence = kind == "lose" and hasattr(subject, "reason")
    return is_user_acting and not is_consequence


class Event(NamedTuple):
    """Something that happened in a run.

    Properties, observers, adversaries, measures and suites all receive events in this form. These
    are the kinds:

    - `send`, `receive`: a message leaves a device, or a device takes it out of its inbox.
    - `undeliverable`: a message is addressed to a device that cannot be reached.
    - `round`: a synchronous round starts. The subject is its number.
    - `ask`, `enter`, `leave`: a device wants to enter the critical section, enters it, or leaves
      it.
    - `invoke`, `respond`, `refuse`: a client starts or ends an operation. The subject of `invoke`
      is the operation's name, argument and key. The subject of `respond` is the result, and the
      subject of `refuse` is the reason.
    - `cut`: a device records its state. The subject is the number of the snapshot.
    - `log`: a device writes a line. The subject is the text.
    - `todo`: a device reaches an unfinished part. The subject is the text, the file and the line.
    - `end`, `fail`: the `run` of a device returns, or a device fails. The subject of `fail` is the
      `Failure`.
    - `lose`, `duplicate`, `delay`, `corrupt`: a fault affects a message.
    - `crash`, `restart`, `pause`, `resume`, `timeout`: a fault affects a device, or the device
      recovers from one. If a scenario only switches a device off, the subject of `crash` is
      `"off"`, and that of `restart` is `"on"`.
    - `partition`, `heal`: a partition starts or heals. The subject is the groups of devices.
    - `switch`: the threads of a device run in a different order.
    - `pick`, `swap`, `request`, `live`, `idle`: while stepping, the user picks the next message,
      changes the type of network, makes a request, or starts or ends a live run. `idle` means that
      the run is waiting for the user.
    - `call`: the program calls a method that a property lists in `calls`. The subject is the name
      of the method with its argument or result. Traces do not store these events.
    - `change`, `quiet`: the attributes of a device have changed, or the network has become quiet.
      Only properties receive these events.
    """

    kind: str
    """The kind of event, such as `"send"`."""
    time: int
    """The virtual time in ticks, which are microseconds."""
    device: int | Any  # not `int | None`: the kind tells which, so callers need no check
    """The index of the device, or None for an event without one."""
    subject: Any
    """Additional details, which depend on the kind of event."""

    @property
    def seconds(self) -> float:
        """The virtual time in seconds."""
        return seconds(self.time)

    @property
    def envelope(self) -> Envelope | Any:
        """The `Envelope` of the message, or None for an event without a message."""
        return as_envelope(self.subject) if self.kind in MESSAGE_KINDS else None

    @property
    def message(self) -> MessageStub | Any:
        """A new copy of the message, or None for an event without a message."""
        return open_envelope(self.subject) if self.kind in MESSAGE_KINDS else None


class _MessageEvent(Event):
    """An event whose subject is already an `Envelope`, so that `envelope` needs no call."""

    __slots__ = ()
    envelope = vars(Event)["subject"]  # a second name for the same tuple field

    def __repr__(self) -> str:
        # Users should see `Event(...)`, not the name of this private class.
        return repr(Event(*self))


def as_event(event: RawEvent) -> Event:
    """Convert a raw event to an `Event`, and its envelope, if it has one, to an `Envelope`."""
    # Hot path: `new_tuple` avoids the slower constructors of the named tuples.
    kind, time, device, subject = event
    if kind in MESSAGE_KINDS:
        if type(subject) is tuple:  # a raw envelope
            return new_tuple(_MessageEvent, (kind, time, device, new_tuple(Envelope, subject)))
        if isinstance(subject, Envelope):
            return new_tuple(_MessageEvent, event)
    return new_tuple(Event, event)


class Observer:
    """The base class of observers, which define ``on_<kind>(event)`` for the kinds that they need.

    All methods are optional, and none may change the run. `on_event` gets every event, before the
    method for its kind does. `on_call` gets the method calls that a property watches.
    """

    on_event: Callable[[AnyEvent], Any]


Listeners = dict[str, list[Callable[[RawEvent], Any]]]
"""The methods of observers to call for each kind of event."""


def is_framework_class(kind: type) -> bool:
    """Return whether the class `kind` is defined in the framework's package, `emulators`."""
    return kind.__module__.startswith("emulators.")


_EVENT_FIELD_COUNT = len(Event._fields)


class Trace(Observer):
    """An observer that keeps all events of a run, in order.

    Pass one in `observers=[trace]`. Afterward you can iterate over it, index it, and take its
    `len`. Each item is an `Event`.

    Any other object can be an observer too. Give it a method such as `on_send(self, event)` for
    each kind of event that it needs, or `on_event` for all of them. An observer must not change the
    run. If one of its methods raises an exception, that method is not called again, the run
    continues, and `failures` has a report that names the observer.
    """

    def __init__(self) -> None:
        # The four fields of each event follow one another in one flat list. With a tuple for each
        # event, the garbage collector would take a fifth of the run's time.
        self._flat_events: list[Any] = []
        self.on_event = self._flat_events.extend

    def __len__(self) -> int:
        return len(self._flat_events) // _EVENT_FIELD_COUNT

    def __getitem__(self, number: int) -> Event:
        if number < 0:
            number += len(self)
        if not 0 <= number < len(self):
            raise IndexError(f"the trace has {len(self)} events")
        start = number * _EVENT_FIELD_COUNT
        return as_event(tuple(self._flat_events[start : start + _EVENT_FIELD_COUNT]))

    def __iter__(self) -> Iterator[Event]:
        return map(as_event, self._iter_raw_events())

    def _iter_raw_events(self) -> Iterator[RawEvent]:
        fields = iter(self._flat_events)
        return zip(fields, fields, fields, fields, strict=True)

    def of(self, *kinds: str) -> Iterator[Event]:
        """Return the events of the given kinds, in order. An unknown kind is a `ValueError`."""
        for kind in kinds:
            if kind not in EVENT_KINDS:
                similar = closest_match(str(kind), EVENT_KINDS)
                advice = (
                    f"did you mean {similar!r}?" if similar else f"use {', '.join(EVENT_KINDS)}"
                )
                raise ValueError(f"a trace has no events of the kind {kind!r}; {advice}")
        # Traces are long, so the filtering is left to iterators that run in C.
        kind_of_each_event = islice(self._flat_events, 0, None, _EVENT_FIELD_COUNT)
        is_wanted = map(frozenset(kinds).__contains__, kind_of_each_event)
        return map(as_event, compress(self._iter_raw_events(), is_wanted))
