"""The window: every action does its thing, every key works, every field says what it is."""

import os

import pytest
from PyQt6.QtCore import Qt
from PyQt6.QtGui import QColor, QImage, QKeySequence
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import (
    QAbstractItemView,
    QComboBox,
    QHeaderView,
    QLineEdit,
    QMessageBox,
    QPlainTextEdit,
    QPushButton,
    QSlider,
    QTextBrowser,
)

from emulators.execution.runs.run import RunConfig
from emulators.ui.window.model.session import NO_SELECTION
from emulators.ui.window.views.dialogs import KeysDialog
from emulators.ui.window.widgets.theme import THEME_NAMES, get_theme
from emulators.views.visualization.sentences import format_event_row
from tests.framework.ui.window.window_helpers import (
    LOOP,
    go_to,
    names_line,
    press,
    settled,
    wait,
    window,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

Key = Qt.Key
NATIVE = QKeySequence.SequenceFormat.NativeText


@pytest.fixture
def shown(opened):
    return opened()


@pytest.fixture
def session(shown):
    return shown.session


def test_every_action_has_keys_of_its_own_and_shows_them(shown):
    shown.show_keys()
    listed = shown.findChild(KeysDialog).table.toPlainText()
    for is_story in (False, True):
        entries = [entry for entry, _ in shown.actions_table if entry.is_offered(is_story)]
        keys = [key for entry in entries for key in entry.keys]
        assert len(keys) == len(set(keys))
    for entry, action in shown.actions_table:
        if action.isVisible():
            names = " or ".join(QKeySequence(key).toString(NATIVE) for key in entry.keys)
            assert names in action.toolTip() or not action.isEnabled(), entry.id
            assert all(text in listed for text in (names, entry.text, entry.tip)), entry.id


@pytest.mark.slow
def test_the_published_keys(shown, session):
    press(shown, Key.Key_Space, Key.Key_Space)
    assert session.snapshot.position == 2
    press(shown, Key.Key_B)
    assert session.snapshot.position == 1
    press(shown, Key.Key_Tab)
    assert shown.focusWidget() is shown.panels.transit
    press(shown, Key.Key_S)
    assert session.events[-1].kind == "pick"
    press(shown, Key.Key_E)
    assert "async" in session.snapshot.about
    shown.network.setFocus()
    press(shown, Key.Key_Return)
    assert session.snapshot.ended


@pytest.mark.slow
def test_fast_forward_while_its_key_is_held(shown, session):
    QTest.keyPress(shown, Key.Key_F)
    wait(lambda: session.snapshot.position > 1, session.moved)
    assert shown.actions_table["fast"].isChecked()
    QTest.keyRelease(shown, Key.Key_F)
    assert not shown.actions_table["fast"].isChecked()
    settled(session)


@pytest.mark.slow
def test_keys_in_a_line_of_text_are_text(shown, session):
    press(shown, Key.Key_U)
    line = shown.footer.until_field
    assert shown.focusWidget() is line
    QTest.keyClicks(line, "round 2 besf")
    assert line.text() == "round 2 besf"
    assert session.snapshot.position == 0
    line.setText("round 2")
    QTest.keyClick(line, Key.Key_Return)
    settled(session)
    assert list_numbers(session.history.times[-1]) == [2]
    press(shown, Key.Key_Space)  # the keyboard is the window's again
    assert (line.text(), session.snapshot.position) == ("round 2", 5)
    line.setFocus()
    QTest.keyClick(line, Key.Key_Escape)
    assert not line.hasFocus()


@pytest.mark.slow
def test_keys_in_the_list_of_messages_choose_and_pick(shown, session, snapshot):
    go_to(shown, 3)
    press(shown, Key.Key_Tab)
    for key, row in ((Key.Key_End, 2), (Key.Key_Home, 0)):
        QTest.keyClick(shown.panels.transit, key)
        assert session.selected_message == session.waiting[row].serial
    press(shown, Key.Key_S)
    assert session.events[-1].kind == "pick"
    assert shown.banner.text == snapshot


@pytest.mark.very_slow
def test_every_action_can_be_done_without_a_traceback(shown, session, monkeypatch):
    for name in ("ask_save", "ask_open", "ask_export", "close"):
        monkeypatch.setattr(shown, name, lambda: None)
    # This program has too many schedules, so a search uses up whatever time it is given.
    monkeypatch.setattr("emulators.commands.branch_search.SEARCH_SECONDS", 1)
    session.set_speed(0)
    press(shown, Key.Key_Space)
    for entry, action in shown.actions_table:
        action.trigger()
        settled(session)
        if entry.is_switch:
            action.trigger()
    shown.editor.remove()  # an unsaved bookmark would keep the window open
    settled(session)
    monkeypatch.undo()


@pytest.mark.slow
def test_the_views_share_the_selection(shown, session):
    go_to(shown, 6)
    for _ in range(12):
        press(shown, Key.Key_F6)  # taking the keyboard selects nothing
    assert session.selected_row == NO_SELECTION
    panels = shown.panels
    shown.network.setFocus()
    for _ in range(3):
        QTest.keyClick(shown.network, Key.Key_Right)
    assert session.selected_device == 2
    assert list_numbers(shown.inspector.tabs.tabText(0)) == [2]
    session.select_device(1)
    assert list_numbers(shown.network.accessibleName())[0] == 1
    row = session.events[-1].row
    session.select(row)
    index = panels.events.list.currentIndex()
    assert panels.events.filtered.mapToSource(index).row() == row
    press(shown, Key.Key_Escape)
    assert (session.selected_row, session.selected_device) == (NO_SELECTION, NO_SELECTION)


@pytest.mark.slow
def test_the_inspector_shows_the_line_and_what_changed(shown, session, snapshot):
    inspector = shown.inspector
    session.request("run_until", "kind == 'receive'")
    settled(session)
    place = session.get_device(inspector.index).place
    assert names_line(inspector.code_tab.tabText(0), "exercise1.py", place.line)
    (lit,) = inspector.code.marked
    assert "for message in self" in inspector.code.toPlainText().splitlines()[lit]
    heard = " ".join(inspector.state.toPlainText().splitlines()[0].split())
    assert list_numbers(heard) == [1, 0]
    assert heard == snapshot(name="change")
    inspector.tabs.setCurrentWidget(inspector.messages)
    assert inspector.messages.toPlainText() == snapshot(name="messages")


@pytest.mark.slow
def test_one_sentence_says_what_happens_and_how_it_ended(shown, session, snapshot):
    assert shown.headline.text == snapshot(name="start")
    press(shown, Key.Key_Space)
    assert shown.headline.text == snapshot(name="send")
    session.request("act", "crash", 2)
    settled(session)
    assert shown.headline.text == snapshot(name="crash")
    session.select_device(1)
    session.request("finish")
    settled(session)
    assert sorted(list_numbers(shown.headline.text)) == [2, 4]  # who crashed, and how many arrived
    assert shown.headline.text == snapshot(name="end")
    assert "heard" in shown.inspector.state.toPlainText()  # the results


@pytest.mark.slow
def test_a_property_holds_only_so_far_before_the_end_and_a_deadlock_is_the_headline(snapshot):
    shown = window(RunConfig(4, "Maekawa", "stepping", 3, seed=1))
    try:
        press(shown, Key.Key_Space)
        assert shown.headline.text == snapshot(name="request")
        go_to(shown, 60)
        assert shown.header.indicator.label.tone == "good"
        assert all(light.holds is None for light in shown.session.snapshot.lights)
        press(shown, Key.Key_Return)
        assert shown.session.snapshot.step.failure.title == "deadlock"
        assert shown.header.indicator.text() == snapshot(name="indicator")
        assert shown.headline.text == snapshot(name="deadlock")
        assert shown.footer.hint._wordings == snapshot(name="hint")
    finally:
        assert shown.session.close()


@pytest.mark.slow
def test_events_can_be_narrowed(shown, session):
    session.request("finish")
    settled(session)
    view = shown.panels.events
    assert view.filtered.rowCount() == len(session.events)
    view.text.setText("receive")
    view._apply_filter()
    assert view.filtered.rowCount() == sum(event.kind == "receive" for event in session.events)
    send = next(
        row
        for row in session.events
        if (row.text, row.device) == ("Hello(text=3)", 1) and row.kind == "send"
    )
    view.text.setText(format_event_row(send).swapcase())
    view._apply_filter()
    assert view.filtered.rowCount() == 1
    view.list.activated.emit(view.filtered.index(0, 0))
    settled(session)
    assert session.snapshot.step.event == send.row


@pytest.mark.slow
def test_the_history_travels_and_compares(shown, session, snapshot):
    history = shown.panels.history
    session.request("go_to", 6)
    session.back()
    settled(session)
    session.request("act", "drop", session.waiting[0].serial)
    settled(session)
    shown.show_panel("History")
    root = history.tree.topLevelItem(0)
    assert root.child(0).text(0) == snapshot
    history._go_to_branch(root)
    settled(session)
    assert (session.snapshot.branch, session.snapshot.position) == (1, 6)
    root.setSelected(True)
    root.child(0).setSelected(True)
    history.compare_button.click()
    settled(session)
    assert history.comparison_list.topLevelItemCount() >= len(session.events)
    assert shown.spacetime.is_comparing
    assert not shown.inspector.isVisible()  # both diagrams have room
    session.back()
    settled(session)
    assert not shown.spacetime.is_comparing
    assert shown.inspector.isVisible()


@pytest.mark.slow
def test_the_timeline_travels(shown, session, snapshot):
    go_to(shown, 9)
    slider = shown.footer.slider
    assert (slider.value(), slider.maximum()) == (9, 9)
    assert list_numbers(shown.footer.label.text()) == [9]  # the run goes on
    slider.setValue(4)
    settled(session)
    assert session.snapshot.position == 4
    assert (slider.value(), slider.maximum()) == (4, 9)
    assert list_numbers(shown.footer.label.text()) == [4, 9]
    assert shown.footer.label.text() == snapshot


@pytest.mark.slow
def test_what_goes_wrong_is_said_in_the_window_until_it_is_over(shown, opened):
    shown.session.request("act", "drop", 99)
    settled(shown.session)
    assert 99 in list_numbers(shown.banner.text)
    press(shown, Key.Key_Escape)
    assert shown.banner.text == ""
    failing = opened(LOOP.replace("while True:\n            pass", "1 / 0"))
    press(failing, Key.Key_Space)
    assert "ZeroDivisionError" in failing.headline.text
    assert 6 in list_numbers(failing.headline.text)  # the line
    assert failing.failure.text + failing.banner.text == ""
    failing.session.request("restart")
    settled(failing.session)
    assert "ZeroDivisionError" not in failing.headline.text + failing.failure.text


@pytest.mark.slow
def test_breakpoints_are_shown_and_removed(shown):
    view = shown.panels.breakpoints
    for text in ("device[0].leeder == 1", "round 3"):  # what is refused is not listed
        view.field.setText(text)
        view.field.returnPressed.emit()
    settled(shown.session)
    assert view.list.item(0).text() == "round 3"
    view.list.setCurrentRow(0)
    view.button.click()
    settled(shown.session)
    assert view.list.count() == 0


@pytest.mark.slow
def test_pictures_are_written_or_it_is_said_why_not(shown, session, tmp_path):
    go_to(shown, 6)
    for name in ("run.png", "run.svg", "run.html"):
        shown.export(str(tmp_path / name))
    settled(session)
    assert '"story":' in (tmp_path / "run.html").read_text(encoding="utf-8")
    image = QImage(str(tmp_path / "run.png"))
    network = range(0, 2 * shown.network.width(), 4)
    colors = {image.pixel(x, y) for x in network for y in range(0, image.height(), 4)}
    assert QColor(session.theme.get_device_color(0)).rgb() in colors
    text = (tmp_path / "run.svg").read_text(encoding="utf-8")
    assert "<svg" in text
    assert text.count("<path") + text.count("<circle") > 10
    for name in ("run.bmp", "nowhere/run.png"):
        shown.export(str(tmp_path / name))
        assert name in shown.banner.text


@pytest.mark.slow
def test_a_presentation_is_larger_and_has_no_panels(app, shown, session):
    def sizes():
        app.processEvents()
        parts = (shown, shown.spacetime, shown.footer)
        return [part.font().pointSizeF() for part in parts]

    before = sizes()
    shown.actions_table["present"].trigger()
    assert shown.isFullScreen()
    assert all(large > 1.3 * small for large, small in zip(sizes(), before, strict=True))
    assert not shown.inspector.isVisible()
    assert shown.menuBar().isVisible()
    press(shown, Key.Key_Space)
    assert session.snapshot.position == 1
    shown.actions_table["present"].trigger()
    assert sizes() == before
    assert shown.inspector.isVisible()
    assert not shown.isFullScreen()


@pytest.mark.slow
@pytest.mark.parametrize("name", THEME_NAMES)
def test_a_theme_colours_everything_and_the_edges_of_fields_are_seen(app, shown, name):
    shown.session.set_theme(name)
    app.processEvents()
    theme = get_theme(name)
    assert shown.palette().window().color().name() == theme.window
    assert shown.network.grab().toImage().pixelColor(3, 3).name() == theme.surface
    shown.footer.ask_until()
    app.processEvents()
    image = shown.footer.until_field.grab().toImage()
    middle = image.width() // 2
    column = [image.pixelColor(middle, y).lightnessF() for y in range(image.height() // 4)]
    assert max(column) - min(column) > 0.15


@pytest.mark.slow
def test_every_field_says_what_it_is(shown):
    kinds = (QAbstractItemView, QComboBox, QLineEdit, QPlainTextEdit, QSlider, QTextBrowser)
    for field in [field for kind in kinds for field in shown.findChildren(kind)]:
        inner = field.parent().metaObject().className() in ("QComboBox", "QSpinBox")
        is_part = isinstance(field, QHeaderView) or inner
        if not is_part and not field.isHidden() and field.window() is shown:
            named = field.accessibleName() and field.accessibleDescription()
            assert named, f"{field} in {field.parent()}"
    for button in shown.findChildren(QPushButton):
        assert button.text(), button
        assert button.toolTip(), button.text()


@pytest.mark.slow
def test_what_is_gone_is_not_acted_on(shown, session, snapshot):
    go_to(shown, 3)
    press(shown, Key.Key_Tab, Key.Key_Delete)
    assert session.events[-1].kind == "lose"
    assert session.selected_message == 0
    count = len(session.events)
    press(shown, Key.Key_Delete)  # asks which message: the first one
    assert len(session.events) == count
    session.select_device(1)
    press(shown, Qt.Key.Key_Escape)
    session.select_device(1)
    shown.act_on_device("crash")
    settled(session)
    QTest.keyClick(shown, Key.Key_K, Qt.KeyboardModifier.ControlModifier)
    assert shown.banner.text == snapshot


@pytest.mark.slow
def test_another_run_takes_the_place_of_this_one(shown, opened, session, tmp_path):
    small = opened(devices=2)
    go_to(small, 4)
    small.session.request("save", str(tmp_path / "small.jsonl"))
    settled(small.session)
    go_to(shown, 9)
    session.select_device(2)
    session.request("act", "crash", 99)
    settled(session)
    assert 99 in list_numbers(shown.banner.text)
    shown.open_run(str(tmp_path / "small.jsonl"))
    settled(session)
    assert len(session.history.lanes) == len(session.snapshot.devices) == 2
    assert session.selected_device == NO_SELECTION
    assert shown.banner.text == ""
    go_to(shown, 2)
    session.request("act", "swap")
    settled(session)
    shown.open_run(str(tmp_path / "small.jsonl"))
    assert any(box.isVisible() for box in shown.findChildren(QMessageBox))  # asks first
    assert len(session.snapshot.branches) == 2


def test_the_headline_says_why_a_run_cannot_start(opened, tmp_path, snapshot):
    headline = opened("").headline.text.replace(f"{tmp_path}{os.sep}", "")
    assert "exercise1.py" in headline
    assert headline == snapshot
