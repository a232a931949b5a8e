"""The property of MapReduce for files that are based on the template of the original course.

Its master assigns only the first few books. In its first edition, the client is not told where the
results are, and a reducer need not write them to a file at all.
"""

from __future__ import annotations

import json
import time
from collections import Counter
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import attribute, index_of, peek
from ex9data.files import results_folder
from lectures.lecture09_mapreduce.counting import Counts
from lectures.lecture09_mapreduce.properties import WordCounts
from lectures.lecture09_mapreduce.result_parser import parse_counts

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_FILE_CLOCK_TOLERANCE = 0.01
"""The seconds by which the coarse clock of a file system may lag behind `time.time()`."""
_VISIBLE_FILES = "[!.]*"


class OriginalWordCounts(WordCounts):
    """Word counts of the books that are dealt out, wherever the reducers have put them."""

    sentence = "Every word in the books that the master assigns is counted exactly once."

    def __init__(self, *folders: Any, **options: Any) -> None:
        super().__init__(*folders, **options)
        self._start_time = time.time() - _FILE_CLOCK_TOLERANCE

    def list_required_books(self) -> list[str]:
        """Return the books that the master has assigned, or all books if it has assigned none."""
        if not self.assigned_books:
            return list(self.job_books)
        return [book for book in self.job_books if book in self.assigned_books]

    def list_result_files(self, run: RunView) -> list[str]:
        """Return the names of the result files.

        If the client keeps no list of them, all files written to the results folder during the run
        are used.
        """
        if self._client_has_file_list(run):
            return super().list_result_files(run)
        if self._client_awaits_file_list(run):
            return []
        # In a sandbox, the program's working folder is not the project.
        paths = [
            *results_folder(self._results_folder).glob(_VISIBLE_FILES),
            *Path(self._results_folder).glob(_VISIBLE_FILES),
        ]
        return sorted({path.name for path in paths if path.stat().st_mtime >= self._start_time})

    def read_counts_in_memory(self, run: RunView) -> Counts:
        """Return the word counts that the finished reducers hold in their attributes.

        The result is empty if the client has `result_files`, since the counts must then be in
        files.
        """
        counts: Counts = Counter()
        if self._client_has_file_list(run) or self._client_awaits_file_list(run):
            return counts
        for device in run.devices:
            if index_of(device) in self.finished_reducers:
                counts += _find_counts(device)
        return counts

    def _client_has_file_list(self, run: RunView) -> bool:
        """Return whether the client has `result_files`, which the first edition lacks."""
        client = self.find_client(run)
        return client is not None and attribute(client, "result_files") is not None

    def _client_awaits_file_list(self, run: RunView) -> bool:
        """Return whether the client is still waiting, with an empty list of any name."""
        if self.client not in run.standing:
            return False
        variables = peek.variables_of(self.find_client(run)).values()
        return any(isinstance(value, list) and not value for value in variables)


def _find_counts(reducer: Any) -> Counts:
    """Return the counts in the largest dictionary from words to numbers that a reducer has."""
    variables = peek.variables_of(reducer).values()
    candidates = [value for value in variables if _is_count_table(value)]
    largest_table: dict[str, int] = max(candidates, key=len, default={})
    return parse_counts(json.dumps(largest_table))  # This normalizes the words, as for a file.


def _is_count_table(value: object) -> bool:
    """Return whether a value is a dictionary from strings to integers."""
    if not isinstance(value, dict):
        return False
    return all(type(word) is str and type(count) is int for word, count in value.items())
