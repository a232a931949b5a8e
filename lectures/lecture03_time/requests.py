"""The rule for the requests of an NTP client, judged at the step that breaks it."""

from __future__ import annotations

from collections.abc import Hashable

from emulators.api.lectures import Event, Property, about, frozen, words

LONGEST_EXCHANGE = 2.3
"""Seconds for which an answer may still come: one for each way, and the time of a busy server."""
SAME_TIME = 0.1
"""Seconds within which requests are sent together, so that either answer fits both."""


class NewNumbers(Property):
    """Property that no answer can be taken for that of another request.

    A number may be reused once its reply has arrived, or after 2.3 seconds. Requests that are sent
    within 0.1 seconds of each other may share a number.
    """

    name = "new_numbers"
    sentence = "A request does not reuse the number of a request whose answer may still arrive."
    vacuous = ("_requests", "no request was sent")
    needs_clock = True
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._open: dict[tuple[int, Hashable], Event] = {}
        self._requests = 0

    def on_send(self, event: Event) -> None:
        """Report a request with the number of one that has had no answer."""
        if not event.envelope.is_a("Request"):
            return
        self._requests += 1
        number = frozen(event.envelope.field("number"))
        before = self._open.get((event.device, number))
        self._open[event.device, number] = event
        if before and SAME_TIME < event.seconds - before.seconds <= LONGEST_EXCHANGE:
            self.violated(
                f"device {event.device} "
                f"sends a second request with number {words.format_value(number)} before the "
                "first is answered (rule 9: each request has a new number)",
                before,
                event,
                hint="the first answer may just be late, and its round trip would then look short",
                about=about.message(event, "number"),
            )

    def on_receive(self, event: Event) -> None:
        """Note that a request has its answer."""
        if event.envelope.is_a("Answer"):
            self._open.pop((event.device, frozen(event.envelope.field("number"))), None)

    def looked_at(self) -> str:
        """Return how many requests there were."""
        return f"{self._requests:,} request{'s' * (self._requests > 1)}"
