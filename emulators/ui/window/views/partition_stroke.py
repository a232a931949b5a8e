"""Turns a line that the user draws through the network into a partition."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.engine.events.event_text import format_groups
from emulators.ui.window.model.session import Session
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.network.device_picture import DevicePicture
from emulators.views.visualization.network.partition_gesture import (
    MIN_STROKE_LENGTH,
    Stroke,
    draw_preview,
)
from emulators.views.visualization.partitions import Partition, combine_splits
from emulators.views.visualization.shapes import Box, Point


class PartitionStroke:
    """A line through the picture of the current step, and the partition that it would cause."""

    def __init__(self, session: Session, picture: DevicePicture, points: list[Point]) -> None:
        assert session.snapshot is not None
        self._session = session
        self._step = session.snapshot.step
        self._centers = picture.centers
        self._stroke = Stroke(points)
        self._groups = self._stroke.split_devices(
            picture.centers, picture.radius, self._step.clients
        )

    def draw_preview(self, frame: Box) -> Sequence[Shape]:
        """Return the shapes that show the stroke and name its partition, within `frame`."""
        partition = self._compute_new_partition()
        if not partition:
            return draw_preview(self._stroke, Partition(), self._centers, "no partition", frame)
        device_labels = [device.label for device in self._step.devices]
        name = partition.format_name(device_labels)
        return draw_preview(self._stroke, partition, self._centers, name, frame)

    def apply(self) -> None:
        """Partition the network, or tell the user if a deliberate stroke has no effect."""
        if self._compute_new_partition() is not None:
            self._session.request("act_as_typed", f"partition {format_groups(self._groups)}")
        elif self._stroke.length >= MIN_STROKE_LENGTH:
            self._session.noted.emit(
                "That line does not separate any more devices. "
                "Draw a line between the devices, or a loop around some"
            )

    def _compute_new_partition(self) -> Partition | None:
        """Return the partition after the stroke, or None if it separates no further devices."""
        if not self._groups:
            return None
        device_count = len(self._centers)
        old_splits = self._step.network.splits
        new_split = tuple(tuple(group) for group in self._groups)
        old_partition = combine_splits(old_splits, device_count)
        new_partition = combine_splits((*old_splits, new_split), device_count)
        return None if new_partition == old_partition else new_partition
