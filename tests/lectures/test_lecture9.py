"""Lecture 9: a word count by MapReduce. Client, master and mapping are given; the rest is the task.

Most runs count small books, and write their results to a folder of their own. There are so many
devices that each reducer has its own, and so many mappers as a case says. No verdict
depends on how a student's own messages spell the counts: only their ways and sizes matter.
"""

import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterable
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from emulators.api.lectures import Liar, Limits, Missing, about, attribute, required
from emulators.api.suites import CouldNotRun, Failed, NotYetImplemented, case, graded_run
from ex9data.files import books_folder
from lectures.lecture09_mapreduce import original
from lectures.lecture09_mapreduce.properties import (
    WordCounts,
    independent_count,
    words_of,
    written_counts,
)

BOOKS = "tests/lectures/books"  # as with --set: relative to the project, and there for a replay
WORD_LISTS = f"{BOOKS}/word_lists"  # two books without a common word
MASTER = 1
BRIEF = {"max_time": 20, "max_messages": 20_000}
LONG = {"max_time": 60, "max_messages": 20_000}
OVERTAKING = {"types": ("async",), "latency": (0, 2), **LONG}
COUNTS = (3, 5, 9)  # reducers, for 12 devices
OTHERS = 2  # devices that are no workers: the client and the master
PATIENT = {"max_time": 600, "max_rounds": 6000}  # where a file makes its own workers slow
VISITS = ("do_some_work", "handle_ingoing")
BYTES_PER_WORD = 1.5  # no compression gets a list of different words and their counts below this


@contextmanager
def job(submission, **constants):
    """What makes runs over small books, with a place for results."""
    with tempfile.TemporaryDirectory() as results:
        if submission.is_original:
            books_folder("ex9data/books")  # unpacks them
            submission, settings = original.with_few_seeds(submission), {}
            reducers, books = original.size_of_job(submission)
        else:
            settings = {"BOOKS_FOLDER": BOOKS, "RESULTS_FOLDER": results, **constants}
            usual = submission.constant("NUMBER_OF_PARTITIONS", 2)
            reducers, books = settings.get("NUMBER_OF_PARTITIONS", usual), 20

        def runs(mappers=(), devices=(), **options):
            sizes = devices or {max(6, OTHERS + reducers + min(some, books)) for some in mappers}
            if settings.get("BOOKS_FOLDER") == BOOKS and "network" not in options:
                fewer = {max(6, OTHERS + reducers + some) for some in (1, 2, 3)}
                options["smaller"] = [{"devices": fewer, "seeds": 5}]
                if "mix" not in options:
                    options["smaller"] += [{"devices": fewer, "mix": ("short_backlog",)}]
            made = submission.runs(devices=sizes, settings=settings, **options)
            return replace(made, always=(remove_results,))

        try:
            yield runs
        except CouldNotRun:
            require_constants(submission, settings)
            raise


def require_constants(submission, names):
    """Raise `Missing` for a constant that is not there, in a file that can be loaded."""
    start = submission.runs(types=("sync",), devices=(9,), seeds=1, max_rounds=1)
    for name in names:
        if not submission.has_constant(name):
            next(iter(start))  # says why a file cannot be loaded
            raise Missing(submission.file.name, name, f"constant {name}")


def withstand(submission, runs, number):
    """Demand right counts against the adversary of `stress`, in the job of some runs."""
    if not submission.is_original:
        patient = Limits(PATIENT["max_rounds"], PATIENT["max_time"], LONG["max_messages"])
        sizes, settings = {config.devices for config in runs.configs}, runs.configs[0].settings
        bounds = {"devices": sizes, "constants": {}, "limits": patient}
        submission.stress(runs=number, settings=settings, **bounds).satisfy("word_counts")


def demand(runs, *judgements, rules=()):
    """Judge runs; with more time where the program keeps its own workers busy beyond the limit."""
    busy = []
    watched = replace(runs, always=(*runs.always, lambda run: busy.append(is_busy(run))))
    try:
        # A rule must not be noted as broken yet: the run may just have been too short.
        watched.satisfy(*rules, *judgements, each=True)
    except (Failed, CouldNotRun):
        if any(busy):
            runs = replace(runs, configs=[replace(config, **PATIENT) for config in runs.configs])
        elif not rules:
            raise
        runs.satisfy(*judgements, each=True, rules=rules)


