"""A failed `assert` about a run is the program's failure, and any other is the suite's."""

import pytest

from emulators.execution.properties.assert_rewriting import compile_with_assertions
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.handout.hidden_cases import remove_hidden_cases
from tests.framework.command_line import command, process

PLACES = {
    "loop": """
        for run in runs(submission):
            devices = run.devices
            assert devices[0].largest > 0""",
    "first run": "assert runs(submission).first_run().devices[0].largest > 0",
    "all": "assert all(run.devices[0].largest > 0 for run in runs(submission))",
    "list of runs": """
        for run in list(runs(submission)):
            for device in run.devices:
                assert device.largest > 0""",
    "check": """
        def check(run):
            assert run.devices[0].largest > 0
        runs(submission).satisfy(check)""",
    "end": """
        class Positive(Property):
            def end(self, run):
                assert self.device[0].largest > 0
        submission.stress(runs=2).satisfy(Positive)""",
    "direct handler": """
        class Positive(Property):
            events_only = True
            def on_change(self, event):
                assert self.device[0].largest > 0
        runs(submission).satisfy(Positive)""",
    "story": """
        def story(story):
            story.wait(5)
            assert story.device(0).largest > 0
        runs(submission, story=story).satisfy()""",
    "condition of a story": """
        def check(devices):
            assert devices[0].largest > 0
        runs(submission, story=lambda story: story.throughout(check, 5, "it holds")).satisfy()""",
    "invariant": """
        def check(devices):
            assert devices[0].largest > 0
        submission.schedules(invariants=[lambda devices: check(devices)]).satisfy()""",
}


@pytest.mark.slow
@pytest.mark.parametrize("place", PLACES)
def test_a_failed_assert_has_its_values_a_recording_and_an_explanation(example, place):
    example.write_case(PLACES[place])
    assert example.grade("right").outcome is Outcome.PASSED
    verdict = example.grade("wrong")
    assert verdict.outcome is Outcome.FAILED
    assert verdict.happened.endswith("` is false for device 0: -1 > 0")
    assert verdict.evidence.recording.is_file()
    assert "self.largest = -1" in "\n".join(verdict.evidence.lines)


@pytest.mark.slow
@pytest.mark.parametrize("series", ["runs()", "stress(runs=2)", "schedules()"])
@pytest.mark.parametrize(
    ("name", "message"), [("nothing_invented", "invents -1"), ("largest_known", "ends with -1")]
)
def test_a_declared_property_asserts_in_any_series(example, series, name, message):
    example.write_case(f"submission.{series}.satisfy({name!r})")
    verdict = example.grade("wrong")
    assert (verdict.outcome, message in verdict.happened) == (Outcome.FAILED, True)


@pytest.mark.parametrize(
    ("condition", "values"),
    [
        ("x + 1 <= len(items) < 9", "4 <= 2 < 9"),
        ("x < 0 and items[5]", "3 < 0 and items[5]"),
        ("not items", "not [1, 2]"),
        ("isinstance(x, str)", "isinstance(3, str)"),
        ("all(item < 2 and item * x for item in items)", "2 < 2 and item * x"),
        ("items.pop() == items.pop()", "2 == 1"),
    ],
)
def test_a_condition_is_evaluated_once_and_shown_with_its_values(condition, values):
    source = f"def check(x, items):\n    assert {condition}\ncheck(3, [1, 2])"
    with pytest.raises(AssertionError) as failure:
        exec(compile_with_assertions(source, "suite.py"), {})
    assert str(failure.value).endswith(f"is false: {values}")


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "body",
    [
        "assert 1 == 2",
        "runs(submission).satisfy('termination')\nassert 1 == 2",
        "for run in runs(submission):\n    pass\nassert 1 == 2",
        "runs(submission).first_run()\nassert 1 == 2",
        "for run in runs(submission):\n    break\nassert 1 == 2",
        "runs(submission).first_run()\nwith submission.only_a_rule():\n    assert 1 == 2",
        "class P(Property):\n    def begin(self, n): assert 1 == 2\nruns(submission).satisfy(P)",
    ],
)
def test_an_assert_about_no_run_is_a_suite_error(example, body):
    example.write_case(body)
    assert example.grade("wrong").outcome is Outcome.SUITE_ERROR


def test_an_assert_of_the_framework_is_not_held_against_the_program(example):
    example.write_case(
        "series = runs(submission)\nfor run in series: assert series.retell_story(run, 0)"
    )
    assert example.grade("right").outcome is Outcome.SUITE_ERROR


