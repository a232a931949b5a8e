"""A long wait is no deadlock. Where a state cannot be read, each command says so."""

import io
import json
import sys
from contextlib import closing

import pytest

from emulators.execution.runs.run import RunConfig, in_steps
from tests.framework.command_line import ROOT, command

FOLDER = ROOT / "tests/framework/data/deadlocks"
PROGRAM = FOLDER / "waits.py"
RUNS = ["--type sync", "--type async", "--type stepping --no-gui"]
SEARCHES = [
    "stress --runs 2 --jobs 1 --max-time 30 --check none",
    "stress --runs 2 --jobs 1 --type sync --check deadlock",
    "explore --budget 2",
    "explore --type sync --states 40 --budget 2",
    "explore --strategy random --budget 2",
    "explore --schedule 0",
]
LONG_WAITS = [
    "InChain",
    "InGenerator",
    "InMapOfZip",
    "InIterator",
    "InBuiltIn",
    "InClosure",
    "InOtherClass",
    "InDefault",
    "InSeededDraws",
]
READS_CLOCK = """
import time
from emulators.api.students import Device, MessageStub

class Reads(Device):
    def run(self):
        while time.monotonic() < 0.05:
            pass
        self.medium.send(MessageStub(self.index, 1 - self.index))
        self.medium.wait_for_message()
"""


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Return a function that gives a command's exit status and its JSON."""
    monkeypatch.setattr("sys.stdin", io.StringIO())
    report = tmp_path / "report.json"

    def run(words, algorithm):
        program = ("--file", PROGRAM, "--algorithm", algorithm, "--devices", 2, "--seed", 1)
        status = command(*words.split(), *program, "--json", report).status
        return status, json.loads(report.read_text("utf-8"))

    return run


def outcomes(report):
    return {entry["name"]: entry["outcome"] for entry in report["properties"]}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("algorithm", LONG_WAITS)
@pytest.mark.parametrize("words", RUNS)
def test_a_long_wait_finishes(run, words, algorithm):
    status, report = run(words, algorithm)
    assert (status, report["ended"], outcomes(report)) == (0, "done", {})


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("algorithm", ["HangsInGenerator", "HangsInJoin", "HangsWithTools"])
@pytest.mark.parametrize("words", RUNS)
def test_a_readable_hang_is_a_deadlock(run, words, algorithm):
    status, report = run(words, algorithm)
    assert (status, report["ended"]) == (1, "failed")
    assert report["verdict"]["text"].startswith("Deadlock")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("algorithm", ["HangsWithCycle", "HangsInCycle"])
@pytest.mark.parametrize("words", RUNS)
def test_an_unreadable_hang_is_not_checked(run, words, algorithm):
    status, report = run(words, algorithm)
    assert (status, report["failures"], outcomes(report)) == (0, [], {"deadlock": "not judged"})
    assert "deadlock was not checked" in report["verdict"]["text"]


@pytest.mark.parametrize("check", ["deadlock", "termination"])
def test_an_unreadable_hang_passes_no_named_check(run, check):
    status, report = run(f"--check {check}", "HangsWithCycle")
    assert (status, outcomes(report)["deadlock"]) == (1, "not judged")
    assert "deadlock was not checked" in report["verdict"]["text"]


@pytest.mark.parametrize("words", ["--type sync --max-rounds 100", "--type async --max-time 6"])
def test_a_long_wait_for_the_critical_section_is_no_deadlock_at_a_limit(run, words):
    _, report = run(f"{words} --check deadlock", "EntersLate")
    assert (report["failures"], outcomes(report)) == ([], {"deadlock": "not judged"})


@pytest.mark.parametrize("algorithm", ["NeverEnters", "CountsInVain", "CountsWithHandlers"])
@pytest.mark.parametrize("words", ["--type sync --max-rounds 70", "--type async --max-time 8"])
def test_stuck_requests_are_proved_in_a_short_run(run, words, algorithm):
    status, report = run(words, algorithm)
    assert (status, report["verdict"]["text"].split()[0]) == (1, "Deadlock:")


@pytest.mark.parametrize(
    "where",
    [
        "",
        "InLoop",
        "Again",
        "AfterSend",
        "ByName",
        "ByGetter",
        "ByFormat",
        "OfMessage",
        "OnThrow",
        "InHook",
    ],
)
def test_a_counter_that_is_read_counts_as_state(run, where):
    status, report = run("--type sync", f"ReadsCounter{where}")
    assert (status, report["ended"]) == (0, "done")


@pytest.mark.parametrize(
    "algorithm", ["CountsInVain", "CountsOnOneLine", "ReadsCounter", "ReadsLocalCounter"]
)
def test_a_run_with_counters_can_be_explained(algorithm):
    program = ("--file", PROGRAM, "--algorithm", algorithm, "--devices", 2, "--seed", 1)
    answer = command(*program, "--type", "sync", "--max-rounds", 100, "--check", "termination")
    assert "Turn by turn" in answer.out + answer.err


@pytest.mark.very_slow
def test_a_counting_deadlock_of_many_devices_is_proved_and_explained():
    answer = command("--lecture", 16, "--algorithm", "Maekawa", "--devices", 100, "--seed", 1)
    assert (answer.status, "Turn by turn" in answer.out + answer.err) == (1, True)


