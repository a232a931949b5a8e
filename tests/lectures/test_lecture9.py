"""Lecture 9: counting words with MapReduce. The task is the shuffle, the visits and the reducers.

No verdict depends on how a student's own messages represent the counts. The checks and the runs
that these cases use are in the package `lecture09` beside this file.
"""

from emulators.api.lectures import Liar, peek
from emulators.api.suites import case, every_case
from tests.lectures.lecture09.checks import (
    each_reducer_gets_its_own_words,
    every_reducer_hears_from_every_mapper,
    every_reducer_visits_every_mapper,
    every_word_has_one_partition,
    results_come_from_the_mappers,
    the_books_are_dealt_out,
    the_master_gets_no_counts,
    words_come_by_visits,
)
from tests.lectures.lecture09.observations import MASTER, REAL_BOOKS
from tests.lectures.lecture09.runs import (
    ALL_PAUSES,
    ASYNC,
    BOTH_TYPES,
    BRIEF,
    INNER_MAPPERS,
    LONG,
    MAX_BUSY_MAPPERS,
    OUTER_PAUSES,
    PERMANENT_PAUSES,
    SYNC,
    TEMPORARY_PAUSES,
    WORD_LISTS,
    build_overtaking_runs,
    limit_to_first_seed,
    prepare_job,
    require_any_size,
    require_backup_tasks,
    require_correct_counts,
    require_no_new_mistakes,
    require_own_work,
    satisfy_allowing_slow_workers,
)

VISIT_METHODS = ("do_some_work", "handle_ingoing")


@every_case
def without_rounds(submission):
    """Rounds are an edge case, so a case has them only if it asks for them."""
    yield submission.with_defaults(types=ASYNC)


# -- the provided master


@case(
    "MapReduceNetwork",
    given=True,
    parts=("start_job",),
    hint="the master's start_job assigns the tasks",
)
def test_the_master_deals_out_the_tasks(submission):
    """Every book goes to a mapper, and every partition goes to one reducer."""
    with prepare_job(submission) as job:
        runs = job.build_runs(mappers=(2, 5), types=BOTH_TYPES, seeds=2, limits=BRIEF)
        satisfy_allowing_slow_workers(runs, the_books_are_dealt_out)


# -- task 4: the shuffle


@case(
    "MapReduceNetwork",
    points=2,
    task="4",
    parts=("mapper_shuffle",),
    hint="a mapper splits the counts of all its books by partition, and keeps them in "
    "M_stored_results (rule 3)",
)
def test_the_shuffle_gives_each_word_its_partition(submission):
    """The shuffle puts every word that a mapper has counted into its partition, once."""
    require_own_work(submission)
    with prepare_job(submission) as job:
        runs = job.build_runs(mappers=(2, 5), seeds=3, limits=BRIEF)
        satisfy_allowing_slow_workers(runs, every_word_has_one_partition)


# -- task 4: the reducers


@case(
    "MapReduceNetwork",
    points=2,
    task="4",
    parts=VISIT_METHODS,
    hint="a reducer asks each finished mapper for its own partition, and the mapper replies "
    "(rule 4)",
)
def test_reducers_visit_the_mappers(submission):
    """Every reducer visits every mapper: it sends a request and receives an answer."""
    with prepare_job(submission) as job:
        runs = job.build_ordinary_runs(mappers=(2, 5), seeds=2)
        with submission.only_a_rule():
            satisfy_allowing_slow_workers(runs, every_reducer_visits_every_mapper)
        if submission.has_broken_a_rule:
            # Two mappers finish the small books in different rounds. A mistake that takes two
            # notifications at once is left to the cases about the counts.
            if not submission.is_original:
                runs = job.build_runs(mappers=(2,), types=SYNC, seeds=1, mix=(), limits=LONG)
            satisfy_allowing_slow_workers(runs, every_reducer_hears_from_every_mapper)


@case(
    "MapReduceNetwork",
    points=3,
    task="4",
    after=[test_the_shuffle_gives_each_word_its_partition, test_reducers_visit_the_mappers],
    hint="a reducer adds up the counts, and reports once all mappers have replied (rule 5)",
)
def test_every_word_is_counted_once(submission):
    """Every word of every book is counted exactly once."""
    require_correct_counts(submission, rules=["reduce_rule"])
    probe_with_one_book(submission, results_come_from_the_mappers)


@case(
    "MapReduceNetwork",
    task="4",
    parts=VISIT_METHODS,
    after=[test_every_word_is_counted_once],
    hint="a reducer learns its words from the answers to its visits, and in no other way",
)
def test_words_travel_by_visits_only(submission):
    """The words reach the reducers in messages from the mappers, not through the master."""
    with prepare_job(submission) as job:
        runs = job.build_ordinary_runs(mappers=(2, 5), seeds=1)
        satisfy_allowing_slow_workers(runs, words_come_by_visits)
    probe_with_one_book(submission, results_come_from_the_mappers)
    with submission.only_a_rule():
        probe_with_one_book(submission, the_master_gets_no_counts)
        probe_with_one_book(submission, each_reducer_gets_its_own_words)


