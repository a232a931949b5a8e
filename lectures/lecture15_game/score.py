"""The score of the replication game in lecture 15: consistency, availability, speed and cost."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from emulators.api.lectures import ROUND, Event, observe, textbook
from emulators.api.lectures import Score as ShownScore
from emulators.api.students import Device

FULL_POINTS = 100


@dataclass(frozen=True)
class GameResult:
    """The result of one run of the game.

    Latencies are in rounds. If the run is not linearizable, `conflict` holds the first operations
    that fit no order. `is_available` is true if at least half of the operations were answered,
    including at least one of each kind that was invoked.
    """

    operations: int
    answered: int
    mean_latency: float
    longest_latency: float
    messages: int
    conflict: tuple[textbook.Operation, ...] = ()
    is_available: bool = False

    @property
    def points(self) -> int:
        """The percentage of operations that were answered, or 0 if the run is not linearizable."""
        if self.conflict or not self.operations:
            return 0
        return round(FULL_POINTS * self.answered / self.operations)

    @property
    def messages_each(self) -> float:
        """The average number of messages per operation."""
        return self.messages / self.operations if self.operations else 0.0

    @property
    def score(self) -> ShownScore:
        """The result as the picture and the web site show it."""
        share = f"{self.answered} of {self.operations}"
        if self.conflict:
            return ShownScore(0, FULL_POINTS, f"not linearizable; {share} answered", "bad")
        tone = "good" if self.is_available else "open"
        return ShownScore(self.points, FULL_POINTS, f"{share} operations answered", tone)


def _is_available(operations: Sequence[textbook.Operation]) -> bool:
    """Return whether at least half of the operations were answered, including one of each kind."""
    if not operations:
        return False
    invoked_kinds = {operation.name for operation in operations}
    answered_kinds = [operation.name for operation in operations if operation.end is not None]
    return 2 * len(answered_kinds) >= len(operations) and set(answered_kinds) == invoked_kinds


class Score(textbook.History):
    """An observer that collects the operations of a game and counts its messages."""

    def __init__(self, ignored: Iterable[type] = ()) -> None:
        super().__init__()
        self._ignored = frozenset(ignored)
        self._messages = 0
        self._judged: tuple[int, ShownScore] | None = None  # `steps`, and the score back then

    @classmethod
    def of(cls, device: Device, ignored: Iterable[type] = ()) -> Score:
        """Create a score that observes the run in which a device takes part.

        Messages of the `ignored` classes are not counted.
        """
        score = cls(ignored)
        observe(device, score)
        return score

    def on_send(self, event: Event) -> None:
        """Count a message."""
        if event.envelope.cls not in self._ignored:
            self._messages += 1

    def points(self) -> GameResult:
        """Return the `GameResult` of the run so far: its points, latencies and any conflict."""
        operations = self.operations
        # An operation that was refused counts as one without an answer.
        refusals = [operation._replace(end=None) for operation in self.refused]
        latencies = [
            operation.returned - operation.invoked
            for operation in operations
            if operation.returned is not None
        ]
        mean_latency = sum(latencies) / len(latencies) if latencies else 0.0
        return GameResult(
            operations=len(operations) + len(refusals),
            answered=len(latencies),
            mean_latency=mean_latency / ROUND,
            longest_latency=max(latencies, default=0) / ROUND,
            messages=self._messages,
            conflict=textbook.linearize(operations).conflict,
            is_available=_is_available([*operations, *refusals]),
        )

    def so_far(self) -> ShownScore:
        """Return the score so far. It is recomputed only after an invocation or a response."""
        if self._judged is not None:
            cached_steps, cached_score = self._judged
            if cached_steps == self.steps:
                return cached_score
        score = self.points().score
        self._judged = (self.steps, score)
        return score

    def written(self) -> list[object]:
        """Return the values that clients have started to write, oldest first."""
        return [operation.argument for operation in self.operations if operation.name == "write"]

    def lines(self) -> Iterator[str]:
        """Yield the lines of text that present the score at the end of a run."""
        result = self.points()
        if not result.operations:
            yield "Score: unknown, as no operation was seen (a real process sees only its own)"
            return
        if result.conflict:
            yield f"Consistency: NOT linearizable: {textbook.explain(result.conflict)}"
        elif not result.answered:
            yield "Consistency: nothing was answered, so there is nothing to check"
        else:
            yield f"Consistency: linearizable, {result.operations} operations fit one order"
        share = 100 * result.answered / result.operations
        yield f"Availability: {result.answered} of {result.operations} answered, {share:.1f} %"
        yield (
            f"Latency: {result.mean_latency:.1f} rounds on average, "
            f"{result.longest_latency:.1f} at most"
        )
        yield f"Messages: {result.messages_each:.1f} per operation"
        yield f"Score: {result.points} of 100"
