"""The properties that honest miners have only valid chains (rule 4 of lecture 10)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import Event, about, words
from lectures.lecture10_blockchain.chains import (
    Chain,
    describe_defect,
    find_genesis_hash,
    read_carried_chain,
)
from lectures.lecture10_blockchain.miners import blame_chain, read_difficulty
from lectures.lecture10_blockchain.properties import MAX_STORED_EVENTS, MinerProperty, find_liars

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


class ValidChains(MinerProperty):
    """Property that every block has a link to the previous one and a valid proof of work."""

    name = "valid_chains"
    sentence = "Every chain begins with the genesis block, and each block has its proof of work."
    events_only = True

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report the first invalid block in `found`, the final chains of the honest miners."""
        zeros = read_difficulty(run)
        for miner, chain in found.items():
            # A miner may wait to get the genesis block from another one, which may be exempt.
            may_be_empty = miner in run.standing or bool(self._exemptions)
            if not chain and may_be_empty:
                continue
            if defect := describe_defect(chain, zeros):
                self._report_defect(miner, defect, blame_chain(miner))
        self._check_same_genesis(found)

        max_length = max(len(chain) for chain in found.values())
        self._unchecked_reason = "" if max_length > 1 else "no miner has found a block"
        self._coverage = (
            f"{words.plural(len(found), 'chain')} of up to {words.plural(max_length, 'block')}"
        )

    def _check_same_genesis(self, chains: dict[int, Chain]) -> None:
        """Report a violation if the miners' chains begin with different blocks."""
        miner_by_genesis = {chain[0].hash: miner for miner, chain in chains.items() if chain}
        if len(miner_by_genesis) > 1:
            self.violated(
                "the miners do not begin with the same genesis block",
                about=[blame_chain(miner) for miner in miner_by_genesis.values()],
            )

    def _report_defect(
        self, miner: int, defect: str, subject: about.Subject, *proof: Event
    ) -> None:
        """Report a miner's invalid chain, which `subject` locates. `proof` has events to show."""
        self.violated(f"the chain of miner {miner} is not valid: {defect}", *proof, about=subject)


class AlwaysValid(ValidChains):
    """Property of valid chains, also of those that a miner sends and drops later.

    This applies to every chain that an honest miner sends, as well as to its final chain.
    """

    def __init__(self) -> None:
        super().__init__()
        self._chain_sends: list[Event] = []

    def on_send(self, event: Event) -> None:
        """Store a message with a chain, to check it when the run is over."""
        if event.envelope.is_a("BlockchainMessage") and len(self._chain_sends) < MAX_STORED_EVENTS:
            self._chain_sends.append(event)

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Check the chains that the honest miners have sent, and then their final ones, `found`."""
        zeros = read_difficulty(run)
        sends = []
        if find_liars(run):  # Otherwise, there is no forged chain to adopt and drop again.
            sends = [send for send in self._chain_sends if send.device in found]
        genesis = find_genesis_hash(sends)

        for send in sends:
            chain = read_carried_chain(send)
            defect = describe_defect(chain, zeros, genesis)
            if chain and defect:
                self._report_defect(send.device, defect, about.message(send, "chain"), send)
        for miner, chain in found.items():
            defect = describe_defect(chain, zeros, genesis)
            if chain and defect:
                self._report_defect(miner, defect, blame_chain(miner))
        super().check_chains(run, found)
