"""Events of a run, messages in transit, and the trace that keeps all events in memory.

On the fast path, events and envelopes are plain tuples: `RawEvent` and `RawEnvelope`. Only the
framework's own observers get those. All others get the named tuples `Event` and `Envelope`, and so
does whoever reads a trace. Messages are copied when they are sent and again when they are received:
sender, trace and receiver never share an object that can change.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import compress, islice
from typing import Any, NamedTuple

from emulators.events.envelopes import Envelope, as_envelope, new_tuple, open_envelope
from emulators.kernel.time_units import seconds
from emulators.MessageStub import MessageStub
from emulators.scenarios.fault_kinds import FAULT_BY_EVENT

RawEvent = tuple[str, int, Any, Any]
"""An `Event` as a plain tuple: kind, time, device, subject (for a message, a `RawEnvelope`)."""
AnyEvent = Any
"""What a method gets that lectures may replace: a `RawEvent`, but in their classes an `Event`."""

EVENT_KINDS = (
    "send",  # a message leaves a device; subject: its envelope
    "receive",  # a device takes a message out of its inbox; subject: its envelope
    "undeliverable",  # a message is addressed to nobody; subject: its envelope
    "round",  # a synchronous round begins; subject: its number
    "ask",  # a device has work to do in the critical section
    "enter",  # a device enters the critical section
    "leave",  # a device leaves the critical section
    "cut",  # a device records its state for a snapshot; subject: the number of the snapshot
    "log",  # a device writes a line; subject: the text
    "invoke",  # a client begins an operation; subject: its name, argument and key
    "respond",  # a client has its answer; subject: the result
    "refuse",  # the operation of a client has ended without any effect; subject: why, or None
    "todo",  # a part of the exercise is missing; subject: text, file, line
    "end",  # `run` of a device has returned
    "fail",  # a device failed; subject: the Failure
    "pick",  # a person chooses the next message; subject: its envelope
    *FAULT_BY_EVENT,  # a fault begins or ends: see below
    "swap",  # the timing model changes; subject: sync or async
    "request",  # a device begins with the request of a person; subject: what it is asked to do
    "live",  # a person switches the automatic clients off, or ends that run; subject: True, False
    "idle",  # a live run waits for the person; subject: why
)
"""The kinds of events. Those of faults come from the table of fault kinds, and have these subjects:

lose               the envelope, perhaps with a `reason`
duplicate          the envelope of the copy
delay              the envelope
corrupt            the envelope, with the field that was replaced; or that of a made-up message
partition, heal    the groups of devices
pause              how slow the device is, or None if it stands still
timeout            who causes it, or None for a person
switch             which threads of the device run before which, in words
"""
CALL = "call"
"""Kind of a method call of a device that a property wants to see, as `Observer.on_call` gets it.
The subject is the name of the method with its argument or result. No trace keeps such calls."""
INTERNAL_ERROR = "fault"
"""Kind of a fault of the framework or of an observer, as `Observer.on_fault` gets it. The subject
is the `Failure`. It is no event of the run, and no trace keeps it."""
CHANGE, QUIET = "change", "quiet"
"""Kinds that only a property is told of: attributes of a device have other values than before;
nothing is in transit, and no device can act without a timeout."""
CHANNEL_FAULT_KINDS = frozenset(
    {"pick", *(event for event, fault in FAULT_BY_EVENT.items() if fault.affects_message)}
)
"""The kinds of events that happen to a message on its way, and that no device takes part in."""
MESSAGE_KINDS = CHANNEL_FAULT_KINDS | {"send", "receive", "undeliverable"}
"""The kinds of events whose subject is an envelope."""


_STEP_KINDS = frozenset({"send", "receive", "undeliverable", "request", "timeout", "idle"})


def is_step_event(event: RawEvent) -> bool:
    """Return whether an event begins a step: a message, an operation, or a person's turn."""
    kind = event[0]
    return kind in _STEP_KINDS or (kind == "invoke" and getattr(event[3], "is_step", True))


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
      recovers from one.
    - `partition`, `heal`: a partition starts or heals. The subject is the groups of devices.
    - `switch`: the threads of a device run in a different order.
    - `pick`, `swap`, `request`, `live`, `idle`: while stepping, the user picks the next message,
      changes the type of network, makes a request, or starts or ends a live run. `idle` means that
      a live run is waiting for the user.
    - `call`: the program calls a method that a property lists in `calls`. The subject is the name
      of the method with its argument or result. Traces do not store these events.
    - `change`, `quiet`: the attributes of a device have changed, or the network has become quiet.
      Only properties receive these events.
    """

    kind: str
    """The kind of event, such as `"send"`."""
    time: int
    """The virtual time in ticks, which are microseconds."""
    device: int | Any  # or None, but the kind says when: nobody has to ask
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
    """Event whose subject is an `Envelope` already, so that reading it costs no call."""

    __slots__ = ()
    envelope = vars(Event)["subject"]

    def __repr__(self) -> str:
        return repr(Event(*self))


def as_event(event: RawEvent) -> Event:
    """Return an event with named fields, and so its envelope, if it has one."""
    kind, time, device, subject = event
    if type(subject) is tuple and kind in MESSAGE_KINDS:
        return new_tuple(_MessageEvent, (kind, time, device, new_tuple(Envelope, subject)))
    is_named = kind in MESSAGE_KINDS and isinstance(subject, Envelope)
    return new_tuple(_MessageEvent if is_named else Event, event)


class Observer:
    """Base class of observers: they implement ``on_<kind>(event)`` for some kinds of events.

    All methods are optional, and none may change the run. `on_event` gets every event, before the
    method of its kind. `on_call` gets method calls that a property wants to see.
    """

    on_event: Callable[[AnyEvent], Any]


Listeners = dict[str, list[Callable[[RawEvent], Any]]]
"""The methods of observers to call for each kind of event."""


def is_framework_class(kind: type) -> bool:
    """Return whether a class is defined in the framework."""
    return kind.__module__.startswith("emulators.")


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
        # The four parts of each event follow one another in a single list. As separate objects,
        # events would make the garbage collector take a fifth of the run.
        self._parts: list[Any] = []
        self.on_event = self._parts.extend

    def __len__(self) -> int:
        return len(self._parts) // 4

    def __getitem__(self, number: int) -> Event:
        if number < 0:
            number += len(self)
        if not 0 <= number < len(self):
            raise IndexError(f"the trace has {len(self)} events")
        return as_event(tuple(self._parts[4 * number : 4 * number + 4]))

    def __iter__(self) -> Iterator[Event]:
        return map(as_event, self._raw())

    def _raw(self) -> Iterator[RawEvent]:
        flat = iter(self._parts)
        return zip(flat, flat, flat, flat, strict=True)

    def of(self, *kinds: str) -> Iterator[Event]:
        """Return the events of the given kinds, in order."""
        wanted = map(frozenset(kinds).__contains__, islice(self._parts, 0, None, 4))
        return map(as_event, compress(self._raw(), wanted))
