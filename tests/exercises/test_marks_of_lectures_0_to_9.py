"""The marks that lectures 0 to 9 declare: what they show of a device at the end of a run."""

import random
from types import SimpleNamespace

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.views.visualization.annotations import parse_annotations
from tests.exercise_runs import run

ONE_CONTENT = {"settings": {"CONTENTS": 1}, "max_rounds": 30}
ONE_RECORD = {"settings": {"RECORDS_PER_CLIENT": 1}}
TWO_BOOKS = {"settings": {"NUMBER_OF_BOOKS": 2}}


def shown(lecture, device):
    marks = parse_annotations(BUILTIN_COURSE[lecture].picture.marks(device))
    return {
        mark.name: [cell.text for cell in mark.cells] or mark.text or mark.numbers for mark in marks
    }


@pytest.mark.sampled(every=5)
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
        (6, "FResilientConsensus", 3, {}, 1, {"decided": "6", "knows": ["6", "7"]}),
        (
            6,
            "PAXOS",
            3,
            {},
            0,
            {"promised": "#2", "accepted": "6 (#2)", "decided": "6"},
        ),
        (7, "Bully", 3, {}, 0, {"follows": (2,)}),
        (7, "Bully", 3, {"settings": {"FAILED": 2}}, 2, {"role": "failed"}),
        (8, "GfsNetwork", 6, ONE_RECORD, 2, {"role": "primary", "records": ["5.1"]}),
        (9, "MapReduceNetwork", 6, TWO_BOOKS, 1, {"results": (2, 2)}),
    ],
)
def test_marks_show_what_a_device_has_achieved(lecture, algorithm, devices, options, index, marks):
    result = run(lecture, algorithm, devices=devices, solution=lecture > 0, **options)
    device = result.devices[index]
    assert shown(lecture, device) == marks
    assert shown(lecture, object.__new__(type(device))) == {}, "before its __init__ it has none"


NAMES = """is_ping rec_ping rec_pong
secrets routing_table neighbors waiting state grants heard granted
has_token request_time voting_set voted token rn ln queue leader application history hb_q received
seq_numbers g_seq s_seq groups n_vect acceptor proposer promised_id accepted_id proposed_id promises
consensus v decision metadata localchunks chunkservers records_stored role M_stored_results
M_number_files M_files_to_process number_finished_reducers number_partitions result_files"""
UNUSUAL = [None, -1, 2, True, "a", [], [None], ("a", 1), {1}, {0: ()}, {0: [[1], 2]}, {(): 1}]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("lecture", [0, 1, 2, 4, 5, 6, 7, 8, 9])
def test_a_student_may_keep_anything_in_the_attributes(lecture):
    draw = random.Random(1)
    picture = BUILTIN_COURSE[lecture].picture

    def holder(*contents):
        names = draw.sample(NAMES.split(), draw.choice((10, 40)))
        attributes = {name: draw.choice(contents) for name in names}
        return SimpleNamespace(_id=1, _number_of_devices=3, **attributes)

    for _ in range(200):
        device = holder(*UNUSUAL, holder(*UNUSUAL), SimpleNamespace(name="MAPPER"))
        for read in filter(None, (picture.marks, picture.message_marks)):
            parse_annotations(read(device))
