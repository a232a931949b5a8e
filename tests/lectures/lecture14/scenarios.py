"""The networks in which the suite of lecture 14 runs a monitor."""

ONE_SLOW_LINK = {"link": [{"from": 1, "to": 2, "latency": "0s:4s"}]}
"""Device 1's requests reach device 2 out of order, and often after they have been served."""
ONLY_ONE_WRITER = {"crash": [{"device": writer, "at": "0r", "off": True} for writer in (2, 4)]}
"""Of six devices, two writers never start. If writers have priority, readers still get to meet."""


def choose_muted_device(devices, seed):
    """Return the device whose messages are lost. It is never device 0, which has the token."""
    return 1 + seed % (devices - 1)


def mute_one_device(devices, seed):
    """Return a scenario in which all messages from one device are lost."""
    return {"link": [{"from": choose_muted_device(devices, seed), "to": "all", "loss": 1}]}
