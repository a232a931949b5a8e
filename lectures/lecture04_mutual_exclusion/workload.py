"""The requests with which a user starts an election in a live run, in lectures 4 and 7.

Mutual exclusion needs no workload here, because every `WorkerDevice` accepts the request `enter`.
"""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live

# Values of the constant `STARTER` that are not the index of a device.
_ALL_DEVICES = -1
_NO_DEVICE = -2


def _can_start_alone(device: object) -> bool:
    """Return whether a device can be made to start an election while the others do not."""
    has_start_method = hasattr(device, "start_election") or hasattr(device, "_pass_on")
    return has_start_method and live.defines(device, "STARTER")


def _explain_refusal(device: object) -> str:
    """Say why a device cannot start an election now, or return an empty string if it can."""
    index = index_of(device)
    if live.defines(device, "FAILED") and live.defined(device, "FAILED") == index:
        return f"device {index} does nothing, because FAILED is set to its index"
    if attribute(device, "leader") is not None:
        return f"device {index} already knows its leader"
    if attribute(device, "election") is True or attribute(device, "participated") is True:
        return f"device {index} is already taking part in an election"
    return ""


def _start_election(device: Any) -> None:
    """Make a device start an election, and keep the others from starting one by themselves."""
    live.set_constant(device, "STARTER", _NO_DEVICE)
    if hasattr(device, "start_election"):
        device.start_election()
    else:  # `ChangRoberts` has no such method, so do what its `run` does.
        is_decided = False
        device._participated = True
        device._pass_on(index_of(device), is_decided)


def _start_all_devices(device: object) -> None:
    live.set_constant(device, "STARTER", _ALL_DEVICES)


ELECTION_WORKLOAD = Workload(
    {
        "elect": ClientRequest(
            _start_election,
            to=_can_start_alone,
            words="start an election",
            refuses=_explain_refusal,
            begins_run=True,
            before_run=False,
        ),
        "start": ClientRequest(_start_all_devices, words="let all devices start", begins_run=True),
    },
    from_start=True,
)
