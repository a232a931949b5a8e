"""Rule 5 of MapReduce, checked when a reducer reports to the master."""

from __future__ import annotations

from emulators.api.lectures import Event, Property, about, frozen


class ReduceRule(Property):
    """Property that a reducer reports only when, for each book, a mapper of it has answered.

    Any message from a mapper counts as a reply. If a backup task assigns a book to several mappers,
    a reply from one of them is enough.
    """

    name = "reduce_rule"
    sentence = "A reducer reports its result only after it has visited all mappers."
    vacuous = ("_reports", "no reducer has reported")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.mappers: dict[object, set[int]] = {}  # book -> who was told to count it
        self.heard: dict[int, set[int]] = {}  # device -> from whom it has received a message
        self.reducers: set[int] = set()
        self._reports = 0

    def on_receive(self, event: Event) -> None:
        """Note from whom a device has heard."""
        self.heard.setdefault(event.device, set()).add(event.envelope.sender)

    def on_send(self, event: Event) -> None:
        """Note a task, or judge a report."""
        sent = event.envelope
        if sent.is_a("ClientJobStartMessage"):
            self.mappers = {}
        elif sent.is_a("MapTaskMessage"):
            for book in sent.required("filenames") or ():
                self.mappers.setdefault(frozen(book), set()).add(sent.destination)
        elif sent.is_a("ReduceTaskMessage"):
            self.reducers.add(sent.destination)
        elif sent.is_a("ReducingDoneMessage") and event.device in self.reducers:
            self._reports += 1
            self._judge_report(event)

    def _judge_report(self, event: Event) -> None:
        heard = {event.device, *self.heard.get(event.device, ())}
        for book, mappers in self.mappers.items():
            if not mappers & heard:
                self.violated(
                    f"reducer {event.device} reports its result, but has no answer from "
                    f"mapper {min(mappers)}, which counts {book}",
                    event,
                    hint="rule 5: a reducer reports only after all mappers have replied",
                    about=about.message(event),
                )

    def looked_at(self) -> str:
        """Return how many reports there were."""
        return f"{self._reports} report{'s' * (self._reports != 1)}"
