"""What a report says about a program is true of it, and a flood is called a flood."""

import pytest

from emulators.api.suites import Submission, case
from emulators.engine.events.snapshots import snapshot
from emulators.engine.events.value_text import format_value
from emulators.execution.course.catalog import current_course
from emulators.execution.properties import subjects
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run import prepared
from emulators.execution.runs.verdict import verdict_of
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.causes import group_by_cause
from tests.framework.teaching.grading.small_submissions import handed_in
from tests.framework.teaching.grading.test_failure_order import checking, graded, program

ECHO = """
class PingPong(Device):
    def run(self):
        while True:
            for _ in range({copies}):
                self.medium.send(MessageStub(self.index, 1 - self.index))
            self.medium.wait_for_message()
            self.medium.wait_for_next_round()
"""


def echo_verdict(folder, copies, network="sync", **options):
    handed_in(folder, source=ECHO.format(copies=copies))
    config = RunConfig(0, "PingPong", network, 2, seed=1, exercises=folder, **options)
    with prepared(config, quiet=True) as run:
        return str(verdict_of(run.go_in_series()))


@pytest.mark.parametrize("network", ["sync", "async"])
def test_a_run_whose_messages_pile_up_ends_as_a_flood(tmp_path, network):
    assert "the network is flooded with MessageStub" in echo_verdict(tmp_path, 2, network)


def test_messages_that_are_read_as_they_come_are_no_flood(tmp_path):
    assert "flood" not in echo_verdict(tmp_path, 1)


CHATTER = """
class PingPong(Device):
    def run(self):
        while True:
            for _ in range(200):
                self.medium.send(MessageStub(self.index, self.index ^ 1))
            self.medium.wait_for_next_round()
            self.medium.{receive}()
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("devices", "receive", "note"),
    [(2, "receive_all", "still sending"), (30, "receive", "unread, which is a flood unless")],
)
def test_a_run_that_uses_up_its_messages_says_so(tmp_path, devices, receive, note):
    handed_in(tmp_path, source=CHATTER.format(receive=receive))
    config = RunConfig(0, "PingPong", "sync", devices, exercises=tmp_path, checks=("deadlock",))
    with prepared(config, quiet=True) as run:
        verdict = verdict_of(run.go_in_series())
    assert note in str(verdict)
    assert verdict.tone == "bad"


@pytest.mark.parametrize("limit", [{"max_messages": 150}, {"max_rounds": 2}])
def test_a_burst_that_the_user_cuts_off_is_no_flood(tmp_path, limit):
    assert "flood" not in echo_verdict(tmp_path, 100, **limit)


def test_a_graded_flood_does_not_read_like_a_deadlock(tmp_path):
    (verdict,) = graded(tmp_path, ECHO.format(copies=3), checking("termination", max_messages=150))
    assert verdict.happened.startswith("the network is flooded with MessageStub; ")
    assert "MessageStub more often than anything else" in verdict.hint


@pytest.mark.slow
def test_the_case_about_a_flood_comes_before_what_the_flood_prevents(tmp_path):
    def is_quiet(run):
        return run.wrong("too many", list(run.trace.of("send"))[-1])

    first = checking(lambda run: "something is missing", max_messages=150)
    second = checking(is_quiet, name="second", after=[first], max_messages=150)
    causes = group_by_cause(graded(tmp_path, ECHO.format(copies=3), first, second))
    assert causes[0].verdict.happened == "too many"


def test_an_endless_pilot_run_is_performed_once_for_all_cases(tmp_path):
    pilots = []

    def build_case(name):
        def test(submission):
            """A sentence."""
            pilots.append(submission.runs(devices=(2,), max_messages=20).pilot())

        test.__name__ = name
        return case("PingPong")(test)

    graded(tmp_path, ECHO.format(copies=1), build_case("test_one"), build_case("test_two"))
    assert pilots[0].trace is pilots[1].trace


def test_a_size_whose_exception_is_excused_is_not_said_to_pass(tmp_path):
    @case("PingPong", parts=("other",))
    def test_small(submission):
        """A sentence."""
        runs = submission.runs(devices=(2, 3), seeds=1)
        runs.satisfy(lambda run: "too large" if run.config.devices > 2 else None)

    (verdict,) = graded(tmp_path, program(then="1 / 0"), test_small)
    assert "fails in every run tried with 2 to" in verdict.evidence.run


def test_the_hint_is_about_the_device_that_the_report_explains(tmp_path):
    def arrives(run):
        return run.wrong("device 0 does not reach device 1", about=subjects.device(1))

    (verdict,) = graded(tmp_path, program(receive="receive()"), checking(arrives))
    assert verdict.hint.startswith("device 1 returns")


def grade_subclass(folder, lecture, source, name, evidence=False):
    template = current_course().template_path(lecture)
    text = template.read_text(encoding="utf-8") + source
    (folder / template.name).write_text(text, encoding="utf-8")
    grader = Grader(load_cases(lecture), Submission(lecture, folder, evidence=evidence))
    return grader.grade(grader.cases[name])


HASTY_BULLY = """
class Bully(Bully):
    def start_election(self):
        self.medium.send(Vote(self.index, 0, self.index, False))

    def check_silence(self):
        self.start_election()
        self._leader = self.index

    def handle_vote(self, message):
        self._silence = 0
"""


def test_no_hint_sends_the_student_to_a_provided_run_method(tmp_path):
    verdict = grade_subclass(tmp_path, 7, HASTY_BULLY, load_cases(7)[0].name)
    assert verdict.outcome is Outcome.FAILED
    assert "`run`" not in verdict.hint


DEAF_GOSSIP = """
import time

class Gossip(Gossip):
    def run(self):
        while True:
            self.medium.send(GossipMessage(self.index, 0, self._secrets))
            time.sleep(1)
"""


@pytest.mark.slow
def test_gossip_that_invents_nothing_does_not_fail_for_inventing(tmp_path):
    verdict = grade_subclass(tmp_path, 1, DEAF_GOSSIP, "no_secret_comes_from_nowhere")
    assert "never received the secret" in verdict.happened


GOSSIP_THAT_FAILS_WITH_SIX = """
class Gossip(Gossip):
    def run(self):
        assert self.number_of_devices != 6
        for other in range(self.number_of_devices):
            self.medium.send(GossipMessage(self.index, other, {self.index}))
        while len(self._secrets) < self.number_of_devices:
            self._secrets |= self.medium.wait_for_message().secrets
"""


@pytest.mark.slow
def test_another_failure_that_only_the_case_on_inventing_meets_has_its_steps(tmp_path):
    name = "no_secret_comes_from_nowhere"
    assert grade_subclass(tmp_path, 1, GOSSIP_THAT_FAILS_WITH_SIX, name, evidence=True).why.steps


SLOW_GOSSIP = """
import time

class Gossip(Gossip):
    def run(self):
        self.medium.send(GossipMessage(self.index, 0, {self.index}))
        time.sleep(1000 if self.number_of_devices == 2 else 25)
        for other in range(self.number_of_devices):
            self.medium.send(GossipMessage(self.index, other, {self.index}))
        while len(self._secrets) < self.number_of_devices:
            self._secrets |= self.medium.wait_for_message().secrets
"""


@pytest.mark.slow
def test_slow_gossip_that_is_stuck_only_with_two_devices_gets_its_time(tmp_path):
    assert grade_subclass(tmp_path, 1, SLOW_GOSSIP, "everybody_knows_everything").has_full_points


def test_a_tiny_set_deep_in_a_snapshot_is_shown():
    assert format_value(snapshot([{"secrets": {1, 2}}])) == "[{'secrets': {1, 2}}]"
