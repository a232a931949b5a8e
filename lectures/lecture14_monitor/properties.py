"""Properties of a distributed monitor: one token, whose state loses no change, and who gets it."""

from __future__ import annotations

from emulators.api.lectures import Event, Property, about

MOST_ENTRIES = 2
"""How often a device may enter while all know that another is waiting. A queue allows it once."""


class OneToken(Property):
    """Property that only the device which has received the token sends it."""

    name = "one_token"
    sentence = "Only the device that has the token sends it."
    vacuous = ("_sent", "no MonitorToken was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.holder: int | None = 0
        self._sent = 0
        self._last: tuple[Event, ...] = ()

    def on_send(self, event: Event) -> None:
        """Report a token from a device that does not have it."""
        if not event.envelope.is_a("MonitorToken"):
            return
        device = event.device
        if device != self.holder:
            where = "in transit" if self.holder is None else f"at device {self.holder}"
            self.violated(
                f"device {device} sends the token, but the token is {where}",
                *self._last,
                event,
                hint="a device that has sent the token does not have it until it comes back",
                notes=[*[""] * len(self._last), "has no token"],
                about=[about.message(event), about.value(device, "token")],
            )
        self.holder = None
        self._sent += 1
        self._last = (event,)

    def on_receive(self, event: Event) -> None:
        """Note which device has received the token."""
        if event.envelope.is_a("MonitorToken"):
            self.holder = event.device

    def looked_at(self) -> str:
        """Return how often the token was sent."""
        return f"sent {_times(self._sent)}"


def _times(number: int) -> str:
    return "once" if number == 1 else f"{number:,} times"


class NoStarvation(Property):
    """Property that no device enters again and again before a request that all have heard.

    Entries count only once every other running device has received the request. From then on, each
    device may enter at most twice before the request is served.
    """

    # A device that has not received the request yet may hand the token back, unless the token has
    # a queue.
    name = "no_starvation"
    sentence = "Once every device has received a request, no device overtakes it more than twice."
    vacuous = ("_events", "no MonitorRequest was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.numbers: dict[int, int] = {}  # device -> the number of its last request
        self.unaware: dict[int, set[int]] = {}  # waiting device -> who has not heard its request
        self.passed: dict[int, dict[int, int]] = {}  # waiting device -> other one -> its entries
        self.gone: set[int] = set()
        self._events: dict[int, list[Event]] = {}
        self._token: Event | None = None
        self._heard: dict[tuple[int, int], Event] = {}  # by sender and receiver, open requests

    def on_send(self, event: Event) -> None:
        """Note that a device waits for the token."""
        device, envelope = event.device, event.envelope
        if envelope.is_a("MonitorRequest"):
            number = envelope.required("number")
            if number != self.numbers.get(device):
                self.numbers[device], self.passed[device] = number, {}
                self.unaware[device] = {*range(self.number_of_devices)} - {device}
                self._events[device] = [event]

    def on_receive(self, event: Event) -> None:
        """Note who has heard an open request, and who waits no more."""
        device, envelope = event.device, event.envelope
        if envelope.is_a("MonitorToken"):
            self._token = event
            self._forget(device)
        elif envelope.is_a("MonitorRequest") and envelope.sender in self.unaware:
            is_open = envelope.required("number") == self.numbers[envelope.sender]
            if is_open:
                self.unaware[envelope.sender].discard(device)
                self._heard[envelope.sender, device] = event

    def on_end(self, event: Event) -> None:
        """Note a device that neither waits nor hears any more."""
        self.gone.add(event.device)
        self._forget(event.device)

    on_crash = on_end

    def _forget(self, device: int) -> None:
        self.unaware.pop(device, None)
        self.passed.pop(device, None)

    def on_enter(self, event: Event) -> None:
        """Report a device that enters too often before one whose request all have heard."""
        device = event.device
        for other, entries in self.passed.items():
            if other != device and self.unaware[other] <= self.gone:
                entries[device] = entries.get(device, 0) + 1
                self._events[other] = [*self._events[other], event]
                if entries[device] > MOST_ENTRIES:
                    self.violated(
                        f"device {other} starves: every device has received its request, but "
                        f"device {device} enters {entries[device]} times while it still waits",
                        *(past for past in self._events[other] if past.device in (other, device)),
                        hint="rule 4: append waiting devices to the token's queue, and serve "
                        "the one at its head",
                        about=self._subjects(other, device),
                    )

    def _subjects(self, waiting: int, inside: int) -> list[about.Subject]:
        """Return why the token has passed a device by, or else why it has not left."""
        token, asked = self._token, self._events[waiting][0]
        if token and token.envelope.serial > asked.envelope.serial:
            holder, choice = token.envelope.sender, about.message(token, "destination")
        else:
            holder, choice = inside, about.missing(inside, "MonitorToken")
        heard = self._heard.get((waiting, holder))
        return [choice, about.ignored(heard)] if heard else [choice]


class WriterAlone(Property):
    """Property that a writer is alone, by what the devices log about reading and writing."""

    name = "writer_alone"
    sentence = "While a device writes, no other device reads or writes."
    vacuous = ("_began", "no device logs that it reads or writes")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.at_work: dict[int, str] = {}
        self._began: dict[int, Event] = {}

    def on_log(self, event: Event) -> None:
        """Report a device that begins beside a writer, or writes beside anybody."""
        device, said = event.device, str(event.subject)
        if said in ("has read", "has written"):
            self.on_crash(event)
        elif said in ("reads", "writes"):
            for other, work in sorted(self.at_work.items()):
                if other != device and "writes" in (said, work):
                    reason = f"device {device} {said} while device {other} {work}"
                    subjects = [about.call(device, "execute"), about.call(other, "execute")]
                    self.violated(reason, self._began[other], event, about=subjects)
            self.at_work[device], self._began[device] = said, event

    def on_crash(self, event: Event) -> None:
        """Note that a device reads or writes no more."""
        self.at_work.pop(event.device, None)


class StateOfAll(Property):
    """Base class for properties of the state in a token, which depends on all entries so far.

    The check stops when a device crashes, because that device's tasks may be lost with it.
    """

    name = "no_task_lost"
    sentence = "The state in the token reflects every executed task exactly once."
    vacuous = ("_compared", "no MonitorToken with the state of the template was sent")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.executed: dict[int, int] = {}
        self.crashed = False
        self._compared = 0
        self._came: tuple[Event, ...] = ()  # the last token

    def on_enter(self, event: Event) -> None:
        """Count an entry into the critical section."""
        self.executed[event.device] = self.executed.get(event.device, 0) + 1

    def on_crash(self, event: Event) -> None:
        """End the check, because the token may be lost."""
        self.crashed = True

    def on_send(self, event: Event) -> None:
        """Report a token whose state does not fit the number of entries so far."""
        if self.crashed or not event.envelope.is_a("MonitorToken"):
            return
        state = event.envelope.required("state")
        if isinstance(state, bytes) and self.understands(state):
            self._compared += 1
            wrong = self.wrong(state)
            if wrong:
                self.violated(
                    f"device {event.device} sends the token, and {wrong}",
                    event,
                    about=[*map(about.ignored, self._came), about.message(event, "state")],
                )
        self._came = (event,)

    def not_judged(self) -> str:
        """Return why no state was compared, where that is so."""
        if not self.executed:
            return "nobody has entered the critical section"
        return (
            "a device has crashed" if self.crashed and not self._compared else super().not_judged()
        )

    def looked_at(self) -> str:
        """Return how many states were compared."""
        return f"compared {_times(self._compared)}" + ", until a device crashed" * self.crashed

    def understands(self, state: bytes) -> bool:
        """Return whether some bytes are a state of the kind that is judged here."""
        return True

    def wrong(self, state: bytes) -> str:
        """Return in words what is wrong with a state, or an empty text. Subclasses override
        this.
        """
        raise NotImplementedError


class AllCounted(StateOfAll):
    """Property that the counter in the token of MonitorDevice equals the number of entries.

    The check stops when a device crashes, because that device's tasks may be lost with it.
    """

    def understands(self, state: bytes) -> bool:
        """Return whether some bytes can be a counter: another program has another state."""
        return len(state) == 4

    def wrong(self, state: bytes) -> str:
        """Compare the counter with the number of entries."""
        value = int.from_bytes(state, "big", signed=True)
        tasks = sum(self.executed.values())
        return "" if value == tasks else f"its counter is {value} after {tasks} tasks"


class AllInBuffer(StateOfAll):
    """Property that the buffer in the token of BoundedBuffer has the correct number of items.

    The check stops when a device crashes, because that device's tasks may be lost with it.
    """

    def wrong(self, state: bytes) -> str:
        """Compare the number of items with how many were added and removed."""
        put = self.executed.get(0, 0)
        taken = sum(self.executed.values()) - put
        items = len(state) // 4
        if items == put - taken:
            return ""
        return f"its buffer has {items} items after {put} were put in and {taken} taken out"
