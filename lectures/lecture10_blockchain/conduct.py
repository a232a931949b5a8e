"""Looks for signs of an attack in the chains that the miners of a run have sent and received.

`original` uses them to tell a miner that attacks on purpose from one that is merely wrong.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from emulators.api.lectures import Event, index_of
from lectures.lecture10_blockchain.chains import (
    Block,
    Chain,
    describe_defect,
    has_proof_of_work,
    read_carried_chain,
    read_hash,
)
from lectures.lecture10_blockchain.miners import list_miners, read_chain, read_difficulty
from lectures.lecture10_blockchain.properties import REACTION_TIME

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

Hashes = tuple[str, ...]
"""The hashes of all blocks of a chain, starting with the genesis block."""


class AttackSign(Enum):
    """Something that suggests that a miner attacks, from the strongest sign to the weakest."""

    REWINDING = auto()
    """It drops blocks, although it has not received another chain."""
    HIDING = auto()
    """It does not announce its blocks to all other miners."""
    FORGING = auto()
    """It makes blocks without a proof of work."""
    SEPARATE_CODE = auto()
    """It ignores longer chains, and its class differs from those of the miners that do not."""
    DEFECTING = auto()
    """It ignores a longer chain from a miner whose chain it has adopted before."""


class ChainTransfer(NamedTuple):
    """A chain that a miner has sent to the device `peer`, or received from it."""

    time: int
    is_sent: bool
    peer: int | None
    hashes: Hashes


@dataclass
class Conduct:
    """What one miner was observed doing in one run."""

    signs: set[AttackSign] = field(default_factory=set)
    max_rewound_blocks: int = 0
    """The most blocks that it has dropped at once without having received another chain."""
    ignores_longer_chain: bool = False
    adopts_longer_chain: bool = False
    abandons_fork: bool = False
    """Whether it has adopted a longer chain even though that meant dropping blocks."""


def observe_miners(events: Iterable[Event], run: RunView) -> dict[int, Conduct]:
    """Return the conduct of each miner by index, given the send and receive events of a run."""
    return _ChainTraffic(events, run).assess_miners()


class _ChainTraffic:
    """The chains that each miner of a run has sent and received."""

    def __init__(self, events: Iterable[Event], run: RunView) -> None:
        self._miners = {index_of(miner): miner for miner in list_miners(run)}
        self._zeros = read_difficulty(run)
        self._chains: dict[Hashes, Chain] = {}
        self._transfers: dict[int, list[ChainTransfer]] = {index: [] for index in self._miners}
        for event in events:
            if event.device in self._miners and event.envelope.is_a("BlockchainMessage"):
                self._add_message(event)
        for index, miner in self._miners.items():
            self._add_final_chain(index, read_chain(miner))

    def _add_message(self, event: Event) -> None:
        is_sent = event.kind == "send"
        peer = event.envelope.destination if is_sent else event.envelope.sender
        hashes = self._register_chain(read_carried_chain(event))
        self._transfers[event.device].append(ChainTransfer(event.time, is_sent, peer, hashes))

    def _add_final_chain(self, miner: int, chain: Chain) -> None:
        """Record a miner's final chain as a last send without a receiver.

        A miner may never announce its final chain, but that chain must be assessed like the others.
        """
        transfers = self._transfers[miner]
        last_time = max((transfer.time for transfer in transfers), default=0)
        hashes = self._register_chain(chain)
        transfers.append(ChainTransfer(last_time, is_sent=True, peer=None, hashes=hashes))

    def _register_chain(self, chain: Chain) -> Hashes:
        """Store a chain, and return the tuple of its block hashes, which serves as its key."""
        # Hashing is slow, so take each hash but the last from the link in the next block.
        hashes = tuple(str(getattr(block, "previous_hash", "")) for block in chain[1:])
        if chain:
            hashes += (read_hash(chain[-1]),)
        self._chains[hashes] = chain
        return hashes

    @cached_property
    def _valid_chains(self) -> set[Hashes]:
        return {
            hashes
            for hashes, chain in self._chains.items()
            if not describe_defect(chain, self._zeros)
        }

    def assess_miners(self) -> dict[int, Conduct]:
        """Return the conduct of each miner, by index."""
        conducts = {index: self._assess_choices(index) for index in self._miners}
        honest_classes = {
            type(miner)
            for index, miner in self._miners.items()
            if not conducts[index].ignores_longer_chain
        }
        for index, conduct in conducts.items():
            conduct.signs |= self._find_mining_signs(index)
            miner_class = type(self._miners[index])
            if conduct.ignores_longer_chain and _differs_from_all(miner_class, honest_classes):
                conduct.signs.add(AttackSign.SEPARATE_CODE)

        # What every miner does is a habit of the program, not an attack.
        common_signs = set.intersection(*(conduct.signs for conduct in conducts.values()))
        for conduct in conducts.values():
            conduct.signs -= common_signs
        return conducts

    def _assess_choices(self, miner: int) -> Conduct:
        """Return what a miner's messages show about how it chooses between chains.

        Each chain that the miner sends is compared with the chain that it sent before, and with the
        chains that others have offered it. That shows whether it has dropped blocks for no reason,
        adopted a longer chain, or ignored a longer chain.
        """
        conduct = Conduct()
        offers: list[ChainTransfer] = []
        followed_peers: set[int | None] = set()
        last_send = ChainTransfer(time=0, is_sent=True, peer=None, hashes=())
        for transfer in self._transfers[miner]:
            if not transfer.is_sent:
                offers.append(transfer)
                continue
            old_chain = last_send.hashes
            new_chain = transfer.hashes
            adopted_offer = _find_adopted_offer(offers, last_send, transfer)
            if adopted_offer is None and len(new_chain) < len(old_chain):
                rewound_blocks = len(old_chain) - len(new_chain)
                conduct.max_rewound_blocks = max(conduct.max_rewound_blocks, rewound_blocks)
                conduct.signs.add(AttackSign.REWINDING)
            elif adopted_offer is not None and 0 < len(old_chain) < len(adopted_offer.hashes):
                followed_peers.add(adopted_offer.peer)
                conduct.adopts_longer_chain = True
                if not _starts_with(new_chain, old_chain):
                    conduct.abandons_fork = True

            ignored_peers = self._find_ignored_peers(offers, transfer)
            if ignored_peers:
                conduct.ignores_longer_chain = True
            if ignored_peers & followed_peers:
                conduct.signs.add(AttackSign.DEFECTING)
            last_send = transfer
        return conduct

    def _find_ignored_peers(
        self, offers: Sequence[ChainTransfer], send: ChainTransfer
    ) -> set[int | None]:
        """Return the peers whose longer chains a miner has ignored when it makes a `send`.

        An offer counts only if it is valid, and arrived early enough for the miner to react.
        """
        return {
            offer.peer
            for offer in offers
            if len(offer.hashes) > len(send.hashes)
            and offer.time < send.time - REACTION_TIME
            and offer.hashes in self._valid_chains
        }

    def _find_mining_signs(self, miner: int) -> set[AttackSign]:
        """Return the signs that a miner hides or forges the blocks that it has mined itself."""
        blocks = self._find_own_blocks(miner)
        announcements = {
            (transfer.peer, transfer.hashes[-1])
            for transfer in self._transfers[miner]
            if transfer.is_sent and transfer.hashes
        }
        other_miners = self._miners.keys() - {miner}

        def is_announced(block_hash: str) -> bool:
            return all((other, block_hash) in announcements for other in other_miners)

        signs = set()
        hidden_blocks = [block_hash for block_hash in blocks if not is_announced(block_hash)]
        if len(hidden_blocks) > 1:  # The run may have ended before it could announce the last one.
            signs.add(AttackSign.HIDING)
        if not all(has_proof_of_work(block, self._zeros) for block in blocks.values()):
            signs.add(AttackSign.FORGING)
        return signs

    def _find_own_blocks(self, miner: int) -> dict[str, Block]:
        """Return the blocks that a miner has mined itself, by hash.

        These are the blocks that it has sent but never received, except for the genesis block.
        """
        sent_chains: set[Hashes] = set()
        received_hashes: set[str] = set()
        for transfer in self._transfers[miner]:
            if transfer.is_sent:
                sent_chains.add(transfer.hashes)
            else:
                received_hashes.update(transfer.hashes)

        blocks = {}
        for hashes in sent_chains:
            for block in self._chains[hashes][1:]:
                block_hash = read_hash(block)
                if block_hash not in received_hashes:
                    blocks[block_hash] = block
        return blocks


def _starts_with(chain: Hashes, prefix: Hashes) -> bool:
    return chain[: len(prefix)] == prefix


def _find_adopted_offer(
    offers: Sequence[ChainTransfer], last_send: ChainTransfer, send: ChainTransfer
) -> ChainTransfer | None:
    """Return the received chain that a miner has adopted between two of its sends, or None.

    An offer counts as adopted if it is a prefix of the chain in `send`, and arrived no earlier than
    `REACTION_TIME` before `last_send`. If several offers qualify, the longest is returned.
    """
    if send.hashes == last_send.hashes:
        return None
    candidates = [
        offer
        for offer in offers
        if _starts_with(send.hashes, offer.hashes) and offer.time >= last_send.time - REACTION_TIME
    ]
    return max(candidates, key=lambda offer: len(offer.hashes), default=None)


def _differs_from_all(miner_class: type, other_classes: set[type]) -> bool:
    """Return whether `miner_class` differs from each of the other classes in some method.

    The result is False if there are no other classes.
    """
    if not other_classes:
        return False
    return all(_has_different_method(miner_class, other) for other in other_classes)


def _has_different_method(first_class: type, second_class: type) -> bool:
    """Return whether two classes have different methods of the same name."""
    first_methods = _collect_methods(first_class)
    second_methods = _collect_methods(second_class)
    common_names = first_methods.keys() & second_methods.keys()
    return any(first_methods[name] is not second_methods[name] for name in common_names)


def _collect_methods(cls: type) -> dict[str, object]:
    """Return the methods of a class by name, including inherited ones but not special ones."""
    methods: dict[str, object] = {}
    for base in reversed(cls.__mro__):
        methods |= {name: member for name, member in vars(base).items() if callable(member)}
    return {name: method for name, method in methods.items() if not name.startswith("__")}
