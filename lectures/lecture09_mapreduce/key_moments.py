"""The key moments of lecture 9: a reducer reports its result, and a backup task starts."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator

from emulators.api.lectures import Event, KeyMoments, Turn, peek


class MapReduceMoments(KeyMoments):
    """Remembers which mapper has which books, and which mappers have answered each reducer."""

    def __init__(self) -> None:
        self._mappers: set[int] = set()
        self._mapper_by_open_book: dict[str, int] = {}  # the first mapper, until it reports
        # The number of messages, by reducer and mapper.
        self._answer_counts: defaultdict[int, Counter[int]] = defaultdict(Counter)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield captions for a reducer's report, and for a map task that backs up a slow mapper."""
        if turn.of_kind("restart"):
            self._answer_counts.pop(turn.actor, None)
        for receipt in turn.received():
            sender = receipt.envelope.sender
            if receipt.envelope.is_a("MappingDoneMessage"):
                self._close_books(sender)
            elif sender in self._mappers:
                self._answer_counts[turn.actor][sender] += 1
        for task in turn.sent("MapTaskMessage"):
            mapper = task.envelope.destination
            late_mapper = self._record_map_task(mapper, task.envelope.field("filenames"))
            if late_mapper is not None:
                cause = f"device {late_mapper} has not reported"
                yield task, f"{cause}, so device {mapper} gets its books too", "backup"
        for report in turn.sent("ReducingDoneMessage"):
            if caption := self._describe_report(turn):
                yield report, caption, "report"

    def _close_books(self, finished_mapper: int) -> None:
        """Forget the books of a mapper that has reported."""
        self._mapper_by_open_book = {
            book: mapper
            for book, mapper in self._mapper_by_open_book.items()
            if mapper != finished_mapper
        }

    def _record_map_task(self, mapper: int, books: object) -> int | None:
        """Record that a mapper is given books, and return the mapper that it backs up, if any.

        A task is a backup task if all its books were first given to one other mapper, which has not
        reported yet. For any other task, the result is None.
        """
        self._mappers.add(mapper)
        if not isinstance(books, peek.COLLECTIONS):
            return None
        first_mappers = set()
        for book in books:
            first_mapper = self._mapper_by_open_book.setdefault(str(book), mapper)
            first_mappers.add(first_mapper)
        is_backup = len(first_mappers) == 1 and mapper not in first_mappers
        return first_mappers.pop() if is_backup else None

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
