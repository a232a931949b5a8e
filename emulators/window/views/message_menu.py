"""Menu of messages in transit: what a user can do to each of them."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from PyQt6.QtWidgets import QMenu, QWidget

from emulators.properties import subjects
from emulators.window.model.session import Session
from emulators.window.model.snapshot import MessageInTransit
from emulators.window.views.device_menu import add_item
from emulators.window.widgets.theme import short

_ON_MESSAGES = (
    ("pick", "Deliver this message next"),
    ("drop", "Lose"),
    ("duplicate", "Duplicate"),
    ("delay", "Delay"),
    ("hold", "Hold back"),
    ("release", "Release"),
)
_MAX_LISTED = 12
"""So many messages have a menu each where several are at one place."""


def build_message_menu(
    session: Session, messages: Sequence[MessageInTransit], parent: QWidget
) -> QMenu:
    """Return the entries of the menu for messages, such as to drop one."""
    menu = QMenu(parent)
    menu.setFont(parent.font())
    if session.story is not None:
        return menu
    if len(messages) == 1:
        _fill(menu, session, messages[0].serial)
        return menu
    for message in messages[:_MAX_LISTED]:
        title = short(f"{message.serial}: {message.text}").replace("&", "&&")
        inner = QMenu(title, menu)
        inner.setFont(parent.font())
        menu.addMenu(inner)
        _fill(inner, session, message.serial)
    if len(messages) > _MAX_LISTED:
        rest = menu.addAction(f"and {len(messages) - _MAX_LISTED} more")
        assert rest is not None
        rest.setEnabled(False)
    return menu


def _fill(menu: QMenu, session: Session, serial: int) -> None:
    deliver = partial(session.request, "deliver", serial)
    add_item(menu, "Deliver now", deliver, session.find_refusal("deliver", serial))
    for kind, text in _ON_MESSAGES:
        act = partial(session.request, "act", kind, serial)
        add_item(menu, text, act, session.find_refusal(kind, serial))
    add_item(menu, "Why was it sent?", partial(session.ask, subjects.message(serial)))
