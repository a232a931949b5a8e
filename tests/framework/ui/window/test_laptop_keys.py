"""Every action can be used with the keyboard of a Mac laptop, and in any layout."""

import re

import pytest
from PyQt6.QtCore import QEvent, Qt, QTranslator
from PyQt6.QtGui import QKeyEvent, QKeySequence, QShortcut
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QAbstractButton, QWidget

from emulators.ui.cli.stepping.step_commands import KEY_HELP
from emulators.ui.window.action_table import ACTIONS
from emulators.ui.window.start.key_table import START_KEYS
from emulators.ui.window.start.start_window import StartWindow
from tests.framework.command_line import ROOT
from tests.framework.ui.window.window_helpers import go_to, settled, wait

Key = Qt.Key
LAPTOP_KEY = re.compile(
    r"(Ctrl\+)?(Shift\+)?([A-Z0-9.,*?:/]|Space|Return|Enter|Tab|Backspace|Esc)", re.IGNORECASE
)
"""Brackets and the like are left out too, because many European layouts need Option for them."""
TAKEN_BY_MACOS = {
    *("Ctrl+H", "Ctrl+M", "Ctrl+Space", "Ctrl+Tab", "Ctrl+,", "Ctrl+.", "Ctrl+?", "Ctrl+Esc"),
    *("Ctrl+Shift+Tab", "Ctrl+Shift+Space", "Ctrl+Shift+Q", "Ctrl+Shift+/"),
    *("Ctrl+Shift+3", "Ctrl+Shift+4", "Ctrl+Shift+5"),  # screenshots
    *("Ctrl+Shift+A", "Ctrl+Shift+L", "Ctrl+Shift+M", "Ctrl+Shift+Y"),  # services
}
"""As Qt names them: Ctrl is Cmd."""


def is_on_a_laptop(key):
    return LAPTOP_KEY.fullmatch(key) and key not in TAKEN_BY_MACOS


@pytest.fixture
def shown(opened):
    window = opened()
    window.activateWindow()
    wait(window.isActiveWindow)
    return window


@pytest.fixture
def start(app):
    window = StartWindow()
    window.show()
    window.activateWindow()
    wait(window.isActiveWindow)
    return window


def type_key(window, key):
    combination = QKeySequence(key)[0]
    QTest.keyClick(window.windowHandle(), combination.key(), combination.keyboardModifiers())


def test_the_first_key_of_every_action_is_on_a_laptop():
    keys = [entry.keys[0] for entry in (*ACTIONS, *START_KEYS.values())]
    keys += [key for key, _ in KEY_HELP]
    assert [key for key in keys if not is_on_a_laptop(key)] == []


def test_the_keys_that_an_html_replay_shows_are_on_a_laptop():
    files = ("web/player/src/page.html", "web/site/src/player/frame.html")
    page = "".join((ROOT / file).read_text(encoding="utf-8") for file in files)
    keys = re.findall(r'aria-keyshortcuts="(.*?)"', page.replace("Control+", "Ctrl+"))
    assert len(keys) > 10
    assert [key for key in keys if not is_on_a_laptop(key)] == []


def test_no_button_of_the_start_window_depends_on_its_mnemonic(start):
    with_mnemonic = [
        button for button in start.findChildren(QAbstractButton) if "&" in button.text()
    ]
    without_key = [button for button in with_mnemonic if button.findChild(QShortcut) is None]
    assert without_key == [start.check_button]  # its key calls the method `check`


@pytest.mark.slow
def test_no_key_of_the_start_window_has_two_meanings(start):
    keys = [key for shortcut in start.findChildren(QShortcut) for key in shortcut.keys()]  # noqa: SIM118
    keys += [button.shortcut() for button in start.findChildren(QAbstractButton)]
    names = [key.toString() for key in keys if not key.isEmpty()]
    assert [name for name in names if names.count(name) > 1] == []


@pytest.mark.slow
def test_a_key_presses_its_button_only_while_that_is_shown(start):
    type_key(start, "Ctrl+I")
    assert start.form.isVisible()
    start.options_button.hide()
    type_key(start, "Ctrl+I")
    assert start.form.isVisible()


@pytest.mark.slow
def test_tab_reaches_every_button_of_the_start_window(start):
    start.options_button.click()
    reached = set()
    for _ in range(50):
        type_key(start, "Tab")
        reached.add(start.focusWidget())
    buttons = (start.step_button, start.menu_button, start.form.seed_button, start.quiet)
    assert reached.issuperset(buttons)


class MacNames(QTranslator):
    """Makes Qt's native names of keys differ from the portable ones, as they do on macOS."""

    def translate(self, context, text, disambiguation=None, count=-1):
        return {"Ctrl": "Cmd", "Alt": "Option"}.get(text, text)

    def isEmpty(self):  # noqa: N802
        return False


