"""The rules of proposers and acceptors, as properties (Lamport, "Paxos made simple", section 2.2).

A device that breaks one is often lucky: only in rare runs are two values chosen because of it.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import Any

from emulators.api.lectures import Event, Property, about, frozen

Attempt = tuple[int, Hashable]
"""A proposer and its number."""


def _uid(event: Event) -> Any:
    return event.envelope.required("uid")


def _proposal(event: Event) -> tuple[Any, Any]:
    return _uid(event), event.envelope.required("value")


def _told(promise: Event) -> tuple[Any, Any] | None:
    """Return the number and the value that a promise tells of; numbers may be of any kind."""
    uid, value = (promise.envelope.required(name) for name in ("prev_uid", "prev_value"))
    is_nothing = None in (uid, value) or (isinstance(uid, int) and uid < 0)
    return None if is_nothing else (uid, value)


def _is_justified(value: Any, promised: Sequence[tuple[Any, Any] | None], majority: int) -> bool:
    """Return whether a value may be proposed, given what some majority of promises has reported.

    Any majority is safe, and a proposer need not handle its promises in the order of arrival.
    """
    reports = [report for report in promised if report is not None]
    without_report = len(promised) - len(reports)
    if without_report >= majority:
        return True
    for number, reported_value in reports:
        # A student's class of numbers may define only `<`.
        not_newer = sum(not number < other for other, _ in reports)
        if reported_value == value and without_report + not_newer >= majority:
            return True
    return False


def _news(promise: Event) -> str:
    told = _told(promise)
    return "" if told is None else f"learns of {told[1]}"


class ProposerRules(Property):
    """Property that a proposer asks for one value, the newest that a majority has reported.

    A proposer's proposal numbers must also increase. A proposer that does not send itself a
    `PrepareMessage` may consult its own acceptor directly.
    """

    name = "proposer_rules"
    sentence = "A proposer sends one value per number: the newest that a majority has reported."
    vacuous = ("proposed", "no value was proposed to the acceptors")
    events_only = True
    is_strict = True
    """Whether its requests for promises are judged, too."""

    def __init__(self) -> None:
        super().__init__()
        self.heard: dict[Attempt, dict[int, Hashable]] = {}
        self.proposed: dict[Attempt, Hashable] = {}
        self.numbers: dict[int, Any] = {}
        self.asks_itself: set[int] = set()
        self._events: dict[Attempt, tuple[Event, ...]] = {}
        self._prepares: dict[int, Event] = {}
        self._last_accepted: dict[int, tuple[Any, Any]] = {}
        self._accepted_at_prepare: dict[Attempt, tuple[Any, Any] | None] = {}

    def on_receive(self, event: Event) -> None:
        """Note the first promise of each acceptor for a number, until a value is proposed."""
        if not event.envelope.is_a("PromiseMessage"):
            return
        attempt, acceptor = (event.device, frozen(_uid(event))), event.envelope.sender
        if attempt not in self.proposed and acceptor not in self.heard.setdefault(attempt, {}):
            self.heard[attempt][acceptor] = frozen(_told(event))
            self._events[attempt] = (*self._events.get(attempt, ()), event)

    def on_send(self, event: Event) -> None:
        """Judge a request to promise a number, or to accept a value."""
        if self.is_strict and event.envelope.is_a("PrepareMessage"):
            self._judge_number(event)
        if self.is_strict and event.envelope.is_a("AcceptMessage"):
            self._last_accepted[event.device] = _proposal(event)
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
                f"device {event.device} proposes {value} under number {_uid(event)}, under "
                f"which it already proposed {self.proposed[attempt]}",
                *self._events[attempt],
                event,
                hint="rule 4: propose only once per number",
                about=about.message(event),
                notes=[f"proposes {self.proposed[attempt]}", f"proposes {value}"],
            )

    def _judge_number(self, event: Event) -> None:
        device, uid = event.device, _uid(event)
        if event.envelope.destination == device:
            self.asks_itself.add(device)
        self._accepted_at_prepare.setdefault((device, frozen(uid)), self._last_accepted.get(device))
        before = self._prepares.setdefault(device, event)
        if uid < _uid(before):
            self.violated(
                f"device {device} tries number {uid} after number {_uid(before)}",
                before,
                event,
                hint="rule 3: each number must be larger than any that the proposer has used "
                "before",
                about=about.message(event, "uid"),
                notes=[f"tries {_uid(before)}", f"tries {uid}"],
            )
        self.numbers[device], self._prepares[device] = frozen(uid), event

    def _possible_reports(
        self, request: Event, promises: Sequence[Event]
    ) -> list[list[tuple[Any, Any] | None]]:
        """Return each list of reports that a proposer may have had when it sent its request."""
        reports = [_told(promise) for promise in promises]
        if not self.is_strict or request.device in self.asks_itself:
            return [reports]
        # It may have consulted its own acceptor at the start of this try, or just now.
        at_start = self._accepted_at_prepare.get((request.device, frozen(_uid(request))))
        return [[*reports, at_start], [*reports, self._last_accepted.get(request.device)]]

    def _judge(self, event: Event, value: Any, promises: Sequence[Event]) -> None:
        """Judge the first request. It may rest on any majority of the promises so far."""
        majority = self.number_of_devices // 2 + 1
        unseen = {event.device} - self.asks_itself
        if len({promise.envelope.sender for promise in promises} | unseen) < majority:
            self.violated(
                f"device {event.device} asks to accept number {_uid(event)} after promises "
                f"from {len(promises)} of {self.number_of_devices} acceptors",
                *promises,
                event,
                hint="rule 4: count only the promises for this number, and only one per acceptor",
                about=about.message(event),
                notes=[*[""] * len(promises), "has no majority"],
            )
        known = self._possible_reports(event, promises)
        is_justified = any(_is_justified(value, reports, majority) for reports in known)
        if len(promises) >= majority and not is_justified:
            newest = max(filter(_told, promises), key=lambda one: one.envelope.required("prev_uid"))
            self.violated(
                f"device {event.device} proposes value {value} under number {_uid(event)}, "
                f"although a promise reported value {newest.envelope.required('prev_value')}, "
                f"accepted under number {newest.envelope.required('prev_uid')}",
                *promises,
                event,
                hint="rule 4: prefer the value that was accepted under the largest number; "
                "0 is a valid number and a valid value",
                about=[about.message(event, "value"), about.ignored(newest)],
                notes=[*map(_news, promises), f"proposes {value}"],
            )


class AcceptorRules(Property):
    """Property that an acceptor keeps its promises, and tells with each what it has accepted."""

    name = "acceptor_rules"
    sentence = "An acceptor keeps its promises, and each promise reports what it last accepted."
    vacuous = ("largest", "nobody has promised or accepted anything")
    events_only = True
    is_strict = True
    """Whether the numbers in a promise are judged, too."""

    def __init__(self) -> None:
        super().__init__()
        self.largest: dict[int, Hashable] = {}
        self.accepted: dict[int, Hashable] = {}
        self.asked: dict[Hashable, set[Hashable]] = {}
        self._largest: dict[int, Event] = {}
        self._accepted: dict[int, Event] = {}

    def on_send(self, event: Event) -> None:
        """Note what a proposer asks to accept, and judge what an acceptor answers."""
        message = event.envelope
        if message.is_a("RequestAcceptMessage"):
            number, value = map(frozen, _proposal(event))
            self.asked.setdefault(number, set()).add(value)
        elif message.is_a("AcceptMessage"):
            self._judge_number(event, "accepts", "7")
            self._judge_acceptance(event)
        elif message.is_a("PromiseMessage"):
            self._judge_number(event, "promises", "6")
            self._judge_promise(event)

    def _judge_number(self, event: Event, deed: str, rule: str) -> None:
        device, uid = event.device, _uid(event)
        before = self._largest.get(device)
        if before is None or uid > _uid(before):
            self.largest[device], self._largest[device] = frozen(uid), event
        elif uid < _uid(before) and (self.is_strict or deed == "accepts"):
            done = "accepted" if before.envelope.is_a("AcceptMessage") else "promised"
            self.violated(
                f"device {device} {deed} number {uid} after it has {done} number {_uid(before)}",
                before,
                event,
                hint=f"rules {rule} and 8: once an acceptor has promised or accepted a number, "
                "it ignores all smaller ones",
                about=[about.message(event), about.message(before)],
                notes=[f"has {done} {_uid(before)}", f"{deed} {uid}"],
            )

    def _judge_acceptance(self, event: Event) -> None:
        device, (uid, value) = event.device, _proposal(event)
        self.accepted[device], self._accepted[device] = frozen((uid, value)), event
        if frozen(value) not in self.asked.get(frozen(uid), {frozen(value)}):
            self.violated(
                f"device {device} accepts {value} under number {uid}, which nobody proposed",
                event,
                hint="rule 7: an acceptor accepts the number and the value of the request",
                about=about.message(event, "value"),
            )

    def _judge_promise(self, event: Event) -> None:
        device, told, last = event.device, _told(event), self._accepted.get(event.device)
        if last is None or frozen(told) == self.accepted[device] or (told and not self.is_strict):
            return
        uid, value = _proposal(last)
        self.violated(
            f"device {device} promises number {_uid(event)} and "
            + (
                f"reports {told[1]} under number {told[0]}, although it last accepted "
                f"{value} under number {uid}"
                if told
                else f"does not report that it has accepted number {uid}"
            ),
            last,
            event,
            hint="rule 6: remember the number and the value that were last accepted, and "
            "report both",
            about=[
                *(about.message(event, field) for field in ("prev_uid", "prev_value")),
                about.message(last),
            ],
            notes=[f"accepts {uid}", "does not report it"],
        )
