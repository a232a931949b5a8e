"""The guarantees of a distributed monitor: there is one token, it is fair, and no task is lost.

They look only at events, so they hold whatever attributes a student's devices have.
"""

from __future__ import annotations

from emulators.api.lectures import Event, Property, about

MAX_OVERTAKES = 2
"""How often a device may enter while all know that another is waiting. A queue allows it once."""
_BYTES_PER_NUMBER = 4
_PRODUCER = 0


def _format_times(count: int) -> str:
    return "once" if count == 1 else f"{count:,} times"


class OneToken(Property):
    """Property that only the device which has received the token sends it."""

    name = "one_token"
    sentence = "Only the device that has the token sends it."
    vacuous = ("_send_count", "no MonitorToken was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.holder: int | None = 0  # None while the token is in transit.
        self._send_count = 0
        self._last_send: Event | None = None

    def on_send(self, event: Event) -> None:
        """Report a token from a device that does not have it."""
        if not event.envelope.is_a("MonitorToken"):
            return
        if event.device != self.holder:
            self._report_second_token(event)
        self.holder = None
        self._send_count += 1
        self._last_send = event

    def on_receive(self, event: Event) -> None:
        """Record which device has received the token."""
        if event.envelope.is_a("MonitorToken"):
            self.holder = event.device

    def _report_second_token(self, send: Event) -> None:
        """Report the sending of a second token, together with the last move of the real one."""
        events = [send]
        notes = ["has no token"]  # The report shows each note beside the event at its position.
        if self._last_send is not None:
            events.insert(0, self._last_send)
            notes.insert(0, "")
        location = "in transit" if self.holder is None else f"at device {self.holder}"
        self.violated(
            f"device {send.device} sends the token, but the token is {location}",
            *events,
            hint="a device that has sent the token does not have it until it comes back",
            notes=notes,
            about=[about.message(send), about.value(send.device, "token")],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "sent 12 times"."""
        return f"sent {_format_times(self._send_count)}"


class NoStarvation(Property):
    """Property that no device enters again and again before a request that all have heard.

    Entries count only once every other running device has received the request.
    """

    # Earlier entries do not count, because a fair program need not use the token's queue. Without
    # one, a device that has not received the request yet may hand the token back.
    name = "no_starvation"
    sentence = "No device enters more than twice ahead of a request that all have received."
    vacuous = ("_evidence", "no MonitorRequest was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.request_numbers: dict[int, int] = {}  # Of the last request of each device.
        # For each waiting device: who has not received its request yet, and how often each other
        # device has entered since all have.
        self.unaware_devices: dict[int, set[int]] = {}
        self.overtakes: dict[int, dict[int, int]] = {}
        self.stopped_devices: set[int] = set()
        # For each device, its last request followed by the entries that have overtaken it.
        self._evidence: dict[int, list[Event]] = {}
        self._last_token_receipt: Event | None = None
        self._request_receipts: dict[tuple[int, int], Event] = {}  # By sender and receiver.

    def on_send(self, event: Event) -> None:
        """Start to watch a device when it sends a request with a new number."""
        if not event.envelope.is_a("MonitorRequest"):
            return
        device = event.device
        number = event.envelope.required("number")
        if number != self.request_numbers.get(device):
            self.request_numbers[device] = number
            self.unaware_devices[device] = set(range(self.number_of_devices)) - {device}
            self.overtakes[device] = {}
            self._evidence[device] = [event]

    def on_receive(self, event: Event) -> None:
        """Record that a device has received the token, or the open request of another device."""
        envelope = event.envelope
        if envelope.is_a("MonitorToken"):
            self._last_token_receipt = event
            self._stop_watching(event.device)
        elif envelope.is_a("MonitorRequest") and envelope.sender in self.unaware_devices:
            is_open = envelope.required("number") == self.request_numbers[envelope.sender]
            if is_open:
                self.unaware_devices[envelope.sender].discard(event.device)
                self._request_receipts[envelope.sender, event.device] = event

    def on_end(self, event: Event) -> None:
        """Record that a device no longer waits for the token, nor receives any requests."""
        self.stopped_devices.add(event.device)
        self._stop_watching(event.device)

    on_crash = on_end

    def on_enter(self, event: Event) -> None:
        """Count this entry as overtaking each waiting device, and report too many overtakes.

        An entry counts only if all running devices have received the waiting device's request.
        """
        entrant = event.device
        for waiter, entry_counts in self.overtakes.items():
            is_known_to_all = self.unaware_devices[waiter].issubset(self.stopped_devices)
            if waiter == entrant or not is_known_to_all:
                continue
            entry_counts[entrant] = entry_counts.get(entrant, 0) + 1
            self._evidence[waiter].append(event)
            if entry_counts[entrant] > MAX_OVERTAKES:
                self._report_starvation(waiter, entrant)

    def _stop_watching(self, device: int) -> None:
        """Stop counting how often a device is overtaken, because it no longer waits."""
        self.unaware_devices.pop(device, None)
        self.overtakes.pop(device, None)

    def _report_starvation(self, waiter: int, entrant: int) -> None:
        """Report that `entrant` has overtaken the request of `waiter` too often."""
        events = [event for event in self._evidence[waiter] if event.device in (waiter, entrant)]
        self.violated(
            f"device {waiter} starves: every device has received its request, but "
            f"device {entrant} enters {self.overtakes[waiter][entrant]} times while it still waits",
            *events,
            hint="rule 4: append waiting devices to the token's queue, and serve "
            "the one at its head",
            about=self._locate_unfair_choice(waiter, entrant),
        )

    def _locate_unfair_choice(self, waiter: int, entrant: int) -> list[about.Subject]:
        """Return what a report should point to when `entrant` keeps overtaking `waiter`.

        If the token has moved since the request, its last sender has chosen the wrong destination.
        Otherwise, `entrant` has kept the token. The report also shows how that device has handled
        the request.
        """
        request = self._evidence[waiter][0]
        token_receipt = self._last_token_receipt
        # Messages are numbered in the order in which they are sent.
        if token_receipt is not None and token_receipt.envelope.serial > request.envelope.serial:
            culprit = token_receipt.envelope.sender
            subjects = [about.message(token_receipt, "destination")]
        else:
            culprit = entrant
            subjects = [about.missing(entrant, "MonitorToken")]
        if request_receipt := self._request_receipts.get((waiter, culprit)):
            subjects.append(about.ignored(request_receipt))
        return subjects


class WriterAlone(Property):
    """Property that a writer is alone, by what the devices log about reading and writing."""

    name = "writer_alone"
    sentence = "While a device writes, no other device reads or writes."
    vacuous = ("_start_events", "no device logs that it reads or writes")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.activities: dict[int, str] = {}  # For each busy device, "reads" or "writes".
        self._start_events: dict[int, Event] = {}

    def on_log(self, event: Event) -> None:
        """Follow the log lines with which a device starts and finishes reading or writing."""
        text = str(event.subject)
        if text in ("reads", "writes"):
            self._check_conflicts(event, activity=text)
            self.activities[event.device] = text
            self._start_events[event.device] = event
        elif text in ("has read", "has written"):
            self.activities.pop(event.device, None)

    def on_crash(self, event: Event) -> None:
        """Record that a crashed device no longer reads or writes."""
        self.activities.pop(event.device, None)

    def _check_conflicts(self, start: Event, activity: str) -> None:
        """Report a device that starts an activity while another is busy, if either one writes."""
        device = start.device
        for other, other_activity in sorted(self.activities.items()):
            if other != device and "writes" in (activity, other_activity):
                self.violated(
                    f"device {device} {activity} while device {other} {other_activity}",
                    self._start_events[other],
                    start,
                    about=[about.call(device, "execute"), about.call(other, "execute")],
                )


class StateOfAll(Property):
    """A base class for properties that compare the state in the token with the entries so far.

    A subclass overrides `wrong`, and perhaps `understands`. The check stops when a device crashes,
    because that device's tasks may be lost with it.
    """

    name = "no_task_lost"
    sentence = "The state in the token reflects every executed task exactly once."
    vacuous = ("_comparison_count", "no MonitorToken with the state of the template was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.executed: dict[int, int] = {}  # The number of tasks that each device has executed.
        self.crashed = False  # Whether any device has crashed.
        self._comparison_count = 0
        self._last_send: Event | None = None

    def understands(self, state: bytes) -> bool:
        """Return whether a serialized state is of the kind that this property can check."""
        return True

    def wrong(self, state: bytes) -> str:
        """Return what is wrong with a serialized state, or an empty string if it is correct."""
        raise NotImplementedError

    def on_enter(self, event: Event) -> None:
        """Count a task."""
        self.executed[event.device] = self.executed.get(event.device, 0) + 1

    def on_crash(self, event: Event) -> None:
        """End the check, because the token may be lost."""
        self.crashed = True

    def on_send(self, event: Event) -> None:
        """Report a token whose state does not match the tasks executed so far."""
        if self.crashed or not event.envelope.is_a("MonitorToken"):
            return
        state = event.envelope.required("state")
        if isinstance(state, bytes) and self.understands(state):
            self._comparison_count += 1
            if problem := self.wrong(state):
                self._report_wrong_state(event, problem)
        self._last_send = event

    def _report_wrong_state(self, send: Event, problem: str) -> None:
        """Report the sending of a token whose state is wrong, as `problem` describes.

        The report also points to the previous token, whose state the sender should have taken over.
        """
        subjects = [about.message(send, "state")]
        if self._last_send is not None:
            subjects.insert(0, about.ignored(self._last_send))
        self.violated(f"device {send.device} sends the token, and {problem}", send, about=subjects)

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if not self.executed:
            return "nobody has entered the critical section"
        if self.crashed and self._comparison_count == 0:
            return "a device has crashed"
        return super().not_judged()

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "compared 12 times"."""
        summary = f"compared {_format_times(self._comparison_count)}"
        if self.crashed:
            summary += ", until a device crashed"
        return summary


class AllCounted(StateOfAll):
    """Property that the counter in the token of MonitorDevice equals the number of entries.

    The check stops when a device crashes, because that device's tasks may be lost with it.
    """

    def understands(self, state: bytes) -> bool:
        """Return whether a state has the size of a counter. Other programs have other states."""
        return len(state) == _BYTES_PER_NUMBER

    def wrong(self, state: bytes) -> str:
        """Return a complaint unless the counter in `state` equals the number of tasks so far.

        The result is an empty string if the counter is correct.
        """
        counter = int.from_bytes(state, "big", signed=True)
        task_count = sum(self.executed.values())
        if counter == task_count:
            return ""
        return f"its counter is {counter} after {task_count} tasks"


class AllInBuffer(StateOfAll):
    """Property that the buffer in the token of BoundedBuffer has the correct number of items.

    The check stops when a device crashes, because that device's tasks may be lost with it.
    """

    def wrong(self, state: bytes) -> str:
        """Return a complaint if the buffer in `state` has the wrong length, or an empty string.

        Each task of the producer puts one item in, and each task of a consumer takes one out.
        """
        puts = self.executed.get(_PRODUCER, 0)
        takes = sum(self.executed.values()) - puts
        length = len(state) // _BYTES_PER_NUMBER
        if length == puts - takes:
            return ""
        return f"its buffer has {length} items after {puts} were put in and {takes} taken out"
