"""What the algorithms of the lectures promise, and that the reference solutions keep it."""

import pytest

from emulators.check.factories import make_properties
from emulators.course.property_registry import (
    GENERAL_PROPERTIES,
    LECTURE_PROPERTIES,
    PROMISED,
    choose_properties,
    properties_of,
)
from tests.running import run

KEPT = [
    (1, "ImprovedGossip", 5),
    (1, "ImprovedRingGossip", 6),
    (2, "TerminatingRip", 6),
    (4, "AsyncCentralised", 4),
    (4, "TokenRing", 4),
    (4, "RicartAgrawala", 4),
    (4, "SuzukiKasami", 4),
    (4, "HeartbeatTokenRing", 5),
    (5, "ReliableFifoTOSEQMulticast", 4),
    (5, "ISISMulticast", 4),
    (5, "FifoOverlapMulticast", 5),
    (6, "AsyncKing", 5),
    (6, "PAXOS", 4),
    (7, "Bully", 5),
    (8, "GfsNetwork", 8),
    (10, "BlockchainNetwork", 6),
    (11, "ChordNetwork", 9),
    (12, "ImprovedAodvNode", 8),
    (14, "MonitorDevice", 4),
]


@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize(("lecture", "algorithm", "devices"), KEPT)
def test_the_reference_solutions_keep_what_they_promise(lecture, algorithm, devices, network):
    asked = {"solution": True, "checks": ("all",), "max_time": 20}
    assert run(lecture, algorithm, network, devices, **asked).violations == []


@pytest.mark.parametrize("lecture", PROMISED)
def test_whatever_is_promised_can_be_asked_for(lecture):
    for part, names in PROMISED[lecture].items():
        assert len(set(names)) == len(names)
        assert set(names) <= set(properties_of(lecture, part))
        assert len(make_properties(choose_properties(["all"], lecture, part or "Other"))) == len(
            names
        )


def test_names_and_sentences_are_there():
    for offers in (GENERAL_PROPERTIES, *LECTURE_PROPERTIES.values()):
        for name, offer in offers.items():
            assert name == offer.kind.name
            assert offer.kind.sentence.endswith(".")
