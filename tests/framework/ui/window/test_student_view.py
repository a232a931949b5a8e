"""The student's view: room for code, saving the file, and the row that an action applies to."""

import pytest
from PyQt6.QtCore import QPoint, QSize, Qt
from PyQt6.QtTest import QTest

from emulators.engine.scenarios.actions import Action
from emulators.execution.runs.run import RunConfig
from emulators.ui.window.main_window import choose_window_size
from tests.framework.ui.window.window_helpers import (
    TALK,
    go_to,
    press,
    resize,
    settled,
    wait,
    window,
)

Key = Qt.Key
LAPTOP = QSize(1280, 720)
WIDE_LINES = ("# " + "wide " * 13 + "end\n") * 100
"""Comments of 70 characters."""


@pytest.mark.slow
@pytest.mark.parametrize("keys", [(), (Key.Key_Tab,)], ids=["state", "queue"])
@pytest.mark.parametrize("actions", [(), (Action(0, "live"),)], ids=["stepping", "live"])
def test_the_code_has_15_rows_of_70_characters(opened, actions, keys):
    shown = opened(WIDE_LINES + TALK, actions=actions)
    press(shown, Key.Key_Space, *keys)
    resize(shown, LAPTOP)
    code = shown.inspector.code
    assert code.document().firstBlock().layout().lineCount() == 1
    assert code.get_paragraph_rect(14).bottom() <= code.viewport().height()
    assert shown.pictures.is_joined


def test_the_window_takes_most_of_a_large_screen():
    assert choose_window_size(QSize(1366, 768)) == LAPTOP
    assert choose_window_size(QSize(1920, 1080)) == QSize(1690, 950)


@pytest.mark.slow
@pytest.mark.parametrize("sentences", [1, 6, 30])
def test_a_notice_covers_neither_lanes_nor_slider_and_gives_its_room_back(opened, sentences):
    shown = opened()
    height = shown.area.height()
    shown.session.noted.emit("A long remark. " * sentences)
    resize(shown, LAPTOP)
    for widget in (shown.area, shown.headline, shown.footer.timeline):
        bounds = widget.rect().translated(widget.mapTo(shown.centralWidget(), QPoint()))
        assert not shown.banner.geometry().intersects(bounds)
    press(shown, Key.Key_Escape)
    resize(shown, LAPTOP)
    assert shown.area.height() == height


@pytest.mark.slow
def test_the_slider_is_full_only_at_the_end_of_the_run(opened):
    shown = opened()
    slider = shown.footer.slider
    go_to(shown, 2)
    assert slider.step_to_x(2) < 0.2 * slider.width()
    press(shown, Key.Key_Return)
    assert slider.step_to_x(slider.value()) > 0.98 * slider.width()


# -- the highlighted row


@pytest.mark.slow
@pytest.mark.parametrize("row", range(3))
def test_the_highlight_follows_its_message_and_leaves_with_it(opened, row):
    shown = opened()
    queue = shown.panels.transit
    go_to(shown, 3)
    press(shown, Key.Key_Tab)
    queue.highlight_row(row)
    serial = shown.session.selected_message
    for key in (Key.Key_S, Key.Key_E, *[Key.Key_Space] * 6):
        press(shown, key)
        highlighted = {queue.table.items[cell.row()].serial for cell in queue.selectedIndexes()}
        if shown.session.snapshot.find_message(serial):
            assert (highlighted, shown.session.selected_message) == ({serial}, serial)
        else:
            assert (highlighted, shown.session.selected_message) == (set(), 0)


@pytest.mark.slow
def test_an_event_is_not_highlighted_once_another_message_is_selected(opened):
    shown = opened()
    go_to(shown, 3)
    shown.session.select(shown.session.last_message.row)
    assert shown.panels.events.list.selectedIndexes()
    shown.session.select_message(1)
    assert not shown.panels.events.list.selectedIndexes()


# -- saving the file


def save(shown, source):
    """Replace the program as an editor does, by renaming a new file, and wait for the bar."""
    file = shown.session.snapshot.program.file
    draft = file.with_suffix(".tmp")
    draft.write_text(source, encoding="utf-8")
    draft.replace(file)
    wait(lambda: shown.changed_file.text)


@pytest.mark.slow
@pytest.mark.parametrize("edit", ["self.heard = 70", "self.heard = 0  # only a comment"])
def test_saving_offers_to_run_again_and_until_then_the_old_code_is_shown(opened, edit):
    shown = opened()
    go_to(shown, 3)
    save(shown, TALK.replace("self.heard = 0", edit))
    press(shown, Key.Key_B)
    assert edit not in shown.inspector.code.toPlainText()
    shown.changed_file.button.click()
    settled(shown.session)
    assert edit in shown.inspector.code.toPlainText()
    assert shown.changed_file.isHidden()


@pytest.mark.slow
@pytest.mark.parametrize("mistake", ["def (", "1 / 0", "import no_such_module"])
def test_the_old_run_goes_on_if_the_saved_file_cannot_be_loaded(opened, mistake):
    shown = opened()
    go_to(shown, 2)
    headline = shown.headline.text
    go_to(shown, 3)
    save(shown, TALK + mistake)
    QTest.keyClick(shown, Key.Key_R, Qt.KeyboardModifier.ControlModifier)
    settled(shown.session)
    assert "exercise1.py" in shown.banner.text
    press(shown, Key.Key_B)
    assert shown.headline.text == headline
    assert len(shown.session.snapshot.branches) == 1
    shown.changed_file.hide()
    save(shown, TALK + "corrected = True")


@pytest.mark.slow
def test_the_code_starts_empty_if_the_file_only_imports_the_algorithm(opened):
    shown = opened("from exercises.demo import PingPong as Talker\n")
    assert shown.inspector.code.toPlainText() == ""


@pytest.mark.slow
def test_the_line_of_a_todo_is_highlighted_wherever_the_headline_names_it(app):
    shown = window(RunConfig(1, "Gossip", "stepping", 3, 1))
    code = shown.inspector.code
    lines = []
    while not shown.session.snapshot.ended:
        press(shown, Key.Key_Space)
        todos = [row.text for row in shown.session.events if row.kind == "todo"]
        if any(todo in shown.headline.text for todo in todos):
            lines += [code.document().findBlockByNumber(row).text() for row in code.marked]
    assert len(lines) == 2
    assert all("todo(" in line for line in lines)
    assert shown.session.close()
