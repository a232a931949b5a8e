"""The menu bar of the window. It has what a class needs, and "All keys" lists every action.

No item appears, vanishes or moves while a window is open. Only the list of bookmarks follows the
run, and it has a submenu to itself.
"""

from __future__ import annotations

from functools import partial

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QAction
from PyQt6.QtWidgets import QMenu, QMenuBar

from emulators.ui.window.actions import Actions
from emulators.ui.window.model.playback import CLOCK_SPEEDS, STEP_SPEEDS, PlaySpeed
from emulators.ui.window.model.session import Session
from emulators.ui.window.views.bookmark_menu import BookmarkMenu

# An item of a menu is one of these, or the id of an action.
_LINE = "-"
_SPEEDS = "the submenu of speeds"
_BOOKMARKS = "the submenu of bookmarks"

# fmt: off
_ITEMS_BY_MENU = {
    "&File": ("open", "save", "picture", _LINE, "close"),
    "&Edit": ("undo", "redo", _LINE, "bookmark", "unbookmark"),
    "&Run": (
        "step", "back", "single", "single-back", _LINE,
        "run", "fast", _SPEEDS, _LINE,
        "restart", "new-seed",
    ),
    "&Go": ("moment", "round", "until", "end", _LINE, "turn", "turn-back", _BOOKMARKS),
    "&Act": (
        "device", "pick", "partition", "heal", "release", _LINE,
        "clients", "swap", _LINE,
        "type",
    ),
    "&Why": ("why", "avoid", "explore"),
    "&View": (
        "lecture", "present", "remote", _LINE,
        "side", "code", "queue", "bottom", _LINE,
        "whole", "clocks", "theme",
    ),
    "&Help": ("controls",),
}
# fmt: on


def add_menus(menu_bar: QMenuBar, session: Session, actions: Actions) -> dict[str, QMenu]:
    """Add the menus of which this window has any actions, and return them by title."""
    menus = {}
    for title, items in _ITEMS_BY_MENU.items():
        menu = QMenu(title)
        for item in items:
            if item == _LINE:
                menu.addSeparator()  # Qt hides one that separates nothing
            elif item == _SPEEDS:
                _attach_menu(SpeedMenu(session), menu)
            elif item == _BOOKMARKS:
                if session.story is None:
                    _attach_menu(BookmarkMenu(session), menu)
            elif actions[item].isVisible():
                menu.addAction(actions[item])
        if not all(action.isSeparator() for action in menu.actions()):
            _attach_menu(menu, menu_bar)
            menus[_remove_mnemonic(title)] = menu
    return menus


def _attach_menu(menu: QMenu, parent: QMenuBar | QMenu) -> None:
    menu.setParent(parent, menu.windowFlags())
    menu.setAttribute(Qt.WidgetAttribute.WA_WindowPropagation)  # inherit the parent's font
    menu.setToolTipsVisible(True)  # the tooltip of a disabled item says why it is disabled
    menu.setAccessibleName(_remove_mnemonic(menu.title()))
    parent.addMenu(menu)


def _remove_mnemonic(title: str) -> str:
    return title.replace("&", "")


class SpeedMenu(QMenu):
    """Lists the speeds of Play: first in steps per second, and then in simulated time."""

    def __init__(self, session: Session) -> None:
        super().__init__("Speed")
        self._playback = session.playback
        self._items: dict[PlaySpeed, QAction] = {}
        for speeds in (STEP_SPEEDS, CLOCK_SPEEDS):
            self.addSeparator()
            for speed in speeds:
                set_speed = partial(session.set_speed, speed.value, speed.follows_clock)
                item = self.addAction(speed.description, set_speed)
                assert item is not None
                item.setCheckable(True)
                self._items[speed] = item
        self.aboutToShow.connect(self._update_items)

    def _update_items(self) -> None:
        refusal = "This run has no simulated time that Play could follow"
        for speed, item in self._items.items():
            is_available = self._playback.has_clock or not speed.follows_clock
            item.setChecked(speed == self._playback.speed)
            item.setEnabled(is_available)
            item.setToolTip("" if is_available else refusal)
