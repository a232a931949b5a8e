"""Live runs of lectures 13 to 21: what they refuse, what they catch, and what they leave alone."""

import pytest

from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import RunConfig
from emulators.support.base.outcomes import BAD
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.mutants import load_mutants
from tests.exercise_runs import SOLUTIONS
from tests.exercises.workloads.cases import played
from tests.exercises.workloads.lectures_13_to_21 import logged, results

pytestmark = pytest.mark.slow
OTHER_STYLES = PROJECT_ROOT / "benchmarks" / "data" / "other_styles"
BANK = (13, "Bank", 5)
BUFFER = (14, "BoundedBuffer", 3)
GAME = (15, "ReplicationNetwork", 7)
SANDERS = (16, "Sanders", 4)
CALLS = (17, "ExactlyOnce", 3)
COMMIT = (19, "TwoPhaseCommit", 3)
RAFT = (18, "Replication", 4)
STORE = (18, "Store", 5)
SET = (20, "SetOnce", 2)
REGISTER = (20, "RegisterOnce", 2)
DYNAMO = (20, "Dynamo", 7)
SHARDS = (21, "MovingTransactions", 5)


def play(algorithm, script, exercises=SOLUTIONS, **settings):
    lecture, name, devices = algorithm
    config = RunConfig(lecture, name, "async", devices, 1, exercises, settings=settings)
    return played(with_default_checks(config), script)


def verdict_after(algorithm, script, exercises=SOLUTIONS):
    with play(algorithm, f"live; {script}", exercises) as run:
        run.stepper.finish()
        return run.verdict


@pytest.mark.parametrize("before", ["", "wait 0.1"])
@pytest.mark.parametrize("algorithm", [BANK, BUFFER, GAME, SANDERS, CALLS, SET, SHARDS], ids=str)
def test_a_live_run_comes_to_wait_and_no_device_ends(algorithm, before):
    with play(algorithm, f"{before}; live; wait") as run:
        assert run.stepper.is_waiting
        assert not list(run.stepper.trace.of("end"))


@pytest.mark.parametrize(
    ("algorithm", "script", "reason"),
    [
        (BANK, "wait; request 0 transfer 1001 1", "node 0 has only 1000"),
        (BANK, "request 0 transfer 5 3", "no channel to 3; the other nodes are 1, 2"),
        (BANK, "request 0 transfer 0 1", "at least 1"),
        (BUFFER, "request 0 put 99999999999", "an item must be a number from 0"),
        (BUFFER, "request 1 enter", "it accepts take"),
        (GAME, "request 0 route 1", "the nodes are 4 to 6"),
        (SANDERS, "request 1 enter; wait 0.1; request 1 enter", "has not left yet"),
        (CALLS, "request 1 get z", "the keys x and y, but not z"),
        (STORE, "request 3 prefer 4", "the servers are 0 to 2"),
        (COMMIT, "request 0 begin; wait; request 1 close", "too late"),
        ((20, "CounterOnce", 2), "request 0 decrement -1", "at least 1"),
        (SHARDS, "request 3 get a,z", "different keys from a to e"),
        (SHARDS, "request 3 swap a a", "two different keys"),
        ((21, "FixedShards", 5), "request 3 get a,b", "only one key"),
        (SHARDS, "request 0 leave 1; wait 1; request 0 leave 2", "the last group cannot leave"),
        (SHARDS, "request 0 move 4 1", "the shards are 0 to 3"),
    ],
)
def test_a_bad_value_is_refused(algorithm, script, reason):
    with pytest.raises(UsageError, match=reason):
        verdict_after(algorithm, script)


