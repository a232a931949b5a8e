"""Says why an action would be refused at a snapshot, so that the window can disable it."""

from __future__ import annotations

from emulators.window.model.snapshot import Snapshot

_ON_DEVICES = ("crash", "restart", "pause", "resume", "isolate", "timeout")
_ON_MESSAGES = ("pick", "deliver", "drop", "duplicate", "delay", "hold")


def find_refusal(snapshot: Snapshot, kind: str, device: int, serial: int) -> str:
    """Return why an action is not possible, or an empty text.

    An action on a device is about `device`, and one on a message about the one with this `serial`.
    """
    if kind in _ON_DEVICES:
        if not 0 <= device < len(snapshot.devices):
            return "select a device first"
        view = snapshot.devices[device]
        if kind not in ("restart", "isolate") and {"ended", "crashed", "failed"} & set(view.flags):
            return f"it has {view.condition}"
    if kind in _ON_MESSAGES and all(message.serial != serial for message in snapshot.waiting):
        return "select a message in transit first"
    return ""
