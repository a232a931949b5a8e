"""Menu of a device: what the run offers for it, and what the window can tell of it."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from itertools import groupby

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QPalette
from PyQt6.QtWidgets import QLabel, QMenu, QWidget, QWidgetAction

from emulators.properties import subjects
from emulators.visualization.description import DeviceView, RequestView
from emulators.visualization.device_menu import Offer, list_offers
from emulators.visualization.sentences import name_device
from emulators.visualization.why_questions.question_parser import make_mark_subject
from emulators.window.model.session import Session
from emulators.window.views.action_forms import PartitionForm, RequestForm, verb_of
from emulators.window.widgets.theme import as_tooltip, short

_MOST_LISTED = 24
"""Devices in the menu of the network."""


def build_device_menu(session: Session, view: DeviceView, parent: QWidget) -> QMenu:
    """Return the menu of a device, headed by its name: requests, timeout, faults and questions."""
    menu, index = QMenu(parent), view.index
    menu.setFont(parent.font())
    name = name_device(index, session.names).text
    menu.setTitle(_plain(name))
    menu.addAction(_heading(name[:1].upper() + name[1:], session.theme.device(index), menu))
    if session.story is None and session.snapshot is not None:
        for _, group in groupby(
            list_offers(session.snapshot.step, index), lambda offer: offer.group
        ):
            for offer in group:
                _add_offer(menu, session, offer, parent)
            menu.addSeparator()
        why = QMenu("Why", menu)
        why.setFont(parent.font())
        menu.addMenu(why)
        add_item(why, "Where is it waiting?", partial(session.ask, subjects.device(index)))
        for mark in view.marks:
            ask = partial(session.ask, make_mark_subject(index, mark.name))
            add_item(why, f"Why “{mark.name}”?", ask)
    only = session.step_filter._replace(device=index)
    add_item(menu, "Stop only at its messages", partial(session.set_filter, only))
    return menu


def _add_offer(menu: QMenu, session: Session, offer: Offer, parent: QWidget) -> None:
    """Add an offer, and for a request with values the item that asks for others."""
    add_item(menu, offer.title, partial(session.request, "act_as_typed", offer.line), offer.refusal)
    if offer.request is not None and offer.request.fields:
        ask = partial(_ask, session, offer.request, parent)
        add_item(menu, f"{verb_of(offer.request)}…", ask, offer.form_refusal)


def network_menu(session: Session, parent: QWidget) -> QMenu:
    """Return the menu of the whole network: the menu of each device, and a partition."""
    menu, snapshot = QMenu(parent), session.snapshot
    menu.setFont(parent.font())
    if snapshot is None:
        return menu
    for view in snapshot.devices[:_MOST_LISTED]:
        inner = build_device_menu(session, view, parent)
        inner.setParent(menu, inner.windowFlags())
        if view.index < 10:  # its digit opens it
            title, digit = inner.title(), str(view.index)
            inner.setTitle(title.replace(digit, f"&{digit}", 1))
        menu.addMenu(inner)
    if session.story is None:
        menu.addSeparator()
        open_form = partial(_open_partition_form, session, parent)
        add_item(menu, "Partition…", open_form, session.find_refusal("partition"))
        heal = partial(session.request, "act_as_typed", "heal")
        add_item(menu, "Heal the network", heal, session.find_refusal("heal"))
    return menu


def _open_partition_form(session: Session, parent: QWidget) -> None:
    PartitionForm(session, parent).open()


def _ask(session: Session, request: RequestView, parent: QWidget) -> None:
    RequestForm(session, request, parent).open()


def add_item(menu: QMenu, text: str, call: Callable[[], object], refusal: str = "") -> None:
    """Add an item to a menu. With a `refusal` it is disabled, and shows that reason beside it."""
    title = f"{_plain(text)}  ({_plain(refusal)})" if refusal else _plain(text)
    action = menu.addAction(title, call)
    assert action is not None
    if refusal:
        action.setEnabled(False)
        action.setToolTip(as_tooltip(refusal))
        menu.setToolTipsVisible(True)
        # The reason is meant to be read, which the usual color of disabled text does not allow.
        colors = menu.palette()
        for role in (QPalette.ColorRole.Text, QPalette.ColorRole.WindowText):
            colors.setColor(QPalette.ColorGroup.Disabled, role, colors.placeholderText().color())
        menu.setPalette(colors)


def _plain(text: str) -> str:
    """Return a text as a menu has to get it to show it."""
    return short(" ".join(text.split())).replace("&", "&&")


def _heading(text: str, ink: str, menu: QMenu) -> QWidgetAction:
    label, font = QLabel(short(text)), menu.font()
    font.setBold(True)
    label.setTextFormat(Qt.TextFormat.PlainText)
    label.setStyleSheet(f"color: {ink}; padding: 4px 10px")
    label.setFont(font)
    heading = QWidgetAction(menu)
    heading.setDefaultWidget(label)
    heading.setEnabled(False)
    return heading
