"""Creates menus and their items for texts that come from the run, and so may contain anything."""

from __future__ import annotations

from collections.abc import Callable

from PyQt6.QtGui import QPalette
from PyQt6.QtWidgets import QMenu, QWidget

from emulators.window.widgets.labels import shorten_label, to_tooltip_html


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


def add_item(menu: QMenu, text: str, callback: Callable[[], object], refusal: str = "") -> None:
    """Add an item to a menu. With a `refusal`, the item is disabled and gives that reason."""
    title = format_menu_text(text)
    if refusal:
        title += f"  ({format_menu_text(refusal)})"
    action = menu.addAction(title, callback)
    assert action is not None
    if refusal:
        action.setEnabled(False)
        action.setToolTip(to_tooltip_html(refusal))
        menu.setToolTipsVisible(True)
        _make_disabled_items_legible(menu)


def add_note(menu: QMenu, text: str) -> None:
    """Add an item that only informs, and cannot be chosen."""
    action = menu.addAction(text)
    assert action is not None
    action.setEnabled(False)


def _make_disabled_items_legible(menu: QMenu) -> None:
    """Give disabled items more contrast than usual, because their reasons are meant to be read."""
    palette = menu.palette()
    legible_color = palette.placeholderText().color()
    for role in (QPalette.ColorRole.Text, QPalette.ColorRole.WindowText):
        palette.setColor(QPalette.ColorGroup.Disabled, role, legible_color)
    menu.setPalette(palette)


def format_menu_text(text: str) -> str:
    """Return a text as a single short line that a menu shows literally."""
    single_line = " ".join(text.split())
    return escape_ampersands(shorten_label(single_line))


def escape_ampersands(text: str) -> str:
    """Double each ``&``, which Qt would otherwise take for the marker of a shortcut letter."""
    return text.replace("&", "&&")
