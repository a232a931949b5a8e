"""Makes the pictures of the manual: ``.venv/bin/python docs/tools/screenshots.py``.

Each run has a fixed seed. No screen is needed, and the user's settings are not read or changed.
"""

from __future__ import annotations

import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))
os.environ["QT_QPA_PLATFORM"] = "offscreen"

from PyQt6.QtCore import QCoreApplication, QEventLoop, QSize, pyqtBoundSignal
from PyQt6.QtGui import QFont, QFontDatabase
from PyQt6.QtWidgets import QWidget

from emulators.engine.scenarios.actions import Action
from emulators.execution.course.catalog import using_course
from emulators.execution.runs.run import RunConfig
from emulators.ui.window.app import destroy_windows, get_application
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.model.session import Session
from emulators.ui.window.start.start_window import StartWindow
from emulators.ui.window.widgets.indexed_image import reduce_colors
from emulators.ui.window.widgets.theme import apply_theme, get_theme
from emulators.ui.window.widgets.user_settings import SETTINGS_VARIABLE

FOLDER = ROOT / "docs" / "pictures"
FONT_FAMILY = "DejaVu Sans"
WINDOW_SIZE = QSize(1280, 720)
MAX_FILE_BYTES = 150_000
SUZUKI_KASAMI = RunConfig(4, "SuzukiKasami", "stepping", 5, seed=3, exercises=ROOT / "exercises")
PAXOS = RunConfig(6, "PAXOS", "stepping", 5, seed=1, exercises=ROOT / "tests" / "solutions")
EXAMPLE_STEP = 60
"""The step of `SUZUKI_KASAMI` that the pictures show."""
DROPPED_MESSAGE = 29
HASTY_GOSSIP = """from emulators.Device import Device
from emulators.MessageStub import MessageStub


class GossipMessage(MessageStub):
    def __init__(self, sender, destination, secrets):
        super().__init__(sender, destination)
        self.secrets = secrets


class Gossip(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}

    def run(self):
        following = (self.index + 1) % self.number_of_devices
        self.medium.send(GossipMessage(self.index, following, self._secrets))
        message = self.medium.wait_for_message()
        self._secrets.update(message.secrets)
"""


def wait_for_signal(signal: pyqtBoundSignal) -> None:
    """Process events until the signal is emitted."""
    loop = QEventLoop()
    signal.connect(loop.quit)
    loop.exec()
    signal.disconnect(loop.quit)


def wait_until_idle(session: Session) -> None:
    """Wait until the run has handled all requests, and the window shows the result."""
    if session.is_busy:
        wait_for_signal(session.busy)
    QCoreApplication.processEvents()


def save_screenshot(window: QWidget, name: str) -> None:
    """Save a window as `name`.png, reduced to its most common colors. Exit if it is too large."""
    QCoreApplication.processEvents()
    path = FOLDER / f"{name}.png"
    image = reduce_colors(window.grab().toImage())
    image.save(str(path), "PNG", quality=0)  # for PNG, this means the strongest compression
    size = path.stat().st_size
    print(f"{path.relative_to(ROOT)}: {size // 1000} kB")
    if size > MAX_FILE_BYTES:
        sys.exit(f"{path} is larger than {MAX_FILE_BYTES} bytes")


@contextmanager
def open_window_at(
    position: int, theme: str, run: RunConfig = SUZUKI_KASAMI
) -> Iterator[MainWindow]:
    """Yield a window that shows a run at the step `position`, and close it afterward."""
    window = MainWindow(Session(run, theme=theme))
    window.resize(WINDOW_SIZE)
    window.network.animate(False)  # no message should be caught halfway
    window.show()
    window.session.start()
    wait_until_idle(window.session)
    window.session.request("go_to", position)
    wait_until_idle(window.session)
    yield window
    window.close()
    window.session.close()


