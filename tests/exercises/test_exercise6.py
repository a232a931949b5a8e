"""Lecture 6: how many crashes and liars the algorithms stand, and what the given parts do."""

from types import SimpleNamespace

import pytest

from tests.exercise_runs import run

pytestmark = pytest.mark.slow


def decisions(result, but=()):
    """What the devices decided, without those that failed on purpose."""
    return [d._application._decision for d in result.devices if d.index not in but]


def proposals(result):
    return [device._application.initial_value for device in result.devices]


def only_disagreements(result):
    """Whether nothing worse happened than that devices decided different values."""
    return all("NoAgreement" in failure.text for failure in result.failures)


# ---------------------------------------------------------------- given: the requester


def test_a_second_device_that_decides_another_value_is_reported():
    module = run(6, "FResilientConsensus", "sync", devices=2, seed=1).module
    module.SimpleRequester._some = False
    module.SimpleRequester().consensus_reached(3)
    module.SimpleRequester().consensus_reached(3)
    with pytest.raises(module.NoAgreement, match="decides 4, but 3 was decided before"):
        module.SimpleRequester().consensus_reached(4)


def test_a_report_of_no_agreement_names_the_device_and_the_values():
    # Three generals cannot stand a traitor: device 1 cannot know who of the others lies.
    result = run(6, "SingleByzantine", "sync", devices=3, seed=2, settings={"TRAITOR": 2})
    order = proposals(result)[0]
    assert order not in (0, 1)  # what this traitor says
    (failure,) = result.failures
    assert failure.device == 1
    assert f"decides 0, but {order} was decided before" in failure.text


# ---------------------------------------------------------------- given: functions


@pytest.fixture(scope="module")
def functions():
    return run(6, "FResilientConsensus", "sync", devices=2, seed=1).module


@pytest.mark.parametrize(
    ("raw", "majority"),
    [
        ([(0, 7), (1, 7), (2, 3)], 7),
        ([(0, 7), (1, 3)], None),
        ([(0, 7), (1, 7), (2, 3), (3, 3)], None),
        ([(0, 7)], 7),
        ([], None),
    ],
)
def test_a_majority_is_more_than_half_of_the_pairs(functions, raw, majority):
    assert functions.find_majority(raw) == majority


def test_a_traitor_lies_in_both_forms_of_a_vote(functions):
    told = []
    medium = SimpleNamespace(ids=range(3), send=lambda vote: told.append(functions.value_in(vote)))
    for vote in (functions.VoteMessage(0, None, 7), functions.Propose(7)):
        functions.lie_to_all(SimpleNamespace(index=0, medium=medium), vote)
    assert told == [0, 1, 0] * 2


# ---------------------------------------------------------------- given: f-resilient


def test_f_resilient_takes_one_round_more_than_it_tolerates_crashes():
    result = run(6, "FResilientConsensus", "sync", 5, seed=1, settings={"TOLERATED_CRASHES": 3})
    rounds_of_sending = {event.time for event in result.trace.of("send")}
    assert len(rounds_of_sending) == 4


def test_f_resilient_in_async_says_how_many_messages_came_too_late():
    result = run(6, "FResilientConsensus", "async", devices=5, seed=1)
    missing = sum(device._missing for device in result.devices)
    assert missing > 0
    assert "of 15 messages did not arrive in time" in result.output


@pytest.mark.parametrize("seed", range(3))
def test_f_resilient_stands_a_chain_of_f_crashes(seed):
    result = run(6, "CrashingFResilient", "sync", devices=6, seed=seed, solution=True)
    assert result.failures == []
    assert decisions(result, but=(0, 1, 2)) == [0, 0, 0]


def test_f_resilient_breaks_when_one_more_device_crashes_than_it_is_built_for():
    result = run(
        6, "CrashingFResilient", "sync", 6, seed=1, solution=True, settings={"PLANNED_CRASHES": 2}
    )
    assert set(decisions(result, but=(0, 1, 2))) == {0, 1}
    assert result.failures
    assert only_disagreements(result)


