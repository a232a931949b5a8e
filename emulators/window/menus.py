"""The menus of the window. The menu bar and the button "More" have the same ones.

No item appears, vanishes or moves while a window is open. Only the lists of a run's own devices,
message types and bookmarks follow the run, and each has a submenu to itself.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import QMenu, QMenuBar

from emulators.window.actions import Actions
from emulators.window.model.session import Session
from emulators.window.views.bookmark_menu import BookmarkMenu
from emulators.window.views.step_menus import FilterMenu, SpeedMenu
from emulators.window.widgets import theme as themes

_LINE = "-"
"""Stands for a separator."""


class _Group(NamedTuple):
    """A menu. An item is the id of an action, a submenu, or a function that creates one."""

    title: str
    items: tuple[str | _Group | Callable[[Session, Actions], QMenu | None], ...]


def _speed_menu(session: Session, actions: Actions) -> QMenu:
    return SpeedMenu(session)


def _filter_menu(session: Session, actions: Actions) -> QMenu:
    return FilterMenu(session, actions)


def _bookmark_menu(session: Session, actions: Actions) -> QMenu | None:
    return BookmarkMenu(session) if session.story is None else None


# fmt: off
_MENUS = (
    _Group("&File", ("open", "save", "picture", _LINE, "close")),
    _Group("&Edit", ("undo", "redo", _LINE, "bookmark", "unbookmark")),
    _Group("&Run", (
        "step", "back", "single", "single-back", _filter_menu, _LINE,
        "run", "fast", _speed_menu, _LINE,
        "restart", "new-seed",
    )),
    _Group("&Go", (
        "change", "change-back", "round", "next", _LINE,
        "turn", "turn-back", _bookmark_menu, _LINE,
        "start", "until", "end",
    )),
    _Group("&Act", (
        "device",
        _Group("Selected device", ("crash", "revive", "isolate")),
        _Group("Selected message", ("pick", "drop", "duplicate", "delay", "hold")), _LINE,
        "partition", "heal", "release", _LINE,
        "clients", "swap", _LINE,
        "type",
    )),
    _Group("&Why", ("why", "why-typed", "why-back", _LINE, "properties", "avoid", "explore")),
    _Group("&View", (
        "lecture", "present", "remote", _LINE,
        "side", "code",
        _Group("Lists", ("bottom", _LINE, "queue", "messages", "history", "output", "breakpoints")),
        _LINE,
        _Group("Diagrams", ("whole", "follow", "clocks", _LINE, "layout", "motion")),
        _Group("Theme", (*(f"theme-{name}" for name in themes.NAMES), _LINE, "theme")),
        _Group("Keyboard focus", ("panel", "panel-back")),
    )),
    _Group("&Help", ("controls",)),
)
# fmt: on


def add_menus(parent: QMenuBar | QMenu, session: Session, actions: Actions) -> dict[str, QMenu]:
    """Add all menus to a menu bar or to another menu, and return them by title."""
    menus = {}
    for group in _MENUS:
        menu = _create_menu(group, session, actions)
        if menu is not None:
            _attach(menu, parent)
            menus[group.title.replace("&", "")] = menu
    return menus


def _create_menu(group: _Group, session: Session, actions: Actions) -> QMenu | None:
    """Return the menu of a group, or None if this window has none of its actions."""
    menu = QMenu(group.title)
    for item in group.items:
        if item == _LINE:
            menu.addSeparator()  # Qt hides one that separates nothing
        elif isinstance(item, str):
            if actions[item].isVisible():
                menu.addAction(actions[item])
        else:
            create = partial(_create_menu, item) if isinstance(item, _Group) else item
            if (submenu := create(session, actions)) is not None:
                _attach(submenu, menu)
    return None if all(action.isSeparator() for action in menu.actions()) else menu


def _attach(menu: QMenu, parent: QMenuBar | QMenu) -> None:
    menu.setParent(parent, menu.windowFlags())
    menu.setAttribute(Qt.WidgetAttribute.WA_WindowPropagation)  # it takes the parent's font
    menu.setToolTipsVisible(True)  # the tooltip of a disabled item says why it is disabled
    menu.setAccessibleName(menu.title().replace("&", ""))
    parent.addMenu(menu)
