"""Delta debugging: leaves out parts of a counterexample as long as the rest still fails.

Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28(2), 2002.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from typing import Protocol, TypeVar

from emulators.explore import budget


class HasDevice(Protocol):
    """Interface of a part of a counterexample."""

    @property
    def device(self) -> int:
        """The device that it belongs to."""


Item = TypeVar("Item", bound=HasDevice)
Trial = tuple[tuple[int, ...], Sequence[Item]]
"""The size of a counterexample, and its items; the first one stands for the construction."""


def minimize(
    first: Trial[Item],
    replay: Callable[[list[Item]], Trial[Item] | None],
    changes: Iterable[Callable[[list[Item]], Iterator[list[Item]]]],
    most: int,
) -> list[Item]:
    """Return the smallest counterexample that at most `most` trials find.

    Each of the `changes` proposes variants of a list that always holds the best one so far.
    `replay` returns what really happens in a variant, or None if the violation does not.
    """
    size, best = first[0], list(first[1])
    for variant in islice((one for change in changes for one in change(best)), most):
        if budget.is_grace_over():
            break
        found = replay(variant)
        if found is not None and found[0] <= size:
            size, best[:] = found
    return best


def shorter_variants(best: list[Item]) -> Iterator[list[Item]]:
    """Return shorter variants of a counterexample to try, each with some items left out.

    First go the last items of each device, then ever smaller chunks, as long as `best` shrinks.
    """
    before = len(best) + 1
    while len(best) < before:
        before = len(best)
        for device in sorted({one.device for one in best[1:]}):
            size = sum(one.device == device for one in best)
            while size:
                own = [place for place, one in enumerate(best) if one.device == device]
                length, dropped = len(best), {*own[-size:]}
                if size <= len(own):
                    yield [one for place, one in enumerate(best) if place not in dropped]
                if len(best) == length:
                    size //= 2
        size = max(1, before // 4)
        while size:
            start = 1
            while start < (length := len(best)):
                yield best[:start] + best[start + size :]
                if len(best) == length:
                    start += size
            size //= 2


def regrouped_variants(best: list[Item]) -> Iterator[list[Item]]:
    """Move an item right behind the previous one of its device."""
    for place, one in enumerate(best):
        last = next((at for at in range(place - 1, 0, -1) if best[at].device == one.device), place)
        if last < place - 1:
            yield [*best[: last + 1], one, *best[last + 1 : place], *best[place + 1 :]]
