"""A case passes only for what was looked at, and its verdict says what that was."""

import pytest

from emulators.api.suites import case
from emulators.engine.inspection.tolerant_readers import required
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.outcome import Outcome
from tests.framework.teaching.grading.small_submissions import CASES, GREETER, handed_in, verdicts


def verdict_of(submission, *judgements, each=False, **options):
    @case("PingPong", hint="the hint of the case")
    def test_it(submission):
        """It is right."""
        runs = submission.runs(devices=(2, 3), seeds=1, types=("sync",), **options)
        runs.satisfy(*judgements, each=each)

    return verdicts(submission, get_cases(test_it))[0]


def idle(run):
    return run.nothing_to_judge("no device has voted")


def content(run):
    return None


def test_a_pass_says_which_runs_were_made(tmp_path):
    assert verdicts(handed_in(tmp_path))[0].looked_at == "8 runs, sync and async, 2 to 3 devices"


@pytest.mark.parametrize("judgement", [idle, "mutual_exclusion"])
def test_a_case_with_nothing_to_judge_does_not_pass(judgement, tmp_path):
    verdict = verdict_of(handed_in(tmp_path), judgement)
    assert verdict.outcome is Outcome.COULD_NOT_RUN
    assert verdict.happened.startswith("nothing to check: no device has")


def test_a_pass_names_the_judgement_that_had_nothing_to_judge(tmp_path):
    verdict = verdict_of(handed_in(tmp_path), content, idle)
    assert verdict.outcome is Outcome.PASSED
    assert verdict.looked_at.endswith("nothing to check: idle (no device has voted)")


def test_a_case_may_demand_that_each_judgement_has_something_to_judge(tmp_path):
    verdict = verdict_of(handed_in(tmp_path), content, idle, each=True)
    assert verdict.outcome is Outcome.COULD_NOT_RUN


def test_a_pass_names_who_was_exempt_and_why(tmp_path):
    verdict = verdict_of(handed_in(tmp_path), lambda run: run.exempt(1, "it is switched off"))
    assert verdict.looked_at.endswith("left out in some runs: device 1 (it is switched off)")


def test_a_missing_attribute_is_named_and_is_no_failure(tmp_path):
    verdict = verdict_of(handed_in(tmp_path), lambda run: required(run.devices[0], "votes"))
    assert verdict.outcome is Outcome.COULD_NOT_RUN
    assert verdict.happened.startswith("PingPong has no attribute votes, which the grader reads")


def test_the_hint_of_a_case_does_not_stand_beside_an_exception(tmp_path):
    verdict = verdict_of(handed_in(tmp_path, then="1 / 0"), content)
    assert (verdict.outcome, "hint of the case" in verdict.hint) == (Outcome.FAILED, False)


def named(name, says):
    return GREETER.format(then="pass", says=says).replace("PingPong", name)


def test_an_own_class_stands_for_a_missing_one_by_what_it_does(tmp_path):
    source = named("MyPingPong", "self.index") + named("Unrelated", "7")
    assert [verdict.points for verdict in verdicts(handed_in(tmp_path, source=source), CASES)] == [
        2,
        1,
    ]


@pytest.mark.parametrize(
    ("part", "outcome"),
    [("PingPong.run", Outcome.FAILED), ("run", Outcome.PASSED), ("PingPong.other", Outcome.PASSED)],
)
def test_an_exception_alone_fails_a_case_that_names_class_and_method(part, outcome, tmp_path):
    @case("PingPong", parts=(part,))
    def test_it(submission):
        """It is right."""
        submission.runs(devices=(2,), seeds=1).satisfy(content)

    (verdict,) = verdicts(handed_in(tmp_path, then="1 / 0"), get_cases(test_it))
    assert verdict.outcome is outcome
