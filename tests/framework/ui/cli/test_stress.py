"""The command `stress`: its answers, its recordings, and the same of both on all cores."""

import io
import json
import re
import shutil
import signal

import pytest

from emulators.execution.processes import child_process
from emulators.search.stress.series_runner import SeriesRunner
from emulators.views.explanation.answer import Why, WhyStep
from tests.framework.command_line import PING, ROOT, command, refusal

VARIANTS = '''
import os
import random

from ballot import VOTER, Ask, Ballot, StableBallot, Vote
from emulators.todo import todo


class Hasty(StableBallot):
    def answer(self, candidate):
        granted = self.voted_for in (None, candidate)
        self.medium.send(Vote(self.index, candidate, granted))
        self.voted_for = candidate if granted else self.voted_for


class Impatient(StableBallot):
    def run(self):
        if self.index >= VOTER:
            return super().run()
        self.medium.send(Ask(self.index, VOTER))
        vote = self.medium.wait_for_message(timeout=3)
        self.leads = vote is None or vote.granted


class Suspicious(StableBallot):
    def run(self):
        if self.index >= VOTER:
            return super().run()
        self.medium.send(Ask(self.index, VOTER))
        self.medium.wait_for_message()
        assert self.medium.now < 2


class Toggling(StableBallot):
    def answer(self, candidate):
        if self.voted_for == candidate:
            self.voted_for = None
        else:
            super().answer(candidate)


class Endless(Ballot):
    def answer(self, candidate):
        while True:
            pass


class Late(Ballot):
    left = 100

    def answer(self, candidate):
        self.left -= 1
        assert self.left
        self.medium.send(Ask(self.index, VOTER))


class Unfinished(Ballot):
    def answer(self, candidate):
        todo("answer")


class Unlucky(StableBallot):
    """Fails in one run of about fifty."""

    def answer(self, candidate):
        assert random.randrange(100), "bad luck"
        super().answer(candidate)


class Moody(StableBallot):
    """Fails in the first run with a duplicate only."""

    def answer(self, candidate):
        if self.voted_for == candidate and not os.path.exists("mood"):
            os.mkdir("mood")
            raise ValueError
        super().answer(candidate)
'''
CHECK = ("--check", "ballot.py:one_leader")
RUN = ("--file", "variants.py", "--algorithm")
FINDS = {
    "Ballot --faults delay,restart": "each device has its own clock",
    "Hasty --faults restart": "device 2 crashes",
    "Impatient --faults partition": "is lost (partition)",
    "Impatient --faults delay --longest-delay 5": "is delayed",
    "Toggling --faults duplicate": "receives a copy of Ask",
    "StableBallot --faults byzantine --most-liars 1 --victims 2 --seed 1": "is changed in transit",
    "Hasty --faults restart --type sync": "## ROUND 2 ##",
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    shutil.copy(ROOT / "docs" / "examples" / "ballot.py", tmp_path)
    (tmp_path / "variants.py").write_text(VARIANTS, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    return tmp_path


def stress(words, *more):
    return command("stress", "--devices", 3, "--jobs", 1, *CHECK, *RUN, *words.split(), *more)


def last(answer):
    return answer.out.splitlines()[-1]


# -- a find


@pytest.mark.slow
def test_the_last_line_says_what_is_broken_and_how_short_the_run_is():
    answer = stress("Ballot --faults loss,duplicate,delay,restart --runs 500")
    assert answer.status == 1
    assert re.fullmatch(
        r"Broken after \d+ runs?: ballot.py:one_leader is false .*\. "
        r"(Shrunk from .* to|The run has) 4 messages and a restart\.",
        last(answer),
    )
    assert "Device 2 crashes and restarts" in answer.out
    assert "device 2 receives Ask" not in answer.out  # no second account


@pytest.mark.slow
@pytest.mark.parametrize("words", FINDS)
def test_a_find_is_told_and_replays_steps_and_opens_as_a_page(words, folder, monkeypatch):
    answer = stress(
        words, "--runs", 1000, "--save", "run.jsonl", "--html", "run.html", "--show-all"
    )
    assert (answer.status, answer.err) == (1, "")
    assert FINDS[words] in answer.out
    reason = last(answer).partition(" is false ")[2].partition(". ")[0]
    replay = ("--file", "variants.py", "--replay", "run.jsonl", *CHECK)
    monkeypatch.setattr("sys.stdin", io.StringIO("back\ngoto 1\n\nexit\n"))
    for again in command(*replay), command(*replay, "--type", "stepping", "--no-gui"):
        assert (again.status, again.err) == (1, "")
        assert last(again).endswith(reason)
    assert (folder / "run.html").is_file()


@pytest.mark.slow
def test_without_a_file_the_answer_says_how_to_get_the_recording(folder):
    answer = stress("Toggling --faults duplicate --budget 60")
    typed = answer.out.splitlines()[-2].split()
    assert last(command(*typed[typed.index("stress") :], "--jobs", 1)) == last(answer)
    assert (folder / "run.jsonl").is_file()


@pytest.mark.slow
def test_json_has_the_steps_of_a_find():
    answer = json.loads(stress("Toggling --faults duplicate --runs 500 --json").out)
    assert (answer["verdict"], answer["find"]["size"]["faults"]) == ("broken", {"duplicate": 1})
    assert answer["find"]["steps"][-1]["state"] == "leader"
    assert list(answer["find"]["steps"][-1]) == ["when", "device", "text", "state", "has_fault"]


@pytest.mark.slow
def test_a_long_wait_on_a_local_clock_suggests_a_bound_on_delays():
    told = stress("Suspicious --faults delay --runs 500 --show-all").out
    assert re.search(r"receives Vote.* \(after .* s on its clock\)", told)
    assert "clocks that do not drift: --longest-delay" in told


@pytest.mark.slow
def test_the_faults_that_a_chain_lacks_are_listed(monkeypatch):
    monkeypatch.setattr(
        "emulators.search.stress.counterexamples.StressCounterexample.explain_failure",
        lambda find, original: Why(steps=(WhyStep("x"),)),
    )
    told = stress("Ballot --faults delay,restart --runs 500").out
    assert re.findall(r"\n +\d+  device \d (\w+)", told) == ["crashes", "restarts"]


@pytest.mark.slow
def test_the_long_story_of_a_run_that_cannot_be_traced_is_folded(monkeypatch):
    monkeypatch.setattr(
        "emulators.search.stress.counterexamples.StressCounterexample.explain_failure",
        lambda find, original: Why(problem="no"),
    )
    folded, whole = (stress("Late --runs 1", *more).out for more in ([], ["--show-all"]))
    assert re.search(r"\n +20 .*\n +\.\.\. \d+ more lines", folded)
    assert folded.splitlines()[-10:-2] == whole.splitlines()[-10:-2]
    assert folded.count("\n") < 90 < whole.count("\n")


def test_a_find_that_does_not_come_again_is_blamed_on_the_program():
    answer = stress("Moody --faults duplicate --runs 500")
    assert answer.status == 1
    assert last(answer).endswith("the program is not deterministic.")


@pytest.mark.slow
def test_an_endless_loop_is_a_find(monkeypatch):
    monkeypatch.setattr("emulators.engine.simulation.watchdog.STALL_TIMEOUT", 0.3)
    monkeypatch.setattr("emulators.engine.simulation.watchdog._MIN_CPU_SECONDS", 0.1)
    answer = stress("Endless --faults loss --runs 5")
    assert answer.status == 1
    assert "endless loop" in last(answer)


@pytest.mark.slow
def test_a_replay_says_which_faults_of_an_adversary_are_not_to_be_survived():
    bully = ("--lecture", 7, "--algorithm", "Bully", "--exercises", ROOT / "tests" / "solutions")
    command(
        "stress", *bully, "--faults", "loss", "--devices", 2, "--jobs", 1, "--save", "run.jsonl"
    )
    assert "assume no lost messages" in last(command(*bully, "--replay", "run.jsonl"))


# -- a seed or a recording


@pytest.mark.slow
def test_a_failing_seed_and_its_recording_are_shrunk():
    run = (*RUN, "Toggling", "--type", "async", "--duplicate", 0.5, *CHECK)
    seed = next(seed for seed in range(99) if command(*run, "--seed", seed).status)
    command(*run, "--seed", seed, "--record", "long.jsonl")
    for given in (*run, "--shorten", "--seed", seed), (*RUN[:2], *CHECK, "--replay", "long.jsonl"):
        answer = command("stress", *given)
        assert answer.status == 1
        assert re.fullmatch(r"Broken: .* messages and a duplicate\.", last(answer))


@pytest.mark.very_slow
def test_a_run_is_shrunk_although_some_variants_do_not_allow_an_action_of_its_user(monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO("goto 12\nheal\ngoto 13\nswap\n"))
    solutions = ("--exercises", ROOT / "tests/solutions")
    words = "--lecture 3 --algorithm VectorClocks --devices 4 --seed 6 --latency 1:3 --cut 1-2@2r"
    command(*words.split(), *solutions, "--type", "stepping", "--no-gui", "--record", "run.jsonl")
    assert command("stress", "--replay", "run.jsonl", *solutions).status == 1


@pytest.mark.very_slow
def test_a_recording_of_explore_is_followed():
    command("explore", *RUN, "Toggling", "--duplicates", 1, *CHECK, "--save", "found.jsonl")
    answer = command("stress", *RUN[:2], *CHECK, "--replay", "found.jsonl")
    assert answer.status == 1
    assert last(answer).startswith("Broken: ")


def test_a_seed_that_does_not_fail_is_one_line():
    status, out, _ = command("stress", "--shorten", "--seed", 1, *RUN, "Ballot", *CHECK, "--quiet")
    assert (status, out) == (0, "That run does not fail, so there is nothing to shrink.\n")


# -- no find


@pytest.mark.slow
def test_without_a_find_the_answer_says_what_was_tried():
    status, out, _ = stress("StableBallot --faults loss,restart --victims 2 --runs 20")
    assert status == 0
    for words in (
        r"20 runs of 3 devices",
        r"faults: .*lost message.*restart",
        r"victims 2; at most 1 down",
        r"one_leader: checked in 20 runs",
        r"--seed 0 --runs 20\nNot broken in 20 runs\. That proves nothing",
    ):
        assert re.search(words, out)


def test_without_faults_and_promises_the_answer_says_so():
    status, out, _ = command("stress", *RUN, "Ballot", "--runs", 2)
    assert status == 3
    assert "The checks of this exercise assume no faults" in out
    assert "promises nothing" in out
    assert "Cannot tell: no property was checked, and no fault was tried" in out


@pytest.mark.parametrize("asked", [("--check", "none"), ("--faults", "delay")])
def test_a_search_for_failures_alone_says_that_it_checked_nothing_else(asked):
    status, out, _ = command("stress", *RUN, "Ballot", "--runs", 2, *asked)
    assert status == 0
    assert out.endswith("Only failures and deadlocks were checked.\n")


def test_a_missing_part_has_status_3():
    answer = stress("Unfinished --runs 5")
    assert (answer.status, last(answer)) == (3, "Not implemented yet: answer")


def test_a_property_with_nothing_to_check_is_counted_beside_one_that_held():
    checks = ("--check", "termination,fairness", "--faults", "delay", "--runs", 2)
    result = json.loads(command("stress", *PING, *checks, "--json").out)
    assert result["tone"] == "good"
    assert result["text"].endswith("1 property had nothing to check.")


def test_properties_that_had_nothing_to_judge_have_status_3():
    answer = command("stress", *RUN, "Ballot", "--check", "mutual_exclusion", "--runs", 2)
    assert answer.status == 3
    assert "mutual_exclusion had nothing to check (" in answer.out


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        ("--faults los", "did you mean loss?"),
        ("--faults none,loss", "none cannot be combined"),
        ("--victims 1,7", "there is no device 7"),
        ("--devices 5:3", "the lower value must come first"),
        ("--type process", "--type async or sync"),
        ("--save nowhere/run.jsonl", "there is no folder nowhere"),
        ("--save ballot.py", "is not a recording"),
        ("--json .", "it is a folder"),
        ("--shorten", "needs the --seed"),
        ("--gui", "is for a single run"),
    ],
)
def test_bad_input_is_refused_before_the_search(words, problem):
    assert problem in refusal("stress", *RUN, "Ballot", *words.split())


