"""Key moments of lecture 17: what a server does with a duplicate, and a backup that takes over."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from emulators.api.lectures import Event, KeyMoments, Turn, peek

_REQUESTS = ("Request", "Call")
_REPLIES = ("Reply", "Answer")
_EXECUTION = "executes "
"""How the line begins that `StoreServer.execute` logs."""

_Call = tuple[int, int]
"""A client, and how many calls it has begun. The numbers in requests are up to the student."""


class RpcMoments(KeyMoments):
    """Remembers which call each request belongs to, and which calls each server has executed."""

    def __init__(self) -> None:
        self._calls_begun: Counter[int] = Counter()
        self._calls: dict[int, _Call] = {}  # by the serial number of a request
        self._executed: set[tuple[int, _Call]] = set()
        self._last_pings: dict[int, float] = {}

    def read(self, device: object) -> int | None:
        """Return the primary of the view that a device knows."""
        view: Sequence[object] = peek.attribute(device, "view", tuple) or ()
        return peek.whole(view[1]) if len(view) == 3 else None

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report a request whose call has been executed before, and a new primary."""
        for position, event in enumerate(turn.events):
            if event.kind == "invoke":
                self._calls_begun[turn.actor] += 1
            elif event.kind == "send" and event.envelope.is_a(*_REQUESTS):
                if self._calls_begun[turn.actor]:
                    call = (turn.actor, self._calls_begun[turn.actor])
                    self._calls[event.envelope.serial] = call
            elif event.kind == "duplicate" and event.envelope.original in self._calls:
                self._calls[event.envelope.serial] = self._calls[event.envelope.original]
            elif event.kind == "receive" and event.envelope.is_a(*_REQUESTS):
                yield from self._handle(event, _until_next_receipt(turn.events[position + 1 :]))
            elif event.kind == "receive" and event.envelope.is_a("Ping"):
                self._last_pings[event.envelope.sender] = event.seconds
        if not peek.has(turn.device, "store"):
            yield from self._new_primary(turn)

    def _handle(self, receipt: Event, work: Sequence[Event]) -> Iterator[tuple[Event, str]]:
        call = self._calls.get(receipt.envelope.serial)
        if call is None:
            return
        server = f"device {receipt.device}"
        executes = any(
            event.kind == "log" and str(event.subject).startswith(_EXECUTION) for event in work
        )
        if (receipt.device, call) not in self._executed:
            if executes:
                self._executed.add((receipt.device, call))
            return

        number = peek.whole(receipt.envelope.field("number"))
        duplicate = f"{'the call' if number is None else f'request #{number}'} is a duplicate"
        replies = [
            event for event in work if event.kind == "send" and event.envelope.is_a(*_REPLIES)
        ]
        if executes:
            yield receipt, f"{duplicate}, but {server} executes it again"
        elif replies:
            yield replies[-1], f"{duplicate}: {server} replies without executing it again"
        elif not work:
            yield receipt, f"{duplicate}: {server} does not execute it again"

    def _new_primary(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        old = turn.before
        new = turn.after
        announcements = turn.sent("ViewIs")
        if old is None or new is None or old == new or not announcements:
            return
        if any(ping.envelope.sender == old for ping in turn.received("Ping")):
            return  # so silence is not the reason
        silence = turn.last.seconds - self._last_pings.get(old, 0.0)
        reason = f"no ping from device {old} for {silence:.1f} s"
        yield announcements[-1], f"device {new} becomes the primary: {reason}"


def _until_next_receipt(events: Sequence[Event]) -> Sequence[Event]:
    for position, event in enumerate(events):
        if event.kind == "receive":
            return events[:position]
    return events
