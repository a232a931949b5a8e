"""The rule checks of lectures 17 and 19 report broken rules and accept what the text allows."""

import pytest

from emulators.engine.scenarios.network import Network
from tests.exercise_runs import SOLUTIONS, run

pytestmark = pytest.mark.slow
PING = "        self.medium.send(Ping(self.index, SERVER, self.confirmed))\n"
BACKUP_CRASHES = {"crash": [{"device": 2, "at": "0.1s"}]}
VOTES_ONCE = ("(message, Prepare)", "(message, Prepare) and not self.has_voted_yes")
BLOCKED = {"latency": "0.05s", "crash": [{"device": 0, "at": "0.08s"}]}


@pytest.fixture
def reasons(tmp_path):
    """Return a function that says what is wrong with a run of the reference after an edit."""

    def of(lecture, algorithm, old, new, scenario=None, devices=3, also=(), **options):
        text = (SOLUTIONS / f"exercise{lecture}.py").read_text(encoding="utf-8")
        for before, after in ((old, new), *also):
            assert text.count(before) == 1
            text = text.replace(before, after)
        (tmp_path / f"exercise{lecture}.py").write_text(text, encoding="utf-8")
        network = scenario and Network.parse(scenario)
        options |= {"exercises": tmp_path, "network": network, "checks": ("all",), "max_time": 30}
        result = run(lecture, algorithm, "async", devices, **options)
        return "\n".join(violation.reason for violation in result.violations)

    return of


def test_two_calls_with_one_number_are_wrong_although_both_are_answered(reasons):
    assert "rule 1" in reasons(17, "Retrying", "self.number += 1", "self.number = 1")


def test_a_client_may_not_say_done_before_it_has_the_answer(reasons):
    wait = "            deadline = self.medium.now"
    done = "            self.medium.send(Done(self.index, SERVER, self.number))\n"
    assert "Done for call 1 too early" in reasons(17, "Forgetful", wait, done + wait)


def test_a_timeout_is_measured_by_the_clock_of_its_client(reasons):
    scenario = {"clock": [{"device": 1, "drift": -0.5}], "loss": 0.3}
    assert "rule 3" not in reasons(17, "Retrying", "TIMEOUT = 0.5", "TIMEOUT = 2", scenario)
    assert "rule 3" in reasons(17, "Retrying", "TIMEOUT = 0.5", "TIMEOUT = 3", scenario)


def test_a_client_that_stands_still_misses_no_deadline(reasons):
    scenario = {"pause": [{"device": 1, "from": "0.01s", "to": "5s"}]}
    assert reasons(17, "Retrying", "TIMEOUT = 0.5", "TIMEOUT = 1", scenario) == ""


def test_the_result_of_a_get_that_was_executed_again_may_stay_if_done_is_lost(reasons):
    line = "            self.execute_once(message)\n"
    again = """\
            is_latest = self.latest.get(message.source) == message.number
            if is_latest and message.source in self.results and message.operation.name == "get":
                self.results[message.source] = self.execute(message.operation)
"""
    scenario = {"loss": 0.3, "duplicate": 0.5, "latency": "0.05s:1s"}
    assert reasons(17, "Forgetful", line, again + line, scenario, 8, seed=15) == ""


def test_a_replica_may_ping_more_often(reasons):
    assert reasons(17, "PrimaryBackup", PING, PING * 3, BACKUP_CRASHES, devices=5) == ""


@pytest.mark.parametrize(("seconds", "words"), [(0.35, "is not silent"), (5, "stays")])
def test_a_replica_is_replaced_neither_too_soon_nor_too_late(seconds, words, reasons):
    edit = ("DEAD_AFTER = 1.0", f"DEAD_AFTER = {seconds}")
    assert words in reasons(17, "PrimaryBackup", *edit, BACKUP_CRASHES, devices=5)


def test_a_store_that_the_replicas_share_shows_at_the_first_append(reasons):
    line = "        self.confirmed = 0\n"
    shared = "        self.store = globals().setdefault('STORE', self.store)\n"
    assert "but its backup executes" in reasons(17, "PrimaryBackup", line, line + shared, devices=5)


def test_an_acknowledgement_may_extend_a_given_message(reasons):
    fields = [("Updated(self.index, update.source,", "Updated(self.index, update.source, 0,")]
    edit = ("Updated(MessageStub)", "Updated(Done)")
    idle = {"settings": {"OPERATIONS": 2, "PAUSE": 8.0}}
    assert reasons(17, "PrimaryBackup", *edit, BACKUP_CRASHES, 5, fields, **idle) == ""


def test_a_primary_whose_backup_is_the_view_server_gets_no_acknowledgment(reasons):
    zero_for_none = ("spares[0] if spares else None", "spares[0] if spares else 0")
    edits = [
        ("if self.view.backup is None:", "if not self.view.backup:"),
        ("self.confirmed = self.view.number", "pass"),  # Confirming would break rule 14 first.
    ]
    scenario = {"crash": [{"device": 2, "at": "0.1s"}, {"device": 3, "at": "0.1s"}]}
    slow_client = {"settings": {"OPERATIONS": 4, "PAUSE": 8.0}}
    text = reasons(17, "PrimaryBackup", *zero_for_none, scenario, 5, edits, **slow_client)
    assert "before device 0 has acknowledged it" in text


def test_a_vote_that_changes_is_wrong_although_all_commit(reasons):
    commit = "                self.account.commit()\n"
    no = "                self.medium.send(Vote(self.index, COORDINATOR, False))\n"
    assert "votes no after it has voted yes" in reasons(19, "TwoPhaseCommit", commit, commit + no)


def test_a_participant_that_has_aborted_may_take_its_yes_back(reasons):
    abort = "                self.account.abort()\n"
    no = "                self.medium.send(Vote(self.index, COORDINATOR, False))\n"
    scenario = {"link": [{"from": 2, "to": 0, "loss": 1}]}
    assert reasons(19, "TwoPhaseCommit", abort, abort + no, scenario) == ""


def test_a_yes_needs_a_prepared_account(reasons):
    said = reasons(19, "TwoPhaseCommit", "= self.account.prepare()", "= True")
    assert "votes yes, but its account has not prepared" in said


def test_an_uncertain_participant_that_is_asked_again_has_to_vote(reasons):
    prepare = "            self.medium.send(Prepare(self.index, participant))\n"
    said = reasons(19, "TwoPhaseCommit", *VOTES_ONCE, BLOCKED, also=[(prepare, prepare * 2)])
    assert "is asked again" in said


def test_a_copy_of_prepare_that_the_network_has_made_needs_no_vote(reasons):
    assert reasons(19, "TwoPhaseCommit", *VOTES_ONCE, BLOCKED | {"duplicate": 1}) == ""
