"""Lecture 9: the word count by MapReduce equals an independent count."""

import os
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

from emulators.support.base.errors import UsageError
from ex9data.files import read_counts
from ex9data.unpack import PROJECT, ensure_books
from exercises import exercise9 as template
from tests.exercise_runs import EXERCISES, SOLUTIONS, run

pytestmark = pytest.mark.slow
NETWORKS = ("sync", "async")
TEXTS = {  # small books
    "a.txt": "One word, two words: three WORDS!\n",
    "b.txt": "Déjà vu? Déjà lu; été – hiver.\n" * 3,
    "c.txt": "",
    "d.txt": "the the the The THE\nand 1984 x2y don't_stop\n",
    "e.txt": " ".join(f"{a}{b}" for a in "klmnprst" for b in "aeiou"),
    "f.txt": "“Words,” she said… “words — words!”",
    "g.txt": "one",
}


@pytest.fixture
def small(tmp_path):
    """Settings for a run over the small books."""
    folder = tmp_path / "texts"
    folder.mkdir()
    for name, text in TEXTS.items():
        (folder / name).write_text(text, encoding="utf-8")
    return {"BOOKS_FOLDER": str(folder), "RESULTS_FOLDER": str(tmp_path / "results")}


def independent_count(folder: str | Path) -> Counter[str]:
    """Counts letter by letter, without the exercise and without regular expressions."""
    counts = Counter()
    for path in Path(folder).iterdir():
        text = path.read_text(encoding="utf-8").lower()
        counts.update("".join(c if c.isalpha() else " " for c in text).split())
    return counts


def counted(result, settings) -> Counter[str]:
    """What stands in the result files of a run."""
    counts = Counter()
    for filename in result.devices[0].result_files:
        counts.update(read_counts(settings["RESULTS_FOLDER"], filename))
    return counts


def solve(network, devices, partitions, settings, seed=1, **options):
    settings = {**settings, "NUMBER_OF_PARTITIONS": partitions}
    return run(
        9,
        "MapReduceNetwork",
        network,
        devices=devices,
        seed=seed,
        solution=True,
        settings=settings,
        **options,
    )


# -- the promise: every word of every book is counted once


@pytest.mark.parametrize("network", NETWORKS)
def test_the_count_over_all_books_equals_an_independent_count(network, tmp_path):
    settings = {"RESULTS_FOLDER": str(tmp_path)}
    result = solve(network, 8, 3, settings)
    assert (result.failures, result.ended, result.todos) == ([], "done", [])
    counts = counted(result, settings)
    assert counts == independent_count(ensure_books())
    assert counts.total() > 250_000
    words = [len(read_counts(str(tmp_path), name)) for name in result.devices[0].result_files]
    assert max(words) < 1.1 * min(words)  # the partitions are about equally large


# -- what the given parts do


def test_the_partition_of_a_word_is_the_same_in_every_process():
    program = (
        "from exercises.exercise9 import MapReduceWorker as W\n"
        "w = W(2, 6, None); w.number_partitions = 7\n"
        "print([w.mapper_partition_function(x) for x in 'one two déjà hu stan'.split()])"
    )
    outputs = {
        subprocess.run(
            [sys.executable, "-c", program],
            cwd=PROJECT,
            capture_output=True,
            text=True,
            check=True,
            env={**os.environ, "PYTHONHASHSEED": seed},
        ).stdout
        for seed in ("1", "2")
    }
    assert len(outputs) == 1
    assert all(0 <= partition < 7 for partition in eval(outputs.pop()))


@pytest.mark.parametrize("network", NETWORKS)
def test_a_file_that_is_not_utf8_is_named_and_the_run_goes_on(network, small):
    Path(small["BOOKS_FOLDER"], "old.txt").write_bytes("naïveté".encode("latin-1"))
    result = solve(network, 6, 2, small)
    assert (result.failures, result.ended) == ([], "done")
    assert "old.txt is not UTF-8" in result.output
    assert counted(result, small)["naïveté"] == 1


def test_a_file_that_cannot_be_read_is_named_and_the_run_goes_on(small):
    Path(small["BOOKS_FOLDER"], "folder.txt").mkdir()
    result = solve("sync", 6, 2, small)
    assert (result.failures, result.ended) == ([], "done")
    assert "folder.txt is left out" in result.output


def test_a_folder_without_books_ends_with_no_words(tmp_path):
    settings = {"BOOKS_FOLDER": str(tmp_path), "RESULTS_FOLDER": str(tmp_path / "results")}
    result = solve("async", 6, 2, settings)
    assert (result.failures, result.ended) == ([], "done")
    assert "no .txt files in" in result.output
    assert counted(result, settings) == {}


def test_a_folder_that_does_not_exist_is_named(small):
    result = solve("sync", 6, 2, {**small, "BOOKS_FOLDER": "no/such/folder"})
    assert str(PROJECT / "no/such/folder") in result.failures[0].text
    assert "There is no folder" in result.failures[0].text


@pytest.mark.parametrize(("partitions", "devices"), [(4, 7), (9, 12)])
def test_more_partitions_than_reducers_are_refused_with_the_number_of_devices_it_takes(
    partitions, devices, small
):
    with pytest.raises(UsageError, match=f"needs at least {devices} devices.*this run has 6"):
        solve("sync", 6, partitions, small)
    with pytest.raises(ValueError, match=f"needs at least {devices} devices"):
        template.check_size(4, partitions)


@pytest.mark.parametrize("partitions", [0, -1])
def test_a_job_without_partitions_is_refused_before_it_starts(partitions, small):
    with pytest.raises(UsageError, match=f"PARTITIONS must be at least 1, not {partitions}$"):
        solve("sync", 6, partitions, small)


def test_a_derived_network_refuses_such_a_job_when_it_creates_the_client(small):
    settings = {**small, "NUMBER_OF_PARTITIONS": 0}
    options = {"devices": 6, "exercises": SOLUTIONS, "settings": settings}
    result = run(9, "BackupMapReduceNetwork", "sync", **options)
    assert "a job needs at least one partition, not 0" in result.failures[0].text
    assert result.failures[0].device == 0


def test_the_result_lines_say_what_came_out(small):
    result = solve("async", 7, 2, small)
    total = independent_count(small["BOOKS_FOLDER"]).total()
    assert f"Client 0: 7 books, {total} words" in result.output
    assert "Master 1: 3 mappers, 2 reducers, 2 of them finished" in result.output
    assert "fetched from 3 of 3 mappers" in result.output


SECOND_DEFINITIONS = """
NUMBER_OF_PARTITIONS = 3


class MapReduceWorker(MapReduceWorker):
    def print_result(self):
        print("Second worker", self.index, self.role.name)
"""


def test_definitions_below_the_template_replace_its_own(small, tmp_path):
    text = (EXERCISES / "exercise9.py").read_text("utf-8")
    (tmp_path / "exercise9.py").write_text(text + SECOND_DEFINITIONS, "utf-8")
    options = {"devices": 6, "exercises": tmp_path, "settings": small, "max_rounds": 5}
    result = run(9, "MapReduceNetwork", "sync", **options)
    assert "Second worker 2 MAPPER" in result.output
    assert "Second worker 3 REDUCER" in result.output
