"""Declaration of lecture 10, a blockchain."""

from __future__ import annotations

from collections.abc import Sequence
from types import ModuleType
from typing import TYPE_CHECKING

from emulators.api.lectures import (
    Algorithm,
    Assumptions,
    Corner,
    Lecture,
    Limits,
    Measure,
    MeasuredRun,
)
from lectures.lecture10_blockchain import signatures  # noqa: F401  (so that students get it)
from lectures.lecture10_blockchain.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from lectures.lecture10_blockchain import properties as own

    return own.AlwaysValid, own.OneChain, own.LongestChain, own.NoTransactionLost, own.MiningEnds


def _workload() -> Workload:
    from lectures.lecture10_blockchain.workload import OF_CLIENTS

    return OF_CLIENTS


def _requires(devices: int, module: ModuleType) -> str:
    if devices % 2 == 0:
        return ""
    return "needs an even number of devices: every client has its own miner"


def _forks(run: MeasuredRun) -> int | None:
    from lectures.lecture10_blockchain.measures import forks

    return forks(run)


_FORKS = Assumptions(
    victims=lambda devices, constant: range(0, devices, 2),
    most_liars=1,
    longest_delay=1.0,  # a miner that has heard nothing for two seconds may leave
    plausible_lies=True,
    devices=(4, 6),
    constants={"difficulty": (2,), "TRANSACTIONS_PER_CLIENT": (1, 3)},
    limits=Limits(rounds=200, time=20.0, messages=10_000),
)
_LONG_CHAINS = _FORKS._replace(
    devices=(8, 8), constants={"difficulty": (2,), "TRANSACTIONS_PER_CLIENT": (10,)}
)
_CORNERS = {
    "long_backlog": Corner(constants={"TRANSACTIONS_PER_CLIENT": 12}, share=0.05),
    "two_digit_indices": Corner(devices=12, share=0.05),
}

LECTURE = Lecture(
    "Blockchain",
    algorithms={
        "BlockchainNetwork": Algorithm(
            roles=("BlockchainMiner", "BlockchainClient"), requires=_requires
        ),
        "SignedBlockchainNetwork": Algorithm(devices=_FORKS.devices, assumes=_FORKS),
        "AttackedBlockchainNetwork": Algorithm(
            devices=(8, 10), survives=("delay",), assumes=_LONG_CHAINS
        ),
    },
    promises=(
        "valid_chains",
        "common_prefix",
        "longest_chain",
        "no_transaction_lost",
        "mining_ends",
    ),
    survives=("delay", "byzantine"),
    assumes=_FORKS._replace(corners=_CORNERS),
    limits=Limits(rounds=10_000, time=1000.0, messages=1_000_000),
    properties=_properties,
    editable=("Block", "Blockchain", "BlockchainNetwork", "BlockchainClient.__init__"),
    reads=(
        *("blockchain", "chain", "unconfirmed_transactions", "difficulty"),
        *("index", "transactions", "timestamp", "previous_hash", "nonce", "hash"),
        *("BlockchainMessage", "TransactionMessage"),
        *("BlockchainAttacker", "FRACTION_OF_ATTACKERS", "TRANSACTIONS_PER_CLIENT"),
    ),
    workload=_workload,
    picture=PICTURE,
    measures={"forks": Measure(_forks)},
)
