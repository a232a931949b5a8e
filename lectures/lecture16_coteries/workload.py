"""The workload of lecture 16: in a live run, a device asks to enter only when the user says so."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live, peek


def _ask_to_enter(device: Any) -> None:
    """Make a device ask to enter the critical section, on the user's behalf.

    `_stop_asking` has disabled `device.ask` on the instance, so the method is called through the
    class.
    """
    type(device).ask(device)


def _explain_refusal(device: Any) -> str:
    """Say why a device cannot ask to enter now, or return an empty string if it can."""
    if device.waiting or device.inside:
        return f"device {device.index} has asked to enter and has not left yet"
    return ""


def _stop_asking(device: Any) -> None:
    """Keep a device from asking to enter at random."""
    if peek.is_a(device, "Sanders"):
        live.mute(device, "ask")


_ENTER_REQUEST = ClientRequest(
    _ask_to_enter, to=("Sanders",), words="enter the critical section", refuses=_explain_refusal
)
WORKLOAD = Workload(
    {"enter": _ENTER_REQUEST},
    stop=_stop_asking,
    quiet_after=5.0,  # The devices never become idle, because they keep counting the rounds.
)
