"""How a blockchain is drawn: each miner's chain and pool, and what each client has seen."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Sequence
from typing import Any

from emulators.api.lectures import Picture, peek, words
from lectures.lecture10_blockchain.key_moments import NAME_LENGTH, ForkMoments

_MAX_DEVICES_IN_COLUMN = 12


def _place_devices(devices: Sequence[object]) -> Sequence[tuple[float, float]]:
    """Put the devices in a column, so that their chains line up, unless there are too many."""
    from emulators.api.lectures import layout

    return layout.column(devices) if len(devices) <= _MAX_DEVICES_IN_COLUMN else ()


def _find_partners(device: object) -> Sequence[int]:
    """Return the devices that a device talks to: a client's own miner, or else all miners."""
    own_miner = peek.attribute(device, "my_miner", int)
    if own_miner is not None:
        return [own_miner]
    return range(0, peek.number_of_devices(device), 2)


def _list_links(holder: object) -> Sequence[tuple[str, str]]:
    """Return the hash and the previous hash of each block that a miner or a message holds.

    The result is empty if `holder` has no readable chain.
    """
    chain_owner = peek.variables_of(holder).get("blockchain", holder)
    chain = getattr(chain_owner, "chain", None)
    if not isinstance(chain, list) or not all(hasattr(block, "previous_hash") for block in chain):
        return ()
    return [(str(block.hash), str(block.previous_hash)) for block in chain]


def _annotate_device(device: object) -> dict[str, Any]:
    """Show a miner's blocks and the size of its pool. Any other device is taken for a client."""
    blockchain = peek.attribute(device, "blockchain")
    pool = peek.attribute(blockchain, "unconfirmed_transactions", (list, set))
    if pool is None:
        return _annotate_client(device)
    block_names = [block_hash[:NAME_LENGTH] for block_hash, _ in _list_links(device)]
    cells = {"chain": block_names} if block_names else None
    return {"cells": cells, "values": {"pool": len(pool)}}


def _annotate_client(client: object) -> dict[str, Any]:
    """Show how many of a client's transactions were in the last chain that it has received."""
    confirmed_count = peek.attribute(client, "confirmed", int)
    transactions = peek.attribute(client, "sent", list)
    has_seen_chain = peek.attribute(client, "length_seen", int) != 0
    if confirmed_count is not None and transactions and has_seen_chain:
        return {"pips": {"seen mined": (confirmed_count, len(transactions))}}
    return {}


# -- labels


def _describe_chain(message: Any) -> str:
    """Return the length of a chain and its last block, to tell it from other chains."""
    chain = message.chain
    if len(chain) == 1:
        return "1 block"
    try:
        return f"{len(chain)} ending in {_name_block(chain[-1], parent=chain[-2])}"
    except AttributeError, LookupError, TypeError:  # The student's blocks have another form.
        return words.plural(len(chain), "block")


def _name_block(block: Any, parent: Any) -> str:
    """Return a short name for a block: the start of its hash, or else its nonce.

    The hash is recomputed as the template does it. The link from `block` to its `parent` shows
    whether the student's program hashes in the same way.
    """
    hashes_like_template = _compute_template_hash(parent) == block.previous_hash
    if hashes_like_template and (block_hash := _compute_template_hash(block)):
        return block_hash[:NAME_LENGTH]
    return f"nonce {block.nonce}"


def _compute_template_hash(block: Any) -> str:
    """Return the hash that the template's `Block` computes, or "" if a transaction is no string.

    A label sees only the stored attributes of a block, so it cannot use the property `hash`.
    """
    transactions = list(block.transactions)
    if not all(isinstance(transaction, str) for transaction in transactions):
        return ""
    timestamp = block.timestamp
    if isinstance(timestamp, float):
        timestamp = float(timestamp)  # A label gets a subclass of `float` that prints rounded.
    text = (
        f"block {block.index} [{', '.join(transactions)}] at {timestamp}"
        f" after {block.previous_hash} nonce {block.nonce}"
    )
    return hashlib.sha256(text.encode()).hexdigest()


def _label_transaction(message: Any) -> str:
    """Return a label such as "Payment 3 of client 1", even if a signature is wrapped around it."""
    payment = re.search(r"payment (\d+ of client \d+)", str(message.transaction))
    return f"Payment {payment[1]}" if payment else f"Transaction {message.transaction!r}"


PICTURE = Picture(
    places=_place_devices,
    partners=_find_partners,
    chain=_list_links,
    marks=_annotate_device,
    sentences={
        "chain": "{device} now has {value} in its chain",
        "seen mined": "{device} has seen {value} transactions in the chain",
    },
    results={"chain": "{devices} ended with a chain of {count:block}"},
    key_moments=ForkMoments,
    labels={
        "BlockchainMessage": lambda message: f"Blockchain of {_describe_chain(message)}",
        "ForkMessage": lambda message: f"Fork of {_describe_chain(message)}",
        "BlockchainRequestMessage": "BlockchainRequest",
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
