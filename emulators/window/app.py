"""Starts the application: with a window to step through a run or a story, or the start window."""

from __future__ import annotations

import contextlib
import gc
import math
import signal
import sys
import traceback
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from types import FrameType, TracebackType

from PyQt6.QtCore import QBuffer, QEvent, Qt, QTimer
from PyQt6.QtGui import QImage, QPainter
from PyQt6.QtSvg import QSvgRenderer
from PyQt6.QtWidgets import QApplication, QLabel, QToolBar

from emulators.base.errors import UsageError, describe
from emulators.base.files import write_atomically
from emulators.base.input_limits import MAX_PICTURE_PIXELS
from emulators.events.recording_reader import Recorded
from emulators.runs.run import RunConfig, validate_config
from emulators.runs.signal_handlers import TERMINATION_SIGNALS, handle_signals
from emulators.simulation.memory import install_psutil
from emulators.visualization.story import Story
from emulators.window.main_window import MainWindow
from emulators.window.model.session import Session
from emulators.window.slides import write_slides
from emulators.window.widgets import theme as themes
from emulators.window.widgets.font_coverage import font_warning, text_in_svg
from emulators.window.widgets.theme import settings

_LAST_PATIENCE = 15.0
_INTERRUPTED = 130
_OUTDATED = "⚠ This run is out of date: you have edited your program since it was made."
_ONCE = Qt.ConnectionType.SingleShotConnection


@cache
def get_application() -> QApplication:
    """Return the Qt application of this process; create it at the first call."""
    made = QApplication.instance()
    if not isinstance(made, QApplication):
        made = QApplication(sys.argv[:1])
        made.setApplicationName("Distributed systems")
        made.setApplicationDisplayName(themes.PRODUCT)
    return made


def run_stepping(
    config: RunConfig,
    recorded: Recorded | Path | None = None,
    step: int | None = None,
    is_outdated: bool = False,
) -> int:
    """Open a window to step through a run, at a `step` if given; return when it is closed.

    The window says so if the program `is_outdated`: the user has edited it since.
    Raises `UsageError` for what can be seen to be wrong before anything runs. The status is 1 where
    the run failed, or the display was lost.
    """
    validate_config(config)
    try:
        return _walk_through(config, recorded, step, is_outdated)
    finally:
        destroy_windows()


def play_story(story: Story) -> int:
    """Open a window that plays a story, with no program behind it; return when it is closed."""
    try:
        return _walk_through(story, None)
    finally:
        destroy_windows()


def _walk_through(
    run: RunConfig | Story,
    recorded: Recorded | Path | None,
    step: int | None = None,
    is_outdated: bool = False,
) -> int:
    made = get_application()
    theme = str(settings().value("theme", themes.NAMES[0]))
    path = recorded.path if isinstance(recorded, Recorded) else recorded
    session = Session(run, path, theme, step)
    problems: list[str] = []
    session.failed.connect(problems.append)
    window = MainWindow(session)
    moves = window.actions_table["motion"]
    moves.setChecked(str(settings().value("motion", 1)) == "1")
    if is_outdated:
        _mark_as_outdated(window)
    window.show()
    session.start()
    with _show_exceptions(session.failed.emit):
        status = _execute(made)
    window.hide()
    session.close(_LAST_PATIENCE)
    settings().setValue("theme", session.theme.name)
    settings().setValue("motion", int(moves.isChecked()))
    snapshot = session.snapshot
    if snapshot is None:
        raise UsageError(problems[-1] if problems else "the run could not be loaded")
    print(snapshot.output, end="", flush=True)
    for failure in snapshot.failures:
        print(failure, file=sys.stderr)
    has_failed = session.story is None and any("failed" in view.flags for view in snapshot.devices)
    return status or int(has_failed or bool(snapshot.failures))


