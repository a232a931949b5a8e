"""A report leads with the most useful failure, says how close the program is, and hints at it."""

from dataclasses import replace
from functools import partial

import pytest

from emulators.api import scripts
from emulators.api.suites import Submission, case
from emulators.execution.course.catalog import current_course
from emulators.execution.properties.property import Property
from emulators.execution.runs.config import RunConfig
from emulators.support.base.errors import Unresponsive
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.failures.closeness import TriedRun, describe_closeness
from emulators.teaching.grading.outcome import FailureKind
from emulators.teaching.grading.reports.causes import group_by_cause
from emulators.teaching.grading.verdicts.single_case import grade_case
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts

PROGRAM = """
from emulators.support.base.errors import Unresponsive

class PingPong(Device):
    heard = False

    def run(self):
        self.medium.send(MessageStub(self.index, {to}))
        self.heard = self.medium.{receive} is not None
        {then}
"""


def program(to="1 - min(self.index, 1)", receive="wait_for_message(timeout=1)", then="pass"):
    return PROGRAM.format(to=to, receive=receive, then=then)


def device_0_hears(run):
    """Device 0 hears something."""
    return None if run.devices[0].heard else "device 0 hears nothing"


def checking(*checks, name="first", after=(), task="", **options):
    def judge(submission):
        """A sentence."""
        defaults = {"devices": (2,), "seeds": 2, "types": ("async",), "max_time": 3}
        submission.runs(**(defaults | options)).satisfy(*checks)

    judge.__name__ = f"test_{name}"
    return case("PingPong", after=after, task=task, hint="the hint of the case")(judge)


def graded(folder, source, *functions):
    cases = [each for function in functions for each in get_cases(function)]
    return verdicts(handed_in(folder, source=source), cases)


def test_a_wrong_address_comes_before_its_consequence(tmp_path):
    (verdict,) = graded(tmp_path, program(to="2"), checking(device_0_hears))
    assert "to device 2, which does not exist: with 2 devices there are only 0" in verdict.happened
    assert verdict.failure_kind is FailureKind.ERROR


def test_a_wrong_address_alone_costs_no_points(tmp_path):
    source = program(then="self.medium.send(MessageStub(self.index, 9))")
    (verdict,) = graded(tmp_path, source, checking(device_0_hears))
    assert verdict.points == 1


@pytest.mark.slow
def test_a_later_case_with_an_exception_is_explained_before_a_run_without_end(tmp_path):
    then = "while 1 / (3 - self.number_of_devices): self.medium.wait_for_next_round()"
    first = checking("termination")
    second = checking(device_0_hears, name="second", after=[first], devices=(3,))
    leading, endless = group_by_cause(graded(tmp_path, program(then=then), first, second))
    assert "ZeroDivisionError" in leading.verdict.happened
    assert leading.verdict.why.lines
    assert endless.verdict.failure_kind is FailureKind.NO_END


@pytest.fixture
def servers(monkeypatch):
    """The devices do not promise to end."""
    monkeypatch.setattr(RunConfig, "promises_to_end", False)


def is_never_true(devices):
    return False


@pytest.mark.parametrize(
    ("story", "kind"),
    [
        (lambda story: story.until(is_never_true, 0.5, "it is true"), FailureKind.NO_END),
        (lambda story: story.expect(is_never_true, "it is true"), FailureKind.VIOLATION),
    ],
)
@pytest.mark.usefixtures("servers")
def test_a_story_that_times_out_ranks_below_one_that_sees_something_wrong(tmp_path, story, kind):
    (verdict,) = graded(tmp_path, program(), checking(device_0_hears, story=story))
    assert verdict.failure_kind is kind


@pytest.mark.parametrize("then", ["self.medium.wait_for_message(timeout=9)", "pass"])
@pytest.mark.usefixtures("servers")
def test_a_wrong_end_is_a_violation_even_if_a_limit_has_stopped_the_servers(tmp_path, then):
    def nothing_is_missing(run):
        """Nothing is missing."""
        return run.wrong("something is missing", at_end=True)

    (verdict,) = graded(tmp_path, program(then=then), checking(nothing_is_missing))
    assert verdict.failure_kind is FailureKind.VIOLATION


def test_a_device_that_never_waits_is_told_that_receive_does_not(tmp_path):
    (verdict,) = graded(tmp_path, program(receive="receive()"), checking(device_0_hears))
    assert "wait_for_message() waits" in verdict.hint


def test_a_device_that_has_read_everything_gets_no_hint_on_reading(tmp_path):
    (verdict,) = graded(tmp_path, program(then="self.heard = False"), checking(device_0_hears))
    assert (verdict.happened, verdict.hint) == ("device 0 hears nothing", "")


