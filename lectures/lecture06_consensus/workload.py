"""The workloads of lecture 6, which let the user choose the values that devices propose."""

from collections.abc import Sequence
from inspect import signature
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live, peek

_SUGGESTED_VALUES = (7, 3, 5, 8, 2, 9, 4, 6, 1)
_COMMANDER = 0


def _has_proposal(device: object) -> bool:
    """Return whether a device's application keeps its proposal where the provided one does."""
    return peek.has(attribute(device, "application"), "_proposal")


def _set_proposal(device: object, value: int) -> Any:
    """Make the application of a device propose `value`, and return that application."""
    application = attribute(device, "application")
    application._proposal = value
    return application


# -- algorithms with rounds, in which all devices start together


def _can_change_proposal(device: object) -> bool:
    """Return whether a device's proposal can be changed by calling its `__init__` again."""
    return _has_proposal(device) and "application" in signature(type(device).__init__).parameters


def _can_change_order(device: object) -> bool:
    """Return whether a device is the commander, and can be given another value to order."""
    return index_of(device) == _COMMANDER and _can_change_proposal(device)


def _change_proposal(device: Any, value: int) -> None:
    """Make a device propose `value`.

    The device is initialized again, because its `__init__` may have read the old proposal.
    """
    application = _set_proposal(device, value)
    type(device).__init__(
        device, device.index, device.number_of_devices, device.medium, application=application
    )


_PROPOSE = ClientRequest(
    _change_proposal, {"value": _SUGGESTED_VALUES}, to=_can_change_proposal, before_run=True
)
_START = ClientRequest(lambda device: None, words="let all devices start", begins_run=True)

ROUNDS_WORKLOAD = Workload({"propose": _PROPOSE, "start": _START}, from_start=True)
GENERALS_WORKLOAD = Workload(
    {"propose": _PROPOSE._replace(to=_can_change_order), "start": _START}, from_start=True
)
FIXED_VALUES_WORKLOAD = Workload({"start": _START}, from_start=True)


# -- Paxos, in which a device's proposer is muted until the user gives it a value


def _has_proposer(device: Any) -> bool:
    """Return whether a device has a proposer like the template's, which can be given a new value.

    Raises `TypeError` if the proposer's constructor takes other arguments.
    """
    proposer = attribute(device, "proposer")
    signature(type(proposer)).bind(proposer._network, None)
    return _has_proposal(device) and hasattr(proposer, "check_prepare")


def _suggest_values(device: object) -> Sequence[int]:
    """Return the values to offer to the user: the device's preference or else some defaults."""
    preference = peek.attribute(attribute(device, "proposer"), "preference")
    return (preference,) if type(preference) is int else _SUGGESTED_VALUES


def _explain_proposal_refusal(device: object) -> str:
    """Return why a device cannot propose a value now, or an empty string if it can.

    Each device can propose only once. Until then, its proposer is muted.
    """
    # Muting hides the method `check_prepare` behind an instance attribute of the same name.
    is_muted = "check_prepare" in vars(attribute(device, "proposer"))
    # A device that is about to finish is already shown as finished, and would then be muted.
    is_finishing = attribute(device, "learner").done()
    if is_muted or is_finishing:
        return ""
    return f"device {index_of(device)} has already proposed a value; ask another device"


def _start_proposer(device: object, value: int) -> None:
    """Make a device propose `value`: initialize its muted proposer again, and unmute it."""
    _mute_proposer(device)
    proposer = attribute(device, "proposer")
    application = _set_proposal(device, value)
    # A proposer that has restarted must still know which numbers it has used.
    stable_names = getattr(type(device), "stable", ())
    stored = {name: getattr(device, name) for name in stable_names if hasattr(device, name)}
    type(proposer).__init__(proposer, proposer._network, application)
    for name, stored_value in stored.items():
        setattr(device, name, stored_value)
    del proposer.check_prepare  # Muting has hidden the method behind this instance attribute.


def _mute_proposer(device: object) -> None:
    """Keep a device from proposing, and from ending, since later proposers need its acceptor."""
    live.mute(attribute(device, "proposer"), "check_prepare")
    live.mute(attribute(device, "learner"), "done")


def _mute_unless_begun(device: object) -> None:
    if not live.has_begun(device):  # Otherwise its proposal is part of the scene.
        _mute_proposer(device)


def _keep_accepting(device: Any) -> None:
    """Let a device that has decided answer the proposers that have not."""
    _mute_proposer(device)
    device.run()


_START_PROPOSER = ClientRequest(
    _start_proposer,
    {"value": _suggest_values},
    to=_has_proposer,
    unavailable=_explain_proposal_refusal,
    only_live=True,
)
PAXOS_WORKLOAD = Workload(
    {"propose": _START_PROPOSER}, stop=_mute_unless_begun, from_start=True, resume=_keep_accepting
)
