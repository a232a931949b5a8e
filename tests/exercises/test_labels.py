"""What the labels of the lectures say about the messages of real runs."""

import re
from contextlib import closing

import pytest

from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.views.visualization.lookahead import Lookahead

SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"


def watch(lecture, algorithm, devices, steps):
    """Return a step of a run, and the labels of the messages that have been sent."""
    config, stepper = in_steps(RunConfig(lecture, algorithm, "sync", devices, 1, SOLUTIONS))
    with closing(stepper), closing(Lookahead()) as lookahead:
        step = lookahead.describe_step(config, stepper, steps, hurried=True)
        return step, [row.text for row in lookahead.rows if row.kind == "send"]


def test_a_routing_table_gives_its_distance_to_device_0():
    _, labels = watch(2, "RipCommunication", 4, 8)
    assert {"Table (2 routes)", "Table (2 routes, 1 hop to 0)"} <= set(labels)


@pytest.mark.parametrize(
    ("algorithm", "pattern"),
    [
        ("BasicMulticast", r"Multicast \d#1"),
        ("ReliableMulticast", r"Multicast \d#1"),
        ("COMulticast", r"Multicast \d#1 \[\d,\d,\d\]"),
        ("FifoGroupMulticast", r"Multicast \d#1 \((low|high) group\)"),
    ],
)
def test_a_multicast_is_named_by_its_content(algorithm, pattern):
    _, labels = watch(5, algorithm, 3, 3)
    assert re.fullmatch(pattern, labels[0])


@pytest.mark.slow
def test_a_chain_is_named_by_the_hash_of_its_last_block():
    step, labels = watch(10, "BlockchainNetwork", 4, 60)
    names = {label.split()[-1] for label in labels if "ending in" in label}
    assert names & {block.name[:4] for block in step.blocks}


def test_a_payment_names_its_client():
    _, labels = watch(10, "BlockchainNetwork", 4, 30)
    assert {"Payment 1 of client 1", "Payment 1 of client 3"} <= set(labels)


def test_a_monitors_token_shows_the_state_that_it_carries():
    _, labels = watch(14, "MonitorDevice", 3, 12)
    assert next(label for label in labels if "Token" in label).startswith("Token (state: 1")


def test_an_empty_chord_reply_says_that_the_key_has_nothing():
    config, stepper = in_steps(RunConfig(11, "ChordNetwork", "sync", 6, 1, SOLUTIONS))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.do("live")
        stepper.do("request 0 get 42")
        lookahead.describe_step(config, stepper, 8)
        assert "GetRsp (nothing under key 42)" in [row.text for row in lookahead.rows]
