"""Properties of lecture 43."""

from lectures.lecture43_ring.given import NAMES


def right_name(devices):
    """A device hears no other name than that of the device before it."""
    return all(device.heard in (None, NAMES[device.index - 1]) for device in devices)
