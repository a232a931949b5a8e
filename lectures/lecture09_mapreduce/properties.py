"""The property of a MapReduce job that counts words: every word of every book is counted once.

The books are those in the `ClientJobStartMessage`. The results are the files that the client has in
its attribute ``result_files`` at the end of the run.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    CannotTell,
    Event,
    Property,
    PropertyFactory,
    about,
    index_of,
    required,
    words,
)
from lectures.lecture09_mapreduce.counting import Counts, count_words_in_books
from lectures.lecture09_mapreduce.result_parser import parse_counts

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_MAX_STORED_SENDS = 500
"""How many messages to reducers are kept, for explaining a violation."""
_MAX_SUBJECTS = 2
"""How many reports, and how many answers, are traced to explain a miscounted word."""


def describe_repeated_reports(reports: list[Event]) -> str:
    """Return a clause such as "device 4 reports twice", for several reports of one reducer."""
    how_often = "twice" if len(reports) == 2 else f"{len(reports)} times"
    return f"device {reports[0].device} reports {how_often}"


class WordCounts(Property):
    """Property that the result files contain the correct count for each word of the books.

    A job that is still in progress when the run is stopped is not checked.
    """

    name = "word_counts"
    sentence = "Every word of every book is counted exactly once."
    events_only = True

    def __init__(
        self, books: str = "ex9data/books", results: str = "ex9data/results", exact: bool = True
    ) -> None:
        """Set the folders of the `books` and the `results`, relative to the project.

        If `exact` is false, the results only need to contain the right words, with any counts.
        Words that the caller adds to the attribute `excused` are then not checked at all.
        """
        super().__init__()
        self._is_exact = exact
        self._books_folder = books
        self._results_folder = results
        self.excused: set[str] = set()
        self.client: int | None = None
        self.job_books: list[str] = []
        self.assigned_books: set[str] = set()
        self.silent_mappers: set[int] = set()  # These have sent nothing since their task.
        self.reducers: set[int] = set()
        self.finished_reducers: set[int] = set()
        self._reports: list[Event] = []  # those of the reducers
        self._job_reports: dict[int, list[Event]] = {}  # those in the latest job, by reducer
        self._tasks_by_mapper: dict[int, Event] = {}
        self._sends_to_reducers: list[Event] = []
        self._paused_devices: set[int] = set()
        self._reason_not_judged = "no job was started"
        self._summary = ""

    # -- following the job

    def on_send(self, event: Event) -> None:
        """Note which books are to be counted, and how far each worker has come."""
        sender = event.device
        envelope = event.envelope
        destination = envelope.destination
        self.silent_mappers.discard(sender)
        if envelope.is_a("ClientJobStartMessage"):
            self.client = sender
            self._job_reports = {}
            self.job_books = list(envelope.required("filenames") or ())
        elif envelope.is_a("MapTaskMessage"):
            self.assigned_books.update(envelope.required("filenames") or ())
            self.silent_mappers.add(destination)
            self._tasks_by_mapper[destination] = event
        elif envelope.is_a("ReduceTaskMessage"):
            self.reducers.add(destination)
        elif envelope.is_a("ReducingDoneMessage"):
            self.finished_reducers.add(sender)
            self._reports.append(event)
            if sender in self.reducers:  # A master may pass the reports on.
                self._job_reports.setdefault(sender, []).append(event)
        elif destination in self.reducers and len(self._sends_to_reducers) < _MAX_STORED_SENDS:
            self._sends_to_reducers.append(event)

    def on_pause(self, event: Event) -> None:
        """Record that the scenario has paused a device, so that a report does not blame it."""
        self._paused_devices.add(event.device)

    # -- reading the books and the results

    def list_required_books(self) -> list[str]:
        """Return the books that have to be counted."""
        return self.job_books

    def _count_books(self) -> Counts:
        """Return the correct counts. Raises `CannotTell` if the books cannot be read."""
        from ex9data.unpack import BooksError

        try:
            return count_words_in_books(self._books_folder, self.list_required_books())
        except BooksError:
            reason = f"the books in {self._books_folder} cannot be read"
            hint = "BOOKS_FOLDER names the folder that contains the books"
            raise CannotTell(reason, hint) from None

    def find_client(self, run: RunView) -> Any:
        """Return the device that has started the job, or None if the run does not have it."""
        for device in run.devices:
            if index_of(device) == self.client:
                return device
        return None

    def list_result_files(self, run: RunView) -> list[str]:
        """Return the names in the client's `result_files`. Raises `Missing` if it lacks that."""
        client = self.find_client(run)
        if client is None:
            return []
        files = required(client, "result_files")
        if not files:
            return []
        if isinstance(files, (list, tuple, set, dict)):
            return [str(file) for file in files]
        return [str(files)]

    def read_counts_in_memory(self, run: RunView) -> Counts:
        """Return no counts, since results must be in files. A lenient subclass overrides this."""
        return Counter()

    def read_result_texts(self, files: list[str]) -> list[str]:
        """Return the text of each distinct result file. Raises `OSError` or `ValueError`."""
        distinct_paths = dict.fromkeys(self._find_result_path(str(file)) for file in files)
        return [path.read_text("utf-8") for path in distinct_paths]

    def _read_counts(self, files: list[str]) -> Counts:
        """Return the total counts in some result files. Raises `OSError` or `ValueError`."""
        counts: Counts = Counter()
        for text in self.read_result_texts(files):
            counts.update(parse_counts(text))
        return counts

    def _find_result_path(self, file: str) -> Path:
        """Return the path of a result file, whose name may or may not include its folder.

        If several files match, return the newest, since an earlier run may have left one behind.
        """
        from ex9data.files import results_folder, spare_results_folder

        default_path = results_folder(self._results_folder) / file
        spare_path = spare_results_folder() / file  # A sandbox binds the program, but not us.
        candidates = (default_path, spare_path, Path(file), Path(self._results_folder) / file)
        existing_paths = [path for path in candidates if path.is_file()]
        return max(existing_paths, key=lambda path: path.stat().st_mtime_ns, default=default_path)

    # -- the verdict

    def end(self, run: RunView) -> None:
        """Compare the counts in the result files with an independent count."""
        if self.client is None:
            return
        self._reason_not_judged = ""
        files = self.list_result_files(run)
        try:
            counts = self._read_counts(files) if files else self.read_counts_in_memory(run)
        except (OSError, ValueError) as error:
            self._report_unreadable_results(files, error)
            return
        if files or counts:
            self._compare_counts(counts, self._count_books())
        else:
            reason = "the client has no results"
            self._report(reason, self._locate_stall(), hint=self.describe_stall())

    def _compare_counts(self, actual: Counts, expected: Counts) -> None:
        """Report the word whose count is furthest off, if any, and record what was compared."""
        if wrong_words := self._list_wrong_words(actual, expected):
            worst_word = max(wrong_words, key=lambda word: abs(actual[word] - expected[word]))
            reason = (
                f"the word {worst_word!r} is counted {actual[worst_word]} times, but occurs "
                f"{expected[worst_word]} times; {len(wrong_words)} of {len(expected | actual)} "
                "words are wrong"
            )
            self._report_miscount(reason, worst_word)
        elif not expected:
            self._reason_not_judged = "the books have no words"
        book_count = len(self.list_required_books())
        books = "1 book" if book_count == 1 else f"{book_count} books"
        self._summary = f"{expected.total():,} words of {books}"

    def _list_wrong_words(self, actual: Counts, expected: Counts) -> list[str]:
        """Return the words that the results get wrong, in alphabetical order."""
        if not self._is_exact:
            missing_or_extra_words = expected.keys() ^ actual.keys()
            return sorted(missing_or_extra_words - self.excused)
        all_words = expected.keys() | actual.keys()
        return sorted(word for word in all_words if actual[word] != expected[word])

    def _report_miscount(self, reason: str, word: str) -> None:
        """Report the wrong count of a word, beginning with any reducer that has reported twice.

        A second report alone is no violation, because a master may ignore it.
        """
        for reports in self._job_reports.values():
            if len(reports) > 1:
                self._report(
                    f"{describe_repeated_reports(reports)}, and {reason}",
                    [about.message(reports[1])],
                    hint="rule 5: a reducer reports once, when all mappers have replied",
                )
                return
        self._report(reason, self._locate_miscount(word))

    def _report_unreadable_results(self, files: list[str], error: Exception) -> None:
        """Report result files that do not exist, or whose format is not understood."""
        subjects = []
        if self._reports:
            subjects.append(about.message(self._reports[0], "result_filename"))
        self._report(
            f"the results {', '.join(files)} cannot be read: {words.describe(error)}",
            subjects,
            hint="write a word and its count on each line, and report the name of the file",
        )

    def _report(self, reason: str, subjects: list[about.Subject], hint: str = "") -> None:
        """Report a violation at the end of the run, with the reducers' reports as evidence."""
        self.violated(reason, *self._reports, hint=hint, about=subjects)
        if self.violation is not None:
            # If a device has raised an exception, that is then reported first, as the likely cause.
            self.violation = replace(self.violation, at_end=True)

    def not_judged(self) -> str:
        """Return why no counts were compared, or an empty string if they were."""
        return self._reason_not_judged

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "1,200 words of 3 books"."""
        return self._summary

    # -- explaining a violation

    def describe_stall(self) -> str:
        """Return a hint that says at which stage a job without results has stopped."""
        if self.silent_mappers:
            mappers = words.devices(self.silent_mappers)
            return f"the job stalls at the mappers: nothing has arrived from {mappers}"
        if late_reducers := self.reducers - self.finished_reducers:
            return (
                "the job stalls at the reducers: no ReducingDoneMessage has arrived from "
                f"{words.devices(late_reducers)}"
            )
        if self.reducers:
            return "the job stalls at the master or the client: every reducer has reported"
        return "the job stalls at the master: it has not assigned a task to any reducer"

    def _locate_stall(self) -> list[about.Subject]:
        """Return the subjects that a report should trace to explain why a job has no results.

        They name the first message that is missing, and the messages that should have triggered it.
        """
        if self.silent_mappers:
            mapper = min(self.silent_mappers)
            task = self._tasks_by_mapper[mapper]
            if mapper in self._paused_devices:  # The master could have started a backup task.
                return [about.missing(task.device, "MapTaskMessage")]
            return [about.missing(mapper, "MappingDoneMessage"), about.ignored(task)]
        if late_reducers := self.reducers - self.finished_reducers:
            reducer = min(late_reducers)
            causes = [about.ignored(send) for send in self._list_ignored_sends(reducer)]
            return [about.missing(reducer, "ReducingDoneMessage"), *causes]
        if self.reducers:
            return [about.missing(None, "ClientJobCompletedMessage")]
        return [about.missing(None, "ReduceTaskMessage")]

    def _list_ignored_sends(self, reducer: int) -> list[Event]:
        """Return the messages that a reducer which has not finished seems to have ignored.

        If the reducer was told that a mapper is done, but that mapper never sent it anything, the
        result is the first such notice. Otherwise, it is the last answer from each mapper.
        """
        mappers = self._tasks_by_mapper.keys()
        sends = [send for send in self._sends_to_reducers if send.envelope.destination == reducer]
        last_answers = {send.device: send for send in sends if send.device in mappers}
        unheard_mappers = [mapper for mapper in mappers if mapper not in last_answers]
        for send in sends:
            if send.envelope.field("mapper") in unheard_mappers:
                return [send]
        return list(last_answers.values())

    def _locate_miscount(self, word: str) -> list[about.Subject]:
        """Return the messages that a report should trace to explain the wrong count of a word.

        If some book was never assigned, the last map task is blamed. Otherwise, the result has the
        reports of the reducers that got the word, and the mappers' answers that contained it.
        """
        tasks = list(self._tasks_by_mapper.values())
        if tasks and not self.assigned_books.issuperset(self.list_required_books()):
            return [about.message(tasks[-1], "filenames")]
        answers = [send for send in self._sends_to_reducers if word in send.envelope.carried()]
        reducers = {answer.envelope.destination for answer in answers}
        if not reducers:
            reducers = self.finished_reducers
        reports = [report for report in self._reports if report.device in reducers]
        subjects = [about.message(report) for report in reports[:_MAX_SUBJECTS]]
        subjects += [about.ignored(answer, word) for answer in answers[-_MAX_SUBJECTS:]]
        return subjects


def create_factory(kind: type[WordCounts]) -> PropertyFactory:
    """Return a factory that creates the property class `kind` with the folders of a program.

    The folders are taken from the program's constants `BOOKS_FOLDER` and `RESULTS_FOLDER`.
    """

    def create_property(constants: Mapping[str, Any]) -> Property:
        folders = {}
        for parameter, constant in (("books", "BOOKS_FOLDER"), ("results", "RESULTS_FOLDER")):
            folder = constants.get(constant)
            if isinstance(folder, str):
                folders[parameter] = folder
        return kind(exact=True, **folders)

    return PropertyFactory(kind, create_property)