def is_busy(run):
    """Whether a run is stopped while a device has not read its mail, or a mapper has not spoken."""
    if not run.ended.startswith("limit") or run.ended.endswith("messages") or run.failures:
        return False
    unread = Counter(event.envelope.destination for event in run.trace.of("send"))
    unread.subtract(event.device for event in run.trace.of("receive"))
    silent = told(run, "MapTaskMessage").keys() - {event.device for event in run.trace.of("send")}
    excused = {event.device for event in run.trace.of("pause", "end")}
    return bool((silent | {*+unread}) - excused)


def remove_results(run):
    """Remove the files that the reducers of a run have written: the next one shall be a first."""
    folder = Path(run.config.settings.get("RESULTS_FOLDER", "ex9data/results"))
    for name in results(run):
        with suppress(OSError):
            (folder / Path(str(name)).name).unlink()


# -- what is seen of a run


def told(run, kind):
    """The devices to which the master gives a task of a kind, with the message."""
    return {message.destination: message for _, message in run.messages(of=kind)}


def files(run, kind):
    """The names of the books in all messages of a kind."""
    return [book for _, message in run.messages(of=kind) for book in required(message, "filenames")]


def field_of(run, kind, field):
    """A field of the last message of a kind as a subject, or that there is no such message."""
    fields = [about.message(event, field) for event, _ in run.messages(of=kind)]
    return fields[-1] if fields else about.missing(None, kind)


def taken_over(run):
    """The mappers whose books all went to others, too: a master has given up waiting for them."""
    shares = defaultdict(list)
    for _, task in run.messages(of="MapTaskMessage"):
        shares[task.destination] += required(task, "filenames")
    dealt = Counter(book for books in shares.values() for book in books)
    return {
        mapper
        for mapper, books in shares.items()
        if books and all(dealt[book] > 1 for book in books)
    }


def job_of(run):
    """The words of the books that the mappers are to count, by a count of ours."""
    folder = run.config.settings.get("BOOKS_FOLDER", "ex9data/books")
    return independent_count(folder, sorted({*files(run, "MapTaskMessage")}))


# -- given: who does what


def the_books_are_dealt_out(run):
    """Every book goes to a mapper, and every partition to one reducer."""
    books = files(run, "ClientJobStartMessage")
    if not books:
        reason = "the client does not ask for any book to be counted"
        return run.wrong(reason, about=field_of(run, "ClientJobStartMessage", "filenames"))
    dealt = Counter(files(run, "MapTaskMessage"))
    if run.is_original:
        books = original.first_books(books, dealt)
    wrong = [book for book in books if not dealt[book]]  # twice where a mapper is slow
    if wrong:
        reason = f"{wrong[0]} is not assigned to any mapper"
        return run.wrong(reason, about=field_of(run, "MapTaskMessage", "filenames"))
    partitions = sorted(
        required(task, "my_partition") for task in told(run, "ReduceTaskMessage").values()
    )
    if not partitions or partitions != list(range(len(partitions))):
        reason = f"reducers have the partitions {partitions}, not one each, counted from 0"
        return run.wrong(reason, about=field_of(run, "ReduceTaskMessage", "my_partition"))
    return None


@case(
    "MapReduceNetwork",
    given=True,
    parts=("start_job",),
    hint="the master's start_job assigns the tasks",
)
def test_the_master_deals_out_the_tasks(submission):
    """Every book goes to a mapper, and every partition goes to one reducer."""
    with job(submission) as runs:
        demand(runs(mappers=(2, 5), seeds=2, **BRIEF), the_books_are_dealt_out)


# -- task 4: the shuffle


