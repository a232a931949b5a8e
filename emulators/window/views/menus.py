"""The menus of the window. The menu bar and the button "More" have the same ones.

No item appears, vanishes or moves while a window is open. Only the lists of a run's own devices,
message types and bookmarks follow the run, and each has a submenu to itself.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import QMenu, QMenuBar

from emulators.window.actions import Actions
from emulators.window.model.session import Session
from emulators.window.views.bookmark_menu import BookmarkMenu
from emulators.window.views.step_menus import FilterMenu, SpeedMenu

_LINE = "-"
"""The menu item that stands for a separator line."""


class _MenuSpec(NamedTuple):
    """A menu's contents. An item is an action id, `_LINE`, or a submenu."""

    title: str
    items: tuple[str | _Submenu, ...]


_Submenu = _MenuSpec | Callable[[Session], QMenu | None]
"""A submenu is a fixed list of items, or a function that creates one that updates itself."""


def _create_bookmark_menu(session: Session) -> QMenu | None:
    """Create the list of bookmarks, or return None for a story, which has no such menu."""
    return BookmarkMenu(session) if session.story is None else None


# fmt: off
_MENUS = (
    _MenuSpec("&File", ("open", "save", "picture", _LINE, "close")),
    _MenuSpec("&Edit", ("undo", "redo", _LINE, "bookmark", "unbookmark")),
    _MenuSpec("&Run", (
        "step", "back", "single", "single-back", FilterMenu, _LINE,
        "run", "fast", SpeedMenu, _LINE,
        "restart", "new-seed",
    )),
    _MenuSpec("&Go", (
        "moment", "change", "change-back", "round", _LINE,
        "turn", "turn-back", _create_bookmark_menu, _LINE,
        "start", "until", "end",
    )),
    _MenuSpec("&Act", (
        "device",
        _MenuSpec("Selected device", ("crash", "revive", "isolate")),
        _MenuSpec("Selected message", ("pick", "drop", "duplicate", "delay", "hold")), _LINE,
        "partition", "heal", "release", _LINE,
        "clients", "swap", _LINE,
        "type",
    )),
    _MenuSpec("&Why", ("why", "why-typed", "why-back", _LINE, "properties", "avoid", "explore")),
    _MenuSpec("&View", (
        "lecture", "present", "remote", _LINE,
        "side", "code",
        _MenuSpec("Lists", (
            "bottom", _LINE, "queue", "messages", "history", "output", "breakpoints",
        )), _LINE,
        _MenuSpec("Diagrams", ("whole", "follow", "clocks")),
        "theme",
        _MenuSpec("Keyboard focus", ("panel", "panel-back")),
    )),
    _MenuSpec("&Help", ("controls",)),
)
# fmt: on


def add_menus(parent: QMenuBar | QMenu, session: Session, actions: Actions) -> dict[str, QMenu]:
    """Add all menus to a menu bar or to another menu, and return them by title."""
    menus = {}
    for spec in _MENUS:
        menu = _create_menu(spec, session, actions)
        if menu is not None:
            _attach_menu(menu, parent)
            menus[_remove_mnemonic(spec.title)] = menu
    return menus


def _create_menu(spec: _MenuSpec, session: Session, actions: Actions) -> QMenu | None:
    """Create a menu with its submenus, or return None if this window has none of its actions."""
    menu = QMenu(spec.title)
    for item in spec.items:
        if item == _LINE:
            menu.addSeparator()  # Qt hides one that separates nothing
        elif isinstance(item, str):
            if actions[item].isVisible():
                menu.addAction(actions[item])
        else:
            submenu = _create_submenu(item, session, actions)
            if submenu is not None:
                _attach_menu(submenu, menu)
    if all(action.isSeparator() for action in menu.actions()):
        return None
    return menu


def _create_submenu(item: _Submenu, session: Session, actions: Actions) -> QMenu | None:
    if isinstance(item, _MenuSpec):
        return _create_menu(item, session, actions)
    return item(session)


def _attach_menu(menu: QMenu, parent: QMenuBar | QMenu) -> None:
    menu.setParent(parent, menu.windowFlags())
    menu.setAttribute(Qt.WidgetAttribute.WA_WindowPropagation)  # inherit the parent's font
    menu.setToolTipsVisible(True)  # the tooltip of a disabled item says why it is disabled
    menu.setAccessibleName(_remove_mnemonic(menu.title()))
    parent.addMenu(menu)


def _remove_mnemonic(title: str) -> str:
    return title.replace("&", "")
