"""Playing the network on the site: a run goes on from a student's action, and comes to an end."""

import json
import random

import pytest

from emulators.ui.website import answer
from tests.framework.command_line import ROOT
from tests.framework.ui.website.page import PING_PONG, act, do, playing, said, story

SOLVED = f"--exercises '{ROOT / 'tests/solutions'}'"
LARGEST = "--lecture 42 --algorithm Largest --seed 1"
RUN = "    def run(self) -> None:\n"
EXPLORED = f"explore {PING_PONG} --losses 1"
ATTACKED = f"stress {PING_PONG} --faults loss --runs 10 --seed 1 --max-time 12"


def before(run, step):
    """Return the events up to the message of a step."""
    steps = ("send", "receive")
    return [row for row in run.rows if row.step < step or (row.step == step and row.kind in steps)]


def any_action(run, draw):
    """Return a step of a run, and something that the picture offers there."""
    step = draw.randrange(min(len(run.steps) - 2, 40))
    rows = run.rows[: run.steps[step].rows]
    devices = range(len(run.steps[-1].devices))
    sent = {row.message for row in rows if row.kind in ("send", "duplicate")}
    flying = sorted(sent - {row.message for row in rows if row.kind in ("receive", "lose")})
    kinds = ["crash", "restart", "cut"]
    if flying:
        kinds += ["pick", "drop"] * 2
    kind = draw.choice(kinds)
    subjects = flying if kind in ("pick", "drop") else devices
    return step, kind, *draw.sample(subjects, 2 if kind == "cut" else 1)


def assert_actions_keep_the_past(outcome, seed):
    draw = random.Random(seed)
    done = 0
    while done < 2:
        old = story(outcome)
        step, *action = any_action(old, draw)
        later = act(outcome, step, *action)
        if later["run"] is None:
            assert "is not running" in said(later)[1]
            continue
        assert before(story(later), step) == before(old, step), action
        assert story(later).rows != old.rows
        outcome, done = later, done + 1


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        f"{PING_PONG} --seed 1 --devices 5",
        f"{SOLVED} --lecture 1 --algorithm Gossip --seed 2 --type async --duplicate 0.2",
        f"{SOLVED} --lecture 4 --algorithm RicartAgrawala --seed 1 --type async --max-time 1",
        f"{SOLVED} --lecture 6 --algorithm FResilientConsensus --seed 3",
        f"{SOLVED} --lecture 15 --algorithm ReplicationNetwork --seed 1 --max-rounds 12",
        f"{SOLVED} --lecture 17 --algorithm Retrying --seed 1 --type async --max-time 3",
        f"{SOLVED} --lecture 18 --algorithm Election --seed 1 --type async --max-time 2",
        f"{EXPLORED} --devices 4",
        f"stress {SOLVED} --lecture 1 --algorithm Gossip --faults crash --runs 5 --max-time 6",
    ],
    ids=lambda command: command.replace(SOLVED, ""),
)
def test_the_steps_before_an_action_are_those_of_the_old_run(command):
    assert_actions_keep_the_past(do(command), seed=1)


@pytest.mark.slow
def test_a_student_can_act_in_the_run_of_a_failed_check(write):
    write("max(self.largest, self.medium", "min(self.largest, self.medium")
    news = []
    request = {"kind": "check", "lecture": 42, "cases": ["all_learn_the_largest"]}
    answer(json.dumps(request), lambda text: news.append(json.loads(text)))
    assert_actions_keep_the_past(news[-1]["result"], seed=1)


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        f"{PING_PONG} --seed 1",
        f"{PING_PONG} --seed 1 --type async",
        pytest.param(EXPLORED, marks=pytest.mark.slow),
        pytest.param(ATTACKED, marks=pytest.mark.slow),
    ],
)
def test_without_a_message_that_matters_devices_wait_for_ever_and_are_not_blamed(command):
    outcome = act(do(command), 2, "drop", 2)
    tone, words = said(outcome)
    assert (tone, outcome["run"]["step"]) == ("bad", 2)
    assert words.startswith(
        "You lost “ping” from device 0 to device 2. Here is how the run ends. Deadlock: devices 0"
    )
    assert "the program may still be correct" in words


@pytest.mark.slow
def test_a_picked_message_is_received_next():
    run = do(f"{PING_PONG} --seed 1 --type async")
    for message in (1, 2):
        outcome = act(run, 2, "pick", message)
        first = next(row for row in story(outcome).rows if row.kind == "receive")
        assert (first.message, first.step) == (message, outcome["run"]["step"])
        assert said(outcome)[0] == "good"


@pytest.mark.slow
def test_a_pick_within_the_delay_that_is_allowed_excuses_no_failure(tmp_path):
    template = (ROOT / "exercises/exercise1.py").read_text("utf-8")
    (tmp_path / "exercise1.py").write_text(template.replace("  todo(", "  print("), "utf-8")
    run = do(f"--exercises '{tmp_path}' --lecture 1 --algorithm Gossip --seed 1 --type async")
    tone, words = said(act(run, 2, "pick", 1))
    assert tone == "bad"
    assert "assum" not in words


@pytest.mark.slow
def test_a_link_that_is_cut_again_is_mended():
    cut = act(do(f"{PING_PONG} --seed 1"), 0, "cut", 0, 2)
    tone, words = said(act(cut, 1, "cut", 2, 0))
    assert (said(cut)[0], tone) == ("bad", "good")
    assert words.startswith(
        "You restored the link between devices 0 and 2. Here is how the run ends. Finished"
    )


