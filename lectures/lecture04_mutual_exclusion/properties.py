"""The property of a token ring that survives failures: the remaining devices keep entering."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import Event, Property, about, ticks

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

REPAIR = 30
"""The virtual seconds that it may take to repair the ring."""


class CarriesOn(Property):
    """Property that each living device enters again, `REPAIR` seconds after a failure at most.

    Heartbeats continue when the token is lost, so `deadlock` cannot detect that the ring is stuck.
    The deadline is reset whenever a device fails or joins. In a live run, only the devices that you
    have told to enter must do so.
    """

    name = "carries_on"
    sentence = f"Every live device keeps entering, and resumes within {REPAIR} s of any failure."
    needs_clock = True
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._last_entries: dict[int, Event] = {}  # by device
        self._last_ring_change: Event | None = None
        self._is_live = False
        self._open_requests: dict[int, Event] = {}  # by device, and only in a live run

    def on_live(self, event: Event) -> None:
        """Note that the user drives the run, so that a device enters only on request."""
        self._is_live = True

    def on_request(self, event: Event) -> None:
        """Note that the user has told a device to enter."""
        if self._is_live:
            self._open_requests[event.device] = event

    def on_enter(self, event: Event) -> None:
        """Note the latest entry of a device."""
        self._last_entries[event.device] = event
        self._open_requests.pop(event.device, None)

    def on_crash(self, event: Event) -> None:
        """Record that the ring has changed, which restarts the time allowed for a repair.

        This also handles a device that ends or restarts.
        """
        self._last_ring_change = event
        self._open_requests.pop(event.device, None)

    on_end = on_restart = on_crash

    def end(self, run: RunView) -> None:
        """Report a running device that has not entered for too long."""
        if self._is_live:
            for device, request in self._open_requests.items():
                self._check_deadline(run, device, request)
        else:
            for device in run.standing:
                self._check_deadline(run, device, self._last_entries.get(device))

    def _check_deadline(self, run: RunView, device: int, waits_since: Event | None) -> None:
        """Report a device that has waited for more than `REPAIR` seconds when the run ends.

        `waits_since` is its last entry or its open request, if any. The wait starts over whenever a
        device fails or joins the ring.
        """
        events = [event for event in (self._last_ring_change, waits_since) if event is not None]
        start_time = max((event.time for event in events), default=0)
        if run.time - start_time > ticks(REPAIR):
            self.violated(
                f"device {device} does not enter again for more than {REPAIR} s",
                *sorted(events, key=lambda event: event.time),
                about=about.device(device),
            )

    def looked_at(self) -> str:
        """Summarize how many devices have entered."""
        return f"{len(self._last_entries)} of {self.number_of_devices} devices have entered"
