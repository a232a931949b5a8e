"""Promises are checked in every run: they blame no right program, and miss no early end."""

import pytest

from emulators.execution.runs.run import RunConfig, prepared
from tests.exercise_runs import EXERCISES, SOLUTIONS


def reasons(lecture, algorithm, seed=1, exercises=SOLUTIONS, **options):
    """Why the promises are violated in a run without rounds."""
    config = RunConfig(lecture, algorithm, "async", 3, seed, exercises, checks=("all",), **options)
    with prepared(config, quiet=True) as run:
        return [violation.reason for violation in run.go().violations]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 4))
@pytest.mark.parametrize(
    ("lecture", "algorithm"),
    [(4, "SuzukiKasami"), (4, "RicartAgrawala"), (5, "FifoTOSEQMulticast"), (5, "ISISMulticast")],
)
def test_a_slow_network_is_no_mistake_of_the_program(lecture, algorithm, seed):
    assert reasons(lecture, algorithm, seed, latency=(0, 5), max_time=60) == []


def test_a_pinger_that_does_not_wait_for_the_pongs_is_told(tmp_path):
    text = (EXERCISES / "demo.py").read_text(encoding="utf-8")
    hasty = text.replace("return self._rec_pong == self.number_of_devices - 1", "return True")
    (tmp_path / "demo.py").write_text(hasty, encoding="utf-8")
    assert reasons(0, "PingPong", exercises=EXERCISES) == []
    assert reasons(0, "PingPong", exercises=tmp_path) == [
        "device 0 ends without having received a PingMessage that device 1 sends to it"
    ]


def test_a_multicast_whose_deliveries_cannot_be_seen_is_not_blamed(tmp_path):
    text = (EXERCISES.parent / "lectures/lecture05_multicast/given.py").read_text(encoding="utf-8")
    (tmp_path / "exercise5.py").write_text(text.replace("deliver", "hand_up"), encoding="utf-8")
    assert reasons(5, "BasicMulticast", exercises=tmp_path, max_time=5) == []
