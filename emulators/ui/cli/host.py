"""The host of the command line: the place where a command was entered.

The default host is a terminal. The web site and the start window run the same commands through
subclasses, which can refuse options and receive the results.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import argparse
    from pathlib import Path

    from emulators.commands.result import CommandResult
    from emulators.commands.run_request import RunRequest
    from emulators.support.base.usage_error import UsageError


class Host:
    """A terminal, which allows every command and needs no notifications."""

    scratch: Path | None = None
    """Where to record a run that is worth showing, unless the command names a file."""
    is_confined = False
    """Whether the host has only one process and may stop waiting at any time, as a browser does."""
    step: int | None = None
    """The step at which a window opens a recording."""
    is_outdated = False
    """Whether that window warns that the program has been edited since the recording."""

    def find_objection(self, words: str) -> UsageError | None:
        """Return the error for something that this host does not support, or else None.

        `words` is the name of a command, or an option such as ``--type process``.
        """
        return None

    def check_allowed(self, words: str) -> None:
        """Raise `UsageError` if this host does not support the command or option in `words`."""
        objection = self.find_objection(words)
        if objection is not None:
            raise objection

    def adjust_options(self, command: str, options: argparse.Namespace) -> None:
        """Hook to modify a command's parsed options in place. It may raise `UsageError`."""

    def takes_live_run(self, request: RunRequest) -> bool:
        """Return whether the host plays a live run itself, instead of a window or the terminal."""
        return False

    def on_verdict(self, result: CommandResult) -> None:
        """Hook that is called as soon as the verdict is known, before the run is explained."""

    def on_result(self, result: CommandResult) -> None:
        """Hook that is called with the final result of a command."""

    def on_error(self, error: UsageError) -> None:
        """Hook that is called when invalid input has kept a command from running."""
