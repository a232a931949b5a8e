"""The headline, its note and the pinned key moment, at and after an action of the user."""

import random
import re
from contextlib import closing, contextmanager

import pytest

from emulators.support.base.usage_error import UsageError
from emulators.ui.window.model.run_controller import RunController
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.typed_actions import perform_action
from tests.exercises.test_key_moments import solved

pytestmark = pytest.mark.slow

NEXT_KEY_MOMENT = "z"
HELD_TRANSFER = ("live", "request 1 transfer 100 0", 45, "hold 22", "request 0 snapshot", *"zzz")
TRANSFER_IS_RELEASED = "Transfer 100 from node 1 to node 0 is released"
WORDS_BY_ACTION = {
    "crash {device}": "crashes",
    "restart {device}": "restarts",
    "pause {device}": "pauses",
    "resume {device}": "resumes",
    "cut 0 1": "cut|partition",
    "isolate {device}": "cut|partition",
    "heal": "heals|works again",
    "lose {message}": "is lost",
    "duplicate {message}": "is duplicated",
    "delay {message}": "is delayed",
    "hold {message}": "is held back",
    "swap": "from now on",
}


@contextmanager
def opened(lecture, algorithm, devices):
    run = RunController(solved(lecture, algorithm, "sync", devices), lambda *report: None)
    run.open(None)
    with closing(run.stepper), closing(run.lookahead):
        yield run


def play(run, *moves):
    """Go to steps and key moments, carry out actions, and return the step that is then shown."""
    for move in moves:
        if move == NEXT_KEY_MOMENT:
            run.go_to_key_moment()
        elif isinstance(move, int):
            run.go_to(move)
        else:
            run.act_as_typed(move)
        while run.goal is not None:
            run.advance()
    return run.describe_step(run.stepper.position)


def read(step):
    return to_plain_text(step.sentence), to_plain_text(step.above)


@pytest.mark.parametrize(
    "program",
    [(4, "RicartAgrawala", 3), (5, "ReliableMulticast", 4), (6, "PAXOS", 5), (7, "Bully", 4)],
    ids=lambda program: program[1],
)
@pytest.mark.parametrize("seed", range(3))
def test_an_action_is_the_headline_without_a_stale_note(program, seed):
    rng = random.Random(seed)
    performed_count = 0
    with opened(*program) as run:
        for action in rng.sample(list(WORDS_BY_ACTION), len(WORDS_BY_ACTION)):
            position = run.stepper.position
            play(run, rng.choice([NEXT_KEY_MOMENT, position, position + 1, position + 3]))
            serials = [pending.serial for pending in run.stepper.waiting()] or [1]
            try:
                step = play(
                    run, action.format(device=rng.randrange(2), message=rng.choice(serials))
                )
            except UsageError:
                continue
            performed_count += 1
            headline, note = read(step)
            assert re.search(WORDS_BY_ACTION[action], headline), action
            assert not re.search(r"(^|·   )(It|While it) |until you act", note), action
            assert step.broadcast is None or step.broadcast.sentence == step.sentence
            assert step.key_moment is None or step.key_moment.step == step.number
    assert performed_count >= 4


def test_a_crash_has_its_losses_and_the_earlier_event_below_it():
    with opened(7, "Bully", 4) as run:
        assert read(play(run, "z", "z", "crash 3")) == (
            "Device 3 crashes",
            (
                "2 messages are lost: 2 × Election   ·   Before that: "
                "device 2 sends Answer to device 1: its own number is larger than 1"
            ),
        )
        assert read(play(run, "z", "restart 3")) == ("Device 3 restarts", "")


def test_an_action_at_a_key_moment_moves_it_into_the_note_and_takes_its_place():
    with opened(6, "PAXOS", 5) as run:
        step = play(run, "z", "cut 0 1")
        assert read(step) == (
            "The link between devices 0 and 1 is cut",
            (
                "Prepare #0 from device 0 to device 1 is lost   ·   "
                "Before that: device 0 rejects Prepare #1: it has promised #4"
            ),
        )
        assert play(run, step.number + 1).key_moment.sentence == step.sentence


def test_a_key_moment_about_a_crash_stays_the_headline():
    with opened(19, "TwoPhaseCommit", 4) as run:
        step = play(run, "z", "crash 0")
        assert step.sentence == step.key_moment.sentence


def test_a_restart_replaces_a_key_moment_only_from_its_step_on():
    with opened(19, "TwoPhaseCommit", 4) as run:
        step = play(run, "z", "crash 0", "z", "z", "restart 0")
        assert step.key_moment.sentence == step.sentence
        assert "blocked" in to_plain_text(play(run, step.number - 1).key_moment.sentence)


def test_previous_key_moment_is_found_after_a_request_has_unpinned_it():
    with opened(4, "RicartAgrawala", 3) as run:
        crash = play(run, "live", "request 0 enter", 3, "crash 2")
        step = play(run, crash.number + 1, "request 1 enter")
        assert play(run, step.number + 1).key_moment is None
        run.go_to_previous_key_moment()
        assert play(run).key_moment.is_fault


def test_a_restart_is_drawn_after_the_messages_that_were_lost_before_it():
    with opened(19, "TwoPhaseCommit", 4) as run:
        step = play(run, "z", "crash 0", "z", "z", "restart 0")
        history = EventIndex(4)
        history.extend(run.lookahead.rows[: step.rows])
    *_, loss, restart = history.rows
    assert (loss.kind, restart.kind) == ("lose", "restart")
    assert history.columns.positions[restart.row] >= history.columns.positions[loss.row]


@pytest.mark.parametrize(
    ("action", "headline"),
    [
        ("pick 22", "Transfer 100 from node 1 to node 0 is delivered next"),
        ("end", f"{TRANSFER_IS_RELEASED}. The run continues to its end"),
        ("release", TRANSFER_IS_RELEASED),
    ],
)
def test_letting_a_held_message_go_ends_the_waiting_headline(action, headline):
    with opened(13, "Bank", 5) as run:
        assert read(play(run, *HELD_TRANSFER))[0].endswith("try Release")
        assert read(play(run, action))[0] == headline


def test_a_release_is_the_headline_of_a_run_that_is_not_waiting():
    with opened(5, "COMulticast", 3) as run:
        earlier_headline, _ = read(play(run, 3, "hold 3", 5))
        assert read(play(run, "release 3")) == (
            "Multicast 0#1 [1,0,0] from device 0 to device 2 is released",
            f"Before that: d{earlier_headline[1:]}",
        )


def test_healing_says_that_it_releases_held_messages():
    with opened(5, "COMulticast", 3) as run:
        play(run, 3, "hold 3", "isolate 1")
        notes = perform_action(run.config, run.stepper, "heal").notes
    assert notes == ["Healing also releases what you held back"]


def test_a_key_moment_after_different_messages_does_not_name_the_last_one():
    with opened(4, "RicartAgrawala", 3) as run:
        for device in (0, 1):  # The window would switch off device 2, which sends the last message.
            perform_action(run.config, run.stepper, f"request {device} enter")
            run.stepper.follow()
        headline, note = read(play(run, "z"))
    assert headline.startswith("Device 0 enters before device 1")
    assert note == ""
