"""The request with which a user makes a device multicast a payload in a live run."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live


def _can_multicast(device: object) -> bool:
    return attribute(device, "application") is not None and hasattr(device, "send")


def _multicast_next_payload(device: Any) -> None:
    """Make a device multicast its next payload, which is named "sender#number".

    This imitates the provided application exactly, because the application parses these names when
    it prints its summary.
    """
    application = attribute(device, "application")
    application._mid = getattr(application, "_mid", 0) + 1  # its count of sent payloads
    payload = f"{index_of(device)}#{application._mid}"
    if hasattr(application, "history"):
        application.note("send", payload)
    device.send(payload)


def _stop_application(device: object) -> None:
    """End the thread in which a device's application sends payloads by itself."""
    live.end_threads(device, attribute(device, "application"))


_MULTICAST_REQUEST = ClientRequest(
    _multicast_next_payload, to=_can_multicast, words="multicast a content"
)
MULTICAST_WORKLOAD = Workload({"multicast": _MULTICAST_REQUEST}, stop=_stop_application)
# Only a later payload shows that one is lost, and the user need not send another.
IP_MULTICAST_WORKLOAD = MULTICAST_WORKLOAD._replace(waives=("validity", "agreement"))
