"""A run has one verdict, whether it is run plainly, in steps, found by a search or replayed."""

import io
import json
import re
from functools import partial
from itertools import product
from unittest import mock

import pytest

from emulators.commands import branch_search
from emulators.commands.explore_request import ExploreRequest
from emulators.engine.simulation.deadlock import DeadlockDetector
from emulators.execution.runs.config import RunConfig
from emulators.search.explore import run_search
from emulators.support.base.old_rules import OldRules
from tests.framework.command_line import command
from tests.framework.recordings import as_old_recording

SOLUTIONS = ("--exercises", "tests/solutions")
WAITING = """
import random
import threading
import time

from emulators.api.students import Device, MessageStub, WorkerDevice, todo


class Idle(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        self.wait()

    def wait(self):
        while True:
            self.medium.receive_all()
            self.medium.wait_for_next_round()


class WithoutWork(Idle, WorkerDevice):
    pass


class OneBlocks(Idle):
    def wait(self):
        while self.index == 0:
            self.medium.wait_for_message()
        super().wait()


class AwaitsEvent(Idle):
    def wait(self):
        if self.index == 0:
            threading.Event().wait()
        super().wait()


class IdleWithTimeout(Idle):
    def wait(self):
        while True:
            self.medium.wait_for_message(timeout=1)


class OtherTimesOut(Idle):
    def wait(self):
        while True:
            self.medium.wait_for_message(timeout=self.index or None)


class OtherSleeps(Idle):
    def wait(self):
        while self.index == 0:
            self.medium.wait_for_message()
        while True:
            self.medium.receive()
            self.pause()

    def pause(self):
        time.sleep(0.5)


class CancelsTimer(OneBlocks):
    def wait(self):
        self.medium.set_timer(1000, print).cancel()
        super().wait()


class HasCounter(OtherTimesOut):
    def wait(self):
        import itertools

        self.numbers = itertools.count()
        super().wait()


class SendsLate(Device):
    time_unit = "seconds"

    def run(self):
        if self.index == 0:
            self.hesitate()
        else:
            self.medium.wait_for_message()

    def hesitate(self):
        self.medium.wait_for_message(timeout=25)
        self.send()

    def send(self):
        self.medium.send(MessageStub(0, 1))


class BacksOff(SendsLate):
    def hesitate(self):
        for delay in [1, 2, 4, 4, 4, 4, 4]:
            self.medium.wait_for_message(timeout=delay)
        self.send()


class SleepsFirst(SendsLate):
    def hesitate(self):
        time.sleep(5)
        self.medium.wait_for_message(timeout=1)
        self.send()


class PollsInGenerator(OneBlocks):
    def wait(self):
        for _ in (peer for peer in range(2)):
            super().wait()


class RepeatsRounds(SendsLate):
    def hesitate(self):
        for _ in [None] * 200:
            self.medium.wait_for_next_round()
        self.send()


class RepeatsLazily(SendsLate):
    def hesitate(self):
        import itertools

        for _ in itertools.repeat(None, 200):
            self.medium.wait_for_next_round()
        self.send()


class CountsInClosure(SendsLate):
    def hesitate(self):
        def make_counter(count=0):
            def counter():
                nonlocal count
                count += 1
                return count
            return counter

        count = make_counter()
        while count() < 25:
            self.medium.wait_for_message(timeout=1)
        self.send()


class WaitsTwice(SendsLate):
    def hesitate(self):
        threading.Thread(target=self.poll, daemon=True).start()
        super().hesitate()

    def poll(self):
        while True:
            self.medium.wait_for_message(timeout=1)


class OtherJitters(OtherSleeps):
    def pause(self):
        time.sleep(random.uniform(0.01, 0.02))


class LeavesIdleTimer(SendsLate):
    def hesitate(self):
        self.medium.set_timer(1, print)


class RollsDie(SendsLate):
    def hesitate(self):
        while random.randint(1, 6) != 5:
            self.medium.wait_for_next_round()
        self.send()


class Samples(SendsLate):
    def hesitate(self):
        random.sample(range(100), 5)
        self.send()


class LeavesTimer(SendsLate):
    def hesitate(self):
        self.medium.set_timer(1, self.send)


class LeavesThread(SendsLate):
    def hesitate(self):
        threading.Timer(1, self.send).start()


class AllBlock(Idle):
    def wait(self):
        while True:
            self.medium.wait_for_message()


class FailsOnReceipt(Idle):
    def wait(self):
        self.medium.wait_for_message()
        raise ValueError("too late")


class DrawsMany(FailsOnReceipt):
    def run(self):
        self.numbers = [random.random() for _ in range(1100)]
        super().run()


class DrawsManyAtFirst(FailsOnReceipt):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.numbers = [random.random() for _ in range(1100)]


class OneAwaitsSender(Idle):
    def wait(self):
        while self.index == 0:
            self.medium.wait_for_message_from([1])
        super().wait()


class Misaddressed(Idle):
    def wait(self):
        self.medium.send(MessageStub(self.index, 7))


class BlocksAfterTodo(Device):
    def run(self):
        if self.index == 0:
            todo("send the greeting")
        else:
            self.wait()

    def wait(self):
        self.medium.wait_for_message()


class PollsAfterTodo(BlocksAfterTodo):
    wait = Idle.wait


class FailsAfterTodo(BlocksAfterTodo):
    def wait(self):
        self.medium.wait_for_next_round()
        raise ValueError("a mistake of its own")


class Silent(Idle):
    def run(self):
        self.wait()
"""
COMMANDS = {
    "sync": "--type sync --max-rounds 300",
    "async": "--type async --max-time 30",
    "stepping": "--type stepping --no-gui --max-rounds 300",
    "explore": "explore",
    "explore in rounds": "explore --type sync",
    "stress": "stress --runs 2 --jobs 1 --max-time 30",
}