def test_interleaved_runs_each_see_a_read_counter():
    config = RunConfig(-1, "ReadsCounter", "stepping", 2, 1, PROGRAM, synchronous=True)
    with closing(in_steps(config)[1]) as first, closing(in_steps(config)[1]) as second:
        first.act("live")
        first.go_to(first.position + 5)
        second.finish()
        first.finish()
        assert (first.emulator.deadlocked, second.emulator.deadlocked) == (False, False)


def test_watching_counters_ends_with_the_run(run):
    run("--type sync --max-rounds 100", "ReadsCounter")
    assert sys.monitoring.get_tool(3) is None


def test_everyone_enters_does_not_hold_in_a_possible_deadlock(run):
    _, report = run("--type sync --max-rounds 70 --check everyone_enters", "EntersLate")
    assert outcomes(report)["everyone_enters"] == "cannot tell"


@pytest.mark.parametrize("words", [f"{SEARCHES[1]} --max-rounds 100", "explore --schedule 0"])
def test_a_search_cannot_tell_about_a_long_wait_for_the_critical_section(run, words):
    status, _ = run(words, "EntersVeryLate")
    assert status == 3


@pytest.mark.parametrize("algorithm", ["EntersByChance", "StaysAfterChance"])
def test_explore_cannot_tell_about_a_wait_that_an_untried_draw_ends(run, algorithm):
    status, _ = run("explore --check deadlock", algorithm)
    assert status == 3


def test_idle_devices_need_not_be_readable(run):
    status, report = run("--check deadlock", "IdlesWithCycle")
    assert (status, outcomes(report)) == (0, {"deadlock": "holds"})


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["HangsWithCycle", "HangsInCycle"])
@pytest.mark.parametrize("words", SEARCHES)
def test_a_blind_search_cannot_tell(run, words, algorithm):
    status, report = run(words, algorithm)
    assert (status, report["verdict"]) == (3, "cannot tell")
    assert "the state of device 0 cannot be read" in str(report)


@pytest.mark.slow
@pytest.mark.parametrize("words", [SEARCHES[0], SEARCHES[2]])
def test_a_blind_search_still_finds_a_failure(run, words):
    status, _ = run(words, "FailsWithCycle")
    assert status == 1


@pytest.mark.slow
@pytest.mark.parametrize("words", [SEARCHES[0], "explore", "explore --type sync"])
def test_a_search_passes_an_unreadable_wait_that_ends(run, words):
    status, _ = run(words, "InChain")
    assert status == 0


@pytest.mark.slow
def test_draws_in_a_constructor_do_not_blind_a_search():
    words = "explore --lecture 12 --algorithm RepairingAodvNode --exercises tests/solutions"
    assert "cannot be read" not in command(*words.split(), "--budget", 2).out


def test_a_loop_on_the_clock_does_not_blind_a_search(tmp_path):
    file = tmp_path / "clock.py"
    file.write_text(READS_CLOCK, "utf-8")
    answer = command("explore", "--file", file, "--algorithm", "Reads", "--devices", 2)
    assert (answer.status, "cannot be" in answer.out) == (0, False)


def test_explore_reads_a_method_with_a_built_in_name(run):
    status, report = run("explore", "HangsInJoin")
    assert (status, report["counterexample"]["property"]) == (1, "deadlock")


@pytest.mark.slow
def test_a_sweep_names_the_unchecked_deadlock():
    program = ("--file", PROGRAM, "--algorithm", "HangsWithCycle", "--devices", 2)
    answer = command("sweep", *program, "--seeds", 2, "--jobs", 1)
    assert "deadlock: cannot tell in 2 of 2 runs" in answer.out


@pytest.mark.parametrize("algorithm", ["InChain", "InGenerator"])
def test_a_live_run_sits_out_a_long_wait(algorithm):
    config = RunConfig(-1, algorithm, "stepping", 2, 1, PROGRAM, synchronous=True)
    with closing(in_steps(config)[1]) as stepper:
        stepper.act("live")
        stepper.finish()
        assert stepper.emulator.sent == 1


@pytest.mark.parametrize("algorithm", ["InChain", "InGenerator", "InClosure"])
def test_a_guessed_deadlock_of_release_2_0_replays(algorithm):
    answer = command("--replay", FOLDER / f"{algorithm}.jsonl", "--file", PROGRAM)
    assert answer.status == 1
    assert answer.out.splitlines()[-1] == "Deadlock: devices 0 and 1 wait forever"


@pytest.mark.slow
@pytest.mark.parametrize("lecture", [4, 16])
def test_stress_finds_maekawas_deadlock(lecture, tmp_path):
    program = (
        "--lecture",
        lecture,
        "--algorithm",
        "Maekawa",
        "--exercises",
        ROOT / "tests/solutions",
    )
    search = ("--runs", 10, "--seed", 1, "--jobs", 1, "--record", tmp_path / "run.jsonl")
    status, out, _ = command("stress", *program, *search)
    assert (status, "wait forever" in out) == (1, True)
