"""The `bank` command, which runs the finished lecture 13 bank with one process per node."""

from __future__ import annotations

import sys
from dataclasses import dataclass
from pathlib import Path

from emulators.api.lectures import UsageError, commands

_SOLUTION_FOLDER = Path(__file__).with_name("finished")


@dataclass(frozen=True, kw_only=True)
class Bank(commands.RunRequest):
    """Runs the finished bank from lecture 13, with each node in a separate process."""

    command = "bank"
    is_quiet = True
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
    exercises: commands.PathOption = _SOLUTION_FOLDER  # type: ignore[assignment]
    orders: commands.PathOption = commands.option(
        None, "a script of commands for the bank", commands.values.path, "SCRIPT", flags=""
    )

    def __post_init__(self) -> None:
        """Use the positional argument `orders` as the script, and check that the bank exists."""
        # The dataclass is frozen, so its fields cannot be assigned in the usual way.
        if not self.script:
            object.__setattr__(self, "script", self.orders)
        if self.exercises == _SOLUTION_FOLDER:
            _require_solution()
        super().__post_init__()
        if self.replay and self.type == "process":  # Use the recorded type instead of the default.
            object.__setattr__(self, "type", None)


def _require_solution() -> None:
    """Raise `UsageError` if this copy of the course, such as a handout, omits the finished bank."""
    if _SOLUTION_FOLDER.is_dir():
        return
    is_in_browser = sys.platform == "emscripten"  # A browser cannot start processes.
    network_type = "async" if is_in_browser else "process"
    request = commands.RunRequest(lecture=13, algorithm="Bank", type=network_type)
    raise UsageError(
        "the finished bank is a solution, so this copy omits it; "
        f"run yours: {request.command_line()}"
    )
