"""A slip that would let a wrong program pass is a suite error, but unusual correct code is not."""

import re

import pytest

from emulators.execution.course.catalog import using_course
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.handout.suite_checks import check_own_solutions, find_weak_cases
from tests.framework.command_line import command

LOOP = "for run in runs(submission): "
RULE = "rule = story.hold(lambda message: True, 'all messages'); "
SOUND = "runs(submission).satisfy('termination')\n"


def check(line):
    return f"def check(run):\n    {line}\nruns(submission).satisfy(check)"


def story(line, checks=""):
    return f"def story(story):\n    {line}\nruns(submission, story=story).satisfy({checks})"


def invariant(expression):
    return f"submission.schedules(invariants=[lambda devices: {expression}]).satisfy()"


def method(line):
    return f"class Safe(Property):\n    def {line}\nruns(submission).satisfy(Safe)"


SLIPS = {
    "": "checks nothing",
    SOUND + "runs(submission)": "never made",
    SOUND + "later = submission.stress()": "never made",
    "submission.schedules()": "never made",
    "runs(submission).satisfy": "never makes them",
    SOUND + "runs(submission).satisfy()": "nothing to check",
    "runs(submission).satisfy(*[])": "nothing to check",
    "submission.with_defaults(seeds=1)\n" + SOUND: "changed copy",
    SOUND + "runs(submission).passes('all')": "answer of passes",
    SOUND + "return False": "what a case returns",
    "runs(submission).satisfy('all' and 'termination')": "commas",
    "assert runs(submission).satisfy('all')": "leave out the assert",
    SOUND + "yield": "cannot use yield",
    LOOP + "is_safe(run.devices)": "checks nothing",
    LOOP + "runs(submission).blame(run)": "not raised",
    LOOP + "Failed('no')": "not raised",
    LOOP + "assert (is_safe(run.devices), 'no')": "always true",
    LOOP + "assert is_safe(run.devices) or 'no'": "always true",
    LOOP + "assert is_safe": "always true",
    LOOP + "assert (device.largest > 0 for device in run.devices)": "iterator",
    check("run.devices[0].largest > 0, 'no'"): "write assert before it",
    check("run.wrong('no')"): "not used",
    check("return is_safe(run.devices)"): "must not return False",
    check("return not is_safe(run.devices)"): "must not return True",
    check("assert not list(run.trace.of('sent'))"): "did you mean 'send'",
    check("assert not list(run.messages('NumberMessage'))"): "not a kind of event",
    check("assert not list(run.messages(of='Numbers'))"): "did you mean NumberMessage",
    method("end(self, run): return is_safe(self.devices)"): "is ignored",
    method("on_recieve(self, event): assert False"): "did you mean on_receive",
    story("story.wait(5, until=is_safe)"): "demands nothing",
    story("story.wait(5)", "'largest_known'"): "properties about the end",
    story("yield story.expect(False, 'it holds')"): "cannot use yield",
    story("story.until(lambda devices: [False], 5, 'it holds')"): "all(…)",
    "def story(story): assert story.devices": "neither makes a run nor looks",
    "assert submission.with_defaults(seeds=1)": "neither makes a run nor looks",
    story(RULE + "story.until(lambda devices: rule, 1, 'it is lost')"): "rule is always true",
    story(RULE + "story.until(lambda devices: rule and 1, 1, 'it is')"): "rule is always true",
    story(RULE + "story.throughout(lambda devices: rule, 1, 'it is')"): "rule is always true",
    story(RULE + "story.expect(rule, 'it is lost')"): "rule is always true",
    story(RULE + "assert rule"): "rule is always true",
    invariant("[device.largest > 0 for device in devices]"): "all(…)",
    invariant("is_safe(devices) or 'no'"): "counts as true",
    "submission.schedules(states=3, invariants=['device[0].largets > 0']).satisfy()": "largets",
}


@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("body", SLIPS)
def test_a_slip_is_a_suite_error_with_its_line(example, body):
    example.write_case(body)
    verdict = example.grade("wrong")
    assert verdict.outcome is Outcome.SUITE_ERROR
    assert re.match(r"your suite, line 1\d of .*test_lecture42.py", verdict.happened)
    assert SLIPS[body] in verdict.happened


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "body",
    [
        check("return not is_safe(run.devices) and 'no'"),
        check("return None if run.wrong('only tried') else 'no'"),
        story("if not is_safe(story.devices): story.fail('no', 'yes')"),
        method("end(self, run): return not is_safe(self.devices) and self.violated('no')"),
        LOOP + "\n    if not is_safe(run.devices): raise Failed('no')",
        "spare = runs(submission)\n" + SOUND + "if submission.is_original: spare.satisfy('all')",
        "series = []\nseries.extend(map(runs, [submission]))\nseries[0].satisfy('all')",
        "if graded_run(runs(submission).configs[0]).failures: raise Failed('no')",
        SOUND + "runs(submission).satisfy(*[])",
        "runs(submission).satisfy('none')",
        "if 'import os' in submission.file.read_text(): raise Failed('no')",
        "assert not submission.constant('LIMIT', 0)",
        "assert submission.folder.is_dir()",
        story(RULE + "story.wait(1); rule and rule.end(); assert story.sent()"),
        check("method = run.devices[0].run; assert method"),
        SOUND
        + "class Late(Failed):\n    def __init__(self): super().__init__('no')\nprint(Late())",
        SOUND + "try: submission.runs()\nexcept LookupError: pass",
    ],
)
def test_a_correct_case_that_resembles_a_slip_passes_without_a_note(example, body):
    example.write_case(body)
    verdict = example.grade("right")
    assert (verdict.outcome, verdict.notes) == (Outcome.PASSED, ())