def every_word_has_one_partition(run):
    """Each word a mapper has counted is in one partition, the same on all mappers."""
    stores = {mapper: stored(run.devices[mapper]) for mapper in told(run, "MapTaskMessage")}
    if not stores:
        return run.nothing_to_judge("no device is given a MapTaskMessage")
    if not any(stores.values()) and results_are_partitions(run):
        return None
    for mapper in stores:
        require_partitions(run.devices[mapper])
    counted, homes = Counter(), {}
    for mapper, store in stores.items():
        for partition, counts in store.items():
            for word in counts:
                counted.update(dict.fromkeys(words_of(word), counts[word]))
                other, home = homes.setdefault(word, (mapper, partition))
                if home != partition:
                    return run.wrong(
                        f"mapper {other} has {word!r} in partition {home}, "
                        f"mapper {mapper} in partition {partition}",
                        hint="rule 2: the partition of a word depends on the word alone",
                        about=[
                            about.value(mapper, "M_stored_results", partition, word),
                            about.value(other, "M_stored_results", home, word),
                        ],
                    )
    return miscounted(run, counted)


def stored_at(run, word):
    """The counts of a word at the mappers, as subjects; where none has it, their partitions."""
    mappers = told(run, "MapTaskMessage")
    counts = [
        about.value(mapper, "M_stored_results", partition, word)
        for mapper in mappers
        for partition, words in stored(run.devices[mapper]).items()
        if word in words
    ]
    return counts or [about.value(mapper, "M_stored_results") for mapper in mappers]


def miscounted(run, counted):
    """What is wrong with the totals of all partitions."""
    expected = job_of(run)
    if not expected:
        return run.nothing_to_judge("the mappers are given no words")
    if taken_over(run) and counted:
        return None  # a slow mapper may have counted, or not
    for word in sorted(expected.keys() | counted.keys()):
        if counted[word] != expected[word]:
            return run.wrong(
                f"the mappers have stored {word!r} {counted[word]} times in their "
                f"partitions, but it occurs {expected[word]} times in the books",
                about=stored_at(run, word)[:3],
            )
    return None


def require_partitions(mapper):
    """Raise `Missing` unless a mapper keeps its partitions as the template does."""
    if required(mapper, "M_stored_results") and not stored(mapper):
        what = "M_stored_results of the form partition -> word -> count"
        raise Missing(type(mapper).__name__, "M_stored_results", what)


def results_are_partitions(run):
    """Whether the result files show a right shuffle: each word is in one, with its total."""
    parts = counts_in_files(run)
    total = sum(parts, Counter())
    is_split = run.is_original or sum(map(len, parts)) == len(total)
    return bool(total) and is_split and total == job_of(run)


def counts_in_files(run):
    """The counts in each result file, or an empty list if one of them cannot be read."""
    folder = run.config.settings.get("RESULTS_FOLDER", "ex9data/results")
    try:
        return [written_counts(text) for text in WordCounts(results=folder).texts(results(run))]
    except (OSError, ValueError):
        return []


def stored(mapper):
    """The partitions of a mapper, where it keeps them under the published name: else nothing."""
    store = attribute(mapper, "M_stored_results")
    if not isinstance(store, dict) or not all(isinstance(part, dict) for part in store.values()):
        return {}
    numbers = [count for counts in store.values() for count in counts.values()]
    return store if all(isinstance(number, int) for number in numbers) else {}


def results(run):
    """The names of the result files that the client knows."""
    known = (attribute(device, "result_files") for device in run.devices)
    return next((found for found in known if found and isinstance(found, Iterable)), [])


@case(
    "MapReduceNetwork",
    points=2,
    task="4",
    parts=("mapper_shuffle",),
    hint="what is in M_cached_results and in M_stored_results before and after each book?",
)
def test_the_shuffle_gives_each_word_its_partition(submission):
    """The shuffle puts every word that a mapper has counted into its partition, once."""
    if submission.is_original:
        original.require_some_work(submission)
    with job(submission) as runs:
        demand(runs(mappers=(2, 5), seeds=3, **BRIEF), every_word_has_one_partition)


# -- task 4: the reducers


