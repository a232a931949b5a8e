"""Delta debugging: removes parts of a counterexample for as long as the rest still fails.

`minimize` tries the variants that a few generators propose. It shares the list `best` with them,
and overwrites that list in place whenever it accepts a variant. So after each ``yield``, a
generator can tell from the length of the list whether its removal has worked, and goes on from the
new best counterexample. The first item of the list stands for the construction of the devices,
which cannot be left out.

Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28(2), 2002.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from typing import Protocol, TypeVar

from emulators.explore import budget


class HasDevice(Protocol):
    """An item of a counterexample, such as a step or a transition."""

    @property
    def device(self) -> int:
        """The index of the device that the item belongs to."""


Item = TypeVar("Item", bound=HasDevice)
Trial = tuple[tuple[int, ...], Sequence[Item]]
"""The size of a counterexample, as a key for comparisons, and its items."""


def minimize(
    first: Trial[Item],
    replay: Callable[[list[Item]], Trial[Item] | None],
    changes: Iterable[Callable[[list[Item]], Iterator[list[Item]]]],
    most: int,
) -> list[Item]:
    """Return the smallest counterexample that up to `most` trials can find, starting from `first`.

    Each of the `changes` proposes variants of a list that always holds the best one so far.
    `replay` returns what really happens in a variant, or None if the violation does not happen.
    """
    best_size, first_items = first
    best = list(first_items)
    variants = (variant for change in changes for variant in change(best))
    for variant in islice(variants, most):
        if budget.is_grace_over():
            break
        trial = replay(variant)
        if trial is None:
            continue
        size, items = trial
        # An equal size is accepted too, or no change could merely reorder or simplify the items.
        if size <= best_size:
            best_size = size
            best[:] = items  # in place, so that the generators see it
    return best


def shorter_variants(best: list[Item]) -> Iterator[list[Item]]:
    """Yield variants of `best` with items left out, until a whole pass no longer shortens it.

    The caller overwrites `best` with each variant that it accepts.
    """
    while True:
        length_before = len(best)
        for device in sorted({item.device for item in best[1:]}):
            yield from _without_last_items_of(device, best)
        yield from _without_chunks(best, max(1, length_before // 4))
        if len(best) >= length_before:
            return


def _without_last_items_of(device: int, best: list[Item]) -> Iterator[list[Item]]:
    """Yield variants of `best` without the last items of one device.

    At first all its items are dropped. The number is halved whenever `best` has kept its length,
    which means that the caller has rejected the variant.
    """
    count = sum(item.device == device for item in best)
    while count > 0:
        length_before = len(best)
        indices = [index for index, item in enumerate(best) if item.device == device]
        if count <= len(indices):
            dropped = set(indices[-count:])
            yield [item for index, item in enumerate(best) if index not in dropped]
        if len(best) == length_before:
            count //= 2


def _without_chunks(best: list[Item], chunk_size: int) -> Iterator[list[Item]]:
    """Yield variants of `best` without a chunk of consecutive items, in ever smaller chunks.

    If the caller accepts a variant, `best` shrinks, and the same position is tried again.
    """
    while chunk_size > 0:
        start = 1  # The first item is the construction of the devices.
        while start < len(best):
            length_before = len(best)
            yield best[:start] + best[start + chunk_size :]
            if len(best) == length_before:
                start += chunk_size
        chunk_size //= 2


def regrouped_variants(best: list[Item]) -> Iterator[list[Item]]:
    """Yield variants of `best` in which an item directly follows the previous one of its device.

    They are no shorter, but a run is easier to read if it switches devices less often.
    """
    for index, item in enumerate(best):
        previous = _previous_index_of_device(best, index)
        if previous is not None and previous < index - 1:
            variant = list(best)
            del variant[index]
            variant.insert(previous + 1, item)
            yield variant


def _previous_index_of_device(items: list[Item], index: int) -> int | None:
    """Return the index of the closest earlier item of the same device, ignoring the first item."""
    for earlier in range(index - 1, 0, -1):
        if items[earlier].device == items[index].device:
            return earlier
    return None
