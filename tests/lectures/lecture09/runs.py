"""Sets up the jobs for the suite of lecture 9, and has the steps that several cases share.

Most runs count small books, and write their results to a temporary folder. A case says how many
mappers it wants, and the network is made large enough for them and the program's reducers.
"""

import tempfile
from collections import Counter
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from emulators.api.lectures import Limits, Missing
from emulators.api.suites import CouldNotRun, Failed
from ex9data.files import books_folder
from lectures.lecture09_mapreduce import original
from lectures.lecture09_mapreduce.original_properties import OriginalWordCounts
from lectures.lecture09_mapreduce.properties import WordCounts
from tests.lectures.lecture09.checks import (
    create_lenient_check,
    each_partition_has_a_reducer,
    further_reducers_get_words,
)
from tests.lectures.lecture09.observations import (
    DEFAULT_RESULTS,
    MASTER,
    REAL_BOOKS,
    find_mappers,
    find_result_files,
    get_results_folder,
)

SMALL_BOOKS = "tests/lectures/books"
"""The path is relative to the project, so that a recorded run can be replayed anywhere."""
MAX_BUSY_MAPPERS = 4
"""With more mappers, the small books leave one of them with an empty partition."""
WORD_LISTS = f"{SMALL_BOOKS}/word_lists"
"""Two books that have no word in common."""

SYNC = ("sync",)
ASYNC = ("async",)
BOTH_TYPES = ("sync", "async")

BRIEF = Limits(time=20, messages=20_000)
LONG = Limits(time=60, messages=20_000)
SLOW_WORKER_LIMITS = Limits(rounds=6000, time=600)
"""For a program that makes its own workers slow, as task 7 suggests."""

MIN_DEVICES = 6
NON_WORKER_COUNT = 2  # the client and the master
TEMPLATE_PARTITIONS = 2
TEMPLATE_BOOKS = 20
FOREVER = 1000
"""This many virtual seconds are longer than any run."""


# -- jobs


class Job:
    """Builds the runs for one word count. Use `prepare_job` to get one."""

    def __init__(self, submission, settings, reducer_count, max_mappers):
        self.submission = submission
        self.settings = settings
        self.reducer_count = reducer_count
        self.max_mappers = max_mappers

    def build_runs(self, mappers=(), devices=(), **options):
        """Return runs with these numbers of `mappers`, or else with these numbers of `devices`.

        The `options` are those of `Submission.runs`. Each run deletes its result files at the end.
        """
        if not devices:
            devices = {self.count_devices(min(count, self.max_mappers)) for count in mappers}
        if self.settings.get("BOOKS_FOLDER") == SMALL_BOOKS and "network" not in options:
            options["smaller"] = self.list_smaller_runs(allow_corner_case="mix" not in options)
        runs = self.submission.runs(devices=devices, settings=self.settings, **options)
        return runs.with_checks(remove_results)

    def build_ordinary_runs(self, mappers, seeds):
        """Return runs in which each mapper has words for every reducer. This caps `mappers`."""
        if self.settings.get("BOOKS_FOLDER") == SMALL_BOOKS:
            mappers = [min(count, MAX_BUSY_MAPPERS) for count in mappers]
        return self.build_runs(mappers, seeds=seeds, mix=(), limits=LONG)

    def count_devices(self, mapper_count):
        """Return the size of the smallest network that has at least `mapper_count` mappers."""
        return max(MIN_DEVICES, NON_WORKER_COUNT + self.reducer_count + mapper_count)

    def list_smaller_runs(self, allow_corner_case):
        """Return the options of runs with few mappers, to show in place of a long failing run.

        With `allow_corner_case`, they include a job with only one book.
        """
        sizes = {self.count_devices(mapper_count) for mapper_count in (1, 2, 3)}
        run_options = [{"devices": sizes, "seeds": 5}]
        if allow_corner_case:
            run_options.append({"devices": sizes, "mix": ("short_backlog",)})
        return run_options


@contextmanager
def prepare_job(submission, **constants):
    """Yield a `Job` over small books with a temporary results folder, and with these constants."""
    with tempfile.TemporaryDirectory() as results_folder:
        if submission.is_original:
            job = create_original_job(submission)
        else:
            settings = {"BOOKS_FOLDER": SMALL_BOOKS, "RESULTS_FOLDER": results_folder, **constants}
            own_partitions = submission.constant("NUMBER_OF_PARTITIONS", TEMPLATE_PARTITIONS)
            reducer_count = settings.get("NUMBER_OF_PARTITIONS", own_partitions)
            job = Job(submission, settings, reducer_count, max_mappers=TEMPLATE_BOOKS)
        try:
            yield job
        except CouldNotRun:
            require_constants(job.submission, job.settings)  # This may give a better reason.
            raise


