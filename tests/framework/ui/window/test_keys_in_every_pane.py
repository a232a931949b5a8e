"""The published keys and those of a clicker do the same, whichever pane has the focus."""

import pytest
from PyQt6.QtCore import Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QLineEdit, QWidget

from tests.framework.ui.window.window_helpers import go_to, settled, wait

Key = Qt.Key


@pytest.fixture
def shown(opened):
    made = opened()
    made.activateWindow()
    wait(made.isActiveWindow)
    return made


def each_focus(shown):
    """Give the focus to all that takes it, except the text fields; each time at step 3."""
    for panel in shown.panels.panels.values():
        first = panel is shown.panels.transit
        shown.panels.setCurrentWidget(panel)
        shown.actions_table["bottom"].setChecked(True)
        for widget in (
            shown.findChildren(QWidget) if first else [panel, *panel.findChildren(QWidget)]
        ):
            shown.panels.setCurrentWidget(panel)
            takes_keys = widget.focusPolicy() != Qt.FocusPolicy.NoFocus and widget.isEnabled()
            if takes_keys and widget.isVisible() and not isinstance(widget, QLineEdit):
                go_to(shown, 3)
                widget.setFocus()
                yield widget


def type_in(shown, *keys):
    """Press keys as a keyboard does: they come to whatever has the focus."""
    for key in keys:
        QTest.keyClick(shown.windowHandle(), key)
        settled(shown.session)


@pytest.mark.very_slow
def test_space_and_a_clicker_step_and_enter_finishes(shown):
    seen = 0
    for widget in each_focus(shown):
        type_in(shown, Key.Key_Space, Key.Key_PageDown, Key.Key_PageDown, Key.Key_PageUp)
        assert shown.session.snapshot.position == 5, widget
        type_in(shown, Key.Key_Return)
        assert shown.session.snapshot.ended, widget
        seen += 1
    assert seen > len(shown.panels.panels)


@pytest.mark.very_slow
def test_tab_and_s_pick_and_e_swaps(shown):
    for widget in each_focus(shown):
        was_async = "async" in shown.session.snapshot.about
        type_in(shown, Key.Key_E)
        assert ("async" in shown.session.snapshot.about) != was_async, widget
        type_in(shown, Key.Key_Tab, Key.Key_S)
        assert shown.session.events[-1].kind == "pick", widget
        type_in(shown, Key.Key_Escape)
        shown.session.request("restart", False)


@pytest.mark.slow
def test_f_goes_fast_only_while_it_is_held(shown):
    for widget in each_focus(shown):
        QTest.keyPress(shown.windowHandle(), Key.Key_F)
        assert shown.actions_table["fast"].isChecked(), widget
        QTest.keyRelease(shown.windowHandle(), Key.Key_F)
        assert not shown.actions_table["fast"].isChecked(), widget


@pytest.mark.slow
@pytest.mark.parametrize("key", [Key.Key_Escape, Key.Key_Tab])
@pytest.mark.parametrize("before", [(), (Key.Key_F11,)], ids=["window", "presentation"])
def test_escape_and_tab_close_what_tab_has_opened(shown, before, key):
    type_in(shown, *before, Key.Key_Space, Key.Key_Tab, Key.Key_S)
    assert shown.panels.transit.isVisible()
    type_in(shown, key)
    assert not shown.lists.isVisible()
    assert shown.actions_table["present"].isChecked() == bool(before)


@pytest.mark.slow
def test_escape_brings_back_the_list_that_tab_has_replaced(shown):
    type_in(shown, Key.Key_M, Key.Key_Tab, Key.Key_Escape)
    assert shown.panels.events.isVisible()


@pytest.mark.slow
def test_return_in_a_text_field_is_for_that_field(shown):
    type_in(shown, Key.Key_U)
    shown.footer.until_field.setText("step 4")
    type_in(shown, Key.Key_Return)
    assert shown.session.snapshot.position == 4


@pytest.mark.slow
def test_return_finishes_even_while_a_value_is_selected(shown):
    go_to(shown, 3)
    shown.inspector.state.setFocus()
    type_in(shown, Key.Key_Down, Key.Key_Return)
    assert (shown.session.snapshot.ended, shown.questions.answer) == (True, None)


def test_the_buttons_of_a_caption_keep_the_keys_of_a_form(shown):
    type_in(shown, Key.Key_F2, Key.Key_Tab, Key.Key_Tab, Key.Key_Tab)
    assert shown.focusWidget() is shown.editor.remove_button
    type_in(shown, Key.Key_Return)
    assert (shown.editor.isVisible(), shown.session.snapshot.position) == (False, 0)
