"""Forgers: liars that mine their false blocks, or alter a transaction and keep its signature.

The adversary of `stress` knows neither hashes nor signatures, so its lies seldom pass a check.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Callable, Iterator
from itertools import count
from typing import Any

from emulators.api.lectures import Liar, parts, peek
from lectures.lecture10_blockchain.properties import transactions

Block = Any
FORGED = 123456.0
"""The time stamp of forged blocks."""
ZEROS = "0" * 4
FIELDS = ("index", "transactions", "timestamp", "previous_hash", "nonce")


# -- chains


def block_after(before: Block, transactions: list[Any]) -> Block:
    """Return a forged block on top of another one, with its proof of work."""
    return mined(type(before)(before.index + 1, transactions, FORGED, before.hash, -1))


def changed(block: Block, **fields: Any) -> Block:
    """Return a block like another one, but for these fields."""
    return type(block)(*(fields.get(name, getattr(block, name)) for name in FIELDS))


def mined(block: Block, bits: str = ZEROS) -> Block:
    """Return the same block with a nonce for which its hash begins with these bits."""
    tries = (changed(block, nonce=nonce) for nonce in count(block.nonce + 1))
    return next(tried for tried in tries if f"{int(tried.hash, 16):0256b}".startswith(bits))


def with_another(name: str, block: Block) -> Block:
    """Return a block in which one field says something else."""
    others = {"transactions": [*block.transactions, "all to me"], "previous_hash": "0" * 64}
    return changed(block, **{name: others.get(name) or getattr(block, name) + 1})


def built_on(chain: list[Block], length: int) -> list[Block]:
    """Return a chain with so many empty, valid blocks on top that it has a length."""
    made = list(chain)
    while len(made) < length:
        made.append(block_after(made[-1], []))
    return made


def single_lies(true: list[Block]) -> Iterator[list[Block]]:
    """Return chains that are longer than a true one, or as long, each wrong in one respect."""
    chain = built_on(true, len(true) + 3)

    def kept(place: int, block: Block) -> list[Block]:  # the later ones carry the true hash
        return [*chain[:place], block, *chain[place + 1 :]]

    def continued(place: int, block: Block) -> list[Block]:  # and here they are mined anew
        return built_on([*chain[:place], block], len(chain))

    for name in FIELDS:
        yield kept(0, with_another(name, chain[0]))
        yield continued(0, with_another(name, chain[0]))
    for name in ("transactions", "timestamp", "nonce"):
        yield kept(1, mined(with_another(name, chain[1])))
    for place in (1, len(true), len(chain) - 1):
        yield continued(place, mined(chain[place], ZEROS[1:] + "1"))  # all but one zero
        yield continued(place, mined(with_another("index", chain[place])))
        yield continued(place, mined(with_another("previous_hash", chain[place])))
    yield from (chain[1:], [chain[0], *chain[2:]], [*chain, chain[-1]])
    for bits in (ZEROS[1:] + "1", "1" * 4):  # ties, which a small hash may win or a large one
        yield [*true[:-1], mined(with_another("timestamp", true[-1]), bits)]
    yield [*true[:-1], mined(with_another("previous_hash", true[-1]), ZEROS * 2)]


class ThoroughLiar(Liar):
    """Sends a lie about each field of a block and each part of a chain after its true chain."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.told: set[int] = set()

    def sends(self, message: Any) -> list[Any]:
        """Return the message; the first chain for each miner with all lies, one after another."""
        chain, miner = getattr(message, "chain", None), message.destination
        if not isinstance(chain, list) or len(chain) < 2 or miner % 2 or miner in self.told:
            return [message]
        if not all(hasattr(chain[-1], name) for name in FIELDS):  # the judgement says so
            return [message]
        self.told.add(miner)
        lies = [*single_lies(chain)]
        first = self.choices.below(len(lies))
        messages = [message]
        for lie in lies[first:] + lies[:first]:
            messages.append(copy.copy(message))
            messages[-1].chain = lie
        return messages


# -- transactions


def leaves(value: Any) -> set[Any]:
    """Return all texts, numbers and bytes of a transaction, whatever it is made of."""
    return {part for part in parts(value) if isinstance(part, (str, int, float, bytes))}


def rebuilt(value: Any, change: Callable[[Any], Any]) -> Any:
    """Return a copy of a collection or an object, in which each part is changed."""
    if isinstance(value, (list, tuple)):
        items = [*map(change, value)]
        return type(value)(*items) if hasattr(value, "_fields") else type(value)(items)
    if isinstance(value, dict):
        return {key: change(item) for key, item in value.items()}
    if not isinstance(value, type) and (variables := peek.variables_of(value)):
        made = copy.copy(value)
        for name, part in rebuilt(variables, change).items():
            if name in getattr(made, "__dict__", ()):
                vars(made)[name] = part
            else:  # a slot
                object.__setattr__(made, name, part)
        return made
    return value


def altered(value: Any, kind: type = str) -> Any:
    """Return a copy in which all values of a kind are changed, but not what looks like a key."""
    if type(value) is kind:
        return ALTER[kind](value)
    return rebuilt(value, lambda part: altered(part, kind))


SIGNATURE: dict[type, tuple[int, ...]] = {bytes: (64,), str: (88, 128)}
"""Its length with Ed25519: raw, in base 64, in base 16."""
ALTER: dict[type, Callable[[Any], Any]] = {
    str: lambda text: re.sub(
        r"[\w+/=-]{40,}|\d", lambda found: found[0] if len(found[0]) > 1 else f"7{found[0]}7", text
    ),
    int: lambda number: number + 700_000,
    bytes: lambda code: code[:-1] + bytes([code[-1] ^ 1]) if code else b"7",
}


def forged_like(transaction: Any) -> Any:
    """Return another transaction with the same signature: its text says something else."""
    for kind in ALTER:
        made = altered(transaction, kind)
        if leaves(made) != leaves(transaction):
            return made
    return "all to me"


class Forger(Liar):
    """Sends a forged transaction before each true one."""

    def sends(self, message: Any) -> list[Any]:
        """Return the message; before a transaction one with the same signature."""
        if not hasattr(message, "transaction"):
            return [message]
        forged = copy.copy(message)
        forged.transaction = forged_like(message.transaction)
        return [forged, message]


def without_signature(value: Any) -> Any:
    """Return a copy in which everything is empty that is as long as a signature."""
    if isinstance(value, (str, bytes)):
        return value[:0] if len(value) in SIGNATURE.get(type(value), ()) else value
    return rebuilt(value, without_signature)


class Stripper(Liar):
    """Sends a transaction without its signature before each true one."""

    def sends(self, message: Any) -> list[Any]:
        """Return the message; before a transaction the same, unsigned."""
        if not hasattr(message, "transaction"):
            return [message]
        forged, true = copy.copy(message), message.transaction
        forged.transaction = without_signature(true)
        if leaves(forged.transaction) == leaves(true):
            forged.transaction = forged_like(true)
        return [forged, message]


class ForgingMiner(Liar):
    """Sends a longer chain with a forged transaction, and proofs of work, after each true one."""

    def sends(self, message: Any) -> list[Any]:
        """Return the message, and where it is for a miner, a lie."""
        if not getattr(message, "chain", None) or message.destination % 2:
            return [message]
        known = transactions(message.chain) or ["all to me"]
        block = block_after(message.chain[-1], [forged_like(known[-1])])
        forged = copy.copy(message)
        forged.chain = [*message.chain, block, block_after(block, [])]
        return [message, forged]