@pytest.fixture(autouse=True)
def no_typing(monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO())


@pytest.fixture
def waiting(tmp_path):
    file = tmp_path / "waiting.py"
    file.write_text(WAITING, encoding="utf-8")
    return ("--file", file, "--devices", 2, "--algorithm")


@pytest.fixture
def recording(tmp_path):
    return tmp_path / "run.jsonl"


def last_line(answer):
    return answer.out.strip().splitlines()[-1]


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("words", COMMANDS.values(), ids=COMMANDS)
@pytest.mark.parametrize("algorithm", ["Idle", "IdleWithTimeout"])
def test_devices_that_have_done_their_work_and_keep_polling_are_not_deadlocked(
    waiting, words, algorithm
):
    assert command(*words.split(), *waiting, algorithm, "--check", "deadlock").status == 0


@pytest.mark.parametrize("run", ["sync", "async"])
@pytest.mark.parametrize(
    "algorithm",
    [
        "SendsLate",
        "SleepsFirst",
        "BacksOff",
        "RepeatsRounds",
        "RepeatsLazily",
        "CountsInClosure",
        "WaitsTwice",
    ],
)
def test_waiting_long_is_no_deadlock(waiting, run, algorithm):
    assert last_line(command(*COMMANDS[run].split(), *waiting, algorithm)).startswith("Finished")


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["OtherJitters", "LeavesIdleTimer"])
def test_a_search_finds_a_deadlock_beside_draws_and_timers_that_change_nothing(waiting, algorithm):
    assert last_line(command("explore", *waiting, algorithm)).startswith("Deadlock")


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    ("run", "algorithm"),
    [
        *product(
            ["sync", "async", "stepping"], ["OtherTimesOut", "CancelsTimer", "PollsInGenerator"]
        ),
        ("async", "OtherSleeps"),
        ("sync", "HasCounter"),
    ],
)
def test_a_plain_run_finds_a_deadlock_however_the_other_device_polls(waiting, run, algorithm):
    assert last_line(command(*COMMANDS[run].split(), *waiting, algorithm)).startswith("Deadlock")


