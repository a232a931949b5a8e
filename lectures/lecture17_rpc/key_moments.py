"""The key moments of lecture 17: how often a call is executed, and who becomes primary."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek

_REQUEST_CLASSES = ("Request", "Call")
_REPLY_CLASSES = ("Reply", "Answer")
_EXECUTION_PREFIX = "executes "
"""The start of the line that `StoreServer.execute` logs."""

_Captions = Iterator[tuple[Event, str, str]]


class PeekedView(NamedTuple):
    """The view that a student's device holds. Its fields may have any type."""

    number: Any
    primary: Any
    backup: Any


def peek_view(device: object) -> PeekedView | None:
    """Return the view in a device's attribute `view`, or None if that does not look like one."""
    fields = peek.attribute(device, "view", tuple)
    if fields is None or len(fields) != len(PeekedView._fields):
        return None
    return PeekedView(*fields)


class _CallId(NamedTuple):
    """Identifies a call without the number in its requests, which the student may get wrong."""

    client: int
    position: int
    """1 for the client's first call, 2 for its second, and so on."""


class RpcMoments(KeyMoments):
    """Tracks which call each request belongs to, and which calls each server has executed."""

    def __init__(self) -> None:
        self._call_counts: Counter[int] = Counter()  # by client
        self._calls_by_serial: dict[int, _CallId] = {}  # by the serial number of a request
        self._last_request_times: dict[_CallId, int] = {}
        self._executions: Counter[tuple[int, _CallId]] = Counter()  # by server and call
        self._last_execution_lines: dict[int, str] = {}  # by server
        self._last_ping_times: dict[int, float] = {}  # by replica

    def read(self, device: object) -> int | None:
        """Return the index of the primary in a device's view, or None if it has no valid view.

        The values at the start and the end of a turn become `Turn.before` and `Turn.after`.
        """
        view = peek_view(device)
        return None if view is None else peek.whole(view.primary)

    def describe(self, turn: Turn) -> _Captions:
        """Yield captions for retries, duplicates, returns, replicated calls and a new primary."""
        for position, event in enumerate(turn.events):
            if event.kind == "receive" and event.envelope.is_a(*_REQUEST_CLASSES):
                later_events = turn.events[position + 1 :]
                yield from self._describe_request(event, _take_until_receipt(later_events))
            elif event.kind == "respond":
                yield from self._describe_return(turn, event)
            elif _has_execution([event]):
                yield from self._describe_replication(turn, event)
            else:
                self._track_event(event, turn.actor)
        yield from self._describe_retry(turn)
        is_view_server = not peek.has(turn.device, "store")
        if is_view_server:
            yield from self._describe_new_primary(turn)

    def _track_event(self, event: Event, actor: int) -> None:
        """Update the records of calls, requests and pings with one event of the device `actor`.

        Each request is mapped to its call by its serial number, and a duplicate inherits the call
        of its original.
        """
        if event.kind == "invoke":
            self._call_counts[actor] += 1
        elif event.kind == "send" and event.envelope.is_a(*_REQUEST_CLASSES):
            if call_count := self._call_counts[actor]:  # A server may forward requests, too.
                self._calls_by_serial[event.envelope.serial] = _CallId(actor, call_count)
        elif event.kind == "duplicate":
            if call := self._calls_by_serial.get(event.envelope.original):
                self._calls_by_serial[event.envelope.serial] = call
        elif event.kind == "receive" and event.envelope.is_a("Ping"):
            self._last_ping_times[event.envelope.sender] = event.seconds

    def _describe_retry(self, turn: Turn) -> _Captions:
        """Yield a caption if a client repeats a call because time has passed, and nothing else."""
        for send in turn.sent(*_REQUEST_CLASSES):
            call = self._calls_by_serial.get(send.envelope.serial)
            if call is None:
                continue
            has_waited = self._last_request_times.get(call, send.time) < send.time
            self._last_request_times[call] = send.time
            if has_waited and not turn.received():
                yield send, f"device {turn.actor} times out, and sends its call again", "retry"

    def _describe_request(self, receipt: Event, reaction: Sequence[Event]) -> _Captions:
        """Yield a caption if a server receives a request for a call that it has already executed.

        `reaction` is what the server does before it receives its next message.
        """
        call = self._calls_by_serial.get(receipt.envelope.serial)
        if call is None:
            return
        if (receipt.device, call) in self._executions:
            yield from _describe_duplicate(receipt, reaction)
        if _has_execution(reaction):
            self._executions[receipt.device, call] += 1

    def _describe_return(self, turn: Turn, response: Event) -> _Captions:
        """Yield a caption that says how often the server has executed a call that now returns."""
        replies = turn.received(*_REPLY_CLASSES)
        if not replies:
            return
        server = replies[-1].envelope.sender
        count = self._executions[server, _CallId(turn.actor, self._call_counts[turn.actor])]
        if count > 0 and peek_view(turn.devices[server]) is None:  # A replica may execute later.
            times = "once" if count == 1 else f"{count} times"
            outcome = f"device {server} has executed that call {times}"
            result = "its reply" if response.subject is None else repr(response.subject)
            yield response, f"device {turn.actor} gets {result}: {outcome}", f"executed {times}"

    def _describe_replication(self, turn: Turn, execution: Event) -> _Captions:
        """Yield a caption if a primary executes the operation that its backup has executed last."""
        line = str(execution.subject)
        self._last_execution_lines[turn.actor] = line
        view = peek_view(turn.device)
        if view is None or view.primary != turn.actor:
            return
        backup = peek.whole(view.backup)
        if backup is None or backup == turn.actor:
            return
        if self._last_execution_lines.pop(backup, None) == line:
            action = f"device {turn.actor} executes the call"
            yield execution, f"{action}, now that its backup, device {backup}, has", "replication"

    def _describe_new_primary(self, turn: Turn) -> _Captions:
        """Yield a caption if the view server replaces a silent primary in its turn."""
        old_primary = turn.before
        new_primary = turn.after
        announcements = turn.sent("ViewIs")
        is_replaced = None not in (old_primary, new_primary) and old_primary != new_primary
        if not is_replaced or not announcements:
            return
        if any(ping.envelope.sender == old_primary for ping in turn.received("Ping")):
            return  # The old primary has just pinged, so it was not replaced for being silent.
        silence = turn.last.seconds - self._last_ping_times.get(old_primary, 0.0)
        reason = f"no ping from device {old_primary} for {silence:.1f} s"
        action = f"device {turn.actor} makes device {new_primary} the primary"
        yield announcements[-1], f"{action}: {reason}", "new primary"


