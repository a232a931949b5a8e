"""The headline, its note and the pinned key moment, at and after an action of the user."""

import random
from contextlib import closing, contextmanager

import pytest

from emulators.support.base.usage_error import UsageError
from emulators.ui.window.model.run_controller import RunController
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.narration.headline import _BEFORE_THAT, split_notes
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.typed_actions import perform_action
from tests.exercises.test_key_moments import solved
from tests.framework.views.visualization.sentence_facts import describes_event, list_named_devices

pytestmark = pytest.mark.slow

NEXT_KEY_MOMENT = "z"
HELD_TRANSFER = ("live", "request 1 transfer 100 0", 45, "hold 22", "request 0 snapshot", *"zzz")
WORDINGS_BY_ACTION = {
    "crash {device}": ["crash"],
    "restart {device}": ["restart"],
    "pause {device}": ["pause"],
    "resume {device}": ["resume"],
    "cut 0 1": ["partition", "partition:link", "partition:links"],
    "isolate {device}": ["partition", "partition:link", "partition:links"],
    "heal": ["heal", "heal:link"],
    "lose {message}": ["lose"],
    "duplicate {message}": ["duplicate"],
    "delay {message}": ["delay"],
    "hold {message}": ["delay:hold"],
    "swap": ["swap"],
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


def assert_notes_are_about_the_action(step, rows):
    """Besides what came before, a note may only be about losses or a forced exit, not a wait."""
    events = [row for row in rows if row.step == step.number]
    has_losses = any(row.kind == "lose" and not row.by_person for row in events)
    exits = [row for row in events if row.kind == "leave" and row.by_person]
    notes = [note for note in split_notes(step.above) if note[0] != _BEFORE_THAT]
    assert len(notes) <= has_losses + len(exits)
    aside = to_plain_text(step.above).lower()
    assert not any(row.text.lower() in aside for row in events if row.kind == "idle")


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
        for action in rng.sample(list(WORDINGS_BY_ACTION), len(WORDINGS_BY_ACTION)):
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
            headline, _ = read(step)
            assert any(describes_event(headline, kind) for kind in WORDINGS_BY_ACTION[action]), (
                action
            )
            assert_notes_are_about_the_action(step, run.lookahead.rows)
            assert step.broadcast is None or step.broadcast.sentence == step.sentence
            assert step.key_moment is None or step.key_moment.step == step.number
    assert performed_count >= 4


def test_a_crash_has_its_losses_and_the_earlier_event_below_it(snapshot):
    with opened(7, "Bully", 4) as run:
        crash = play(run, "z", "z", "crash 3")
        assert list_named_devices(crash.sentence) == [3]
        losses, _earlier_event = split_notes(crash.above)
        assert "Election" in to_plain_text(losses)
        assert read(crash) == snapshot
        headline, note = read(play(run, "z", "restart 3"))
        assert describes_event(headline, "restart")
        assert note == ""


def test_an_action_at_a_key_moment_moves_it_into_the_note_and_takes_its_place(snapshot):
    with opened(6, "PAXOS", 5) as run:
        step = play(run, "z", "cut 0 1")
        assert describes_event(read(step)[0], "partition:link")
        assert read(step) == snapshot
        assert play(run, step.number + 1).key_moment.sentence == step.sentence


def test_a_key_moment_about_a_crash_stays_the_headline():
    with opened(19, "TwoPhaseCommit", 4) as run:
        step = play(run, "z", "crash 0")
        assert step.sentence == step.key_moment.sentence


def test_a_restart_replaces_a_key_moment_only_from_its_step_on():
    with opened(19, "TwoPhaseCommit", 4) as run:
        earlier_moment = play(run, "z", "crash 0", "z").key_moment
        step = play(run, "z", "restart 0")
        assert step.key_moment.sentence == step.sentence != earlier_moment.sentence
        assert play(run, step.number - 1).key_moment == earlier_moment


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
    ("action", "wording"),
    [
        pytest.param("pick 22", "pick", id="pick"),
        pytest.param("end", "delay:released", id="end"),
        pytest.param("release", "delay:released", id="release"),
    ],
)
def test_letting_a_held_message_go_ends_the_waiting_headline(action, wording, snapshot):
    with opened(13, "Bank", 5) as run:
        waiting_headline, _ = read(play(run, *HELD_TRANSFER))
        assert run.stepper.is_waiting
        headline, _ = read(play(run, action))
    assert describes_event(headline, wording)
    assert (waiting_headline, headline) == snapshot


def test_a_release_is_the_headline_of_a_run_that_is_not_waiting():
    with opened(5, "COMulticast", 3) as run:
        earlier_headline, _ = read(play(run, 3, "hold 3", 5))
        headline, note = read(play(run, "release 3"))
    assert describes_event(headline, "delay:released")
    assert "Multicast 0#1" in headline
    assert note.lower() == f"{_BEFORE_THAT.text}{earlier_headline}".lower()


def test_healing_says_that_it_releases_held_messages(snapshot):
    with opened(5, "COMulticast", 3) as run:
        play(run, 3, "hold 3", "isolate 1")
        (note,) = perform_action(run.config, run.stepper, "heal").notes
    assert note == snapshot


def test_a_key_moment_after_different_messages_does_not_name_the_last_one():
    with opened(4, "RicartAgrawala", 3) as run:
        for device in (0, 1):  # The window would switch off device 2, which sends the last message.
            perform_action(run.config, run.stepper, f"request {device} enter")
            run.stepper.follow()
        step = play(run, "z")
    assert step.is_key_moment
    assert list_named_devices(step.sentence)[:2] == [0, 1]
    assert read(step)[1] == ""
