"""Declaration of lecture 13, snapshots of a bank."""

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


def _properties() -> Sequence[Declared]:
    from lectures.lecture13_bank import properties as own
    from lectures.lecture13_bank import rules

    return (
        *(own.Conservation, own.ConsistentCut, own.ChannelStates, own.CompleteRecords),
        *(rules.TokenRules, rules.ClosingRule, rules.MoneyRules),
    )


def _workload() -> Workload:
    from lectures.lecture13_bank.workload import WORKLOAD

    return WORKLOAD


def _devices_of_script(script: str) -> int:
    from lectures.lecture13_bank.script_runner import nodes

    return nodes(script) + 2


def _requires(devices: int, module: ModuleType) -> str:
    script = getattr(module, "SCRIPT", "")
    least = _devices_of_script(script) if script else 4
    if devices >= least:
        return ""
    return f"needs at least {least} devices: {least - 2} nodes, an observer and a master"


def _channels(constant: Constant) -> dict[str, Any]:
    return {"fifo": bool(constant("FIFO", True))}


LECTURE = Lecture(
    "Snapshots of a bank (Chandy and Lamport)",
    algorithms={"Bank": Algorithm(requires=_requires)},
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
        victims=lambda devices, constant: range(devices - 2),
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
    properties=_properties,
    harness=("Master", "Observer", "TRANSFERS", "SNAPSHOTS", "Bank.master_settings"),
    editable=("Bank.node", "SCRIPT"),
    reads=("Transfer", "balance", "records", "SNAPSHOTS", "TRANSFERS", "SCRIPT", "FIFO"),
    picture=PICTURE,
    workload=_workload,
    network=_channels,
    data=("exercises/bank.txt",),
    script=_devices_of_script,
    commands={
        "bank": Command(
            "command:Bank",
            "run the finished bank of lecture 13",
            ("--type async --devices 6", "exercises/bank.txt"),
        ),
    },
    solutions=("finished",),
)
