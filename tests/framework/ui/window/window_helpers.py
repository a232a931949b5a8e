"""Runs to walk through in tests, and waiting without sleeping."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from PyQt6.QtCore import QCoreApplication, QEventLoop, QSize, QTimer
from PyQt6.QtTest import QTest

from emulators.execution.runs.run import RunConfig
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.model.session import Session
from tests.framework.views.visualization.sentence_facts import list_numbers

PATIENCE = 20_000
SOLUTIONS = Path(__file__).parents[3] / "solutions"
OPEN_WINDOWS: list[MainWindow] = []
"""Kept until the test's teardown: a window that is collected as garbage never ends its run."""

TALK = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Hello(MessageStub):
    def __init__(self, sender, destination, text):
        super().__init__(sender, destination)
        self.text = text
    def __str__(self):
        return f"Hello {self.source} to {self.destination}: {self.text}"

class Talker(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.heard = 0
        self.leader = None
    def run(self):
        for number in range(5):
            self.medium.send(Hello(self.index, (self.index + 1) % self.number_of_devices, number))
            for message in self.medium.receive_all():
                self.heard += 1
                self.leader = message.source
            self.medium.wait_for_next_round()
        print("device", self.index, "is done")
    def print_result(self):
        print("heard", self.heard)
"""
SENDS = (
    TALK[: TALK.index("class Talker")]
    + """
class Talker(Device):
    def run(self):
        for source, destination, text in PLAN:
            if source == self.index:
                self.medium.send(Hello(source, destination, text))
        for _ in range(9):
            self.medium.wait_for_next_round()
            for message in self.medium.receive_all():
                len(message.text)

    def appearance(self):
        return LOOKS
"""
)
"""Sends what is planned, in the order of the devices; then everybody receives."""
LOOP = """
from emulators.Device import Device

class Talker(Device):
    def run(self):
        while True:
            pass
"""


def config(folder: Path, source: str = TALK, devices: int = 3, **options: Any) -> RunConfig:
    """Return a run of `Talker` in a file of its own."""
    (folder / "exercise1.py").write_text(source, encoding="utf-8")
    options = {"seed": 1, **options}
    return RunConfig(1, "Talker", "stepping", devices, exercises=folder, **options)


def sending(*plan: tuple[int, int, str], looks: str = "") -> str:
    """Return a program that sends a text from one device to another, and so on."""
    return SENDS.replace("PLAN", repr(plan)).replace("LOOKS", repr({"text": looks}))


def names_line(text: str, file: str, line: int) -> bool:
    """Return whether a text has the name of a file, followed by the number of a line."""
    return bool(re.search(rf"{re.escape(file)}\D+{line}\b", text))


def counts_messages(output: str, sent: int) -> bool:
    """Return whether an output has the line that says how many of the sent messages arrived."""
    lines = [list_numbers(line) for line in output.splitlines()]
    return any(len(numbers) == 2 and max(numbers) == sent for numbers in lines)


def without_durations(output: str) -> str:
    """Return an output without its decimal fractions, one of which is the real time of the run."""
    return re.sub(r"\d+\.\d+", "", output)


def wait(condition: Callable[[], object], *signals: Any, patience: int = PATIENCE) -> None:
    """Return when a condition holds; it is asked when a signal comes, or now and then."""
    loop = QEventLoop()
    limit = QTimer()
    again = QTimer()

    def look(*values: object) -> None:
        if condition():
            loop.quit()

    limit.timeout.connect(loop.quit)
    for signal in signals or (again.timeout,):
        signal.connect(look)
    limit.start(patience)
    again.start(5 if not signals else patience)
    if not condition():
        loop.exec()
    for signal in signals:
        signal.disconnect(look)
    assert condition(), "it did not happen"


def press(shown: MainWindow, *keys: Any) -> None:
    """Press keys in a window, and wait for what each does."""
    for key in keys:
        QTest.keyClick(shown, key)
        settled(shown.session)


def resize(shown: MainWindow, size: QSize) -> None:
    """Give a window a size. In full screen, it stays there, as if the screen had that size."""
    was_presented = shown.session.is_presented
    QCoreApplication.processEvents()  # a pending change to full screen would undo the size
    shown.resize(size)
    for _ in range(5):  # each layout tells the one around it
        QCoreApplication.processEvents()
    assert (shown.size(), shown.session.is_presented) == (size, was_presented)


def show_network(shown: MainWindow) -> MainWindow:
    """Show the network instead of the table, with half of the window to itself."""
    shown.show_side(False)
    shown.pictures.allow_table(False)
    resize(shown, shown.size())
    return shown


def go_to(shown: MainWindow, position: int) -> None:
    """Move the run of a window to a step."""
    shown.session.request("go_to", position)
    settled(shown.session)


def settled(session: Session, patience: int = PATIENCE) -> None:
    """Wait until a session has done all it was asked for."""
    wait(lambda: not session.is_busy, session.busy, patience=patience)
    QCoreApplication.processEvents()


class Heard:
    """The values that a signal has brought."""

    def __init__(self, signal: Any) -> None:
        self.values: list[Any] = []
        signal.connect(lambda *values: self.values.extend(values))


def started(made: RunConfig, path: Path | None = None) -> Session:
    """Return a session that stands at the beginning of a run."""
    session = Session(made, path)
    session.start()
    settled(session)
    return session


def window(made: Any) -> MainWindow:
    """Return a window that shows the beginning of a run, or of a story."""
    shown = MainWindow(Session(made))
    OPEN_WINDOWS.append(shown)
    shown.show()
    shown.session.start()
    settled(shown.session)
    return shown
