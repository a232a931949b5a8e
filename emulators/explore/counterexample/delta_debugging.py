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
from typing import Protocol

from emulators.explore import budget


class HasDevice(Protocol):
    """An item of a counterexample, such as a step or a transition."""

    @property
    def device(self) -> int:
        """The index of the device that the item belongs to."""


type Trial[Item: HasDevice] = tuple[tuple[int, ...], Sequence[Item]]
"""The size of a counterexample, as a key for comparisons, and its items."""

_INITIAL_CHUNK_COUNT = 4
"""Into how many chunks a counterexample is divided at first. Later chunks are smaller."""


def minimize[Item: HasDevice](
    first: Trial[Item],
    replay: Callable[[list[Item]], Trial[Item] | None],
    changes: Iterable[Callable[[list[Item]], Iterator[list[Item]]]],
    most: int,
) -> list[Item]:
    """Shrink the counterexample `first`, and return the items of the smallest variant found.

    Each of the `changes` is a generator function that yields variants of the list that it is given.
    That list is overwritten in place whenever a variant is accepted, so the generator continues
    from the best counterexample so far. `most` is the maximum number of variants to try.

    `replay` tries a variant. It returns the size and the items of the run that really happens, or
    None if that run lacks the violation.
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
        # An equal size is accepted too, because some changes only reorder or simplify the items.
        if size <= best_size:
            best_size = size
            best[:] = items  # in place, so that the generators see it
    return best


def shorter_variants[Item: HasDevice](best: list[Item]) -> Iterator[list[Item]]:
    """Yield variants of `best` with items left out, until a whole pass no longer shortens it.

    Between two yields, the caller overwrites `best` in place if it accepts the variant. The first
    item stands for the construction of the devices.
    """
    while True:
        length_before = len(best)
        for device in sorted({item.device for item in best[1:]}):
            yield from _variants_without_last_items(device, best)
        yield from _variants_without_chunks(
            best, chunk_size=max(1, length_before // _INITIAL_CHUNK_COUNT)
        )
        if len(best) >= length_before:
            return


def _variants_without_last_items[Item: HasDevice](
    device: int, best: list[Item]
) -> Iterator[list[Item]]:
    """Yield variants of `best` without the last items of one device.

    The first variant drops all the items of the device. The caller accepts a variant by overwriting
    `best` in place. After each rejected variant, half as many items are dropped.
    """
    count = sum(item.device == device for item in best)
    while count > 0:
        length_before = len(best)
        indices = [index for index, item in enumerate(best) if item.device == device]
        if count <= len(indices):
            dropped = set(indices[-count:])
            yield [item for index, item in enumerate(best) if index not in dropped]
        was_rejected = len(best) == length_before
        if was_rejected:
            count //= 2


def _variants_without_chunks[Item: HasDevice](
    best: list[Item], chunk_size: int
) -> Iterator[list[Item]]:
    """Yield variants of `best` without a chunk of consecutive items, in ever smaller chunks.

    The caller accepts a variant by overwriting `best` in place. The same position is then tried
    again, because other items have moved there.
    """
    while chunk_size > 0:
        start = 1  # The first item is the construction of the devices.
        while start < len(best):
            length_before = len(best)
            yield best[:start] + best[start + chunk_size :]
            was_rejected = len(best) == length_before
            if was_rejected:
                start += chunk_size
        chunk_size //= 2


def regrouped_variants[Item: HasDevice](best: list[Item]) -> Iterator[list[Item]]:
    """Yield variants of `best` that bring the items of one device together.

    Each variant moves one item to just after the previous item of the same device. The variants are
    no shorter, but a run is easier to read if it switches devices less often.
    """
    for index, item in enumerate(best):
        previous = _previous_index_of_device(best, index)
        if previous is not None and previous < index - 1:
            variant = list(best)
            del variant[index]
            variant.insert(previous + 1, item)
            yield variant


def _previous_index_of_device[Item: HasDevice](items: list[Item], index: int) -> int | None:
    """Return the index of the closest earlier item of the same device, or None.

    Item 0 is never returned, because it stands for the construction of the devices.
    """
    for earlier in range(index - 1, 0, -1):
        if items[earlier].device == items[index].device:
            return earlier
    return None
