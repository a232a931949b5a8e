"""In lectures 8 to 11, the form of a message costs nothing, and a broken rule costs little."""

import pytest

from emulators.teaching.grading.mutants import SOLUTIONS, load_mutants
from emulators.teaching.grading.reports.causes import group_by_cause
from tests.framework.teaching.grading.suites import Outcome, judging, told

pytestmark = pytest.mark.slow


def edited(lecture, folder, edits):
    """Write the reference solution with some replacements into a folder."""
    text = (SOLUTIONS / f"exercise{lecture}.py").read_text(encoding="utf-8")
    for old, new in edits.items():
        assert text.count(old) == 1
        text = text.replace(old, new)
    (folder / f"exercise{lecture}.py").write_text(text, encoding="utf-8")
    return folder


def mutant(lecture, name, folder):
    return next(known for known in load_mutants(lecture) if known.name == name).write(folder)


def verdicts_of(lecture, folder, *tasks):
    grading = judging(lecture, folder, seeds=2, in_turns=True, evidence=False)
    return [grading.grade(case) for case in grading.cases.values() if case.task in tasks]


def points(verdicts):
    return sum(verdict.points for verdict in verdicts)


@pytest.mark.very_slow
def test_records_may_be_forwarded_and_read_as_bytes(tmp_path):
    edits = {
        "serial, pending.data)": "serial, pending.data.encode('utf-16'))",
        "ingoing.serial)] = ingoing.data": "ingoing.serial)] = ingoing.data.decode('utf-16')",
        "ingoing.source, content))": "ingoing.source, content.encode('utf-16')))",
    }
    verdicts = verdicts_of(8, edited(8, tmp_path, edits), "4", "5", "6")
    assert points(verdicts) == 19, told(verdicts)


@pytest.mark.very_slow
def test_counts_may_be_compressed(tmp_path):
    edits = {
        "from collections import Counter\n": "import json, zlib\nfrom collections import Counter\n",
        "self.M_stored_results.get(visit.partition, Counter())": (
            "zlib.compress(json.dumps(self.M_stored_results.get(visit.partition, {})).encode())"
        ),
        "[visit.source] = visit.counts": (
            "[visit.source] = json.loads(zlib.decompress(visit.counts))"
        ),
    }
    verdicts = verdicts_of(9, edited(9, tmp_path, edits), "4", "5")
    assert points(verdicts) == 13, told(verdicts)


PUSHES = """            was_finished = self.M_finished
            super().do_some_work()
            if self.M_finished and not was_finished:
                for partition in range(self.number_partitions):
                    reducer = self.number_of_devices - self.number_partitions + partition
                    counts = self.M_stored_results.get(partition, Counter())
                    self.medium.send(
                        ReducerVisitMapperMessage(self.index, reducer, partition, counts)
                    )
"""


def test_mappers_that_send_without_a_visit_break_only_a_rule(tmp_path):
    edits = {
        "            super().do_some_work()\n": PUSHES,
        "self.R_to_visit.append(ingoing.mapper)": "pass",
    }
    verdicts = verdicts_of(9, edited(9, tmp_path, edits), "4")
    assert points(verdicts) == 10.5, told(verdicts)


def test_another_finger_within_the_bound_on_hops_breaks_only_a_rule(tmp_path):
    verdicts = verdicts_of(11, mutant(11, "second_best_finger", tmp_path), "3")
    assert points(verdicts) == 6.5, told(verdicts)


@pytest.mark.very_slow
def test_a_wrong_end_of_an_interval_is_one_failure_and_stops_no_case(tmp_path):
    verdicts = verdicts_of(11, mutant(11, "own_id_is_not_mine", tmp_path), "3", "4")
    failures = [verdict for verdict in verdicts if verdict.outcome is not Outcome.PASSED]
    assert {failure.outcome for failure in failures} == {Outcome.FAILED}
    assert [failure.case.name for failure in failures if not failure.blocker] == [
        "a_put_works_for_every_address"
    ]