@case(
    "MapReduceNetwork",
    points=2,
    task="4",
    after=[test_every_word_is_counted_once],
    hint="messages may reach a reducer in any order: its ReduceTaskMessage need not be first",
)
def test_messages_may_overtake_each_other(submission):
    """The result is correct even if messages arrive far out of order."""
    with prepare_job(submission) as job:
        runs = build_overtaking_runs(job, mappers=(2, MAX_BUSY_MAPPERS), seeds=3)
        # A mistake that takes two notifications at once shows less often with the fewest mappers.
        easier_runs = None
        if not submission.is_original:
            easier_runs = build_overtaking_runs(job, mappers=(2,), seeds=3)
        require_no_new_mistakes(submission, runs, stress_runs=20, easier_runs=easier_runs)
    probe_with_one_book(submission, results_come_from_the_mappers)


@case("MapReduceNetwork", task="4", after=[test_every_word_is_counted_once])
def test_the_books_are_counted(submission):
    """The words of the 20 books in ex9data/books are counted correctly."""
    with prepare_job(submission, BOOKS_FOLDER=REAL_BOOKS, NUMBER_OF_BOOKS=0) as job:
        runs = job.build_runs(mappers=(4,), seeds=1, limits=LONG)
        satisfy_allowing_slow_workers(runs, "word_counts")
    probe_with_one_book(submission, results_come_from_the_mappers)


# -- task 5: more mappers, more reducers


@case(
    "MapReduceNetwork",
    points=2,
    task="5",
    after=[test_every_word_is_counted_once],
    hint="the numbers of mappers and reducers vary, and a mapper may have no book",
)
def test_any_number_of_mappers_and_reducers(submission):
    """The job also works in rounds, with other numbers of reducers, and with idle mappers."""
    in_both_networks = submission.with_defaults(types=BOTH_TYPES)
    require_any_size(in_both_networks, reducer_counts=(3, 5, 9), devices=(12, 20))
    probe_with_one_book(submission, results_come_from_the_mappers)


# -- task 7 (bonus): slow workers
#
# Only the second case stalls the first or the last mapper, or runs in rounds.


@case(
    "BackupMapReduceNetwork",
    bonus=True,
    points=2,
    task="7",
    hint="another mapper takes over a slow one's books, and the reducers have to learn of that",
)
def test_another_mapper_does_the_work_of_a_slow_one(submission):
    """BackupMapReduceNetwork: every word is counted exactly once, even if a mapper stalls."""
    with submission.trying_improved("MapReduceNetwork") as candidate:
        if candidate is not submission:
            # MapReduceNetwork is tested instead, and rarely has backup tasks. Seed 1 shows that
            # quickly, since a mapper stops for good.
            quick_trial = limit_to_first_seed(candidate)
            require_backup_tasks(quick_trial, PERMANENT_PAUSES, victims=INNER_MAPPERS)
            probe_with_one_book(quick_trial, results_come_from_the_mappers)
        require_backup_tasks(candidate, PERMANENT_PAUSES, victims=INNER_MAPPERS)
        probe_with_one_book(candidate, results_come_from_the_mappers)


@case(
    "BackupMapReduceNetwork",
    bonus=True,
    task="7",
    needs=[test_another_mapper_does_the_work_of_a_slow_one],  # It tells whether there are backups.
    hint="any mapper may be slow, and books that two mappers have finished count only once",
)
def test_a_slow_mapper_may_finish_after_all(submission):
    """BackupMapReduceNetwork: any mapper may stall, and may resume later, also in rounds."""
    candidate = submission.or_improved("MapReduceNetwork")
    require_backup_tasks(candidate, TEMPORARY_PAUSES + OUTER_PAUSES)
    require_backup_tasks(candidate.with_defaults(types=SYNC), ALL_PAUSES)


# -- exposing shortcuts
#
# A recording names a `Liar` by its module, so this one has to stay in this file.


def probe_with_one_book(submission, check):
    """Apply a check to a job with two long word lists, of which the mappers get only the first.

    Only this check counts, because a correct master that keeps track of its books may be confused.
    """
    scenario = {"byzantine": [{"device": MASTER, "class": DealsOutOneBook}]}
    with prepare_job(submission.with_seeds(1), BOOKS_FOLDER=WORD_LISTS) as job:
        runs = job.build_runs(mappers=(2,), network=scenario, limits=LONG)
        runs.satisfy_only(check, "its mappers all count the first book")


class DealsOutOneBook(Liar):
    """A master that gives every mapper the same book, which the reducers have no way to know."""

    is_truthful = True
    first_book = None

    def sends(self, message):
        """Replace the books in a map task with the first book that the master has assigned."""
        if peek.is_a(message, "MapTaskMessage") and getattr(message, "filenames", None):
            if not self.first_book:
                self.first_book = next(iter(message.filenames))
            message.filenames = [self.first_book]
        return [message]
