"""The keyboard reaches everything with a visible focus, and a screen reader gets names for it."""

import pytest
from PyQt6.QtCore import QCoreApplication, QPoint, QRect, QSize, Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication, QWidget

from emulators.ui.window.start.job_process import JobProcess
from emulators.ui.window.start.start_window import StartWindow
from tests.framework.ui.window.accessibility import (
    BUTTON,
    MENU_ITEM,
    SLIDER,
    STATIC_TEXT,
    Accessible,
    name_changes,
)
from tests.framework.ui.window.window_helpers import go_to, resize, settled, wait
from tests.framework.views.visualization.sentence_facts import list_numbers

Key = Qt.Key
SHIFT = Qt.KeyboardModifier.ShiftModifier


@pytest.fixture
def shown(opened):
    shown = opened(checks=("termination",))
    shown.activateWindow()
    wait(shown.isActiveWindow)
    go_to(shown, 3)
    return shown


def type_key(shown, key, modifier=Qt.KeyboardModifier.NoModifier):
    """Press a key as a keyboard does, and return the widget that has the focus afterwards."""
    QTest.keyClick(shown.windowHandle(), key, modifier)
    settled(shown.session)
    return shown.focusWidget()


def open_all_panes(shown):
    shown.session.ask(1)
    settled(shown.session)
    shown.show_side(True)
    shown.show_panel("Events")
    QCoreApplication.processEvents()


def tour(shown, modifier=Qt.KeyboardModifier.NoModifier):
    """Press F6 until the focus is back where it began, and yield each widget on the way."""
    start = shown.focusWidget()
    for _ in range(30):
        yield (focus := type_key(shown, Key.Key_F6, modifier))
        if focus is start:
            return
    pytest.fail("the focus does not come back")


def has_focus_mark(shown, widget):
    """Return whether the top edge of a widget is drawn in the color of the focus."""
    top = widget.mapTo(shown, QPoint(widget.width() // 2, -4))
    image = shown.grab(QRect(top.x(), top.y(), 1, 8)).toImage()
    return any(image.pixelColor(0, y).name() == shown.session.theme.inside for y in range(8))


@pytest.mark.slow
def test_f6_reaches_every_pane_and_marks_it_and_shift_f6_goes_the_other_way(shown):
    resize(shown, QSize(1600, 900))  # In a lower window, the lists replace the state.
    open_all_panes(shown)
    stops = []
    for widget in tour(shown):
        assert has_focus_mark(shown, widget), widget
        stops.append(widget)
    panes = [shown.header.indicator, shown.network, shown.spacetime, shown.inspector.state]
    panes += [shown.inspector.code, shown.why.steps, shown.panels.events.list, shown.footer.slider]
    assert {*panes, shown.footer.buttons["back"]} <= set(stops)
    assert list(tour(shown, SHIFT))[:-1] == stops[-2::-1]


@pytest.mark.slow
def test_the_focus_is_not_marked_until_the_keyboard_moves_it(shown):
    type_key(shown, Key.Key_Space)
    assert not has_focus_mark(shown, shown.network)


@pytest.mark.slow
def test_arrows_move_among_the_buttons_and_shift_return_presses_the_one_with_the_focus(shown):
    shown.footer.buttons["back"].setFocus()
    type_key(shown, Key.Key_Return, SHIFT)
    assert shown.session.snapshot.position == 2
    assert type_key(shown, Key.Key_Right) is shown.footer.buttons["step"]
    assert type_key(shown, Key.Key_Escape) is shown.network


def test_the_hint_says_how_to_press_a_button_only_while_one_has_the_focus(shown):
    shown.footer.buttons["back"].setFocus()
    assert "Shift+Return" in shown.footer.hint.text()
    type_key(shown, Key.Key_Escape)
    assert "Shift+Return" not in shown.footer.hint.text()


@pytest.mark.slow
def test_a_button_that_is_disabled_gives_the_focus_back_to_the_picture(shown):
    go_to(shown, 1)
    shown.footer.buttons["back"].setFocus()
    assert type_key(shown, Key.Key_Return, SHIFT) is shown.network


@pytest.mark.slow
def test_a_click_on_a_button_leaves_the_keys_to_the_window(shown):
    QTest.mouseClick(shown.footer.buttons["back"], Qt.MouseButton.LeftButton)
    type_key(shown, Key.Key_Space)
    assert shown.session.snapshot.position == 3


@pytest.mark.slow
@pytest.mark.parametrize("is_full_screen", [False, True])
def test_the_menus_open_from_the_keyboard(shown, is_full_screen):
    shown.actions_table["present"].setChecked(is_full_screen)
    type_key(shown, Key.Key_V, Qt.KeyboardModifier.AltModifier)
    assert QApplication.activePopupWidget() is shown.menus["View"]


@pytest.mark.slow
def test_every_control_has_an_accessible_name(shown):
    open_all_panes(shown)
    shown.editor.begin()
    for panel in shown.panels.panels.values():
        shown.panels.setCurrentWidget(panel)
        for control in shown.keyboard.list_controls():
            assert any(map(str.isalpha, Accessible.of(control).name)), control
    shown.editor.remove()


@pytest.mark.slow
def test_every_control_of_the_start_window_has_an_accessible_name(app, monkeypatch):
    monkeypatch.setattr(JobProcess, "start", lambda *arguments, **options: None)
    start = StartWindow()
    start.show()
    # Qt names a tab bar after its current tab, so an empty one must be out of reach.
    assert not start.tabs.tabBar().isVisible()
    start.lectures.setCurrentRow(1)
    start.watch_button.click()
    start.show_page(start.tabs)
    controls = [
        widget
        for widget in start.findChildren(QWidget)
        if widget.focusPolicy().value & Qt.FocusPolicy.TabFocus.value
        and widget.focusProxy() is None
        and widget.isVisible()
    ]
    assert start.tabs.tabBar() in controls
    assert [control for control in controls if not Accessible.of(control).name] == []


@pytest.mark.slow
def test_the_tree_of_accessible_objects_has_the_step_the_buttons_and_the_menus(shown, snapshot):
    objects = {(item.role, item.name): item for item in Accessible.of(shown).descendants()}
    assert (STATIC_TEXT, shown.headline.text) in objects
    assert (BUTTON, shown.actions_table["step"].text()) in objects
    assert (MENU_ITEM, shown.actions_table["end"].text()) in objects
    assert objects[SLIDER, shown.footer.slider.accessibleName()].value == "3"
    step = Accessible.of(shown.headline)
    description = step.description.replace(shown.headline.text, "HEADLINE")
    assert ("HEADLINE" in description, list_numbers(description)) == (True, [3])
    assert (step.name, description) == snapshot


@pytest.mark.slow
def test_a_new_step_and_a_refusal_are_reported_for_the_control_with_the_focus(shown, snapshot):
    with name_changes(shown.network) as names:
        type_key(shown, Key.Key_Space)
        type_key(shown, Key.Key_Z, Qt.KeyboardModifier.ControlModifier)
    step, refusal = names
    step = step.replace(shown.headline.text, "HEADLINE")
    assert ("HEADLINE" in step, list_numbers(step)) == (True, [4])
    type_key(shown, Key.Key_F6)
    own_name = Accessible.of(shown.network).name
    assert own_name != refusal
    assert all(name.endswith(own_name) for name in names)
    assert (step, refusal, own_name) == snapshot