def every_reducer_visits_every_mapper(run):
    """Every reducer asks every mapper by a message, and gets an answer."""
    sent = [(event.device, message.destination) for event, message in run.messages()]
    reducers = told(run, "ReduceTaskMessage")
    mappers = told(run, "MapTaskMessage").keys() - taken_over(run)
    if not reducers or not mappers:
        return run.nothing_to_judge("there is no reducer, or no mapper has any books")
    for reducer in reducers:
        for mapper in sorted(mappers):
            if (reducer, mapper) not in sent:
                why = why_not(sent, reducer, mapper)
                news = between(run, mapper, MASTER)[:1] + between(run, MASTER, reducer)
                reason = f"reducer {reducer} never visits mapper {mapper}{why}"
                of_it = [event for event in news if event.envelope.field("mapper") == mapper]
                visit = about.missing(reducer, "ReducerVisitMapperMessage")
                subjects = [
                    *map(about.ignored, of_it[-1:]),
                    visit if news else about.device(mapper),
                ]
                hint = "rule 4: a reducer visits every mapper that has finished"
                return run.wrong(reason, *news, hint=hint, at_end=True, about=subjects)
            visit = sent.index((reducer, mapper))
            if (mapper, reducer) not in sent[visit:]:
                reason = f"mapper {mapper} does not answer the visit of reducer {reducer}"
                visits = between(run, reducer, mapper)[:1]
                subjects = [*map(about.ignored, visits)] or about.device(mapper)
                hint = "rule 4: a mapper replies to every visit, even if it has no counts"
                return run.wrong(reason, *visits, hint=hint, at_end=True, about=subjects)
    return None


def every_reducer_hears_from_every_mapper(run):
    """Every mapper sends a message to every reducer."""
    links = {(event.device, event.envelope.destination) for event in run.trace.of("send")}
    for reducer in told(run, "ReduceTaskMessage"):
        for mapper in sorted(told(run, "MapTaskMessage").keys() - taken_over(run)):
            if (mapper, reducer) not in links:
                reason = f"mapper {mapper} sends nothing to reducer {reducer}"
                return run.wrong(reason, at_end=True, about=about.device(mapper))
    return None


def between(run, sender, receiver):
    """The events in which one device receives a message of another."""
    arrivals = run.trace.of("receive")
    return [
        event for event in arrivals if (event.envelope.sender, event.device) == (sender, receiver)
    ]


def why_not(sent, reducer, mapper):
    """In words, where the news that a mapper is done get stuck, or an empty text."""
    if (mapper, reducer) in sent:
        return ", which sends to it without being asked"
    if (mapper, MASTER) not in sent:
        return f", which does not tell the master, device {MASTER}, that it is done"
    return ": the master sends it nothing but its task" if sent.count((MASTER, reducer)) < 2 else ""


def lost_before(run):
    """The words that the shuffle has lost, or that lie where their reducer has got no answer.

    Other cases judge that. Where no word is left, none is excused.
    """
    mappers, reducers = told(run, "MapTaskMessage"), told(run, "ReduceTaskMessage")
    links = {(event.envelope.sender, event.device) for event in run.trace.of("receive")}
    left = {
        word
        for mapper, reducer in links
        if mapper in mappers and reducer in reducers
        for key in stored(run.devices[mapper]).get(required(reducers[reducer], "my_partition"), ())
        for word in words_of(key)
    }
    words = job_of(run).keys()
    return words - left if words & left else set()


def size_of(event):
    """A generous estimate of the bytes that a message carries."""
    size = 0
    for part in event.envelope.carried():
        if isinstance(part, (str, bytes, bytearray)):
            size += len(part)
        elif isinstance(part, int):
            size += part.bit_length() // 8 + 1
        elif not isinstance(part, (dict, list, tuple, set, frozenset)):
            size += len(repr(part))
    return size


def too_little_arrives(run, words):
    """The violation if what the reducers get from other workers is too small for these words."""
    reducers = told(run, "ReduceTaskMessage")
    answers = [
        event
        for event in run.trace.of("receive")
        if event.device in reducers and event.envelope.sender not in (MASTER, event.device)
    ]
    size = 0
    for answer in answers:
        size += size_of(answer)
        if size >= BYTES_PER_WORD * len(words):
            return None
    return run.wrong(
        f"the mappers send the reducers about {size} bytes, which is too little for "
        f"{len(words)} different words",
        hint="the counts must be in the mappers' answers, and must not pass through the master",
        at_end=True,
        about=[*map(about.message, answers[:1]), *stored_at(run, min(words))[:1]],
    )


