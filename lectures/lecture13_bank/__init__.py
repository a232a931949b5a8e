"""The declaration of lecture 13: counting the money in a bank with Chandy-Lamport snapshots."""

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
from lectures.lecture13_bank.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload

_STAFF_COUNT = 2
"""The last two devices are not nodes, but the observer and the master."""
_MIN_NODES = 2


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from lectures.lecture13_bank import properties, record_rules, rules

    return (
        properties.Conservation,
        properties.ConsistentCut,
        properties.ChannelStates,
        properties.CompleteRecords,
        rules.TokenRules,
        record_rules.ClosingRule,
        record_rules.MoneyRules,
    )


def _load_workload() -> Workload:
    from lectures.lecture13_bank.workload import WORKLOAD

    return WORKLOAD


def _count_script_devices(script: str) -> int:
    """Return the number of devices that a script needs: its nodes, the observer and the master."""
    from lectures.lecture13_bank.script_parser import count_nodes

    return count_nodes(script) + _STAFF_COUNT


def _check_device_count(devices: int, module: ModuleType) -> str:
    """Return why the exercise `module` needs more devices, or an empty string if it has enough."""
    script = getattr(module, "SCRIPT", "")
    min_devices = _count_script_devices(script) if script else _MIN_NODES + _STAFF_COUNT
    if devices >= min_devices:
        return ""
    node_count = min_devices - _STAFF_COUNT
    return f"needs at least {min_devices} devices: {node_count} nodes, an observer and a master"


def _choose_network(constant: Constant) -> dict[str, Any]:
    """Return the scenario of a run: channels are FIFO unless the program's `FIFO` is false."""
    return {"fifo": bool(constant("FIFO", True))}


LECTURE = Lecture(
    "Snapshots of a bank (Chandy and Lamport)",
    algorithms={"Bank": Algorithm(requires=_check_device_count)},
    promises=(
        "conservation",
        "consistent_cut",
        "channel_states",
        "complete_records",
        "token_rules",
        "closing_rule",
        "money_rules",
        "termination",
    ),
    survives=("delay",),
    assumes=Assumptions(
        victims=lambda devices, constant: range(devices - _STAFF_COUNT),
        devices=(4, 7),
        constants={"SNAPSHOTS": (2, 4), "TRANSFERS": (4, 10)},
        limits=Limits(rounds=2000, time=200.0, messages=20_000),
        corners={
            "equal_values": Corner(),
            "empty_values": Corner(),
            "equal_times": Corner(),
            "long_backlog": Corner(constants={"TRANSFERS": 24}, share=0.2),
            "one_node": Corner(share=0.2),
            "many_snapshots": Corner(constants={"SNAPSHOTS": 11}, share=0.1),
            "two_digit_indices": Corner(devices=13, share=0.02),
        },
    ),
    limits=Limits(rounds=20_000, time=2000.0, messages=1_000_000),
    messages_per_device=5_000,
    properties=_load_properties,
    harness=("Master", "Observer", "TRANSFERS", "SNAPSHOTS", "Bank.master_settings"),
    editable=("Bank.node", "SCRIPT"),
    reads=("Transfer", "balance", "records", "SNAPSHOTS", "TRANSFERS", "SCRIPT", "FIFO"),
    picture=PICTURE,
    workload=_load_workload,
    network=_choose_network,
    data=("exercises/bank.txt",),
    script=_count_script_devices,
    commands={
        "bank": Command(
            "command:Bank",
            "run the finished bank of lecture 13",
            ("--type async --devices 6", "exercises/bank.txt"),
        ),
    },
    solutions=("finished",),
)
