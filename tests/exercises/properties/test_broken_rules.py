"""In lectures 8 to 14, a plain run names the rule that a program breaks."""

import pytest

from emulators.teaching.grading.mutants import load_mutants
from tests.exercise_runs import run

pytestmark = pytest.mark.slow
BOOKS = {"BOOKS_FOLDER": "tests/lectures/books"}


def broken(folder, lecture, name, algorithm, devices, check, **options):
    """The first violation of a property by a mutant, on a few seeds."""
    mutant = next(found for found in load_mutants(lecture) if found.name == name)
    options |= {"exercises": mutant.write(folder), "checks": (check,), "max_messages": 1_000}
    runs = (
        run(lecture, algorithm, "async", devices, seed, max_time=8, **options)
        for seed in range(1, 9)
    )
    return next(violation for done in runs for violation in done.violations)


@pytest.mark.parametrize(
    ("lecture", "name", "algorithm", "devices", "check", "rule"),
    [
        (11, "nearest_finger", "ChordNetwork", 8, "routing_rule", "rule 3:"),
        (11, "own_id_is_not_mine", "ChordNetwork", 12, "routing_rule", "rule 1:"),
        (12, "floods_for_ever", "AodvNode", 8, "flood_rule", "rule 2:"),
        (14, "requests_are_not_numbered", "MonitorDevice", 3, "request_rule", "rule 1"),
        (14, "own_request_stays_open", "MonitorDevice", 3, "token_rules", "rule 4"),
    ],
)
def test_the_report_cites_the_rule(lecture, name, algorithm, devices, check, rule, tmp_path):
    assert broken(tmp_path, lecture, name, algorithm, devices, check).hint.startswith(rule)


def test_a_record_that_is_only_kept_for_later_is_not_stored(tmp_path):
    mutant = 8, "held_back_is_confirmed", "GfsNetwork", 10
    violation = broken(tmp_path, *mutant, "acknowledged_stored", latency=(0, 0.3))
    assert violation.reason.endswith(("does not hold it", "has it"))


def test_a_reducer_does_not_report_after_the_first_answer(tmp_path):
    mutant = (9, "reports_every_answer", "MapReduceNetwork", 6)
    settings = {**BOOKS}
    settings["RESULTS_FOLDER"] = str(tmp_path)
    violation = broken(tmp_path, *mutant, "reduce_rule", settings=settings)
    assert "has no answer from device 2" in violation.reason
