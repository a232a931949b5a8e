"""Interface for every nondeterministic choice of a run: latencies, message order, random numbers.

A run asks an object of this interface for every latency, pause, order and random draw. Drawn from
a seed, read back from a recording, asked of a person or enumerated by a search: the run does not
know the difference. Decisions are plain numbers, so a schedule is a list of numbers.
"""

from __future__ import annotations

import os
import random
from collections.abc import Callable, Sequence
from functools import partial
from math import trunc
from typing import Any, Protocol, TypeVar

Decision = int | float
_Number = TypeVar("_Number", int, float)


class DecisionSource(Protocol):
    """Interface of a source for all nondeterministic choices of a run, such as random numbers."""

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks from `low` to below `high`."""

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1."""

    def random(self) -> float:
        """Return a number from 0.0 up to, not including, 1.0."""

    def bits(self, count: int) -> int:
        """Return an integer made of `count` random bits."""


def draw_seed() -> int:
    """Return a new seed, which the operating system draws.

    For tests, any text in the variable ``TEACHING_FRAMEWORK_SEEDS`` fixes it.
    """
    return random.Random(os.environ.get("TEACHING_FRAMEWORK_SEEDS") or None).getrandbits(32)


class Seeded:
    """Random source of a run: the same seed gives the same decisions."""

    def __init__(self, seed: int) -> None:
        generator = random.Random(seed)
        self.random: Callable[[], float] = generator.random
        self.bits: Callable[[int], int] = generator.getrandbits

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks from `low` to below `high`."""
        random, span = self.random, float(max(0, high - low))
        return lambda: low + trunc(random() * span)  # faster than int()

    def below(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1."""
        return int(self.random() * count)


class Recording:
    """Random source that gets each decision from another one, and appends it to the list `taken`.

    The list stays the same object; whoever saves it may empty it, and put in what else happens.
    """

    def __init__(self, inner: DecisionSource) -> None:
        self._inner = inner
        self.taken: list[Any] = []

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks from `low` to below `high`."""
        inner, append = self._inner.between(low, high), self.taken.append

        def duration() -> int:
            value = inner()
            append(value)
            return value

        return duration

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1, and record it."""
        value = self._inner.below(count)
        self.taken.append(value)
        return value

    def random(self) -> float:
        """Return a number from 0.0 up to, not including, 1.0, and record it."""
        value = self._inner.random()
        self.taken.append(value)
        return value

    def bits(self, count: int) -> int:
        """Return an integer made of `count` random bits, and record it."""
        value = self._inner.bits(count)
        self.taken.append(value)
        return value


class InterceptedDecisions:
    """Source of decisions that lets a function take each one: `around(draw)` returns `draw()`."""

    def __init__(self, inner: DecisionSource, around: Callable[[Callable[[], Any]], Any]) -> None:
        self.between: Callable[..., Callable[[], int]]
        self.between = lambda low, high: partial(around, inner.between(low, high))
        self.below = lambda count: around(partial(inner.below, count))
        self.random = lambda: around(inner.random)
        self.bits = lambda count: around(partial(inner.bits, count))


class ReplayDiverged(BaseException):
    """Raised when a replayed program needs another decision than the recording has.

    A BaseException, because no student's ``except Exception`` may hide it.
    """


class Replayed:
    """Source of decisions that returns the recorded ones, in the same order."""

    def __init__(self, source: Callable[[], Decision]) -> None:
        self._source = source

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that returns the recorded duration in ticks."""
        return lambda: self._whole(low, max(high, low + 1), "a duration")

    def below(self, count: int) -> int:
        """Return the recorded integer, which must be below `count`."""
        return self._whole(0, count, "an alternative")

    def random(self) -> float:
        """Return the recorded number between 0.0 and 1.0."""
        value = self._source()
        if not isinstance(value, float):
            raise ReplayDiverged(f"it asks for a random number where {value!r} was recorded")
        return value

    def bits(self, count: int) -> int:
        """Return the recorded integer of at most `count` bits."""
        return self._whole(0, 1 << count, "random bits")

    def _whole(self, low: int, high: int, what: str) -> int:
        value = self._source()
        if not isinstance(value, int) or not low <= value < high:
            raise ReplayDiverged(f"it asks for {what} where {value!r} was recorded")
        return value


class PrescribedThenRandom:
    """Source of decisions that first uses those of a list, then another source."""

    def __init__(self, decisions: Sequence[Decision], then: DecisionSource) -> None:
        self._decisions = list(decisions)[::-1]
        self._then = then

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks from `low` to below `high`."""
        drawn = self._then.between(low, high)
        return lambda: self._next(int, low, max(high, low + 1), drawn)

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1."""
        return self._next(int, 0, count, lambda: self._then.below(count))

    def random(self) -> float:
        """Return a number from 0.0 up to, not including, 1.0."""
        return self._next(float, 0.0, 1.0, self._then.random)

    def bits(self, count: int) -> int:
        """Return an integer made of `count` random bits."""
        return self._next(int, 0, 1 << count, lambda: self._then.bits(count))

    def _next(self, kind: Any, low: Any, high: Any, otherwise: Callable[[], _Number]) -> _Number:
        if self._decisions:
            value: Any = self._decisions[-1]
            if type(value) is kind and low <= value < high:
                self._decisions.pop()
                return value  # type: ignore[no-any-return]
            self._decisions.clear()
        return otherwise()


Following = PrescribedThenRandom  # its published name
