"""Property of a MapReduce that counts words: every word of every book is counted once.

The books are in ClientJobStartMessage, the results in the client's published attribute
``result_files``. The format of a result file is free: lines, JSON, or what ``print`` makes of a
dictionary.
"""

from __future__ import annotations

import json
import re
import time
from collections import Counter
from functools import lru_cache
from itertools import takewhile
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.check.property import Property, attribute, field, is_a, table
from emulators.errors import describe
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


Counts = Counter[str]
_WORD_FIRST = re.compile(r"([^\W\d_][^\s(){}\[\]]*?)[^\w\n]+(\d+)")
_HEADING = re.compile(r"[A-Z#=-](?i:.*(artition|educer|esults|otal\b.*[a-z]))")
_MANY = 5
"""What so many lines have in common is no word of the books."""
_NUMBER_FIRST = re.compile(r"(\d+)[^\w\n]+([^\W\d_]\S*)")


def independent_count(folder: str, names: list[str]) -> Counts:
    """Count the words of some books, without code of the exercise."""
    from ex9data.files import books_folder, read_text

    counts: Counts = Counter()
    for name in names:
        text, _ = read_text(books_folder(folder) / Path(name).name)
        counts.update(_counted(text))
    return counts


@lru_cache(maxsize=64)  # of a book, which many runs count
def _counted(text: str) -> Counts:
    return Counter(words_of(text))


def words_of(text: str) -> list[str]:
    """Return the words of a text in lower case."""
    small = text.lower()
    return [small] if small.isalpha() else "".join(c if c.isalpha() else " " for c in small).split()


def written_counts(text: str) -> Counts:
    """Parse words and their counts from a text. Raises `ValueError` if it has none."""
    counts: Counts = Counter()
    for key, number in _pairs(text):
        for word in words_of(key):
            counts[word] += number
    if not counts and re.search(r"\w", text):
        raise ValueError("there is no word with a number")
    return counts


def _pairs(text: str) -> list[tuple[str, int]]:
    try:
        return [(str(word), int(count)) for word, count in dict(json.loads(text)).items()]
    except (ValueError, TypeError):
        text = _without_labels(text)
        found = _WORD_FIRST.findall(text) or [pair[::-1] for pair in _NUMBER_FIRST.findall(text)]
        return [(word, int(count)) for word, count in found]


def _without_labels(text: str) -> str:
    """Return results without heading, sum and labels: "Word: a, Count: 3" is "a 3"."""
    lines = [line for line in text.splitlines() if re.search(r"\w", line)]
    for edge, beside in ((0, 1), (-1, -2)):
        if len(lines) > 1 and _HEADING.match(lines[edge]) and not _HEADING.match(lines[beside]):
            del lines[edge]
    rows = [row for line in lines if (row := re.fullmatch(r"(.*\D)(\d+)\D*", line))]
    if len(rows) < max(len(lines), _MANY):
        return "\n".join(lines)
    before, after = (
        len(re.sub(r"\w*$", "", _common_start([row[1][::step] for row in rows])))
        for step in (1, -1)
    )
    return "\n".join(f"{row[1][before : len(row[1]) - after]} {row[2]}" for row in rows)


def _common_start(texts: list[str]) -> str:
    pairs = zip(min(texts), max(texts), strict=False)
    return "".join(one for one, _ in takewhile(lambda pair: pair[0] == pair[1], pairs))


def _in_memory(reducer: Any) -> Counts:
    """Return the counts in the largest dictionary of words and numbers that a reducer has."""
    tables = (table(reducer, name) for name in vars(reducer))
    counts = [one for one in tables if {(type(k), type(v)) for k, v in one.items()} == {(str, int)}]
    return written_counts(json.dumps(max(counts, key=len, default={})))


class WordCounts(Property):
    """Property that the result files contain the right number for each word of the books.

    `books` and `results` are folders relative to the project. Reads files, writes none. Unless
    it is `exact`, any number will do for a word of the books, and those in `excused` may lack.
    """

    name = "word_counts"
    sentence = "Every word of every book is counted, and counted once."

    def __init__(
        self, books: str = "ex9data/books", results: str = "ex9data/results", exact: bool = True
    ) -> None:
        super().__init__()
        self._exact = exact
        self._folder = books
        self._results = results
        self._began = time.time() - 0.01  # the clock of a file system is coarse
        self.excused: set[str] = set()
        self.job: list[str] = []
        self.dealt: set[str] = set()
        self.reducers: set[int] = set()

    def on_send(self, event: RawEvent) -> None:
        """Note which books are to be counted, and which reducers are done."""
        if is_a(event[3], "ClientJobStartMessage"):
            self.job = list(field(event[3], "filenames") or ())
        elif is_a(event[3], "MapTaskMessage"):
            self.dealt |= {*(field(event[3], "filenames") or ())}
        elif is_a(event[3], "ReducingDoneMessage"):
            self.reducers.add(event[2])

    def end(self, run: Simulation) -> None:
        """Compare the counts in the result files with an independent count."""
        files = next((attribute(one, "result_files") for one in run.devices), None)
        kept: Counts = Counter()
        if files is None:  # the first template let reducers store them anywhere
            files = self._written()
            kept = sum((_in_memory(run.devices[one]) for one in self.reducers if not files), kept)
        if not files and not kept:
            self.violated(
                "the client has no results when the run is over",
                hint="who has not finished: the mappers, the reducers, or the master?",
            )
            return
        try:
            counted = kept or self._counted(files)
        except (OSError, ValueError) as error:
            self.violated(
                f"the results {', '.join(map(str, files))} cannot be read: {describe(error)}",
                hint="write a word and its count on each line, and report the name of the file",
            )
            return
        books = [book for book in self.job if book in self.dealt or not self.dealt]
        self._compare(counted, independent_count(self._folder, books))

    def _written(self) -> list[str]:
        """Return the names of all result files of this run."""
        from ex9data.files import results_folder

        there = results_folder(self._results).glob("[!.]*")
        return [file.name for file in there if file.stat().st_mtime >= self._began]

    def _counted(self, files: list[str]) -> Counts:
        places = dict.fromkeys(self._place(str(file)) for file in files)
        texts = (place.read_text("utf-8") for place in places)
        return sum(map(written_counts, texts), Counter())

    def _place(self, file: str) -> Path:
        """Return the path of a result file, given with or without its folder.

        Of several files, the latest is meant: another run may have left one in the project.
        """
        from ex9data.files import results_folder

        usual = results_folder(self._results) / file
        places = (usual, Path(file), Path(self._results) / file)
        there = [place for place in places if place.is_file()]
        return max(there, key=lambda place: place.stat().st_mtime_ns, default=usual)

    def _compare(self, counted: Counts, expected: Counts) -> None:
        wrong = sorted(
            word for word in expected.keys() | counted.keys() if counted[word] != expected[word]
        )
        if not self._exact:
            wrong = sorted((expected.keys() ^ counted.keys()) - self.excused)
        if wrong:
            word = max(wrong, key=lambda one: abs(counted[one] - expected[one]))
            self.violated(
                f"the word {word!r} is counted {counted[word]} times, and is there "
                f"{expected[word]} times; "
                f"{len(wrong)} of {len(expected | counted)} words are wrong",
                hint="too few: is a mapper, a file or a partition left out? "
                "Too many: does something come twice, or from the run before?",
            )
