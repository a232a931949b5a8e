"""Picture of lecture 18: a row for each server, with its role, its term and its log."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.course import Picture

if TYPE_CHECKING:
    from emulators.Device import Device


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.course.layout import column

    return column(devices)


def _marks(device: Device) -> dict[str, Any]:
    from lectures.lecture18_raft.given import BaseProposer, BaseServer
    from lectures.lecture18_raft.logs import state_of

    if not isinstance(device, BaseServer):
        role = "proposer" if isinstance(device, BaseProposer) else "client"
        return {"name": f"{role} {device.index}", "role": role, "shape": "square"}
    server = state_of(device)
    cells = [("·", "snapshot")] * server.start
    cells += [(str(entry), f"term {entry.term}") for entry in server.log]
    return {
        "name": f"server {server.device}",
        "role": server.role,
        "bold": server.leads,
        "values": {"term": server.term},
        "cells": {"log": (cells, server.commit)},
    }


PICTURE = Picture(
    places=_places,
    marks=_marks,
    sentences={
        "leader": "{device} wins the election",
        "candidate": "{device} stands for election",
        "follower": "{device} becomes a follower",
        "log": "{device} stores {value}",
        "term": "{device} enters term {value}",
    },
)
