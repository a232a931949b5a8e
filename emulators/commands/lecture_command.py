"""The base class of the commands that lectures add, such as `bank` and `game`."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, ClassVar

from emulators.commands.configuration import build_run_config
from emulators.commands.listener import Listener
from emulators.commands.request import ProgramRequest
from emulators.commands.result import EXIT_INTERRUPTED, CommandResult
from emulators.commands.run import run
from emulators.commands.run_request import RunRequest
from emulators.commands.run_result import RunResult
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.runs.program import load_silently
from emulators.execution.runs.validation import validate_config


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class LectureCommand(ProgramRequest):
    """The base class of a command that a lecture adds.

    Decorate your subclass with `@dataclass(frozen=True, kw_only=True)`, set `command` to its name,
    and override `do`. The command has all the options of a run, plus the fields that you declare
    with `commands.option`. The docstring of the class is the command's help text. The flags and
    `--json` are generated, and the website shows the command's verdict and table. The command runs
    the first algorithm of the lecture, unless `--algorithm` names another.
    """

    statuses: ClassVar[str] = "0 success; 1 the command found a problem"
    """A description of the command's exit statuses, for the help text."""

    def do(self, listener: Listener) -> CommandResult:
        """Override this to carry out the command and return a `CommandResult`. Raise `UsageError`
        for invalid input.
        """
        raise NotImplementedError

    def one_run(self, **changes: Any) -> RunRequest:
        """Return the request for one run with the options of the command, overridden by `changes`
        such as `seed=3`.
        """
        options = self.run_options() | changes
        return RunRequest(**options)

    def run(self, **changes: Any) -> RunResult:
        """Perform `one_run` without any output, and return its result. Ctrl-C ends the whole
        command.
        """
        with capture_output():
            result = run(self.one_run(**changes))
        if result.status == EXIT_INTERRUPTED:
            raise KeyboardInterrupt
        return result

    def constant(self, name: str) -> Any:
        """Return the value of a constant of the exercise file, or None. Raises `UsageError` if the
        file cannot be loaded.
        """
        config = build_run_config(self)
        validate_config(config)
        loader, _, _ = load_silently(config)
        return loader.read_constant(name)
