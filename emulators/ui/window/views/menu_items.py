"""Creates menus and their items for texts that come from the run, and so may contain anything."""

from __future__ import annotations

from collections.abc import Callable

from PyQt6.QtWidgets import QMenu, QWidget

from emulators.ui.window.widgets.labels import shorten_label


def create_menu(parent: QWidget, title: str = "") -> QMenu:
    """Return an empty menu in the font of its parent, which a menu does not inherit by itself."""
    menu = QMenu(title, parent)
    menu.setFont(parent.font())
    return menu


def add_submenu(menu: QMenu, title: str) -> QMenu:
    """Add an empty submenu to a menu, and return it."""
    submenu = create_menu(menu, title)
    menu.addMenu(submenu)
    return submenu


def add_item(menu: QMenu, text: str, callback: Callable[[], object]) -> None:
    """Add an item to a menu."""
    menu.addAction(format_menu_text(text), callback)


def add_note(menu: QMenu, text: str) -> None:
    """Add an item that only informs, and cannot be chosen."""
    action = menu.addAction(text)
    assert action is not None
    action.setEnabled(False)


def format_menu_text(text: str) -> str:
    """Return a text as a single short line that a menu shows literally."""
    single_line = " ".join(text.split())
    return escape_ampersands(shorten_label(single_line))


def escape_ampersands(text: str) -> str:
    """Double each ``&``, which Qt would otherwise take for the marker of a shortcut letter."""
    return text.replace("&", "&&")