def test_a_message_class_of_the_solution_is_optional(example):
    with (example.folder / "tests/solutions/exercise42.py").open("a") as solution:
        solution.write("class Numbers(MessageStub): pass")
    example.write_case(check("assert not list(run.messages(of='Numbers'))"))
    assert example.grade("right").outcome is Outcome.PASSED


def test_a_property_that_a_story_cuts_off_gets_a_note(example):
    example.write_case(story("assert story.devices; story.wait(5)", "'largest_known'"))
    [note] = example.grade("wrong").notes
    assert "before largest_known was checked" in note


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("options", ["", "story=lambda story: story.wait(0)"])
@pytest.mark.parametrize(
    ("program", "outcome"),
    [
        ("exercises", Outcome.NOT_YET_IMPLEMENTED),
        ("unwritten", Outcome.NOT_YET_IMPLEMENTED),
        ("silent", Outcome.FAILED),
        ("right", Outcome.PASSED),
    ],
)
def test_a_search_treats_missing_work_as_runs_do(example, options, program, outcome):
    example.write_case(f"submission.schedules({options}).satisfy('nothing_invented')")
    assert example.grade(program).outcome is outcome


def test_a_test_without_the_decorator_is_refused(example):
    example.write_case(SOUND, above="def test_other(submission): pass")
    answer = command(
        "grade", "--course", example.folder, "--lecture", 42, "--out", example.folder / "out"
    )
    assert (answer.status, "test_other has no @case" in answer.err) == (2, True)


def test_a_case_with_another_parameter_is_a_suite_error(example):
    example.write_case(SOUND)
    example.suite.write_text(example.suite.read_text().replace("it(submission", "it(submission, n"))
    assert "takes only the submission" in example.grade("right").happened


@pytest.mark.parametrize(
    ("body", "warning"),
    [
        (LOOP + "pass\nassert is_safe(run.devices)", "checks only the last run"),
        (check("assert not list(run.messages(of='NumMsg'))"), "has a message class NumMsg"),
        (
            story("story.hold(lambda message: False, 'votes'); story.wait(1)", "'all'"),
            "hits nothing",
        ),
    ],
)
def test_a_handout_warns_of_a_likely_slip(example, body, warning):
    example.write_case(body)
    with using_course(example.folder):
        assert warning in next(find_weak_cases(check_own_solutions([42])))


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("program", ["tests/solutions", "right"])
@pytest.mark.parametrize(
    "fault",
    [
        "crash()",
        "restart()",
        "repeat([], 'the votes')",
        "lose(lambda message: False, 'the votes')",
        "crash_after(lambda message: False, 'a vote')",
        "set_latency(1, which=lambda message: False, what='the votes')",
    ],
)
def test_a_fault_that_hits_nothing_gets_a_warning(example, fault, program):
    example.write_case(story(f"story.{fault}; story.wait(1); assert story.sent()"))
    [note] = example.grade(program).notes
    assert re.search(r"story\.\w+ in line 1\d of test_lecture42.py hits nothing", note)


def test_a_fault_that_hits_the_solution_gets_no_warning(example):
    faults = "story.hold(lambda message: message.number > 0, 'the numbers'); story.wait(1)"
    example.write_case(story(f"{faults}; assert story.sent()"))
    file = example.folder / "right/exercise42.py"
    file.write_text(file.read_text().replace(", self.number)", ", 0)"))
    verdict = example.grade("right")
    assert (verdict.outcome, verdict.notes) == (Outcome.PASSED, ())


def test_a_rule_that_lasts_into_a_search_gets_no_warning(example):
    example.write_case("""
        def story(story):
            story.wait(1)
            story.lose(lambda message: True, "all later messages")
        submission.schedules(story=story).satisfy("nothing_invented")""")
    assert example.grade("tests/solutions").notes == ()


def test_victims_that_the_solution_lacks_are_a_suite_error(example):
    example.write_case("submission.stress(runs=1, victims=('Server',)).satisfy()")
    assert example.grade("right").outcome is Outcome.SUITE_ERROR


def test_victims_that_only_a_submission_lacks_leave_it_untested(example):
    example.write_case("submission.stress(runs=1, victims=('Base',)).satisfy()")
    solution = example.folder / "tests/solutions/exercise42.py"
    with_base = "class Base(Device): ...\nclass Largest(Base):"
    solution.write_text(solution.read_text("utf-8").replace("class Largest(Device):", with_base))
    assert example.grade("right").outcome is Outcome.COULD_NOT_RUN


def test_a_message_class_that_only_students_may_add_gets_a_note(example):
    example.write_case(check("assert not list(run.messages(of='AckMessage'))"))
    [note] = example.grade("right").notes
    assert "has a message class AckMessage" in note


def test_a_condition_with_a_sanity_check_still_has_to_return_true(example):
    example.write_case("""
        def is_positive(devices):
            for device in devices:
                assert device.index >= 0
                if device.largest > 0:
                    return True
        def story(story):
            story.wait(5)
            story.until(is_positive, 1, "a number is positive")
        runs(submission, story=story).satisfy()""")
    assert example.grade("wrong").outcome is Outcome.FAILED


def test_a_condition_may_return_early_and_assert_in_its_else(example):
    example.write_case("""
        def holds(devices):
            if not devices:
                return True
            else:
                assert is_safe(devices)
        runs(submission, story=lambda story: story.until(holds, 5, "it holds")).satisfy()""")
    assert example.grade("right").outcome is Outcome.PASSED
