"""The host for a command that the start window runs in a separate process."""

from __future__ import annotations

import atexit

from emulators.commands.result import CommandResult
from emulators.commands.run_result import RunResult
from emulators.support.base.usage_error import UsageError
from emulators.ui.checklists.job import Concluded, Explanation, Finished, Job
from emulators.ui.checklists.verdicts import build_error_verdict, build_verdict, summarize_command
from emulators.ui.cli.host import Host


class JobHost(Host):
    """A host that takes its `options` from the window's order, and sends the results back."""

    def __init__(self) -> None:
        self._job = Job.from_environment()
        order = self._job.start()
        self.options = order.options
        self.step = order.step
        self.is_outdated = order.is_outdated
        self.scratch = self._job.folder / "run.jsonl"
        atexit.register(self._job.send, Finished())

    def on_verdict(self, result: CommandResult) -> None:
        """Send the verdict to the window. For a run, add a line about each property."""
        verdict = build_verdict(summarize_command(result), result.score)
        details = ""
        if isinstance(result, RunResult):
            details = "\n".join(str(judgement) for judgement in result.properties)
        self._job.send(Concluded(verdict, details))

    def on_result(self, result: CommandResult) -> None:
        """Send the final verdict, followed by its explanation and the recording of the run."""
        self.on_verdict(result)
        explanation = Explanation(result.why)
        if recorded_run := result.recorded:
            explanation.recording = str(recorded_run.recording.absolute())
            explanation.checks = tuple(recorded_run.checks)
        self._job.send(explanation)

    def on_error(self, error: UsageError) -> None:
        """Send the error to the window, as the verdict of the command."""
        self._job.send(Concluded(build_error_verdict(error)))
