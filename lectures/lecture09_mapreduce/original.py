"""The allowances of lecture 9 for files that are based on the template of the original course.

The original template has no constants: it always reads ex9data/books, and the number of reducers is
written into the client. Its master assigns only the first few books, and a mapper without a book
never reports. The shuffle is provided.
"""

from __future__ import annotations

from collections.abc import Container, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from emulators.api.lectures import EarlierTemplates, attribute

if TYPE_CHECKING:
    from emulators.api.lectures import Declared
    from emulators.api.suites import GradedRun, Submission
    from lectures.lecture09_mapreduce.properties import WordCounts

_MAX_SEEDS = 2
_DEFAULT_REDUCER_COUNT = 2
_DEFAULT_BOOK_COUNT = 20


def load_word_counts_class() -> type[WordCounts]:
    """Return the lenient variant of `WordCounts` for a file of the original course."""
    from lectures.lecture09_mapreduce.original_properties import OriginalWordCounts

    return OriginalWordCounts


def _load_properties() -> Sequence[Declared]:
    """Return the lenient properties that replace the lecture's own for such a file."""
    from lectures.lecture09_mapreduce.properties import create_factory

    return (create_factory(load_word_counts_class()),)


EARLIER = EarlierTemplates(
    left_open={
        "MapReduceMaster.handle_ingoing": "e5b081bf e56324ff e91f527f",
        "MapReduceWorker.handle_ingoing": "294608ed",
    },
    sentences={
        "the_master_deals_out_the_tasks": (
            "The first books go to mappers, and every partition goes to one reducer."
        ),
        "every_word_is_counted_once": (
            "Every word in the books that the master assigns is counted exactly once."
        ),
        "messages_may_overtake_each_other": (
            "The result is correct even if messages from different senders arrive far out of order."
        ),
        "the_books_are_counted": (
            "The words in the books that the master assigns from ex9data/books are counted "
            "correctly."
        ),
        "any_number_of_mappers_and_reducers": "The job also works with other numbers of mappers.",
    },
    properties=_load_properties,
)


def limit_seeds(submission: Submission) -> Submission:
    """Return a copy of the submission with few seeds, since each run counts full-length books."""
    requested_seeds = submission.seeds or _MAX_SEEDS
    return replace(submission, seeds=min(requested_seeds, _MAX_SEEDS))


class JobSize(NamedTuple):
    """How many reducers a program has, and how many books its master assigns to mappers."""

    reducer_count: int
    book_count: int


def measure_job(submission: Submission) -> JobSize:
    """Return the size of a program's job, as the first rounds of a pilot run show it."""
    run = submission.aside().runs(types=("sync",), devices=(9,), seeds=1, max_rounds=2).pilot()
    if run is None:
        return JobSize(_DEFAULT_REDUCER_COUNT, _DEFAULT_BOOK_COUNT)
    reducer_count = _count_reducers(run)
    books: set[str] = set()
    for _, task in run.messages(of="MapTaskMessage"):
        books.update(attribute(task, "filenames") or ())
    return JobSize(reducer_count, len(books) or _DEFAULT_BOOK_COUNT)


def _count_reducers(run: GradedRun) -> int:
    """Return the number of reducers in a run.

    If the master has assigned no reduce task, this is the number of partitions that the client has
    asked for, or the default if that is unknown too.
    """
    reducers = {task.destination for _, task in run.messages(of="ReduceTaskMessage")}
    jobs = [job for _, job in run.messages(of="ClientJobStartMessage")]
    if reducers:
        return len(reducers)
    if jobs:
        return attribute(jobs[0], "number_partitions") or _DEFAULT_REDUCER_COUNT
    return _DEFAULT_REDUCER_COUNT


def drop_trailing_books(books: Sequence[str], dealt: Container[str]) -> Sequence[str]:
    """Return `books` up to the last one that the master has dealt to a mapper.

    The original template's master deals only the first few books, so the rest must not count as
    missing. The first book is kept even if it is not in `dealt`, since a job needs at least one.
    """
    end = len(books)
    while end > 1 and books[end - 1] not in dealt:
        end -= 1
    return books[:end]


def require_some_work(submission: Submission) -> None:
    """Raise `NotYetImplemented` if the student has not changed the template.

    The original template already contains the shuffle, which must not earn any points.
    """
    submission.require_work(untouched=1)
