"""A lecture's check names what it has observed, and its report leads to the faulty line."""

import re

import pytest

from emulators.grading import Submission
from emulators.grading.cases.suites import load_cases
from emulators.grading.mutants import Mutant
from emulators.grading.verdicts.single_case import grade_case

pytestmark = pytest.mark.content


def grade_edited_solution(folder, lecture, case_name, *edits, **options):
    """Return the verdict of one case on the reference solution with these (old, new) edits."""
    mutant = Mutant(lecture, "edited", "", "solution", edits, (case_name,), reason="")
    (case,) = mutant.select_cases(load_cases(lecture))
    return grade_case(case, Submission(lecture, mutant.write(folder), **options))


def shows(verdict, code):
    return any(code in line.code for line in verdict.evidence.why.lines)


def test_a_token_for_a_failed_device_is_shown_as_it_is_sent(tmp_path):
    verdict = grade_edited_solution(
        tmp_path,
        4,
        "the_ring_survives_a_failure",
        ("CRASHES = {1: 2.0}", "CRASHES = {}"),
        ("JOINS = {2: 4.0}", "JOINS = {}"),
        ("self.successor(), self._newest", "(self.index + 1) % len(self.medium.ids), self._newest"),
    )
    assert verdict.happened.endswith("failed: [1]; device 0 leaves, and sends to device 1")
    assert shows(verdict, "send(NumberedToken(")


def test_a_sequencer_that_numbers_a_message_twice_is_told_so(tmp_path):
    edit = ("super().give_order(next_id)", "super().give_order(message_id)")
    verdict = grade_edited_solution(tmp_path, 5, "everything_is_delivered_once", edit)
    assert verdict.happened.startswith("device 0 gives the same message two Orders")
    assert shows(verdict, "super().give_order(message_id)")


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
    assert re.match(r"reducer \d+ reports (twice|\d+ times)", verdict.happened)
