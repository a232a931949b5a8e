"""Workload of lecture 16: a device asks its quorum when a person says so, and not by chance."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live, peek


def _ask(device: Any) -> None:
    type(device).ask(device)


def _has_asked(device: Any) -> str:
    if device.waiting or device.inside:
        return f"device {device.index} has asked to enter and has not left yet"
    return ""


def _stop_asking(device: Any) -> None:
    if peek.is_a(device, "Sanders"):
        live.mute(device, "ask")


WORKLOAD = Workload(
    {"enter": ClientRequest(_ask, {}, ("Sanders",), "enter the critical section", _has_asked)},
    stop=_stop_asking,
    quiet_after=5.0,  # the timestamps go on counting
)
