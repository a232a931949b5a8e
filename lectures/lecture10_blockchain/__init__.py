"""The declaration of lecture 10, a blockchain: miners agree on a ledger by proof of work."""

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


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from lectures.lecture10_blockchain.fork_properties import LongestChain, OneChain
    from lectures.lecture10_blockchain.transaction_properties import MiningEnds, NoTransactionLost
    from lectures.lecture10_blockchain.validity_properties import AlwaysValid

    return AlwaysValid, OneChain, LongestChain, NoTransactionLost, MiningEnds


def _load_workload() -> Workload:
    """Return the requests that a user can make in a live run, which are imported only then."""
    from lectures.lecture10_blockchain.workload import WORKLOAD

    return WORKLOAD


def _check_device_count(devices: int, module: ModuleType) -> str:
    """Return why the algorithm cannot run with this many devices, or an empty string."""
    if devices % 2 == 0:
        return ""
    return "needs an even number of devices: every client has its own miner"


def _measure_forks(run: MeasuredRun) -> int | None:
    """Call `count_forks`, which is imported only when an experiment needs it."""
    from lectures.lecture10_blockchain.measures import count_forks

    return count_forks(run)


# Easy blocks and long delays cause many forks. Only miners are victims.
_MANY_FORKS = Assumptions(
    victims=lambda devices, constant: range(0, devices, 2),
    most_liars=1,
    longest_delay=1.0,  # A miner that receives nothing for two seconds may stop.
    plausible_lies=True,
    devices=(4, 6),
    constants={"difficulty": (2,), "TRANSACTIONS_PER_CLIENT": (1, 3)},
    limits=Limits(rounds=200, time=20.0, messages=10_000),
)
_LONG_CHAINS = _MANY_FORKS._replace(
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
            roles=("BlockchainMiner", "BlockchainClient"), requires=_check_device_count
        ),
        "SignedBlockchainNetwork": Algorithm(
            devices=_MANY_FORKS.devices, requires=_check_device_count, assumes=_MANY_FORKS
        ),
        "AttackedBlockchainNetwork": Algorithm(
            devices=(8, 10), requires=_check_device_count, survives=("delay",), assumes=_LONG_CHAINS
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
    assumes=_MANY_FORKS._replace(corners=_CORNERS),
    limits=Limits(rounds=10_000, time=1000.0, messages=1_000_000),
    messages_per_device=5_000,
    properties=_load_properties,
    editable=("Block", "Blockchain", "BlockchainNetwork", "BlockchainClient.__init__"),
    reads=(
        # Attributes of a miner and its `Blockchain`
        "blockchain",
        "chain",
        "unconfirmed_transactions",
        "difficulty",
        # Attributes of a block
        "index",
        "transactions",
        "timestamp",
        "previous_hash",
        "nonce",
        "hash",
        # Classes and constants
        "BlockchainMessage",
        "TransactionMessage",
        "BlockchainAttacker",
        "FRACTION_OF_ATTACKERS",
        "TRANSACTIONS_PER_CLIENT",
    ),
    workload=_load_workload,
    gave_up="has_given_up",
    picture=PICTURE,
    measures={"forks": Measure(_measure_forks)},
    harness=(),
)
