"""Each option of a run, and each key of a scenario, changes the run or is refused."""

import io
import itertools
from dataclasses import fields
from functools import cache
from pathlib import Path

import pytest

from emulators.api.scripts import grade, stress
from emulators.api.suites import Submission
from emulators.engine.options.declaration import options_of
from emulators.engine.options.run_options import PROGRAM_GROUP, RunOptions
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.run import RunConfig, prepared
from emulators.support.base.usage_error import UsageError
from tests.exercise_runs import SOLUTIONS
from tests.framework.command_line import PING, command, in_one_process, refusal

PROGRAM = ("--file", Path(__file__).with_name("sensitive_program.py"), "--algorithm", "Sensitive")
MODES = {
    "sync": "--type sync",
    "async": "--type async",
    "stepping": "--type stepping --no-gui",
    "stress": "stress --runs 1 --check none",
    "sweep": "sweep --seeds 1",
}
CRASH = 'crash = [{device = 1, at = "2r", recovery = "1r"'
CHANGES = [
    # The options that both runs have, and what the second one has in addition. A text with "=" is a
    # line of the scenario, which replaces that of the first run.
    ("", "--latency 2:2"),
    ('latency = "3r"', "--latency 2:2"),
    ('latency = "3r"', "--latency 0:0.05"),
    ("", "--fifo"),
    ("", "--load low"),
    ("", "--thread-switches 0.9"),
    ("", "--separate Sensitive.turns_of_all"),
    ("", "--sandbox"),
    ("", "--max-rounds 1"),
    ("--max-rounds 90", "--max-time 0.1"),
    ("", "--max-messages 9"),
    ("", "--network lossy"),
    ("", "--topology line"),
    ("", "--loss 0.5"),
    ("", "--duplicate 0.5"),
    ("", "--crash 1@1r"),
    ("", "--cut 0-1@1r"),
    ("", 'topology = "line"'),
    ("", "loss = 0.5"),
    ("", "duplicate = 0.5"),
    ("", 'latency = "2r"'),
    ("", "fifo = true"),
    ('latency = "2r"', 'latency = "2r"\ndelay_self = false'),
    ("", "link = [{from = 0, to = 1, loss = 1.0}]"),
    ("fifo = true", 'fifo = true\nlink = [{from = "all", to = "all", fifo = false}]'),
    ("", "corrupt = [{probability = 1.0}]"),
    ("", 'partition = [{groups = "halves"}]'),
    ("", CRASH + "}]"),
    (CRASH + "}]", CRASH + ', inbox = "kept"}]'),
    (CRASH + "}]", CRASH + ', storage = "none"}]'),
    ("", 'pause = [{device = 1, to = "3r"}]'),
    ("", 'byzantine = [{device = 1, behaviour = "equivocate"}]'),
    ("", "clock = [{offset = 5}]"),
]
NEEDS_A_LECTURE = {"--mix", "--provided-harness"}


@pytest.fixture(scope="module")
def observe(tmp_path_factory):
    """Return a function that runs the program in a mode, and returns the status and the notes."""
    root = tmp_path_factory.mktemp("runs")
    numbers = itertools.count()

    @cache
    def run(mode, *changes):
        folder = root / str(next(numbers))
        folder.mkdir()
        words = [*MODES[mode].split(), *PROGRAM, "--devices", 3, "--seed", 1, "--quiet"]
        scenario = root / f"{folder.name}.toml"
        for change in changes:
            if "=" in change:
                scenario.write_text(change, encoding="utf-8")
            else:
                words += change.split()
        if scenario.exists():
            words += ["--network", scenario]
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr("sys.stdin", io.StringIO())
            answer = in_one_process(*words, "--set", f"NOTES={str(folder)!r}")
        return answer, [file.read_text(encoding="utf-8") for file in sorted(folder.iterdir())]

    return run


@pytest.mark.sampled(every=35)
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize(("common", "change"), CHANGES)
def test_an_option_changes_the_run_or_is_refused(observe, mode, common, change):
    _, notes_without = observe(mode, common)
    answer, notes = observe(mode, common, change)
    assert notes_without
    if answer.status == 2:
        flag, _ = change.split()
        reason = "counts whole rounds" if change == "--latency 0:0.05" else "is for a single run"
        assert f"{flag} {reason}" in answer.err
    else:
        assert notes != notes_without
    if mode == "stepping":
        assert notes == observe("sync", common, change)[1]


def test_the_table_has_every_option_and_every_key():
    changes = "\n".join(change for _, change in CHANGES)
    options = options_of(RunOptions).values()
    flags = {option.flag for option in options if option.group != PROGRAM_GROUP}
    assert flags - set(changes.split()) == NEEDS_A_LECTURE
    keys = {field.metadata.get("key") or field.name for field in fields(Network) if field.metadata}
    assert keys - set(changes.split()) == {"title"}


@pytest.fixture(scope="module")
def recording(tmp_path_factory):
    path = tmp_path_factory.mktemp("recording") / "run.jsonl"
    command(*PING, "--seed", 1, "--record", path)
    return path


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("mode", ["", "--type stepping --no-gui", "explore --step 1", "stress"])
@pytest.mark.parametrize("change", sorted({change for _, change in CHANGES if "=" not in change}))
def test_an_option_that_a_recording_lacks_is_refused(recording, mode, change):
    status, _, err = command(*mode.split(), "--replay", recording, *change.split())
    assert status == 2
    assert change.split()[0] in err