@pytest.mark.very_slow
def test_a_deadlock_that_a_release_has_noticed_later_still_replays(waiting, recording):
    program = (*waiting, "CancelsTimer", "--type", "async", "--max-time", 2000, "--quiet")
    with mock.patch.object(OldRules, "deadlock_check_is_coarse", property(lambda _: True)):
        command(*program, "--record", recording)
    recording.write_bytes(as_old_recording(recording.read_bytes()))
    assert last_line(command("--replay", recording, *waiting[:2])).startswith("Deadlock")


@pytest.mark.slow
@pytest.mark.parametrize("network", ["sync", "async"])
def test_a_search_that_tries_only_some_draws_cannot_tell_a_deadlock(waiting, network):
    words = ("explore", "--type", network, *waiting, "RollsDie")
    assert last_line(command(*words)).startswith("Cannot tell: device 0 waits in a loop that draws")
    assert command(*words, "--draws", 6).status == 0


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["LeavesTimer", "LeavesThread"])
def test_a_search_blames_no_deadlock_on_work_that_it_has_dropped(waiting, algorithm):
    answer = command("explore", *waiting, algorithm)
    assert last_line(answer).startswith("Cannot tell: a search drops the threads and timers")


def test_a_search_names_the_work_that_it_has_dropped(waiting):
    answer = command("explore", *waiting, "LeavesTimer", "--check", "device[0].index == 0")
    assert "drops the threads and timers of device 0" in answer.out


def test_a_search_restarts_a_device_whose_crash_has_a_recovery(waiting):
    assert command("explore", *waiting, "SendsLate", "--crash", "0@0:1").status == 0
    assert command("explore", *waiting, "SendsLate", "--crash", "0@0").status == 1


def test_the_deadlock_of_a_template_is_unfinished_work_in_its_replay_too(recording):
    words = "explore --lecture 1 --algorithm Gossip --devices 3 --crashes 1 --check deadlock"
    found = command(*words.split(), "--record", recording)
    assert last_line(found).startswith("Not implemented yet")
    *_, todo, note = command("--replay", recording).out.splitlines()
    assert todo.startswith(f"{last_line(found)} (exercises/")
    assert note == "Device 0 waits forever"


@pytest.mark.sampled(every=12)
@pytest.mark.parametrize("words", COMMANDS.values(), ids=COMMANDS)
@pytest.mark.parametrize("algorithm", ["OneBlocks", "AwaitsEvent", "AllBlock", "Silent"])
def test_a_deadlock_is_one_for_every_command_and_in_its_replay(
    waiting, recording, words, algorithm
):
    found = command(
        *words.split(), *waiting, algorithm, "--check", "deadlock", "--record", recording
    )
    replayed = command("--replay", recording, *waiting[:2])
    assert (found.status, replayed.status) == (1, 1)
    assert last_line(replayed).startswith("Deadlock")


@pytest.mark.slow
@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize("algorithm", ["OneBlocks", "AllBlock", "Silent"])
def test_the_schedule_of_a_deadlock_shows_it_again(waiting, network, algorithm):
    words = ("explore", "--type", network, *waiting, algorithm)
    [schedule] = re.findall(r'--schedule "(.*)"', command(*words).out)
    assert last_line(command(*words, "--schedule", schedule)).startswith("Deadlock")


@pytest.mark.parametrize("algorithm", ["OneBlocks", "AllBlock"])
def test_the_branch_of_a_typed_search_ends_in_its_deadlock(waiting, monkeypatch, algorithm):
    monkeypatch.setattr("sys.stdin", io.StringIO("explore\n"))
    answer = command(*COMMANDS["stepping"].split(), *waiting, algorithm)
    assert "see the new branch" in answer.out
    assert last_line(answer).startswith("Deadlock")


def test_a_failure_after_the_end_of_a_schedule_is_reported_and_recorded(waiting, recording):
    found = command(
        "explore", *waiting, "FailsOnReceipt", "--schedule", "0 1", "--record", recording
    )
    for answer in found, command("--replay", recording, *waiting[:2]):
        assert answer.status == 1
        assert "too late" in last_line(answer)


