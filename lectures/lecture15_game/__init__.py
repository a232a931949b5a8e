"""Declaration of lecture 15, the replication game."""

from __future__ import annotations

from collections.abc import Sequence
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    Algorithm,
    Assumptions,
    Command,
    Constant,
    Corner,
    Lecture,
    Limits,
)
from lectures.lecture15_game.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _requires(devices: int, module: ModuleType) -> str:
    clients = getattr(module, "NUMBER_OF_CLIENTS", 3)
    if not 1 <= clients <= 5:
        return f"has 1 to 5 clients (--set NUMBER_OF_CLIENTS=…), not {clients}"
    if devices >= clients + 2:
        return ""
    return f"needs at least {clients + 2} devices: a gateway, {clients} clients, a node"


def _of_the_level(constant: Constant) -> dict[str, Any]:
    from emulators.api.lectures import Network

    return Network.load(f"game-{constant('level', 1)}").plain()


def _workload() -> Workload:
    from lectures.lecture15_game.workload import WORKLOAD

    return WORKLOAD


def _properties() -> Sequence[Declared]:
    from lectures.lecture15_game.majorities import HalfOrMore, Majorities, WriteBack
    from lectures.lecture15_game.stamps import OwnStamps

    return [kind.factory() for kind in (OwnStamps, Majorities, HalfOrMore, WriteBack)]


def _of_a_leader() -> Sequence[Declared]:
    from lectures.lecture15_game.majorities import (
        HalfOrMoreOfALeader,
        MajoritiesOfALeader,
        WriteBackOfALeader,
    )

    kinds = MajoritiesOfALeader, HalfOrMoreOfALeader, WriteBackOfALeader
    return [kind.factory() for kind in kinds]


_CORNERS = {
    "many_writes": Corner(constants={"SHARE_OF_READS": 0.4}),
    "equal_times": Corner(constants={"LONGEST_BREAK": 0}),
    "two_digit_indices": Corner(devices=11, share=0.05),
}
# The gateway takes the nodes in turn, so the requests of all clients meet at a slow one.
_ONE_NODE = Corner(network={"pause": [{"device": "last", "factor": 15}]})
_ANY_DELAY = Assumptions(
    victims=lambda devices, constant: range(1 + constant("NUMBER_OF_CLIENTS", 3), devices),
    cut_clients=True,
    most_crashes=1,
    devices=(7, 9),
    # With one client, no later write hides what has become of an earlier one.
    constants={"NUMBER_OF_CLIENTS": (1, 3), "OPERATIONS_PER_CLIENT": (8,)},
    corners={**_CORNERS, "one_node": _ONE_NODE},
)
_WITH_A_LEADER = _ANY_DELAY._replace(
    longest_delay=4.0,
    devices=(7, 8),
    constants={"ROUTING": ("leader",), "OPERATIONS_PER_CLIENT": (8,)},
    corners=_CORNERS,
)

LECTURE = Lecture(
    "The replication game",
    algorithms={
        "ReplicationNetwork": Algorithm(roles=("Node", "Gateway", "Client"), requires=_requires),
        "LeaderNetwork": Algorithm(
            devices=_WITH_A_LEADER.devices, assumes=_WITH_A_LEADER, properties=_of_a_leader
        ),
        "Server": Algorithm(only_extended=True),
    },
    promises=("linearizable", "own_stamps", "majorities", "write_back"),
    properties=_properties,
    survives=("loss", "duplicate", "delay", "partition", "crash"),
    assumes=_ANY_DELAY,
    limits=Limits(rounds=5000, time=500.0, messages=1_000_000),
    harness=(
        "Gateway",
        "BaseGateway",
        "ReplicationNetwork.gateway",
        "Client",
        # A file that redefined one of these would mislead the suite about the clients.
        "NUMBER_OF_CLIENTS",
        "OPERATIONS_PER_CLIENT",
        "SHARE_OF_READS",
        "LONGEST_BREAK",
    ),
    editable=("ReplicationNetwork.node", "level", "ROUTING"),
    reads=(
        *("ClientReadRequest", "ClientWriteRequest", "LeaderMessage"),
        *("level", "ROUTING", "NUMBER_OF_CLIENTS"),
        *("OPERATIONS_PER_CLIENT", "SHARE_OF_READS", "LONGEST_BREAK"),
        *("next_node", "read", "write", "last"),
    ),
    picture=PICTURE,
    workload=_workload,
    network=_of_the_level,
    data=("exercises/server.py",),  # files that are based on earlier templates import it
    commands={
        "game": Command(
            "command:Game",
            "play all levels of the replication game of lecture 15",
            ("", "--seeds 3 --set level=2"),
        ),
    },
)
