"""Host of the command line: where commands are given. The site has a subclass of its own."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import argparse
    from pathlib import Path

    from emulators.base.usage_error import UsageError
    from emulators.commands.job import Job
    from emulators.commands.result import CommandResult
    from emulators.commands.run_request import RunRequest


class Host:
    """A terminal, which takes every command as it is; the start window may have given it a `job`.

    `scratch` and `is_confined` are those of a `Listener`.
    """

    scratch: Path | None = None
    is_confined = False

    def __init__(self, job: Job | None = None) -> None:
        self.job = job

    def objection(self, words: str) -> UsageError | None:
        """Return why a command, or an option with its value, cannot be used; None if it can."""
        return None

    def admit(self, words: str) -> None:
        """Raise the `objection` to a command or an option, if there is one."""
        if (objection := self.objection(words)) is not None:
            raise objection

    def judged(self, result: CommandResult) -> None:
        """Take note of the verdict on a run, before that is traced for its report."""

    def takes_live_run(self, request: RunRequest) -> bool:
        """Return whether the host shows a live run itself, in place of window and terminal."""
        return False

    def adjust(self, command: str, options: argparse.Namespace) -> None:
        """Change the options of a command, which were just read, or raise `UsageError`."""
