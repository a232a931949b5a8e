"""The rules of proposers and acceptors as properties (Lamport, "Paxos made simple", section 2.2).

Checking the rules finds mistakes much sooner than checking agreement does, because a broken rule
leads to two chosen values only in rare runs.

Proposal numbers need not be integers: a student may use tuples, or a class that defines only `<`.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import Any, NamedTuple

from emulators.api.lectures import Event, Property, about, frozen


class Attempt(NamedTuple):
    """One attempt of a proposer to get a value chosen."""

    proposer: int
    number: Hashable


class Proposal(NamedTuple):
    """A value, and the proposal number under which it is proposed or accepted."""

    number: Any
    value: Any


Report = Proposal | None
"""What an acceptor says that it has last accepted, or None if it has accepted nothing."""


def get_number(event: Event) -> Any:
    """Return the proposal number in the Paxos message of an event."""
    return event.envelope.required("uid")


def _get_attempt(event: Event) -> Attempt:
    """Return the attempt that a message belongs to. `event` must happen at the proposer."""
    return Attempt(event.device, frozen(get_number(event)))


def _get_proposal(event: Event) -> Proposal:
    """Return the proposal in the `RequestAcceptMessage` or `AcceptMessage` of an event."""
    return Proposal(get_number(event), event.envelope.required("value"))


def _get_report(promise: Event) -> Report:
    """Return the accepted proposal that a `PromiseMessage` reports, or None if it reports none."""
    number = promise.envelope.required("prev_uid")
    value = promise.envelope.required("prev_value")
    is_negative = isinstance(number, int) and number < 0
    if number is None or value is None or is_negative:
        return None
    return Proposal(number, value)


def _is_justified(value: Any, reports: Sequence[Report], majority: int) -> bool:
    """Return whether the acceptors' `reports` allow a proposer to propose `value`.

    A report is what an acceptor has last accepted, or None. The proposer may go by any `majority`
    of the reports. If these are all None, it may propose anything. Otherwise, it must propose the
    value of the newest one, which has the largest number.
    """
    proposals = [report for report in reports if report is not None]
    empty_count = len(reports) - len(proposals)
    if empty_count >= majority:
        return True
    for candidate in proposals:
        # The candidate is the newest of a majority if enough reports remain without the newer ones.
        newer_proposals = [other for other in proposals if candidate.number < other.number]
        if candidate.value == value and len(reports) - len(newer_proposals) >= majority:
            return True
    return False


def _describe_promise(promise: Event) -> str:
    """Return the note that a diagram shows beside the receipt of a promise."""
    report = _get_report(promise)
    return "" if report is None else f"learns of {report.value}"


class ProposerRules(Property):
    """Property that a proposer asks for one value, the newest that a majority has reported.

    A proposer's proposal numbers must also increase. A proposer that does not send itself a
    `PrepareMessage` may consult its own acceptor directly.
    """

    name = "proposer_rules"
    sentence = "A proposer sends one value per number: the newest that a majority has reported."
    vacuous = ("proposed_values", "no value was proposed to the acceptors")
    events_only = True
    is_strict = True
    """Whether the proposer's `PrepareMessage`s are checked, too."""

    def __init__(self) -> None:
        super().__init__()
        # A search compares the public attributes, so these have no events, which contain times.
        self.reports: dict[Attempt, dict[int, Hashable]] = {}  # by acceptor
        self.proposed_values: dict[Attempt, Hashable] = {}
        self.latest_numbers: dict[int, Hashable] = {}
        self.self_asking_proposers: set[int] = set()  # They send themselves a `PrepareMessage`.

        # The promises for an attempt, until its first accept request replaces them.
        self._evidence: dict[Attempt, tuple[Event, ...]] = {}
        self._latest_prepares: dict[int, Event] = {}
        self._last_accepted: dict[int, Proposal] = {}
        self._accepted_at_prepare: dict[Attempt, Report] = {}

    @property
    def _majority(self) -> int:
        """The smallest number of acceptors that is more than half."""
        return self.number_of_devices // 2 + 1

    def on_receive(self, event: Event) -> None:
        """Record the first promise of each acceptor for an attempt, until a value is proposed."""
        if not event.envelope.is_a("PromiseMessage"):
            return
        attempt = _get_attempt(event)
        if attempt in self.proposed_values:
            return
        acceptor = event.envelope.sender
        reports = self.reports.setdefault(attempt, {})
        if acceptor not in reports:
            reports[acceptor] = frozen(_get_report(event))
            earlier_promises = self._evidence.get(attempt, ())
            self._evidence[attempt] = (*earlier_promises, event)

    def on_send(self, event: Event) -> None:
        """Check a proposer's request, or record what the acceptor on its device has accepted."""
        envelope = event.envelope
        if self.is_strict and envelope.is_a("PrepareMessage"):
            self._check_number_grows(event)
            self._record_prepare(event)
        if self.is_strict and envelope.is_a("AcceptMessage"):
            self._last_accepted[event.device] = _get_proposal(event)
        if envelope.is_a("RequestAcceptMessage"):
            self._check_accept_request(event)

    def _check_number_grows(self, prepare: Event) -> None:
        """Report a `PrepareMessage` whose number is smaller than in the proposer's previous one."""
        previous_prepare = self._latest_prepares.get(prepare.device, prepare)
        number = get_number(prepare)
        previous_number = get_number(previous_prepare)
        if number < previous_number:
            self.violated(
                f"device {prepare.device} tries number {number} after number {previous_number}",
                previous_prepare,
                prepare,
                hint="rule 3: each number must be larger than any that the proposer has used "
                "before",
                about=about.message(prepare, "uid"),
                notes=[f"tries #{previous_number}", f"tries #{number}"],
            )

    def _record_prepare(self, prepare: Event) -> None:
        """Record that a proposer has sent a `PrepareMessage`, and what it had accepted by then."""
        attempt = _get_attempt(prepare)
        proposer = attempt.proposer
        if prepare.envelope.destination == proposer:
            self.self_asking_proposers.add(proposer)
        self._accepted_at_prepare.setdefault(attempt, self._last_accepted.get(proposer))
        self.latest_numbers[proposer] = attempt.number
        self._latest_prepares[proposer] = prepare

    def _check_accept_request(self, request: Event) -> None:
        """Check a proposer's request to accept a value.

        The first request of an attempt needs a majority of promises, and a value that these
        promises allow. Every later request of that attempt must repeat the same value.
        """
        attempt = _get_attempt(request)
        number, value = _get_proposal(request)
        if attempt not in self.proposed_values:
            promises = self._evidence.get(attempt, ())
            self._check_majority(request, promises)
            self._check_value(request, promises)
            self.proposed_values[attempt] = frozen(value)
            self.reports.pop(attempt, None)
            self._evidence[attempt] = (request,)
            return

        first_value = self.proposed_values[attempt]
        if first_value != frozen(value):
            self.violated(
                f"device {request.device} proposes {value} under number {number}, under "
                f"which it already proposed {first_value}",
                *self._evidence[attempt],
                request,
                hint="rule 4: propose only once per number",
                about=about.message(request),
                notes=[f"proposes {first_value}", f"proposes {value}"],
            )

    def _check_majority(self, request: Event, promises: Sequence[Event]) -> None:
        """Report an accept request that is sent before a majority of the acceptors has promised."""
        proposer = request.device
        acceptors = {promise.envelope.sender for promise in promises}
        if proposer not in self.self_asking_proposers:  # It may ask its own acceptor directly.
            acceptors.add(proposer)
        if len(acceptors) < self._majority:
            blank_notes = [""] * len(promises)
            self.violated(
                f"device {proposer} asks to accept number {get_number(request)} after promises "
                f"from {len(promises)} of {self.number_of_devices} acceptors",
                *promises,
                request,
                hint="rule 4: count only the promises for this number, and only one per acceptor",
                about=about.message(request),
                notes=[*blank_notes, "has no majority"],
            )

    def _check_value(self, request: Event, promises: Sequence[Event]) -> None:
        """Report an accept request whose value the `promises` do not allow.

        If the promises report accepted values, the proposer must choose the newest value.
        """
        number, value = _get_proposal(request)
        for reports in self._list_possible_reports(request, promises):
            if _is_justified(value, reports, self._majority):
                return
        if len(promises) < self._majority:
            # Any majority must then include the proposer's own acceptor, whose promise is unseen.
            return

        reporting_promises = [promise for promise in promises if _get_report(promise) is not None]
        newest = max(reporting_promises, key=lambda promise: promise.envelope.required("prev_uid"))
        promise_notes = [_describe_promise(promise) for promise in promises]
        self.violated(
            f"device {request.device} proposes value {value} under number {number}, "
            f"although a promise reported value {newest.envelope.required('prev_value')}, "
            f"accepted under number {newest.envelope.required('prev_uid')}",
            *promises,
            request,
            hint="rule 4: prefer the value that was accepted under the largest number; "
            "0 is a valid number and a valid value",
            about=[about.message(request, "value"), about.ignored(newest)],
            notes=[*promise_notes, f"proposes {value}"],
        )

    def _list_possible_reports(
        self, request: Event, promises: Sequence[Event]
    ) -> list[list[Report]]:
        """Return the alternatives for what a proposer knew when it sent its accept `request`.

        Each alternative is a list of reports, in which an acceptor says what it has last accepted.
        Normally, there is one list, taken from the `promises`. A proposer that sends itself no
        `PrepareMessage` may instead have read its own acceptor directly, at one of two times.
        """
        reports = [_get_report(promise) for promise in promises]
        if not self.is_strict or request.device in self.self_asking_proposers:
            return [reports]
        # It may have consulted its own acceptor at the start of this attempt, or just now.
        earlier_report = self._accepted_at_prepare.get(_get_attempt(request))
        current_report = self._last_accepted.get(request.device)
        return [[*reports, earlier_report], [*reports, current_report]]


