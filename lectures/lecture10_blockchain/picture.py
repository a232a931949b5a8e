"""Picture of lecture 10: the chain and the pool of each miner, and what each client has seen."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Sequence
from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture10_blockchain.key_moments import NAME_LENGTH, ForkMoments

_MOST_IN_A_TABLE = 12


def _places(devices: Sequence[object]) -> Sequence[tuple[float, float]]:
    from emulators.api.lectures import layout

    return layout.column(devices) if len(devices) <= _MOST_IN_A_TABLE else ()


def _partners(device: object) -> Sequence[int]:
    """Return the miner of a client; a miner deals with all miners, which have the even indices."""
    miner = peek.attribute(device, "my_miner", int)
    return range(0, peek.number_of_devices(device), 2) if miner is None else [miner]


def _chain(holder: object) -> Sequence[tuple[str, str]]:
    chain = getattr(peek.variables_of(holder).get("blockchain", holder), "chain", None)
    if not isinstance(chain, list) or not all(hasattr(block, "previous_hash") for block in chain):
        return ()
    return [(str(block.hash), str(block.previous_hash)) for block in chain]


def _marks(device: object) -> dict[str, Any]:
    pool = peek.attribute(
        peek.attribute(device, "blockchain"), "unconfirmed_transactions", (list, set)
    )
    if pool is not None:
        names = [name[:NAME_LENGTH] for name, _ in _chain(device)]
        return {"cells": {"chain": names} if names else None, "values": {"pool": len(pool)}}
    confirmed = peek.attribute(device, "confirmed", int)
    sent = peek.attribute(device, "sent", list)
    has_looked = peek.attribute(device, "length_seen", int) != 0
    if confirmed is not None and sent and has_looked:
        return {"pips": {"confirmed": (confirmed, len(sent))}}
    return {}


# -- labels


def _label_chain(message: Any) -> str:
    """Return the length of a chain, and what tells it from another chain of that length."""
    chain = message.chain
    if len(chain) == 1:
        return "Chain of 1 block"
    try:
        last = chain[-1]
        if _template_hash(chain[-2]) == last.previous_hash and (name := _template_hash(last)):
            return f"Chain of {len(chain)} ending in {name[:NAME_LENGTH]}"
        return f"Chain of {len(chain)} ending in nonce {last.nonce}"
    except (AttributeError, LookupError, TypeError):
        return f"Chain of {len(chain)} blocks"


def _template_hash(block: Any) -> str:
    """Return the hash that the template's `Block` computes, or "" for other transactions.

    A label sees no properties, so it cannot ask the block. A student may hash in another way,
    which shows in the link to the block before.
    """
    transactions = list(block.transactions)
    if not all(isinstance(transaction, str) for transaction in transactions):
        return ""
    # A label's floats are rounded when they are written.
    timestamp = float(block.timestamp) if isinstance(block.timestamp, float) else block.timestamp
    text = (
        f"block {block.index} [{', '.join(transactions)}] at {timestamp}"
        f" after {block.previous_hash} nonce {block.nonce}"
    )
    return hashlib.sha256(text.encode()).hexdigest()


def _label_transaction(message: Any) -> str:
    """Shorten the template's payments, also if a student has wrapped them, as with a signature."""
    payment = re.search(r"payment (\d+) of client", str(message.transaction))
    return f"Payment {payment[1]}" if payment else f"Transaction {message.transaction!r}"


PICTURE = Picture(
    places=_places,
    partners=_partners,
    chain=_chain,
    marks=_marks,
    sentences={
        "chain": "{device} now has {value} in its chain",
        "confirmed": "{device} has seen {value} transactions in the chain",
    },
    key_moments=ForkMoments,
    labels={
        "BlockchainMessage": _label_chain,
        "ForkMessage": lambda message: f"Secret {_label_chain(message).lower()}",
        "BlockchainRequestMessage": "Chain request",
        "TransactionMessage": _label_transaction,
        "QuitMessage": "Quit",
    },
    reasons={
        "len(sent) < TRANSACTIONS_PER_CLIENT": "",
        "len(sent) >= TRANSACTIONS_PER_CLIENT": "it has sent all its transactions",
        "random.random() *": "",
        "rounds % REQUEST_INTERVAL == 0": "it is time to ask its miner again",
        "rounds % REQUEST_INTERVAL != 0": "",
    },
)
