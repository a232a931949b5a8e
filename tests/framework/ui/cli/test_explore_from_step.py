"""`explore` starts from a step of a recording, or of the stepping terminal."""

import contextlib
import json
import shlex
from dataclasses import replace
from pathlib import Path

import pytest

from emulators.api.scripts import RunConfig, UsageError, explore, in_steps
from emulators.commands.branch_search import search_from_here
from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.schedule_options import ScheduleOptions
from emulators.engine.scenarios.takeover import Takeover
from emulators.execution.runs.default_checks import with_default_checks
from emulators.ui.cli.stepping.step_commands import execute_line
from emulators.ui.cli.stepping.step_navigation import TerminalStepper
from emulators.ui.website.handles import make_handle
from tests.framework.command_line import ROOT, command, refusal
from tests.framework.search.explore.race import A_COMES_FIRST, FAILS, HANGS, HARMLESS, SEED
from tests.framework.ui.website import page

PROGRAM = ("--file", "race.py")
REPLAY = ("--replay", "run.jsonl", *PROGRAM)


@pytest.fixture
def walk(tmp_path, monkeypatch):
    """Return a function that types lines into the stepping terminal."""
    monkeypatch.chdir(tmp_path)
    with contextlib.ExitStack() as stack:

        def walk(source, *lines):
            Path("race.py").write_text(source, encoding="utf-8")
            config = RunConfig(-1, "Talker", "async", 2, SEED, Path("race.py"))
            terminal = stack.enter_context(contextlib.closing(TerminalStepper(*in_steps(config))))
            for line in lines:
                execute_line(terminal, line)
            return terminal

        yield walk


def test_a_search_starts_where_the_recording_stops(walk):
    walk(FAILS, "goto 2", "save run.jsonl")
    status, out, _ = command("explore", *REPLAY)
    assert status == 1
    assert "from step 2 of run.jsonl" in out
    assert "b came first" in out.splitlines()[-1]


def test_the_verdict_covers_only_what_follows_the_step(walk):
    walk(FAILS, "goto 99", "save run.jsonl")
    answer = json.loads(command("explore", *REPLAY, "--step", 3, "--json").out)
    assert (answer["verdict"], answer["start"]) == ("holds within bounds", "step 3")
    assert answer["text"].startswith("Searched everything within bounds from step 3")


def test_a_script_searches_from_the_actions_of_the_user(walk):
    walk(HARMLESS, "goto 2", "lose 1", "save run.jsonl")
    result = explore(replay="run.jsonl", file="race.py", step=2)
    assert result.counterexample.violation.property == "deadlock"


def test_a_counterexample_replays_and_says_where_the_search_took_over(walk):
    walk(FAILS, "goto 2", "save run.jsonl")
    command("explore", *REPLAY, "--record", "found.jsonl")
    status, out, _ = command("--replay", "found.jsonl", *PROGRAM)
    before, after = out.split("a search has chosen what happens")
    assert status == 1
    assert (before.count("\tSend"), after.count("\tReceive")) == (2, 2)


@pytest.mark.slow
def test_the_printed_command_repeats_the_order(walk):
    walk(FAILS, "goto 2", "save run.jsonl")
    lines = command("explore", *REPLAY).out.splitlines()
    again = shlex.split(next(line for line in lines if "--schedule" in line))
    assert command(*again[again.index("explore") :]).out.splitlines()[-1] == lines[-1]


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ((), "is over: say where to start with --step, from 0 to 4"),
        (("--step", 5), "can start at step 0 to 4"),
        (("--step", 2, "--devices", 3), "was recorded with devices 2"),
        (("--step", 2, "--byzantine", 0), "the recording says which devices are Byzantine"),
        (("--step", 2, "--type", "sync"), "the run is asynchronous at step 2"),
        (("--step", 2, "--record", "run.jsonl"), "cannot be both replayed and recorded to"),
    ],
)
def test_what_does_not_fit_the_recording_is_refused_in_one_line(walk, options, problem):
    walk(FAILS, "goto 99", "save run.jsonl")
    status, _, err = command("explore", *REPLAY, *options)
    assert (status, len(err.splitlines())) == (2, 1)
    assert problem in err


def test_a_recording_of_another_program_is_refused(walk):
    walk(FAILS, "goto 2", "save run.jsonl")
    Path("race.py").write_text(FAILS.replace('"a"', '"x"'), encoding="utf-8")
    status, _, err = command("explore", *REPLAY)
    assert (status, len(err.splitlines())) == (2, 1)
    assert "is not a run of race.py" in err


def test_a_step_needs_a_recording():
    with pytest.raises(UsageError, match="--replay FILE"):
        explore(0, step=2)


@pytest.mark.parametrize(
    ("source", "line", "failure"),
    [
        (FAILS, "explore", "b came first"),
        (HANGS, "explore", "Failure (deadlock)"),
        (HARMLESS, f"explore {A_COMES_FIRST}", "Device 1 has heard 'b'"),
    ],
    ids=["exception", "deadlock", "condition"],
)
def test_the_terminal_goes_to_the_failure_in_a_new_branch(walk, capsys, source, line, failure):
    terminal = walk(source, "goto 2", line)
    assert terminal.stepper.branch.title == "search from here"
    assert failure in capsys.readouterr().out.partition("\nStep")[2]