@pytest.mark.parametrize(
    ("algorithm", "script"),
    [
        (BANK, "wait; request 0 snapshot; request 2 snapshot; request 1 transfer"),
        (CALLS, "isolate 1; request 1 put; " + "timeout 1; wait 0.01; " * 4),
        (CALLS, "hold all; request 1 put; wait 1"),
        (CALLS, "lose all; request 1 put; wait 1"),
        ((20, "SharedSet", 2), "pause 1; request 0 add; wait 1"),
        (COMMIT, "request 0 begin; timeout 1"),
        (RAFT, "wait 2; " + "timeout 0; timeout 1; timeout 2; wait 0.15; " * 3),
        (
            REGISTER,
            "request 0 write; wait; request 1 write a; request 1 write c; request 0 write a",
        ),
        (DYNAMO, "request 5 put a; wait 1; request 5 put b; wait 1; request 5 put a"),
        (SHARDS, "request 3 swap; wait 0.1; restart 3; request 3 append b 1; wait 3"),
        (SHARDS, "request 0 leave; restart 0; wait 3; request 4 get b; wait 3"),
    ],
)
def test_a_right_program_keeps_its_promises_under_timeouts_and_repeated_values(algorithm, script):
    verdict = verdict_after(algorithm, script)
    assert verdict.tone != BAD, str(verdict)


@pytest.mark.parametrize("exercises", [SOLUTIONS, OTHER_STYLES], ids=["timers", "deadlines"])
def test_a_timeout_of_a_follower_brings_an_election(exercises):
    with play(RAFT, "live; wait 2", exercises) as run:
        follower = next(server for server in run.devices[:3] if server.role == "follower")
        term = follower.term
        run.play(f"timeout {follower.index}; wait 0.3")
        assert (follower.role, follower.term) == ("leader", term + 1)


def test_a_stale_leader_takes_a_command_and_loses_it():
    with play((18, "Replication", 6), "live; wait 1; partition 0 1; request 0 submit X") as run:
        run.play("wait 0.1; timeout 3; wait 0.2; request 3 submit Y; wait 0.5")
        assert [str(server.log[0]) for server in run.devices[:5]] == list("XXYYY")
        run.play("heal; wait 1")
        assert all(server.applied_commands == [(1, "Y")] for server in run.devices[:5])


def test_banks_are_blocked_until_the_coordinator_restarts():
    with play((19, "TwoPhaseCommit", 4), "live; request 0 begin") as run:
        run.stepper.run_until(lambda event: len(logged(run)) == 3)
        run.play("crash 0; wait 5")
        assert logged(run) == ["prepared"] * 3
        run.play("restart 0; wait")
        assert logged(run)[3:] == ["aborted"] * 3


def test_a_client_of_the_store_is_answered_after_its_restart():
    script = "live; request 3 put x a; wait 3; restart 3; request 3 append x b; wait 2"
    with play(STORE, script) as run:
        assert results(run) == ["None", "ab"]


def test_a_live_bank_drops_its_script():
    script = (PROJECT_ROOT / "exercises" / "bank.txt").read_text(encoding="utf-8")
    with play(BANK, "live; wait; request 0 snapshot; wait", SCRIPT=script) as run:
        assert logged(run) == ["snapshot 1 has 3000 in nodes and 0 in channels, together 3000"]


@pytest.mark.parametrize(
    ("algorithm", "mistake", "script", "reason"),
    [
        (
            BANK,
            "first_channel_stays_open",
            "wait; request 0 snapshot",
            "never completes its record",
        ),
        ((14, "MonitorDevice", 3), "idle_holder_serves_nobody", "request 1 enter", "Deadlock"),
        (
            GAME,
            "reads_the_own_copy",
            "isolate 6; request 1 write; wait; heal; request 0 route 6; request 2 read",
            "reads None after client 1 wrote",
        ),
        (
            CALLS,
            "new_number_for_a_copy",
            "request 1 append x a; wait; request 1 append x a; timeout 1",
            "executes append x a twice",
        ),
        (
            (18, "Recovery", 4),
            "log_is_not_stable",
            "request 3 submit; wait 3; restart 1; wait 1",
            "forgotten index 1",
        ),
        (
            COMMIT,
            "a_no_counts_as_a_vote",
            "request 2 close; request 0 begin",
            "sends COMMIT, but bank 2 has voted no",
        ),
        (
            SET,
            "removed_for_ever",
            "request 0 add; wait; request 0 remove; request 1 add",
            "lacks tea",
        ),
    ],
)
def test_requests_catch_a_wrong_program(algorithm, mistake, script, reason, tmp_path):
    (mutant,) = (mutant for mutant in load_mutants(algorithm[0]) if mutant.name == mistake)
    verdict = verdict_after(algorithm, script, mutant.write(tmp_path))
    assert verdict.tone == BAD
    assert reason in str(verdict)
