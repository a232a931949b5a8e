"""The declaration of lecture 15, the replication game: a register that acts like a single copy."""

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

_DEFAULT_CLIENTS = 3
_MAX_CLIENTS = 5


def _check_device_count(devices: int, module: ModuleType) -> str:
    """Return why the exercise `module` cannot run with this many devices, or an empty string."""
    clients = getattr(module, "NUMBER_OF_CLIENTS", _DEFAULT_CLIENTS)
    if not 1 <= clients <= _MAX_CLIENTS:
        return f"has 1 to {_MAX_CLIENTS} clients (--set NUMBER_OF_CLIENTS=…), not {clients}"
    min_devices = clients + 2
    if devices < min_devices:
        return f"needs at least {min_devices} devices: a gateway, {clients} clients, a node"
    return ""


def _list_nodes(devices: int, constant: Constant) -> range:
    """Return the indices of the nodes, which come after the gateway and the clients."""
    first_node = 1 + constant("NUMBER_OF_CLIENTS", _DEFAULT_CLIENTS)
    return range(first_node, devices)


def _load_level_network(constant: Constant) -> dict[str, Any]:
    """Return the scenario for the level that the program's constant `level` selects."""
    from emulators.api.lectures import Network

    level = constant("level", 1)
    return Network.load(f"game-{level}").plain()


def _load_workload() -> Workload:
    from lectures.lecture15_game.workload import WORKLOAD

    return WORKLOAD


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from lectures.lecture15_game.majorities import HalfOrMore, Majorities, WriteBack
    from lectures.lecture15_game.stamps import OwnStamps

    return [rule.build_factory() for rule in (OwnStamps, Majorities, HalfOrMore, WriteBack)]


def _load_leader_properties() -> Sequence[Declared]:
    """Return the variants that replace the properties of the same names if there is a leader."""
    from lectures.lecture15_game.majorities import (
        HalfOrMoreOfALeader,
        MajoritiesOfALeader,
        WriteBackOfALeader,
    )

    rules = (MajoritiesOfALeader, HalfOrMoreOfALeader, WriteBackOfALeader)
    return [rule.build_factory() for rule in rules]


_CORNERS = {
    "many_writes": Corner(constants={"SHARE_OF_READS": 0.4}),
    "equal_times": Corner(constants={"LONGEST_BREAK": 0}),
    "two_digit_indices": Corner(devices=11, share=0.05),
}
# The gateway takes the nodes in turn, so the requests of all clients meet at a slow one.
_ONE_NODE = Corner(network={"pause": [{"device": "last", "factor": 15}]})
_ANY_DELAY = Assumptions(
    victims=_list_nodes,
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
        "ReplicationNetwork": Algorithm(
            roles=("Node", "Gateway", "Client"), requires=_check_device_count
        ),
        "LeaderNetwork": Algorithm(
            devices=_WITH_A_LEADER.devices,
            assumes=_WITH_A_LEADER,
            properties=_load_leader_properties,
        ),
        "Server": Algorithm(only_extended=True),
    },
    promises=("linearizable", "own_stamps", "majorities", "write_back"),
    properties=_load_properties,
    survives=("loss", "duplicate", "delay", "partition", "crash"),
    assumes=_ANY_DELAY,
    limits=Limits(rounds=5000, time=500.0, messages=1_000_000),
    messages_per_device=10_000,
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
        "ClientReadRequest",
        "ClientWriteRequest",
        "LeaderMessage",
        "level",
        "ROUTING",
        "NUMBER_OF_CLIENTS",
        "OPERATIONS_PER_CLIENT",
        "SHARE_OF_READS",
        "LONGEST_BREAK",
        # The suite's stories direct the gateway and the clients through these members.
        "next_node",
        "read",
        "write",
        "last",
    ),
    gave_up="has_given_up",
    picture=PICTURE,
    workload=_load_workload,
    network=_load_level_network,
    data=("exercises/server.py",),  # files that are based on earlier templates import it
    commands={
        "game": Command(
            "command:Game",
            "play all levels of the replication game of lecture 15",
            ("", "--seeds 3 --set level=2"),
        ),
    },
)
