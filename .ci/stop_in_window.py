#!/usr/bin/env python3
"""Checks that the start window leaves no processes behind.

It stops an endless run, saves a file so that the checks start, and closes the window.
"""

import sys
import tempfile
import time
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])

from emulators.support.bootstrap.dependencies import ensure

ensure()

import psutil
from PyQt6.QtTest import QTest

from emulators.ui.window.app import get_application
from emulators.ui.window.start.start_window import StartWindow

ENDLESS_PROGRAM = """from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Gossip(Device):
    def run(self):
        print("has begun")
        while True:
            self.medium.send(MessageStub(self.index, self.index))
            self.medium.wait_for_next_round()
            self.medium.receive()
"""
FINITE_PROGRAM = ENDLESS_PROGRAM.replace("while True", "while False")
TIMEOUT_SECONDS = 60
POLL_INTERVAL_MS = 50
INTERRUPTED_STATUS = 130


def wait_until(condition, description, run_view):
    """Process events until `condition()` is true. On a timeout, exit with the run's output."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            output = run_view.output.toPlainText()
            sys.exit(f"Waited in vain until {description}. The run has printed:\n{output}")
        QTest.qWait(POLL_INTERVAL_MS)


def have_ended(processes):
    """Return whether none of the processes is still running."""
    return not any(process.is_running() for process in processes)


def check_stop_button(run_view):
    """Stop the endless run, and wait until its process and all descendants have ended."""
    wait_until(lambda: "has begun" in run_view.output.toPlainText(), "the run has begun", run_view)
    run_process = psutil.Process(run_view.process.pid)
    processes = [run_process, *run_process.children(recursive=True)]
    run_view.stop_button.click()
    wait_until(
        lambda: run_view.status == INTERRUPTED_STATUS, "it is shown as interrupted", run_view
    )
    wait_until(lambda: have_ended(processes), f"{processes} have ended", run_view)


def check_closing(window, exercise_file, run_view):
    """Save a file so that the window checks it, then close it and wait for its processes to end."""
    exercise_file.write_text(FINITE_PROGRAM, encoding="utf-8")
    wait_until(lambda: window.work.explanations, "saving has checked the file", run_view)
    processes = psutil.Process().children(recursive=True)
    window.close()
    wait_until(lambda: have_ended(processes), "closing has ended all", run_view)


app = get_application()
with tempfile.TemporaryDirectory() as folder:
    exercise_file = Path(folder, "exercise1.py")
    exercise_file.write_text(ENDLESS_PROGRAM, encoding="utf-8")
    window = StartWindow()
    window.show()
    window.set_folder(folder)
    window.lectures.setCurrentRow(1)
    window.options.setText("--quiet --max-rounds 1000000000 --max-messages 1000000000")
    run_view = window.start()
    check_stop_button(run_view)
    check_closing(window, exercise_file, run_view)