def words_come_by_visits(run):
    """The words go from the mappers to the reducers by messages."""
    words = job_of(run).keys() - lost_before(run)
    if not words:
        return run.nothing_to_judge("the mappers are given no words")
    return too_little_arrives(run, words)


class DealsOutOneBook(Liar):
    """A master that gives every mapper the same book, which the reducers have no way to know."""

    is_truthful = True
    book = None

    def sends(self, message):
        """Return the message; a mapper's task has the first book instead of its share."""
        is_task = any(base.__name__ == "MapTaskMessage" for base in type(message).__mro__)
        if is_task and getattr(message, "filenames", None):
            self.book = self.book or next(iter(message.filenames))
            message.filenames = [self.book]
        return [message]


def may_get_further_books(run):
    """Whether the master sends a mapper another message during the job, such as a backup task."""
    mappers = told(run, "MapTaskMessage")
    reports = [event.envelope.serial for event, _ in run.messages(of="ReducingDoneMessage")]
    last_report = max(reports, default=float("inf"))
    return any(
        event.device == MASTER
        and event.envelope.destination in mappers
        and event.envelope.serial < last_report
        and not event.envelope.is_a("MapTaskMessage")
        for event in run.trace.of("send")
    )


def results_come_from_the_mappers(run):
    """The reducers share the work, and their results are what the mappers have sent them."""
    parts = counts_in_files(run)
    words = set().union(*parts)
    if not words:
        return None  # other checks demand results
    reports = [about.message(event) for event, _ in run.messages(of="ReducingDoneMessage")]
    foreign = words - job_of(run).keys()
    # A few foreign words may come from another way to split words.
    if len(foreign) > len(words) / 4 and not may_get_further_books(run):
        return run.wrong(
            f"the results have the word {min(foreign)!r}, which is in no book that a mapper is "
            "given",
            hint="rule 5: a reducer adds up the mappers' replies, and reads no book itself",
            about=reports[:1],
        )
    if len(parts) > 1 and len(words) > 100 and sum(1 for part in parts if part) == 1:
        return run.wrong(
            f"one reducer has all {len(words)} words, and the other result files are empty",
            hint="mapper_partition_function tells where each word belongs",
            about=stored_at(run, min(words))[:1],
        )
    return too_little_arrives(run, words)


def the_master_gets_no_counts(run):
    """No data passes through the master."""
    words = job_of(run)
    mappers = told(run, "MapTaskMessage")
    for event in run.trace.of("receive"):
        is_from_mapper = event.device == MASTER and event.envelope.sender in mappers
        if is_from_mapper and words and size_of(event) >= BYTES_PER_WORD * len(words):
            return run.wrong(
                f"mapper {event.envelope.sender} sends the master about {size_of(event)} bytes",
                event,
                hint="the master only needs to know that a mapper has finished",
                about=about.message(event),
            )
    return None


def probe(submission, check):
    """Apply a check to a job with many words, in which the mappers count only one of the books.

    Nothing but this check counts: a master that keeps track of its books may be confused.
    """
    one_book = {"byzantine": [{"device": MASTER, "class": DealsOutOneBook}]}
    with job(replace(submission, seeds=1), BOOKS_FOLDER=WORD_LISTS) as runs:
        single = runs(mappers=(2,), types=("sync",), seeds=1, network=one_book, **LONG)
        run = graded_run(single.configs[0], [check, remove_results])
        for violation in run.violations:
            if violation.property == check.__name__:
                raise single.blame(run, "its mappers all count the first book", violation)


@case(
    "MapReduceNetwork",
    points=2,
    task="4",
    parts=VISITS,
    hint="draw the messages between one reducer and two mappers",
)
def test_reducers_visit_the_mappers(submission):
    """Every reducer visits every mapper: it sends a request and receives an answer."""
    with job(submission) as runs:
        with_books = runs(mappers=(2, 5), seeds=2, mix=(), **LONG)
        visits = [every_reducer_visits_every_mapper]
        demand(with_books, every_reducer_hears_from_every_mapper, rules=visits)


