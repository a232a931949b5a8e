"""Moves through a long run in a window that nobody sees, and prints the processor times as JSON.

    python -m benchmarks.timed_window MESSAGES

`jump` runs this file with the framework of a release too, so it uses only names that both have.
"""

from __future__ import annotations

import json
import os
import statistics
import sys
import tempfile
import time
from pathlib import Path

from PyQt6.QtCore import QCoreApplication, QEventLoop

from emulators.runs.run import RunConfig
from emulators.window.app import destroy_windows, get_application
from emulators.window.main_window import MainWindow
from emulators.window.model.session import Session

DEVICES = 10
SINGLE_STEPS = 20
RING = """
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
        for number in range(ROUNDS):
            self.medium.send(Hello(self.index, (self.index + 1) % self.number_of_devices, number))
            for message in self.medium.receive_all():
                self.heard += 1
                self.leader = message.source
            self.medium.wait_for_next_round()

    def print_result(self):
        print("heard", self.heard)
"""
"""A program in which each device sends one message a round to its neighbor."""


def write_program(folder: Path, messages: int) -> RunConfig:
    """Write a program that sends this many messages, and return the configuration of its run."""
    source = RING.replace("ROUNDS", str(messages // DEVICES))
    (folder / "exercise1.py").write_text(source, encoding="utf-8")
    return RunConfig(
        1,
        "Talker",
        "stepping",
        DEVICES,
        exercises=folder,
        seed=1,
        max_rounds=messages,
        max_messages=2 * messages,
        max_time=1e9,
    )


def wait_until_painted(session: Session) -> None:
    """Wait until a session has done what it was asked to do, and the window shows the result."""
    loop = QEventLoop()
    session.busy.connect(loop.quit)
    while session.is_busy:
        loop.exec()
    session.busy.disconnect(loop.quit)
    QCoreApplication.processEvents()


def time_request(session: Session, name: str, *arguments: object) -> float:
    """Return the processor time of a request, including that of painting its result."""
    start = time.process_time()
    session.request(name, *arguments)
    wait_until_painted(session)
    return time.process_time() - start


def time_moves(config: RunConfig, messages: int) -> dict[str, float]:
    """Jump to shortly before the end of a run and step from there. Return each move's seconds."""
    session = Session(config)
    window = MainWindow(session)
    window.show()
    session.start()
    wait_until_painted(session)
    # Each message is two steps. The jump leaves some of them for the single steps.
    jump = time_request(session, "go_to", 2 * messages - 100)
    forward = statistics.median(time_request(session, "step") for _ in range(SINGLE_STEPS))
    back = statistics.median(time_request(session, "back") for _ in range(3))
    window.hide()
    session.close()
    return {"jump to the end": jump, "step forward": forward, "step back": back}


def main(messages: int) -> None:
    """Measure and print."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        os.environ["QT_QPA_PLATFORM"] = "offscreen"
        os.environ["EMULATORS_SETTINGS"] = str(folder / "settings.ini")
        _app = get_application()  # Qt needs it for as long as there are windows.
        seconds = time_moves(write_program(folder, messages), messages)
        destroy_windows()
    print(json.dumps(seconds))


if __name__ == "__main__":
    main(int(sys.argv[1]))
