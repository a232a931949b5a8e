"""Environment of a device that runs alone: each message, draw or wait is a request to the search.

The search suspends the device at a request, and continues it with each possible response. What the
device does between two requests are its outputs.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterable, Mapping
from math import ceil
from types import MappingProxyType
from typing import Any, NamedTuple

from emulators.EmulatorStub import EmulatorStub
from emulators.errors import SourceLocation
from emulators.explore.device_fingerprint import Encoder
from emulators.explore.suspended_frame import NotComparable, analysis_of, is_stack_readable
from emulators.kernel.scheduler import Scheduler, Timer
from emulators.kernel.time_units import ROUND, seconds, ticks
from emulators.Medium import CallMedium, Medium
from emulators.MessageStub import MessageStub
from emulators.network.byzantine import Byzantine
from emulators.network.topology import Graph
from emulators.simulation.port import check_message
from emulators.simulation.untimed import OF_LENGTH, OF_WORK, Bounds, representative
from emulators.trace.events import (
    CALL,
    RawEnvelope,
    all_immutable,
    copy_message_fields,
    has_slots,
    open_envelope,
)

Request = tuple[Any, ...]
"""What a task of a device waits for: a word, and for random draws the numbers of alternatives."""
BEGIN: Request = ("begin",)
RECEIVE: Request = ("receive",)
RECEIVE_ALL: Request = ("receive all",)
FIRST: Request = ("first",)
NEXT: Request = ("next",)
LISTEN: Request = ("listen",)
LISTEN_FOR_A_TIME: Request = ("listen", "for a time")
RECEIVE_FROM, LISTEN_FROM = "receive from", "listen from"
"""Words of requests for a message of certain senders, whose indices follow."""
WAIT: Request = ("wait",)
PARKED: Request = ("parked",)
OVER: Request = ("over",)

TASKS = 64
"""A response code times this number, plus the place of a task, is the response for that task."""
NOTHING, GO, ALARM, DRAWN = -1, -2, -3, -4
"""Response codes that are no message. Codes of draws count down from `DRAWN`, the first
alternative.
"""
SEVERAL = -1_000_000
"""The first response code for several messages at once, in an order; they count down from here."""


class Output(NamedTuple):
    """One event that a device causes, such as a send: its kind and its subject."""

    kind: str
    subject: Any = None


class Sent(NamedTuple):
    """Subject of a ``send`` event: the content of a message at the moment of sending."""

    destination: Any
    cls: type[MessageStub]
    fields: dict[str, Any]


class Failed(NamedTuple):
    """Subject of a ``fail`` event: the problem and where it happened."""

    problem: str
    place: SourceLocation | None
    hint: str


class MessageTable:
    """Table of all different messages that were sent in a search; each has a number."""

    def __init__(self) -> None:
        self._numbers: dict[Any, int] = {}
        self.envelopes: list[RawEnvelope] = []
        self.senders: list[int] = []
        self.destinations: list[int] = []
        self.keys: list[Any] = []
        self.origins: list[tuple[Any, ...]] = []
        self._batch_numbers: dict[tuple[int, ...], int] = {}
        self._batches: list[tuple[int, ...]] = []

    def batch(self, messages: tuple[int, ...]) -> int:
        """Return the number that stands for several messages received at once, in this order."""
        number = self._batch_numbers.get(messages)
        if number is None:
            number = self._batch_numbers[messages] = len(self._batches)
            self._batches.append(messages)
        return SEVERAL - number

    def received(self, code: int) -> tuple[int, ...]:
        """Return the numbers of the messages that a response of the search stands for."""
        if code >= 0:
            return (code,)
        return self._batches[SEVERAL - code] if code <= SEVERAL else ()

    def number(self, sender: int, sent: Sent, origin: tuple[Any, ...], serial: int = 0) -> int:
        """Return the number of a message; messages with equal contents have the same number.

        `origin` is the step that sent the message: device, state, stimulus, place among the
        outputs. It identifies a message that cannot be compared. A `serial` number makes each
        message different.
        """
        encoder = Encoder()
        try:
            encoder.put(sent.fields)
            content: tuple[Any, ...] = (sent.destination, sent.cls, *encoder.tokens)
        except NotComparable:
            content = ("opaque", *origin)
        key = (sender, serial, *content)
        number = self._numbers.get(key)
        if number is None:
            number = self._numbers[key] = len(self.envelopes)
            self.keys.append(key)
            self.origins.append(origin)
            self.senders.append(sender)
            self.destinations.append(sent.destination)
            fields, serial = sent.fields, serial or number + 1
            plain = all_immutable(map(type, fields.values())) and not has_slots(sent.cls)
            self.envelopes.append((0, serial, sender, sent.destination, sent.cls, fields, plain, 0))
        return number


class ProgramModel(NamedTuple):
    """Configuration that all devices of a search have in common.

    Messages that are equal are different where they are `numbered`. The state of a device includes
    its clock where it is `clocked`, and all of its attributes, also at its end, where it is
    `watched`. In `lazy` loops over all messages, each message is chosen when the loop gets to it.
    Only with `several` a device may have several tasks or timers. `graph` is the topology, None a
    complete one; `liars` are the byzantine devices. `open_parts` gets what is not implemented yet.
    """

    kind: Callable[[int, int, Medium], Any]
    devices: int
    medium: type[Medium] = Medium
    bounds: Bounds = Bounds()
    synchronous: bool = False
    numbered: bool = False
    clocked: bool = False
    watched: bool = False
    lazy: bool = False
    several: bool = False
    graph: Graph | None = None
    liars: Mapping[int, Byzantine] = MappingProxyType({})
    open_parts: dict[str, None] | None = None


class DeviceEnvironment(EmulatorStub):
    """Replaces the emulator for a device that runs alone: the search answers its calls."""

    program: ProgramModel
    index: int
    scheduler: IsolatedScheduler
    past_responses: list[Any]
    requests: dict[Any, Request]
    liar: Any
    dead: int

    def __init__(self) -> None:
        self.done_work = 0
        self.sent = 0
        self.in_critical_section = False
        self.rounds_left = 0
        self.unsupported = ""
        self.has_read_clock = False
        self.in_lazy_loop = False

    def query(self, request: Request) -> Any:
        """Suspend the running task until the search responds; return the response."""
        raise NotImplementedError

    def tell(self, kind: str, subject: Any = None) -> None:
        """Record an event of the device, such as a send, for the search."""
        raise NotImplementedError

    def queue(self, index: int, message: MessageStub) -> None:
        """Send a message of the device; a byzantine device may change it."""
        if self.dead:
            self.query(WAIT)
        if self.liar is None:
            self._send(message)
            return
        check_message(message)
        private = (0, 0, 0, None, type(message), copy_message_fields(message), False, 0)
        for said in self.liar.sends(open_envelope(private)):
            self._send(said)

    def _send(self, message: MessageStub) -> None:
        self.sent += 1
        if self.past_responses:
            return
        check_message(message)
        fields = copy_message_fields(message)
        destination = fields.get("_destination")
        known = isinstance(destination, int) and self._reaches(destination)
        subject = Sent(destination, type(message), fields)
        self.tell("send" if known else "undeliverable", subject)

    def _reaches(self, destination: int) -> bool:
        graph = self.program.graph
        if graph is None or destination == self.index:
            return 0 <= destination < self.program.devices
        return destination in graph.neighbors[self.index]

    def dequeue(self, index: int) -> MessageStub | None:
        """Receive a message, or None; the search decides which of them."""
        return self._opened(self.query(RECEIVE))

    def receive_all(self) -> Iterable[MessageStub]:
        """Return all messages that have arrived, in the order that the search decides.

        Where a `for` loop goes over them, each one is a request of its own, made when the loop gets
        there.
        """
        caller = sys._getframe(2)
        lazy = self.program.lazy and analysis_of(caller.f_code).is_iterated(caller.f_lasti)
        if lazy and is_stack_readable() and len(self.requests) == 1:
            return LazyInbox(self)
        return [open_envelope(envelope) for envelope in self.query(RECEIVE_ALL)]

    def dequeue_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Receive a message of one of these devices, or None."""
        return self._query_from(RECEIVE_FROM, sources)

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message of one of these devices."""
        return self._query_from(LISTEN_FROM, sources)

    def _query_from(self, word: str, sources: Collection[int]) -> MessageStub | None:
        if self.program.synchronous:
            self.unsupported = "chooses whose messages it takes, in rounds"
            self.query(PARKED)
        return self._opened(self.query((word, *sources)))

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Wait for a message and return it; return None only after a timeout."""
        if self.program.synchronous and timeout is not None:
            return self._await_rounds(ceil(timeout))
        response = self.query(LISTEN if timeout is None else LISTEN_FOR_A_TIME)
        if timeout is not None and not isinstance(response, tuple):
            self.scheduler.time += ticks(timeout)
        return self._opened(response)

    def _await_rounds(self, rounds: int) -> MessageStub | None:
        """Wait up to a number of rounds for a message; return it, or None."""
        self.rounds_left = rounds
        message = self._opened(self.query(RECEIVE))
        while message is None and self.rounds_left:
            self.rounds_left -= 1
            self.done(self.index)
            message = self._opened(self.query(RECEIVE))
        self.rounds_left = 0
        return message

    def _opened(self, response: Any) -> MessageStub | None:
        return open_envelope(response) if isinstance(response, tuple) else None

    def done(self, index: int) -> None:
        """End the turn of the device, and wait for the next round."""
        self.query(WAIT)
        self.scheduler.time += ROUND

    def now(self) -> float:
        """Return the local time of the device: the sum of its own waits."""
        now = self.scheduler.now
        return now // ROUND + 1 if self.program.synchronous else seconds(now)

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return list(range(self.program.devices))

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which there is a channel."""
        if self.program.graph is not None:
            return list(self.program.graph.neighbors[index])
        return [other for other in range(self.program.devices) if other != index]

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as a task of the device when the timer ends."""
        scheduler = self.scheduler
        duration = round(delay * ROUND) if self.program.synchronous else ticks(delay)
        scheduler.call_at(
            scheduler.time + duration, lambda: scheduler.spawn(callback, "timer", self)
        )

    def log(self, index: int, text: str, name: str = "") -> None:
        """Record a line that the device prints."""
        self.tell("log", text)

    def ask(self, index: int) -> None:
        """Record that the device has work to do."""
        self.tell("ask")

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record that an operation of the device, such as a read, begins or ends."""
        self.tell(kind, subject)

    def report_call(self, name: str, value: Any) -> None:
        """Record a call between the device and its application."""
        self.tell(CALL, (name, value))

    @property
    def ports(self) -> dict[int, DeviceEnvironment]:
        """The ports to the simulation, one for each device; here this object is the only one."""
        return {self.index: self}

    def todo(self, text: str, file: str, line: int) -> None:
        """Record that the device reached a part of the exercise that is not implemented yet."""
        if self.program.open_parts is not None:
            self.program.open_parts[text] = None
        self.tell("todo", (text, file, line))

    def is_byzantine(self) -> bool:
        """Return whether the device is byzantine."""
        return self.liar is not None

    def draw(self, count: int) -> int:
        """Draw for a worker whether it has work (`count` 2), or how long the work takes (4)."""
        if count == OF_LENGTH and not self.program.synchronous:
            return 0  # as long as the schedule makes it
        if count != OF_WORK:
            return self.decide(count)
        drawn = self.program.bounds.work_drawn(self.done_work, self.decide)
        self.done_work += drawn if self.program.bounds.work is not None else 0
        return drawn

    def decide(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1; the search tries all of them."""
        if count <= 1:
            return 0
        most = self.program.bounds.most
        response: int = self.query(("draw", min(count, most), count))
        return representative(DRAWN - response, count, most)

    def enter(self, index: int) -> None:
        """Record that the device enters the critical section."""
        self.tell("enter")
        self.in_critical_section = True

    def leave(self, index: int) -> None:
        """Record that the device leaves the critical section."""
        if self.in_critical_section and not self.dead:
            self.in_critical_section = False
            self.tell("leave")