def test_the_hint_of_a_case_is_shown_if_only_its_network_makes_the_program_fail(tmp_path):
    (verdict,) = graded(tmp_path, program(), checking(device_0_hears, network={"loss": 1}))
    assert "fails on this case's network, passes on the usual one" in verdict.evidence.run
    assert verdict.hint == "the hint of the case"


def test_the_hint_of_a_case_is_left_out_although_the_failed_run_is_not_kept(tmp_path):
    (first,) = get_cases(checking(device_0_hears))
    submission = handed_in(tmp_path, source=program(then="self.heard = False"))
    verdict = grade_case(first, replace(submission, evidence=False))
    assert (verdict.happened, verdict.hint) == ("device 0 hears nothing", "")


def test_a_device_that_has_waited_on_a_network_without_delay_is_not_said_never_to_wait(tmp_path):
    source = program(then="self.heard = False; self.medium.send(MessageStub(self.index, 0))")
    (verdict,) = graded(tmp_path, source, checking(device_0_hears, latency=(0, 0)))
    assert verdict.hint.startswith("device 0 returns before it has read all")


OWN_SECRET_ONLY = """
class RingGossip(Gossip):
    def run(self):
        neighbors = {(self.index + step) % self.number_of_devices for step in (-1, 1)}
        for _ in range(TURNS):
            for other in sorted(neighbors):
                self.medium.send(GossipMessage(self.index, other, {self.index}))
            for _ in neighbors:
                self._secrets.update(self.medium.wait_for_message().secrets)
"""


