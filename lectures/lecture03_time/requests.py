"""The rule that each request of an NTP client has a new number (rule 9 in the lecture's text)."""

from __future__ import annotations

from collections.abc import Hashable

from emulators.api.lectures import Event, Property, about, frozen, words

LONGEST_EXCHANGE = 2.3
"""The seconds for which an answer may still come: 1 in each direction, and 0.3 at a busy server."""
SAME_TIME = 0.1
"""Requests within this many seconds count as sent together, so that either answer fits both."""


class NewNumbers(Property):
    """Property that no answer can be taken for that of another request.

    A number may be reused once its reply has arrived, or after 2.3 seconds. Requests that are sent
    within 0.1 seconds of each other may share a number.
    """

    name = "new_numbers"
    sentence = "A request does not reuse the number of a request whose answer may still arrive."
    vacuous = ("_request_count", "no request was sent")
    needs_clock = True
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        # By the client and the number of the request.
        self._unanswered_requests: dict[tuple[int, Hashable], Event] = {}
        self._request_count = 0

    def on_send(self, event: Event) -> None:
        """Report a request that reuses the number of a recent request that is still unanswered."""
        if not event.envelope.is_a("Request"):
            return
        self._request_count += 1
        number = frozen(event.envelope.field("number"))
        previous = self._unanswered_requests.get((event.device, number))
        self._unanswered_requests[event.device, number] = event
        if previous is None:
            return
        if SAME_TIME < event.seconds - previous.seconds <= LONGEST_EXCHANGE:
            self.violated(
                f"device {event.device} "
                f"sends a second request with number {words.format_value(number)} before the "
                "first is answered (rule 9: each request has a new number)",
                previous,
                event,
                hint="the first answer may just be late, and its round trip would then look short",
                about=about.message(event, "number"),
            )

    def on_receive(self, event: Event) -> None:
        """Allow a client to reuse a number once it has received the answer."""
        if event.envelope.is_a("Answer"):
            number = frozen(event.envelope.field("number"))
            self._unanswered_requests.pop((event.device, number), None)

    def looked_at(self) -> str:
        """Summarize how many requests there were."""
        return words.plural(self._request_count, "request")
