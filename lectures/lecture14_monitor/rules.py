"""The rules of Suzuki and Kasami, each judged at the message that breaks it."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Event, Property, about, words

_REQUEST = "rule 1: add one to your own entry in rn, send that number to all others, and wait"
_OPEN = "rules 2 and 4: the token goes to a device whose request is open"
_SERVED = "rule 4: set ln[i] = rn[i], so that ln holds the last served request of each device"
_QUEUE = "rules 2 and 4: rn[j] never decreases, and every open request is queued"


class RequestRule(Property):
    """Property that each request has the next number, and goes to all other devices.

    A device may resend a request until the token has arrived, and may also send it to itself.
    """

    name = "request_rule"
    sentence = "Each request has the next number and goes to all other devices."
    vacuous = ("numbers", "no MonitorRequest was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.numbers: dict[int, int] = {}  # device -> the number of its last request
        self.unasked: dict[int, set[int]] = {}  # device -> who has not been sent that request
        self.waiting: set[int] = set()
        self._last: dict[int, Event] = {}

    def on_send(self, event: Event) -> None:
        """Report a request with a wrong number or destination."""
        device, sent = event.device, event.envelope
        if not sent.is_a("MonitorRequest") or sent.destination == device:
            return
        number, last = sent.required("number"), self.numbers.get(device, 0)
        if number == last + 1 and device not in self.waiting:
            self._judge_destinations(device)
            self.numbers[device] = number
            self.unasked[device] = {*range(self.number_of_devices)} - {device}
            self.waiting.add(device)
        elif number == last + 1:
            self._report(
                event, f"sends request {number} before it has received the token", "number"
            )
        elif number != last or not last:
            self._report(
                event,
                f"sends request {words.format_value(number)}; its next number is {last + 1}",
                "number",
            )
        elif device not in self.waiting and sent.destination not in self.unasked[device]:
            self._report(event, f"sends request {number} again, although it was served", "number")
        self.unasked.get(device, set()).discard(sent.destination)
        self._last[device] = event

    def on_receive(self, event: Event) -> None:
        """Note that a request is served."""
        if event.envelope.is_a("MonitorToken"):
            self.waiting.discard(event.device)

    def on_end(self, event: Event) -> None:
        """Judge the last request of a device."""
        self._judge_destinations(event.device)

    def _judge_destinations(self, device: int) -> None:
        if left_out := sorted(self.unasked.get(device, ())):
            what = f"does not send request {self.numbers[device]} to {words.devices(left_out)}"
            self._report(self._last[device], what, "destination")

    def _report(self, event: Event, what: str, field: str) -> None:
        reason = f"device {event.device} {what}"
        self.violated(reason, event, hint=_REQUEST, about=about.message(event, field))

    def looked_at(self) -> str:
        """Return how many requests there were."""
        requests = sum(self.numbers.values())
        return f"{requests:,} request{'s' * (requests != 1)}"


class TokenRules(Property):
    """Property that the token goes to open requests only, and knows which ones are served.

    A program does not have to use the queue. It may also store something else there, or refill the
    queue only when it is empty. It may count a request as served once the request is in the queue.
    A device whose predicate is false may leave its request outstanding.
    """

    name = "token_rules"
    sentence = "The token goes only to waiting devices, and its ln and queue track open requests."
    vacuous = ("_sent", "no MonitorToken was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.holder: int | None = 0
        self.has_entered = False  # the holder, since the token came
        self.numbers: dict[int, int] = {}  # device -> the number of its last request
        self.waiting: dict[int, set[int]] = {}  # device -> who has received its open request
        self.due: set[int] = set()  # whose request the holder had before the token, or its entry
        self.has_queue = False
        self.last_queue: tuple[Any, ...] = ()
        self.appends = False  # whether a holder has added to a queue that was not empty
        self.queues_only_waiting = True
        self._heard: dict[tuple[int, int], Event] = {}  # by sender and receiver
        self._sent = 0

    def on_send(self, event: Event) -> None:
        """Note a new request, or judge a token."""
        device, sent = event.device, event.envelope
        if sent.is_a("MonitorRequest"):
            number = sent.required("number")
            if isinstance(number, int) and number != self.numbers.get(device):
                self.numbers[device], self.waiting[device] = number, set()
        elif sent.is_a("MonitorToken") and device == self.holder:  # or else there are two
            self._judge(event, sent.required("ln"), sent.required("queue") or ())
            self.holder, self.due = None, set()
            self._sent += 1

    def on_receive(self, event: Event) -> None:
        """Note who has the token, and who has heard an open request."""
        device, sent = event.device, event.envelope
        if sent.is_a("MonitorToken"):
            self.holder, self.has_entered = device, False
            self.waiting.pop(device, None)
            self.due = self._known_to(device)
        elif (
            sent.is_a("MonitorRequest")
            and sent.sender in self.waiting
            and sent.required("number") == self.numbers.get(sent.sender)
        ):
            self.waiting[sent.sender].add(device)
            self._heard[sent.sender, device] = event

    def on_enter(self, event: Event) -> None:
        """Note that the request of the holder is served."""
        if event.device == self.holder:
            self.has_entered, self.due = True, self._known_to(event.device)

    def on_end(self, event: Event) -> None:
        """Report a device that leaves with the token, although it has been asked for it."""
        device = event.device
        for other in sorted(self._known_to(device)) if device == self.holder else ():
            heard = self._heard[other, device]
            self.violated(
                f"device {device} ends with the token, although it has received the open request "
                f"of device {other}",
                heard,
                event,
                hint=_OPEN,
                about=[about.ignored(heard), about.missing(device, "MonitorToken")],
            )

    def _known_to(self, device: int) -> set[int]:
        return {other for other, heard in self.waiting.items() if device in heard} - {device}

    def _judge(self, event: Event, ln: Any, queue: Any) -> None:
        device, to = event.device, event.envelope.destination
        served = dict(enumerate(ln)) if isinstance(ln, (list, tuple)) else {}
        is_open = device in queue or served.get(device) != self.numbers.get(device, 0)
        if is_open and not self.has_entered:
            self.waiting.setdefault(device, set())
        in_line = [to, *queue]
        for other, number in served.items():
            self._judge_served(event, other, number, other in in_line)
        if to not in self.waiting:
            self.violated(
                f"device {device} sends the token to device {to}, which has no open request",
                event,
                hint=_OPEN,
                about=about.message(event, "destination"),
            )
        came_empty = not self.last_queue
        self._note_use_of_queue(queue)
        if self.has_queue and self.queues_only_waiting and (came_empty or self.appends):
            for other in sorted(self.due):
                if other not in in_line:
                    self._report_forgotten(event, other)

    def _note_use_of_queue(self, queue: Any) -> None:
        """Find out whether the program uses the queue as rule 4 does."""
        self.has_queue |= bool(queue)
        waiting = list(self.waiting)  # the items of the queue need not be hashable
        if any(item not in waiting for item in queue):
            self.queues_only_waiting = False
        if self.last_queue and any(item not in self.last_queue for item in queue):
            self.appends = True
        self.last_queue = tuple(queue)

    def _judge_served(self, event: Event, other: int, number: Any, is_in_line: bool) -> None:
        last = self.numbers.get(other, 0)
        right = max(0, last - (other in self.waiting))
        if number != right and not (is_in_line and number == last):
            self.violated(
                f"device {event.device} "
                f"sends the token with ln[{other}] = {words.format_value(number)}; "
                + (f"request {right}" if right else "no request")
                + f" of device {other} was served{' last' * bool(right)}",
                event,
                hint=_SERVED,
                about=about.message(event, "ln"),
            )

    def _report_forgotten(self, event: Event, other: int) -> None:
        heard = self._heard[other, event.device]
        self.violated(
            f"device {event.device} passes the token on but does not queue device {other}, "
            f"whose open request {self.numbers[other]} it has received",
            heard,
            event,
            hint=_QUEUE,
            about=[
                about.message(event, "queue"),
                about.value(event.device, "rn", other),
                about.ignored(heard),
            ],
        )

    def looked_at(self) -> str:
        """Return how many tokens were judged."""
        return f"{self._sent:,} token{'s' * (self._sent != 1)} sent"
