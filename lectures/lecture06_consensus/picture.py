"""How a run of consensus is drawn: what each device proposes, promises, accepts and decides."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments
    from emulators.api.students import Device

Marks = dict[str, Any]

_MAX_DETAILED_DEVICES = 12
"""With more devices than this, the picture has room for little more than their roles."""
_NO_NUMBER = -1
"""The proposal number that the template stores until there is a real one."""
_COMMANDER = 0


def _read_values(owner: object, **attribute_names: str) -> Marks:
    """Return attributes of an object by label, as in `_read_values(device, decided="decision")`.

    An attribute that the object lacks is left out.
    """
    return {
        label: peek.attribute(owner, name)
        for label, name in attribute_names.items()
        if peek.has(owner, name)
    }


def _format_number(owner: object, name: str) -> str | None:
    """Return the proposal number in an attribute as in "#4", or None if there is no number yet."""
    number = peek.attribute(owner, name)
    if number is None or number == _NO_NUMBER:
        return None
    return f"#{number}"


def _format_accepted_proposal(acceptor: object) -> str | None:
    """Return what an acceptor has last accepted as in "7 (#4)", or None if there is nothing."""
    number = _format_number(acceptor, "accepted_id")
    value = peek.attribute(acceptor, "accepted_value")
    if number is None or value is None:
        return None
    return f"{value} ({number})"


def _annotate_paxos_device(device: object) -> Marks:
    """Return annotations that show what a Paxos device has promised, accepted and decided.

    Until the device has decided, they also show the current attempt of its proposer.
    """
    acceptor = peek.attribute(device, "acceptor")
    values: Marks = {}
    if peek.has(acceptor, "promised_id"):
        values["promised"] = _format_number(acceptor, "promised_id")
    if peek.has(acceptor, "accepted_id"):
        values["accepted"] = _format_accepted_proposal(acceptor)
    values |= _read_values(peek.attribute(device, "application"), decided="decision")

    marks: Marks = {"values": values}
    if values.get("decided") is None:
        proposer = peek.attribute(device, "proposer")
        marks |= _annotate_proposer(proposer, peek.number_of_devices(device))
    return marks


def _annotate_proposer(proposer: object, device_count: int) -> Marks:
    """Return annotations that show a proposer's current attempt, and its promises so far."""
    number = _format_number(proposer, "proposed_id")
    promises = peek.attribute(proposer, "promises", peek.COLLECTIONS)
    has_proposed = peek.attribute(proposer, "has_proposed", bool)
    if device_count > _MAX_DETAILED_DEVICES and not has_proposed:
        role = ""  # In a large network, only the proposers that have reached phase 2 stand out.
    else:
        role = _describe_attempt(number, peek.attribute(proposer, "preference"))
    if number is None or promises is None:
        return {"role": role}
    return {"role": role, "bold": has_proposed, "pips": {"promises": (len(promises), device_count)}}


def _describe_attempt(number: str | None, preference: object) -> str:
    """Return a proposer's number and preferred value in words. Either may be None."""
    if number is None:
        return "" if preference is None else f"prefers {preference}"
    if preference is None:
        return f"tries {number}"
    return f"tries {preference} ({number})"


def _annotate_general(device: object) -> Marks:
    """Return annotations that show the role and the decision of a Byzantine general.

    A lieutenant also shows the orders that it has heard.
    """
    index = peek.index(device)
    traitor = peek.constant(device, "b_multicast", "TRAITOR")
    is_traitor = traitor is not None and traitor == index
    if is_traitor:
        role = "traitor"
    elif index == _COMMANDER:
        role = "commander"
    else:
        role = ""

    orders = peek.attribute(device, "heard", dict) or {}
    senders = [sender for sender in range(peek.number_of_devices(device)) if sender in orders]
    cells = {}
    if senders and index != _COMMANDER:
        cells["heard"] = [(orders[sender], f"from {sender}") for sender in senders]
    return {
        "role": role,
        "bold": is_traitor,
        "values": _read_values(device, decided="consensus"),
        "cells": cells,
    }


def _annotate_device(device: object) -> Marks:
    """Return the annotations of a device, whose algorithm is recognized by its attributes."""
    if peek.has(device, "acceptor"):
        return _annotate_paxos_device(device)
    if peek.has(device, "consensus") and peek.has(device, "heard"):
        return _annotate_general(device)

    application = peek.attribute(device, "application")
    known_values = peek.attribute(device, "v", set)  # Only `FResilientConsensus` has these.
    if known_values and all(peek.whole(value) is not None for value in known_values):
        values = _read_values(application, decided="decision")
        return {"values": values, "cells": {"knows": known_values}}
    return {"values": _read_values(application, proposed="proposal", decided="decision")}


def _place_devices(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    """Return the positions of the devices, which form a column.

    For many devices, the result is empty, which leaves them to the default layout.
    """
    from emulators.api.lectures import layout

    return layout.column(devices) if len(devices) <= _MAX_DETAILED_DEVICES else ()


# -- labels and captions


def _label_promise(promise: Any) -> str:
    if promise.prev_value is None:
        return f"Promise #{promise.uid}"
    return f"Promise #{promise.uid}, has {promise.prev_value} (#{promise.prev_uid})"


def _compare_with_promise(_device: int, number: object, promised_number: object) -> str:
    """Return in words why an acceptor's earlier promise lets it answer the request `number`.

    This is a callback for `Picture.reasons`, for a `number` that is at least `promised_number`.
    """
    if promised_number == _NO_NUMBER:
        return "it had promised nothing"
    if number == promised_number:
        return f"it had promised #{number}"
    return f"it had promised only #{promised_number}"


def _create_key_moments() -> KeyMoments:
    from lectures.lecture06_consensus.key_moments import ConsensusMoments

    return ConsensusMoments()


PICTURE = Picture(
    results={"decided": "{devices} decided {value}"},
    key_moments=_create_key_moments,
    places=_place_devices,
    marks=_annotate_device,
    sentences={
        "decided": "{device} decides {value}",
        "accepted": "{device} accepts {value}",
        "promised": "{device} promises {value}",
        "promises": "{device} has {value} promises",
        "knows": "{device} learns of {value}",
    },
    labels={
        "VoteMessage": "Vote {value}",
        "Propose": "Propose {value}",
        "PrepareMessage": "Prepare #{uid}",
        "PromiseMessage": _label_promise,
        "RequestAcceptMessage": "RequestAccept {value} (#{uid})",
        "AcceptMessage": "Accepted {value} (#{uid})",
    },
    reasons={
        "*.uid > promised_id": _compare_with_promise,
        "*.uid >= promised_id": _compare_with_promise,
        "*.uid < promised_id": "it has promised #{right}",
        "*.uid <= promised_id": "it has promised #{right}",
        "*.uid != proposed_id": "it is no longer trying #{left}",
        "has_proposed is True": "it has already proposed",
        "len(*) < network.majority": "it has {left} of the {right} it needs",
    },
)
