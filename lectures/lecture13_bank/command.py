"""The `bank` command, which runs the finished lecture 13 bank with one process per node."""

from __future__ import annotations

import sys
from dataclasses import dataclass
from pathlib import Path

from emulators.api.lectures import UsageError, commands

_FINISHED = Path(__file__).with_name("finished")


@dataclass(frozen=True, kw_only=True)
class Bank(commands.RunRequest):
    """Runs the finished bank from lecture 13, with each node in a separate process."""

    command, is_quiet = "bank", True
    helps = {
        "type": (
            "how to run: in real processes with process (default) or zeromq, or in the simulator "
            "with sync, async or stepping"
        ),
        "devices": "the number of devices, which is the number of bank nodes plus 2",
    }

    lecture: int | None = 13
    algorithm: str | None = "Bank"
    type: str | None = "process"
    exercises: commands.PathOption = _FINISHED  # type: ignore[assignment]
    orders: commands.PathOption = commands.option(
        None, "a script of commands for the bank", commands.values.path, "SCRIPT", flags=""
    )

    def __post_init__(self) -> None:
        object.__setattr__(self, "script", self.script or self.orders)
        if self.exercises == _FINISHED and not _FINISHED.is_dir():
            network = "async" if sys.platform == "emscripten" else "process"
            own = commands.RunRequest(lecture=13, algorithm="Bank", type=network).command_line()
            raise UsageError(
                f"the finished bank is a solution, so this copy omits it; run yours: {own}"
            )
        super().__post_init__()
        if self.replay and self.type == "process":
            object.__setattr__(self, "type", None)  # use the recorded type instead of the default
