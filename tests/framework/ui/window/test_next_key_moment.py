"""Z goes to the next key moment, and a search that takes long can be followed and stopped."""

import pytest
from PyQt6.QtCore import Qt
from PyQt6.QtTest import QTest

from emulators.engine.scenarios.actions import LIVE_FROM_START
from emulators.execution.course.catalog import current_course
from emulators.execution.runs.run import RunConfig
from emulators.views.export.captioned_run import load_captioned_run
from tests.framework.ui.window.window_helpers import (
    SOLUTIONS,
    Heard,
    go_to,
    press,
    settled,
    wait,
    window,
)

Key = Qt.Key


@pytest.fixture
def raft(app):
    """A window with a live run of Raft, at the election of its leader."""
    config = RunConfig(18, "Replication", "stepping", 6, 1, SOLUTIONS, actions=(LIVE_FROM_START,))
    shown = window(config)
    press(shown, Key.Key_Period)
    assert shown.session.snapshot.step.is_key_moment
    yield shown
    assert shown.session.close()


@pytest.mark.slow
def test_one_press_too_many_stays_at_the_last_key_moment(raft, snapshot):
    election = raft.session.snapshot.position
    press(raft, Key.Key_Z)
    assert raft.session.snapshot.position == election
    assert raft.banner.text == snapshot(name="note")
    assert raft.headline.text == snapshot(name="headline")


@pytest.mark.slow
def test_a_long_search_counts_its_steps_and_escape_stops_it(raft):
    headline = raft.headline.text
    counts = Heard(raft.session.looked_ahead)
    raft.session.request("run_until", "candidate")
    wait(lambda: any(f"{count:,}" in raft.footer.hint.text() for count in counts.values))
    assert "Esc" in raft.footer.hint.text()
    press(raft, Key.Key_Escape)
    assert not raft.banner.text
    assert raft.headline.text == headline


@pytest.mark.slow
def test_z_goes_from_the_last_key_moment_to_the_result(app, snapshot):
    shown = window(RunConfig(7, "Bully", "stepping", 4, 1, SOLUTIONS))
    press(shown, Key.Key_Z)
    assert shown.session.snapshot.step.is_key_moment
    assert shown.headline.text == snapshot
    press(shown, Key.Key_Z)
    assert shown.session.snapshot.ended
    assert shown.session.close()


def test_a_run_without_key_moments_goes_to_the_next_change(opened):
    shown = opened()
    press(shown, Key.Key_C)
    change = shown.session.snapshot.position
    go_to(shown, 0)
    press(shown, Key.Key_Z)
    assert shown.session.snapshot.position == change


@pytest.mark.slow
def test_a_captioned_run_stops_at_its_key_moments_its_questions_and_its_end(app):
    story = load_captioned_run(current_course()[6])
    stops = {step.key_moment.step for step in story.steps if step.key_moment}
    stops |= {caption.step for caption in story.captions if caption.answer}
    stops.add(story.steps[-1].number)
    shown = window(story)
    visited = set()
    for _ in range(2 * len(stops)):
        press(shown, Key.Key_Z)
        visited.add(shown.session.snapshot.position)
    assert visited == stops


def assert_shift_z_retraces_z(shown):
    stops = {0}
    while not shown.session.snapshot.ended:
        press(shown, Key.Key_Z)
        stops.add(shown.session.snapshot.position)
    for stop in sorted(stops, reverse=True)[1:]:
        QTest.keyClick(shown.windowHandle(), Key.Key_Z, Qt.KeyboardModifier.ShiftModifier)
        settled(shown.session)
        assert shown.session.snapshot.position == stop
    assert shown.session.close()


@pytest.mark.slow
@pytest.mark.parametrize("run", [(7, "Bully"), (19, "TwoPhaseCommit"), (6, "PAXOS"), (6, None)])
def test_shift_z_goes_back_through_the_steps_at_which_z_stops(app, run):
    lecture, algorithm = run
    if algorithm is None:
        shown = window(load_captioned_run(current_course()[lecture]))
    else:
        shown = window(RunConfig(lecture, algorithm, "stepping", 4, 1, SOLUTIONS))
    go_to(shown, 0)
    assert_shift_z_retraces_z(shown)


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["crash 1", "lose from 1", "partition 0 1 | 2 3"])
def test_shift_z_goes_back_through_the_key_moments_of_a_fault(app, fault):
    shown = window(RunConfig(1, "Gossip", "stepping", 4, 1, SOLUTIONS, max_rounds=20))
    go_to(shown, 2)
    shown.session.request("execute_typed", fault)
    go_to(shown, 0)
    assert_shift_z_retraces_z(shown)