# -- Ctrl-C


def interrupted(function):
    """Return a function after which somebody presses Ctrl-C."""
    return lambda *arguments: (function(*arguments), signal.raise_signal(signal.SIGINT))[0]


def test_ctrl_c_gives_the_answer_so_far(monkeypatch):
    monkeypatch.setattr(SeriesRunner, "run_series", interrupted(SeriesRunner.run_series))
    answer = stress("StableBallot --faults loss --runs 100000")
    assert answer.status == 130
    assert last(answer).startswith("Not broken in 16 runs")


def test_ctrl_c_while_a_find_is_shrunk_gives_the_find(monkeypatch):
    monkeypatch.setattr("emulators.commands.stress.SeriesRunner", interrupted(SeriesRunner))
    answer = stress("Toggling --faults duplicate --runs 500")
    assert answer.status == 1
    assert "The run has" in last(answer)


# -- several processes

SPREAD = (
    "Unlucky --faults loss --runs 3000",
    "StableBallot --faults loss,restart --runs 100",
)


@pytest.fixture
def workers(monkeypatch):
    """The new interpreters that a search starts, which it does at once."""
    started = []
    start = child_process.start_process
    monkeypatch.setattr("emulators.search.stress.search.WORKER_DELAY_SECONDS", 0)
    monkeypatch.setattr("emulators.execution.workers.local.CAN_FORK", False)
    monkeypatch.setattr("emulators.execution.workers.local._COST_OF_START", 1e-9)
    monkeypatch.setattr(
        child_process, "start_process", lambda name: started.append(start(name)) or started[-1]
    )
    return started