@pytest.mark.slow
def test_tips_name_keys_as_the_platform_does(app, opened):
    names = MacNames()
    app.installTranslator(names)
    try:
        windows = (StartWindow(), opened())
    finally:
        app.removeTranslator(names)
    tips = [widget.toolTip() for window in windows for widget in window.findChildren(QWidget)]
    tips += [action.toolTip() for _, action in windows[1].actions_table]
    assert any(re.search("Cmd|⌘", tip) for tip in tips)
    assert [tip for tip in tips if re.search(r"\b(Ctrl|Alt)\b", tip)] == []


@pytest.mark.slow
def test_the_keys_with_shift_do_not_do_what_their_letters_do(shown):
    go_to(shown, 3)
    for key, position in (("J", 4), ("Shift+J", 3), ("Shift+B", 0)):
        type_key(shown, key)
        settled(shown.session)
        assert shown.session.snapshot.position == position, key


@pytest.mark.slow
def test_ctrl_with_up_and_down_goes_to_the_ends_of_a_list(shown):
    go_to(shown, 3)
    type_key(shown, "Tab")
    queue = shown.panels.transit
    type_key(shown, "Ctrl+Down")
    assert queue.currentIndex().row() == queue.model().rowCount() - 1 > 1
    type_key(shown, "Ctrl+Up")
    assert queue.currentIndex().row() == 0


@pytest.mark.slow
@pytest.mark.parametrize("is_entered_by_system", [False, True])
@pytest.mark.parametrize("is_left_by_system", [False, True])
def test_full_screen_is_the_same_from_the_system_and_from_a_key(
    shown, is_entered_by_system, is_left_by_system
):
    def switch(is_by_system, system_call):
        if is_by_system:
            system_call()
        else:
            type_key(shown, "Shift+F")
        settled(shown.session)
        is_ticked = shown.actions_table["present"].isChecked()
        return {shown.isFullScreen(), is_ticked, shown.session.is_presented}

    shown.resize(1000, 600)
    size = shown.size()
    assert switch(is_entered_by_system, shown.showFullScreen) == {True}
    assert switch(is_left_by_system, shown.showNormal) == {False}
    if not is_entered_by_system:  # otherwise the system restores the size
        assert shown.size() == size


def send_key(app, widget, kind, symbol, scan_code, virtual_key):
    no_modifier = Qt.KeyboardModifier.NoModifier
    app.sendEvent(widget, QKeyEvent(kind, symbol, no_modifier, scan_code, virtual_key, 0))


CYRILLIC_A = 0x410


@pytest.mark.slow
@pytest.mark.parametrize(
    ("pressed", "other", "released"),
    [
        ((CYRILLIC_A, 41, 0x6C1), (Key.Key_F, 29, 0x66), (CYRILLIC_A, 41, 0x6C1)),
        ((Key.Key_F, 41, 0x66), (Key.Key_Shift, 50, 0xFFE1), (CYRILLIC_A, 41, 0x6C1)),
        ((CYRILLIC_A, 1, 3), (Key.Key_G, 1, 5), (Key.Key_F, 1, 3)),
    ],
    ids=["Russian", "the layout changes meanwhile", "macOS"],
)
def test_fast_forward_ends_with_the_key_that_started_it(app, shown, pressed, other, released):
    fast = shown.actions_table["fast"]
    send_key(app, shown.network, QEvent.Type.ShortcutOverride, *pressed)
    fast.trigger()  # only a real keyboard lets Qt match the shortcut in another layout
    send_key(app, shown.network, QEvent.Type.ShortcutOverride, *other)
    send_key(app, shown.network, QEvent.Type.KeyRelease, *other)
    assert fast.isChecked()
    send_key(app, shown.network, QEvent.Type.KeyRelease, *released)
    assert not fast.isChecked()


@pytest.mark.slow
def test_fast_forward_ends_if_a_menu_gets_the_release_or_the_window_loses_the_focus(app, shown):
    fast = shown.actions_table["fast"]
    for interrupt in (
        lambda: QTest.keyRelease(shown.menus["Run"], Key.Key_F),
        lambda: app.sendEvent(shown, QEvent(QEvent.Type.WindowDeactivate)),
    ):
        QTest.keyPress(shown.windowHandle(), Key.Key_F)
        assert fast.isChecked()
        interrupt()
        assert not fast.isChecked()


@pytest.mark.slow
def test_shift_and_backspace_lose_a_message_unless_a_text_is_being_typed(shown):
    go_to(shown, 3)
    type_key(shown, "Tab")
    type_key(shown, "U")
    for key, is_lost in (("Shift+Backspace", False), ("Esc", False), ("Shift+Backspace", True)):
        type_key(shown, key)
        settled(shown.session)
        assert (len(shown.session.waiting) < 3) == is_lost, key
