"""Exports a captioned run as the pages of a PDF or the frames of a GIF.

The slides are painted by the views of the main window, in a widget that never appears on screen.
Each caption and each answer gets a slide. A run without captions gets a selection of its steps.
"""

from __future__ import annotations

import io
from collections.abc import Iterable, Iterator
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from PyQt6.QtCore import QBuffer, QCoreApplication, QEvent, QMarginsF, QPoint, QSize, QSizeF, Qt
from PyQt6.QtGui import QImage, QPageSize, QPainter, QPdfWriter, qBlue, qGreen, qRed
from PyQt6.QtWidgets import QHBoxLayout, QVBoxLayout, QWidget

from emulators.support.base.files import write_atomically
from emulators.support.base.usage_error import UsageError, reporting_write_errors
from emulators.support.bootstrap.dependencies import install_group
from emulators.support.bootstrap.required_packages import SetupError
from emulators.ui.window.legend import LegendLabel
from emulators.ui.window.model.session import Session
from emulators.ui.window.views.header import Header
from emulators.ui.window.views.headline import Headline
from emulators.ui.window.views.network_view import NetworkView
from emulators.ui.window.views.pictures import EQUAL_WIDTHS, WIDE_NETWORK_WIDTHS, Pictures
from emulators.ui.window.views.spacetime_view import SpaceTimeView
from emulators.ui.window.views.strips import FailureStrip
from emulators.ui.window.widgets.font_coverage import capture_painted_text, format_font_warning
from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE, resize_font
from emulators.ui.window.widgets.indexed_image import get_pixel_bytes, reduce_colors
from emulators.ui.window.widgets.theme import MARGIN, PRESENTATION_FONT_SCALE, build_palette
from emulators.views.visualization.description import Step
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.story import Story

SLIDE_SIZE = QSize(1280, 720)
_DOTS_PER_INCH = 96
_MAX_UNCAPTIONED_SLIDES = 30
_RESERVED_SLIDES = 3
"""A run without captions always has slides for its first step, its last step and its failure."""
_LAYOUT_PASSES = 3
"""Laying out a widget can change its size hint, and so request another layout of its parent."""

# How long a frame of a GIF is shown.
_FRAME_BASE_MS = 1200
_FRAME_MS_PER_CHARACTER = 35
_PAUSE_BEFORE_LOOP_MS = 2000


def write_slides(story: Story, path: Path, theme: str = "light") -> str:
    """Write the slides of a story as PDF or GIF. Return a warning, or an empty string.

    Raises `UsageError` if the file cannot be written.
    """
    with closing(Slide(story, theme)) as slide:
        slide.deleteLater()  # this takes effect only when control returns to the event loop
        is_gif = path.suffix.lower() == ".gif"
        content = _render_gif(slide) if is_gif else _render_pdf(slide, story)
        painted_text = "".join(capture_painted_text(slide) for _ in slide.show_each())
    with reporting_write_errors(path):
        write_atomically(path, content)

    warnings = [format_font_warning(path.name, painted_text)]
    if not story.captions:
        slide_count = len(_list_slide_steps(story))
        warnings.append(
            f"the run has no bookmarks, so {path.name} shows {slide_count} of its steps, "
            "from the first to the last; bookmark steps to choose them yourself"
        )
    return join_warnings(warnings)


def join_warnings(warnings: Iterable[str]) -> str:
    """Join the warnings about an exported file into one sentence, skipping empty ones."""
    return "; also, ".join(warning for warning in warnings if warning)


def _render_pdf(slide: Slide, story: Story) -> bytes:
    """Return a PDF with one page for each slide."""
    buffer = QBuffer()
    buffer.open(QBuffer.OpenModeFlag.WriteOnly)
    writer = QPdfWriter(buffer)
    writer.setTitle(f"{story.title}: {story.about}")
    writer.setResolution(_DOTS_PER_INCH)
    writer.setPageSize(QPageSize(QSizeF(SLIDE_SIZE) / _DOTS_PER_INCH, QPageSize.Unit.Inch))
    writer.setPageMargins(QMarginsF())
    with QPainter(writer) as painter:
        for page_index, _ in enumerate(slide.show_each()):
            if page_index > 0:
                writer.newPage()
            slide.render(painter, QPoint())
    return buffer.data().data()


def _render_gif(slide: Slide) -> bytes:
    """Return a looping GIF in which each slide stays long enough to be read."""
    install_gif_support()
    from PIL import Image

    frames = []
    durations = []
    for text in slide.show_each():
        image = QImage(SLIDE_SIZE, QImage.Format.Format_RGB32)
        slide.render(image)
        indexed_image = reduce_colors(image)
        frame = Image.frombytes(
            "P", (image.width(), image.height()), get_pixel_bytes(indexed_image)
        )
        colors = indexed_image.colorTable()
        frame.putpalette(b"".join(bytes([qRed(rgb), qGreen(rgb), qBlue(rgb)]) for rgb in colors))
        frames.append(frame)
        durations.append(_FRAME_BASE_MS + _FRAME_MS_PER_CHARACTER * len(text))
    durations[-1] += _PAUSE_BEFORE_LOOP_MS

    buffer = io.BytesIO()
    first_frame, *later_frames = frames
    first_frame.save(
        buffer, "GIF", save_all=True, append_images=later_frames, duration=durations, loop=0
    )
    return buffer.getvalue()