class LazyInbox:
    """Iterator over the arrived messages; the search chooses each one when the loop asks for it."""

    def __init__(self, isolated: DeviceEnvironment) -> None:
        self._isolated = isolated
        self._request = FIRST

    def __iter__(self) -> LazyInbox:
        return self

    def __next__(self) -> MessageStub:
        response = self._isolated.query(self._request)
        self._request = NEXT
        self._isolated.in_lazy_loop = isinstance(response, tuple)
        if not self._isolated.in_lazy_loop:
            raise StopIteration
        return open_envelope(response)


class BatchMedium(Medium):
    """Medium that receives all messages in one step, for programs without receive events."""

    def receive_all(self) -> Any:
        """Return all messages that have arrived, perhaps none."""
        emulator: Any = self._emulator
        return emulator.receive_all()


class BatchCallMedium(CallMedium, BatchMedium):
    """The same as `BatchMedium`, for exercise files that call `id()` as a method."""


class IsolatedScheduler(Scheduler):
    """Scheduler of a single device, in which waits and random draws are requests to the search."""

    def __init__(self, isolated: DeviceEnvironment) -> None:
        self._isolated = isolated
        self.time = 0
        self.alarms: list[tuple[int, int, Timer]] = []
        super().__init__(DrawRequests(isolated))

    @property
    def now(self) -> int:
        """The local time of the device in ticks. Reading it makes the clock a part of the state."""
        self._isolated.has_read_clock = True
        return self.time

    @now.setter
    def now(self, time: int) -> None:
        """The local time of the device in ticks. Reading it makes the clock a part of the state."""
        self.time = time

    def pause(self, duration: int) -> None:
        """Suspend the task for some time; the search decides when it continues."""
        self._isolated.query(WAIT)
        self.time += duration

    def call_at(self, time: int, function: Callable[[], Any]) -> Timer:
        """Set a timer that calls a function at a time."""
        timer = Timer(function)
        self.alarms.append((time, self.next_serial(), timer))
        self.alarms.sort(key=lambda alarm: alarm[:2])
        return timer

    def ring(self) -> None:
        """Let the first timer end, which starts its task."""
        time, _, timer = self.alarms.pop(0)
        self.time = max(self.time, time)
        timer.resume()


class DrawRequests:
    """Random source of a device: asks the search for each number, so that it can try them all."""

    def __init__(self, isolated: DeviceEnvironment) -> None:
        self._isolated = isolated

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1, chosen by the search."""
        return self._isolated.decide(count)

    def random(self) -> float:
        """Return one of a few numbers from 0.0 up to, not including, 1.0."""
        most = self._isolated.program.bounds.most
        return self._isolated.decide(most) / most

    def bits(self, count: int) -> int:
        """Return one of a few integers of `count` bits, chosen by the search."""
        return self._isolated.decide(1 << count)

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration: always the shortest."""
        return lambda: low
