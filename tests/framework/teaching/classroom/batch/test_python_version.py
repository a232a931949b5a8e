"""A class is graded only on a Python that knows every feature, so a syntax error is final."""

import sys
from dataclasses import replace

import pytest

from emulators.teaching.classroom.batch import sandbox
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from tests.framework.command_line import command, refusal
from tests.framework.teaching.classroom.batch.cheating_submissions import entry, outcomes, words


@pytest.fixture
def old_python(monkeypatch, tmp_path):
    monkeypatch.setattr(sandbox, "MIN_PYTHON_VERSION", (3, 99))
    monkeypatch.chdir(tmp_path)
    entry().write(tmp_path / "class" / "ida")


@pytest.mark.usefixtures("old_python")
@pytest.mark.parametrize(
    "options",
    [
        ("--submissions", "class"),
        ("--exercises", "class/ida", "--gradescope", "results.json"),
        ("--exercises", "class/ida", "--classroom50", "result.json"),
    ],
)
def test_an_old_python_gives_no_grade(options, tmp_path):
    assert "3.99" in refusal("grade", "--lecture", 1, *options)
    assert [path.name for path in tmp_path.iterdir()] == ["class"]


@pytest.mark.usefixtures("old_python")
def test_an_old_python_still_grades_at_home():
    options = ("--exercises", "class/ida", "--algorithm", "Gossip", "--seeds", 1, "--jobs", 1)
    assert command("grade", "--lecture", 1, *options).status == 0


@pytest.mark.usefixtures("old_python")
def test_an_old_python_of_a_cluster_gives_no_grade():
    assert grade_in_isolation(GradingJob(1, entry())).trouble


@pytest.mark.very_slow
@pytest.mark.skipif(sys.version_info < (3, 15), reason="the program needs Python 3.15")
def test_new_features_earn_their_points():
    program = entry(at_load="lazy import json\nflat = [*row for row in frozendict(ab=1)]")
    record = grade_in_isolation(GradingJob(1, program, seeds=1, names=(("Gossip", "Gossip"),)))
    assert outcomes(record) == {"passed"}


@pytest.mark.very_slow
def test_syntax_error_in_a_helper_that_run_imports_is_the_students():
    program = entry(in_run="import helper")
    program = replace(program, files=(*program.files, ("helper.py", b"def broken(:")))
    record = grade_in_isolation(GradingJob(1, program, seeds=1, names=(("Gossip", "Gossip"),)))
    assert (record.trouble, record.needs_a_look) == ("", False)
    assert "failed" in outcomes(record)
    assert "helper.py" in words(record)
