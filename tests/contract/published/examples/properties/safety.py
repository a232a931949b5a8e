"""Properties of an election: ``--check docs/examples/properties/safety.py:one_leader``."""

from emulators.api.lectures import Property, about, when_quiet


def one_leader(devices):
    """At most one device takes itself for the leader."""
    return sum(device._leader == device.index for device in devices) <= 1


@when_quiet
def all_agree(devices):
    """When the network is quiet, all devices know the same leader."""
    leaders = {device._leader for device in devices}
    return len(leaders) == 1 and None not in leaders


class Faithful(Property):
    """No device changes its mind about the leader."""

    def __init__(self):
        super().__init__()
        self.known = {}

    def on_change(self, event):
        """Compare the leader that a device knows with the one that it knew."""
        leader = self.device[event.device]._leader
        before = self.known.get(event.device)
        if before is not None and leader != before:
            reason = f"device {event.device} goes from {before} to {leader}"
            self.violated(reason, about=about.value(event.device, "_leader"))
        self.known[event.device] = leader
