"""A lecture's check names what it has observed, and its report leads to the faulty line."""

import re

import pytest

from emulators.api.suites import Submission
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import Mutant
from emulators.teaching.grading.verdicts.single_case import grade_case

pytestmark = pytest.mark.slow


def grade_edited_solution(folder, lecture, case_name, *edits, **options):
    """Return the verdict of one case on the reference solution with these (old, new) edits."""
    mutant = Mutant(lecture, "edited", "", "solution", edits, (case_name,), reason="")
    (case,) = mutant.select_cases(load_cases(lecture))
    return grade_case(case, Submission(lecture, mutant.write(folder), **options))


def shows(verdict, code):
    return any(code in line.code for line in verdict.evidence.why.lines)


@pytest.mark.very_slow
@pytest.mark.parametrize(
    "first_step", ["pass", "self.medium.send(Heartbeat(self.index, 1, (0, 0)))"]
)
def test_a_token_for_a_failed_device_is_shown_as_it_is_sent(tmp_path, first_step):
    release = "generation, passed_on = self._newest"
    verdict = grade_edited_solution(
        tmp_path,
        4,
        "the_ring_survives_a_failure",
        ("CRASHES = {1: 2.0}", "CRASHES = {}"),
        ("JOINS = {2: 4.0}", "JOINS = {}"),
        ("self.successor(), self._newest", "(self.index + 1) % len(self.medium.ids), self._newest"),
        (release, f"{first_step}\n        {release}"),
    )
    assert shows(verdict, "send(NumberedToken(")


@pytest.mark.very_slow
def test_a_sequencer_that_numbers_a_message_twice_is_told_so(tmp_path):
    edit = ("super().give_order(next_id)", "super().give_order(message_id)")
    verdict = grade_edited_solution(tmp_path, 5, "everything_is_delivered_once", edit)
    assert verdict.happened.startswith("device 0 sends two Orders for the ID")
    assert shows(verdict, "super().give_order(message_id)")


def test_an_exception_is_not_hidden_by_a_message_with_two_numbers(tmp_path):
    order = "super().give_order(next_id)"
    edit = (order, f"{order}; {order}; assert self._s_seq < 8")
    verdict = grade_edited_solution(tmp_path, 5, "everything_is_delivered_once", edit)
    assert "AssertionError" in verdict.happened


def test_a_king_that_reads_before_it_waits_is_told_so(tmp_path):
    vote = "        return most_common(self.one_round().values())\n"
    early_read = """        votes = [message.value for message in self.medium.receive_all()]
        self.medium.wait_for_next_round()
        return most_common(votes)
"""
    verdict = grade_edited_solution(tmp_path, 6, "king_agrees", (vote, early_read))
    assert verdict.happened.endswith("before it has read any vote")
    assert shows(verdict, "most_common(votes)")


def test_an_ok_that_goes_to_a_replica_is_named(tmp_path):
    edit = ('pending.client, "ok"', 'self.chunkservers[key[0]][-1], "ok"')
    verdict = grade_edited_solution(tmp_path, 8, "every_record_is_answered", edit)
    assert verdict.happened.endswith("which is not a client")
    assert shows(verdict, '"ok"')


@pytest.mark.parametrize(
    "case_name", ["every_word_is_counted_once", "messages_may_overtake_each_other"]
)
def test_a_reducer_that_reports_in_every_round_is_told_so(tmp_path, case_name):
    edit = ("self.R_finished = True", "self.R_result.clear()")
    verdict = grade_edited_solution(tmp_path, 9, case_name, edit, evidence=False)
    assert re.match(r"device \d+ reports (twice|\d+ times)", verdict.happened)


FORWARDING_MASTER = """\
class Master(template.MapReduceMaster):
    def collect(self, filename):
        self.medium.send(ReducingDoneMessage(self.index, 0, filename))
        super().collect(filename)


class MapReduceNetwork("""


def test_a_master_that_passes_reports_on_is_not_taken_for_a_reducer(tmp_path):
    roles = "if index in (cls.client_index, cls.master_index):"
    master = "if index == 1: return Master(index, number_of_devices, medium)"
    verdict = grade_edited_solution(
        tmp_path,
        9,
        "every_word_is_counted_once",
        ("class MapReduceNetwork(", FORWARDING_MASTER),
        (roles, f"{master}\n        {roles}"),
        ("self.R_result.update(counts)", "self.R_result |= counts"),
        evidence=False,
    )
    assert verdict.happened.startswith("the word ")


def test_a_follower_that_commits_without_being_told_is_told_so(tmp_path):
    verdict = grade_edited_solution(
        tmp_path,
        18,
        "a_follower_catches_up",
        ("self.commit(min(request.leader_commit, matched))", "self.commit(previous)"),
        ("leader_commit=self.commit_index", "leader_commit=0"),
        evidence=False,
    )
    assert "which is more than its leader has told it" in verdict.happened


def test_a_follower_that_commits_an_entry_that_may_not_match_is_told_so(tmp_path):
    commit = "self.commit(min(request.leader_commit, self.last_index()))"
    refusal = "retry_index = self.retry_index(previous)"
    edit = (refusal, f"{commit}\n            {refusal}")
    verdict = grade_edited_solution(tmp_path, 18, "a_leader_rejoins", edit, evidence=False)
    assert "which is further than its log is known to match the leader's" in verdict.happened


@pytest.mark.very_slow
def test_an_early_ok_is_traced_to_what_the_late_replica_has_sent(tmp_path):
    edit = ("chunkhandle, serial)\n\n", "chunkhandle, serial + 1)\n\n")
    verdict = grade_edited_solution(tmp_path, 8, "ok_means_stored_everywhere", edit)
    assert shows(verdict, "send(ReplicatedMessage(")


def test_a_shadow_that_was_told_nothing_is_traced_to_the_master(tmp_path):
    edit = ("in GfsNetwork.gfsmaster[1:]:", "in GfsNetwork.gfsmaster[:1]:")
    verdict = grade_edited_solution(tmp_path, 8, "clients_read_with_the_help_of_the_shadow", edit)
    assert shows(verdict, "gfsmaster[:1]")


@pytest.mark.very_slow
def test_an_announcement_that_misses_the_predecessor_is_shown_as_it_is_sent(tmp_path):
    edit = ("old_prev, _ = self.routing_data.prev", "old_prev = newcomer.index")
    verdict = grade_edited_solution(tmp_path, 11, "device_1_joins", edit)
    assert shows(verdict, "old_prev = newcomer.index")


@pytest.mark.very_slow
def test_an_update_that_is_acknowledged_but_not_executed_is_shown_at_the_backup(tmp_path):
    edit = ("            self.step = 0\n", "")
    verdict = grade_edited_solution(tmp_path, 17, "the_store_survives_crashes", edit)
    assert shows(verdict, "if update.step == self.step:")