def test_no_delay_is_said_to_prevent_a_deadlock_that_every_run_has(waiting):
    assert "does not happen if" not in command("explore", *waiting, "OneBlocks").out


def test_a_recording_that_went_on_after_a_deadlock_still_violates_the_property(waiting, recording):
    with mock.patch.object(DeadlockDetector, "has_stuck_device", return_value=False):
        command(*COMMANDS["sync"].split(), *waiting, "OneBlocks", "--record", recording)
    replayed = command("--replay", recording, *waiting[:2], "--check", "deadlock")
    assert replayed.status == 1
    assert last_line(replayed).startswith("Stopped after 300 rounds")


@pytest.mark.slow
@pytest.mark.parametrize("name", ["sync", "async", "explore"])
def test_a_device_that_waits_for_a_particular_sender_in_vain_is_deadlocked(waiting, name):
    answer = command(*COMMANDS[name].split(), *waiting, "OneAwaitsSender")
    assert last_line(answer).startswith("Deadlock")


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("words", COMMANDS.values(), ids=COMMANDS)
def test_a_wrong_address_is_a_failure_for_every_command(waiting, words):
    answer = command(*words.split(), *waiting, "Misaddressed")
    assert answer.status == 1
    assert "it sent a message to device 7" in last_line(answer)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("words", COMMANDS.values(), ids=COMMANDS)
@pytest.mark.parametrize(("algorithm", "status"), [("Idle", 1), ("WithoutWork", 0)])
def test_devices_that_promise_progress_may_stay_idle_only_as_workers_without_work(
    waiting, words, algorithm, status
):
    with mock.patch.object(RunConfig, "promises", ("deadlock",)):
        assert command(*words.split(), *waiting, algorithm).status == status


def test_symmetry_does_not_hide_devices_that_promise_to_end_and_poll_forever(waiting):
    with mock.patch.object(RunConfig, "promises", ("termination",)):
        answer = command("explore", *waiting, "Idle", "--check", "deadlock", "--symmetric", "0,1")
    assert last_line(answer).startswith("Deadlock")


def test_a_replay_without_checks_still_shows_the_deadlock_of_a_search(waiting, recording):
    command("explore", *waiting, "OneBlocks", "--record", recording)
    answer = command("--replay", recording, *waiting[:2], "--check", "none")
    assert last_line(answer).startswith("Deadlock")


def test_stress_reports_a_deadlock_although_the_promised_properties_hold(waiting):
    with mock.patch.object(RunConfig, "promises", ("message_budget=5",)):
        answer = command(*COMMANDS["stress"].split(), *waiting, "OneBlocks")
    assert answer.status == 1
    assert "wait forever" in last_line(answer)


@pytest.mark.slow
def test_a_search_finds_no_deadlock_in_a_multicast_that_has_delivered_everything():
    words = "explore --lecture 5 --algorithm BasicMulticast --set CONTENTS=2 --devices 2 --depth 4"
    assert command(*words.split()).status == 0


@pytest.mark.slow
def test_a_deadlock_after_a_crash_is_in_the_replay_with_its_excuse(recording):
    words = "explore --lecture 4 --algorithm SuzukiKasami --devices 2 --crashes 1"
    for answer in command(*words.split(), "--record", recording), command("--replay", recording):
        assert answer.status == 1
        assert last_line(answer).startswith("Deadlock: device 1 waits")
        assert last_line(answer).endswith("the checks of this exercise assume no crashes")


def test_a_run_that_stops_at_a_goal_is_blamed_for_nothing_that_it_had_no_time_for(recording):
    words = (
        "explore --lecture 4 --algorithm SuzukiKasami --devices 2 --crashes 1 --check termination"
    )
    goal = "len(devices) == 1"
    assert command(*words.split(), "--goal", goal, "--record", recording).status == 0
    replayed = command("--replay", recording)
    assert replayed.status == 0
    assert "the recording ends before the run does" in last_line(replayed)


