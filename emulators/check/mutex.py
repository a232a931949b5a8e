"""Properties of mutual exclusion: safety, no starvation, and entry in the order of requests.

ME1 safety, ME2 liveness and ME3 order of [CDK] 15.2. The events of `WorkerDevice` say who asks,
enters and leaves, so these properties know no algorithm.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.check.property import Property
from emulators.kernel.time_units import ROUND
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


class MutualExclusion(Property):
    """Safety of mutual exclusion: only one device is in the critical section (ME1 of [CDK]
    15.2).
    """

    name = "mutual_exclusion"
    sentence = "At most one device is in the critical section."
    vacuous = ("_is_used", "nobody has entered the critical section")

    def __init__(self) -> None:
        super().__init__()
        self.inside: set[int] = set()
        self._is_used = False
        self._entered: dict[int, RawEvent] = {}

    def on_enter(self, event: RawEvent) -> None:
        """Report a violation if another device is in the critical section."""
        device = event[2]
        for other in sorted(self.inside - {device}):
            self.violated(
                f"device {device} enters the critical section {self.when(event)} "
                f"while device {other} is inside",
                self._entered[other],
                event,
                hint=f"see what allowed device {device} to enter before device {other} had left",
            )
        self._is_used = True
        self.inside.add(device)
        self._entered[device] = event

    def on_leave(self, event: RawEvent) -> None:
        """Note that a device has left the critical section."""
        self.inside.discard(event[2])
        self._entered.pop(event[2], None)

    on_crash = on_leave


class Waiting(Property):
    """Base class for properties of waiting devices: notes when each asked for the critical section.

    Who crashes or ends its run waits no more.
    """

    vacuous = ("_is_used", "nobody has asked for the critical section")

    def __init__(self) -> None:
        super().__init__()
        self._asked: dict[int, RawEvent] = {}
        self._is_used = False

    def on_ask(self, event: RawEvent) -> None:
        """Note that a device waits for the critical section, and since when."""
        self._is_used = True
        self._asked.setdefault(event[2], event)

    def on_enter(self, event: RawEvent) -> None:
        """Note that a device waits no more, because it enters."""
        self._asked.pop(event[2], None)

    on_end = on_crash = on_enter


class EveryoneEnters(Waiting):
    """Liveness of mutual exclusion: who asks enters within `rounds` rounds (ME2 of [CDK] 15.2).

    The default, 20 rounds for each device and 50 more, leaves a token time to go round while
    everybody works. A device that asks later than that before the end of the run is not judged.
    """

    name = "everyone_enters"
    sentence = "Every device that asks for the critical section enters it in time."

    def __init__(self, rounds: int | None = None) -> None:
        super().__init__()
        self._rounds = rounds

    def begin(self, number_of_devices: int) -> None:
        """Compute the allowed waiting time for this number of devices."""
        super().begin(number_of_devices)
        if self._rounds is None:
            self._rounds = 20 * number_of_devices + 50

    def on_enter(self, event: RawEvent) -> None:
        """Report a violation if the device has waited too long."""
        asked = self._asked.get(event[2])
        if asked is not None:
            self._judge(asked, event[1], f"enters only {self.when(event)}", event)
        super().on_enter(event)

    def end(self, run: Simulation) -> None:
        """Report a device that still waits, for too long."""
        for asked in self._asked.values():
            if run.deadlocked:
                reason = f"device {asked[2]} asks for the critical section and waits for ever"
                self.violated(reason, asked, hint="see the report of the deadlock")
            self._judge(asked, run.scheduler.now, "is not inside when the run ends")

    def _judge(self, asked: RawEvent, now: int, what: str, *more: RawEvent) -> None:
        waited = (now - asked[1]) / ROUND
        if self._rounds is not None and waited > self._rounds:
            self.violated(
                f"device {asked[2]} asks for the critical section and {what}, {waited:.0f} rounds "
                f"later; {self._rounds} are allowed",
                asked,
                *more,
                hint=f"follow the request of device {asked[2]}: who got it, and who never answered",
            )


class Fairness(Waiting):
    """Bounded bypass ([Lynch] 10.2): while one waits, each other enters at most `most` times."""

    name = "fairness"
    sentence = "While a device waits for the critical section, no other enters again and again."

    def __init__(self, most: int = 3) -> None:
        super().__init__()
        self._most = most
        self.overtaken: dict[int, dict[int, int]] = {}

    def on_ask(self, event: RawEvent) -> None:
        """Begin to count how often the others enter while this device waits."""
        super().on_ask(event)
        self.overtaken.setdefault(event[2], {})

    def on_enter(self, event: RawEvent) -> None:
        """Count this entry for all devices that wait; report a violation above the limit."""
        super().on_enter(event)
        device = event[2]
        self.overtaken.pop(device, None)
        for waiting, entered in self.overtaken.items():
            entered[device] = entered.get(device, 0) + 1
            if entered[device] > self._most:
                self.violated(
                    f"device {device} enters {entered[device]} times while device {waiting} waits; "
                    f"{self._most} times are allowed",
                    self._asked[waiting],
                    event,
                    hint=f"see why the request of device {waiting} is passed over",
                )

    def on_end(self, event: RawEvent) -> None:
        """Forget a device that waits no more, because it has ended or crashed."""
        super().on_enter(event)
        self.overtaken.pop(event[2], None)

    on_crash = on_end


class EntryOrder(Property):
    """Property that a request which happened before another enters first (ME3 of [CDK] 15.2).

    The order is that of vector clocks over all events of the run (Fidge 1988, Mattern 1989). Two
    requests of which neither knows of the other may be served in any order.
    """

    name = "entry_order"
    sentence = "If one request happened before another, its device enters first."
    vacuous = ("_is_used", "nobody has asked for the critical section")

    def __init__(self) -> None:
        super().__init__()
        self.asked: dict[int, tuple[int, ...]] = {}
        self.clocks: list[list[int]] = []
        self.stamps: dict[int, tuple[int, ...]] = {}
        self._requests: dict[int, RawEvent] = {}
        self._is_used = False

    def begin(self, number_of_devices: int) -> None:
        """Set all vector clocks to zero."""
        super().begin(number_of_devices)
        self.clocks = [[0] * number_of_devices for _ in range(number_of_devices)]

    def on_send(self, event: RawEvent) -> None:
        """Attach the vector clock of the sender to the message.

        Where a search gives equal messages one number, what is known is what all of them carry.
        """
        serial, clock = event[3][1], self.clocks[event[2]]
        other = self.stamps.get(serial)
        self.stamps[serial] = tuple(clock if other is None else map(min, clock, other))

    def on_duplicate(self, event: RawEvent) -> None:
        """Attach the vector clock of the message to its duplicate."""
        copy = event[3]
        stamp = self.stamps.get(getattr(copy, "original", copy[1]))
        if stamp is not None:
            self.stamps[copy[1]] = stamp

    def on_lose(self, event: RawEvent) -> None:
        """Forget the vector clock of a lost message."""
        self.stamps.pop(event[3][1], None)

    def on_receive(self, event: RawEvent) -> None:
        """Merge the vector clock of the message into that of its receiver."""
        stamp = self.stamps.pop(event[3][1], None)
        if stamp is not None:
            clock = self.clocks[event[2]]
            for device, count in enumerate(stamp):  # a loop takes less time than calls of max()
                if count > clock[device]:
                    clock[device] = count

    def on_ask(self, event: RawEvent) -> None:
        """Note the vector clock at which a device asks for the critical section."""
        device, self._is_used = event[2], True
        self.clocks[device][device] += 1
        self.asked[device] = tuple(self.clocks[device])
        self._requests[device] = event

    def on_enter(self, event: RawEvent) -> None:
        """Report a violation if a device that asked before this one still waits."""
        device = event[2]
        mine = self.asked.pop(device, None)
        if mine is None:
            return
        for other, theirs in self.asked.items():
            if mine[other] >= theirs[other]:
                self.violated(
                    f"device {device} enters {self.when(event)} before device {other}, "
                    f"although it knew of the request of device {other} when it asked itself",
                    self._requests[other],
                    self._requests[device],
                    event,
                    hint=f"see who let device {device} go before device {other}",
                )
        self._requests.pop(device)

    def on_end(self, event: RawEvent) -> None:
        """Forget a device that waits no more, because it has ended or crashed."""
        self.asked.pop(event[2], None)

    on_crash = on_end
