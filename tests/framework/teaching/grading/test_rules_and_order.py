"""One bug costs its own points: broken rules, and cases that build on a failed one."""

import io

import pytest

from emulators.api.lectures import Property
from emulators.api.suites import case
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.causes import group_by_cause
from emulators.teaching.grading.reports.course_platforms import build_classroom50_result
from emulators.teaching.grading.reports.json_report import serialize_verdict
from emulators.teaching.grading.reports.terminal_layout import format_failures_and_total
from tests.framework.teaching.grading.small_submissions import handed_in, report, verdicts


def holds(run):
    """It holds."""


def rule(run):
    """The rule is followed."""
    return "the rule is not followed"


def guarantee(run):
    """The guarantee is kept."""
    return "the guarantee is not kept"


def checking(*checks, name="first", rules=(), **options):
    def judge(submission):
        """A sentence."""
        submission.runs(devices=(2,), seeds=1).satisfy(*checks, rules=rules)

    judge.__name__ = f"test_{name}"
    return case("PingPong", points=2, **options)(judge)


def suite_of(*functions):
    return [made for function in functions for made in get_cases(function)]


def graded(folder, *functions, **options):
    return verdicts(handed_in(folder, **options), suite_of(*functions))


def test_a_case_that_breaks_only_a_rule_keeps_three_quarters_and_says_so(tmp_path):
    (verdict,) = graded(tmp_path, checking(holds, rules=[rule]))
    assert (verdict.outcome, verdict.points) == (Outcome.FAILED, 1.5)
    assert verdict.happened == "only a rule of the text is broken: the rule is not followed"


def test_a_rule_that_is_followed_costs_nothing(tmp_path):
    (verdict,) = graded(tmp_path, checking(holds, rules=[holds]))
    assert verdict.points == 2


def test_a_broken_rule_does_not_hide_a_broken_guarantee(tmp_path):
    (verdict,) = graded(tmp_path, checking(guarantee, rules=[rule]))
    assert (verdict.points, verdict.happened) == (0, "the rule is not followed")
    assert verdict.details == (
        "A guarantee is broken too, in this run or another: the guarantee is not kept",
    )


def test_a_guarantee_that_fails_for_the_same_reason_does_not_repeat_it(tmp_path):
    (verdict,) = graded(tmp_path, checking(guarantee, rules=[guarantee]))
    assert (verdict.points, verdict.happened) == (0, "the guarantee is not kept")
    assert verdict.details == ("This also breaks a guarantee.",)


def test_the_recording_of_a_broken_rule_is_not_replaced_by_that_of_the_guarantee(tmp_path):
    (verdict,) = graded(tmp_path, checking(guarantee, rules=[rule]), out=tmp_path)
    assert "the rule is not followed" in verdict.evidence.recording.read_text(encoding="utf-8")


def test_a_rule_with_nothing_to_judge_costs_nothing(tmp_path):
    def judge(submission):
        """A sentence."""
        runs = submission.runs(devices=(2,), seeds=1)
        runs.satisfy(holds, rules=[lambda run: run.nothing_to_judge("no votes")], each=True)

    assert graded(tmp_path, case("PingPong")(judge))[0].points == 1


def test_a_property_can_be_a_rule_under_its_name(tmp_path):
    waits = "self.medium.receive_all(); self.medium.wait_for_message()"
    (verdict,) = graded(tmp_path, checking(holds, rules=["termination"]), then=waits)
    assert verdict.only_rule


@case("PingPong")
def test_with_a_block(submission):
    """A sentence."""
    with submission.only_a_rule():
        submission.runs(devices=(2,), seeds=1).satisfy(guarantee)


BLOCK = test_with_a_block
del test_with_a_block


def test_a_block_does_not_claim_that_the_guarantees_have_held(tmp_path):
    (verdict,) = graded(tmp_path, BLOCK)
    assert verdict.details == ("The case keeps three quarters of its points.",)


def test_the_reason_of_a_block_is_shown_even_after_another_broken_rule(tmp_path):
    def judge(submission):
        """A sentence."""
        runs = submission.runs(devices=(2,), seeds=1)
        runs.satisfy(holds, rules=[rule])
        with submission.only_a_rule(because="it is rare"):
            runs.satisfy(guarantee)

    (verdict,) = graded(tmp_path, case("PingPong")(judge))
    assert verdict.details == ("The case keeps three quarters of its points, because it is rare.",)
    assert "only a rule" not in verdict.happened


@pytest.mark.parametrize(("then", "points"), [("pass", 0.75), ("1 / 0", 0)])
def test_a_failure_in_a_block_is_only_a_rule_unless_a_device_fails(then, points, tmp_path):
    (verdict,) = graded(tmp_path, BLOCK, then=then)
    assert verdict.points == points


def test_a_broken_rule_does_not_keep_a_case_that_needs_it_from_running(tmp_path):
    first = checking(holds, rules=[rule])
    _, second = graded(tmp_path, first, checking(holds, name="second", needs=[first]))
    assert second.points == 2


def test_a_broken_guarantee_is_not_counted_as_a_consequence_of_a_broken_rule(tmp_path):
    first = checking(holds, rules=[rule])
    found = graded(tmp_path, first, checking(guarantee, name="second", after=[first]))
    assert len(group_by_cause(found)) == 2


def test_a_case_after_a_failed_one_earns_its_points(tmp_path):
    first = checking(guarantee)
    _, second = graded(tmp_path, first, checking(holds, name="second", after=[first]))
    assert second.points == 2


def test_a_case_that_needs_a_failed_one_does_not_run(tmp_path):
    first = checking(guarantee)
    _, second = graded(tmp_path, first, checking(holds, name="second", needs=[first]))
    assert (second.outcome, second.points) == (Outcome.COULD_NOT_RUN, 0)


def test_cases_that_fail_after_a_failed_one_are_reported_as_one_failure(tmp_path):
    first = checking(guarantee)
    second = checking(holds, name="second", after=[first])
    third = checking(rule, name="third", after=[second])
    found = report(handed_in(tmp_path), suite_of(first, second, third))
    text = "\n".join(format_failures_and_total(found, io.StringIO()))
    assert found.verdicts[2].outcome is Outcome.FAILED
    assert text.count("FAILED") == 1
    assert "1 more case fails too" in text


@pytest.mark.slow
def test_a_stored_result_keeps_the_points_and_the_cause_of_each_case(tmp_path):
    first = checking(holds, rules=[rule])
    cases = suite_of(first, checking(guarantee, name="second"))
    cases += suite_of(checking(holds, name="third", rules=[guarantee], after=[first]))
    stored = [
        {**serialize_verdict(verdict), "seconds": 0}
        for verdict in verdicts(handed_in(tmp_path), cases)
    ]
    read = GradingRecord("ann", "", 0, "", stored).to_report(cases).verdicts
    assert [(verdict.points, verdict.blocker) for verdict in read] == [
        (1.5, ""),
        (0, ""),
        (1.5, "first"),
    ]


def test_a_platform_with_whole_points_gets_the_exact_share(tmp_path):
    values = build_classroom50_result(
        report(handed_in(tmp_path), suite_of(checking(holds, rules=[rule])))
    )
    assert (values["score"], values["max-score"]) == (3, 4)


class NeverFollowed(Property):
    """The rule is followed."""

    def end(self, run):
        self.violated("the rule is not followed")


@pytest.mark.parametrize("check", [NeverFollowed, NeverFollowed(), lambda run: "not followed"])
def test_any_kind_of_check_can_be_a_rule(check, tmp_path):
    (verdict,) = graded(tmp_path, checking(holds, rules=[check]))
    assert verdict.only_rule
