"""Key moments of lecture 9: a reducer has all that it needs, and a backup task starts."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator

from emulators.api.lectures import Event, KeyMoments, Turn, peek


class MapReduceMoments(KeyMoments):
    """Remembers which mapper has which books, and from which mappers each reducer has heard."""

    def __init__(self) -> None:
        self._mappers: set[int] = set()
        self._unfinished: dict[str, int] = {}  # the first mapper of each book, until it reports
        self._answers: defaultdict[int, Counter[int]] = defaultdict(Counter)

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report a reducer's result, and a map task for books that another mapper has."""
        for event in turn.received():
            sender = event.envelope.sender
            if event.envelope.is_a("MappingDoneMessage"):
                books = self._unfinished.items()
                self._unfinished = {book: mapper for book, mapper in books if mapper != sender}
            elif sender in self._mappers:
                self._answers[turn.actor][sender] += 1
        for event in turn.sent("MapTaskMessage"):
            if sentence := self._assign(event):
                yield event, sentence
        for event in turn.sent("ReducingDoneMessage"):
            if sentence := self._explain_result(turn):
                yield event, sentence

    def _assign(self, task: Event) -> str:
        mapper = task.envelope.destination
        books = task.envelope.field("filenames")
        self._mappers.add(mapper)
        if not isinstance(books, peek.COLLECTIONS):
            return ""
        first_mappers = {self._unfinished.setdefault(str(book), mapper) for book in books}
        if len(first_mappers) != 1 or mapper in first_mappers:
            return ""
        late = first_mappers.pop()
        return f"device {late} has not reported, so device {mapper} gets its books too"

    def _explain_result(self, turn: Turn) -> str:
        partition = peek.whole(peek.attribute(turn.device, "R_my_partition"))
        needed = peek.whole(peek.attribute(turn.device, "R_number_mappers"))
        if partition is None or not needed:
            return ""
        answers = self._answers[turn.actor]
        reduces = f"device {turn.actor} reduces partition {partition}"
        if len(answers) >= needed:
            return f"{reduces}, now that every mapper has answered"
        if answers.total() < needed:  # after a backup task, one mapper answers for two
            return f"{reduces} with answers from only {len(answers)} of {needed} mappers"
        return ""
