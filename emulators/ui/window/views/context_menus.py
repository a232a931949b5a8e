"""The context menus of a device, a link, messages in transit, and the whole network.

They have only the items that are possible at the current step.
"""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from functools import partial
from itertools import groupby

from PyQt6.QtWidgets import QMenu, QWidget

from emulators.engine.events.wording import format_action_title
from emulators.execution.properties import subjects
from emulators.support.base.device_names import capitalize_first
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import MessageInTransit
from emulators.ui.window.views.action_forms import PartitionForm, RequestForm
from emulators.ui.window.views.menu_items import (
    add_item,
    add_note,
    add_submenu,
    create_menu,
    escape_ampersands,
    format_menu_text,
)
from emulators.ui.window.widgets.labels import shorten_label
from emulators.views.visualization.description import NOBODY, DeviceView
from emulators.views.visualization.device_menu import (
    Offer,
    explain_missing_request,
    format_request_name,
    list_offers,
)
from emulators.views.visualization.partitions import Partition, are_in_different_groups
from emulators.views.visualization.sentences import name_device
from emulators.views.visualization.why_questions.question_parser import make_annotation_subject

_MAX_LISTED_DEVICES = 24
_MAX_LISTED_MESSAGES = 12
_NOTE_WIDTH = 50
_MESSAGE_ACTIONS = ("pick", "drop", "duplicate", "delay", "hold", "release")


def build_device_menu(session: Session, view: DeviceView, parent: QWidget) -> QMenu:
    """Return the menu of the device `view`: its name, the actions on it, and questions about it.

    A story is read-only, so there the menu only offers to filter the steps.
    """
    menu = create_menu(parent)
    name = name_device(view.index, session.names).text
    menu.setTitle(format_menu_text(name))
    _add_heading(menu, name)

    if session.story is None and session.snapshot is not None:
        step = session.snapshot.step
        offers = list_offers(step, view.index)
        if not view.flags and not any(offer.request for offer in offers):
            for line in textwrap.wrap(explain_missing_request(step, view.index) or "", _NOTE_WIDTH):
                add_note(menu, format_menu_text(line))
        for _, group in groupby(offers, key=lambda offer: offer.group):
            for offer in group:
                _add_offer(menu, session, offer, parent)
            menu.addSeparator()
        _add_why_menu(menu, session, view)

    is_followed = session.step_filter.device == view.index
    title = "Stop at all devices again" if is_followed else "Stop only at its messages"
    device = NOBODY if is_followed else view.index
    add_item(menu, title, partial(session.set_filter, session.step_filter._replace(device=device)))
    return menu


def _add_heading(menu: QMenu, text: str) -> None:
    add_note(menu, format_menu_text(capitalize_first(text)))
    menu.addSeparator()


def _add_offer(menu: QMenu, session: Session, offer: Offer, form_parent: QWidget) -> None:
    """Add the item for an action. A request with fields also gets one that opens its form."""
    if not offer.needs_values:
        add_item(menu, offer.title, partial(session.request, "act_as_typed", offer.line))
    request = offer.request
    if request is not None and request.fields:
        title = f"{format_request_name(request)}…"
        add_item(menu, title, lambda: RequestForm(session, request, form_parent).open())


def _add_why_menu(menu: QMenu, session: Session, device: DeviceView) -> None:
    why_menu = add_submenu(menu, "Why")
    device_subject = subjects.device(device.index)
    add_item(why_menu, "Where is it waiting?", partial(session.ask, device_subject))
    for annotation in device.marks:
        annotation_subject = make_annotation_subject(device.index, annotation.name)
        add_item(why_menu, f"Why “{annotation.name}”?", partial(session.ask, annotation_subject))


def build_link_menu(session: Session, link: tuple[int, int], parent: QWidget) -> QMenu:
    """Return the menu that cuts or restores a link, or heals the partition that it crosses."""
    assert session.snapshot is not None
    first, second = sorted(link)
    menu = create_menu(parent)
    names = [name_device(device, session.names).text for device in (first, second)]
    _add_heading(menu, " – ".join(names))

    splits = session.snapshot.step.network.splits
    toggle_cut = partial(session.request, "act_as_typed", f"cut {first} {second}")
    # A cut link is a partition of just its two ends.
    if any(sorted(split) == [(first,), (second,)] for split in splits):
        add_item(menu, "Restore the link", toggle_cut)
    elif any(are_in_different_groups(*link, Partition(split).group_indices) for split in splits):
        add_item(menu, "Heal the network", partial(session.request, "act_as_typed", "heal"))
    else:
        add_item(menu, "Cut the link", toggle_cut)
    return menu


def build_network_menu(session: Session, parent: QWidget) -> QMenu:
    """Return a menu with a submenu for each device, and the items for partitions."""
    menu = create_menu(parent)
    if session.snapshot is None:
        return menu

    for device in session.snapshot.devices[:_MAX_LISTED_DEVICES]:
        submenu = build_device_menu(session, device, parent)
        # The submenu has to be deleted with the menu. Without its flags, it would be no popup.
        submenu.setParent(menu, submenu.windowFlags())
        number = device.label
        if len(number) == 1:  # The ampersand makes this digit the key that opens the submenu.
            submenu.setTitle(submenu.title().replace(number, f"&{number}", 1))
        menu.addMenu(submenu)

    menu.addSeparator()
    if not session.find_refusal("partition"):
        add_item(menu, "Partition…", lambda: PartitionForm(session, parent).open())
    if not session.find_refusal("heal"):
        add_item(menu, "Heal the network", partial(session.request, "act_as_typed", "heal"))
    return menu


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
    for kind in _MESSAGE_ACTIONS:
        if not session.find_refusal(kind, serial):
            request = ("deliver",) if kind == "pick" else ("act", kind)
            add_item(menu, format_action_title(kind), partial(session.request, *request, serial))
    add_item(menu, "Why was it sent?", partial(session.ask, subjects.message(serial)))
