"""Reads the state of the miners in a run, for the properties and the suite.

A function that needs an attribute which the student's program lacks raises `Missing`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Missing, about, attribute, required
from lectures.lecture10_blockchain.chains import Chain

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


def is_miner(index: int) -> bool:
    """Return whether an index belongs to a miner. The device after each miner is its client."""
    return index % 2 == 0


def list_miners(run: RunView) -> list[Any]:
    """Return the devices that have a `blockchain`. Raises `Missing` if there are none."""
    miners = [device for device in run.devices if attribute(device, "blockchain") is not None]
    if not miners:
        raise Missing("the miner", "blockchain")
    return miners


def read_chain(miner: Any) -> Chain:
    """Return a miner's chain. Raises `Missing` if its first block lacks a field that we read."""
    chain = list(_read_blockchain_field(miner, "chain") or ())
    if chain:
        for name in ("index", "transactions", "previous_hash", "hash"):
            required(chain[0], name)
    return chain


def read_pool(miner: Any) -> Any:
    """Return the collection of transactions that a miner has yet to put into a block."""
    return _read_blockchain_field(miner, "unconfirmed_transactions")


def read_difficulty(run: RunView) -> int:
    """Return the number of zero bits with which the hash of a valid block begins."""
    first_miner = list_miners(run)[0]
    return int(_read_blockchain_field(first_miner, "difficulty"))


def _read_blockchain_field(miner: Any, name: str) -> Any:
    return required(attribute(miner, "blockchain"), name)


def blame_chain(miner: int) -> about.Subject:
    """Return a miner's chain as the subject of a violation, for the report to explain."""
    return about.value(miner, "blockchain", "chain")


def blame_pool(miner: int) -> about.Subject:
    """Return a miner's pool as the subject of a violation, for the report to explain."""
    return about.value(miner, "blockchain", "unconfirmed_transactions")
