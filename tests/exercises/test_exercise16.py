"""Lecture 16: quorums, the late messages of the lecture, and what one lost message does."""

from collections import Counter
from itertools import combinations

import pytest

from emulators.engine.scenarios.network import Network
from emulators.execution.runs.run import EXERCISES
from emulators.teaching.grading.mutants import Mutant
from exercises.exercise16 import coterie_of
from tests.exercise_runs import SOLUTIONS, run
from tests.framework.teaching.grading.suites import judging, told

KINDS = ["sync", "async"]
LONG = {"max_rounds": 600, "max_time": 60}


def sent(result):
    """How many messages of each class were sent."""
    return Counter(type(event.message).__name__ for event in result.trace if event.kind == "send")


def is_deadlocked(result):
    """Whether the run says, and nothing else, that all devices wait for ever."""
    return [failure.problem for failure in result.failures] == [
        "all devices wait forever (deadlock)"
    ]


# -- quorums


@pytest.mark.slow
def test_any_two_coteries_of_any_network_intersect():
    for devices in range(2, 50):
        coteries = [set(coterie_of(index, devices)) for index in range(devices)]
        assert all(index in coterie for index, coterie in enumerate(coteries))
        assert all(first & second for first, second in combinations(coteries, 2))


@pytest.mark.slow
@pytest.mark.parametrize("rows", [2, 3, 5, 8])
def test_in_a_square_a_coterie_is_a_row_and_a_column(rows):
    sizes = {len(coterie_of(index, rows * rows)) for index in range(rows * rows)}
    assert sizes == {2 * rows - 1}


# -- the promises


@pytest.mark.slow
@pytest.mark.parametrize("rounds", [1, 5, 9])
def test_a_device_is_inside_for_the_rounds_that_were_set(rounds):
    result = run(16, "Sanders", devices=9, seed=1, settings={"TIME_INSIDE": rounds})
    entered = {}
    lengths = set()
    for event in result.trace.of("enter", "leave"):
        if event.kind == "enter":
            entered[event.device] = event.time
        else:
            lengths.add(event.time - entered[event.device])
    assert lengths == {rounds * 100_000}


@pytest.mark.slow
def test_without_inquire_the_devices_wait_for_ever():
    with_it = run(16, "Sanders", devices=9, seed=1, settings={"P": 0.8})
    without = run(16, "Maekawa", devices=9, seed=1, settings={"P": 0.8})
    assert is_deadlocked(without)
    assert with_it.failures == []


@pytest.mark.slow
def test_a_device_shows_where_it_is():
    result = run(16, "Sanders", devices=9, seed=1)
    shown = {device.index: device.appearance() for device in result.devices}
    for device in result.devices:
        look = shown[device.index]
        assert (look["shape"] == "disc") == device.inside
        assert (look["color"] == "yellow") == device.waiting
        assert look["values"].get("gave back", 0) == device.relinquishes
    assert Counter(look["color"] for look in shown.values())["red"] <= 1


# -- the network, and what the published table measures


def latencies(result):
    """How many rounds the messages were on their way."""
    sent = {}
    taken = Counter()
    for event in result.trace.of("send", "receive"):
        if event.kind == "send":
            sent[event.envelope.serial] = event.time
        else:
            taken[(event.time - sent[event.envelope.serial]) // 100_000] += 1
    return taken


@pytest.mark.slow
def test_half_of_the_messages_are_late():
    taken = latencies(run(16, "Sanders", devices=25, seed=1))
    assert set(taken) == {1, 3}
    assert taken[3] / taken.total() == pytest.approx(0.5, abs=0.05)


@pytest.mark.slow
def test_what_is_asked_for_is_put_over_the_network_of_the_lecture():
    result = run(16, "Sanders", devices=9, seed=1, network=Network(loss=0.1))
    assert result.statistics.lost > 0
    assert set(latencies(result)) == {1, 3}


# -- lost messages


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("kind", KINDS)
def test_one_lost_message_stops_everybody(kind):
    stopped = 0
    for seed in range(4):
        result = run(16, "Sanders", kind, 9, seed, network=Network(loss=0.01), **LONG)
        lost = [event.time for event in result.trace if event.kind == "lose"]
        stopped += bool(lost) and is_deadlocked(result)
        assert result.failures == [] or is_deadlocked(result)
    assert stopped >= 3


# -- the log


@pytest.mark.slow
def test_the_log_has_the_deferred_requests_of_each_voter():
    result = run(16, "Sanders", devices=9, seed=1, settings={"LOG_QUEUES": True}, max_rounds=40)
    last = {event.device: str(event.subject) for event in result.trace if event.kind == "log"}
    assert len(last) == 9
    for device in result.devices:
        queue = ", ".join(f"{index} (asked at {time})" for time, index in sorted(device.queue))
        assert last[device.index] == f"deferred: {queue or 'nobody'}"


@pytest.mark.very_slow
def test_a_channel_that_waits_for_two_acknowledgments_breaks_only_a_rule(tmp_path):
    forget = "self.unanswered.pop(message.number, None)"
    on_the_second = f"""\
if message.number in self.handled:
                    {forget}
                self.handled.add(message.number)"""
    Mutant(16, "variant", "", "solution", ((forget, on_the_second),), (), "").write(tmp_path)
    names = (("ReliableSanders", "ReliableSanders"),)
    verdicts = list(judging(16, tmp_path, names=names, seeds=1, evidence=False).grade_all())
    assert [verdict.points for verdict in verdicts] == [1, 0.75, 1.5, 1.5], told(verdicts)


@pytest.mark.very_slow
def test_a_renamed_constant_of_the_template_costs_nothing(tmp_path):
    template = (EXERCISES / "exercise16.py").read_text(encoding="utf-8")
    solution = (SOLUTIONS / "exercise16.py").read_text(encoding="utf-8")
    provided = template[: template.index("class ReliableSanders")]
    channel = solution[solution.index("class ReliableSanders") :]
    program = provided.replace("TIME_INSIDE", "ROUNDS_INSIDE") + channel
    (tmp_path / "exercise16.py").write_text(program, encoding="utf-8")
    names = (("ReliableSanders", "ReliableSanders"),)
    verdicts = list(judging(16, tmp_path, names=names, seeds=1, evidence=False).grade_all())
    assert sum(verdict.points for verdict in verdicts) == 6, told(verdicts)
