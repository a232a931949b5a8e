"""In lectures 7 to 12, a slip in an edge case keeps most of a task, and a shortcut does not."""

import pytest

from tests.framework.teaching.grading.suites import judging
from tests.framework.teaching.grading.test_points_of_lectures_8_to_11 import (
    GFS_CLIENT,
    edited,
    mutant,
    points,
    verdict_on,
)

pytestmark = pytest.mark.slow

UNCALLED_VOTE = {"self._leader = message.vote()": "self._leader = message.vote"}
ROLL_CALL = {
    "class BullyWithLateFailure": """\
class Bully(given.Bully):
    largest_heard = 0

    def start_election(self):
        self._election = True
        for other in self.medium.ids:
            self.medium.send(Vote(self.index, other, self.index, False))

    def handle_vote(self, message):
        self.largest_heard = max(self.largest_heard, message.source)

    def check_silence(self):
        if not self._election:
            self.start_election()
        if self._silence > PATIENCE:
            self._leader = self.largest_heard

class BullyWithLateFailure"""
}
SECOND_ACKNOWLEDGMENT_RAISES = {"if key in self.pending and ingoing.source": "if ingoing.source"}
MISSING_ITEM_RAISES = {'.get(ingoing.guid, "")': "[ingoing.guid]"}
DROPS_REPLY_FOR_KNOWN_ROUTE = {
    "        ingoing.hops += 1\n": """\
        if ingoing.last in self.forward_path and ingoing.first != self.index:
            return
        ingoing.hops += 1
"""
}
PUSHES_DATA = {
    GFS_CLIENT: """
    def send_record(self):
        for server in self.locations:
            push = MessageStub(self.index, server)
            push.record = self.present_record().encode()
            self.medium.send(push)
        self.medium.wait_for_next_round()
        self.medium.wait_for_next_round()
        super().send_record()
""",
    "ingoing.data, ingoing.source)\n": """self.pushed[ingoing.source], ingoing.source)
        elif hasattr(ingoing, "record"):
            self.pushed = {**getattr(self, "pushed", {}), ingoing.source: ingoing.record.decode()}
""",
}
OK_BY_THE_CLOCK = {
    "class GfsClient(": """\
class GfsChunkserver(GfsChunkserver):
    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, RecordAppendReqMessage):
            answer = StoredMessage(self.index, ingoing.source, "ok", ingoing.data)
            self.answers = [*getattr(self, "answers", ()), (self.rounds + 20, answer)]
        return super().handle_ingoing(ingoing)

    def do_each_round(self):
        super().do_each_round()
        for due_round, answer in getattr(self, "answers", ()):
            if due_round == self.rounds:
                self.medium.send(answer)

class GfsClient(""",
    'self.medium.send(StoredMessage(self.index, pending.client, "ok", pending.data))': "pass",
}
SENDS_ALL_PARTITIONS = {
    "self.M_stored_results.get(visit.partition, Counter())": (
        "sum(self.M_stored_results.values(), Counter())"
    ),
    "[visit.source] = visit.counts": """[visit.source] = {
                word: count
                for word, count in visit.counts.items()
                if self.mapper_partition_function(word) == self.R_my_partition
            }""",
}
NO_PARTITIONS = {**SENDS_ALL_PARTITIONS, ".setdefault(partition, ": ".setdefault(0, "}
COMPUTES_RECORDS_AND_GREETS = {
    GFS_CLIENT: """
    def send_record(self):
        self.medium.send(MessageStub(self.index, self.locations[0]))
        super().send_record()
""",
    "ingoing.data, ingoing.source)\n": (
        'f"[{ingoing.source}.{ingoing.data[-2]}]", ingoing.source)\n'
    ),
}


