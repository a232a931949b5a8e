"""Compares what a view looks like with a stored picture, with a tolerance for other letters.

``--snapshot-update`` rewrites a stored picture only if it differs by more than that.
"""

import pytest
from PyQt6.QtCore import QSize, Qt
from PyQt6.QtGui import QFont, QFontDatabase, QImage
from syrupy.extensions.image import PNGImageSnapshotExtension

FAMILY = "DejaVu Sans"
SHRUNK = QSize(160, 100)
LARGE = 48
"""A difference of a colour in a spot that everybody sees."""
MOST_LARGE = 0.02
MOST_ON_AVERAGE = 2.5


def set_font(view):
    """Use the letters of the stored pictures, or skip where they are not installed."""
    if FAMILY not in QFontDatabase.families():
        pytest.skip(f"the font {FAMILY} of the stored pictures is missing, as on Windows")
    font = QFont(FAMILY)
    font.setPixelSize(14)
    view.setFont(font)


def differences(one, other):
    """Return how much two pictures differ on average, and the share of spots that differ a lot."""
    spots = []
    for image in (one, other):
        small = image.scaled(
            SHRUNK, Qt.AspectRatioMode.IgnoreAspectRatio, Qt.TransformationMode.SmoothTransformation
        ).convertToFormat(QImage.Format.Format_RGB888)
        bits = small.constBits()
        bits.setsize(small.sizeInBytes())
        spots.append(bytes(bits))
    apart = [abs(a - b) for a, b in zip(*spots, strict=True)]
    return sum(apart) / len(apart), sum(value > LARGE for value in apart) / len(apart)


def photograph(view, folder):
    """Return what a view looks like as a PNG, and leave that in the folder for a person to see."""
    file = folder / "actual.png"
    assert view.grab().save(str(file))
    return file.read_bytes()


class SimilarPicture(PNGImageSnapshotExtension):
    """A stored picture, which matches any picture that looks nearly the same."""

    def matches(self, *, serialized_data, snapshot_data):
        return describe_mismatch(serialized_data, snapshot_data) is None

    def diff_lines(self, serialized_data, snapshot_data):
        yield f"actual.png in tmp_path {describe_mismatch(serialized_data, snapshot_data)}"


def describe_mismatch(actual_png, stored_png):
    """Say how two pictures differ, or return None if that is within the tolerance."""
    actual = QImage.fromData(actual_png)
    stored = QImage.fromData(stored_png or b"")
    if actual.size() != stored.size():
        return f"has the size {actual.size()}, not {stored.size()}"
    average, large = differences(actual, stored)
    if average > MOST_ON_AVERAGE or large > MOST_LARGE:
        return f"differs by {average:.1f} on average, and {large:.1%} of it a lot"
    return None
