"""The picture that a lecture draws of its devices: their roles, a ring, a matrix, a tree of blocks.

All of it is read from the devices, by the names that the exercises give to their attributes.
"""

from __future__ import annotations

import contextlib
import math
import re
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from emulators.network.topology import circle

Places = tuple[tuple[float, float], ...]
"""Where devices stand in a unit square."""
_MOST = 64
"""With more devices than this the picture shows no roles and no neighbors."""
_PARTNERS = ("coterie", "_voting_set", "neighbors")


def roles(devices: Sequence[Any]) -> dict[int, str]:
    """Return the role of each device, such as master or client, if their classes differ."""
    names = [type(device).__name__ for device in devices]
    if len(set(names)) < 2 or len(names) > _MOST:
        return {}
    words = [re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z0-9]+", name) for name in names]
    while all(len(one) > 1 and one[0] == words[0][0] for one in words):
        words = [one[1:] for one in words]
    addresses = _addresses(devices)
    return {
        index: " ".join([*one, *([str(addresses[index])] if index in addresses else [])]).lower()
        for index, one in enumerate(words)
    }


def partners(device: Any) -> tuple[int, ...]:
    """Return the devices that a device deals with: its coterie, neighbors or fingers."""
    known = vars(device) if device is not None else {}
    fingers = getattr(known.get("routing_data"), "finger_table", None)
    with contextlib.suppress(TypeError, ValueError, IndexError):
        if fingers:
            return tuple(dict.fromkeys(int(node[0]) for node in fingers))
        found = next((known[name] for name in _PARTNERS if name in known), ())
        return tuple(int(one) for one in found)
    return ()


def channels(devices: Sequence[Any]) -> tuple[tuple[int, int], ...] | None:
    """Return the channels to draw: to neighbors, within coteries or along a ring; else None."""
    if len(devices) <= _MOST and any(
        all(name in vars(one) for one in devices) for name in _PARTNERS
    ):
        pairs = {(min(a, b), max(a, b)) for a, one in enumerate(devices) for b in partners(one)}
        return tuple(sorted((a, b) for a, b in pairs if a < b < len(devices)))
    ring = _ring(devices)
    return tuple(zip(ring, ring[1:] + ring[:1], strict=True)) if ring else None


def places(devices: Sequence[Any]) -> Places:
    """Return positions for the devices: on a ring, in a matrix of coteries, or grouped by role."""
    ring = _ring(devices)
    if not ring:
        return _matrix(devices) or _by_roles(devices)
    found = dict(zip(ring, circle(len(ring)), strict=True))
    inside = [index for index in range(len(devices)) if index not in found]
    share = 0.36 if len(inside) > 1 else 0.0
    for index, (x, y) in zip(inside, circle(len(inside)), strict=True):
        found[index] = (0.5 + share * (x - 0.5), 0.5 + share * (y - 0.5))
    return tuple(found[index] for index in range(len(devices)))


def _by_roles(devices: Sequence[Any]) -> Places:
    """Return positions for the devices: the most common role at the bottom, the others on top."""
    known = [*roles(devices).values()]
    common = max(known, key=known.count, default="")
    if 2 * known.count(common) <= len(known):
        return ()
    found = {}
    for below, arc in ((True, 3.4), (False, 2.4)):
        group = [index for index, role in enumerate(known) if (role == common) == below]
        for number, index in enumerate(group):
            angle = arc * ((number + 0.5) / len(group) - 0.5)
            found[index] = 0.5 + 0.55 * math.sin(angle), 0.5 + (below - 0.5) * math.cos(angle)
    return tuple(found[index] for index in sorted(found))


def _addresses(devices: Sequence[Any]) -> dict[int, int]:
    """Return the addresses of devices on a ring, such as those of Chord."""
    return {
        index: address
        for index, one in enumerate(devices[: _MOST + 1])
        if isinstance(address := getattr(vars(one).get("routing_data"), "chord_id", None), int)
    }


def _ring(devices: Sequence[Any]) -> list[int]:
    """Return the devices with an address in the order of a ring; none where fewer than two have."""
    addresses = _addresses(devices)
    return sorted(addresses, key=addresses.__getitem__) if len(addresses) > 1 else []


def _matrix(devices: Sequence[Any]) -> Places:
    """Return places in a matrix in which each coterie is a row and a column, if there is one."""
    count = len(devices)
    if not 3 < count <= _MOST or not partners(devices[0]) or "neighbors" in vars(devices[0]):
        return ()
    coteries = [set(partners(device)) for device in devices]
    for side in {math.isqrt(count), math.isqrt(count - 1) + 1}:
        lines = [divmod(index, side) for index in range(count)]
        if all(
            coterie == {at for at, (a, b) in enumerate(lines) if a == line[0] or b == line[1]}
            for coterie, line in zip(coteries, lines, strict=True)
        ):
            last = max(1, (count - 1) // side), max(1, side - 1)
            found = [(line / last[0], at / last[1]) for line, at in lines]
            by_columns = "coterie" in vars(devices[0])
            return tuple(found if by_columns else ((x, y) for y, x in found))
    return ()


# -- blocks


class Block(NamedTuple):
    """A block in the tree of all chains: who mined it, and `holders`, whose last block it is."""

    name: str
    parent: str
    height: int
    miner: int
    holders: tuple[int, ...] = ()


def chain_of(holder: object) -> list[Any]:
    """Return the chain of blocks in a blockchain or in a message, or an empty list."""
    chain = getattr(holder, "chain", None)
    known = isinstance(chain, list) and all(hasattr(one, "previous_hash") for one in chain)
    return chain if known else []  # type: ignore[return-value]


def blocks(devices: Sequence[Any], miners: Mapping[str, int]) -> tuple[Block, ...]:
    """Return the blocks in the chains of all devices, parents first. `miners` are those known from
    messages; a block that nobody was told of is that of its holder.
    """
    found: dict[str, Block] = {}
    for index, device in enumerate(devices[:_MOST]):
        chain = chain_of(vars(device).get("blockchain"))
        for height, one in enumerate(chain):
            name = str(one.hash)
            miner = miners.get(name, index) if height else -1
            found.setdefault(name, Block(name, str(one.previous_hash), height, miner))
        if chain:
            last = found[str(chain[-1].hash)]
            found[last.name] = last._replace(holders=(*last.holders, index))
    return tuple(sorted(found.values(), key=lambda block: block.height))


def rows_of(tree: Sequence[Block]) -> dict[str, int]:
    """Return the row of each block: the longest chain in the first, each fork in one of its own."""
    known = {block.name: block for block in tree}
    rows: dict[str, int] = {}
    taken: dict[int, int] = {}
    inner = {block.parent for block in tree}
    tips = [block for block in tree if block.name not in inner]
    for tip in sorted(tips, key=lambda block: (-block.height, -len(block.holders), block.name)):
        branch = [tip]
        while (parent := branch[-1].parent) in known and parent not in rows:
            branch.append(known[parent])
        first = branch[-1].height
        row = next(row for row in range(len(tips)) if taken.get(row, tip.height + 1) > tip.height)
        taken[row] = first
        rows.update((one.name, row) for one in branch)
    return rows
