"""The marks that lectures 0 to 9 declare: what they show of a device at the end of a run."""

import pytest

from emulators.course.catalog import LECTURES
from emulators.picture.marks import marks_of
from tests.running import run

ONE_CONTENT = {"settings": {"CONTENTS": 1}, "max_rounds": 30}
ONE_RECORD = {"settings": {"RECORDS_PER_CLIENT": 1}}
TWO_BOOKS = {"settings": {"NUMBER_OF_BOOKS": 2}}


def shown(lecture, device):
    marks = marks_of(LECTURES[lecture].picture.marks(device))
    return {
        mark.name: [cell.text for cell in mark.cells] or mark.text or mark.numbers for mark in marks
    }


@pytest.mark.parametrize(
    ("lecture", "algorithm", "devices", "options", "index", "marks"),
    [
        (0, "PingPong", 3, {}, 0, {"pongs": (2, 2)}),
        (1, "Gossip", 3, {}, 1, {"knows": (0, 1, 2)}),
        (2, "TerminatingRip", 5, {}, 2, {"to 0:": "2 hops", "next hop": (1,), "routes": "4"}),
        (4, "TokenRing", 3, {"max_rounds": 1}, 1, {}),
        (4, "TokenRing", 3, {"max_rounds": 2}, 1, {"token": ()}),
        (
            4,
            "RicartAgrawala",
            3,
            {"max_rounds": 3},
            1,
            {"grants": (2, 2), "stamp": "1", "queue": ["2"]},
        ),
        (5, "TOSEQMulticast", 2, ONE_CONTENT, 1, {"delivered": ["0#1", "1#1"], "held back": ()}),
        (6, "FResilientConsensus", 3, {}, 1, {"decided": "1", "knows": ["1", "7", "8"]}),
        (
            6,
            "PAXOS",
            3,
            {},
            0,
            {"prefers": "1", "promised": "#2", "accepted": "7 (#2)", "decided": "7"},
        ),
        (7, "Bully", 3, {}, 0, {"role": "follows 2", "follows": (2,)}),
        (7, "Bully", 3, {"settings": {"FAILED": 2}}, 2, {"role": "failed"}),
        (8, "GfsNetwork", 6, ONE_RECORD, 2, {"role": "primary", "chunk": ["5.1"]}),
        (9, "MapReduceNetwork", 6, TWO_BOOKS, 1, {"results": (2, 2)}),
    ],
)
def test_marks_show_what_a_device_has_achieved(lecture, algorithm, devices, options, index, marks):
    result = run(lecture, algorithm, devices=devices, solution=lecture > 0, **options)
    device = result.devices[index]
    assert shown(lecture, device) == marks
    assert shown(lecture, object.__new__(type(device))) == {}, "before its __init__ it has none"
