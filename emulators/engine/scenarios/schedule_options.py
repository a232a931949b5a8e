"""The options of an untimed run: which random draws and which faults its schedule may choose.

A search and the replay of its counterexample have to offer the same alternatives at each decision,
so a recording stores these options. The names and the order of their fields are part of its format.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

HAS_WORK_CHOICES = 2
"""The number of alternatives when a `WorkerDevice` draws whether it has work."""
WORK_LENGTH_CHOICES = 4
"""The number of alternatives when a `WorkerDevice` draws how long its work takes."""

ChannelEnds = tuple[int, int]
"""The source and the destination of a channel."""


class Bounds(NamedTuple):
    """The limits on the random choices that a search tries."""

    work: int | None = 2
    """How many times each `WorkerDevice` gets work. None means no limit."""
    eager: bool = False
    """Whether a device gets work as soon as it checks for work."""
    most: int = 4
    """How many outcomes of a random draw are tried. If there are more, the search tries the first
    few and the last one.
    """

    def draw_work(self, had: int, decide: Callable[[int], int]) -> int:
        """Return 1 if a worker gets work again, and otherwise 0.

        `had` is how often it has been given work so far. If the bounds allow both answers,
        `decide(n)` chooses one, by returning a number below `n`.
        """
        has_reached_limit = self.work is not None and had >= self.work
        if has_reached_limit:
            return 0
        if self.eager:  # an eager worker gets work whenever it asks
            return 1
        return decide(HAS_WORK_CHOICES)


def representative_draw(number: int, count: int, most: int) -> int:
    """Return the outcome of a random draw that the search's alternative `number` stands for.

    The draw has `count` outcomes, of which the search tries no more than `most`. If it has to skip
    some, its last alternative stands for the highest outcome. For example, with 10 outcomes and
    `most` = 4, the alternatives 0, 1, 2 and 3 stand for the outcomes 0, 1, 2 and 9.
    """
    is_last_alternative = number == most - 1
    if count > most and is_last_alternative:
        return count - 1
    return number


def representative_probability(probability: float) -> float:
    """Return the probability that a search uses in place of the real one.

    A search tries only a few random numbers, so it could miss a rare outcome. Any probability
    between 0 and 1 therefore becomes one half. Exactly 0 and 1 leave no choice, and stay as they
    are.
    """
    return probability if probability in (0.0, 1.0) else 0.5


class FaultScope(NamedTuple):
    """The channels and devices that faults may affect. None means all of them."""

    losses: tuple[ChannelEnds, ...] | None = None
    """The channels that may lose messages, in sorted order."""
    duplicates: tuple[ChannelEnds, ...] | None = None
    """The channels that may duplicate messages, in sorted order."""
    crashes: tuple[int, ...] | None = None
    """The devices that may crash or restart."""

    def allows_on_channel(self, kind: str, source: int, destination: int) -> bool:
        """Return whether the fault `kind`, "lose" or "duplicate", may happen on a channel."""
        channels = self.losses if kind == "lose" else self.duplicates
        if channels is None:
            return True
        channel = (source, destination)
        index = bisect_left(channels, channel)  # the channels are sorted
        return index < len(channels) and channels[index] == channel

    def may_crash(self, device: int) -> bool:
        """Return whether a device may crash, with or without a restart."""
        return self.crashes is None or device in self.crashes

    @classmethod
    def parse(cls, plain: Sequence[Any]) -> FaultScope:
        """Create a scope from the three lists that a recording stores."""
        losses, duplicates, crashes = plain
        return cls(
            losses=_parse_channels(losses),
            duplicates=_parse_channels(duplicates),
            crashes=None if crashes is None else tuple(crashes),
        )


def _parse_channels(pairs: Sequence[Sequence[int]] | None) -> tuple[ChannelEnds, ...] | None:
    """Convert a recording's list of channels to tuples. None, for all channels, stays None."""
    if pairs is None:
        return None
    return tuple((source, destination) for source, destination in pairs)


ANYWHERE = FaultScope()
"""The scope that allows faults on every channel and every device."""


class ScheduleOptions(NamedTuple):
    """The options of an untimed run. The numbers of faults are limits for the whole run."""

    bounds: Bounds = Bounds()
    losses: int = 0
    duplicates: int = 0
    crashes: int = 0
    moves: int | None = None
    """The number of moves after which the run is cut off. None means no limit."""
    where: FaultScope = FaultScope()
    restarts: int = 0
    thread_switches: bool = False
    """Whether the schedule also decides which thread continues at a switch point."""
    strict_fifo: bool = False
    """Whether a FIFO channel keeps its order even if a fault rearranges the inbox.

    Up to release 1.2, a duplicate could reorder it, and the recordings of those runs rely on that.
    """
    is_prefix: bool = False
    """Whether the run would go on after its last move, so that its end proves nothing.

    If a search knows that nothing more can happen there, the recording stores the violation. Up to
    release 1.3 it did not, and a replay has to infer that from the end of the run.
    """

    def to_json(self) -> dict[str, Any]:
        """Return these options in the form in which a recording stores them."""
        stored = {**self._asdict(), "bounds": list(self.bounds), "where": list(self.where)}
        # A recording has these options only if they differ from their defaults.
        for name in ("restarts", "thread_switches", "strict_fifo", "is_prefix"):
            if not stored[name]:
                del stored[name]
        return stored

    @classmethod
    def parse(cls, plain: dict[str, Any]) -> ScheduleOptions:
        """Create the options from the result of `to_json`."""
        fields = dict(plain)
        fields["where"] = FaultScope.parse(plain.get("where", ANYWHERE))
        fields["bounds"] = Bounds(*plain["bounds"])
        return cls(**fields)
