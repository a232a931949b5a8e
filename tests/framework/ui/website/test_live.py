"""Live runs on the site: requests, pages that follow each other, and the end."""

import pytest

from emulators.engine.events.model import is_step_event
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run_in_steps import in_steps
from tests.framework.command_line import ROOT
from tests.framework.ui.website.page import PING_PONG, act, ask, do, playing, said, story

SOLUTIONS = ROOT / "tests/solutions"
SOLVED = f"--exercises '{SOLUTIONS}' --seed 1"
RAFT = f"{SOLVED} --lecture 18 --algorithm Replication --devices 4 --live"


@pytest.fixture
def short_pages(monkeypatch):
    monkeypatch.setattr("emulators.ui.website.run_with_actions.LIVE_STEPS_AHEAD", 20)
    monkeypatch.setattr("emulators.ui.website.run_with_actions.LIVE_STEPS_BEHIND", 10)


def numbers(outcome):
    return [step.number for step in story(outcome).steps]


def test_a_live_run_waits_and_is_judged_when_it_is_ended():
    options = {"lecture": 0, "algorithm": "PingPong", "seed": 1}
    run = ask(kind="options", command="run", options=options, live=True)
    last = story(run).steps[-1]
    assert (story(run).rows[last.event].kind, playing(run).has_later) == ("idle", False)
    assert said(run)[0] == "good"
    assert said(run)[1].startswith("The run is live, and no property is violated up to step")
    ended = act(run, last.number, "end")
    assert said(ended)[1].startswith("You ended the live run. Here is how the run ends. Finished")


def test_undo_makes_a_live_run_an_ordinary_one_again():
    live = act(do(f"{PING_PONG} --seed 1"), 2, "live")
    assert not story(live).steps[-1].is_end
    assert story(act(live, 3, "undo")).steps[-1].is_end


@pytest.mark.slow
def test_the_request_that_starts_a_live_run_is_offered_where_it_opens(short_pages):
    run = do(f"{SOLVED} --lecture 19 --algorithm TwoPhaseCommit --devices 4 --live")
    step = run["run"]["step"]
    begin = playing(run).menus[step][0][0]
    assert begin.title == "Begin the transaction"
    assert said(act(run, step, begin.line))[1].startswith("You asked coordinator 0 to begin")


@pytest.mark.slow
def test_the_menu_has_the_requests_of_the_lecture_and_each_is_a_step(short_pages):
    run = do(RAFT)
    first, *others = playing(run).menus[5][1]
    assert (first.title, others[0].title) == ("Submit X", "Time out now")
    asked = act(run, 5, first.line)
    told = story(asked)
    opening = next(step for step in told.steps if step.number == asked["run"]["step"])
    assert (told.rows[opening.event].kind, opening.actor) == ("request", 1)
    assert said(asked)[1].startswith("You asked server 1 to submit X. The run is live")


@pytest.mark.slow
def test_the_pages_of_a_busy_run_follow_each_other_in_both_directions(short_pages):
    first = act(do(RAFT), 5, "isolate", 0)
    later = act(first, numbers(first)[-1], "show")
    assert (playing(later).has_earlier, playing(later).has_later) == (True, True)
    assert 5 < numbers(later)[0] < numbers(first)[-1] < numbers(later)[-1]
    again = act(later, 0, "show")
    assert story(again).rows[:10] == story(first).rows[:10]
    assert [kind for _, kind, _ in playing(again).deeds] == ["live", "partition"]


@pytest.mark.slow
def test_operations_are_numbered_as_in_the_window_before_and_after_an_action():
    run = do(f"{SOLVED} --lecture 17 --algorithm Retrying --type async --devices 4 --max-time 0.3")
    config = RunConfig(17, "Retrying", "async", 4, 1, SOLUTIONS)
    stepper = in_steps(config, operations=True)[1]
    stepper.go_to(8)
    stepper.close()
    kinds = [event.kind for event in stepper.trace if is_step_event(event)]
    assert "invoke" in kinds
    for told in map(story, (run, act(run, 8, "pause", 0))):
        assert [told.rows[step.event].kind for step in told.steps[1:9]] == kinds


@pytest.mark.slow
def test_a_typed_number_is_the_one_in_the_circle_and_a_button_gives_the_index():
    run = do(f"{SOLVED} --lecture 11 --algorithm ChordNetwork --devices 10 --live")
    action = {"kind": "typed", "text": "crash 8"}
    assert "node 8" in said(ask(kind="act", handle=run["run"]["handle"], step=0, action=action))[1]
    assert "node 50" in said(act(run, 0, "crash", 8))[1]
