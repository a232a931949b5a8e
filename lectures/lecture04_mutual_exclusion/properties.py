"""Property of a token ring that survives failures: the devices that live carry on."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.check.property import Property
from emulators.kernel.time_units import ticks
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

REPAIR = 30
"""Virtual seconds that it may take to repair the ring."""


class CarriesOn(Property):
    """Property that each living device enters again, `REPAIR` seconds after a failure at most.

    Heartbeats go on when the token is lost, so such a ring is never quiet enough for a deadlock.
    """

    name = "carries_on"
    sentence = f"Every living device enters again and again, within {REPAIR} s of any failure."
    needs_clock = True
    raw_events = True

    def __init__(self) -> None:
        super().__init__()
        self._entries: dict[int, RawEvent] = {}
        self._change: tuple[RawEvent, ...] = ()

    def on_enter(self, event: RawEvent) -> None:
        """Note the last entry of a device."""
        self._entries[event[2]] = event

    def on_crash(self, event: RawEvent) -> None:
        """Note that a device leaves the ring or joins it: the time for a repair begins anew."""
        self._change = (event,)

    on_end = on_restart = on_crash

    def end(self, run: Simulation) -> None:
        """Report a living device that has not entered for too long."""
        for device in run.standing:
            last = [*self._change, *filter(None, [self._entries.get(device)])]
            if run.scheduler.now - max((event[1] for event in last), default=0) > ticks(REPAIR):
                self.violated(
                    f"device {device} does not enter any more, for more than {REPAIR} s",
                    *sorted(last, key=lambda event: event[1]),
                    hint="where is the token, and who should have noticed that it is lost?",
                )

    def looked_at(self) -> str:
        """Return how many devices have entered."""
        return f"{len(self._entries)} of {self.number_of_devices} devices have entered"
