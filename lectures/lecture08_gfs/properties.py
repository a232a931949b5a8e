"""Properties of replicated chunks: all replicas have the same records in the same order.

After Ghemawat, Gobioff and Leung, "The Google File System", SOSP 2003, sections 3.1 and 3.3. The
published messages and the attributes ``localchunks`` and ``chunkservers`` are looked at.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, Any

from emulators.check.describe_violations import devices
from emulators.check.property import Property, carried, field, is_a, parts, table
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


Content = Sequence[Any]
"""What a chunk holds: a text, as published, or the texts of its records."""


def chunks(server: Any) -> dict[Any, Any]:
    """Return the chunks of a server by their handles: ``localchunks``, or texts named alike."""
    alike = (table(server, name) for name in vars(server) if "chunk" in name.lower())
    texts = (one for one in alike if {*map(type, one.values())} == {str})
    is_server = table(server, "chunkservers")
    return table(server, "localchunks") or (next(texts, {}) if is_server else {})


def replicas(run: Simulation) -> Iterator[tuple[Any, dict[int, Content]]]:
    """Return the content of each chunk on each server, that of the primary first."""
    servers = {device._id: device for device in run.devices}
    handles = {handle for device in run.devices for handle in chunks(device)}
    for handle in sorted(handles, key=str):
        holders = [one for one in servers if handle in chunks(servers[one])]
        order = (
            next((table(servers[one], "chunkservers").get(handle) for one in holders), None)
            or holders
        )
        holders.sort(key=lambda one: order.index(one) if one in order else len(order))
        yield handle, {one: content(chunks(servers[one])[handle]) for one in holders}


def content(found: Any) -> Content:
    """Return the content of a chunk as a list of records, whatever type the exercise uses."""
    if isinstance(found, str):
        return found
    if isinstance(found, dict):
        numbered = all(isinstance(key, int) for key in found)
        found = [found[key] for key in sorted(found)] if numbered else found
    return [part for part in parts(found) if isinstance(part, str)]


def in_one_line(record: Any) -> str:
    """Return a record as a sentence can name it."""
    return " ".join(str(record).split())


class SameRecords(Property):
    """Property that all replicas of a chunk have the same records in the same order."""

    name = "same_records"
    sentence = "All replicas of a chunk hold the same records in the primary's order."

    def end(self, run: Simulation) -> None:
        """Compare each replica with that of the primary."""
        for handle, contents in replicas(run):
            (primary, model), *others = contents.items()
            for server, content in others:
                short = min(len(model), len(content))
                if model[:short] != content[:short]:
                    self._report(handle, primary, model, server, content)

    def _report(
        self, handle: Any, primary: int, model: Content, server: int, content: Content
    ) -> None:
        place = next(
            number for number, (a, b) in enumerate(zip(model, content, strict=False)) if a != b
        )
        start = max(0, place - 8)
        unit = "character" if isinstance(model, str) else "record"
        self.violated(
            f"chunk {handle} differs from {unit} {place + 1} on: the primary {primary} holds "
            f"…{model[start : start + 24]!r}, device {server} …{content[start : start + 24]!r}",
            hint="the primary decides the order; a replica waits for what comes before",
        )


def is_heartbeat(event: RawEvent) -> bool:
    """Return whether a message is a heartbeat, by the name of its class."""
    return "heartbeat" in event[3][4].__name__.lower()


def silent_servers(heartbeats: dict[int, list[int]], now: int) -> set[int]:
    """Return the devices whose heartbeats have stopped: for twice the longest pause so far.

    `heartbeats` are the times at which each device has sent one.
    """
    pauses = [after - before for times in heartbeats.values() for before, after in pairwise(times)]
    longest = max(pauses, default=now)
    return {one for one, times in heartbeats.items() if now - times[-1] > 2 * longest}


def wording(result: Any) -> str:
    """Return an answer without its numbers."""
    return re.sub(r"\d+", "", result) if isinstance(result, str) else repr(result)


def _is_ok(result: Any) -> bool:
    """Return whether an answer says that a record is stored, in whichever words."""
    text = str(result).lower()
    yes = r"\b(ok|suc+es|done|true|appended|stored|saved|written|complete|commit|ack|good|200)"
    yes += r"|\b(added|replicated|updated|recorded|finished|yes)\b"
    return bool(re.search(yes, text)) and not re.search(r"\b(no|not|fail\w*|error)\b", text)


class Acknowledged(Property):
    """Property that a record is on all replicas when its client receives ``ok``.

    At that moment all replicas must have got it, and the primary must have heard so: the clocks of
    Fidge and Mattern say whether it can know. In the end it must be in every replica. An ``ok``
    that names no record answers a request of its client that is stored, if there is one, or else
    the oldest. A server that has failed is no replica any more: one that has crashed, or whose
    heartbeats have stopped, or that has returned though nobody told it to quit. `also_ok` has the
    `wording` of other answers that mean ok.
    """

    name = "acknowledged_stored"
    sentence = "A client is told ok only when every replica has its record."
    vacuous = ("stored", "no client was told ok")
    safety = True

    def __init__(self, also_ok: Sequence[str] = ()) -> None:
        super().__init__()
        self._also_ok = also_ok
        self.servers: dict[Any, tuple[int, ...]] = {}
        self.open: dict[int, list[tuple[Any, Any]]] = {}
        self.records: set[Any] = set()
        self.stored: list[tuple[Any, Any, int]] = []
        self.clocks: dict[int, dict[int, int]] = {}
        self.has: dict[tuple[int, Any], int] = {}
        self.stamps: dict[int, dict[int, int]] = {}
        self.told_to_quit: set[int] = set()
        self.failed: set[int] = set()
        self.heartbeats: dict[int, list[int]] = {}
        self._events: dict[tuple[Any, Any, int], tuple[RawEvent, RawEvent]] = {}
        self._asked: dict[tuple[int, Any], RawEvent] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note requests of clients, and check the responses to them."""
        device, envelope = event[2], event[3]
        self._step(device)
        if is_heartbeat(event):
            self.heartbeats.setdefault(device, []).append(event[1])
            self.failed.discard(device)
        self.stamps[envelope[1]] = dict(self.clocks[device])
        if is_a(envelope, "AllocateChunkReqMessage"):
            servers = field(envelope, "chunkservers") or ()
            self.servers[field(envelope, "chunkhandle")] = tuple(servers)
        elif is_a(envelope, "RecordAppendReqMessage"):
            self._ask(event)
        elif is_a(envelope, "RecordAppendRspMessage"):
            result = field(envelope, "result")
            if _is_ok(result) or wording(result) in self._also_ok:
                self._answer(event)

    def on_crash(self, event: RawEvent) -> None:
        """Note that a server has failed."""
        self.failed.add(event[2])

    def on_restart(self, event: RawEvent) -> None:
        """Note that a server is back."""
        self.failed.discard(event[2])

    def on_end(self, event: RawEvent) -> None:
        """Note that a server has failed, unless it was told to quit."""
        if event[2] not in self.told_to_quit:
            self.failed.add(event[2])

    def on_receive(self, event: RawEvent) -> None:
        """Note which servers have a record, and which of them know that."""
        device, envelope = event[2], event[3]
        if is_a(envelope, "QuitMessage"):
            self.told_to_quit.add(device)
        clock = self._step(device)
        for other, steps in self.stamps.get(envelope[1], {}).items():
            clock[other] = max(steps, clock.get(other, 0))
        texts = [part for part in carried(envelope) if isinstance(part, str)]
        for record in self.records:  # alone, or within the whole chunk
            if any(str(record).strip() in text for text in texts):
                self.has.setdefault((device, record), clock[device])

    def _step(self, device: int) -> dict[int, int]:
        clock = self.clocks.setdefault(device, {})
        clock[device] = clock.get(device, 0) + 1
        return clock

    def _ask(self, event: RawEvent) -> None:
        envelope = event[3]
        record, handle = field(envelope, "data"), field(envelope, "chunkhandle")
        client = event[2]
        if event[2] in self.servers.get(handle, ()):  # a server that passes a request on
            return
        self.records.add(record)
        self.open.setdefault(client, []).append((handle, record))
        self._asked.setdefault((client, record), event)

    def _answer(self, event: RawEvent) -> None:
        server, envelope = event[2], event[3]
        self.failed |= silent_servers(self.heartbeats, event[1])
        client, named = envelope[3], field(envelope, "data")
        waiting = self.open.get(client, [])
        possible = [one for one in waiting if named in (None, one[1])]
        if not possible:
            return
        stored = (one for one in possible if not self._reason_for_doubt(server, *one))
        handle, record = request = next(stored, possible[0])
        waiting.remove(request)
        self.stored.append((handle, record, client))
        asked = self._asked[client, record]
        self._events[handle, record, client] = (asked, event)
        doubt = self._reason_for_doubt(server, handle, record)
        if doubt:
            said = f"device {server} tells client {client} ok for {in_one_line(record)}"
            self.violated(
                f"{said} {self.when(event)}; {doubt}",
                asked,
                event,
                hint="count the confirmations before the answer; who must confirm?",
            )

    def _reason_for_doubt(self, server: int, handle: Any, record: Any) -> str:
        """Return why a server cannot know that all replicas have a record, or an empty text."""
        clock = self.clocks[server]
        for replica in self.servers.get(handle, ()):
            if replica in self.failed:
                continue
            got = self.has.get((replica, record))
            if got is None:
                return f"device {replica} has not received it"
            if clock.get(replica, 0) < got:
                return f"it has not heard that device {replica} has it"
        return ""

    def end(self, run: Simulation) -> None:
        """Report an acknowledged record that is missing in a replica."""
        contents = dict(replicas(run))
        latest = max((times[-1] for times in self.heartbeats.values()), default=0)
        self.failed |= silent_servers(self.heartbeats, latest)
        for handle, record, client in self.stored:
            for server, content in contents.get(handle, {}).items():
                if server not in self.failed and not (
                    record in content or str(record).strip() in str(content)
                ):
                    self.violated(
                        f"client {client} was told ok for {in_one_line(record)}, "
                        f"but {devices([server])} does not hold it in chunk {handle}",
                        *self._events[handle, record, client],
                        hint=f"what did device {server} do when the record reached it?",
                    )
