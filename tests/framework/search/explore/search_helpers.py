"""Short ways to ask the explorer."""

from __future__ import annotations

from pathlib import Path
from textwrap import indent
from typing import Any

from emulators.engine.scenarios.network import Network
from emulators.engine.scenarios.schedule_options import Bounds
from emulators.execution.runs.run import EXERCISES, RunConfig
from emulators.search.explore.answer import ExploreAnswer
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.run_search import explore

ONCE = Bounds(work=1)
CRASH = Faults(crashes=1)
LOSS = Faults(losses=1)


def ask(
    algorithm: str,
    devices: int = 3,
    lecture: int = 4,
    exercises: Path = EXERCISES,
    settings: dict[str, Any] | None = None,
    seed: int = 1,
    fifo: bool = False,
    network: Network | None = None,
    kind: str = "async",
    **asked: Any,
) -> ExploreAnswer:
    """Ask about an algorithm of a lecture."""
    config = RunConfig(
        *(lecture, algorithm, kind, devices, seed, exercises),
        settings=settings or {},
        fifo=fifo,
        network=network,
    )
    return explore(config, **asked)


HEAD = """
import random, threading, time, enum
from emulators.Device import Device, WorkerDevice
from emulators.MessageStub import MessageStub

class Note(MessageStub):
    def __init__(self, sender, destination, text=None):
        super().__init__(sender, destination)
        self.text = text
    def __str__(self):
        return f"Note {self.source} -> {self.destination}: {self.text}"
"""


def written(folder: Path, source: str) -> Path:
    """Write a class `Program`, or what its `run` does, for lecture 0; return the folder."""
    if "class Program" not in source:
        source = "class Program(Device):\n    def run(self):\n" + indent(source, " " * 8)
    (folder / "demo.py").write_text(HEAD + source, encoding="utf-8")
    return folder


def ask_about(folder: Path, source: str, devices: int = 2, **asked: Any) -> ExploreAnswer:
    """Ask about the class `Program` of a source text."""
    return ask("Program", devices, 0, written(folder, source), **asked)
