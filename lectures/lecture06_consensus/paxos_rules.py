"""The rules of proposers and acceptors, as properties (Lamport, "Paxos made simple", section 2.2).

Who breaks one is often lucky: only in rare runs are two values chosen because of it.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import Any

from emulators.api.lectures import Event, Property, about, frozen

Attempt = tuple[int, Hashable]
"""A proposer and its number."""


def _uid(event: Event) -> Any:
    return event.envelope.required("uid")


def _told(promise: Event) -> tuple[Any, Any] | None:
    """Return the number and the value that a promise tells of; numbers may be of any kind."""
    uid, value = (promise.envelope.required(name) for name in ("prev_uid", "prev_value"))
    is_nothing = None in (uid, value) or (isinstance(uid, int) and uid < 0)
    return None if is_nothing else (uid, value)


def _newest(promises: Sequence[Event]) -> tuple[Any, Any] | None:
    return max(filter(None, map(_told, promises)), key=lambda told: told[0], default=None)


def _news(promise: Event) -> str:
    told = _told(promise)
    return "" if told is None else f"is told of {told[1]}"


class ProposerRules(Property):
    """Property that a proposer asks for one value, the newest that a majority has told it of."""

    name = "proposer_rules"
    sentence = "A proposer asks to accept one value: the newest that a majority has told it of."
    vacuous = ("proposed", "nobody has asked to accept a value")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.heard: dict[Attempt, dict[int, Hashable]] = {}
        self.proposed: dict[Attempt, Hashable] = {}
        self._events: dict[Attempt, tuple[Event, ...]] = {}

    def on_receive(self, event: Event) -> None:
        """Note the first promise of each acceptor for a number, until a value is proposed."""
        if not event.envelope.is_a("PromiseMessage"):
            return
        attempt, acceptor = (event.device, frozen(_uid(event))), event.envelope.sender
        if attempt not in self.proposed and acceptor not in self.heard.setdefault(attempt, {}):
            self.heard[attempt][acceptor] = frozen(_told(event))
            self._events[attempt] = (*self._events.get(attempt, ()), event)

    def on_send(self, event: Event) -> None:
        """Judge a request to accept a value."""
        if not event.envelope.is_a("RequestAcceptMessage"):
            return
        attempt, value = (event.device, frozen(_uid(event))), event.envelope.required("value")
        if attempt not in self.proposed:
            self.proposed[attempt] = frozen(value)
            self.heard.pop(attempt, None)
            self._judge(event, value, self._events.get(attempt, ()))
            self._events[attempt] = (event,)
        elif self.proposed[attempt] != frozen(value):
            self.violated(
                f"device {event.device} proposes {value} under number {_uid(event)}, "
                f"under which it has proposed {self.proposed[attempt]}",
                *self._events[attempt],
                event,
                hint="under one number a proposer asks once",
                about=about.message(event),
                notes=[f"proposes {self.proposed[attempt]}", f"proposes {value}"],
            )

    def _judge(self, event: Event, value: Any, promises: Sequence[Event]) -> None:
        """Judge the first request. It may rest on any majority of the first promises."""
        majority = self.number_of_devices // 2 + 1
        if len({promise.envelope.sender for promise in promises} | {event.device}) < majority:
            self.violated(
                f"device {event.device} asks to accept number {_uid(event)} "
                f"after promises of {len(promises)} of {self.number_of_devices} acceptors",
                *promises,
                event,
                about=about.message(event),
                notes=[*[""] * len(promises), "has no majority"],
            )
        allowed = [_newest(promises[:count]) for count in range(majority, len(promises) + 1)]
        if allowed and allowed[-1] and all(told and told[1] != value for told in allowed):
            newest = max(filter(_told, promises), key=lambda one: one.envelope.required("prev_uid"))
            self.violated(
                f"device {event.device} proposes {value} under number {_uid(event)}, "
                f"though it was told of {allowed[-1][1]}, accepted under {allowed[-1][0]}",
                *promises,
                event,
                about=[about.message(event, "value"), about.ignored(newest)],
                notes=[*map(_news, promises), f"proposes {value}"],
            )


class AcceptorRules(Property):
    """Property that an acceptor keeps its promises, and tells with each what it has accepted."""

    name = "acceptor_rules"
    sentence = "An acceptor keeps its promises, and tells with each what it has accepted."
    vacuous = ("largest", "nobody has promised or accepted anything")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.largest: dict[int, Hashable] = {}
        self.accepted: dict[int, Hashable] = {}
        self._largest: dict[int, Event] = {}
        self._accepted: dict[int, Event] = {}

    def on_send(self, event: Event) -> None:
        """Judge what an acceptor answers."""
        if not event.envelope.is_a("PromiseMessage", "AcceptMessage"):
            return
        device, uid, accepts = event.device, _uid(event), event.envelope.is_a("AcceptMessage")
        before = self._largest.get(device)
        if before is None or uid > _uid(before):
            self.largest[device], self._largest[device] = frozen(uid), event
        elif accepts and uid < _uid(before):
            deed = "accepted" if before.envelope.is_a("AcceptMessage") else "promised"
            self.violated(
                f"device {device} accepts number {uid} after it has {deed} number {_uid(before)}",
                before,
                event,
                hint="who promises or accepts a number ignores all below it from then on",
                about=[about.message(event), about.message(before)],
                notes=[f"has {deed} {_uid(before)}", f"accepts {uid}"],
            )
        if accepts:
            self.accepted[device], self._accepted[device] = frozen(uid), event
        elif device in self.accepted and _told(event) is None:
            self.violated(
                f"device {device} promises number {uid} and does not tell "
                f"that it has accepted number {_uid(self._accepted[device])}",
                self._accepted[device],
                event,
                hint="keep the number and the value that were accepted, and tell both",
                about=[
                    *(about.message(event, field) for field in ("prev_uid", "prev_value")),
                    about.message(self._accepted[device]),
                ],
                notes=[f"accepts {_uid(self._accepted[device])}", "does not tell it"],
            )
