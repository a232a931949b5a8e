"""A timeout made of counted rounds is no mistake if the exercise's checks assume no delays."""

import shlex

import pytest

from emulators.teaching.grading.mutants import SOLUTIONS
from tests.framework.command_line import command
from tests.framework.search.explore.programs import edited

pytestmark = pytest.mark.very_slow

BULLY = ("explore", "--lecture", 7, "--algorithm", "Bully", "--set", "PATIENCE=17", "--exercises")
TOO_SLOW = "the checks of this exercise assume no long delays"


def test_a_right_election_is_searched_in_rounds_and_the_answer_says_why(tmp_path):
    done = command(*BULLY, SOLUTIONS, "--record", tmp_path / "run.jsonl")
    assert (done.status, f"searched in rounds, because {TOO_SLOW}" in done.out) == (0, True)
    assert not (tmp_path / "run.jsonl").exists()


@pytest.mark.parametrize(("more", "status"), [(("--type", "async"), 1), (("--duplicates", 1), 3)])
def test_without_rounds_the_answer_names_the_delay(more, status):
    done = command(*BULLY, SOLUTIONS, "--check", "one_leader", *more)
    assert (done.status, TOO_SLOW in done.out.splitlines()[-1]) == (status, True)


def test_heartbeats_do_not_hide_how_long_a_message_is_in_transit():
    ring = ("--lecture", 4, "--algorithm", "HeartbeatTokenRing", "--devices", 2, "--seed", 6)
    search = ("--duplicates", 1, "--check", "none", "--states", 1000, "--budget", 300)
    done = command("explore", *ring, *search, "--exercises", SOLUTIONS)
    verdict = done.out.splitlines()[-1]
    assert (done.status, TOO_SLOW in verdict) == (3, True)
    assert verdict.endswith("devices 0 and 1 are in the critical section at the same time")


def test_a_wrong_election_is_still_found_and_its_schedule_runs_as_printed(tmp_path):
    source = (SOLUTIONS / "exercise7.py").read_text(encoding="utf-8")
    source = edited(source, ("self._shut_up = True\n            self._silence = 0", "pass"))
    source = edited(source, ("        if self.largest():\n            self.announce()\n", ""))
    (tmp_path / "exercise7.py").write_text(source, encoding="utf-8")
    found = command(*BULLY, tmp_path)
    schedule = shlex.split(found.out.splitlines()[-2])[-1]
    assert (found.status, schedule.startswith("rounds")) == (1, True)
    assert command(*BULLY, tmp_path, "--schedule", schedule).status == 1
