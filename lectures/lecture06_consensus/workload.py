"""Workload of lecture 6: the values that devices propose."""

from collections.abc import Sequence
from inspect import signature
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live, peek

_VALUES = {"value": (7, 3, 5, 8, 2, 9, 4, 6, 1)}


def _has_proposal(device: object) -> bool:
    return peek.has(attribute(device, "application"), "_proposal")


def _set_proposal(device: object, value: int) -> Any:
    """Return the application of a device, which proposes a value from now on."""
    application = attribute(device, "application")
    application._proposal = value
    return application


# -- in rounds: all devices begin together


def _proposes_in_rounds(device: object) -> bool:
    return _has_proposal(device) and "application" in signature(type(device).__init__).parameters


def _is_commander(device: object) -> bool:
    return index_of(device) == 0 and _proposes_in_rounds(device)


def _propose_in_rounds(device: Any, value: int) -> None:
    """Construct the device once more, because it may read its value in ``__init__``."""
    arguments = device.index, device.number_of_devices, device.medium
    type(device).__init__(device, *arguments, application=_set_proposal(device, value))


_PROPOSE = ClientRequest(_propose_in_rounds, _VALUES, to=_proposes_in_rounds, before_run=True)
_START = ClientRequest(lambda device: None, words="let all devices start", begins_run=True)
IN_ROUNDS = Workload({"propose": _PROPOSE, "start": _START}, from_start=True)
OF_GENERALS = IN_ROUNDS._replace(
    requests={"propose": _PROPOSE._replace(to=_is_commander), "start": _START}
)
WITH_FIXED_VALUES = IN_ROUNDS._replace(requests={"start": _START})


# -- Paxos: a device is an acceptor and a learner, and a proposer once it is asked to


def _has_proposer(device: Any) -> bool:
    proposer = attribute(device, "proposer")
    signature(type(proposer)).bind(proposer._network, None)
    return _has_proposal(device) and hasattr(proposer, "check_prepare")


def _preferred_value(device: object) -> Sequence[int]:
    """Suggest the value that the picture shows as the device's preference."""
    preference = peek.attribute(attribute(device, "proposer"), "preference")
    return (preference,) if type(preference) is int else _VALUES["value"]


def _has_proposed(device: object) -> str:
    is_muted = "check_prepare" in vars(attribute(device, "proposer"))
    if is_muted:
        return ""
    return f"device {index_of(device)} has already proposed a value; ask another device"


def _propose(device: object, value: int) -> None:
    proposer = attribute(device, "proposer")
    type(proposer).__init__(proposer, proposer._network, _set_proposal(device, value))
    del proposer.check_prepare


def _stop(device: object) -> None:
    live.mute(attribute(device, "proposer"), "check_prepare")
    live.mute(attribute(device, "learner"), "done")  # so that it stays for later proposers


OF_PAXOS = Workload(
    {
        "propose": ClientRequest(
            _propose,
            {"value": _preferred_value},
            to=_has_proposer,
            unavailable=_has_proposed,
            only_live=True,
        )
    },
    stop=_stop,
    from_start=True,
)
