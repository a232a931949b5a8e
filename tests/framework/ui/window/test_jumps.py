"""A long jump describes only where it stops, shows its progress, and can be interrupted."""

import pytest

from emulators.ui.window.model import navigation
from emulators.views.visualization.narration import step_builder
from tests.framework.ui.window.window_helpers import TALK, Heard, settled, wait
from tests.framework.views.visualization.sentence_facts import list_numbers

LONG_TALK = TALK.replace("range(5)", "range(40)")
ENDLESS_TALK = TALK.replace("range(5)", "range(10**9)")
NO_LIMITS = {"max_rounds": 10**9, "max_messages": 10**9, "max_time": 1e9}
STEPS_NEAR_TARGET = 30


@pytest.fixture(autouse=True)
def short_slices(monkeypatch):
    """End each slice of time after one step, so that even a short jump has many of them."""
    monkeypatch.setattr(navigation, "SLICE_SECONDS", 0.0)


@pytest.fixture
def described(monkeypatch):
    """The numbers of the steps that are described."""
    numbers = []
    create_step = step_builder.Step

    def record_step(*fields, **named_fields):
        step = create_step(*fields, **named_fields)
        numbers.append(step.number)
        return step

    monkeypatch.setattr(step_builder, "Step", record_step)
    return numbers


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("jump", [("go_to", 200), ("finish",), ("run_until", "round > 35")])
def test_a_jump_neither_describes_nor_shows_the_steps_that_it_skips(begin, described, jump):
    session = begin(LONG_TALK)
    described.clear()
    snapshots = Heard(session.moved)
    progress = Heard(session.progressed)
    session.request(*jump)
    settled(session)
    target = session.snapshot.position
    assert target >= 200
    assert [snapshot.position for snapshot in snapshots.values] == [target]
    assert progress.values[:199] == list(range(1, 200))
    assert target in described
    assert min(described) >= target - STEPS_NEAR_TARGET


@pytest.mark.slow
def test_a_jump_shows_the_same_step_as_single_steps_do(begin):
    jumping = begin(LONG_TALK)
    stepping = begin(LONG_TALK)
    jumping.request("go_to", 70)
    settled(jumping)
    for _ in range(70):
        stepping.step()
        settled(stepping)
    assert jumping.snapshot.step == stepping.snapshot.step
    assert jumping.snapshot.waiting == stepping.snapshot.waiting
    assert [row.text for row in jumping.events] == [row.text for row in stepping.events]


@pytest.mark.slow
def test_the_slider_follows_a_jump_and_pause_shows_where_it_has_come(opened):
    shown = opened(ENDLESS_TALK, **NO_LIMITS)
    session = shown.session
    footer = shown.footer
    session.request("finish")
    wait(lambda: footer.slider.value() >= 100, session.progressed)
    assert list_numbers(footer.label.text()) == [footer.slider.value()]
    assert session.snapshot.position == 0
    session.pause()
    settled(session)
    assert session.snapshot.position == footer.slider.value() >= 100
    assert session.last_message.step == session.snapshot.position
