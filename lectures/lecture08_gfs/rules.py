"""Rule 4 of GFS: the primary answers "ok" only after every replica has stored the record.

`Acknowledged` checks that from the chains of messages before each answer. The lecture uses its
subclass `StoredWhenAcknowledged`, which also inspects what the replicas hold at that moment.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import Event, about, attribute
from lectures.lecture08_gfs.properties import AppendRequest, Replicas
from lectures.lecture08_gfs.records import (
    ChunkContent,
    format_content,
    format_record,
    format_record_count,
    locate_copy,
    parse_content,
    strip_numbers,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_VectorClock = dict[int, int]
"""The latest tick of each device that is known. A client ticks for each new record, and a replica
for each message that it receives.
"""


class _AppendAnswer(NamedTuple):
    """A server's answer to a request. `result` is the text of the answer, without any numbers."""

    request: AppendRequest
    result: str


class _Objection(NamedTuple):
    """Why it is too early for an ok, and the replica that the server should have waited for."""

    replica: int
    reason: str


class Acknowledged(Replicas):
    """Property that a record is on all replicas when its client receives ``ok``.

    At that moment a chain of messages must lead from the request through each replica to the server
    that answers. Vector clocks tell whether it does, so it does not matter how these messages spell
    the record. In the end the record must be in every replica. An ``ok`` that names no record
    answers a request of its client that is stored, if there is one, or else the oldest. A server
    that has failed is no longer a replica.

    An answer that is neither ``ok`` nor ``fail`` means ok if no client retries after it, or if its
    text without numbers is in `also_ok`.
    """

    name = "acknowledged_stored"
    sentence = "A client is told ok only when every replica has its record."
    safety = True
    events_only = True  # This is not inherited from a class in another file.

    def __init__(self, also_ok: Sequence[str] = ()) -> None:
        super().__init__()
        self._ok_results = {"ok", *also_ok}
        self.open_requests: dict[int, list[AppendRequest]] = {}  # by client
        self.clocks: dict[int, _VectorClock] = {}  # by device
        # The client's tick when it first sent each request.
        self.request_ticks: dict[AppendRequest, int] = {}
        # By replica, its tick when a chain of messages from each request first reached it.
        self.arrival_ticks: dict[int, dict[AppendRequest, int]] = {}
        self.stamps: dict[int, _VectorClock] = {}  # by the serial number of a message in transit
        # For each answer, why it came too early for an ok, or None if it did not.
        self.objections: dict[_AppendAnswer, _Objection | None] = {}
        self.last_results: dict[int, str] = {}  # by client
        self.refusal_results = {"fail"}
        self._answer_events: dict[_AppendAnswer, Event] = {}
        self._last_receipts: dict[tuple[int, int], Event] = {}  # by replica and sender

    def note_request(self, request: AppendRequest) -> None:
        """Record that a client has sent a request, and now waits for the answer.

        Students may word their answers freely. If a client retries after an answer, the text of
        that answer is therefore counted as a refusal.
        """
        client = request.client
        last_result = self.last_results.pop(client, "ok")
        is_retry = request in self._request_events
        if is_retry and last_result not in self._ok_results:
            self.refusal_results.add(last_result)
        if request not in self.request_ticks:
            self.request_ticks[request] = self._advance_clock(client)
        self.open_requests.setdefault(client, []).append(request)

    def on_send(self, event: Event) -> None:
        """Stamp a message with the vector clock of its sender, and check an answer to a client."""
        super().on_send(event)
        if clock := self.clocks.get(event.device):
            self.stamps[event.envelope.serial] = dict(clock)
        if event.envelope.is_a("RecordAppendRspMessage"):
            self._note_answer(event)

    def on_duplicate(self, event: Event) -> None:
        """Give a duplicate the stamp of the original message."""
        duplicate = event.envelope
        if stamp := self.stamps.get(duplicate.original):
            self.stamps[duplicate.serial] = stamp

    def on_receive(self, event: Event) -> None:
        """Merge the stamp of a message into its receiver's vector clock.

        For a replica, also record which requests have reached it by now. For a client, record the
        result of an answer.
        """
        receiver = event.device
        envelope = event.envelope
        clock = self.clocks.setdefault(receiver, {})
        stamp = self.stamps.pop(envelope.serial, {})
        for device, tick in stamp.items():
            clock[device] = max(tick, clock.get(device, 0))
        if receiver in self.replicas:
            self._note_arrivals(receiver)
            self._last_receipts[receiver, envelope.sender] = event
        elif envelope.is_a("RecordAppendRspMessage"):
            self.last_results[receiver] = strip_numbers(envelope.field("result"))

    def _note_arrivals(self, replica: int) -> None:
        """Advance a replica's clock, and record which requests have reached the replica by now.

        A request has reached it once a chain of messages leads there from the client's send.
        """
        now = self._advance_clock(replica)
        clock = self.clocks[replica]
        arrival_ticks = self.arrival_ticks.setdefault(replica, {})
        for request, request_tick in self.request_ticks.items():
            if clock.get(request.client, 0) >= request_tick:
                arrival_ticks.setdefault(request, now)

    def _advance_clock(self, device: int) -> int:
        """Increment a device's own entry in its vector clock, and return the new tick."""
        clock = self.clocks.setdefault(device, {})
        clock[device] = clock.get(device, 0) + 1
        return clock[device]

    def get_known_tick(self, observer: int, device: int) -> int:
        """Return the latest tick of `device` according to the vector clock of `observer`."""
        return self.clocks.get(observer, {}).get(device, 0)

    def _note_answer(self, event: Event) -> None:
        """Match a server's answer with its request, and report an ok that comes too early.

        An answer other than "ok" or "fail" is only recorded, because its meaning is not known until
        the run ends.
        """
        result = strip_numbers(event.envelope.field("result"))
        request = self._find_answered_request(event)
        if request is None or result == "fail":
            return
        self.open_requests[request.client].remove(request)
        answer = _AppendAnswer(request, result)
        # If the same answer has already been sent too early, keep that objection.
        if not self.objections.get(answer):
            self.objections[answer] = self.find_objection(event.device, request)
            self._answer_events[answer] = event
        if result in self._ok_results:
            self._report_if_premature(answer)

    def _find_answered_request(self, event: Event) -> AppendRequest | None:
        """Return the open request that the answer in a send event refers to, or None.

        An answer that does not name its record could refer to several requests. The program then
        gets the benefit of the doubt: a request whose record is already replicated is preferred.
        """
        candidates = self.open_requests.get(event.envelope.destination, [])
        named_record = str(event.envelope.field("data")).strip()
        if any(request.record == named_record for request in self.request_ticks):
            candidates = [request for request in candidates if request.record == named_record]
        for request in candidates:
            if not self.find_objection(event.device, request):
                return request
        return candidates[0] if candidates else None

    def find_objection(self, server: int, request: AppendRequest) -> _Objection | None:
        """Return why it is too early for `server` to confirm a request, or None if it is not.

        The request must have reached every live replica, and `server` must have heard from each
        replica since then. The vector clocks show both.
        """
        for replica in self.list_live_replicas(request.handle):
            arrival_tick = self.arrival_ticks.get(replica, {}).get(request)
            if arrival_tick is None:
                return _Objection(replica, f"device {replica} has not received it")
            if self.get_known_tick(server, replica) < arrival_tick:
                return _Objection(replica, f"it has not heard that device {replica} has it")
        return None

    def list_live_replicas(self, handle: Any) -> list[int]:
        """Return the replicas of a chunk that have not failed."""
        failures = self.find_failed_devices()
        replicas = self.replicas_by_handle.get(handle, ())
        return [replica for replica in replicas if replica not in failures]

    def _report_if_premature(self, answer: _AppendAnswer) -> None:
        """Report an ok if its sender could not know yet that all replicas had the record."""
        objection = self.objections[answer]
        if not objection:
            return
        request = answer.request
        event = self._answer_events[answer]
        subjects = [about.message(event)]
        # What the replica has sent in the meantime may have been taken for its acknowledgment.
        receipt = self._last_receipts.get((event.device, objection.replica))
        if receipt is not None and self._request_events[request].time <= receipt.time <= event.time:
            subjects.append(about.message(receipt))
        self.violated(
            f"device {event.device} tells client {request.client} ok for "
            f"{format_record(request.record)}; {objection.reason}",
            self._request_events[request],
            event,
            hint="rule 4: reply ok only after every other replica has acknowledged the record",
            about=subjects,
            notes=["asks", "says ok"],
        )

    def _list_ok_answers(self) -> list[_AppendAnswer]:
        """Return the answers that mean ok: those whose result has never made a client retry."""
        return [answer for answer in self.objections if answer.result not in self.refusal_results]

    def end(self, run: RunView) -> None:
        """Report an ok that came too early, or whose record is missing in a replica."""
        ok_answers = self._list_ok_answers()
        for answer in ok_answers:  # Only now is it clear which unusual results mean ok.
            self._report_if_premature(answer)
        if not ok_answers or self.violation is not None:
            return
        for handle, copies in self.read_copies(run):
            chunk_answers = [answer for answer in ok_answers if answer.request.handle == handle]
            self._check_records_are_stored(chunk_answers, copies)

    def _check_records_are_stored(
        self, ok_answers: list[_AppendAnswer], copies: dict[int, ChunkContent]
    ) -> None:
        """Report a replica that lacks a record for which a client was told ok.

        `ok_answers` and `copies` belong to one chunk. `copies` has its content on each server.
        """
        for server, copy in copies.items():
            text = format_content(copy)
            for answer in ok_answers:
                client, record, handle = answer.request
                if record in text or self._has_stored_unanswered_record(client, copies):
                    continue
                answer_event = self._answer_events[answer]
                self.report_at_end(
                    f"client {client} was told ok for {format_record(record)}, "
                    f"but device {server} does not hold it in chunk {handle}",
                    self._request_events[answer.request],
                    answer_event,
                    about=[locate_copy(server, handle), about.message(answer_event)],
                )

    def _has_stored_unanswered_record(self, client: int, copies: dict[int, ChunkContent]) -> bool:
        """Return whether all copies contain a record for which a client seems to have no answer.

        An ok that names no record may have been matched with the wrong request. If another record
        of the same client is stored everywhere, the ok may have been meant for that record.
        """
        answered_requests = {answer.request for answer in self.objections}
        texts = [format_content(copy) for copy in copies.values()]
        for request in self.open_requests.get(client, ()):
            if request not in answered_requests and all(request.record in text for text in texts):
                return True
        return False

    def not_judged(self) -> str:
        """Return why no answer was checked, or an empty string if one was."""
        handles = {answer.request.handle for answer in self._list_ok_answers()}
        if not handles:
            return "no client was told ok"
        if not any(self.list_live_replicas(handle) for handle in handles):
            return "all replicas of the chunk have failed"
        return ""

    def looked_at(self) -> str:
        """Summarize for how many records a client was told ok."""
        acknowledged_requests = {answer.request for answer in self._list_ok_answers()}
        all_records = format_record_count(len(self._request_events))
        return f"ok for {len(acknowledged_requests)} of {all_records}"


