"""Records the random draws of a run by owner, so that removing a step does not shift the others.

With a single sequence of draws, leaving out one step would hand its draws to whatever comes next,
and the rest of the run would change completely.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Hashable, Iterable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from emulators.engine.kernel.decisions import Decision, DecisionSource, Seeded
from emulators.engine.scenarios.attack import MessageName

if TYPE_CHECKING:
    from emulators.engine.kernel.scheduler import Scheduler
    from emulators.engine.simulation.simulation import Simulation

DrawsByKind = dict[Hashable, list[Any]]
"""The results of some draws, by kind: a range of durations, "below", "random" or "bits"."""
_HARMLESS_DRAW = 0.99
"""A result of `random` with which a message is not lost, duplicated, changed or delayed."""


class ReplayableDraws:
    """A source of decisions that records each draw under its owner, and can replay earlier draws.

    An owner is the index of a device, the pair ``("constructor", index)``, the `MessageName` of a
    message that is being sent, or None. To replay a run, pass its draws by owner as `given`. Once
    an owner has used up its draws, further ones come from `source`. The exception is a message in
    a replay, which gets values that cause no fault.
    """

    def __init__(
        self, source: DecisionSource, given: Mapping[Hashable, DrawsByKind] | None = None
    ) -> None:
        self._source = source
        self._is_replay = given is not None
        self._queues: dict[Hashable, dict[Hashable, deque[Any]]] = {}
        if given is not None:
            for owner, draws in given.items():
                self.queue_draws(owner, [draws])
        self.by_owner: dict[Hashable, DrawsByKind] = defaultdict(dict)
        """The draws that have been made, except those that `move_to` has taken."""
        self.sequence: list[Decision] = []
        """All draws in order, as a configuration needs them to repeat the run."""
        self.scheduler: Scheduler | None = None
        """Set this before the devices are constructed."""
        self.run: Simulation | None = None
        """Set this after the devices are constructed."""

    @classmethod
    def replaying(cls, given: Mapping[Hashable, DrawsByKind], seed: int) -> ReplayableDraws:
        """Return a source that repeats the draws of an earlier run, and uses `seed` beyond them."""
        return cls(Seeded(seed), given)

    def queue_draws(self, owner: Hashable, drawn: Iterable[DrawsByKind]) -> None:
        """Replace the queue of an owner, such as a device, with the earlier results in `drawn`.

        The owner's next draws of each kind repeat these results in order.
        """
        queues: dict[Hashable, deque[Any]] = defaultdict(deque)
        for draws in drawn:
            for kind, values in draws.items():
                queues[kind].extend(values)
        self._queues[owner] = queues

    def move_to(self, drawn: DrawsByKind, owner: Hashable) -> None:
        """Move the draws that are recorded for `owner` out of `by_owner`, and into `drawn`."""
        for kind, values in self.by_owner.pop(owner, {}).items():
            drawn.setdefault(kind, []).extend(values)

    def _current_owner(self) -> Hashable:
        """Return the owner of a draw that is made right now.

        That is the message being sent, or else the index of the running device. Until the run is
        built, it is the pair ``("constructor", index)``. It is None if no device is running.
        """
        port = None if self.scheduler is None else self.scheduler.current_owner()
        if self.run is None:
            return None if port is None else ("constructor", port.index)
        injector = self.run.attack_injector
        if injector is not None and injector.current_message is not None:
            return injector.current_message
        return None if port is None else port.index

    def _draw(
        self, kind: Hashable, draw_fresh: Callable[[], Any], harmless: Any, limit: float
    ) -> Any:
        """Make a draw, and record it under its owner.

        A value that is queued for the current owner and this `kind` comes first. It may have been
        drawn for a larger range, so it is reduced modulo `limit`. Without one, a message in a
        replay gets the `harmless` value, which causes no fault. Otherwise `draw_fresh` is called.
        """
        owner = self._current_owner()
        queue = self._queues[owner].get(kind) if owner in self._queues else None
        if queue:
            value = queue.popleft() % limit
        elif self._is_replay and type(owner) is MessageName:
            value = harmless
        else:
            value = draw_fresh()
        self.by_owner[owner].setdefault(kind, []).append(value)
        self.sequence.append(value)
        return value

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks, from `low` to just below `high`.

        In a replay, a message without a recorded draw gets the shortest duration.
        """
        draw_fresh = self._source.between(low, high)
        return lambda: self._draw((low, high), draw_fresh, harmless=low, limit=max(high, low + 1))

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1."""
        draw_fresh = partial(self._source.below, count)
        return int(self._draw("below", draw_fresh, harmless=0, limit=max(count, 1)))

    def random(self) -> float:
        """Return a number from 0.0 up to, but not including, 1.0."""
        return float(self._draw("random", self._source.random, harmless=_HARMLESS_DRAW, limit=1.0))

    def bits(self, count: int) -> int:
        """Return an integer made of `count` random bits."""
        draw_fresh = partial(self._source.bits, count)
        return int(self._draw("bits", draw_fresh, harmless=0, limit=1 << count))
