"""Where a live run goes after the user's actions, and what it says there."""

import re
from contextlib import ExitStack, closing
from dataclasses import replace

import pytest

from emulators.execution.runs.run import in_steps
from emulators.execution.runs.run_in_steps import open_recording, save_recording
from emulators.views.visualization.annotation_search import seek_annotation, seek_key_moment
from emulators.views.visualization.lookahead import Lookahead, NoChange
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.why_questions.inquiry import Inquiry
from tests.exercises.test_key_moments import SOLUTIONS, edited, key_moments, solved
from tests.framework.views.visualization.sentence_facts import (
    describes_event,
    list_named_devices,
    list_numbers,
)

COMMIT = solved(19, "TwoPhaseCommit", "sync", 4)
MUTEX = solved(4, "RicartAgrawala", "sync", 3)
BULLY = solved(7, "Bully", "sync", 3)


@pytest.fixture
def play():
    """Play a live run. A move is an action, a number of steps, or Z for the next key moment."""

    def play_moves(config, *moves):
        config, stepper = in_steps(config, operations=True)
        stack.enter_context(closing(stepper))
        for move in ("live", *moves):
            if isinstance(move, int):
                stepper.go_to(stepper.position + move)
            elif move == "Z":
                *_, number = seek_key_moment(config, stepper, fallback=())
                stepper.go_to(number)
            else:
                stepper.do(move, as_shown=True)
                stepper.follow()
        return config, stepper

    with ExitStack() as stack:
        yield play_moves


def describe_step(config, stepper):
    with closing(Lookahead()) as lookahead:
        return lookahead.describe_step(config, stepper, stepper.position)


def read_step(config, stepper):
    step = describe_step(config, stepper)
    return to_plain_text(step.sentence), to_plain_text(step.above)


@pytest.mark.parametrize("closed_bank", [-1, 1, 2, 3])
def test_the_coordinator_decides_before_it_tells_any_bank(play, tmp_path, closed_bank, snapshot):
    config = edited(COMMIT, tmp_path, "CLOSED = -1", f"CLOSED = {closed_bank}")
    config, stepper = play(config, "request 0 begin", "Z")
    step = describe_step(config, stepper)
    assert (step.is_key_moment, step.actor) == (True, 0)
    assert to_plain_text(step.sentence) == snapshot
    assert not any(message.envelope.is_a("Decision") for message in stepper.waiting())


@pytest.mark.slow
def test_a_restarted_coordinator_does_not_decide_again(play, snapshot):
    run = play(COMMIT, "request 0 begin", "Z", "crash 0", "Z", "restart 0", "Z")
    headline, _ = read_step(*run)
    assert headline == snapshot


def test_after_the_last_key_moment_z_goes_to_where_the_run_rests(play):
    _, stepper = play(COMMIT, "request 0 begin", "Z", "Z")
    assert stepper.is_waiting


def test_until_key_moment_accepts_no_other_step(play):
    with pytest.raises(NoChange):
        list(seek_annotation(*play(COMMIT, "request 0 begin", "Z"), "key moment"))


@pytest.mark.slow
@pytest.mark.parametrize(("first", "second"), [(1, 2), (2, 1)])
def test_successive_requests_are_concurrent_also_in_a_replay(
    play, tmp_path, first, second, snapshot
):
    run = play(MUTEX, f"request {first} enter", f"request {second} enter", "Z")
    headline = describe_step(*run).sentence
    assert list_named_devices(headline)[:2] == [1, 2]
    assert to_plain_text(headline) == snapshot
    save_recording(*run, tmp_path / "run.jsonl")
    config, replay = open_recording(tmp_path / "run.jsonl", SOLUTIONS)
    with closing(replay):
        assert read_step(config, replay) == read_step(*run)


@pytest.mark.parametrize("algorithm", ["Centralised", "TokenRing", "SuzukiKasami"])
def test_an_extra_turn_does_not_disturb_an_algorithm(play, algorithm):
    requests = ("request 3 enter", "request 2 enter", "request 1 enter")
    _, stepper = play(solved(4, algorithm, "sync", 4), *requests, 60)
    assert {event.device for event in stepper.trace if event.kind == "leave"} == {1, 2, 3}
    assert not stepper.emulator.failures


def test_a_request_that_arrives_after_the_last_grant_does_not_lose_by_its_stamp(snapshot):
    # The requests of a script get no extra turn.
    moments = key_moments(MUTEX, "request 2 enter", "request 1 enter", 12)
    assert list_numbers(moments[0]) == [2]
    assert moments[0] == snapshot


def test_a_holder_that_crashes_is_not_said_to_leave(play, snapshot):
    _, note = read_step(*play(MUTEX, "request 1 enter", "request 2 enter", "Z", 1, "crash 1"))
    assert not describes_event(note, "leave")
    assert note == snapshot


@pytest.mark.slow
@pytest.mark.parametrize("crashes", [(), ("crash 4", "crash 5")], ids=["answered", "open"])
def test_a_waiting_run_names_a_request_only_if_it_is_open(play, crashes, snapshot):
    config = solved(15, "ReplicationNetwork", "sync", 7)
    config, stepper = play(config, *crashes, "request 3 read", 100)
    assert stepper.is_waiting
    headline, _ = read_step(config, stepper)
    assert ("read" in re.findall(r"\w+", headline)) == bool(crashes)
    assert headline == snapshot


def test_a_live_election_says_that_run_is_a_coroutine(play, tmp_path):
    methods = "async def run(self): ...\n    def start_election("
    config = edited(BULLY, tmp_path, "def start_election(", methods)
    _, stepper = play(config, "request 0 elect", 20)
    failure = stepper.emulator.failures[0]
    assert "run()" in failure.problem
    assert "async" in failure.hint


@pytest.mark.slow
def test_why_gives_the_old_value_that_was_shown(play):
    updates = ("request 0 increment 1", "request 1 increment 5", "request 2 decrement 1")
    run = play(solved(20, "SharedCounter", "sync", 3), "isolate 0", *updates, 25, "heal", "Z", "Z")
    with closing(Lookahead()) as lookahead:
        inquiry = Inquiry(*run, lookahead)
        fact = inquiry.answer(inquiry.parse_question("0 mark value")).fact
    assert list_numbers(fact)[-2:] == [1, 5]


@pytest.mark.parametrize("action", ["crash", "restart"])
def test_only_a_device_that_is_down_is_exempt_as_crashed(play, action, snapshot):
    config = replace(BULLY, checks=("leader_known",))
    _, stepper = play(config, "request 0 elect", 50, f"{action} 2", 50, "end", 50)
    (guard,) = stepper.emulator.properties
    guard.end(stepper.emulator)
    exempt = guard.verdict().exempt
    assert exempt.keys() == {2}
    assert exempt[2] == snapshot
