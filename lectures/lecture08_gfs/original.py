"""What is special about files that rest on the original course or on an earlier release.

The original client asks once, and tells every server to quit as soon as it is answered itself.
That course has no option to let a server fail, so a program does it by itself.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import EarlierTemplates, attribute, peek, table

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Event, Property, RunView
    from emulators.api.suites import Runs, Submission

_ENOUGH = 400
"""Rounds of a run in which nobody tells the servers to quit."""


class Failures:
    """Chunk servers that a run shows to fail: they end unasked, or their heartbeats stop.

    A heartbeat is whatever a chunk server sends to the master, but for its answer to a request
    for space. One server alone has no heartbeats.
    """

    def __init__(self, events: Iterable[Event] = ()) -> None:
        self.masters: set[int] = set()
        self.clients: set[int] = set()
        self.servers: set[int] = set()
        self.told_to_quit: set[int] = set()
        self.ended: set[int] = set()
        self.heartbeats: dict[int, list[int]] = {}
        self.last_sent: dict[int, int] = {}
        for event in events:
            self.see(event)

    def see(self, event: Event) -> None:
        """Note the next event of the run."""
        kind, time, device, envelope = event.kind, event.time, event.device, event.envelope
        if kind == "end" and device not in self.told_to_quit:
            self.ended.add(device)
        elif kind == "receive" and envelope.is_a("QuitMessage"):
            self.told_to_quit.add(device)
        elif kind == "send":
            self.last_sent[device] = time
            if envelope.is_a("AllocateChunkReqMessage"):
                self.masters.add(device)
                self.servers.add(envelope.destination)
            elif envelope.is_a("File2ChunkReqMessage"):
                self.clients.add(device)
            elif self._is_heartbeat(event):
                self.heartbeats.setdefault(device, []).append(time)

    def _is_heartbeat(self, event: Event) -> bool:
        is_answer = event.envelope.is_a("AllocateChunkRspMessage")
        return (
            event.envelope.destination in self.masters
            and event.device not in self.clients
            and not is_answer
        )

    def reasons(self) -> dict[int, str]:
        """Return the servers that have failed so far, each with what it is seen to do."""
        from lectures.lecture08_gfs.properties import silent_servers

        found = dict.fromkeys(self.ended, "it ends although nobody told it to quit")
        if len(self.heartbeats) > 1:
            latest = max(times[-1] for times in self.heartbeats.values())
            for server in silent_servers(self.heartbeats, max(self.last_sent.values())):
                if server not in self.told_to_quit and self.last_sent[server] < latest:
                    found.setdefault(server, "its heartbeats stop while the others continue")
        return {server: reason for server, reason in found.items() if server in self.servers}


def chunks_of(server: Any) -> dict[Any, Any]:
    """Return ``localchunks``, or else the only dictionary of texts that a server has.

    Raises `Missing`.
    """
    if not attribute(server, "localchunks"):
        tables = (value for value in peek.variables_of(server).values() if isinstance(value, dict))
        texts = [found for found in tables if {*map(type, found.values())} == {str}]
        if len(texts) == 1:
            return texts[0]
    return table(server, "localchunks")


def until_all_are_served(
    submission: Submission, devices: int, patient: type, options: dict[str, Any]
) -> dict[str, Any]:
    """Return the options of runs in which no client tells a server to quit: others may still wait.

    A run with so many `devices` shows whether a client would; `patient` is the `Liar` that
    keeps it from that.
    """
    first = _first_hasty_client(submission, devices)
    if first is None:
        return options
    network = options.get("network")

    def staying(size: int, seed: int) -> dict[str, Any]:
        clients = range(first, size)
        stay = [{"device": client, "class": patient} for client in clients]
        given = network(size, seed) if callable(network) else network or {}
        others = [liar for liar in given.get("byzantine", ()) if liar["device"] not in clients]
        return {**given, "byzantine": others + stay}

    return {**options, "network": staying, "max_rounds": _ENOUGH, "max_time": _ENOUGH / 10}


def _first_hasty_client(submission: Submission, devices: int) -> int | None:
    """Return the first of all clients, if one of them tells a chunk server to quit."""
    from emulators.api.suites import Failed

    apart = submission.aside()
    trial = apart.runs(
        types=("async",), devices=(devices,), seeds=1, max_messages=20_000, max_time=100
    )
    try:
        run = next(iter(trial))
    except Failed:  # the case says so, if it is about that
        return None
    servers = {message.destination for _, message in run.messages(of="AllocateChunkReqMessage")}
    clients = {event.device for event, _ in run.messages(of="RecordAppendReqMessage")} - servers
    quits = run.messages(of="QuitMessage")
    is_hasty = any(event.device in clients and sent.destination in servers for event, sent in quits)
    return min(client for client in clients if client is not None) if is_hasty else None


def keeps_promises_if_it_makes_any(lossy: Runs) -> None:
    """Judge runs with lost messages, in which a program that repeats nothing may get nowhere."""
    from emulators.api.suites import CouldNotRun, NotAsked

    try:
        lossy.satisfy("acknowledged_stored")
    except CouldNotRun:  # if an earlier case has failed, the grader blames that one
        raise NotAsked("nothing has to be sent again, and no client was told ok") from None


def _properties() -> Sequence[Declared]:
    from copy import deepcopy

    from lectures.lecture08_gfs.properties import Acknowledged, Replicas, SameRecords

    class OriginalReplicas(Replicas):
        """Replicas that may fail by themselves, and keep their chunks under any name."""

        clock_optional = True

        def __init__(self) -> None:
            super().__init__()
            self._failures = Failures()

        def on_event(self, event: Event) -> None:
            self._failures.see(event)

        def fork(self) -> Property:
            copied = super().fork()
            vars(copied)["_failures"] = deepcopy(self._failures)
            return copied

        def failed(self) -> Mapping[int, str]:
            return {**self._failures.reasons(), **super().failed()}

        def chunks_of(self, server: Any) -> dict[Any, Any]:
            return chunks_of(server)

    class OriginalSameRecords(OriginalReplicas, SameRecords):
        def has_settled(self, run: RunView, servers: Sequence[int]) -> bool:
            """A client that ends the run for all leaves the replicas no time."""
            return not self.told_to_quit and super().has_settled(run, servers)

    class OriginalAcknowledged(OriginalReplicas, Acknowledged):
        pass

    return OriginalSameRecords, OriginalAcknowledged


EARLIER = EarlierTemplates(
    left_open={
        "GfsChunkserver.handle_ingoing": "ab0b52c8",
    },
    sentences={
        "impatient_clients_do_no_harm": (
            "Order and durability hold when messages are very slow or answers are lost; a client "
            "need not retry."
        ),
    },
    properties=_properties,
)
