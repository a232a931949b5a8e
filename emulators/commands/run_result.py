"""The result of the command `run`: verdict, devices, statistics and failures of a run."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Any

from emulators.base.errors import Failure, format_grouped_failures
from emulators.base.phrases import devices
from emulators.commands.result import CommandResult
from emulators.course.declaration import NO_LECTURE, Score
from emulators.Device import Device
from emulators.events.statistics import Statistics
from emulators.properties.describe_violations import format_verdicts, verdict_as_dict
from emulators.properties.property_verdict import PropertyVerdict, are_passing
from emulators.properties.violation import Violation
from emulators.runs.advice import find_hint_and_location
from emulators.runs.config import REAL_PROCESS_TYPES
from emulators.runs.device_results import capture_results, mark_byzantine_lines
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import RunVerdict, is_deadlock, verdict_of
from emulators.simulation.deadlock import explain_standstill

if TYPE_CHECKING:  # a run that passes needs neither
    from emulators.commands.run_causes import Cause
    from emulators.explanation.answer import Why

_MANY = 90
"""Messages of a device that receives next to nothing, from which on it sends without end."""


class RunResult(CommandResult):
    """The result of one run.

    To find the explanation of a failure, the run is repeated when you first read `why` or print the
    result. If a modified program diverges from the recording that it replays,
    `as_dict()["departure"]` says at which event it diverged, what was recorded, and what happened
    instead.
    """

    explain: Callable[[Violation], Why] | None = None
    again = ""

    def __init__(self, run: Result, verdict: RunVerdict | None = None, is_replay: bool = False):
        self.run, self._is_replay = run, is_replay
        self._printed = [*capture_results(run.emulator)]
        self._verdict = verdict = verdict or verdict_of(run)
        self.devices: Sequence[Any] = run.devices
        """The devices, with all their attributes as they were at the end."""
        self.seed: int = run.seed
        """The seed that reproduces the run."""
        self.results: list[str] = [line for line, _ in self._printed]
        """The lines that the devices printed in `print_result`."""
        self.statistics: Statistics = run.statistics
        """The counts of messages, bytes, rounds and faults."""
        self.properties: Sequence[PropertyVerdict] = verdict.judgements
        """What each property found. An entry has the `name` and `sentence` of the property, an
        `outcome` such as `"holds"`, a `detail` that says what was examined or what is wrong, and
        the `violation` or None.
        """
        self.failures: Sequence[Failure] = run.failures
        """Any other failures, such as exceptions in devices."""
        self.observers: Sequence[object] = [*run.emulator.observers]
        self.todos: Sequence[str] = run.todos
        """The parts of the exercise that are not implemented yet."""
        hint, place = find_hint_and_location(run.emulator)
        super().__init__(str(verdict), verdict.tone, status=status_of(run), hint=hint, place=place)

    @property
    def passed(self) -> bool:
        """Whether something was checked, and every check passed."""
        return super().passed and are_passing(self.properties)

    @cached_property
    def score(self) -> Score | None:  # type: ignore[override]
        """What the run has achieved, in a lecture that is a game."""
        from emulators.course.layout import LectureLayout

        return LectureLayout(self.run.config.declared_lecture.picture).score(self.run.devices)

    @cached_property
    def causes(self) -> list[Cause]:
        """What has gone wrong, each with its chain; the most useful cause first."""
        run = self.run
        if self.explain is None or not self.failed or run.departure or run.ended == "interrupted":
            return []
        from emulators.commands.run_causes import causes_of

        return causes_of(run, self._verdict, self.explain)

    @property
    def why(self) -> Why | None:  # type: ignore[override]
        """The explanation that leads from the first failure back to the program."""
        return self.causes[0].why if self.causes else None

    @property
    def report(self) -> Sequence[str]:
        """The lines that come before the verdict."""
        parts = {
            "Results": self.format_results(),
            "Statistics": self.format_statistics(),
            "Properties": self.format_properties(),
        }
        lines = (line for title, lines in parts.items() if lines for line in (title, *lines))
        return [
            *lines,
            *self.format_divergence(),
            *format_grouped_failures(self.run.emulator.warnings),
            *self.explain_endless_run(),
            *self.format_limit_hint(),
            *self.format_causes(),
            *self.format_failures(),
            *self.format_repeat_hint(),
        ]

    def format_causes(self, show_all: bool = False) -> list[str]:
        """Return the report on the first of the `causes`, and a line on each of the others."""
        lines: list[str] = []
        for cause in self.causes:
            if lines and not show_all:
                lines.append(cause.summary(self.run))
            else:
                lines += ["", *cause.format_report(self.run)]
        return lines

    def format_statistics(self) -> list[str]:
        """Return the counts of messages and faults, in all and for each device."""
        lines = list(self.statistics.format_lines())
        if self.failed or _may_have_names(self.devices):
            lines = [self.run.name_devices_in(line) for line in lines]
        return [f"\t{line}" for line in lines]

    def format_divergence(self) -> list[str]:
        """Return the report on where a replay has diverged from its recording, if it has."""
        departure = self.run.departure
        return [f"Replay: {self.run.name_devices_in(departure)}"] if departure else []

    def format_failures(self, show_all: bool = False) -> list[str]:
        """Return the reports of the failures, but for the one that is among the `causes`.

        After that one, each of the others has only its first line and its place.
        """
        reports = format_grouped_failures(self.failures)
        if any(cause.failure for cause in self.causes):
            reports = reports[1:] if show_all else list(map(_shortened, reports[1:]))
        if not reports:
            return []
        from emulators.base.device_names import report_with_names

        return [report_with_names(report, self.run.device_names) for report in reports]

    def format_results(self) -> list[str]:
        """Return what the devices have printed; each line of a byzantine one ends with a mark."""
        return mark_byzantine_lines(self._printed)

    def format_properties(self, show_all: bool = False) -> list[str]:
        """Return what the properties have found that are not among the `causes`.

        Unless the user has named the checks or wants to `show_all`, that is only the violations
        and the hints.
        """
        run = self.run
        traced = self._chains()
        shown = [judgement for judgement in self.properties if judgement.name not in traced]
        if run.config.uses_default_checks and run.failures:
            # The report of the failure already describes a deadlock.
            shown = [judgement for judgement in shown if judgement.name != "deadlock"]
        if run.config.uses_default_checks and not show_all:
            shown = [judgement for judgement in shown if judgement.violation or judgement.hint]
        lines = format_verdicts(shown, run.source_locations, run.emulator.liars)
        return [f"\t{run.name_devices_in(line)}" for line in lines]

    def format_limit_hint(self) -> list[str]:
        """Return a line on how to change the limit at which the run was meant to stop, or none."""
        hint = self._verdict.limit_hint
        return [f"The run has reached its limit ({hint})."] if hint else []

    def _chains(self) -> dict[str, Why]:
        """Return the chain of each property that was traced, by its name."""
        return {cause.violation.property: cause.why for cause in self.causes}

    def explain_endless_run(self) -> list[str]:
        """Return in words why a run has hit its limit: all devices wait, or some send for ever."""
        emulator, counted = self.run.emulator, self.statistics
        if not self.run.ended.startswith("limit") or self.run.config.type in REAL_PROCESS_TYPES:
            return []
        if emulator.standstill:
            summary, _, _ = explain_standstill(emulator)
            return [self.run.name_devices_in(f"Nothing more can happen: {summary}")]
        pairs = enumerate(zip(counted.sent_by, counted.received_by, strict=True))
        senders = [index for index, (sent, received) in pairs if sent > max(_MANY, 10 * received)]
        if not senders:
            return []
        last, place = emulator.diagnostics.message_limit_sender or (None, None)
        where = f" ({place.file}, line {place.line})" if place and last in senders else ""
        ends = "sends" if len(senders) == 1 else "send"
        return [
            self.run.name_devices_in(f"{devices(senders).capitalize()} {ends} endlessly{where}")
        ]

    def format_repeat_hint(self) -> list[str]:
        """Return the line that says how to step through a run that went wrong, or its seed."""
        run, config = self.run, self.run.config
        if self.causes and self.again:
            from emulators.runs.replay_hint import format_stepping_hint

            return [f"  {format_stepping_hint(self.again)}"]
        is_repeatable = not (self._is_replay or config.actions or config.type in REAL_PROCESS_TYPES)
        is_wrong = run.failures or (run.violations and not config.uses_default_checks)
        return [f"Repeat this run with --seed {self.seed}"] if is_repeatable and is_wrong else []

    def as_dict(self) -> dict[str, Any]:
        """Return what the command writes with ``--json``."""
        run, config, liars = self.run, self.run.config, self.run.emulator.liars
        chains = {name: {"why": why.as_dict()} for name, why in self._chains().items()}
        return {
            "lecture": None if config.lecture == NO_LECTURE else config.lecture,
            "algorithm": config.algorithm,
            "type": config.type,
            "devices": config.devices,
            "seed": self.seed,
            "ended": run.ended,
            "results": self.results,
            "statistics": self.statistics.as_dict(),
            "todos": self.todos,
            "failures": [
                {
                    "device": failure.device,
                    "when": failure.when,
                    "problem": failure.problem,
                    "file": failure.place.file if failure.place else None,
                    "line": failure.place.line if failure.place else None,
                    "hint": failure.hint,
                }
                for failure in self.failures
            ],
            "properties": [
                verdict_as_dict(found, run.source_locations, liars) | chains.get(found.name, {})
                for found in self.properties
            ],
            "byzantine": sorted(liars),
            "verdict": self._verdict.as_dict(),
            "departure": run.departure,
            **({"why": self._why_as_dict()} if self.failed else {}),
        }

    def _why_as_dict(self) -> dict[str, Any]:
        from emulators.explanation.reporting import add_fallback_line

        return add_fallback_line(
            self.why, self.failures[0].place if self.failures else None
        ).as_dict()


def _shortened(report: str) -> str:
    headline, *details = report.split("\n")
    place = [line for line in details[:1] if line.startswith("  at ")]
    return "\n".join([f"Also: {headline}", *place])


def _may_have_names(run_devices: Sequence[Device]) -> bool:
    """Return whether the classes of devices can give them names, without loading what finds out."""
    classes = {type(device) for device in run_devices}
    return len(classes) > 1 or any(cls.appearance is not Device.appearance for cls in classes)


def status_of(run: Result) -> int:
    """Return the exit status of a run: only properties that were asked for, or recorded, count."""
    if run.ended == "interrupted":
        return 130
    is_refuted = (run.violations or run.property_errors) and not run.config.uses_default_checks
    is_as_found = run.has_stored_violation and run.properties[0].violation
    has_failed = run.failures or run.departure or is_as_found
    has_deadlocked = run.emulator.stopped_by == "moves" and is_deadlock(run)
    return 1 if has_failed or is_refuted or has_deadlocked else 0