def require_right_counts(submission, rules=()):
    """Demand right counts of a few ordinary jobs."""
    with job(submission) as runs:
        demand(runs(mappers=(2, 3, 5), seeds=3, **LONG), "word_counts", rules=rules)


THE_PARTS = [test_the_shuffle_gives_each_word_its_partition, test_reducers_visit_the_mappers]


@case(
    "MapReduceNetwork",
    points=3,
    task="4",
    after=THE_PARTS,
    hint="when is a mapper visited, what does it answer, and when does a reducer have everything?",
)
def test_every_word_is_counted_once(submission):
    """Every word of every book is counted exactly once."""
    require_right_counts(submission, rules=["reduce_rule"])
    probe(submission, results_come_from_the_mappers)


@case(
    "MapReduceNetwork",
    task="4",
    parts=VISITS,
    after=[test_every_word_is_counted_once],
    hint="a reducer learns its words from the answers to its visits, and in no other way",
)
def test_words_travel_by_visits_only(submission):
    """The words reach the reducers in messages from the mappers, not through the master."""
    with job(submission) as runs:
        demand(runs(mappers=(2, 5), seeds=1, **LONG), words_come_by_visits)
    probe(submission, results_come_from_the_mappers)
    with submission.only_a_rule():
        probe(submission, the_master_gets_no_counts)


def steps_of_reducers(run):
    """For each reducer, in their order: the mappers that answer, and the master for a report."""
    mappers = told(run, "MapTaskMessage")
    steps = {reducer: [] for reducer in told(run, "ReduceTaskMessage")}
    for event in run.trace.of("send", "receive"):
        if event.device not in steps:
            continue
        if event.envelope.sender in mappers:
            steps[event.device].append(event.envelope.sender)
        elif event.envelope.is_a("ReducingDoneMessage"):
            steps[event.device].append(MASTER)
    return steps


def no_further_harm(kind, settings):
    """The judgement of a file that miscounts in any case, for all runs of one case."""
    books = settings.get("BOOKS_FOLDER", "ex9data/books")
    any_counts = kind(books, settings.get("RESULTS_FOLDER", "ex9data/results"), exact=False)
    left_out = set()

    def judgement(run):
        """A reducer reports once, after one answer to each visit, with all the words it got."""
        mappers = told(run, "MapTaskMessage").keys()
        links = {(event.device, event.envelope.destination) for event in run.trace.of("send")}
        for reducer, partners in steps_of_reducers(run).items():
            visited = sorted(
                other for other in mappers if {(reducer, other), (other, reducer)} & links
            )
            left_out.add(len(mappers) - len(visited))  # the same in all runs, or they do harm
            if sorted(partners[:-1]) + partners[-1:] != [*visited, MASTER] or len(left_out) > 1:
                reports = run.messages(of="ReducingDoneMessage")
                own = [about.message(event) for event, _ in reports if event.device == reducer]
                return run.wrong(
                    f"reducer {reducer} does not report after one answer from each mapper",
                    about=own[:1] or about.missing(reducer, "ReducingDoneMessage"),
                )
        counts = any_counts.fork()
        counts.excused = lost_before(run)
        for event in run.trace.of("send"):
            counts.on_send(event)
        counts.end(run)
        return counts.violation or (
            counts.not_judged() and run.nothing_to_judge(counts.not_judged())
        )

    return judgement


def do_the_whole_job(submission, runs, *judgements, attacks=0):
    """Demand right counts; of a file that miscounts in any case, that it does no worse."""
    try:
        demand(runs, "word_counts", *judgements)
        if attacks:
            withstand(submission, runs, attacks)
    except Failed:
        try:
            require_right_counts(replace(submission, evidence=False))
        except (Failed, CouldNotRun):
            kind = original.word_counts() if submission.is_original else WordCounts
            demand(runs, no_further_harm(kind, runs.configs[0].settings), *judgements)
        else:
            raise