@pytest.mark.very_slow
def test_the_replay_of_a_counterexample_names_the_delay_that_the_search_has_named(recording):
    words = "explore --lecture 7 --algorithm Bully --type async"
    found = command(*words.split(), *SOLUTIONS, "--record", recording)
    _, _, excuse = last_line(found).rpartition("; ")
    assert excuse.startswith("the checks of this exercise assume no long delays")
    assert last_line(command("--replay", recording)).endswith(excuse)


@pytest.mark.very_slow
def test_stress_names_a_fault_that_the_algorithm_need_not_survive():
    words = "stress --lecture 4 --algorithm SuzukiKasami --faults loss --runs 30 --jobs 1"
    answer = command(*words.split())
    assert answer.status == 1
    assert "the checks of this exercise assume no lost messages" in last_line(answer)


@pytest.mark.parametrize("search", ["explore --step 9", "explore --step 0 --states 99", "stress"])
def test_a_search_of_an_unfinished_run_says_that_it_is_not_implemented(recording, search):
    command("--lecture", 3, "--algorithm", "LamportClocks", "--seed", 1, "--record", recording)
    answer = command(*search.split(), "--replay", recording)
    assert answer.status == 3
    assert "not implemented yet" in last_line(answer).lower()


@pytest.mark.parametrize("mode", ["sync", "async", "stepping"])
@pytest.mark.parametrize(
    ("algorithm", "status"), [("BlocksAfterTodo", 0), ("PollsAfterTodo", 0), ("FailsAfterTodo", 1)]
)
def test_todo_excuses_any_waiting_but_no_error(waiting, recording, algorithm, status, mode):
    answer = command(*COMMANDS[mode].split(), *waiting, algorithm, "--record", recording)
    assert answer.status == status
    assert answer.out.splitlines()[-1 - status].startswith("Not implemented yet: send the greeting")
    assert command("--replay", recording, *waiting[:2]).status == status


@pytest.mark.slow
@pytest.mark.parametrize(("algorithm", "status"), [("BlocksAfterTodo", 0), ("FailsAfterTodo", 1)])
def test_todo_excuses_waiting_in_a_sweep(waiting, algorithm, status):
    assert command("sweep", *waiting, algorithm, "--seeds", 2, "--jobs", 1).status == status


@pytest.mark.slow
def test_a_todo_that_only_random_runs_reach_is_no_counterexample():
    words = "explore --lecture 11 --algorithm ChordNetwork --set number_of_puts=2 --devices 6"
    answer = command(*words.split(), "--seed", 3, "--states", 30)
    assert answer.status == 3
    assert "not implemented yet" in last_line(answer)


def test_a_search_reports_nothing_that_its_replay_does_not_show(waiting, recording):
    with mock.patch.object(run_search, "confirm_by_replay", return_value=None):
        answer = command("explore", *waiting, "OneBlocks", "--record", recording)
    assert answer.status == 3
    assert not recording.exists()


@pytest.mark.slow
def test_a_restart_in_a_search_from_a_step_is_explained(recording):
    command("--lecture", 4, "--algorithm", "SuzukiKasami", "--seed", 1, "--record", recording)
    answer = command("explore", "--replay", recording, "--step", 1, "--restarts", 1, "--states", 40)
    assert "Device 0 crashes and restarts." in answer.out
    assert "could not be traced" not in answer.out


@pytest.mark.slow
def test_deadlock_of_a_device_that_holds_a_lambda_is_explained(recording):
    """The reader waits in `execute`, whose condition is a lambda."""
    words = "stress --lecture 14 --algorithm ReadersWriters --devices 2 --seed 3 --loss 0.2"
    limits = "--max-messages 25 --type async --jobs 1 --runs 3"
    answer = command(*words.split(), *limits.split(), *SOLUTIONS, "--record", recording)
    assert answer.status == 1
    assert "deadlock" in last_line(answer)
    assert "could not be traced" not in answer.out


