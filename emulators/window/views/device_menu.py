"""Menu of a device: what the run offers for it, and what the window can tell of it."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import QLabel, QMenu, QWidget, QWidgetAction

from emulators.properties import subjects
from emulators.visualization.description import DeviceView, RequestView
from emulators.visualization.device_menu import offers
from emulators.visualization.sentences import named
from emulators.visualization.why_questions.question_parser import subject_of_mark
from emulators.window.model.session import Session
from emulators.window.views.action_forms import PartitionForm, RequestForm, verb_of
from emulators.window.widgets.theme import short

_MOST_LISTED = 24
"""Devices in the menu of the network."""


def device_menu(session: Session, view: DeviceView, parent: QWidget) -> QMenu:
    """Return the menu of a device, headed by its name: requests, timeout, faults and questions."""
    menu, index = QMenu(parent), view.index
    menu.setFont(parent.font())
    name = named(index, session.names).text
    menu.setTitle(_plain(name))
    menu.addAction(_heading(name[:1].upper() + name[1:], session.theme.device(index), menu))
    if session.story is None and session.snapshot is not None:
        found = offers(session.snapshot.step, index)
        for number, offer in enumerate(found):
            if number and found[number - 1].request and not offer.request:
                menu.addSeparator()
            _add(menu, offer.title, partial(session.request, "act_as_typed", offer.line))
            if (request := offer.request) and request.fields:
                _add(menu, f"{verb_of(request)}…", partial(_ask, session, request, parent))
        menu.addSeparator()
        why = QMenu("Why", menu)
        why.setFont(parent.font())
        menu.addMenu(why)
        _add(why, "Where is it waiting?", partial(session.ask, subjects.device(index)))
        for mark in view.marks:
            _add(why, f"Why {mark.name}?", partial(session.ask, subject_of_mark(index, mark.name)))
    only = session.step_filter._replace(device=index)
    _add(menu, "Only its steps", partial(session.set_filter, only))
    return menu


def network_menu(session: Session, parent: QWidget) -> QMenu:
    """Return the menu of the whole network: the menu of each device, and a partition."""
    menu, snapshot = QMenu(parent), session.snapshot
    menu.setFont(parent.font())
    if snapshot is None:
        return menu
    for view in snapshot.devices[:_MOST_LISTED]:
        inner = device_menu(session, view, parent)
        inner.setParent(menu, inner.windowFlags())
        if view.index < 10:  # its digit opens it
            title, digit = inner.title(), str(view.index)
            inner.setTitle(title.replace(digit, f"&{digit}", 1))
        menu.addMenu(inner)
    if session.story is None:
        menu.addSeparator()
        _add(menu, "Partition…", lambda: PartitionForm(session, parent).open())
        if snapshot.step.network.splits:
            _add(menu, "Heal the network", partial(session.request, "act_as_typed", "heal"))
    return menu


def _ask(session: Session, request: RequestView, parent: QWidget) -> None:
    RequestForm(session, request, parent).open()


def _add(menu: QMenu, text: str, call: Callable[[], object]) -> None:
    menu.addAction(_plain(text), call)


def _plain(text: str) -> str:
    """Return a text as a menu has to get it to show it."""
    return short(text).replace("&", "&&")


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
