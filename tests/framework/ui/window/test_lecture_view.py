"""The lecture view: few controls, one headline, menus that stay put, and no answers given away."""

import re

import pytest
from msgspec.structs import replace
from PyQt6.QtCore import Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QInputDialog, QMenu, QPushButton

from emulators.engine.events.wording import format_action_title
from emulators.engine.scenarios.actions import Action
from emulators.execution.course.catalog import current_course
from emulators.execution.runs.run import RunConfig
from emulators.ui.window.action_table import ACTIONS
from emulators.ui.window.views.bookmark_menu import BookmarkMenu
from emulators.ui.window.views.open_questions import HIDDEN_TEXT
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.visualization.description import KeyMoment, Part
from tests.framework.ui.window.window_helpers import (
    SOLUTIONS,
    TALK,
    go_to,
    press,
    settled,
    wait,
    window,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

Key = Qt.Key
CONTROL = Qt.KeyboardModifier.ControlModifier
LIVE = (Action(0, "live"),)


def request(shown, *words):
    shown.session.request(*words)
    settled(shown.session)


def press_with_control(shown, key):
    QTest.keyClick(shown, key, CONTROL)
    settled(shown.session)


def buttons(shown):
    """Return the ids of the actions whose buttons the footer shows."""
    ids = {button: name for name, button in shown.footer.buttons.items()}
    return {ids[button] for button in shown.footer.findChildren(QPushButton) if button.isVisible()}


@pytest.fixture
def token_run(app):
    config = RunConfig(4, "SuzukiKasami", "stepping", 3, 1, exercises=SOLUTIONS, actions=LIVE)
    shown = window(config)
    yield shown
    assert shown.session.close()


@pytest.mark.slow
def test_a_live_run_opens_with_few_buttons_and_f4_switches_to_the_full_view(opened):
    shown = opened(actions=LIVE)
    assert buttons(shown) == {"back", "step", "moment", "run", "undo", "clients", "lecture"}
    press(shown, Key.Key_F4)
    assert not shown.area.is_lecture_view
    assert "why" in buttons(shown)


def test_any_other_run_of_a_program_opens_in_the_full_view(opened):
    assert not opened().actions_table["lecture"].isChecked()


def test_a_captioned_run_opens_in_the_lecture_view_without_undo(app):
    shown = window(load_captioned_run(current_course()[0]))
    assert shown.area.is_lecture_view
    assert buttons(shown) == {"back", "step", "moment", "run", "lecture"}


@pytest.mark.slow
def test_the_key_moment_stays_below_later_headlines_and_moves_nothing(opened, snapshot):
    shown = opened(actions=LIVE)
    go_to(shown, 2)
    step = shown.session.snapshot.step
    height = shown.headline.height()
    lead_area = shown.headline.lead.geometry()
    sentence = (Part("The total is 400"),)
    shown.headline.show_step(replace(step, sentence=sentence, key_moment=KeyMoment(sentence, 2)))
    assert not shown.headline.key_moment.isVisible()  # it is the headline
    shown.headline.show_step(replace(step, key_moment=KeyMoment(sentence, 1)))
    assert list_numbers(shown.headline.key_moment.text()) == [1, 400]
    assert shown.headline.key_moment.text() == snapshot
    assert shown.headline.height() == height
    assert shown.headline.lead.geometry() == lead_area
    shown.headline.show_step(replace(step, key_moment=KeyMoment(sentence, 1), is_end=True))
    assert not shown.headline.key_moment.isVisible()  # it would distract from the result


def count_items(menu):
    """Count the items of a menu, with its submenus and their items."""
    items = [item for item in menu.actions() if not item.isSeparator()]
    return len(items) + sum(count_items(item.menu()) for item in items if item.menu())


@pytest.mark.slow
def test_the_menus_are_short(opened):
    shown = opened()
    assert sum(map(count_items, shown.menus.values())) <= 52
    for menu in shown.menus.values():
        assert sum(not action.isSeparator() for action in menu.actions()) <= 10, menu.title()


@pytest.mark.slow
def test_the_original_keys_are_in_the_menus_and_lead_the_list_of_keys(opened):
    shown = opened()
    items = [item for menu in shown.menus.values() for item in menu.actions()]
    leading = [shown.actions_table[entry.id] for entry in ACTIONS[:6]]
    keys = [action.shortcut().toString() for action in leading]
    assert keys == ["Space", "F", "Return", "Tab", "S", "E"]
    assert all(action in items for action in leading)


@pytest.mark.very_slow
def test_fast_forward_from_the_menu_goes_off_when_the_run_stops(opened):
    shown = opened()
    fast = shown.actions_table["fast"]
    fast.trigger()
    wait(lambda: not fast.isChecked(), fast.toggled)
    assert shown.session.snapshot.ended


@pytest.mark.slow
def test_no_menu_item_moves_when_the_run_changes(opened):
    def layout():
        for menu in shown.menuBar().findChildren(QMenu):
            menu.aboutToShow.emit()
        return [
            [(item, item.isVisible()) for item in top.actions()] for top in shown.menus.values()
        ]

    shown = opened()
    before = layout()
    go_to(shown, 3)
    request(shown, "act", "crash", 1)
    press(shown, Key.Key_E, Key.Key_V, Key.Key_Return)
    assert layout() == before


@pytest.mark.slow
def test_undo_and_redo_are_named_after_what_they_do(opened, snapshot):
    shown = opened()
    undo = shown.actions_table["undo"]
    redo = shown.actions_table["redo"]
    request(shown, "act", "crash", 1)
    assert not redo.isEnabled()
    assert undo.text() == snapshot(name="undo")
    press_with_control(shown, Key.Key_Z)
    assert not undo.isEnabled()
    assert redo.text() == snapshot(name="redo")
    press_with_control(shown, Key.Key_Y)
    assert shown.session.get_device(1).flags == ("crashed",)


@pytest.mark.slow
def test_a_disabled_action_gives_its_reason_in_its_tooltip_and_for_its_key(opened, snapshot):
    shown = opened()
    crash = shown.actions_table["crash"]
    reason = shown.actions_table.get_refusal("crash")
    assert (crash.isEnabled(), reason in crash.toolTip()) == (False, True)
    press_with_control(shown, Key.Key_K)
    assert reason in shown.banner.text
    assert shown.banner.text == snapshot


@pytest.mark.slow
def test_a_key_is_not_refused_for_a_state_that_the_run_is_about_to_leave(opened):
    shown = opened()
    shown.session.request("act", "crash", 1)
    press_with_control(shown, Key.Key_Z)
    assert (shown.session.undo_text, list_numbers(shown.session.redo_text)) == ("", [1])


@pytest.mark.slow
def test_only_show_the_code_reveals_a_reference_solution(token_run):
    press(token_run, Key.Key_F7, Key.Key_F4)
    assert not token_run.session.shows_code
    press_with_control(token_run, Key.Key_U)
    assert (token_run.session.shows_code, token_run.inspector.isVisible()) == (True, True)


@pytest.mark.slow
def test_a_correct_run_ends_in_green(token_run):
    request(token_run, "act_as_typed", "request 2 enter")
    press(token_run, Key.Key_Return)
    assert token_run.header.indicator.label.tone == token_run.session.snapshot.step.tone == "good"


@pytest.mark.slow
@pytest.mark.parametrize(("command", "part"), [("queue", "lists"), ("state", "side")])
def test_a_typed_command_opens_its_view(opened, command, part):
    shown = opened(actions=LIVE)
    shown.show_side(False)
    shown.ask_command()
    dialog = shown.findChild(QInputDialog)
    dialog.setTextValue(command)
    dialog.accept()
    settled(shown.session)
    assert getattr(shown, part).isVisible()


# -- questions


@pytest.fixture
def quiz(opened):
    """A run with a question at step 3, and after it a crash, a caption and a failure."""
    shown = opened(TALK.replace('print("device", self.index, "is done")', "1 / 0"))
    for step, *caption in ((3, "Who fails?", "Device 1."), (8, "Device 1 is gone.", "")):
        go_to(shown, step)
        request(shown, "put_bookmark", shown.session.snapshot.bookmarks.current, *caption)
    go_to(shown, 9)
    request(shown, "act", "crash", 1)
    request(shown, "finish")
    yield shown
    shown.files.may_close = lambda: True


SPOILERS = ("gone", format_action_title("crash").lower())
"""A word of the later caption, and the name of the later action."""


def what_lies_ahead(shown):
    """Return all that the slider, the menus, History and the indicator say."""
    menu = shown.findChild(BookmarkMenu)
    slider = shown.footer.slider
    menu.fill()
    texts = list(slider.ticks.values())
    texts += [action.text() for action in menu.actions()]
    texts += [
        shown.header.indicator.text(),
        shown.failure.text,
        shown.menus["Edit"].actions()[0].text(),
    ]
    branches = shown.panels.history.tree.findItems(
        "", Qt.MatchFlag.MatchContains | Qt.MatchFlag.MatchRecursive
    )
    return " ".join([*texts, *(branch.text(0) for branch in branches)])


@pytest.mark.slow
@pytest.mark.parametrize("position", [1, 3], ids=["before the question", "at the question"])
def test_nothing_gives_away_the_answer(quiz, position):
    go_to(quiz, position)
    text = what_lies_ahead(quiz)
    assert [word for word in SPOILERS if word in text] == []
    assert re.search(rf"8\W+{re.escape(HIDDEN_TEXT)}", text)
    assert quiz.header.indicator.label.tone != "bad"
    assert quiz.footer.slider.failure is None


@pytest.mark.slow
def test_later_marks_are_hidden_until_the_answer_is_shown(quiz):
    go_to(quiz, 3)
    assert list(quiz.footer.slider.ticks) == [3]
    press(quiz, Key.Key_PageDown)
    assert list(quiz.footer.slider.ticks) == [3, 8]
    assert all(word in what_lies_ahead(quiz) for word in SPOILERS)
    assert quiz.header.indicator.label.tone == "bad"
