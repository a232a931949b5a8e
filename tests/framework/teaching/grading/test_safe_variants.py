"""Safe variants of the reference solutions break only a rule, and one bug is one failure."""

import pytest

from emulators.api.suites import Submission
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.mutants import SOLUTIONS
from emulators.teaching.grading.verdicts.single_case import grade_case

pytestmark = pytest.mark.slow

SKIPS_PHASE_ONE = {
    "        self._network.prepare(self._proposed_id)\n": """\
        if self._proposed_id == 0:
            self._has_proposed = True
            self._network.request_accept(0, self._preference)
        else:
            self._network.prepare(self._proposed_id)
"""
}
SENDS_TOKENS_LATER = {
    """\
        for other in self.others:
            self.medium.send(SnapshotToken(self.index, other, snapshot))
""": """\
        self.owed = [*self.owed, *((other, snapshot) for other in self.others)]
        self.medium.set_timer(0.05, self.send_tokens)

    owed = ()

    def send_tokens(self):
        owed, self.owed = self.owed, ()
        for other, snapshot in owed:
            self.medium.send(SnapshotToken(self.index, other, snapshot))

    def send_money(self, destination, amount):
        self.send_tokens()
        super().send_money(destination, amount)
"""
}
CLOSES_CHANNELS_LATER = {
    "        self.records[message.snapshot].open.discard(message.source)\n": """\
        record = self.records[message.snapshot]
        record.finished = {*getattr(record, "finished", ()), message.source}

    def _collect(self, command, snapshot):
        if record := self.records.get(snapshot):  # The observer may ask before any token is here.
            record.open -= getattr(record, "finished", set())
        super()._collect(command, snapshot)
""",
    "in record.open:": 'not in getattr(record, "finished", ()):',
}
RETRIES_SLOWLY = {"TIMEOUT = 0.5": "TIMEOUT = 3"}
PREPARE = "            self.medium.send(Prepare(self.index, participant))\n"
VOTES_ONLY_ONCE = {
    PREPARE: 2 * PREPARE,
    "isinstance(message, Prepare):": "isinstance(message, Prepare) and not self.has_voted_yes:",
}


def edited(lecture, edits, folder):
    name = f"exercise{lecture}.py"
    text = (SOLUTIONS / name).read_text(encoding="utf-8")
    for old, new in edits.items():
        assert text.count(old) == 1
        text = text.replace(old, new)
    (folder / name).write_text(text, encoding="utf-8")
    return Submission(lecture, folder, evidence=False)


def verdict_on(name, submission):
    (case,) = (case for case in load_cases(submission.lecture) if case.name == name)
    return grade_case(case, submission)


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("lecture", "edits", "name"),
    [
        (6, SKIPS_PHASE_ONE, "paxos_chooses_one_value"),
        (13, SENDS_TOKENS_LATER, "every_cut_is_consistent"),
        (13, CLOSES_CHANNELS_LATER, "every_record_is_completed"),
        (17, RETRIES_SLOWLY, "the_client_asks_until_it_is_answered"),
        (19, VOTES_ONLY_ONCE, "a_device_that_stays_down"),
    ],
)
def test_a_safe_variant_breaks_only_a_rule(lecture, edits, name, tmp_path):
    assert verdict_on(name, edited(lecture, edits, tmp_path)).only_rule


def test_routes_that_keep_the_old_next_hop_get_the_true_reason_for_their_points(tmp_path):
    accept = "or offer < merged[destination][1]:\n                merged[destination] = "
    old_hop = {f"{accept}(src,": f"{accept}(merged.get(destination, [src])[0],"}
    verdict = verdict_on("the_tables_are_right", edited(2, old_hop, tmp_path))
    assert verdict.points == 2.25
    assert verdict.details[-1].endswith("the routes are right when the best offer comes first.")


def test_a_king_without_rounds_may_decide_any_proposal(tmp_path):
    smallest = {"most_common(values.values())": "min(values.values()), self.number_of_devices"}
    assert verdict_on("a_king_without_rounds", edited(6, smallest, tmp_path)).has_full_points


def test_a_primary_may_execute_a_request_before_it_forwards_it(tmp_path):
    forward = "                self.start_step(request)\n"
    eager = {forward: f"                self.execute_once(request)\n{forward}"}
    verdict = verdict_on("no_two_primaries_answer", edited(17, eager, tmp_path))
    assert verdict.has_full_points
    assert "schedules of 7 devices after the story" in verdict.looked_at


def test_a_commit_without_faults_needs_no_working_timeout(tmp_path):
    unprepared = edited(19, {"if message is None or (": "if message.source < 0 or ("}, tmp_path)
    assert verdict_on("all_commit", unprepared).has_full_points


def test_further_messages_cost_nothing_in_a_script(tmp_path):
    twice = edited(13, {"in self.others:": "in self.others * 2:"}, tmp_path)
    assert verdict_on("two_snapshots_of_one_script_differ", twice).has_full_points


def test_recording_money_in_only_one_snapshot_is_one_failure(tmp_path):
    line = ".append(message.amount)\n"
    submission = edited(13, {line: f"{line}                break\n"}, tmp_path)
    verdicts = list(Grader(load_cases(13), submission).grade_all())
    causes = [
        verdict.case.name
        for verdict in verdicts
        if not (verdict.has_full_points or verdict.blocker)
    ]
    assert causes == ["every_snapshot_has_all_money"]
    assert sum(verdict.points for verdict in verdicts) == 9
