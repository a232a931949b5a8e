"""The key moments of lecture 9: a reducer reports its result, and a backup task starts."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator

from emulators.api.lectures import Event, KeyMoments, Turn, peek


class MapReduceMoments(KeyMoments):
    """Remembers which mapper has which books, and which mappers have answered each reducer."""

    def __init__(self) -> None:
        self._mappers: set[int] = set()
        self._finished_mappers: set[int] = set()
        self._first_mapper_by_book: dict[str, int] = {}
        # The number of messages, by reducer and mapper.
        self._answer_counts: defaultdict[int, Counter[int]] = defaultdict(Counter)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield captions for a reducer's report, and for a map task that repeats an earlier one."""
        if turn.of_kind("restart"):
            self._answer_counts.pop(turn.actor, None)
        if turn.received("ClientJobStartMessage"):  # A client that restarts submits its job anew.
            self._finished_mappers.clear()
            self._first_mapper_by_book.clear()
        for receipt in turn.received():
            sender = receipt.envelope.sender
            if receipt.envelope.is_a("MappingDoneMessage"):
                self._finished_mappers.add(sender)
            elif sender in self._mappers:
                self._answer_counts[turn.actor][sender] += 1
        for task in turn.sent("MapTaskMessage"):
            if caption := self._describe_map_task(turn, task):
                yield task, caption, "backup"
        for report in turn.sent("ReducingDoneMessage"):
            if caption := self._describe_report(turn):
                yield report, caption, "report"

    def _describe_map_task(self, turn: Turn, task: Event) -> str | None:
        """Record a map task, and return a caption if all its books were first given to another."""
        mapper = task.envelope.destination
        books = task.envelope.field("filenames")
        self._mappers.add(mapper)
        if not isinstance(books, peek.COLLECTIONS):
            return None
        first_mappers = {self._first_mapper_by_book.setdefault(str(book), mapper) for book in books}
        if len(first_mappers) != 1 or mapper in first_mappers:
            return None
        (first,) = first_mappers
        if first not in self._finished_mappers:
            return f"device {first} has not reported, so device {mapper} gets its books too"
        if first in turn.crashed:
            return f"device {first}'s results are lost, so device {mapper} maps its books again"
        return f"device {mapper} maps the books of device {first} again"

    def _describe_report(self, turn: Turn) -> str:
        """Return a caption that says whether a reporting reducer has heard from all mappers.

        The caption is empty if that cannot be determined.
        """
        partition = peek.whole(peek.attribute(turn.device, "R_my_partition"))
        mapper_count = peek.whole(peek.attribute(turn.device, "R_number_mappers"))
        if partition is None or not mapper_count:
            return ""
        answer_counts = self._answer_counts[turn.actor]
        action = f"device {turn.actor} reduces partition {partition}"
        if len(answer_counts) >= mapper_count:
            return f"{action}, now that every mapper has answered"
        if answer_counts.total() >= mapper_count:  # After a backup task, a mapper answers twice.
            return ""
        return f"{action} with answers from only {len(answer_counts)} of {mapper_count} mappers"
