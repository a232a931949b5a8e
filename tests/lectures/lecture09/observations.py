"""Reads from a finished run of MapReduce who had which task, and what was stored, sent and written.

Students design the messages between mappers and reducers themselves. So only their routes and their
sizes are read, and never how they represent the counts.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from emulators.api.lectures import attribute, required
from lectures.lecture09_mapreduce.counting import count_words_in_books, split_words
from lectures.lecture09_mapreduce.properties import WordCounts
from lectures.lecture09_mapreduce.result_parser import parse_counts

MASTER = 1
REAL_BOOKS = "ex9data/books"
DEFAULT_RESULTS = "ex9data/results"


# -- tasks


def find_mappers(run):
    """Return the devices that are given a map task, in the order of their first tasks."""
    destinations = (task.destination for _, task in run.messages(of="MapTaskMessage"))
    return list(dict.fromkeys(destinations))


def find_reduce_tasks(run):
    """Return the last `ReduceTaskMessage` to each reducer, by the index of the reducer."""
    return {task.destination: task for _, task in run.messages(of="ReduceTaskMessage")}


def find_reducers(run):
    """Return the devices that are given a reduce task, in the order of their first tasks."""
    return list(find_reduce_tasks(run))


def find_replaced_mappers(run):
    """Return the mappers whose books were all assigned again, as backup tasks."""
    books_by_mapper = defaultdict(list)
    for _, task in run.messages(of="MapTaskMessage"):
        books_by_mapper[task.destination] += required(task, "filenames")
    assignment_counts = Counter(list_books(run, "MapTaskMessage"))
    replaced_mappers = set()
    for mapper, books in books_by_mapper.items():
        if books and all(assignment_counts[book] > 1 for book in books):
            replaced_mappers.add(mapper)
    return replaced_mappers


def find_needed_mappers(run):
    """Return the mappers that no backup task has replaced, in ascending order."""
    return sorted(set(find_mappers(run)) - find_replaced_mappers(run))


# -- books


def list_books(run, message_class):
    """Return the names of the books in all messages of a class, including any repetitions."""
    books = []
    for _, message in run.messages(of=message_class):
        books += required(message, "filenames")
    return books


def count_assigned_words(run):
    """Return the correct word counts of the books that were assigned to mappers."""
    folder = run.config.settings.get("BOOKS_FOLDER", REAL_BOOKS)
    books = sorted(set(list_books(run, "MapTaskMessage")))
    return count_words_in_books(folder, books)


# -- the mappers' partitions


class StoredCount(NamedTuple):
    """One entry in a mapper's `M_stored_results`."""

    mapper: int
    partition: object
    word: str
    occurrences: int


def read_partitions(mapper_device):
    """Return a mapper's word counts by partition, from its `M_stored_results`.

    The result is empty if that attribute is missing, or does not have the template's form.
    """
    partitions = attribute(mapper_device, "M_stored_results")
    if isinstance(partitions, dict) and all(map(is_count_table, partitions.values())):
        return partitions
    return {}


def is_count_table(value):
    """Return whether a value is a dictionary whose values are integers."""
    return isinstance(value, dict) and all(isinstance(count, int) for count in value.values())


def read_stored_counts(run):
    """Yield a `StoredCount` for each word in each partition of each mapper."""
    for mapper in find_mappers(run):
        for partition, counts in read_partitions(run.devices[mapper]).items():
            for word, occurrences in counts.items():
                yield StoredCount(mapper, partition, word, occurrences)


def find_words_lost_earlier(run):
    """Return the words of the books that cannot have reached any reducer.

    Either the shuffle has lost such a word, or its mapper has not answered its reducer. Other cases
    take off points for those mistakes, so the caller excuses these words. If no word at all has
    reached a reducer, nothing is excused and the result is empty.
    """
    mappers = find_mappers(run)
    reduce_tasks = find_reduce_tasks(run)
    links = {(event.envelope.sender, event.device) for event in run.trace.of("receive")}
    available_words = set()
    for sender, receiver in links:
        if sender in mappers and receiver in reduce_tasks:
            partition = required(reduce_tasks[receiver], "my_partition")
            for token in read_partitions(run.devices[sender]).get(partition, ()):
                available_words.update(split_words(token))
    all_words = set(count_assigned_words(run))
    if all_words.isdisjoint(available_words):
        return set()
    return all_words - available_words


# -- messages


def list_routes(run):
    """Return the sender and the destination of each message, in the order of sending."""
    return [(event.device, event.envelope.destination) for event in run.trace.of("send")]


def list_receipts(run, sender, receiver):
    """Return the events in which `receiver` receives a message from `sender`."""
    return [
        event
        for event in run.trace.of("receive")
        if event.envelope.sender == sender and event.device == receiver
    ]


def list_reports(run):
    """Return the events in which reducers report their results to the master."""
    return [event for event, _ in run.messages(of="ReducingDoneMessage")]


def collect_texts(events):
    """Return the set of all strings and byte strings in the messages of some events."""
    parts = [part for event in events for part in event.envelope.carried()]
    return {part for part in parts if isinstance(part, (str, bytes))}


def estimate_size(event):
    """Return a generous estimate of the number of bytes in the message of an event."""
    size = 0
    for part in event.envelope.carried():  # This also yields the items of each collection.
        if isinstance(part, (str, bytes, bytearray)):
            size += len(part)
        elif isinstance(part, int):
            size += part.bit_length() // 8 + 1
        elif not isinstance(part, (dict, list, tuple, set, frozenset)):
            size += len(repr(part))
    return size


# -- results


def get_results_folder(run):
    """Return the folder to which the reducers of a run write their files."""
    return run.config.settings.get("RESULTS_FOLDER", DEFAULT_RESULTS)


def find_result_files(run):
    """Return the client's `result_files`, or an empty list if no device has any."""
    for device in run.devices:
        files = attribute(device, "result_files")
        if files and isinstance(files, Iterable):
            return files
    return []


def read_results(run):
    """Return a list with the word counts of each result file.

    The list is empty if any of the files cannot be read.
    """
    reader = WordCounts(results=get_results_folder(run))
    try:
        texts = reader.read_result_texts(find_result_files(run))
        return [parse_counts(text) for text in texts]
    except OSError, ValueError:
        return []