def create_original_job(submission):
    """Return the `Job` for a file of the original course, which has no constants to set.

    Its size is measured in a pilot run. There may be no more mappers than books, because in that
    template a mapper without a book never reports.
    """
    books_folder(REAL_BOOKS)  # This unpacks the books.
    submission = original.limit_seeds(submission)
    size = original.measure_job(submission)
    # A course may hand out our template, but grade by the original tasks. Its files have these
    # constants, and would look for the results folder in the project, where they may not write.
    names = ("BOOKS_FOLDER", "NUMBER_OF_BOOKS", "RESULTS_FOLDER")
    has_constants = all(submission.has_constant(name) for name in names)
    settings = {"RESULTS_FOLDER": str(Path.cwd() / DEFAULT_RESULTS)} if has_constants else {}
    return Job(submission, settings, size.reducer_count, max_mappers=size.book_count)


def require_constants(submission, names):
    """Raise `Missing` if the program lacks one of the constants in `names`.

    If the program cannot be loaded at all, that error is raised instead.
    """
    first_round = submission.runs(types=SYNC, devices=(9,), seeds=1, max_rounds=1)
    for name in names:
        if not submission.has_constant(name):
            first_round.first_run()  # If the file cannot be loaded, this raises the reason.
            raise Missing(submission.file.name, name, f"constant {name}")


def remove_results(run):
    """Delete the result files of a run, so that the next run cannot pass with them."""
    folder = Path(get_results_folder(run))
    for name in find_result_files(run):
        path = folder / Path(str(name)).name
        with suppress(OSError):
            path.unlink()


def build_overtaking_runs(job, **options):
    """Return runs with delays of up to two seconds, in which messages overtake each other.

    The original course may rely on FIFO channels, so its files get those.
    """
    if job.submission.is_original:
        options["fifo"] = True
    return job.build_runs(latency=(0, 2), mix=(), limits=LONG, **options)


# -- programs that slow down their own workers


def satisfy_allowing_slow_workers(runs, *checks, rules=()):
    """Require that runs pass the checks, and give a slow program a second chance.

    If the first attempt fails and some run was stopped while its workers were still busy, all runs
    are repeated with longer limits. `rules` are passed on to `Runs.satisfy`.
    """
    # A check is the only way to see every run. This one never fails, and just notes for each run
    # whether it was cut short.
    busy_flags = []
    watched_runs = runs.with_checks(lambda run: busy_flags.append(was_stopped_while_busy(run)))
    try:
        # The rules are passed as plain checks, so that a run that is too short breaks none.
        watched_runs.satisfy(*rules, *checks, each=True)
        return
    except Failed, CouldNotRun:
        needs_more_time = any(busy_flags)
        if not needs_more_time and not rules:
            raise

    # Even with the same limits, a second attempt tells whether only a rule is broken.
    if needs_more_time:
        runs = runs.with_limits(SLOW_WORKER_LIMITS)
    runs.satisfy(*checks, each=True, rules=rules)


def was_stopped_while_busy(run):
    """Return whether a run reached its time limit while some device still had work to do.

    A device has work if it has unread messages, or if it is a mapper that has sent nothing yet.
    Devices that were paused or have ended do not count.
    """
    if run.stopped_by not in ("rounds", "time") or run.failures:
        return False
    sends = list(run.trace.of("send"))
    unread_counts = Counter(event.envelope.destination for event in sends)
    unread_counts -= Counter(event.device for event in run.trace.of("receive"))
    silent_mappers = set(find_mappers(run)) - {event.device for event in sends}
    busy_devices = silent_mappers | set(unread_counts)
    inactive_devices = {event.device for event in run.trace.of("pause", "end")}
    return bool(busy_devices - inactive_devices)


# -- parts of several cases


def require_own_work(submission):
    """Raise `NotYetImplemented` if the file is the original course's template, unchanged.

    That template already contains the shuffle, which must not earn any points.
    """
    if submission.is_original:
        original.require_some_work(submission)


def require_correct_counts(submission, rules=()):
    """Require correct counts in a few ordinary jobs, in which no partition of a mapper is empty."""
    with prepare_job(submission) as job:
        runs = job.build_ordinary_runs(mappers=(2, 3, 5), seeds=3)
        satisfy_allowing_slow_workers(runs, "word_counts", rules=rules)


def require_no_new_mistakes(submission, runs, *checks, stress_runs=0, easier_runs=None):
    """Require correct counts in `runs`, and in `stress_runs` further runs against the adversary.

    A program that miscounts even in ordinary jobs has lost points for that already. Such a program
    gets a second attempt with a lenient check, which fails only on additional mistakes. The other
    `checks` apply in both attempts. The second has the `easier_runs`, if there are any.
    """
    try:
        satisfy_allowing_slow_workers(runs, "word_counts", *checks)
        if stress_runs and not submission.is_original:
            build_stress_runs(submission, runs, stress_runs).satisfy("word_counts")
    except Failed:
        if counts_ordinary_jobs_correctly(submission):
            raise
        lenient_counts = create_lenient_counts(submission, runs.configs[0].settings)
        lenient_check = create_lenient_check(lenient_counts)
        satisfy_allowing_slow_workers(easier_runs or runs, lenient_check, *checks)


