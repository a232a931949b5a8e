"""Finds what is at a point of the network picture: a device, messages, an annotation or a link."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple

from emulators.ui.window.model.answers import Question
from emulators.ui.window.model.session import NO_MESSAGE, NO_SELECTION, Session
from emulators.ui.window.model.snapshot import MessageInTransit
from emulators.views.visualization.network.changed_attributes import find_attribute_line
from emulators.views.visualization.network.device_picture import DevicePicture
from emulators.views.visualization.network.layout_canvas import Piece
from emulators.views.visualization.shapes import Box, Point
from emulators.views.visualization.why_questions.question_parser import (
    make_annotation_subject,
    make_line_subject,
)

_POINTER_SIZE = 0.3
"""The side, in em, of the square around the mouse pointer that has to touch a piece."""


class NetworkTarget(NamedTuple):
    """What a click or a menu applies to: a device, some messages in transit, a link, or none."""

    device: int = NO_SELECTION
    messages: Sequence[MessageInTransit] = ()
    link: tuple[int, int] | None = None

    @property
    def is_device(self) -> bool:
        """Whether the target is a device."""
        return self.device != NO_SELECTION


def get_message_serial(session: Session, piece: Piece) -> int:
    """Return the number of the message that a piece of the picture shows, or `NO_MESSAGE`."""
    if 0 <= piece.row < len(session.events):
        return session.events[piece.row].message
    return NO_MESSAGE


class NetworkHitTest:
    """Tells what is at one `point` of a picture. `pieces` are in the order of painting."""

    def __init__(
        self, session: Session, picture: DevicePicture, pieces: Sequence[Piece], point: Point
    ) -> None:
        self._session = session
        self._picture = picture
        self._point = point
        pointer_box = Box.around(point, _POINTER_SIZE, _POINTER_SIZE)
        self._pieces = [
            piece
            for piece in reversed(pieces)
            if piece.box is not None and piece.box.overlaps(pointer_box)
        ]
        """The pieces under the pointer, the foremost first."""

    def is_on_heal_button(self) -> bool:
        """Return whether the point is on the button that ends a partition."""
        button = self._picture.heal
        return button is not None and button.contains(self._point)

    def find_target(self) -> NetworkTarget:
        """Return the device, the messages in transit or the link at the point."""
        device_pieces = [piece for piece in self._pieces if piece.device != NO_SELECTION]
        # A message that passes over the disc of a device does not take that device's clicks.
        for piece in device_pieces:
            if piece.box is not None and math.dist(self._point, piece.at) < piece.box.width / 2:
                return NetworkTarget(piece.device)
        in_transit = {message.serial: message for message in self._session.waiting}
        messages = [in_transit[serial] for serial in self._list_serials() if serial in in_transit]
        if messages:
            return NetworkTarget(messages=messages)
        if device_pieces:
            return NetworkTarget(device_pieces[0].device)
        # In a table, a device's whole row stands for it, except for what has its own click.
        if self._picture.find_annotation_at(self._point) is not None or self.is_on_heal_button():
            return NetworkTarget()
        link = self._picture.find_channel_at(self._point)
        if link is not None and self._session.story is None:  # A story is read-only.
            return NetworkTarget(link=link)
        return NetworkTarget(self._picture.find_row_at(self._point))

    def _list_serials(self) -> list[int]:
        """Return the numbers of the messages at the point, each once and the foremost first."""
        serials = dict.fromkeys(get_message_serial(self._session, piece) for piece in self._pieces)
        return [serial for serial in serials if serial != NO_MESSAGE]

    def find_annotation_owner(self) -> int:
        """Return the index of the device whose annotation is at the point, or `NO_SELECTION`."""
        annotation = self._picture.find_annotation_at(self._point)
        if annotation is None:
            return NO_SELECTION
        device_index, _ = annotation
        return device_index

    def find_question(self) -> Question:
        """Return what a click at the point would ask "why" about, or None if there is nothing.

        For a message, this is its number. For a device's annotation, it is the attribute that the
        annotation shows, or else the annotation itself.
        """
        if self._session.story is not None:  # A story has no program that could answer.
            return None
        if self._pieces:
            serials = self._list_serials()
            return serials[0] if serials else None

        annotation = self._picture.find_annotation_at(self._point)
        if annotation is None:
            return None
        device_index, annotation_name = annotation
        device = self._session.get_device(device_index)
        if device is None:
            return None
        state_line = find_attribute_line(device, annotation_name)
        if state_line is None:
            return make_annotation_subject(device_index, annotation_name)
        return make_line_subject(device, state_line)
