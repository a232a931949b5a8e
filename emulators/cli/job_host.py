"""The start window as the host of a command, which works in a process of its own."""

from __future__ import annotations

import atexit

from emulators.base.usage_error import UsageError
from emulators.checklists.job import Concluded, Explanation, Finished, Job
from emulators.checklists.verdicts import build_error_verdict, build_verdict, summarize_command
from emulators.cli.host import Host
from emulators.commands.result import CommandResult
from emulators.commands.run_result import RunResult


class JobHost(Host):
    """Host that takes its `options` from the job of this process, and tells it the results."""

    def __init__(self) -> None:
        self._job = Job.of_this_process()
        order = self._job.begin()
        self.options, self.step, self.is_outdated = order.options, order.step, order.is_outdated
        self.scratch = self._job.folder / "run.jsonl"
        atexit.register(self._job.send, Finished())

    def on_verdict(self, result: CommandResult) -> None:
        """Tell the verdict, which waits for no tracing."""
        verdict = build_verdict(summarize_command(result), result.score)
        properties = result.properties if isinstance(result, RunResult) else ()
        details = "\n".join(str(judgement) for judgement in properties)
        self._job.send(Concluded(verdict, details))

    def on_result(self, result: CommandResult) -> None:
        """Tell the verdict, its chain, and the run that shows it."""
        self.on_verdict(result)
        run = result.recorded
        recording, checks = (str(run.recording.absolute()), (*run.checks,)) if run else ("", ())
        self._job.send(Explanation(result.why, recording, checks))

    def on_error(self, error: UsageError) -> None:
        """Tell why the command could not be done."""
        self._job.send(Concluded(build_error_verdict(error)))
