"""Random draws of a run, grouped by owner, so that leaving out a step does not shift the others."""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Hashable, Iterable, Mapping
from typing import TYPE_CHECKING, Any

from emulators.kernel.decisions import Decision, DecisionSource, Seeded
from emulators.scenarios.attack import MessageName

if TYPE_CHECKING:
    from emulators.kernel.scheduler import Scheduler
    from emulators.simulation.simulation import Simulation

DrawsByKind = dict[Hashable, list[Any]]
"""The results of some draws, by their kind: a range of durations, a number, a choice, bits."""
_LUCKY = 0.99
"""What a channel draws for a message that is to be neither lost, repeated, changed nor late."""


class ReplayableDraws:
    """Source of decisions that notes each one under its owner, and in one `sequence`.

    An owner is a device, a device in its constructor, a message in its channel, or None. It gets
    what is `given` for it; then a message gets harmless values, and others ask `source`.
    """

    def __init__(
        self, source: DecisionSource, given: Mapping[Hashable, DrawsByKind] | None = None
    ) -> None:
        self._source, self._is_original = source, given is None
        self._given: dict[Hashable, dict[Hashable, deque[Any]]] = {}
        for owner, drawn in (given or {}).items():
            self.queue_draws(owner, [drawn])
        self.by_owner: dict[Hashable, DrawsByKind] = defaultdict(dict)
        self.sequence: list[Decision] = []
        self.scheduler: Scheduler | None = None
        self.run: Simulation | None = None

    @classmethod
    def replaying(cls, given: Mapping[Hashable, DrawsByKind], seed: int) -> ReplayableDraws:
        """Return a source that repeats the draws of an earlier run."""
        return cls(Seeded(seed), given)

    def queue_draws(self, owner: Hashable, drawn: Iterable[DrawsByKind]) -> None:
        """Set the next draws of an owner."""
        queues = self._given[owner] = defaultdict(deque)
        for some in drawn:
            for kind, values in some.items():
                queues[kind] += values

    def move_to(self, drawn: DrawsByKind, owner: Hashable) -> None:
        """Take away what an owner has drawn so far, and add it to other draws."""
        for kind, values in self.by_owner.pop(owner, {}).items():
            drawn.setdefault(kind, []).extend(values)

    def _owner(self) -> Hashable:
        port = self.scheduler and self.scheduler.current_owner()
        if self.run is None:
            return port and ("constructor", port.index)
        injector = self.run.attack_injector
        return (injector and injector.current_message) or (port and port.index)

    def _draw(self, kind: Hashable, fresh: Callable[[], Any], lucky: Any, below: float) -> Any:
        owner = self._owner()
        queue = self._given[owner].get(kind) if owner in self._given else None
        if queue:
            value = queue.popleft() % below
        else:
            value = lucky if type(owner) is MessageName and not self._is_original else fresh()
        self.by_owner[owner].setdefault(kind, []).append(value)
        self.sequence.append(value)
        return value

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks from `low` to below `high`."""
        fresh = self._source.between(low, high)
        return lambda: self._draw((low, high), fresh, low, max(high, low + 1))

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1."""
        return int(self._draw("below", lambda: self._source.below(count), 0, max(count, 1)))

    def random(self) -> float:
        """Return a number from 0.0 up to, not including, 1.0."""
        return float(self._draw("random", self._source.random, _LUCKY, 1.0))

    def bits(self, count: int) -> int:
        """Return an integer made of `count` random bits."""
        return int(self._draw("bits", lambda: self._source.bits(count), 0, 1 << count))