def _describe_duplicate(receipt: Event, reaction: Sequence[Event]) -> _Captions:
    """Yield a caption that says whether a server executes, answers or ignores a duplicate.

    `reaction` has the events of the server between this receipt and its next one.
    """
    number = peek.whole(receipt.envelope.field("number"))
    request = "the call" if number is None else f"request #{number}"
    opening = f"{request} is a duplicate"
    server = f"device {receipt.device}"
    replies = [event for event in reaction if _is_reply_send(event)]
    if _has_execution(reaction):
        yield receipt, f"{opening}, but {server} executes it again", "repeated execution"
    elif replies:
        caption = f"{opening}: {server} replies without executing it again"
        yield replies[-1], caption, "repeated reply"
    elif not reaction:
        yield receipt, f"{opening}: {server} does not execute it again", "ignored duplicate"


def _take_until_receipt(events: Sequence[Event]) -> list[Event]:
    """Return the events before the first one in which a message is received."""
    return list(takewhile(lambda event: event.kind != "receive", events))


def _has_execution(events: Sequence[Event]) -> bool:
    """Return whether a server executes an operation in one of the events."""
    log_lines = [str(event.subject) for event in events if event.kind == "log"]
    return any(line.startswith(_EXECUTION_PREFIX) for line in log_lines)


def _is_reply_send(event: Event) -> bool:
    return event.kind == "send" and event.envelope.is_a(*_REPLY_CLASSES)
