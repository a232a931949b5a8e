"""Workload of lecture 5: the payloads that an application multicasts."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live


def _has_application(device: object) -> bool:
    return attribute(device, "application") is not None and hasattr(device, "send")


def _multicast(device: Any) -> None:
    """Send a payload as the given application does, whose summary reads the numbers in it."""
    application = attribute(device, "application")
    application._mid = getattr(application, "_mid", 0) + 1
    content = f"{index_of(device)}#{application._mid}"
    if hasattr(application, "history"):
        application.note("send", content)
    device.send(content)


def _stop(device: object) -> None:
    live.end_threads(device, attribute(device, "application"))


OF_MULTICAST = Workload(
    {"multicast": ClientRequest(_multicast, to=_has_application, words="multicast a content")},
    stop=_stop,
)
# Only a later payload shows that one is lost, and a person need not send another.
OVER_IP = OF_MULTICAST._replace(waives=("validity", "agreement"))
