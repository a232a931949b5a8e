"""Times the moves of `jump` in one version of the framework, and prints the seconds as JSON.

    python3 -m benchmarks.support.timed_window MESSAGES

`jump` runs this module in an earlier release too, so it may use only names that exist there.
"""

from __future__ import annotations

import json
import sys
import tempfile
from pathlib import Path
from statistics import median

from benchmarks.support.measuring import Stopwatch
from benchmarks.support.offscreen import offscreen_application, open_main_window, perform_request
from emulators.execution.runs.run import RunConfig
from emulators.ui.window.model.session import Session

DEVICES = 10
STEPS_AFTER_JUMP = 100
FORWARD_STEPS = 20
BACKWARD_STEPS = 3
RING_SOURCE = """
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
"""A program in which each device sends one message per round to its neighbor."""


def write_ring_program(folder: Path, messages: int) -> RunConfig:
    """Write a program that sends this many messages, and return the configuration of its run."""
    source = RING_SOURCE.replace("ROUNDS", str(messages // DEVICES))
    (folder / "exercise1.py").write_text(source, encoding="utf-8")
    # The limits are high enough not to end the run.
    return RunConfig(
        lecture=1,
        algorithm="Talker",
        type="stepping",
        devices=DEVICES,
        exercises=folder,
        seed=1,
        max_rounds=messages,
        max_messages=2 * messages,
        max_time=1e9,
    )


def jump_near_end(session: Session, messages: int) -> None:
    """Move a run with this many messages to shortly before its end, and wait for the window."""
    total_steps = 2 * messages  # Sending and receiving are a step each.
    perform_request(session, "go_to", total_steps - STEPS_AFTER_JUMP)


def time_request(session: Session, name: str) -> float:
    """Return the CPU seconds of a request such as ``"step"``, including painting its result."""
    with Stopwatch() as stopwatch:
        perform_request(session, name)
    return stopwatch.seconds


def time_moves(session: Session, messages: int) -> dict[str, float]:
    """Jump to near the end of a run, and step from there. Return the CPU seconds of each move."""
    with Stopwatch() as jump:
        jump_near_end(session, messages)
    forward_seconds = median(time_request(session, "step") for _ in range(FORWARD_STEPS))
    backward_seconds = median(time_request(session, "back") for _ in range(BACKWARD_STEPS))
    return {
        "jump to the end": jump.seconds,
        "step forward": forward_seconds,
        "step back": backward_seconds,
    }


def main(messages: int) -> None:
    """Time the moves in a run with this many messages, and print the result."""
    with offscreen_application(), tempfile.TemporaryDirectory() as folder:
        config = write_ring_program(Path(folder), messages)
        with open_main_window(config) as window:
            seconds_by_move = time_moves(window.session, messages)
    print(json.dumps(seconds_by_move))


if __name__ == "__main__":
    main(int(sys.argv[1]))
