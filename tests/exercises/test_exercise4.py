"""Lecture 4: how many messages the given algorithms need, who goes first, and what can go wrong."""

from collections import Counter
from itertools import combinations

import pytest

from emulators.execution.runs.config import RunConfig
from emulators.search.stress.model import models_of
from emulators.search.stress.search import stress
from emulators.teaching.grading.mutants import Mutant, load_mutants
from tests.exercise_runs import EXERCISES, run
from tests.framework.command_line import command
from tests.framework.teaching.grading.suites import judging, told

KINDS = ["sync", "async"]


def is_deadlocked(result):
    """Whether all wait with fewer grants than they need, and no message is on its way."""
    kinds = Counter(event.kind for event in result.trace)
    waiting = all(device._state.name == "WANTED" for device in result.devices)
    return waiting and kinds["send"] == kinds["receive"]


# -- mutual exclusion


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_an_entry_by_way_of_the_coordinator_takes_three_messages(kind):
    result = run(4, "Centralised", kind, devices=5, seed=2, max_rounds=100, max_time=10)
    sent = Counter(event.message._type.name for event in result.trace if event.kind == "send")
    left = sum(event.kind == "leave" for event in result.trace)
    assert left > 0
    assert sent["REQUEST"] >= sent["GRANT"] >= sent["RELEASE"] >= left - 1
    assert sent["REQUEST"] - sent["RELEASE"] <= 4


@pytest.mark.slow
def test_centralised_uses_the_chosen_coordinator_and_later_definitions_of_its_roles(tmp_path):
    source = (EXERCISES / "exercise4.py").read_text(encoding="utf-8")
    for role in ("Coordinator", "Requester"):
        source += f"\nclass {role}({role}):\n    pasted = {role!r}\n"
    (tmp_path / "exercise4.py").write_text(source, encoding="utf-8")
    for settings, coordinator in (({}, 0), ({"COORDINATOR": 2}, 2)):
        options = {"devices": 3, "seed": 1, "max_rounds": 5, "settings": settings}
        result = run(4, "Centralised", "sync", exercises=tmp_path, **options)
        expected = ["Requester"] * 3
        expected[coordinator] = "Coordinator"
        assert [device.pasted for device in result.devices] == expected


@pytest.mark.slow
def test_an_explanation_leaves_out_how_centralised_chose_the_class_of_a_device():
    options = "--lecture 4 --algorithm Centralised --devices 2 --entries 1 --losses 1"
    report = command("explore", *options.split()).out
    assert "Turn by turn" in report
    assert "index == COORDINATOR" not in report


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_the_ring_has_one_token(kind):
    result = run(4, "TokenRing", kind, devices=5, seed=2, max_rounds=100, max_time=10)
    in_flight = 0
    for event in result.trace:
        in_flight += {"send": 1, "receive": -1}.get(event.kind, 0)
        assert in_flight in (0, 1)
    places = [event.message.destination for event in result.trace if event.kind == "receive"]
    assert places == [(1 + turn) % 5 for turn in range(len(places))]


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("devices", [2, 6])
def test_ricart_and_agrawala_enter_with_2_n_minus_1_messages(kind, devices):
    result = run(4, "RicartAgrawala", kind, devices=devices, seed=4, max_rounds=100, max_time=10)
    asked = Counter()
    granted = Counter()
    entered = Counter()
    for event in result.trace:
        if event.kind == "send" and event.message.is_request():
            asked[event.device] += 1
        elif event.kind == "receive" and event.message.is_grant():
            granted[event.device] += 1
        elif event.kind == "enter":
            entered[event.device] += 1
            messages = entered[event.device] * (devices - 1)
            assert asked[event.device] == granted[event.device] == messages
    assert len(entered) == devices


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("seed", range(2))
def test_the_older_request_of_ricart_and_agrawala_goes_first(kind, seed):
    result = run(4, "RicartAgrawala", kind, devices=5, seed=seed, max_rounds=100, max_time=10)
    stamp = {}
    entered = []
    for event in result.trace:
        if event.kind == "send" and event.message.is_request():
            stamp[event.device] = event.message.stamp()
        elif event.kind == "enter":
            entered.append((stamp[event.device], event.device))
    assert len(entered) > 5
    assert entered == sorted(entered)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("devices", [2, 5])
def test_suzuki_and_kasami_enter_with_0_or_n_messages(kind, devices):
    seen = set()
    for seed in range(5):
        result = run(
            4, "SuzukiKasami", kind, devices=devices, seed=seed, max_rounds=100, max_time=10
        )
        sent = Counter()  # for the next entry of each device: its requests, and its token
        for event in result.trace:
            if event.kind == "send" and hasattr(event.message, "stamp"):
                sent[event.device] += 1
            elif event.kind == "send":
                sent[event.message.destination] += 1
            elif event.kind == "enter":
                seen.add(sent.pop(event.device, 0))
    assert seen == {0, devices}


