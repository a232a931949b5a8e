"""Says why an action would be refused at a snapshot, so that the window can disable it."""

from __future__ import annotations

from emulators.base.time_units import NEVER
from emulators.simulation.live.obstacles import missing_clock
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.visualization.device_menu import list_offers
from emulators.window.model.snapshot import Snapshot

_ON_DEVICES = ("crash", "restart", "pause", "resume", "isolate", "move", "timeout")
_ON_MESSAGES = ("pick", "deliver", "drop", "duplicate", "delay", "hold")


def refusals_of_run(emulator: SteppingEmulator) -> dict[str, str]:
    """Return why the actions that concern a whole run are not possible now, by their kinds."""
    return {
        "heal": "" if emulator.needs_healing else "there is nothing to heal",
        "release": "" if emulator.holds_messages else "no message is held back",
        "swap": emulator.swap_refusal,
        "live": missing_clock(emulator, "cannot be live"),
        "partition": "" if len(emulator.ports) > 1 else "there is only one device",
    }


def find_refusal(snapshot: Snapshot, kind: str, device: int, serial: int) -> str:
    """Return why an action is not possible, or an empty text.

    An action on a device is about `device`, and one on a message about the one with this `serial`.
    """
    if kind in _ON_DEVICES:
        return _of_device(snapshot, kind, device)
    if kind in _ON_MESSAGES:
        return refusal_for_message(snapshot, kind, serial)
    return snapshot.refusals.get(kind, "")


def _of_device(snapshot: Snapshot, kind: str, device: int) -> str:
    if not 0 <= device < len(snapshot.devices):
        return "select a device first"
    for offer in list_offers(snapshot.step, device):
        if offer.kind == kind:
            return offer.refusal
    # Pause and Resume share one item of the menu, which is now the other one.
    return "it is already paused" if kind == "pause" else "it is not paused"


def refusal_for_message(snapshot: Snapshot, kind: str, serial: int) -> str:
    """Return why an action on one message is not possible, or an empty text."""
    message = next((message for message in snapshot.waiting if message.serial == serial), None)
    if message is None:
        return "select a message in transit first"
    is_held = message.arrives == NEVER
    if kind == "release":
        return "" if is_held else "it is not held back"
    if is_held and kind in ("hold", "duplicate"):
        return "it is held back"
    if is_held and kind in ("pick", "deliver") and not snapshot.has_clock:
        return "it is held back"
    return ""
