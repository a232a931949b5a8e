"""MapReduce: the counts of a run against an independent count."""

import os

import pytest

from emulators.execution.course.property_registry import available_properties
from emulators.MessageStub import MessageStub
from emulators.support.base.cannot_tell import Missing
from tests.framework.execution.properties.histories import Step, asked, device, verdict

pytestmark = pytest.mark.slow


class ClientJobStartMessage(MessageStub):
    """As in lecture 9."""


JOB: list[Step] = [("send", 0, 1, 1, {"filenames": ["a.txt", "b.txt"]}, ClientJobStartMessage)]


def of_original(folders):
    return available_properties(9, template="original")["word_counts"].make(folders)


@pytest.fixture
def judge(tmp_path):
    """Returns the verdict for result files with these lines."""
    (tmp_path / "a.txt").write_text("One word, two words!", encoding="utf-8")
    (tmp_path / "b.txt").write_text("words", encoding="utf-8")

    def judged(*results, more=()):
        names = []
        for number, lines in enumerate(results):
            names.append(f"counts-{number}")
            (tmp_path / names[-1]).write_text(lines, encoding="utf-8")
        folders = dict.fromkeys(("BOOKS_FOLDER", "RESULTS_FOLDER"), str(tmp_path))
        devices = [device(0, result_files=names), device(1)]
        return verdict(asked("word_counts", 9, **folders), [*JOB, *more], devices)

    return judged


def test_right_counts_in_any_files_are_right(judge):
    assert judge("one 1\ntwo 1", "word 1\nwords 2") == ""


@pytest.mark.parametrize(
    "text",
    [
        '{"One": 1, "two": 1, "word": 1, "words": 2}',
        "Counter({'words': 2, 'One': 1, 'two': 1, 'word': 1})",
        "one: 1\ntwo: 1\nword: 1\nwords: 2",
        "1 one\n1 two\n1 word\n2 words",
        "[('one', 1), ('two', 1), ('word', 1), ('words', 2)]",
    ],
)
def test_results_may_be_written_in_any_usual_way(text, judge):
    assert judge(text) == ""
    assert judge(text.replace("2", "3"))


def test_the_word_that_is_most_wrong_is_named(judge):
    assert judge("one 1\ntwo 1", "words 4") == (
        "the word 'words' is counted 4 times, but occurs 2 times; 2 of 4 words are wrong"
    )


def test_no_results_are_no_word_counts(judge):
    assert judge() == "the client has no results"


def test_a_client_that_asks_for_no_names_may_find_all_that_was_written(tmp_path, judge):
    judge()
    results = tmp_path / "results"
    results.mkdir()
    for name, lines, written in (
        ("new", "one 1\ntwo 1\nword 1\nwords 2", 4e9),
        ("old", "one 1", 1),
    ):
        (results / name).write_text(lines, encoding="utf-8")
        os.utime(results / name, (written, written))
    folders = {"BOOKS_FOLDER": str(tmp_path), "RESULTS_FOLDER": str(results)}
    assert verdict(of_original(folders), JOB, [device(0)]) == ""


def test_reducers_of_such_a_client_may_keep_their_counts_in_memory(tmp_path, judge):
    folders = {"BOOKS_FOLDER": str(tmp_path), "RESULTS_FOLDER": str(tmp_path / "results")}
    done: Step = ("send", 1, 0, 2, {}, type("ReducingDoneMessage", (MessageStub,), {}))
    for words in (2, 3):
        devices = [device(0), device(1, sums={"one": 1, "two": 1, "word": 1, "words": words})]
        wrong = verdict(of_original(folders), [*JOB, done], devices)
        assert ("'words' is counted 3 times" in wrong) if words == 3 else not wrong


def test_results_that_cannot_be_read_are_said_so(judge):
    assert judge("one").startswith("the results counts-0 cannot be read: ")


def test_results_under_another_name_cannot_be_judged():
    with pytest.raises(Missing, match="result_files"):
        verdict(asked("word_counts", 9), JOB, [device(0, files=["counts-0"])])