@pytest.mark.slow
def test_a_search_in_a_chaotic_bank_writes_a_recording_that_replays(recording, tmp_path):
    words = "--lecture 13 --algorithm Bank --devices 6 --seed 8 --network chaos --type async"
    command(*words.split(), *SOLUTIONS, "--record", recording)
    found = tmp_path / "found.jsonl"
    command("explore", "--replay", recording, "--step", 6, "--states", 30, "--record", found)
    assert command("--replay", found).status == 1


@pytest.mark.slow
def test_a_good_live_run_passes_its_checks_and_has_nothing_to_shrink(recording, tmp_path):
    words = "--lecture 11 --algorithm ChordNetwork --seed 1 --live --type stepping --no-gui"
    result = tmp_path / "result.json"
    run = command(
        *words.split(), *SOLUTIONS, "--check", "all", "--record", recording, "--json", result
    )
    assert (run.status, json.loads(result.read_text("utf-8"))["verdict"]["tone"]) == (0, "good")
    shrunk = command("stress", "--replay", recording, *SOLUTIONS)
    assert shrunk.status == 0
    assert "nothing to shrink" in last_line(shrunk)


@pytest.mark.very_slow
def test_devices_that_wait_for_the_next_request_of_the_user_are_not_deadlocked(monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO("goto 22\nrequest 1 snapshot\nexplore\nquit\n"))
    monkeypatch.setattr(branch_search, "ExploreRequest", partial(ExploreRequest, states=20))
    words = "--lecture 13 --algorithm Bank --devices 6 --seed 6 --type stepping --no-gui"
    assert "Nothing was found from step" in command(*words.split(), *SOLUTIONS).out


def test_the_last_message_that_a_limit_allows_is_a_step(waiting, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO("goto 1\nwhy message 1\ngoto 9\nwhy message 2\n"))
    answer = command(*COMMANDS["stepping"].split(), *waiting, "Idle", "--max-messages", 2)
    assert "step 3" in answer.out
    assert "could not be repeated" not in answer.out


@pytest.mark.very_slow
def test_a_search_says_that_a_client_gives_up_only_after_more_than_the_assumed_delay():
    words = "explore --lecture 11 --algorithm ChordNetwork --devices 4 --states 1"
    words += " --set number_of_puts=1 --set patience=6"
    assert "no long delays" in last_line(command(*words.split(), *SOLUTIONS))


@pytest.mark.very_slow
@pytest.mark.parametrize("network", ["sync", "async"])
def test_a_draw_that_a_search_cannot_end_is_no_endless_loop_of_the_program(waiting, network):
    answer = command("explore", *waiting, "Samples", "--type", network, "--budget", 2)
    assert answer.status == 0
    assert "No failure found" in last_line(answer)


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["DrawsMany", "DrawsManyAtFirst"])
def test_a_search_finds_a_failure_after_many_draws(waiting, algorithm):
    assert "too late" in last_line(command("explore", *waiting, algorithm, "--draws", 1))


@pytest.mark.very_slow
def test_a_run_with_own_clocks_has_a_limit_once_the_user_has_acted(recording, monkeypatch):
    words = "stress --lecture 5 --algorithm COMulticast --set CONTENTS=2 --devices 4 --seed 3"
    command(*words.split(), *SOLUTIONS, "--topology", "star", "--runs", 3, "--record", recording)
    monkeypatch.setattr("sys.stdin", io.StringIO("goto 2\nrestart 2\n"))
    answer = command("--replay", recording, *SOLUTIONS, "--type", "stepping", "--no-gui")
    assert "each with its own clock" in answer.out
    assert re.search(r"Simulated time 1,?00\d\.", answer.out)


@pytest.mark.very_slow
def test_a_replay_fails_although_its_recording_cannot_store_the_checks(recording):
    words = "explore --lecture 17 --algorithm PrimaryBackup --devices 7 --byzantine 1 --states 30"
    assert command(*words.split(), *SOLUTIONS, "--record", recording).status == 1
    assert command("--replay", recording, *SOLUTIONS).status == 1
