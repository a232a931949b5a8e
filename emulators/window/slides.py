"""Slides of a story: its captioned steps as the pages of a PDF, or the frames of a GIF."""

from __future__ import annotations

import io
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from PyQt6.QtCore import QBuffer, QCoreApplication, QEvent, QMarginsF, QPoint, QSize, QSizeF, Qt
from PyQt6.QtGui import QImage, QPageSize, QPainter, QPdfWriter
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QVBoxLayout, QWidget

from emulators.base.files import write_atomically
from emulators.base.usage_error import UsageError
from emulators.bootstrap.dependencies import install_group
from emulators.bootstrap.required_packages import SetupError
from emulators.visualization.description import Step
from emulators.visualization.sentences import to_plain_text
from emulators.visualization.story import Story
from emulators.window.model.session import Session
from emulators.window.views.header import Header
from emulators.window.views.headline import Headline
from emulators.window.views.network_view import NetworkView
from emulators.window.views.pictures import EQUAL_WIDTHS, WIDE_NETWORK_WIDTHS, Pictures
from emulators.window.views.spacetime_view import SpaceTimeView
from emulators.window.views.strips import FailureStrip
from emulators.window.widgets.font_coverage import font_warning, text_painted_by
from emulators.window.widgets.indexed_image import bytes_of, in_few_colors
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN, PRESENTATION, palette, sized

SIZE = QSize(1280, 720)
MOST_UNCAPTIONED = 30
"""Slides of a run without captions."""
_DOTS_PER_INCH = 96
_GLANCE, _PER_CHARACTER, _BEFORE_REPEATING = 1200, 35, 2000
"""Milliseconds for which a frame is shown: for its picture, for its words, and for the last."""


class Slide(QWidget):
    """A step of a story as a presentation shows it, without controls. It is never on the screen."""

    def __init__(self, story: Story, theme: str) -> None:
        super().__init__()
        session = self.session = Session(story, theme=theme)
        session.set_presentation(True)
        self.setAttribute(Qt.WidgetAttribute.WA_DontShowOnScreen)
        self.setAttribute(Qt.WidgetAttribute.WA_QuitOnClose, False)
        self.setPalette(palette(session.theme))
        self.setFont(sized(self.font(), LEAST_TYPE * PRESENTATION))
        self.resize(SIZE)
        self.headline = Headline(session)
        self.legend = QLabel()
        self.legend.setTextFormat(Qt.TextFormat.PlainText)
        self.legend.setWordWrap(True)
        self.legend.setContentsMargins(MARGIN, 4, MARGIN, 0)
        self.legend.setFont(sized(self.font(), LEAST_TYPE))
        self.network = NetworkView(session)
        self.spacetime = SpaceTimeView(session)
        self.pictures = Pictures(session, self.network, self.spacetime)
        self.pictures.show_lecture_view(True)
        self.pictures.share_width(EQUAL_WIDTHS)
        self.pictures.hide_grip()
        middle = QHBoxLayout()
        middle.setContentsMargins(MARGIN, 2, MARGIN, 0)
        middle.addWidget(self.pictures)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, MARGIN)
        layout.setSpacing(0)
        layout.setSizeConstraint(QVBoxLayout.SizeConstraint.SetNoConstraint)
        for part in (Header(session), self.headline, FailureStrip(session)):
            layout.addWidget(part)
        layout.addLayout(middle, 1)
        layout.addWidget(self.legend)
        self.show()
        if any(crowding := self._crowding()):
            self.pictures.share_width(WIDE_NETWORK_WIDTHS)  # on all slides, and only if that helps
            if self._crowding() >= crowding:
                self.pictures.share_width(EQUAL_WIDTHS)

    def _crowding(self) -> tuple[int, int]:
        """Return how much the network folds on all slides, and on how many it is crowded."""
        folded = crowded = 0
        for _ in self.each():
            if self.network.picture and self.network.is_crowded:
                folded += self.network.picture.folded
                crowded += 1
        return folded, crowded

    def each(self) -> Iterator[str]:
        """Show one slide after the other, and yield the words of each."""
        session = self.session
        assert session.story is not None
        shown_step = None
        for number in _slide_steps(session.story):
            if number == shown_step:
                session.step()  # to the answer, or to the step's next caption
            else:
                session.request("go_to", number)
            shown_step = number
            self._settle()
            assert session.snapshot is not None
            step = session.snapshot.step
            self.legend.setText(next((view.legend for view in step.devices if view.legend), ""))
            self.legend.setVisible(bool(self.legend.text()))
            self._settle()
            yield to_plain_text(step.sentence) + self.headline.caption

    def _settle(self) -> None:
        """Carry out requests and lay out, but take no input: the person's window has to wait."""
        for kind in (QEvent.Type.MetaCall, *[QEvent.Type.LayoutRequest] * 3):
            QCoreApplication.sendPostedEvents(None, kind.value)


