#!/usr/bin/env python3
"""Opens the start window, stops a run without end, saves a file, and looks for processes left."""

import sys
import tempfile
import time
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])

from emulators.bootstrap.dependencies import ensure

ensure()

import psutil
from PyQt6.QtTest import QTest

from emulators.window.app import get_application
from emulators.window.start.start_window import StartWindow

ENDLESS = """from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Gossip(Device):
    def run(self):
        print("has begun")
        while True:
            self.medium.send(MessageStub(self.index, self.index))
            self.medium.wait_for_next_round()
            self.medium.receive()
"""
SILENT = ENDLESS.replace("while True", "while False")


def wait_until(condition, what):
    """Let the window work until something holds, for a minute at most."""
    end = time.monotonic() + 60
    while not condition():
        if time.monotonic() > end:
            sys.exit(
                f"Waited in vain until {what}. The run has printed:\n{view.output.toPlainText()}"
            )
        QTest.qWait(50)


app = get_application()
with tempfile.TemporaryDirectory() as folder:
    Path(folder, "exercise1.py").write_text(ENDLESS, encoding="utf-8")
    window = StartWindow()
    window.show()
    window.set_folder(folder)
    window.lectures.setCurrentRow(1)
    window.options.setText("--quiet --max-rounds 1000000000 --max-messages 1000000000")
    view = window.start()
    wait_until(lambda: "has begun" in view.output.toPlainText(), "the run has begun")
    first = psutil.Process(view.process.pid)
    processes = [first, *first.children(recursive=True)]
    view.stop_button.click()
    wait_until(lambda: view.status == 130, "it is shown as interrupted")
    wait_until(
        lambda: not any(child.is_running() for child in processes), f"{processes} have ended"
    )
    Path(folder, "exercise1.py").write_text(SILENT, encoding="utf-8")
    wait_until(lambda: window.work.explanations, "saving has checked the file")
    processes = psutil.Process().children(recursive=True)
    window.close()
    wait_until(lambda: not any(map(psutil.Process.is_running, processes)), "closing has ended all")