def test_an_action_at_the_step_of_a_search_takes_its_place(walk):
    terminal = walk(FAILS, "goto 2", "explore", "goto 2", "lose 2")
    assert [action.kind for action in terminal.stepper.branch.actions] == ["drop"]


def test_an_edited_program_is_not_searched_from_a_run_of_the_old_one(walk):
    terminal = walk(FAILS, "goto 2")
    Path("race.py").write_text(HARMLESS, encoding="utf-8")
    with pytest.raises(UsageError, match="the program has changed"):
        execute_line(terminal, "explore")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lecture", "algorithm", "folder"),
    [
        (4, "RicartAgrawala", "exercises"),
        (12, "RepairingAodvNode", "tests/solutions"),
        (17, "Application", "tests/solutions"),
    ],
)
def test_a_live_run_that_waits_for_requests_gives_no_false_alarm(lecture, algorithm, folder):
    config = RunConfig(lecture, algorithm, "async", seed=1, exercises=ROOT / folder)
    live = replace(with_default_checks(config), actions=(Action(0, "live"),))
    config, stepper = in_steps(live.for_stepping())
    with contextlib.closing(stepper):
        answer = search_from_here(config, stepper, lambda *progress: None).answer
    assert answer.counterexample is None


def test_a_violation_before_the_step_is_still_reported(walk):
    walk(HANGS, "goto 2", "pick 2", "goto 3", "save run.jsonl")
    status, out, _ = command("explore", *REPLAY, "--check", A_COMES_FIRST)
    assert status == 1
    assert "device 1 has heard 'b'" in out.splitlines()[-1]


@pytest.mark.slow
def test_stress_keeps_the_schedule_of_a_counterexample(walk):
    walk(FAILS, "goto 2", "explore", "goto 99", "save run.jsonl")
    status, out, _ = command("stress", *REPLAY, "--record", "short.jsonl")
    assert (status, "it is kept whole" in out.splitlines()[-1]) == (1, True)
    assert "b came first" in command("--replay", "short.jsonl", *PROGRAM).out.splitlines()[-1]


def test_stress_does_not_deny_a_failure_that_only_the_search_can_check(walk):
    walk(HARMLESS, "goto 2", f"explore {A_COMES_FIRST}", "goto 99", "save run.jsonl")
    status, out, _ = command("stress", *REPLAY)
    assert (status, "That run fails, but cannot be shrunk" in out) == (3, True)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("intact", "damaged"),
    [
        ('"type":"stepping"', '"type":"async"'),
        ('"time":0,', '"time":-5,'),
        ('"time":0,', f'"time":{10**30},'),
        ('"moves":3', '"moves":-1'),
        ('"moves":3', '"moves":null'),
        ('"moves":3', f'"moves":{10**30}'),
        ('"decisions":[', '"decisions":[-1,'),
        ('"decisions":[', '"decisions":[1e300,'),
        ('"lost":[]', '"lost":"all"'),
        ('"lost":[]', '"lost":[],"plan":[]'),
    ],
)
def test_a_damaged_takeover_is_refused_in_one_line(walk, intact, damaged):
    walk(FAILS, "goto 2", "explore", "goto 99", "save run.jsonl")
    recording = Path("run.jsonl")
    recording.write_bytes(recording.read_bytes().replace(intact.encode(), damaged.encode(), 1))
    assert "line 1 is damaged" in refusal(*REPLAY)


def test_the_site_acts_in_a_counterexample_after_the_takeover(walk):
    walk(FAILS, "goto 2", "explore", "goto 99", "save run.jsonl")
    opened = {"run": {"handle": make_handle(Path("run.jsonl"), [], Path("race.py"))}}
    outcome = page.act(opened, 3, "drop", 1)
    assert [kind for _, kind, _ in page.playing(outcome).deeds] == ["takeover", "drop"]
    assert "b came first" not in page.said(outcome)[1]


def test_a_property_that_measures_time_is_not_checked_once_the_clock_has_stopped():
    config = RunConfig(4, "TokenRing", "async", seed=1, checks=("everyone_enters",))
    takeover = Action(3, "takeover", takeover=Takeover(ScheduleOptions(moves=5)))
    _, stepper = in_steps(replace(config, actions=(takeover,)))
    with contextlib.closing(stepper):
        stepper.finish()
        stepper.emulator.run_final_checks()
        (guard,) = stepper.emulator.properties
        assert "a search has no clock" in guard.verdict().detail


def test_a_search_starts_at_the_step_at_which_a_finished_live_run_was_ended(walk, capsys):
    walk(HARMLESS, "live", "goto 99", "end", "next", "back", "explore")
    assert "Nothing goes wrong from step" in capsys.readouterr().out