@pytest.mark.slow
def test_a_partition_heals_and_a_held_message_is_released():
    run = do(f"{PING_PONG} --seed 1")
    cut = act(run, 0, "partition 0 1 | 2")
    held = act(run, 1, "hold", 1)
    assert said(cut)[1].startswith(
        "You separated device 2 from devices 0 and 1. Here is how the run ends. "
    )
    assert said(held)[1].startswith(
        "You held back “ping” from device 0 to device 1. The run is not"
    )
    outcomes = [cut, act(cut, 1, "heal"), held, act(held, 3, "release", 1)]
    assert [said(outcome)[0] for outcome in outcomes] == ["bad", "good", "open", "good"]


@pytest.mark.slow
def test_a_release_names_the_message_and_not_a_device():
    held = act(do(f"{PING_PONG} --seed 1"), 1, "hold", 1)
    assert said(act(held, 3, "release", 1))[1].startswith("You chose “release message 1”")


def test_a_rule_to_hold_messages_keeps_the_verdict_back():
    outcome = act(do(f"{PING_PONG} --seed 1"), 0, "hold to 1")
    assert said(outcome)[0] == "open"
    assert "still held: try Release" in said(outcome)[1]


@pytest.mark.slow
def test_an_earlier_action_takes_back_the_later_ones():
    crashed = act(do(f"{PING_PONG} --seed 1"), 3, "crash", 2)
    assert "crash" not in {row.kind for row in story(act(crashed, 2, "pick", 2)).rows}


@pytest.mark.slow
def test_an_action_at_the_end_is_done_at_the_step_before():
    run = do(f"{PING_PONG} --seed 1")
    end = story(run).steps[-1].number
    outcome = act(run, end, "restart", 0)
    assert said(outcome)[1].startswith("You restarted device 0. Here is how the run ends. ")
    assert outcome["run"]["step"] == end - 1


@pytest.mark.slow
def test_undo_takes_back_the_last_action_only():
    once = act(do(f"{PING_PONG} --seed 1"), 1, "crash", 1)
    undone = act(act(once, 2, "crash", 2), 3, "undo")
    assert said(undone)[1].startswith("You undid “crash device 2”. Here is how the run ends. ")
    assert (story(undone).rows, undone["run"]["step"]) == (story(once).rows, 2)


@pytest.mark.slow
def test_redo_brings_back_what_was_undone():
    crashed = act(do(f"{PING_PONG} --seed 1"), 1, "crash", 1)
    undone = act(crashed, 0, "undo")
    assert (playing(undone).undo, playing(undone).redo) == ("", "crash device 1")
    redone = act(undone, 0, "redo")
    assert story(redone).rows == story(crashed).rows
    assert redone["run"]["step"] == crashed["run"]["step"]


@pytest.mark.slow
def test_undo_restores_the_actions_that_an_earlier_one_has_discarded():
    late = act(do(f"{PING_PONG} --seed 1"), 3, "crash", 1)
    early = act(late, 1, "crash", 2)
    assert story(act(early, 1, "undo")).rows == story(late).rows


def test_what_is_impossible_gets_one_sentence_and_no_run():
    run = do(f"{PING_PONG} --seed 1")
    for step, *action, reason in [
        (1, "drop", 7, "message 7 is not in transit"),
        (1, "crash", 7, "there is no device 7; the devices are 0 to 2"),
        (1, "cut", 1, 1, "device 1 has no link to itself"),
        (1, "hael", "there is no action 'hael'; did you mean heal?"),
        (1, "undo", "you have not changed this run yet"),
        (1, "redo", "there is nothing to redo"),
    ]:
        outcome = act(run, step, *action)
        assert outcome["verdict"]["text"] == f"That cannot be done at step {step}: {reason}"
        assert outcome["run"] is None


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "loop",
    [
        "self.mood = random.random(); self.medium.wait_for_next_round()",
        "self.medium.send(NumberMessage(0, 1, 1))",
    ],
)
def test_a_run_that_goes_on_and_on_is_cut_off_and_not_judged(write, monkeypatch, loop):
    timeout = "self.index == 0 and self.medium.wait_for_message(timeout=9) is None"
    first = "        if self.index == 0: self.medium.send(NumberMessage(0, 0, 1))\n"
    write(RUN, f"{RUN}{first}        if {timeout}:\n            while True: {loop}\n")
    run = do(f"{LARGEST} --max-rounds 1000000000 --max-messages 1000000000")
    monkeypatch.setattr("emulators.ui.website.run_with_actions.BUDGET_SECONDS", 0.02)
    outcome = act(run, 1, "drop", 1)
    assert said(outcome)[0] == "open"
    assert "Not finished: stopped after" in story(outcome).steps[-1].verdict


@pytest.mark.slow
def test_a_run_of_a_search_ends_although_timers_go_on_for_ever(write):
    tick = "        def tick(): self.medium.set_timer(1, tick)\n"
    write(RUN, f"{RUN}{tick}        if self.index == 2: tick()\n")
    found = do("explore --lecture 42 --algorithm Largest --check nothing_invented --goal True")
    assert "Not finished: stopped after" in said(act(found, 0, "crash", 0))[1]


@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize(("fault", "repair"), [("pause", "resume"), ("hold", "release")])
def test_a_fault_by_hand_gets_no_verdict_until_it_is_ended(network, fault, repair):
    waiting = act(do(f"{PING_PONG} --type {network}"), 1, fault, 1)
    tone, words = said(waiting)
    assert tone == "open"
    assert "wait" in words
    assert f"try {repair.capitalize()}" in words
    assert said(act(waiting, story(waiting).steps[-1].number, repair, 1))[0] == "good"