# ---------------------------------------------------------------- given: one byzantine general


@pytest.mark.parametrize("traitor", [0, 1, 3])
@pytest.mark.parametrize("devices", [4, 8])
def test_four_and_more_generals_stand_one_traitor(devices, traitor):
    for seed in range(3):
        result = run(
            6, "SingleByzantine", "sync", devices=devices, seed=seed, settings={"TRAITOR": traitor}
        )
        assert result.failures == []
        loyal = {d._consensus for d in result.devices if d.index != traitor}
        assert len(loyal) == 1
        if traitor != 0:
            assert loyal == {proposals(result)[0]}


def test_generals_in_async_name_those_who_were_not_heard_in_time():
    outputs = [run(6, "SingleByzantine", "async", 4, seed=seed).output for seed in range(5)]
    assert any("received nothing in time from [" in output for output in outputs)


# ---------------------------------------------------------------- King


def test_with_four_devices_one_lying_king_breaks_agreement():
    results = [run(6, "ByzantineKing", "sync", 4, seed=s, solution=True) for s in range(5)]
    assert any(result.failures for result in results)
    assert all(only_disagreements(result) for result in results)


def test_a_slow_king_makes_the_asynchronous_king_slow():
    usual, slow = (
        run(6, name, "async", devices=5, seed=4, solution=True)
        for name in ("AsyncKing", "SlowAsyncKing")
    )
    assert slow.trace[-1].time > 2 * usual.trace[-1].time


def test_a_king_that_never_speaks_takes_termination_from_the_asynchronous_king():
    result = run(
        6, "SlowAsyncKing", "async", 5, seed=4, solution=True, max_time=20,
        settings={"SLOW_ROUNDS": 10**9},
    )  # fmt: skip
    assert result.ended.startswith("limit")
    assert decisions(result) == [None] * 5


def test_a_majority_is_more_than_half(functions):
    sizes = [functions.PAXOSNetwork(0, None, list(range(n)), []).majority for n in (2, 3, 4, 5)]
    assert sizes == [2, 2, 3, 3]


# ---------------------------------------------------------------- the roles, message by message


class Notes:
    """A network that only writes down what a role says."""

    majority = 2
    index = 1
    acceptors = (0, 1, 2)

    def __init__(self):
        self.said = []

    def __getattr__(self, name):
        return lambda *what: self.said.append((name, *what))


@pytest.fixture
def notes():
    return Notes()


def test_a_learner_waits_for_a_majority_under_one_number(functions, notes):
    functions.SimpleRequester._some = False
    learner = functions.Learner(notes, functions.SimpleRequester())
    for source, number in ((0, 1), (1, 2), (0, 1)):
        learner.handle_accept(functions.AcceptMessage(source, 1, number, 5))
        assert not learner.done()
    learner.handle_accept(functions.AcceptMessage(2, 1, 2, 5))
    assert learner.done()


def test_messages_can_be_read(functions):
    texts = [
        str(message)
        for message in (
            functions.VoteMessage(0, 1, 3),
            functions.Propose(3, 0, 1),
            functions.PrepareMessage(0, 1, 5),
            functions.PromiseMessage(1, 0, 5, -1, None),
            functions.PromiseMessage(1, 0, 5, 2, 8),
            functions.RequestAcceptMessage(0, 1, 5, 8),
            functions.AcceptMessage(1, 0, 5, 8),
        )
    ]
    assert texts == [
        "Vote 0 -> 1: 3",
        "Propose 0 -> 1: 3",
        "Prepare 0 -> 1: number 5",
        "Promise 1 -> 0: number 5, accepted so far: nothing",
        "Promise 1 -> 0: number 5, accepted so far: 8 (number 2)",
        "RequestAccept 0 -> 1: 8, number 5",
        "Accepted 1 -> 0: 8, number 5",
    ]
