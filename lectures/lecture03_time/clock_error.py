"""The property of physical clocks: how far a corrected clock may be from the true time.

A clock that is set from a server's answer is wrong by at most half of the round trip, minus the
minimum delay of a message (Cristian, "Probabilistic clock synchronization", Distributed Computing
3, 1989). If a clock is further off, the property looks for a common mistake as the cause.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterator
from typing import NamedTuple

from emulators.api.lectures import ROUND, CannotTell, Event, Property, about, frozen, seconds, words
from lectures.lecture03_time import DRIFT

FIRST_READING = 4.5
"""The seconds that a client has to set its clock for the first time."""
MAX_SAMPLE_AGE = 15.0
"""The seconds for which a clock may drift before it has to be set again."""
REQUEST_TIMEOUT = 0.6
"""The seconds after which a request without an answer has failed."""
EXTENSION = 1.0
"""The seconds by which each failed request extends `FIRST_READING` and `MAX_SAMPLE_AGE`."""

_MAX_DRIFT_ERROR = DRIFT * MAX_SAMPLE_AGE
_ROUNDING_ERROR = 0.001
"""Clients round their readings to milliseconds."""
_HINT_TOLERANCE = 0.002
"""A hint names a mistake only if that predicts the error to within this many seconds."""
_CLEAR_OFFSET = 0.5
"""A device's own clock must be this many seconds off for a multiple of that to be recognized."""

_HINTS_BY_MULTIPLE = {
    2.0: "the error is about twice that of its own clock, as with a correction of the wrong sign",
    -1.0: "the correction is about twice what it should be",
}
"""The hints for an error that is a multiple of the error of the device's own clock."""
_SLOW_EXCHANGE_HINT = (
    "the error fits this slow exchange; the best sample has the shortest round trip, without the "
    "server's busy time"
)
_LATE_ANSWER_HINT = (
    "this answer arrived after a newer request was sent; an answer counts only for its own "
    "request (rule 9)"
)


class Exchange(NamedTuple):
    """A request and its answer, each with the event that sends it and the one that receives it."""

    request: Event
    arrival: Event
    answer: Event
    receipt: Event
    times: tuple[float, ...]
    """The true times of the four events, in seconds."""

    @property
    def delays(self) -> tuple[float, float]:
        """The seconds for which the request and the answer were in transit."""
        request_time, arrival_time, answer_time, receipt_time = self.times
        return arrival_time - request_time, receipt_time - answer_time

    @property
    def round_trip(self) -> float:
        """The sum of both delays, which leaves out the time at the server."""
        return sum(self.delays)

    @property
    def server_time(self) -> float:
        """The seconds that the server needed to answer."""
        _, arrival_time, answer_time, _ = self.times
        return answer_time - arrival_time

    @property
    def duration(self) -> float:
        """The seconds from the request to the receipt of its answer."""
        request_time, _, _, receipt_time = self.times
        return receipt_time - request_time


def _predict_errors(exchange: Exchange, age: float) -> Iterator[tuple[float, str]]:
    """Yield the clock error that each common mistake would cause, with a hint about the mistake.

    The clock is assumed to have been set from `exchange`, which ended `age` seconds ago.
    """
    request_delay, answer_delay = exchange.delays
    # Even a correct client has this error, because it must assume that both delays are equal.
    asymmetry = (request_delay - answer_delay) / 2
    if age > MAX_SAMPLE_AGE:
        hint = (
            f"the error fits this sample, which is {age:.0f} s old; clocks drift, so old samples "
            "must go"
        )
        yield asymmetry, hint
        return
    if abs(asymmetry) > _MAX_DRIFT_ERROR / 2:
        yield asymmetry, _SLOW_EXCHANGE_HINT
    rule = "an answer is about half a round trip old when it arrives"
    yield -answer_delay, f"the error equals the answer's delay: {rule}"
    yield request_delay, f"the error equals the request's delay: {rule}"
    if exchange.server_time > _MAX_DRIFT_ERROR:
        hint = (
            "the error fits the time that the server was busy, which is no part of the round "
            "trip (rule 10)"
        )
        # The client may have added or subtracted half of the server's time, or all of it.
        for factor in (1 / 2, -1 / 2, 1, -1):
            yield asymmetry + factor * exchange.server_time, hint


