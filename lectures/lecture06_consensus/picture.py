"""The picture of consensus: what each device proposes, hears, promises, accepts and decides."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.course import Picture
from emulators.course.attributes import SEVERAL, constant_of, index_of, keeps, kept, size_of, whole

if TYPE_CHECKING:
    from emulators.Device import Device

Marks = dict[str, Any]


def _shown(owner: object, **names: str) -> Marks:
    """Return those attributes that an object has, each under the name of its mark."""
    return {mark: kept(owner, name) for mark, name in names.items() if keeps(owner, name)}


def _number(owner: object, name: str) -> str | None:
    """Return the number of a proposal as ``#4``, which tells it from a value; None for none."""
    number = kept(owner, name)
    return None if number is None or number == -1 else f"#{number}"


def _paxos(device: object) -> Marks:
    proposer, acceptor = kept(device, "proposer"), kept(device, "acceptor")
    values = _shown(proposer, prefers="preference")
    if keeps(acceptor, "promised_id"):
        values["promised"] = _number(acceptor, "promised_id")
    if keeps(acceptor, "accepted_id"):
        number, value = _number(acceptor, "accepted_id"), kept(acceptor, "accepted_value")
        values["accepted"] = None if number is None or value is None else f"{value} ({number})"
    values |= _shown(kept(device, "application"), decided="decision")
    attempt, promises = _number(proposer, "proposed_id"), kept(proposer, "promises", SEVERAL)
    if attempt is None or promises is None or values.get("decided") is not None:
        return {"values": values}
    return {
        "role": f"tries {attempt}",
        "bold": kept(proposer, "has_proposed", bool),
        "values": values,
        "pips": {"promises": (len(promises), size_of(device))},
    }


def _generals(device: object) -> Marks:
    is_commander = index_of(device) == 0
    traitor = constant_of(device, "b_multicast", "TRAITOR")
    lies = traitor is not None and traitor == index_of(device)
    heard = kept(device, "heard", dict) or {}
    words = [(heard[index], f"from {index}") for index in range(size_of(device)) if index in heard]
    return {
        "role": "traitor" if lies else "commander" if is_commander else "",
        "bold": lies,
        "values": _shown(device, decided="consensus"),
        "cells": {"heard": words} if words and not is_commander else {},
    }


def _marks(device: object) -> Marks:
    if keeps(device, "acceptor"):
        return _paxos(device)
    if keeps(device, "consensus") and keeps(device, "heard"):
        return _generals(device)
    application, known = kept(device, "application"), kept(device, "v", set)
    if known and None not in map(whole, known):
        return {"values": _shown(application, decided="decision"), "cells": {"knows": known}}
    return {"values": _shown(application, proposed="proposal", decided="decision")}


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.course.layout import row

    return row(devices) if len(devices) <= 6 else ()


PICTURE = Picture(
    places=_places,
    marks=_marks,
    sentences={
        "decided": "{device} decides {value}",
        "accepted": "{device} accepts {value}",
        "promised": "{device} promises {value}",
        "prefers": "{device} now prefers {value}",
        "promises": "{device} has {value} promises",
        "knows": "{device} learns of {value}",
    },
)
