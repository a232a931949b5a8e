"""The entry points that commands use to open a window or to paint with Qt.

They create the Qt application, run its event loop, and destroy the windows afterward.
"""

from __future__ import annotations

import contextlib
import gc
import math
import sys
import traceback
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from types import TracebackType

from PyQt6.QtCore import QBuffer, QEvent, QSize, Qt, QTimer
from PyQt6.QtGui import QImage, QImageReader, QPainter
from PyQt6.QtSvg import QSvgRenderer
from PyQt6.QtWidgets import QApplication, QLabel, QToolBar

from emulators.commands.result import EXIT_FAILURE, EXIT_INTERRUPTED, EXIT_SUCCESS
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.simulation.memory import install_psutil
from emulators.execution.runs.run import RunConfig, validate_config
from emulators.execution.runs.signal_handlers import TERMINATION_SIGNALS, handle_signals
from emulators.support.base.errors import UsageError, describe
from emulators.support.base.files import write_atomically
from emulators.support.base.input_limits import MAX_PICTURE_PIXELS
from emulators.support.bootstrap.qt_plugins import unhide_qt_plugins
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.slides import join_warnings, write_slides
from emulators.ui.window.widgets.font_coverage import extract_svg_text, format_font_warning
from emulators.ui.window.widgets.theme import PRODUCT_NAME, apply_theme, get_theme
from emulators.ui.window.widgets.user_settings import open_settings, read_theme_name
from emulators.views.visualization.story import Story

_SHUTDOWN_TIMEOUT_SECONDS = 15.0
_SIGNAL_POLL_MS = 200

_PREFERRED_PNG_SCALE = 2
_MIN_PNG_SCALE = 0.5
"""Below this scale, the text in a picture is unreadable."""
_MAX_IMAGE_SIDE = 32_000
"""The longest side, in pixels, of an image that Qt can paint on."""


# -- opening a window


def run_stepping(
    config: RunConfig,
    recorded: Recorded | Path | None = None,
    step: int | None = None,
    is_outdated: bool = False,
) -> int:
    """Open a window to step through a run, and return an exit status once it is closed.

    With `recorded`, the window replays that recording, and opens it at `step` if that is given.
    `is_outdated` adds a notice that the user has edited the program since the run was recorded.
    The status is 1 if the run failed or the display was lost. Raises `UsageError` if the
    configuration is invalid or the run cannot be loaded.
    """
    validate_config(config)
    recording = recorded.path if isinstance(recorded, Recorded) else recorded
    try:
        return _run_main_window(config, recording, step, is_outdated)
    finally:
        destroy_windows()


def play_story(story: Story) -> int:
    """Open a window that plays a captioned run, and return an exit status once it is closed."""
    try:
        return _run_main_window(story)
    finally:
        destroy_windows()


def _run_main_window(
    run: RunConfig | Story,
    recording: Path | None = None,
    step: int | None = None,
    is_outdated: bool = False,
) -> int:
    """Show a run until the user closes its window, print its results, and return an exit status."""
    application = get_application()
    session = Session(run, recording, read_theme_name(), step)
    errors: list[str] = []
    session.failed.connect(errors.append)
    window = MainWindow(session)
    animation_switch = window.actions_table["motion"]
    animation_switch.setChecked(str(open_settings().value("motion", 1)) == "1")
    if is_outdated:
        _add_outdated_notice(window)

    window.show()
    session.start()
    with _report_uncaught_exceptions(session.failed.emit):
        status = _run_event_loop(application)
    window.hide()
    session.close(_SHUTDOWN_TIMEOUT_SECONDS)
    open_settings().setValue("theme", session.theme.name)
    open_settings().setValue("motion", int(animation_switch.isChecked()))

    if session.snapshot is None:
        raise UsageError(errors[-1] if errors else "the run could not be loaded")
    print(session.snapshot.output, end="", flush=True)
    for failure in session.snapshot.failures:
        print(failure, file=sys.stderr)
    if status == EXIT_SUCCESS and _has_failed(session.snapshot):
        return EXIT_FAILURE
    return status


def _has_failed(snapshot: Snapshot) -> bool:
    """Return whether a run has gone wrong by the step that the window shows."""
    return bool(snapshot.failures) or snapshot.step.has_failed


def _add_outdated_notice(window: MainWindow) -> None:
    """Add a bar which says that the program has been edited, until another run is opened."""
    toolbar = QToolBar("Earlier version", window)
    label = QLabel("⚠ This run is out of date: you have edited your program since it was made.")
    label.setStyleSheet("font-weight: bold; padding: 2px 16px")
    toolbar.addWidget(label)
    toolbar.setMovable(False)
    window.addToolBar(toolbar)
    session = window.session

    def hide_when_next_run_opens(snapshot: Snapshot) -> None:
        session.opened.connect(toolbar.hide)

    # The outdated run emits `opened` as well, so wait for its first snapshot.
    session.moved.connect(hide_when_next_run_opens, Qt.ConnectionType.SingleShotConnection)