class BoundedError(Property):
    """A corrected clock is off by no more than the round trip and drift can explain.

    The check starts after 4.5 seconds. The allowed error is half of the client's longest round-trip
    time, minus the shortest delay of any of its messages, plus the drift that accumulates in 15
    seconds. Each request that receives no reply within 0.6 seconds extends both the 4.5-second and
    the 15-second period by one second.
    """

    needs_clock = True
    vacuous = ("_errors", "no clock was read after the first few seconds")
    samples = 1
    """The number of exchanges of which a client has to use the fastest."""

    def __init__(self) -> None:
        super().__init__()
        # An exchange moves through these three tables, and gains an event at each step. Messages
        # are identified by `envelope.original`, which is the same for a message and its duplicate.
        self._sent_requests: dict[int, Event] = {}
        self._requests_at_server: dict[Hashable, list[tuple[Event, Event]]] = defaultdict(list)
        self._sent_answers: dict[int, tuple[Event, Event, Event]] = {}

        self._requests_by_client: dict[int, list[Event]] = defaultdict(list)
        self._exchanges_by_client: dict[int, list[Exchange]] = defaultdict(list)
        self._errors: list[float] = []

    def on_send(self, event: Event) -> None:
        """Record a client's request, or a server's answer together with its request.

        An answer belongs to the oldest unanswered request with the same client and number.
        """
        envelope = event.envelope
        if envelope.is_a("Request"):
            self._requests_by_client[event.device].append(event)
            self._sent_requests[envelope.original] = event
        elif envelope.is_a("Answer"):
            number = frozen(envelope.required("number"))
            open_requests = self._requests_at_server[envelope.destination, number]
            if open_requests:
                request, arrival = open_requests.pop(0)
                self._sent_answers[envelope.original] = (request, arrival, event)

    def on_receive(self, event: Event) -> None:
        """Record that a request has reached the server, or that an answer has reached its client.

        The arrival of the answer completes an `Exchange`.
        """
        envelope = event.envelope
        if envelope.original in self._sent_requests:
            request = self._sent_requests[envelope.original]
            number = frozen(envelope.required("number"))
            self._requests_at_server[request.device, number].append((request, event))
        elif envelope.original in self._sent_answers:
            events = (*self._sent_answers[envelope.original], event)
            times = tuple(self._get_true_time(step) for step in events)
            self._exchanges_by_client[event.device].append(Exchange(*events, times))

    def on_respond(self, reading: Event) -> None:
        """Compare a reading of a corrected clock with the true time."""
        # In a network with rounds, time passes the current round only if a device has blocked it.
        if self.present_round and reading.time > self.present_round * ROUND:
            raise CannotTell(
                "a device has held up the rounds, and with them all clocks",
                "wait with self.pause, not with time.sleep; or use --type async",
            )
        extension = EXTENSION * self._count_failed_requests(reading)
        if reading.seconds < FIRST_READING + extension:
            return
        # The subject of a reading is the time that the clock shows.
        error = reading.subject - self._get_true_time(reading)
        self._errors.append(abs(error))
        round_trip_error = self._bound_round_trip_error(reading.device)
        drift_error = DRIFT * (MAX_SAMPLE_AGE + extension)
        max_error = round_trip_error + drift_error
        if abs(error) <= max_error + _ROUNDING_ERROR:
            return
        allowance = f"{drift_error:.3f} s for drift"
        if round(round_trip_error, 3) > 0:
            allowance += f" and {round_trip_error:.3f} s for unequal delays"
        bound = f"it may be at most {max_error:.3f} s off, an allowance of {allowance}"
        self._report_error(reading, error, bound)

    def looked_at(self) -> str:
        """Summarize the number of readings and the largest error."""
        readings = words.plural(len(self._errors), "reading")
        return f"{readings}, at most {max(self._errors, default=0):.3f} s off"

    def _get_true_time(self, event: Event) -> float:
        """Return the time, in seconds, that a perfect clock shows at an event.

        In a network with rounds, clocks stand still during a round, so that is the round's start.
        """
        if self.present_round:
            return seconds(event.time - event.time % ROUND)
        return event.seconds

    def _count_failed_requests(self, reading: Event) -> int:
        """Return how many requests of a client have timed out by the time of a clock reading."""
        answered_in_time = {
            exchange.request.envelope.original
            for exchange in self._exchanges_by_client[reading.device]
            if exchange.receipt.seconds - exchange.request.seconds < REQUEST_TIMEOUT
        }
        count = 0
        for request in self._requests_by_client[reading.device]:
            is_due = reading.seconds - request.seconds >= REQUEST_TIMEOUT
            if is_due and request.envelope.original not in answered_in_time:
                count += 1
        return count

    def _bound_round_trip_error(self, client: int) -> float:
        """Return the largest error that unequal delays can cause in a correct client's clock.

        By Cristian's bound, that is half of the round trip minus the shortest delay. The round trip
        is the longest one that a client may have used, if it picks the fastest of `self.samples`
        exchanges.
        """
        exchanges = self._exchanges_by_client[client]
        if not exchanges:
            return 0.0
        round_trips = sorted((exchange.round_trip for exchange in exchanges), reverse=True)
        # The fastest of n samples cannot be among the n - 1 slowest of all exchanges. Requests
        # without an answer count as the slowest.
        if len(exchanges) >= self.samples:
            unanswered_count = max(0, len(self._requests_by_client[client]) - len(exchanges))
            excluded_count = max(0, self.samples - 1 - unanswered_count)
        else:
            excluded_count = 0
        shortest_delay = min(min(exchange.delays) for exchange in exchanges)
        return round_trips[excluded_count] / 2 - shortest_delay

    def _report_error(self, reading: Event, error: float, bound: str) -> None:
        """Report a reading that is `error` seconds ahead. `bound` says how much is allowed."""
        hint, exchange = self._diagnose(reading, error)
        direction = "ahead" if error > 0 else "behind"
        lines = [
            f"the clock of device {reading.device} is {abs(error):.3f} s {direction}",
            f"it shows {reading.subject:.3f} at the true time {self._get_true_time(reading):.3f}",
            bound,
        ]
        events = [reading]
        notes = [f"{error:+.3f} s off"]
        subjects = [about.value(reading.device, "correction")]
        if exchange is not None:
            request_delay, answer_delay = exchange.delays
            durations = [
                f"{request_delay:.2f} s there",
                f"{exchange.server_time:.2f} s busy",
                f"{answer_delay:.2f} s back",
            ]
            sent_at = self._get_true_time(exchange.answer)
            lines.append(f"the exchange answered at {sent_at:.2f}: {', '.join(durations)}")
            events = [
                exchange.request,
                exchange.arrival,
                exchange.answer,
                exchange.receipt,
                reading,
            ]
            notes = ["asks", *durations, *notes]
            subjects.append(about.ignored(exchange.receipt))
        self.violated("\n  ".join(lines), *events, hint=hint, notes=notes, about=subjects)

    def _diagnose(self, reading: Event, error: float) -> tuple[str, Exchange | None]:
        """Return a hint about the likely cause of a clock's error, and the exchange that shows it.

        `error` is how many seconds the clock is ahead. The exchange is None if the client has not
        received any answer yet.
        """
        exchanges = self._exchanges_by_client[reading.device]
        if not exchanges:
            return "it has not received any answer yet", None
        if hint := self._diagnose_correction(reading, error, exchanges[-1]):
            return hint, exchanges[-1]
        if diagnosis := self._find_miscalculation(reading, error):
            return diagnosis

        # No known miscalculation fits. Look for an answer that has arrived after a newer request
        # was sent, and otherwise show the slowest of the recent exchanges.
        recent_exchanges = exchanges[-2 * self.samples :]
        recent_exchanges.sort(key=lambda exchange: exchange.round_trip, reverse=True)
        requests = self._requests_by_client[reading.device]
        for exchange in recent_exchanges:
            if any(
                exchange.request.time < other.time < exchange.receipt.time for other in requests
            ):
                return _LATE_ANSWER_HINT, exchange
        hint = (
            "the correction follows from the times of an exchange (rule 7 for Cristian, rules 10 "
            "and 11 for Ntp)"
        )
        return hint, recent_exchanges[0]

    def _diagnose_correction(self, reading: Event, error: float, last_exchange: Exchange) -> str:
        """Return a hint if the error points to a simple mistake, and otherwise an empty string.

        The client may have left its correction unset, or not have updated it for long. Or the
        correction may have the wrong sign, or be twice as large as it should be.
        """
        uncorrected_error = self.clock_of(reading.device).at(reading.seconds) - reading.seconds
        if abs(error - uncorrected_error) < _HINT_TOLERANCE:
            return "that is the error of its own clock, as if self.correction were 0"
        age = reading.seconds - last_exchange.receipt.seconds
        if age > MAX_SAMPLE_AGE / 2:
            return (
                f"its last answer is {age:.0f} s old; clocks drift, so a client asks again after "
                "INTERVAL"
            )
        if abs(uncorrected_error) > _CLEAR_OFFSET:
            multiple = round(2 * error / uncorrected_error) / 2  # To the nearest half.
            return _HINTS_BY_MULTIPLE.get(multiple, "")
        return ""

    def _find_miscalculation(self, reading: Event, error: float) -> tuple[str, Exchange] | None:
        """Look for a common mistake that would cause exactly this clock error.

        Each exchange of the client is tried as the one from which it has set its clock: the latest
        samples first, beginning with the fastest, and then the older exchanges. Returns the hint
        for the mistake together with the exchange, or None if no mistake fits.
        """
        exchanges = self._exchanges_by_client[reading.device]
        candidates = sorted(exchanges[-self.samples :], key=lambda exchange: exchange.duration)
        candidates.extend(reversed(exchanges[: -self.samples]))
        drift = self.clock_of(reading.device).drift
        for exchange in candidates:
            age = reading.seconds - exchange.receipt.seconds
            for predicted_error, hint in _predict_errors(exchange, age):
                if abs(error - predicted_error - drift * age) < _HINT_TOLERANCE:
                    return hint, exchange
        return None


class BoundedErrorOfBestSample(BoundedError):
    """A corrected clock is off by no more than the best of 4 round trips and drift can explain."""

    name = "bounded_error"
    samples = 4
