"""Host of the command line: where commands are given. Site and start window have subclasses."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import argparse
    from pathlib import Path

    from emulators.base.usage_error import UsageError
    from emulators.commands.result import CommandResult
    from emulators.commands.run_request import RunRequest


class Host:
    """A terminal, which takes every command as it is.

    `scratch` and `is_confined` are those of a `Listener`. The window of a recording opens at
    `step`, if there is one, and says so if its program `is_outdated`.
    """

    scratch: Path | None = None
    is_confined = False
    is_outdated = False
    step: int | None = None

    def find_objection(self, words: str) -> UsageError | None:
        """Return why a command, or an option with its value, cannot be used; None if it can."""
        return None

    def check_allowed(self, words: str) -> None:
        """Raise the `objection` to a command or an option, if there is one."""
        if (objection := self.find_objection(words)) is not None:
            raise objection

    def on_verdict(self, result: CommandResult) -> None:
        """Take note of the verdict on a run, before that is traced for its report."""

    def takes_live_run(self, request: RunRequest) -> bool:
        """Return whether the host shows a live run itself, in place of window and terminal."""
        return False

    def on_result(self, result: CommandResult) -> None:
        """Take note of the final result of a command."""

    def on_error(self, error: UsageError) -> None:
        """Take note of why a command could not be done."""

    def adjust_options(self, command: str, options: argparse.Namespace) -> None:
        """Change the options of a command, which were just read, or raise `UsageError`."""
