"""Play in simulated time, and Play while a person acts."""

import math

import pytest
from PyQt6.QtCore import Qt

from emulators.support.base.time_units import ROUND
from emulators.ui.window.views.menus import SpeedMenu
from tests.framework.ui.window.mouse_gestures import choose, device, right_click
from tests.framework.ui.window.window_helpers import (
    go_to,
    press,
    sending,
    settled,
    show_network,
    wait,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

BOTH = sending((0, 1, "one"), (2, 3, "two"))
TICKING = (
    BOTH[: BOTH.index("class Talker")]
    + """
class Talker(Device):
    def run(self):
        while True:
            self.medium.wait_for_message(timeout=3)
            self.medium.send(Hello(self.index, self.index, "tick"))
            self.medium.wait_for_message()
"""
)


def play(shown, speed=0.1):
    """Begin to play in simulated time, with a clock that only the test moves."""
    session = shown.session
    session.set_speed(speed, follows_clock=True)
    session.run()
    session.playback._timer.stop()
    wait(lambda: session.is_running and session.playback.time is not None)
    return session.playback


def shares(shown):
    """Return how far each message is on its way."""
    centers = shown.network.picture.centers
    rows = shown.session.events
    found = []
    for piece in shown.network.list_pieces():
        if piece.row >= 0:
            ends = rows[piece.row].source, rows[piece.row].destination
            behind, ahead = (math.dist(piece.box.center, centers[end]) for end in ends)
            found.append(behind / (behind + ahead))
    return found


@pytest.mark.slow
def test_messages_of_a_round_fly_side_by_side_between_its_steps(opened):
    shown = show_network(opened(BOTH, devices=4))
    go_to(shown, 2)
    playback = play(shown)
    playback.pass_time(0.5)
    assert (playback.time, shown.session.snapshot.position) == (ROUND / 2, 2)
    assert shares(shown) == pytest.approx([0.5, 0.5], abs=0.05)
    playback.pass_time(0.5)
    wait(lambda: shown.session.snapshot.position == 4)
    assert shares(shown) == []


@pytest.mark.slow
def test_the_moment_stays_after_a_pause_until_the_run_is_moved(opened):
    shown = show_network(opened(BOTH, devices=4))
    go_to(shown, 2)
    playback = play(shown)
    playback.pass_time(0.5)
    press(shown, Qt.Key.Key_R)
    assert playback.time == ROUND / 2
    press(shown, Qt.Key.Key_B)
    assert playback.time is None


@pytest.mark.slow
def test_a_ring_runs_down_between_two_steps(opened):
    shown = opened(TICKING, devices=2, synchronous=False)
    go_to(shown, 4)
    playback = play(shown, 1)
    lengths = []
    for _ in range(3):
        playback.pass_time(0.5)
        lines = [shape for piece in shown.network.list_pieces() for shape in piece.shapes]
        lengths.append(max(len(shape.at) for shape in lines))
    assert lengths[0] > lengths[1] > lengths[2]
    assert shown.session.snapshot.position == 4


@pytest.mark.slow
def test_an_open_menu_holds_the_clock(opened):
    shown = show_network(opened(BOTH, devices=4))
    go_to(shown, 2)
    playback = play(shown)
    menu = right_click(shown.network, device(shown, 0))
    playback.pass_time(0.5)
    assert playback.time == 0
    menu.close()
    playback.pass_time(0.5)
    assert playback.time == ROUND / 2


@pytest.mark.slow
def test_play_goes_on_when_a_person_acts_on_a_run_that_waits(opened):
    shown = show_network(opened(BOTH, devices=4))
    session = shown.session
    press(shown, Qt.Key.Key_V)
    assert session.playback.speed.follows_clock
    session.run(0)
    wait(lambda: session.snapshot.is_waiting and session.is_running)
    waited = session.snapshot.position
    choose(shown, 0, "restart 0")
    wait(lambda: session.snapshot.position > waited and session.snapshot.is_waiting)
    assert session.is_running


def test_play_passes_the_pause_of_a_run_that_keeps_itself_busy(begin):
    session = begin(TICKING, devices=2, synchronous=False)
    session.set_live(on=True)
    settled(session)
    session.run(0)
    wait(lambda: sum(event.kind == "idle" for event in session.events) > 1, session.moved)
    session.pause()


@pytest.mark.slow
def test_play_hurries_through_time_in_which_only_timers_run(opened):
    shown = opened(TICKING, devices=2, synchronous=False)
    go_to(shown, 4)
    play(shown, 0.02).pass_time(1.6)
    wait(lambda: shown.session.snapshot.position > 4)


@pytest.mark.slow
def test_a_speed_is_chosen_in_its_menu(opened, snapshot):
    shown = opened()
    shown.findChild(SpeedMenu).actions()[1].trigger()  # the first item is a separator
    assert list_numbers(shown.session.playback.speed.description) == [1]
    assert shown.session.playback.speed.description == snapshot
