"""Says why an action would be refused at a snapshot, so that the window can disable it.

Each reason is a lowercase phrase. An empty string means that the action is possible.
"""

from __future__ import annotations

from emulators.engine.simulation.live.obstacles import explain_missing_clock
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.support.base.time_units import NEVER
from emulators.ui.window.model.snapshot import Snapshot
from emulators.views.visualization.device_menu import describe_stop, list_offers

NOT_LOADED = "the run is not loaded yet"
STORY_IS_READ_ONLY = "a recording cannot be changed"
DEVICE_ACTIONS = ("crash", "restart", "pause", "resume", "isolate", "move", "timeout")
MESSAGE_ACTIONS = ("pick", "drop", "duplicate", "delay", "hold")


def list_run_refusals(emulator: SteppingEmulator) -> dict[str, str]:
    """Return for each kind of action on the whole run why it is not possible now, or ""."""
    return {
        "heal": "" if emulator.needs_healing else "there is nothing to heal",
        "release": "" if emulator.holds_messages else "no message is held back",
        "swap": emulator.swap_refusal,
        "live": explain_missing_clock(emulator, "cannot be live"),
        "partition": "" if len(emulator.ports) > 1 else "there is only one device",
    }


def find_device_refusal(snapshot: Snapshot, kind: str, device: int) -> str:
    """Return why an action on a device is not in its menu, or "" if it is."""
    if not 0 <= device < len(snapshot.devices):
        return "select a device first"
    if any(offer.kind == kind for offer in list_offers(snapshot.step, device)):
        return ""
    return describe_stop(snapshot.devices[device]) or "that would change nothing"


def find_message_refusal(snapshot: Snapshot, kind: str, serial: int) -> str:
    """Return why an action on the message with this number is not possible, or ""."""
    message = snapshot.find_message(serial)
    if message is None:
        return "select a message in transit first"
    is_held = message.arrives == NEVER
    if kind == "release":
        return "" if is_held else "it is not held back"
    if is_held and kind in ("hold", "duplicate", "delay"):
        return "it is held back"
    if kind == "pick" and message.obstacle:
        return message.obstacle
    if is_held and kind == "pick" and not snapshot.has_clock:
        return "it is held back"
    return ""