def capture_lecture_view() -> None:
    """Capture the key moment of a duel between two proposers, in a live run."""
    run = replace(PAXOS.for_stepping(), actions=(Action(0, "live"),), operation_steps=True)
    with open_window_at(0, "light", run) as window:
        for request in (
            ("act_as_typed", "request 0 propose 1"),
            ("step",),
            ("act_as_typed", "request 4 propose 4"),
            ("run_until", "key moment"),
            ("run_until", "key moment"),
        ):
            window.session.request(*request)
            wait_until_idle(window.session)
        save_screenshot(window, "window-lecture")


def capture_stepping() -> None:
    """Capture a step with its device's state and current line of code."""
    with open_window_at(EXAMPLE_STEP, "light") as window:
        save_screenshot(window, "window-light")


def capture_branches() -> None:
    """Capture the comparison of two branches, in one of which a message was lost."""
    with open_window_at(EXAMPLE_STEP, "dark") as window:
        session = window.session
        session.back()
        wait_until_idle(session)
        session.request("act", "drop", DROPPED_MESSAGE)
        session.step()
        wait_until_idle(session)
        session.select_device(3)
        session.request("compare", 1, 2)
        wait_until_idle(session)
        save_screenshot(window, "window-dark")


def copy_with_mistake(file: Path, correct_text: str, wrong_text: str, folder: Path) -> None:
    """Copy an exercise file into a folder, with one text replaced."""
    source = file.read_text(encoding="utf-8")
    (folder / file.name).write_text(source.replace(correct_text, wrong_text), encoding="utf-8")


def capture_failing_step(run: RunConfig, name: str) -> None:
    """Capture the step at which a run fails."""
    with open_window_at(sys.maxsize, "light", run) as window:
        snapshot = window.session.snapshot
        if snapshot is None or snapshot.step.failure is None:
            sys.exit(f"the run for {name}.png does not fail")
        window.session.request("go_to", snapshot.step.failure.step)
        wait_until_idle(window.session)
        save_screenshot(window, name)


def capture_violation(folder: Path) -> None:
    """Capture a violation: a device replies to requests while it is in the critical section."""
    template = ROOT / "exercises" / "exercise4.py"
    copy_with_mistake(template, "if self._state == State.HELD or (", "if (", folder)
    run = RunConfig(4, "RicartAgrawala", "stepping", 3, seed=1, exercises=folder)
    capture_failing_step(run, "window-failure")


def capture_explanation() -> None:
    """Capture the answer to why a variable of a device has its value."""
    with open_window_at(EXAMPLE_STEP, "light") as window:
        window.session.ask("1 rn[2]")
        wait_until_idle(window.session)
        save_screenshot(window, "window-why")


def capture_start_window(folder: Path) -> None:
    """Capture the start window after a wrong program has been saved."""
    file = folder / "exercises" / "exercise1.py"
    file.parent.mkdir()
    file.write_text(HASTY_GOSSIP, encoding="utf-8")
    with using_course(folder):
        window = StartWindow()
        window.lectures.setCurrentRow(1)
        window.resize(1180, 700)
        window.show()
        window.check()
        while window.checker.is_running:
            wait_for_signal(window.checker.changed)
        save_screenshot(window, "start")
        window.close()


def main() -> None:
    """Make all pictures."""
    application = get_application()
    if FONT_FAMILY not in QFontDatabase.families():
        sys.exit(f"the font {FONT_FAMILY} is not installed, with which the pictures are made")
    application.setFont(QFont(FONT_FAMILY, 9))
    FOLDER.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as folder:
        os.environ[SETTINGS_VARIABLE] = str(Path(folder) / "settings.ini")
        apply_theme(application, get_theme("light"))
        capture_start_window(Path(folder))
        capture_lecture_view()
        capture_stepping()
        capture_explanation()
        capture_violation(Path(folder))
        capture_branches()
    destroy_windows()


if __name__ == "__main__":
    main()
