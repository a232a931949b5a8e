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

from emulators.course.catalog import using_course
from emulators.runs.run import RunConfig
from emulators.scenarios.actions import Action
from emulators.window.app import destroy_windows, get_application
from emulators.window.main_window import MainWindow
from emulators.window.model.session import Session
from emulators.window.start.start_window import StartWindow
from emulators.window.widgets.indexed_image import reduce_colors
from emulators.window.widgets.theme import apply_theme, get_theme
from emulators.window.widgets.user_settings import SETTINGS_VARIABLE

FOLDER = ROOT / "docs" / "pictures"
FAMILY = "DejaVu Sans"
SIZE = QSize(1280, 720)
LARGEST = 150_000
RUN = RunConfig(4, "SuzukiKasami", "stepping", 5, seed=3, exercises=ROOT / "exercises")
PAXOS = RunConfig(6, "PAXOS", "stepping", 5, seed=1, exercises=ROOT / "tests" / "solutions")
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


def wait(signal: pyqtBoundSignal) -> None:
    """Return at the next signal."""
    loop = QEventLoop()
    signal.connect(loop.quit)
    loop.exec()
    signal.disconnect(loop.quit)


def settle(session: Session) -> None:
    """Wait until the run has done what it was asked for."""
    if session.is_busy:
        wait(session.busy)
    QCoreApplication.processEvents()


def write(window: QWidget, name: str) -> None:
    """Write what a window shows, in the colours that it has most of."""
    QCoreApplication.processEvents()
    path = FOLDER / f"{name}.png"
    reduce_colors(window.grab().toImage()).save(str(path), "PNG", 0)  # 0: as small as it gets
    size = path.stat().st_size
    print(f"{path.relative_to(ROOT)}: {size // 1000} kB")
    if size > LARGEST:
        sys.exit(f"{path} is larger than {LARGEST} bytes")


@contextmanager
def window_at(position: int, theme: str, run: RunConfig = RUN) -> Iterator[MainWindow]:
    """Show the run at a position."""
    window = MainWindow(Session(run, theme=theme))
    window.resize(SIZE)
    window.network.animate(False)
    window.show()
    window.session.start()
    settle(window.session)
    window.session.request("go_to", position)
    settle(window.session)
    yield window
    window.close()
    window.session.close()


def lecture_view() -> None:
    """Show the key moment of a duel between two proposers, in a live run."""
    run = replace(PAXOS.for_stepping(), actions=(Action(0, "live"),), operation_steps=True)
    with window_at(0, "light", run) as window:
        for request in (
            ("act_as_typed", "request 0 propose 1"),
            ("step",),
            ("act_as_typed", "request 4 propose 4"),
            ("run_until", "key moment"),
            ("run_until", "key moment"),
        ):
            window.session.request(*request)
            settle(window.session)
        write(window, "window-lecture")


def stepping() -> None:
    """Show a step with the state of its device, and the line at which that stands."""
    with window_at(60, "light") as window:
        write(window, "window-light")


def branches() -> None:
    """Show two branches, one over the other: in one a message was lost."""
    with window_at(60, "dark") as window:
        session = window.session
        session.back()
        settle(session)
        session.request("act", "drop", 29)
        session.step()
        settle(session)
        session.select_device(3)
        session.request("compare", 1, 2)
        settle(session)
        write(window, "window-dark")


def with_mistake(file: Path, right: str, wrong: str, folder: Path) -> None:
    """Copy an exercise file into a folder, with one text replaced."""
    source = file.read_text(encoding="utf-8")
    (folder / file.name).write_text(source.replace(right, wrong), encoding="utf-8")


def write_failure(run: RunConfig, name: str) -> None:
    """Show the step at which a run fails."""
    with window_at(sys.maxsize, "light", run) as window:
        snapshot = window.session.snapshot
        if snapshot is None or snapshot.step.failure is None:
            sys.exit(f"the run for {name}.png does not fail")
        window.session.request("go_to", snapshot.step.failure.step)
        settle(window.session)
        write(window, name)


def failure(folder: Path) -> None:
    """Show a violation, of a program in which a device answers requests while it is inside."""
    given = ROOT / "exercises" / "exercise4.py"
    with_mistake(given, "if self._state == State.HELD or (", "if (", folder)
    run = RunConfig(4, "RicartAgrawala", "stepping", 3, seed=1, exercises=folder)
    write_failure(run, "window-failure")


def why() -> None:
    """Show the answer to why a device has a value, in a program that is given."""
    with window_at(60, "light") as window:
        window.session.ask("1 rn[2]")
        settle(window.session)
        write(window, "window-why")


def start(folder: Path) -> None:
    """Show the start window after a wrong program has been saved."""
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
            wait(window.checker.changed)
        write(window, "start")
        window.close()


def main() -> None:
    """Make all pictures."""
    made = get_application()
    if FAMILY not in QFontDatabase.families():
        sys.exit(f"the font {FAMILY} is not installed, with which the pictures are made")
    made.setFont(QFont(FAMILY, 9))
    FOLDER.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as folder:
        os.environ[SETTINGS_VARIABLE] = str(Path(folder) / "settings.ini")
        apply_theme(made, get_theme("light"))
        start(Path(folder))
        lecture_view()
        stepping()
        why()
        failure(Path(folder))
        branches()
    destroy_windows()


if __name__ == "__main__":
    main()
