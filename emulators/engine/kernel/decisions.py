"""The sources of every nondeterministic choice in a run.

A run asks its `DecisionSource` for every latency, pause, message order and random draw. It cannot
tell whether the answer is drawn from a seed, read from a recording, given by a person or enumerated
by a search. Decisions are plain numbers, so a schedule is a list of numbers.
"""

from __future__ import annotations

import os
import random
from collections import deque
from collections.abc import Callable, Sequence
from contextvars import ContextVar
from functools import partial
from math import trunc
from typing import Any, Protocol, TypeVar, cast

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
    """Return a fresh 32-bit seed from the operating system's randomness.

    Tests can fix the result by setting ``TEACHING_FRAMEWORK_SEEDS`` to any text.
    """
    fixed_text = os.environ.get("TEACHING_FRAMEWORK_SEEDS") or None
    return random.Random(fixed_text).getrandbits(32)


class NamedDraws:
    """Random numbers that follow from a seed and a name, whatever else the run has drawn."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._count = 0

    def next_generator(self, seed: int) -> random.Random:
        """Return the generator for the next of these numbers."""
        self._count += 1
        return random.Random(f"{seed} {self._name} {self._count}")


named_draws: ContextVar[NamedDraws | None] = ContextVar("named_draws", default=None)
"""Set in a task while it chooses a client's operation. Only `Seeded` reads it."""


class Seeded:
    """Draws decisions at random. The same seed gives the same decisions.

    They come from one sequence, so a fault that takes a number shifts all later ones. `named_draws`
    replace the numbers that they take, and so neither shift nor are shifted.
    """

    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._generator = random.Random(seed)

    def random(self) -> float:
        """Return a random number from 0.0 up to, not including, 1.0."""
        number = self._generator.random()
        named = named_draws.get()
        return number if named is None else named.next_generator(self._seed).random()

    def bits(self, count: int) -> int:
        """Return an integer made of `count` random bits."""
        number = self._generator.getrandbits(count)
        named = named_draws.get()
        return number if named is None else named.next_generator(self._seed).getrandbits(count)

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks from `low` to below `high`."""
        draw_fraction = self._generator.random
        span = float(max(0, high - low))
        # This is the hot path, and trunc() is faster than int().
        return lambda: low + trunc(draw_fraction() * span)

    def below(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1."""
        return int(self.random() * count)


class Recording:
    """Takes each decision from another source, and appends it to the list `taken`.

    `taken` always remains the same list object. Whoever saves the decisions may empty it, or add
    other entries to it.
    """

    def __init__(self, inner: DecisionSource) -> None:
        self._inner = inner
        self.taken: list[Any] = []

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws and records a duration from `low` to below `high`."""
        draw = self._inner.between(low, high)
        record = self.taken.append

        def draw_and_record() -> int:
            duration = draw()
            record(duration)
            return duration

        return draw_and_record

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
    """Routes every decision of another source through a wrapper function.

    For each decision, `around` is called with a function `draw` that takes the decision from
    `inner`. It is expected to return `draw()`.
    """

    def __init__(self, inner: DecisionSource, around: Callable[[Callable[[], Any]], Any]) -> None:
        self._inner = inner
        self._wrapper = around
        """Called for each decision with a function that draws it. Returns the decision to use."""

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks from `low` to below `high`."""
        return partial(self._wrapper, self._inner.between(low, high))

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1."""
        return cast("int", self._wrapper(partial(self._inner.below, count)))

    def random(self) -> float:
        """Return a number from 0.0 up to, not including, 1.0."""
        return cast("float", self._wrapper(self._inner.random))

    def bits(self, count: int) -> int:
        """Return an integer made of `count` random bits."""
        return cast("int", self._wrapper(partial(self._inner.bits, count)))


class ReplayDiverged(BaseException):
    """Raised when a replayed program asks for a decision that does not match the recording.

    It extends BaseException, so that a student's ``except Exception`` cannot hide it.
    """


class Replayed:
    """Returns recorded decisions in their original order. `source` returns the next one."""

    def __init__(self, source: Callable[[], Decision]) -> None:
        self._source = source

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that returns the next recorded duration in ticks."""
        end = max(high, low + 1)  # an empty range always yields `low`
        return lambda: self._next_integer(low, end, "a duration")

    def below(self, count: int) -> int:
        """Return the recorded integer, which must be below `count`."""
        return self._next_integer(0, count, "an alternative")

    def random(self) -> float:
        """Return the recorded number between 0.0 and 1.0."""
        value = self._source()
        if not isinstance(value, float):
            raise ReplayDiverged(f"it asks for a random number where {value!r} was recorded")
        return value

    def bits(self, count: int) -> int:
        """Return the recorded integer of at most `count` bits."""
        return self._next_integer(0, 1 << count, "random bits")

    def _next_integer(self, low: int, high: int, description: str) -> int:
        """Return the next recorded decision, which must be an integer in ``range(low, high)``."""
        value = self._source()
        if not isinstance(value, int) or not low <= value < high:
            raise ReplayDiverged(f"it asks for {description} where {value!r} was recorded")
        return value


class PrescribedThenRandom:
    """Follows a list of prescribed decisions, and continues with the source `then`.

    It switches to `then` for good when the list is used up, or when the next prescribed decision
    has the wrong type or is out of range.
    """

    def __init__(self, decisions: Sequence[Decision], then: DecisionSource) -> None:
        self._decisions = deque(decisions)
        self._fallback = then

    def between(self, low: int, high: int) -> Callable[[], int]:
        """Return a function that draws a duration in ticks from `low` to below `high`."""
        draw = self._fallback.between(low, high)
        end = max(high, low + 1)  # an empty range always yields `low`
        return lambda: self._next_decision(int, low, end, draw)

    def below(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1."""
        return self._next_decision(int, 0, count, lambda: self._fallback.below(count))

    def random(self) -> float:
        """Return a number from 0.0 up to, not including, 1.0."""
        return self._next_decision(float, 0.0, 1.0, self._fallback.random)

    def bits(self, count: int) -> int:
        """Return an integer made of `count` random bits."""
        return self._next_decision(int, 0, 1 << count, lambda: self._fallback.bits(count))

    def _next_decision(
        self,
        expected_type: type[_Number],
        low: float,
        high: float,
        draw_fallback: Callable[[], _Number],
    ) -> _Number:
        """Return the next prescribed decision if it fits, or else the result of `draw_fallback`.

        A decision fits if it has `expected_type` and is at least `low` and below `high`. Once one
        does not fit, all remaining ones are discarded too.
        """
        if self._decisions:
            decision = self._decisions.popleft()
            if type(decision) is expected_type and low <= decision < high:
                return decision
            self._decisions.clear()  # the run has left the prescribed path
        return draw_fallback()