def build_stress_runs(submission, runs, run_count):
    """Return runs against the adversary, with the same sizes and settings as some ordinary runs."""
    return submission.stress(
        runs=run_count,
        settings=runs.configs[0].settings,
        devices={config.devices for config in runs.configs},
        constants={},  # Otherwise, the adversary would choose its own.
        corners={},  # Mappers without books belong to task 5.
        limits=SLOW_WORKER_LIMITS._replace(messages=LONG.messages),
    )


def counts_ordinary_jobs_correctly(submission):
    """Return whether a program passes `require_correct_counts`."""
    try:
        require_correct_counts(submission.quietly())
    except Failed, CouldNotRun:
        return False
    return True


def create_lenient_counts(submission, settings):
    """Return a `WordCounts` for the folders in `settings` that accepts any count for a word."""
    property_class = OriginalWordCounts if submission.is_original else WordCounts
    books = settings.get("BOOKS_FOLDER", REAL_BOOKS)
    results = settings.get("RESULTS_FOLDER", DEFAULT_RESULTS)
    return property_class(books, results, exact=False)


def require_any_size(submission, reducer_counts, devices):
    """Require correct counts with each of these numbers of reducers and of devices.

    A file of the original course has a fixed number of reducers, so only its mappers are varied.
    """
    if submission.is_original:
        with prepare_job(submission) as job:
            runs = job.build_runs(mappers=(1, 4), seeds=2, limits=LONG)
            require_no_new_mistakes(submission, runs)
        return
    for reducer_count in reducer_counts:
        with prepare_job(submission, NUMBER_OF_PARTITIONS=reducer_count) as job:
            runs = job.build_runs(devices=devices, seeds=1, limits=LONG)
            checks = [each_partition_has_a_reducer, further_reducers_get_words]
            require_no_new_mistakes(submission, runs, *checks)
    # Task 4 leaves two edge cases to this task: a mapper without a book, and rounds.
    with prepare_job(submission) as job:
        runs = job.build_runs(mappers=(2,), seeds=1, mix=("short_backlog",), limits=LONG)
        runs += job.build_runs(mappers=(2, 3), types=SYNC, seeds=1, mix=(), limits=LONG)
        require_no_new_mistakes(submission, runs)


# -- backup tasks

# The last digits of the seeds for the scenario of `create_slow_mapper_scenario`.
ALL_PAUSES = range(10)
PERMANENT_PAUSES = (1, 3, 5, 7)
TEMPORARY_PAUSES = (0, 2, 4, 6, 8)
OUTER_PAUSES = (1, 5)  # The first and the last of three mappers stop for good.

# The mappers that the scenario may pause. The first and the last one are edge cases.
ALL_MAPPERS = slice(None)
INNER_MAPPERS = slice(1, -1)


def require_backup_tasks(submission, pauses=ALL_PAUSES, victims=ALL_MAPPERS):
    """Require correct counts from three mappers, first in ordinary runs, then with one paused."""
    with prepare_job(submission) as job:
        # The first ordinary run is collected to learn which devices are the mappers.
        finished_runs = []
        ordinary_runs = job.build_runs(mappers=(3,), seeds=1, limits=LONG)
        satisfy_allowing_slow_workers(
            ordinary_runs.with_checks(finished_runs.append), "word_counts"
        )
        scenario = create_slow_mapper_scenario(finished_runs[0], victims)
        slow_runs = job.build_runs(mappers=(3,), seeds=10, network=scenario, limits=LONG)
        # With a single seed, there may be no run of the wanted kind.
        if configs := [config for config in slow_runs.configs if config.seed % 10 in pauses]:
            slow_runs = replace(slow_runs, configs=configs)
        satisfy_allowing_slow_workers(slow_runs, "word_counts")


def create_slow_mapper_scenario(run, victims=ALL_MAPPERS):
    """Return a function that builds a scenario in which one of a run's mappers is paused.

    The function takes the number of devices, which it ignores, and the seed, which selects the
    mapper from the slice `victims`, or from all mappers if that slice is empty. With an odd seed
    the mapper never resumes, and with an even seed it resumes after a while. If the run has no
    mappers, the master is paused instead.
    """
    mappers = sorted(find_mappers(run))
    if not mappers:
        mappers = [MASTER]
    mappers = mappers[victims] or mappers

    def pause_mapper(devices, seed):
        mapper = mappers[(seed // 2) % len(mappers)]
        is_permanent = seed % 2 == 1
        resume_time = FOREVER if is_permanent else 1 + seed / 4
        return {"pause": [{"device": mapper, "from": "0.05s", "to": f"{resume_time:.2f}s"}]}

    return pause_mapper


def limit_to_first_seed(submission):
    """Return a quiet copy of the submission in which every series has just one run, with seed 1."""
    return replace(submission.quietly(), seeds=1, first=1, in_turns=True)