class StoredWhenAcknowledged(Acknowledged):
    """Property of acknowledged records, for which it is not enough that a replica has received one.

    A replica must have stored the record, not just received it, and the primary must have heard
    from that replica. The primary may store its own copy right after it replies. A reply that is
    neither `ok` nor `fail` counts as `ok`, unless a client retries after receiving it. A replica
    that has crashed is not checked.
    """

    watches = ("localchunks",)

    def __init__(self) -> None:
        super().__init__()
        self.chunk_texts: dict[int, dict[object, str]] = {}  # by server and handle
        # By server, its tick when it stored the record of each request.
        self.storage_ticks: dict[int, dict[AppendRequest, int]] = {}

    def on_change(self, event: Event) -> None:
        """Note which records a server holds, and since when."""
        server = event.device
        chunks = attribute(self.device[server], "localchunks")
        if not isinstance(chunks, dict):
            return
        self.chunk_texts[server] = {
            handle: format_content(parse_content(copy)) for handle, copy in chunks.items()
        }
        storage_ticks = self.storage_ticks.setdefault(server, {})
        for request in self.request_ticks:
            if request not in storage_ticks and self._has_record(server, request):
                storage_ticks[request] = self.get_known_tick(server, server)

    def _has_record(self, server: int, request: AppendRequest) -> bool:
        """Return whether a server's copy of the chunk contains the record of a request."""
        return request.record in self.chunk_texts[server].get(request.handle, "")

    def find_objection(self, server: int, request: AppendRequest) -> _Objection | None:
        """Return why it is too early for `server` to confirm a request, or None if it is not.

        In addition to the inherited conditions, every other replica must have stored the record,
        and `server` must have heard from that replica since then.
        """
        if objection := super().find_objection(server, request):
            return objection
        for replica in self.list_live_replicas(request.handle):
            if replica == server or replica not in self.chunk_texts:
                continue
            if not self._has_record(replica, request):
                return _Objection(replica, f"device {replica} does not hold it")
            storage_tick = self.storage_ticks[replica].get(request, 0)
            if self.get_known_tick(server, replica) < storage_tick:
                return _Objection(replica, f"it has not heard that device {replica} has it")
        return None
