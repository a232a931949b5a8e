"""Lecture 21: its operations, its opening example, and the run behind its captions."""

import io

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.visualization.sentences import to_plain_text
from lectures.lecture21_shards.store import INITIAL_VALUES, Operation
from tests.exercise_runs import SOLUTIONS, run
from tests.framework.command_line import command


@pytest.mark.parametrize(
    ("text", "values"),
    [
        ("get(b)", {"b": "B"}),
        ("append(e, a, 17)", {"e": "E17", "a": "A17"}),
        ("swap(a, c)", {"a": "C", "c": "A"}),
    ],
)
def test_operation_is_read_as_it_is_written(text, values):
    operation = Operation.parse(text)
    assert (str(operation), operation.apply(INITIAL_VALUES)) == (text, values)


def test_no_locks_is_not_serializable():
    result = run(21, "NoLocks", "async", devices=6, checks=("serializable",))
    assert [violation.property for violation in result.violations] == ["serializable"]


def test_verdict_of_a_search_leaves_out_the_timeline():
    output = command("explore", "--lecture", 21, "--algorithm", "NoLocks", "--devices", 6).out
    assert "|--" in output
    assert "|--" not in output.splitlines()[-1]


def test_a_single_group_never_leaves():
    assert run(21, "MovingShards", "async", solution=True, devices=4).failures == []


def test_captions_describe_the_recorded_run():
    steps = load_captioned_run(BUILTIN_COURSE[21]).steps
    assert to_plain_text(steps[19].sentence) == "Shard 0 cannot leave group 1 yet: key e is locked"


@pytest.mark.very_slow
def test_a_search_finds_no_second_result_of_the_solution():
    options = ("--algorithm", "FixedShards", "--set", "OPERATIONS=1", "--check", "same_result")
    solution = ("--lecture", 21, "--exercises", SOLUTIONS)
    answer = command("explore", *solution, *options, "--states", 20_000)
    assert "same_result is not violated" in answer.out


@pytest.mark.parametrize(
    ("requests", "text"),
    [
        ("leave 3\ngoto 60\nrequest 0 join 3\nrequest 0 move 1 3", "Group 3 has b: B"),
        ("leave 3\nrequest 0 join 3", "Group 3 has c: C"),
        ("leave 3\nrequest 0 join 2", "Controller 0: group 2 has not left"),
    ],
)
def test_a_request_right_after_another_meets_the_new_groups(requests, text, monkeypatch):
    typed = f"request 0 {requests}\ngoto 200\n"
    monkeypatch.setattr("sys.stdin", io.StringIO(typed))
    program = ("--exercises", SOLUTIONS, "--lecture", 21, "--algorithm", "MovingShards")
    output = command(*program, "--devices", 6, "--type", "stepping", "--live", "--no-gui").out
    assert text in output
    assert "does not take part" not in output
