"""The interface through which a running command reports to its front end.

Commands print no reports themselves. A front end that wants to show something before the result is
ready passes a subclass of `Listener`.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from emulators.commands.result import CommandResult


class Listener:
    """The object that a command uses to report while it is still running. `do` receives one.

    The base class discards all output, which is appropriate for scripts.
    """

    scratch: Path | None
    """Where to record a run that is worth showing, unless the request names a file. It may be None.
    """
    is_confined: bool
    """Whether the caller has only one process and may stop waiting at any moment, as a browser
    does.
    """

    def __init__(self, scratch: Path | None = None, is_confined: bool = False) -> None:
        self.scratch = scratch
        self.is_confined = is_confined

    def announce(self, line: str) -> None:
        """Say what the command is about to do."""

    def on_counterexample(self, result: CommandResult) -> None:
        """Receive a preliminary result for a failing run, before the run is shrunk or traced."""

    def tell(self, line: str) -> None:
        """Show a line of the report as soon as it is known."""

    def give_up(self, result: CommandResult) -> None:
        """Show a last result when the program is stuck in code that cannot be interrupted.

        The process exits afterward, so the command never returns.
        """
        print(result, flush=True)
