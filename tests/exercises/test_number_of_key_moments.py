"""At the sizes that a class uses, a few presses of Z lead to the point of each lecture."""

from contextlib import closing, suppress

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.run import EXERCISES, RunConfig, in_steps
from emulators.views.visualization.annotation_search import seek_key_moment
from emulators.views.visualization.lookahead import Lookahead, NoChange
from emulators.views.visualization.sentences import to_plain_text
from tests.exercise_runs import SOLUTIONS

pytestmark = [pytest.mark.content, pytest.mark.slow]

POINTS = [
    (0, "PingPong", 3, "all pings have arrived"),
    (1, "Gossip", 3, "the last to learn all 3 secrets"),
    (1, "ImprovedGossip", 10, "the last to learn all 10 secrets"),
    (2, "RipCommunication", 5, "All 5 tables are complete"),
    (2, "RipCommunication", 10, "All 10 tables are complete"),
    (3, "Cristian", 3, "corrects its clock"),
    (4, "RicartAgrawala", 10, "is older than"),
    (4, "SuzukiKasami", 4, "asked first, but"),
    (4, "TokenRing", 10, "it holds the token"),
    (5, "COMulticast", 4, "all 4 devices have delivered it"),
    (5, "FifoGroupMulticast", 4, "all in its group have delivered it"),
    (5, "TOSEQMulticast", 4, "the sequencer decides"),
    (6, "King", 5, "Device 1 is the king, and sends 6, for which it has got 5 of 5 votes"),
    (6, "ByzantineKing", 5, "Device 0 is the king, and sends different values: 0 and 1"),
    (6, "PAXOS", 5, "is chosen"),
    (6, "PAXOS", 20, "is chosen"),
    (7, "Bully", 10, "becomes the leader"),
    (8, "GfsNetwork", 7, "every replica has stored it"),
    (9, "MapReduceNetwork", 6, "every mapper has answered"),
    (10, "BlockchainNetwork", 4, "now have the same chain"),
    (11, "ChordNetwork", 10, "(2 hops)"),
    (12, "AodvNode", 10, "The RREP is back"),
    (13, "Bank", 6, "all the money"),
    (14, "BoundedBuffer", 3, "the buffer is empty"),
    (15, "ReplicationNetwork", 8, "missed the write"),
    (16, "Maekawa", 9, "does not ask for its vote back"),
    (16, "Sanders", 25, "enters: it has the votes"),
    (17, "ExactlyOnce", 2, "executed that call once"),
    (17, "PrimaryBackup", 6, "now that its backup"),
    (18, "Replication", 6, "commits A"),
    (19, "TwoPhaseCommit", 4, "decides to commit"),
    (20, "SharedSet", 3, "the add has won"),
    (20, "Dynamo", 6, "home nodes"),
    (21, "MovingShards", 6, "begins to serve"),
    (21, "Transactions", 6, "unlocks"),
]


def list_key_moments(config, *actions):
    """Return the lecture's key moments after some actions. A number stands for so many steps."""
    config, stepper = in_steps(config, operations=True)
    sentences = []
    with closing(stepper), closing(Lookahead()) as lookahead:
        for action in actions:
            if isinstance(action, int):
                stepper.go_to(stepper.position + action)
            else:
                stepper.do(action)
        with suppress(NoChange):
            while True:
                *_, number = seek_key_moment(config, stepper)
                stepper.go_to(number)
                step = lookahead.describe_step(config, stepper, number, hurried=True)
                if not step.key_moment.is_fault:
                    sentences.append(to_plain_text(step.sentence))
                elif step.key_moment.lecture_sentence:
                    sentences.append(to_plain_text(step.key_moment.lecture_sentence))
    return sentences


def solved(lecture, algorithm, devices, **options):
    exercises = EXERCISES if lecture == 0 else SOLUTIONS
    return RunConfig(lecture, algorithm, "stepping", devices, 1, exercises, **options)