def test_an_assert_that_compares_runs_fails_without_a_run_to_show(example):
    example.write_case("assert sum(run.devices[0].largest for run in runs(submission)) > 0")
    verdict = example.grade("wrong")
    assert (verdict.outcome, verdict.evidence) == (Outcome.FAILED, None)


def test_the_run_of_the_loop_is_shown_rather_than_its_baseline(example):
    example.write_case("""
        base = runs(submission).first_run()
        for run in runs(submission, devices=(5,)):
            sent = run.statistics.sent
            assert sent <= base.statistics.sent""")
    assert "5 devices" in example.grade("right").evidence.run


def test_a_story_can_wait_until_an_assert_holds(example):
    example.write_case("""
        def agree(devices):
            assert len({device.largest for device in devices}) == 1
        runs(submission, story=lambda story: story.until(agree, 5, "all agree")).satisfy()""")
    assert example.grade("right").outcome is Outcome.PASSED


@pytest.mark.very_slow
def test_the_sandbox_does_not_blame_a_program_for_what_a_handler_does(
    example, tmp_path, monkeypatch
):
    example.write_case("""
        class Old(Property):
            def on_send(self, event):
                return event.device < 0 and self.violated("never")
        class New(Property):
            def on_send(self, event):
                assert event.device == 0
        submission.runs().satisfy(Old, New)""")
    result = grade_in_a_class(example, tmp_path, monkeypatch)
    assert ("1 == 0" in result, "not allowed" in result) == (True, False)


def grade_in_a_class(example, folder, monkeypatch):
    monkeypatch.chdir(folder)
    (folder / "class").mkdir()
    (example.folder / "wrong").rename(folder / "class/ann")
    command("grade", "--course", example.folder, "--lecture", 42, "--submissions", "class")
    return (folder / "grades.results/ann.json").read_text("utf-8") + (
        folder / "grades.csv"
    ).read_text("utf-8")


def test_an_assert_can_be_only_a_rule(example):
    example.write_case("""
        with submission.only_a_rule():
            for run in runs(submission):
                assert is_safe(run.devices)""")
    assert example.grade("wrong").points == 0.75


def test_a_silent_program_does_not_pass_a_loop(example):
    example.write_case(PLACES["loop"])
    assert example.grade("silent").happened == "no device sends a message"


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("program", "reason"), [("wrong", "invents -1"), ("asserting", "AssertionError")]
)
def test_asserts_count_when_python_optimizes(example, program, reason):
    options = [f"--course={example.folder}", f"--exercises={example.folder / program}"]
    done = process(
        "-O",
        "exercise_runner.py",
        "grade",
        "--lecture=42",
        *options,
        f"--out={example.folder / 'out'}",
    )
    assert (done.returncode, reason in done.stdout) == (1, True)


@pytest.mark.very_slow
@pytest.mark.parametrize("place", ["loop", "direct handler", "condition of a story", "invariant"])
def test_a_class_gets_the_same_reason(example, place, tmp_path, monkeypatch):
    example.write_case(PLACES[place])
    assert "is false for device 0: -1 > 0" in grade_in_a_class(example, tmp_path, monkeypatch)


@pytest.mark.slow
@pytest.mark.parametrize("program", ["overwriting", "constant"])
def test_the_example_gives_nothing_for_overwritten_inputs(example, program):
    assert example.grade(program).outcome is Outcome.FAILED


SHARED_STEP = """
    @every_case
    def shared(submission):
        yield submission.with_defaults(devices=(4,), seeds=1)
        assert is_safe(runs(submission).first_run().devices), "it is unsafe"
"""
FOUR_DEVICES = "for run in submission.runs(): assert len(run.devices) == 4"


def test_a_shared_step_prepares_each_case_and_checks_after_it(example):
    example.write_case(FOUR_DEVICES, above=SHARED_STEP)
    assert example.grade("right").outcome is Outcome.PASSED
    assert example.grade("wrong").happened == "it is unsafe"


def test_a_case_can_do_without_a_shared_step(example):
    example.write_case("runs(submission).satisfy('none')", SHARED_STEP, ", without=[shared]")
    assert example.grade("wrong").outcome is Outcome.PASSED


def test_a_shared_step_does_not_make_up_for_an_empty_case(example):
    example.write_case("", above=SHARED_STEP)
    assert example.grade("right").outcome is Outcome.SUITE_ERROR


def test_students_get_a_shared_step_that_only_a_hidden_case_names(example):
    example.write_case(FOUR_DEVICES, SHARED_STEP, ", hidden=True, without=[shared]")
    assert b"def shared" in remove_hidden_cases(example.suite)
