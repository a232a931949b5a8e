"""The measure of lecture 10 for experiments: how often the chain has forked."""

from __future__ import annotations

from emulators.api.lectures import MeasuredRun
from lectures.lecture10_blockchain.chains import read_carried_chain, read_hash


def count_forks(run: MeasuredRun) -> int | None:
    """Return the number of losing branches among the sent blocks, or None if none were sent."""
    last_hashes = set()
    parent_hashes: set[str] = set()
    for event in run.trace.of("send"):
        if not event.envelope.is_a("BlockchainMessage"):
            continue
        if chain := read_carried_chain(event):
            last_hashes.add(read_hash(chain[-1]))
            parent_hashes.update(getattr(block, "previous_hash", "") for block in chain)
    branch_tips = last_hashes - parent_hashes
    return len(branch_tips) - 1 if branch_tips else None
