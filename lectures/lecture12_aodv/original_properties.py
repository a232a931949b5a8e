"""The lenient property of lecture 12 for files that are based on the original course's template.

There, the device that ends the run sends a `QuitMessage` to all others, and a program may take a
device offline by removing its links.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from lectures.lecture02_routing.network import read_network
from lectures.lecture02_routing.properties import NeighborsOnly

if TYPE_CHECKING:
    from emulators.api.lectures import Event, RunView


class NeighborsOnlyUntilTheEnd(NeighborsOnly):
    """Property that all but a QuitMessage goes to neighbors, as far as they are still known."""

    sentence = "Every message except a QuitMessage goes to a neighbor."
    _isolated_devices: Collection[int] = ()

    def on_send(self, event: Event) -> None:
        """Record which link a message uses, unless it is a `QuitMessage`."""
        if not event.envelope.is_a("QuitMessage"):
            super().on_send(event)

    def end(self, run: RunView) -> None:
        """Report a message between two devices that have neighbors, but not each other."""
        network = read_network(run)
        isolated_devices = {device for device, neighbors in network.items() if not neighbors}
        self._isolated_devices = isolated_devices
        self._first_sends = {
            link: send
            for link, send in self._first_sends.items()
            if isolated_devices.isdisjoint(link)
        }
        self.used_links = set(self._first_sends)
        super().end(run)

    def exempt(self) -> dict[int, str]:
        """Return the devices that were taken out of the network."""
        return dict.fromkeys(self._isolated_devices, "it has no neighbors left")