def _mark_as_outdated(window: MainWindow) -> None:
    """Say above the run, for as long as it is shown, that its program has been edited since."""
    bar, text = QToolBar("Earlier version", window), QLabel(_OUTDATED)
    text.setStyleSheet("font-weight: bold; padding: 2px 16px")
    bar.addWidget(text)
    bar.setMovable(False)
    window.addToolBar(bar)
    session = window.session
    session.moved.connect(lambda snapshot: session.opened.connect(bar.hide), _ONCE)


def run_start_window() -> int:
    """Open the start window; return when it is closed."""
    from emulators.window.start.start_window import StartWindow  # no other window needs grading

    install_psutil()  # to stop a run
    made = get_application()
    themes.apply_theme(made, themes.theme(str(settings().value("theme", themes.NAMES[0]))))
    window = StartWindow()
    window.show()
    try:
        with (
            _show_exceptions(window.say),
            handle_signals(dict.fromkeys(TERMINATION_SIGNALS, lambda *_: made.quit())),
        ):
            return _execute(made)
    finally:
        window.close()
        del window
        destroy_windows()


_WIDEST, _SMALLEST = 32_000, 0.5
"""Pixels of the longest side that Qt paints, and the scale below which nothing can be read."""


def write_png(svg: str, path: Path) -> str:
    """Write an SVG picture as PNG, in twice its size or as large as the limit allows.

    Returns a warning if it was made smaller, or if a font is missing. Raises `OSError`, and
    `UsageError` if nothing could be read in it.
    """
    get_application()
    picture = QSvgRenderer(svg.encode())
    width, height = picture.defaultSize().width(), picture.defaultSize().height()
    scale = min(2, math.sqrt(MAX_PICTURE_PIXELS / (width * height)), _WIDEST / max(width, height))
    if scale < _SMALLEST:
        raise UsageError(
            f"the picture is {width:,} by {height:,} points, too large for .png; export to .svg"
        )
    image = QImage(picture.defaultSize() * scale, QImage.Format.Format_RGB32)
    painter = QPainter(image)
    picture.render(painter)
    painter.end()
    content = QBuffer()
    image.save(content, "PNG")
    write_atomically(path, content.data().data())
    warnings = [font_warning(path.name, text_in_svg(svg))]
    if scale < 1:
        warnings.append(f"{path} is drawn at {scale:.0%} of its size; .svg keeps all detail")
    return "; also, ".join(filter(None, warnings))


def write_story(story: Story, path: Path) -> str:
    """Write the slides of a story as PDF or GIF; return a warning, or an empty text."""
    themes.apply_theme(get_application(), themes.theme("light"))
    try:
        return write_slides(story, path)
    finally:
        destroy_windows()


def destroy_windows() -> None:
    """Destroy all windows in an order that does not crash Qt.

    What is left when Python ends is destroyed in no order at all, which Qt does not always survive.
    """
    made = get_application()
    for widget in made.topLevelWidgets():
        widget.deleteLater()
    made.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    gc.collect()


@contextlib.contextmanager
def _show_exceptions(say: Callable[[str], object]) -> Iterator[None]:
    """Context manager: show exceptions of the window in it, so that Qt does not end the process."""

    def tell(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        traceback.print_exception(kind, error, trace, file=sys.__stderr__)
        text = f"a bug in the window, not in the exercise: {describe(error)}; please report it"
        say(f"{text} with the traceback shown in the terminal")

    before, sys.excepthook = sys.excepthook, tell
    try:
        yield
    finally:
        sys.excepthook = before


def _execute(made: QApplication) -> int:
    """Run the Qt application until its last window is closed or Ctrl-C is pressed."""

    def interrupt(number: int, frame: FrameType | None) -> None:
        made.exit(_INTERRUPTED)

    before = signal.signal(signal.SIGINT, interrupt)
    awake = QTimer()  # lets Python look for signals
    awake.timeout.connect(lambda: None)
    awake.start(200)
    try:
        return made.exec()
    finally:
        awake.stop()
        signal.signal(signal.SIGINT, before)