@pytest.mark.slow
@pytest.mark.parametrize("words", SPREAD)
def test_the_answer_is_the_same_with_any_number_of_processes(words, workers):
    assert stress(words, "--jobs", 3) == stress(words)
    assert len(workers) == 3
    assert None not in [worker.poll() for worker in workers]


@pytest.mark.very_slow
def test_the_runs_within_a_budget_are_those_of_their_number(workers):
    words = "StableBallot --faults loss,delay --json"
    answer = json.loads(stress(words, "--jobs", 2, "--budget", 1).out)
    assert not answer["runs"] or json.loads(stress(words, "--runs", answer["runs"]).out) == answer


@pytest.mark.slow
def test_workers_that_cannot_start_change_nothing(workers, monkeypatch):
    monkeypatch.setattr(
        "emulators.support.bootstrap.dependencies.CHILD_PREAMBLE", "import os; os._exit(9);"
    )
    words = "StableBallot --faults loss --runs 50"
    assert stress(words, "--jobs", 2) == stress(words)
    assert 9 in [worker.returncode for worker in workers]


@pytest.mark.very_slow
@pytest.mark.filterwarnings("ignore")
def test_a_cluster_gives_the_same_answer_and_needs_no_files(folder, monkeypatch):
    distributed = pytest.importorskip("distributed")
    monkeypatch.chdir(ROOT)  # where its workers begin
    options = {"dashboard_address": None, "silence_logs": 50, "host": "127.0.0.1"}
    with distributed.LocalCluster(n_workers=1, threads_per_worker=2, **options) as cluster:
        monkeypatch.chdir(folder)
        for words in SPREAD:
            assert (
                stress(words, "--jobs", 1, "--cluster", cluster.scheduler_address).out
                == stress(words).out
            )
