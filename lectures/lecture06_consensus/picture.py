"""The picture of consensus: what each device proposes, hears, promises, accepts and decides."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments
    from emulators.api.students import Device

Marks = dict[str, Any]
_MOST_IN_A_TABLE = 12


def _shown(owner: object, **names: str) -> Marks:
    """Return those attributes that an object has, each under the name of its mark."""
    return {
        mark: peek.attribute(owner, name) for mark, name in names.items() if peek.has(owner, name)
    }


def _number(owner: object, name: str) -> str | None:
    """Return the number of a proposal as ``#4``, which tells it from a value; None for none."""
    number = peek.attribute(owner, name)
    return None if number is None or number == -1 else f"#{number}"


def _paxos(device: object) -> Marks:
    proposer, acceptor = peek.attribute(device, "proposer"), peek.attribute(device, "acceptor")
    values: Marks = {}
    if peek.has(acceptor, "promised_id"):
        values["promised"] = _number(acceptor, "promised_id")
    if peek.has(acceptor, "accepted_id"):
        number, value = _number(acceptor, "accepted_id"), peek.attribute(acceptor, "accepted_value")
        values["accepted"] = None if number is None or value is None else f"{value} ({number})"
    values |= _shown(peek.attribute(device, "application"), decided="decision")
    if values.get("decided") is not None:
        return {"values": values}
    return {"values": values, **_proposer(proposer, peek.number_of_devices(device))}


def _proposer(proposer: object, device_count: int) -> Marks:
    """Return the value that a proposer prefers as its role, and the promises for its attempt."""
    preference = peek.attribute(proposer, "preference")
    attempt = _number(proposer, "proposed_id")
    promises = peek.attribute(proposer, "promises", peek.COLLECTIONS)
    has_proposed = peek.attribute(proposer, "has_proposed", bool)
    if device_count > _MOST_IN_A_TABLE and not has_proposed:
        role = ""  # in a crowd, only those that have come far stand out
    elif attempt is None:
        role = "" if preference is None else f"prefers {preference}"
    else:
        role = f"tries {attempt}" if preference is None else f"tries {preference} ({attempt})"
    if attempt is None or promises is None:
        return {"role": role}
    return {"role": role, "bold": has_proposed, "pips": {"promises": (len(promises), device_count)}}


def _generals(device: object) -> Marks:
    is_commander = peek.index(device) == 0
    traitor = peek.constant(device, "b_multicast", "TRAITOR")
    lies = traitor is not None and traitor == peek.index(device)
    heard = peek.attribute(device, "heard", dict) or {}
    words = [
        (heard[index], f"from {index}")
        for index in range(peek.number_of_devices(device))
        if index in heard
    ]
    return {
        "role": "traitor" if lies else "commander" if is_commander else "",
        "bold": lies,
        "values": _shown(device, decided="consensus"),
        "cells": {"heard": words} if words and not is_commander else {},
    }


def _of_algorithm(device: object) -> Marks:
    if peek.has(device, "acceptor"):
        return _paxos(device)
    if peek.has(device, "consensus") and peek.has(device, "heard"):
        return _generals(device)
    application, known = peek.attribute(device, "application"), peek.attribute(device, "v", set)
    if known and None not in map(peek.whole, known):
        return {"values": _shown(application, decided="decision"), "cells": {"knows": known}}
    return {"values": _shown(application, proposed="proposal", decided="decision")}


def _marks(device: object) -> Marks:
    """Return the marks of a device; in a crowd, which shows few, its decision is its role."""
    marks = _of_algorithm(device)
    decided = marks["values"].get("decided")
    if peek.number_of_devices(device) <= _MOST_IN_A_TABLE or decided is None:
        return marks
    return {**marks, "role": marks.get("role") or f"decided {decided}", "bold": True}


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.api.lectures import layout

    if len(devices) > _MOST_IN_A_TABLE:
        return ()
    has_cells = any("cells" in _of_algorithm(device) for device in devices)
    return layout.column(devices) if has_cells else layout.row(devices)


# -- labels


def _label_promise(promise: Any) -> str:
    if promise.prev_value is None:
        return f"Promise #{promise.uid}"
    return f"Promise #{promise.uid} (accepted {promise.prev_value} under #{promise.prev_uid})"


def _compare_with_promise(_: int, number: object, promised: object) -> str:
    """Say how a number compares with an acceptor's promise, given that it is not smaller."""
    if promised == -1:
        return "it had promised nothing"
    if number == promised:
        return f"it has promised #{number}"
    return f"it had promised only #{promised}"


def _key_moments() -> KeyMoments:
    from lectures.lecture06_consensus.key_moments import ConsensusMoments

    return ConsensusMoments()


PICTURE = Picture(
    key_moments=_key_moments,
    places=_places,
    marks=_marks,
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
        "RequestAcceptMessage": "Accept {value} (#{uid})",
        "AcceptMessage": "Accepted {value} (#{uid})",
    },
    reasons={
        "*.uid > promised_id": _compare_with_promise,
        "*.uid >= promised_id": _compare_with_promise,
        "*.uid < promised_id": "it has promised #{right}",
        "*.uid <= promised_id": "it has promised #{right}",
        "*.uid != proposed_id": "it has moved on to #{right}",
        "has_proposed is True": "it has already proposed",
        "len(*) < network.majority": "it has {left} of the {right} it needs",
    },
)