class AcceptorRules(Property):
    """Property that an acceptor keeps its promises, and tells with each what it has accepted."""

    name = "acceptor_rules"
    sentence = "An acceptor keeps its promises, and each promise reports what it last accepted."
    vacuous = ("largest_numbers", "nobody has promised or accepted anything")
    events_only = True
    is_strict = True
    """Whether the numbers in a promise are checked, too."""

    def __init__(self) -> None:
        super().__init__()
        # A search compares the public attributes, so these have no events, which contain times.
        self.largest_numbers: dict[int, Hashable] = {}  # that each acceptor has answered
        self.accepted_proposals: dict[int, Hashable] = {}  # the last one of each acceptor
        self.proposed_values: dict[Hashable, set[Hashable]] = {}  # by number

        self._largest_answers: dict[int, Event] = {}
        self._last_acceptances: dict[int, Event] = {}

    def on_send(self, event: Event) -> None:
        """Record what a proposer asks to accept, or check what an acceptor answers."""
        envelope = event.envelope
        if envelope.is_a("RequestAcceptMessage"):
            number, value = _get_proposal(event)
            self.proposed_values.setdefault(frozen(number), set()).add(frozen(value))
        elif envelope.is_a("AcceptMessage"):
            self._check_number(event, verb="accepts", rule=7)
            self._check_acceptance(event)
        elif envelope.is_a("PromiseMessage"):
            self._check_number(event, verb="promises", rule=6)
            self._check_promise(event)

    def _check_number(self, answer: Event, verb: str, rule: int) -> None:
        """Report an acceptor that answers a smaller proposal number than it has answered before.

        A larger number is recorded as the acceptor's new maximum. `verb` is "promises" or
        "accepts", and `rule` is the number of the lecture's rule for that kind of answer.
        """
        acceptor = answer.device
        number = get_number(answer)
        largest_answer = self._largest_answers.get(acceptor)
        if largest_answer is None or number > get_number(largest_answer):
            self.largest_numbers[acceptor] = frozen(number)
            self._largest_answers[acceptor] = answer
            return

        largest_number = get_number(largest_answer)
        # The original template's acceptor may promise a smaller number, but must not accept one.
        is_checked = self.is_strict or verb == "accepts"
        if is_checked and number < largest_number:
            past_verb = "accepted" if largest_answer.envelope.is_a("AcceptMessage") else "promised"
            self.violated(
                f"device {acceptor} {verb} number {number} "
                f"after it has {past_verb} number {largest_number}",
                largest_answer,
                answer,
                hint=f"rules {rule} and 8: once an acceptor has promised or accepted a number, "
                "it ignores all smaller ones",
                about=[about.message(answer), about.message(largest_answer)],
                notes=[f"has {past_verb} #{largest_number}", f"{verb} #{number}"],
            )

    def _check_acceptance(self, acceptance: Event) -> None:
        """Record an acceptance, and report it if its value was never proposed under its number."""
        acceptor = acceptance.device
        number, value = _get_proposal(acceptance)
        self.accepted_proposals[acceptor] = frozen((number, value))
        self._last_acceptances[acceptor] = acceptance
        proposed_values = self.proposed_values.get(frozen(number))
        if proposed_values is not None and frozen(value) not in proposed_values:
            self.violated(
                f"device {acceptor} accepts {value} under number {number}, which nobody proposed",
                acceptance,
                hint="rule 7: an acceptor accepts the number and the value of the request",
                about=about.message(acceptance, "value"),
            )

    def _check_promise(self, promise: Event) -> None:
        """Report a promise that does not tell what its acceptor has last accepted."""
        acceptor = promise.device
        report = _get_report(promise)
        acceptance = self._last_acceptances.get(acceptor)
        if acceptance is None or frozen(report) == self.accepted_proposals[acceptor]:
            return
        if report is not None and not self.is_strict:
            return

        number, value = _get_proposal(acceptance)
        if report is None:
            mistake = f"does not report that it has accepted number {number}"
        else:
            mistake = (
                f"reports {report.value} under number {report.number}, although it last accepted "
                f"{value} under number {number}"
            )
        self.violated(
            f"device {acceptor} promises number {get_number(promise)} and {mistake}",
            acceptance,
            promise,
            hint="rule 6: remember the number and the value that were last accepted, and "
            "report both",
            about=[
                about.message(promise, "prev_uid"),
                about.message(promise, "prev_value"),
                about.message(acceptance),
            ],
            notes=[f"accepts {value} (#{number})", "does not report it"],
        )
