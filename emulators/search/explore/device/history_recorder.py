"""Records the run that leads to a situation, in the form in which a search describes events.

The monitors get this history before the search begins, so the properties remember what happened.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from emulators.engine.events.envelopes import DESTINATION, SERIAL, RawEnvelope, as_envelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.properties.run_watcher import RunWatcher
from emulators.search.explore.device.message_table import SentMessage
from emulators.search.explore.monitors.device_snapshots import SNAPSHOT
from emulators.search.explore.monitors.property_monitors import (
    KINDS_WITH_MESSAGE_NUMBER,
    PropertyMonitors,
)
from emulators.search.explore.transition import Observations, Unsupported
from emulators.support.base.cannot_tell import CannotTell


class HistoryRecorder(Observer):
    """Collects those events of a run that the monitors of a search observe."""

    def __init__(self, monitors: PropertyMonitors) -> None:
        self.snapshot_numbers: dict[int, int] = {}
        """For each device, the last snapshot that the properties have seen of it."""
        self._monitors = monitors
        self._observations: list[tuple[str, int, Any]] = []
        self._numbers: dict[int, int] = {}  # the number in the search, by serial number in the run
        self._watcher: RunWatcher | None = None
        self._error: Unsupported | None = None

    def watch(self, run: Simulation) -> None:
        """Start to record snapshots of the devices of `run`, if any property inspects devices.

        The snapshots are taken at the same points at which an ordinary run inspects its devices.
        """
        snapshots = self._monitors.snapshots
        if snapshots is None:
            return

        def record_snapshot(index: int) -> None:
            number = snapshots.number_of(run.device_at(index))
            self.snapshot_numbers[index] = number
            self._observations.append((SNAPSHOT, index, number))

        def record_change(event: RawEvent) -> None:
            _, _, index, _ = event
            record_snapshot(index)
            self._append_observation(event)

        on_quiet = self._append_observation if snapshots.detects_quiet else None
        self._watcher = RunWatcher(run, record_change, on_quiet, snapshots.watched)
        for index in self._watcher.indices():
            self._inspect_safely(record_snapshot, index)
        run.scheduler.after_step.append(partial(self._inspect_safely, self._watcher.after_step))

    def finish(self) -> Observations:
        """Return the history. Raises `Unsupported` if a device could not be inspected."""
        self._watcher = None
        if self._error is not None:
            raise self._error
        return tuple(self._observations)

    def numbers_of_messages_to(self, device: int, envelopes: list[RawEnvelope]) -> list[int]:
        """Select the envelopes addressed to `device`, and return their numbers in the search."""
        serials = [envelope[SERIAL] for envelope in envelopes if envelope[DESTINATION] == device]
        return [self._numbers[serial] for serial in serials]

    def on_event(self, event: RawEvent) -> None:
        """Give any new message a number, and record the event if a monitor observes its kind.

        If devices are watched, the watcher first records how the device has changed before the
        event.
        """
        kind, _, _, subject = event
        if kind in ("send", "undeliverable", "corrupt"):
            self._number_message(subject)
        elif kind == "duplicate":  # In a search, a duplicate is the same message once more.
            self._numbers[subject.serial] = self._numbers[subject.original]
        if self._watcher is None:
            self._append_if_observed(event)
        else:
            self._inspect_safely(self._watcher.handle_event, event, self._append_if_observed)

    on_call = on_event

    def _inspect_safely(self, function: Callable[..., None], *arguments: Any) -> None:
        """Call a function that takes snapshots, and store its error if a device is unreadable.

        Raising here would disturb the run, so `finish` raises the error later.
        """
        try:
            function(*arguments)
        except CannotTell as reason:
            self._error = Unsupported(str(reason))
        except Unsupported as error:
            self._error = error

    def _append_if_observed(self, event: RawEvent) -> None:
        kind, _, _, _ = event
        if kind in self._monitors.observed_kinds:
            self._append_observation(event)

    def _append_observation(self, event: RawEvent) -> None:
        """Add an event to the history, without its time and with any message as a number."""
        kind, _, device, subject = event
        if kind in KINDS_WITH_MESSAGE_NUMBER:
            subject = self._numbers[subject[SERIAL]]
        self._observations.append((kind, device, subject))

    def _number_message(self, raw: RawEnvelope) -> None:
        """Add a message of the run to the search's table, and remember the number that it gets."""
        envelope = as_envelope(raw)
        sent = SentMessage(envelope.destination, envelope.cls, envelope.fields)
        table = self._monitors.message_table
        # With a serial number of 0, messages with equal content share one number.
        serial = envelope.serial if self._monitors.observes_messages else 0
        # The origin has to be unique, as it identifies a message whose content cannot be compared.
        origin = (envelope.sender, "before the situation", len(table.envelopes))
        self._numbers[envelope.serial] = table.number_of(envelope.sender, sent, origin, serial)