def verdict_on(name, lecture, folder):
    grading = judging(lecture, folder, seeds=2, in_turns=True, evidence=False)
    return grading.grade(grading.cases[name])


GFS_CLIENT = '    """Ignores late replies for earlier records."""\n'
APPENDS_ALONE = """
    def append_records(self):
        if self.index == 5:
            super().append_records()
"""


def test_a_single_gfs_client_earns_nothing_for_the_order(tmp_path):
    folder = edited(8, tmp_path, {GFS_CLIENT: GFS_CLIENT + APPENDS_ALONE})
    assert verdict_on("all_replicas_have_the_same_order", 8, folder).points == 0


def test_a_gfs_client_may_insist_that_an_answer_names_one_of_its_records(tmp_path):
    late = "ingoing.data != self.present_record():\n"
    check = "            assert len(ingoing.data) <= len(self.present_record())\n"
    folder = edited(8, tmp_path, {late: late + check})
    assert verdict_on("all_replicas_have_all_records", 8, folder).points == 2


def test_a_primary_may_answer_twice(tmp_path):
    reply = 'StoredMessage(self.index, pending.client, "ok", pending.data)'
    answer = f"            self.medium.send({reply})\n"
    folder = edited(8, tmp_path, {answer: 2 * answer})
    assert verdict_on("impatient_clients_do_no_harm", 8, folder).points == 1


OWN_BACKUP_TASKS = {
    "BackupTaskMessage(template.MapTaskMessage)": "BackupTaskMessage(MessageStub)",
    "\n\n    share: int\n": "\n    filenames: list\n    number_partitions: int\n    share: int\n",
    "        if isinstance(ingoing, template.MapTaskMessage):\n": """\
        if isinstance(ingoing, BackupTaskMessage):
            self.M_files_to_process = ingoing.filenames
        elif isinstance(ingoing, template.MapTaskMessage) and self.index == 3:
            for _ in range(60):
                self.medium.wait_for_next_round()
        if isinstance(ingoing, (template.MapTaskMessage, BackupTaskMessage)):
""",
}


def test_a_backup_task_may_have_a_class_of_its_own(tmp_path):
    verdicts = verdicts_of(9, edited(9, tmp_path, OWN_BACKUP_TASKS), "7")
    assert points(verdicts) == 3, told(verdicts)


FORWARDS_A_PUT = """\
            self.pass_on(ingoing, self.next_hop(ingoing.guid))

    def handle_get("""
WRAPS_A_PUT = """\
            parcel = template.MessageStub(self.index, {destination})
            parcel.put = ingoing
            self.medium.send(parcel)

    def handle_ingoing(self, ingoing):
        return super().handle_ingoing(getattr(ingoing, "put", ingoing))

    def handle_get("""


@pytest.mark.parametrize(
    ("destination", "expected"),
    [
        ("self.next_hop(ingoing.guid)", 7),
        ("self.routing_data.finger_table[0][0]", 3),
        ("min(all_routing_data, key=lambda node: distance(ingoing.guid, node.chord_id)).index", 0),
    ],
    ids=["fingers", "successors", "list of all nodes"],
)
def test_a_put_in_another_message_earns_what_its_route_earns(destination, expected, tmp_path):
    edits = {FORWARDS_A_PUT: WRAPS_A_PUT.format(destination=destination)}
    verdicts = verdicts_of(11, edited(11, tmp_path, edits), "3")
    assert points(verdicts) == expected, told(verdicts)


def test_chord_report_leads_with_puts_if_ownership_is_wrong(tmp_path):
    edits = {"guid, self.routing_data.prev[1]": "guid, self.routing_data.prev[0]"}
    verdicts = verdicts_of(11, edited(11, tmp_path, edits), "3")
    assert group_by_cause(verdicts)[0].verdict.case.name == "a_put_ends_at_the_owner"
