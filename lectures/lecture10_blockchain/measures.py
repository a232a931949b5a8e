"""The measure of lecture 10: how often the chain has forked."""

from __future__ import annotations

from emulators.api.lectures import MeasuredRun
from lectures.lecture10_blockchain.properties import chain_in, hash_of


def forks(run: MeasuredRun) -> int | None:
    """Return the number of branches, less one, in the tree of all blocks that were sent."""
    sent = (event for event in run.trace.of("send") if event.envelope.is_a("BlockchainMessage"))
    chains = [chain for chain in map(chain_in, sent) if chain]
    parents = {getattr(block, "previous_hash", "") for chain in chains for block in chain}
    tips = {hash_of(chain[-1]) for chain in chains} - parents
    return len(tips) - 1 if tips else None