def test_the_default_latency_replaces_that_of_a_lecture(tmp_path):
    run = ("--lecture", 3, "--algorithm", "WallClocks", "--type", "async", "--seed", 1)
    path = tmp_path / "run.jsonl"
    chosen = command(*run, "--latency", "0:0.05", "--record", path)
    assert chosen.out != command(*run).out
    assert command("--replay", path, "--latency", "0:0.05").status == chosen.status


def test_a_latency_that_sync_rounds_away_is_refused():
    assert "every message would take one" in refusal(*PING, "--latency", "0:0.5")
    assert not command(*PING, "--latency", "1.5").err  # that is two rounds


def test_a_latency_is_refused_if_a_case_has_no_run_in_async():
    submission = Submission(1, SOLUTIONS)
    submission.runs("RingGossip", types=["sync", "async"], seeds=1, latency=(2, 3))
    with pytest.raises(UsageError, match="latency= is only for async"):
        submission.runs("RingGossip", types=["sync"], seeds=1, latency=(2, 3))


def test_latency_is_accepted_if_a_brief_test_leaves_out_the_run_in_async():
    submission = Submission(1, SOLUTIONS, seeds=1, in_turns=True)
    submission.runs("RingGossip", types=["sync", "async"], latency=(2, 3))


def test_a_run_in_rounds_replays_although_its_latency_has_replaced_that_of_the_lecture(tmp_path):
    path = tmp_path / "run.jsonl"
    config = RunConfig(16, "Sanders", "sync", seed=1, latency=(0, 0.3), max_rounds=10)
    with prepared(config, quiet=True, record=path) as run:
        run.run_and_record()
    assert command("--replay", path).status == 0


@pytest.mark.parametrize(("rounds", "time"), [(1, 9), (90, 0.1)])
def test_the_earlier_of_two_limits_stops_a_run_in_async(tmp_path, rounds, time):
    limits = ("--max-rounds", rounds, "--max-time", time)
    path = tmp_path / "run.jsonl"
    answer = command(*PING, "--type", "async", *limits, "--record", path)
    assert "0.1 virtual seconds" in answer.out
    assert command("--replay", path, *limits).status == answer.status


def test_a_search_in_rounds_refuses_delays(tmp_path):
    (tmp_path / "slow.toml").write_text("latency = 3", encoding="utf-8")
    search = ("explore", *PING, "--type", "sync", "--states", 1)
    assert "the scenario's delays" in refusal(*search, "--network", tmp_path / "slow.toml")


@pytest.mark.parametrize(
    "line",
    [
        "--network lossy --network reliable",
        "--record a.jsonl --record b.jsonl",
        "--json a.json --json b.json",
        "stress --faults loss --faults crash",
        "sweep --loss 0.1 --loss 0.2",
    ],
)
def test_a_second_file_or_list_is_refused(line):
    words = line.split()
    assert f"argument {words[-2]}: " in refusal(*words, *PING)


def test_a_keyword_under_two_names_is_refused():
    with pytest.raises(UsageError, match="checks is given twice"):
        stress(0, check="all", checks="none")


@pytest.mark.slow
@pytest.mark.parametrize(
    "bound",
    [
        "--victims 1",
        "--cut-clients",
        "--most-crashes 1",
        "--most-liars 1",
        "--longest-delay 1",
        "--longest-outage 1",
    ],
)
def test_a_bound_on_a_fault_that_stress_does_not_try_is_refused(bound):
    problem = refusal("stress", *PING, "--faults", "none", "--runs", 1, *bound.split())
    assert f"{bound.split()[0]} is about faults that this search does not have" in problem


def test_byzantine_faults_without_a_liar_are_refused():
    assert "no device may lie" in refusal("stress", *PING, "--devices", 3, "--faults", "byzantine")


@pytest.mark.parametrize("option", ["--runs", "--budget"])
def test_a_bound_on_a_search_is_refused_when_shrinking(option):
    assert f"{option} is for a search" in refusal("stress", *PING, "--shorten", option, 1)


def test_a_replay_accepts_the_latency_that_an_earlier_release_has_recorded(tmp_path):
    path = tmp_path / "run.jsonl"
    config = RunConfig(0, "PingPong", "stepping", seed=1, latency=(3.0, 3.0))
    with prepared(config, quiet=True, record=path) as run:
        run.run_and_record()
    assert command("--replay", path, "--latency", "3:3").status == 0
    assert "--latency" in refusal("--replay", path, "--latency", "4:4")


def test_the_scope_of_stress_is_what_it_has_tried():
    result = stress(0, faults="loss", runs=1, jobs=1)  # the first run has no faults
    (devices,) = result.answer.tally.sizes
    assert result.scope == f"{devices} devices, without faults"


def test_a_check_is_refused_for_an_export_without_a_verdict(recording, tmp_path):
    assert "--check" in refusal("export", recording, "--to", tmp_path / "a.csv", "--check", "fifo")


def test_a_script_cannot_give_two_options_of_which_one_would_win():
    with pytest.raises(UsageError, match="cannot be combined"):
        grade(1, file=SOLUTIONS / "exercise1.py", exercises=SOLUTIONS)
    with pytest.raises(UsageError, match="cannot be combined"):
        stress(0, devices=3, sizes=4, runs=1)
