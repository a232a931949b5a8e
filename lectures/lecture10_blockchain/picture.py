"""Picture of lecture 10: the chain and the pool of each miner, and what each client has seen."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from emulators.api.lectures import Picture, peek

_DIGITS = 4
"""So much of its hash names a block."""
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
        names = [name[:_DIGITS] for name, _ in _chain(device)]
        return {"cells": {"chain": names} if names else None, "values": {"pool": len(pool)}}
    confirmed, sent = peek.attribute(device, "confirmed", int), peek.attribute(device, "sent", list)
    if confirmed is not None and sent:
        return {"pips": {"confirmed": (confirmed, len(sent))}}
    return {}


# -- labels


def _label_chain(message: Any) -> str:
    chain = message.chain
    if len(chain) == 1:
        return "Blockchain of 1 block"
    text = f"Blockchain of {len(chain)} blocks"
    # A label cannot call `Block.hash`. The last link shows whether that is still the template's.
    with suppress(AttributeError, LookupError, TypeError):
        if _template_hash(chain[-2]) == chain[-1].previous_hash:
            text += f" ending in {_template_hash(chain[-1])[:_DIGITS]}"
    return text


def _template_hash(block: Any) -> str:
    """Return the hash that the template gives a block whose transactions are strings."""
    from hashlib import sha256  # an ordinary run needs no labels

    time = float(block.timestamp) if isinstance(block.timestamp, float) else block.timestamp
    text = (
        f"block {block.index} [{', '.join(block.transactions)}] at {time}"
        f" after {block.previous_hash} nonce {block.nonce}"
    )
    return sha256(text.encode()).hexdigest()


PICTURE = Picture(
    places=_places,
    partners=_partners,
    chain=_chain,
    marks=_marks,
    sentences={
        "chain": "{device} now has {value} in its chain",
        "confirmed": "{device} has seen {value} transactions in the chain",
    },
    labels={
        "BlockchainMessage": _label_chain,
        "BlockchainRequestMessage": "BlockchainRequest",
        "TransactionMessage": "Transaction {transaction!r}",
        "QuitMessage": "Quit",
    },
    reasons={
        "len(sent) < TRANSACTIONS_PER_CLIENT": "it has sent only {left} of {right} transactions",
        "len(sent) >= TRANSACTIONS_PER_CLIENT": "it has sent all its transactions",
        "random.random() *": "",
        "rounds % REQUEST_INTERVAL == 0": "it is time to ask its miner again",
        "rounds % REQUEST_INTERVAL != 0": "",
    },
)