def install_gif_support() -> None:
    """Install the package that writes GIFs if it is missing. Raises `UsageError` if that fails."""
    try:
        # Without `restarted`, the installer may restart the command, which would close the window.
        install_group("animations", restarted=True)
    except SetupError as error:
        raise UsageError(str(error)) from None


# -- laying out a slide


class _Crowding(NamedTuple):
    """How short of space the network diagram is, summed over all slides. Less is better."""

    fold_count: int
    crowded_slide_count: int


class Slide(QWidget):
    """An off-screen widget that shows one step of a story in large type, without any controls."""

    def __init__(self, story: Story, theme: str) -> None:
        super().__init__()
        session = Session(story, theme=theme)
        session.set_presentation(True)
        self.session = session
        self._story = story
        self.setAttribute(Qt.WidgetAttribute.WA_DontShowOnScreen)
        self.setAttribute(Qt.WidgetAttribute.WA_QuitOnClose, False)
        self.setPalette(build_palette(session.theme))
        self.setFont(resize_font(self.font(), MIN_LEGIBLE_SIZE * PRESENTATION_FONT_SCALE))
        self.resize(SLIDE_SIZE)

        self.headline = Headline(session)
        self.legend = LegendLabel()
        self.legend.setFont(resize_font(self.font(), MIN_LEGIBLE_SIZE))
        self.network = NetworkView(session)
        self.spacetime = SpaceTimeView(session)
        self.pictures = Pictures(session, self.network, self.spacetime)
        self.pictures.hide_grip()
        self._lay_out()
        self.show()
        self._widen_network_if_crowded()

    def _lay_out(self) -> None:
        pictures_row = QHBoxLayout()
        pictures_row.setContentsMargins(MARGIN, 2, MARGIN, 0)
        pictures_row.addWidget(self.pictures)

        layout = QVBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, MARGIN)
        layout.setSpacing(0)
        layout.setSizeConstraint(QVBoxLayout.SizeConstraint.SetNoConstraint)
        layout.addWidget(Header(self.session))
        layout.addWidget(self.headline)
        layout.addWidget(FailureStrip(self.session))
        layout.addLayout(pictures_row, stretch=1)
        layout.addWidget(self.legend)

    def _widen_network_if_crowded(self) -> None:
        """Give the network diagram more width on all slides, if that makes it less crowded."""
        original_crowding = self._measure_crowding()
        if original_crowding.crowded_slide_count == 0:
            return
        self.pictures.share_width(WIDE_NETWORK_WIDTHS)
        if self._measure_crowding() >= original_crowding:
            self.pictures.share_width(EQUAL_WIDTHS)

    def _measure_crowding(self) -> _Crowding:
        """Go through all slides, and measure how much the network diagram has to leave out."""
        fold_count = 0
        crowded_slide_count = 0
        for _ in self.show_each():
            if self.network.picture and self.network.is_crowded:
                fold_count += self.network.picture.folded
                crowded_slide_count += 1
        return _Crowding(fold_count, crowded_slide_count)

    def show_each(self) -> Iterator[str]:
        """Show the slides one after another, and yield the text of each while it is shown."""
        session = self.session
        previous_number = None
        for step_number in _list_slide_steps(self._story):
            if step_number == previous_number:
                session.step()  # reveals the answer, or the next caption of the same step
            else:
                session.request("go_to", step_number)
            previous_number = step_number
            _process_pending_updates()

            assert session.snapshot is not None
            step = session.snapshot.step
            self.legend.show_devices(step.devices)
            _process_pending_updates()
            yield to_plain_text(step.sentence) + self.headline.caption


def _process_pending_updates() -> None:
    """Deliver queued signals and update the layouts, without handling any input from the user."""
    QCoreApplication.sendPostedEvents(None, QEvent.Type.MetaCall.value)
    for _ in range(_LAYOUT_PASSES):
        QCoreApplication.sendPostedEvents(None, QEvent.Type.LayoutRequest.value)


# -- choosing the steps


def _list_slide_steps(story: Story) -> list[int]:
    """Return the step number of each slide. A question and its answer have one slide each."""
    if not story.captions:
        return _choose_representative_steps(story)
    step_numbers = []
    for caption in story.captions:
        step_numbers.append(caption.step)
        if caption.answer:
            step_numbers.append(caption.step)
    return step_numbers


def _choose_representative_steps(story: Story) -> list[int]:
    """Return the numbers of a few steps that summarize a run without captions.

    Key moments get up to half of the slides. The rest go to steps that change an annotation.
    """
    first_step, *later_steps = story.steps
    slide_budget = _MAX_UNCAPTIONED_SLIDES - _RESERVED_SLIDES
    key_steps = [step for step in later_steps if step.is_key_moment]
    steps = _sample_evenly(key_steps, slide_budget // 2)

    annotation_steps = [step for step in later_steps if step.changes_mark]
    # If no step changes an annotation, sample from all steps instead.
    steps += _sample_evenly(annotation_steps or later_steps, slide_budget - len(steps))

    steps += [first_step, story.steps[-1]]
    failure_step = next((step for step in later_steps if step.is_focused), None)
    if failure_step is not None:
        steps.append(failure_step)
    return sorted({step.number for step in steps})


def _sample_evenly(steps: list[Step], limit: int) -> list[Step]:
    """Return at most `limit` of the steps, evenly spaced."""
    stride = len(steps) // limit + 1
    return steps[::stride]
