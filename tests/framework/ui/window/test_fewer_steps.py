"""Fewer steps: whole broadcasts, one device, one class of messages, and the next change."""

import pytest
from PyQt6.QtCore import Qt

from emulators.views.visualization.step_filter import StepFilter
from tests.framework.ui.window.window_helpers import (
    TALK,
    Heard,
    go_to,
    press,
    sending,
    settled,
    wait,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

Key = Qt.Key


@pytest.mark.slow
def test_a_broadcast_is_one_step_while_the_switch_is_on(opened, snapshot):
    shown = opened(sending((0, 1, "hi"), (0, 2, "hi")))
    press(shown, Key.Key_K, Key.Key_Space)
    assert shown.session.snapshot.position == 2
    assert shown.headline.text == snapshot(name="headline")
    assert shown.footer.hint._wordings == snapshot(name="hint")
    press(shown, Key.Key_B)
    assert shown.session.snapshot.position == 0
    press(shown, Key.Key_K, Key.Key_Space)
    assert (shown.session.snapshot.position, list_numbers(shown.headline.text)) == (1, [0, 1])


@pytest.mark.slow
def test_next_back_and_run_stop_only_at_the_messages_of_one_device(begin):
    session = begin()
    seen = []
    session.set_filter(StepFilter(device=2))
    session.moved.connect(lambda snapshot: seen.append(session.last_message))
    session.run(25)
    wait(lambda: session.snapshot.position > 6, session.moved)
    session.pause()
    for move in (session.step, session.back, session.back):
        settled(session)
        move()
    settled(session)
    assert all(2 in (row.source, row.destination) for row in filter(None, seen))
    assert seen[-1].step < seen[-2].step < seen[-3].step


@pytest.mark.slow
def test_next_change_goes_to_a_changed_mark_and_says_when_there_is_none(opened, snapshot):
    shown = opened(TALK + "    def appearance(self): return {'role': str(self.heard > 1)}\n")
    go_to(shown, 1)
    press(shown, Key.Key_C)
    first = shown.session.snapshot.step
    assert first.number > 6
    assert [mark.changed for mark in first.devices[first.actor].marks] == [True]
    press(shown, Key.Key_C, Key.Key_C)
    last = shown.session.snapshot.position
    press(shown, Key.Key_C)
    assert list_numbers(shown.banner.text) == [last]
    assert shown.banner.text == snapshot
    shown.actions_table["change-back"].trigger()
    settled(shown.session)
    assert shown.session.snapshot.position == last


@pytest.mark.slow
def test_a_long_search_can_be_stopped_where_it_began(begin):
    session = begin(TALK.replace("range(5)", "range(10**6)"), max_rounds=10**6, max_messages=10**7)
    session.set_filter(StepFilter(type="Never"))
    noted = Heard(session.noted)
    session.step()
    session.step()
    wait(lambda: session._worker._controller.is_searching)
    session.pause()
    settled(session)
    assert (session.snapshot.position, noted.values) == (0, [])
