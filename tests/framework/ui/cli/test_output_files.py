"""An output replaces an earlier output of its kind, and no other file."""

from contextlib import closing
from pathlib import Path

import pytest

from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run_in_steps import in_steps
from emulators.execution.runs.stepping.bookmark_file import read_bookmarks
from emulators.execution.runs.stepping.bookmarks import Bookmark
from emulators.teaching.grading.mutants import load_mutants
from emulators.views.export.saved_run import save_run
from tests.framework.command_line import PING, command, in_one_process, refusal

GRADE = ("grade", "--lecture", 1, "--seeds", 1, "--no-require-all")
SWEEP = ("sweep", *PING, "--devices", "2,3", "--seeds", 1)
SHORT_SEARCH = ("explore", *PING, "--devices", 8, "--strategy", "bfs", "--states", 50)
REPORTS = [
    pytest.param((*PING, "--json"), id="json"),
    pytest.param((*GRADE, "--html"), id="html"),
    pytest.param((*GRADE, "--junit"), id="junit"),
    pytest.param((*SWEEP, "--csv"), id="csv"),
]


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def recording():
    command(*PING, "--record", "run.jsonl")
    return Path("run.jsonl")


def test_a_search_that_finds_nothing_keeps_the_saved_recording(recording):
    before = recording.read_bytes()
    assert "a single run was correct" in command(*SHORT_SEARCH, "--record", recording).out
    assert recording.read_bytes() == before


def test_a_counterexample_that_a_search_discards_is_not_recorded(recording):
    before = recording.read_bytes()
    template = ("--lecture", 1, "--algorithm", "Gossip")
    assert "not implemented yet" in command("explore", *template, "--record", recording).out
    assert recording.read_bytes() == before


def test_a_search_records_a_violation_that_only_its_ordinary_run_finds(recording):
    check = ("--check", "termination,all_received,message_budget=13")
    assert "--schedule" not in command(*SHORT_SEARCH, *check, "--record", recording).out
    replay = command("--replay", recording)
    assert replay.status == 1
    assert "8 devices" in replay.out


@pytest.mark.parametrize(
    "arguments", [*REPORTS, (*GRADE, "--gradescope"), ("explore", *PING, "--record")]
)
def test_an_output_does_not_replace_a_file_of_another_kind(arguments):
    notes = Path("notes.txt")
    notes.write_text("important")
    assert "notes.txt exists and is not a" in refusal(*arguments, notes)
    assert notes.read_text() == "important"


@pytest.mark.parametrize("platform", ["--gradescope", "--classroom", "--classroom50"])
def test_a_platform_finds_no_earlier_result_if_grading_is_refused(platform):
    result = Path("result.json")
    result.write_text('{"score": 100}')
    assert "no folder" in refusal(*GRADE, "--exercises", "deleted", platform, result)
    assert not result.exists()


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("arguments", REPORTS)
def test_a_report_replaces_an_earlier_one_whatever_its_suffix(arguments):
    Path("report.txt").touch()
    assert [in_one_process(*arguments, "report.txt").status for _ in range(2)] == [0, 0]


@pytest.mark.parametrize(
    ("arguments", "name", "text"),
    [
        ((*PING, "--json"), "work.ipynb", '{\n "cells": []\n}'),
        ((*GRADE, "--junit"), "figure.svg", '<?xml version="1.0"?>\n<svg/>'),
    ],
)
def test_a_report_does_not_replace_a_document_in_the_same_syntax(arguments, name, text):
    Path(name).write_text(text)
    assert f"{name} exists and is not a" in refusal(*arguments, name)


def test_json_does_not_replace_a_recording(recording):
    assert "is not a .json file" in refusal(*PING, "--json", recording)


def test_an_output_does_not_replace_an_input(recording):
    file = recording.rename("run.log")
    assert "named twice" in refusal("export", file, "--to", file.absolute())


@pytest.mark.very_slow
def test_stress_shrinks_a_recording_in_place():
    command("stress", *PING, "--faults", "loss", "--jobs", 1, "--record", "run.jsonl")
    assert command("stress", "--replay", "run.jsonl", "--record", "run.jsonl").status == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    "source",
    [
        ("--exercises", "class/ann", "--algorithm", "Gossip"),
        pytest.param(("--submissions", "class", "--again", "ann"), marks=pytest.mark.slow),
    ],
)
def test_grading_again_keeps_a_recording_with_bookmarks(source):
    (mutant,) = (mutant for mutant in load_mutants(1) if mutant.name == "stops_one_short")
    mutant.write(Path("class/ann"))
    arguments = ("grade", "--lecture", 1, "--seeds", 1, *source, "--jobs", 1)
    command(*arguments)
    file = min(Path().rglob("*.jsonl"))
    bookmarked = file.read_bytes().replace(b"{", b'{"bookmarks":[{"step":1}],', 1)
    file.write_bytes(bookmarked)
    command(*arguments)
    contents = [path.read_bytes() for path in file.parent.glob(f"{file.stem}*")]
    assert len(contents) == 2
    assert bookmarked in contents


def save_with_captions(*captions):
    """Save a new run once for each caption, which replaces the one before."""
    config, stepper = in_steps(RunConfig(lecture=0, algorithm="PingPong", seed=1))
    with closing(stepper):
        for caption in captions:
            stepper.bookmarks.put(Bookmark.at(stepper.branch, 0).with_caption(caption))
            save_run(config, stepper, "run.jsonl")


def read_captions():
    return {
        path.name: [bookmark.text for bookmark in read_bookmarks(path).bookmarks]
        for path in Path().glob("*.jsonl")
    }


def test_recording_over_bookmarks_keeps_a_copy_and_says_so(capfd):
    save_with_captions("mine")
    command(*PING, "--record", "run.jsonl")
    assert read_captions() == {"run.jsonl": [], "run-before1.jsonl": ["mine"]}
    assert "a copy is kept as run-before1.jsonl" in capfd.readouterr().err


def test_saving_over_the_bookmarks_of_another_run_keeps_a_copy():
    save_with_captions("Monday")
    save_with_captions("Tuesday")
    save_with_captions("Wednesday")
    assert read_captions() == {
        "run.jsonl": ["Wednesday"],
        "run-before1.jsonl": ["Monday"],
        "run-before2.jsonl": ["Tuesday"],
    }


def test_the_same_recording_is_copied_only_once():
    for _ in range(2):
        save_with_captions("mine")
        command(*PING, "--record", "run.jsonl")
    assert read_captions() == {"run.jsonl": [], "run-before1.jsonl": ["mine"]}


def test_saving_an_edited_caption_makes_no_copy():
    save_with_captions("draft", "final")
    assert read_captions() == {"run.jsonl": ["final"]}


def test_two_outputs_cannot_share_a_file():
    assert "named twice" in refusal(*PING, "--record", "run.json", "--json", "run.json")


def test_join_does_not_replace_a_part_that_is_spelled_differently(recording):
    assert "is a part" in refusal("join", recording.absolute(), recording)
