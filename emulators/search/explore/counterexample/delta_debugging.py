"""Delta debugging: removes parts of a counterexample for as long as the rest still fails.

`minimize` runs a few *passes*. A pass derives variants from the best counterexample so far, and
offers each to a `Minimizer`, which says whether the counterexample has become shorter. The first
item of a counterexample stands for the construction of the devices, which cannot be left out.

Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28(2), 2002.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Protocol

from emulators.search.explore import budget


class HasDevice(Protocol):
    """An item of a counterexample, such as a step or a transition."""

    @property
    def device(self) -> int:
        """The index of the device that the item belongs to."""


type Trial[Item: HasDevice] = tuple[tuple[int, ...], Sequence[Item]]
"""The size of a counterexample, as a key for comparisons, and its items."""
type Replay[Item: HasDevice] = Callable[[list[Item]], Trial[Item] | None]
"""Tries a variant. It returns the run that really happens, or None if that lacks the violation."""
type Pass[Item: HasDevice] = Callable[[Minimizer[Item]], None]
"""Offers variants of one kind to a minimizer."""

_INITIAL_CHUNK_COUNT = 4
"""Into how many chunks a counterexample is divided at first. Later chunks are smaller."""


class _OutOfTrials(Exception):
    """Ends the shrinking, from wherever a pass is."""


class Minimizer[Item: HasDevice]:
    """Tries variants of a counterexample, and keeps the items of the smallest one in `best`."""

    def __init__(
        self,
        first: Trial[Item],
        replay: Replay[Item],
        max_trials: int,
        may_continue: Callable[[], bool],
    ) -> None:
        self._best_size, items = first
        self.best = list(items)
        self._replay = replay
        self._trials_left = max_trials
        self._may_continue = may_continue

    def offer(self, variant: list[Item]) -> None:
        """Try a variant. Its run becomes the best one if it still fails and is no larger."""
        if self._trials_left <= 0 or not self._may_continue() or budget.is_grace_over():
            raise _OutOfTrials
        self._trials_left -= 1
        trial = self._replay(variant)
        if trial is None:
            return
        size, items = trial
        # An equal size is accepted too, because some passes only reorder or simplify the items.
        if size <= self._best_size:
            self._best_size = size
            self.best = list(items)

    def shrinks_to(self, variant: list[Item]) -> bool:
        """Offer a variant, and return whether `best` has become shorter."""
        length_before = len(self.best)
        self.offer(variant)
        return len(self.best) < length_before


def minimize[Item: HasDevice](
    first: Trial[Item],
    replay: Replay[Item],
    passes: Iterable[Pass[Item]],
    max_trials: int,
    may_continue: Callable[[], bool] = lambda: True,
) -> list[Item]:
    """Shrink the counterexample `first`, and return the items of the smallest variant found.

    `may_continue` is called before each variant, and ends the shrinking by returning False.
    """
    minimizer = Minimizer(first, replay, max_trials, may_continue)
    with suppress(_OutOfTrials):
        for run_pass in passes:
            run_pass(minimizer)
    return minimizer.best


def drop_items[Item: HasDevice](minimizer: Minimizer[Item]) -> None:
    """Leave items out, until a whole round of attempts no longer shortens the counterexample."""
    while True:
        length_before = len(minimizer.best)
        for device in sorted({item.device for item in minimizer.best[1:]}):
            _drop_last_items(minimizer, device)
        _drop_chunks(minimizer, chunk_size=max(1, length_before // _INITIAL_CHUNK_COUNT))
        if len(minimizer.best) >= length_before:
            return


def _drop_last_items[Item: HasDevice](minimizer: Minimizer[Item], device: int) -> None:
    """Leave out the last items of one device: first all, and half as many after each failure."""
    count = sum(item.device == device for item in minimizer.best)
    while count > 0:
        best = minimizer.best
        indices = [index for index, item in enumerate(best) if item.device == device]
        dropped = set(indices[-count:])
        variant = [item for index, item in enumerate(best) if index not in dropped]
        if count > len(indices) or not minimizer.shrinks_to(variant):
            count //= 2


def _drop_chunks[Item: HasDevice](minimizer: Minimizer[Item], chunk_size: int) -> None:
    """Leave out chunks of consecutive items, in ever smaller chunks.

    After a success, the same position is tried again, because other items have moved there.
    """
    while chunk_size > 0:
        start = 1  # The first item is the construction of the devices.
        while start < len(minimizer.best):
            variant = minimizer.best[:start] + minimizer.best[start + chunk_size :]
            if not minimizer.shrinks_to(variant):
                start += chunk_size
        chunk_size //= 2


def regroup_by_device[Item: HasDevice](minimizer: Minimizer[Item]) -> None:
    """Move each item to just after the previous item of the same device.

    The variants are no shorter, but a run is easier to read if it switches devices less often.
    """
    index = 0
    while index < len(minimizer.best):
        previous = _previous_index_of_device(minimizer.best, index)
        if previous is not None and previous < index - 1:
            variant = list(minimizer.best)
            item = variant.pop(index)
            variant.insert(previous + 1, item)
            minimizer.offer(variant)
        index += 1


def _previous_index_of_device[Item: HasDevice](items: list[Item], index: int) -> int | None:
    """Return the index of the closest earlier item of the same device, or None.

    Item 0 is never returned, because it stands for the construction of the devices.
    """
    for earlier in range(index - 1, 0, -1):
        if items[earlier].device == items[index].device:
            return earlier
    return None
