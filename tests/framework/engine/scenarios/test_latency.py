from statistics import mean, stdev

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.scenarios.network import Network
from emulators.support.base.time_units import ROUND, ticks
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, device, run


@device
def sends_many(self):
    for _ in range(5_000 if self.index else 0):
        self.medium.send(Note(1, 0))
    while self.medium.wait_for_message(20):
        pass


def drawn(value, in_rounds=False):
    """Return the latencies of many messages in virtual seconds, or in rounds."""
    network = Network.parse({"latency": value})
    trace = run(SyncEmulator if in_rounds else AsyncEmulator, sends_many, network=network).trace
    unit = ROUND if in_rounds else ticks(1)
    return [(event.envelope.arrives - event.envelope.sent) / unit for event in trace.of("receive")]


SOMETIMES = {"model": "sometimes", "delay": 3, "probability": 0.2, "otherwise": 1}


@pytest.mark.sampled(every=12)
@pytest.mark.parametrize(
    ("value", "in_rounds", "lowest", "highest", "average", "deviation"),
    [
        (0.25, False, 0.25, 0.25, 0.25, 0),
        ("0.2:0.6", False, 0.2, 0.6, 0.4, 0.4 / 12**0.5),
        ("1:3", True, 1, 3, 2, (2 / 3) ** 0.5),
        ({"model": "exponential", "mean": 0.5}, False, 0, None, 0.5, 0.5),
        ({"model": "normal", "mean": 1.0, "deviation": 0.1}, False, None, None, 1.0, 0.1),
        ({"model": "normal", "mean": 0.0, "deviation": 1.0}, False, 0, None, 0.399, 0.584),
        (SOMETIMES, False, 1, 3, 1.4, 0.8),
    ],
)
def test_drawn_latencies_have_the_distribution_of_their_model(
    value, in_rounds, lowest, highest, average, deviation
):
    found = drawn(value, in_rounds)
    assert mean(found) == pytest.approx(average, rel=0.05)
    assert stdev(found) == pytest.approx(deviation, rel=0.05, abs=1e-9)
    for bound, reached in ((lowest, min(found)), (highest, max(found))):
        assert bound is None or reached == pytest.approx(bound, abs=0.01)
    if in_rounds:
        assert set(found) == {1, 2, 3}
