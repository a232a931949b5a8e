"""Rule 5 of MapReduce: a reducer reports to the master only after all mappers have answered it."""

from __future__ import annotations

from emulators.api.lectures import Event, Property, about, frozen


class ReduceRule(Property):
    """Property that a reducer reports only when, for each book, a mapper of it has answered.

    Any message from a mapper counts as a reply. If a backup task assigns a book to several mappers,
    a reply from one of them is enough.
    """

    name = "reduce_rule"
    sentence = "A reducer reports its result only after it has visited all mappers."
    vacuous = ("_report_count", "no reducer has reported")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.mappers_by_book: dict[object, set[int]] = {}
        self.senders_by_receiver: dict[int, set[int]] = {}
        self.reducers: set[int] = set()
        self._report_count = 0

    def on_receive(self, event: Event) -> None:
        """Note from whom a device has received a message."""
        self.senders_by_receiver.setdefault(event.device, set()).add(event.envelope.sender)

    def on_send(self, event: Event) -> None:
        """Note a new job or a task, or check the report of a reducer."""
        envelope = event.envelope
        if envelope.is_a("ClientJobStartMessage"):
            self.mappers_by_book = {}
        elif envelope.is_a("MapTaskMessage"):
            books = envelope.required("filenames") or ()
            for book in books:
                self.mappers_by_book.setdefault(frozen(book), set()).add(envelope.destination)
        elif envelope.is_a("ReduceTaskMessage"):
            self.reducers.add(envelope.destination)
        elif envelope.is_a("ReducingDoneMessage") and event.device in self.reducers:
            self._report_count += 1
            self._check_report(event)

    def _check_report(self, event: Event) -> None:
        """Report a reducer that announces its result while it lacks the counts of some book."""
        reducer = event.device
        senders = self.senders_by_receiver.get(reducer, set())
        sources = senders | {reducer}  # It needs no message for books that it has mapped itself.
        for book, mappers in self.mappers_by_book.items():
            if mappers.isdisjoint(sources):
                self.violated(
                    f"device {reducer} reports its result, but has no answer from "
                    f"device {min(mappers)}, which counts {book}",
                    event,
                    hint="rule 5: a reducer reports only after all mappers have replied",
                    about=about.message(event),
                )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "2 reports"."""
        return "1 report" if self._report_count == 1 else f"{self._report_count} reports"