def _slide_steps(story: Story) -> list[int]:
    """Return the step of each slide. A question has one slide, and its answer the next.

    Without captions, the slides show the key moments and a sample of the other steps.
    """
    if story.captions:
        numbers = []
        for caption in story.captions:
            numbers.append(caption.step)
            if caption.answer:
                numbers.append(caption.step)
        return numbers
    first, *inner = story.steps
    focused = [step for step in inner if step.is_focused][:1]
    key_steps = [step for step in inner if step.key_moment and step.key_moment.step == step.number]
    room = MOST_UNCAPTIONED - 3  # besides the first step, the last, and that of a failure
    key_steps = _sample(key_steps, room // 2)
    changing = [step for step in inner if step.changes_mark] or inner
    others = _sample(changing, room - len(key_steps))
    return sorted({step.number for step in (first, *key_steps, *others, *focused, story.steps[-1])})


def _sample(steps: list[Step], limit: int) -> list[Step]:
    return steps[:: len(steps) // limit + 1]


def write_slides(story: Story, path: Path, theme: str = "light") -> str:
    """Write the slides of a story as PDF or GIF; return a remark on them, or an empty text.

    Raises `UsageError`.
    """
    is_animation = path.suffix.lower() == ".gif"
    with closing(Slide(story, theme)) as slide:
        slide.deleteLater()
        content = _animation(slide) if is_animation else _document(slide, story)
        text = "".join(text_painted_by(slide) for _ in slide.each())
    try:
        write_atomically(path, content)
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None
    remarks = [font_warning(path.name, text)]
    if not story.captions:
        count = len(_slide_steps(story))
        remarks.append(
            f"the run has no bookmarks, so {path.name} shows {count} of its steps, "
            "from the first to the last; bookmark steps to choose them yourself"
        )
    return "; also, ".join(filter(None, remarks))


def _document(slide: Slide, story: Story) -> bytes:
    content = QBuffer()
    content.open(QBuffer.OpenModeFlag.WriteOnly)
    writer = QPdfWriter(content)
    writer.setTitle(f"{story.title}: {story.about}")
    writer.setResolution(_DOTS_PER_INCH)
    writer.setPageSize(QPageSize(QSizeF(SIZE) / _DOTS_PER_INCH, QPageSize.Unit.Inch))
    writer.setPageMargins(QMarginsF())
    with QPainter(writer) as painter:
        for number, _ in enumerate(slide.each()):
            if number:
                writer.newPage()
            slide.render(painter, QPoint())
    return content.data().data()


def install_for_animations() -> None:
    """Install the package that writes a GIF, if it is missing. Raises `UsageError`."""
    try:
        # Starting the command again would close the window.
        install_group("animations", restarted=True)
    except SetupError as error:
        raise UsageError(str(error)) from None


def _animation(slide: Slide) -> bytes:
    install_for_animations()
    from PIL import Image

    frames, durations = [], []
    for words in slide.each():
        image = QImage(SIZE, QImage.Format.Format_RGB32)
        slide.render(image)
        image = in_few_colors(image)
        frames.append(Image.frombytes("P", (SIZE.width(), SIZE.height()), bytes_of(image)))
        frames[-1].putpalette(b"".join(rgb.to_bytes(4, "big")[1:] for rgb in image.colorTable()))
        durations.append(_GLANCE + _PER_CHARACTER * len(words))
    durations[-1] += _BEFORE_REPEATING
    content = io.BytesIO()
    frames[0].save(
        content, "GIF", save_all=True, append_images=frames[1:], duration=durations, loop=0
    )
    return content.getvalue()
