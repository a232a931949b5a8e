"""What the algorithms of the lectures promise, and that the reference solutions keep it."""

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.property_registry import (
    available_properties,
    choose_properties,
    promised,
)
from emulators.execution.properties.factories import make_properties
from tests.exercise_runs import run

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


@pytest.mark.sampled(every=30)
@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize(("lecture", "algorithm", "devices"), KEPT)
def test_the_reference_solutions_keep_what_they_promise(lecture, algorithm, devices, network):
    asked = {"solution": True, "checks": ("all",), "max_time": 20}
    assert run(lecture, algorithm, network, devices, **asked).violations == []


@pytest.mark.parametrize("lecture", BUILTIN_COURSE)
def test_whatever_is_promised_can_be_asked_for(lecture):
    for algorithm in ("Other", *BUILTIN_COURSE[lecture].algorithms):
        names = promised(lecture, algorithm)
        assert len(set(names)) == len(names)
        assert len(make_properties(choose_properties(names, lecture, algorithm))) == len(names)


@pytest.mark.parametrize("lecture", BUILTIN_COURSE)
def test_names_and_sentences_are_there(lecture):
    for name, offer in available_properties(lecture).items():
        assert name == offer.kind.name
        assert offer.kind.sentence.endswith(".")


IMPORTS = """
import exercises.exercise4 as given
from emulators.Device import Device, WorkerDevice
from exercises import exercise4
from exercises.exercise4 import Bully as Loud, Maekawa
"""


@pytest.mark.parametrize(
    ("classes", "like"),
    [
        ("class Mine(Loud): pass", "Bully"),
        ("class Mine(given.RicartAgrawala): pass", "RicartAgrawala"),
        ("class Mine(exercise4.Pinger): pass", "Pinger"),
        ("Base = Loud\nclass Mine(Base): pass", "Bully"),
        ("class Slow(Device): pass\nclass Mine(Slow, Loud): pass", "Bully"),
        ("class Mine(Loud): pass\nclass Mine(Mine): pass", "Bully"),
        ("from exercises.exercise4 import *\nclass Mine(ChangRoberts): pass", "Bully"),
        ("class Mine(WorkerDevice): pass", "TokenRing"),
        ("class Mine(Maekawa): pass", "TokenRing"),
    ],
)
def test_a_class_promises_what_its_base_class_does(classes, like, tmp_path):
    (tmp_path / "exercise4.py").write_text(IMPORTS + classes)
    assert promised(4, "Mine", tmp_path / "exercise4.py") == promised(4, like) != ()


@pytest.mark.parametrize("name", ["MyElection", "BetterBully", "MaekawaLike"])
def test_no_part_of_a_name_promises_anything(name, tmp_path):
    (tmp_path / "exercise4.py").write_text(f"{IMPORTS}class {name}(Device): pass")
    assert promised(4, name, tmp_path / "exercise4.py") == ()


def test_only_the_given_class_is_excused_from_what_it_is_known_to_break():
    assert promised(4, "Maekawa") == ("mutual_exclusion",)
