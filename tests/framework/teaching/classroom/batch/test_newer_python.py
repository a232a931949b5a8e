"""A file that only a newer Python may load needs a look, and any other syntax error is final."""

import json
import sys
from dataclasses import replace

import pytest

from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.teaching.classroom.batch.newer_python import find_error_of_older_python
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.gradebook.rows import compose_note
from tests.framework.command_line import command
from tests.framework.teaching.classroom.batch.cheating_submissions import entry, outcomes, words

NEW_CODE = [
    ((3, 15), "lazy import json"),
    ((3, 15), "flat = [*row for row in rows]"),
]
MISTAKES = [
    "def broken(:",
    'print(f"hi {1}"',
    'def run():\n"""Not indented."""',
    'if x == "t"\n    pass',
    "x = = 1  # type of x",
    "\0",
    "(" * 999,
    'print("at time t", t',
]
needs_older_python = pytest.mark.skipif(sys.version_info >= (3, 15), reason="none newer is known")


def find(source, load_error="helper.py, line 1: invalid syntax"):
    submission = Entry("somebody", (("helper.py", source.encode()),))
    record = GradingRecord("somebody", "", 1, "", load_error=load_error)
    return find_error_of_older_python(submission, record)


def grade_with_late_helper(source):
    submission = entry(in_run="import helper")
    submission = replace(submission, files=(*submission.files, ("helper.py", source)))
    return grade_in_isolation(GradingJob(1, submission, seeds=1, names=(("Gossip", "Gossip"),)))


@pytest.mark.parametrize(("version", "source"), NEW_CODE)
def test_new_code_is_found_only_by_an_older_python(version, source):
    assert (find(source) is not None) == (sys.version_info < version)


@pytest.mark.parametrize("source", MISTAKES, ids=range(len(MISTAKES)))
def test_mistakes_are_not_taken_for_new_code(source):
    assert find(source) is None


def test_new_code_is_ignored_in_a_file_that_no_error_names():
    assert find("lazy import json", load_error="exercise1.py, line 1: invalid syntax") is None


@pytest.mark.slow
@needs_older_python
def test_new_syntax_needs_a_look_and_keeps_its_error():
    note = compose_note(grade_in_isolation(GradingJob(1, entry(at_load="lazy import json"), 1)))
    assert note.startswith("needs a look: exercise1.py, line ")
    assert "invalid syntax; it may need a newer Python" in note


@pytest.mark.slow
@needs_older_python
def test_new_syntax_in_a_helper_that_run_imports_needs_a_look():
    assert compose_note(grade_with_late_helper(b"lazy import json")).startswith("needs a look: ")


@pytest.mark.slow
def test_syntax_error_in_a_helper_that_run_imports_is_the_students():
    record = grade_with_late_helper(b"def broken(:")
    assert (record.trouble, record.needs_a_look) == ("", False)
    assert "failed" in outcomes(record)
    assert "helper.py" in words(record)


@pytest.mark.slow
@needs_older_python
def test_autograder_says_that_new_syntax_needs_a_look(tmp_path):
    entry(at_load="lazy import json").write(tmp_path / "in")
    results = tmp_path / "results.json"
    command("grade", "--lecture", 1, "--exercises", tmp_path / "in", "--gradescope", results)
    assert "may need a newer Python" in json.loads(results.read_text("utf-8"))["output"]
