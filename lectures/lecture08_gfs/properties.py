"""Properties of replicated chunks: all replicas have the same records in the same order.

After Ghemawat, Gobioff and Leung, "The Google File System", SOSP 2003, sections 3.1 and 3.3. The
replicas of a chunk are those that the master names when it asks for space, and their copies are in
``localchunks``.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import combinations, pairwise, product
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import ROUND, Event, Property, about, attribute, index_of, parts, table

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_QUIET = 50
"""Rounds without an event after which nothing is expected any more."""


Content = Sequence[Any]
"""What a chunk holds: a text, as published, or the texts of its records."""
Request = tuple[int, str, Any]
"""A client, its record, and the handle of the chunk."""


def content(found: Any) -> Content:
    """Return the content of a chunk as a list of records, whatever type the exercise uses."""
    if isinstance(found, str):
        return found
    if isinstance(found, (bytes, bytearray)):
        return found.decode(errors="replace")
    if isinstance(found, dict):
        numbered = all(isinstance(key, int) for key in found)
        found = [found[key] for key in sorted(found)] if numbered else found
    return [part for part in parts(found) if isinstance(part, str)]


def as_text(copy: Content) -> str:
    """Return the content of a chunk as one text."""
    return copy if isinstance(copy, str) else "\n".join(copy)


def in_one_line(record: Any) -> str:
    """Return a record as a sentence can name it."""
    return " ".join(str(record).split())


def wording(result: Any) -> str:
    """Return an answer without its numbers."""
    return re.sub(r"\d+", "", result) if isinstance(result, str) else repr(result)


def silent_servers(heartbeats: Mapping[int, Sequence[int]], now: int) -> set[int]:
    """Return the devices whose heartbeats have stopped: for twice the longest pause so far.

    `heartbeats` are the times at which each device has sent one.
    """
    pauses = [after - before for times in heartbeats.values() for before, after in pairwise(times)]
    longest = max(pauses, default=now)
    return {server for server, times in heartbeats.items() if now - times[-1] > 2 * longest}


def copy_at(server: int, handle: Any) -> about.Subject:
    """Return the copy of a chunk at a server, as the subject of a violation."""
    return about.value(server, "localchunks", handle)


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}{'s' * (number != 1)}"


class Replicas(Property):
    """Base class for properties of chunks: notes their replicas, and what clients ask of them."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.servers: dict[Any, tuple[int, ...]] = {}  # handle -> replicas, the primary first
        self.replicas: set[int] = set()  # of any chunk, at any time
        self.crashed: set[int] = set()
        self._asked: dict[Request, Event] = {}

    def asks(self, request: Request) -> None:
        """Note that a client asks for a record to be appended. Subclasses override this."""

    def failed(self) -> Mapping[int, str]:
        """Return the devices that have failed, each with the reason to say so."""
        return dict.fromkeys(self.crashed, "it has crashed")

    def chunks_of(self, server: Any) -> dict[Any, Any]:
        """Return the chunks of a server by their handles. Raises `Missing`."""
        return table(server, "localchunks")

    def exempt(self) -> Mapping[int, str]:
        """Return the replicas that have failed."""
        return {server: why for server, why in self.failed().items() if server in self.replicas}

    def copies(self, run: RunView) -> Iterator[tuple[Any, dict[int, Content]]]:
        """Return each chunk with the copies of the replicas that are left, in their order."""
        failed = self.failed()
        left = {
            index_of(device): device for device in run.devices if index_of(device) not in failed
        }
        for handle, servers in self.servers.items():
            held = {server: self.chunks_of(left[server]) for server in servers if server in left}
            yield handle, {server: content(held[server].get(handle, "")) for server in held}

    def violated_in_the_end(
        self, reason: str, *events: Event, hint: str = "", about: Sequence[about.Subject] = ()
    ) -> None:
        """Store a violation that only the end shows: a device that has raised may be its cause."""
        is_first = self.violation is None
        self.violated(reason, *events, hint=hint, about=about)
        if is_first and self.violation is not None:
            self.violation = replace(self.violation, at_end=True)

    def on_send(self, event: Event) -> None:
        """Note the replicas of a chunk, or the request of a client."""
        device, envelope = event.device, event.envelope
        if envelope.is_a("AllocateChunkReqMessage"):
            servers = tuple(envelope.required("chunkservers") or ())
            self.servers[envelope.required("chunkhandle")] = servers
            self.replicas.update(servers)
        elif device not in self.replicas and envelope.is_a("RecordAppendReqMessage"):
            record = str(envelope.required("data")).strip()
            request = (device, record, envelope.required("chunkhandle"))
            self.asks(request)
            self._asked.setdefault(request, event)

    def on_crash(self, event: Event) -> None:
        """Note that a device has crashed."""
        self.crashed.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Note that a device is back."""
        self.crashed.discard(event.device)


class SameRecords(Replicas):
    """Property that all replicas of a chunk have the same records in the same order.

    A replica may lack the most recent records while a message between replicas is in transit, or if
    such a message was lost. After a replica has crashed, the remaining replicas may lack those
    records permanently, and the order of the records is checked once these replicas have handled
    each other's messages. A replica that has crashed is not checked.
    """

    name = "same_records"
    sentence = "All replicas of a chunk hold the same records in the primary's order."
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.unhandled: dict[tuple[int, int], int] = {}  # from one replica to another
        self.told_to_quit: set[int] = set()
        self._last = 0
        self._compared = 0
        self._records = 0
        self._behind = 0

    def on_send(self, event: Event) -> None:
        """Count a message from one replica to another."""
        super().on_send(event)
        self._note(event, 1)

    def on_duplicate(self, event: Event) -> None:
        """Count a second copy of such a message."""
        self._note(event, 1)

    def on_receive(self, event: Event) -> None:
        """Count such a message as handled, unless it comes behind the order to quit."""
        if event.device not in self.replicas or event.device in self.told_to_quit:
            return
        self._note(event, -1)
        if event.envelope.is_a("QuitMessage"):
            self.told_to_quit.add(event.device)
        elif event.envelope.is_a("RecordAppendReqMessage"):
            self._last = event.time

    def _note(self, event: Event, change: int) -> None:
        sender, to = channel = event.envelope.sender, event.envelope.destination
        if sender in self.replicas and isinstance(to, int) and to in self.replicas:
            self.unhandled[channel] = self.unhandled.get(channel, 0) + change
            self._last = event.time

    def has_settled(self, run: RunView, servers: Sequence[int]) -> bool:
        """Return whether nothing more is to be expected of some replicas."""
        if any(self.unhandled.get(channel, 0) > 0 for channel in product(servers, servers)):
            return False
        is_quiet = run.time - self._last >= _QUIET * ROUND
        return is_quiet or not any(server in run.standing for server in servers)

    def end(self, run: RunView) -> None:
        """Compare the copies of each chunk."""
        self._compared = self._records = self._behind = 0
        for handle, copies in self.copies(run):
            is_whole = len(copies) == len(self.servers[handle]) and not self.exempt()
            has_settled = self.has_settled(run, [*copies])
            if len(copies) > 1 and any(copies.values()) and (is_whole or has_settled):
                self._compare(handle, copies, is_whole and has_settled)

    def _compare(self, handle: Any, copies: dict[int, Content], is_final: bool) -> None:
        longest, *_, shortest = sorted(copies, key=lambda server: -len(copies[server]))
        for pair in combinations(copies.items(), 2):
            self._compare_order(handle, *pair[0], *pair[1])
        common = len(copies[shortest])
        rest = as_text(copies[longest][common:])
        if rest.strip() and is_final:
            self._report_lack(handle, longest, shortest, rest)
        text = as_text(copies[shortest])
        self._compared += len(copies) if common else 0
        self._records += sum(chunk == handle and record in text for _, record, chunk in self._asked)
        self._behind += sum(len(copy) < len(copies[longest]) for copy in copies.values())

    def _compare_order(
        self, handle: Any, first: int, model: Content, second: int, copy: Content
    ) -> None:
        differences = (n for n, (a, b) in enumerate(zip(model, copy, strict=False)) if a != b)
        if self.violation is not None or (place := next(differences, None)) is None:
            return
        start = max(0, place - 8)
        unit = "character" if isinstance(model, str) else "record"
        self.violated_in_the_end(
            f"chunk {handle} differs from {unit} {place + 1} onward: "
            f"{self._named(handle, first)} holds …{model[start : start + 24]!r}, device "
            f"{second} holds …{copy[start : start + 24]!r}",
            *self._requests_at(handle, place, model, copy),
            hint="rule 4: the primary decides the order, so a replica waits for earlier records",
            about=[copy_at(second, handle), copy_at(first, handle)],
        )

    def _requests_at(self, handle: Any, place: int, *copies: Content) -> list[Event]:
        """Return the requests for the records that some copies have at a place."""

        def is_there(record: str, copy: Content) -> bool:
            if isinstance(copy, str):
                return record in copy[max(0, place - len(record) + 1) : place + len(record)]
            return record in copy[place]

        return [
            event
            for (_, record, chunk), event in self._asked.items()
            if chunk == handle and any(is_there(record, copy) for copy in copies)
        ]

    def _report_lack(self, handle: Any, holder: int, server: int, rest: str) -> None:
        lacking = [
            request for request in self._asked if request[2] == handle and request[1] in rest
        ]
        first = min(lacking, key=lambda request: rest.index(request[1]), default=None)
        record = in_one_line(first[1]) if first else repr(rest[:24])
        was_told = any(to == server for _, to in self.unhandled)
        self.violated_in_the_end(
            f"device {server} lacks {record} in chunk {handle}, "
            f"which {self._named(handle, holder)} holds",
            *([self._asked[first]] if first else []),
            hint=f"follow the record: everything that other replicas sent to device {server} "
            "has arrived"
            if was_told
            else f"forward the record: no other replica has sent anything to device {server}",
            about=[copy_at(server, handle), copy_at(holder, handle)],
        )

    def _named(self, handle: Any, server: int) -> str:
        return f"{'the primary' if server == self.servers[handle][0] else 'device'} {server}"

    def not_judged(self) -> str:
        """Return why no copies were compared."""
        if not self.servers:
            return "no chunk was created"
        return "" if self._compared else "no two replicas had records to compare"

    def looked_at(self) -> str:
        """Return how many copies were compared, and how many records are in all of them."""
        behind = f"; {self._behind} had not caught up yet" if self._behind else ""
        return (
            f"{self._records} of {_count(len(self._asked), 'record')} "
            f"on all {self._compared} replicas{behind}"
        )


class Acknowledged(Replicas):
    """Property that a record is on all replicas when its client receives ``ok``.

    At that moment a chain of messages must lead from the request through each replica to the server
    that answers. Vector clocks tell whether it does, so it does not matter how these messages spell
    the record. In the end the record must be in every replica. An ``ok`` that names no record
    answers a request of its client that is stored, if there is one, or else the oldest. A server
    that has failed is no replica any more.

    An answer that is neither ``ok`` nor ``fail`` means ok if no client asks again after it, or if
    its `wording` is in `also_ok`.
    """

    name = "acknowledged_stored"
    sentence = "A client is told ok only when every replica has its record."
    safety = True

    def __init__(self, also_ok: Sequence[str] = ()) -> None:
        super().__init__()
        self._ok = {"ok", *also_ok}
        self.open: dict[int, list[Request]] = {}
        # A client counts its records, and a replica counts the messages that it receives.
        self.clocks: dict[int, dict[int, int]] = {}
        self.numbers: dict[Request, int] = {}  # the client's count when it first asked
        self.reached: dict[int, dict[Request, int]] = {}  # a replica's count when it could know
        self.stamps: dict[int, dict[int, int]] = {}
        self.answers: dict[tuple[Request, str], str] = {}  # with its wording -> what is in doubt
        self.last_heard: dict[int, str] = {}
        self.refusals = {"fail"}
        self._told: dict[tuple[Request, str], Event] = {}

    def asks(self, request: Request) -> None:
        """Note an open request; who asks again took the last answer for a refusal."""
        client = request[0]
        heard = self.last_heard.pop(client, "ok")
        if request in self._asked and heard not in self._ok:
            self.refusals.add(heard)
        if request not in self.numbers:
            self.numbers[request] = self._tick(client)
        self.open.setdefault(client, []).append(request)

    def _tick(self, device: int) -> int:
        clock = self.clocks.setdefault(device, {})
        clock[device] = clock.get(device, 0) + 1
        return clock[device]

    def heard_from(self, device: int, other: int) -> int:
        """Return the latest count of another device that a device can know of."""
        return self.clocks.get(device, {}).get(other, 0)

    def on_send(self, event: Event) -> None:
        """Stamp a message with what its sender knows, and check an answer to a client."""
        super().on_send(event)
        if clock := self.clocks.get(event.device):
            self.stamps[event.envelope.serial] = dict(clock)
        if event.envelope.is_a("RecordAppendRspMessage"):
            self._answer(event)

    def on_duplicate(self, event: Event) -> None:
        """Give a second copy the stamp of its message."""
        copy = event.envelope
        if stamp := self.stamps.get(copy.original):
            self.stamps[copy.serial] = stamp

    def on_receive(self, event: Event) -> None:
        """Note which requests can have reached a replica, and who knows that."""
        device, envelope = event.device, event.envelope
        clock = self.clocks.setdefault(device, {})
        for other, count in self.stamps.pop(envelope.serial, {}).items():
            clock[other] = max(count, clock.get(other, 0))
        if device in self.replicas:
            count = self._tick(device)
            reached = self.reached.setdefault(device, {})
            for request, number in self.numbers.items():
                if clock.get(request[0], 0) >= number:
                    reached.setdefault(request, count)
        elif envelope.is_a("RecordAppendRspMessage"):
            self.last_heard[device] = wording(envelope.field("result"))

    def _answer(self, event: Event) -> None:
        server, envelope = event.device, event.envelope
        words = wording(envelope.field("result"))
        waiting = self.open.get(envelope.destination, [])
        named = str(envelope.field("data")).strip()
        possible = waiting
        if any(named == record for _, record, _ in self.numbers):
            possible = [request for request in waiting if request[1] == named]
        if not possible or words == "fail":
            return
        request = next((asked for asked in possible if not self.doubt(server, asked)), possible[0])
        waiting.remove(request)
        answer = (request, words)
        if not self.answers.get(answer):
            self.answers[answer] = self.doubt(server, request)
            self._told[answer] = event
        if words in self._ok:
            self._check_moment(answer)

    def doubt(self, server: int, request: Request) -> str:
        """Return why a server cannot know that all replicas have a record, or an empty text."""
        for replica in self.replicas_for(request):
            count = self.reached.get(replica, {}).get(request)
            if count is None:
                return f"device {replica} has not received it"
            if self.heard_from(server, replica) < count:
                return f"it has not heard that device {replica} has it"
        return ""

    def replicas_for(self, request: Request) -> list[int]:
        """Return the replicas that have to store a record."""
        failed = self.failed()
        return [replica for replica in self.servers.get(request[2], ()) if replica not in failed]

    def _check_moment(self, answer: tuple[Request, str]) -> None:
        if doubt := self.answers[answer]:
            client, record, _ = request = answer[0]
            event = self._told[answer]
            self.violated(
                f"device {event.device} tells client {client} ok for "
                f"{in_one_line(record)}; {doubt}",
                self._asked[request],
                event,
                hint="rule 4: reply ok only after every other replica has acknowledged the record",
                about=about.message(event),
                notes=["asks", "says ok"],
            )

    def _promises(self) -> list[tuple[Request, str]]:
        """Return the answers that mean ok."""
        return [answer for answer in self.answers if answer[1] not in self.refusals]

    def end(self, run: RunView) -> None:
        """Report an acknowledged record that is missing in a replica."""
        promises = self._promises()
        for answer in promises:
            self._check_moment(answer)
        if not promises or self.violation is not None:
            return
        for handle, copies in self.copies(run):
            for server, copy in copies.items():
                text = as_text(copy)
                for answer in promises:
                    client, record, chunk = answer[0]
                    is_missing = chunk == handle and record not in text
                    if is_missing and not self._may_mean_another(client, copies):
                        self.violated_in_the_end(
                            f"client {client} was told ok for {in_one_line(record)}, "
                            f"but device {server} does not hold it in chunk {handle}",
                            self._asked[answer[0]],
                            self._told[answer],
                            about=[copy_at(server, handle), about.message(self._told[answer])],
                        )

    def _may_mean_another(self, client: int, copies: dict[int, Content]) -> bool:
        """Return whether all copies have a record that seems to be unanswered.

        If a client has several requests open, an ok that names none may be for any of them.
        """
        answered = {request for request, _ in self.answers}
        return any(
            all(request[1] in as_text(copy) for copy in copies.values())
            for request in self.open.get(client, ())
            if request not in answered
        )

    def not_judged(self) -> str:
        """Return why no answer was judged."""
        handles = {request[2] for request, _ in self._promises()}
        if not handles:
            return "no client was told ok"
        failed = self.failed().keys()
        is_left = any({*self.servers.get(handle, ())} - failed for handle in handles)
        return "" if is_left else "all replicas of the chunk have failed"

    def looked_at(self) -> str:
        """Return for how many records a client was told ok."""
        told = {request for request, _ in self._promises()}
        return f"ok for {len(told)} of {_count(len(self._asked), 'record')}"


# -- for the suites of releases


def chunks(server: Any) -> dict[Any, Any]:
    """Return the chunks of a device by their handles; none if it is no chunk server."""
    return attribute(server, "localchunks") or {}


def is_heartbeat(event: Event) -> bool:
    """Return whether a message is the heartbeat of the template."""
    return event.envelope.is_a("HeartbeatMessage")