@pytest.mark.slow
@pytest.mark.parametrize(("turns", "is_hinted"), [(1, True), (3, False)])
def test_gossip_is_said_to_stop_sending_too_soon_only_if_it_does(tmp_path, turns, is_hinted):
    template = current_course().template_path(1).read_text(encoding="utf-8")
    source = template + OWN_SECRET_ONLY.replace("TURNS", str(turns))
    (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
    _, learning = (each for each in load_cases(1) if each.algorithm == "RingGossip")
    verdict = grade_case(learning, Submission(1, tmp_path, evidence=False))
    assert "never received the secret" in verdict.happened
    assert ("after its last send" in verdict.hint) == is_hinted


def test_a_failure_that_is_due_to_the_latency_is_not_put_down_to_the_size(tmp_path):
    @case("PingPong")
    def test_both(submission):
        """A sentence."""
        runs = partial(submission.runs, types=("async",), seeds=2)
        runs(devices=(2,)).satisfy(device_0_hears)
        runs(devices=(3,), latency=(2, 3)).satisfy(device_0_hears)

    (verdict,) = graded(tmp_path, program(), test_both)
    assert verdict.evidence.run.endswith("fails in every run tried with 3 devices")


@pytest.mark.parametrize("evidence", [True, False])
def test_points_do_not_depend_on_whether_a_run_is_shown(tmp_path, evidence):
    def rule(run):
        """A rule that the run in sync breaks with its first event."""
        return run.wrong("broken", next(iter(run.trace))) if run.config.type == "sync" else None

    @case("PingPong")
    def test_rule(submission):
        """A sentence."""
        with submission.only_a_rule():
            submission.runs(devices=(2,), seeds=1, latency=(2, 3)).satisfy(rule)

    source = program(receive="wait_for_message()", then="assert not 2 < self.medium.now < 3")
    submission = handed_in(tmp_path, source=source, evidence=evidence)
    (verdict,) = verdicts(submission, get_cases(test_rule))
    assert (verdict.points, verdict.failure_kind) == (0, FailureKind.ERROR)


def test_an_endless_loop_in_a_run_that_only_the_report_needs_costs_no_points(tmp_path):
    def rule(run):
        """A rule."""
        if run.config.devices > 3:
            raise Unresponsive
        return "it is broken"

    @case("PingPong")
    def test_rule(submission):
        """A sentence."""
        submission.runs(devices=(2, 3), seeds=1).satisfy(device_0_hears, rules=[rule])

    (verdict,) = graded(tmp_path, program(receive="wait_for_message(timeout=3)"), test_rule)
    assert verdict.only_rule


# -- a stall

STALL = "raise Unresponsive"
"""What the watchdog does to a device, but without the wait."""


class NobodyHears(Property):
    """No device receives a message."""

    def on_receive(self, event):
        self.violated("a device hears something")


def broken_in_sync(run):
    """The network is not synchronous."""
    return run.wrong("broken", next(iter(run.trace))) if run.config.type == "sync" else None


def test_a_stall_follows_a_violation_in_its_run(tmp_path):
    (verdict,) = graded(tmp_path, program(then=STALL), checking(NobodyHears))
    assert verdict.happened == "a device hears something"


def test_a_stall_in_print_result_fails_the_case_whose_runs_it_cuts_short(tmp_path):
    source = program() + "\n    def print_result(self):\n        raise Unresponsive\n"
    (verdict,) = graded(tmp_path, source, checking(device_0_hears))
    assert verdict.points == 0
    assert "failed in print_result" in verdict.happened


def test_a_stall_precedes_what_is_missing_because_of_it(tmp_path):
    source = program(then=f"self.heard = False; {STALL}")
    (verdict,) = graded(tmp_path, source, checking(device_0_hears, "termination"))
    assert verdict.failure_kind is FailureKind.STALL


def test_a_stall_follows_a_violation_in_another_run_but_still_decides_the_points(tmp_path):
    @case("PingPong")
    def test_rule(submission):
        """A sentence."""
        with submission.only_a_rule():
            submission.runs(devices=(2,), seeds=1, latency=(2, 3)).satisfy(broken_in_sync)

    source = program(receive="wait_for_message()", then=f"if 2 < self.medium.now < 3: {STALL}")
    (verdict,) = graded(tmp_path, source, test_rule)
    assert (verdict.happened, verdict.points) == ("broken", 0)
    assert "ran too long" in verdict.details[-1]


@pytest.mark.parametrize("builds_on_stall", [True, False])
def test_a_stall_follows_a_violation_in_a_later_task(tmp_path, builds_on_stall):
    first = checking(device_0_hears, task="1")
    after = [first] if builds_on_stall else []
    second = checking(NobodyHears, name="second", task="2", after=after, devices=(3,))
    source = program(then=f"if self.number_of_devices == 2: {STALL}")
    violation, stall = group_by_cause(graded(tmp_path, source, first, second))
    assert violation.verdict.happened == "a device hears something"
    assert stall.verdict.failure_kind is FailureKind.STALL


def test_a_stall_while_a_run_is_shortened_does_not_replace_its_failure(tmp_path, monkeypatch):
    def stall(*_):
        raise Unresponsive

    monkeypatch.setattr("emulators.teaching.grading.series.runs.shorten_run", stall)
    (verdict,) = graded(tmp_path, program(), checking(NobodyHears))
    assert verdict.happened == "a device hears something"


@pytest.mark.very_slow
def test_a_growing_chain_is_reported_by_its_doubled_transaction(tmp_path):
    solution = current_course().solution_path(10)
    source = solution.read_text(encoding="utf-8").replace("not in in_new_chain", "not in chain")
    (tmp_path / solution.name).write_text(source, encoding="utf-8")
    result = scripts.grade(10, algorithm="BlockchainNetwork", exercises=tmp_path, jobs=1)
    assert (
        "is in the chain 2 times"
        in group_by_cause(result.grading_report.verdicts)[0].verdict.happened
    )
    assert result.why.lines


def run_with(devices, has_failed, network="async", mix=()):
    return TriedRun(devices, network, mix, False, has_failed)


@pytest.mark.parametrize(
    ("runs", "text"),
    [
        (
            [run_with(size, size < 4) for size in range(2, 9)],
            "fails with 2 and 3 devices, passes with 4 to 8 (5 runs tried)",
        ),
        (
            [run_with(2, False), run_with(3, True), run_with(3, False)],
            "fails in 1 of 2 runs with 3 devices, passes with 2 (1 run tried)",
        ),
        (
            [run_with(2, True), run_with(2, False, "sync")],
            "fails in async, passes in sync (1 run tried)",
        ),
        (
            [run_with(9, True), run_with(9, False, "sync"), run_with(4, True)],
            "fails in 2 of 3 runs with 4 and 9 devices",
        ),
        (
            [*[run_with(2, True, mix=("equal_values",))] * 2, run_with(2, False)],
            "fails with equal values, passes otherwise (1 run tried)",
        ),
        (
            [run_with(2, True, mix=("equal_values",)), run_with(2, False)],
            "fails in 1 of 2 runs with 2 devices",
        ),
    ],
)
def test_closeness_names_what_separates_the_failing_runs_from_the_others(runs, text):
    assert describe_closeness(runs) == text


@pytest.mark.slow
def test_a_failure_is_explained_if_the_case_that_it_follows_was_not_asked_for(tmp_path):
    solution = current_course().solution_path(1)
    wrong = solution.read_text(encoding="utf-8").replace(
        "self._secrets.update(message.secrets)", "self._secrets = set(message.secrets)"
    )
    (tmp_path / solution.name).write_text(wrong, encoding="utf-8")
    result = scripts.grade(1, algorithm="ImprovedRingGossip", exercises=tmp_path, jobs=1)
    assert any("self._secrets = set(" in line.code for line in result.why.lines)