@pytest.mark.slow
def test_any_two_voting_sets_of_maekawa_overlap():
    for devices in (*range(2, 18), 50):
        result = run(4, "Maekawa", "sync", devices=devices, seed=1, max_rounds=1)
        sets = [set(device._voting_set) for device in result.devices]
        assert all(index in voters for index, voters in enumerate(sets))
        assert all(first & second for first, second in combinations(sets, 2))


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_maekawa_without_inquiry_can_deadlock(kind):
    runs = (run(4, "Maekawa", kind, devices=3, seed=seed, max_rounds=150) for seed in range(10))
    assert any(is_deadlocked(result) for result in runs)


# -- elections


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "messages"),
    [
        ({"STARTER": 0}, 3 * 10 - 1),
        ({"STARTER": 9}, 2 * 10),
        ({"STARTER": -1}, 3 * 10 - 1),
        ({"STARTER": -1, "RING_STEP": -1}, 10 * 11 // 2 + 10),
    ],
    ids=str,
)
def test_messages_of_chang_and_roberts(settings, messages):
    result = run(4, "ChangRoberts", "sync", devices=10, seed=1, settings=settings)
    assert sum(event.kind == "send" for event in result.trace) == messages


@pytest.mark.slow
def test_the_largest_starts_and_the_bully_needs_n_minus_1_messages():
    result = run(4, "Bully", "sync", devices=10, seed=1, settings={"STARTER": 9})
    assert sum(event.kind == "send" for event in result.trace) == 9


@pytest.mark.slow
def test_a_bully_that_waits_too_short_makes_two_leaders():
    settings = {"ANSWER_ROUNDS": 1}
    result = run(
        4, "Bully", "async", devices=5, seed=1, settings=settings, latency=(0.5, 1), max_time=30
    )
    assert len({device._leader for device in result.devices}) > 1


# -- the template


@pytest.mark.slow
def test_in_a_sync_network_a_pinger_hears_one_ping_per_turn():
    result = run(4, "Pinger", "sync", devices=4, seed=1)
    assert [device._heard for device in result.devices] == [[1] * 5] * 4
    assert result.ended == "done"


@pytest.mark.slow
def test_in_an_async_network_a_pinger_also_hears_none_or_two():
    result = run(4, "Pinger", "async", devices=10, seed=1)
    heard = {turn for device in result.devices for turn in device._heard}
    assert {0, 1, 2} <= heard


def heard_inside(result):
    """How many messages were received by a device that was inside."""
    inside = set()
    heard = 0
    for event in result.trace:
        if event.kind == "enter":
            inside.add(event.device)
        elif event.kind == "leave":
            inside.discard(event.device)
        elif event.kind == "receive":
            heard += event.device in inside
    return heard


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("algorithm", ["RicartAgrawala", "SuzukiKasami"])
def test_a_device_that_works_in_a_thread_listens_meanwhile(algorithm, kind):
    plain = run(4, algorithm, kind, devices=5, seed=1)
    beside = run(4, f"Async{algorithm}", kind, devices=5, seed=1, solution=True)
    assert heard_inside(plain) == 0
    assert heard_inside(beside) > 0


@pytest.mark.slow
def test_stress_finds_a_ring_whose_heartbeats_go_on_without_a_token(tmp_path):
    (mutant,) = (mutant for mutant in load_mutants(4) if mutant.name == "lost_token_stays_lost")
    config = RunConfig(4, "HeartbeatTokenRing", exercises=mutant.write(tmp_path))
    assert stress(models_of(config), runs=10, effort=0).found.signature == ("carries_on",)


@pytest.mark.slow
def test_a_ring_that_listens_while_inside_without_a_thread_breaks_only_a_rule(tmp_path):
    start_thread = "        threading.Thread(target=self.work_and_release).start()\n"
    listen_meanwhile = """\
        self.begin_work()
        for _ in range(3):
            self.medium.wait_for_next_round()
            self.handle_messages()
        self.end_work()
        self._busy = False
        self.release()
"""
    Mutant(4, "variant", "", "solution", ((start_thread, listen_meanwhile),), (), "").write(
        tmp_path
    )
    names = (("AsyncTokenRing", "AsyncTokenRing"),)
    verdicts = list(judging(4, tmp_path, names=names, seeds=2, evidence=False).grade_all())
    assert [verdict.points for verdict in verdicts] == [0.75, 1], told(verdicts)
