"""Properties of a distributed monitor: there is one token, and its state loses no change."""

from __future__ import annotations

from emulators.check.property import Property, is_a, required_field
from emulators.trace.events import RawEvent


class OneToken(Property):
    """Property that only the device which has received the token sends it."""

    name = "one_token"
    sentence = "Only who has the token sends it."
    vacuous = ("_sent", "no MonitorToken was sent")

    def __init__(self) -> None:
        super().__init__()
        self.holder: int | None = 0
        self._sent = 0
        self._last: tuple[RawEvent, ...] = ()

    def on_send(self, event: RawEvent) -> None:
        """Report a token from a device that does not have it."""
        if not is_a(event[3], "MonitorToken"):
            return
        device = event[2]
        if device != self.holder:
            where = "on its way" if self.holder is None else f"at device {self.holder}"
            self.violated(
                f"device {device} sends the token {self.when(event)}, and it is {where}",
                *self._last,
                event,
                hint="who has sent the token has it no more, until it comes back",
            )
        self.holder = None
        self._sent += 1
        self._last = (event,)

    def on_receive(self, event: RawEvent) -> None:
        """Note which device has received the token."""
        if is_a(event[3], "MonitorToken"):
            self.holder = event[2]

    def looked_at(self) -> str:
        """Return how often the token was sent."""
        return f"sent {_times(self._sent)}"


def _times(number: int) -> str:
    return "once" if number == 1 else f"{number:,} times"


class StateOfAll(Property):
    """Base class for properties of the state in a token, which depends on all entries so far.

    A device that crashes takes its tasks with it: from then on nothing is judged.
    """

    name = "no_task_lost"
    sentence = "The state of the token shows every task that was executed, and each once."
    vacuous = ("_compared", "no MonitorToken with the state of the template was sent")

    def __init__(self) -> None:
        super().__init__()
        self.executed: dict[int, int] = {}
        self.crashed = False
        self._compared = 0

    def on_enter(self, event: RawEvent) -> None:
        """Count an entry into the critical section."""
        self.executed[event[2]] = self.executed.get(event[2], 0) + 1

    def on_crash(self, event: RawEvent) -> None:
        """End the check, because the token may be lost."""
        self.crashed = True

    def on_send(self, event: RawEvent) -> None:
        """Report a token whose state does not fit the number of entries so far."""
        if self.crashed or not is_a(event[3], "MonitorToken"):
            return
        state = required_field(event[3], "state")
        if isinstance(state, bytes) and self.understands(state):
            self._compared += 1
            wrong = self.wrong(state)
            if wrong:
                self.violated(
                    f"device {event[2]} sends the token {self.when(event)}, and {wrong}",
                    event,
                    hint="the state must be made from the token's bytes whenever the token comes",
                )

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
    """Property that the counter in the token of MonitorDevice equals the number of entries."""

    def understands(self, state: bytes) -> bool:
        """Return whether some bytes can be a counter: another program has another state."""
        return len(state) == 4

    def wrong(self, state: bytes) -> str:
        """Compare the counter with the number of entries."""
        value = int.from_bytes(state, "big", signed=True)
        tasks = sum(self.executed.values())
        return "" if value == tasks else f"its counter is {value} after {tasks} tasks"


class AllInBuffer(StateOfAll):
    """Property that the buffer in the token of BoundedBuffer has the right number of items."""

    def wrong(self, state: bytes) -> str:
        """Compare the number of items with how many were added and removed."""
        put = self.executed.get(0, 0)
        taken = sum(self.executed.values()) - put
        items = len(state) // 4
        if items == put - taken:
            return ""
        return f"its buffer has {items} items after {put} were put in and {taken} taken out"