def test_every_lecture_has_a_point():
    lectures = {lecture.number for lecture in BUILTIN_COURSE.valid_lectures()}
    assert {lecture for lecture, *_ in POINTS} == lectures


@pytest.mark.parametrize(("lecture", "algorithm", "devices", "point"), POINTS)
def test_the_point_comes_within_ten_presses(lecture, algorithm, devices, point, tmp_path):
    settings = {}
    if lecture == 9:
        settings = {"BOOKS_FOLDER": "tests/lectures/books", "RESULTS_FOLDER": str(tmp_path)}
    sentences = list_key_moments(solved(lecture, algorithm, devices, settings=settings))
    assert any(point in sentence for sentence in sentences[:10])
    assert len(sentences) <= 15


def test_rip_stops_again_when_its_tables_have_recovered_from_a_failed_link():
    sentences = list_key_moments(solved(2, "LinkFailureRip", 5))
    final_tables = "All 5 tables are complete, and no neighbor knows a shorter route"
    assert sentences.count(final_tables) == 2
    assert sentences[-1] == final_tables


def test_rip_does_not_call_a_detour_around_a_cut_link_the_shortest_route():
    sentences = list_key_moments(solved(2, "RipCommunication", 5), "cut 0 1")
    assert "All 5 tables are complete: device 1 has its last route" in sentences
    assert not any("no neighbor knows" in sentence for sentence in sentences)


def test_a_repeat_is_a_key_moment_again_after_a_crash():
    config = solved(4, "HeartbeatTokenRing", 4)
    assert list_key_moments(config, 60) == []
    assert len(list_key_moments(config, 60, "crash 1")) == 3


def test_rip_says_that_a_route_is_the_last_only_if_it_is_new():
    config = solved(2, "LinkFailureRip", 5)
    sentences = list_key_moments(config, 60, "crash 2", "restart 2", 1, "crash 2")
    assert not any("has its last route" in sentence for sentence in sentences)


def test_a_payload_after_a_restart_is_not_taken_for_its_earlier_namesake():
    sentences = list_key_moments(solved(5, "BasicMulticast", 3), 25, "restart 0")
    assert "Device 2 delivers 0#2 before 0#1, although that was sent first" in sentences


def test_a_requested_transfer_is_followed_among_the_random_ones():
    assert list_key_moments(solved(13, "Bank", 5), "request 1 transfer 100 0")[:3] == [
        "Node 1 sends your transfer of 100 to node 0",
        "Node 0 receives your transfer of 100 from node 1",
        "The bank is open: its nodes began with 3000 in all",
    ]


@pytest.mark.slow
def test_reliable_multicast_ignores_a_duplicate_and_relays_before_it_delivers():
    crash = ("live", "request 0 multicast", 5, "drop 3", "drop 4", "crash 0")
    assert list_key_moments(solved(5, "ReliableMulticast", 4), *crash, 5, "duplicate 7")[:3] == [
        "Device 2 delivers 0#1 because device 1 has relayed it",
        "Device 3 delivers 0#1 because device 1 has relayed it",
        "Device 2 ignores the duplicate of 0#1: it has received it before",
    ]


@pytest.mark.slow
def test_the_search_ends_in_a_run_whose_devices_only_count_time():
    moments = list_key_moments(solved(20, "Dynamo", 7), "live", "request 5 get")
    assert moments == ["Client 5 finds the cart empty"]


@pytest.mark.parametrize(
    ("config", "result"),
    [
        (solved(8, "GfsNetwork", 7), "the chunk is on 3 of 4 chunk servers, with 6 records"),
        (
            solved(19, "TwoPhaseCommit", 4, settings={"CLOSED": 2}),
            "2 of 3 banks aborted; bank 2 refused",
        ),
    ],
)
def test_the_result_does_not_make_a_device_seem_to_have_failed(config, result):
    config, stepper = in_steps(config, operations=True)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(1000)
        step = lookahead.describe_step(config, stepper, stepper.position)
    assert result in to_plain_text(step.sentence)