@case(
    "MapReduceNetwork",
    points=2,
    task="4",
    after=[test_every_word_is_counted_once],
    hint="in which order may messages reach a reducer? Its ReduceTaskMessage need not be first",
)
def test_messages_may_overtake_each_other(submission):
    """The result is correct even if messages arrive far out of order."""
    in_turn = {"fifo": True} if submission.is_original else {}
    with job(submission) as runs:
        some = runs(mappers=(2, 5), seeds=3, **in_turn, **OVERTAKING)
        do_the_whole_job(submission, some, attacks=20)
    probe(submission, results_come_from_the_mappers)


@case(
    "MapReduceNetwork",
    task="4",
    after=[test_every_word_is_counted_once],
    hint="count the words of ex9data/books without MapReduce, and compare",
)
def test_the_books_are_counted(submission):
    """The words of the 20 books in ex9data/books are counted correctly."""
    with job(submission, BOOKS_FOLDER="ex9data/books", NUMBER_OF_BOOKS=0) as runs:
        demand(runs(mappers=(4,), types=("async",), seeds=1, **LONG), "word_counts")
    probe(submission, results_come_from_the_mappers)


# -- task 5: other numbers


def each_partition_has_a_reducer(run):
    """There are as many reducers as NUMBER_OF_PARTITIONS says."""
    wanted, found = run.config.settings["NUMBER_OF_PARTITIONS"], len(told(run, "ReduceTaskMessage"))
    if found == wanted:
        return None
    reason = f"NUMBER_OF_PARTITIONS is {wanted}, but {found} devices reduce"
    return run.wrong(reason, about=field_of(run, "ReduceTaskMessage", "number_partitions"))


@case(
    "MapReduceNetwork",
    points=2,
    task="5",
    after=[test_every_word_is_counted_once],
    hint="does your code assume how many mappers or reducers there are, or which devices they are?",
)
def test_any_number_of_mappers_and_reducers(submission):
    """The job also works with other numbers of reducers, and with more mappers than books."""
    if submission.is_original:
        with job(submission) as runs:
            do_the_whole_job(submission, runs(mappers=(1, 4), seeds=2, **LONG))
    else:
        for reducers in COUNTS:
            with job(submission, NUMBER_OF_PARTITIONS=reducers) as runs:
                some = runs(devices=(12, 20), seeds=1, **LONG)
                do_the_whole_job(submission, some, each_partition_has_a_reducer)
    probe(submission, results_come_from_the_mappers)


# -- bonus: backup tasks

BACKUP = "BackupMapReduceNetwork"


def one_is_slow(run):
    """A scenario: a mapper of this run stands still, on every second seed for good."""
    mappers = sorted(told(run, "MapTaskMessage")) or [MASTER]

    def slow(devices, seed):
        end = 1000 if seed % 2 else 1 + seed / 4
        late = mappers[seed // 2 % len(mappers)]
        return {"pause": [{"device": late, "from": "0.05s", "to": f"{end:.2f}s"}]}

    return slow


def outdoes_a_slow_mapper(submission):
    """Demand right counts without a slow mapper, and with one."""
    with job(submission) as runs:
        seen = []
        all_there = runs(mappers=(3,), seeds=1, **LONG)
        demand(replace(all_there, always=(*all_there.always, seen.append)), "word_counts")
        slow = one_is_slow(seen[0])
        demand(runs(mappers=(3,), seeds=10, network=slow, **LONG), "word_counts")
    probe(submission, results_come_from_the_mappers)


@case(
    BACKUP,
    bonus=True,
    points=3,
    task="7",
    hint="who can take over a slow mapper's work, and what happens if both finish it?",
)
def test_another_mapper_does_the_work_of_a_slow_one(submission):
    """BackupMapReduceNetwork: every word is counted exactly once, even if a mapper is slow."""
    own = submission.or_improved("MapReduceNetwork")
    try:
        if own is not submission:  # on the first seed, a mapper stands still for good
            outdoes_a_slow_mapper(replace(own, seeds=1, first=1, in_turns=True, evidence=False))
        outdoes_a_slow_mapper(own)
    except (Failed, CouldNotRun) as verdict:
        if own is submission:
            raise
        raise NotYetImplemented(
            f"{own.file.name} has no class {BACKUP}; "
            f"with MapReduceNetwork in its place, {verdict.happened}"
        ) from None