def run_start_window() -> int:
    """Open the start window, and return an exit status once it is closed."""
    # This imports the grading code, which no other window needs.
    from emulators.ui.window.start.start_window import StartWindow

    install_psutil()  # it is needed to stop a run together with its child processes
    application = get_application()
    apply_theme(application, get_theme(read_theme_name()))
    window = StartWindow()
    window.show()
    signal_handlers = dict.fromkeys(TERMINATION_SIGNALS, lambda number, frame: application.quit())
    try:
        with _report_uncaught_exceptions(window.show_error), handle_signals(signal_handlers):
            return _run_event_loop(application)
    finally:
        window.close()
        del window  # so that the garbage collection in `destroy_windows` can free it
        destroy_windows()


# -- painting without a window


def write_png(svg: str, path: Path) -> str:
    """Write an SVG picture as PNG, at twice its size or as large as the limits allow.

    Returns a warning if the picture had to shrink or a font is missing, and otherwise an empty
    string. Raises `UsageError` if it would have to shrink so much that it is unreadable, and
    `OSError` if the file cannot be written.
    """
    get_application()  # Qt needs it to paint text
    renderer = QSvgRenderer(svg.encode())
    scale = _choose_png_scale(renderer.defaultSize())
    image = QImage(renderer.defaultSize() * scale, QImage.Format.Format_RGB32)
    with QPainter(image) as painter:
        renderer.render(painter)
    buffer = QBuffer()
    image.save(buffer, "PNG")
    write_atomically(path, buffer.data().data())

    warnings = [format_font_warning(path.name, extract_svg_text(svg))]
    if scale < 1:
        warnings.append(f"{path} is drawn at {scale:.0%} of its size; .svg keeps all detail")
    return join_warnings(warnings)


def _choose_png_scale(size: QSize) -> float:
    """Return the scale at which to paint a picture. Raises `UsageError` if it is too large."""
    width = size.width()
    height = size.height()
    max_scale_for_area = math.sqrt(MAX_PICTURE_PIXELS / (width * height))
    max_scale_for_side = _MAX_IMAGE_SIDE / max(width, height)
    scale = min(_PREFERRED_PNG_SCALE, max_scale_for_area, max_scale_for_side)
    if scale < _MIN_PNG_SCALE:
        raise UsageError(
            f"the picture is {width:,} by {height:,} points, too large for .png; export to .svg"
        )
    return scale


def write_story(story: Story, path: Path) -> str:
    """Write the slides of a story as PDF or GIF. Return a warning, or an empty string."""
    apply_theme(get_application(), get_theme("light"))
    try:
        return write_slides(story, path)
    finally:
        destroy_windows()


# -- the Qt application


@cache
def get_application() -> QApplication:
    """Return the Qt application of this process, and create it if there is none yet."""
    application = QApplication.instance()
    if not isinstance(application, QApplication):
        unhide_qt_plugins()
        application = QApplication(sys.argv[:1])  # our options are not meant for Qt
        QImageReader.supportedImageFormats()  # finds their plugins before they are hidden again
        application.setApplicationName("Distributed systems")
        application.setApplicationDisplayName(PRODUCT_NAME)
    return application


def destroy_windows() -> None:
    """Destroy all windows now.

    Whatever is left when Python exits is destroyed in an arbitrary order, which can crash Qt.
    """
    application = get_application()
    for widget in application.topLevelWidgets():
        widget.deleteLater()
    application.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    gc.collect()


@contextlib.contextmanager
def _report_uncaught_exceptions(show_error: Callable[[str], object]) -> Iterator[None]:
    """Report uncaught exceptions with `show_error`. By default, PyQt would abort the process."""

    def report(
        error_type: type[BaseException], error: BaseException, trace: TracebackType | None
    ) -> None:
        traceback.print_exception(error_type, error, trace, file=sys.__stderr__)
        show_error(
            f"a bug in the window, not in the exercise: {describe(error)}; please report it "
            "with the traceback shown in the terminal"
        )

    previous_hook = sys.excepthook
    sys.excepthook = report
    try:
        yield
    finally:
        sys.excepthook = previous_hook


def _run_event_loop(application: QApplication) -> int:
    """Run Qt until the last window is closed or Ctrl-C is pressed, and return the exit status."""
    # Python handles signals only while Python code runs, so wake it up regularly.
    wakeup_timer = QTimer()
    wakeup_timer.timeout.connect(lambda: None)
    wakeup_timer.start(_SIGNAL_POLL_MS)
    try:
        with handle_signals({"SIGINT": lambda number, frame: application.exit(EXIT_INTERRUPTED)}):
            return application.exec()
    finally:
        wakeup_timer.stop()
