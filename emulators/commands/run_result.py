"""The result of the command `run`: verdict, devices, statistics and failures of a run."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Any

from emulators.commands.result import EXIT_FAILURE, EXIT_INTERRUPTED, EXIT_SUCCESS, CommandResult
from emulators.engine.events.statistics import Statistics
from emulators.engine.simulation.deadlock import explain_standstill
from emulators.engine.simulation.hints.uncalled_methods import find_stored_methods
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import NO_LECTURE, Score
from emulators.execution.properties.describe_violations import format_verdicts, verdict_as_dict
from emulators.execution.properties.property_verdict import PropertyVerdict
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.advice import find_hint_and_location
from emulators.execution.runs.config import REAL_PROCESS_TYPES
from emulators.execution.runs.device_results import capture_results, mark_byzantine_lines
from emulators.execution.runs.loaded_run import may_have_names
from emulators.execution.runs.prepared_run import Result
from emulators.execution.runs.verdict import RunVerdict, is_cut_short, untouched_parts, verdict_of
from emulators.support.base.errors import Failure, format_grouped_failures, group_failures
from emulators.support.base.outcomes import BAD, NOT_IMPLEMENTED, format_not_implemented

if TYPE_CHECKING:  # a run that passes needs neither
    from emulators.commands.run_causes import FailureCause
    from emulators.views.explanation.answer import Why


class RunResult(CommandResult):
    """The result of one run.

    To find the explanation of a failure, the run is repeated when you first read `why` or print the
    result. If a modified program diverges from the recording that it replays,
    `as_dict()["departure"]` says at which event it diverged, what was recorded, and what happened
    instead.
    """

    explain: Callable[[Violation], Why] | None = None
    """A function that traces a violation by repeating the run, or None if that is impossible."""
    repeat_command = ""
    """The command line that repeats a failed run, or an empty string."""

    def __init__(self, run: Result, verdict: RunVerdict | None = None, is_replay: bool = False):
        self.run = run
        self._is_replay = is_replay
        # By the time that a script prints the result, another course may be the current one.
        lecture = run.config.lecture
        self._has_suite = lecture != NO_LECTURE and current_course().suite_path(lecture).is_file()
        self._printed_lines = list(capture_results(run.emulator))
        if verdict is None:
            verdict = verdict_of(run)
        self._verdict = verdict
        self.devices: Sequence[Any] = run.devices
        """The devices, with all their attributes as they were at the end."""
        self.seed: int = run.seed
        """The seed that reproduces the run."""
        self.results: list[str] = [line for line, _ in self._printed_lines]
        """The lines that the devices printed in `print_result`."""
        self.statistics: Statistics = run.statistics
        """The counts of messages, bytes, rounds and faults."""
        self.properties: Sequence[PropertyVerdict] = verdict.judgements
        """What each property found. An entry has the `name` and `sentence` of the property, an
        `outcome` such as `"holds"`, a `detail` that says what was examined or what is wrong, and
        the `violation` or None.
        """
        self.failures: Sequence[Failure] = run.counted_failures
        """Any other failures, such as exceptions in devices."""
        self.observers: Sequence[object] = list(run.emulator.observers)
        self.todos: Sequence[str] = run.todos
        """The parts of the exercise that are not implemented yet."""
        self._todo_lines = _format_todo_lines(run)
        hint, place = find_hint_and_location(run.emulator)
        if verdict.flood is not None:
            hint = verdict.flood.hint
        status = _compute_exit_status(run, verdict)
        super().__init__(str(verdict), verdict.tone, status=status, hint=hint, place=place)
        self.shown_tone = verdict.shown_tone

    @property
    def shown_summary(self) -> str:
        """The verdict without the names of the properties."""
        return str(self._verdict.without_property_names())

    @property
    def verdict_line(self) -> str:
        """The end of the output: the summary, with a line for each part that is not implemented.

        If a graded exercise has passed, it adds that one run proves little.
        """
        if self._todo_lines:
            lines = list(self._todo_lines)
            if self._verdict.is_about_todos:
                lines += [note[0].upper() + note[1:] for note in self._verdict.notes]
            else:
                lines.append(self.summary)
            return "\n".join(lines)
        if self.passed and self._has_suite:
            # Only the suite knows whether this algorithm is a task, and it is slow to load.
            return f"{self.summary} This was one run; `grade` tries many per task."
        return self.summary

    @cached_property
    def score(self) -> Score | None:  # type: ignore[override]
        """What the run has achieved, in a lecture that is a game."""
        from emulators.execution.course.layout import LectureLayout

        layout = LectureLayout(self.run.config.declared_lecture.picture)
        return layout.score(self.run.devices)

    @cached_property
    def causes(self) -> list[FailureCause]:
        """What went wrong and why, with the most useful cause first."""
        run = self.run
        if self.explain is None or not self.failed or run.departure or run.outcome == "interrupted":
            return []
        from emulators.commands.run_causes import find_causes

        return find_causes(run, self._verdict, self.explain)

    @property
    def why(self) -> Why | None:  # type: ignore[override]
        """The explanation that leads from the first failure back to the program."""
        return self.causes[0].why if self.causes else None

    @property
    def report(self) -> Sequence[str]:
        """The lines that come before the verdict."""
        sections = {
            "Results": self.format_results(),
            "Statistics": self.format_statistics(),
            "Properties": self.format_properties(),
        }
        lines = [f"Seed {self.seed}"]
        for title, body in sections.items():
            if body:
                lines.append(title)
                lines += body
        lines += self.format_divergence()
        lines += format_grouped_failures(self.list_warnings())
        lines += self.explain_endless_run()
        lines += self.format_limit_hint()
        lines += self.format_problems()
        lines += self.format_repeat_hint()
        return lines

    # -- the parts of the report, which the terminal also prints one by one

    def list_warnings(self) -> list[Failure]:
        """Return the likely mistakes in the code, except a slip that the explanation names."""
        stored_methods = find_stored_methods(self.devices)
        if stored_methods and self.why and self.why.sentence:
            stored_methods = []
        return [*self.run.emulator.warnings, *stored_methods]

    def format_results(self) -> list[str]:
        """Return the lines that the devices printed, with a label on those of Byzantine devices."""
        return mark_byzantine_lines(self._printed_lines)

    def format_statistics(self, show_all: bool = True) -> list[str]:
        """Return all statistics, or without `show_all` only the messages, faults and time."""
        statistics = self.statistics
        lines = list(statistics.format_lines() if show_all else statistics.format_summary())
        if self.failed or may_have_names(self.devices):
            lines = [self.run.name_devices_in(line) for line in lines]
        if list_notes := getattr(self.run.emulator, "list_notes", None):  # real processes
            lines += list_notes()
        return [f"\t{line}" for line in lines]

    def format_properties(self, show_all: bool = False) -> list[str]:
        """Return the verdicts of the properties that `format_problems` does not report.

        Verdicts with neither a violation nor a hint appear only with `show_all`, or if the user has
        chosen the checks.
        """
        run = self.run
        reported = {cause.violation.property for cause in self.causes}
        verdicts = [verdict for verdict in self.properties if verdict.name not in reported]
        if run.config.uses_default_checks and run.failures:
            # The report of the failure already describes a deadlock.
            verdicts = [verdict for verdict in verdicts if verdict.name != "deadlock"]
        if run.config.uses_default_checks and not show_all:
            verdicts = [verdict for verdict in verdicts if verdict.violation or verdict.hint]
        lines = format_verdicts(verdicts, run.source_locations, run.emulator.liars)
        return [f"\t{run.name_devices_in(line)}" for line in lines]

    def format_divergence(self) -> list[str]:
        """Return the report on where a replay has diverged from its recording, if it has."""
        departure = self.run.departure
        return [f"Replay: {self.run.name_devices_in(departure)}"] if departure else []

    def explain_endless_run(self) -> list[str]:
        """If a simulated run hit a limit while all devices were waiting, return a line on that."""
        run = self.run
        if run.outcome != "limit" or run.config.type in REAL_PROCESS_TYPES:
            return []
        if not run.emulator.standstill:
            return []
        summary, _, _ = explain_standstill(run.emulator)
        return [run.name_devices_in(f"Nothing more can happen: {summary}")]

    def format_limit_hint(self) -> list[str]:
        """If the run was meant to stop at its limit, return a line on how to change that limit."""
        hint = self._verdict.limit_hint
        return [f"The run has reached its limit ({hint})."] if hint else []

    def format_problems(self, show_all: bool = False) -> list[str]:
        """Return the report on what went wrong. It ends with the most useful cause.

        The other causes and failures get a line or two each, unless `show_all` is set.
        """
        reports = format_grouped_failures(self.run.failures)
        has_explained_failure = any(cause.failure for cause in self.causes)
        if has_explained_failure:
            reports = reports[1:]  # The first is about the failure that the cause explains.
            if not show_all:
                other_groups = group_failures(self.run.failures)[1:]
                reports = [_abbreviate_failure(group[0]) for group in other_groups]

        lines = []
        if reports:
            from emulators.support.base.device_names import report_with_names

            if len(reports) > 1 and not self.causes:
                lines.append(f"{len(reports)} failures")
            lines += [report_with_names(report, self.run.device_names) for report in reports]
        for cause in reversed(self.causes):
            if show_all or cause is self.causes[0]:
                if lines:
                    lines.append("")
                lines += cause.format_report(self.run)
            else:
                lines.append(cause.format_summary(self.run))
        return ["", *lines] if lines else []

    def format_repeat_hint(self) -> list[str]:
        """If the run went wrong, return a line on how to step through it or to repeat it."""
        if self.causes and self.repeat_command:
            from emulators.execution.runs.replay_hint import format_stepping_hint

            return [f"  {format_stepping_hint(self.repeat_command)}"]

        config = self.run.config
        if self._is_replay or config.actions or config.type in REAL_PROCESS_TYPES:
            return []  # the seed alone does not determine such a run
        if self.failed or self.run.failures:
            return [f"Repeat this run with --seed {self.seed}"]
        return []

    # -- JSON

    def as_dict(self) -> dict[str, Any]:
        """Return what the command writes with ``--json``.

        The keys are `lecture`, `algorithm`, `type`, `devices`, `seed`, `results`, `statistics`,
        `todos`, `byzantine`, `departure`, `why` after a failure, and:

        - `ended`: "done", "failed", "interrupted", a limit as in "limit: 100 rounds", "cut short"
          if a replay has stopped before the run's end, or "not implemented yet" if the devices wait
          for such a part.
        - `verdict`: its `text`, and its `tone`, which is "good", "bad" or "open".
        - `missed_faults`: the requested faults that never happened, each with `kind` and `text`.
        - `failures`: each with `device`, `when`, `problem`, `file`, `line` and `hint`.
        - `properties`: each with `name`, `sentence`, `outcome`, `holds` (None if that is left
          open), `judged`, `looked_at`, the `exempt` devices, `reason`, `hint`, `events`, and
          perhaps `why`.
        """
        run = self.run
        config = run.config
        data = {
            "lecture": None if config.lecture == NO_LECTURE else config.lecture,
            "algorithm": config.algorithm,
            "type": config.type,
            "devices": config.devices,
            "seed": self.seed,
            "ended": _describe_ending(run),
            "results": self.results,
            "statistics": self.statistics.as_dict(),
            "todos": self.todos,
            "failures": [_serialize_failure(failure) for failure in self.failures],
            "properties": self._serialize_properties(),
            "byzantine": sorted(run.emulator.liars),
            "missed_faults": [fault._asdict() for fault in self._verdict.missed_faults],
            "verdict": self._verdict.as_dict(),
            "departure": run.departure,
        }
        if self.failed:
            from emulators.views.explanation.report_helpers import add_fallback_line

            failure_location = self.failures[0].place if self.failures else None
            data["why"] = add_fallback_line(self.why, failure_location).as_dict()
        return data

    def _serialize_properties(self) -> list[dict[str, Any]]:
        explanations = {cause.violation.property: cause.why for cause in self.causes}
        entries = []
        for verdict in self.properties:
            entry = verdict_as_dict(verdict, self.run.source_locations, self.run.emulator.liars)
            if verdict.name in explanations:
                entry["why"] = explanations[verdict.name].as_dict()
            entries.append(entry)
        return entries


def _compute_exit_status(run: Result, verdict: RunVerdict) -> int:
    if run.outcome == "interrupted":
        return EXIT_INTERRUPTED
    if verdict.tone == BAD:
        return EXIT_FAILURE
    # Whoever names a property wants it confirmed, so leaving it undecided is no success either.
    is_undecided = any(not run.config.waives(name) for name, _ in run.property_errors)
    if is_undecided and not run.config.uses_default_checks:
        return EXIT_FAILURE
    return EXIT_SUCCESS


def _describe_ending(run: Result) -> str:
    if run.outcome == "failed" and not run.counted_failures:
        return NOT_IMPLEMENTED
    if run.outcome == "done" and (run.departure or is_cut_short(run)):
        return "cut short"
    return run.ended


def _format_todo_lines(run: Result) -> list[str]:
    """Return the lines that list the parts of an exercise that are not implemented yet."""
    parts = [
        f"{text} ({location.file}, line {location.line})"
        for text, location in run.emulator.todo_locations.items()
    ]
    parts += untouched_parts(run.config)
    if len(parts) > 1:
        return [f"{NOT_IMPLEMENTED.capitalize()}:", *(f"  {part}" for part in parts)]
    return [format_not_implemented(part) for part in parts]


def _abbreviate_failure(failure: Failure) -> str:
    first_line, _, _ = failure.headline.partition("\n")
    lines = [f"Also: {first_line}"]
    if failure.place is not None:
        lines.append(f"  at {failure.place}")
    return "\n".join(lines)


def _serialize_failure(failure: Failure) -> dict[str, Any]:
    location = failure.place
    return {
        "device": failure.device,
        "when": failure.when,
        "problem": failure.problem,
        "file": location.file if location else None,
        "line": location.line if location else None,
        "hint": failure.hint,
    }
