"""At the sizes that a class uses, a few presses of Z lead to the point of each lecture."""

import re
from contextlib import closing, suppress

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.run import EXERCISES, RunConfig, in_steps
from emulators.views.visualization.annotation_search import seek_key_moment
from emulators.views.visualization.lookahead import Lookahead, NoChange
from emulators.views.visualization.sentences import to_plain_text
from tests.exercise_runs import SOLUTIONS

pytestmark = pytest.mark.slow

POINTS = [
    (0, "PingPong", 3, 1),
    (1, "Gossip", 3, 2),
    (1, "ImprovedGossip", 10, 2),
    (2, "RipCommunication", 5, 4),
    (2, "RipCommunication", 10, 4),
    (3, "Cristian", 3, 1),
    (4, "RicartAgrawala", 10, 4),
    (4, "SuzukiKasami", 4, 2),
    (4, "TokenRing", 10, 1),
    (5, "COMulticast", 4, 1),
    (5, "FifoGroupMulticast", 4, 1),
    (5, "TOSEQMulticast", 4, 2),
    (6, "King", 5, 2),
    (6, "ByzantineKing", 5, 1),
    (6, "PAXOS", 5, 2),
    (6, "PAXOS", 20, 3),
    (7, "Bully", 10, 1),
    (8, "GfsNetwork", 7, 1),
    (9, "MapReduceNetwork", 6, 1),
    (10, "BlockchainNetwork", 4, 1),
    (11, "ChordNetwork", 10, 4),
    (12, "AodvNode", 10, 4),
    (13, "Bank", 6, 6),
    (14, "BoundedBuffer", 3, 2),
    (15, "ReplicationNetwork", 8, 3),
    (16, "Maekawa", 9, 1),
    (16, "Sanders", 25, 7),
    (17, "ExactlyOnce", 2, 1),
    (17, "PrimaryBackup", 6, 1),
    (18, "Replication", 6, 2),
    (19, "TwoPhaseCommit", 4, 1),
    (20, "SharedSet", 3, 7),
    (20, "Dynamo", 6, 2),
    (21, "MovingShards", 6, 4),
    (21, "Transactions", 6, 4),
]
"""Each lecture, algorithm and number of devices, and the presses that lead to the point."""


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


@pytest.mark.parametrize(
    ("lecture", "algorithm", "devices", "presses"),
    POINTS,
    ids=[f"{lecture}-{algorithm}-{devices}" for lecture, algorithm, devices, _ in POINTS],
)
def test_the_point_comes_within_ten_presses(
    lecture, algorithm, devices, presses, tmp_path, snapshot
):
    settings = {}
    if lecture == 9:
        settings = {"BOOKS_FOLDER": "tests/lectures/books", "RESULTS_FOLDER": str(tmp_path)}
    sentences = list_key_moments(solved(lecture, algorithm, devices, settings=settings))
    assert presses <= 10
    assert sentences[presses - 1] == snapshot
    assert len(sentences) <= 15


def test_rip_stops_again_when_its_tables_have_recovered_from_a_failed_link(snapshot):
    sentences = list_key_moments(solved(2, "LinkFailureRip", 5))
    final_tables = sentences[-1]
    assert sentences.count(final_tables) == 2
    assert final_tables == snapshot


def test_rip_does_not_call_a_detour_around_a_cut_link_the_shortest_route(snapshot):
    sentences = list_key_moments(solved(2, "RipCommunication", 5), "cut 0 1")
    assert sentences == snapshot


def test_a_repeat_is_a_key_moment_again_after_a_crash():
    config = solved(4, "HeartbeatTokenRing", 4)
    assert list_key_moments(config, 60) == []
    assert len(list_key_moments(config, 60, "crash 1")) == 3


def test_rip_says_that_a_route_is_the_last_only_if_it_is_new(snapshot):
    config = solved(2, "LinkFailureRip", 5)
    sentences = list_key_moments(config, 60, "crash 2", "restart 2", 1, "crash 2")
    assert len(sentences) == 4
    assert sentences == snapshot


def test_a_payload_after_a_restart_is_not_taken_for_its_earlier_namesake(snapshot):
    sentences = list_key_moments(solved(5, "BasicMulticast", 3), 25, "restart 0")
    (overtaking,) = (
        text for text in sentences if {"0#1", "0#2"} <= set(re.findall(r"\d+#\d+", text))
    )
    assert overtaking == snapshot


def test_a_requested_transfer_is_followed_among_the_random_ones(snapshot):
    sentences = list_key_moments(solved(13, "Bank", 5), "request 1 transfer 100 0")[:3]
    assert ["100" in sentence for sentence in sentences] == [True, True, False]
    assert sentences == snapshot


def test_reliable_multicast_ignores_a_duplicate_and_relays_before_it_delivers(snapshot):
    crash = ("live", "request 0 multicast", 5, "drop 3", "drop 4", "crash 0")
    sentences = list_key_moments(solved(5, "ReliableMulticast", 4), *crash, 5, "duplicate 7")[:3]
    assert all("0#1" in sentence for sentence in sentences)
    assert sentences == snapshot


def test_the_search_ends_in_a_run_whose_devices_only_count_time(snapshot):
    (moment,) = list_key_moments(solved(20, "Dynamo", 7), "live", "request 5 get")
    assert moment == snapshot


@pytest.mark.parametrize(
    "config",
    [solved(8, "GfsNetwork", 7), solved(19, "TwoPhaseCommit", 4, settings={"CLOSED": 2})],
    ids=lambda config: config.algorithm,
)
def test_the_result_does_not_make_a_device_seem_to_have_failed(config, snapshot):
    config, stepper = in_steps(config, operations=True)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(1000)
        step = lookahead.describe_step(config, stepper, stepper.position)
    assert step.is_end
    assert to_plain_text(step.sentence) == snapshot
