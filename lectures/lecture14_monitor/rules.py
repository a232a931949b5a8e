"""The rules of the Suzuki-Kasami algorithm. Each is checked at the message that breaks it.

In the token, `ln[j]` is the number of device j's last served request, and `queue` lists the devices
that get the token next. A request is open until the token has reached its sender.
"""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Event, Property, about, words

_REQUEST_HINT = "rule 1: add one to your own entry in rn, send that number to all others, and wait"
_DESTINATION_HINT = "rules 2 and 4: the token goes to a device whose request is open"
_SERVED_HINT = "rule 4: set ln[i] = rn[i], so that ln holds the last served request of each device"
_QUEUE_HINT = "rules 2 and 4: rn[j] never decreases, and every open request is queued"


class RequestRule(Property):
    """Property that each request has the next number, and goes to all other devices.

    A device may resend a request until the token has arrived, and may also send it to itself.
    """

    name = "request_rule"
    sentence = "Each request has the next number and goes to all other devices."
    vacuous = ("request_numbers", "no MonitorRequest was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.request_numbers: dict[int, int] = {}  # Of the last request of each device.
        self.unasked_devices: dict[int, set[int]] = {}  # Who has not been sent that request yet.
        self.waiting_devices: set[int] = set()
        self._last_sends: dict[int, Event] = {}

    def on_send(self, event: Event) -> None:
        """Check the number of a request, and note which devices it has been sent to.

        A request with the next number starts a new broadcast. By then, the previous request must
        have gone to all other devices. Any other request has to be a copy of the current one.
        """
        device = event.device
        envelope = event.envelope
        if not envelope.is_a("MonitorRequest") or envelope.destination == device:
            return
        number = envelope.required("number")
        next_number = self.request_numbers.get(device, 0) + 1
        if number == next_number and device not in self.waiting_devices:
            self._check_destinations(device)
            self.request_numbers[device] = number
            self.unasked_devices[device] = set(range(self.number_of_devices)) - {device}
            self.waiting_devices.add(device)
        else:
            self._check_repetition(event, number)
        if device in self.unasked_devices:
            self.unasked_devices[device].discard(envelope.destination)
        self._last_sends[device] = event

    def on_receive(self, event: Event) -> None:
        """Record that the token has served the request of its receiver."""
        if event.envelope.is_a("MonitorToken"):
            self.waiting_devices.discard(event.device)

    def on_end(self, event: Event) -> None:
        """Check the destinations of a device's last request."""
        self._check_destinations(event.device)

    def _check_repetition(self, send: Event, number: Any) -> None:
        """Report a request whose number is wrong, given that it does not start a new broadcast.

        Such a request must have the sender's current number. It is allowed while the sender still
        waits for the token, or if its destination has not been asked yet.
        """
        device = send.device
        last_number = self.request_numbers.get(device, 0)
        next_number = last_number + 1
        is_current = last_number != 0 and number == last_number
        if is_current:
            # The token may arrive before the device has asked everybody.
            is_first_copy = send.envelope.destination in self.unasked_devices[device]
            if is_first_copy or device in self.waiting_devices:
                return
            mistake = f"sends request {number} again, although it was served"
        elif number == next_number:
            mistake = f"sends request {number} before it has received the token"
        else:
            number_text = words.format_value(number)
            mistake = f"sends request {number_text}; its next number is {next_number}"
        self._report(send, mistake, field="number")

    def _check_destinations(self, device: int) -> None:
        """Report a device whose last request has not gone to all other devices."""
        if unasked_devices := self.unasked_devices.get(device):
            destinations = words.devices(sorted(unasked_devices))
            mistake = f"does not send request {self.request_numbers[device]} to {destinations}"
            self._report(self._last_sends[device], mistake, field="destination")

    def _report(self, send: Event, mistake: str, field: str) -> None:
        """Report a request with a wrong `field`. `mistake` is the text that follows "device 2"."""
        reason = f"device {send.device} {mistake}"
        self.violated(reason, send, hint=_REQUEST_HINT, about=about.message(send, field))

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "9 requests"."""
        return words.plural(sum(self.request_numbers.values()), "request")


class TokenRules(Property):
    """Property that the token goes to open requests only, and knows which ones are served.

    A program does not have to use the queue. It may also store something else there, or refill the
    queue only when it is empty. It may count a request as served once the request is in the queue.
    A device whose predicate is false may leave its request outstanding.
    """

    name = "token_rules"
    sentence = "The token goes only to waiting devices, and its ln and queue track open requests."
    vacuous = ("_send_count", "no MonitorToken was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.holder: int | None = 0  # None while the token is in transit.
        self.has_holder_entered = False  # Since the token arrived.
        self.request_numbers: dict[int, int] = {}  # Of the last request of each device.
        self.open_requests: dict[int, set[int]] = {}  # By waiting device, who has received it.
        # The devices whose requests the holder knew when it last entered, or else got the token.
        self.devices_to_queue: set[int] = set()

        # What the run has revealed so far about how the program uses the token's queue.
        self.uses_queue = False
        self.last_queue: tuple[Any, ...] = ()
        self.extends_queue = False  # Whether a holder has added to a queue that was not empty.
        self.queues_only_waiters = True

        self._request_receipts: dict[tuple[int, int], Event] = {}  # By sender and receiver.
        self._send_count = 0

    def on_send(self, event: Event) -> None:
        """Record a new request, or check a token that its holder sends.

        A token from any other device is left to the property `one_token`.
        """
        device = event.device
        envelope = event.envelope
        if envelope.is_a("MonitorRequest"):
            number = envelope.required("number")
            if isinstance(number, int) and number != self.request_numbers.get(device):
                self.request_numbers[device] = number
                self.open_requests[device] = set()
        elif envelope.is_a("MonitorToken") and device == self.holder:
            self._check_token(event)
            self.holder = None
            self.devices_to_queue = set()
            self._send_count += 1

    def on_receive(self, event: Event) -> None:
        """Record that a device has received the token, or the open request of another device."""
        device = event.device
        envelope = event.envelope
        if envelope.is_a("MonitorToken"):
            self.holder = device
            self.has_holder_entered = False
            self.open_requests.pop(device, None)
            self.devices_to_queue = self._find_known_waiters(device)
        elif envelope.is_a("MonitorRequest") and envelope.sender in self.open_requests:
            is_open = envelope.required("number") == self.request_numbers.get(envelope.sender)
            if is_open:
                self.open_requests[envelope.sender].add(device)
                self._request_receipts[envelope.sender, device] = event

    def on_enter(self, event: Event) -> None:
        """Record that the holder enters. It must queue the requests that it knows by now."""
        if event.device == self.holder:
            self.has_holder_entered = True
            self.devices_to_queue = self._find_known_waiters(event.device)

    def on_end(self, event: Event) -> None:
        """Report a device that ends with the token, although it has been asked for it."""
        device = event.device
        if device != self.holder:
            return
        for waiter in sorted(self._find_known_waiters(device)):
            receipt = self._request_receipts[waiter, device]
            self.violated(
                f"device {device} ends with the token, although it has received the open request "
                f"of device {waiter}",
                receipt,
                event,
                hint=_DESTINATION_HINT,
                about=[about.ignored(receipt), about.missing(device, "MonitorToken")],
            )

    def _find_known_waiters(self, device: int) -> set[int]:
        """Return the other devices whose open request `device` has received."""
        return {
            waiter
            for waiter, receivers in self.open_requests.items()
            if waiter != device and device in receivers
        }

    def _check_token(self, send: Event) -> None:
        """Check the `ln`, the destination and the queue of a token that its holder sends."""
        sender = send.device
        destination = send.envelope.destination
        ln = send.envelope.required("ln")
        queue = send.envelope.required("queue") or ()
        served_numbers = dict(enumerate(ln)) if isinstance(ln, (list, tuple)) else {}

        # A holder whose predicate was false may leave its own request open.
        is_marked_served = served_numbers.get(sender) == self.request_numbers.get(sender, 0)
        still_wants_token = sender in queue or not is_marked_served
        if still_wants_token and not self.has_holder_entered:
            self.open_requests.setdefault(sender, set())

        next_holders = [destination, *queue]
        for device, number in served_numbers.items():
            self._check_served_number(send, device, number, is_in_line=device in next_holders)
        if destination not in self.open_requests:
            self.violated(
                f"device {sender} sends the token to device {destination}, "
                "which has no open request",
                send,
                hint=_DESTINATION_HINT,
                about=about.message(send, "destination"),
            )
        self._check_queue(send, queue)

    def _check_served_number(self, send: Event, device: int, number: Any, is_in_line: bool) -> None:
        """Check that `number`, the token's `ln[device]`, is that device's last served request.

        `is_in_line` says whether the device is the token's destination or in its queue. If so, its
        open request may already count as served.
        """
        last_request = self.request_numbers.get(device, 0)
        last_served = last_request - 1 if device in self.open_requests else last_request
        last_served = max(0, last_served)
        if number == last_served or (is_in_line and number == last_request):
            return
        if last_served == 0:
            fact = f"no request of device {device} was served"
        else:
            fact = f"request {last_served} of device {device} was served last"
        self.violated(
            f"device {send.device} sends the token with "
            f"ln[{device}] = {words.format_value(number)}; {fact}",
            send,
            hint=_SERVED_HINT,
            about=about.message(send, "ln"),
        )

    def _check_queue(self, send: Event, queue: Any) -> None:
        """Report a waiting device that the token's sender knows of, but has left out of the queue.

        A correct program may use the queue differently from rule 4, or not at all. So nothing is
        reported unless the run has shown that the program queues waiting devices.
        """
        has_arrived_empty = not self.last_queue
        self._record_queue(queue)
        if not self.uses_queue or not self.queues_only_waiters:
            return
        if not has_arrived_empty and not self.extends_queue:
            return  # The program may refill the queue only when it is empty.
        next_holders = [send.envelope.destination, *queue]
        for waiter in sorted(self.devices_to_queue):
            if waiter not in next_holders:
                self._report_unqueued_request(send, waiter)

    def _record_queue(self, queue: Any) -> None:
        """Update what is known about how the program uses the token's queue.

        The questions are whether it uses the queue at all, whether it queues only waiting devices,
        and whether it ever adds to a queue that is not empty.
        """
        if queue:
            self.uses_queue = True
        waiters = list(self.open_requests)  # A list, since the queue's items need not be hashable.
        if any(item not in waiters for item in queue):
            self.queues_only_waiters = False
        if self.last_queue and any(item not in self.last_queue for item in queue):
            self.extends_queue = True
        self.last_queue = tuple(queue)

    def _report_unqueued_request(self, send: Event, waiter: int) -> None:
        """Report a token whose sender has received the request of `waiter`, but not queued it."""
        receipt = self._request_receipts[waiter, send.device]
        self.violated(
            f"device {send.device} passes the token on but does not queue device {waiter}, "
            f"whose open request {self.request_numbers[waiter]} it has received",
            receipt,
            send,
            hint=_QUEUE_HINT,
            about=[
                about.message(send, "queue"),
                about.value(send.device, "rn", waiter),
                about.ignored(receipt),
            ],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "9 tokens sent"."""
        return f"{words.plural(self._send_count, 'token')} sent"