def measure_share(lecture, task, folder):
    grader = judging(lecture, folder, evidence=False, until_failure=True)
    cases = [case for case in grader.cases.values() if case.task == task]
    return points(map(grader.grade, cases)) / sum(case.points for case in cases)


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("lecture", "task", "edits"),
    [
        (7, "3", UNCALLED_VOTE),
        (8, "4", SECOND_ACKNOWLEDGMENT_RAISES),
        (9, "4", SENDS_ALL_PARTITIONS),
        (11, "3", MISSING_ITEM_RAISES),
        (11, "3", {"guid == self.chord_id or ": ""}),
        (12, "2", {"self.bcast_ids.append((self.index, self.broadcast_id))": "pass"}),
        (12, "3", DROPS_REPLY_FOR_KNOWN_ROUTE),
        (9, "7", {"if share in self.open_shares:": "if True:"}),
        (11, "4", {"if distance(start, node[1]) <": "if 0 < distance(start, node[1]) <"}),
        (11, "4", {"for_me(guid):": "for_me(guid) and guid != newcomer.chord_id:"}),
        (12, "6", {"if ingoing.data in self.saved_data:": "if False:"}),
    ],
)
def test_a_slip_costs_less_than_half_of_its_task(lecture, task, edits, tmp_path):
    assert 0.5 < measure_share(lecture, task, edited(lecture, tmp_path, edits)) < 1


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("lecture", "task", "name"),
    [
        (8, "4", "answers_at_once"),
        (10, "3", "longer_is_enough"),
        (11, "3", "always_the_successor"),
        (9, "7", "slow_mapper_is_waited_for"),
        (11, "4", "data_stays_behind"),
        (11, "4", "only_the_node_before_is_told"),
        (12, "6", "old_route_is_tried_again"),
    ],
)
def test_skipping_the_idea_of_a_task_costs_at_least_half(lecture, task, name, tmp_path):
    assert measure_share(lecture, task, mutant(lecture, name, tmp_path)) <= 0.5


@pytest.mark.very_slow
@pytest.mark.parametrize("name", ["remembers_the_last_mapper", "asks_again_and_adds_again"])
def test_a_slip_in_the_visits_costs_less_than_half_of_its_task(name, tmp_path):
    assert 0.5 < measure_share(9, "4", mutant(9, name, tmp_path)) < 1


@pytest.mark.very_slow
def test_waiting_for_a_while_does_not_replace_acknowledgments(tmp_path):
    assert measure_share(8, "4", edited(8, tmp_path, OK_BY_THE_CLOCK)) == 0.5


@pytest.mark.very_slow
def test_reducers_cannot_do_the_partitioning_for_the_mappers(tmp_path):
    assert 0 < measure_share(9, "4", edited(9, tmp_path, NO_PARTITIONS)) < 0.5


def test_a_roll_call_is_not_an_election(tmp_path):
    assert measure_share(7, "3", edited(7, tmp_path, ROLL_CALL)) <= 0.5


def test_a_method_as_the_leader_violates_a_property(tmp_path):
    submission = judging(7, edited(7, tmp_path, UNCALLED_VOTE)).submission
    run = submission.runs("Bully").observe("largest_leads")
    assert "is the method vote, not an index" in run.violations[0].reason


def test_a_gfs_client_may_push_its_data_to_the_replicas(tmp_path):
    folder = edited(8, tmp_path, PUSHES_DATA)
    assert verdict_on("all_replicas_have_all_records", 8, folder).has_full_points


def test_a_message_without_data_does_not_excuse_computed_records(tmp_path):
    folder = edited(8, tmp_path, COMPUTES_RECORDS_AND_GREETS)
    assert "no client has sent" in verdict_on("ok_means_stored_everywhere", 8, folder).happened


LEARNS_FROM_REQUESTS = {
    "        if not self.reply(ingoing):\n": """\
        self.forward_path.setdefault(ingoing.first, ingoing.source)
        self.send_waiting_data(ingoing.first)
        if not self.reply(ingoing):
"""
}


@pytest.mark.very_slow
def test_aodv_may_learn_routes_from_requests_as_well(tmp_path):
    assert measure_share(12, "3", edited(12, tmp_path, LEARNS_FROM_REQUESTS)) == 1
