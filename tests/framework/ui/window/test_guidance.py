"""What the window tells a newcomer, what it offers, and what a presentation leaves out."""

import pytest
from PyQt6.QtCore import QCoreApplication, Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QMessageBox

from emulators.execution.runs.run import in_steps
from emulators.execution.runs.stepping.breakpoints import parse_annotation_name
from emulators.ui.cli.stepping.step_navigation import TerminalStepper
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.model.session import Session
from tests.framework.ui.window.window_helpers import (
    OPEN_WINDOWS,
    TALK,
    Heard,
    config,
    go_to,
    press,
    settled,
    wait,
)

ROLES = f"""{TALK}
    def appearance(self):
        role = "Old hand" if self.heard > 1 else "novice"
        return {{"role": role, "name": f"node {{self.index}}"}}
"""
FAILS = TALK.replace('print("device", self.index, "is done")', "1 / 0")


def request(shown, *words):
    shown.session.request(*words)
    settled(shown.session)


def roles(shown):
    return [device.marks[0].text for device in shown.session.snapshot.devices]


@pytest.mark.parametrize("text", ["violated", "failure", "Vote", "not message", "round 5", "a.b"])
def test_a_condition_with_another_meaning_names_no_mark(text):
    assert not parse_annotation_name(text)


@pytest.mark.slow
def test_window_and_terminal_stop_at_the_step_that_shows_a_role(opened, tmp_path):
    shown = opened(ROLES)
    request(shown, "run_until", "old hand")
    position = shown.session.snapshot.position
    assert roles(shown).count("Old hand") == 1
    go_to(shown, position - 1)
    assert "Old hand" not in roles(shown)
    walk = TerminalStepper(*in_steps(config(tmp_path, ROLES), operations=True))
    walk.run_until("old hand")
    assert walk.stepper.position == position
    walk.close()


@pytest.mark.slow
def test_a_role_is_a_breakpoint(opened):
    shown = opened(ROLES)
    request(shown, "add_breakpoint", "old hand")
    shown.session.run(0)
    settled(shown.session)
    assert roles(shown).count("Old hand") == 1
    assert "old hand" in shown.banner.text


@pytest.mark.slow
def test_a_word_that_no_device_shows_leaves_the_run_where_it_is(opened, snapshot):
    shown = opened(ROLES)
    request(shown, "run_until", "old hnad")
    assert shown.session.snapshot.position == 0
    assert "old hand" in shown.banner.text
    assert shown.banner.text == snapshot


@pytest.mark.slow
def test_the_field_offers_roles_and_messages_that_are_still_to_come(opened):
    shown = opened(ROLES)
    found = Heard(shown.session.conditions_found)
    shown.activateWindow()
    wait(shown.isActiveWindow)
    press(shown, Qt.Key.Key_U)
    assert list(found.values[0])[:3] == ["old hand", "Hello", "failure"]
    offers = shown.footer.until_field.suggestions
    first = offers.visualRect(offers.model().index(0, 0)).center()
    QTest.mouseClick(offers.viewport(), Qt.MouseButton.LeftButton, pos=first)
    settled(shown.session)
    assert "Old hand" in roles(shown)


@pytest.mark.slow
def test_a_class_sees_the_caption_largest_and_nothing_of_what_is_to_come(opened, tmp_path):
    shown = opened(seed=4711)
    for step in (2, 6):
        go_to(shown, step)
        request(
            shown, "put_bookmark", shown.session.snapshot.bookmarks.current, "It ends badly", ""
        )
    request(shown, "act", "crash", 1)
    request(shown, "save", str(tmp_path / "run.jsonl"))
    shown.actions_table["present"].setChecked(True)
    go_to(shown, 2)
    assert shown.footer.slider.ticks == {2: "It ends badly", 6: ""}
    assert "It ends badly" in shown.headline.lead.text()
    assert "4711" not in shown.header.title.text()


@pytest.mark.slow
def test_a_run_that_becomes_live_says_so(opened, snapshot):
    shown = opened()
    headline = shown.headline.text
    assert not shown.actions_table["clients"].isChecked()
    press(shown, Qt.Key.Key_V)
    assert shown.actions_table["clients"].isChecked()
    assert shown.banner.text == snapshot
    assert shown.headline.text == headline


@pytest.mark.slow
def test_undo_names_the_device_and_leaves_nothing_to_ask_about(opened, tmp_path):
    shown = opened(ROLES)
    request(shown, "save", str(tmp_path / "first.jsonl"))
    request(shown, "save", str(tmp_path / "second.jsonl"))
    request(shown, "act", "crash", 1)
    request(shown, "undo")
    assert "node 1" in shown.banner.text
    shown.open_run(str(tmp_path / "first.jsonl"))
    settled(shown.session)
    assert not shown.findChildren(QMessageBox)
    assert shown.windowTitle().endswith("first.jsonl")


@pytest.mark.slow
def test_no_button_moves_when_the_run_fails(opened):
    shown = opened(FAILS)
    press(shown, Qt.Key.Key_E)
    places = [button.geometry() for button in shown.footer.buttons.values()]
    request(shown, "finish")
    assert shown.session.snapshot.step.is_focused
    assert [button.geometry() for button in shown.footer.buttons.values()] == places


@pytest.mark.slow
def test_a_failed_run_opens_at_its_step_at_once_and_says_that_it_fails(opened, tmp_path, snapshot):
    failed = opened(FAILS)
    path = tmp_path / "failed.jsonl"
    request(failed, "finish")
    request(failed, "save", str(path))
    shown = MainWindow(Session(failed.session.config, path, step=2))
    OPEN_WINDOWS.append(shown)
    seen = Heard(shown.session.moved)
    shown.show()
    shown.session.start()
    wait(lambda: shown.questions.answer)
    settled(shown.session)
    assert {snapshot.position for snapshot in seen.values} == {2}
    label = shown.header.indicator.label
    assert (label.tone, label.step) == ("bad", failed.session.snapshot.failure_step)
    assert shown.header.indicator.text() == snapshot
    go_to(shown, 3)
    assert shown.questions.answer.why.lines


@pytest.mark.slow
def test_history_beside_an_answer_keeps_the_window_within_a_small_screen(opened):
    shown = opened(FAILS)
    shown.resize(1260, 660)
    request(shown, "finish")
    press(shown, Qt.Key.Key_H, Qt.Key.Key_F7)
    for _ in range(5):  # each layout tells the one around it
        QCoreApplication.processEvents()
    assert (shown.area.answer.isVisible(), shown.height()) == (True, 660)


@pytest.mark.slow
def test_the_window_says_that_it_writes_slides_before_it_does(opened, tmp_path, snapshot):
    shown = opened()
    said = Heard(shown.session.noted)
    shown.export(str(tmp_path / "run.pdf"))
    wait((tmp_path / "run.pdf").exists)
    assert said.values[0] == snapshot
