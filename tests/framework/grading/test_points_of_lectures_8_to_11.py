"""In lectures 8 to 11, the form of a message costs nothing, and a broken rule costs little."""

import pytest

from emulators.grading.mutants import SOLUTIONS, mutants
from tests.framework.grading.suites import Outcome, judging, told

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
    return next(known for known in mutants(lecture) if known.name == name).write(folder)


def verdicts_of(lecture, folder, *tasks):
    grading = judging(lecture, folder, seeds=2, in_turns=True, evidence=False)
    return [grading.verdict(case) for case in grading.cases.values() if case.task in tasks]


def points(verdicts):
    return sum(verdict.points for verdict in verdicts)


def test_records_may_be_forwarded_and_read_as_bytes(tmp_path):
    edits = {
        "serial, pending.data)": "serial, pending.data.encode('utf-16'))",
        "ingoing.serial)] = ingoing.data": "ingoing.serial)] = ingoing.data.decode('utf-16')",
        "ingoing.source, content))": "ingoing.source, content.encode('utf-16')))",
    }
    verdicts = verdicts_of(8, edited(8, tmp_path, edits), "4", "5", "6")
    assert points(verdicts) == 19, told(verdicts)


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


def test_a_wrong_end_of_an_interval_is_one_failure_and_stops_no_case(tmp_path):
    verdicts = verdicts_of(11, mutant(11, "own_id_is_not_mine", tmp_path), "3", "4")
    failures = [verdict for verdict in verdicts if verdict.outcome is not Outcome.PASSED]
    assert {failure.outcome for failure in failures} == {Outcome.FAILED}
    assert [failure.case.name for failure in failures if not failure.blocker] == [
        "a_put_ends_at_the_owner"
    ]
