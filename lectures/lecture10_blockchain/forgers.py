"""Byzantine devices that forge blocks with real proofs of work, or alter signed transactions.

The adversary of `stress` knows neither hashes nor signatures, so its lies seldom pass a check.
Recordings refer to these classes by their module and name, so they must stay here.
"""

from __future__ import annotations

import copy
from typing import Any

from emulators.api.lectures import Liar
from lectures.lecture10_blockchain.chains import Block, list_transactions
from lectures.lecture10_blockchain.forged_chains import (
    BLOCK_FIELDS,
    FORGED_TRANSACTION,
    forge_next_block,
    iter_forged_chains,
    pad_chain,
)
from lectures.lecture10_blockchain.forged_transactions import (
    collect_leaves,
    forge_transaction,
    strip_signature,
)
from lectures.lecture10_blockchain.miners import is_miner


def _copy_with_chain(message: Any, chain: list[Block]) -> Any:
    forgery = copy.copy(message)
    forgery.chain = chain
    return forgery


def _copy_with_transaction(message: Any, transaction: Any) -> Any:
    forgery = copy.copy(message)
    forgery.transaction = transaction
    return forgery


def _is_forgeable(chain: object) -> bool:
    """Return whether a value is a chain with a mined block that has the template's fields."""
    if not isinstance(chain, list) or len(chain) < 2:
        return False
    return all(hasattr(chain[-1], name) for name in BLOCK_FIELDS)


class CrudeLiar(Liar):
    """Sends a longer chain that any check of its new blocks exposes, after its first true one."""

    has_lied = False

    def sends(self, message: Any) -> list[Any]:
        """Return the messages to send: the first chain for a miner is followed by a forgery."""
        if self.has_lied or not _is_forgeable(getattr(message, "chain", None)):
            return [message]
        if not is_miner(message.destination):
            return [message]
        self.has_lied = True
        return [message, _copy_with_chain(message, pad_chain(message.chain))]


class ThoroughLiar(Liar):
    """Sends a lie about each field of a block and each part of a chain after its true chain."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.victims: set[int] = set()
        """The miners that have been sent the lies."""

    def sends(self, message: Any) -> list[Any]:
        """Return the messages to send in place of `message`.

        The first chain with a mined block that goes to each miner is followed by all forgeries of
        that chain. Any other message is sent unchanged.
        """
        receiver = message.destination
        if not _is_forgeable(getattr(message, "chain", None)):
            return [message]
        if not is_miner(receiver) or receiver in self.victims:
            return [message]
        self.victims.add(receiver)

        # A miner that adopts one lie may reject the rest as too short, so start at a random one.
        chains = list(iter_forged_chains(message.chain))
        start = self.choices.below(len(chains))
        forgeries = [_copy_with_chain(message, chain) for chain in chains[start:] + chains[:start]]
        return [message, *forgeries]


class Forger(Liar):
    """Sends a forged transaction before each true one."""

    def sends(self, message: Any) -> list[Any]:
        """Return the messages to send: a transaction is preceded by an altered copy of itself."""
        if not hasattr(message, "transaction"):
            return [message]
        forgery = forge_transaction(message.transaction)
        return [_copy_with_transaction(message, forgery), message]


class Stripper(Liar):
    """Sends a transaction without its signature before each true one."""

    def sends(self, message: Any) -> list[Any]:
        """Return the messages to send: a transaction is preceded by an unsigned copy of itself.

        If no signature is found in the transaction, the copy has altered contents instead.
        """
        if not hasattr(message, "transaction"):
            return [message]
        forgery = strip_signature(message.transaction)
        if collect_leaves(forgery) == collect_leaves(message.transaction):
            forgery = forge_transaction(message.transaction)
        return [_copy_with_transaction(message, forgery), message]


class ForgingMiner(Liar):
    """Sends a longer chain with a forged transaction, and proofs of work, after each true one."""

    def sends(self, message: Any) -> list[Any]:
        """Return the messages to send: a chain for a miner is followed by a forged, longer chain.

        The forgery has two more blocks, the first of which contains a forged transaction.
        """
        chain = getattr(message, "chain", None)
        if not chain or not is_miner(message.destination):
            return [message]
        transactions = list_transactions(chain)
        model = transactions[-1] if transactions else FORGED_TRANSACTION
        forged_block = forge_next_block(chain[-1], [forge_transaction(model)])
        empty_block = forge_next_block(forged_block, [])
        return [message, _copy_with_chain(message, [*chain, forged_block, empty_block])]
