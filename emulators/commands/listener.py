"""Listener: whoever has made a request, and wants to hear of it before the result."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from emulators.commands.result import CommandResult


class Listener:
    """Hears what a command says while it works. This one ignores it, as a script does.

    A run that is worth showing is recorded at `scratch`, unless the request names a file. One that
    `is_confined` has a single process and may stop waiting at any moment, as a browser does.
    """

    def __init__(self, scratch: Path | None = None, is_confined: bool = False) -> None:
        self.scratch, self.is_confined = scratch, is_confined

    def announce(self, line: str) -> None:
        """Hear what the command is about to do."""

    def found(self, result: CommandResult) -> None:
        """Hear that a search has found a failing run, before that is made short or traced."""

    def tell(self, line: str) -> None:
        """Hear a line of the report, as soon as it is known."""

    def give_up(self, result: CommandResult) -> None:
        """Hear the result for code that cannot be interrupted; then the process ends."""
        print(result, flush=True)
