"""In a class a failed run is traced in the sandbox, and nothing that happens then costs a grade."""

import json

import pytest

from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.batch.sandbox import ProcessLimits
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.batch.worker_answer import read_answer
from tests.framework.ui.website.conftest import course  # noqa: F401

SUITE = '''
import os, threading
from emulators.api.suites import case
from emulators.teaching.grading.outcome import Evidence, Failed

def trace():
    {trace}

@case("Largest")
def test_first(submission):
    """It fails."""
    raise Failed("wrong", evidence=Evidence("a run", trace=trace))

@case("Largest")
def test_second(submission):
    """It passes."""
    assert submission.has("Largest")
'''
MISHAPS = {
    "hangs": ("threading.Event().wait()", ProcessLimits(patience=0.02)),
    "ends the process": ("os._exit(3)", ProcessLimits()),
    "raises": ("raise MemoryError", ProcessLimits()),
    "uses up the processor time": ("sum(range(10**13))", ProcessLimits(cpu=3)),
}
LINE = {"file": "exercise1.py", "line": 3, "function": "run", "code": "x = 1"}


@pytest.mark.very_slow
@pytest.mark.parametrize("mishap", MISHAPS)
def test_a_tracing_that_goes_wrong_costs_no_grade(course, mishap):  # noqa: F811
    trace, limits = MISHAPS[mishap]
    (course / "tests/lectures/test_lecture42.py").write_text(SUITE.format(trace=trace))
    files = (("exercise42.py", (course / "tests/solutions/exercise42.py").read_bytes()),)
    record = grade_in_isolation(GradingJob(42, Entry("somebody", files), limits=limits))
    assert (record.problem, record.trouble, record.done) == ("", "", True)
    assert [verdict["outcome"] for verdict in record.verdicts] == ["failed", "passed"]
    assert record.verdicts[0]["why"]["problem"] != ""


def after_the_end(folder, *lines):
    """The record of a process that has one failed case, and writes some lines when it is done."""
    verdict = {
        "name": "first",
        "outcome": "failed",
        "evidence": {"events": []},
        "why": {"lines": []},
    }
    told = [("secret", "verdict", verdict), ("secret", "done", None), *lines]
    record = GradingRecord("somebody", "", 1, "")
    read_answer("\n".join(map(json.dumps, told)).encode(), "secret", record, folder)
    return record


@pytest.mark.parametrize(
    "line",
    [
        "no answer",
        ("secret", "verdict", {"name": "second", "outcome": "passed"}),
        ("secret", "tampered", ["print"]),
        ("wrong", "why", ("first", {"lines": [LINE]})),
        ("secret", "why", None),
        ("secret", "why", ("second", {"lines": [LINE]})),
        ("secret", "why", ("first", {"lines": [{**LINE, "line": "three"}]})),
        ("secret", "why", ("first", {"sentence": "\ud800"})),
    ],
)
def test_after_the_last_verdict_only_a_chain_is_taken(tmp_path, line):
    assert after_the_end(tmp_path, line) == after_the_end(tmp_path)


@pytest.mark.slow
def test_a_chain_is_bounded_and_legible(tmp_path):
    lines = [{**LINE, "code": "\x1b[2J\n" * 1_000}] * 300
    step = {"text": "It starts.", "lines": [0, 299, -1], "printed": ["\x1b[2J\n" * 1_000] * 300}
    why = {"steps": [step], "lines": lines}
    (verdict,) = after_the_end(tmp_path, ("secret", "why", ("first", why))).verdicts
    assert len(verdict["why"]["lines"]) == len(verdict["why"]["steps"][0]["printed"]) == 200
    assert all(line.isprintable() and len(line) < 1000 for line in verdict["evidence"]["events"])
