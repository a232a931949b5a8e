"""The context menu of messages in transit."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from PyQt6.QtWidgets import QMenu, QWidget

from emulators.properties import subjects
from emulators.window.model.session import Session
from emulators.window.model.snapshot import MessageInTransit
from emulators.window.views.menu_items import (
    add_item,
    add_note,
    add_submenu,
    create_menu,
    escape_ampersands,
)
from emulators.window.widgets.labels import shorten_label

_ACTION_TITLES = {
    "pick": "Deliver this message next",
    "drop": "Lose",
    "duplicate": "Duplicate",
    "delay": "Delay",
    "hold": "Hold back",
    "release": "Release",
}
_MAX_LISTED_MESSAGES = 12


def build_message_menu(
    session: Session, messages: Sequence[MessageInTransit], parent: QWidget
) -> QMenu:
    """Return a menu with the actions on a message, or with a submenu for each of several.

    A story is read-only, so there the menu is empty.
    """
    menu = create_menu(parent)
    if session.story is not None:
        return menu
    if len(messages) == 1:
        _add_message_actions(menu, session, messages[0].serial)
        return menu
    for message in messages[:_MAX_LISTED_MESSAGES]:
        title = shorten_label(f"{message.serial}: {message.text}")
        submenu = add_submenu(menu, escape_ampersands(title))
        _add_message_actions(submenu, session, message.serial)
    if len(messages) > _MAX_LISTED_MESSAGES:
        add_note(menu, f"and {len(messages) - _MAX_LISTED_MESSAGES} more")
    return menu


def _add_message_actions(menu: QMenu, session: Session, serial: int) -> None:
    """Add an item for each thing that the user can do with the message that has this number."""
    deliver = partial(session.request, "deliver", serial)
    add_item(menu, "Deliver now", deliver, session.find_refusal("deliver", serial))
    for kind, title in _ACTION_TITLES.items():
        act = partial(session.request, "act", kind, serial)
        add_item(menu, title, act, session.find_refusal(kind, serial))
    add_item(menu, "Why was it sent?", partial(session.ask, subjects.message(serial)))
