"""A command that a report prints shows the failure that the report is about."""

import io
import json
import sys

import pytest

from emulators.api.suites import Submission
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.verdicts.single_case import grade_case
from tests.exercise_runs import SOLUTIONS
from tests.framework.command_line import command, words_of
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts

STEPS = ("--type", "stepping", "--no-gui")


@pytest.fixture(autouse=True)
def _exit_is_typed(monkeypatch):
    monkeypatch.setattr(sys, "stdin", io.StringIO("exit\n"))


def failed_with_a_command(lecture, folder):
    """Return the verdict on the first mutant of a lecture that has a run to show."""
    cases = {case.name: case for case in load_cases(lecture)}
    for mutant in load_mutants(lecture):
        runs = {"seeds": 1, "first": mutant.seed, "in_turns": True, "pages": False}
        submission = Submission(lecture, mutant.write(folder), out=folder / "out", **runs)
        verdict = grade_case(cases[mutant.caught_by[0]], submission)
        if verdict.evidence and verdict.evidence.replay:
            return verdict
    raise AssertionError("no report has a command")


@pytest.mark.slow
@pytest.mark.parametrize("lecture", list_lectures_with_suites())
def test_the_command_of_a_failed_case_shows_its_failure(lecture, tmp_path):
    verdict = failed_with_a_command(lecture, tmp_path)
    reason = verdict.happened_with_names.splitlines()[0]
    reason = reason.removeprefix("only a rule of the text is broken: ")
    for more in ((), STEPS):
        status, out, err = command(*words_of(verdict.evidence.replay)[2:], "--quiet", *more)
        assert status == 1
        assert (reason.rpartition(", at ")[0] if verdict.place else reason) in out + err


@pytest.mark.slow
def test_what_a_case_has_found_is_not_said_of_a_changed_program(tmp_path):
    verdict = failed_with_a_command(1, tmp_path)
    with (tmp_path / "exercise1.py").open("a") as file:
        file.write("\n# mended, perhaps\n")
    answer = json.loads(command(*words_of(verdict.evidence.replay)[2:], "--json").out)
    assert "the program has changed" in json.dumps(answer)


def test_the_replay_of_a_changed_program_names_the_former_failure(tmp_path):
    submission = handed_in(tmp_path, says="self.index", out=tmp_path / "out")
    replay = words_of(verdicts(submission)[0].evidence.replay)[2:]
    handed_in(tmp_path, says="self.index", then="print('here')")
    status, out, _ = command(*replay)
    assert status == 0
    assert "here" in out
    assert "was changed, this run failed: the devices say 0 and 1" in out.splitlines()[-1]


@pytest.mark.slow
@pytest.mark.parametrize("more", [(), STEPS], ids=["at once", "in steps"])
def test_the_replay_of_a_deadlock_that_a_search_has_found_fails(tmp_path, more):
    search = "explore --lecture 4 --algorithm Maekawa --devices 2 --entries 1 --record"
    command(*search.split(), tmp_path / "run.jsonl")
    status, out, _ = command("--replay", tmp_path / "run.jsonl", *more)
    assert (status, "eadlock" in out.splitlines()[-1]) == (1, True)


@pytest.mark.parametrize("more", [(), STEPS], ids=["at once", "in steps"])
def test_the_run_of_a_solution_is_replayed_with_that_solution(tmp_path, more):
    run = ("--lecture", 1, "--algorithm", "Gossip", "--seed", 1, "--exercises", SOLUTIONS)
    recorded = command(*run, "--record", tmp_path / "run.jsonl")
    replayed = command("--replay", tmp_path / "run.jsonl", *more)
    assert (replayed.status, replayed.out.splitlines()[-1]) == (0, recorded.out.splitlines()[-1])


def test_no_other_run_is_shown_for_a_program_that_is_not_in_the_course(tmp_path):
    folder = next(load_mutants(1)).write(tmp_path / "mine")
    command(
        "--lecture", 1, "--algorithm", "Gossip", "--exercises", folder, "--record", folder / "run"
    )
    status, out, err = command("--replay", folder / "run", *STEPS)
    assert (status, out) == (2, "")
    assert "name the recorded program with --exercises DIR" in err
